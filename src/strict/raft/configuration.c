// SPDX-License-Identifier: MIT
#include "configuration.h"

#include "base/util/byte_order.h"
#include "raft_state.h"

#include <assert.h>

// --- Member lists --------------------------------------------------------------------------------

const struct raft_member *configuration_find(const struct raft_members *members, uint64_t id)
{
    for (uint32_t i = 0; i < members->count; i++) {
        if (members->list[i].id == id) {
            return &members->list[i];
        }
    }
    return NULL;
}

bool configuration_has_voter(const struct raft_members *members, uint64_t id)
{
    const struct raft_member *member = configuration_find(members, id);
    return member != NULL && member->votes;
}

uint32_t configuration_voter_count(const struct raft_members *members)
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < members->count; i++) {
        count += members->list[i].votes;
    }
    return count;
}

uint64_t configuration_quorum_value(uint64_t *reached, uint32_t count)
{
    assert(count > 0);
    for (uint32_t i = 1; i < count; i++) { // insertion sort, descending
        uint64_t value = reached[i];
        uint32_t at = i;
        for (; at > 0 && reached[at - 1] < value; at--) {
            reached[at] = reached[at - 1];
        }
        reached[at] = value;
    }
    return reached[count / 2];
}

static void remove_member(struct raft_members *members, uint32_t at)
{
    members->count--;
    for (; at < members->count; at++) {
        members->list[at] = members->list[at + 1];
    }
}

enum raft_result configuration_change(struct raft_members *members, uint64_t id,
                                      enum raft_role role)
{
    const struct raft_member *member = configuration_find(members, id);
    bool was_voter = member != NULL && member->votes;
    if (member == NULL ? role == RAFT_NO_MEMBER
                       : role != RAFT_NO_MEMBER && member->votes == (role == RAFT_VOTER)) {
        return RAFT_NO_CHANGE;
    }
    if (was_voter && configuration_voter_count(members) == 1) {
        return RAFT_LAST_VOTER;
    }
    bool too_many_voters =
        role == RAFT_VOTER && configuration_voter_count(members) == RAFT_VOTERS_MAX;
    if (too_many_voters || (member == NULL && members->count == RAFT_MEMBERS_MAX)) {
        return RAFT_TOO_MANY;
    }
    if (member != NULL) {
        remove_member(members, (uint32_t)(member - members->list));
    }
    if (role != RAFT_NO_MEMBER) {
        members->list[members->count++] = (struct raft_member){id, role == RAFT_VOTER};
    }
    return RAFT_ACCEPTED;
}

uint32_t configuration_encode(const struct raft_members *members, uint8_t *bytes)
{
    uint32_t len = 0;
    for (uint32_t i = 0; i < members->count; i++) {
        be_store(bytes + len, members->list[i].id, 8);
        len += 8;
        bytes[len++] = members->list[i].votes;
    }
    return len;
}

bool configuration_decode(struct raft_members *members, const uint8_t *bytes, uint32_t len)
{
    members->count = 0;
    if (len == 0 || len % 9 != 0 || len > CONFIGURATION_BYTES_MAX) {
        return false;
    }
    for (; len > 0; len -= 9, bytes += 9) {
        uint64_t id = be_load(bytes, 8);
        if (id == 0 || bytes[8] > 1 || configuration_find(members, id) != NULL) {
            return false;
        }
        members->list[members->count++] = (struct raft_member){id, bytes[8] == 1};
    }
    return configuration_voter_count(members) > 0 &&
           configuration_voter_count(members) <= RAFT_VOTERS_MAX;
}

// --- The current configuration -------------------------------------------------------------------

void configuration_reset(struct raft *r, const struct raft_snapshot *snapshot)
{
    r->configuration.index = snapshot->index;
    r->configuration.members = r->configuration.before = snapshot->members;
}

// Finds the latest configuration (member list) at or before log index `index`, falling back to the
// snapshot's. Returns the log index of that configuration.
static uint64_t find_latest(const struct raft *r, uint64_t index, struct raft_members *members)
{
    for (; index > r->durable.log.base; index--) {
        struct raft_entry entry = raft_log_get(&r->durable.log, index);
        if (entry.type == RAFT_MEMBERS && configuration_decode(members, entry.data, entry.len)) {
            return index;
        }
    }
    *members = r->configuration.before;
    return r->durable.log.base;
}

static void update_was_voter(struct raft *r)
{
    struct raft_members before;
    uint64_t index = r->configuration.index > r->durable.log.base ? r->configuration.index - 1
                                                                  : r->durable.log.base;
    find_latest(r, index, &before);
    r->configuration.was_voter = configuration_has_voter(&before, r->config.id);
}

void configuration_on_append(struct raft *r)
{
    struct raft_entry entry = raft_log_get(&r->durable.log, r->durable.log.last);
    if (entry.type == RAFT_MEMBERS &&
        configuration_decode(&r->configuration.members, entry.data, entry.len)) {
        r->configuration.index = r->durable.log.last;
        update_was_voter(r);
    }
}

void configuration_on_truncate(struct raft *r)
{
    if (r->configuration.index > r->durable.log.last) {
        r->configuration.index = find_latest(r, r->durable.log.last, &r->configuration.members);
        update_was_voter(r);
    }
}

void configuration_at(const struct raft *r, uint64_t index, struct raft_members *members)
{
    if (index >= r->configuration.index) {
        *members = r->configuration.members;
    } else {
        find_latest(r, index, members);
    }
}

bool configuration_is_pair(const struct raft *r)
{
    return r->committed >= r->configuration.index &&
           configuration_voter_count(&r->configuration.members) == 2 &&
           configuration_has_voter(&r->configuration.members, r->config.id);
}

void configuration_on_compact(struct raft *r, uint64_t index)
{
    struct raft_members before;
    configuration_at(r, index, &before);
    r->configuration.before = before;
}
