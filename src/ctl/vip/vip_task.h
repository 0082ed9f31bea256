// SPDX-License-Identifier: MIT
// The task of `actorctl vip`: keeps a floating IP address on a network device, and announces it to
// the other hosts on the link.
#ifndef CTL_VIP_TASK_H
#define CTL_VIP_TASK_H

#include "ctl/run/task.h"
#include "os/ip_prefix.h"

struct vip {
    struct ip_prefix address;
    const char *text;   // the address as the user wrote it
    const char *device; // stored by name, because a re-created device gets a new index
    int announcer;      // socket for ARP or IPv6 neighbour announcements
};

// The task's exit status when the device is down or refuses the address (EX_UNAVAILABLE).
enum { VIP_UNAVAILABLE = 69 };

struct task vip_task(const struct vip *vip);

// Writes "actorctl: ADDRESS on DEVICE: WHAT" to standard error, and the cause unless `error` is 0.
void vip_log(const struct vip *vip, const char *what, int error);

#endif
