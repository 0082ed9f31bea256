// SPDX-License-Identifier: MIT
// Bootstraps a cluster from the nodes that membership.h has discovered.
#ifndef STRICT_CLUSTER_BOOTSTRAP_DRIVER_H
#define STRICT_CLUSTER_BOOTSTRAP_DRIVER_H

#include "membership.h"

// Loads the stored state of the bootstrap. Call it after membership_init().
void bootstrap_driver_init(struct membership *membership);

// Does the next step of forming a cluster out of the configured number of nodes (`expect`). Call it
// before each membership_poll().
void bootstrap_driver_poll(struct membership *membership, int64_t now_ns);

// Handles FRAME_BOOTSTRAP_REPORT. Returns false for a malformed frame.
bool bootstrap_driver_receive_report(struct membership *membership, uint64_t from,
                                     const uint8_t *body, size_t len);

// Creates a single-member cluster if one second of discovery finds no existing cluster. Call it in
// each loop iteration until it returns false: this node then belongs to a cluster, has voted to
// form one, or has discovered one.
bool bootstrap_driver_create_alone(struct membership *membership, int64_t now_ns);

#endif
