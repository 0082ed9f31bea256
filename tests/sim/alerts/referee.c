// SPDX-License-Identifier: MIT
// Judges the receiver's messages by the true history alone.
#include "sites.h"

#include <stdio.h>
#include <sys/param.h>

enum { BUDGET = 10 };

// --- The last message ----------------------------------------------------------------------------

static bool is_able(const struct agent *a)
{
    return hears(a) && world.now >= a->barred;
}

// An agent that cannot reach the receiver still has the sender role while it has nothing new to
// say.
static bool is_responsible(const struct agent *a)
{
    return is_able(a) || (hears(a) && view_of(a) == (world.state.names & ~world.muted));
}

// Whether the agents with stations that run all fail, so that plain members send only alarms.
static bool are_station_agents_barred(void)
{
    bool runs = false;
    FOR_AGENTS (a) {
        if (a->has_stations && is_able(a)) {
            return false;
        }
        runs |= a->has_stations && hears(a);
    }
    return runs;
}

// The last state has all that the responsible agents know, or those with stations if there are any.
bool is_true(void)
{
    bool has_stations = false;
    unsigned known = 0;
    FOR_AGENTS (a) {
        has_stations |= is_responsible(a) && a->has_stations;
    }
    FOR_AGENTS (a) {
        known |= is_responsible(a) && a->has_stations == has_stations ? view_of(a) : 0;
    }
    const unsigned lacking = known & ~world.state.names;
    if (are_station_agents_barred()) {
        return (lacking & ~(unsigned)OLD) == 0; // which was older than their last message
    }
    if (lacking != 0 || world.state.time == 0) {
        return false;
    }
    if (world.last.is_blind && is_able(&world.agents[world.last.from])) {
        return false;
    }
    const unsigned unknowable = has_stations ? OLD : OLD | STATIONS;
    return (world.state.names & ~(known | unknowable | world.muted)) == 0;
}

bool is_beyond_repeats(void)
{
    unsigned missing = 0;
    FOR_AGENTS (a) {
        missing |= is_able(a) ? view_of(a) : 0;
    }
    return missing == 0 && world.agents[world.last.from].amnesia >= world.last.time;
}

// --- Absences ------------------------------------------------------------------------------------

static bool was_muted(const struct history *history, int from, int until)
{
    for (int i = 0; i < history->mute_count; i++) {
        if (history->mutes[i].from <= until + LAGS && history->mutes[i].until >= from - LAGS) {
            return true;
        }
    }
    return false;
}

// Whether the name kept leaving in that absence.
static bool was_unstable(const struct history *history, int number)
{
    const struct true_absence *absences = history->absences;
    for (int i = number; i >= 2; i--) {
        if (absences[i].left - absences[i - 2].left <= CALM + LAGS) {
            return true;
        }
        const int away = absences[i - 1].joined - absences[i - 1].left;
        if (MAX(away, absences[i].left - absences[i - 1].joined) > CALM + LAGS) {
            return false;
        }
    }
    return false;
}

// Whether the receiver has missed the name all along, from this absence into its next one.
static bool is_within_a_told_one(int name, const struct true_absence *absence)
{
    const struct history *history = &world.histories[name];
    const struct true_absence *next = absence + 1;
    bool is_believed = false;
    if (next == history->absences + history->count) {
        return false;
    }
    for (const struct message *m = world.log; m < world.log + world.messages; m++) {
        if (!m->is_blind && m->composed < next->left) {
            is_believed = ((is_believed ? ~m->back : 0) | m->names) & 1U << name;
        }
    }
    return is_believed;
}

static bool is_reported(int name, const struct true_absence *absence)
{
    if (is_within_a_told_one(name, absence)) {
        return true;
    }
    for (const struct message *m = world.log; m < world.log + world.messages; m++) {
        const bool is_during = m->composed >= absence->left && m->composed < absence->joined + LAGS;
        const unsigned past = m->composed >= absence->joined ? m->was_away | m->keeps_leaving : 0;
        if (!m->is_blind && (((is_during ? m->names : 0) | past) & 1U << name) != 0) {
            return true;
        }
    }
    return false;
}

// Returns when the first message after `time` was composed that could have the name.
static int next_chance(int name, int time)
{
    for (const struct message *m = world.log; m < world.log + world.messages; m++) {
        const bool follows = name < FIRST_STATION || world.agents[m->from].has_stations;
        if (!m->is_blind && follows && m->composed >= time + LAGS) {
            return m->composed;
        }
    }
    return world.now;
}

static bool could_be_told(int name, int number, int chance)
{
    const struct history *history = &world.histories[name];
    bool is_followed = false;
    FOR_AGENTS (a) {
        is_followed |= is_able(a) && (a->has_stations || name < FIRST_STATION);
    }
    if (chance == world.now && (!is_followed || are_station_agents_barred())) {
        return false;
    }
    // The row has dropped it.
    if (number + ROW_ABSENCES < history->count &&
        history->absences[number + ROW_ABSENCES].left <= chance) {
        return false;
    }
    // An agent without its file looks back only so far.
    const int horizon = history->absences[number].left + CALM;
    return chance < horizon || world.amnesia < horizon;
}

static bool must_be_told(int name, int number, bool has_faults)
{
    const struct history *history = &world.histories[name];
    const struct true_absence *absence = &history->absences[number];
    if (absence->is_orderly || absence->joined - absence->left <= WAIT) {
        return false;
    }
    if (world.has_sites && may_have_been_behind(name, number, has_faults)) {
        return false;
    }
    const int chance = next_chance(name, absence->joined);
    if (was_muted(history, absence->left, chance)) {
        return false;
    }
    for (int i = number; i < history->count && history->absences[i].left <= chance; i++) {
        if (was_unstable(history, i)) {
            return false;
        }
    }
    return !has_faults || could_be_told(name, number, chance);
}

void judge_absences(bool has_faults)
{
    char rule[100];
    for (int name = 0; name < NAMES; name++) {
        const struct history *history = &world.histories[name];
        for (int i = 0; i < history->count; i++) {
            const struct true_absence *absence = &history->absences[i];
            if (must_be_told(name, i, has_faults) && !is_reported(name, absence)) {
                snprintf(rule, sizeof rule, "the absence of %d from %d to %d is in a message", name,
                         absence->left, absence->joined);
                expect(false, rule);
            }
        }
    }
}

// --- Times, in a world without faults ------------------------------------------------------------

// Whether a message that was composed in that span has called the name missing.
static bool is_named_between(int name, int from, int until)
{
    for (const struct message *m = world.log; m < world.log + world.messages; m++) {
        if (m->composed >= from && m->composed <= until && (m->names & 1U << name) != 0) {
            return true;
        }
    }
    return false;
}

// Whether the messages up to that time have left an alarm without budget.
static bool was_budget_spent(int time)
{
    int full = 0;
    for (const struct message *m = world.log; m < world.log + world.messages; m++) {
        full = m->time <= time ? MAX(full, m->time) + INTERVAL : full;
    }
    return full - time > (BUDGET - 2) * INTERVAL;
}

bool is_told_in_time(int name, int number, int limit)
{
    const struct history *history = &world.histories[name];
    const struct true_absence *absence = &history->absences[number];
    const bool is_spaced = world.agents[0].facts.times.is_interval_set;
    limit += was_unstable(history, number) ? INTERVAL : 0;
    limit += is_spaced || was_budget_spent(limit) ? INTERVAL : 0;
    const bool has_returned = absence->joined != 0 && absence->joined <= limit;
    if (has_returned || was_muted(history, absence->left, limit)) {
        return true;
    }

    // The last message before the leave may still call it missing.
    int from = absence->left;
    for (const struct message *m = world.log; m < world.log + world.messages; m++) {
        from = m->composed < absence->left + LAGS ? m->composed : from;
    }
    return is_named_between(name, from, limit);
}

// A name that stays away is called missing in time, also if it has kept leaving before.
void judge_delays(void)
{
    for (int name = FIRST_STATION; name < NAMES; name++) {
        const struct history *history = &world.histories[name];
        for (int i = 0; i < history->count; i++) {
            const int limit = history->absences[i].left + GATHER + WAIT + ASKING + world.latency;
            expect(is_told_in_time(name, i, limit), "a name that stays away is told in time");
        }
    }
}

void judge_budget(void)
{
    for (int first = 0; first < world.messages; first++) {
        for (int last = first + BUDGET; last < world.messages; last++) {
            const int span = world.log[last].time - world.log[first].time + LAGS;
            expect(last - first < BUDGET + span / INTERVAL, "the messages keep to the budget");
        }
    }
}

// --- Blindness and graces ------------------------------------------------------------------------

static unsigned agents_with_stations(void)
{
    unsigned agents = 0;
    FOR_AGENTS (a) {
        agents |= a->has_stations ? 1U << (a - world.agents) : 0;
    }
    return agents;
}

// Returns false if no agent has heard for WAIT without a break.
static bool note_sight(void)
{
    unsigned sighted = 0, fit = 0;
    FOR_AGENTS (a) {
        const unsigned bit = 1U << (a - world.agents);
        sighted |= world.now - a->deaf > WAIT ? bit : 0;
        fit |= world.now >= MAX(a->down, a->barred) ? bit : 0;
    }
    if (sighted != 0) {
        world.sight.time = world.now;
        world.sight.online = 0;
        world.sight.witnesses = sighted;
    }
    // An agent's view of the others lags, and changes in a short time of hearing.
    for (int i = 0; i < LAGS; i++) {
        world.sight.online |= world.scenes[i].running & ((1U << world.count) - 1);
    }
    world.sight.witnesses &= fit & ~world.muted;
    return sighted != 0;
}

// An agent with stations is enough. Without any, one agent may have died with the broker.
static bool has_witness(void)
{
    const unsigned station_agents = agents_with_stations();
    if ((world.sight.online & station_agents) != 0) {
        return (world.sight.witnesses & station_agents) != 0;
    }
    const int lost = __builtin_popcount(world.sight.online & ~world.sight.witnesses);
    return world.sight.witnesses != 0 && lost <= 1;
}

void judge_blindness(void)
{
    enum { LIMIT = 300 };
    const int seconds = note_sight() ? 0 : world.now - world.sight.time;
    if (seconds != LIMIT && seconds != LIMIT + INTERVAL) {
        return;
    }
    const bool is_spaced = world.agents[0].facts.times.is_interval_set;
    if (seconds == LIMIT && (is_spaced || was_budget_spent(world.now))) {
        return;
    }
    bool is_reported = false;
    for (const struct message *m = world.log; m < world.log + world.messages; m++) {
        is_reported |= m->is_blind && m->time > world.sight.time;
    }
    expect(is_reported || !has_witness(),
           "if no agent can hear for five minutes, a message says so");
}

// A plain member's message says that it omits the stations.
void judge_graces(const struct message *message)
{
    const unsigned hidden = world.scenes[world.now % LAGS].unheard & world.dead;
    expect(message->is_provisional || hidden == 0 || !world.agents[message->from].has_stations,
           "each message counts the unheard while a dead name is in its grace");
}

// Whether the sender of the message could have informed any agent that sends now.
static bool is_remembered(const struct message *message)
{
    const struct agent *sender = &world.agents[message->from];
    // A retry does not wait for a receipt that is on its way.
    if (world.now - message->time <= 1) {
        return false;
    }
    if (message->is_lossy || !sender->has_stations || sender->restarted >= message->composed) {
        return false;
    }
    return world.now - sender->deaf > ASKING;
}

// AL12: the receiver gets no second "Back", unless a tell is lost or the return was a close call.
void judge_returns(const struct message *message)
{
    const struct message *last = &world.state;
    if (world.loss > 0 || !world.agents[message->from].has_stations || !is_remembered(last)) {
        return;
    }
    for (int name = 0; name < NAMES; name++) {
        const struct history *history = &world.histories[name];
        if ((message->back & ~world.believed & 1U << name) == 0 || history->count == 0) {
            continue;
        }
        expect(history->absences[history->count - 1].joined >= last->composed - 2 * LAGS,
               "no return is reported twice");
    }
}

void judge_follow_up(void)
{
    const bool may_follow = is_able(&world.agents[world.last.from]) &&
                            world.agents[world.last.from].amnesia < world.last.time;
    expect(!world.last.is_provisional || !may_follow, "a message about unheard names is followed");
}

void judge_hidden_death(int name, int time)
{
    bool is_reported = false;
    for (const struct message *m = world.log; m < world.log + world.messages; m++) {
        if (m->composed >= time && (m->is_blind || (m->names & 1U << name) != 0)) {
            is_reported = true;
        }
    }
    expect(is_reported, "a message names a dead member, or says that an agent cannot tell");
}
