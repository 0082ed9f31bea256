// SPDX-License-Identifier: MIT
// Who publishes the stations' events, and when this agent hears and has caught up (rules R1, R6,
// R11, R14, R22 and R23). An echo is the return of this agent's own probe, and advances
// `names.heard_ns`. The backlog is the received messages that wait to be read.
#include "station_parts.h"

#include "base/util/time_units.h"

#include <string.h>
#include <sys/param.h>

enum {
    TAKEOVER_GAPS = 3,    // an agent takes over after the publisher has been silent this long
    STUCK_EXTRA_GAPS = 2, // an agent that could not publish waits this much longer
};

// --- Who publishes -------------------------------------------------------------------------------

static void step_down(struct station_publisher *p)
{
    p->publishes = p->stations->names.is_writer = false;
    p->takeover_ns = now_of(p) + TAKEOVER_GAPS * p->gap_ns;
    if (p->peers_seen > 0 && station_publisher_is_stuck(p)) {
        p->takeover_ns += STUCK_EXTRA_GAPS * p->gap_ns;
    }
}

static bool may_take_over(const struct station_publisher *p)
{
    if (p->publishes || !p->is_hearing || p->progress != STATIONS_CAUGHT_UP) {
        return false;
    }
    // Rule R23: a publisher that was not asked need not send anything.
    if (p->stations->names.heard_ns < p->rested_ns + TAKEOVER_GAPS * p->gap_ns) {
        return false;
    }
    return p->stations->names.heard_ns >= p->takeover_ns;
}

static void take_over(struct station_publisher *p)
{
    struct name_register *names = &p->stations->names;
    // The serials of new names follow `first_serial`, which the other agents adopt.
    if (names->first_serial == 0) {
        names->first_serial = p->stations->now.ms;
    }
    p->publishes = names->is_writer = true;
    p->follows = false;
    p->takeover_ns = now_of(p);
    p->pause_ns = now_of(p) + p->gap_ns / 2; // an agent with a lower name may be taking over too
    FOR_ENTRIES (entry, names) {
        entry->station.has_published_event = false;
        station_register_note(p->stations, entry);
    }
    station_outbox_heartbeat(p);
}

// --- Catching up ---------------------------------------------------------------------------------

static void share_all(struct station_publisher *p)
{
    FOR_ENTRIES (entry, &p->stations->names) {
        register_mark_pending(&p->stations->names, entry, PENDING_SHARE);
    }
}

static void set_progress(struct station_publisher *p, enum station_progress progress)
{
    bool reads = progress == STATIONS_READ_STATES;
    if (p->is_connected && reads != (p->progress == STATIONS_READ_STATES)) {
        p->ops->read_states(p->stations->names.context, reads);
    }
    if (progress == STATIONS_CAUGHT_UP && p->progress != STATIONS_CAUGHT_UP) {
        station_recovery_begin(p);
    }
    p->progress = progress;
    p->progress_ns = now_of(p);
}

void station_publisher_catch_up(struct station_publisher *p)
{
    step_down(p);
    set_progress(p, STATIONS_AWAIT_ROWS);
    p->follows = false;
    p->is_request_pending = true;
    share_all(p);
}

// Neither other agents nor the broker mark the end of their response, so a pause ends each step.
static void advance(struct station_publisher *p)
{
    if (p->stations->names.heard_ns < p->progress_ns + p->gap_ns / 2) {
        return;
    }
    if (p->progress != STATIONS_AWAIT_ROWS) {
        set_progress(p, STATIONS_CAUGHT_UP);
        return;
    }
    bool has_asked = !p->is_request_pending && !p->rows.asks;
    if (has_asked || pace_is_stuck(&p->rows.pace, now_of(p))) {
        set_progress(p, p->is_reading_denied ? STATIONS_CAUGHT_UP : STATIONS_READ_STATES);
    }
}

static void exclude_from_paces(struct station_publisher *p, int64_t span_ns)
{
    pace_exclude_outage(&p->rows.pace, span_ns);
    pace_exclude_outage(&p->events.pace, span_ns);
    pace_exclude_outage(&p->stations->names.states.pace, span_ns);
}

void station_publisher_connect(struct station_publisher *p, bool is_up)
{
    struct name_register *names = &p->stations->names;
    // Some brokers deny a subscription by disconnecting.
    if (p->progress == STATIONS_READ_STATES) {
        p->is_reading_denied = true;
    }
    p->progress = STATIONS_AWAIT_ROWS;
    if (p->is_connected) {
        p->lost_ns = now_of(p);
    } else if (is_up) {
        exclude_from_paces(p, now_of(p) - p->lost_ns);
    }
    p->is_connected = is_up;
    p->is_hearing = p->has_heard = false;
    p->tracked_probe_ns = p->postponed_ns = 0;
    p->rest = STATIONS_AWAKE;
    station_outbox_lose(p);
    step_down(p);
    if (is_up) {
        p->connected_ns = now_of(p);
        p->probed_ns = now_of(p) - p->gap_ns;
        station_register_grant_grace(p->stations, now_of(p) - names->heard_ns, true);
        state_topics_repeat_all(names, now_of(p));
        names->heard_ns = now_of(p);
    }
}

// Rule R1: an agent that works off its backlog is late, but it hears. Nor is the broker at fault
// if its answers wait in that backlog.
static void note_backlog(struct station_publisher *p)
{
    if (p->is_behind && !is_stalled(p)) {
        exclude_from_paces(p, now_of(p) - MAX(p->ran_ns, p->connected_ns));
        p->busy_ns = now_of(p);
    }
    p->ran_ns = now_of(p);
}

// Probes return in their order. Returns whether this probe has overtaken one that was sent during a
// stall or backlog, which shows that messages were dropped. At other times, a lost probe may only
// show a quota on what this agent sends.
static bool shows_loss(const struct station_publisher *p, int64_t sent_ns)
{
    if (p->tracked_probe_ns == 0 || sent_ns <= p->tracked_probe_ns) {
        return false;
    }
    return is_stalled(p) || p->busy_ns >= p->tracked_probe_ns;
}

void station_publisher_echo(struct station_publisher *p, int64_t sent_ns)
{
    struct name_register *names = &p->stations->names;
    if (sent_ns < names->heard_ns || sent_ns > p->probed_ns) {
        return;
    }
    const bool was_stalled = is_stalled(p);
    const bool has_missed = p->has_missed || shows_loss(p, sent_ns);
    // Rule R1: silence counts only while this agent can hear, and a will only if no later report
    // was lost. After a mere stall, reports that are newer than the probe may still be unread.
    if (has_missed) {
        station_register_grant_grace(p->stations, now_of(p) - names->heard_ns, true);
        sent_ns = now_of(p);
    } else if (was_stalled) {
        station_register_grant_grace(p->stations, stall_ns(p), false);
        p->busy_ns = now_of(p);
    }
    // Another agent may have published meanwhile, or may know less than this one.
    if (!p->has_heard || (was_stalled && has_missed)) {
        station_publisher_catch_up(p);
    } else if (was_stalled) {
        step_down(p);
    }
    if (sent_ns >= p->tracked_probe_ns) {
        p->tracked_probe_ns = 0;
    }
    p->is_hearing = p->has_heard = true;
    p->has_missed = false;
    p->rest = STATIONS_AWAKE;
    names->heard_ns = sent_ns;
    station_register_expire(p->stations);
    advance(p);
}

void station_publisher_answer(struct station_publisher *p)
{
    p->is_asked = true;
    p->other_probe_ns = now_of(p);
}

void station_publisher_announce(struct station_publisher *p)
{
    p->is_asked = true;
}

void station_publisher_check(struct station_publisher *p)
{
    p->is_check_pending = true;
}

// Returns whether a message of the header's sender was lost.
static bool note_number(struct station_publisher *p, const struct station_header *header)
{
    const uint64_t key = register_key(header->node);
    for (int i = 0; i < STATION_PEERS_MAX; i++) {
        if (p->peers[i].key == key) {
            bool has_skipped = header->number > p->peers[i].number + 1;
            p->peers[i].number = header->number;
            return has_skipped;
        }
    }
    const unsigned oldest = p->peers_seen++ % STATION_PEERS_MAX;
    p->peers[oldest].key = key;
    p->peers[oldest].number = header->number;
    return false;
}

// Whether this publisher stays, although the agent `other` publishes too.
static bool prevails(const struct station_publisher *p, const char *other)
{
    // Rule R22: a stall may have passed unnoticed, in which the other agent has taken over.
    if (p->rest != STATIONS_AWAKE) {
        return false;
    }
    return strcmp(p->self, other) < 0 && !station_outbox_yields(p);
}

void station_publisher_receive(struct station_publisher *p, const struct station_header *header)
{
    struct name_register *names = &p->stations->names;
    names->first_serial = MAX(names->first_serial, header->first_serial);
    p->is_request_pending |= note_number(p, header);
    p->is_asked = true;
    if (header->asks) {
        share_all(p);
    }
    // An agent does not take over while it has only a part of the rows.
    if (header->shares && !p->publishes) {
        step_down(p);
        p->progress_ns = now_of(p);
    }
    if (!header->publishes) {
        return;
    }
    // Of two publishers, the lower name stays. Each may have missed rows of the other.
    if (p->publishes) {
        if (prevails(p, header->node)) {
            return;
        }
        p->is_request_pending = true;
        share_all(p);
    }
    const int64_t silence_ns = now_of(p) - MAX(p->followed_ns, p->rested_ns);
    if (!p->follows || silence_ns > TAKEOVER_GAPS * p->gap_ns) {
        p->successor_stable_ns = now_of(p) + PACE_STUCK_S * NS_PER_S;
    }
    step_down(p);
    p->follows = true;
    p->followed_ns = now_of(p);
    if (station_publisher_has_successor(p)) {
        state_topics_hand_over(names);
    }
}

// --- The timer -----------------------------------------------------------------------------------

// Unlike MIN(), this evaluates each argument once.
static int64_t earlier(int64_t a_ns, int64_t b_ns)
{
    return MIN(a_ns, b_ns);
}

// A deadline counts only once a later probe has returned, so the publisher sends one at once.
static int64_t probe_ns(const struct station_publisher *p)
{
    int64_t at_ns = p->probed_ns + p->gap_ns;
    if (p->postponed_ns != 0) {
        return p->postponed_ns;
    }
    if (!p->publishes || p->stations->names.heard_ns < p->probed_ns) {
        return at_ns;
    }
    // Probes count towards a broker's quota.
    if (p->events.pace.slowness > 0 && p->stations->names.pending[PENDING_EVENT] > 0) {
        return at_ns;
    }
    // A report may have outdated either bound, and a name is overdue before its deadline.
    const int64_t due_ns = MAX(p->stations->earliest_ns, p->stations->overdue.earliest_ns);
    return MIN(at_ns, MAX(due_ns, p->probed_ns + PACE_PAUSE_MS * NS_PER_MS));
}

// Rule R23: whether the last probe has returned, but the publisher has not answered it.
static bool lacks_answer(const struct station_publisher *p)
{
    if (!p->follows || !p->is_hearing) {
        return false;
    }
    return p->stations->names.heard_ns >= p->probed_ns && p->followed_ns < p->probed_ns;
}

static void send_probe(struct station_publisher *p)
{
    // An ACL may hide the probes of one agent from the others.
    if (lacks_answer(p)) {
        station_outbox_heartbeat(p);
    }

    p->probed_ns = now_of(p);
    p->postponed_ns = 0;
    p->is_check_pending = false;
    if (p->tracked_probe_ns == 0) {
        p->tracked_probe_ns = now_of(p);
    }
    p->ops->probe(p->stations->names.context, now_of(p));
}

// Returns when the publisher next shows that it runs, which it does at most once in a gap.
static int64_t heartbeat_ns(const struct station_publisher *p)
{
    if (!p->publishes) {
        return REGISTER_NEVER;
    }
    if (p->is_asked) {
        return p->sent_ns + p->gap_ns;
    }
    // The probes of other agents may be as late as this one's. A dead connection also ends sooner
    // with a message that needs an acknowledgement (rule R12).
    if (p->tracked_probe_ns != 0) {
        return MAX(p->sent_ns, p->tracked_probe_ns) + p->gap_ns;
    }
    return REGISTER_NEVER;
}

// Returns when rows are next changed or sent.
static int64_t work_ns(const struct station_publisher *p)
{
    int64_t at_ns = p->is_acked ? station_outbox_deadline(p) : REGISTER_NEVER;
    if (p->publishes) {
        at_ns = MIN(at_ns, p->stations->review_ns);
    }
    return MAX(at_ns, p->pause_ns);
}

// Returns when the publisher next looks for names to forget.
static int64_t cleaning_ns(const struct station_publisher *p)
{
    return p->publishes ? MAX(p->cleaned_ns, p->takeover_ns) + p->gap_ns : REGISTER_NEVER;
}

// Rule R9: forgets the names that have been offline for the time `forget`.
static void drop_old(struct station_publisher *p)
{
    int count = 0;
    p->cleaned_ns = now_of(p);
    FOR_ENTRIES (entry, &p->stations->names) {
        if (register_is_outdated(&p->stations->names, entry, now_of(p), p->forget_ns)) {
            register_note_dropped(&p->stations->names, entry);
            station_publisher_forget(p, entry);
            if (++count == STATION_ROWS_MAX) {
                return;
            }
        }
    }
}

// Changes and sends the rows that are due.
static void work(struct station_publisher *p)
{
    const int64_t now_ns = now_of(p);
    if (may_take_over(p)) {
        take_over(p);
    }
    station_recovery_run(p);

    if (now_ns >= work_ns(p)) {
        p->pause_ns = now_ns + PACE_PAUSE_MS * NS_PER_MS;
        // The rows, and so this agent's lists and hooks, do not wait for the broker.
        if (p->publishes && now_ns >= p->stations->review_ns) {
            station_rows_review(p);
        }
        if (p->is_acked) {
            station_outbox_send(p);
        }
    }
    if (now_ns >= cleaning_ns(p)) {
        drop_old(p);
    }
}

// Rule R22: another agent may have taken over during a rest, and its rows may be unread.
static bool may_work(const struct station_publisher *p)
{
    return p->is_hearing && p->rest == STATIONS_AWAKE;
}

void station_publisher_run(struct station_publisher *p)
{
    const int64_t now_ns = now_of(p);
    if (!p->is_connected) {
        return;
    }

    note_backlog(p);
    station_rest_update(p);
    if (now_ns >= probe_ns(p)) {
        send_probe(p);
    }
    if (p->is_acked) {
        station_outbox_settle(p);
    }

    // An agent that does not receive the reports must not publish.
    if (is_stalled(p)) {
        p->is_hearing = false;
        step_down(p);
    }
    if (may_work(p)) {
        work(p);
    }
    if (now_ns >= heartbeat_ns(p)) {
        station_outbox_heartbeat(p);
    }
}

int64_t station_publisher_deadline(const struct station_publisher *p)
{
    if (!p->is_connected) {
        return REGISTER_NEVER;
    }
    if (may_take_over(p) || (p->is_acked && station_outbox_is_open(p))) {
        return now_of(p);
    }

    int64_t at_ns = station_rest_deadline(p);
    at_ns = earlier(at_ns, earlier(probe_ns(p), heartbeat_ns(p)));
    if (may_work(p)) {
        at_ns = earlier(at_ns, earlier(work_ns(p), cleaning_ns(p)));
    }
    return at_ns;
}
