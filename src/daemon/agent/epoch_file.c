// SPDX-License-Identifier: MIT
// Stores the highest leader epoch (fencing token) of each group on disk, so that epochs keep
// growing even if all nodes restart with a wrong clock.
#include "epoch_file.h"

#include "agent.h"
#include "base/os/atomic_file.h"
#include "daemon/base/log.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <unistd.h>

struct epoch_file {
    struct atomic_file *writer; // NULL without a state directory, or if Raft stores the term
    uint64_t stored;
    bool is_restored; // the fencing token from the file has been passed to the library
};

struct epoch_files {
    struct epoch_file per_group[GROUPS_MAX];
};

// Returns 0 if the file is missing or unusable.
static uint64_t read_epoch(const char *path)
{
    char text[32] = "", *end;
    int fd = open(path, O_RDONLY | O_NONBLOCK | O_CLOEXEC);
    if (fd < 0 && errno == ENOENT) {
        return 0;
    }
    const char *error = fd < 0 || read(fd, text, sizeof text - 1) < 0 ? strerror(errno) : NULL;
    if (fd >= 0) {
        close(fd);
    }
    uint64_t epoch = strtoull(text, &end, 10);
    if (error == NULL && (end == text || strcmp(end, "\n") != 0 || epoch >= UINT64_C(1) << 53)) {
        error = "the file must hold one line with a number below 2^53";
    }
    if (error != NULL) {
        log_printf(ACTOR_LOG_WARNING,
                   "%s: %s -> the stored epoch is ignored (actorctl epoch N raises the epoch)",
                   path, error);
    }
    return error == NULL ? epoch : 0;
}

static enum status open_files(struct agent *agent, void **self)
{
    (void)agent;
    *self = calloc(1, sizeof(struct epoch_files));
    return *self != NULL ? STATUS_OK : STATUS_ERROR;
}

static void join(void *self, struct agent_group *group, bool *has_memory)
{
    struct epoch_files *files = self;
    struct epoch_file *file = &files->per_group[group->number];
    char path[PATH_MAX];
    if (group->settings->is_strict) {
        return;
    }
    if (!stored_record_path(group->agent, group->settings->name, "epoch", path)) {
        return;
    }
    *file = (struct epoch_file){.writer = atomic_file_new(path, log_file_outcome),
                                .stored = read_epoch(path)};
    *has_memory &= file->writer != NULL;
}

static void write_epoch(struct epoch_file *file, uint64_t epoch)
{
    char *text;
    if (asprintf(&text, "%" PRIu64 "\n", epoch) >= 0) {
        file->stored = epoch;
        atomic_file_write(file->writer, text);
    }
}

static void on_event(void *self, struct agent_group *group, const struct actor_event *event,
                     const char *json)
{
    struct epoch_files *files = self;
    struct epoch_file *file = &files->per_group[group->number];
    (void)event;
    (void)json;
    if (file->writer == NULL) {
        return;
    }
    // Pass the stored epoch (fencing token) to the library at the group's first event, long before
    // this node can lead.
    if (!file->is_restored) {
        file->is_restored = actor_raise_epoch(group->actor, file->stored) == ACTOR_OK;
    }
    uint64_t epoch = actor_epoch(group->actor);
    if (epoch > file->stored) {
        write_epoch(file, epoch);
    }
}

static void part(void *self, struct agent_group *group)
{
    struct epoch_files *files = self;
    atomic_file_free(files->per_group[group->number].writer);
    files->per_group[group->number] = (struct epoch_file){0};
}

const struct module epoch_file_module = {
    .open = open_files, .join = join, .event = on_event, .part = part, .free = free};

static struct epoch_file *file_of(const struct agent_group *group)
{
    const struct module_entry *entry = group->agent->modules;
    while (entry->module != &epoch_file_module) {
        entry++;
    }
    return &((struct epoch_files *)entry->self)->per_group[group->number];
}

void epoch_file_store(const struct agent_group *group)
{
    struct epoch_file *file = file_of(group);
    if (file->writer != NULL) {
        write_epoch(file, MAX(file->stored, actor_epoch(group->actor)));
    }
}

uint64_t epoch_file_stored(const struct agent_group *group)
{
    return file_of(group)->stored;
}

enum stored_record_state epoch_file_state(const struct agent_group *group)
{
    const struct stored_record record = {.file = file_of(group)->writer};
    return record.file != NULL ? stored_record_state(&record) : STORED_RECORD_ON_DISK;
}
