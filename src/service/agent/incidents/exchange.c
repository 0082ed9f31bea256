// SPDX-License-Identifier: MIT
#include "exchange.h"

#include "base/os/backoff.h"
#include "base/os/clock.h"
#include "base/util/hash.h"

#include <string.h>
#include <sys/param.h>

static const char prefix[] = "history:";

enum {
    PREFIX_LEN = sizeof prefix - 1,
    PACKET_BYTES = 1100,
    BUCKETS = 16,
    ROUNDS = 3,
    CLOCK_ERROR_MS = 3600000, // a date that is further ahead comes from a wrong clock
    FIRST_ROUND_MS = 500,     // each further round waits four times as long
    SHARE_MS = 50,            // between two entries, and the random delay for each other member
};

// Takes `json`. Returns false if it does not fit into a packet.
static bool send_json(const struct agent_group *group, json_t *json)
{
    char text[PACKET_BYTES];
    memcpy(text, prefix, PREFIX_LEN);
    size_t len =
        PREFIX_LEN + json_dumpb(json, text + PREFIX_LEN, sizeof text - PREFIX_LEN, JSON_COMPACT);
    json_decref(json);
    if (group->actor == NULL) {
        return true;
    }
    return len <= sizeof text && actor_tell(group->actor, text, len) != ACTOR_EINVAL;
}

static void share(const struct agent_group *group, struct incident *entry)
{
    struct incident copy = *entry;
    entry->is_unshared = false;
    while (!send_json(group, incident_encode(&copy))) {
        char *text = copy.detail[0] != '\0' ? copy.detail : copy.resource;
        if (text[0] == '\0') {
            return;
        }
        incident_copy_text(text, strlen(text) * 7 / 8 + 1, text);
    }
}

// The random delay lets one member speak for all that have the same to say.
static int64_t after_ms(const struct agent_group *group, int64_t wait_ms)
{
    wait_ms += (int64_t)jitter_within_ms((uint64_t)group->state.others * SHARE_MS);
    return clock_boottime_ns() + wait_ms * NS_PER_MS;
}

static void set_rounds(struct exchange *exchange, const struct agent_group *group, int rounds)
{
    exchange->rounds = rounds;
    exchange->round_ns = after_ms(group, FIRST_ROUND_MS << 2 * (ROUNDS - rounds));
}

void exchange_compare(struct exchange *exchange, const struct agent_group *group)
{
    bool may_differ = exchange->table.count > 0 || exchange->has_ignored;
    if (may_differ && exchange->rounds < ROUNDS) {
        set_rounds(exchange, group, ROUNDS);
    }
}

static struct incident *merge(struct exchange *exchange, const struct incident *account)
{
    const struct incident *old = incident_find(&exchange->table, account);
    uint32_t old_hash = old != NULL ? incident_extra_hash(old) : 0;
    bool is_new = old == NULL || old->last < account->last;
    exchange->table.horizon_ms = clock_realtime_ms() + CLOCK_ERROR_MS;
    struct incident *entry = incident_merge(&exchange->table, account);
    if (entry != NULL) {
        exchange->is_unsaved |= incident_extra_hash(entry) != old_hash;
        entry->learned_ns = is_new ? clock_boottime_ns() : entry->learned_ns;
        exchange->totals[entry->cause] += is_new && !entry->is_sent;
    }
    return entry;
}

void exchange_add(struct exchange *exchange, const struct agent_group *group,
                  const struct incident *account)
{
    struct incident *entry = merge(exchange, account);
    if (entry != NULL) {
        share(group, entry);
        exchange_compare(exchange, group);
    }
}

static size_t bucket_of(const struct incident *entry)
{
    return murmur_mix((uint64_t)entry->last) % BUCKETS;
}

static json_t *digest_of(const struct incident_table *table, bool is_extra)
{
    uint32_t sums[BUCKETS] = {0};
    json_t *digest = json_array();
    FOR_INCIDENTS (item, table) {
        sums[bucket_of(item)] ^=
            is_extra ? (uint16_t)incident_extra_hash(item) : incident_hash(item);
    }
    for (int i = 0; i < BUCKETS; i++) {
        json_array_append_new(digest, json_integer(sums[i]));
    }
    return digest;
}

// Marks the entries of the differing buckets. Returns whether there is a difference.
static bool mark_differences(const struct incident_table *table, const json_t *theirs,
                             bool is_extra)
{
    json_t *ours = digest_of(table, is_extra);
    bool differs = !json_equal(ours, theirs);
    FOR_INCIDENTS (item, table) {
        size_t i = bucket_of(item);
        item->is_unshared |= !json_equal(json_array_get(ours, i), json_array_get(theirs, i));
    }
    json_decref(ours);
    return differs;
}

// A response gets no response, so hosts that cannot agree fall silent. `extra` may be NULL.
static void compare(struct exchange *exchange, const struct agent_group *group,
                    const json_t *digest, const json_t *extra, bool is_response)
{
    bool differs = mark_differences(&exchange->table, digest, false);
    if (extra != NULL) {
        differs |= mark_differences(&exchange->table, extra, true);
    }
    if (differs) {
        exchange->owes_response |= !is_response;
        exchange->share_ns = after_ms(group, 0);
    } else if (is_response) {
        exchange->owes_response = false;
    } else if (exchange->rounds > 0) {
        set_rounds(exchange, group, exchange->rounds - 1);
    }
}

bool exchange_is_entry(const char *payload, size_t len)
{
    return len > PREFIX_LEN && memcmp(payload, prefix, PREFIX_LEN) == 0 &&
           payload[PREFIX_LEN] != '{';
}

bool exchange_receive(struct exchange *exchange, const struct agent_group *group,
                      const char *payload, size_t len)
{
    if (len <= PREFIX_LEN || memcmp(payload, prefix, PREFIX_LEN) != 0) {
        return false;
    }
    json_t *json = json_loadb(payload + PREFIX_LEN, len - PREFIX_LEN, 0, NULL), *digest;
    struct incident account, *entry;
    int is_response;
    if (json_unpack(json, "{so sb}", "digest", &digest, "response", &is_response) == 0) {
        compare(exchange, group, digest, json_object_get(json, "extra"), is_response);
    } else if (incident_decode(json, &account) && (entry = merge(exchange, &account)) != NULL) {
        entry->is_unshared = false;
        exchange->share_ns = after_ms(group, SHARE_MS); // the sender may have more
    }
    json_decref(json);
    return true;
}

static void send_digest(const struct exchange *exchange, const struct agent_group *group,
                        bool is_response)
{
    json_t *json = json_pack("{so so sb}", "digest", digest_of(&exchange->table, false), "extra",
                             digest_of(&exchange->table, true), "response", is_response);
    if (!send_json(group, json_incref(json))) {
        json_object_del(json, "extra");
        send_json(group, json_incref(json));
    }
    json_decref(json);
}

int64_t exchange_run(struct exchange *exchange, const struct agent_group *group)
{
    int64_t now_ns = clock_boottime_ns();
    if (now_ns < exchange->share_ns) {
        return exchange->share_ns;
    }
    FOR_INCIDENTS (item, &exchange->table) {
        if (item->is_unshared) {
            share(group, item);
            exchange->share_ns = now_ns + SHARE_MS * NS_PER_MS;
            return exchange->share_ns;
        }
    }
    if (exchange->owes_response) {
        exchange->owes_response = false;
        send_digest(exchange, group, true);
    }
    if (exchange->rounds > 0 && now_ns >= exchange->round_ns) {
        send_digest(exchange, group, false);
        set_rounds(exchange, group, exchange->rounds - 1);
    }
    return exchange->rounds > 0 ? exchange->round_ns : INT64_MAX;
}

json_t *incident_describe(const struct incident *incident)
{
    return incident_to_json(incident, utc_text(incident_began_ms(incident)).text);
}
