// SPDX-License-Identifier: MIT
// Chooses the member list for a bootstrap and counts the votes for it.
#include "bootstrap.h"
#include "util/hash.h"

#include <stddef.h>
#include <string.h>

void bootstrap_init(struct bootstrap *b, uint64_t id, uint32_t expect)
{
    *b = (struct bootstrap){.id = id, .expect = expect};
}

uint64_t bootstrap_cluster_id(const uint64_t *list, uint32_t count)
{
    uint64_t hash = SPLITMIX_GAMMA * (count + 1);
    for (uint32_t i = 0; i < count; i++) {
        hash = splitmix_mix(hash ^ (list[i] + SPLITMIX_GAMMA));
    }
    return hash != 0 ? hash : 1;
}

static void insert(uint64_t *list, uint32_t count, uint64_t id)
{
    for (; count > 0 && list[count - 1] > id; count--) {
        list[count] = list[count - 1];
    }
    list[count] = id;
}

static void adopt_list(struct bootstrap *b, const uint64_t *list, uint64_t cluster)
{
    if (b->cluster != cluster) {
        b->cluster = cluster;
        b->voted_count = 0;
        memcpy(b->list, list, b->expect * sizeof *list);
    }
}

// The store holds only the hash of the list that this node voted for. After a restart, the list is
// recovered by trying every subset of the visible nodes.
static bool find_voted_list(struct bootstrap *b, const uint64_t *all, uint32_t count,
                            uint64_t bootstrap_vote)
{
    for (uint32_t chosen = 1; chosen < 1U << count; chosen++) {
        uint64_t list[BOOTSTRAP_SEEN_MAX] = {0};
        uint32_t len = 0;
        for (uint32_t i = 0; i < count; i++) {
            if ((chosen >> i & 1) != 0) {
                list[len++] = all[i];
            }
        }
        if (len == b->expect && bootstrap_cluster_id(list, len) == bootstrap_vote) {
            adopt_list(b, list, bootstrap_vote);
            return true;
        }
    }
    return false;
}

uint64_t bootstrap_choose_members(struct bootstrap *b, const uint64_t *others, uint32_t count,
                                  uint64_t bootstrap_vote)
{
    uint64_t all[BOOTSTRAP_SEEN_MAX];
    if (bootstrap_vote != 0 && b->cluster == bootstrap_vote) {
        return bootstrap_vote;
    }
    if (count + 1 > BOOTSTRAP_SEEN_MAX || count + 1 < b->expect) {
        return 0;
    }
    for (uint32_t i = 0; i < count; i++) {
        insert(all, i, others[i]);
    }
    insert(all, count, b->id);
    if (bootstrap_vote != 0) {
        return find_voted_list(b, all, count + 1, bootstrap_vote) ? bootstrap_vote : 0;
    }
    if (count + 1 != b->expect) {
        return 0;
    }
    adopt_list(b, all, bootstrap_cluster_id(all, count + 1));
    return b->cluster;
}

static bool has(const uint64_t *list, uint32_t count, uint64_t id)
{
    for (uint32_t i = 0; i < count; i++) {
        if (list[i] == id) {
            return true;
        }
    }
    return false;
}

void bootstrap_record_vote(struct bootstrap *b, uint64_t id, uint64_t cluster)
{
    if (cluster != 0 && cluster == b->cluster && has(b->list, b->expect, id) &&
        !has(b->voted, b->voted_count, id)) {
        b->voted[b->voted_count++] = id;
    }
}

bool bootstrap_is_complete(const struct bootstrap *b)
{
    return b->cluster != 0 && b->voted_count == b->expect;
}
