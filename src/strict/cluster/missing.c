// SPDX-License-Identifier: MIT
// Describes and logs which members are unreachable, to explain why a group has no leader.
#include "missing.h"
#include "base/util/hash.h"
#include "base/util/time_units.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <syslog.h>

enum {
    // Warn after this long without a leader, or after four election timeouts if that is longer.
    WARNING_DELAY_S = 5,
    CHECK_S = 10,    // the minimum time between two warnings
    REPEAT_S = 600,  // how long to wait before repeating an identical warning
    LOGGED_MAX = 10, // the maximum number of missing members named in one warning
};

static int64_t warning_delay_ns(const struct membership *m)
{
    int64_t elections_ns = 4 * m->config.election_ns;
    return elections_ns > WARNING_DELAY_S * NS_PER_S ? elections_ns : WARNING_DELAY_S * NS_PER_S;
}

// --- Members -------------------------------------------------------------------------------------

// Returns whether a member is connected but has sent nothing for too long. Silence is meaningful in
// only two cases: this node leads, so every member should respond to it; or there is no leader, so
// every member should be announcing itself regularly.
static bool is_silent(const struct membership *m, uint64_t id, int64_t now_ns)
{
    uint64_t match;
    int64_t heard_ns,
        silent_ns = (int64_t)mesh_silent_ms(replica_mesh(m->config.replica), id) * NS_PER_MS;
    if (raft_progress(replica_raft(m->config.replica), id, &match, &heard_ns)) {
        return now_ns - heard_ns >= m->config.election_ns && silent_ns >= m->config.election_ns;
    }
    return m->leaderless_ns != 0 && now_ns - m->leaderless_ns >= warning_delay_ns(m) &&
           silent_ns >= warning_delay_ns(m) && replica_cluster(m->config.replica) != 0;
}

// Returns why another member counts as missing, or NULL if it does not.
static const char *find_reason(const struct membership *m, uint64_t id, const char **address,
                               int64_t now_ns)
{
    const struct mesh *mesh = replica_mesh(m->config.replica);
    const struct neighbour *peer = discovery_find(&m->others, id);
    *address = peer != NULL ? peer->hello.endpoints[0] : "";
    if (mesh_is_up(mesh, id)) {
        return is_silent(m, id, now_ns) ? "connected, but not responding" : NULL;
    }
    const char *failure = mesh_failure(mesh, id, address);
    return membership_is_replaced(m, peer) ? "the node has restarted without its stored data"
           : failure != NULL               ? failure
           : peer == NULL                  ? "no messages received over the group's transport"
           : **address == '\0'             ? "the node has no address"
                                           : "connecting";
}

static void add(const struct membership *m, struct missing_report *report,
                struct raft_member member, const char *address, const char *reason)
{
    if (report->count == RAFT_MEMBERS_MAX) {
        return;
    }
    struct missing_member *to = &report->list[report->count++];
    const char *name = membership_name(m, member.id);
    to->id = member.id;
    to->votes = member.votes;
    if (name != NULL) {
        snprintf(to->name, sizeof to->name, "%s", name);
    } else {
        snprintf(to->name, sizeof to->name, "%016" PRIx64, member.id);
    }
    snprintf(to->address, sizeof to->address, "%s", address);
    snprintf(to->reason, sizeof to->reason, "%s", reason);
}

static void describe_members(const struct membership *m, const struct raft_members *members,
                             struct missing_report *report, int64_t now_ns)
{
    uint32_t voters = 0, reachable = 0;
    for (uint32_t i = 0; i < members->count; i++) {
        struct raft_member member = members->list[i];
        const char *address = "";
        const char *reason = member.id != replica_id(m->config.replica)
                                 ? find_reason(m, member.id, &address, now_ns)
                                 : NULL;
        if (reason != NULL) {
            add(m, report, member, address, reason);
        }
        voters += member.votes;
        reachable += member.votes && reason == NULL;
    }
    if (m->is_dismissed) {
        snprintf(report->waits_for, sizeof report->waits_for,
                 "this node was removed from the cluster; restart it, or run `actorctl strict add "
                 "%s` on a member",
                 m->config.name);
    } else if (m->is_removed) {
        snprintf(report->waits_for, sizeof report->waits_for,
                 "this node was replaced, and waits for the leader to add it again");
    } else {
        // Only a leader learns of another member's lost data, so each member reports its own.
        bool has_lost_data = raft_is_catching_up(replica_raft(m->config.replica));
        snprintf(report->waits_for, sizeof report->waits_for,
                 "%s: %" PRIu32 " of %" PRIu32 " voters reachable, %" PRIu32 " needed%s",
                 reachable > voters / 2 ? "no leader is elected yet" : "no quorum", reachable,
                 voters, voters / 2 + 1,
                 has_lost_data ? "; this member's store has lost data, so its vote may not count"
                               : "");
    }
}

// --- Before this node is a member ----------------------------------------------------------------

static void describe_neighbours(const struct membership *m, struct missing_report *report,
                                int64_t now_ns)
{
    for (uint32_t i = 0; i < m->others.count; i++) {
        const struct neighbour *peer = m->others.list[i];
        const char *address, *reason = find_reason(m, peer->hello.id, &address, now_ns);
        char text[sizeof report->list[0].reason];
        if (reason == NULL && peer->hello.cluster == 0 && peer->hello.expect != m->config.expect) {
            snprintf(text, sizeof text, "the node expects %" PRIu32 " nodes, not %" PRIu32,
                     peer->hello.expect, m->config.expect);
            reason = text;
        } else if (reason != NULL && strncmp(address, "127.", 4) == 0) {
            snprintf(text, sizeof text, "%s; nodes on different hosts need --strict-key", reason);
            reason = text;
        }
        if (reason != NULL && !membership_is_replaced(m, peer)) {
            add(m, report, (struct raft_member){peer->hello.id, peer->hello.may_vote}, address,
                reason);
        }
    }
}

static void describe_bootstrap(const struct membership *m, char *text, size_t size, int64_t now_ns)
{
    struct bootstrap_census census = bootstrap_count(&m->bootstrap, &m->others, now_ns);
    if (census.founded != NULL || replica_cluster(m->config.replica) != 0) {
        snprintf(text, size, "a cluster exists, and this node waits for its leader to add it");
    } else if (m->probe_count == 0) {
        snprintf(text, size, "the cluster cannot form: the group's transport is down");
    } else if (m->config.expect == 0) {
        snprintf(text, size,
                 "there is no cluster; set --strict-expect, or run `actorctl strict create`");
    } else if (census.connected < census.quorum) {
        snprintf(text, size,
                 "the cluster cannot form: %" PRIu32 " of %" PRIu32 " required nodes connected",
                 census.connected, census.quorum);
    } else {
        snprintf(text, size, "the cluster is forming");
    }
}

void missing_describe(const struct membership *m, struct missing_report *report)
{
    bool is_committed;
    int64_t now_ns = replica_now_ns();
    const struct raft_members *members =
        raft_members(replica_raft(m->config.replica), &is_committed);
    report->count = 0;
    if (members->count > 0) {
        describe_members(m, members, report, now_ns);
    } else {
        describe_neighbours(m, report, now_ns);
        describe_bootstrap(m, report->waits_for, sizeof report->waits_for, now_ns);
    }
    if (membership_has_leader(m)) {
        report->waits_for[0] = '\0';
    }
}

// --- Logging -------------------------------------------------------------------------------------

static uint64_t hash_text(uint64_t hash, const char *text)
{
    for (; *text != '\0'; text++) {
        hash = splitmix_mix(hash ^ (uint8_t)*text);
    }
    return hash;
}

static void log_report(const struct membership *m, const struct missing_report *report)
{
    char line[400];
    m->config.log(m->config.context, LOG_WARNING, report->waits_for);
    for (uint32_t i = 0; i < report->count && i < LOGGED_MAX; i++) {
        const struct missing_member *member = &report->list[i];
        snprintf(line, sizeof line, "missing: %s at %s: %s", member->name,
                 member->address[0] != '\0' ? member->address : "an unknown address",
                 member->reason);
        m->config.log(m->config.context, LOG_WARNING, line);
    }
}

void missing_poll(struct membership *m, int64_t now_ns)
{
    if (membership_has_leader(m)) {
        if (m->warning.hash != 0) {
            m->config.log(m->config.context, LOG_NOTICE, "the group has a leader");
        }
        m->leaderless_ns = 0;
        m->warning.hash = 0;
        return;
    }
    if (m->leaderless_ns == 0) {
        m->leaderless_ns = now_ns;
        m->warning.check_ns = now_ns + warning_delay_ns(m);
    }
    if (now_ns >= m->warning.check_ns) {
        struct missing_report report;
        missing_describe(m, &report);
        uint64_t hash = hash_text(1, report.waits_for);
        for (uint32_t i = 0; i < report.count; i++) {
            hash = hash_text(hash_text(hash, report.list[i].address), report.list[i].reason);
        }
        if ((hash | 1) != m->warning.hash || now_ns >= m->warning.repeat_ns) {
            log_report(m, &report);
            m->warning.hash = hash | 1;
            m->warning.repeat_ns = now_ns + REPEAT_S * NS_PER_S;
        }
        m->warning.check_ns = now_ns + CHECK_S * NS_PER_S;
    }
    replica_schedule_poll(m->config.replica, m->warning.check_ns);
}
