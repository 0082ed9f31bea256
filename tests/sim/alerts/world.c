// SPDX-License-Identifier: MIT
#include "world.h"

#include "base/util/time_units.h"
#include "sites.h"

#include <check.h>
#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

struct world world;

void expect(bool holds, const char *rule)
{
    if (!holds) {
        ck_abort_msg("seed %" PRIu64 ", at %d s: %s", world.seed, world.now, rule);
    }
}

void trace(const char *format, ...)
{
    if (getenv("TRACE") == NULL) {
        return;
    }
    va_list args;
    va_start(args, format);
    printf("%6d ", world.now);
    vprintf(format, args);
    putchar('\n');
    fflush(stdout); // a failure ends the process
    va_end(args);
}

int draw(int below)
{
    return (int)prng_below(&world.prng, (uint64_t)below);
}

uint64_t setting(const char *name, uint64_t otherwise)
{
    const char *text = getenv(name);
    return text != NULL ? strtoull(text, NULL, 10) : otherwise;
}

// --- What an agent sees --------------------------------------------------------------------------

bool hears(const struct agent *a)
{
    return world.now >= a->down && world.now >= a->cut && world.now >= world.outage;
}

static const struct scene *lagging_scene(const struct agent *a)
{
    return &world.scenes[(world.now + LAGS - a->lag) % LAGS];
}

static struct scene scene_of(const struct agent *a)
{
    struct scene scene = *lagging_scene(a);
    scene.missing |= a->extra;
    if (!a->has_stations) {
        scene.forgotten |= STATIONS;
        scene.unheard &= ~(unsigned)STATIONS;
    }
    scene.excused = scene.missing & scene.muted;
    scene.missing &= ~(scene.muted | scene.forgotten);
    return scene;
}

unsigned view_of(const struct agent *a)
{
    return (scene_of(a).missing & ~a->behind) | (world.now < a->caught_up ? PHANTOM : 0);
}

static enum alert_status status_in(const struct scene *scene, unsigned bit)
{
    if ((scene->forgotten & bit) != 0) {
        return ALERT_FORGOTTEN;
    }
    if ((scene->muted & bit) != 0) {
        return ALERT_MUTED;
    }
    if ((scene->missing & bit) != 0) {
        return (scene->stopped & bit) != 0 ? ALERT_STOPPED : ALERT_MISSING;
    }
    return (scene->leave_pending & bit) != 0 ? ALERT_LEAVE_PENDING : ALERT_PRESENT;
}

// A row has the last two absences.
static struct alert_register_view read_row(const struct agent *a, int name,
                                           enum alert_status status)
{
    const struct history *history = &world.histories[name];
    const int now = world.now - a->lag;
    struct alert_register_view row = {.status = status, .unmuted_ns = ALERT_LONG_AGO};
    int count = status == ALERT_FORGOTTEN ? 0 : history->count;
    if (history->unmuted != 0 && history->unmuted <= now) {
        row.unmuted_ns = history->unmuted * NS_PER_S;
    }
    while (count > 0 && history->absences[count - 1].left > now) {
        count--;
    }
    for (int i = 0; i < ROW_ABSENCES && i < count; i++) {
        const struct true_absence *absence = &history->absences[count - 1 - i];
        if (absence->joined == 0 || absence->joined > now) {
            row.since_ns = absence->left * NS_PER_S;
        } else {
            row.absences[i] =
                (struct alert_period){absence->left * NS_PER_S, absence->joined * NS_PER_S,
                                      absence->is_orderly ? ALERT_STOPPED : ALERT_MISSING, false};
        }
    }
    return row;
}

// The sets on the wire have a name's bit for its hash.
static void clear_record(struct agent *a, int name)
{
    alert_name_init(&a->names[name], "");
    a->names[name].hash = 1U << name;
}

static void survey(struct agent *a, const struct scene *scene)
{
    const struct alert_times *times = &a->facts.times;
    const int64_t horizon_ns = alert_horizon_ns(times, a->sender.last.covered_ns);
    for (int i = 0; i < NAMES; i++) {
        const enum alert_status status =
            (a->behind & 1U << i) != 0 ? ALERT_BEHIND : status_in(scene, 1U << i);
        if (a->is_current) {
            alert_name_note(&a->names[i], times, status, times->now_ns);
        } else {
            const struct alert_register_view row = read_row(a, i, status);
            alert_name_catch_up(&a->names[i], times, &row, horizon_ns);
        }
        if (a->reported[i] == ALERT_UNREPORTED && alert_name_is_idle(&a->names[i], horizon_ns)) {
            clear_record(a, i);
            a->names[i].status = status;
        }
    }
    a->is_current = true;
    a->has_news = false;
}

static bool sees_station_agent(const struct agent *a, const struct scene *scene)
{
    FOR_AGENTS (other) {
        const unsigned bit = 1U << (other - world.agents);
        if (other != a && other->has_stations && (scene->running & bit) != 0) {
            return true;
        }
    }
    return false;
}

static void count_agents(struct agent *a, const struct scene *scene)
{
    a->facts.station_agents = a->facts.agents_before = 0;
    FOR_AGENTS (other) {
        const unsigned bit = 1U << (other - world.agents);
        if (other != a && (scene->running & ~scene->muted & bit) != 0) {
            a->facts.station_agents += other->has_stations;
            a->facts.agents_before += other < a;
        }
    }
}

// The timer runs only at its deadline or after a change, so a wrong deadline shows.
static void update_facts(struct agent *a)
{
    struct alert_facts *facts = &a->facts;
    const struct scene scene = scene_of(a);
    const bool is_caught_up = world.now >= a->caught_up;
    facts->times.now_ns = world.now * NS_PER_S;
    const bool is_same = memcmp(&scene, &a->seen_scene, sizeof scene) == 0 &&
                         hears(a) == facts->is_hearing && is_caught_up == a->is_current;
    if (is_same && facts->times.now_ns < MIN(facts->news.review_ns, a->site_deadline_ns)) {
        return;
    }
    a->deadline_ns = 0;
    a->seen_scene = scene;
    facts->is_hearing = hears(a);
    facts->is_caught_up = is_caught_up;
    facts->sees_station_agent = sees_station_agent(a, &scene);
    facts->has_pending_leave = (scene.leave_pending & ~scene.muted & ~scene.forgotten) != 0;
    facts->is_muted = (scene.muted & 1U << (a - world.agents)) != 0;
    a->site_deadline_ns = ALERT_NEVER;
    if (world.has_sites && is_caught_up) {
        apply_site_rules(a, lagging_scene(a));
    }
    const unsigned names = view_of(a);
    facts->missing =
        (struct alert_set){names, (uint32_t)__builtin_popcount(names),
                           (uint32_t)__builtin_popcount(scene.unheard), a->has_stations};
    if (is_caught_up) {
        count_agents(a, &scene);
        survey(a, &scene);
    } else {
        a->is_current = false;
    }
}

static int64_t muted_ns(void)
{
    return world.endless_mute != 0 ? world.endless_mute * NS_PER_S : ALERT_NEVER;
}

// --- What an agent does --------------------------------------------------------------------------

void restart(struct agent *a, int seconds, enum agent_file file)
{
    const struct alert_delivery stored = a->sender.last;
    const struct alert_times *times = &a->facts.times;
    const bool has_names = file == FILE_KEPT && a->knowledge.covered_ns == stored.covered_ns;
    trace("%s restarts in %d s with file %d", a->name, seconds, (int)file);
    a->down = world.now + seconds;
    a->restarted = world.now;
    a->message.time = 0;
    a->behind = a->sites.overheard.count = 0;
    a->is_current = a->facts.is_caught_up = false;
    a->facts.times.now_ns = world.now * NS_PER_S;
    a->facts.news = (struct alert_news){.alarm_ns = ALERT_NEVER, .other_ns = ALERT_NEVER};
    for (int i = 0; i < NAMES; i++) {
        const struct alert_period *period =
            alert_reported_period(&a->knowledge, &a->names[i], times);
        const int64_t since_ns = period != NULL ? period->began_ns : stored.covered_ns;
        clear_record(a, i);
        if (!has_names) {
            a->reported[i] = ALERT_UNREPORTED;
        }
        if (a->reported[i] != ALERT_UNREPORTED) {
            alert_name_note(&a->names[i], times, ALERT_MISSING, since_ns);
        }
        if (a->reported[i] == ALERT_HELD) {
            a->names[i].hold.ended_ns = stored.covered_ns + 2 * alert_precision_ns(times);
        }
    }
    alert_sender_init(&a->sender, times, prng_bits(&world.prng));
    if (file != FILE_LOST) {
        a->sender.last = stored;
    } else {
        world.amnesia = a->amnesia = world.now;
    }
    a->knowledge =
        (struct alert_knowledge){.reported = a->reported, .covered_ns = a->sender.last.covered_ns};
    if (file != FILE_LOST && !has_names) {
        a->knowledge.covered_ns = ALERT_LONG_AGO;
    }
}

static struct message compose(const struct agent *a, bool is_blind)
{
    const struct alert_times *times = &a->facts.times;
    struct message message = {.from = (int)(a - world.agents),
                              .composed = world.now,
                              .time = world.now + world.latency,
                              .names = view_of(a),
                              .blind_for = (int)(a->sender.unreported_blind_ns / NS_PER_S),
                              .is_blind = is_blind,
                              .is_lossy = world.loss > 0,
                              .is_provisional =
                                  !is_blind && alert_set_is_provisional(&a->facts.missing)};
    for (int i = 0; i < NAMES && !is_blind; i++) {
        const unsigned items = alert_items(&a->knowledge, a->names, (uint32_t)i, times);
        const unsigned unstable = ALERT_ITEM_KEEPS_LEAVING | ALERT_ITEM_STAYS_AWAY;
        message.gone |= (items & (ALERT_ITEM_NEW | ALERT_ITEM_AGAIN)) != 0 ? 1U << i : 0;
        message.back |= (items & ALERT_ITEM_BACK) != 0 ? 1U << i : 0;
        message.was_away |= (items & ALERT_ITEM_WAS_AWAY) != 0 ? 1U << i : 0;
        message.keeps_leaving |= (items & unstable) != 0 ? 1U << i : 0;
        message.names_mutes |= (items & ALERT_ITEM_UNMUTED) != 0;
    }
    message.names_mutes |= alert_reminder_ns(muted_ns(), times->now_ns) > a->knowledge.covered_ns;
    return message;
}

// AL5. A lost request or response can cause any message.
static void judge_all_clear(const struct agent *a)
{
    if (a->has_stations || view_of(a) != 0 || world.loss > 0) {
        return;
    }
    FOR_AGENTS (other) {
        expect(!other->has_stations || world.now < other->caught_up,
               "no all-clear omits the stations while an agent with them runs");
    }
}

static void step(struct agent *a, struct alert_input input)
{
    struct alert_facts *facts = &a->facts;
    if (a->is_current && !a->has_news) {
        alert_knowledge_update(&a->knowledge, a->names, NAMES, &a->sender.last, &facts->times);
        facts->news = alert_news_survey(&a->knowledge, a->names, NAMES, muted_ns(), &facts->times);
    }
    const struct alert_effects effects = alert_sender_step(&a->sender, facts, &input);
    struct tells *tells = &world.tells[world.now % 2];
    a->has_news = input.type == ALERT_INPUT_TIMER;
    a->deadline_ns = effects.deadline_ns;
    if (effects.has_tell && hears(a)) {
        expect(tells->count < TELLS_MAX, "answers are not answered");
        const char *verb = effects.tell.is_notice ? "notifies" : "confirms";
        trace("%s %s%s%s%s %" PRIx64, a->name, effects.tell.is_receipt ? verb : "asks",
              effects.tell.has_sender_role ? " post" : "", effects.tell.has_failed ? " failed" : "",
              a->has_stations ? "" : " plain", effects.tell.set.hash);
        tells->from[tells->count] = (int)(a - world.agents);
        alert_tell_encode(&effects.tell, world.seed, tells->bytes[tells->count++]);
    }
    if (effects.send != ALERT_NONE) {
        expect(a->message.time == 0 && world.now >= a->retry, "an attempt waits for the notifier");
        a->message = compose(a, effects.send == ALERT_BLIND);
    }
    if (effects.send == ALERT_STATE) {
        judge_all_clear(a);
        judge_graces(&a->message);
        judge_returns(&a->message);
    }
}

static void receive(const struct message *message)
{
    const bool has_past =
        (message->was_away | message->keeps_leaving | (message->back & world.believed)) != 0;
    if (world.messages > 0) {
        const bool is_same = message->names == world.last.names && !message->names_mutes;
        world.repeats += !message->is_blind && is_same && !has_past;
        world.hasty += message->time < world.last.time + INTERVAL;
    }
    trace("message from %c%s%s: missing %x, back %x, was away %x, keeps leaving %x",
          'a' + message->from, message->is_blind ? " (blind)" : "",
          message->is_provisional ? " (provisional)" : "", message->names, message->back,
          message->was_away, message->keeps_leaving);
    expect(world.messages < MESSAGES_MAX, "the messages are few");
    world.log[world.messages++] = world.last = *message;
    if (!message->is_blind) {
        expect((message->names & PHANTOM) == 0, "only an agent that has caught up reports");
        world.state = *message;
        world.believed = (world.believed & ~message->back) | message->names;
    }
}

static void end_attempt(struct agent *a)
{
    bool arrives = world.now >= a->barred;
    if (arrives) {
        receive(&a->message);
    }
    a->message.time = 0;
    if (prng_bernoulli(&world.prng, world.loss)) {
        restart(a, 20, FILE_KEPT);
    } else if (arrives && !prng_bernoulli(&world.prng, world.loss)) {
        step(a, (struct alert_input){.type = ALERT_INPUT_DELIVERED});
    } else {
        a->retry = world.now + 1 + draw(BACKOFF);
        a->facts.ready_ns = a->retry * NS_PER_S;
        step(a, (struct alert_input){.type = ALERT_INPUT_FAILED});
    }
}

static void run_agent(struct agent *a)
{
    const struct tells *tells = &world.tells[(world.now + 1) % 2];
    update_facts(a);
    for (int i = 0; i < tells->count && hears(a); i++) {
        const struct agent *from = &world.agents[tells->from[i]];
        struct alert_input input = {.type = ALERT_INPUT_TELL, .sender = from->name};
        uint64_t receiver = 0;
        alert_tell_decode(tells->bytes[i], ALERT_TELL_BYTES, &receiver, &input.tell);
        expect(receiver == world.seed, "a tell names its receiver");
        if (from != a && !prng_bernoulli(&world.prng, world.loss)) {
            step(a, input);
        }
    }
    if (a->facts.times.now_ns >= a->deadline_ns) {
        step(a, (struct alert_input){.type = ALERT_INPUT_TIMER});
    }
    if (a->message.time == world.now) {
        end_attempt(a);
    }
}

// --- The world -----------------------------------------------------------------------------------

// A station's row changes only while some agent can hear it. After an interruption, the living
// report one by one, and the dead leave when their grace ends.
static void hear_stations(struct scene *scene, const struct scene *before)
{
    bool is_heard = false;
    FOR_AGENTS (a) {
        is_heard |= hears(a) && a->has_stations;
    }
    if (!is_heard) {
        world.graced = world.now;
        scene->missing = before->missing & STATIONS;
        scene->unheard = STATIONS & ~scene->missing;
        return;
    }
    const int seconds = world.now - world.graced;
    if (seconds < world.grace) {
        const unsigned reported = STATIONS & ((STATION << MIN(seconds / 10, STATION_COUNT)) - 1);
        scene->unheard = before->unheard & STATIONS & ~(reported & ~world.dead);
    }
    scene->missing = world.dead & ~scene->unheard;
}

// The wait for an agent that has been silent since an outage begins again at each reconnection.
static bool is_unheard(const struct agent *a, const struct scene *before)
{
    const unsigned bit = 1U << (a - world.agents);
    if (world.member_grace == 0 || hears(a) || (before->missing & bit) != 0) {
        return false;
    }
    if (world.now < world.outage) {
        return true;
    }
    return (before->unheard & bit) != 0 && world.now < world.outage + world.member_grace;
}

static struct scene next_scene(const struct scene *before)
{
    struct scene scene = {.muted = world.muted,
                          .leave_pending = world.leave_pending,
                          .asleep = world.asleep,
                          .forgotten = world.forgotten};
    unsigned agents = 0;
    hear_stations(&scene, before);
    FOR_AGENTS (a) {
        const unsigned bit = 1U << (a - world.agents);
        if (hears(a)) {
            a->seen = world.now;
            a->has_stopped = false;
        } else {
            a->deaf = world.now;
            a->caught_up = world.now + CATCH_UP;
            a->seen += world.now < world.outage; // nobody leaves while the broker is down
        }
        if (is_unheard(a, before)) {
            scene.unheard |= bit;
        } else if (a->has_stopped || world.now - a->seen > NOTICE) {
            agents |= bit;
        }
        scene.stopped |= a->has_stopped ? bit : 0;
    }
    scene.missing |= agents;
    scene.running = ~agents;
    return scene;
}

static void record_history(int name, const struct scene *before, const struct scene *scene)
{
    struct history *history = &world.histories[name];
    const unsigned bit = 1U << name;
    expect(history->count < ABSENCES_MAX && history->mute_count < ABSENCES_MAX, "a short history");
    if ((scene->missing & ~before->missing & bit) != 0) {
        history->absences[history->count++] = (struct true_absence){.left = world.now};
    } else if ((before->missing & ~scene->missing & bit) != 0) {
        history->absences[history->count - 1].joined = world.now;
    }
    if ((scene->stopped & bit) != 0) {
        history->absences[history->count - 1].is_orderly = true;
    }
    if ((scene->muted & ~before->muted & bit) != 0) {
        history->mutes[history->mute_count].from = world.now;
        history->mutes[history->mute_count++].until = FOREVER;
    } else if ((before->muted & ~scene->muted & bit) != 0) {
        history->unmuted = history->mutes[history->mute_count - 1].until = world.now;
    }
}

void run_for(int seconds)
{
    for (int i = 0; i < seconds; i++) {
        const struct scene before = world.scenes[world.now++ % LAGS];
        if (world.has_sites) {
            advance_sites();
        }
        const struct scene scene = next_scene(&before);
        const bool has_changed = memcmp(&scene, &before, sizeof scene) != 0;
        if (has_changed) {
            trace("missing %x, muted %x, leaving %x, asleep %x", scene.missing, scene.muted,
                  scene.leave_pending, scene.asleep);
        }
        for (int name = 0; name < NAMES && has_changed; name++) {
            record_history(name, &before, &scene);
        }
        world.scenes[world.now % LAGS] = scene;
        world.tells[world.now % 2].count = 0;
        FOR_AGENTS (a) {
            if (world.now >= a->down) {
                run_agent(a);
            }
        }
        judge_blindness();
    }
}

void open_world(uint64_t seed, int count)
{
    memset(&world, 0, sizeof world);
    world.prng.state = world.seed = seed;
    world.count = count;
    FOR_AGENTS (a) {
        a->name[0] = (char)('a' + (a - world.agents));
        a->has_stations = true;
        a->facts.self = a->name;
        a->facts.times = (struct alert_times){.gap_ns = 1500 * NS_PER_MS,
                                              .wait_ns = WAIT * NS_PER_S,
                                              .interval_ns = INTERVAL * NS_PER_S,
                                              .repeat_ns = DAY * NS_PER_S};
        restart(a, 0, FILE_LOST);
    }
}
