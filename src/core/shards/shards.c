// SPDX-License-Identifier: MIT
// Inputs only record facts, and stop work. All other decisions are made in run_timer(), because a
// timer fires only when nothing is left to read (rule J4).
#include "shards.h"

#include "base/util/lease_times.h"
#include "core/base/effects.h"
#include "core/base/predicates.h"
#include "shard_majority.h"
#include "shard_plan.h"
#include "shard_records.h"

enum { SHARD_NEWCOMERS_MAX = 8 }; // a larger group has other takers
enum { SHARD_QUEUE_MAX = 16 };    // in a larger group, joins one after another would take too long

static const struct shard_set none;

size_t shards_bytes(void)
{
    return sizeof(struct shards);
}

void shards_attach(struct engine *e, void *memory)
{
    e->shards = memory;
}

static int64_t lease_ns(const struct shards *s)
{
    return 2 * s->gap_ns;
}

// The lease less the margin for clock error (rule N3).
static int64_t term_ns(const struct shards *s)
{
    return lease_less_margin_ns(lease_ns(s));
}

// Returns when the work on all shards must have stopped (rules N3, N9).
static int64_t work_end_ns(const struct engine *e)
{
    return earlier(e->shards->until_ns, shard_majority_until_ns(e));
}

static bool has_majority(const struct engine *e)
{
    return e->now_ns < shard_majority_until_ns(e);
}

// Whether `at_ns` has been reached. If not, a timer is set for it.
static bool is_due(const struct engine *e, int64_t at_ns)
{
    if (e->now_ns < at_ns) {
        e->shards->due_ns = earlier(e->shards->due_ns, at_ns);
    }
    return e->now_ns >= at_ns;
}

static void wake(const struct engine *e)
{
    e->shards->due_ns = earlier(e->shards->due_ns, e->now_ns);
}

static void listen_until(const struct engine *e, int64_t end_ns)
{
    e->shards->listen_end_ns = later(e->shards->listen_end_ns, end_ns);
    wake(e);
}

// Rule N2: messages may have been missed, so the records are incomplete for a lease.
static void listen_again(const struct engine *e)
{
    listen_until(e, e->now_ns + lease_ns(e->shards));
}

// --- Stopping and starting work ------------------------------------------------------------------

static void stop_shard(struct shards *s, uint32_t shard, enum shard_reason reason)
{
    if (shard_set_has(&s->working, shard)) {
        shard_set_remove(&s->working, shard);
        shard_set_add(&s->report.stopped, shard);
        s->report.reasons[shard] = (uint8_t)reason;
        shard_set_add(&s->busy, shard);
    }
    shard_set_add(&s->stopping, shard);
}

// Rule N5: a program that does not retain its shards may have begun a step just before their stop.
// Call this in a later input than the stop. Until the stop has reached the program's threads, they
// can still begin a step, even one that is longer than `step_ns` was.
static void hold_for_steps(const struct engine *e)
{
    struct shards *s = e->shards;
    if (s->setup.retains) {
        return;
    }
    FOR_EACH_SHARD (shard, &s->busy) {
        s->items[shard].held_ns = later(s->items[shard].held_ns, e->now_ns + s->step_ns);
    }
    s->busy = none;
}

// Empties both sets (rule N3).
static void drop_all(struct shards *s, enum shard_reason reason)
{
    FOR_EACH_SHARD (shard, &s->working) {
        stop_shard(s, shard, reason);
    }
    s->is_urgent |= !shard_set_is_empty(&s->owns);
    s->has_news |= !shard_set_is_empty(&s->wants);
    s->owns = s->stopping = s->busy = none;
    s->wants = none;
}

static void expire(const struct engine *e)
{
    struct shards *s = e->shards;
    if (e->now_ns < work_end_ns(e)) {
        return;
    }
    if (!shard_set_is_empty(&s->owns) || !shard_set_is_empty(&s->wants)) {
        drop_all(s, SHARD_LEASE);
        wake(e);
    }
    s->until_ns = e->now_ns + term_ns(s);
}

// Lets the pending messages count that were sent by `sent_ns` (rules N3, N4).
static void count_messages(const struct engine *e, int64_t sent_ns)
{
    struct shards *s = e->shards;
    uint32_t counted = 0;
    while (counted < s->pending_count && s->pending_ns[counted] <= sent_ns) {
        s->counted_ns = s->pending_ns[counted++];
    }
    if (counted == 0) {
        return;
    }
    if (e->now_ns - s->pending_ns[0] > s->gap_ns) {
        listen_again(e); // the connection was stalled, and wants from that time prove nothing
    }
    s->pending_count -= counted;
    s->ack_request_ns = s->pending_count > 0 && has_server(e) ? e->now_ns + s->gap_ns / 8 : NEVER;
    memmove(s->pending_ns, s->pending_ns + counted, s->pending_count * sizeof *s->pending_ns);
    s->until_ns = later(s->until_ns, s->counted_ns + term_ns(s));
    FOR_EACH_SHARD (shard, &s->owns) {
        if (!shard_set_has(&s->working, shard) && !shard_set_has(&s->stopping, shard) &&
            s->items[shard].listed_ns <= s->counted_ns) {
            shard_set_add(&s->working, shard);
            shard_set_add(&s->report.started, shard);
        }
    }
    FOR_EACH_SHARD (shard, &s->wants) {
        struct shard *item = &s->items[shard];
        if (item->listed_ns <= s->counted_ns) {
            item->take_ns = earlier(item->take_ns, e->now_ns + s->gap_ns);
        }
        wake(e);
    }
}

static void report(const struct engine *e, struct effects *fx)
{
    struct shards *s = e->shards;
    bool has_retained = s->setup.retains && !shard_set_is_empty(&s->busy);
    int64_t until_ns = shard_set_is_empty(&s->working) && !has_retained ? 0 : work_end_ns(e);
    if (until_ns != s->report.until_ns || !shard_set_is_empty(&s->report.started) ||
        !shard_set_is_empty(&s->report.stopped)) {
        s->report.until_ns = until_ns;
        s->report.owned = shard_set_count(&s->working);
        emit_event(fx, EVENT_SHARDS)->shards = &s->report;
    }
}

// --- Sending (rule N8) ---------------------------------------------------------------------------

// Returns whether any shard is listed for the first time.
static bool mark_listed(const struct engine *e, const struct shard_set *set)
{
    bool has_new = false;
    FOR_EACH_SHARD (shard, set) {
        struct shard *item = &e->shards->items[shard];
        has_new |= item->listed_ns == NEVER;
        item->listed_ns = earlier(item->listed_ns, e->now_ns);
    }
    return has_new;
}

static void send_state(const struct engine *e, struct effects *fx)
{
    struct shards *s = e->shards;
    struct message *m = emit_send(e, fx, MESSAGE_SHARDS);
    // The clock keeps `seq` growing when a process leaves the group and joins it again.
    s->seq = later(s->seq + 1, e->now_ns / 1000);
    m->nonce = e->config.nonce;
    m->epoch = s->epoch;
    m->unready = !s->is_ready || !has_majority(e);
    m->lease.seq = s->seq;
    m->lease.for_ms =
        (uint32_t)((shard_majority_announce(s, e, lease_ns(s)) + NS_PER_MS - 1) / NS_PER_MS);
    m->shards = (struct shard_fields){s->setup.layout, shard_set_encode(&s->owns, s->bitmaps[0]),
                                      shard_set_encode(&s->wants, s->bitmaps[1])};
    mark_listed(e, &s->owns);
    // The wait of rule N4 begins with the acknowledgement, but the owner's wait of rule N5 begins
    // at once.
    int64_t ack_delay_ns = mark_listed(e, &s->wants) ? 0 : s->gap_ns / 8;
    // Replacing the newest keeps the oldest, which is the next to be acknowledged.
    s->pending_count -= s->pending_count == SHARD_PENDING_MAX;
    s->pending_ns[s->pending_count++] = s->sent_ns = e->now_ns;
    s->is_urgent = s->has_news = false;
    if (has_server(e)) {
        s->ack_request_ns = earlier(s->ack_request_ns, e->now_ns + ack_delay_ns);
    }
}

// An owner renews as often as the steady leader, so that its work outlasts the same stall. Every
// node reads every message, so the interval grows with the group.
static int64_t renewal_ns(const struct shards *s)
{
    int64_t shortest_ns = lease_ns(s) * 15 / 100, longest_ns = lease_ns(s) * 45 / 100;
    int64_t per_member_ns = lease_ns(s) / 100;
    if (shard_set_is_empty(&s->owns)) {
        return longest_ns;
    }
    return earlier(later(s->records.count * per_member_ns, shortest_ns), longest_ns);
}

// `repeats`: this node wants a shard of an overdue record. `is_excluded`: another layout keeps it
// from becoming ready, which the other nodes should be able to report.
static int64_t send_due_ns(const struct shards *s, bool repeats, bool is_excluded)
{
    int64_t at_ns = NEVER;
    if (s->is_urgent) {
        at_ns = s->sent_ns + s->gap_ns / 256; // so that many releases share one message
    } else if (s->has_news || repeats) {
        at_ns = s->sent_ns + s->gap_ns / 8;
    } else if (s->is_ready || is_excluded || !shard_set_is_empty(&s->owns)) {
        at_ns = s->sent_ns + renewal_ns(s);
    }
    return later(at_ns, s->silence_end_ns);
}

// --- Inputs --------------------------------------------------------------------------------------

// The silence keeps this process's record in force, while work from before may still be stopping.
static void on_connect(const struct engine *e)
{
    struct shards *s = e->shards;
    s->is_linked = true;
    s->is_urgent = s->has_news = false;
    s->silence_end_ns = e->now_ns + lease_ns(s);
    listen_again(e);
}

// Whether work could overlap with the next owner's, if all shards were released now (rule N5).
static bool has_running_work(const struct engine *e)
{
    const struct shards *s = e->shards;
    if (s->setup.retains) {
        return s->report.until_ns != 0;
    }
    if (s->step_ns == 0) {
        return false;
    }

    // The taker's wait of a gap covers a shorter step on a shard that has not been stopped yet.
    if (s->step_ns > s->gap_ns && !shard_set_is_empty(&s->working)) {
        return true;
    }
    FOR_EACH_SHARD (shard, &s->stopping) {
        if (e->now_ns < s->items[shard].held_ns) {
            return true;
        }
    }
    return false;
}

// A node that leaves releases its shards, unless the application is still working on one.
static void on_disconnect(const struct engine *e, bool leaves, struct effects *fx)
{
    struct shards *s = e->shards;
    hold_for_steps(e);
    bool is_busy = has_running_work(e);
    bool is_known = s->is_ready || s->is_urgent || s->has_news || !shard_set_is_empty(&s->owns);
    drop_all(s, leaves ? SHARD_STOP : SHARD_LINK);
    s->is_linked = s->is_ready = false;
    report(e, fx);
    if (leaves && is_known && !is_busy && e->now_ns >= s->silence_end_ns) {
        send_state(e, fx);
    }
    s->pending_count = 0;
    s->ack_request_ns = NEVER;
}

static void on_new_gap(const struct engine *e)
{
    struct shards *s = e->shards;
    listen_again(e);
    s->gap_ns = e->params.gap_ns;
    listen_again(e);
    // Messages that announced the old lease must not be credited with the new one.
    s->pending_count = 0;
    s->until_ns = earlier(s->until_ns, e->now_ns + term_ns(s));
    s->is_urgent |= !shard_set_is_empty(&s->owns);
}

static void on_setup(const struct engine *e, const struct shard_setup *setup)
{
    struct shards *s = e->shards;
    if (s->setup.count == 0) {
        s->gap_ns = e->params.gap_ns;
        s->sent_ns = s->counted_ns = LONG_AGO_NS;
        s->quit_ns = s->due_ns = s->ack_request_ns = NEVER;
    } else if (setup->layout != s->setup.layout || setup->count != s->setup.count) {
        if (!shard_set_is_empty(&s->owns)) {
            return;
        }
        s->has_news |= s->is_ready;
        s->is_ready = false;
        s->wants = none;
        listen_again(e);
    }
    hold_for_steps(e); // the program will not release what has stopped before it retains
    s->setup = *setup;
    wake(e);
}

// Rule N6. A sender that does not know the shard's epoch has the older claim, and stops when it
// reads this node's message. Often it has stopped already, and its message was only delayed. Work
// that has not started yields to any sender, whose renewals a stalled connection may have hidden.
static void resolve_conflicts(const struct engine *e, const struct shard_record *record,
                              int64_t epoch, struct effects *fx)
{
    struct shards *s = e->shards;
    struct shard_set claimed = record->owns;
    bool has_stopped = false;
    if (record->layout != s->setup.layout && !shard_set_is_empty(&claimed)) {
        shard_set_fill(&claimed);
    }
    if (!shard_set_intersects(&claimed, &s->owns)) {
        return;
    }
    FOR_EACH_SHARD (shard, &s->owns) {
        if (shard_set_has(&claimed, shard) && !shard_set_has(&s->stopping, shard) &&
            (!shard_set_has(&s->working, shard) || epoch >= s->items[shard].epoch)) {
            stop_shard(s, shard, SHARD_CONFLICT);
            s->items[shard].held_ns = e->now_ns + s->gap_ns;
            has_stopped = true;
        }
    }
    s->is_urgent |= has_stopped;
    s->has_news = true;
    if (has_stopped) {
        emit_note(fx, NOTE_SHARD_CONFLICT, shard_record_name(record));
    }
    wake(e);
}

static void on_message(const struct engine *e, const struct message *m, struct effects *fx)
{
    struct shards *s = e->shards;
    const struct shard_set owns = shard_set_decode(m->shards.owns);
    const struct shard_set wants = shard_set_decode(m->shards.wants);
    int64_t evicted_ns = LONG_AGO_NS;
    if (m->nonce == e->config.nonce && name_equal(m->node, e->config.name)) {
        return;
    }
    // The decoder cannot know the count of a layout with names.
    if (m->shards.layout == s->setup.layout &&
        (shard_set_next(&owns, s->setup.count) < SHARDS_MAX ||
         shard_set_next(&wants, s->setup.count) < SHARDS_MAX)) {
        emit_drop(fx, DROP_BOUNDS);
        return;
    }
    struct shard_record *record = shard_records_get(&s->records, m->node, m->nonce, &evicted_ns);
    if (evicted_ns > e->now_ns) {
        if (e->now_ns >= s->listen_end_ns) {
            emit_note(fx, NOTE_SHARD_TABLE_FULL, NAME_NONE);
        }
        listen_until(e, evicted_ns);
    }
    if (m->lease.seq <= record->seq) {
        return;
    }
    bool is_wanted = m->shards.layout == s->setup.layout && shard_set_intersects(&wants, &s->owns);
    s->has_news |= is_wanted;
    if (is_wanted || e->now_ns >= record->overdue_ns || record->layout != m->shards.layout ||
        record->is_ready == m->unready || !shard_set_equal(&record->owns, &owns) ||
        !shard_set_equal(&record->wants, &wants)) {
        wake(e);
    }
    // Rule N2: after a move, a node that waits to leave goes before one that waits to join.
    bool ends_move = shard_set_intersects(&record->wants, &owns) && shard_set_is_empty(&wants);
    int64_t yield_end_ns = s->silence_end_ns + lease_ns(s); // so that no join starves
    if (ends_move && !s->is_ready && e->now_ns < yield_end_ns) {
        listen_until(e, e->now_ns + s->gap_ns / 8);
    }
    record->seq = m->lease.seq;
    record->layout = m->shards.layout;
    record->is_ready = !m->unready;
    record->owns = owns;
    record->wants = wants;
    record->overdue_ns =
        e->now_ns + earlier(m->lease.for_ms * NS_PER_MS, params_lease_ns(&e->params, 0));
    record->end_ns = later(record->end_ns, record->overdue_ns + s->gap_ns);
    s->due_ns = earlier(s->due_ns, record->overdue_ns);
    s->epoch = later(s->epoch, m->epoch);
    resolve_conflicts(e, record, m->epoch, fx);
}

// A node that joins sends no `shards` for a lease. Meanwhile an empty record stands for it (rule
// N5), which must not displace a real one.
static void expect_newcomer(const struct engine *e, struct name node)
{
    struct shards *s = e->shards;
    int64_t evicted_ns = LONG_AGO_NS;
    if (s->records.count < SHARD_NEWCOMERS_MAX && !name_equal(node, e->config.name)) {
        struct shard_record *record = shard_records_get(&s->records, node, 0, &evicted_ns);
        record->end_ns = later(record->end_ns, e->now_ns + lease_ns(s) + s->gap_ns);
        s->due_ns = earlier(s->due_ns, record->end_ns);
    }
}

// A node that regains the majority has missed that side's messages (rule N9).
static void follow_majority(const struct engine *e, const struct input *input)
{
    bool had_majority = has_majority(e);
    shard_majority_step(e->shards, e, input, lease_ns(e->shards));
    if (!had_majority && has_majority(e)) {
        listen_again(e);
    }
}

static void handle(const struct engine *e, const struct input *input, struct effects *fx)
{
    struct shards *s = e->shards;
    enum input_type type = input->type;
    if (type == INPUT_MESSAGE && input->message->type == MESSAGE_SHARDS) {
        on_message(e, input->message, fx);
    } else if (type == INPUT_MESSAGE && input->message->type == MESSAGE_INIT) {
        expect_newcomer(e, input->message->node);
    } else if (type == INPUT_SHARDS_SENT || (type == INPUT_ACK && has_server(e))) {
        count_messages(e, input->sent_ns);
    } else if (type == INPUT_SHARDS_MISSED) {
        listen_again(e);
    } else if (type == INPUT_OVERRUN || type == INPUT_LINK_UP) {
        // Under rules B1 and B3, the next acknowledgement may cover messages that were lost.
        s->has_news |= s->pending_count > 0;
        s->pending_count = 0;
        listen_again(e);
    } else if (type == INPUT_SHARD_RELEASE) {
        shard_set_remove(&s->busy, (uint32_t)input->number);
        wake(e);
    } else if (type == INPUT_ENABLE || type == INPUT_DISABLE || type == INPUT_HEALTH) {
        wake(e);
    }
}

// --- The timer -----------------------------------------------------------------------------------

// What the records show at this moment.
struct survey {
    struct shard_set blocked, overdue;
    const struct shard_record *rival; // a ready process with another layout, or NULL
    bool is_outranked;                // such a process owns shards, or has the lower layout
    bool has_move;       // a process wants a shard, and this is not the group's first start
    bool expects_member; // a node has just joined, or has just left and may be restarting
    uint32_t count;
    const struct shard_record *members[SHARD_MEMBERS_MAX]; // NULL stands for this node
    uint16_t targets[SHARDS_MAX];                          // unset if there is no member
};

static void survey_records(const struct engine *e, struct survey *survey)
{
    struct shards *s = e->shards;
    survey->blocked = survey->overdue = none;
    survey->rival = NULL;
    survey->is_outranked = survey->expects_member = false;
    struct shard_set wanted = none;
    bool has_owner = false;
    shard_records_expire(&s->records, e->now_ns);
    for (uint32_t i = 0; i < s->records.count; i++) {
        const struct shard_record *record = &s->records.items[i];
        shard_record_block(record, s->setup.layout, &survey->blocked);
        shard_set_merge(&wanted, &record->wants);
        has_owner |=
            record->nonce != 0 && (!record->is_ready || !shard_set_is_empty(&record->owns));
        if (!record->is_ready && shard_set_is_empty(&record->owns)) {
            survey->expects_member |= record->nonce == 0 || record->layout == s->setup.layout;
        }
        if (is_due(e, record->overdue_ns)) {
            shard_record_block(record, s->setup.layout, &survey->overdue);
            is_due(e, record->end_ns);
        } else if (record->is_ready && record->layout != s->setup.layout) {
            survey->rival = record;
            survey->is_outranked |=
                record->layout < s->setup.layout || !shard_set_is_empty(&record->owns);
        }
    }
    survey->has_move =
        has_owner && !shard_set_is_empty(&wanted) && s->records.count <= SHARD_QUEUE_MAX;
}

static bool is_able(const struct engine *e)
{
    return e->self.enabled && !e->self.is_unhealthy && e->shards->setup.has_program;
}

// A new plan could take a shard from its taker just after the giver has stopped it. A node that
// could change its readiness from `since_ns` on therefore lets the other nodes' moves end first.
static bool awaits_moves(const struct engine *e, const struct survey *survey, int64_t since_ns)
{
    int64_t move_ns = e->shards->gap_ns * 3 / 2;
    return survey->has_move && shard_set_is_empty(&e->shards->wants) &&
           !is_due(e, since_ns + move_ns);
}

// Rule N2.
static void update_readiness(const struct engine *e, const struct survey *survey,
                             struct effects *fx)
{
    struct shards *s = e->shards;
    bool was_ready = s->is_ready;
    int64_t notice_ns = 4 * s->gap_ns;
    int64_t quit_ns = earlier(s->quit_ns, e->now_ns + notice_ns);
    bool leaves =
        !is_able(e) && (e->self.is_unhealthy || !awaits_moves(e, survey, quit_ns - notice_ns));
    if (s->is_ready && (leaves || (survey->is_outranked && shard_set_is_empty(&s->owns)))) {
        s->is_ready = false;
        s->listen_end_ns = later(s->listen_end_ns, e->now_ns + lease_ns(s));
    } else if (!s->is_ready && is_able(e) && survey->rival == NULL) {
        s->is_ready = is_due(e, s->listen_end_ns) && !awaits_moves(e, survey, s->listen_end_ns);
    }
    s->has_news |= s->is_ready != was_ready;
    s->quit_ns = s->is_ready && is_able(e) ? NEVER : e->self.is_unhealthy ? e->now_ns : quit_ns;
    if (survey->rival != NULL && !s->has_logged_layout) {
        emit_note(fx, NOTE_SHARD_LAYOUT, shard_record_name(survey->rival));
    }
    s->has_logged_layout = survey->rival != NULL;
}

// Rule N7.
static void make_plan(const struct engine *e, struct survey *survey)
{
    const struct shards *s = e->shards;
    const struct shard_set *owns[SHARD_MEMBERS_MAX];
    uint32_t own_position = shard_records_position(&s->records, e->config.name, e->config.nonce);
    survey->count = 0;
    for (uint32_t i = 0; i <= s->records.count; i++) {
        if (i == own_position && s->is_ready) {
            owns[survey->count] = &s->owns;
            survey->members[survey->count++] = NULL;
        }
        const struct shard_record *record = &s->records.items[i];
        if (i < s->records.count && record->is_ready && record->layout == s->setup.layout &&
            e->now_ns < record->overdue_ns) {
            owns[survey->count] = &record->owns;
            survey->members[survey->count++] = record;
        }
    }
    if (survey->count > 0) {
        shard_plan(owns, survey->count, s->setup.count, survey->targets);
    }
}

// Returns how long work goes on after the taker has asked. The last step fits into the taker's
// wait.
static int64_t handover_delay_ns(const struct shards *s)
{
    return s->setup.retains ? s->gap_ns : later(s->gap_ns - s->step_ns, 0);
}

// Rule N5.
static void give(const struct engine *e, const struct survey *survey)
{
    struct shards *s = e->shards;
    hold_for_steps(e);
    FOR_EACH_SHARD (shard, &s->owns) {
        struct shard *item = &s->items[shard];
        const struct shard_record *target =
            survey->count > 0 ? survey->members[survey->targets[shard]] : NULL;
        uint64_t taker = target != NULL && shard_set_has(&target->wants, shard) ? target->nonce : 0;
        if (taker != item->taker) {
            item->taker = taker;
            item->asked_ns = e->now_ns;
        }
        if (taker != 0 && is_due(e, item->asked_ns + handover_delay_ns(s))) {
            stop_shard(s, shard, SHARD_HANDOVER);
        } else if ((survey->count == 0 && !survey->expects_member) || is_due(e, s->quit_ns)) {
            stop_shard(s, shard, SHARD_DISABLED);
        }
        if (shard_set_has(&s->stopping, shard) && !shard_set_has(&s->busy, shard) &&
            is_due(e, item->held_ns)) {
            shard_set_remove(&s->owns, shard);
            shard_set_remove(&s->stopping, shard);
            s->is_urgent = true;
        }
    }

    // The next timer holds the shards that have just been stopped.
    if (!s->setup.retains && !shard_set_is_empty(&s->busy)) {
        s->due_ns = earlier(s->due_ns, e->now_ns + 1);
    }
}

static void update_wants(const struct engine *e, const struct survey *survey)
{
    struct shards *s = e->shards;
    struct shard_set wants = none;
    bool may_want = s->is_ready && is_able(e) && has_majority(e) && is_due(e, s->listen_end_ns);
    for (uint32_t shard = 0; may_want && shard < s->setup.count; shard++) {
        if (survey->members[survey->targets[shard]] == NULL && !shard_set_has(&s->owns, shard)) {
            shard_set_add(&wants, shard);
            if (!shard_set_has(&s->wants, shard)) {
                s->items[shard].listed_ns = s->items[shard].take_ns = NEVER;
            }
        }
    }
    s->has_news |= !shard_set_equal(&wants, &s->wants);
    s->wants = wants;
}

// As in rule L8. The steady leader's epoch is a floor, because an operator can raise that.
static int64_t next_epoch(const struct engine *e)
{
    int64_t wall_us = e->now_ns / 1000 + e->epoch.clock_offset_us;
    int64_t floor = later(wall_us, later(e->shards->epoch, e->epoch.highest));
    return earlier(floor + 1 + random_up_to_ns(e, 1024), EPOCH_MAX);
}

// Rule N4.
static void take(const struct engine *e, const struct survey *survey)
{
    struct shards *s = e->shards;
    int64_t epoch = 0;
    FOR_EACH_SHARD (shard, &s->wants) {
        struct shard *item = &s->items[shard];
        if (shard_set_has(&survey->blocked, shard) || !is_due(e, item->take_ns) ||
            !is_due(e, e->suspend.backlog_until_ns)) {
            continue;
        }
        s->epoch = epoch = epoch != 0 ? epoch : next_epoch(e);
        *item = (struct shard){.listed_ns = NEVER, .epoch = epoch};
        shard_set_remove(&s->wants, shard);
        shard_set_add(&s->owns, shard);
        s->is_urgent = true;
    }
}

static void run_timer(const struct engine *e, struct effects *fx)
{
    struct shards *s = e->shards;
    struct survey survey;
    s->due_ns = NEVER;
    survey_records(e, &survey);
    update_readiness(e, &survey, fx);
    make_plan(e, &survey);
    give(e, &survey);
    update_wants(e, &survey);
    take(e, &survey);
    report(e, fx);
    bool repeats = shard_set_intersects(&s->wants, &survey.overdue);
    bool is_excluded = is_able(e) && survey.rival != NULL;
    if (e->now_ns >= send_due_ns(s, repeats, is_excluded)) {
        send_state(e, fx);
    }
    s->due_ns = earlier(s->due_ns, send_due_ns(s, repeats, is_excluded));
}

// --- Entry points --------------------------------------------------------------------------------

void shards_step(struct engine *e, const struct input *input, struct effects *fx)
{
    struct shards *s = e->shards;
    if (s == NULL || (s->setup.count == 0 && input->type != INPUT_SHARDS)) {
        return;
    }
    s->report.started = s->report.stopped = none;
    expire(e);
    if (input->type == INPUT_SHARDS) {
        on_setup(e, &input->shards);
    } else if (input->type == INPUT_SHARD_STEP) {
        s->step_ns = input->span_ns;
        wake(e);
    }
    if (s->gap_ns != e->params.gap_ns) {
        on_new_gap(e);
    }
    follow_majority(e, input);
    if (s->is_linked && !is_linked(e)) {
        on_disconnect(e, input->type == INPUT_STOP, fx);
    } else if (!s->is_linked && is_linked(e)) {
        on_connect(e);
    } else if (s->is_linked && input->type == INPUT_TIMER && e->now_ns >= s->due_ns) {
        run_timer(e, fx);
    } else if (s->is_linked) {
        handle(e, input, fx);
        report(e, fx);
    }
    if (s->is_linked && e->now_ns >= s->ack_request_ns) { // with QoS 0, none comes unasked
        s->ack_request_ns = NEVER;
        emit_ack_request(fx);
    }
}

int64_t shards_due_ns(const struct engine *e)
{
    const struct shards *s = e->shards;
    if (s == NULL || !s->is_linked) {
        return NEVER;
    }
    int64_t due_ns = earlier(s->due_ns, s->ack_request_ns);
    return shard_set_is_empty(&s->owns) ? due_ns : earlier(due_ns, work_end_ns(e));
}
