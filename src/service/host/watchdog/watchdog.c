// SPDX-License-Identifier: MIT
#include "watchdog.h"

#include "base/os/watchdog_device.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/param.h>
#include <sys/wait.h>
#include <unistd.h>

// Not in the unit's runtime directory, which systemd removes when `serve` is killed.
#define TABLE_FILE "/run/actord-watchdog"

// Called once after each boot.
static void read_last_reset(struct feeder_table *table, int device)
{
    FILE *note = fopen(FEEDER_NOTE_FILE, "re");
    if (watchdog_device_has_fired(device)) {
        snprintf(table->last_reset, sizeof table->last_reset,
                 "nothing fed it, as when the kernel hangs or `actorctl serve` is killed");
    }
    if (note != NULL) {
        (void)!fscanf(note, "%*s %199[^\n]", table->last_reset);
        fclose(note);
        unlink(FEEDER_NOTE_FILE);
    }
}

// Returns errno, or 0.
static int find_slot(struct watchdog *watchdog, const char *name)
{
    struct feeder_table *table = watchdog->table;
    if (table->format == 0) {
        read_last_reset(table, watchdog->device);
        table->format = FEEDER_FORMAT;
    }
    if (table->format != FEEDER_FORMAT) {
        return EPROTO;
    }
    for (struct feeder_slot *slot = table->slots; slot < table->slots + FEEDER_SLOTS; slot++) {
        if (slot->name[0] == '\0' && watchdog->timeout_s > 0) {
            snprintf(slot->name, sizeof slot->name, "%s", name);
        }
        if (strcmp(slot->name, name) == 0) {
            watchdog->slot = slot;
            return 0;
        }
    }
    return ENOSPC;
}

// Returns errno, or 0.
static int map_table(struct watchdog *watchdog)
{
    int fd = open(TABLE_FILE, O_RDWR | O_CLOEXEC | (watchdog->timeout_s > 0 ? O_CREAT : 0), 0600);
    if (fd < 0) {
        return errno;
    }
    int error = posix_fallocate(fd, 0, sizeof *watchdog->table);
    void *table =
        error == 0 ? mmap(NULL, sizeof *watchdog->table, PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0)
                   : MAP_FAILED;
    if (table == MAP_FAILED) {
        close(fd);
        return error != 0 ? error : ENOMEM;
    }
    watchdog->fd = fd;
    watchdog->table = table;
    return 0;
}

void watchdog_resume(void)
{
    pid_t pid = access(WATCHDOG_ARMED_FILE, F_OK) == 0 ? fork() : -1;
    if (pid == 0) {
        struct watchdog watchdog = {0};
        map_table(&watchdog);
        if (watchdog.table != NULL && watchdog.table->format == FEEDER_FORMAT) {
            feeder_wake(watchdog.table, watchdog.fd);
        }
        _exit(0);
    }
    if (pid > 0) {
        waitpid(pid, NULL, 0);
    }
}

void watchdog_configure(struct watchdog *watchdog, const char *name, int device, int timeout_s)
{
    watchdog->device = device;
    watchdog->timeout_s = timeout_s;
    if (watchdog->table == NULL && name[0] != '\0') {
        watchdog->error = map_table(watchdog);
    }
    if (watchdog->table != NULL && watchdog->slot == NULL) {
        struct flock lock = {.l_type = F_WRLCK, .l_start = FEEDER_LOCK_SLOTS, .l_len = 1};
        fcntl(watchdog->fd, F_SETLKW, &lock);
        watchdog->error = find_slot(watchdog, name);
        lock.l_type = F_UNLCK;
        fcntl(watchdog->fd, F_SETLK, &lock);
    }
}

const char *watchdog_defect(const struct watchdog *watchdog)
{
    if (watchdog->timeout_s == 0 || watchdog_is_armed(watchdog)) {
        return NULL;
    }
    if (watchdog->slot == NULL) {
        static char text[FEEDER_TEXT_BYTES];
        snprintf(text, sizeof text, TABLE_FILE ": %s; restart `serve` as root",
                 strerror(watchdog->error));
        return text;
    }
    return watchdog_device_defect(watchdog->device, watchdog->timeout_s);
}

bool watchdog_is_armed(const struct watchdog *watchdog)
{
    return watchdog->slot != NULL && watchdog->slot->facts.is_active;
}

int watchdog_timeout_s(const struct watchdog *watchdog)
{
    int timeout_s = watchdog->timeout_s;
    if (watchdog_is_armed(watchdog)) {
        timeout_s = MAX(timeout_s, watchdog->slot->timeout_s);
    }
    if (timeout_s == 0) {
        return 0;
    }
    int configured_s = watchdog_device_reset_s(watchdog->device, timeout_s);
    if (watchdog->table == NULL || access(WATCHDOG_ARMED_FILE, F_OK) != 0) {
        return configured_s;
    }
    // Another group, or this one before a reload, may have armed a different device.
    int armed_s = watchdog_device_reset_s(watchdog->table->device, timeout_s);
    return MAX(configured_s, armed_s);
}

int watchdog_granted_s(const struct watchdog *watchdog)
{
    return watchdog->table->granted_s - watchdog_device_pretimeout_s(watchdog->table->device);
}

void watchdog_renew(const struct watchdog *watchdog, int64_t until_ns)
{
    if (watchdog->slot != NULL && until_ns > watchdog->slot->facts.until_ns) {
        watchdog->slot->facts.until_ns = until_ns;
    }
}

bool watchdog_tend(const struct watchdog *watchdog)
{
    if (watchdog->slot == NULL) {
        return false;
    }
    bool is_needed =
        watchdog_is_armed(watchdog) || watchdog->table->answered != watchdog->table->requests;
    if (is_needed) {
        feeder_wake(watchdog->table, watchdog->fd);
    }
    return is_needed;
}

bool watchdog_arm(struct watchdog *watchdog, char error[FEEDER_TEXT_BYTES])
{
    struct feeder_table *table = watchdog->table;
    struct feeder_slot *slot = watchdog->slot;
    if (watchdog->timeout_s == 0) {
        watchdog_disarm(watchdog); // a reload may have removed it
        return true;
    }
    const char *defect = watchdog_defect(watchdog);
    if (defect != NULL) {
        snprintf(error, FEEDER_TEXT_BYTES, "%s", defect);
        return false;
    }
    if (watchdog->request == 0) {
        slot->device = watchdog->device;
        slot->timeout_s = watchdog->timeout_s;
        slot->facts.is_stuck = false;
        slot->facts.is_active = true;
        watchdog->request = ++table->requests;
    }
    if (watchdog->is_confirmed || table->answered < watchdog->request) {
        return watchdog->is_confirmed;
    }
    int granted_s = table->granted_s;
    if (table->error != 0) {
        snprintf(error, FEEDER_TEXT_BYTES, "%s; choose another device", strerror(table->error));
    } else if (granted_s > slot->timeout_s) {
        snprintf(error, FEEDER_TEXT_BYTES, "its driver grants %d s; set that timeout", granted_s);
    } else {
        watchdog->is_confirmed = granted_s > 0;
    }
    return watchdog->is_confirmed;
}

void watchdog_disarm(struct watchdog *watchdog)
{
    if (watchdog_is_armed(watchdog)) {
        watchdog->slot->facts.is_active = false;
        watchdog->table->requests++;
    }
    watchdog->request = 0;
    watchdog->is_confirmed = false;
}
