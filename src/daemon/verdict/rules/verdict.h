// SPDX-License-Identifier: MIT
// A group's verdict, and the causes that it consists of. A cause counts only after it has lasted
// for a while, so that a hand-over or a restart changes nothing. Reads no clock.
//
// A new cause needs an entry in enum cause and in the table of verdict.c, a rule in
// verdict_rules.c or service_verdict.c (or a module's callback add_causes()), and a row in
// doc/troubleshooting.md.
#ifndef DAEMON_VERDICT_RULES_VERDICT_H
#define DAEMON_VERDICT_RULES_VERDICT_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

// The values are the exit statuses of `actorctl check`.
enum level { LEVEL_OK, LEVEL_DEGRADED, LEVEL_FAILED, LEVEL_UNKNOWN };

// In the order of reporting: failures first, and a cause before its consequences.
enum cause {
    CAUSE_DISCONNECTED,
    CAUSE_WAITING_FOR_ALL,
    CAUSE_NO_LEADER,
    CAUSE_VOTING_UNSAFE,
    CAUSE_WATCHDOG_MISSING,
    CAUSE_SERVICE_STUCK,
    CAUSE_SERVICE_DOWN,
    CAUSE_SHARDS_VACANT,
    CAUSE_SHARD_FAILING,
    CAUSE_STRICT_FOREIGN,
    CAUSE_SHARD_LAYOUT,
    CAUSE_VOTING_MISTAKE,
    CAUSE_MULTICAST_BLOCKED,
    CAUSE_WRONG_INTERFACE,
    CAUSE_KEY_MISMATCH,
    CAUSE_LEASES_DIFFER,
    CAUSE_MESSAGES_REJECTED,
    CAUSE_DATAGRAMS_REJECTED,
    CAUSE_ONE_WAY,
    CAUSE_PEER_SILENT,
    CAUSE_MEMBER_SILENT,
    CAUSE_NO_BEACONS,
    CAUSE_NAME_SHARED,
    CAUSE_PROGRAM_CAN_LEAD,
    CAUSE_NODE_DISABLED,
    CAUSE_CHECK_FAILING,
    CAUSE_SERVICE_UNSTABLE,
    CAUSE_HOST_UNABLE,
    CAUSE_NO_STANDBY,
    CAUSE_MODE_DIFFERS,
    CAUSE_ORDER_LATE,
    CAUSE_HOSTS_DIFFER,
    CAUSE_RESTART_POLICY,
    CAUSE_MOVE_WITHHELD,
    CAUSE_NO_SPARE_VOTER,
    CAUSE_VOTING_REDUCED,
    CAUSE_LINK_LOST,
    CAUSE_LINK_SILENT,
    CAUSE_LOCAL_BROKER,
    CAUSE_PROGRAM_BROKEN,
    CAUSE_FILES_CHANGED,
    CAUSE_STATE_UNWRITABLE,
    CAUSE_TLS_FAILING,
    CAUSE_CERTIFICATE_EXPIRING,
    CAUSE_NOTIFICATION_FAILING,
    CAUSE_OVERLOADED,
    CAUSE_STATIONS_UNHEARD,
    CAUSE_CHANGES_STUCK,
    CAUSE_AGENTS_DIFFER,
    CAUSE_REGISTER_FULL,
    CAUSE_STATION_DUPLICATE,
    CAUSE_COUNT
};

struct cause_kind {
    const char *code; // stable
    enum level level;
    bool is_proven; // its facts already cover some seconds, so it counts at once
    const char *remedy;
};

const struct cause_kind *cause_kind(enum cause cause);
const char *level_text(enum level level);

enum { SENTENCE_BYTES = 400 };

// The causes that hold at one moment. Zero-initialize before use.
struct causes {
    char sentences[CAUSE_COUNT][SENTENCE_BYTES]; // "": the cause does not hold
    bool is_in_transition; // the service is down because its leader starts, stops or doubts it
    bool awaits_watchdog;  // that transition is the wait of rule L12
    bool is_voting_broken; // CAUSE_VOTING_REDUCED is no passing effect of a restart or hand-over
    const char *standby_remedy; // static; NULL: the general remedy of CAUSE_NO_STANDBY fits
};

// Adds text to a sentence, after `separator` unless it is the first. Control characters and invalid
// UTF-8 become "?", and a sentence that is too long ends in "...".
__attribute__((format(printf, 3, 4))) void
sentence_add(char sentence[SENTENCE_BYTES], const char *separator, const char *format, ...);

// Records that a cause holds. Further calls extend its sentence. Each change of a sentence is
// published, so it should contain no counter or age.
#define causes_add(causes, cause, ...) sentence_add((causes)->sentences[cause], "; ", __VA_ARGS__)

// Zero-initialize before use. Times are positive.
struct verdict {
    bool is_known; // false until no cause holds or one counts
    int64_t updated_ns;
    struct cause_state {
        int64_t since_ns; // when it began to hold; 0: it neither holds nor counts
        int64_t seen_ns;  // when it last held
        uint64_t hash;    // of its latest sentence
        int64_t hash_ns;  // when that changed
        bool counts;
    } states[CAUSE_COUNT];
    struct causes causes; // the sentences of those that count; one that has ended keeps its last
    char timed[SENTENCE_BYTES]; // that of a transition, with its time so far
};

struct verdict_timing {
    int64_t now_ns;
    int64_t delay_ns;    // longer than a hand-over, a failover and a restart
    int64_t election_ns; // replaces `delay_ns` for the first leader after this node has joined
    int64_t lease_ns;    // added for a missing leader or service, where the rules wait a lease
};

struct verdict_changes {
    bool begins[CAUSE_COUNT], ends[CAUSE_COUNT];
    bool is_any; // the level or a sentence has changed
};

// Call at least every VERDICT_IDLE_MS, and every VERDICT_BUSY_MS while verdict_is_changing().
enum { VERDICT_IDLE_MS = 2000, VERDICT_BUSY_MS = 500 };
struct verdict_changes verdict_update(struct verdict *verdict, const struct causes *causes,
                                      const struct verdict_timing *timing);

// Whether a cause is about to count or to end.
bool verdict_is_changing(const struct verdict *verdict);

enum level verdict_level(const struct verdict *verdict);

// Returns the sentence of a cause that counts.
const char *verdict_sentence(const struct verdict *verdict, enum cause cause);

// Returns the remedy that fits that sentence.
const char *verdict_remedy(const struct verdict *verdict, enum cause cause);

#endif
