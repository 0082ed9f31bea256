// SPDX-License-Identifier: MIT
#include "stored_record.h"

#include "base/os/atomic_file.h"
#include "daemon/base/log.h"
#include "daemon/base/state_directory.h"

#include <errno.h>
#include <fcntl.h>
#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

bool stored_record_path(const struct agent *agent, const char *group, const char *kind,
                        char path[PATH_MAX])
{
    const bool is_epoch = strcmp(kind, "epoch") == 0;
    const char *directory = is_epoch ? state_directory_of_epochs() : state_directory();
    if (directory == NULL) {
        return false;
    }
    return snprintf(path, PATH_MAX, "%s/%s+%s.%s", directory, group, actor_link_name(agent->link),
                    kind) < PATH_MAX;
}

// The next write would destroy a file that an operator or a later release may be able to read.
void stored_record_set_aside(const char *path, const char *cause)
{
    char aside[PATH_MAX + sizeof ".unread"];
    snprintf(aside, sizeof aside, "%s.unread", path);
    log_printf(ACTOR_LOG_WARNING, "cannot read %s: %s; the file is ignored%s", path, cause,
               rename(path, aside) == 0 ? ", and renamed to *.unread" : "");
}

static json_t *load(const char *path, int format)
{
    int fd = open(path, O_RDONLY | O_NONBLOCK | O_CLOEXEC);
    FILE *file = fd >= 0 ? fdopen(fd, "r") : NULL;
    if (file == NULL) {
        if (errno != ENOENT) {
            stored_record_set_aside(path, strerror(errno));
        }
        if (fd >= 0) {
            close(fd);
        }
        return NULL;
    }
    json_error_t error;
    json_t *content = json_loadf(file, 0, &error), *value = NULL;
    json_int_t found = 0;
    fclose(file);
    if (content == NULL ||
        json_unpack_ex(content, &error, 0, "{sI so}", "format", &found, "record", &value) != 0) {
        stored_record_set_aside(path, error.text);
    } else if (found > format) {
        stored_record_set_aside(path, "a later release has written it");
        value = NULL;
    }
    json_incref(value);
    json_decref(content);
    return value;
}

json_t *stored_record_open(struct stored_record *record, const struct agent_group *group,
                           const char *kind, int format, bool *has_memory)
{
    char path[PATH_MAX];
    *record = (struct stored_record){.format = format};
    if (!stored_record_path(group->agent, group->settings->name, kind, path)) {
        return NULL;
    }
    record->file = atomic_file_new(path, log_file_outcome);
    *has_memory &= record->file != NULL;
    // When a group is rejoined, its last write may not have reached the file.
    char *pending = record->file != NULL ? atomic_file_pending(record->file) : NULL;
    if (pending == NULL) {
        bool exists = access(path, F_OK) == 0;
        json_t *loaded = load(path, format);
        record->is_unread = exists && loaded == NULL;
        return loaded;
    }
    json_t *content = json_loads(pending, 0, NULL);
    json_t *value = json_incref(json_object_get(content, "record"));
    json_decref(content);
    free(pending);
    return value;
}

void stored_record_write(struct stored_record *record, json_t *value)
{
    if (record->file == NULL) {
        return;
    }
    char *json = json_dumps(value, JSON_COMPACT | JSON_ENCODE_ANY);
    stored_record_write_text(record, json);
    free(json);
}

void stored_record_write_text(struct stored_record *record, const char *json)
{
    char *text = NULL;
    if (record->file == NULL) {
        return;
    }
    if (json != NULL &&
        asprintf(&text, "{\"format\":%d,\"record\":%s}", record->format, json) < 0) {
        text = NULL;
    }
    record->is_unencoded = text == NULL;
    if (text == NULL) {
        log_printf(ACTOR_LOG_WARNING, "out of memory; a record of the state directory is outdated");
        return;
    }
    atomic_file_write(record->file, text);
}

enum stored_record_state stored_record_state(const struct stored_record *record)
{
    if (record->file == NULL) {
        return STORED_RECORD_NO_DIRECTORY;
    }
    enum atomic_file_state state = atomic_file_state(record->file);
    if (record->is_unencoded || state == ATOMIC_FILE_FAILED) {
        return STORED_RECORD_FAILED;
    }
    return state == ATOMIC_FILE_WRITING ? STORED_RECORD_WRITING : STORED_RECORD_ON_DISK;
}

void stored_record_close(struct stored_record *record)
{
    atomic_file_free(record->file);
    *record = (struct stored_record){0};
}
