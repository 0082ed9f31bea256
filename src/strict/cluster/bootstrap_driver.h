// SPDX-License-Identifier: MIT
// Bootstraps a cluster from the nodes that membership.h has discovered.
#ifndef STRICT_CLUSTER_BOOTSTRAP_DRIVER_H
#define STRICT_CLUSTER_BOOTSTRAP_DRIVER_H

#include "membership.h"

// Loads the stored state of the bootstrap. Call it after membership_init().
void bootstrap_driver_init(struct membership *membership);

// Advances the automatic formation of a new cluster, which needs the configured number of nodes.
// Call it before each membership_poll().
void bootstrap_driver_poll(struct membership *membership, int64_t now_ns);

// Handles FRAME_BOOTSTRAP_REPORT. Returns false for a malformed frame.
bool bootstrap_driver_receive_report(struct membership *membership, uint64_t from,
                                     const uint8_t *body, size_t len);

// Creates a cluster with this node as its only member, unless another cluster is discovered within
// one second. Returns true while the caller must call again in the next loop iteration. Returns
// false once this node has a cluster, has discovered one, or has voted to form one with others.
bool bootstrap_driver_create_alone(struct membership *membership, int64_t now_ns);

#endif
