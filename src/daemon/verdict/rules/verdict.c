// SPDX-License-Identifier: MIT
#include "verdict.h"

#include "base/util/hash.h"
#include "base/util/time_units.h"
#include "base/util/utf8.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

// A cause ends when it has not held for this long, so that a service that keeps restarting stays
// one cause.
#define END_NS (2 * NS_PER_S)
// A restarted voter takes about 13 s to restore the redundancy, which is this much above the delay.
#define REDUNDANCY_NS (9 * NS_PER_S)
// Time for an operator to make the same change on every host.
#define EDITING_NS (30 * NS_PER_S)
// After a longer pause between updates the process has stalled, and its facts are out of date.
#define STALL_NS (2 * NS_PER_MS * VERDICT_IDLE_MS)

// NOLINTBEGIN(bugprone-suspicious-missing-comma): long texts are split into adjacent literals
static const struct cause_kind kinds[CAUSE_COUNT] = {
    [CAUSE_DISCONNECTED] =
        {"disconnected", LEVEL_FAILED, false,
         "check the network, the server and the login; the agent reconnects by itself, and on "
         "MQTT `actorctl reload` makes it try at once"},
    [CAUSE_WAITING_FOR_ALL] =
        {"waiting-for-all", LEVEL_FAILED, false,
         "start or repair that host; if its data are lost, run `actorctl start --force` here"},
    [CAUSE_NO_LEADER] = {"no-leader", LEVEL_FAILED, false,
                         "start, enable or repair enough members, or the link if the log shows "
                         "that it keeps failing; `actorctl why` shows the election"},
    [CAUSE_VOTING_UNSAFE] =
        {"voting-unsafe", LEVEL_FAILED, false,
         "act before the network splits; see Voting in doc/failover/failures.md"},
    [CAUSE_WATCHDOG_MISSING] = {"watchdog-missing", LEVEL_FAILED, false,
                                "set `watchdog` on all hosts or none"},
    [CAUSE_SERVICE_STUCK] = {"service-stuck", LEVEL_FAILED, false,
                             "stop it by hand, because it may run on two hosts; see `journalctl -u "
                             "actord-serve` there"},
    [CAUSE_SERVICE_DOWN] =
        {"service-down", LEVEL_FAILED, false,
         "read `journalctl -u actord-serve` or the log of your runner, or start that; after "
         "removing a service, run `actorctl reload` on each host"},
    [CAUSE_SHARDS_VACANT] =
        {"shards-vacant", LEVEL_FAILED, false,
         "start `actorctl serve` or `run --shards` on an enabled host, and read its log; "
         "after removing the shards, restart the agents"},
    [CAUSE_SHARD_FAILING] =
        {"shard-failing", LEVEL_FAILED, true,
         "on the owner that `actorctl shards` names, read `journalctl -u actord-serve` or the "
         "runner's log; `actorctl disable` there moves its shards"},
    [CAUSE_STRICT_FOREIGN] = {"strict-foreign", LEVEL_DEGRADED, true,
                              "decide which cluster has the data to keep, and run `actorctl strict "
                              "reset --delete` on each member of the other"},
    [CAUSE_SHARD_LAYOUT] = {"shard-layout", LEVEL_DEGRADED, false,
                            "give every host the same `shards`, in the same order"},
    [CAUSE_VOTING_MISTAKE] = {"voting-mistake", LEVEL_DEGRADED, true,
                              "correct `voters` or `witness`, and run `actorctl reload`"},
    [CAUSE_MULTICAST_BLOCKED] = {"multicast-blocked", LEVEL_DEGRADED, true,
                                 "allow the transport's UDP port in this host's firewall"},
    [CAUSE_WRONG_INTERFACE] =
        {"wrong-interface", LEVEL_DEGRADED, true,
         "set `iface` in the transport's URL to the network that all members share"},
    [CAUSE_KEY_MISMATCH] =
        {"key-mismatch", LEVEL_DEGRADED, true,
         "give every host the same `key-file`; until then each side may have its own leader"},
    [CAUSE_LEASES_DIFFER] = {"leases-differ", LEVEL_DEGRADED, true,
                             "give all hosts of the job the same `lease`; until then it can run "
                             "twice if a host starts while the leader is cut off"},
    [CAUSE_MESSAGES_REJECTED] =
        {"messages-rejected", LEVEL_DEGRADED, true,
         "correct or stop the sender; a foreign program needs another group or prefix"},
    [CAUSE_DATAGRAMS_REJECTED] =
        {"datagrams-rejected", LEVEL_DEGRADED, true,
         "if the sender is a member, list it as a `peer`, or for multicast add `ttl=2` on every "
         "host; otherwise use another port"},
    [CAUSE_ONE_WAY] = {"one-way", LEVEL_DEGRADED, false,
                       "check that host's firewall and peers, or the broker's ACL"},
    [CAUSE_PEER_SILENT] = {"peer-silent", LEVEL_DEGRADED, true,
                           "run `systemctl start actord` there, and check the firewalls and `peer` "
                           "options of both hosts"},
    [CAUSE_MEMBER_SILENT] = {"member-silent", LEVEL_DEGRADED, false,
                             "check the network, and `systemctl status actord` on that host; if it "
                             "is gone for good, run `actorctl forget NAME` (with a service also "
                             "`actorctl reload`; in a strict group also `actorctl strict remove`)"},
    [CAUSE_NO_BEACONS] =
        {"no-beacons", LEVEL_DEGRADED, true,
         "start an agent of this group, and give this station the group's `cycle`"},
    [CAUSE_NAME_SHARED] = {"name-shared", LEVEL_DEGRADED, true,
                           "give each agent (--name) and each program on this broker its own name"},
    [CAUSE_PROGRAM_CAN_LEAD] =
        {"program-can-lead", LEVEL_DEGRADED, false,
         "set `.never = true` in a C program, or `never=True` in Python; or give the hosts "
         "`preempt = true` and a `prefer` above the program's, and run `actorctl reload`"},
    [CAUSE_NODE_DISABLED] = {"node-disabled", LEVEL_DEGRADED, false,
                             "run `actorctl enable` after the maintenance"},
    [CAUSE_CHECK_FAILING] = {"check-failing", LEVEL_DEGRADED, false,
                             "`journalctl -u actord` names the check; repair what it tests, or try "
                             "it with `sudo -u actord`"},
    [CAUSE_SERVICE_UNSTABLE] =
        {"service-unstable", LEVEL_DEGRADED, true,
         "`actorctl history` lists the failures; repair the service, and this ends by itself"},
    [CAUSE_HOST_UNABLE] = {"host-unable", LEVEL_DEGRADED, false,
                           "read `journalctl -u actord-serve` or the log of your runner; repair "
                           "the service, or start the runner"},
    [CAUSE_NO_STANDBY] =
        {"no-standby", LEVEL_DEGRADED, false,
         "run `systemctl start actord` on a standby, and compare group, prefix and transport with "
         "`actord --check`; after removing a host for good, run `actorctl forget NAME` (with a "
         "service also `actorctl reload`)"},
    [CAUSE_MODE_DIFFERS] =
        {"mode-differs", LEVEL_DEGRADED, false,
         "check that host's agent and state directory; see `journalctl -u actord` there"},
    [CAUSE_ORDER_LATE] =
        {"order-late", LEVEL_DEGRADED, true,
         "end the order with `actorctl start` or `resume`, or confirm it by giving it again"},
    [CAUSE_HOSTS_DIFFER] = {"hosts-differ", LEVEL_DEGRADED, false,
                            "make the hosts equal and run `actorctl reload`, or set "
                            "`compare-hosts = false` if they differ on purpose"},
    [CAUSE_RESTART_POLICY] = {"restart-policy", LEVEL_DEGRADED, false,
                              "create it with --restart=no; `actord --check` there names it"},
    [CAUSE_MOVE_WITHHELD] = {"move-withheld", LEVEL_DEGRADED, false,
                             "repair that host and run `actorctl reload` there, or move the "
                             "service with `actorctl handover --steady`"},
    [CAUSE_NO_SPARE_VOTER] = {"no-spare-voter", LEVEL_DEGRADED, false,
                              "bring the missing voters back, or add voters until there are three"},
    [CAUSE_VOTING_REDUCED] = {"voting-reduced", LEVEL_DEGRADED, false,
                              "repair the voter or witness that `actorctl status` names, and "
                              "restart no voter meanwhile"},
    [CAUSE_LINK_LOST] = {"link-lost", LEVEL_DEGRADED, false,
                         "check that link's network, server and login"},
    [CAUSE_LINK_SILENT] = {"link-silent", LEVEL_DEGRADED, false,
                           "compare that link's URL on all hosts, and check the firewalls"},
    [CAUSE_LOCAL_BROKER] = {"local-broker", LEVEL_DEGRADED, false,
                            "move the broker to another host, or add a second `link`"},
    [CAUSE_PROGRAM_BROKEN] =
        {"program-broken", LEVEL_DEGRADED, false,
         "install the program again; `journalctl -u actord-serve` there names the defect"},
    [CAUSE_FILES_CHANGED] =
        {"files-changed", LEVEL_DEGRADED, false,
         "on that host, correct what `actord --check` reports, and run `actorctl reload`"},
    [CAUSE_STATE_UNWRITABLE] =
        {"state-unwritable", LEVEL_DEGRADED, false,
         "repair that disk or make room on it; until then, a restart loses the latest changes"},
    [CAUSE_TLS_FAILING] =
        {"tls-failing", LEVEL_DEGRADED, false,
         "correct the certificate or key before any restart, and run `actorctl reload`"},
    [CAUSE_CERTIFICATE_EXPIRING] = {"certificate-expiring", LEVEL_DEGRADED, true,
                                    "renew it; `actorctl reload` then checks it at once"},
    [CAUSE_NOTIFICATION_FAILING] = {"notification-failing", LEVEL_DEGRADED, false,
                                    "`actorctl notify --test` on this host shows the error; repair "
                                    "the receiver, and run that again"},
    [CAUSE_OVERLOADED] = {"overloaded", LEVEL_DEGRADED, false,
                          "if this lasts, look for a client that floods the topics, give the agent "
                          "more CPU time, or split the group"},
    [CAUSE_STATIONS_UNHEARD] = {"stations-unheard", LEVEL_DEGRADED, false,
                                "let the broker accept a second connection of this agent, with the "
                                "topics of doc/acl/stations.acl"},
    [CAUSE_CHANGES_STUCK] =
        {"changes-stuck", LEVEL_DEGRADED, true,
         "check the network and the login, allow the topic in the broker's ACL, or raise its "
         "limits; the agent keeps trying"},
    [CAUSE_AGENTS_DIFFER] = {"agents-differ", LEVEL_DEGRADED, false,
                             "give all agents with `stations` the same `watch` and `leave-after`"},
    [CAUSE_REGISTER_FULL] =
        {"register-full", LEVEL_DEGRADED, true,
         "raise `stations-max` on all agents, or stop the client that invents names"},
    [CAUSE_STATION_DUPLICATE] = {"station-duplicate", LEVEL_DEGRADED, true,
                                 "give each device its own `node` name, as after cloning a disk"},
};
// NOLINTEND(bugprone-suspicious-missing-comma)

const struct cause_kind *cause_kind(enum cause cause)
{
    return &kinds[cause];
}

const char *level_text(enum level level)
{
    static const char *const texts[] = {"ok", "degraded", "failed", "unknown"};
    return texts[level];
}

// --- Sentences -----------------------------------------------------------------------------------

static bool is_control(const uint8_t *character)
{
    return character[0] < ' ' || character[0] == 0x7f ||
           (character[0] == 0xc2 && character[1] < 0xa0);
}

void sentence_add(char sentence[SENTENCE_BYTES], const char *separator, const char *format, ...)
{
    static const char ellipsis[] = "...";
    char text[2 * SENTENCE_BYTES];
    size_t used = strlen(sentence), room = SENTENCE_BYTES - sizeof ellipsis;
    size_t skip = (size_t)snprintf(text, sizeof text, "%.8s", used > 0 ? separator : "");
    va_list args;
    va_start(args, format);
    vsnprintf(text + skip, sizeof text - skip, format, args);
    va_end(args);
    const uint8_t *at = (const uint8_t *)text, *end = at + strlen(text);
    while (at < end && used + 4 <= room) {
        size_t len = utf8_char_len(at, (size_t)(end - at));
        bool is_plain = len > 0 && !is_control(at);
        memcpy(sentence + used, is_plain ? (const void *)at : "?", is_plain ? len : 1);
        used += is_plain ? len : 1;
        at += len > 0 ? len : 1;
    }
    sentence[used] = '\0';
    if (at < end && used <= room && strcmp(sentence + used - 3, ellipsis) != 0) {
        memcpy(sentence + used, ellipsis, sizeof ellipsis);
    }
}

// --- Time ----------------------------------------------------------------------------------------

static int64_t delay_of(const struct verdict *verdict, enum cause cause,
                        const struct verdict_timing *timing)
{
    if (cause == CAUSE_VOTING_REDUCED) {
        return timing->delay_ns + REDUNDANCY_NS;
    }
    if (cause == CAUSE_HOSTS_DIFFER) {
        return EDITING_NS;
    }
    if (cause == CAUSE_NO_LEADER && !verdict->is_known) {
        return timing->election_ns + timing->lease_ns;
    }
    if (cause == CAUSE_NO_LEADER || cause == CAUSE_SERVICE_DOWN) {
        return timing->delay_ns + timing->lease_ns;
    }
    return kinds[cause].is_proven ? 0 : timing->delay_ns;
}

// Whether to adopt a sentence. A changed one must last first, so that hooks do not run for each
// round of a crash loop.
static bool is_due(struct cause_state *state, const char *sentence, bool begins, int64_t now_ns)
{
    uint64_t hash = fnv1a_text(sentence);
    state->hash_ns = hash == state->hash ? state->hash_ns : now_ns;
    state->hash = hash;
    return begins || (state->counts && now_ns - state->hash_ns >= END_NS);
}

// Whether a failure holds but does not count yet. No cause ends meanwhile, or the verdict would be
// `ok` for some seconds whenever one cause gives way to another.
static bool is_failure_pending(const struct verdict *verdict, const struct causes *causes)
{
    bool is_pending = false;
    for (int i = 0; i < CAUSE_COUNT; i++) {
        is_pending |= kinds[i].level == LEVEL_FAILED && causes->sentences[i][0] != '\0' &&
                      !verdict->states[i].counts;
    }
    return is_pending;
}

// A disconnected node cannot see whether the group has a leader, so a short outage pauses the wait
// for one. If it restarted the wait, a broker that keeps crashing would leave the verdict `ok`. If
// the wait ran on, one restart of the broker would give a false `no-leader`.
static bool is_wait_paused(const struct verdict *verdict, const struct causes *causes,
                           enum cause cause)
{
    if (cause != CAUSE_NO_LEADER || verdict->states[CAUSE_DISCONNECTED].counts) {
        return false;
    }
    return causes->sentences[CAUSE_DISCONNECTED][0] != '\0';
}

// Call when the cause does not hold. Whether to forget it, and to end it if it counts.
static bool is_over(const struct verdict *verdict, const struct causes *causes, enum cause cause,
                    bool may_end, int64_t now_ns)
{
    const struct cause_state *state = &verdict->states[cause];
    if (state->counts) {
        return may_end && now_ns - state->seen_ns >= END_NS;
    }
    return !is_wait_paused(verdict, causes, cause);
}

// Call when the cause holds. Takes the time of a pause out of its wait.
static void resume_wait(struct cause_state *state, int64_t updated_ns, int64_t now_ns)
{
    bool was_paused = state->since_ns != 0 && !state->counts && state->seen_ns != updated_ns;
    if (was_paused) {
        state->since_ns += now_ns - state->seen_ns;
    }
}

struct verdict_changes verdict_update(struct verdict *verdict, const struct causes *causes,
                                      const struct verdict_timing *timing)
{
    struct verdict_changes changes = {0};
    int64_t now_ns = timing->now_ns;
    bool has_stalled = verdict->updated_ns != 0 && now_ns - verdict->updated_ns > STALL_NS;
    // The service's time begins after the first election.
    bool is_electing = !verdict->is_known && causes->sentences[CAUSE_NO_LEADER][0] != '\0';
    bool may_end = !is_failure_pending(verdict, causes);
    bool holds_any = false, counts_any = false;
    for (int i = 0; i < CAUSE_COUNT; i++) {
        struct cause_state *state = &verdict->states[i];
        bool holds = causes->sentences[i][0] != '\0';
        if (holds) {
            resume_wait(state, verdict->updated_ns, now_ns);
            bool is_new = state->since_ns == 0 || (has_stalled && !state->counts) ||
                          (is_electing && i == CAUSE_SERVICE_DOWN);
            state->since_ns = is_new ? now_ns : state->since_ns;
            state->seen_ns = now_ns;
            bool is_certain = i == CAUSE_VOTING_REDUCED && causes->is_voting_broken && !is_electing;
            int64_t delay_ns = is_certain ? 0 : delay_of(verdict, (enum cause)i, timing);
            changes.begins[i] =
                !state->counts && !has_stalled && now_ns - state->since_ns >= delay_ns;
            state->counts |= changes.begins[i];
        } else if (is_over(verdict, causes, (enum cause)i, may_end, now_ns)) {
            changes.ends[i] = state->counts;
            *state = (struct cause_state){0};
        }
        if (holds && is_due(state, causes->sentences[i], changes.begins[i], now_ns)) {
            changes.is_any |= strcmp(verdict->causes.sentences[i], causes->sentences[i]) != 0;
            memcpy(verdict->causes.sentences[i], causes->sentences[i], SENTENCE_BYTES);
            if (i == CAUSE_SERVICE_DOWN) {
                verdict->causes.is_in_transition = causes->is_in_transition;
                verdict->causes.awaits_watchdog = causes->awaits_watchdog;
            } else if (i == CAUSE_NO_STANDBY) {
                verdict->causes.standby_remedy = causes->standby_remedy;
            }
        }
        changes.is_any |= changes.begins[i] || changes.ends[i];
        holds_any |= holds && i != CAUSE_HOSTS_DIFFER; // its allowance postpones no first `ok`
        counts_any |= state->counts;
    }
    if (!verdict->is_known && (counts_any || !holds_any)) {
        verdict->is_known = changes.is_any = true;
    }
    verdict->updated_ns = now_ns;
    verdict->timed[0] = '\0';
    if (verdict->states[CAUSE_SERVICE_DOWN].counts && verdict->causes.is_in_transition) {
        sentence_add(verdict->timed, "", "%s (%d s so far)",
                     verdict->causes.sentences[CAUSE_SERVICE_DOWN],
                     (int)((now_ns - verdict->states[CAUSE_SERVICE_DOWN].since_ns) / NS_PER_S));
    }
    return changes;
}

// Whether the outage is over, and counts only because another failure is pending.
static bool has_reconnected(const struct verdict *verdict, enum cause cause)
{
    const struct cause_state *state = &verdict->states[cause];
    return cause == CAUSE_DISCONNECTED && state->counts &&
           verdict->updated_ns - state->seen_ns >= END_NS;
}

const char *verdict_sentence(const struct verdict *verdict, enum cause cause)
{
    if (has_reconnected(verdict, cause)) {
        return "the link is up again, but the group has yet to recover from the outage";
    }
    bool is_timed = cause == CAUSE_SERVICE_DOWN && verdict->timed[0] != '\0';
    return is_timed ? verdict->timed : verdict->causes.sentences[cause];
}

const char *verdict_remedy(const struct verdict *verdict, enum cause cause)
{
    if (has_reconnected(verdict, cause)) {
        return "wait; a new leader starts when a whole lease has passed";
    }
    if (cause == CAUSE_SERVICE_DOWN && verdict->causes.awaits_watchdog) {
        return "wait; the service then starts by itself";
    }
    const char *remedy = cause == CAUSE_NO_STANDBY ? verdict->causes.standby_remedy : NULL;
    return remedy != NULL ? remedy : kinds[cause].remedy;
}

bool verdict_is_changing(const struct verdict *verdict)
{
    bool is_changing = false;
    for (const struct cause_state *state = verdict->states; state < verdict->states + CAUSE_COUNT;
         state++) {
        is_changing |=
            state->since_ns != 0 && (!state->counts || state->seen_ns != verdict->updated_ns);
    }
    return is_changing;
}

enum level verdict_level(const struct verdict *verdict)
{
    enum level level = verdict->is_known ? LEVEL_OK : LEVEL_UNKNOWN;
    for (int i = 0; i < CAUSE_COUNT; i++) {
        if (verdict->states[i].counts && kinds[i].level > level) {
            level = kinds[i].level;
        }
    }
    return level;
}
