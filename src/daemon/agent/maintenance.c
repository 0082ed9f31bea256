// SPDX-License-Identifier: MIT
// Marker files that record across restarts that the operator has disabled this node in a group, or
// taken it out of the group.
#include "maintenance.h"

#include "daemon/base/log.h"
#include "stored_record.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <string.h>
#include <unistd.h>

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

// Returns 0 or an errno. The file is not synced, because the loop must not wait for the disk.
static int write_marker(const char *path, const char *text)
{
    int fd = open(path, O_WRONLY | O_CREAT | O_TRUNC | O_NONBLOCK | O_CLOEXEC, 0644);
    int error = fd < 0 || write(fd, text, strlen(text)) < 0 ? errno : 0;
    if (fd >= 0) {
        close(fd);
    }
    return error;
}

int maintenance_store(const struct agent *agent, const char *group, enum participation state)
{
    char path[PATH_MAX];
    int error = 0;
    if (!stored_record_path(agent, group, "disabled", path)) {
        return 0;
    }
    if (state == PARTICIPATION_DISABLED || state == PARTICIPATION_DRAINED) {
        error = write_marker(path, state == PARTICIPATION_DRAINED ? drained : disabled);
    } else if (access(path, F_OK) == 0 && unlink(path) != 0) { // EROFS would hide ENOENT
        error = errno;
    }
    if (error != 0) {
        log_printf(
            ACTOR_LOG_WARNING,
            "cannot update %s: %s; the effect of actorctl %s is lost when the agent restarts", path,
            strerror(error), state == PARTICIPATION_ENABLED ? "enable" : "disable");
    }
    return error;
}
