// SPDX-License-Identifier: MIT
// Configurations (member lists): lookup, majorities, the encoding in log entries, and tracking of
// the current configuration.
#ifndef RAFT_CONFIGURATION_H
#define RAFT_CONFIGURATION_H

#include "raft.h"

enum { CONFIGURATION_BYTES_MAX = 9 * RAFT_MEMBERS_MAX };

// Returns the member with this id, or NULL if the list has none.
const struct raft_member *configuration_find(const struct raft_members *members, uint64_t id);
// Returns whether `id` is a voting member.
bool configuration_has_voter(const struct raft_members *members, uint64_t id);
uint32_t configuration_voter_count(const struct raft_members *members);

// Given one value per voter, returns the highest value that a majority has reached. Sorts
// `reached`.
uint64_t configuration_quorum_value(uint64_t *reached, uint32_t count);

// Adds or removes one member, or changes its role, so that the set of voters changes by at most one
// (rule Q7).
enum raft_result configuration_change(struct raft_members *members, uint64_t id,
                                      enum raft_role role);

// Encodes the list into at most CONFIGURATION_BYTES_MAX bytes and returns the length.
uint32_t configuration_encode(const struct raft_members *members, uint8_t *bytes);
bool configuration_decode(struct raft_members *members, const uint8_t *bytes, uint32_t len);

// These functions track the current configuration, which is the latest member list in the log,
// committed or not (rule Q7).
void configuration_reset(struct raft *r, const struct raft_snapshot *snapshot);
void configuration_on_append(struct raft *r);   // call after appending a log entry
void configuration_on_truncate(struct raft *r); // call after truncating the log
// Returns the member list in effect at log index `index`, ignoring later changes (rule Q8).
void configuration_at(const struct raft *r, uint64_t index, struct raft_members *members);
// Saves the member list in effect at log index `index`. Call it before discarding the log up to
// there.
void configuration_on_compact(struct raft *r, uint64_t index);

// Returns whether the cluster has exactly two voters, this member is one of them, and that member
// list is committed. No majority can then form without this member (rule Q12).
bool configuration_is_pair(const struct raft *r);

#endif
