// SPDX-License-Identifier: MIT
// Writes a group's nodes and their addresses to files: JSON for programs, and a hosts file for a
// name server. A file is written only when its content changes, and at most twice a second, unless
// a hook is waiting to read it.
#include "daemon/agent/file_wait.h"
#include "daemon/agent/module.h"

#include "base/os/atomic_file.h"
#include "base/os/clock.h"
#include "daemon/agent/uv_handle.h"
#include "daemon/base/log.h"
#include "hosts_block.h"
#include "render.h"

#include <fcntl.h>
#include <jansson.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>
#include <uv.h>

// WRITE_INTERVAL_MS is the minimum time between two writes, and RETRY_MS the delay after a failed
// write. At shutdown the last writes get SHUTDOWN_MS to finish, and are checked every POLL_MS.
enum {
    WRITE_INTERVAL_MS = 500,
    RETRY_MS = 5000,
    SHUTDOWN_MS = 1000,
    POLL_MS = 10,
    READ_MAX_BYTES = 32 << 20
};

struct export_file {
    struct atomic_file *writer; // NULL: the file is not configured
    char *last;                 // the text that was last written; NULL: none
};

struct group_files {
    struct agent_group *group;
    struct export_file peers, hosts;
    uv_timer_t timer;
    bool is_stale;
    uint64_t ends_ms; // loop time by which the last writes must end; 0: still in the group
};

struct exporter {
    uv_loop_t *loop;
    struct group_files *per_group[GROUPS_MAX];
};

// --- Writing -------------------------------------------------------------------------------------

// Writes `text` to the file unless it is unchanged, and takes ownership of `text`. If `text` is
// NULL because an allocation failed, nothing is written.
static void write_file(struct export_file *file, char *text)
{
    char *copy = text != NULL ? strdup(text) : NULL;
    bool is_known = file->last != NULL && text != NULL && render_is_equal(file->last, text);
    if (copy == NULL || is_known) {
        free(text);
        free(copy);
        return;
    }
    free(file->last);
    file->last = copy;
    atomic_file_write(file->writer, text);
}

static void write_both(struct group_files *files)
{
    const struct agent_group *group = files->group;
    files->is_stale = false;
    if (files->peers.writer != NULL) {
        write_file(&files->peers,
                   render_peers(group->directory, group->settings->name, clock_realtime_ms()));
    }
    if (files->hosts.writer != NULL) {
        write_file(&files->hosts, hosts_block_update(group->directory, group->settings->name));
    }
}

static bool has_state(const struct export_file *file, enum atomic_file_state state)
{
    return file->writer != NULL && atomic_file_state(file->writer) == state;
}

static void forget_failed(struct export_file *file)
{
    if (has_state(file, ATOMIC_FILE_FAILED)) {
        free(file->last);
        file->last = NULL;
    }
}

static void on_timer(uv_timer_t *timer)
{
    struct group_files *files = timer->data;
    bool has_failed = has_state(&files->peers, ATOMIC_FILE_FAILED) ||
                      has_state(&files->hosts, ATOMIC_FILE_FAILED);
    bool is_writing = has_state(&files->peers, ATOMIC_FILE_WRITING) ||
                      has_state(&files->hosts, ATOMIC_FILE_WRITING);
    if (files->ends_ms != 0) {
        if (!is_writing || uv_now(timer->loop) >= files->ends_ms) {
            uv_timer_stop(timer);
        }
    } else if (files->is_stale || has_failed) {
        forget_failed(&files->peers);
        forget_failed(&files->hosts);
        write_both(files);
        uv_timer_start(timer, on_timer, has_failed ? RETRY_MS : WRITE_INTERVAL_MS, 0);
    } else if (is_writing) {
        uv_timer_start(timer, on_timer, WRITE_INTERVAL_MS, 0);
    }
}

static bool has_waiting_hook(const struct group_settings *settings)
{
    bool has = false;
    for (int i = 0; i < settings->hook_count; i++) {
        for (int type = 0; type <= (int)ACTOR_EVENT_CHANGE; type++) {
            has |= (settings->hooks[i].events >> type & 1) != 0 &&
                   file_wait_applies((enum actor_event_type)type);
        }
    }
    return has;
}

static void directory_changed(void *self, struct agent_group *group)
{
    const struct exporter *exporter = self;
    struct group_files *files = exporter->per_group[group->number];
    if (files == NULL || group->directory == NULL) {
        return;
    }
    bool is_urgent = files->ends_ms == 0 && has_waiting_hook(group->settings);
    if (uv_is_active((uv_handle_t *)&files->timer) && !is_urgent) {
        files->is_stale = true;
    } else {
        write_both(files);
        uv_timer_start(&files->timer, on_timer, WRITE_INTERVAL_MS, 0);
    }
}

// --- Restoring the entries of a previous run -----------------------------------------------------

static json_t *read_old(const char *path)
{
    struct stat info;
    int fd = open(path, O_RDONLY | O_NONBLOCK | O_CLOEXEC);
    bool is_file =
        fd >= 0 && fstat(fd, &info) == 0 && S_ISREG(info.st_mode) && info.st_size <= READ_MAX_BYTES;
    json_t *old = is_file ? json_loadfd(fd, 0, NULL) : NULL;
    if (fd >= 0) {
        close(fd);
    }
    return old;
}

// Restores the list of known nodes from the --peers file of a previous run. A malformed file, or
// the file of another group, is ignored.
static void restore_entries(const struct agent_group *group)
{
    json_t *old = read_old(group->settings->peers_file);
    const char *name = json_string_value(json_object_get(old, "group"));
    if (name != NULL && strcmp(name, group->settings->name) == 0) {
        size_t index;
        const json_t *node;
        json_array_foreach(json_object_get(old, "peers"), index, node)
        {
            directory_restore(group->directory, node);
        }
    }
    json_decref(old);
}

// --- Life cycle ----------------------------------------------------------------------------------

static enum status open_exporter(struct agent *agent, void **self)
{
    struct exporter *exporter = calloc(1, sizeof *exporter);
    if (exporter == NULL) {
        return STATUS_ERROR;
    }
    exporter->loop = actor_link_loop(agent->link);
    *self = exporter;
    return STATUS_OK;
}

static bool open_file(struct export_file *file, const char *path, atomic_file_merge_fn *merge)
{
    file->writer = path != NULL ? atomic_file_new_shared(path, merge, log_file_outcome) : NULL;
    return path == NULL || file->writer != NULL;
}

static void open_group(struct exporter *exporter, struct agent_group *group, bool *has_memory)
{
    const struct group_settings *settings = group->settings;
    if ((settings->peers_file == NULL && settings->hosts_file == NULL) || !*has_memory) {
        return;
    }
    struct group_files *files = calloc(1, sizeof *files);
    exporter->per_group[group->number] = files;
    if (files == NULL) {
        *has_memory = false;
        return;
    }
    files->group = group;
    uv_timer_init(exporter->loop, &files->timer);
    files->timer.data = files;
    *has_memory = open_file(&files->peers, settings->peers_file, NULL) &&
                  open_file(&files->hosts, settings->hosts_file, hosts_block_apply);
}

static void join(void *self, struct agent_group *group, bool *has_memory)
{
    open_group(self, group, has_memory);
    if (group->settings->peers_file != NULL && *has_memory) {
        restore_entries(group);
    }
}

static void leave(void *self, struct agent_group *group)
{
    const struct exporter *exporter = self;
    struct group_files *files = exporter->per_group[group->number];
    if (files != NULL) {
        write_both(files);
        uv_update_time(exporter->loop);
        files->ends_ms = uv_now(exporter->loop) + SHUTDOWN_MS;
        uv_timer_start(&files->timer, on_timer, 0, POLL_MS);
    }
}

static bool is_busy(const void *self)
{
    const struct exporter *exporter = self;
    bool is_busy = false;
    for (int i = 0; i < GROUPS_MAX; i++) {
        const struct group_files *files = exporter->per_group[i];
        is_busy |= files != NULL && files->ends_ms != 0 &&
                   uv_is_active((const uv_handle_t *)&files->timer);
    }
    return is_busy;
}

static void free_file(struct export_file *file)
{
    atomic_file_free(file->writer);
    free(file->last);
}

static void part(void *self, struct agent_group *group)
{
    struct exporter *exporter = self;
    struct group_files *files = exporter->per_group[group->number];
    exporter->per_group[group->number] = NULL;
    if (files != NULL) {
        free_file(&files->peers);
        free_file(&files->hosts);
        uv_close((uv_handle_t *)&files->timer, free_handle_data);
    }
}

static bool is_same_path(const char *a, const char *b)
{
    return a == NULL || b == NULL ? a == b : strcmp(a, b) == 0;
}

// Switches to the new files if their paths have changed. The old files stay on disk unchanged.
static void on_reload(void *self, struct agent_group *group, const struct group_settings *old,
                      bool *has_memory)
{
    if (!is_same_path(old->peers_file, group->settings->peers_file) ||
        !is_same_path(old->hosts_file, group->settings->hosts_file)) {
        part(self, group);
        open_group(self, group, has_memory);
        directory_changed(self, group);
    }
}

const struct module export_files_module = {.open = open_exporter,
                                           .join = join,
                                           .reload = on_reload,
                                           .directory_changed = directory_changed,
                                           .leave = leave,
                                           .is_busy = is_busy,
                                           .part = part,
                                           .free = free};
