// SPDX-License-Identifier: MIT
// Formats a member's status as JSON.
#include "strict_internal.h"

#include "strict/cluster/missing.h"

#include <inttypes.h>
#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum { FOREIGN_S = 10 };

struct id_text {
    char text[17];
};

static struct id_text id_text(uint64_t id)
{
    struct id_text text;
    snprintf(text.text, sizeof text.text, "%016" PRIx64, id);
    return text;
}

static json_t *name_or_null(const struct actor_strict *s, uint64_t id)
{
    const char *name = id != 0 ? membership_name(&s->membership, id) : NULL;
    return name != NULL ? json_string(name) : id != 0 ? json_string(id_text(id).text) : json_null();
}

static bool is_reachable(const struct actor_strict *s, uint64_t id, int64_t now_ns)
{
    uint64_t match = 0;
    int64_t heard_ns = 0;
    if (id == replica_id(s->replica)) {
        return true;
    }
    return raft_progress(replica_raft(s->replica), id, &match, &heard_ns)
               ? now_ns - heard_ns < s->config.election_ns
               : mesh_is_up(replica_mesh(s->replica), id);
}

static json_t *member_json(const struct actor_strict *s, const struct raft_member *member,
                           int64_t now_ns)
{
    uint64_t match = 0;
    int64_t heard_ns = 0;
    bool is_known = raft_progress(replica_raft(s->replica), member->id, &match, &heard_ns);
    json_t *json = json_pack("{s:o, s:s, s:s, s:b}", "name", name_or_null(s, member->id), "id",
                             id_text(member->id).text, "role", member->votes ? "voter" : "observer",
                             "here", is_reachable(s, member->id, now_ns));
    if (is_known) {
        json_object_set_new(json, "match", json_integer((json_int_t)match));
    }
    struct raft_peer peer;
    if (raft_peer(replica_raft(s->replica), member->id, &peer)) {
        json_object_set_new(json, "catching_up", json_boolean(peer.is_catching_up));
    }
    return json;
}

static json_t *members_json(const struct actor_strict *s)
{
    bool is_committed;
    const struct raft_members *members = raft_members(replica_raft(s->replica), &is_committed);
    json_t *list = json_array();
    for (uint32_t i = 0; i < members->count; i++) {
        json_array_append_new(list, member_json(s, &members->list[i], replica_now_ns()));
    }
    return list;
}

static json_t *drops_json(const struct actor_strict *s)
{
    json_t *drops = json_object();
    for (int i = 0; i < MESH_DROPS; i++) {
        uint64_t count = mesh_dropped(replica_mesh(s->replica), (enum mesh_drop)i);
        if (count > 0) {
            json_object_set_new(drops, mesh_drop_name((enum mesh_drop)i),
                                json_integer((json_int_t)count));
        }
    }
    return drops;
}

static const char *role_of(const struct actor_strict *s)
{
    const struct raft *raft = replica_raft(s->replica);
    bool is_committed;
    const struct raft_members *members = raft_members(raft, &is_committed);
    for (uint32_t i = 0; i < members->count; i++) {
        if (members->list[i].id == replica_id(s->replica)) {
            return raft_is_leader(raft) ? "leader" : members->list[i].votes ? "voter" : "observer";
        }
    }
    return "none";
}

// --- Health --------------------------------------------------------------------------------------

// Returns whether this node is a member of a group that has a quorum. Contact with a leader is
// sufficient proof, because a leader steps down when it loses its majority (rule Q5).
static bool has_quorum(const struct actor_strict *s)
{
    return strcmp(role_of(s), "none") != 0 && membership_has_leader(&s->membership);
}

// Returns why this member cannot serve calls, or NULL if it can.
static const char *waits_for(const struct actor_strict *s, const struct missing_report *report,
                             int64_t now_ns)
{
    const struct raft *raft = replica_raft(s->replica);
    if (raft_is_disk_stalled(raft, now_ns)) {
        return "this member's disk has stalled";
    }
    if (!has_quorum(s)) {
        return report->waits_for[0] != '\0' ? report->waits_for
                                            : "this node waits for the leader to add it";
    }
    return raft_is_catching_up(raft) ? "this member is catching up, because its store has lost data"
                                     : NULL;
}

// Converts the report of missing members to JSON. A text that is not valid UTF-8, for example after
// truncation, becomes null.
static json_t *missing_json(const struct missing_report *report)
{
    json_t *list = json_array();
    for (const struct missing_member *member = report->list; member < report->list + report->count;
         member++) {
        json_array_append_new(
            list, json_pack("{s:o?, s:s, s:o?, s:o?}", "name", json_string(member->name), "id",
                            id_text(member->id).text, "address", json_string(member->address),
                            "reason", json_string(member->reason)));
    }
    return list;
}

// Lists the nodes of other clusters that still run. Their connections are refused, and one side
// dials again within two election timeouts, or somewhat later if it has to try several addresses.
static json_t *foreign_json(const struct actor_strict *s, int64_t now_ns)
{
    int64_t timeout_ns = FOREIGN_S * NS_PER_S + 4 * s->config.election_ns;
    json_t *list = json_array();
    for (int i = 0; i < RAFT_MEMBERS_MAX; i++) {
        if (s->foreign[i].id != 0 && now_ns - s->foreign[i].seen_ns < timeout_ns) {
            json_array_append_new(list, name_or_null(s, s->foreign[i].id));
        }
    }
    return list;
}

// Returns why this node knows that its store is no full copy of the cluster's data, or NULL.
static const char *why_stale(const struct actor_strict *s)
{
    if (raft_is_catching_up(replica_raft(s->replica))) {
        return "this member's store has lost data";
    }
    // One of two voters does not catch up, but gets its lost entries from the first leader.
    if (replica_has_lost_tail(s->replica) && !s->is_ready) {
        return "this member's store has lost data";
    }
    if (s->membership.is_removed || s->membership.is_dismissed) {
        return "this node was removed from the cluster";
    }
    if (strcmp(role_of(s), "none") == 0) {
        return "this node has not been added to a cluster";
    }
    return NULL;
}

static json_t *health_json(const struct actor_strict *s)
{
    struct missing_report report;
    missing_describe(&s->membership, &report);
    const struct raft *raft = replica_raft(s->replica);
    int64_t now_ns = replica_now_ns();
    struct replica_flushes flushes = replica_flushes(s->replica);
    int64_t running_ns = flushes.started_ns != 0 ? now_ns - flushes.started_ns : 0;
    size_t limit = objects_limit(replica_objects(s->replica));
    return json_pack("{s:b, s:s?, s:o, s:b, s:b, s:I, s:{s:I, s:f, s:f}}", "quorum", has_quorum(s),
                     "waits_for", waits_for(s, &report, now_ns), "missing", missing_json(&report),
                     "catching_up", raft_is_catching_up(raft), "disk_stalled",
                     raft_is_disk_stalled(raft, now_ns), "objects_limit",
                     (json_int_t)(limit != 0 ? limit : s->config.memory), "flushes", "count",
                     (json_int_t)flushes.count, "seconds", (double)flushes.total_ns / 1e9,
                     "running", (double)running_ns / 1e9);
}

void actor_strict_members(const struct actor_strict *s, actor_strict_member_fn *on_member,
                          void *context, char *obstacle, size_t size)
{
    LINK_LOCK_SCOPE(s->actor->link);
    const struct raft *raft = replica_raft(s->replica);
    bool is_committed;
    const struct raft_members *members = raft_members(raft, &is_committed);
    for (const struct raft_member *at = members->list; at < members->list + members->count; at++) {
        const char *name = membership_name(&s->membership, at->id);
        const struct id_text id = id_text(at->id);
        struct raft_peer peer;
        on_member(context,
                  &(struct actor_strict_member){
                      .name = name != NULL ? name : id.text,
                      .is_voter = at->votes,
                      .is_reachable = is_reachable(s, at->id, replica_now_ns()),
                      .is_catching_up = raft_peer(raft, at->id, &peer) && peer.is_catching_up});
    }
    struct missing_report report;
    missing_describe(&s->membership, &report);
    const char *cause = waits_for(s, &report, replica_now_ns());
    snprintf(obstacle, size, "%s", cause != NULL ? cause : "");
}

int actor_strict_status(const struct actor_strict *s, char *text, size_t size)
{
    LINK_LOCK_SCOPE(s->actor->link);
    const struct raft *raft = replica_raft(s->replica);
    uint64_t cluster = replica_cluster(s->replica);
    json_t *json = json_pack(
        "{s:s, s:o, s:s, s:o, s:I, s:o, s:{s:I, s:I, s:I, s:I, s:I}, s:I, s:s, s:o}", "id",
        id_text(replica_id(s->replica)).text, "cluster",
        cluster != 0 ? json_string(id_text(cluster).text) : json_null(), "role", role_of(s),
        "leader", name_or_null(s, raft_leader(raft)), "term", (json_int_t)raft_term(raft),
        "members", members_json(s), "log", "first", (json_int_t)raft_first(raft), "last",
        (json_int_t)raft_last(raft), "committed", (json_int_t)raft_committed(raft), "applied",
        (json_int_t)replica_applied(s->replica), "bytes", (json_int_t)raft_bytes_used(raft),
        "objects", (json_int_t)objects_bytes(replica_objects(s->replica)), "store",
        s->config.store[0] != '\0' ? s->config.store : "none", "drops", drops_json(s));
    json_object_update_new(json, health_json(s));
    json_object_update_new(json,
                           json_pack("{s:o, s:s?}", "foreign", foreign_json(s, replica_now_ns()),
                                     "stale", why_stale(s)));
    size_t len = json_dumpb(json, text, size, JSON_REAL_PRECISION(12));
    json_decref(json);
    if (len == 0 || len >= size) {
        return ACTOR_EINVAL;
    }
    text[len] = '\0';
    return (int)len;
}
