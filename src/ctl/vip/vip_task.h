// SPDX-License-Identifier: MIT
// The task of `actorctl vip`: holds an address on a device, and announces it.
#ifndef CTL_VIP_TASK_H
#define CTL_VIP_TASK_H

#include "ctl/run/task.h"
#include "ip_prefix.h"

struct vip {
    struct ip_prefix address;
    const char *text;   // the address as the user wrote it
    const char *device; // a name, because a device that is created again gets another index
    int announcer;      // from neighbors_open()
};

// The task's exit status when the device is down or refuses the address (EX_UNAVAILABLE).
enum { VIP_UNAVAILABLE = 69 };

struct task vip_task(const struct vip *vip);

// Writes "actorctl: ADDRESS on DEVICE: WHAT" to standard error, and the cause unless `error` is 0.
void vip_log(const struct vip *vip, const char *what, int error);

#endif
