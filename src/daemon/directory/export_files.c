// SPDX-License-Identifier: MIT
// Writes the directory of a group to files: JSON for programs, and a hosts file for a name server.
// A file is written only when its content changes, and at most twice a second unless a hook waits.
#include "daemon/agent/file_wait.h"
#include "daemon/agent/module.h"

#include "daemon/base/atomic_file.h"
#include "daemon/base/now.h"
#include "hosts_block.h"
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
    struct saver *saver; // NULL: the file is not configured
    char *last;          // the text that was last written; NULL: none
};

struct group_sheets {
    struct seat *seat;
    struct sheet peers, hosts;
    uv_timer_t timer;
    bool is_stale;
    uint64_t ends_ms; // the deadline of the final writes, in loop time; 0: the group is not left
};

struct sheets {
    uv_loop_t *loop;
    struct group_sheets *of_seat[GROUPS_MAX];
};

// --- Writing -------------------------------------------------------------------------------------

// Takes ownership of `text`. NULL, after a failed allocation, skips the write.
static void write_sheet(struct sheet *sheet, char *text)
{
    char *copy = text != NULL ? strdup(text) : NULL;
    bool is_known = sheet->last != NULL && text != NULL && sheets_are_equal(sheet->last, text);
    if (copy == NULL || is_known) {
        free(text);
        free(copy);
        return;
    }
    free(sheet->last);
    sheet->last = copy;
    saver_write(sheet->saver, text);
}

static void write_both(struct group_sheets *group)
{
    const struct seat *seat = group->seat;
    group->is_stale = false;
    if (group->peers.saver != NULL) {
        write_sheet(&group->peers,
                    sheet_of_peers(seat->directory, seat->settings->name, now_utc_ms()));
    }
    if (group->hosts.saver != NULL) {
        write_sheet(&group->hosts, hosts_block_update(seat->directory, seat->settings->name));
    }
}

static bool is(const struct sheet *sheet, enum saver_state state)
{
    return sheet->saver != NULL && saver_state(sheet->saver) == state;
}

static void forget_failed(struct sheet *sheet)
{
    if (is(sheet, SAVER_HAS_FAILED)) {
        free(sheet->last);
        sheet->last = NULL;
    }
}

static void on_timer(uv_timer_t *timer)
{
    struct group_sheets *group = timer->data;
    bool has_failed = is(&group->peers, SAVER_HAS_FAILED) || is(&group->hosts, SAVER_HAS_FAILED);
    bool is_writing = is(&group->peers, SAVER_IS_WRITING) || is(&group->hosts, SAVER_IS_WRITING);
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

static void listed(void *self, struct seat *seat)
{
    const struct sheets *sheets = self;
    struct group_sheets *group = sheets->of_seat[seat->number];
    if (group == NULL || seat->directory == NULL) {
        return;
    }
    bool is_urgent = group->ends_ms == 0 && has_waiting_hook(seat->settings);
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
static void take_over(const struct seat *seat)
{
    json_t *old = read_old(seat->settings->peers_file);
    const char *group = json_string_value(json_object_get(old, "group"));
    if (group != NULL && strcmp(group, seat->settings->name) == 0) {
        size_t index;
        const json_t *node;
        json_array_foreach(json_object_get(old, "peers"), index, node)
        {
            directory_take_over(seat->directory, node);
        }
    }
    json_decref(old);
}

// --- Life cycle ----------------------------------------------------------------------------------

static enum status open_sheets(struct agent *agent, void **self)
{
    struct sheets *sheets = calloc(1, sizeof *sheets);
    if (sheets == NULL) {
        return STATUS_TROUBLE;
    }
    sheets->loop = actor_link_loop(agent->link);
    *self = sheets;
    return STATUS_OK;
}

static bool open_sheet(struct sheet *sheet, const char *path, saver_merge_fn *merge)
{
    sheet->saver = path != NULL ? saver_new_shared(path, merge) : NULL;
    return path == NULL || sheet->saver != NULL;
}

static void open_group(struct sheets *sheets, struct seat *seat, bool *has_memory)
{
    const struct group_settings *settings = seat->settings;
    if ((settings->peers_file == NULL && settings->hosts_file == NULL) || !*has_memory) {
        return;
    }
    struct group_sheets *group = calloc(1, sizeof *group);
    sheets->of_seat[seat->number] = group;
    if (group == NULL) {
        *has_memory = false;
        return;
    }
    group->seat = seat;
    uv_timer_init(sheets->loop, &group->timer);
    group->timer.data = group;
    *has_memory = open_sheet(&group->peers, settings->peers_file, NULL) &&
                  open_sheet(&group->hosts, settings->hosts_file, hosts_block_apply);
}

static void join(void *self, struct seat *seat, bool *has_memory)
{
    open_group(self, seat, has_memory);
    if (seat->settings->peers_file != NULL && *has_memory) {
        take_over(seat);
    }
}

static void leave(void *self, struct seat *seat)
{
    const struct sheets *sheets = self;
    struct group_sheets *group = sheets->of_seat[seat->number];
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
        const struct group_sheets *group = sheets->of_seat[i];
        is_busy |= group != NULL && group->ends_ms != 0 &&
                   uv_is_active((const uv_handle_t *)&group->timer);
    }
    return is_busy;
}

static void on_closed(uv_handle_t *handle)
{
    free(handle->data);
}

static void free_sheet(struct sheet *sheet)
{
    saver_free(sheet->saver);
    free(sheet->last);
}

static void part(void *self, struct seat *seat)
{
    struct sheets *sheets = self;
    struct group_sheets *group = sheets->of_seat[seat->number];
    sheets->of_seat[seat->number] = NULL;
    if (group != NULL) {
        free_sheet(&group->peers);
        free_sheet(&group->hosts);
        uv_close((uv_handle_t *)&group->timer, on_closed);
    }
}

static bool is_same_path(const char *a, const char *b)
{
    return a == NULL || b == NULL ? a == b : strcmp(a, b) == 0;
}

// A file that the settings no longer name is left unchanged.
static void on_reload(void *self, struct seat *seat, const struct group_settings *old,
                      bool *has_memory)
{
    if (!is_same_path(old->peers_file, seat->settings->peers_file) ||
        !is_same_path(old->hosts_file, seat->settings->hosts_file)) {
        part(self, seat);
        open_group(self, seat, has_memory);
        listed(self, seat);
    }
}

const struct sink scribe_sink = {.open = open_sheets,
                                 .join = join,
                                 .reload = on_reload,
                                 .listed = listed,
                                 .leave = leave,
                                 .is_busy = is_busy,
                                 .part = part,
                                 .free = free};
