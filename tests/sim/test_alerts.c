// SPDX-License-Identifier: MIT
// The rules of doc/protocol/alerts.md in the worlds of alerts/world.h: at random, and one by one.
// SEEDS sets the number of random worlds of each kind, and FIRST the first seed. With TRACE,
// each world prints its messages.
#include "alerts/world.h"
#include "base/util/time_units.h"
#include "harness/test.h"

#include <inttypes.h>
#include <stdio.h>

// The bits of a world's kind.
enum { FAULTY = 1, DIFFERING = 2, MUTING = 4, KINDS = 8 };

// --- Random worlds -------------------------------------------------------------------------------

static void disturb(struct agent *a, int seconds)
{
    const int fault = draw(6);
    if (fault == 0) {
        a->cut = world.now + seconds;
    } else if (fault == 1) {
        a->barred = world.now + seconds;
    } else if (fault == 2) {
        a->has_stopped = hears(a);
        restart(a, seconds, FILE_KEPT);
    } else {
        restart(a, seconds, (enum agent_file)(fault - 3));
    }
}

// One agent is repaired, and the others may fail for good.
static void end_faults(void)
{
    const struct agent *survivor = &world.agents[draw(world.count)];
    world.outage = 0;
    FOR_AGENTS (a) {
        a->down = a->cut = a->barred = 0;
        if (a != survivor && draw(2) == 0) {
            disturb(a, FOREVER);
        }
    }
    run_for(2 * LAGS);
    world.loss = 0;
}

// The first station changes every few minutes. The others do so seldom, and soon return.
static void change_stations(int pace)
{
    if (draw(150) == 0 && pace % 2 == 0) {
        world.dead ^= STATION;
    }
    if (draw(pace) == 0) {
        world.dead |= (unsigned)STATION << (1 + draw(STATION_COUNT - 1));
    }
    if (draw(15) == 0) {
        world.dead &= ~((unsigned)STATION << (1 + draw(STATION_COUNT - 1)));
    }
}

// The broker is down, or in a crash loop, until `*ends`.
static void disturb_broker(int *ends, bool loops)
{
    if (world.now >= *ends && draw(2000) == 0) {
        *ends = world.now + 20 + 350 * draw(3);
        world.dead |= draw(2) == 0 ? STATION << 1 : 0;
    }
    if (world.now >= *ends) {
        return;
    }
    if (!loops) {
        world.outage = *ends;
    } else if (world.now >= world.outage + WAIT - 5 ||
               (world.now > world.outage && draw(10) == 0)) {
        world.outage = world.now + 5 + draw(40);
    }
}

static void play(int kind, uint64_t seed)
{
    static const int lengths[] = {5, 60, 900};
    open_world(seed, 1 + (int)(seed % AGENTS_MAX));
    const int pace = 60 + draw(600), station_agents = 1 + draw(4);
    const bool is_interval_set = draw(4) == 0;
    world.grace = pace % 5 == 0 ? 0 : GRACE;
    world.latency = draw(4) == 0 ? draw(30) : 0;
    world.loss = (kind & FAULTY) != 0 && draw(2) == 0 ? 0.05 : 0;
    FOR_AGENTS (a) {
        a->lag = draw(LAGS);
        a->facts.times.is_interval_set = is_interval_set;
        if ((kind & DIFFERING) != 0) {
            a->extra = draw(3) == 0 ? OLD : 0;
            a->has_stations = draw(5) < station_agents;
        }
    }
    int outage_ends = 0;
    while (world.now < HOUR) {
        change_stations(pace);
        if ((kind & FAULTY) != 0) {
            disturb_broker(&outage_ends, pace % 3 == 0);
        }
        if ((kind & MUTING) != 0 && draw(200) == 0) {
            world.muted ^= (unsigned)STATION << draw(4);
        }
        if ((kind & FAULTY) != 0 && draw(300) == 0) {
            struct agent *victim = &world.agents[draw(world.count)];
            disturb(victim, lengths[draw(3)]);
        }
        run_for(1);
    }
    if ((kind & FAULTY) != 0) {
        end_faults();
    }
    run_for(QUIET);
}

FIXTURE(.timeout_s = TEST_NO_TIMEOUT);
CASE("AL3: worlds");

TEST(last_message_becomes_true, .loops = KINDS)
{
    const uint64_t first = setting("FIRST", 1), seeds = setting("SEEDS", 140);
    int late = 0, messages = 0, repeats = 0;
    for (uint64_t seed = first; seed < first + seeds; seed++) {
        play(_i, seed);
        messages += world.messages;
        repeats += world.repeats;
        if ((_i & (FAULTY | DIFFERING)) == 0) {
            const bool is_spaced = world.agents[0].facts.times.is_interval_set;
            expect(world.repeats == 0, "equal agents send each message once");
            expect(!is_spaced || world.hasty == 0, "an interval that is set holds for all");
            judge_delays();
            judge_budget();
        }
        if (!is_true()) {
            expect((_i & FAULTY) != 0, "only a fault delays the truth");
            late++;
            run_for(DAY);
            expect(is_true() || is_beyond_repeats(), "the daily repeat is true");
        }
        judge_follow_up();
        judge_absences((_i & FAULTY) != 0);
        const int before = world.messages;
        run_for(2 * INTERVAL);
        expect(world.messages == before, "the messages end");
    }
    printf("# kind %d: %d of %" PRIu64 " worlds need the daily repeat; %d of %d messages repeat\n",
           _i, late, seeds, repeats, messages);
    fflush(stdout);
    ck_assert_uint_le((uint64_t)late, (seeds + 499) / 500);
}

CASE("AL7: slow crash loops");

// The broker runs for longer than `alert-wait` each time, but not until a silent member leaves.
static void crash_slowly(int seconds)
{
    for (const int end = world.now + seconds; world.now < end;) {
        world.outage = world.now + 2 + draw(5);
        run_for(world.outage - world.now + 45 + draw(125));
    }
}

// A group has only plain members, of which one dies with the broker in three of four worlds.
TEST(slow_crash_loop_hides_no_death)
{
    const uint64_t first = setting("FIRST", 1), seeds = setting("SEEDS", 140);
    for (uint64_t seed = first; seed < first + seeds; seed++) {
        open_world(seed, 2 + (int)(seed % (AGENTS_MAX - 1)));
        world.member_grace = MEMBER_GRACE;
        world.latency = draw(4) == 0 ? draw(30) : 0;
        FOR_AGENTS (a) {
            a->lag = draw(LAGS);
            a->has_stations = false;
        }
        run_for(2 * INTERVAL);

        const int victim = draw(world.count), began = world.now, before = world.messages;
        if (draw(4) == 0) {
            crash_slowly(HOUR);
            expect(world.messages == before, "short outages of a healthy group are no message");
            continue;
        }
        restart(&world.agents[victim], FOREVER, FILE_KEPT);
        crash_slowly(INTERVAL);
        judge_hidden_death(victim, began);

        crash_slowly(draw(HOUR));
        run_for(QUIET);
        expect(is_true() && world.last.names == 1U << victim, "the last message names the member");
        judge_follow_up();
    }
}

// --- Single rules --------------------------------------------------------------------------------

CASE("AL1: doubt");

// Returns the agent that holds the post after the first message.
static struct agent *settle(int seed, int count)
{
    open_world((uint64_t)seed, count);
    run_for(QUIET);
    expect(world.messages == 1, "a new receiver gets the present state once");
    return &world.agents[world.last.from];
}

static struct agent *other_than(const struct agent *a)
{
    return &world.agents[a == world.agents];
}

TEST(crash_during_an_attempt_is_mended)
{
    struct agent *a = settle(_i, 1);
    restart(a, 5, FILE_KEPT);
    run_for(QUIET);
    expect(world.messages == 1, "a restart repeats nothing");
    world.dead = STATION;
    run_for(QUIET);
    world.dead = 0;
    world.loss = 1;
    while (world.messages == 2 && world.now < DAY) {
        run_for(1);
    }
    world.dead = STATION;
    world.loss = 0;
    run_for(QUIET);
    expect(world.messages == 4 && is_true(), "the second leave is reported");
}

CASE("AL2: failure");

TEST(holder_that_fails_is_replaced, .loops = 4)
{
    struct agent *holder = settle(_i, 2);
    holder->barred = world.now + QUIET;
    world.dead = STATION;
    run_for(3 * WAIT);
    expect(is_true(), "the other agent sends");
    run_for(2 * QUIET);
    expect(world.messages == 2, "its receipt ends the retries");
}

CASE("AL2: missed");

TEST(missed_message_is_corrected_for_an_agent_that_fails)
{
    struct agent *holder = settle(_i, 2);
    restart(other_than(holder), QUIET, FILE_KEPT);
    other_than(holder)->has_stopped = true;
    run_for(INTERVAL);
    holder->barred = FOREVER;
    run_for(HOUR);
    expect(world.messages == 3 && is_true(), "the other agent reports its own return");
}

CASE("AL2: link");

TEST(holder_that_was_cut_off_asks_first, .loops = 4)
{
    struct agent *holder = settle(_i, 2);
    holder->cut = world.now + 5;
    run_for(WAIT);
    world.dead = STATION;
    run_for(WAIT + WAIT / 3);
    expect(world.messages == 1, "the post has ended, since a receipt may have been missed");
    run_for(2 * QUIET);
    expect(is_true() && world.repeats == 0, "one agent takes the post");
}

CASE("AL4: more");

TEST(agent_that_knows_more_takes_the_post, .loops = 4)
{
    other_than(settle(_i, 2))->extra = OLD;
    run_for(INTERVAL);
    expect(world.messages == 1, "the answer counts for an interval");
    run_for(HOUR);
    expect(world.messages == 2 && is_true(), "the larger set is sent once");
}

CASE("AL5: stations");

TEST(agent_without_stations_gives_way, .loops = 4)
{
    open_world((uint64_t)_i, 2);
    world.agents[0].has_stations = false;
    world.agents[0].extra = OLD;
    world.dead = STATION;
    for (int i = 0; i < 20; i++) {
        run_for(QUIET);
        restart(&world.agents[1], 15, FILE_KEPT);
    }
    expect(world.messages == 1 && world.last.from == 1, "a restart hides no station");
    restart(&world.agents[1], FOREVER, FILE_KEPT);
    run_for(QUIET);
    expect(world.messages == 2 && is_true(), "the other agent's death is reported");
}

CASE("AL5: six members");

TEST(plain_members_report_the_only_agent_with_stations, .loops = 20)
{
    open_world((uint64_t)_i, AGENTS_MAX);
    FOR_AGENTS (a) {
        a->has_stations = a == world.agents;
    }
    run_for(QUIET);
    restart(&world.agents[0], FOREVER, FILE_KEPT);
    run_for(NOTICE + 5 * WAIT);
    expect(world.messages == 2 && world.last.names == 1, "the members do not hold each other back");
    world.agents[0].down = 0;
    run_for(QUIET);
    expect(world.messages == 3 && world.last.from == 0, "its return is its own message");
}

CASE("AL5: failing");

TEST(plain_member_sends_only_alarms_for_an_agent_that_fails, .loops = 4)
{
    open_world((uint64_t)_i, 3);
    world.agents[1].has_stations = world.agents[2].has_stations = false;
    run_for(QUIET);
    world.agents[0].barred = FOREVER;
    world.dead = STATION;
    run_for(QUIET);
    expect(world.messages == 1, "no all-clear");
    restart(&world.agents[2], QUIET, FILE_KEPT);
    run_for(2 * QUIET);
    expect(world.messages == 2 && world.last.names == 1 << 2, "an alarm, and no all-clear");
}

CASE("AL3: later");

TEST(restarted_agent_tells_of_its_delivery, .loops = 4)
{
    struct agent *holder = settle(_i, 2);
    world.dead = STATION;
    run_for(WAIT - 5);
    restart(other_than(holder), 15, FILE_KEPT);
    run_for(10);
    restart(holder, 1, FILE_KEPT);
    run_for(QUIET);
    expect(world.messages == 2, "the agent that has missed the receipt repeats nothing");
}

CASE("AL4: past");

TEST(agent_that_knows_of_a_past_absence_takes_the_post)
{
    struct agent *other = other_than(settle(_i, 2));
    other->extra = OLD;
    run_for(2 * WAIT);
    other->extra = 0;
    run_for(QUIET);
    expect(world.messages == 2 && world.last.was_away == OLD, "the absence is told once");
}

CASE("AL5: catching up");

TEST(agent_that_is_catching_up_is_silent)
{
    open_world((uint64_t)_i, 1);
    world.agents[0].caught_up = QUIET;
    run_for(2 * QUIET);
    expect(world.messages == 1 && world.last.time > QUIET, "an outdated set is not sent");
}

CASE("AL6: times");

TEST(wait_interval_and_repeat_are_kept)
{
    struct agent *a = settle(_i, 1);
    a->facts.times.is_interval_set = true;
    world.dead = STATION;
    run_for(WAIT - 1);
    world.dead = 0;
    run_for(DAY);
    expect(world.messages == 1, "neither a short absence nor an empty set is sent");
    const int due = world.now + 1 + WAIT;
    world.dead = STATION;
    run_for(2 * WAIT);
    expect(world.last.time == due, "alert-wait");
    world.dead = STATION | STATION << 1;
    run_for(QUIET);
    expect(world.last.time == due + INTERVAL, "alert-interval");
    run_for(DAY);
    expect(world.last.time == due + INTERVAL + DAY, "alert-repeat");
    a->facts.times.repeat_ns = 0;
    run_for(DAY);
    expect(world.messages == 4, "alert-repeat = 0");
}

// --- Blindness and graces ------------------------------------------------------------------------

CASE("AL7: alarm");

static struct agent *settle_members(int seed, int count)
{
    open_world((uint64_t)seed, count);
    FOR_AGENTS (a) {
        a->has_stations = false;
    }
    run_for(QUIET);
    return &world.agents[world.last.from];
}

// Returns the agents that say so, after the broker has been down for that time.
static unsigned lose_broker(int seconds)
{
    const int before = world.messages;
    unsigned senders = 0;
    world.outage = world.now + seconds + 1;
    run_for(seconds);
    for (int i = before; i < world.messages; i++) {
        const unsigned bit = 1U << world.log[i].from;
        expect(world.log[i].is_blind && (senders & bit) == 0,
               "an agent says once that it is blind");
        senders |= bit;
    }
    return senders;
}

TEST(blindness_is_an_alarm, .loops = 4)
{
    settle(_i, 2);
    expect(lose_broker(2 * WAIT - 1) == 0, "a short outage is no message");
    run_for(QUIET);
    world.dead = STATION;
    run_for(3 * WAIT);
    expect(world.messages == 2, "the station's alarm is the only message");
    expect(lose_broker(2 * WAIT + 1) == 3, "each agent with stations sends, and waits no interval");
    run_for(QUIET);
    expect(!world.last.is_blind && is_true(), "an ordinary message follows");
    expect(lose_broker(QUIET) == 3, "the next outage is told too");
}

CASE("AL7: members");

TEST(first_two_members_and_last_sender_tell_of_blindness, .loops = 8)
{
    const unsigned last = 1U << (settle_members(_i, 5) - world.agents);
    FOR_AGENTS (a) {
        restart(a, 5, FILE_KEPT);
        run_for(2 * WAIT);
    }
    expect(lose_broker(QUIET) == (3 | last), "a restart has not changed the senders");
}

CASE("AL7: stations");

TEST(members_leave_blindness_to_an_agent_with_stations)
{
    open_world((uint64_t)_i, 3);
    world.agents[0].has_stations = world.agents[1].has_stations = false;
    run_for(QUIET);
    expect(lose_broker(QUIET) == 1 << 2, "the agent with stations is the only sender");
}

CASE("AL7: crash loop");

TEST(broker_in_a_crash_loop_is_told)
{
    settle(_i, 1);
    for (int i = 0; i < 20; i++) {
        world.outage = world.now + 15;
        run_for(20);
    }
    expect(world.messages == 2 && world.last.is_blind, "short times of hearing do not count");
}

CASE("AL7: undelivered");

TEST(message_after_an_undelivered_alarm_states_the_blindness, .loops = 2)
{
    struct agent *a = settle(_i, 1);
    world.outage = world.now + 4 * WAIT + 1;
    a->barred = _i == 0 ? world.outage + BACKOFF : 0;
    run_for(QUIET);
    expect(is_true() && world.messages == 2 + _i, "an ordinary message follows");
    expect(world.last.blind_for == (_i == 0 ? 4 * WAIT : 0), "it makes up for a lost alarm");

    world.dead = STATION;
    run_for(QUIET);
    expect(world.last.names == STATION && world.last.blind_for == 0, "the next message does not");
}

CASE("AL7: made up");

TEST(message_of_another_agent_ends_an_undelivered_alarm)
{
    struct agent *holder = settle(_i, 2);
    holder->cut = holder->barred = world.now + QUIET;
    run_for(2 * QUIET);
    restart(other_than(holder), FOREVER, FILE_KEPT);
    run_for(QUIET);
    expect(world.messages == 4 && is_true(), "the leave, the return, and the other's death");
    for (int i = 0; i < world.messages; i++) {
        expect(world.log[i].blind_for == 0, "the other agent has reported the absence");
    }
}

CASE("AL7: muted");

TEST(muted_agent_omits_only_its_blindness)
{
    settle(_i, 1);
    world.muted = 1;
    expect(lose_broker(QUIET) == 0, "a muted agent does not say that it is blind");
    world.dead = STATION;
    run_for(QUIET);
    expect(world.last.names == STATION, "it sends the other messages");
}

CASE("AL13: dead");

TEST(dead_name_in_its_grace_is_not_there, .loops = 4)
{
    settle(_i, 2);
    world.grace = GRACE;
    world.dead = STATION;
    world.outage = world.now + QUIET;
    run_for(QUIET + GRACE - 1);
    expect(world.last.is_provisional, "the message after the outage says that names are unheard");
    const int before = world.messages;
    run_for(QUIET);
    expect(world.messages == before + 1 && world.last.names == STATION, "only the alarm follows");
}

CASE("AL13: living");

// In the last two runs, another station is missing all the while.
TEST(message_about_unheard_names_is_followed_once, .loops = 4)
{
    struct agent *a = settle(_i, 1);
    const unsigned missing = _i < 2 ? 0 : STATION << 1;
    world.dead = missing;
    run_for(QUIET);
    const int before = world.messages;
    world.grace = 2 * GRACE;
    restart(a, 5, FILE_KEPT);
    run_for(QUIET);
    expect(world.messages == before, "a grace alone makes no message due");

    world.dead |= STATION;
    lose_broker(QUIET);
    run_for(INTERVAL);
    expect(world.messages == before + 1, "the message waits for the unheard station");
    run_for(CATCH_UP + ASKING);
    expect(world.messages == before + 2 && world.last.is_provisional,
           "a station has yet to report");
    world.dead = missing;
    if (_i % 2 == 0) {
        restart(a, 5, FILE_KEPT);
    }
    run_for(QUIET);
    expect(world.messages == before + 3 && !world.last.is_provisional, "one message follows");
    expect(world.last.names == missing, "it has only the missing name");
}

CASE("AL13: healthy");

// The agents' router reboots. In the last two runs, the return of a station is waiting news.
TEST(healthy_fleet_is_not_doubted, .loops = 4)
{
    settle(_i, 2);
    if (_i >= 2) {
        world.dead = STATION;
        run_for(QUIET);
        world.dead = 0;
        run_for(5);
    }
    const int before = world.messages;
    world.grace = GRACE;
    world.outage = world.now + 4 * WAIT;
    FOR_AGENTS (a) {
        a->barred = world.outage;
    }
    run_for(QUIET);
    expect(world.messages == before + 1 && !world.last.is_provisional,
           "one message, when all report");
    expect(world.last.time < world.outage + INTERVAL, "it does not wait for the whole interval");
}

CASE("AL13: alarm");

TEST(alarm_does_not_wait_for_unheard_names)
{
    struct agent *other = other_than(settle(_i, 2));
    world.grace = GRACE;
    world.dead = STATION;
    world.outage = world.now + 5;
    restart(other, FOREVER, FILE_KEPT);
    run_for(5 + NOTICE + WAIT + ASKING + 2 * LAGS);
    expect(world.messages == 2 && world.last.is_provisional, "the alarm counts the unheard");
}

CASE("AL14: all-clear");

// One station's return is due when another's leave becomes pending.
TEST(all_clear_waits_for_a_pending_leave, .loops = 3)
{
    enum { DIES, RETURNS, STAYS_PENDING };
    settle(_i, 2);
    world.dead = STATION;
    run_for(QUIET);
    world.dead = 0;
    run_for(WAIT - 5);
    world.leave_pending = STATION << 1;
    run_for(GATHER);
    expect(world.messages == 2, "no message says that all are there");

    if (_i != STAYS_PENDING) {
        world.dead = _i == DIES ? world.leave_pending : 0;
        world.leave_pending = 0;
    }
    run_for(_i == DIES ? WAIT + 1 : 10);
    expect(world.messages == 3 && is_true(), "the wait ends with that leave, or after gathering");
    expect(world.last.back == STATION, "the message has the return");
}

// --- News ----------------------------------------------------------------------------------------

CASE("AL8: gathering");

static void be_away(unsigned names, int seconds, int then)
{
    world.dead |= names;
    run_for(seconds);
    world.dead &= ~names;
    run_for(then);
}

// Returns the time of the last leave.
static int lose_one_by_one(int count, int pause)
{
    for (int i = 0; i < count; i++) {
        world.dead |= (unsigned)STATION << i;
        run_for(pause);
    }
    return world.now - pause + 1;
}

TEST(leaves_gather_into_one_alarm)
{
    settle(_i, 2);
    const int last = lose_one_by_one(5, WAIT - 5);
    run_for(QUIET);
    expect(world.messages == 2 && world.last.time == last + WAIT, "each leave renews the wait");
    settle(_i, 2);
    const int first = world.now + 1;
    lose_one_by_one(STATION_COUNT, WAIT - 5);
    expect(world.messages == 2 && world.last.time == first + GATHER, "the wait has an end");
}

CASE("AL6: budget");

TEST(alarms_spend_a_budget, .loops = 4)
{
    settle(_i, 2);
    const int first = world.now + 1 + WAIT;
    lose_one_by_one(STATION_COUNT - 2, WAIT + 2);
    expect(world.messages == 11, "no alarm waits for the interval");
    world.dead |= STATION << (STATION_COUNT - 2);
    run_for(INTERVAL);
    expect(world.messages == 12 && world.last.time == first + INTERVAL, "the eleventh does");
    world.dead = 0;
    run_for(QUIET);
    expect(world.messages == 13 && world.last.time == first + 7 * INTERVAL,
           "good news leaves half of the budget");
}

CASE("AL6: good news");

TEST(good_news_waits)
{
    settle(_i, 1);
    be_away(STATION, 2 * WAIT, QUIET);
    expect(world.messages == 3 && world.last.time == world.log[1].time + INTERVAL, "the interval");
    be_away(STATION, QUIET, WAIT - 5);
    world.dead = STATION << 1;
    const int due = world.now + 1 + WAIT;
    run_for(QUIET);
    expect(world.messages == 5 && world.last.time == due, "an alarm that is gathering");
    world.leave_pending = world.dead;
    world.dead = 0;
    run_for(QUIET);
    expect(world.messages == 5, "a leave that is pending");
    world.leave_pending = 0;
    run_for(2);
    expect(world.messages == 6, "and no longer");
}

CASE("AL9: good news");
TEST_AGAIN(good_news_waits);

CASE("AL6: chain");

TEST(good_news_outlasts_a_chain_of_short_absences)
{
    settle(_i, 1);
    be_away(STATION, QUIET, 0);
    for (int i = 0; i < 2 * (STATION_COUNT - 1); i++) {
        world.dead = (unsigned)STATION << (1 + i % (STATION_COUNT - 1));
        run_for(WAIT - 5);
    }
    expect(world.messages > 2 && world.log[2].back == STATION, "the return is told meanwhile");
}

CASE("AL9: was away");

TEST(past_absence_is_told)
{
    struct agent *a = settle(_i, 1);
    a->facts.times.is_interval_set = true;
    be_away(STATION, 2 * WAIT, 0);
    be_away(STATION << 1, 2 * WAIT, 0);
    be_away(STATION << 2, WAIT, 1);
    if (_i > 0) {
        restart(a, 5, _i == 1 ? FILE_KEPT : FILE_WITHOUT_NAMES);
    }
    run_for(QUIET);
    expect(world.messages == 3 && world.last.back == STATION, "one further message");
    expect(world.last.was_away == STATION << 1, "it has what outlasted the wait, and is untold");
}

CASE("AL12: restart");
TEST_AGAIN(past_absence_is_told, .first = 1, .loops = 2);

CASE("AL12: notice");

static int count_returns(unsigned name)
{
    int returns = 0;
    for (int i = 0; i < world.messages; i++) {
        returns += (world.log[i].back & name) != 0;
    }
    return returns;
}

// The agent that has reported a return is blind before the other comes back. In the later runs,
// that one starts during the outage, and is blind too.
TEST(returning_agent_repeats_no_return, .loops = 16)
{
    struct agent *away = settle(_i, 2);
    world.dead = STATION;
    run_for(QUIET);
    restart(away, 2 * QUIET + (_i < 8 ? 4 * WAIT : 0), FILE_KEPT);
    run_for(QUIET);
    world.dead = 0;
    run_for(QUIET - 1);
    world.outage = world.now + 4 * WAIT;
    run_for(2 * QUIET);
    expect(count_returns(STATION) == 1 && is_true(), "one message has the return");
}

CASE("AL9: orderly");

TEST(orderly_stops_are_no_past_news)
{
    struct agent *holder = settle(_i, 2), *other = other_than(holder);
    holder->facts.times.is_interval_set = other->facts.times.is_interval_set = true;
    world.dead = STATION;
    run_for(2 * WAIT);
    for (int i = 0; i < 3; i++) {
        restart(other, 2 * WAIT, FILE_KEPT);
        other->has_stopped = true;
        run_for(3 * WAIT);
    }
    run_for(QUIET);
    expect(world.messages == 2, "neither \"was away\" nor \"keeps leaving\"");
}

CASE("AL10: once");

static void flap(int times)
{
    for (int i = 0; i < times; i++) {
        be_away(STATION, 4 * WAIT, 4 * WAIT);
    }
}

TEST(name_that_keeps_leaving_is_told_once)
{
    settle(_i, 2);
    flap(4);
    const int before = world.messages;
    expect(before <= 5 && world.last.keeps_leaving == STATION, "the third leave is told");
    flap(50);
    expect(world.messages == before, "later ones are not");
    world.dead = STATION;
    const int left = world.now + 1;
    run_for(2 * INTERVAL);
    expect(world.messages == before + 1 && world.last.time == left + INTERVAL, "it stays away");
    world.dead = 0;
    const int joined = world.now + 1;
    run_for(QUIET);
    expect(world.messages == before + 2 && world.last.time == joined + CALM, "it has calmed");
    be_away(STATION, 2 * WAIT, 0);
    expect(world.messages == before + 3, "its next leave is an alarm");
}

CASE("AL10: told");

TEST(name_that_was_told_and_stays_away_is_an_alarm)
{
    settle(_i, 1);
    flap(5);
    world.dead = STATION | STATION << 1;
    run_for(2 * WAIT);
    const int before = world.messages;
    expect(world.last.names == world.dead, "each message has the present set");
    run_for(QUIET);
    expect(world.messages == before + 1 && world.last.keeps_leaving == STATION, "one more message");
}

CASE("AL10: repeat");

TEST(name_that_keeps_leaving_is_repeated)
{
    settle(_i, 2);
    FOR_AGENTS (a) {
        a->facts.times.repeat_ns = HOUR * NS_PER_S;
    }
    while (world.now < QUIET + 2 * HOUR + CALM) {
        be_away(STATION, WAIT / 2, 200);
    }
    expect(world.messages == 4, "the third leave is told, and repeated twice");
    expect(world.log[2].time == world.log[1].time + HOUR && world.log[2].names == 0,
           "the repeat needs no missing name");
    expect(world.last.keeps_leaving == STATION, "the repeat names it");
    run_for(QUIET);
    const int calm = world.messages;
    run_for(3 * HOUR);
    expect(world.messages == calm, "the repeats end when it has calmed");
}

CASE("AL9: pending");

// The name connects, and is gone before its leave is due.
static void wake_briefly(unsigned name)
{
    world.dead &= ~name;
    run_for(5);
    world.leave_pending = name;
    run_for(WAIT);
}

TEST(name_is_not_back_while_its_leave_is_pending, .loops = 2)
{
    settle(_i, 2);
    world.dead = STATION;
    run_for(QUIET);
    wake_briefly(STATION);
    world.leave_pending = 0;
    be_away(STATION, QUIET, 0);
    wake_briefly(STATION);
    world.leave_pending = 0;
    world.dead = STATION;
    run_for(QUIET);
    expect(world.messages == 2, "short returns are no news");
    wake_briefly(STATION);
    world.dead = STATION << 1;
    run_for(2 * WAIT);
    expect(world.messages == 3 && world.last.back == 0, "another message does not call it back");
    world.leave_pending = 0;
    world.dead |= _i == 0 ? STATION : 0;
    run_for(QUIET);
    expect(world.messages == 4 && is_true(), "the outcome is told");
    expect(world.last.back == (_i == 0 ? 0 : STATION), "a return is told as such");
}

CASE("AL11: return");

TEST(return_under_a_mute_is_told, .loops = 3)
{
    struct agent *holder = settle(_i, 2);
    world.dead = STATION;
    run_for(QUIET);
    world.muted = STATION;
    run_for(WAIT);
    be_away(STATION << 1, QUIET, QUIET);
    world.dead = 0;
    if (_i > 0) {
        holder->has_stopped = true;
        restart(holder, _i == 1 ? 5 : FOREVER, FILE_KEPT);
    }
    run_for(QUIET);
    const int before = world.messages;
    world.muted = 0;
    run_for(DAY);
    expect(world.messages == before + 1 && world.last.back == STATION, "it is back, once");
}

CASE("AL12: unmuted");

TEST(agent_that_has_missed_the_end_of_a_mute_repeats_no_return, .loops = 8)
{
    struct agent *away = settle(_i, 2);
    world.dead = STATION;
    run_for(QUIET);
    world.muted = STATION;
    world.dead = 0;
    be_away(STATION << 1, QUIET, QUIET);
    away->cut = world.now + 2 * QUIET;
    run_for(QUIET);
    world.muted = 0;
    run_for(QUIET / 2);
    other_than(away)->barred = FOREVER;
    run_for(2 * QUIET);
    expect(&world.agents[world.last.from] == away, "the returned agent has sent a message");
    expect(count_returns(STATION) == 1 && is_true(), "one message has the return");
}

CASE("AL9: forgotten");

TEST(forgotten_name_is_news)
{
    settle(_i, 2);
    world.dead = STATION;
    run_for(QUIET);
    world.forgotten = STATION;
    run_for(1);
    expect(world.messages == 3 && world.last.names == 0 && world.last.back == 0, "at once");
}

CASE("AL11: mutes");

TEST(muted_name_is_no_news)
{
    settle(_i, 2);
    world.dead = STATION;
    run_for(2 * WAIT);
    world.muted = STATION | STATION << 1;
    be_away(STATION << 1, QUIET, QUIET);
    expect(world.messages == 2, "neither the mute nor what happens under it");
    world.muted = 0;
    run_for(WAIT + 1);
    expect(world.messages == 3 && world.last.names == STATION, "its end is an alarm");
    world.muted = STATION;
    world.endless_mute = world.now;
    run_for(2 * WEEK + HOUR);
    expect(world.messages == 5 && world.last.names_mutes, "one without an end is named weekly");
}
