// SPDX-License-Identifier: MIT
//
// Checks that two nodes that hear each other are never both tagged, in all states that the two, A
// and B, can reach in a world that does whatever the options allow. The world is all other nodes,
// the transport and chance. A third node can only make one of the two yield or send it
// information, and the world may do both at any time, so the pair stands for a group of any size.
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

// --- What a run chooses ----------------------------------------------------------------------

// Parts of rules that can be left out, to see that the check misses them. Each stands in the
// function of its rule. `run` lists the settings in which each omission matters.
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

// Times are in steps; an accident is what the world may do at any time.
static struct {
    unsigned gap, cycle;
    unsigned listen;  // 0: 2.5 gap, rounded up
    unsigned latency; // the longest; 0: a step below gap
    unsigned values;  // beacons have one of so many, drawn anew for each
    unsigned memory;  // in MB
    unsigned nulls;   // beacons without a value
    unsigned lies;    // a node holds that the other has gone, or cannot lead
    unsigned yields;  // a node gives way to a third one
    unsigned renewals;
    unsigned hists; // somebody tells a node that the other is the head
    unsigned deaths;
    unsigned restarts;
    unsigned links; // a node's link goes down, and up again
    unsigned freezes;
    enum part broken;
} chosen = {.gap = 2, .cycle = 6, .values = 2, .memory = 1000};

static const struct {
    const char *name;
    unsigned *number;
    unsigned least, most;
} numbers[] = {
    {"--gap", &chosen.gap, 2, 4},        {"--cycle", &chosen.cycle, 6, 19},
    {"--listen", &chosen.listen, 1, 15}, {"--latency", &chosen.latency, 1, 4},
    {"--values", &chosen.values, 1, 2},  {"--memory", &chosen.memory, 1, 60000},
};

static const struct {
    const char *name;
    unsigned *flag;
} flags[] = {
    {"--nulls", &chosen.nulls},       {"--lies", &chosen.lies},   {"--yields", &chosen.yields},
    {"--renewals", &chosen.renewals}, {"--hists", &chosen.hists}, {"--deaths", &chosen.deaths},
    {"--restarts", &chosen.restarts}, {"--links", &chosen.links}, {"--freezes", &chosen.freezes},
};

static bool is_broken(enum part part)
{
    return chosen.broken == part;
}

// --- A state ---------------------------------------------------------------------------------

enum life { AWAY, CUT, AWAKE, ASLEEP };
enum named { NOBODY, THIRD, OTHER, NAMED_COUNT }; // whom a beacon names before its sender
enum value { NO_BEACON, NULL_VALUE, LOW_VALUE, HIGH_VALUE, VALUE_COUNT };

// A turn of a node: the beacon that it has sent, for as long as it may be tagged by it.
struct turn {
    uint8_t value;     // NO_BEACON: no turn
    uint8_t alone;     // the beacon named nobody
    uint8_t age;       // since it was sent
    uint8_t pending;   // for so many steps more
    uint8_t was_awake; // at cycle - 1.5 gap
};

// One node, and what it has sent. Clocks stop where no rule looks at them any more.
struct side {
    uint8_t life; // AWAY: not started, or dead
    uint8_t was_started;
    uint8_t came;     // since it started or its link came up, until it has listened
    uint8_t has_ring; // and may name the other
    uint8_t heard;    // since it read of the other's turn, until cycle - gap
    uint8_t crossed;  // since it read the other's beacon, until 2.25 gap
    uint8_t spoke;    // since its last beacon, until gap
    struct turn turn;
    struct turn before; // in a renewal, the turn that still runs
    uint8_t sent_value; // the beacon that is under way, as old as `spoke`
    uint8_t sent_named;
    uint8_t sent_word;   // that it follows the other before its time, as old as that beacon
    uint8_t unread_word; // the same of the other, while this one sleeps
    uint16_t unread;     // a set of beacons that wait for a sleeper: bits 1 << kind
};

struct state {
    struct side of[2];
};

// Two beacons of a kind do the same to whoever reads both at one time.
static unsigned kind_of(unsigned value, unsigned named)
{
    return (value - NULL_VALUE) * NAMED_COUNT + named;
}

static bool is_tagged_by(const struct turn *t)
{
    bool can_lead = t->value > NULL_VALUE || (is_broken(NULL_TAG) && t->value == NULL_VALUE);
    return can_lead && t->pending == 0;
}

static bool is_tagged(const struct side *s)
{
    return s->life == AWAKE && (is_tagged_by(&s->turn) || is_tagged_by(&s->before));
}

static bool is_pending(const struct side *s)
{
    return s->turn.value != NO_BEACON && s->turn.pending > 0;
}

static const struct turn no_turn = {0};

// --- The rules -------------------------------------------------------------------------------

// A quarter is the least part of a gap that a rule speaks of.
static bool is_over(unsigned steps, unsigned quarters)
{
    return 4 * steps >= quarters * chosen.gap;
}

// D1. Who names the other as its head sends no beacon before that one's turn is over.
static bool has_waited(const struct side *s)
{
    return s->heard >= chosen.cycle - chosen.gap || is_broken(W_CYCLE);
}

// H. But if it holds that the other has gone or cannot lead: not within a gap.
static bool may_hand_over(const struct side *s)
{
    return chosen.lies && s->heard >= (is_broken(W_HEAD) ? chosen.gap / 2 : chosen.gap);
}

// W. Who does not name the other waits until their beacons cannot have crossed any more.
static bool is_uncrossed(const struct side *s)
{
    return is_over(s->crossed, is_broken(W_OTHERS) ? 4 : 9);
}

// W. Nor within 2.5 gap of coming.
static bool has_listened(const struct side *s)
{
    return s->came >= chosen.listen || is_broken(W_LISTEN);
}

// H. A node that follows the other before its time, since it holds that the other has gone, says so
// with its beacon.
static bool says_word(const struct side *s, enum named named)
{
    return named == OTHER && !has_waited(s) && !is_broken(H_SAID);
}

// H. Who is tagged and reads that its tag is over.
static void read_word(struct side *s)
{
    if (is_tagged_by(&s->turn) && !is_broken(H_HEARD)) {
        s->turn = no_turn;
    }
    s->before = no_turn;
}

// Y, the order of beacons: not alone before alone, then value, then name. A has the better name.
static bool is_better(const struct turn *mine, bool is_mine_a, enum value value, enum named named)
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

// Y (a). The two have crossed: t < x + 2.25 gap, and mine is the better one; but not if the other
// names me as its predecessor and t >= x + cycle - gap, for then it is the next turn. (One that
// comes before has said that it follows me, which has ended my tag already.)
static bool has_won(const struct turn *mine, bool is_mine_a, enum value value, enum named named)
{
    unsigned next = chosen.cycle - chosen.gap + is_broken(A_NAMED_LATE);
    bool follows_me = named == OTHER && mine->age >= next && !is_broken(A_NAMED);
    return !is_over(mine->age, is_broken(A_WINDOW) ? 12 : 9) && !follows_me &&
           is_better(mine, is_mine_a, value, named);
}

// Y (b). The next turn: t >= x + cycle - gap, that turn of mine stands, the beacon names me before
// itself, and I was awake at x + cycle - gap.
static bool is_next(const struct turn *mine, enum named named)
{
    unsigned gaps = is_broken(B_TIME) ? 2 : 1;
    return mine->age + gaps * chosen.gap >= chosen.cycle &&
           (mine->pending == 0 || is_broken(B_STANDS)) && (named == OTHER || is_broken(B_NAMED)) &&
           (mine->was_awake || is_broken(B_AWAKE) || is_broken(B_TIME));
}

static bool may_keep(const struct turn *mine, bool is_mine_a, enum value value, enum named named)
{
    return has_won(mine, is_mine_a, value, named) || is_next(mine, named);
}

// Y. Who is pending or tagged by a beacon and reads a beacon of another gives way at once, but for
// two cases. Who renews: by two, and keeps its tag only if it may by both.
static void give_way(struct side *s, bool is_a, enum value value, enum named named)
{
    bool keeps_turn = may_keep(&s->turn, is_a, value, named);
    bool keeps_tag = may_keep(&s->before, is_a, value, named) || is_broken(Y_RENEWAL);
    if (!keeps_tag || !keeps_turn) {
        s->before = no_turn;
    }
    if (!keeps_turn) {
        s->turn = no_turn;
    }
}

// A beacon is read. Without a value it binds nobody and makes nobody give way.
static void read_beacon(struct side *s, bool is_a, enum value value, enum named named)
{
    s->has_ring = true;
    if (value == NULL_VALUE) {
        return;
    }
    s->heard = s->crossed = 0;
    give_way(s, is_a, value, named);
}

// A hist says that the other is the head. It is taken by whoever has no ring, or has heard nothing
// for long; W counts a hist that was taken like a beacon.
static bool may_take_hist(const struct side *s)
{
    return s->life == AWAKE && (!s->has_ring || has_waited(s));
}

static void take_hist(struct side *s)
{
    s->has_ring = true;
    s->heard = is_broken(W_HIST) ? s->heard : 0;
}

// W1. A node that has come has no ring until it hears one.
static void come(struct side *s)
{
    s->life = AWAKE;
    s->was_started = true;
    s->came = 0;
    s->has_ring = s->has_ring && is_broken(N_RING);
}

// --- Steps -----------------------------------------------------------------------------------

enum act {
    START,
    SPEAK,
    HEAR,
    HEAR_WORD,
    HEAR_HIST,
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

// Y (b): the timer comes half a gap before the next turn may.
static void note_awake(struct turn *t)
{
    t->was_awake |= t->value != NO_BEACON && t->age == chosen.cycle - chosen.gap - chosen.gap / 2;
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
    if (t->age == chosen.cycle + is_broken(TAG_END)) {
        *t = no_turn;
    }
}

// A renewal that stands goes on with the tag of before.
static void tick_side(struct side *s)
{
    s->spoke = (uint8_t)grow(s->spoke, chosen.gap);
    if (s->life != AWAY) {
        s->heard = (uint8_t)grow(s->heard, chosen.cycle - chosen.gap);
        s->crossed = (uint8_t)grow(s->crossed, (9 * chosen.gap + 3) / 4);
    }
    if (s->life == AWAKE || s->life == ASLEEP) {
        s->came = (uint8_t)grow(s->came, chosen.listen);
    }
    age_turn(&s->turn, s->life == AWAKE);
    age_turn(&s->before, s->life == AWAKE);
    if (s->turn.pending == 0) {
        s->before = no_turn;
    }
}

// A beacon, and what is said with it, arrives before it is as old as a gap.
static bool may_pass(const struct state *s)
{
    for (unsigned i = 0; i < 2; i++) {
        bool is_under_way = s->of[i].sent_value != NO_BEACON || s->of[i].sent_word;
        if (is_under_way && s->of[i].spoke >= chosen.latency) {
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

static void word_arrives(struct state *s, unsigned who)
{
    struct side *to = &s->of[who];
    s->of[1 - who].sent_word = false;
    if (to->life == AWAKE) {
        read_word(to);
    } else if (to->life == ASLEEP) {
        to->unread_word = true;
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
    if (s->unread_word) {
        read_word(s);
    }
    s->unread = 0;
    s->unread_word = false;
}

// What waits is read before anything else is done.
static void wake(struct side *s, bool is_a)
{
    s->life = AWAKE;
    if (!is_broken(READ_FIRST)) {
        read_waiting(s, is_a);
    }
    note_awake(&s->turn);
    note_awake(&s->before);
}

// A tag goes on while the turn that renews it is pending. A node that has no value any more cannot
// lead.
static void speak(struct side *s, enum value value, enum named named)
{
    bool has_turn = value > NULL_VALUE || is_broken(NULL_TAG);
    bool alone = named == NOBODY && !is_broken(A_AS_SENT);
    unsigned pending = is_broken(PENDING_GAP) ? 0 : chosen.gap;
    s->sent_word = says_word(s, named);
    s->before = has_turn && is_tagged_by(&s->turn) && pending > 0 ? s->turn : no_turn;
    s->turn = no_turn;
    if (has_turn) {
        s->turn =
            (struct turn){.value = (uint8_t)value, .alone = alone, .pending = (uint8_t)pending};
    }
    s->spoke = 0;
    s->sent_value = (uint8_t)value;
    s->sent_named = (uint8_t)named;
}

// The link is down, or the process has ended. Beacons that are under way arrive all the same.
static void leave(struct side *s, enum life life)
{
    s->life = (uint8_t)life;
    s->turn = s->before = no_turn;
    s->came = 0;
    s->unread = 0;
    s->unread_word = false;
    if (life == AWAY) {
        s->has_ring = false;
        s->heard = (uint8_t)(chosen.cycle - chosen.gap);
        s->crossed = (uint8_t)((9 * chosen.gap + 3) / 4);
    }
}

static void do_step(struct state *s, const struct step *step)
{
    struct side *me = &s->of[step->who];
    bool is_a = step->who == 0;
    switch (step->act) {
    case START:
        come(me);
        break;
    case SPEAK:
        speak(me, step->value, step->named);
        break;
    case HEAR:
        arrive(s, step->who);
        break;
    case HEAR_WORD:
        word_arrives(s, step->who);
        break;
    case HEAR_HIST:
        take_hist(me);
        break;
    case YIELD:
        me->turn = me->before = no_turn;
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

// A tagged node speaks again one gap, and a step for its slack, before its turn is over.
static bool may_speak(const struct side *s)
{
    bool is_free = s->turn.value == NO_BEACON;
    bool renews =
        chosen.renewals && is_tagged_by(&s->turn) && s->turn.age + chosen.gap + 1 >= chosen.cycle;
    return s->life == AWAKE && s->sent_value == NO_BEACON && !s->sent_word &&
           s->spoke >= chosen.gap && has_listened(s) && !is_pending(s) && (is_free || renews);
}

static bool may_name(const struct side *s, enum named named)
{
    return named == OTHER ? s->has_ring && (has_waited(s) || may_hand_over(s)) : is_uncrossed(s);
}

static bool may_act(const struct state *s, const struct step *step)
{
    const struct side *me = &s->of[step->who], *other = &s->of[1 - step->who];
    bool awake = me->life == AWAKE;
    switch (step->act) {
    case START:
        return me->life == CUT || (me->life == AWAY && (!me->was_started || chosen.restarts));
    case SPEAK:
        return may_speak(me) && may_name(me, step->named);
    case HEAR:
        return other->sent_value != NO_BEACON;
    case HEAR_WORD:
        return other->sent_word;
    case HEAR_HIST:
        return chosen.hists && may_take_hist(me);
    case YIELD:
        return chosen.yields && awake && me->turn.value != NO_BEACON;
    case DIE:
        return chosen.deaths && awake;
    case LOSE_LINK:
        return chosen.links && awake;
    case FALL_ASLEEP:
        return chosen.freezes && awake;
    case WAKE:
        return me->life == ASLEEP;
    case READ:
        return awake && (me->unread != 0 || me->unread_word);
    case TICK:
        return step->who == 0 && may_pass(s);
    }
    return false;
}

// --- States packed, and the set of those that were reached ------------------------------------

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
    pack_bits(p, &s->came, 4);
    pack_bits(p, &s->has_ring, 1);
    pack_bits(p, &s->heard, 4);
    pack_bits(p, &s->crossed, 4);
    pack_bits(p, &s->spoke, 3);
    pack_turn(p, &s->turn);
    pack_bits(p, &s->turn.pending, 4);
    pack_turn(p, &s->before);
    pack_bits(p, &s->sent_value, 2);
    pack_bits(p, &s->sent_named, 2);
    pack_bits(p, &s->sent_word, 1);
    pack_bits(p, &s->unread_word, 1);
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

// States in the order in which they were reached, each with the number of the one before it; and a
// table of their numbers + 1, by hash, never more than three quarters full.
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

// A state's slot, or the free one where it belongs.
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

// Bytes that a table of so many slots takes, and the states that fill it.
static size_t memory_of(size_t slots)
{
    return slots * sizeof *reached.table +
           most_in(slots) * (sizeof *reached.states + sizeof *reached.parents);
}

// The memory is reserved at once; what is not used yet takes none.
static void begin_search(void)
{
    size_t slots = 1 << 16;
    while (memory_of(2 * slots) <= (size_t)chosen.memory << 20 && slots < (size_t)1 << 32) {
        slots *= 2;
    }
    reached.most = most_in(slots);
    reached.slots = 1 << 16;
    reached.states = allocate(reached.most, sizeof *reached.states);
    reached.parents = allocate(reached.most, sizeof *reached.parents);
    reached.table = allocate(reached.slots, sizeof *reached.table);
}

// False when the memory is full.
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

// What is done with a state, the step that leads to it, and a number; false ends it.
typedef bool visit_fn(struct state *, const struct step *, size_t);

// Visits each state that one step leads to.
static bool for_each_step(const struct state *s, visit_fn *visit, size_t context)
{
    for (enum act act = START; act <= TICK; act++) {
        for (unsigned who = 0; who < 2; who++) {
            unsigned choices = act == SPEAK ? VALUE_COUNT * NAMED_COUNT : 1;
            for (unsigned i = 0; i < choices; i++) {
                struct step step = {act, who, i / NAMED_COUNT, i % NAMED_COUNT};
                bool has_value = step.value >= (chosen.nulls ? NULL_VALUE : LOW_VALUE) &&
                                 step.value < LOW_VALUE + chosen.values;
                if ((act == SPEAK && !has_value) || !may_act(s, &step)) {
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

enum verdict { NEVER_TWO, TWO_TAGGED, NOT_FINISHED };

static enum verdict search(size_t *found)
{
    struct state first = {0};
    first.of[0].heard = first.of[1].heard = (uint8_t)(chosen.cycle - chosen.gap);
    first.of[0].crossed = first.of[1].crossed = (uint8_t)((9 * chosen.gap + 3) / 4);
    first.of[0].spoke = first.of[1].spoke = (uint8_t)chosen.gap;
    add_state(&first, 0);
    for (size_t i = 0; i < reached.count; i++) {
        struct state s = unpack(&reached.states[i]);
        *found = i;
        if (is_tagged(&s.of[0]) && is_tagged(&s.of[1])) {
            return TWO_TAGGED;
        }
        if (!for_each_step(&s, visit_new, i)) {
            return NOT_FINISHED;
        }
    }
    return NEVER_TWO;
}

// --- What is printed -------------------------------------------------------------------------

static void print_side(const struct side *s, char name)
{
    static const char *const lives[] = {"away", "cut off", "free", "asleep"};
    printf("  %c ", name);
    if (is_tagged(s)) {
        printf("tagged%s", is_pending(s) ? ", renews" : "");
    } else if (is_pending(s) && s->life == AWAKE) {
        printf("pending for %u", s->turn.pending);
    } else {
        printf("%s", lives[s->life]);
    }
}

static void print_step(const struct step *step, const struct state *next)
{
    static const char *const said[] = {
        [START] = "comes",
        [SPEAK] = "speaks",
        [HEAR] = "hears the other's beacon",
        [HEAR_WORD] = "hears that the other takes its turn for over",
        [HEAR_HIST] = "hears by a hist that the other is the head",
        [YIELD] = "gives way to a third",
        [DIE] = "dies",
        [LOSE_LINK] = "loses its link",
        [FALL_ASLEEP] = "falls asleep",
        [WAKE] = "wakes",
        [READ] = "reads what has waited",
    };
    static const char *const named[] = {"nobody", "a third", "the other"};
    static const char *const values[] = {"", "null", "1", "2"};
    printf("%c %s", "AB"[step->who], said[step->act]);
    if (step->act == SPEAK) {
        printf(": value %s, names %s", values[step->value], named[step->named]);
    }
    printf("  =>");
    print_side(&next->of[0], 'A');
    print_side(&next->of[1], 'B');
    puts("");
}

static unsigned now; // of the schedule that is printed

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

// The shortest way to a state.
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
            chosen.broken = part;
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
    chosen.listen = chosen.listen != 0 ? chosen.listen : (5 * chosen.gap + 1) / 2;
    chosen.latency = chosen.latency != 0 ? chosen.latency : chosen.gap - 1;
    return chosen.cycle >= 3 * chosen.gap && chosen.cycle - chosen.gap <= 15 &&
           chosen.latency <= chosen.gap;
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

// Status 0: never two tagged; 1: two are, by the schedule; 2: the memory is full; 3: misuse.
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
    if (verdict == TWO_TAGGED) {
        print_schedule(found);
    }
    printf("%s: %zu states, %.1f s\n", words[verdict], reached.count,
           (double)clock() / CLOCKS_PER_SEC);
    return (int)verdict;
}
