/* SPDX-License-Identifier: MIT */
/* The slot protocol (doc/protocol) of three nodes in discrete time, for spin: at most one node is
   tagged (I1), and tag and untag alternate (I5), whatever the latencies within their bound, and
   whenever nodes start or are killed. `run` checks it. The model has W1 (the waits for the head's
   turn and for listening), D1, D2, E1, Y1, F1 to F5 and J1.

   Assumptions:
   - Time advances in ticks, at one rate for all nodes, and delays are rounded to ticks. Events of
     a tick occur in any order, but the end of a hold and a successful renewal come first, which
     models the slack.
   - Each message takes 0 to LATENCY ticks to each receiver. Messages may be reordered, but are
     never lost or duplicated. A starting node may miss those in transit.
   - All nodes are ready and have equal values, so their numbers decide P1 and E1.
   - D1: a node outside the schedule sends at cycle + 2.5 gap, and the head one tick later.
   - D2: a node is alone if it has received nothing since its last beacon or its start.
   - E1: a miss is timed from the head's last message, even a beacon that follows its `hist`.
   - The rate limit on `hist` messages applies to the current head only.

   Left out: Python nodes, `vers`, presence and early failover (see pair.c), J2 to J6, forgetting
   nodes, parameter changes, clock drift, partitions and the time bounds I2 to I4.

   In a counterexample, `--` is a tick, and a history is three node numbers (3: none). Each received
   message has two verdicts: its effect on the head (F) and on the receiver's own turn (Y). */

#define N 3 /* of two nodes the one with the lower number has the better name */

/* --- What a run chooses: -DNAME=VALUE ------------------------------------------------------- */

#ifndef GAP
#define GAP 2 /* in ticks, even */
#endif
#ifndef CYCLE
#define CYCLE (3 * GAP)
#endif
#ifndef LATENCY
#define LATENCY (GAP - 1) /* the longest */
#endif
#ifndef RING
#define RING N /* the parameter `nodes`, 2 or 3 */
#endif
#ifndef STEADY
#define STEADY 0 /* nodes that stand on one ring at the beginning, */
#endif
#ifndef OUTSIDERS
#define OUTSIDERS 0 /* and so many that know it, and are known to it; the others are down */
#endif
#ifndef STARTS
#define STARTS 0 /* how many nodes may be started, at any time, */
#endif
#ifndef KILLS
#define KILLS 0 /* and killed */
#endif
#ifndef BEACONS
#define BEACONS FOREVER /* the run is over when as many have been sent */
#endif

#ifdef TOGETHER /* all STARTS nodes are started in the first tick */
#define ALL_STARTED (starts == 0)
#else
#define ALL_STARTED true
#endif

/* A rule broken on purpose, to see that it is missed: -DBROKEN=NAME. */
#define NO_PENDING 1       /* the tag comes without the pending gap */
#define NO_YIELD 2         /* Y: nobody gives way */
#define ALWAYS_NEXT 3      /* Y (b): the tag is kept however early the next turn comes */
#define KEPT_TAG 4         /* Y (b): a tag kept beside the next turn does not end by itself */
#define OWN_IS_BETTER 5    /* Y (a): everybody finds its own beacon the better one */
#define PLACE_0_EARLY 6    /* D1: place 0 speaks half a gap too early, and W is not there */
#define HISTS_UNHEEDED 7   /* D1: the same, and W is there, but does not count hists */
#define NO_QUIET_JOIN 8    /* W, J1: a newcomer may speak before it has listened */
#define NO_SLACK 9         /* a tag ends after all else in its tick */
#define UNTAG_UNSAID 10    /* the end of a tag is not reported */
#define UNTAG_UNDUE 11     /* an end is reported though the node was only pending */
#define RENEWAL_IS_TAG 12  /* D2: a renewal is reported as a tag */
#define NO_WAIT 13         /* W is not there; harmless, as D1 is */
#define EARLY_BUT_WAITS 14 /* D1: place 0 speaks half a gap too early; harmless, as W is there */
#ifndef BROKEN
#define BROKEN 0
#endif

/* --- Words ---------------------------------------------------------------------------------- */

#define NONE N /* no node; the end of a ring */
#define FOREVER 255
#define NEVER 255
#define UNDER_WAY 8 /* messages at once; asserted */
#define LISTEN_MIN (BROKEN == NO_QUIET_JOIN -> 0 : 5 * GAP / 2)
#define LISTEN_MAX (7 * GAP / 2)
#define SPEAKS_EARLY \
    (BROKEN == PLACE_0_EARLY || BROKEN == HISTS_UNHEEDED || BROKEN == EARLY_BUT_WAITS)
#define WILLING_WAIT (CYCLE - (SPEAKS_EARLY -> 3 * GAP / 2 : GAP))
#define PLACE_1 (CYCLE + 3 * GAP / 2)
#define LAST_RESORT (CYCLE + 5 * GAP / 2)
#define AGE_MAX (LAST_RESORT + CYCLE)
#define PERIOD 2                        /* of E1's choice among up to two outsiders */
#define FULL_FOR (RING < N -> RING : 0) /* E1: turns without an entry; no outsiders, no need */
#define MISSES_MAX 2                    /* E1 */
#define NEVER_HEARD 3                   /* in the place of misses */

mtype:phase = { DOWN, LISTENING, RUNNING };
mtype:hold = { FREE, PENDING, TAGGED, RENEWING };
mtype:message = { EMPTY, INIT, BEACON, HIST };
mtype:verdict = { IGNORE, OVERTAKEN, DEFEND, JOIN, OBEY, STANDS, FOLLOW, AGAIN, TAKES_LINE };
mtype:yield = { NOTHING, WON, NEXT, LOST, OLD_LOST };
mtype:event = { START, START_DEAF, KILL, LISTENED, TIMERS, HEAR, TICK };

typedef Ring {
    byte id[N] /* filled up with NONE */
}

typedef Node {
    mtype:phase phase;
    mtype:hold hold;
    Ring ring, before;        /* `before`: before the head spoke (F2) */
    byte entry, entry_before; /* E1: who entered last, */
    byte turns, turns_before; /* and how many turns ago; */
    bit seen, seen_before;    /* not assumed */
    byte expected;            /* E1 */
    byte fresh;               /* E1: a set, those first heard in this slot */
    byte misses[N];           /* E1: how often an expected node kept silent */
    byte age;                 /* since the head was heard; since the listening began */
    bit by_beacon;            /* so it was heard (F4, F2) */
    bit again;                /* its last turn was the one before (Y) */
    bit lone;                 /* it named nobody but itself (F2) */
    byte wait;                /* D1: this node speaks at this age */
    bit quiet;                /* D2: nothing heard since the last own beacon, or the start */
    byte others;              /* W: since a beacon was heard, or a hist taken, until cycle - gap */
    byte mine;                /* Y: while it is pending or tagged, since its own last beacon */
    bit sent_lone, old_lone;  /* Y: that one named nobody; nor did the one that is renewed */
    byte tag_left;
    byte answer_left; /* J1: until it sends a hist */
    byte hist_age     /* since the last hist about the head */
}

typedef Message {
    mtype:message type;
    byte from, to, age; /* to: a set, those that have not heard it yet */
    Ring history
}

Node n[N];
Message msg[UNDER_WAY]; /* the oldest first, then by sender; no holes */
Ring nobody;
byte starts, kills, beacons;

/* What the programs were told: the set of those that lead. Only I1 and I5 look at it. */
byte led;

/* The message that is being heard, and what comes of it. Without meaning between two steps, as all
   that is hidden. */
hidden mtype:message type;
hidden mtype:verdict verdict;
hidden mtype:yield yield;
hidden Ring h;
hidden byte sender, shared; /* shared: where my head stands in h */

hidden byte place, count, found, skipped, fades, was_on, stagger, c, j, k;
hidden byte sure;    /* E1: in the turn that ends it is known whom all expected */
hidden byte goes_on; /* the turn that begins comes after one of the same node's own */
hidden byte came;    /* to COMES_TO */
hidden Ring rest;

/* --- I1 and I5 ------------------------------------------------------------------------------ */

inline report_tag(i)
{
    printf("node %d: tag\n", i);
    assert(!(led >> i & 1)); /* I5 */
    led = led | 1 << i;
    assert(led == 1 << i) /* I1 */
}

inline report_renew(i)
{
    printf("node %d: renew\n", i);
    assert(led >> i & 1); /* I5 */
    if
    :: BROKEN == RENEWAL_IS_TAG -> report_tag(i)
    :: else
    fi
}

inline report_untag(i)
{
    printf("node %d: untag\n", i);
    assert(led >> i & 1); /* I5 */
    led = (BROKEN == UNTAG_UNSAID -> led : led & ~(1 << i))
}

/* --- Rings ---------------------------------------------------------------------------------- */

#define AT(ring_, at) ((at) < N -> ring_.id[(at) % N] : NONE)

inline find(ring_, id_, at) /* its place, or NONE; NONE itself is found at the end */
{
    at = 0;
    do
    :: at < N && ring_.id[at] != id_ -> at++
    :: else -> break
    od
}

inline copy(to_, from_)
{
    for (k : 0 .. N - 1) {
        to_.id[k] = from_.id[k]
    }
}

inline move_to_front(ring_, id_)
{
    find(ring_, NONE, count);
    find(ring_, id_, place);
    fades = place + 1 < count; /* F1: it was on the ring, but not last */
    if
    :: place == NONE -> place = count; count++
    :: else
    fi;
    k = place;
    do
    :: k > 0 -> ring_.id[k] = ring_.id[k - 1]; k--
    :: else -> break
    od;
    ring_.id[0] = id_;
    count = (count - fades < RING -> count - fades : RING);
    for (k : 0 .. N - 1) {
        ring_.id[k] = (k < count -> ring_.id[k] : NONE)
    }
}

/* --- Messages ------------------------------------------------------------------------------- */

inline move_message(to_, from_)
{
    msg[to_].type = msg[from_].type;
    msg[to_].from = msg[from_].from;
    msg[to_].to = msg[from_].to;
    msg[to_].age = msg[from_].age;
    copy(msg[to_].history, msg[from_].history)
}

inline send(i, type_, ring_)
{
    assert(msg[UNDER_WAY - 1].type == EMPTY);
    j = UNDER_WAY - 1;
    do
    :: j > 0 && (msg[j - 1].type == EMPTY || (msg[j - 1].age == 0 && msg[j - 1].from > i)) ->
        move_message(j, j - 1);
        j--
    :: else -> break
    od;
    msg[j].type = type_;
    msg[j].from = i;
    msg[j].to = ((1 << N) - 1) & ~(1 << i);
    msg[j].age = 0;
    copy(msg[j].history, ring_);
    printf("node %d sends %e: %d %d %d\n", i, msg[j].type, ring_.id[0], ring_.id[1], ring_.id[2])
}

inline remove(m)
{
    j = m;
    do
    :: j + 1 < UNDER_WAY && msg[j + 1].type != EMPTY -> move_message(j, j + 1); j++
    :: else -> break
    od;
    msg[j].type = EMPTY;
    msg[j].from = 0;
    msg[j].to = 0;
    msg[j].age = 0;
    copy(msg[j].history, nobody)
}

inline was_heard(m, i) /* or never will be */
{
    msg[m].to = msg[m].to & ~(1 << i);
    if
    :: msg[m].type != EMPTY && msg[m].to == 0 -> remove(m)
    :: else
    fi
}

/* --- Whose turn comes when ------------------------------------------------------------------ */

#define HEAD(i) n[i].ring.id[0]
#define PENDS(i) (n[i].hold == PENDING || n[i].hold == RENEWING)
#define HOLDS(i) (n[i].hold == TAGGED || n[i].hold == RENEWING)
#define IS_CANDIDATE(i, id_) \
    (place == NONE && !(n[i].fresh >> id_ & 1) && (id_ == i || n[i].misses[id_] < MISSES_MAX))

inline next_outsider(i, passed) /* found: how many were passed, if there were not enough */
{
    found = 0;
    for (k : 1 .. N) {
        c = (n[i].entry + k) % N;
        find(n[i].ring, c, place);
        if
        :: IS_CANDIDATE(i, c) && found == passed -> n[i].expected = c; break
        :: IS_CANDIDATE(i, c) && found < passed -> found++
        :: else
        fi
    }
}

inline expect(i) /* E1 */
{
    n[i].expected = NONE;
    find(n[i].ring, NONE, count);
    skipped = n[i].turns;
    if
    :: count == RING && skipped < FULL_FOR
    :: else ->
        skipped = (count == RING -> skipped - FULL_FOR : skipped);
        next_outsider(i, skipped);
        if
        :: n[i].expected == NONE && found > 0 ->
            skipped = skipped % found;
            next_outsider(i, skipped)
        :: else
        fi
    fi
}

inline plan(i) /* D1 */
{
    find(n[i].ring, NONE, count);
    find(n[i].ring, i, place);
    c = (place < count -> count - 1 - place : 0) + (n[i].expected != NONE); /* in the line */
    if
    :: place == 0 -> n[i].wait = LAST_RESORT + 1
    :: n[i].expected == i || (place > 0 && place != NONE && c == 0) -> n[i].wait = WILLING_WAIT
    :: n[i].expected != i && place > 0 && place != NONE && c > 0 ->
        assert(c == 1);
        n[i].wait = PLACE_1
    :: n[i].expected != i && place == NONE && count == 1 && !(n[i].fresh >> i & 1) ->
        assert(n[i].expected != NONE);
        n[i].wait = PLACE_1 /* behind a ring that may be about to end */
    :: else -> n[i].wait = LAST_RESORT + (count >= 2 -> CYCLE : 0)
    fi
}

#define IS_SILENCE(i) (4 * n[i].age >= 4 * CYCLE + GAP) /* E1: place 0 has let its time pass */

inline start_turn(i, is_next)
{
    c = n[i].expected;
    if
    :: is_next && sure && IS_SILENCE(i) && c != NONE && c != HEAD(i) &&
        n[i].misses[c] < MISSES_MAX -> n[i].misses[c]++
    :: else
    fi;
    if
    :: is_next && verdict == JOIN && type == HIST -> n[i].fresh = 1 << i /* E1 */
    :: is_next && (verdict != JOIN || type != HIST) -> n[i].fresh = 0
    :: else
    fi;
    n[i].age = 0;
    n[i].by_beacon = type == BEACON;
    n[i].again = goes_on && type == BEACON;
    n[i].lone = h.id[1] == NONE;
    n[i].hist_age = (type == HIST && verdict != JOIN -> 0 : 2 * GAP);
    n[i].answer_left = NEVER;
    expect(i);
    plan(i)
}

/* --- A turn is followed --------------------------------------------------------------------- */

inline note_entry(i, newest, on_ring) /* E1 */
{
    if
    :: on_ring ->
        n[i].turns++;
        n[i].turns = (n[i].turns == FULL_FOR + PERIOD -> FULL_FOR : n[i].turns)
    :: else ->
        n[i].entry = newest;
        n[i].seen = 1;
        n[i].turns = 0
    fi
}

inline follow(i, speaker)
{
    copy(n[i].before, n[i].ring);
    n[i].entry_before = n[i].entry;
    n[i].turns_before = n[i].turns;
    n[i].seen_before = n[i].seen;
    find(n[i].ring, speaker, place);
    note_entry(i, speaker, place != NONE);
    if
    :: verdict == AGAIN
    :: else -> move_to_front(n[i].ring, speaker)
    fi
}

inline forget_before_head(i)
{
    for (k : 0 .. N - 1) {
        n[i].before.id[k] = AT(n[i].ring, k + 1)
    }
}

inline take_ring(i) /* J1, F3 */
{
    copy(n[i].ring, h);
    n[i].entry = h.id[0];
    n[i].entry_before = h.id[0];
    n[i].turns = 0;
    n[i].turns_before = 0;
    n[i].seen = 0;
    n[i].seen_before = 0
}

inline fill_up(ring_) /* from the rest */
{
    find(ring_, NONE, count);
    for (j : 0 .. N - 1) {
        c = rest.id[j];
        find(ring_, c, place);
        if
        :: c != NONE && place == NONE && count < RING -> ring_.id[count] = c; count++
        :: else
        fi
    }
}

#define IS_F4(i) (h.id[0] == HEAD(i))
#define BEGINS_MINE(i) \
    ((h.id[1] == NONE || h.id[1] == n[i].ring.id[1]) && \
        (h.id[2] == NONE || h.id[2] == n[i].ring.id[2]))

inline replace_head(i) /* F2: the new one stands */
{
    find(n[i].before, h.id[0], place);
    was_on = place != NONE;
    n[i].entry = n[i].entry_before;
    n[i].turns = n[i].turns_before;
    n[i].seen = n[i].seen_before;
    copy(rest, n[i].ring);
    if
    :: h.id[0] == n[i].before.id[0] || h.id[1] == n[i].before.id[0] ->
        copy(n[i].ring, n[i].before);
        if
        :: IS_F4(i) && BEGINS_MINE(i) /* a renewal; the ring stays as it is */
        :: else -> move_to_front(n[i].ring, h.id[0])
        fi
    :: else ->
        copy(n[i].ring, h);
        fill_up(n[i].ring);
        forget_before_head(i)
    fi;
    note_entry(i, h.id[0], was_on)
}

/* --- Y: who gives way ------------------------------------------------------------------------ */

inline give_up(i) /* untag by hand-over, or detag */
{
    if
    :: HOLDS(i) || (PENDS(i) && BROKEN == UNTAG_UNDUE) -> report_untag(i)
    :: else
    fi;
    n[i].hold = FREE;
    n[i].mine = 0;
    n[i].sent_lone = 0;
    n[i].old_lone = 0;
    n[i].tag_left = 0
}

#define IS_LONE (h.id[1] == NONE)
#define IS_BETTER(i, sent_lone_) /* mine is */ \
    (BROKEN == OWN_IS_BETTER || (IS_LONE != sent_lone_ -> IS_LONE : i < h.id[0]))
/* (a) They have crossed: t < x + 2.25 gap, and of the two beacons mine is the better; but not if it
   names me and t >= x + cycle - gap: it is the next turn. */
#define HAS_WON(i, age_, sent_lone_) \
    (4 * (age_) < 9 * GAP && !(h.id[1] == i && (age_) >= CYCLE - GAP) && IS_BETTER(i, sent_lone_))
/* (b) The next turn: t >= x + cycle - gap, and it names me. */
#define IS_NEXT(i, age_) (h.id[1] == i && ((age_) >= CYCLE - GAP || BROKEN == ALWAYS_NEXT))
#define OLD_AGE(i) (CYCLE - n[i].tag_left) /* of the beacon that is renewed */
#define KEEPS_OLD(i) (HAS_WON(i, OLD_AGE(i), n[i].old_lone) || IS_NEXT(i, OLD_AGE(i)))

inline judge_hold(i)
{
    if
    :: n[i].hold == FREE || BROKEN == NO_YIELD -> yield = NOTHING
    :: n[i].hold != FREE && BROKEN != NO_YIELD && HAS_WON(i, n[i].mine, n[i].sent_lone) ->
        yield = (n[i].hold != RENEWING || KEEPS_OLD(i) -> WON : OLD_LOST)
    :: else -> yield = (n[i].hold == TAGGED && IS_NEXT(i, n[i].mine) -> NEXT : LOST)
    fi
}

inline give_way(i)
{
    if
    :: yield == LOST -> give_up(i)
    :: yield == OLD_LOST ->
        report_untag(i);
        n[i].hold = PENDING;
        n[i].old_lone = 0;
        n[i].tag_left = 0
    :: else
    fi
}

/* --- F1 to F3: who is the head ---------------------------------------------------------------- */

#define BETTER(i) (IS_LONE != n[i].lone -> n[i].lone : h.id[0] < HEAD(i))
/* F2. Heard < 2.25 gap after the head's beacon; where it names the head, before the next turn, which
   begins up to a gap earlier for a third node. */
#define NEXT_FROM(i) (HEAD(i) == i -> CYCLE - GAP : CYCLE - 2 * GAP)
#define HAS_CROSSED(i) \
    (n[i].by_beacon && 4 * n[i].age < 9 * GAP && !(h.id[1] == HEAD(i) && n[i].age >= NEXT_FROM(i)))
#define FOLLOWS_THE_SAME(i) (h.id[1] == n[i].ring.id[1] && !(h.id[1] == NONE && n[i].again))
#define OBEYS(i) (PENDS(i) && HEAD(i) == i && FOLLOWS_THE_SAME(i) && h.id[0] < i)
#define IS_SILENT(i) (n[i].age > LAST_RESORT)

inline judge_f4(i)
{
    assert(!n[i].by_beacon || n[i].age >= GAP); /* nothing is delivered twice */
    if
    :: BEGINS_MINE(i) && !n[i].by_beacon && n[i].age < GAP -> verdict = OVERTAKEN
    :: BEGINS_MINE(i) && (n[i].by_beacon || n[i].age >= GAP) -> verdict = AGAIN
    :: else -> verdict = FOLLOW
    fi
}

inline judge_beacon(i)
{
    if
    :: IS_F4(i) -> judge_f4(i)
    :: !IS_F4(i) && HAS_CROSSED(i) ->
        verdict = (BETTER(i) -> STANDS : (HEAD(i) == i -> DEFEND : IGNORE))
    :: else -> verdict = (shared < N || IS_LONE -> FOLLOW : TAKES_LINE)
    fi
}

inline judge_hist(i)
{
    verdict = (!IS_F4(i) && (IS_SILENT(i) || OBEYS(i)) -> OBEY : IGNORE)
}

/* --- Then what it does ------------------------------------------------------------------------ */

#define TAKES_HIST (verdict == JOIN || verdict == OBEY)
#define KEEPS_HEAD (verdict == IGNORE || verdict == OVERTAKEN || verdict == DEFEND)

inline follow_all(i) /* F3: those after my head have had turns */
{
    shared = (shared < N && shared > 0 -> shared : 1);
    do
    :: shared > 0 -> shared--; follow(i, h.id[shared])
    :: else -> break
    od
}

inline change_ring(i)
{
    copy(rest, n[i].ring);
    if
    :: TAKES_HIST -> take_ring(i); forget_before_head(i)
    :: verdict == TAKES_LINE -> take_ring(i); fill_up(n[i].ring); forget_before_head(i)
    :: verdict == STANDS -> replace_head(i)
    :: else -> follow_all(i)
    fi
}

inline carry_out(i)
{
    if
    :: verdict == OVERTAKEN -> n[i].age = 0; n[i].by_beacon = 1
    :: verdict == DEFEND && n[i].hist_age >= 2 * GAP ->
        n[i].hist_age = 0;
        send(i, HIST, n[i].ring)
    :: !KEEPS_HEAD ->
        sure = n[i].seen && !(verdict == FOLLOW && shared > 1 && shared < N);
        goes_on = h.id[0] == (verdict == STANDS -> n[i].before.id[0] : HEAD(i));
        change_ring(i);
        start_turn(i, verdict != STANDS)
    :: else
    fi
}

inline note_sender(i)
{
    n[i].quiet = 0;
    if
    :: type == INIT || n[i].misses[sender] == NEVER_HEARD ->
        n[i].fresh = (type == HIST -> n[i].fresh : n[i].fresh | 1 << sender)
    :: else
    fi;
    n[i].misses[sender] = (type == HIST -> n[i].misses[sender] : 0)
}

inline note_hist(i)
{
    if
    :: type == HIST && n[i].phase == RUNNING && h.id[0] == HEAD(i) -> n[i].hist_age = 0
    :: else
    fi;
    if
    :: type == HIST && h.id[0] == HEAD(i) && HEAD(i) != i ->
        n[i].answer_left = NEVER
    :: else
    fi
}

inline hear_init(i) /* J1: the newcomer is told of the ring */
{
    find(n[i].ring, i, place);
    if
    :: n[i].phase == RUNNING && place != NONE && n[i].answer_left == NEVER ->
        stagger = GAP - (GAP >> place);
        n[i].answer_left =
            (n[i].hist_age + stagger < GAP -> GAP - n[i].hist_age : stagger)
    :: else
    fi
}

/* Cases that cut across the verdicts, for -DCOMES_TO=NAME. */
#define MISSED (verdict == FOLLOW && type == BEACON && shared > 1 && shared < N)
#define LOST_AS_LONE (verdict == STANDS && n[node].lone && h.id[0] > HEAD(node))
#define STANDS_THOUGH_WORSE_NAME (yield == WON && h.id[0] < node)
#define NAMED_IN_WINDOW (yield == LOST && h.id[1] == node && 4 * n[node].mine < 9 * GAP)
#define LOST_AFTER_WINDOW (yield == LOST && HEAD(node) == node && 4 * n[node].mine >= 9 * GAP)
#define PENDING_LOST (yield == LOST && PENDS(node))
#define SILENT_TAKES_HIST (verdict == OBEY && IS_SILENT(node))
#define PENDING_OBEYS (verdict == OBEY && PENDS(node))
#define WORSE_IS_WAITED_FOR (verdict == IGNORE && type == BEACON)

inline hear(i, m)
{
    type = msg[m].type;
    sender = msg[m].from;
    copy(h, msg[m].history);
    was_heard(m, i);
    note_sender(i);
    note_hist(i);
    find(h, HEAD(i), shared);
    verdict = IGNORE;
    yield = NOTHING;
    if
    :: type == INIT -> hear_init(i)
    :: type != INIT && n[i].phase == LISTENING ->
        n[i].phase = RUNNING;
        verdict = JOIN
    :: type == BEACON && n[i].phase == RUNNING -> judge_beacon(i); judge_hold(i)
    :: type == HIST && n[i].phase == RUNNING -> judge_hist(i)
    fi;
    printf("node %d hears %e of %d: %d %d %d, %e, %e\n", i, type, sender, h.id[0], h.id[1],
        h.id[2], verdict, yield);
#ifdef REACH /* not a rule: the counterexample shows that the model comes this far */
    assert(verdict != REACH && yield != REACH);
#endif
#ifdef COMES_TO /* nor this */
    came = (COMES_TO -> 1 : 0);
    assert(came == 0);
#endif
    n[i].others = (type == BEACON || (TAKES_HIST && BROKEN != HISTS_UNHEEDED) -> 0 : n[i].others);
    give_way(i);
    if
    :: verdict == OBEY -> give_up(i)
    :: else
    fi;
    carry_out(i)
}

/* --- Timers --------------------------------------------------------------------------------- */

#define MUST_STAND(i) \
    (n[i].hold == PENDING && n[i].mine >= (BROKEN == NO_PENDING -> 0 : GAP))
#define MUST_ANSWER(i) (n[i].answer_left == 0)
#define HAS_WAITED(i) /* W */ \
    (n[i].others >= CYCLE - GAP || BROKEN == NO_WAIT || BROKEN == PLACE_0_EARLY)
#define MUST_SPEAK(i) (n[i].phase == RUNNING && n[i].age >= n[i].wait && HAS_WAITED(i))
#define MUST_END(i) (HOLDS(i) && n[i].tag_left == 0)
#define MUST(i) (MUST_STAND(i) || MUST_ANSWER(i) || MUST_SPEAK(i) || MUST_END(i))

inline speak(i)
{
    type = BEACON;
    verdict = FOLLOW;
    sure = n[i].seen;
    goes_on = HEAD(i) == i;
    follow(i, i);
    copy(h, n[i].ring);
    start_turn(i, true);
    n[i].wait = (n[i].quiet -> CYCLE - GAP : n[i].wait); /* D2 */
    n[i].quiet = 1;
    n[i].hold = (n[i].hold == TAGGED -> RENEWING : PENDING);
    n[i].mine = 0;
    n[i].old_lone = n[i].sent_lone && n[i].hold == RENEWING;
    n[i].sent_lone = h.id[1] == NONE;
    beacons = beacons + (BEACONS != FOREVER);
    send(i, BEACON, n[i].ring)
}

inline end_tag(i)
{
    if
    :: MUST_END(i) ->
        report_untag(i);
        n[i].hold = (n[i].hold == RENEWING -> PENDING : FREE);
        n[i].old_lone = 0;
        n[i].mine = (n[i].hold == FREE -> 0 : n[i].mine);
        n[i].sent_lone = n[i].sent_lone && n[i].hold != FREE
    :: else
    fi
}

inline timers(i) /* in the engine's order */
{
    end_tag(i);
    if
    :: MUST_STAND(i) ->
        n[i].hold = TAGGED;
        n[i].tag_left = CYCLE - n[i].mine;
        report_tag(i)
    :: else
    fi;
    if
    :: MUST_ANSWER(i) ->
        send(i, HIST, n[i].ring);
        n[i].hist_age = 0;
        n[i].answer_left = NEVER
    :: else
    fi;
    if
    :: MUST_SPEAK(i) -> speak(i)
    :: else
    fi
}

/* --- Time ----------------------------------------------------------------------------------- */

inline grow(clock, limit)
{
    clock = (clock < limit -> clock + 1 : clock)
}

inline tick_tag(i)
{
    n[i].tag_left =
        n[i].tag_left - (HOLDS(i) && !(BROKEN == KEPT_TAG && HEAD(i) != i));
    if
    :: n[i].hold == RENEWING && n[i].mine == GAP ->
        n[i].hold = TAGGED;
        n[i].old_lone = 0;
        n[i].tag_left = CYCLE - GAP;
        report_renew(i)
    :: else
    fi;
    if
    :: BROKEN != NO_SLACK -> end_tag(i)
    :: else
    fi
}

inline tick_node(i)
{
    grow(n[i].age, AGE_MAX);
    grow(n[i].hist_age, 2 * GAP);
    grow(n[i].others, CYCLE - GAP);
    n[i].mine = n[i].mine + (n[i].hold != FREE && n[i].mine < CYCLE);
    n[i].answer_left = (n[i].answer_left != NEVER -> n[i].answer_left - 1 : NEVER);
    /* That is what the slack is for: the end of a tag, and the renewal two slacks before it, come
       before all else in their tick. */
    tick_tag(i)
}

inline tick()
{
    printf("--\n");
    for (c : 0 .. N - 1) {
        if
        :: n[c].phase != DOWN -> tick_node(c)
        :: else
        fi
    }
    c = UNDER_WAY;
    do
    :: c > 0 ->
        c--;
        if
        :: msg[c].type != EMPTY && msg[c].age == LATENCY -> remove(c) /* to nodes that are down */
        :: msg[c].type != EMPTY && msg[c].age < LATENCY -> msg[c].age++
        :: else
        fi
    :: else -> break
    od
}

/* --- Coming and going ----------------------------------------------------------------------- */

inline forget_all(i)
{
    n[i].phase = DOWN;
    n[i].hold = FREE;
    copy(n[i].ring, nobody);
    copy(n[i].before, nobody);
    n[i].entry = 0;
    n[i].entry_before = 0;
    n[i].turns = 0;
    n[i].turns_before = 0;
    n[i].seen = 0;
    n[i].seen_before = 0;
    n[i].expected = NONE;
    n[i].fresh = 0;
    n[i].age = 0;
    n[i].by_beacon = 0;
    n[i].again = 0;
    n[i].lone = 0;
    n[i].wait = 0;
    n[i].quiet = 0;
    n[i].tag_left = 0;
    n[i].others = CYCLE - GAP;
    n[i].mine = 0;
    n[i].sent_lone = 0;
    n[i].old_lone = 0;
    n[i].answer_left = NEVER;
    n[i].hist_age = 2 * GAP;
    for (k : 0 .. N - 1) {
        n[i].misses[k] = NEVER_HEARD
    }
}

inline start(i)
{
    printf("node %d starts\n", i);
    starts--;
    n[i].phase = LISTENING;
    n[i].quiet = 1;
    send(i, INIT, nobody)
}

inline be_deaf(i) /* to what is under way already */
{
    c = UNDER_WAY;
    do
    :: c > 0 -> c--; was_heard(c, i)
    :: else -> break
    od
}

inline kill(i)
{
    printf("node %d is killed\n", i);
    kills--;
    led = led & ~(1 << i);
    forget_all(i)
}

/* With a ring that all have in mind; node 0, its last, is about to speak. */
inline be_steady(i)
{
    n[i].phase = RUNNING;
    for (k : 0 .. N - 1) {
        n[i].ring.id[k] = (k < STEADY -> (k + 1) % STEADY : NONE);
        n[i].misses[k] = (k < STEADY + OUTSIDERS -> 0 : NEVER_HEARD)
    }
    n[i].entry = N - 1;
    n[i].seen = 1;
    n[i].age = AGE_MAX;
    n[i].lone = STEADY == 1;
    n[i].wait = (i == 0 -> 0 : NEVER)
}

inline begin()
{
    for (k : 0 .. N - 1) {
        nobody.id[k] = NONE
    }
    for (c : 0 .. UNDER_WAY - 1) {
        msg[c].type = EMPTY;
        copy(msg[c].history, nobody)
    }
    for (c : 0 .. N - 1) {
        forget_all(c);
        if
        :: c < STEADY + OUTSIDERS -> be_steady(c)
        :: else
        fi
    }
    starts = STARTS;
    kills = KILLS;
    beacons = 0;
    led = 0
}

/* --- The world: one event after the other, in any order that time allows --------------------- */

#define IS_UP(i) (n[i].phase != DOWN)
#define UP (IS_UP(0) | IS_UP(1) << 1 | IS_UP(2) << 2)
#define WAITS(i) (MUST(i) || (n[i].phase == LISTENING && n[i].age >= LISTEN_MAX))
#define LATE(m) (msg[m].age == LATENCY && (msg[m].to & UP) != 0)
#define TIME_MAY_PASS \
    (ALL_STARTED && !WAITS(0) && !WAITS(1) && !WAITS(2) && !LATE(0) && \
        !LATE(1) && !LATE(2) && !LATE(3) && !LATE(4) && !LATE(5) && !LATE(6) && !LATE(7))

#define EVENT(event_, i, m) -> d_step { event = event_; node = i; which = m }
#define OF_NODE(i) \
    :: !IS_UP(i) && starts > 0 EVENT(START, i, 0) \
    :: !IS_UP(i) && starts > 0 EVENT(START_DEAF, i, 0) \
    :: IS_UP(i) && kills > 0 EVENT(KILL, i, 0) \
    :: n[i].phase == LISTENING && n[i].age >= LISTEN_MIN EVENT(LISTENED, i, 0) \
    :: MUST(i) EVENT(TIMERS, i, 0)
#define ARRIVAL(i, m) :: (msg[m].to >> i & 1) && IS_UP(i) EVENT(HEAR, i, m)
#define OF_MESSAGE(m) ARRIVAL(0, m) ARRIVAL(1, m) ARRIVAL(2, m)

active proctype world()
{
    mtype:event event = TICK;
    byte node, which;

    d_step { begin() }
    do
    :: atomic {
        if
        OF_NODE(0) OF_NODE(1) OF_NODE(2)
        OF_MESSAGE(0) OF_MESSAGE(1) OF_MESSAGE(2) OF_MESSAGE(3)
        OF_MESSAGE(4) OF_MESSAGE(5) OF_MESSAGE(6) OF_MESSAGE(7)
        :: TIME_MAY_PASS && beacons < BEACONS EVENT(TICK, 0, 0)
        :: TIME_MAY_PASS && beacons >= BEACONS -> d_step { begin() }; break /* one end for all */
        fi;
        d_step {
            if
            :: event == START -> start(node)
            :: event == START_DEAF -> be_deaf(node); start(node)
            :: event == KILL -> kill(node)
            :: event == LISTENED -> n[node].phase = RUNNING; speak(node)
            :: event == TIMERS -> timers(node)
            :: event == HEAR -> hear(node, which)
            :: event == TICK -> tick()
            fi;
            event = TICK;
            node = 0;
            which = 0
        }
    }
    od
}
