// SPDX-License-Identifier: MIT
// Fuzzes the messages between agents: `runners:`, `orders:`, `history:`, `mutes:` and the members'
// rows and notices. An input is a series of lines, each with one byte that chooses the sender and
// the delay, and a payload. Whatever an agent has accepted, it must be able to store, show and pass
// on.
#include "presence/members/member_register.h"
#include "presence/mutes/mute_exchange.h"
#include "service/agent/failover/runners_json.h"
#include "service/agent/incidents/exchange.h"
#include "service/agent/operate/orders_json.h"
#include "service/rules/operation.h"
#include "service/rules/service_verdict.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

enum { RECORDS = 4, SENDERS = 8, PACKET_BYTES = 2048 }; // the senders overflow the table

static struct {
    int64_t now_ns;
    struct host_record records[RECORDS];
    struct placer placer;
    struct runner_table runners;
    struct orders orders;
    struct operation operation;
    struct exchange exchange;
    struct member_register members;
    struct mute_exchange mutes;
} own;

int actor_tell(struct actor *actor, const void *payload, size_t len)
{
    (void)actor;
    (void)payload;
    (void)len;
    abort(); // the group has no actor
}

static void check_json(json_t *json)
{
    assert(json != NULL);
    json_decref(json);
}

static void receive_runners(const char *sender, const uint8_t *payload, size_t len)
{
    const struct group_view view = {.name = "g",
                                    .node = "a",
                                    .leader = "b",
                                    .now_ns = own.now_ns,
                                    .gap_ns = NS_PER_S,
                                    .cycle_ns = NS_PER_S};
    struct placer_input input = {PLACER_ANNOUNCEMENT, .node = sender};
    struct placer_effects effects;
    if (!runners_json_decode(payload, len, &input.announcement)) {
        return;
    }
    placer_step(&own.placer, &own.runners, &view, &input, &effects);
    assert(own.records[0].runners == 0);
    struct host_record hosts[RECORDS];
    struct verdict_member members[RECORDS];
    struct service_facts service = {.hosts = hosts};
    struct facts facts = {.now_ns = own.now_ns, .leader = "b", .members = members, .link_count = 1};
    struct causes causes;
    FOR_RECORDS (host, own.orders.hosts) {
        hosts[facts.member_count++] = placer_describe(&own.placer, &own.runners, &view, host->name);
    }
    service_verdict_apply(&service, &facts);
    verdict_assess(&facts, &causes);
    for (enum cause cause = 0; cause < CAUSE_COUNT; cause++) {
        check_json(json_string(causes.sentences[cause]));
    }
}

static void receive_orders(const char *sender, const uint8_t *payload, size_t len)
{
    const struct orders_view view = {.now_ns = own.now_ns,
                                     .gap_ns = NS_PER_S,
                                     .cycle_ns = NS_PER_S,
                                     .has_key = true,
                                     .waits_for_all = true,
                                     .report.flags = REPORT_SERVES | REPORT_STORED};
    struct orders_message message, response = {0};
    char text[PACKET_BYTES];
    if (orders_json_decode(payload, len, &message)) {
        orders_receive(&own.orders, &view, sender, &message);
        operation_receive(&own.operation, &message);
    }
    orders_review(&own.orders, &view);
    operation_step(&own.operation, &own.orders, &view, &response);
    assert(own.orders.mode.kind <= MODE_STOPPED);
    check_json(orders_json_record(&own.orders, &view.report));
    own.orders.is_dirty = false;
    if (orders_compose(&own.orders, &view, &response)) {
        bool is_readable =
            orders_json_decode(text, orders_json_encode(&response, text, sizeof text), &message);
        assert(is_readable);
    }
}

static void receive_history(const uint8_t *payload, size_t len)
{
    static const struct agent_group group;
    if (!exchange_receive(&own.exchange, &group, (const char *)payload, len)) {
        return;
    }
    FOR_INCIDENTS (item, &own.exchange.table) {
        assert(incident_find(&own.exchange.table, item) == item);
        check_json(incident_encode(item));
        check_json(incident_describe(item));
    }
}

static void check_notice(void *context, const uint8_t *notice, size_t len)
{
    (void)context;
    assert(notice != NULL && len <= MEMBER_TELL_MAX_BYTES);
}

static void check_change(void *context, const struct change *change)
{
    (void)context;
    check_json(json_string(change->member));
}

static bool accept_state(void *context, const struct register_entry *entry)
{
    (void)context;
    return entry != NULL;
}

static void drop_entry(void *context, struct register_entry *entry)
{
    (void)context;
    assert(entry->key != 0);
}

static void ignore(void *context)
{
    (void)context;
}

static void open_register(void *memory)
{
    static const struct register_ops names = {.write_state = accept_state, .drop = drop_entry};
    static const struct member_register_ops ops = {check_change, ignore, check_notice,
                                                   check_change};
    register_init(&own.members.names, memory, SENDERS, 1, &names, NULL);
    own.members.ops = &ops;
    own.members.facts = (struct member_facts){.gap_ns = NS_PER_S,
                                              .self = "a",
                                              .members = SENDERS,
                                              .tell_max = MEMBER_TELL_MAX_BYTES,
                                              .is_linked = true,
                                              .has_topic = true,
                                              .is_connected = true,
                                              .is_acked = true,
                                              .timeout_ns = NS_PER_S,
                                              .forget_ns = NS_PER_MINUTE};
}

// An empty payload stands for the sender's join, and a single byte for its leave.
static void receive_notice(const char *sender, const uint8_t *payload, size_t len)
{
    struct member_input input = {MEMBER_INPUT_TELL, .name = sender, .message = payload, .len = len};
    if (len <= 1) {
        input.type = len == 0 ? MEMBER_INPUT_JOIN : MEMBER_INPUT_LEAVE;
    }
    own.members.facts.acked_request_ns = own.now_ns;
    own.members.facts.now = (struct register_time){own.now_ns, own.now_ns / NS_PER_MS};
    member_register_step(&own.members, &input);
    member_register_step(&own.members, &(struct member_input){.type = MEMBER_INPUT_TIMER});
}

static void *allocate(size_t size)
{
    return calloc(1, size);
}

static void receive_mutes(const uint8_t *payload, size_t len)
{
    const struct mute_entry *entry;
    uint32_t position = 0;
    own.mutes.facts = (struct mute_facts){.now = {own.now_ns, own.now_ns / NS_PER_MS},
                                          .gap_ns = NS_PER_S,
                                          .tell_max = MEMBER_TELL_MAX_BYTES,
                                          .is_linked = true};
    mute_exchange_step(
        &own.mutes, &(struct mute_input){.type = MUTE_INPUT_TELL, .message = payload, .len = len});
    mute_exchange_step(&own.mutes, &(struct mute_input){.type = MUTE_INPUT_TIMER});
    while ((entry = mute_table_next(&own.mutes.table, &position)) != NULL) {
        assert(entry->mute.until_ms >= 0 && entry->mute.until_ms <= REGISTER_TIME_MAX_MS);
        check_json(json_string(entry->name));
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    memset(&own, 0, sizeof own);
    void *memory = calloc(1, register_size(SENDERS));
    assert(memory != NULL);
    open_register(memory);
    own.mutes = (struct mute_exchange){.table = {.allocate = allocate, .capacity = RECORDS},
                                       .tell = check_notice};
    own.now_ns = NS_PER_MINUTE;
    own.operation = (struct operation){.id = 1, .verb = (enum verb)(size % VERB_DISABLE)};
    placer_init(&own.placer, "a", own.records, RECORDS);
    orders_init(&own.orders, &own.placer.placement.hosts, &(struct mode){0}, own.now_ns);
    orders_add(&own.orders, "b", true)->is_voter = true;
    for (size_t at = 1; at <= size;) {
        const char sender[] = {(char)('a' + data[at - 1] % SENDERS), '\0'};
        const uint8_t *end = memchr(data + at, '\n', size - at);
        size_t len = end != NULL ? (size_t)(end - data) - at : size - at;
        own.now_ns += data[at - 1] / SENDERS * (NS_PER_S / 10);
        receive_runners(sender, data + at, len);
        receive_orders(sender, data + at, len);
        receive_history(data + at, len);
        receive_notice(sender, data + at, len);
        receive_mutes(data + at, len);
        at += len + 2;
    }
    free(own.exchange.table.list);
    free(own.mutes.table.entries);
    free(memory);
    return 0;
}
