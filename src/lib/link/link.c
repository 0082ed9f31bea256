// SPDX-License-Identifier: MIT
// Connects a transport to the groups that share it: deadlines, deferred work, the callbacks of the
// transport and of the peer table, opening and closing.
#include "link.h"
#include "base/format/url.h"
#include "lib/seal/seal.h"
#include "traffic.h"
#include "transports/transports.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <sys/random.h>

// --- Deadlines ---------------------------------------------------------------------------------

// A shutdown takes at most 2 s. A move of shards needs one gap of that, by default 1.5 s.
#define HAND_OVER_NS (1900 * NS_PER_MS)
#define LAST_REPORT_NS (1450 * NS_PER_MS) // a connection that hangs takes 0.5 s to close
#define SHUTDOWN_NS (1980 * NS_PER_MS)

static int64_t shutdown_due_ns(const struct actor_link *link)
{
    if (link->hand_over_ns == 0 || link->is_finished) {
        return NEVER;
    }
    int64_t wait_ns = link->config.station != NULL ? LAST_REPORT_NS : HAND_OVER_NS;
    return link->hand_over_ns + (link_is_open(link) ? wait_ns : SHUTDOWN_NS);
}

static void arm_timer(struct actor_link *link)
{
    const struct link_group *next = group_table_earliest(&link->group_table);
    link_timer_set(&link->timer, MIN(next != NULL ? next->due_ns : NEVER, shutdown_due_ns(link)));
}

// Re-reads a group's deadline into the heap. Call after anything that may have changed it.
static void update_deadline(struct actor_link *link, struct link_group *handle)
{
    group_table_set_deadline(&link->group_table, handle, handle->ops->deadline_ns(handle));
}

static void step(struct actor_link *link, struct link_group *handle, const struct input *input)
{
    handle->ops->step(handle, input);
    update_deadline(link, handle);
}

static void on_timer(void *context, int64_t now_ns)
{
    struct actor_link *link = context;
    struct link_group *handle;
    while ((handle = group_table_earliest(&link->group_table)) != NULL &&
           handle->due_ns <= now_ns) {
        if (handle->ops->deadline_ns(handle) <= now_ns) {
            handle->ops->step(handle, &(struct input){.type = INPUT_TIMER, .now_ns = now_ns});
        }
        int64_t next_ns = handle->ops->deadline_ns(handle);
        // If the group's new deadline has already passed, postpone it to the next timer run, so
        // that the other groups are not starved.
        group_table_set_deadline(&link->group_table, handle,
                                 next_ns > now_ns ? next_ns : now_ns + 1);
    }
    if (link->state == LINK_CLOSING && now_ns >= shutdown_due_ns(link)) {
        link->is_finished = true; // link_close() waits for the transport
        uv_stop(&link->loop);
    }
    if (link->presence_complete) {
        link->presence_complete = false;
        peers_remove_unreported(&link->peers);
    }
    link_run_deferred(link);
}

// --- Deferred work -----------------------------------------------------------------------------

static void close_transport(struct actor_link *link, bool orderly)
{
    link->state = LINK_CLOSING;
    link->ops->close(link->transport, orderly);
}

// While shards move, all groups are disabled, so that no leadership outlasts the call.
static void shut_down(struct actor_link *link)
{
    struct input input = {.type = INPUT_DISABLE, .now_ns = clock_boottime_ns()};
    struct link_group *handle = link->group_table.first;
    while (handle != NULL && !handle->ops->may_hand_over(handle)) {
        handle = handle->next;
    }
    if (handle == NULL || input.now_ns >= shutdown_due_ns(link)) {
        input.type = INPUT_STOP;
    } else if (link->hand_over_ns == 0) {
        link->hand_over_ns = input.now_ns;
    } else {
        return;
    }
    for (handle = link->group_table.first; handle != NULL; handle = handle->next) {
        step(link, handle, &input);
    }
    if (input.type == INPUT_STOP) {
        close_transport(link, true);
    }
}

// Reports a change of the link's state to all groups. Their callbacks may cause another change.
static void report_state_change(struct actor_link *link)
{
    while (link->has_state_change && link_is_open(link)) {
        link->has_state_change = false;
        link->state = link->is_up ? LINK_UP : LINK_DOWN;
        for (struct link_group *handle = link->group_table.first; handle != NULL;
             handle = handle->next) {
            handle->ops->changed(handle, link->is_up);
            update_deadline(link, handle);
        }
    }
}

static void run_requests(struct actor_link *link)
{
    struct link_group *handle = TAILQ_FIRST(&link->requesting);
    if (handle != NULL) {
        TAILQ_REMOVE(&link->requesting, handle, requesting);
        handle->has_requests = false;
        if (handle->ops->run_requests(handle)) { // returns false if a request has freed the group
            update_deadline(link, handle);
        }
    }
}

void link_run_deferred(struct actor_link *link)
{
    if (link->busy) {
        return;
    }
    if (link->shutdown && link_is_open(link)) {
        shut_down(link);
    }
    do {
        report_state_change(link);
        run_requests(link);
    } while ((link->has_state_change && link_is_open(link)) || !TAILQ_EMPTY(&link->requesting));
    arm_timer(link);
    link_wake(link);
}

static void on_wakeup(uv_async_t *wakeup)
{
    struct actor_link *link = wakeup->data;
    if (link->announcer.is_pending) {
        announce_node(link);
    }
    if (atomic_exchange(&link->becomes_urgent, false)) {
        link_set_pace(link, true);
    }
    link_run_deferred(link);
}

void link_schedule_requests(struct actor_link *link, struct link_group *handle)
{
    if (!handle->has_requests) {
        handle->has_requests = true;
        TAILQ_INSERT_TAIL(&link->requesting, handle, requesting);
    }
    link_run_deferred(link);
}

void link_await_ack(struct actor_link *link, struct link_group *handle, int64_t sent_ns)
{
    if (!handle->is_awaiting) {
        handle->is_awaiting = true;
        handle->awaits_ns = sent_ns;
        TAILQ_INSERT_TAIL(&link->awaiting, handle, awaiting);
    }
}

// --- Transport callbacks -------------------------------------------------------------------------

static void retry_clients(const struct actor_link *link, bool has_changed)
{
    for (const struct transport_slot *slot = LIST_FIRST(&link->clients); slot != NULL;
         slot = LIST_NEXT(slot, entry)) {
        transport_slot_retry(slot, has_changed);
    }
}

void link_retry(struct actor_link *link, bool has_changed)
{
    for (unsigned i = 0; link_is_open(link) && i < link->config.transport_count; i++) {
        transport_slot_retry(&link->slots[i], has_changed);
    }
    retry_clients(link, has_changed);
}

void link_set_pace(struct actor_link *link, bool is_urgent)
{
    for (unsigned i = 0; link_is_open(link) && i < link->config.transport_count; i++) {
        transport_slot_set_pace(&link->slots[i], &link->config, is_urgent);
    }
}

static void log_state(const struct actor_link *link, const struct transport_slot *slot)
{
    const char *url = slot->settings->url.text;
    if (slot->is_up) {
        link_log(link, ACTOR_LOG_NOTICE, "link is up: %s", url);
    } else {
        link_log(link, ACTOR_LOG_WARNING, "link is down: %s: %s", url, slot->reason);
    }
}

// Records and logs that the link is up (`reason` is NULL) or down. With redundant transports, each
// transport's state is recorded elsewhere, so only the failure of all of them is logged here.
static void record_state(struct actor_link *link, const char *reason)
{
    if (link->bond == NULL) {
        transport_slot_set_state(link->slots, reason);
        log_state(link, link->slots);
    } else if (reason != NULL) {
        link_log(link, ACTOR_LOG_WARNING, "%s", reason);
    }
}

// Called when one of several redundant transports goes up or down. This alone never ends a
// leadership role (rule B1).
static void on_transport_changed(void *host, const struct transport_slot *slot)
{
    struct actor_link *link = host;
    log_state(link, slot);
    if (slot->is_up) {
        announce_link_up(link);
        retry_clients(link, true);
    }
    for (struct link_group *handle = link->group_table.first; handle != NULL;
         handle = handle->next) {
        // Its acknowledgements cover no packet from before its connection (rule L3).
        if (slot->is_up) {
            handle->lost_ns = clock_boottime_ns() - 1;
        }
        handle->ops->transport_changed(handle, slot);
        update_deadline(link, handle);
    }
    link_run_deferred(link);
}

static void on_up(void *host)
{
    struct actor_link *link = host;
    link->is_up = link->has_state_change = true;
    link->presence_complete = false;
    // Start a timer that removes the known nodes that the transport does not report again after
    // this connect. Skip that if one of several transports cannot report which nodes are present,
    // because the reports would be incomplete.
    if (link->bond == NULL || bond_has_presence(link->bond)) {
        peers_link_up(&link->peers);
    }
    stale_records_link_up(link);
    namesake_link_up(link);
    record_state(link, NULL);
    retry_clients(link, true);
    announce_link_up(link);
    link_run_deferred(link);
}

static void on_down(void *host, const char *reason)
{
    struct actor_link *link = host;
    link->is_up = link->presence_complete = false;
    link->has_state_change = true;
    peers_link_down(&link->peers);
    stale_records_link_down(link);
    namesake_link_down(link);
    snprintf(link->down_reason, sizeof link->down_reason, "%s", reason);
    record_state(link, reason);
    link_run_deferred(link);
}

static void on_message(void *host, const char *group, const void *bytes, size_t len)
{
    struct actor_link *link = host;
    struct link_group *handle = group_table_find(&link->group_table, group);
    if (link->bond == NULL) {
        transport_slot_count_packet(link->slots);
    }
    if (handle != NULL) {
        handle->ops->packet(handle, group, bytes, len);
        update_deadline(link, handle);
    }
    link_run_deferred(link);
}

// Handles the transport's acknowledgement of the packet sent at `sent_ns`. Only the groups that are
// waiting for it are notified now; the others read `acked_ns` with their next input. A group that
// starts waiting again during this call is notified of the next acknowledgement.
static void on_ack(void *host, int64_t sent_ns)
{
    struct actor_link *link = host;
    const struct link_group *last = TAILQ_LAST(&link->awaiting, link_group_list);
    struct link_group *handle = TAILQ_FIRST(&link->awaiting);
    link->acked_ns = sent_ns;
    link->ack_received_ns = clock_boottime_ns();
    for (bool has_more = handle != NULL; has_more && handle->awaits_ns <= sent_ns;) {
        has_more = handle != last;
        TAILQ_REMOVE(&link->awaiting, handle, awaiting);
        handle->is_awaiting = false;
        step(link, handle,
             &(struct input){
                 .type = INPUT_ACK, .now_ns = link->ack_received_ns, .sent_ns = sent_ns});
        handle = TAILQ_FIRST(&link->awaiting);
    }
    link_run_deferred(link);
}

static void on_overrun(void *host, uint64_t count)
{
    struct actor_link *link = host;
    for (struct link_group *handle = link->group_table.first; handle != NULL;
         handle = handle->next) {
        // Report the number of lost packets, if known. `count` is 0 when redundant transports may
        // have lost an unknown number (rule B3).
        if (count > 0) {
            handle->ops->overrun(handle, count);
        }
        step(link, handle, &(struct input){.type = INPUT_OVERRUN, .now_ns = clock_boottime_ns()});
    }
    link_run_deferred(link);
}

static void on_closed(void *host)
{
    struct actor_link *link = host;
    if (link_is_open(link)) {
        on_down(link, "the transport has stopped unexpectedly");
        link->error = ACTOR_EIO;
    }
    link->state = LINK_CLOSED;
    link->is_finished = true;
    uv_stop(&link->loop);
}

static void on_log(void *host, int level, const char *line)
{
    link_log(host, (enum actor_log_level)level, "%s", line);
}

static void on_peer(void *host, const char *group, const struct actor_transport_peer *peer)
{
    struct actor_link *link = host;
    stale_records_remove(link, peer->name);
    peers_on_report(&link->peers, group, peer);
    link_run_deferred(link);
}

static void on_asked(void *host, const char *name)
{
    struct actor_link *link = host;
    stale_records_asked(link, name);
    namesake_asked(link, name);
    for (struct link_group *handle = link->group_table.first; handle != NULL;
         handle = handle->next) {
        if (handle->ops->standing(handle, name) != STANDING_NONE) {
            peers_note_asked(&link->peers, name);
            step(link, handle,
                 &(struct input){.type = INPUT_PEER_ASKED,
                                 .now_ns = clock_boottime_ns(),
                                 .name = name_of(name)});
        }
    }
    link_run_deferred(link);
}

static const struct transport_record_ops record_ops = {
    .asked = on_asked, .retained = stale_records_add, .own = namesake_record};

// The group reads this before its next acknowledgement.
static void on_lost(void *context, const char *channel, int64_t sent_ns)
{
    struct actor_link *link = context;
    struct link_group *handle = group_table_find(&link->group_table, channel);
    // Only the group's second channel carries leases.
    if (handle != NULL && strcmp(channel, handle->group) != 0) {
        handle->lost_ns = MAX(handle->lost_ns, sent_ns);
    }
}

static bool on_has_role(void *context)
{
    const struct actor_link *link = context;
    for (const struct link_group *handle = link->group_table.first; handle != NULL;
         handle = handle->next) {
        if (handle->ops->is_steady(handle)) {
            return true;
        }
    }
    return false;
}

static const struct transport_lease_ops lease_ops = {.lost = on_lost, .has_role = on_has_role};

static enum transport_sender on_key_test(void *context, const char *channel, const void *bytes,
                                         size_t len)
{
    const struct actor_link *link = context;
    if (link->seal == NULL) {
        return seal_is_encrypted(bytes, len) ? TRANSPORT_STRANGER : TRANSPORT_MEMBER;
    }

    const struct seal_context where = {link->config.prefix, channel};
    struct seal_header header;
    uint8_t packet[MESSAGE_MAX_BYTES];
    if (seal_decrypt(link->seal, &where, bytes, len, &header, packet, &len) != DROP_NONE) {
        return TRANSPORT_STRANGER;
    }
    // Anybody can send this node's own packets back.
    if (header.incarnation == link->nonce) {
        return TRANSPORT_STRANGER;
    }

    const struct link_group *handle = group_table_find(&link->group_table, channel);
    if (handle != NULL && handle->ops->is_current(handle, &header)) {
        return TRANSPORT_MEMBER;
    }
    return TRANSPORT_UNVERIFIED;
}

static void on_farewell(void *host, const char *name, uint64_t incarnation)
{
    struct actor_link *link = host;
    for (struct link_group *handle = link->group_table.first; handle != NULL;
         handle = handle->next) {
        handle->ops->farewell(handle, &(struct peer){name_of(name), incarnation});
        update_deadline(link, handle);
    }
    link_run_deferred(link);
}

static size_t on_probe(void *host, const char *group, void *packet)
{
    const struct actor_link *link = host;
    const struct link_group *handle = group_table_find(&link->group_table, group);
    return handle != NULL ? handle->ops->probe(handle, group, packet) : 0;
}

// Returns how long the transport may delay reads in order to batch them: a tenth of the smallest
// gap of any group (rule M5). A gap above the default does not lengthen the delay, because lease
// renewals and the shutdown also wait for responses.
static int64_t on_batch(void *host)
{
    const struct actor_link *link = host;
    int64_t min_ns = params_default.gap_ns;
    for (const struct link_group *handle = link->group_table.first; handle != NULL;
         handle = handle->next) {
        int64_t gap_ns = handle->ops->gap_ns(handle);
        min_ns = gap_ns < min_ns ? gap_ns : min_ns;
    }
    return min_ns / 10;
}

static const struct actor_transport_host_ops host_ops = {
    .up = on_up,
    .down = on_down,
    .message = on_message,
    .proof = on_ack,
    .overrun = on_overrun,
    .closed = on_closed,
    .log = on_log,
    .peer = on_peer,
    .greeting = on_probe,
    .batch_ns = on_batch,
};

// --- Presence ------------------------------------------------------------------------------------

static const char *on_other_end(void *context)
{
    const struct actor_link *link = context;
    const char *address = link->ops->other_end != NULL ? link->ops->other_end(link->transport) : "";
    return address[0] != '\0' ? address : link->config.transports[0].url.address;
}

static void on_peer_changed(void *context, const char *node)
{
    struct actor_link *link = context;
    for (struct link_group *handle = link->group_table.first; handle != NULL;
         handle = handle->next) {
        handle->ops->peer_changed(handle, node);
    }
}

static void on_addresses_changed(void *context)
{
    struct actor_link *link = context;
    uint64_t serial = link->peers.serial;
    announce_node(link);
    link_retry(link, link->peers.serial != serial);
}

static void notify_group(struct actor_link *link, struct link_group *handle,
                         const struct peers_presence *presence)
{
    if (!peers_presence_concerns(presence, handle->group)) {
        return;
    }
    uint16_t keepalive_s = peers_keepalive_s(&link->peers, presence->name);
    if (presence->here && keepalive_s > 0) {
        step(link, handle,
             &(struct input){.type = INPUT_PEER_KEEPALIVE,
                             .now_ns = clock_boottime_ns(),
                             .keepalive = {name_of(presence->name), keepalive_s}});
    }
    step(link, handle,
         &(struct input){.type = presence->here ? INPUT_PEER_PRESENT : INPUT_PEER_GONE,
                         .now_ns = clock_boottime_ns(),
                         .peer = {name_of(presence->name), presence->incarnation}});
}

static void on_presence(void *context, const struct peers_presence *presence)
{
    struct actor_link *link = context;
    struct link_group *target =
        presence->group != NULL ? group_table_find(&link->group_table, presence->group) : NULL;
    if (target != NULL) {
        notify_group(link, target, presence);
    }
    for (struct link_group *handle = link->group_table.first;
         handle != NULL && presence->group == NULL; handle = handle->next) {
        notify_group(link, handle, presence);
    }
}

static void on_presence_complete(void *context)
{
    struct actor_link *link = context;
    link->presence_complete = true;
    link_timer_expire(&link->timer);
}

static bool on_is_watched(void *context, const char *node)
{
    return peer_query_standing(context, node) != STANDING_NONE;
}

static bool on_shares_group(void *context, const struct json_t *about)
{
    return announce_shares_group(context, about);
}

static const struct peers_ops peers_ops = {
    .announce = announce_publish,
    .addresses_changed = on_addresses_changed,
    .presence = on_presence,
    .presence_complete = on_presence_complete,
    .other_end = on_other_end,
    .changed = on_peer_changed,
    .is_watched = on_is_watched,
    .shares_group = on_shares_group,
};

void link_replay_presence(struct actor_link *link, const struct link_group *handle)
{
    peers_replay_presence(&link->peers, handle->group);
}

// --- Groups --------------------------------------------------------------------------------------

bool link_add_group(struct actor_link *link, struct link_group *handle)
{
    bool is_added = group_table_add(&link->group_table, handle);
    if (is_added) {
        announce_soon(link);
    }
    return is_added;
}

void link_remove_group(struct actor_link *link, struct link_group *handle)
{
    if (handle->has_requests) {
        TAILQ_REMOVE(&link->requesting, handle, requesting);
    }
    if (handle->is_awaiting) {
        TAILQ_REMOVE(&link->awaiting, handle, awaiting);
    }
    group_table_remove(&link->group_table, handle);
    announce_soon(link);
    arm_timer(link);
}

bool link_has_group(const struct actor_link *link, const char *group)
{
    return group_table_find(&link->group_table, group) != NULL;
}

// --- Opening and closing -----------------------------------------------------------------------

static int open_single(struct actor_link *link, const struct actor_transport_config *common,
                       char *error_text, size_t error_size)
{
    int error = transport_slot_open(link->slots, common, error_text, error_size);
    link->transport = link->slots[0].transport;
    if (error != ACTOR_OK) {
        return error;
    }
    transport_watch_farewells(link->ops, link->transport, on_farewell);
    if (!link->peers.ignores_presence) {
        link->peers.is_checked = peer_query_has_topic(link);
        transport_watch_records(link->ops, link->transport, &record_ops);
    }
    return ACTOR_OK;
}

static int open_bond(struct actor_link *link, char *error_text, size_t error_size)
{
    link->transport = bond_transport(link->bond);
    // A failing bond_open() runs the event loop. This state keeps the link's callbacks idle
    // meanwhile.
    link->state = LINK_CLOSING;
    int error = bond_open(link->bond, error_text, error_size);
    link->state = LINK_DOWN;
    return error;
}

static int open_transports(struct actor_link *link, char *error_text, size_t error_size)
{
    const struct actor_link_config *config = &link->config;
    const char *directory = config->state_directory;
    const struct actor_transport_config common = {.loop = &link->loop,
                                                  .host_ops = &host_ops,
                                                  .host = link,
                                                  .name = config->name,
                                                  .prefix = config->prefix,
                                                  .incarnation = link->nonce,
                                                  .keepalive_ns = config->keepalive_ns,
                                                  .is_encrypted = link->seal != NULL,
                                                  .is_minimal = config->is_minimal,
                                                  .state_directory =
                                                      directory[0] != '\0' ? directory : NULL};
    if (config->is_agent) {
        transport_declare_agent();
    }
    for (unsigned i = 0; i < config->transport_count; i++) {
        transport_slot_init(&link->slots[i], config, i);
    }
    if (config->station != NULL) {
        link->slots[0].info = config->station->transport;
        link->slots[0].ops = config->station->transport->ops;
    }
    if (config->transport_count > 1) {
        link->bond = bond_new(link->slots, config->transport_count, &common, on_transport_changed);
        if (link->bond == NULL) {
            return ACTOR_ENOMEM;
        }
    }
    link->ops = link->bond != NULL ? bond_ops(link->bond) : link->slots[0].ops;
    // An encrypted link learns which nodes are present only from their packets, because the
    // transport's presence notifications are not authenticated (rule K6).
    link->peers.is_sealed = link->seal != NULL;
    link->peers.ignores_presence = link->ops->ghosts || link->peers.is_sealed;
    link->announces_in_packets = link->ops->announce == NULL || link->peers.is_sealed;
    link->peers.needs_confirmation = link->ops->lingers;
    int error = link->bond != NULL ? open_bond(link, error_text, error_size)
                                   : open_single(link, &common, error_text, error_size);
    for (unsigned i = 0; error == ACTOR_OK && i < config->transport_count; i++) {
        transport_watch_leases(link->slots[i].ops, link->slots[i].transport, &lease_ops, link);
        transport_set_key_test(link->slots[i].ops, link->slots[i].transport, on_key_test, link);
    }
    return error;
}

static void close_loop(struct actor_link *link)
{
    uv_close((uv_handle_t *)&link->wakeup, NULL);
    peers_close(&link->peers);
    announce_close(link);
    peer_query_close(link);
    stale_records_close(link);
    link_timer_close(&link->timer);
    // Run the loop up to twice to close the handles: after uv_stop() on a loop that was not
    // running, the first uv_run() does nothing.
    for (int i = 0; i < 2 && uv_loop_alive(&link->loop); i++) {
        uv_run(&link->loop, UV_RUN_NOWAIT);
    }
    uv_loop_close(&link->loop);
}

int link_load_keys(struct actor_link *link, char *error_text, size_t error_size)
{
    char cause[200];
    const char *path = link->config.keys_file;
    if (path[0] == '\0' || seal_load_keys(&link->seal, path, cause, sizeof cause) == 0) {
        return ACTOR_OK;
    }
    snprintf(error_text, error_size, "cannot load the keys in %s: %s", path, cause);
    return ACTOR_EINVAL;
}

static int open_all(struct actor_link *link, char *error_text, size_t error_size)
{
    uint64_t seed[2];
    uv_async_init(&link->loop, &link->wakeup, on_wakeup);
    link->wakeup.data = link;
    announce_open(link);
    peer_query_open(link);
    stale_records_open(link);
    peers_open(&link->peers, &link->loop, &link->config, &peers_ops, link);
    if (!link_timer_open(&link->timer, &link->loop, on_timer, link)) {
        snprintf(error_text, error_size, "cannot create a timer: %s", strerror(errno));
        return ACTOR_ESTATE;
    }
    if (getrandom(seed, sizeof seed, 0) != sizeof seed) {
        snprintf(error_text, error_size, "cannot get random numbers: %s", strerror(errno));
        return ACTOR_EIO;
    }
    link->nonce = (seed[0] & NONCE_MAX) | 1;
    link->random = seed[1];
    int error = link_load_keys(link, error_text, error_size);
    return error == ACTOR_OK ? open_transports(link, error_text, error_size) : error;
}

static void warn_of_unusable_names(struct actor_link *link)
{
    const char *problem = url_name_problem(link->config.name);
    if (problem != NULL) {
        link_log(link, ACTOR_LOG_WARNING, "node %s: %s", link->config.name, problem);
    }
    problem = url_prefix_problem(link->config.prefix);
    if (problem != NULL) {
        link_log(link, ACTOR_LOG_WARNING, "prefix %s: %s", link->config.prefix, problem);
    }
}

static void free_link(struct actor_link *link)
{
    group_table_free(&link->group_table);
    event_queue_close(&link->event_queue);
    link_lock_destroy(link);
    seal_free(link->seal);
    bond_free(link->bond);
    traffic_free(link);
    link_config_wipe(&link->config);
    free(link);
}

static struct actor_link *make_link(const struct actor_link_config *config)
{
    struct actor_link *link = calloc(1, sizeof *link);
    if (link != NULL) {
        size_t unused = (BOND_MAX - config->transport_count) * sizeof *config->transports;
        // skip unused entries to save memory
        memcpy(&link->config, config, sizeof *config - unused);
        strcpy(link->down_reason, "not connected yet");
        link->group_table.last = &link->group_table.first;
        TAILQ_INIT(&link->requesting);
        TAILQ_INIT(&link->awaiting);
        event_queue_open(&link->event_queue);
    }
    return link;
}

int actor_link_new(struct actor_link **result, struct actor_link_config *config)
{
    if (result == NULL || config == NULL) {
        return config_error_null(CONFIG_ERRORS_OF(config), NULL);
    }
    *result = NULL;
    int error = actor_link_config_check(config);
    if (error != ACTOR_OK) {
        return error;
    }
    char *error_text = config->errors.message;
    struct actor_link *link = make_link(config);
    snprintf(error_text, ERROR_MESSAGE_MAX, "%s", actor_strerror(ACTOR_ENOMEM));
    error = link != NULL ? uv_loop_init(&link->loop) : -ENOMEM;
    if (link != NULL && error != 0) {
        snprintf(error_text, ERROR_MESSAGE_MAX, "cannot create an event loop: %s",
                 strerror(-error));
        free_link(link);
    }
    if (error != 0) {
        return transport_open_error(error);
    }
    error = open_all(link, error_text, ERROR_MESSAGE_MAX);
    if (error != ACTOR_OK) {
        close_loop(link);
        free_link(link);
        return error;
    }
    link_set_pace(link, false);
    warn_of_unusable_names(link);
    *result = link;
    return ACTOR_OK;
}

void link_close(struct actor_link *link)
{
    if (link_is_open(link)) {
        close_transport(link, false);
    }
    // Run the loop until the transport and all databases are closed. The databases close in libuv's
    // thread pool, which needs the loop to report completion.
    while (link->state != LINK_CLOSED || link->closing_members > 0) {
        uv_run(&link->loop, UV_RUN_ONCE);
    }
    close_loop(link);
    free_link(link);
}
