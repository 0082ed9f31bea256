// SPDX-License-Identifier: MIT
// Writes the directory of a group to files: JSON for programs, and a hosts file for a name server.
// A file is written only when its content changes, and at most twice a second unless a hook waits.
#include "daemon/agent/file_wait.h"
#include "daemon/agent/module.h"

#include "daemon/agent/uv_handle.h"
#include "daemon/base/atomic_file.h"
#include "hosts_block.h"
#include "os/clock.h"
#include "render.h"

#include <fcntl.h>
#include <jansson.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>
#include <uv.h>

// PAUSE_MS: between two writes. RETRY_MS: after a failed write. LAST_MS: the time for the final
// writes, which are polled every LOOK_MS.
enum { PAUSE_MS = 500, RETRY_MS = 5000, LAST_MS = 1000, LOOK_MS = 10, READ_MAX_BYTES = 32 << 20 };

struct sheet {
    struct atomic_file *saver; // NULL: the file is not configured
    char *last;                // the text that was last written; NULL: none
};

struct group_sheets {
    struct agent_group *agent_group;
    struct sheet peers, hosts;
    uv_timer_t timer;
    bool is_stale;
    uint64_t ends_ms; // the deadline of the final writes, in loop time; 0: the group is not left
};

struct sheets {
    uv_loop_t *loop;
    struct group_sheets *per_group[GROUPS_MAX];
};

// --- Writing -------------------------------------------------------------------------------------

// Takes ownership of `text`. NULL, after a failed allocation, skips the write.
static void write_sheet(struct sheet *sheet, char *text)
{
    char *copy = text != NULL ? strdup(text) : NULL;
    bool is_known = sheet->last != NULL && text != NULL && render_is_equal(sheet->last, text);
    if (copy == NULL || is_known) {
        free(text);
        free(copy);
        return;
    }
    free(sheet->last);
    sheet->last = copy;
    atomic_file_write(sheet->saver, text);
}

static void write_both(struct group_sheets *group)
{
    const struct agent_group *agent_group = group->agent_group;
    group->is_stale = false;
    if (group->peers.saver != NULL) {
        write_sheet(&group->peers, render_peers(agent_group->directory, agent_group->settings->name,
                                                clock_realtime_ms()));
    }
    if (group->hosts.saver != NULL) {
        write_sheet(&group->hosts,
                    hosts_block_update(agent_group->directory, agent_group->settings->name));
    }
}

static bool is(const struct sheet *sheet, enum atomic_file_state state)
{
    return sheet->saver != NULL && atomic_file_state(sheet->saver) == state;
}

static void forget_failed(struct sheet *sheet)
{
    if (is(sheet, ATOMIC_FILE_FAILED)) {
        free(sheet->last);
        sheet->last = NULL;
    }
}

static void on_timer(uv_timer_t *timer)
{
    struct group_sheets *group = timer->data;
    bool has_failed =
        is(&group->peers, ATOMIC_FILE_FAILED) || is(&group->hosts, ATOMIC_FILE_FAILED);
    bool is_writing =
        is(&group->peers, ATOMIC_FILE_WRITING) || is(&group->hosts, ATOMIC_FILE_WRITING);
    if (group->ends_ms != 0) {
        if (!is_writing || uv_now(timer->loop) >= group->ends_ms) {
            uv_timer_stop(timer);
        }
    } else if (group->is_stale || has_failed) {
        forget_failed(&group->peers);
        forget_failed(&group->hosts);
        write_both(group);
        uv_timer_start(timer, on_timer, has_failed ? RETRY_MS : PAUSE_MS, 0);
    } else if (is_writing) {
        uv_timer_start(timer, on_timer, PAUSE_MS, 0);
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

static void directory_changed(void *self, struct agent_group *agent_group)
{
    const struct sheets *sheets = self;
    struct group_sheets *group = sheets->per_group[agent_group->number];
    if (group == NULL || agent_group->directory == NULL) {
        return;
    }
    bool is_urgent = group->ends_ms == 0 && has_waiting_hook(agent_group->settings);
    if (uv_is_active((uv_handle_t *)&group->timer) && !is_urgent) {
        group->is_stale = true;
    } else {
        write_both(group);
        uv_timer_start(&group->timer, on_timer, PAUSE_MS, 0);
    }
}

// --- Restoring the entries of a previous run -----------------------------------------------------

static json_t *read_old(const char *path)
{
    struct stat about;
    int fd = open(path, O_RDONLY | O_NONBLOCK | O_CLOEXEC);
    bool is_file = fd >= 0 && fstat(fd, &about) == 0 && S_ISREG(about.st_mode) &&
                   about.st_size <= READ_MAX_BYTES;
    json_t *old = is_file ? json_loadfd(fd, 0, NULL) : NULL;
    if (fd >= 0) {
        close(fd);
    }
    return old;
}

// A malformed file, or the file of another group, is ignored.
static void take_over(const struct agent_group *agent_group)
{
    json_t *old = read_old(agent_group->settings->peers_file);
    const char *group = json_string_value(json_object_get(old, "group"));
    if (group != NULL && strcmp(group, agent_group->settings->name) == 0) {
        size_t index;
        const json_t *node;
        json_array_foreach(json_object_get(old, "peers"), index, node)
        {
            directory_restore(agent_group->directory, node);
        }
    }
    json_decref(old);
}

// --- Life cycle ----------------------------------------------------------------------------------

static enum status open_sheets(struct agent *agent, void **self)
{
    struct sheets *sheets = calloc(1, sizeof *sheets);
    if (sheets == NULL) {
        return STATUS_ERROR;
    }
    sheets->loop = actor_link_loop(agent->link);
    *self = sheets;
    return STATUS_OK;
}

static bool open_sheet(struct sheet *sheet, const char *path, atomic_file_merge_fn *merge)
{
    sheet->saver = path != NULL ? atomic_file_new_shared(path, merge) : NULL;
    return path == NULL || sheet->saver != NULL;
}

static void open_group(struct sheets *sheets, struct agent_group *agent_group, bool *has_memory)
{
    const struct group_settings *settings = agent_group->settings;
    if ((settings->peers_file == NULL && settings->hosts_file == NULL) || !*has_memory) {
        return;
    }
    struct group_sheets *group = calloc(1, sizeof *group);
    sheets->per_group[agent_group->number] = group;
    if (group == NULL) {
        *has_memory = false;
        return;
    }
    group->agent_group = agent_group;
    uv_timer_init(sheets->loop, &group->timer);
    group->timer.data = group;
    *has_memory = open_sheet(&group->peers, settings->peers_file, NULL) &&
                  open_sheet(&group->hosts, settings->hosts_file, hosts_block_apply);
}

static void join(void *self, struct agent_group *agent_group, bool *has_memory)
{
    open_group(self, agent_group, has_memory);
    if (agent_group->settings->peers_file != NULL && *has_memory) {
        take_over(agent_group);
    }
}

static void leave(void *self, struct agent_group *agent_group)
{
    const struct sheets *sheets = self;
    struct group_sheets *group = sheets->per_group[agent_group->number];
    if (group != NULL) {
        write_both(group);
        uv_update_time(sheets->loop);
        group->ends_ms = uv_now(sheets->loop) + LAST_MS;
        uv_timer_start(&group->timer, on_timer, 0, LOOK_MS);
    }
}

static bool is_busy(const void *self)
{
    const struct sheets *sheets = self;
    bool is_busy = false;
    for (int i = 0; i < GROUPS_MAX; i++) {
        const struct group_sheets *group = sheets->per_group[i];
        is_busy |= group != NULL && group->ends_ms != 0 &&
                   uv_is_active((const uv_handle_t *)&group->timer);
    }
    return is_busy;
}

static void free_sheet(struct sheet *sheet)
{
    atomic_file_free(sheet->saver);
    free(sheet->last);
}

static void part(void *self, struct agent_group *agent_group)
{
    struct sheets *sheets = self;
    struct group_sheets *group = sheets->per_group[agent_group->number];
    sheets->per_group[agent_group->number] = NULL;
    if (group != NULL) {
        free_sheet(&group->peers);
        free_sheet(&group->hosts);
        uv_close((uv_handle_t *)&group->timer, free_handle_data);
    }
}

static bool is_same_path(const char *a, const char *b)
{
    return a == NULL || b == NULL ? a == b : strcmp(a, b) == 0;
}

// A file that the settings no longer name is left unchanged.
static void on_reload(void *self, struct agent_group *agent_group, const struct group_settings *old,
                      bool *has_memory)
{
    if (!is_same_path(old->peers_file, agent_group->settings->peers_file) ||
        !is_same_path(old->hosts_file, agent_group->settings->hosts_file)) {
        part(self, agent_group);
        open_group(self, agent_group, has_memory);
        directory_changed(self, agent_group);
    }
}

const struct module export_files_module = {.open = open_sheets,
                                           .join = join,
                                           .reload = on_reload,
                                           .directory_changed = directory_changed,
                                           .leave = leave,
                                           .is_busy = is_busy,
                                           .part = part,
                                           .free = free};
