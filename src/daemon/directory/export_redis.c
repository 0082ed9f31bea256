// SPDX-License-Identifier: MIT
// Exports the directory of each group to Redis. A single transaction writes the whole directory, so
// readers never see a partial update. The keys that programs write are polled. doc/directory.md
// lists the keys.
#include "daemon/agent/module.h"

#include "daemon/base/log.h"
#include "daemon/base/trouble.h"
#include "daemon/redis/redis.h"
#include "directory.h"
#include "util/time_units.h"

#include <inttypes.h>
#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <uv.h>

enum {
    KEY_MAX = 256,
    PAUSE_MS = 1000,     // the delay before a refused write is retried, ...
    PAUSE_PER_KB_MS = 1, // ... plus this delay for each KB
    LAST_MS = 1000,      // the time for the final write at shutdown
    FRESH_INTERVALS = 3,
    RECEIVERS_MAX = 64,
    STRANGERS_MAX = 1024,
    WISH_MAX_BYTES = 1000,
};

enum job { TAKE_OVER, READ_RECEIVERS, READ_STRANGERS, REFRESH, WRITE };

struct shelf {                 // the state of one group
    struct agent_group *group; // NULL: none
    bool is_taken_over;        // the entries of a previous run have been restored
    bool is_stale;
    bool is_due; // the keys that programs write must be polled
    bool has_left;
};

struct store {
    struct agent *agent;
    struct redis_place place;
    struct redis *redis;
    struct log_failure writing, reading;
    uv_timer_t interval, pause, end;
    struct shelf shelves[GROUPS_MAX];
    // The current job and its results.
    enum job job;
    int at;
    char cursor[24]; // of HSCAN or SSCAN
    json_t *gathered;
    char failure[256];
    size_t written; // bytes
};

static void make_key(const struct store *store, const struct agent_group *group, const char *what,
                     char key[KEY_MAX])
{
    snprintf(key, KEY_MAX, "%s:%s:%s", actor_link_prefix(store->agent->link), group->settings->name,
             what);
}

// --- Writing -------------------------------------------------------------------------------------

static size_t add_nodes(const struct directory *directory, bool available, const char **words)
{
    size_t count = 0;
    for (size_t i = 0; i < directory->count; i++) {
        const struct directory_node *node = directory->nodes[i];
        if (node->available == available && node->json != NULL) {
            words[count++] = node->uuid;
            words[count++] = node->json;
        }
    }
    return count;
}

// Later fields overwrite earlier fields: for a duplicate UUID an available node wins over an absent
// node, and this node wins over both.
static void add_peers(struct resp_commands *commands, const struct directory *directory,
                      const char *key)
{
    const char **words = calloc(2 * directory->count + 4, sizeof(const char *));
    if (words == NULL) {
        commands->has_failed = true;
        return;
    }
    size_t count = 2;
    words[0] = "HSET";
    words[1] = key;
    count += add_nodes(directory, false, words + count);
    count += add_nodes(directory, true, words + count);
    words[count++] = directory->self.uuid;
    words[count++] = directory->self.json;
    resp_commands_add(commands, count, words);
    free(words);
}

static void add_fresh(const struct store *store, const struct shelf *shelf,
                      struct resp_commands *commands)
{
    char key[KEY_MAX], span[24];
    int64_t interval_ms = store->agent->settings->redis.interval_ns / NS_PER_MS;
    make_key(store, shelf->group, "fresh", key);
    snprintf(span, sizeof span, "%" PRId64, FRESH_INTERVALS * interval_ms);
    if (shelf->has_left) {
        resp_commands_add_words(commands, "DEL", key, NULL);
    } else {
        resp_commands_add_words(commands, "SET", key, "1", "PX", span, NULL);
    }
}

static void start_refreshing(struct store *store, const struct shelf *shelf)
{
    struct resp_commands commands = {0};
    add_fresh(store, shelf, &commands);
    store->job = REFRESH;
    redis_send(store->redis, &commands);
}

static void start_writing(struct store *store, struct shelf *shelf)
{
    const struct directory *directory = shelf->group->directory;
    char peers[KEY_MAX], self[KEY_MAX], link[KEY_MAX];
    struct resp_commands commands = {0};
    make_key(store, shelf->group, "peers", peers);
    make_key(store, shelf->group, "self", self);
    make_key(store, shelf->group, "link", link);
    resp_commands_add_words(&commands, "MULTI", NULL);
    resp_commands_add_words(&commands, "DEL", peers, NULL);
    add_peers(&commands, directory, peers);
    resp_commands_add_words(&commands, "SET", self, directory->self.uuid, NULL);
    resp_commands_add_words(&commands, "SET", link, directory->link_is_up ? "up" : "down", NULL);
    add_fresh(store, shelf, &commands);
    resp_commands_add_words(&commands, "PUBLISH", peers, directory->self.uuid, NULL);
    resp_commands_add_words(&commands, "EXEC", NULL);
    shelf->is_stale = false;
    store->job = WRITE;
    store->written = commands.len;
    redis_send(store->redis, &commands);
}

// --- Reading -------------------------------------------------------------------------------------

// A collection may exceed the size limit of a reply, so it is scanned in parts.
static void ask_for_part(struct store *store)
{
    static const char *const names[] = {"peers", "notify", "known"};
    char key[KEY_MAX];
    struct resp_commands commands = {0};
    make_key(store, store->shelves[store->at].group, names[store->job], key);
    resp_commands_add_words(&commands, store->job == READ_RECEIVERS ? "SSCAN" : "HSCAN", key,
                            store->cursor, "COUNT", "8", NULL);
    redis_send(store->redis, &commands);
}

static void start_reading(struct store *store, enum job job)
{
    store->job = job;
    strcpy(store->cursor, "0");
    json_decref(store->gathered);
    store->gathered = json_object();
    ask_for_part(store);
}

static const char *text_of(const struct resp_reply *list, size_t place)
{
    const struct resp_reply *item = place < list->count ? list->items[place] : NULL;
    bool is_text = item != NULL && item->type == RESP_STRING && strlen(item->text) == item->len;
    return is_text ? item->text : NULL;
}

static void take_node(struct store *store, const char *json)
{
    json_t *node = json != NULL ? json_loads(json, 0, NULL) : NULL;
    struct agent_group *group = store->shelves[store->at].group;
    if (node != NULL && directory_restore(group->directory, node)) {
        json_object_set_new(store->gathered, "has_changed", json_true());
    }
    json_decref(node);
}

static void gather(struct store *store, const char *key, const char *value, size_t most)
{
    bool fits = key != NULL && value != NULL && strlen(key) <= WISH_MAX_BYTES &&
                strlen(value) <= WISH_MAX_BYTES;
    if (fits && json_object_size(store->gathered) < most) {
        json_object_set_new(store->gathered, key, json_string(value));
    }
}

static void take_part(struct store *store, const struct resp_reply *list)
{
    size_t step = store->job == READ_RECEIVERS ? 1 : 2;
    for (size_t i = 0; i + step <= list->count; i += step) {
        if (store->job == TAKE_OVER) {
            take_node(store, text_of(list, i + 1));
        } else if (store->job == READ_RECEIVERS) {
            gather(store, text_of(list, i), "", RECEIVERS_MAX);
        } else {
            gather(store, text_of(list, i), text_of(list, i + 1), STRANGERS_MAX);
        }
    }
}

// --- Job scheduling ------------------------------------------------------------------------------

static void start_next(struct store *store);

static void finish_reading(struct store *store, struct shelf *shelf)
{
    bool is_known = store->failure[0] == '\0';
    struct directory *directory = shelf->group->directory;
    bool has_changed = json_object_get(store->gathered, "has_changed") != NULL;
    json_t *gathered = is_known ? json_incref(store->gathered) : NULL;
    if (store->job == TAKE_OVER) {
        shelf->is_taken_over = shelf->is_stale = true;
        json_decref(gathered);
    } else if (store->job == READ_RECEIVERS) {
        has_changed = directory_set_external(directory, gathered, NULL);
        start_reading(store, READ_STRANGERS);
    } else {
        has_changed = directory_set_external(directory, NULL, gathered);
    }
    if (has_changed) {
        store->agent->directory_changed(shelf->group);
    }
}

static void on_pause_over(uv_timer_t *timer)
{
    start_next(timer->data);
}

// A refused write is retried after a delay. Redis keeps the old content until then.
static void finish_writing(struct store *store, struct shelf *shelf)
{
    if (store->failure[0] != '\0') {
        shelf->is_stale = true;
        uint64_t pause_ms = PAUSE_MS + PAUSE_PER_KB_MS * store->written / 1024;
        uv_timer_start(&store->pause, on_pause_over, pause_ms, 0);
    } else {
        log_failure_end(&store->writing, "the Redis takes the directory again");
    }
}

static bool is_list_over(struct store *store, const struct resp_reply *reply)
{
    const char *cursor = reply->count == 2 ? text_of(reply, 0) : NULL;
    snprintf(store->cursor, sizeof store->cursor, "%s", cursor != NULL ? cursor : "0");
    if (cursor != NULL && reply->items[1] != NULL) {
        take_part(store, reply->items[1]);
    }
    return strcmp(store->cursor, "0") == 0;
}

static void on_answered(void *context, const struct resp_reply *reply, bool is_last)
{
    struct store *store = context;
    struct shelf *shelf = &store->shelves[store->at];
    const char *error = resp_reply_error(reply);
    if (error != NULL && store->failure[0] == '\0') {
        snprintf(store->failure, sizeof store->failure, "%s", error);
        bool is_writing = store->job == WRITE;
        log_failure_warn(
            is_writing ? &store->writing : &store->reading, "the Redis refuses to %s: %s",
            is_writing ? "take the directory" : "tell what is written beside it", error);
    }
    if (shelf->group == NULL) { // the group was left during the job
        if (is_last) {
            start_next(store);
        }
        return;
    }
    if (store->job < REFRESH && !is_list_over(store, reply)) {
        ask_for_part(store);
        return;
    }
    if (!is_last) {
        return;
    }
    if (store->job == WRITE) {
        finish_writing(store, shelf);
    } else if (store->job == REFRESH) {
        start_reading(store, READ_RECEIVERS);
    } else {
        finish_reading(store, shelf);
    }
    start_next(store);
}

static void start_job(struct store *store, int at)
{
    struct shelf *shelf = &store->shelves[at];
    bool may_write = shelf->group != NULL && shelf->group->directory != NULL &&
                     shelf->group->directory->self.json != NULL &&
                     !uv_is_active((uv_handle_t *)&store->pause);
    store->at = at;
    store->failure[0] = '\0';
    if (!may_write) {
        return;
    }
    if (!shelf->is_taken_over) {
        start_reading(store, TAKE_OVER);
    } else if (shelf->is_stale) {
        start_writing(store, shelf);
    } else if (shelf->is_due && !shelf->has_left) {
        shelf->is_due = false;
        start_refreshing(store, shelf);
    }
}

static void start_next(struct store *store)
{
    for (int i = 0; i < GROUPS_MAX && redis_is_idle(store->redis); i++) {
        start_job(store, i);
    }
}

// --- The connection ------------------------------------------------------------------------------

// After a reconnect the server may have lost its data or be another server.
static void on_up(void *context)
{
    struct store *store = context;
    for (int i = 0; i < GROUPS_MAX; i++) {
        store->shelves[i].is_stale = store->shelves[i].is_due = true;
    }
    start_next(store);
}

static void on_failed(void *context, const char *why)
{
    struct store *store = context;
    const struct redis_place *place = &store->place;
    log_failure_warn(&store->writing, "the Redis at %s%s: %s -> it is tried again", place->host,
                     place->path, why);
}

static void on_interval(uv_timer_t *timer)
{
    struct store *store = timer->data;
    for (int i = 0; i < GROUPS_MAX; i++) {
        store->shelves[i].is_due = true;
    }
    start_next(store);
}

// --- Module callbacks ----------------------------------------------------------------------------

static enum status open_store(struct agent *agent, void **self)
{
    static const struct redis_ops ops = {.up = on_up, .answered = on_answered, .failed = on_failed};
    const struct redis_settings *settings = &agent->settings->redis;
    uint64_t interval_ms = (uint64_t)(settings->interval_ns / NS_PER_MS);
    uv_loop_t *loop = actor_link_loop(agent->link);
    if (settings->url == NULL) {
        return STATUS_OK;
    }
    struct store *store = calloc(1, sizeof *store);
    if (store == NULL) {
        return STATUS_ERROR;
    }
    store->agent = agent;
    redis_place_read(settings->url, &store->place);
    uv_timer_init(loop, &store->interval);
    uv_timer_init(loop, &store->pause);
    uv_timer_init(loop, &store->end);
    store->interval.data = store->pause.data = store->end.data = store;
    uv_timer_start(&store->interval, on_interval, interval_ms, interval_ms);
    store->redis = redis_open(loop, &store->place, settings->password_file, &ops, store);
    *self = store;
    return store->redis != NULL ? STATUS_OK : STATUS_ERROR;
}

static void join(void *self, struct agent_group *group, bool *has_memory)
{
    struct store *store = self;
    (void)has_memory;
    store->shelves[group->number] =
        (struct shelf){.group = group, .is_stale = true, .is_due = true};
}

static void directory_changed(void *self, struct agent_group *group)
{
    struct store *store = self;
    store->shelves[group->number].is_stale = true;
    start_next(store);
}

static void on_end(uv_timer_t *timer)
{
    (void)timer; // the timer only wakes the loop
}

static void leave(void *self, struct agent_group *group)
{
    struct store *store = self;
    struct shelf *shelf = &store->shelves[group->number];
    shelf->has_left = shelf->is_stale = true;
    start_next(store);
    uv_update_time(store->end.loop);
    uv_timer_start(&store->end, on_end, LAST_MS, 0);
}

// The shutdown does not wait for a server that is unreachable or has refused the write.
static bool is_busy(const void *self)
{
    const struct store *store = self;
    return uv_is_active((const uv_handle_t *)&store->end) && redis_is_pending(store->redis);
}

static void part(void *self, struct agent_group *group)
{
    struct store *store = self;
    store->shelves[group->number] = (struct shelf){0};
}

static void stop(void *self)
{
    struct store *store = self;
    redis_close(store->redis);
    uv_close((uv_handle_t *)&store->interval, NULL);
    uv_close((uv_handle_t *)&store->pause, NULL);
    uv_close((uv_handle_t *)&store->end, NULL);
}

static void free_store(void *self)
{
    struct store *store = self;
    json_decref(store->gathered);
    free(store);
}

const struct module export_redis_module = {.open = open_store,
                                           .join = join,
                                           .directory_changed = directory_changed,
                                           .leave = leave,
                                           .is_busy = is_busy,
                                           .part = part,
                                           .stop = stop,
                                           .free = free_store};
