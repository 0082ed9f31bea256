// SPDX-License-Identifier: MIT
#include "scenario.h"

#include "sim/world/xalloc.h"

#include <errno.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

enum { BEGIN_NS = NS_PER_S }; // the time at which every simulation starts

// Node state that the parser tracks in order to reject impossible actions.
enum {
    RUNNING = 1,
    FROZEN = 2,
    CUT_OFF = 4,
    UNLINKED = 8,
};

struct reader {
    struct scenario *scenario;
    struct lexer lines;
    int next; // index of the next word
    unsigned states[SCENARIO_NODES];
    struct params params; // the most recently set parameters
    int64_t cycle_min_ns;
    int64_t now_ns;    // the time on the last "at" or "until" line, or 0
    unsigned settings; // a bit for each entry of the `settings` table that the file has already set
};

// Stores an error message for the current line. Returns false, so that a parser can return the
// result.
__attribute__((format(printf, 2, 3))) static bool fail(struct reader *r, const char *format, ...)
{
    va_list args;
    size_t capacity = sizeof r->scenario->error;
    int used = snprintf(r->scenario->error, capacity, "line %d: ", r->lines.number);
    va_start(args, format);
    vsnprintf(r->scenario->error + used, capacity - (size_t)used, format, args);
    va_end(args);
    return false;
}

// --- Words of a line ---------------------------------------------------------------------------

static char *next_word(struct reader *r)
{
    return r->next < r->lines.count ? r->lines.words[r->next++] : NULL;
}

static bool accept_word(struct reader *r, const char *word)
{
    bool found = r->next < r->lines.count && strcmp(r->lines.words[r->next], word) == 0;
    r->next += found;
    return found;
}

static bool read_time(struct reader *r, int64_t *ns)
{
    const char *word = next_word(r);
    return (word != NULL && lexer_parse_time(word, ns)) ||
           fail(r, "expected 0 to 1000000 seconds, not \"%.64s\"", word != NULL ? word : "");
}

static bool read_range(struct reader *r, struct latency *latency)
{
    const char *word = next_word(r);
    return (word != NULL && lexer_parse_range(word, &latency->min_ns, &latency->max_ns)) ||
           fail(r, "expected seconds or MIN:MAX, not \"%.64s\"", word != NULL ? word : "");
}

static bool read_count(struct reader *r, uint64_t max, uint64_t *count)
{
    const char *word = next_word(r);
    return (word != NULL && lexer_parse_count(word, max, count)) ||
           fail(r, "expected an integer of at most %llu, not \"%.64s\"", (unsigned long long)max,
                word != NULL ? word : "");
}

static bool read_int(struct reader *r, int max, int *number)
{
    uint64_t count = 0;
    bool read = read_count(r, (uint64_t)max, &count);
    *number = (int)count;
    return read;
}

static bool read_value(struct reader *r, int *value)
{
    const char *word = next_word(r);
    uint64_t count = 0;
    if (word != NULL && strcmp(word, "null") == 0) {
        *value = -1;
        return true;
    }
    *value = word != NULL && lexer_parse_count(word, UINT8_MAX, &count) ? (int)count : -1;
    return *value >= 0 ||
           fail(r, "expected a value of 0 to 255 or null, not \"%.64s\"", word != NULL ? word : "");
}

static int find_node(const struct scenario *s, const char *name)
{
    int i = 0;
    while (i < s->node_count && strcmp(s->nodes[i].name, name) != 0) {
        i++;
    }
    return i < s->node_count ? i : -1;
}

// Parses the next node of an action. A duplicate node is an error.
static bool read_node(struct reader *r, struct action *action)
{
    const char *word = next_word(r);
    int node = word != NULL ? find_node(r->scenario, word) : -1;
    if (node < 0) {
        return fail(r, "unknown node \"%.64s\"", word != NULL ? word : "");
    }
    for (int i = 0; i < action->count; i++) {
        if (action->nodes[i] == node) {
            return fail(r, "%s is listed twice", word);
        }
    }
    action->nodes[action->count++] = (uint8_t)node;
    return true;
}

// Parses one or more nodes, up to the end of the line.
static bool read_nodes(struct reader *r, struct action *action)
{
    bool read = read_node(r, action);
    while (read && r->next < r->lines.count) {
        read = read_node(r, action);
    }
    return read;
}

// Parses the rest of the line as a list of node names, such as a leader rotation. The names need
// not belong to nodes of the scenario.
static bool read_names(struct reader *r, struct action *action)
{
    char **words = r->lines.words;
    int first = r->next, count = r->lines.count - first;
    if (count < 1 || count > HISTORY_MAX) {
        return fail(r, "expected 1 to 64 names");
    }
    for (int i = first; i < r->lines.count; i++) {
        if (!name_is_valid(name_of(words[i]))) {
            return fail(r, "\"%.64s\" is not a valid name", words[i]);
        }
        for (int j = first; j < i; j++) {
            if (strcmp(words[i], words[j]) == 0) {
                return fail(r, "%s is listed twice", words[i]);
            }
        }
    }
    action->text = lexer_join(&r->lines, first);
    r->next = r->lines.count;
    return true;
}

// --- Settings ----------------------------------------------------------------------------------

static bool set_cycle(struct reader *r)
{
    return read_time(r, &r->scenario->params.cycle_ns);
}

static bool set_gap(struct reader *r)
{
    return read_time(r, &r->scenario->params.gap_ns);
}

static bool set_ring(struct reader *r)
{
    return read_int(r, RING_MAX, &r->scenario->params.nodes);
}

static bool set_splits(struct reader *r)
{
    return read_int(r, RING_MAX, &r->scenario->params.splits);
}

static bool set_latency(struct reader *r)
{
    return read_range(r, &r->scenario->latency);
}

static bool set_skew(struct reader *r)
{
    return read_int(r, SCENARIO_SKEW_PPM, &r->scenario->skew_ppm);
}

static bool set_late(struct reader *r)
{
    return read_time(r, &r->scenario->late_ns);
}

static bool set_lease(struct reader *r)
{
    return read_time(r, &r->scenario->keepalive_ns);
}

// Parses the latency of presence notifications and, optionally, the time needed to detect a silent
// node.
static bool set_hints(struct reader *r)
{
    struct presence_model *hints = &r->scenario->hints;
    hints->given = true;
    hints->silence_ns = -1;
    return read_range(r, &hints->latency) &&
           (r->next == r->lines.count || read_time(r, &hints->silence_ns));
}

static bool set_takeover(struct reader *r)
{
    const char *word = next_word(r);
    return (word != NULL && takeover_parse(word, &r->scenario->takeover)) ||
           fail(r, "takeover must be at-once, after-lease or slot, not \"%.64s\"",
                word != NULL ? word : "");
}

// Parses the "roster" setting, which makes the nodes publish member lists. The optional argument is
// how long membership must be stable before shard indexes are assigned.
static bool set_roster(struct reader *r)
{
    r->scenario->has_roster = true;
    return r->next == r->lines.count || read_time(r, &r->scenario->settle_ns);
}

static bool set_drain(struct reader *r)
{
    return read_time(r, &r->scenario->drain_ns);
}

static bool set_seed(struct reader *r)
{
    return read_count(r, UINT64_C(1) << 53, &r->scenario->seed);
}

static const struct setting {
    const char *name, *usage;
    bool (*read)(struct reader *r);
} settings[] = {
    {"cycle", "cycle S", set_cycle},
    {"gap", "gap S", set_gap},
    {"ring", "ring N", set_ring},
    {"splits", "splits N", set_splits},
    {"latency", "latency S[:S]", set_latency},
    {"skew", "skew PPM", set_skew},
    {"late", "late S", set_late},
    {"lease", "lease S", set_lease},
    {"hints", "hints S[:S] [SILENCE]", set_hints},
    {"takeover", "takeover at-once|after-lease|slot", set_takeover},
    {"roster", "roster [SETTLE]", set_roster},
    {"drain", "drain S", set_drain},
    {"seed", "seed N", set_seed},
};

enum { SETTINGS = sizeof settings / sizeof *settings };

// Checks that no words remain on the line.
static bool end_line(struct reader *r, const char *usage)
{
    return r->next == r->lines.count ||
           fail(r, "\"%.64s\" is unexpected; usage: %s", r->lines.words[r->next], usage);
}

static bool read_setting(struct reader *r, int position)
{
    const struct setting *setting = &settings[position];
    if (r->now_ns > 0 || r->scenario->node_count > 0) {
        return fail(r, "%s: settings must precede the first node", setting->name);
    }
    if (r->settings >> position & 1) {
        return fail(r, "%s is already set", setting->name);
    }
    r->settings |= 1U << position;
    return setting->read(r) && end_line(r, setting->usage);
}

// Validates the "hints" setting (presence notifications). By default, a silent node is reported as
// gone after 1.5 keepalive periods, as on an MQTT broker.
static bool check_hints(struct reader *r)
{
    struct scenario *s = r->scenario;
    struct presence_model *hints = &s->hints;
    int64_t max_ns = SCENARIO_DELAY_CYCLES * s->params.cycle_ns;
    if (hints->given && hints->silence_ns < 0) {
        hints->silence_ns = s->keepalive_ns > 0 ? s->keepalive_ns / 2 * 3 : s->params.cycle_ns;
    }
    return (hints->latency.max_ns <= max_ns && hints->silence_ns <= max_ns) ||
           fail(r, "invalid settings: both arguments of \"hints\" (latency, and time to detect a "
                   "silent node) must be at most 10 cycles");
}

// Validates each node's own initial setting for the length of a leader's turn (rule V1).
static bool check_cycles(struct reader *r)
{
    struct scenario *s = r->scenario;
    for (int i = 0; i < s->node_count; i++) {
        struct params params = s->params;
        params.cycle_ns = s->nodes[i].cycle_ns > 0 ? s->nodes[i].cycle_ns : params.cycle_ns;
        const char *error = params_validate(&params);
        if (error != NULL) {
            return fail(r, "invalid settings of node %s: %s", s->nodes[i].name, error);
        }
        r->cycle_min_ns = params.cycle_ns < r->cycle_min_ns ? params.cycle_ns : r->cycle_min_ns;
    }
    return true;
}

static bool check_settings(struct reader *r)
{
    struct scenario *s = r->scenario;
    const char *error = params_validate(&s->params);
    if (error != NULL) {
        return fail(r, "invalid settings: %s", error);
    }
    if (s->latency.max_ns < 0) {
        s->latency = (struct latency){.max_ns = s->params.gap_ns / 20};
    }
    if (s->latency.max_ns > SCENARIO_DELAY_CYCLES * s->params.cycle_ns) {
        return fail(r, "invalid settings: latency must be at most 10 cycles");
    }
    if (s->late_ns > s->params.cycle_ns) {
        return fail(r, "invalid settings: \"late\" (the timer delay) must be at most a cycle");
    }
    if (s->keepalive_ns != 0 && s->keepalive_ns < 2 * s->params.gap_ns) {
        return fail(r, "invalid settings: \"lease\" must be 0, or at least twice \"gap\"");
    }
    int64_t max_ns = SCENARIO_DELAY_CYCLES * s->params.cycle_ns;
    if (s->settle_ns > max_ns || s->drain_ns > max_ns) {
        return fail(r, "invalid settings: the \"roster\" settle time and the \"drain\" timeout "
                       "must be at most 10 cycles");
    }
    r->params = s->params;
    r->cycle_min_ns = s->params.cycle_ns;
    return check_cycles(r) && check_hints(r);
}

// Parses a node's leadership preferences ("prefer N", "never", "preempt"), in any order, up to the
// end of the line (rule S3).
static bool read_preference(struct reader *r, struct preference *preference)
{
    while (r->next < r->lines.count) {
        int prefer = 0;
        if (accept_word(r, "prefer")) {
            if (!read_int(r, PREFER_MAX, &prefer)) {
                return false;
            }
            preference->prefer = (uint8_t)prefer;
        } else if (accept_word(r, "never")) {
            preference->never = true;
        } else if (accept_word(r, "preempt")) {
            preference->preempt = true;
        } else {
            return true; // end_line() reports the unknown word
        }
    }
    return true;
}

// Returns whether the next word is a value rather than a keyword.
static bool value_is_next(const struct reader *r)
{
    static const char *const others[] = {"disabled", "cycle", "prefer", "never", "preempt"};
    bool is_other = r->next == r->lines.count;
    for (size_t i = 0; i < sizeof others / sizeof *others && !is_other; i++) {
        is_other = strcmp(r->lines.words[r->next], others[i]) == 0;
    }
    return !is_other;
}

static bool add_node(struct reader *r)
{
    static const char usage[] =
        "node NAME [VALUE|null] [disabled] [cycle S] [prefer N] [never] [preempt]";
    struct scenario *s = r->scenario;
    const char *name = next_word(r);
    int value = 0;
    int64_t cycle_ns = 0;
    if (name == NULL || !name_is_valid(name_of(name))) {
        return fail(r, "\"%.64s\" is not a valid name: %s", name != NULL ? name : "", usage);
    }
    if (r->now_ns > 0) {
        return fail(r, "%s: nodes must precede the first action", name);
    }
    if (s->node_count == SCENARIO_NODES || find_node(s, name) >= 0) {
        return s->node_count == SCENARIO_NODES
                   ? fail(r, "too many nodes; the limit is %d", SCENARIO_NODES)
                   : fail(r, "%s is already declared", name);
    }
    struct preference preference = {0};
    if (value_is_next(r) && !read_value(r, &value)) {
        return false;
    }
    bool disabled = accept_word(r, "disabled");
    if ((accept_word(r, "cycle") && !read_time(r, &cycle_ns)) || !read_preference(r, &preference)) {
        return false;
    }
    snprintf(s->nodes[s->node_count].name, sizeof s->nodes->name, "%s", name);
    s->nodes[s->node_count].value = value;
    s->nodes[s->node_count].preference = preference;
    s->nodes[s->node_count].cycle_ns = cycle_ns;
    s->nodes[s->node_count++].enabled = !disabled;
    return end_line(r, usage);
}

// --- Actions -------------------------------------------------------------------------------------

static bool read_nothing(struct reader *r, struct action *action)
{
    (void)r;
    (void)action;
    return true;
}

static bool read_set(struct reader *r, struct action *action)
{
    return read_node(r, action) && read_value(r, &action->value);
}

// Parses a node name and stores the node's number in action->value, instead of adding it to the
// action's target nodes.
static bool read_other(struct reader *r, struct action *action)
{
    bool read = read_node(r, action);
    action->value = read ? action->nodes[--action->count] : -1;
    return read;
}

static bool read_hand_over(struct reader *r, struct action *action)
{
    return read_node(r, action) && read_other(r, action);
}

static bool read_away(struct reader *r, struct action *action)
{
    return read_node(r, action) && read_time(r, &action->span_ns) &&
           (action->span_ns <= AWAY_MAX_S * NS_PER_S ||
            fail(r, "the duration after \"away\" must be at most a week"));
}

static bool read_presence(struct reader *r, struct action *action)
{
    if (!accept_word(r, "gone")) {
        action->type = ACTION_NOTIFY_PRESENT;
        if (!accept_word(r, "here")) {
            return fail(r, "\"hint\" must be followed by \"gone\" or \"here\"");
        }
    }
    return read_other(r, action) && read_nodes(r, action);
}

static bool read_param(struct reader *r, struct action *action)
{
    struct params *params = &r->params;
    bool read = read_node(r, action);
    if (read && accept_word(r, "cycle")) {
        read = read_time(r, &params->cycle_ns);
    } else if (read && accept_word(r, "gap")) {
        read = read_time(r, &params->gap_ns);
    } else if (read && accept_word(r, "nodes")) {
        read = read_int(r, RING_MAX, &params->nodes);
    } else if (read) {
        return fail(r, "the parameter must be \"cycle\", \"gap\" or \"nodes\"");
    }
    const char *error = params_validate(params);
    if (!read || error != NULL) {
        return read && fail(r, "%s", error);
    }
    params->version++;
    action->params = *params;
    r->cycle_min_ns = params->cycle_ns < r->cycle_min_ns ? params->cycle_ns : r->cycle_min_ns;
    return true;
}

// Parses "hear vers NAME [NONCE]", which injects a status message with the group's current
// parameters. Without a nonce, the message looks like one from the Python implementation.
static bool read_inject_vers(struct reader *r, struct action *action)
{
    action->message = MESSAGE_VERS;
    action->params = r->params;
    bool has_nonce = r->lines.count - r->next == 2;
    if (has_nonce) {
        // Removes the nonce, so that the name is the last word.
        const char *nonce = r->lines.words[--r->lines.count];
        if (!lexer_parse_count(nonce, NONCE_MAX, &action->nonce) || action->nonce == 0) {
            return fail(r, "the nonce must be 1 to 2^53 - 1, not \"%.64s\"", nonce);
        }
    }
    return r->lines.count - r->next == 1 ? read_names(r, action)
                                         : fail(r, "usage: hear vers NAME [NONCE]");
}

static bool read_inject(struct reader *r, struct action *action)
{
    if (accept_word(r, "vers")) {
        return read_inject_vers(r, action);
    }
    if (accept_word(r, "init")) {
        action->message = MESSAGE_INIT;
        return r->lines.count - r->next == 1 ? read_names(r, action)
                                             : fail(r, "usage: hear init NAME");
    }
    action->message = MESSAGE_PING;
    if (!accept_word(r, "ping")) {
        action->message = MESSAGE_HIST;
        if (!accept_word(r, "hist")) {
            return fail(r, "the message type must be \"init\", \"vers\", \"ping\" or \"hist\"");
        }
    }
    return read_value(r, &action->value) && read_names(r, action);
}

static bool check_delay(struct reader *r, const struct latency *latency)
{
    return latency->max_ns <= SCENARIO_DELAY_CYCLES * r->scenario->params.cycle_ns ||
           fail(r, "the latency must be at most 10 cycles");
}

static bool read_latency(struct reader *r, struct action *action)
{
    return read_range(r, &action->latency) && check_delay(r, &action->latency);
}

static bool read_path(struct reader *r, struct action *action)
{
    return read_node(r, action) && read_nodes(r, action);
}

static bool read_lose(struct reader *r, struct action *action)
{
    action->latency.max_ns = -1;
    return read_path(r, action);
}

static bool read_delay(struct reader *r, struct action *action)
{
    return read_time(r, &action->latency.max_ns) && check_delay(r, &action->latency) &&
           read_path(r, action);
}

// --- Expectations ------------------------------------------------------------------------------

static bool read_tagged(struct reader *r, struct action *action)
{
    action->type = ACTION_EXPECT_TAGGED;
    return read_nodes(r, action);
}

static bool read_ring(struct reader *r, struct action *action)
{
    action->type = ACTION_EXPECT_RING;
    return read_node(r, action) &&
           (accept_word(r, "is") || fail(r, "usage: expect ring NAME is NAME...")) &&
           read_names(r, action);
}

static bool read_event(struct reader *r, struct action *action)
{
    action->type = ACTION_EXPECT_EVENT;
    if (!read_node(r, action) || r->next == r->lines.count) {
        return action->count > 0 && fail(r, "missing event text; usage: expect event NAME TEXT");
    }
    action->text = lexer_join(&r->lines, r->next);
    r->next = r->lines.count;
    return true;
}

static bool read_expect(struct reader *r, struct action *action)
{
    if (accept_word(r, "nobody")) {
        action->type = ACTION_EXPECT_TAGGED;
        return accept_word(r, "tagged") || fail(r, "usage: expect nobody tagged");
    }
    action->not = accept_word(r, "not");
    return accept_word(r, "tagged")  ? read_tagged(r, action)
           : accept_word(r, "ring")  ? read_ring(r, action)
           : accept_word(r, "event") ? read_event(r, action)
                                     : fail(r, "\"expect\" must be followed by \"tagged\", "
                                               "\"nobody tagged\", \"ring\" or \"event\"");
}

// --- Lines with a time -------------------------------------------------------------------------

static const struct verb {
    const char *name, *usage;
    bool (*read)(struct reader *r, struct action *action);
    enum action_type type;
    // the states that a node must have, and must not have, for this action
    unsigned required, forbidden;
    unsigned sets, clears;
} verbs[] = {
    {"start", "start NAME...", read_nodes, ACTION_START, 0, RUNNING, RUNNING, 0},
    {"kill", "kill NAME...", read_nodes, ACTION_KILL, RUNNING, 0, 0, RUNNING | FROZEN | UNLINKED},
    {"stop", "stop NAME...", read_nodes, ACTION_STOP, RUNNING, FROZEN, 0, RUNNING | UNLINKED},
    {"freeze", "freeze NAME...", read_nodes, ACTION_FREEZE, RUNNING, FROZEN, FROZEN, 0},
    {"thaw", "thaw NAME...", read_nodes, ACTION_THAW, FROZEN, 0, 0, FROZEN},
    {"cut", "cut NAME...", read_nodes, ACTION_CUT, 0, CUT_OFF, CUT_OFF, 0},
    {"back", "back NAME...", read_nodes, ACTION_RECONNECT, CUT_OFF, 0, 0, CUT_OFF},
    {"link-down", "link-down NAME...", read_nodes, ACTION_LINK_DOWN, RUNNING, FROZEN | UNLINKED,
     UNLINKED, 0},
    {"link-up", "link-up NAME...", read_nodes, ACTION_LINK_UP, UNLINKED, FROZEN, 0, UNLINKED},
    {"split", "split NAME...", read_nodes, ACTION_SPLIT, 0, 0, 0, 0},
    {"heal", "heal", read_nothing, ACTION_HEAL, 0, 0, 0, 0},
    {"set", "set NAME VALUE|null", read_set, ACTION_SET_VALUE, 0, FROZEN, 0, 0},
    {"enable", "enable NAME...", read_nodes, ACTION_ENABLE, 0, FROZEN, 0, 0},
    {"disable", "disable NAME...", read_nodes, ACTION_DISABLE, 0, FROZEN, 0, 0},
    {"param", "param NAME cycle|gap|nodes N", read_param, ACTION_PARAM, RUNNING, FROZEN, 0, 0},
    {"give", "give NAME SUCCESSOR", read_hand_over, ACTION_HAND_OVER, RUNNING, FROZEN, 0, 0},
    {"away", "away NAME S", read_away, ACTION_AWAY, RUNNING, FROZEN, 0, 0},
    {"drained", "drained NAME...", read_nodes, ACTION_DRAINED, RUNNING, FROZEN, 0, 0},
    {"hint", "hint gone|here ABOUT TO...", read_presence, ACTION_NOTIFY_GONE, RUNNING, UNLINKED, 0,
     0},
    {"hear", "hear ping|hist VALUE NAME...", read_inject, ACTION_INJECT, 0, 0, 0, 0},
    {"latency", "latency S[:S]", read_latency, ACTION_LATENCY, 0, 0, 0, 0},
    {"delay", "delay S FROM TO...", read_delay, ACTION_DELAY, 0, 0, 0, 0},
    {"lose", "lose FROM TO...", read_lose, ACTION_DELAY, 0, 0, 0, 0},
    {"usual", "usual FROM TO...", read_path, ACTION_RESET_DELAY, 0, 0, 0, 0},
    {"expect", "expect ...", read_expect, ACTION_EXPECT_TAGGED, 0, 0, 0, 0},
};

enum { VERBS = sizeof verbs / sizeof *verbs };

// Returns the name of the lowest state bit that is set.
static const char *state_word(unsigned states)
{
    return states & RUNNING   ? "running"
           : states & FROZEN  ? "frozen"
           : states & CUT_OFF ? "cut off"
                              : "without a link";
}

static bool change_states(struct reader *r, const struct verb *verb, const struct action *action)
{
    for (int i = 0; i < action->count; i++) {
        unsigned *state = &r->states[action->nodes[i]];
        unsigned missing = verb->required & ~*state, forbidden = verb->forbidden & *state;
        const char *name = r->scenario->nodes[action->nodes[i]].name;
        if (missing != 0 || forbidden != 0) {
            return fail(r, "%s: %s is %s%s", verb->name, name, missing != 0 ? "not " : "",
                        state_word(missing != 0 ? missing : forbidden));
        }
        *state = (*state | verb->sets) & ~verb->clears;
    }
    return true;
}

// Parses the time of an "at" or "until" line. No settings or nodes may follow the first such line,
// so that line also triggers their validation.
static bool read_line_time(struct reader *r)
{
    int64_t at_ns = 0;
    if (r->now_ns == 0 && !check_settings(r)) {
        return false;
    }
    if (!read_time(r, &at_ns)) {
        return false;
    }
    if (at_ns < BEGIN_NS) {
        return fail(r, "the time after \"at\" must be at least 1 s");
    }
    if (at_ns < r->now_ns) {
        return fail(r, "the time must not decrease; the previous line has %g",
                    (double)r->now_ns / NS_PER_S);
    }
    r->now_ns = at_ns;
    return true;
}

static const struct verb *find_verb(const char *word)
{
    int i = 0;
    while (i < VERBS && (word == NULL || strcmp(verbs[i].name, word) != 0)) {
        i++;
    }
    return i < VERBS ? &verbs[i] : NULL;
}

static bool add_action(struct reader *r)
{
    struct scenario *s = r->scenario;
    if (!read_line_time(r)) {
        return false;
    }
    const char *word = next_word(r);
    const struct verb *verb = find_verb(word);
    if (verb == NULL) {
        return fail(r, "unknown action \"%.64s\"; see actor-sim(1)", word != NULL ? word : "");
    }
    struct action *action = &s->actions[s->action_count++];
    *action = (struct action){.type = verb->type, .line = r->lines.number, .at_ns = r->now_ns};
    return verb->read(r, action) && end_line(r, verb->usage) && change_states(r, verb, action);
}

static bool end(struct reader *r)
{
    struct scenario *s = r->scenario;
    if (!read_line_time(r) || !end_line(r, "until S")) {
        return false;
    }
    if (s->node_count == 0) {
        return fail(r, "no node is declared");
    }
    if (r->now_ns > SCENARIO_CYCLES * r->cycle_min_ns) {
        return fail(r, "the scenario must end within %d cycles", SCENARIO_CYCLES);
    }
    s->until_ns = r->now_ns;
    return true;
}

// --- The file ----------------------------------------------------------------------------------

static bool read_line(struct reader *r)
{
    r->next = 0;
    const char *word = next_word(r);
    if (r->scenario->until_ns > 0) {
        return fail(r, "\"until\" must be the last line");
    }
    if (strcmp(word, "at") == 0) {
        return add_action(r);
    }
    if (strcmp(word, "node") == 0) {
        return add_node(r);
    }
    if (strcmp(word, "until") == 0) {
        return end(r);
    }
    for (int i = 0; i < SETTINGS; i++) {
        if (strcmp(word, settings[i].name) == 0) {
            return read_setting(r, i);
        }
    }
    return fail(
        r, "\"%.64s\" is an unknown keyword; expected a setting, \"node\", \"at\" or \"until\"",
        word);
}

static bool read_lines(struct reader *r)
{
    while (lexer_next_line(&r->lines)) {
        if (!read_line(r)) {
            return false;
        }
    }
    if (r->lines.error != NULL) {
        return fail(r, "%s", r->lines.error);
    }
    return r->scenario->until_ns > 0 || fail(r, "the last line must be \"until SECONDS\"");
}

int scenario_parse(struct scenario *s, const char *bytes, size_t len)
{
    *s = (struct scenario){.params = params_default, .latency.max_ns = -1, .seed = 1};
    if (len > SCENARIO_BYTES) {
        snprintf(s->error, sizeof s->error, "the scenario is longer than %d bytes", SCENARIO_BYTES);
        return -1;
    }
    s->text = xcalloc(len + 1, 1);
    memcpy(s->text, bytes, len);
    s->actions = xcalloc(LEXER_LINE_MAX, sizeof *s->actions);
    struct reader reader = {.scenario = s, .lines = {.at = s->text, .end = s->text + len}};
    return read_lines(&reader) ? 0 : -1;
}

int scenario_parse_file(struct scenario *s, const char *path)
{
    FILE *file = fopen(path, "re");
    char *bytes = xcalloc(SCENARIO_BYTES + 1, 1);
    size_t len = file != NULL ? fread(bytes, 1, SCENARIO_BYTES + 1, file) : 0;
    bool read = file != NULL && !ferror(file);
    int result = -1;
    if (read) {
        result = scenario_parse(s, bytes, len);
    } else {
        *s = (struct scenario){0};
        snprintf(s->error, sizeof s->error, "%s", strerror(errno));
    }
    if (file != NULL) {
        fclose(file);
    }
    xfree(bytes);
    return result;
}

void scenario_free(struct scenario *s)
{
    xfree(s->actions);
    xfree(s->text);
    *s = (struct scenario){0};
}

bool action_is_expectation(const struct action *action)
{
    return action->type == ACTION_EXPECT_TAGGED || action->type == ACTION_EXPECT_RING ||
           action->type == ACTION_EXPECT_EVENT;
}
