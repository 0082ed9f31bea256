// SPDX-License-Identifier: MIT
// Adds, renews, announces and removes the floating address.
#include "vip_task.h"

#include "neighbors.h"
#include "os/timer.h"

#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/param.h>
#include <time.h>
#include <unistd.h>

enum {
    // Interval at which the address is added again, before its lifetime expires. This also restores
    // a deleted address, and detects a device that has gone down.
    RENEW_NS = 300000000,
    // The interval between ARP or neighbour announcements doubles up to the maximum. They continue
    // indefinitely, because clients may have missed them during a network partition that this node
    // cannot detect, such as one that cut off only the clients.
    ANNOUNCE_MIN_NS = 25000000,
    ANNOUNCE_MAX_NS = 2000000000
};

struct announcements {
    int64_t next_ns, pause_ns;
    int error; // the result of the last announcement
};

void vip_log(const struct vip *vip, const char *what, int error)
{
    dprintf(STDERR_FILENO, "actorctl: %s on %s: %s%s%s\n", vip->text, vip->device, what,
            error != 0 ? ": " : "", error != 0 ? strerror(-error) : "");
}

static void remove_address(const void *context)
{
    const struct vip *vip = context;
    struct netdev device;
    int error = netdev_find(&device, vip->device);
    if (error == 0) {
        error = netdev_remove_address(&device, &vip->address);
    }
    if (error != 0 && error != -ENODEV && error != -ENXIO) { // ENXIO: IPv6 is off on the device
        vip_log(vip, "cannot remove the address; it stays until its lifetime expires", error);
    }
}

static int renew(const struct vip *vip, struct netdev *device)
{
    int error = netdev_find(device, vip->device);
    if (error != 0) {
        return error;
    }
    return device->is_up ? netdev_add_address(device, &vip->address) : -ENETDOWN;
}

static void announce_if_due(const struct vip *vip, const struct netdev *device,
                            struct announcements *sent)
{
    int64_t now_ns = clock_boottime_ns();
    if (now_ns < sent->next_ns) {
        return;
    }
    int error = neighbors_announce(vip->announcer, device, &vip->address);
    if (sent->next_ns == 0) {
        vip_log(vip, "added", 0);
    }
    if (error != 0 && error != sent->error) {
        vip_log(vip, "cannot announce the address", error);
    }
    sent->error = error;
    sent->pause_ns = MIN(MAX(2 * sent->pause_ns, ANNOUNCE_MIN_NS), ANNOUNCE_MAX_NS);
    sent->next_ns = now_ns + sent->pause_ns;
}

static int hold_address(const void *context)
{
    const struct vip *vip = context;
    struct announcements sent = {0};
    struct timespec pause = {0};
    sigset_t stop;
    sigemptyset(&stop);
    sigaddset(&stop, SIGTERM);
    sigprocmask(SIG_BLOCK, &stop, NULL);
    while (sigtimedwait(&stop, NULL, &pause) != SIGTERM) {
        struct netdev device;
        int error = renew(vip, &device);
        if (error != 0) {
            remove_address(vip);
            vip_log(vip, "giving up the role", error);
            return VIP_UNAVAILABLE;
        }
        announce_if_due(vip, &device, &sent);
        int64_t left_ns = sent.next_ns - clock_boottime_ns();
        pause.tv_nsec = (long)MIN(MAX(left_ns, 0), RENEW_NS);
    }
    remove_address(vip);
    vip_log(vip, "removed", 0);
    return 0;
}

struct task vip_task(const struct vip *vip)
{
    return (struct task){.run = hold_address, .clean_up = remove_address, .context = vip};
}
