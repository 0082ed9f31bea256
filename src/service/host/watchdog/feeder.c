// SPDX-License-Identifier: MIT
#include "feeder.h"

#include "base/os/clock.h"
#include "base/os/watchdog_device.h"

#include <errno.h>
#include <fcntl.h>
#include <linux/watchdog.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#define FEED_NS (NS_PER_S / 4)

enum { DISARM_ATTEMPTS = 8 }; // a killed feeder may hold the device for a moment

// The requests exceed INT_MAX, and musl declares them as int, like POSIX.
#ifdef __GLIBC__
typedef unsigned long ioctl_request;
#else
typedef int ioctl_request;
#endif

struct feeder {
    struct feeder_table *table;
    int fd;                 // the device; -1: not open
    int asked_s, granted_s; // its timeout
    int failures;           // of attempts to disarm
};

// --- The device ----------------------------------------------------------------------------------

static bool is_armed(void)
{
    return access(WATCHDOG_ARMED_FILE, F_OK) == 0;
}

static bool open_device(struct feeder *feeder)
{
    char path[32];
    snprintf(path, sizeof path, "/dev/watchdog%d", feeder->table->device);
    if (feeder->fd < 0) {
        feeder->fd = open(path, O_WRONLY | O_CLOEXEC);
    }
    return feeder->fd >= 0;
}

// Returns errno, or 0. Without the magic close, a kill of this process would disarm the device.
static int feed(struct feeder *feeder, const struct feeder_slot *slot)
{
    if (feeder->fd < 0 && !is_armed()) {
        feeder->table->device = slot->device;
        if (mknod(WATCHDOG_ARMED_FILE, S_IFREG | 0644, 0) != 0) {
            return errno;
        }
    }
    if (!open_device(feeder) || ioctl(feeder->fd, (ioctl_request)WDIOC_KEEPALIVE, 0) != 0) {
        return errno;
    }
    if (feeder->asked_s != slot->timeout_s) {
        struct watchdog_info info = {0};
        if (ioctl(feeder->fd, (ioctl_request)WDIOC_GETSUPPORT, &info) != 0 ||
            (info.options & WDIOF_MAGICCLOSE) == 0) {
            return EOPNOTSUPP;
        }
        // A pretimeout ends the host early: hpwdt panics then (drivers/watchdog/hpwdt.c).
        int pretimeout_s = 0;
        ioctl(feeder->fd, (ioctl_request)WDIOC_SETPRETIMEOUT, &pretimeout_s);
        // A driver may round or refuse the timeout. The service judges the result.
        int timeout_s = watchdog_device_limit_s(feeder->table->device, slot->timeout_s);
        ioctl(feeder->fd, (ioctl_request)WDIOC_SETTIMEOUT, &timeout_s);
        if (ioctl(feeder->fd, (ioctl_request)WDIOC_GETTIMEOUT, &feeder->granted_s) != 0) {
            return errno;
        }
        feeder->asked_s = slot->timeout_s;
    }
    return 0;
}

// Returns false to be called again.
static bool disarm(struct feeder *feeder)
{
    if (is_armed() && !open_device(feeder) && ++feeder->failures < DISARM_ATTEMPTS) {
        return false;
    }
    if (feeder->fd >= 0) {
        (void)!write(feeder->fd, "V", 1);
        close(feeder->fd);
    }
    feeder->fd = -1;
    feeder->asked_s = feeder->failures = 0;
    unlink(WATCHDOG_ARMED_FILE);
    return true;
}

// --- The note ------------------------------------------------------------------------------------

static void write_note(enum feeding decision, const struct feeder_slot *slot)
{
    char cause[FEEDER_TEXT_BYTES];
    int len = (int)(strlen(slot->name) - strlen(".12345678.lock"));
    if (decision == FEEDING_STUCK) {
        snprintf(cause, sizeof cause, "%.79s of group %.*s could not be stopped", slot->stuck, len,
                 slot->name);
    } else {
        snprintf(cause, sizeof cause,
                 "the service of group %.*s had not stopped after the end of its lease", len,
                 slot->name);
    }
    mkdir(FEEDER_NOTE_DIRECTORY, 0755);
    int fd = open(FEEDER_NOTE_FILE, O_WRONLY | O_CREAT | O_TRUNC | O_SYNC | O_CLOEXEC, 0644);
    if (fd >= 0) {
        dprintf(fd, "%d %s\n", FEEDER_FORMAT, cause);
        close(fd);
    }
    dprintf(STDERR_FILENO, "actorctl: THE WATCHDOG WILL RESET THIS HOST: %s\n", cause);
    sync();
}

// A child does this, because the disk or the log may hang.
static void update_note(struct feeder *feeder, enum feeding decision,
                        const struct feeder_slot *slot)
{
    bool needs_note = decision > FEEDING_FEED;
    while (waitpid(-1, NULL, WNOHANG) > 0) {
    }
    if (needs_note == feeder->table->has_note) {
        return;
    }
    feeder->table->has_note = needs_note;
    if (fork() != 0) {
        return;
    }
    close(feeder->fd);
    if (needs_note) {
        write_note(decision, slot);
    } else {
        unlink(FEEDER_NOTE_FILE);
        dprintf(STDERR_FILENO, "actorctl: the reset is no longer necessary\n");
    }
    _exit(0);
}

// --- The process ---------------------------------------------------------------------------------

// Returns whether the feeder is still needed. The active service with the shortest timeout sets it.
static bool step(struct feeder *feeder)
{
    struct feeder_table *table = feeder->table;
    const struct feeder_slot *slot = table->slots;
    enum feeding decision = FEEDING_DISARM;
    unsigned requests = table->requests;
    int64_t now_ns = clock_boottime_ns();
    for (int i = 0; i < FEEDER_SLOTS; i++) {
        enum feeding own = feeding_decide(&table->slots[i].facts, now_ns);
        if (own > decision || (own == decision && table->slots[i].timeout_s < slot->timeout_s)) {
            decision = own;
            slot = &table->slots[i];
        }
    }
    if (decision == FEEDING_DISARM && !disarm(feeder)) {
        return true;
    }
    table->error = decision == FEEDING_FEED ? feed(feeder, slot) : 0;
    table->granted_s = decision == FEEDING_FEED && table->error == 0 ? feeder->granted_s : 0;
    update_note(feeder, decision, slot);
    table->answered = requests;
    return decision != FEEDING_DISARM;
}

// A shortage of memory or CPU time must not reset the host.
static void protect_process(void)
{
    int fd = open("/proc/self/oom_score_adj", O_WRONLY | O_CLOEXEC);
    if (fd >= 0) {
        dprintf(fd, "-1000");
        close(fd);
    }
    setpriority(PRIO_PROCESS, 0, PRIO_MIN);
    mlockall(MCL_CURRENT | MCL_FUTURE | MCL_ONFAULT);
}

static void run_feeder(struct feeder_table *table)
{
    struct feeder feeder = {.table = table, .fd = -1};
    const struct timespec pause = clock_timespec(FEED_NS);
    sigset_t signals;
    sigfillset(&signals);
    sigprocmask(SIG_SETMASK, &signals, NULL);
    setsid();
    prctl(PR_SET_NAME, "actorctl-feed");
    protect_process();
    while (step(&feeder)) {
        sigtimedwait(&signals, NULL, &pause);
    }
}

// SIGCONT also resumes a feeder that was suspended.
void feeder_wake(struct feeder_table *table, int fd)
{
    const struct flock lock = {.l_type = F_WRLCK, .l_start = FEEDER_LOCK_PROCESS, .l_len = 1};
    struct flock holder = lock;
    if (fcntl(fd, F_GETLK, &holder) == 0 && holder.l_type != F_UNLCK) {
        kill(holder.l_pid, SIGCONT);
    } else if (fork() == 0) {
        if (fcntl(fd, F_SETLK, &lock) == 0) {
            run_feeder(table);
        }
        _exit(0);
    }
}
