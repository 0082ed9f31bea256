// SPDX-License-Identifier: MIT
// The numbered steps of "A follower" in doc/protocol/presence.md. Here a session is one connection
// of the follower, to report is to pass a state to the application, and a held state is a retained
// one that is older than the reported one, and waits for an agent to correct it.
#include "follow_rules.h"

#include "base/util/hash.h"
#include "base/util/time_units.h"

#include <string.h>
#include <sys/param.h>

#define POLL_NS (100 * NS_PER_MS)   // the timer while the status is about to change
#define QUIET_NS (500 * NS_PER_MS)  // after this pause, the retained messages have ended
#define HANDOVER_NS (10 * NS_PER_S) // a successor writes the summary this soon; below OVERDUE_NS
#define OVERDUE_NS (15 * NS_PER_S)  // a summary or a state that takes longer is missing
#define HOLD_NS (180 * NS_PER_S)    // agents reconnect and correct a topic this soon
#define REREAD_MAX_NS (900 * NS_PER_S)

// --- The table -----------------------------------------------------------------------------------

// Returns the link that points to the name's entry, or the zero at the end of its bucket.
static uint32_t *link_of(struct follower *f, const char *name)
{
    uint32_t *link = &f->buckets[splitmix_mix(fnv1a_text(name) ^ f->seed) % FOLLOWER_BUCKETS];
    while (*link != 0 && strcmp(f->names[*link - 1].name, name) != 0) {
        link = &f->names[*link - 1].next;
    }
    return link;
}

bool follower_is_full(const struct follower *f)
{
    return f->first_unused == 0 && f->used == f->capacity;
}

static void add(struct follower *f, uint32_t *link, const char *name)
{
    if (f->first_unused != 0) {
        *link = f->first_unused;
        f->first_unused = f->names[*link - 1].next;
    } else {
        *link = ++f->used;
    }
    struct followed_name *entry = &f->names[*link - 1];
    *entry = (struct followed_name){0};
    memcpy(entry->name, name, strnlen(name, sizeof entry->name - 1));
}

static uint32_t *counter_of(struct follower *f, const struct followed_name *entry)
{
    return name_is_joined(entry->topic.state) ? &f->session.joined : &f->session.offline;
}

static void uncount(struct follower *f, const struct followed_name *entry)
{
    *counter_of(f, entry) -= entry->is_read;
    f->stations -= entry->topic.is_station;
    f->held -= entry->is_held;
}

// --- States --------------------------------------------------------------------------------------

static void forget(struct follower *f, struct followed_name *entry, struct register_time now)
{
    const struct followed_state gone = {
        .since_ms = now.ms, .state = NAME_FORGOTTEN, .is_station = entry->topic.is_station};
    uint32_t *link = link_of(f, entry->name), number = *link;
    f->ops->change(f->context, entry->name, &gone);
    uncount(f, entry);
    *link = entry->next;
    *entry = (struct followed_name){.next = f->first_unused};
    f->first_unused = number;
}

// Passes on only a different state, because agents repeat a state, each with its own `since`.
static void report(struct follower *f, struct followed_name *entry)
{
    entry->reported_ms = entry->topic.since_ms;
    if (entry->reported != entry->topic.state) {
        entry->reported = entry->topic.state;
        f->ops->change(f->context, entry->name, &entry->topic);
    }
}

// A broker that has crashed may return with older retained messages.
static bool is_outdated(const struct followed_name *entry, const struct follower_input *in)
{
    if (!in->is_retained || in->state.state == entry->reported) {
        return false;
    }
    return in->state.since_ms < entry->reported_ms;
}

// Agents that stop together each leave the summary to the other, so none clears it. The summary
// therefore ends soon after its writer is offline.
static void limit_orphaned_summary(struct follower *f, int64_t now_ns)
{
    const uint32_t number = *link_of(f, f->session.summary.writer);
    if (number == 0) {
        return;
    }
    const struct followed_name *writer = &f->names[number - 1];
    if (writer->is_read && writer->reported == NAME_OFFLINE) {
        f->session.valid_until_ns = MIN(f->session.valid_until_ns, now_ns + HANDOVER_NS);
    }
}

static void on_state(struct follower *f, const struct follower_input *in)
{
    uint32_t *link = link_of(f, in->name);
    if (*link == 0) {
        if (in->state.state == NAME_FORGOTTEN || follower_is_full(f)) {
            return;
        }
        add(f, link, in->name);
    }
    struct followed_name *entry = &f->names[*link - 1];
    if (in->state.state == NAME_FORGOTTEN) {
        forget(f, entry, in->now);
        return;
    }
    if (!entry->is_read || name_is_joined(entry->topic.state) != name_is_joined(in->state.state)) {
        f->session.counted_ns = in->now.ns;
    }
    if (in->is_retained) {
        f->session.retained_ns = in->now.ns;
    }
    uncount(f, entry);
    entry->topic = in->state;
    entry->is_read = true;
    entry->is_held = is_outdated(entry, in);
    (*counter_of(f, entry))++;
    f->stations += entry->topic.is_station;
    if (entry->is_held) {
        f->held++;
        f->release_ns = in->now.ns + HOLD_NS;
    } else {
        report(f, entry);
    }
    if (strcmp(in->name, f->session.summary.writer) == 0) {
        limit_orphaned_summary(f, in->now.ns);
    }
}

// A state that a running agent has not corrected is true, and only its writer's clock was behind.
static void release_held(struct follower *f)
{
    f->held = 0;
    for (uint32_t i = 0; i < f->used; i++) {
        if (f->names[i].is_held) {
            f->names[i].is_held = false;
            report(f, &f->names[i]);
        }
    }
}

// Once the list is complete, a name without a topic was forgotten during this follower's outage.
static void forget_unread(struct follower *f, struct register_time now)
{
    for (uint32_t i = 0; i < f->used; i++) {
        if (f->names[i].name[0] != '\0' && !f->names[i].is_read) {
            forget(f, &f->names[i], now);
        }
    }
}

static void end_session(struct follower *f)
{
    f->session = (struct follower_session){0};
    f->held = 0;
    for (uint32_t i = 0; i < f->used; i++) {
        f->names[i].is_read = f->names[i].is_held = false;
    }
}

// --- The summary ---------------------------------------------------------------------------------

// Whether fewer states have arrived than the summary counts. More are no fault, because an agent
// that has lost its register leaves some topics behind.
static bool lacks_states(const struct follower_session *s)
{
    return s->joined < s->summary.joined || s->offline < s->summary.offline;
}

static void on_summary(struct follower *f, const struct follower_input *in)
{
    struct follower_session *s = &f->session;
    int64_t left_ms = in->summary.for_ms;
    if (in->is_retained) {
        // An outdated count would make the newer names look forgotten.
        if (in->summary.until_ms < f->latest_until_ms) {
            return;
        }
        // Only the wall clock knows the age of a retained message.
        left_ms = MAX(MIN(left_ms, in->summary.until_ms - in->now.ms), 0);
        s->has_retained_summary = true;
    }
    if (in->summary.for_ms > 0) {
        f->latest_until_ms = in->summary.until_ms;
    }
    s->summary = in->summary;
    s->valid_until_ns = in->now.ns + left_ms * NS_PER_MS;
    if (in->is_retained) {
        limit_orphaned_summary(f, in->now.ns);
    }
    if (lacks_states(s) && s->lacking_ns == 0) {
        s->lacking_ns = in->now.ns;
    }
}

// --- The status ----------------------------------------------------------------------------------

static enum follower_problem find_problem(const struct follower *f, int64_t now_ns)
{
    const struct follower_session *s = &f->session;
    if (s->has_overrun) {
        return FOLLOWER_LACKS_STATES;
    }
    if (s->valid_until_ns == 0) {
        return now_ns - s->up_ns >= OVERDUE_NS ? FOLLOWER_NO_SUMMARY : FOLLOWER_FINE;
    }
    if (now_ns >= s->valid_until_ns) {
        return FOLLOWER_EXPIRED;
    }
    if (f->stations > 0 && !s->summary.has_stations) {
        return FOLLOWER_NO_STATIONS;
    }
    if (s->lacking_ns == 0) {
        return FOLLOWER_FINE;
    }
    if (s->has_retained_summary && s->retained_ns == 0) {
        return now_ns - s->lacking_ns >= OVERDUE_NS ? FOLLOWER_NO_RETAINED : FOLLOWER_FINE;
    }
    // States that keep arriving may be the missing ones, but in a busy fleet some always do.
    int64_t progress_ns = MIN(MAX(s->lacking_ns, s->counted_ns), s->lacking_ns + HOLD_NS);
    return now_ns - progress_ns >= OVERDUE_NS ? FOLLOWER_LACKS_STATES : FOLLOWER_FINE;
}

static bool has_all_states(const struct follower *f, int64_t now_ns)
{
    const struct follower_session *s = &f->session;
    if (s->valid_until_ns == 0 || f->held > 0 || lacks_states(s)) {
        return false;
    }
    // Topics that the summary does not count may have arrived before some that it does.
    return now_ns - MAX(s->retained_ns, s->up_ns) >= QUIET_NS;
}

static void set_status(struct follower *f, enum follower_status status)
{
    if (status != f->status) {
        f->status = status;
        f->ops->status(f->context, status);
    }
}

static int64_t advance(struct follower *f, struct register_time now)
{
    struct follower_session *s = &f->session;
    if (f->held > 0 && s->valid_until_ns != 0 && now.ns >= f->release_ns) {
        release_held(f);
    }
    if (!s->is_complete && has_all_states(f, now.ns)) {
        s->is_complete = true;
        f->reread_pause_ns = f->reread_ns = 0;
        forget_unread(f, now);
    }
    set_status(f, s->is_complete ? FOLLOWER_COMPLETE : FOLLOWER_PARTIAL);
    return s->is_complete && s->lacking_ns == 0 ? s->valid_until_ns : now.ns + POLL_NS;
}

// A new subscription brings all retained messages again.
static int64_t reread(struct follower *f, int64_t now_ns)
{
    if (now_ns < f->reread_ns) {
        const int64_t valid_until_ns = f->session.valid_until_ns;
        return now_ns < valid_until_ns ? MIN(f->reread_ns, valid_until_ns) : f->reread_ns;
    }
    f->reread_pause_ns = MIN(MAX(2 * f->reread_pause_ns, OVERDUE_NS), REREAD_MAX_NS);
    f->reread_ns = now_ns + f->reread_pause_ns;
    end_session(f);
    f->ops->reconnect(f->context);
    return REGISTER_NEVER;
}

static int64_t review(struct follower *f, struct register_time now)
{
    const enum follower_problem problem = find_problem(f, now.ns);
    if (problem != f->problem && problem != FOLLOWER_FINE) {
        f->session.is_complete = false;
        f->ops->warn(f->context, problem);
    }
    f->problem = problem;
    switch (problem) {
    case FOLLOWER_FINE:
        break;
    case FOLLOWER_NO_SUMMARY:
    case FOLLOWER_EXPIRED:
    case FOLLOWER_NO_STATIONS:
        set_status(f, FOLLOWER_UNVOUCHED);
        return REGISTER_NEVER;
    case FOLLOWER_NO_RETAINED:
        set_status(f, FOLLOWER_PARTIAL);
        return f->session.valid_until_ns;
    case FOLLOWER_LACKS_STATES:
        set_status(f, FOLLOWER_PARTIAL);
        return reread(f, now.ns);
    }
    return advance(f, now);
}

int64_t follower_step(struct follower *f, const struct follower_input *in)
{
    switch (in->type) {
    case FOLLOWER_INPUT_TIMER:
        break;
    case FOLLOWER_INPUT_UP:
        f->session.up_ns = in->now.ns;
        break;
    case FOLLOWER_INPUT_DOWN:
        end_session(f);
        set_status(f, FOLLOWER_DISCONNECTED);
        break;
    case FOLLOWER_INPUT_OVERRUN:
        f->session.has_overrun = true;
        break;
    case FOLLOWER_INPUT_STATE:
        on_state(f, in);
        break;
    case FOLLOWER_INPUT_SUMMARY:
        on_summary(f, in);
        break;
    }
    if (!lacks_states(&f->session)) {
        f->session.lacking_ns = 0;
    }
    return f->session.up_ns != 0 ? review(f, in->now) : REGISTER_NEVER;
}
