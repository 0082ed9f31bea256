// SPDX-License-Identifier: MIT
// Exports each group's nodes and their addresses to Redis. A single transaction writes the whole
// list, so readers never see a partial update. Also polls the keys that other programs write.
// doc/optional/directory.md lists the keys.
#include "daemon/agent/module.h"

#include "base/util/time_units.h"
#include "daemon/base/log.h"
#include "directory.h"
#include "directory/redis/redis.h"

#include <inttypes.h>
#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <uv.h>

enum {
    KEY_MAX = 256,
    RETRY_MS = 1000,     // delay before a write that Redis rejected is retried
    RETRY_PER_KB_MS = 1, // additional retry delay for each KB of the rejected write
    SHUTDOWN_MS = 1000,  // the time for the final write at shutdown
    FRESH_INTERVALS = 3,
    RECEIVERS_MAX = 64,
    LEGACY_NODES_MAX = 1024,
    ENTRY_MAX_BYTES = 1000,
};

enum job { RESTORE, READ_RECEIVERS, READ_LEGACY_NODES, REFRESH, WRITE };

struct group_export {          // the state of one group
    struct agent_group *group; // NULL: none
    bool is_restored;          // the nodes that a previous run stored in Redis have been read
    bool is_stale;
    bool is_due; // the keys are due to be rewritten, and those of other programs to be read
    bool has_left;
};

struct exporter {
    struct agent *agent;
    struct redis_url endpoint;
    struct redis *redis;
    struct log_failure writing, reading;
    uv_timer_t interval, retry, end;
    struct group_export exports[GROUPS_MAX];
    // The Redis operation in progress, and its results so far.
    enum job job;
    int at;
    char cursor[24]; // position in the running HSCAN or SSCAN
    json_t *gathered;
    char failure[256];
    size_t written; // size of the last write request, in bytes
};

static void make_key(const struct exporter *exporter, const struct agent_group *group,
                     const char *suffix, char key[KEY_MAX])
{
    snprintf(key, KEY_MAX, "%s:%s:%s", actor_link_prefix(exporter->agent->link),
             group->settings->name, suffix);
}

// --- Writing -------------------------------------------------------------------------------------

static size_t add_nodes(const struct directory *directory, bool available, const char **argv)
{
    size_t count = 0;
    for (size_t i = 0; i < directory->count; i++) {
        const struct directory_node *node = directory->nodes[i];
        if (node->available == available && node->json != NULL) {
            argv[count++] = node->uuid;
            argv[count++] = node->json;
        }
    }
    return count;
}

// Appends an HSET command with one field per node. If several nodes have the same UUID, the last
// field wins, so absent nodes come first, then available nodes, and this node last.
static void add_peers(struct resp_commands *commands, const struct directory *directory,
                      const char *key)
{
    const char **argv = calloc(2 * directory->count + 4, sizeof(const char *));
    if (argv == NULL) {
        commands->has_failed = true;
        return;
    }
    size_t count = 2;
    argv[0] = "HSET";
    argv[1] = key;
    count += add_nodes(directory, false, argv + count);
    count += add_nodes(directory, true, argv + count);
    argv[count++] = directory->self.uuid;
    argv[count++] = directory->self.json;
    resp_commands_add(commands, count, argv);
    free(argv);
}

static void add_fresh(const struct exporter *exporter, const struct group_export *state,
                      struct resp_commands *commands)
{
    char key[KEY_MAX], span[24];
    int64_t interval_ms = exporter->agent->settings->redis.interval_ns / NS_PER_MS;
    make_key(exporter, state->group, "fresh", key);
    snprintf(span, sizeof span, "%" PRId64, FRESH_INTERVALS * interval_ms);
    if (state->has_left) {
        resp_commands_add_words(commands, "DEL", key, NULL);
    } else {
        resp_commands_add_words(commands, "SET", key, "1", "PX", span, NULL);
    }
}

// A REFRESH writes the same keys, which Redis may have lost to FLUSHDB or eviction, but is no
// change.
static void start_writing(struct exporter *exporter, struct group_export *state, enum job job)
{
    const struct directory *directory = state->group->directory;
    char peers[KEY_MAX], self[KEY_MAX], link[KEY_MAX];
    struct resp_commands commands = {0};
    make_key(exporter, state->group, "peers", peers);
    make_key(exporter, state->group, "self", self);
    make_key(exporter, state->group, "link", link);
    resp_commands_add_words(&commands, "MULTI", NULL);
    resp_commands_add_words(&commands, "DEL", peers, NULL);
    add_peers(&commands, directory, peers);
    resp_commands_add_words(&commands, "SET", self, directory->self.uuid, NULL);
    resp_commands_add_words(&commands, "SET", link, directory->link_is_up ? "up" : "down", NULL);
    add_fresh(exporter, state, &commands);
    if (job == WRITE) {
        resp_commands_add_words(&commands, "PUBLISH", peers, directory->self.uuid, NULL);
    }
    resp_commands_add_words(&commands, "EXEC", NULL);
    state->is_stale = false;
    exporter->job = job;
    exporter->written = commands.len;
    redis_send(exporter->redis, &commands);
}

// --- Reading -------------------------------------------------------------------------------------

// Requests the next part of a Redis set or hash. Reading it whole could exceed the size limit of a
// reply.
static void request_scan(struct exporter *exporter)
{
    static const char *const names[] = {"peers", "notify", "known"};
    char key[KEY_MAX];
    struct resp_commands commands = {0};
    make_key(exporter, exporter->exports[exporter->at].group, names[exporter->job], key);
    resp_commands_add_words(&commands, exporter->job == READ_RECEIVERS ? "SSCAN" : "HSCAN", key,
                            exporter->cursor, "COUNT", "8", NULL);
    redis_send(exporter->redis, &commands);
}

static void start_reading(struct exporter *exporter, enum job job)
{
    exporter->job = job;
    strcpy(exporter->cursor, "0");
    json_decref(exporter->gathered);
    exporter->gathered = json_object();
    request_scan(exporter);
}

static const char *text_of(const struct resp_reply *list, size_t index)
{
    const struct resp_reply *item = index < list->count ? list->items[index] : NULL;
    bool is_text = item != NULL && item->type == RESP_STRING && strlen(item->text) == item->len;
    return is_text ? item->text : NULL;
}

static void restore_node(struct exporter *exporter, const char *json)
{
    json_t *node = json != NULL ? json_loads(json, 0, NULL) : NULL;
    struct agent_group *group = exporter->exports[exporter->at].group;
    if (node != NULL && directory_restore(group->directory, node)) {
        json_object_set_new(exporter->gathered, "has_changed", json_true());
    }
    json_decref(node);
}

static void gather(struct exporter *exporter, const char *key, const char *value, size_t limit)
{
    bool fits = key != NULL && value != NULL && strlen(key) <= ENTRY_MAX_BYTES &&
                strlen(value) <= ENTRY_MAX_BYTES;
    if (fits && json_object_size(exporter->gathered) < limit) {
        json_object_set_new(exporter->gathered, key, json_string(value));
    }
}

static void process_scan(struct exporter *exporter, const struct resp_reply *list)
{
    size_t step = exporter->job == READ_RECEIVERS ? 1 : 2;
    for (size_t i = 0; i + step <= list->count; i += step) {
        if (exporter->job == RESTORE) {
            restore_node(exporter, text_of(list, i + 1));
        } else if (exporter->job == READ_RECEIVERS) {
            gather(exporter, text_of(list, i), "", RECEIVERS_MAX);
        } else {
            gather(exporter, text_of(list, i), text_of(list, i + 1), LEGACY_NODES_MAX);
        }
    }
}

// --- Job scheduling ------------------------------------------------------------------------------

static void start_next(struct exporter *exporter);

static void finish_reading(struct exporter *exporter, struct group_export *state)
{
    bool is_known = exporter->failure[0] == '\0';
    struct directory *directory = state->group->directory;
    bool has_changed = json_object_get(exporter->gathered, "has_changed") != NULL;
    json_t *gathered = is_known ? json_incref(exporter->gathered) : NULL;
    if (exporter->job == RESTORE) {
        state->is_restored = state->is_stale = true;
        json_decref(gathered);
    } else if (exporter->job == READ_RECEIVERS) {
        has_changed = directory_set_external(directory, gathered, NULL);
        start_reading(exporter, READ_LEGACY_NODES);
    } else {
        has_changed = directory_set_external(directory, NULL, gathered);
    }
    if (has_changed) {
        CALL_MODULES(exporter->agent, directory_changed, state->group);
    }
}

static void on_retry(uv_timer_t *timer)
{
    start_next(timer->data);
}

// A refused write is retried after a delay. Redis keeps the old content until then.
static void finish_writing(struct exporter *exporter, struct group_export *state)
{
    if (exporter->failure[0] != '\0') {
        state->is_stale = true;
        uint64_t retry_ms = RETRY_MS + RETRY_PER_KB_MS * exporter->written / 1024;
        uv_timer_start(&exporter->retry, on_retry, retry_ms, 0);
    } else {
        log_failure_end(&exporter->writing, "writing the member directory to Redis works again");
    }
}

static bool is_scan_complete(struct exporter *exporter, const struct resp_reply *reply)
{
    const char *cursor = reply->count == 2 ? text_of(reply, 0) : NULL;
    snprintf(exporter->cursor, sizeof exporter->cursor, "%s", cursor != NULL ? cursor : "0");
    if (cursor != NULL && reply->items[1] != NULL) {
        process_scan(exporter, reply->items[1]);
    }
    return strcmp(exporter->cursor, "0") == 0;
}

static void on_reply(void *context, const struct resp_reply *reply, bool is_last)
{
    struct exporter *exporter = context;
    struct group_export *state = &exporter->exports[exporter->at];
    const char *error = resp_reply_error(reply);
    if (error != NULL && exporter->failure[0] == '\0') {
        snprintf(exporter->failure, sizeof exporter->failure, "%s", error);
        bool is_writing = exporter->job == WRITE;
        log_failure_warn(
            is_writing ? &exporter->writing : &exporter->reading, "Redis refuses to %s: %s",
            is_writing ? "store the directory" : "read or refresh the keys of the group", error);
    }
    if (state->group == NULL) { // this node left the group during the Redis request
        if (is_last) {
            start_next(exporter);
        }
        return;
    }
    if (exporter->job < REFRESH && !is_scan_complete(exporter, reply)) {
        request_scan(exporter);
        return;
    }
    if (!is_last) {
        return;
    }
    if (exporter->job == WRITE) {
        finish_writing(exporter, state);
    } else if (exporter->job == REFRESH) {
        start_reading(exporter, READ_RECEIVERS);
    } else {
        finish_reading(exporter, state);
    }
    start_next(exporter);
}

static void start_job(struct exporter *exporter, int at)
{
    struct group_export *state = &exporter->exports[at];
    bool may_write = state->group != NULL && state->group->directory != NULL &&
                     state->group->directory->self.json != NULL &&
                     !uv_is_active((uv_handle_t *)&exporter->retry);
    exporter->at = at;
    exporter->failure[0] = '\0';
    if (!may_write) {
        return;
    }
    if (!state->is_restored) {
        start_reading(exporter, RESTORE);
    } else if (state->is_stale) {
        start_writing(exporter, state, WRITE);
    } else if (state->is_due && !state->has_left) {
        state->is_due = false;
        start_writing(exporter, state, REFRESH);
    }
}

static void start_next(struct exporter *exporter)
{
    for (int i = 0; i < GROUPS_MAX && redis_is_idle(exporter->redis); i++) {
        start_job(exporter, i);
    }
}

// --- The connection ------------------------------------------------------------------------------

// After each connect, rewrites and rereads all keys: the server may have lost its data, or be a
// different server.
static void on_up(void *context)
{
    struct exporter *exporter = context;
    for (int i = 0; i < GROUPS_MAX; i++) {
        exporter->exports[i].is_stale = exporter->exports[i].is_due = true;
    }
    start_next(exporter);
}

static void on_failed(void *context, const char *cause)
{
    struct exporter *exporter = context;
    const struct redis_url *endpoint = &exporter->endpoint;
    log_failure_warn(&exporter->writing, "Redis at %s%s: %s -> retrying", endpoint->host,
                     endpoint->path, cause);
}

static void on_interval(uv_timer_t *timer)
{
    struct exporter *exporter = timer->data;
    for (int i = 0; i < GROUPS_MAX; i++) {
        exporter->exports[i].is_due = true;
    }
    start_next(exporter);
}

// --- Module callbacks ----------------------------------------------------------------------------

static enum status open_exporter(struct agent *agent, void **self)
{
    static const struct redis_ops ops = {.up = on_up, .answered = on_reply, .failed = on_failed};
    const struct redis_settings *settings = &agent->settings->redis;
    uint64_t interval_ms = (uint64_t)(settings->interval_ns / NS_PER_MS);
    uv_loop_t *loop = actor_link_loop(agent->link);
    if (settings->url == NULL) {
        return STATUS_OK;
    }
    struct exporter *exporter = calloc(1, sizeof *exporter);
    if (exporter == NULL) {
        return STATUS_ERROR;
    }
    exporter->agent = agent;
    redis_url_parse(settings->url, &exporter->endpoint);
    uv_timer_init(loop, &exporter->interval);
    uv_timer_init(loop, &exporter->retry);
    uv_timer_init(loop, &exporter->end);
    exporter->interval.data = exporter->retry.data = exporter->end.data = exporter;
    uv_timer_start(&exporter->interval, on_interval, interval_ms, interval_ms);
    exporter->redis =
        redis_open(loop, &exporter->endpoint, settings->password_file, &ops, exporter);
    *self = exporter;
    return exporter->redis != NULL ? STATUS_OK : STATUS_ERROR;
}

static void join(void *self, struct agent_group *group, bool *has_memory)
{
    struct exporter *exporter = self;
    (void)has_memory;
    exporter->exports[group->number] =
        (struct group_export){.group = group, .is_stale = true, .is_due = true};
}

static void directory_changed(void *self, struct agent_group *group)
{
    struct exporter *exporter = self;
    exporter->exports[group->number].is_stale = true;
    start_next(exporter);
}

static void on_end(uv_timer_t *timer)
{
    (void)timer; // the timer only wakes the loop
}

static void leave(void *self, struct agent_group *group)
{
    struct exporter *exporter = self;
    struct group_export *state = &exporter->exports[group->number];
    state->has_left = state->is_stale = true;
    start_next(exporter);
    uv_update_time(exporter->end.loop);
    uv_timer_start(&exporter->end, on_end, SHUTDOWN_MS, 0);
}

// Delays the shutdown only while a request is in flight, so not for a server that is unreachable or
// has rejected the write.
static bool is_busy(const void *self)
{
    const struct exporter *exporter = self;
    return uv_is_active((const uv_handle_t *)&exporter->end) && redis_is_pending(exporter->redis);
}

static void part(void *self, struct agent_group *group)
{
    struct exporter *exporter = self;
    exporter->exports[group->number] = (struct group_export){0};
}

static void stop(void *self)
{
    struct exporter *exporter = self;
    redis_close(exporter->redis);
    uv_close((uv_handle_t *)&exporter->interval, NULL);
    uv_close((uv_handle_t *)&exporter->retry, NULL);
    uv_close((uv_handle_t *)&exporter->end, NULL);
}

static void free_exporter(void *self)
{
    struct exporter *exporter = self;
    json_decref(exporter->gathered);
    free(exporter);
}

const struct module export_redis_module = {.open = open_exporter,
                                           .join = join,
                                           .directory_changed = directory_changed,
                                           .leave = leave,
                                           .is_busy = is_busy,
                                           .part = part,
                                           .stop = stop,
                                           .free = free_exporter};
