// SPDX-License-Identifier: MIT
// Draws, applies and prints the recipes of random worlds; random_world.h explains them.
#include "random_world.h"

#include <stdlib.h>

enum { CYCLES = 60 };                      // scales the pauses between the steps
enum { AIMED_STEPS = 6, AIMED_NODES = 6 }; // few, so that the group is stable between the steps
enum { AFTER_CYCLES = 8, CALM_CYCLES = 60, CROWD_CYCLES = 12 };

// --- Drawing -----------------------------------------------------------------------------------

static int64_t earlier(int64_t a, int64_t b)
{
    return a < b ? a : b;
}

static void draw_channel(struct prng *generator, const struct profile *profile,
                         struct recipe *recipe)
{
    int64_t gap_ns = recipe->params.gap_ns;
    int64_t percent =
        profile->lossy ? prng_between(generator, 2, 300) : prng_between(generator, 2, 98);
    recipe->latency.max_ns = gap_ns * percent / 100;
    recipe->latency.min_ns = prng_bernoulli(generator, 0.3) ? recipe->latency.max_ns / 2 : 0;
    recipe->latency.tailed = prng_bernoulli(generator, 0.3);
    if (profile->lossy) {
        recipe->loss = (double)prng_below(generator, 10) / 100;
        recipe->duplicates = (double)prng_below(generator, 10) / 100;
    }
}

// Draws a world with clock drift. Half of these worlds have the latency of one network switch. Two
// such latencies, which separate two regular turns, are less than two clocks drift apart in a
// cycle.
static void draw_clocks(struct prng *generator, struct recipe *recipe)
{
    enum { CRYSTAL_PPM = 50 };
    if (prng_bernoulli(generator, 0.5)) {
        recipe->params.cycle_ns = params_default.cycle_ns;
        recipe->params.gap_ns = params_default.gap_ns;
    }
    if (prng_bernoulli(generator, 0.5)) {
        recipe->latency.max_ns = prng_between(generator, NS_PER_S / 20000, NS_PER_S / 500);
    } else {
        recipe->latency.max_ns = recipe->params.gap_ns * prng_between(generator, 2, 98) / 100;
    }
    recipe->latency.min_ns = 0;
    recipe->skew_ppm = CRYSTAL_PPM;
    recipe->late_ns = 0;
    recipe->after_cycles = CALM_CYCLES;
}

// Draws a second set of parameters, whose version may be lower, equal or higher (V1).
static void draw_versions(struct prng *generator, struct recipe *recipe)
{
    struct params *p = &recipe->other;
    *p = recipe->params;
    p->gap_ns = prng_between(generator, 300, 2000) * 1000000;
    p->cycle_ns = p->gap_ns * prng_between(generator, 30, 100) / 10;
    p->nodes = (int32_t)prng_between(generator, 2, 7);
    p->version = (int64_t)prng_below(generator, 3);
    recipe->params.version = (int64_t)prng_below(generator, 3);
    recipe->others = (unsigned)prng_below(generator, 1u << recipe->nodes);
    recipe->latency.max_ns = earlier(recipe->latency.max_ns, p->gap_ns * 98 / 100);
    recipe->latency.min_ns = earlier(recipe->latency.min_ns, recipe->latency.max_ns);
    recipe->late_ns = earlier(recipe->late_ns, params_slack_ns(p) / 4);
}

static void draw_params(struct prng *generator, const struct profile *profile,
                        struct recipe *recipe)
{
    struct params *p = &recipe->params;
    *p = params_default;
    p->gap_ns = prng_between(generator, 300, 2000) * 1000000;
    p->cycle_ns = p->gap_ns *
                  (profile->long_cycles ? 10 * prng_between(generator, 500, 3000)
                                        : prng_between(generator, 30, 100)) /
                  10;
    p->nodes = (int32_t)prng_between(generator, 2, 7);
    p->splits = (int32_t)prng_between(generator, 1, 5);
    draw_channel(generator, profile, recipe);
    recipe->skew_ppm = prng_bernoulli(generator, 0.3) ? 200 : 0;
    // A timer that is late by half a gap would count as a suspension (J4).
    recipe->late_ns =
        prng_bernoulli(generator, 0.3) ? earlier(params_slack_ns(p) / 4, p->gap_ns / 4) : 0;
    recipe->begin_ns =
        prng_bernoulli(generator, 0.5) ? NS_PER_S : prng_between(generator, 1, 1000000) * NS_PER_S;
    recipe->keepalive_ns = profile->leases ? p->cycle_ns * prng_between(generator, 5, 40) / 10 : 0;
}

// Draws the presence notifications (H1). A silent node is reported after 1.5 keepalives.
static void draw_notifications(struct prng *generator, const struct profile *profile,
                               struct recipe *recipe)
{
    int64_t latency_ns = recipe->latency.max_ns;
    switch (profile->hints) {
    case HINTS_NONE:
        return;
    case HINTS_PROMPT:
        break;
    case HINTS_BAD:
        latency_ns = recipe->params.cycle_ns * prng_between(generator, 1, 20) / 10;
        recipe->hints.loss = (double)prng_below(generator, 50) / 100;
        break;
    case HINTS_FALSE:
        recipe->latency.max_ns = latency_ns = earlier(latency_ns, recipe->params.gap_ns / 2);
        break;
    }
    recipe->latency.min_ns = earlier(recipe->latency.min_ns, latency_ns);
    recipe->hints.given = true;
    recipe->hints.latency = (struct latency){.min_ns = 0, .max_ns = latency_ns};
    recipe->hints.silence_ns = recipe->keepalive_ns * 3 / 2;
    recipe->takeover =
        prng_bernoulli(generator, 0.8) ? TAKEOVER_AT_ONCE : (enum takeover)prng_below(generator, 3);
}

static void add_step(struct recipe *recipe, int64_t at_ns, enum action action, int node, int value)
{
    recipe->step[recipe->step_count++] = (struct step){at_ns, action, node, 0, value};
}

// Draws a crowd within the limits of I18: the broker handles one message of each node in 3.5 gaps,
// and 32 messages in one gap. Half of these worlds have no presence notifications.
static void draw_crowd(struct prng *generator, struct recipe *recipe)
{
    recipe->crowd = (int)prng_between(generator, 40, 150);
    int64_t most_ns =
        earlier(recipe->params.gap_ns * 7 / 2 / recipe->crowd, recipe->params.gap_ns / 32);
    recipe->broker_ns = prng_between(generator, most_ns / 20, most_ns);
    recipe->latency.max_ns = earlier(recipe->latency.max_ns, recipe->params.gap_ns / 2);
    recipe->latency.min_ns = 0;
    recipe->after_cycles = CROWD_CYCLES;
    recipe->hints.given = recipe->hints.given && prng_bernoulli(generator, 0.5);
}

static void draw_starts(struct prng *generator, struct recipe *recipe)
{
    bool together = prng_bernoulli(generator, 0.5);
    for (int i = 0; i < recipe->nodes; i++) {
        int64_t later_ns = together ? 0 : prng_between(generator, 0, 3 * recipe->params.cycle_ns);
        if (i == 0 || prng_bernoulli(generator, 0.8)) {
            add_step(recipe, recipe->begin_ns + later_ns, ACTION_START, i, 0);
        }
    }
}

// Draws the time until the next step, and whether that step hits the same node again.
static int64_t draw_pause(struct prng *generator, const struct profile *profile,
                          const struct recipe *recipe, int count, bool *same_node)
{
    if (profile->bursts && prng_bernoulli(generator, 0.6)) {
        *same_node = prng_bernoulli(generator, 0.5);
        return prng_between(generator, 0, recipe->params.gap_ns);
    }
    *same_node = false;
    return prng_between(generator, 0, CYCLES * recipe->params.cycle_ns / count);
}

static int draw_count(struct prng *generator, const struct profile *profile)
{
    return (int)prng_between(generator, 1,
                             profile->aimed ? AIMED_STEPS : RECIPE_STEPS_MAX - RECIPE_NODES_MAX);
}

// Draws whether a step hits the turn holder. Starting or enabling that node would have no effect.
static bool is_aimed(struct prng *generator, const struct profile *profile, enum action action)
{
    return profile->aimed && action != ACTION_START && action != ACTION_ENABLE &&
           prng_bernoulli(generator, 0.8);
}

// Draws an action. It may be one that the profile forbids, which the caller then skips. An aimed
// profile has few steps, so it draws again instead.
static enum action draw_action(struct prng *generator, const struct profile *profile)
{
    uint64_t actions = profile->actions >= ACTION_BIT(ACTION_RECEIVE_ONLY)  ? ACTIONS
                       : profile->actions >= ACTION_BIT(ACTION_SPLIT_VIEWS) ? ACTION_RECEIVE_ONLY
                       : profile->actions >= ACTION_BIT(ACTION_SEND_ONLY)   ? ACTION_SPLIT_VIEWS
                       : profile->actions >= ACTION_BIT(ACTION_STOP)        ? ACTION_SEND_ONLY
                                                                            : ACTION_STOP;
    enum action action = (enum action)prng_below(generator, actions);
    while (profile->aimed && (profile->actions & ACTION_BIT(action)) == 0) {
        action = (enum action)prng_below(generator, actions);
    }
    return action;
}

static void draw_steps(struct prng *generator, const struct profile *profile, struct recipe *recipe)
{
    int64_t now_ns = recipe->begin_ns;
    int count = draw_count(generator, profile), last = 0;
    for (int i = 0; i < count; i++) {
        bool same_node;
        now_ns += draw_pause(generator, profile, recipe, count, &same_node);
        enum action action = draw_action(generator, profile);
        int node = same_node ? last : (int)prng_below(generator, (uint64_t)recipe->nodes);
        last = node;
        int value = prng_bernoulli(generator, 0.2) ? -1 : (int)prng_below(generator, 5);
        if (action == ACTION_HAND_OVER) {
            value = (int)prng_below(generator, (uint64_t)recipe->nodes);
        } else if (action == ACTION_SPLIT || action == ACTION_FALSE_GONE ||
                   action == ACTION_SPLIT_VIEWS) {
            value = (int)prng_below(generator, 1u << recipe->nodes);
        }
        if ((profile->actions & ACTION_BIT(action)) != 0) {
            node = is_aimed(generator, profile, action) ? HOLDER : node;
            add_step(recipe, now_ns, action, node, value);
        }
    }
}

static int by_time(const void *a, const void *b)
{
    const struct step *first = a, *second = b;
    if (first->at_ns != second->at_ns) {
        return first->at_ns < second->at_ns ? -1 : 1;
    }
    return first->node - second->node;
}

static void draw_preferences(struct prng *generator, struct recipe *recipe)
{
    for (int i = 0; i < recipe->nodes; i++) {
        struct preference *preference = &recipe->preferences[i];
        preference->prefer =
            prng_bernoulli(generator, 0.5) ? 0 : (uint8_t)prng_below(generator, PREFER_MAX + 1);
        preference->never = prng_bernoulli(generator, 0.1);
        preference->preempt = prng_bernoulli(generator, 0.3);
    }
}

// Draws preferences (S3), a drain time (S4) and declared absences (S5), each in half of the worlds.
// A separate generator keeps the rest of the recipe independent of them.
static void draw_roster(struct recipe *recipe)
{
    struct prng generator = {.state = ~recipe->seed * 3};
    int64_t cycle_ns = recipe->params.cycle_ns;
    if (prng_bernoulli(&generator, 0.5)) {
        draw_preferences(&generator, recipe);
    }
    if (prng_bernoulli(&generator, 0.5)) {
        recipe->drain_ns = cycle_ns * prng_between(&generator, 1, 40) / 10;
        recipe->work.given = true;
        recipe->work.span.max_ns = recipe->drain_ns * prng_between(&generator, 0, 15) / 10;
        recipe->work.silent = prng_bernoulli(&generator, 0.5) ? 0 : 0.1;
    }
    bool go_away = prng_bernoulli(&generator, 0.5);
    for (int i = 0; i < recipe->step_count && go_away; i++) {
        struct step *step = &recipe->step[i];
        if ((step->action == ACTION_KILL || step->action == ACTION_STOP) &&
            prng_bernoulli(&generator, 0.5)) {
            step->away_ns = cycle_ns * prng_between(&generator, 1, 200) / 10;
        }
    }
}

// Draws the steady leader's lease (L1) from a separate generator. A short lease with a long cycle
// would only add heartbeats.
static void draw_lease(const struct profile *profile, struct recipe *recipe)
{
    struct prng generator = {.state = ~recipe->seed * 5};
    int64_t longest_ns = params_lease_ns(&recipe->params, 0);
    if (profile->long_cycles || prng_bernoulli(&generator, 0.4)) {
        recipe->steady_lease_ns = prng_between(&generator, longest_ns / 4, longest_ns * 5 / 4);
    }
}

void recipe_draw(struct recipe *recipe, const struct profile *profile, uint64_t seed)
{
    struct prng generator = {.state = seed};
    *recipe = (struct recipe){.seed = seed,
                              .waived = profile->waived,
                              .tolerated_overlap_turns = profile->tolerated_overlap_turns,
                              .after_cycles = AFTER_CYCLES};
    draw_params(&generator, profile, recipe);
    if (profile->clocks) {
        draw_clocks(&generator, recipe);
    }
    recipe->nodes =
        (int)prng_between(&generator, 2, profile->aimed ? AIMED_NODES : RECIPE_NODES_MAX);
    if (profile->versions) {
        draw_versions(&generator, recipe);
    }
    for (int i = 0; i < recipe->nodes; i++) {
        recipe->values[i] = prng_bernoulli(&generator, 0.1) ? -1 : (int)prng_below(&generator, 5);
    }
    draw_notifications(&generator, profile, recipe);
    if (profile->crowded) {
        draw_crowd(&generator, recipe);
    }
    draw_starts(&generator, recipe);
    if (!profile->crowded) {
        draw_steps(&generator, profile, recipe);
    }
    qsort(recipe->step, (size_t)recipe->step_count, sizeof *recipe->step, by_time);
    draw_roster(recipe);
    draw_lease(profile, recipe);
}

static int64_t later(int64_t a, int64_t b)
{
    return a > b ? a : b;
}

struct params recipe_params_max(const struct recipe *recipe)
{
    struct params most = recipe->params;
    if (recipe->others != 0) {
        most.cycle_ns = later(most.cycle_ns, recipe->other.cycle_ns);
        most.gap_ns = later(most.gap_ns, recipe->other.gap_ns);
        most.nodes = (int32_t)later(most.nodes, recipe->other.nodes);
    }
    return most;
}

// --- Applying a recipe ---------------------------------------------------------------------------

void recipe_add_nodes(const struct recipe *recipe, struct world *world)
{
    char name[16];
    for (int i = 0; i < recipe->nodes; i++) {
        snprintf(name, sizeof name, "n%02d", i);
        world_add(world, name, recipe->values[i]);
        world_set_preference(world, i, recipe->preferences[i]);
        if ((recipe->others >> i & 1) != 0) {
            world_set_initial_params(world, i, &recipe->other);
        }
    }
    for (int i = 0; i < recipe->crowd; i++) {
        snprintf(name, sizeof name, "x%03d", i);
        world_start(world, world_add(world, name, i % 5));
    }
}

static bool is_possible(const struct recipe_state *s, const struct step *step)
{
    int node = step->node;
    bool awake = s->up[node] && !s->frozen[node];
    switch (step->action) {
    case ACTION_START:
        return !s->up[node] && !s->brokerless;
    case ACTION_KILL:
    case ACTION_STOP:
    case ACTION_HAND_OVER:
    case ACTION_FREEZE:
        return awake;
    case ACTION_FALSE_GONE:
        return s->up[node];
    case ACTION_SEND_ONLY:
        return !s->send_only[node];
    case ACTION_RECEIVE_AGAIN:
        return s->send_only[node];
    case ACTION_THAW:
        return s->frozen[node];
    case ACTION_VALUE:
        return !s->frozen[node];
    case ACTION_DISABLE:
        return !s->disabled[node] && !s->frozen[node];
    case ACTION_ENABLE:
        return s->disabled[node] && !s->frozen[node];
    case ACTION_CUT:
        return awake && !s->cut[node] && !s->brokerless;
    case ACTION_RECONNECT:
        return s->cut[node];
    case ACTION_BROKER_DIES:
        return !s->brokerless;
    case ACTION_BROKER_BACK:
        return s->brokerless;
    case ACTION_SPLIT:
        return !s->partitioned;
    case ACTION_HEAL:
        return s->partitioned;
    case ACTION_SPLIT_VIEWS:
        return !s->views_split;
    case ACTION_HEAL_VIEWS:
        return s->views_split;
    case ACTION_RECEIVE_ONLY:
    case ACTION_SEND_AGAIN:
        return true;
    case ACTIONS:
        break;
    }
    return false;
}

static void split(const struct recipe *recipe, int moved, struct world *world)
{
    for (int i = 0; i < recipe->nodes; i++) {
        if (world_partition(world, i) != (moved >> i & 1)) {
            world_set_partition(world, i, moved >> i & 1);
        }
    }
}

static void split_views(const struct recipe *recipe, int moved, struct world *world)
{
    for (int i = 0; i < recipe->nodes; i++) {
        world_split_view_channel(world, i, moved >> i & 1);
    }
}

static void link_all(const struct recipe *recipe, const struct recipe_state *s, bool up,
                     struct world *world)
{
    for (int i = 0; i < recipe->nodes; i++) {
        if (s->up[i] && !s->frozen[i]) {
            world_link(world, i, up);
        }
    }
}

static void notify_falsely(const struct recipe *recipe, const struct recipe_state *s,
                           const struct step *step, struct world *world)
{
    for (int i = 0; i < recipe->nodes; i++) {
        if ((step->value >> i & 1) != 0 && i != step->node && s->up[i] && world_is_up(world, i)) {
            world_notify_presence(world, step->node, i, false);
        }
    }
}

// About two in three of these faults hit the steady leader.
static void lose_messages(const struct recipe *recipe, const struct step *step, struct world *world)
{
    int node = step->node;
    for (int i = 0; i < recipe->nodes && step->value > 0; i++) {
        if (world_steady_until_ns(world, i) > world_now_ns(world)) {
            node = i;
        }
    }
    world_set_receive_only(world, node, true);
}

static void deliver_messages(const struct recipe *recipe, struct world *world)
{
    for (int i = 0; i < recipe->nodes; i++) {
        if (world_is_receive_only(world, i)) {
            world_set_receive_only(world, i, false);
        }
    }
}

static void carry_out(const struct recipe *recipe, struct recipe_state *s, const struct step *step,
                      struct world *world)
{
    int node = step->node;
    switch (step->action) {
    case ACTION_START:
        s->up[node] = true;
        world_start(world, node);
        break;
    case ACTION_KILL:
    case ACTION_STOP:
        s->up[node] = false;
        if (step->away_ns > 0) {
            world_away(world, node, step->away_ns);
        }
        (step->action == ACTION_KILL ? world_kill : world_stop)(world, node);
        break;
    case ACTION_HAND_OVER:
        world_hand_over_turn(world, node, step->value);
        world_hand_over_steady(world, node, step->value);
        break;
    case ACTION_FALSE_GONE:
        notify_falsely(recipe, s, step, world);
        break;
    case ACTION_SEND_ONLY:
    case ACTION_RECEIVE_AGAIN:
        s->send_only[node] = step->action == ACTION_SEND_ONLY;
        world_set_send_only(world, node, s->send_only[node]);
        break;
    case ACTION_FREEZE:
    case ACTION_THAW:
        s->frozen[node] = step->action == ACTION_FREEZE;
        (s->frozen[node] ? world_freeze : world_thaw)(world, node);
        break;
    case ACTION_VALUE:
        world_set_value(world, node, step->value);
        break;
    case ACTION_DISABLE:
    case ACTION_ENABLE:
        s->disabled[node] = step->action == ACTION_DISABLE;
        world_enable(world, node, !s->disabled[node]);
        break;
    case ACTION_CUT:
    case ACTION_RECONNECT:
        s->cut[node] = step->action == ACTION_CUT;
        world_cut(world, node, s->cut[node]);
        break;
    case ACTION_BROKER_DIES:
    case ACTION_BROKER_BACK:
        s->brokerless = step->action == ACTION_BROKER_DIES;
        link_all(recipe, s, !s->brokerless, world);
        break;
    case ACTION_SPLIT:
    case ACTION_HEAL:
        s->partitioned = step->action == ACTION_SPLIT;
        split(recipe, s->partitioned ? step->value : 0, world);
        break;
    case ACTION_SPLIT_VIEWS:
    case ACTION_HEAL_VIEWS:
        s->views_split = step->action == ACTION_SPLIT_VIEWS;
        split_views(recipe, s->views_split ? step->value : 0, world);
        break;
    case ACTION_RECEIVE_ONLY:
        lose_messages(recipe, step, world);
        break;
    case ACTION_SEND_AGAIN:
        deliver_messages(recipe, world);
        break;
    case ACTIONS:
        break;
    }
}

void recipe_apply(const struct recipe *recipe, struct recipe_state *state, const struct step *step,
                  struct world *world)
{
    struct step aimed = *step;
    for (int i = 0; i < recipe->nodes && aimed.node == HOLDER; i++) {
        if (world_tagged_until_ns(world, i) > world_now_ns(world)) {
            aimed.node = i;
        }
    }
    if (aimed.node != HOLDER && is_possible(state, &aimed)) {
        carry_out(recipe, state, &aimed, world);
    }
}

void recipe_repair(const struct recipe *recipe, struct recipe_state *state, struct world *world)
{
    static const enum action repairs[] = {ACTION_THAW, ACTION_RECONNECT,  ACTION_BROKER_BACK,
                                          ACTION_HEAL, ACTION_HEAL_VIEWS, ACTION_SEND_AGAIN};
    for (size_t i = 0; i < sizeof repairs / sizeof *repairs; i++) {
        for (int node = 0; node < recipe->nodes; node++) {
            const struct step step = {0, repairs[i], node, 0, 0};
            recipe_apply(recipe, state, &step, world);
        }
    }
}

// --- Printing a recipe ---------------------------------------------------------------------------

static const char *const action_names[] = {
    "start", "kill",        "freeze",      "thaw",  "set",     "disable", "enable", "cut",
    "back",  "broker-dies", "broker-back", "split", "heal",    "stop",    "give",   "lie",
    "deaf",  "hears",       "part",        "join",  "unheard", "heard"};

static double seconds(int64_t ns)
{
    return (double)ns / 1e9;
}

static void print_params(const char *what, const struct params *p, FILE *out)
{
    fprintf(out, "  %scycle %.3f, gap %.3f, ring %d, splits %d", what, seconds(p->cycle_ns),
            seconds(p->gap_ns), (int)p->nodes, (int)p->splits);
    fprintf(out, p->version > 0 ? ", version %d\n" : "\n", (int)p->version);
}

static void print_node(int node, FILE *out)
{
    if (node == HOLDER) {
        fputs(" the holder", out);
    } else {
        fprintf(out, " n%02d", node);
    }
}

static void print_step(const struct recipe *recipe, const struct step *step, FILE *out)
{
    fprintf(out, "  at %.6f %s", seconds(step->at_ns), action_names[step->action]);
    if ((step->action >= ACTION_STOP && step->action < ACTION_SPLIT_VIEWS) ||
        step->action < ACTION_BROKER_DIES) {
        print_node(step->node, out);
    }
    if (step->action == ACTION_HAND_OVER) {
        fprintf(out, " n%02d", step->value);
    } else if (step->action == ACTION_SPLIT || step->action == ACTION_FALSE_GONE ||
               step->action == ACTION_SPLIT_VIEWS) {
        for (int i = 0; i < recipe->nodes; i++) {
            if ((step->value >> i & 1) != 0) {
                fprintf(out, " n%02d", i);
            }
        }
    }
    if (step->away_ns > 0) {
        fprintf(out, " away for %.3f", seconds(step->away_ns));
    }
    if (step->action == ACTION_VALUE) {
        fprintf(out, step->value < 0 ? " null" : " %d", step->value);
    }
    fputc('\n', out);
}

void recipe_print(const struct recipe *recipe, FILE *out)
{
    print_params("", &recipe->params, out);
    if (recipe->others != 0) {
        print_params("others: ", &recipe->other, out);
    }
    fprintf(out, "  latency %.3f to %.3f%s, loss %.2f, copies %.2f\n",
            seconds(recipe->latency.min_ns), seconds(recipe->latency.max_ns),
            recipe->latency.tailed ? " with a tail" : "", recipe->loss, recipe->duplicates);
    fprintf(out, "  skew %d ppm, timers up to %.4f late, lease %.3f\n", recipe->skew_ppm,
            seconds(recipe->late_ns), seconds(recipe->keepalive_ns));
    fprintf(out, "  steady lease %.3f\n", seconds(recipe->steady_lease_ns));
    fprintf(out, "  drain %.3f, programs take up to %.3f, silent %.2f\n", seconds(recipe->drain_ns),
            seconds(recipe->work.span.max_ns), recipe->work.silent);
    if (recipe->hints.given) {
        fprintf(out, "  hints up to %.3f, loss %.2f, silence %.3f, takeover %d\n",
                seconds(recipe->hints.latency.max_ns), recipe->hints.loss,
                seconds(recipe->hints.silence_ns), (int)recipe->takeover);
    }
    for (int i = 0; i < recipe->nodes; i++) {
        bool other = (recipe->others >> i & 1) != 0;
        fprintf(out, recipe->values[i] < 0 ? "  node n%02d null" : "  node n%02d %d", i,
                recipe->values[i]);
        fputs(other ? " with others\n" : "\n", out);
    }
    for (int i = 0; i < recipe->step_count; i++) {
        print_step(recipe, &recipe->step[i], out);
    }
}
