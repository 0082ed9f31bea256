// SPDX-License-Identifier: MIT
#include "play.h"

#include "lib/recorder/trace_text.h"
#include "sim/observe/html.h"
#include "sim/observe/plot.h"
#include "sim/world/xalloc.h"

#include <stdarg.h>
#include <string.h>

// Limit on the events of a scenario. A healthy group of 64 nodes stays below it for 1000 cycles.
#define EVENTS_MAX 20000000

enum { USUAL = -2, SLICES_A_CYCLE = 8, RING_TEXT = HISTORY_MAX * (NAME_MAX_BYTES + 1) };

struct play {
    const struct scenario *scenario;
    const char *name;
    const struct observers *observers;
    FILE *errors;
    struct world *world;
    struct referee *referee;
    struct trace *trace;
    struct latency latency;
    // Latency by [sender][receiver]; USUAL for the default, -1 to drop messages.
    int64_t delays_ns[SCENARIO_NODES][SCENARIO_NODES];
    // For each node, the leader rotation that it last reported, as space-separated names, or "".
    char rings[SCENARIO_NODES][RING_TEXT];
    int done; // number of actions executed
    // The expectations to check next are the actions from `first` up to, but excluding, `last`.
    int first, last;
    bool seen[LEXER_LINE_MAX]; // for each expectation, whether its event has occurred
    uint64_t event_count;
    bool failed;
    char text[TRACE_TEXT_MAX];
};

__attribute__((format(printf, 2, 3))) static void fail(struct play *p, const char *format, ...)
{
    int line = p->done > 0 ? p->scenario->actions[p->done - 1].line : 1;
    p->failed = true;
    if (p->errors != NULL) {
        va_list args;
        fprintf(p->errors, "%s: line %d, %.6f s: ", p->name, line,
                (double)world_now_ns(p->world) / 1e9);
        va_start(args, format);
        vfprintf(p->errors, format, args);
        va_end(args);
        fprintf(p->errors, "; the last lines:\n");
        trace_print_last(p->trace, p->errors);
    }
}

// --- Observing events ----------------------------------------------------------------------------

// Finds the next consecutive "expect" actions that have the same time, and stores their range in
// `first` and `last`.
static void look_ahead(struct play *p)
{
    const struct action *actions = p->scenario->actions;
    int count = p->scenario->action_count, at = p->done;
    while (at < count && !action_is_expectation(&actions[at])) {
        at++;
    }
    p->first = at;
    while (at < count && action_is_expectation(&actions[at]) &&
           actions[at].at_ns == actions[p->first].at_ns) {
        at++;
    }
    p->last = at;
}

// Returns whether `line` starts with the whole words of `text`: "ping a" does not match "ping ab".
static bool starts_with(const char *line, const char *text)
{
    size_t len = strlen(text);
    line += strspn(line, " ");
    return strncmp(line, text, len) == 0 && strchr(" :", line[len]) != NULL;
}

static void match_event(struct play *p, int node, const struct effect *effect)
{
    p->text[0] = '\0';
    for (int i = p->first; i < p->last; i++) {
        const struct action *action = &p->scenario->actions[i];
        if (action->type != ACTION_EXPECT_EVENT || action->nodes[0] != node || p->seen[i]) {
            continue;
        }
        if (p->text[0] == '\0') {
            trace_text_effect(p->text, effect);
        }
        p->seen[i] = starts_with(p->text, action->text);
    }
}

static void record_ring(struct play *p, int node, const struct history *ring)
{
    char *to = p->rings[node];
    for (size_t i = 0; i < ring->count; i++) {
        memcpy(to, ring->names[i].text, ring->names[i].len);
        to += ring->names[i].len;
        *to++ = i + 1 < ring->count ? ' ' : '\0';
    }
}

static void track_expectations(struct play *p, const struct world_event *world_event)
{
    const struct effect *effect = world_event->effect;
    if (world_event->type == WORLD_STARTED) {
        p->rings[world_event->node][0] = '\0';
    } else if (world_event->type == WORLD_EFFECT) {
        match_event(p, world_event->node, effect);
        if (effect->type == EFFECT_EVENT && effect->event.type == EVENT_SLOT) {
            record_ring(p, world_event->node, &effect->event.ring);
        }
    }
}

static void check_invariants(struct play *p)
{
    const struct violation *violation = referee_first(p->referee);
    if (violation != NULL && !p->failed) {
        fail(p, "%s is violated: %s", invariant_name(violation->invariant), violation->text);
    }
}

static void watch(void *context, const struct world_event *world_event)
{
    struct play *p = context;
    p->event_count++;
    trace_observe(p->trace, world_event);
    referee_observe(p->referee, world_event);
    if (p->observers->measure != NULL) {
        measure_observe(p->observers->measure, world_event);
    }
    if (p->observers->plot != NULL) {
        plot_observe(p->observers->plot, world_event);
    }
    if (p->observers->html != NULL) {
        html_observe(p->observers->html, world_event);
    }
    track_expectations(p, world_event);
    check_invariants(p);
}

// --- Expectations --------------------------------------------------------------------------------

static bool is_tagged(const struct play *p, int node)
{
    return world_tagged_until_ns(p->world, node) > world_now_ns(p->world);
}

static bool is_named(const struct action *action, int node)
{
    return memchr(action->nodes, node, (size_t)action->count) != NULL;
}

static void expect_tagged(struct play *p, const struct action *action)
{
    for (int i = 0; i < p->scenario->node_count; i++) {
        bool tagged = is_tagged(p, i), named = is_named(action, i);
        bool right = action->not ? !(tagged && named) : tagged == named;
        if (!right) {
            fail(p, "%s is %stagged", world_name(p->world, i), tagged ? "" : "not ");
            return;
        }
    }
}

static void expect_ring(struct play *p, const struct action *action)
{
    int node = action->nodes[0];
    const char *ring = p->rings[node];
    if ((strcmp(ring, action->text) == 0) == action->not ) {
        fail(p, "the ring of %s is%s%s", world_name(p->world, node), *ring != '\0' ? " " : " none",
             ring);
    }
}

static void expect_event(struct play *p, const struct action *action)
{
    if (p->seen[action - p->scenario->actions] == action->not ) {
        fail(p, "%s had %s \"%s\"", world_name(p->world, action->nodes[0]),
             action->not ? "the event" : "no event", action->text);
    }
}

// --- Actions -------------------------------------------------------------------------------------

static int64_t choose_latency(void *context, int from, int to)
{
    const struct play *p = context;
    if (from >= 0 && p->delays_ns[from][to] != USUAL) {
        return p->delays_ns[from][to];
    }
    return prng_between(world_prng(p->world), p->latency.min_ns, p->latency.max_ns);
}

static void set_delays(struct play *p, const struct action *action, int64_t delay_ns)
{
    for (int i = 1; i < action->count; i++) {
        p->delays_ns[action->nodes[0]][action->nodes[i]] = delay_ns;
    }
}

static void heal(struct play *p)
{
    for (int i = 0; i < p->scenario->node_count; i++) {
        if (world_partition(p->world, i) != 0) {
            world_set_partition(p->world, i, 0);
        }
    }
    if (p->observers->measure != NULL) {
        measure_heal(p->observers->measure, world_now_ns(p->world));
    }
}

// Injects a message. The sender need not be a node of the simulation.
static void inject(struct play *p, const struct action *action)
{
    struct message message = {
        .type = action->message, .params = action->params, .nonce = action->nonce};
    message.rules = action->nonce != 0 ? RULES_CURRENT : 0;
    uint8_t head = action->value < 0 ? 0xf6 : action->value < 24 ? (uint8_t)action->value : 0x18;
    const uint8_t value[] = {head, (uint8_t)action->value};
    struct history *history = &message.history;
    for (const char *at = action->text; *at != '\0'; at += strspn(at, " ")) {
        size_t len = strcspn(at, " ");
        history->names[history->count++] = (struct name){at, len};
        at += len;
    }
    message.node = history->names[0];
    if (message.type == MESSAGE_INIT || message.type == MESSAGE_VERS) {
        history->count = 0;
    } else {
        message.value = (struct value){value, head == 0x18 ? 2 : 1};
    }
    world_inject(p->world, &message);
}

// Applies an action to one node.
static void act_on(struct play *p, const struct action *action, int node)
{
    struct world *w = p->world;
    switch (action->type) {
    case ACTION_START:
        world_start(w, node);
        break;
    case ACTION_KILL:
        world_kill(w, node);
        break;
    case ACTION_STOP:
        world_stop(w, node);
        break;
    case ACTION_FREEZE:
        world_freeze(w, node);
        break;
    case ACTION_THAW:
        world_thaw(w, node);
        break;
    case ACTION_CUT:
    case ACTION_RECONNECT:
        world_cut(w, node, action->type == ACTION_CUT);
        break;
    case ACTION_LINK_DOWN:
    case ACTION_LINK_UP:
        world_link(w, node, action->type == ACTION_LINK_UP);
        break;
    case ACTION_SPLIT:
        world_set_partition(w, node, 1);
        break;
    case ACTION_SET_VALUE:
        world_set_value(w, node, action->value);
        break;
    case ACTION_ENABLE:
    case ACTION_DISABLE:
        world_enable(w, node, action->type == ACTION_ENABLE);
        break;
    case ACTION_PARAM:
        world_set_params(w, node, &action->params);
        break;
    case ACTION_HAND_OVER:
        world_hand_over_turn(w, node, action->value);
        break;
    case ACTION_AWAY:
        world_away(w, node, action->span_ns);
        break;
    case ACTION_DRAINED:
        world_drained(w, node);
        break;
    case ACTION_NOTIFY_GONE:
    case ACTION_NOTIFY_PRESENT:
        world_notify_presence(w, action->value, node, action->type == ACTION_NOTIFY_PRESENT);
        break;
    case ACTION_HEAL:
    case ACTION_INJECT:
    case ACTION_LATENCY:
    case ACTION_DELAY:
    case ACTION_RESET_DELAY:
    case ACTION_EXPECT_TAGGED:
    case ACTION_EXPECT_RING:
    case ACTION_EXPECT_EVENT:
        break;
    }
}

static void act(struct play *p, const struct action *action)
{
    switch (action->type) {
    case ACTION_START:
    case ACTION_KILL:
    case ACTION_STOP:
    case ACTION_FREEZE:
    case ACTION_THAW:
    case ACTION_CUT:
    case ACTION_RECONNECT:
    case ACTION_LINK_DOWN:
    case ACTION_LINK_UP:
    case ACTION_SPLIT:
    case ACTION_SET_VALUE:
    case ACTION_ENABLE:
    case ACTION_DISABLE:
    case ACTION_PARAM:
    case ACTION_HAND_OVER:
    case ACTION_AWAY:
    case ACTION_DRAINED:
    case ACTION_NOTIFY_GONE:
    case ACTION_NOTIFY_PRESENT:
        for (int i = 0; i < action->count; i++) {
            act_on(p, action, action->nodes[i]);
        }
        break;
    case ACTION_HEAL:
        heal(p);
        break;
    case ACTION_INJECT:
        inject(p, action);
        break;
    case ACTION_LATENCY:
        p->latency = action->latency;
        break;
    case ACTION_DELAY:
        set_delays(p, action, action->latency.max_ns);
        break;
    case ACTION_RESET_DELAY:
        set_delays(p, action, USUAL);
        break;
    case ACTION_EXPECT_TAGGED:
        expect_tagged(p, action);
        break;
    case ACTION_EXPECT_RING:
        expect_ring(p, action);
        break;
    case ACTION_EXPECT_EVENT:
        expect_event(p, action);
        break;
    }
}

// --- Running a scenario --------------------------------------------------------------------------

// Runs the simulation up to `until_ns` in short steps. The event limit is checked after each step,
// which stops a group that produces events endlessly.
static void advance(struct play *p, int64_t until_ns)
{
    int64_t slice_ns = p->scenario->params.cycle_ns / SLICES_A_CYCLE;
    while (!p->failed && world_now_ns(p->world) < until_ns) {
        int64_t left_ns = until_ns - world_now_ns(p->world);
        world_run(p->world, world_now_ns(p->world) + (left_ns < slice_ns ? left_ns : slice_ns));
        referee_check_deadlines(p->referee, world_now_ns(p->world));
        check_invariants(p);
        if (p->event_count > EVENTS_MAX && !p->failed) {
            fail(p, "the scenario produces too many events");
        }
    }
}

static void run_actions(struct play *p)
{
    const struct scenario *s = p->scenario;
    look_ahead(p);
    while (p->done < s->action_count && !p->failed) {
        const struct action *action = &s->actions[p->done];
        advance(p, action->at_ns);
        if (p->failed) {
            return;
        }
        p->done++;
        act(p, action);
        if (p->done == p->last) {
            look_ahead(p);
        }
    }
    advance(p, s->until_ns);
}

static int64_t longer_ns(int64_t a_ns, int64_t b_ns)
{
    return a_ns > b_ns ? a_ns : b_ns;
}

// Returns the configuration of the invariant checker, using the largest value that each setting
// takes during the scenario.
static struct referee_config referee_config_of(const struct scenario *s)
{
    struct referee_config config = {
        .params = s->params,
        .latency_max_ns = s->latency.max_ns,
        .late_ns = s->late_ns,
        .keepalive_ns = s->keepalive_ns,
        .has_roster = s->has_roster,
        .settle_ns = s->settle_ns,
        .drain_ns = s->drain_ns,
        .capacity = ENGINE_NODES_MIN,
        .takeover = s->takeover,
    };
    for (int i = 0; i < s->node_count; i++) {
        config.params.cycle_ns = longer_ns(config.params.cycle_ns, s->nodes[i].cycle_ns);
    }
    int64_t gap_min_ns = s->params.gap_ns;
    for (int i = 0; i < s->action_count; i++) {
        const struct action *action = &s->actions[i];
        config.latency_max_ns = longer_ns(config.latency_max_ns, action->latency.max_ns);
        config.lossy |= action->type == ACTION_DELAY && action->latency.max_ns < 0;
        if (action->type == ACTION_PARAM) {
            struct params *params = &config.params;
            params->cycle_ns = longer_ns(params->cycle_ns, action->params.cycle_ns);
            params->gap_ns = longer_ns(params->gap_ns, action->params.gap_ns);
            params->nodes =
                action->params.nodes > params->nodes ? action->params.nodes : params->nodes;
            gap_min_ns = action->params.gap_ns < gap_min_ns ? action->params.gap_ns : gap_min_ns;
        }
    }
    config.lossy |= config.latency_max_ns > gap_min_ns;
    return config;
}

static void begin(struct play *p)
{
    const struct scenario *s = p->scenario;
    const struct world_config config = {
        .seed = s->seed,
        .params = s->params,
        .skew_ppm = s->skew_ppm,
        .late_ns = s->late_ns,
        .keepalive_ns = s->keepalive_ns,
        .hints = s->hints,
        .manual_presence = true,
        .takeover = s->takeover,
        .has_roster = s->has_roster,
        .settle_ns = s->settle_ns,
        .drain_ns = s->drain_ns,
        .choose_latency = choose_latency,
        .choose_context = p,
        .watch = watch,
        .watch_context = p,
    };
    const struct referee_config rules = referee_config_of(s);
    p->world = world_new(&config);
    p->trace = trace_new(p->world, p->observers->trace);
    p->referee = referee_new(p->world, &rules);
    p->latency = s->latency;
    for (int i = 0; i < s->node_count; i++) {
        world_add(p->world, s->nodes[i].name, s->nodes[i].value);
        world_enable(p->world, i, s->nodes[i].enabled);
        world_set_preference(p->world, i, s->nodes[i].preference);
        if (s->nodes[i].cycle_ns > 0) {
            struct params params = s->params;
            params.cycle_ns = s->nodes[i].cycle_ns;
            world_set_initial_params(p->world, i, &params);
        }
        for (int to = 0; to < SCENARIO_NODES; to++) {
            p->delays_ns[i][to] = USUAL;
        }
    }
    if (p->observers->measure != NULL) {
        measure_begin(p->observers->measure, p->world, &s->params);
    }
    if (p->observers->plot != NULL) {
        plot_begin(p->observers->plot, p->world);
    }
    if (p->observers->html != NULL) {
        html_begin(p->observers->html, p->world);
    }
}

static void end(struct play *p, struct outcome *outcome)
{
    if (p->observers->measure != NULL) {
        measure_end(p->observers->measure, world_now_ns(p->world));
    }
    outcome->violations = referee_violations(p->referee);
    if (outcome->violations > 0) {
        outcome->first = *referee_first(p->referee);
    }
    trace_hash(p->trace, outcome->hash);
    referee_free(p->referee);
    trace_free(p->trace);
    world_free(p->world);
}

bool play(const struct scenario *scenario, const char *name, const struct observers *observers,
          FILE *errors, struct outcome *outcome)
{
    struct play *p = xcalloc(1, sizeof *p);
    p->scenario = scenario;
    p->name = name;
    p->observers = observers;
    p->errors = errors;
    begin(p);
    run_actions(p);
    end(p, outcome);
    bool passed = !p->failed;
    xfree(p);
    return passed;
}
