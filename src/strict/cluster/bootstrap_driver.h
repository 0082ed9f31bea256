// SPDX-License-Identifier: MIT
// Bootstraps a cluster from the nodes that membership.h has discovered.
#ifndef STRICT_CLUSTER_BOOTSTRAP_DRIVER_H
#define STRICT_CLUSTER_BOOTSTRAP_DRIVER_H

#include "membership.h"

// Loads the stored state of the bootstrap. Call it after membership_init().
void bootstrap_driver_init(struct membership *membership);

// Advances a bootstrap with `expect` nodes. Call it before each membership_poll().
void bootstrap_driver_poll(struct membership *membership, int64_t now_ns);

// Handles FRAME_BOOTSTRAP_REPORT. Returns false for a malformed frame.
bool bootstrap_driver_receive_report(struct membership *membership, uint64_t from,
                                     const uint8_t *body, size_t len);

// Bootstraps a single-member cluster after one second of discovery. Call it in each loop iteration
// until it returns false, which means that this node has a cluster, has voted for one, or sees one.
bool bootstrap_driver_create_alone(struct membership *membership, int64_t now_ns);

#endif
