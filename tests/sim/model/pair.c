// SPDX-License-Identifier: MIT
//
// A model checker for invariant I1: two connected nodes, A and B, never hold the turn at once. It
// visits every state that they can reach under the faults that the options allow. The world stands
// for all other nodes, the transport and chance. A third node can only make A or B yield, or send
// it information, and the world may do both at any time. So the pair stands for a group of any
// size.
//
// Names such as W1 and Y1 are rules of doc/protocol/beacons.md. A beacon's predecessor is the
// second name in its history. A node is pending in the gap between its beacon and its turn. A
// `hist` is a third node's report of the latest beacon, whose sender is the head. A node that takes
// over early sends `follows` to end the head's turn. The output says "tagged" for holding the turn.
//
// Assumptions:
// - Time advances in steps, at one rate for both nodes. Events of a step occur in any order.
// - The slack is zero, as if clock drift and late timers had consumed it.
// - A node may send a beacon whenever W1 allows, so the result does not depend on the schedule D1.
// - Only beacons and `follows` are in transit. A `hist` or a false report may come at any time.
// - A sleeping node does not count as a turn holder until it has woken and read its messages. Sleep
//   may go unnoticed, except for the "awake" condition of Y1 (b).
// - J4 and the waits for third nodes (W1) are omitted, since both only restrict a node.
//
// Left out: liveness, agreement on the head, the waits for beacons without a value, message loss,
// duplicate names, differing parameters, and successors (H2), which need three nodes.
//
// The search is breadth-first and prints the shortest counterexample. Each line gives the time, the
// event and the resulting states.

#include <assert.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

// --- The settings of a run -----------------------------------------------------------------------

// The parts of rules that --break can omit, to show that the search then finds a violation. Each is
// used in the function of its rule. The script `run` lists the settings in which each omission
// matters.
enum part {
    NO_PART,
    W_CYCLE,
    W_OTHERS,
    W_HEAD,
    W_HIST,
    W_LISTEN,
    H_SAID,
    H_HEARD,
    A_WINDOW,
    A_NAMED,
    A_NAMED_LATE,
    A_ORDER,
    A_ORDER_TOTAL,
    A_AS_SENT,
    B_NAMED,
    B_TIME,
    B_STANDS,
    B_AWAKE,
    Y_RENEWAL,
    N_RING,
    NULL_TAG,
    PENDING_GAP,
    TAG_END,
    READ_FIRST,
    PART_COUNT
};

static const char *const part_names[PART_COUNT] = {
    [NO_PART] = "none",
    [W_CYCLE] = "w-cycle",
    [W_OTHERS] = "w-others",
    [W_HEAD] = "w-head",
    [W_HIST] = "w-hist",
    [W_LISTEN] = "w-listen",
    [H_SAID] = "h-said",
    [H_HEARD] = "h-heard",
    [A_WINDOW] = "a-window",
    [A_NAMED] = "a-named",
    [A_NAMED_LATE] = "a-named-late",
    [A_ORDER] = "a-order",
    [A_ORDER_TOTAL] = "a-order-total",
    [A_AS_SENT] = "a-as-sent",
    [B_NAMED] = "b-named",
    [B_TIME] = "b-time",
    [B_STANDS] = "b-stands",
    [B_AWAKE] = "b-awake",
    [Y_RENEWAL] = "y-renewal",
    [N_RING] = "n-ring",
    [NULL_TAG] = "null-tag",
    [PENDING_GAP] = "pending-gap",
    [TAG_END] = "tag-end",
    [READ_FIRST] = "read-first",
};

// Times are in steps. Each flag from `nulls` on allows an event that may happen at any time.
static struct {
    unsigned gap, cycle;
    unsigned listen;        // the wait after a start; 0: 2.5 gaps, rounded up
    unsigned latency;       // the longest latency; 0: one step less than the gap
    unsigned values;        // the number of values, from which each beacon may take any
    unsigned memory;        // in MB
    unsigned nulls;         // beacons without a value
    unsigned false_reports; // a node believes that the other is gone or not ready
    unsigned yields;        // a node yields to a third node
    unsigned renewals;
    unsigned hists; // a `hist` reports the other node as the head
    unsigned deaths;
    unsigned restarts;
    unsigned links; // a node's link goes down, and up again
    unsigned freezes;
    enum part broken;
} settings = {.gap = 2, .cycle = 6, .values = 2, .memory = 1000};

static const struct {
    const char *name;
    unsigned *number;
    unsigned least, most;
} numbers[] = {
    {"--gap", &settings.gap, 2, 4},        {"--cycle", &settings.cycle, 6, 19},
    {"--listen", &settings.listen, 1, 15}, {"--latency", &settings.latency, 1, 4},
    {"--values", &settings.values, 1, 2},  {"--memory", &settings.memory, 1, 60000},
};

static const struct {
    const char *name;
    unsigned *flag;
} flags[] = {
    {"--nulls", &settings.nulls},       {"--lies", &settings.false_reports},
    {"--yields", &settings.yields},     {"--renewals", &settings.renewals},
    {"--hists", &settings.hists},       {"--deaths", &settings.deaths},
    {"--restarts", &settings.restarts}, {"--links", &settings.links},
    {"--freezes", &settings.freezes},
};

static bool is_broken(enum part part)
{
    return settings.broken == part;
}

// --- A state ---------------------------------------------------------------------------------

enum life { AWAY, CUT, AWAKE, ASLEEP };
enum named { NOBODY, THIRD, OTHER, NAMED_COUNT }; // a beacon's predecessor
enum value { NO_BEACON, NULL_VALUE, LOW_VALUE, HIGH_VALUE, VALUE_COUNT };

// A beacon that a node has sent, for as long as the node may hold the turn through it.
struct turn {
    uint8_t value;     // NO_BEACON: no turn
    uint8_t alone;     // the beacon had no predecessor
    uint8_t age;       // steps since the beacon was sent
    uint8_t pending;   // steps until the node holds the turn
    uint8_t was_awake; // the node was awake at cycle - 1.5 gap
};

// One node, and its messages in transit. Each age stops growing at the last value that matters to a
// rule, which keeps the number of states finite.
struct side {
    uint8_t life; // AWAY: not started, or dead
    uint8_t was_started;
    uint8_t since_start;   // steps since it started or connected, up to `listen`
    uint8_t has_ring;      // it may name the other as its predecessor
    uint8_t since_learned; // steps since it learned of the other's turn, up to cycle - gap
    uint8_t since_read;    // steps since it read the other's beacon, up to 2.25 gap
    uint8_t since_sent;    // steps since its own last beacon, up to one gap
    struct turn turn;
    struct turn previous; // in a renewal, the turn that still runs
    uint8_t sent_value;   // of its beacon in transit, whose age is `since_sent`
    uint8_t sent_named;
    uint8_t sent_follows;   // its `follows` is in transit, and as old as that beacon
    uint8_t unread_follows; // the other's `follows` arrived while this node slept
    uint16_t unread;        // the beacons that arrived while it slept, as bits 1 << kind
};

struct state {
    struct side of[2];
};

// Numbers the kinds of beacon. Reading two beacons of one kind at once has the effect of reading
// one.
static unsigned kind_of(unsigned value, unsigned named)
{
    return (value - NULL_VALUE) * NAMED_COUNT + named;
}

static bool holds_through(const struct turn *t)
{
    bool can_lead = t->value > NULL_VALUE || (is_broken(NULL_TAG) && t->value == NULL_VALUE);
    return can_lead && t->pending == 0;
}

static bool is_holding(const struct side *s)
{
    return s->life == AWAKE && (holds_through(&s->turn) || holds_through(&s->previous));
}

static bool is_pending(const struct side *s)
{
    return s->turn.value != NO_BEACON && s->turn.pending > 0;
}

static const struct turn no_turn = {0};

// --- The rules -------------------------------------------------------------------------------

// Returns whether `steps` reach that many quarters of a gap, the smallest unit in the model's
// rules.
static bool is_over(unsigned steps, unsigned quarters)
{
    return 4 * steps >= quarters * settings.gap;
}

// W1: a node names the other as its predecessor only from cycle - gap after it learned of the
// other's turn.
static bool has_waited(const struct side *s)
{
    return s->since_learned >= settings.cycle - settings.gap || is_broken(W_CYCLE);
}

// H2: a node that believes the other to be gone or not ready waits only one gap.
static bool may_hand_over(const struct side *s)
{
    return settings.false_reports &&
           s->since_learned >= (is_broken(W_HEAD) ? settings.gap / 2 : settings.gap);
}

// W1: a node that does not name the other waits 2.25 gap after reading the other's beacon, so that
// its own beacon cannot count as a collision.
static bool is_past_collision(const struct side *s)
{
    return is_over(s->since_read, is_broken(W_OTHERS) ? 4 : 9);
}

// W1: a node listens for 2.5 gap after it has started or connected.
static bool has_listened(const struct side *s)
{
    return s->since_start >= settings.listen || is_broken(W_LISTEN);
}

// W2: a node that takes over early, because it believes the other to be gone, sends `follows` with
// its beacon.
static bool sends_follows(const struct side *s, enum named named)
{
    return named == OTHER && !has_waited(s) && !is_broken(H_SAID);
}

// W2: a turn holder that reads `follows` ends its turn.
static void read_follows(struct side *s)
{
    if (holds_through(&s->turn) && !is_broken(H_HEARD)) {
        s->turn = no_turn;
    }
    s->previous = no_turn;
}

// P1, the ranking of beacons: one with a value wins, then one with a predecessor, then the higher
// value, and then the name. The name of A ranks higher.
static bool ranks_higher(const struct turn *mine, bool is_mine_a, enum value value,
                         enum named named)
{
    bool has_value = value > NULL_VALUE, alone = named == NOBODY;
    if (is_broken(A_ORDER)) {
        return true;
    }
    if ((mine->value > NULL_VALUE) != has_value) {
        return !has_value;
    }
    if (mine->alone != alone) {
        return alone;
    }
    if (mine->value != value) {
        return mine->value > value;
    }
    return is_mine_a || is_broken(A_ORDER_TOTAL);
}

// Y1 (a): this node sent its beacon at x, and reads the other's at t. It wins the collision if t <
// x + 2.25 gap and its own beacon ranks higher. (The rule has 2.125 gap, which leaves room for
// clock drift.) A beacon that names this node at t >= x + cycle - gap is no collision, but the next
// turn. An earlier one comes with `follows`, which ends this node's turn.
static bool has_won(const struct turn *mine, bool is_mine_a, enum value value, enum named named)
{
    unsigned next = settings.cycle - settings.gap + is_broken(A_NAMED_LATE);
    bool follows_me = named == OTHER && mine->age >= next && !is_broken(A_NAMED);
    return !is_over(mine->age, is_broken(A_WINDOW) ? 12 : 9) && !follows_me &&
           ranks_higher(mine, is_mine_a, value, named);
}

// Y1 (b): the other's beacon is the regular next one. That requires that t >= x + cycle - gap, that
// this node holds the turn, that the beacon names it, and that it was awake half a gap before that
// limit.
static bool is_next(const struct turn *mine, enum named named)
{
    unsigned gaps = is_broken(B_TIME) ? 2 : 1;
    return mine->age + gaps * settings.gap >= settings.cycle &&
           (mine->pending == 0 || is_broken(B_STANDS)) && (named == OTHER || is_broken(B_NAMED)) &&
           (mine->was_awake || is_broken(B_AWAKE) || is_broken(B_TIME));
}

static bool may_keep(const struct turn *mine, bool is_mine_a, enum value value, enum named named)
{
    return has_won(mine, is_mine_a, value, named) || is_next(mine, named);
}

// Y1: a pending node or a turn holder that reads the other's beacon yields at once, except in cases
// (a) and (b). A renewing node has two beacons, and goes on holding only if neither must yield.
static void give_way(struct side *s, bool is_a, enum value value, enum named named)
{
    bool keeps_turn = may_keep(&s->turn, is_a, value, named);
    bool keeps_previous = may_keep(&s->previous, is_a, value, named) || is_broken(Y_RENEWAL);
    if (!keeps_previous || !keeps_turn) {
        s->previous = no_turn;
    }
    if (!keeps_turn) {
        s->turn = no_turn;
    }
}

// Reads the other's beacon. A beacon without a value starts no wait, and makes no node yield.
static void read_beacon(struct side *s, bool is_a, enum value value, enum named named)
{
    s->has_ring = true;
    if (value == NULL_VALUE) {
        return;
    }
    s->since_learned = s->since_read = 0;
    give_way(s, is_a, value, named);
}

// A node accepts a `hist` if it has no ring, or has long learned of no turn. W1 then counts the
// wait for the head's turn from that `hist`.
static bool may_take_hist(const struct side *s)
{
    return s->life == AWAKE && (!s->has_ring || has_waited(s));
}

static void take_hist(struct side *s)
{
    s->has_ring = true;
    s->since_learned = is_broken(W_HIST) ? s->since_learned : 0;
}

// W1: a node that has started or connected has no ring until it learns of a turn.
static void connect_node(struct side *s)
{
    s->life = AWAKE;
    s->was_started = true;
    s->since_start = 0;
    s->has_ring = s->has_ring && is_broken(N_RING);
}

// --- Steps -----------------------------------------------------------------------------------

enum act {
    START,
    SEND,
    RECEIVE,
    RECEIVE_FOLLOWS,
    RECEIVE_HIST,
    YIELD,
    DIE,
    LOSE_LINK,
    FALL_ASLEEP,
    WAKE,
    READ,
    TICK
};

struct step {
    enum act act;
    unsigned who;
    enum value value;
    enum named named;
};

static unsigned grow(unsigned clock, unsigned limit)
{
    return clock < limit ? clock + 1 : clock;
}

// Y1 (b): a timer fires half a gap before the next beacon is due, and shows that the node is awake.
static void note_awake(struct turn *t)
{
    t->was_awake |=
        t->value != NO_BEACON && t->age == settings.cycle - settings.gap - settings.gap / 2;
}

static void age_turn(struct turn *t, bool is_awake)
{
    if (t->value == NO_BEACON) {
        return;
    }
    t->age++;
    t->pending = (uint8_t)(t->pending - (t->pending > 0));
    if (is_awake) {
        note_awake(t);
    }
    if (t->age == settings.cycle + is_broken(TAG_END)) {
        *t = no_turn;
    }
}

// Ages a node by one step. When a renewal is no longer pending, it replaces the previous turn.
static void tick_side(struct side *s)
{
    s->since_sent = (uint8_t)grow(s->since_sent, settings.gap);
    if (s->life != AWAY) {
        s->since_learned = (uint8_t)grow(s->since_learned, settings.cycle - settings.gap);
        s->since_read = (uint8_t)grow(s->since_read, (9 * settings.gap + 3) / 4);
    }
    if (s->life == AWAKE || s->life == ASLEEP) {
        s->since_start = (uint8_t)grow(s->since_start, settings.listen);
    }
    age_turn(&s->turn, s->life == AWAKE);
    age_turn(&s->previous, s->life == AWAKE);
    if (s->turn.pending == 0) {
        s->previous = no_turn;
    }
}

// Time may advance only while no beacon or `follows` in transit has reached the longest latency.
static bool may_pass(const struct state *s)
{
    for (unsigned i = 0; i < 2; i++) {
        bool is_under_way = s->of[i].sent_value != NO_BEACON || s->of[i].sent_follows;
        if (is_under_way && s->of[i].since_sent >= settings.latency) {
            return false;
        }
    }
    return true;
}

static void arrive(struct state *s, unsigned who)
{
    struct side *from = &s->of[1 - who], *to = &s->of[who];
    enum value value = from->sent_value;
    enum named named = from->sent_named;
    from->sent_value = NO_BEACON;
    from->sent_named = NOBODY;
    if (to->life == AWAKE) {
        read_beacon(to, who == 0, value, named);
    } else if (to->life == ASLEEP) {
        to->unread |= (uint16_t)(1U << kind_of(value, named));
    }
}

static void follows_arrives(struct state *s, unsigned who)
{
    struct side *to = &s->of[who];
    s->of[1 - who].sent_follows = false;
    if (to->life == AWAKE) {
        read_follows(to);
    } else if (to->life == ASLEEP) {
        to->unread_follows = true;
    }
}

static void read_waiting(struct side *s, bool is_a)
{
    for (enum value value = NULL_VALUE; value < VALUE_COUNT; value++) {
        for (enum named named = NOBODY; named < NAMED_COUNT; named++) {
            if (s->unread >> kind_of(value, named) & 1) {
                read_beacon(s, is_a, value, named);
            }
        }
    }
    if (s->unread_follows) {
        read_follows(s);
    }
    s->unread = 0;
    s->unread_follows = false;
}

// A node that wakes reads its queued messages before it does anything else.
static void wake(struct side *s, bool is_a)
{
    s->life = AWAKE;
    if (!is_broken(READ_FIRST)) {
        read_waiting(s, is_a);
    }
    note_awake(&s->turn);
    note_awake(&s->previous);
}

// Sends a beacon. A holder keeps its turn while the renewal is pending. A beacon without a value
// gives no turn, and ends the current one.
static void send_beacon(struct side *s, enum value value, enum named named)
{
    bool has_turn = value > NULL_VALUE || is_broken(NULL_TAG);
    bool alone = named == NOBODY && !is_broken(A_AS_SENT);
    unsigned pending = is_broken(PENDING_GAP) ? 0 : settings.gap;
    s->sent_follows = sends_follows(s, named);
    s->previous = has_turn && holds_through(&s->turn) && pending > 0 ? s->turn : no_turn;
    s->turn = no_turn;
    if (has_turn) {
        s->turn =
            (struct turn){.value = (uint8_t)value, .alone = alone, .pending = (uint8_t)pending};
    }
    s->since_sent = 0;
    s->sent_value = (uint8_t)value;
    s->sent_named = (uint8_t)named;
}

// The node's link goes down, or its process ends. Its beacons in transit still arrive.
static void leave(struct side *s, enum life life)
{
    s->life = (uint8_t)life;
    s->turn = s->previous = no_turn;
    s->since_start = 0;
    s->unread = 0;
    s->unread_follows = false;
    if (life == AWAY) {
        s->has_ring = false;
        s->since_learned = (uint8_t)(settings.cycle - settings.gap);
        s->since_read = (uint8_t)((9 * settings.gap + 3) / 4);
    }
}

static void do_step(struct state *s, const struct step *step)
{
    struct side *me = &s->of[step->who];
    bool is_a = step->who == 0;
    switch (step->act) {
    case START:
        connect_node(me);
        break;
    case SEND:
        send_beacon(me, step->value, step->named);
        break;
    case RECEIVE:
        arrive(s, step->who);
        break;
    case RECEIVE_FOLLOWS:
        follows_arrives(s, step->who);
        break;
    case RECEIVE_HIST:
        take_hist(me);
        break;
    case YIELD:
        me->turn = me->previous = no_turn;
        break;
    case DIE:
        leave(me, AWAY);
        break;
    case LOSE_LINK:
        leave(me, CUT);
        break;
    case FALL_ASLEEP:
        me->life = ASLEEP;
        break;
    case WAKE:
        wake(me, is_a);
        break;
    case READ:
        read_waiting(me, is_a);
        break;
    case TICK:
        tick_side(&s->of[0]);
        tick_side(&s->of[1]);
        break;
    }
}

// --- Which steps may be taken ----------------------------------------------------------------

// A turn holder may renew from one gap and one step before its turn ends. The step stands for the
// slack.
static bool may_send(const struct side *s)
{
    bool is_free = s->turn.value == NO_BEACON;
    bool renews = settings.renewals && holds_through(&s->turn) &&
                  s->turn.age + settings.gap + 1 >= settings.cycle;
    return s->life == AWAKE && s->sent_value == NO_BEACON && !s->sent_follows &&
           s->since_sent >= settings.gap && has_listened(s) && !is_pending(s) &&
           (is_free || renews);
}

static bool may_name(const struct side *s, enum named named)
{
    return named == OTHER ? s->has_ring && (has_waited(s) || may_hand_over(s))
                          : is_past_collision(s);
}

static bool may_act(const struct state *s, const struct step *step)
{
    const struct side *me = &s->of[step->who], *other = &s->of[1 - step->who];
    bool awake = me->life == AWAKE;
    switch (step->act) {
    case START:
        return me->life == CUT || (me->life == AWAY && (!me->was_started || settings.restarts));
    case SEND:
        return may_send(me) && may_name(me, step->named);
    case RECEIVE:
        return other->sent_value != NO_BEACON;
    case RECEIVE_FOLLOWS:
        return other->sent_follows;
    case RECEIVE_HIST:
        return settings.hists && may_take_hist(me);
    case YIELD:
        return settings.yields && awake && me->turn.value != NO_BEACON;
    case DIE:
        return settings.deaths && awake;
    case LOSE_LINK:
        return settings.links && awake;
    case FALL_ASLEEP:
        return settings.freezes && awake;
    case WAKE:
        return me->life == ASLEEP;
    case READ:
        return awake && (me->unread != 0 || me->unread_follows);
    case TICK:
        return step->who == 0 && may_pass(s);
    }
    return false;
}

// --- Packed states, and the set of reached states ------------------------------------------------

struct packed {
    uint64_t of[2];
};

// Packs a field into a word, or unpacks it.
struct packer {
    uint64_t word;
    unsigned at;
    bool unpacks;
};

static inline void pack_bits(struct packer *p, uint8_t *field, unsigned bits)
{
    if (p->unpacks) {
        *field = (uint8_t)(p->word >> p->at & ((1U << bits) - 1));
    } else {
        assert(*field < 1U << bits);
        p->word |= (uint64_t)*field << p->at;
    }
    p->at += bits;
}

static inline void pack_turn(struct packer *p, struct turn *t)
{
    pack_bits(p, &t->value, 2);
    pack_bits(p, &t->alone, 1);
    pack_bits(p, &t->age, 5);
    pack_bits(p, &t->was_awake, 1);
}

static inline void pack_side(struct packer *p, struct side *s)
{
    uint8_t few = (uint8_t)(s->unread & 0x1f), rest = (uint8_t)(s->unread >> 5);
    pack_bits(p, &s->life, 2);
    pack_bits(p, &s->was_started, 1);
    pack_bits(p, &s->since_start, 4);
    pack_bits(p, &s->has_ring, 1);
    pack_bits(p, &s->since_learned, 4);
    pack_bits(p, &s->since_read, 4);
    pack_bits(p, &s->since_sent, 3);
    pack_turn(p, &s->turn);
    pack_bits(p, &s->turn.pending, 4);
    pack_turn(p, &s->previous);
    pack_bits(p, &s->sent_value, 2);
    pack_bits(p, &s->sent_named, 2);
    pack_bits(p, &s->sent_follows, 1);
    pack_bits(p, &s->unread_follows, 1);
    pack_bits(p, &few, 5);
    pack_bits(p, &rest, 4);
    s->unread = (uint16_t)(few | rest << 5);
}

static struct packed pack(struct state *s)
{
    struct packed to;
    for (unsigned i = 0; i < 2; i++) {
        struct packer p = {0};
        pack_side(&p, &s->of[i]);
        to.of[i] = p.word;
    }
    return to;
}

static struct state unpack(const struct packed *from)
{
    struct state s = {0};
    for (unsigned i = 0; i < 2; i++) {
        struct packer p = {.word = from->of[i], .unpacks = true};
        pack_side(&p, &s.of[i]);
    }
    return s;
}

// The states in the order in which they were reached, each with the number of its parent. `table`
// is a hash table of their numbers + 1, and is at most three quarters full.
static struct {
    struct packed *states;
    uint32_t *parents;
    uint32_t *table;
    size_t count, most, slots;
} reached;

static size_t most_in(size_t slots)
{
    return slots / 4 * 3;
}

static size_t slot_of(const struct packed *s)
{
    uint64_t h = s->of[0] * 0x9e3779b97f4a7c15U ^ (s->of[1] + 0x7f4a7c15U) * 0xff51afd7ed558ccdU;
    h = (h ^ h >> 32) * 0xc4ceb9fe1a85ec53U;
    return (size_t)(h ^ h >> 29) & (reached.slots - 1);
}

static void *allocate(size_t count, size_t size)
{
    void *memory = calloc(count, size);
    if (memory == NULL) {
        fputs("pair: out of memory\n", stderr);
        exit(3);
    }
    return memory;
}

// Returns the state's slot in the table, or the free slot where it belongs.
static uint32_t *find_slot(const struct packed *s)
{
    size_t at = slot_of(s);
    while (reached.table[at] != 0 &&
           memcmp(&reached.states[reached.table[at] - 1], s, sizeof *s) != 0) {
        at = (at + 1) & (reached.slots - 1);
    }
    return &reached.table[at];
}

static void double_table(void)
{
    free(reached.table);
    reached.slots *= 2;
    reached.table = allocate(reached.slots, sizeof *reached.table);
    for (size_t i = 0; i < reached.count; i++) {
        *find_slot(&reached.states[i]) = (uint32_t)i + 1;
    }
}

// Returns the bytes that a table of that size needs, with the states that fill it.
static size_t memory_of(size_t slots)
{
    return slots * sizeof *reached.table +
           most_in(slots) * (sizeof *reached.states + sizeof *reached.parents);
}

// Reserves the memory for all states at once. Untouched pages cost nothing.
static void begin_search(void)
{
    size_t slots = 1 << 16;
    while (memory_of(2 * slots) <= (size_t)settings.memory << 20 && slots < (size_t)1 << 32) {
        slots *= 2;
    }
    reached.most = most_in(slots);
    reached.slots = 1 << 16;
    reached.states = allocate(reached.most, sizeof *reached.states);
    reached.parents = allocate(reached.most, sizeof *reached.parents);
    reached.table = allocate(reached.slots, sizeof *reached.table);
}

// Adds a state unless it is known. Returns false if the memory is full.
static bool add_state(struct state *s, size_t parent)
{
    struct packed packed = pack(s);
    uint32_t *slot = find_slot(&packed);
    if (*slot != 0) {
        return true;
    }
    if (reached.count == reached.most) {
        return false;
    }
    reached.states[reached.count] = packed;
    reached.parents[reached.count++] = (uint32_t)parent;
    *slot = (uint32_t)reached.count;
    if (reached.count > most_in(reached.slots)) {
        double_table();
    }
    return true;
}

// --- The search ------------------------------------------------------------------------------

// Receives a next state, the step that leads to it, and the caller's context. Returning false ends
// the iteration.
typedef bool visit_fn(struct state *, const struct step *, size_t);

// Visits each state that one step leads to.
static bool for_each_step(const struct state *s, visit_fn *visit, size_t context)
{
    for (enum act act = START; act <= TICK; act++) {
        for (unsigned who = 0; who < 2; who++) {
            unsigned choices = act == SEND ? VALUE_COUNT * NAMED_COUNT : 1;
            for (unsigned i = 0; i < choices; i++) {
                struct step step = {act, who, i / NAMED_COUNT, i % NAMED_COUNT};
                bool has_value = step.value >= (settings.nulls ? NULL_VALUE : LOW_VALUE) &&
                                 step.value < LOW_VALUE + settings.values;
                if ((act == SEND && !has_value) || !may_act(s, &step)) {
                    continue;
                }
                struct state next = *s;
                do_step(&next, &step);
                if (!visit(&next, &step, context)) {
                    return false;
                }
            }
        }
    }
    return true;
}

static bool visit_new(struct state *next, const struct step *step, size_t parent)
{
    (void)step;
    return add_state(next, parent);
}

enum verdict { NEVER_TWO, TWO_HOLDERS, NOT_FINISHED };

static enum verdict search(size_t *found)
{
    struct state first = {0};
    first.of[0].since_learned = first.of[1].since_learned =
        (uint8_t)(settings.cycle - settings.gap);
    first.of[0].since_read = first.of[1].since_read = (uint8_t)((9 * settings.gap + 3) / 4);
    first.of[0].since_sent = first.of[1].since_sent = (uint8_t)settings.gap;
    add_state(&first, 0);
    for (size_t i = 0; i < reached.count; i++) {
        struct state s = unpack(&reached.states[i]);
        *found = i;
        if (is_holding(&s.of[0]) && is_holding(&s.of[1])) {
            return TWO_HOLDERS;
        }
        if (!for_each_step(&s, visit_new, i)) {
            return NOT_FINISHED;
        }
    }
    return NEVER_TWO;
}

// --- Output --------------------------------------------------------------------------------------

static void print_side(const struct side *s, char name)
{
    static const char *const lives[] = {"away", "cut off", "free", "asleep"};
    printf("  %c ", name);
    if (is_holding(s)) {
        printf("tagged%s", is_pending(s) ? ", renews" : "");
    } else if (is_pending(s) && s->life == AWAKE) {
        printf("pending for %u", s->turn.pending);
    } else {
        printf("%s", lives[s->life]);
    }
}

static void print_step(const struct step *step, const struct state *next)
{
    static const char *const descriptions[] = {
        [START] = "comes",
        [SEND] = "speaks",
        [RECEIVE] = "hears the other's beacon",
        [RECEIVE_FOLLOWS] = "hears that the other takes its turn for over",
        [RECEIVE_HIST] = "hears by a hist that the other is the head",
        [YIELD] = "gives way to a third",
        [DIE] = "dies",
        [LOSE_LINK] = "loses its link",
        [FALL_ASLEEP] = "falls asleep",
        [WAKE] = "wakes",
        [READ] = "reads what has waited",
    };
    static const char *const named[] = {"nobody", "a third", "the other"};
    static const char *const values[] = {"", "null", "1", "2"};
    printf("%c %s", "AB"[step->who], descriptions[step->act]);
    if (step->act == SEND) {
        printf(": value %s, names %s", values[step->value], named[step->named]);
    }
    printf("  =>");
    print_side(&next->of[0], 'A');
    print_side(&next->of[1], 'B');
    puts("");
}

static unsigned now; // the time within the printed counterexample

static bool print_if_wanted(struct state *next, const struct step *step, size_t wanted)
{
    struct packed packed = pack(next);
    if (memcmp(&packed, &reached.states[wanted], sizeof packed) != 0) {
        return true;
    }
    if (step->act == TICK) {
        now++;
    } else {
        printf("%3u  ", now);
        print_step(step, next);
    }
    return false;
}

// Prints the shortest sequence of steps that leads to a state.
static void print_schedule(size_t to)
{
    if (to == 0) {
        return;
    }
    size_t from = reached.parents[to];
    print_schedule(from);
    struct state s = unpack(&reached.states[from]);
    for_each_step(&s, print_if_wanted, to);
}

// --- Options ---------------------------------------------------------------------------------

static bool read_number(const char *name, const char *text)
{
    for (size_t i = 0; i < sizeof numbers / sizeof *numbers; i++) {
        if (strcmp(name, numbers[i].name) == 0) {
            char *end;
            unsigned long number = strtoul(text, &end, 10);
            *numbers[i].number = (unsigned)number;
            return *end == '\0' && number >= numbers[i].least && number <= numbers[i].most;
        }
    }
    return false;
}

static bool read_part(const char *text)
{
    for (enum part part = NO_PART; part < PART_COUNT; part++) {
        if (strcmp(text, part_names[part]) == 0) {
            settings.broken = part;
            return true;
        }
    }
    return false;
}

static bool read_flag(const char *name)
{
    bool known = false;
    for (size_t i = 0; i < sizeof flags / sizeof *flags; i++) {
        if (strcmp(name, flags[i].name) == 0 || strcmp(name, "--all") == 0) {
            *flags[i].flag = 1;
            known = true;
        }
    }
    return known;
}

static bool read_options(char **option)
{
    while (*option != NULL) {
        if (read_flag(*option)) {
            option++;
            continue;
        }
        const char *name = *option++, *text = *option++;
        bool known = text != NULL &&
                     (strcmp(name, "--break") == 0 ? read_part(text) : read_number(name, text));
        if (!known) {
            return false;
        }
    }
    settings.listen = settings.listen != 0 ? settings.listen : (5 * settings.gap + 1) / 2;
    settings.latency = settings.latency != 0 ? settings.latency : settings.gap - 1;
    return settings.cycle >= 3 * settings.gap && settings.cycle - settings.gap <= 15 &&
           settings.latency <= settings.gap;
}

static void print_usage(void)
{
    fputs("usage: pair [OPTION [NUMBER]]... [--break PART]\nnumbers:", stderr);
    for (size_t i = 0; i < sizeof numbers / sizeof *numbers; i++) {
        fprintf(stderr, " %s", numbers[i].name);
    }
    fputs("\naccidents: --all", stderr);
    for (size_t i = 0; i < sizeof flags / sizeof *flags; i++) {
        fprintf(stderr, " %s", flags[i].name);
    }
    fputs("\nparts:", stderr);
    for (enum part part = NO_PART; part < PART_COUNT; part++) {
        fprintf(stderr, " %s", part_names[part]);
    }
    fputs("\n", stderr);
}

// The exit status is 0 if there are never two holders, 1 if a counterexample was printed, 2 if the
// memory is full, and 3 for invalid options or a failed allocation.
int main(int argc, char **argv)
{
    static const char *const words[] = {"never two tagged", "TWO TAGGED", "not finished"};
    size_t found = 0;
    (void)argc;
    if (!read_options(argv + 1)) {
        print_usage();
        return 3;
    }
    begin_search();
    enum verdict verdict = search(&found);
    if (verdict == TWO_HOLDERS) {
        print_schedule(found);
    }
    printf("%s: %zu states, %.1f s\n", words[verdict], reached.count,
           (double)clock() / CLOCKS_PER_SEC);
    return (int)verdict;
}
