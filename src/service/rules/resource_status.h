// SPDX-License-Identifier: MIT
// The result of an action on a resource.
#ifndef SERVICE_RULES_RESOURCE_STATUS_H
#define SERVICE_RULES_RESOURCE_STATUS_H

// Ordered from best to worst for a resource that should run.
enum resource_status {
    RESOURCE_RUNNING,
    RESOURCE_UNKNOWN,  // its manager has not responded
    RESOURCE_CHANGING, // it is starting, stopping or restarting
    RESOURCE_CRASHED,  // it has ended, and its manager will restart it
    RESOURCE_STOPPED,
    RESOURCE_FAILED, // the action has failed, or the resource is broken and may be partly active
    RESOURCE_ABSENT  // this host cannot run it
};

#endif
