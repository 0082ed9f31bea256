// SPDX-License-Identifier: MIT
// Sends the pending rows, events and state topics of the stations' publisher. Each kind has its own
// pace, so that a broker which refuses one does not hold up the others (rules R12 to R14).
//
// pace.h explains open batches, `slowness` and `losses`, and register.h the kinds of pending work.
// A heartbeat is a message without rows, which shows that the publisher is alive, or asks whether
// it is.
#include "station_parts.h"

#include "base/util/time_units.h"

#include <sys/param.h>

bool station_publisher_is_stuck(const struct station_publisher *p)
{
    return pace_is_stuck(&p->events.pace, now_of(p)) || pace_is_stuck(&p->rows.pace, now_of(p));
}

bool station_outbox_yields(const struct station_publisher *p)
{
    bool has_tried = now_of(p) - p->takeover_ns >= PACE_STUCK_S * NS_PER_S;
    return has_tried && station_publisher_is_stuck(p);
}

// --- Rows ----------------------------------------------------------------------------------------

static int send_message(struct station_publisher *p, struct station_header header,
                        struct register_entry *const *entries, int count)
{
    header.node = p->self;
    header.number = p->number + 1;
    header.first_serial = p->stations->names.first_serial;
    header.publishes = p->publishes && !station_outbox_yields(p);
    int taken = p->ops->send(p->stations->names.context, &header, entries, count);
    p->number += taken >= 0;
    p->sent_ns = now_of(p);
    p->is_asked = false;
    return taken;
}

void station_outbox_heartbeat(struct station_publisher *p)
{
    send_message(p, (struct station_header){0}, NULL, 0);
}

static bool has_pending_rows(const struct station_publisher *p)
{
    const uint32_t *pending = p->stations->names.pending;
    return p->is_request_pending || pending[PENDING_ROW] > 0 || pending[PENDING_SHARE] > 0;
}

// Changed rows and rows for catching up alternate, so that neither kind waits for the end of the
// other.
static enum pending_work next_work(const struct station_publisher *p)
{
    enum pending_work other = p->rows.work == PENDING_ROW ? PENDING_SHARE : PENDING_ROW;
    if (p->stations->names.pending[other] > 0) {
        return other;
    }
    return other == PENDING_ROW ? PENDING_SHARE : PENDING_ROW;
}

static void send_rows(struct station_publisher *p)
{
    struct name_register *names = &p->stations->names;
    const enum pending_work work = p->rows.work = next_work(p);
    while (names->pending[work] > 0 && p->rows.count < pace_size(&p->rows.pace, STATION_ROWS_MAX)) {
        struct register_entry *entry = register_next_pending(names, work);
        register_clear_pending(names, entry, work);
        p->rows.entries[p->rows.count++] = entry;
    }
    p->rows.asks = p->is_request_pending;
    p->is_request_pending = false;
    struct station_header header = {.asks = p->rows.asks, .is_old = work == PENDING_SHARE};
    header.shares = header.is_old && names->pending[work] > 0;
    int next = 0, taken;
    do {
        taken = send_message(p, header, p->rows.entries + next, p->rows.count - next);
        pace_send(&p->rows.pace, taken >= 0, now_of(p));
        header.asks = false;
        next += taken;
    } while (taken > 0 && next < p->rows.count);
}

void station_publisher_refuse_rows(struct station_publisher *p)
{
    pace_refuse(&p->rows.pace);
    // The others would take a skipped number for a lost message, and request all rows.
    p->number = MAX(p->number - 1, 0);
}

static void end_rows(struct station_publisher *p, bool has_failed)
{
    for (int i = 0; has_failed && i < p->rows.count; i++) {
        register_mark_pending(&p->stations->names, p->rows.entries[i], p->rows.work);
    }
    if (p->rows.asks) {
        p->is_request_pending |= has_failed;
        p->progress_ns = now_of(p);
    }
    p->rows.count = 0;
    p->rows.asks = false;
}

// --- Events --------------------------------------------------------------------------------------

static bool has_pending_events(const struct station_publisher *p)
{
    return p->publishes && p->stations->names.pending[PENDING_EVENT] > 0;
}

// A row precedes its event, so that a successor knows each event that may be on the topic. But a
// broker that takes no rows must not stop the events.
static bool awaits_row(const struct station_publisher *p, const struct register_entry *entry)
{
    return register_is_pending(&p->stations->names, entry, PENDING_ROW) &&
           !pace_is_stuck(&p->rows.pace, now_of(p));
}

static void send_events(struct station_publisher *p)
{
    struct name_register *names = &p->stations->names;
    struct pace *pace = &p->events.pace;
    const int size = pace_size(pace, STATION_BATCH_MAX);
    for (uint32_t left = names->pending[PENDING_EVENT]; left > 0 && pace->sent < size; left--) {
        struct register_entry *entry = register_next_pending(names, PENDING_EVENT);
        if (awaits_row(p, entry)) {
            continue;
        }
        bool is_taken = p->ops->publish(names->context, entry);
        // Rule R4: the event may come from a stored row, and so reach the topic after a newer one.
        if (is_taken && !entry->station.has_published_event) {
            entry->station.has_published_event = true;
            entry->station.resumed_ms = p->stations->now.ms;
        }
        p->events.batch[pace->sent].entry = is_taken ? entry : NULL;
        p->events.batch[pace->sent].serial = entry->row.serial;
        pace_send(pace, is_taken, now_of(p));
    }
    if (pace->sent == 0) {
        pace->next_ns = p->rows.pace.next_ns;
    }
}

void station_publisher_refuse_event(struct station_publisher *p, const struct register_entry *entry)
{
    for (int i = 0; i < p->events.pace.sent; i++) {
        if (p->events.batch[i].entry == entry) {
            p->events.batch[i].entry = NULL;
            pace_refuse(&p->events.pace);
        }
    }
}

// --- Batches -------------------------------------------------------------------------------------

bool station_outbox_is_open(const struct station_publisher *p)
{
    return p->rows.pace.sent + p->events.pace.sent + p->stations->names.states.pace.sent > 0;
}

// A broker that takes no events must not stop the lists, hooks, alerts and state topics.
static void check_events(struct station_publisher *p)
{
    struct name_register *names = &p->stations->names;
    const bool were_stuck = names->are_events_stuck;
    // One lost batch also makes the pace stuck, but its repeat keeps the order of events. Two
    // failures are therefore needed.
    names->are_events_stuck = p->events.failures > 1 && pace_is_stuck(&p->events.pace, now_of(p));
    if (were_stuck || !names->are_events_stuck) {
        return;
    }
    for (uint32_t left = names->pending[PENDING_EVENT]; left > 0; left--) {
        struct register_entry *entry = register_next_pending(names, PENDING_EVENT);
        register_mark_pending(names, entry, PENDING_STATE);
        station_register_note(p->stations, entry);
    }
}

void station_outbox_settle(struct station_publisher *p)
{
    end_rows(p, p->rows.pace.refused > 0);
    for (int i = 0; i < p->events.pace.sent; i++) {
        struct register_entry *entry = p->events.batch[i].entry;
        if (entry != NULL && entry->row.serial == p->events.batch[i].serial) {
            station_rows_acknowledge(p, entry);
        }
    }
    p->events.failures += p->events.pace.refused > 0;
    pace_settle(&p->rows.pace, STATION_ROWS_MAX, now_of(p));
    pace_settle(&p->events.pace, STATION_BATCH_MAX, now_of(p));
    state_topics_settle(&p->stations->names, now_of(p));
    if (!has_pending_rows(p)) {
        p->rows.pace.waiting_ns = 0;
    }
    // Another agent may have published what this one could not.
    if (p->stations->names.pending[PENDING_EVENT] == 0) {
        p->events.pace.waiting_ns = 0;
    }
    if (p->events.pace.waiting_ns == 0) {
        p->events.failures = 0;
    }
    check_events(p);
}

void station_outbox_lose(struct station_publisher *p)
{
    end_rows(p, true);
    p->events.failures += p->events.pace.sent > 0;
    pace_lose(&p->rows.pace, now_of(p));
    pace_lose(&p->events.pace, now_of(p));
    pace_lose(&p->stations->names.states.pace, now_of(p));
}

bool station_publisher_has_due_events(const struct station_publisher *p)
{
    if (p->publishes && p->stations->review_ns <= now_of(p)) {
        return true;
    }
    if (!p->stations->names.are_events_stuck) {
        return has_pending_events(p);
    }
    // If a state topic may end the connection, even stuck events go first on each new connection.
    return p->stations->names.states.pace.losses > 0 && p->publishes && !station_outbox_yields(p);
}

static bool may_write_states(const struct station_publisher *p)
{
    const struct name_register *names = &p->stations->names;
    // Where the broker has a limit, a state topic would use up its quota or end the connection.
    bool has_limit = p->events.pace.slowness > 0 || names->states.pace.slowness > 0;
    if (has_limit || names->pending[PENDING_EVENT] >= STATION_BATCH_MAX) {
        return !station_publisher_has_due_events(p);
    }
    return true;
}

void station_outbox_send(struct station_publisher *p)
{
    if (has_pending_events(p) && now_of(p) >= p->events.pace.next_ns) {
        send_events(p);
    }
    if (has_pending_rows(p) && now_of(p) >= p->rows.pace.next_ns) {
        send_rows(p);
    }
    if (may_write_states(p)) {
        state_topics_write(&p->stations->names, now_of(p));
    }
}

int64_t station_outbox_deadline(const struct station_publisher *p)
{
    int64_t at_ns =
        may_write_states(p) ? state_topics_deadline(&p->stations->names) : REGISTER_NEVER;
    if (has_pending_events(p)) {
        at_ns = MIN(at_ns, p->events.pace.next_ns);
    }
    if (has_pending_rows(p)) {
        at_ns = MIN(at_ns, p->rows.pace.next_ns);
    }
    return at_ns;
}
