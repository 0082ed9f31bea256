/* SPDX-License-Identifier: MIT */
/* A strict group (doc/protocol/strict.md) of three members in discrete time, for spin. A term has one leader
   (RA1). A leader has all that was committed in earlier terms (RA3). No two are tagged at one time
   (RA8). That holds whatever is lost or late, and whenever members are killed. `run strict`
   checks it.

   Assumptions:
   - Time advances in ticks, at one rate for all members. The lease and leader stickiness (Q3) both
     last T, the election timeout. A lease expires first in its tick, which models the margin of
     T/10 for clock drift. A crashed member's lease counts until it expires.
   - Messages are not stored. A leader's message may arrive at any later time, repeatedly or never;
     so may a vote request while its sender campaigns. A member may enter any term that has begun.
   - A heartbeat arrives at once, since a delay would only shorten the lease. Its response has any
     delay.
   - A step and its transaction are atomic, since a crash between them equals a lost message. With
     SLOW, entries become durable later, because a leader replicates them before it stores them.
   - The first vote from another member elects a candidate at once. A delayed vote equals a leader
     that stays silent for a while.
   - Each leader writes one entry, and an entry implies all earlier ones (RA2 is assumed).

   Left out: pre-vote (Q2), which only restricts a member, and what the simulator covers: reads,
   calls, membership changes, snapshots (Q6, Q7, part of Q8, Q10), differing timeouts, lost data,
   stalled disks (Q11 to Q15) and liveness (RA12).

   Each line of a counterexample gives an event, the member, the other member or the term, and the
   last entry received. */

#define N 3 /* members, all of which vote: a majority is any two */

/* --- What a run chooses: -DNAME=VALUE ------------------------------------------------------- */

#ifndef T
#define T 2 /* in ticks; 0: nobody is loyal and nobody is tagged, so that only logs count */
#endif
#ifndef TERMS
#define TERMS 3 /* 3 to 5; in the first, member 0 has just been elected */
#endif
#ifndef PARTS
#define PARTS 0 /* 1: a message may have the first entries of a log only */
#endif
#ifndef SLOW
#define SLOW 0 /* 1: entries are durable some time after they came */
#endif

/* A rule broken on purpose, to see that it is missed: -DBROKEN=NAME. */
#define VOTE_FORGOTTEN 1    /* Q1: a vote is told before it is durable */
#define TERM_FORGOTTEN 2    /* Q1: a term is */
#define ENTRIES_FORGOTTEN 3 /* Q1: entries are acknowledged before they are durable */
#define TWO_VOTES 4         /* Q1: a member votes for everybody who asks */
#define LOGS_UNHEEDED 5     /* a member votes for another that has less of the log */
#define DISLOYAL 6          /* Q3: a member that hears the leader votes for others */
#define STANDS_EARLY 7      /* Q3: it stands after T/2 when it hears of a later term */
#define STARTS_DISLOYAL 8   /* Q4: a member votes as soon as it has started */
#define LEASE_WHEN_HEARD 9  /* Q5: a lease begins when the answer comes */
#define TAG_KEPT 10         /* Q5: a leader that hears of a later term stays tagged */
#define EARLIER_COUNTED 11  /* Q8: entries of earlier terms are counted */
#define OLD_APPENDS 12      /* Q8: an old append takes back the entries after its own */
#define TAGGED_ON 13        /* Q9: a leader that has asked another to follow stays tagged */
#define LEADS_ON 14         /* Q9: it is tagged again when nobody has followed */
#ifndef BROKEN
#define BROKEN 0
#endif

/* --- Words ---------------------------------------------------------------------------------- */

#define NONE N /* no member */

mtype:office = { FOLLOWS, STANDS, STANDS_AS_ASKED, LEADS, HANDS_OVER };
mtype:event = { TICK, STAND, STAND_NOW, VOTE, LEARN, HEAR, STORE, RESTART, TAG, HAND_OVER, GIVE_UP };

/* Each leader writes one entry, its first. So a log is the set of its entries' terms, and of two logs
   the greater number is the one whose last entry has the later term. */
#define ENTRY(term_) (1 << (term_))
#define UP_TO(term_) ((2 << (term_)) - 1)
#define SPAN(log_) \
    ((log_) | (log_) >> 1 | (log_) >> 2 | (log_) >> 3 | (log_) >> 4 | (log_) >> 5)
#define BEGINS_WITH(log_, part_) (((log_) & SPAN(part_)) == (part_))
#define COMMON(a, b) ((a) & ((((a) ^ (b)) & -((a) ^ (b))) - 1)) /* where both begin alike */

typedef Member {
    mtype:office office;
    unsigned term : 3;
    bit has_voted; /* in this term */
    unsigned log : 7;
    unsigned disk : 7;   /* the part of it that is durable */
    unsigned loyal : 3;  /* ticks left */
    unsigned answer : 3; /* ticks left of the lease that an answer brings, which is under way */
    unsigned until : 3   /* ticks left of its tag; a killed member's runs on */
}

/* A term's leader, and what it has sent: that may be heard at any time. */
typedef Term {
    unsigned leader : 2;
    unsigned log : 7;
    unsigned acks : 3; /* a set: the members on whose disks all of it is */
    unsigned done : 7; /* the part that is committed */
    unsigned asked : 2 /* to follow (Q9) */
}

Member n[N];
Term terms[TERMS + 1];

hidden byte c, k, part;
hidden byte came; /* to COMES_TO */

#define TERM(i) terms[n[i].term]
#define IS_LEADER(i) (n[i].office == LEADS || n[i].office == HANDS_OVER)
#define IS_CANDIDATE(i) (n[i].office == STANDS || n[i].office == STANDS_AS_ASKED)

/* --- Entries -------------------------------------------------------------------------------- */

inline commit(in_, part_)
{
    terms[in_].done = part_;
    for (k : in_ + 1 .. TERMS) {
        assert(terms[k].leader == NONE || BEGINS_WITH(terms[k].log, part_)) /* RA3 */
    }
}

#define IS_MAJORITY(set_) (((set_) & ((set_) - 1)) != 0)

/* The log becomes durable, and the leader hears so. */
inline store(i)
{
    n[i].disk = (BROKEN == ENTRIES_FORGOTTEN -> n[i].disk : n[i].log);
    if
    :: n[i].log & ENTRY(n[i].term) -> TERM(i).acks = TERM(i).acks | 1 << i
    :: else
    fi;
    if
    :: IS_MAJORITY(TERM(i).acks) && TERM(i).done == 0 -> commit(n[i].term, TERM(i).log)
    :: BROKEN == EARLIER_COUNTED && TERM(i).leader != NONE && TERM(i).leader != i &&
        COMMON(n[i].disk, TERM(i).log) > TERM(i).done ->
        commit(n[i].term, COMMON(n[i].disk, TERM(i).log))
    :: else
    fi
}

inline change_log(i, to)
{
    n[i].log = to;
    if
    :: !SLOW -> store(i)
    :: else
    fi
}

/* --- Elections ------------------------------------------------------------------------------ */

#define IS_BEHIND(i) \
    (n[i].term < n[0].term || n[i].term < n[1].term || n[i].term < n[2].term)

inline follow(i)
{
    n[i].office = FOLLOWS;
    n[i].answer = 0
}

inline enter(i, in_) /* a later term */
{
    n[i].until = (IS_LEADER(i) && BROKEN != TAG_KEPT -> 0 : n[i].until);
    n[i].term = in_;
    n[i].has_voted = 0;
    follow(i)
}

/* A leader without a lease may have stepped down. */
#define STANDS_ANYHOW(i) \
    (BROKEN == STANDS_EARLY && TERM(i).leader == NONE && 2 * n[i].loyal <= T)
#define MAY_STAND(i) \
    (n[i].term < TERMS && \
        (IS_LEADER(i) -> n[i].until == 0 : n[i].loyal == 0 || STANDS_ANYHOW(i)))
#define MAY_STAND_NOW(i) (n[i].term < TERMS && n[i].office == FOLLOWS && TERM(i).asked == i)

inline stand(i, how)
{
    enter(i, n[i].term + 1);
    n[i].has_voted = 1;
    n[i].office = how
}

#define IS_LOYAL(i) ((n[i].loyal > 0 && BROKEN != DISLOYAL) || IS_LEADER(i))
#define HAS_VOTE(i, in_) \
    (n[i].term < in_ || (n[i].term == in_ && \
        (!n[i].has_voted || (BROKEN == TWO_VOTES && n[i].office == FOLLOWS))))
#define MAY_VOTE(i, j) \
    (IS_CANDIDATE(j) && HAS_VOTE(i, n[j].term) && \
        (n[j].office == STANDS_AS_ASKED || !IS_LOYAL(i)) && \
        (n[j].log >= n[i].log || BROKEN == LOGS_UNHEEDED))

inline lead(i)
{
    assert(TERM(i).leader == NONE); /* RA1 */
    for (k : 1 .. n[i].term - 1) {
        assert(BEGINS_WITH(n[i].log, terms[k].done)) /* RA3 */
    }
    n[i].office = LEADS;
    TERM(i).leader = i;
    TERM(i).log = n[i].log | ENTRY(n[i].term);
    change_log(i, TERM(i).log)
}

inline give_vote(i, j) /* with its own, j has a majority */
{
    if
    :: n[i].term < n[j].term -> enter(i, n[j].term)
    :: else
    fi;
    n[i].has_voted = 1;
    lead(j)
}

/* --- Rounds, and tags ----------------------------------------------------------------------- */

#define MAY_HEAR(i, in_) \
    (terms[in_].leader != NONE && terms[in_].leader != i && n[i].term <= in_)

/* A beat, and the entries up to that of the term `last`; 0: the beat alone. */
inline hear(i, in_, last)
{
    if
    :: n[i].term < in_ -> enter(i, in_)
    :: else -> follow(i)
    fi;
    n[i].loyal = T;
    part = terms[in_].log & UP_TO(last);
    if
    :: last > 0 && (!BEGINS_WITH(n[i].log, part) || BROKEN == OLD_APPENDS) -> change_log(i, part)
    :: else
    fi;
    c = terms[in_].leader;
    if
    :: IS_LEADER(c) && n[c].term == in_ && n[c].until < T -> n[c].answer = T
    :: else
    fi
}

#define MAY_TAG(i) \
    (n[i].answer > 0 && TERM(i).done != 0 && (n[i].office == LEADS || BROKEN == TAGGED_ON))

inline tag(i)
{
    n[i].until = (BROKEN == LEASE_WHEN_HEARD -> T : n[i].answer);
    n[i].answer = 0;
    assert(n[(i + 1) % N].until == 0 && n[(i + 2) % N].until == 0) /* RA8 */
}

inline hand_over(i, j)
{
    n[i].office = HANDS_OVER;
    n[i].until = (BROKEN == TAGGED_ON -> n[i].until : 0);
    TERM(i).asked = j
}

/* --- Time, and death ------------------------------------------------------------------------ */

inline restart(i)
{
    follow(i);
    n[i].log = n[i].disk;
    n[i].loyal = (BROKEN == STARTS_DISLOYAL -> 0 : T);
    n[i].has_voted = (BROKEN == VOTE_FORGOTTEN -> 0 : n[i].has_voted);
    n[i].term = n[i].term - (BROKEN == TERM_FORGOTTEN && n[i].term > 1)
}

inline tick()
{
    for (c : 0 .. N - 1) {
        n[c].loyal = n[c].loyal - (n[c].loyal > 0);
        n[c].until = n[c].until - (n[c].until > 0);
        n[c].answer = n[c].answer - (n[c].answer > 0)
    }
}

/* Nobody hears anything of a term that all have left. So states that differ in it are one. */
inline forget_terms()
{
    for (k : 1 .. TERMS) {
        if
        :: n[0].term > k && n[1].term > k && n[2].term > k ->
            terms[k].leader = NONE;
            terms[k].asked = NONE;
            terms[k].log = 0;
            terms[k].acks = 0
        :: else
        fi
    }
}

inline begin()
{
    for (c : 0 .. TERMS) {
        terms[c].leader = NONE;
        terms[c].asked = NONE
    }
    for (c : 0 .. N - 1) {
        n[c].term = 1;
        n[c].has_voted = 1;
        follow(c)
    }
    lead(0)
}

/* Cases that have to occur, for -DCOMES_TO=NAME. */
#define TAGGED_AT_LAST (event == TAG && n[who].term == TERMS)
#define ELECTED_AS_ASKED (event == VOTE && n[which].office == STANDS_AS_ASKED && n[who].loyal > 0)
#define ASKED_LATE (event == STAND_NOW && !IS_LEADER(TERM(who).leader))
#define HEARD_LATE (event == HEAR && !IS_LEADER(terms[which].leader))
#define KILLED_WHILE_TAGGED (event == RESTART && IS_LEADER(who) && n[who].until > 0)
#define ENTRY_TAKEN_BACK \
    (event == HEAR && last > 0 && !BEGINS_WITH(terms[which].log, n[who].log) && \
        !BEGINS_WITH(n[who].log, terms[which].log & UP_TO(last)))

/* --- The world: one event after the other, in any order ------------------------------------- */

#define EVENT(event_, i, j) -> d_step { event = event_; who = i; which = j }
#define OF_PAIR(i, j) \
    :: MAY_VOTE(i, j) EVENT(VOTE, i, j) \
    :: T > 0 && n[i].office == LEADS EVENT(HAND_OVER, i, j)
#define OF_MEMBER(i) \
    :: MAY_STAND(i) EVENT(STAND, i, 0) \
    :: MAY_STAND_NOW(i) EVENT(STAND_NOW, i, 0) \
    :: IS_BEHIND(i) EVENT(LEARN, i, 0) \
    :: n[i].disk != n[i].log EVENT(STORE, i, 0) \
    :: MAY_TAG(i) EVENT(TAG, i, 0) \
    :: BROKEN == LEADS_ON && n[i].office == HANDS_OVER EVENT(GIVE_UP, i, 0) \
    :: true EVENT(RESTART, i, 0) \
    OF_PAIR(i, (i + 1) % N) OF_PAIR(i, (i + 2) % N)
#define OF_TERM(in_) \
    :: MAY_HEAR(0, in_) EVENT(HEAR, 0, in_) \
    :: MAY_HEAR(1, in_) EVENT(HEAR, 1, in_) \
    :: MAY_HEAR(2, in_) EVENT(HEAR, 2, in_)

active proctype world()
{
    mtype:event event = TICK;
    byte who, which, last;

    d_step { begin() }
    do
    :: atomic {
        if
        OF_MEMBER(0) OF_MEMBER(1) OF_MEMBER(2)
        OF_TERM(1) OF_TERM(2) OF_TERM(3)
#if TERMS > 3
        OF_TERM(4)
#endif
#if TERMS > 4
        OF_TERM(5)
#endif
        :: T > 0 EVENT(TICK, 0, 0)
        fi;
        last = (event == HEAR -> which : 0); /* which entries come with a beat */
        do
        :: last > 0 -> last = (PARTS -> last - 1 : 0)
        :: break
        od;
        d_step {
            printf("%e %d, %d, %d\n", event, who, which, last);
#ifdef COMES_TO /* not a rule: the counterexample shows that the model comes this far */
            came = (COMES_TO -> 1 : 0);
            assert(came == 0);
#endif
            if
            :: event == STAND -> stand(who, STANDS)
            :: event == STAND_NOW -> stand(who, STANDS_AS_ASKED)
            :: event == VOTE -> give_vote(who, which)
            :: event == LEARN -> enter(who, n[who].term + 1)
            :: event == HEAR -> hear(who, which, last)
            :: event == STORE -> store(who)
            :: event == RESTART -> restart(who)
            :: event == TAG -> tag(who)
            :: event == HAND_OVER -> hand_over(who, which)
            :: event == GIVE_UP -> n[who].office = LEADS
            :: event == TICK -> tick()
            fi;
            forget_terms();
            event = TICK;
            who = 0;
            which = 0;
            last = 0
        }
    }
    od
}
