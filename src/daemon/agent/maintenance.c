// SPDX-License-Identifier: MIT
// Marker files that record across restarts that the operator has disabled this node in a group, or
// taken it out of the group.
#include "maintenance.h"

#include "base/os/atomic_file.h"
#include "base/os/thread.h"
#include "daemon/base/log.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

enum { FLUSHES_MAX = 2 * GROUPS_MAX }; // a disk that hangs holds one thread for each

static atomic_int flushes; // in progress
static _Atomic enum stored_record_state outcome;

static const char drained[] = "drained\n", disabled[] = "disabled\n";

// The node is disabled if the file exists, even if a crash has left the file empty.
enum participation maintenance_load(const struct agent *agent, const char *group)
{
    char path[PATH_MAX], text[sizeof drained] = "";
    if (!stored_record_path(agent, group, "disabled", path) || access(path, F_OK) != 0) {
        return PARTICIPATION_UNSET;
    }
    int fd = open(path, O_RDONLY | O_NONBLOCK | O_CLOEXEC);
    bool is_drained = fd >= 0 && read(fd, text, sizeof text - 1) > 0 && strcmp(text, drained) == 0;
    if (fd >= 0) {
        close(fd);
    }
    log_printf(ACTOR_LOG_NOTICE, "group %s: this node stays disabled until actorctl enable (%s)",
               group, path);
    return is_drained ? PARTICIPATION_DRAINED : PARTICIPATION_DISABLED;
}

// Returns 0 or an errno.
static int write_marker(const char *path, const char *text)
{
    int fd = open(path, O_WRONLY | O_CREAT | O_TRUNC | O_NONBLOCK | O_CLOEXEC, STATE_FILE_MODE);
    int error = fd < 0 || write(fd, text, strlen(text)) < 0 ? errno : 0;
    if (fd >= 0) {
        close(fd);
    }
    return error;
}

// Takes the marker's path. The marker may have been removed.
static void *flush(void *path)
{
    int fd = open(path, O_RDONLY | O_NONBLOCK | O_CLOEXEC);
    int error = fd >= 0 && fsync(fd) != 0 ? errno : atomic_file_flush_directory(path);
    if (fd >= 0) {
        close(fd);
    }
    if (error != 0) {
        log_printf(ACTOR_LOG_WARNING, "cannot flush %s: %s", (const char *)path, strerror(error));
        outcome = STORED_RECORD_FAILED;
    }
    free(path);
    flushes--;
    return NULL;
}

// Returns 0 or an errno. A thread flushes, because the loop must not wait for the disk.
static int begin_flush(const char *path)
{
    if (flushes >= FLUSHES_MAX) {
        return EBUSY;
    }
    char *copy = strdup(path);
    flushes++;
    if (copy == NULL || !thread_start_detached(flush, copy)) {
        flushes--;
        free(copy);
        return ENOMEM;
    }
    return 0;
}

enum stored_record_state maintenance_state(void)
{
    return flushes > 0 ? STORED_RECORD_WRITING : outcome;
}

int maintenance_store(const struct agent *agent, const char *group, enum participation state)
{
    char path[PATH_MAX];
    int error = 0;
    if (!stored_record_path(agent, group, "disabled", path)) {
        outcome = STORED_RECORD_NO_DIRECTORY;
        return 0;
    }
    outcome = STORED_RECORD_ON_DISK;
    if (state == PARTICIPATION_DISABLED || state == PARTICIPATION_DRAINED) {
        error = write_marker(path, state == PARTICIPATION_DRAINED ? drained : disabled);
    } else if (access(path, F_OK) != 0) { // EROFS would hide ENOENT
        return 0;
    } else if (unlink(path) != 0) {
        error = errno;
    }
    if (error == 0) {
        error = begin_flush(path);
    }
    if (error != 0) {
        log_printf(
            ACTOR_LOG_WARNING,
            "cannot update %s: %s; the effect of actorctl %s is lost when the agent restarts", path,
            strerror(error), state == PARTICIPATION_ENABLED ? "enable" : "disable");
    }
    return error;
}
