// SPDX-License-Identifier: MIT
#include "strict_routes.h"

#include "base/format/cbor_json.h"
#include "base/format/exact_json.h"
#include "base/os/clock.h"
#include "daemon/api/api_state.h"
#include "daemon/api/auth.h"
#include "daemon/api/control.h"
#include "daemon/api/event_stream.h"
#include "daemon/http/stream.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <jansson.h>
#include <libgen.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <unistd.h>

enum {
    BAD_REQUEST = 400,
    UNAUTHORIZED = 401,
    CONFLICT = 409,
    UNAVAILABLE = 503,
    STATUS_MAX = 65536
};

#define TIMEOUT_S 10.0
#define TTL_S 10.0

static bool is_strict(const struct agent_group *group, struct response *response)
{
    if (group->strict == NULL) {
        response_error(response, CONFLICT, "%s is not a strict group (see actord --strict)",
                       group->settings->name);
    }
    return group->strict != NULL;
}

void strict_routes_status(struct agent_group *group, struct response *response)
{
    char *text = is_strict(group, response) ? malloc(STATUS_MAX) : NULL;
    if (text != NULL && actor_strict_status(group->strict, text, STATUS_MAX) < 0) {
        free(text);
        text = NULL;
    }
    response->body = text != NULL ? text : response->body;
}

// --- Limits on clients ---------------------------------------------------------------------------

// Clients that may wait for a long time (locks, and calls with "wait") are counted against their
// own limit. They therefore cannot crowd out the ordinary call that would end their wait.
enum quota { QUOTA_WAITERS, QUOTA_CALLS, QUOTAS };

// Each client uses two file descriptors. At QUOTA_MAX, all clients together still fit the usual
// limit of 1,024 descriptors.
enum { QUOTA_MIN = 8, QUOTA_MAX = 192, CLIENT_DESCRIPTORS = 2, OTHER_DESCRIPTORS = 256 };

static unsigned clients[QUOTAS];

static unsigned quota_size(void)
{
    static unsigned size;
    if (size == 0) {
        struct rlimit limit = {.rlim_cur = RLIM_INFINITY};
        getrlimit(RLIMIT_NOFILE, &limit);
        rlim_t spare = limit.rlim_cur > OTHER_DESCRIPTORS ? limit.rlim_cur - OTHER_DESCRIPTORS : 0;
        size = (unsigned)MIN(MAX(spare / CLIENT_DESCRIPTORS / QUOTAS, QUOTA_MIN), QUOTA_MAX);
    }
    return size;
}

unsigned strict_routes_clients_max(void)
{
    return QUOTAS * quota_size();
}

// --- Deferred responses --------------------------------------------------------------------------

// A pending request. Freed once the result has arrived and the connection has closed.
struct pending {
    const struct agent_group *group;
    struct stream *stream; // NULL: the connection has closed
    bool has_responded;
    enum quota quota;
    char *export_path;        // temporary database copy for a backup download, or NULL
    char *object, *operation; // names from a call request; otherwise NULL
    bool is_read;
    json_t *remarks; // further fields of the response if the request succeeds, or NULL
};

static void pending_free(struct pending *pending)
{
    free(pending->export_path);
    free(pending->object);
    free(pending->operation);
    json_decref(pending->remarks);
    free(pending);
}

static void on_disconnect(void *context, const struct stream *stream)
{
    struct pending *pending = context;
    (void)stream;
    pending->stream = NULL;
    clients[pending->quota]--;
    if (pending->has_responded) {
        pending_free(pending);
    } else if (pending->group->strict != NULL) {
        // Cancel the call: a waiting "take" would otherwise remove an item that nobody receives.
        actor_call_cancel(pending->group->strict, pending);
    }
}

// Creates a request whose response is sent later, and counts it against `quota`. Returns NULL,
// after setting a response, if the quota is used up or memory is short.
static struct pending *defer_within(enum quota quota, const struct agent_group *group,
                                    struct response *response)
{
    if (clients[quota] >= quota_size()) {
        json_t *busy = json_pack(
            "{s:s, s:n, s:i, s:o}", "result", "busy", "answer", "index", 0, "message",
            json_sprintf("busy: %u clients already wait at this agent; try again", quota_size()));
        response->body = json_dumps(busy, 0);
        json_decref(busy);
        return NULL;
    }
    struct pending *pending = calloc(1, sizeof *pending);
    struct stream *stream = pending != NULL ? stream_new(on_disconnect, pending) : NULL;
    if (stream == NULL) {
        response_error(response, UNAVAILABLE, "out of memory");
        free(pending);
        return NULL;
    }
    pending->group = group;
    pending->stream = stream;
    pending->quota = quota;
    clients[quota]++;
    response->stream = stream;
    return pending;
}

static struct pending *defer_response(const struct agent_group *group, struct response *response)
{
    return defer_within(QUOTA_CALLS, group, response);
}

// Converts a CBOR value to JSON text. Returns NULL on failure. The text is at most eight times as
// long (a 3-byte half float takes up to 24 characters), unless the value has maps within map keys.
static char *answer_text(const void *value, size_t len)
{
    size_t size = 8 * len + sizeof "null";
    char *text = malloc(size);
    if (text != NULL && actor_cbor_to_json(value, len, text, size) < 0) {
        free(text);
        return NULL;
    }
    return text;
}

// Writes the result of a call as JSON. The text is formatted without Jansson, which cannot
// represent all integers and map keys of a CBOR value.
static void write_result(struct stream *stream, int result, const void *value, size_t len,
                         uint64_t index)
{
    char *text = answer_text(value, len), *line;
    int used = asprintf(&line, "{\"result\": \"%s\", \"answer\": %s, \"index\": %" PRIu64 "}",
                        actor_result_name(text != NULL ? result : ACTOR_FULL),
                        text != NULL ? text : "null", index);
    if (used >= 0) {
        stream_write(stream, line, (size_t)used);
        free(line);
    }
    free(text);
}

// Takes the reference to `json`.
static void write_json(struct stream *stream, json_t *json)
{
    char *text = json_dumps(json, 0);
    if (text != NULL) {
        stream_write(stream, text, strlen(text));
    }
    free(text);
    json_decref(json);
}

static void pending_finish(struct pending *pending)
{
    pending->has_responded = true;
    if (pending->stream != NULL) {
        stream_end(pending->stream); // on_disconnect() frees `pending`
    } else {
        pending_free(pending);
    }
}

static void write_bad_call(const struct pending *pending, uint64_t index)
{
    char message[512];
    bool is_explained = actor_explain_bad_call(pending->object, pending->operation,
                                               pending->is_read, message, sizeof message) > 0;
    json_t *json = json_pack("{s:s, s:n, s:I, s:s*}", "result", "bad", "answer", "index",
                             (json_int_t)index, "message", is_explained ? message : NULL);
    write_json(pending->stream, json);
}

static void write_done_with_remarks(const struct pending *pending)
{
    json_t *json = json_pack("{s:s, s:n, s:i}", "result", "done", "answer", "index", 0);
    json_object_update(json, pending->remarks);
    write_json(pending->stream, json);
}

static void on_result(void *context, int result, const void *value, size_t len, uint64_t index)
{
    struct pending *pending = context;
    if (pending->stream != NULL && result == ACTOR_BAD && pending->object != NULL &&
        pending->operation != NULL) {
        write_bad_call(pending, index);
    } else if (pending->stream != NULL && result == ACTOR_DONE && pending->remarks != NULL) {
        write_done_with_remarks(pending);
    } else if (pending->stream != NULL) {
        write_result(pending->stream, result, value, len, index);
    }
    pending_finish(pending);
}

// --- Calls ---------------------------------------------------------------------------------------

static int64_t time_of(const json_t *body, const char *key, double default_s)
{
    const json_t *value = json_object_get(body, key);
    double seconds = json_is_number(value) ? json_number_value(value) : default_s;
    return seconds >= 0 && seconds < 1e9 ? (int64_t)(seconds * 1e9) : 0;
}

// Encodes "arguments" as CBOR. Returns the length, 0 if the key is absent, or a negative value on
// an error.
static int parse_arguments(const json_t *body, uint8_t *bytes, size_t size)
{
    json_t *arguments = json_object_get(body, "arguments");
    if (arguments == NULL) {
        return 0;
    }
    return json_is_array(arguments) ? cbor_json_encode(arguments, INT_MAX, true, bytes, size) : -1;
}

// Returns the string under `key`, or NULL if it is missing or contains U+0000. The body may contain
// that character in arguments, but it would truncate a name.
static const char *name_of(const json_t *body, const char *key)
{
    const json_t *value = json_object_get(body, key);
    const char *name = json_string_value(value);
    return name != NULL && strlen(name) == json_string_length(value) ? name : NULL;
}

// Returns false for an unknown read level.
static bool parse_read_level(const json_t *body, bool *reads, enum actor_read *level)
{
    static const char *const levels[] = {"sure", "lease", "here"};
    const char *name = name_of(body, "read");
    *reads = json_is_string(json_object_get(body, "read"));
    for (int i = 0; i < 3; i++) {
        if (name != NULL && strcmp(name, levels[i]) == 0) {
            *level = (enum actor_read)i;
            return true;
        }
    }
    return !*reads;
}

static enum quota quota_of_call(const json_t *body, const char *operation)
{
    const json_t *options = json_array_get(json_object_get(body, "arguments"), 0);
    bool waits = strcmp(operation, "take") == 0 && json_is_true(json_object_get(options, "wait"));
    return waits ? QUOTA_WAITERS : QUOTA_CALLS;
}

void strict_routes_call(struct agent_group *group, const json_t *body, struct response *response)
{
    uint8_t arguments[65536];
    const char *object = name_of(body, "object");
    const char *operation = name_of(body, "operation");
    int len = parse_arguments(body, arguments, sizeof arguments), error;
    enum actor_read level = ACTOR_READ_SURE;
    bool reads;
    if (!is_strict(group, response)) {
        return;
    }
    if (object == NULL || operation == NULL || len < 0 || !parse_read_level(body, &reads, &level)) {
        response_error(
            response, BAD_REQUEST,
            "the body must be {\"object\": \"KIND/NAME\", \"operation\": NAME, \"arguments\": "
            "[...]}, of at most 64 KiB; \"read\" must be \"sure\", \"lease\" or \"here\"");
        return;
    }
    struct pending *pending = defer_within(quota_of_call(body, operation), group, response);
    if (pending == NULL) {
        return;
    }
    // An ordinary call gets its headers together with the result. A client that may wait for long
    // gets them at once, as a sign that its request was accepted.
    if (pending->quota == QUOTA_CALLS) {
        stream_withhold(pending->stream);
    }
    pending->object = strdup(object);
    pending->operation = strdup(operation);
    pending->is_read = reads;
    int64_t timeout_ns = time_of(body, "timeout", TIMEOUT_S);
    const void *bytes = len > 0 ? arguments : NULL;
    error = reads ? actor_read(group->strict, level, object, operation, bytes, (size_t)len,
                               timeout_ns, on_result, pending)
                  : actor_call(group->strict, object, operation, bytes, (size_t)len, timeout_ns,
                               on_result, pending);
    if (error != ACTOR_OK) {
        on_result(pending, error == ACTOR_EINVAL ? ACTOR_BAD : ACTOR_BUSY, NULL, 0, 0);
    }
}

// --- Export --------------------------------------------------------------------------------------

// An export is a backup that the client downloads and saves, because a sandboxed agent cannot write
// to the client's files. The download has parts of PART_BYTES, which bounds the agent's memory and
// the duration of each request.

enum { PART_BYTES = 256 * 1024 };

// Each group's latest copy of its Raft database for a backup download, as an open but unlinked
// file. The file is closed after its last part is sent, or when the next copy is made.
static struct exported {
    int64_t id; // 0: none
    int64_t bytes;
    int fd;
} exports[GROUPS_MAX];

static void export_close(struct exported *copy)
{
    if (copy->id != 0) {
        close(copy->fd);
        copy->id = 0;
    }
}

// Opens the database copy at `path` for download, and returns the JSON response (ID and size) as a
// new reference. The ID is derived from the clock, so that a restarted agent does not reuse an ID.
static json_t *export_open(struct exported *copy, const char *path)
{
    static int64_t last_id;
    struct stat info;
    export_close(copy);
    int fd = open(path, O_RDONLY | O_CLOEXEC);
    if (fd < 0 || fstat(fd, &info) != 0) {
        json_t *error = json_sprintf("cannot open %s: %s", path, strerror(errno));
        if (fd >= 0) {
            close(fd);
        }
        return json_pack("{s:s, s:o}", "result", "bad", "answer", error);
    }
    int64_t time_ms = clock_realtime_ms();
    last_id = time_ms > last_id ? time_ms : last_id + 1;
    *copy = (struct exported){.id = last_id, .bytes = info.st_size, .fd = fd};
    return json_pack("{s:s, s:{s:I, s:I}}", "result", "done", "answer", "id", (json_int_t)copy->id,
                     "bytes", (json_int_t)copy->bytes);
}

static void respond_with_export(const struct pending *pending)
{
    json_t *response = export_open(&exports[pending->group->number], pending->export_path);
    json_object_update(response, pending->remarks);
    write_json(pending->stream, response);
}

static void on_exported(void *context, int result, const void *value, size_t len, uint64_t index)
{
    struct pending *pending = context;
    if (pending->stream != NULL && result == ACTOR_DONE) {
        respond_with_export(pending);
    } else if (pending->stream != NULL) {
        write_result(pending->stream, result, value, len, index);
    }
    unlink(pending->export_path);
    rmdir(dirname(pending->export_path));
    pending_finish(pending);
}

// Creates a private directory for a temporary copy of the Raft database. It lies next to the
// database, where the agent has write access. Returns the path for the copy, or NULL after setting
// an error response.
static char *prepare_export(const struct agent_group *group, struct response *response)
{
    json_t *status = api_state_strict_json(group);
    const char *store = json_string_value(json_object_get(status, "store"));
    char directory[PATH_MAX], *path = NULL;
    snprintf(directory, sizeof directory, "%s-export", store != NULL ? store : "");
    if (store == NULL || strcmp(store, "none") == 0) {
        response_error(response, CONFLICT,
                       "this member has no store to copy (see actord --strict)");
    } else if ((mkdir(directory, S_IRWXU) != 0 && errno != EEXIST) ||
               asprintf(&path, "%s/copy", directory) < 0) {
        response_error(response, UNAVAILABLE, "cannot create %s: %s", directory, strerror(errno));
        path = NULL;
    }
    json_decref(status);
    return path;
}

// Returns the fields that say why a backup from this node may have old data, or NULL.
static json_t *backup_remarks(const struct agent_group *group)
{
    json_t *status = api_state_strict_json(group), *remarks = NULL;
    const char *cause = json_string_value(json_object_get(status, "stale"));
    if (cause != NULL) {
        remarks = json_pack("{s:b, s:o}", "stale", true, "warning",
                            json_sprintf("the backup is written, but its data may be old or "
                                         "missing, because %s; make a backup on an intact member",
                                         cause));
    } else if (!json_is_true(json_object_get(status, "quorum"))) {
        // The recovery from a lost majority needs such a backup, so it is no failure.
        remarks = json_pack("{s:s}", "warning",
                            "the backup is written, but this member has no leader, so another "
                            "member may have newer data");
    }
    json_decref(status);
    return remarks;
}

static void export_store(struct agent_group *group, struct response *response)
{
    char *path = prepare_export(group, response);
    struct pending *pending = path != NULL ? defer_response(group, response) : NULL;
    if (pending == NULL) {
        free(path);
        return;
    }
    pending->export_path = path;
    pending->remarks = backup_remarks(group);
    export_close(&exports[group->number]);
    unlink(path); // a crash may have left an old copy
    if (actor_strict_backup(group->strict, path, on_exported, pending) != ACTOR_OK) {
        on_result(pending, ACTOR_BUSY, NULL, 0, 0);
    }
}

static void on_part_sent(void *context, const struct stream *stream)
{
    (void)context;
    (void)stream;
}

static void send_part(struct exported *copy, int64_t offset, struct response *response)
{
    char *part = malloc(PART_BYTES);
    ssize_t len = part != NULL ? pread(copy->fd, part, PART_BYTES, (off_t)offset) : -1;
    response->stream = len >= 0 ? stream_new(on_part_sent, NULL) : NULL;
    if (response->stream == NULL) {
        response_error(response, UNAVAILABLE, "cannot read the export: %s", strerror(errno));
    } else {
        response->type = "application/octet-stream";
        stream_write(response->stream, part, (size_t)len);
        stream_end(response->stream);
    }
    free(part);
    if (response->stream == NULL || offset + len == copy->bytes) {
        export_close(copy);
    }
}

static void download(const struct agent_group *group, const json_t *body, struct response *response)
{
    struct exported *copy = &exports[group->number];
    json_int_t offset = json_integer_value(json_object_get(body, "offset"));
    if (copy->id == 0 || copy->id != json_integer_value(json_object_get(body, "what"))) {
        response_error(response, CONFLICT,
                       "no such export: another backup or a restart has replaced it; try again");
    } else if (offset < 0 || offset >= copy->bytes) {
        response_error(response, BAD_REQUEST, "\"offset\" must be 0 to %" PRId64, copy->bytes - 1);
    } else {
        send_part(copy, offset, response);
    }
}

// --- Members -------------------------------------------------------------------------------------

static bool has_text(const json_t *object, const char *key, const char *text)
{
    const char *value = json_string_value(json_object_get(object, key));
    return value != NULL && strcmp(value, text) == 0;
}

// Returns the warning for an `add` that takes a voter's vote, or NULL for any other node.
static json_t *add_remarks(const struct agent_group *group, const char *node)
{
    json_t *status = api_state_strict_json(group);
    int named = 0, voters = 0; // a node that has lost its store is listed twice for a while
    const json_t *member;
    size_t i;
    json_array_foreach(json_object_get(status, "members"), i, member)
    {
        if (has_text(member, "name", node) || has_text(member, "id", node)) {
            named++;
            voters += has_text(member, "role", "voter");
        }
    }
    json_decref(status);

    if (voters == 0 || voters < named) {
        return NULL;
    }
    return json_pack("{s:o}", "warning",
                     json_sprintf("%s was a voter, and has lost its vote; unless the leader gives "
                                  "it back, run `actorctl strict promote %s`",
                                  node, node));
}

// Returns the message for a change that was not made, or NULL if its result says enough.
static json_t *explain_refusal(const struct agent_group *group, int result, const void *value,
                               size_t len)
{
    json_t *message = NULL;
    if (result == ACTOR_BUSY && len > 0) {
        char *text = answer_text(value, len);
        message = text != NULL ? json_loads(text, JSON_DECODE_ANY, NULL) : NULL;
        free(text);
    } else if (result == ACTOR_NO_LEADER) {
        json_t *status = api_state_strict_json(group);
        const char *obstacle = json_string_value(json_object_get(status, "waits_for"));
        if (obstacle != NULL) {
            message = json_sprintf("no-leader, so nothing was changed: %s", obstacle);
        }
        json_decref(status);
    }
    return message;
}

static void on_changed(void *context, int result, const void *value, size_t len, uint64_t index)
{
    struct pending *pending = context;
    json_t *message =
        pending->stream != NULL ? explain_refusal(pending->group, result, value, len) : NULL;
    if (message == NULL) {
        on_result(pending, result, value, len, index);
        return;
    }

    write_json(pending->stream,
               json_pack("{s:s, s:n, s:i, s:o}", "result", actor_result_name(result), "answer",
                         "index", 0, "message", message));
    pending_finish(pending);
}

static void change_role(struct agent_group *group, const json_t *body, const char *node,
                        enum actor_role role, struct response *response)
{
    struct pending *pending = defer_response(group, response);
    if (pending == NULL) {
        return;
    }

    if (has_text(body, "do", "add")) {
        pending->remarks = add_remarks(group, node);
    }
    if (actor_strict_change(group->strict, node, role, time_of(body, "timeout", TIMEOUT_S),
                            on_changed, pending) != ACTOR_OK) {
        on_result(pending, ACTOR_NONE, NULL, 0, 0);
    }
}

static void back_up(struct agent_group *group, const char *file, struct response *response)
{
    if (file == NULL) {
        response_error(response, BAD_REQUEST, "the file name is missing");
        return;
    }
    struct pending *pending = defer_response(group, response);
    if (pending == NULL) {
        return;
    }

    pending->remarks = backup_remarks(group);
    if (actor_strict_backup(group->strict, file, on_result, pending) != ACTOR_OK) {
        on_result(pending, ACTOR_NONE, NULL, 0, 0);
    }
}

static void reset_member(struct agent_group *group, const char *backup, struct response *response)
{
    struct pending *pending = defer_response(group, response);
    if (pending != NULL && !group->agent->reset_member(group, backup, on_result, pending)) {
        on_result(pending, ACTOR_BUSY, NULL, 0, 0);
    }
}

static void create(struct agent_group *group, struct response *response)
{
    struct pending *pending = defer_response(group, response);
    if (pending != NULL && actor_strict_create(group->strict, on_result, pending) != ACTOR_OK) {
        on_result(pending, ACTOR_BUSY, NULL, 0, 0);
    }
}

// Restores the Raft database from a backup file. Refused while this node belongs to a cluster,
// because two clusters would then share a history.
static void restore(struct agent_group *group, const char *file, struct response *response)
{
    json_t *status = api_state_strict_json(group);
    bool is_free = json_is_null(json_object_get(status, "cluster"));
    json_decref(status);
    if (file == NULL || file[0] != '/') {
        response_error(response, BAD_REQUEST, "the backup must be given as an absolute path");
    } else if (!is_free) {
        response_error(
            response, CONFLICT,
            "this node is in a cluster, and would rejoin it after a reset; to replace the "
            "cluster's data, follow \"Restoring a backup\" in doc/optional/strict.md");
    } else if (access(file, R_OK) != 0) {
        response_error(response, BAD_REQUEST, "the agent cannot read %s: %s", file,
                       strerror(errno));
    } else {
        reset_member(group, file, response);
    }
}

static void set_version(struct agent_group *group, const json_t *body, struct response *response)
{
    const json_t *version = json_object_get(body, "what");
    json_int_t number = json_integer_value(version);
    if (!json_is_integer(version) || number < 0 || number > INT32_MAX) {
        response_error(response, BAD_REQUEST, "the version must be a non-negative integer");
        return;
    }
    struct pending *pending = defer_response(group, response);
    if (pending != NULL && actor_strict_set_version(group->strict, (unsigned)number,
                                                    time_of(body, "timeout", TIMEOUT_S), on_result,
                                                    pending) != ACTOR_OK) {
        on_result(pending, ACTOR_DENIED, NULL, 0, 0);
    }
}

static void respond_done(int error, const char *message, struct response *response)
{
    if (error != ACTOR_OK) {
        response_error(response, CONFLICT, "%s", message);
        return;
    }
    response->body = strdup("{\"result\": \"done\"}");
}

static void hand_over(struct agent_group *group, const char *node, struct response *response)
{
    if (control_refuse_if_paused(group, response)) {
        return;
    }
    CALL_MODULES(group->agent, handing_over, group, true);
    int error = actor_hand_over(group->actor, node);
    if (error != ACTOR_OK) {
        CALL_MODULES(group->agent, handing_over, group, false);
    }
    respond_done(error,
                 error == ACTOR_ESTATE ? "this node does not lead"
                                       : "no other voter of that name can take over now",
                 response);
}

void strict_routes_change(struct agent_group *group, const json_t *body, struct response *response)
{
    static const struct {
        const char *action;
        enum actor_role role;
    } roles[] = {{"add", ACTOR_OBSERVER},
                 {"demote", ACTOR_OBSERVER},
                 {"promote", ACTOR_VOTER},
                 {"remove", ACTOR_NO_MEMBER},
                 {"leave", ACTOR_NO_MEMBER}};
    const char *action = json_string_value(json_object_get(body, "do"));
    const char *node = json_string_value(json_object_get(body, "node"));
    if (!is_strict(group, response)) {
        return;
    }
    action = action != NULL ? action : "";
    node = node != NULL ? node : actor_link_name(group->agent->link);
    for (size_t i = 0; i < sizeof roles / sizeof *roles; i++) {
        if (strcmp(action, roles[i].action) == 0) {
            change_role(group, body, node, roles[i].role, response);
            return;
        }
    }
    if (strcmp(action, "create") == 0) {
        create(group, response);
    } else if (strcmp(action, "solo") == 0) {
        respond_done(actor_strict_solo(group->strict),
                     "this node is not in a cluster, or has none of the cluster's data", response);
    } else if (strcmp(action, "handover") == 0) {
        node = json_string_value(json_object_get(body, "what"));
        hand_over(group, node != NULL ? node : "", response);
    } else if (strcmp(action, "snapshot") == 0) {
        actor_strict_snapshot(group->strict);
        respond_done(ACTOR_OK, "", response);
    } else if (strcmp(action, "backup") == 0) {
        back_up(group, json_string_value(json_object_get(body, "what")), response);
    } else if (strcmp(action, "export") == 0) {
        export_store(group, response);
    } else if (strcmp(action, "download") == 0) {
        download(group, body, response);
    } else if (strcmp(action, "restore") == 0) {
        restore(group, json_string_value(json_object_get(body, "what")), response);
    } else if (strcmp(action, "reset") == 0) {
        reset_member(group, NULL, response);
    } else if (strcmp(action, "version") == 0) {
        set_version(group, body, response);
    } else {
        response_error(
            response, BAD_REQUEST,
            "\"do\" must be one of: create, add, remove, promote, demote, leave, handover, solo, "
            "reset, version, snapshot, backup, export, download or restore");
    }
}

// --- Locks ---------------------------------------------------------------------------------------

// A lock held on behalf of a client, and released when the client disconnects.
struct lock_client {
    struct agent_group *group;
    struct stream *stream; // NULL: the client has disconnected
    char name[264];
    bool is_released;
};

static void send_lock_event(const struct lock_client *lock_client, const char *event,
                            int64_t until_ns, uint64_t token, const char *reason)
{
    json_t *json = json_pack("{s:s, s:s, s:s, s:f, s:I, s:s?}", "event", event, "group",
                             lock_client->group->settings->name, "lock", lock_client->name, "until",
                             (double)until_ns / 1e9, "token", (json_int_t)token, "reason", reason);
    char *text = exact_json_dumps(json, 0);
    if (text != NULL && lock_client->stream != NULL) {
        stream_send_event(lock_client->stream, text);
    }
    free(text);
    json_decref(json);
}

static void on_lock(void *context, const char *lock, int64_t until_ns, uint64_t token,
                    const char *reason)
{
    struct lock_client *lock_client = context;
    (void)lock;
    send_lock_event(lock_client, until_ns != 0 ? "lock" : "unlock", until_ns, token, reason);
    if (until_ns == 0) {
        lock_client->is_released = true;
        if (lock_client->stream != NULL) {
            stream_end(lock_client->stream);
        }
    }
}

static void on_lock_disconnect(void *context, const struct stream *stream)
{
    struct lock_client *lock_client = context;
    (void)stream;
    if (!lock_client->is_released && lock_client->group->strict != NULL) {
        actor_lock_release(lock_client->group->strict, lock_client->name, lock_client);
    }
    clients[QUOTA_WAITERS]--;
    free(lock_client);
}

struct lock_query {
    const char *name;
    double ttl_s, timeout_s;
    bool waits;
};

// Returns -1 for a value that is not a number.
static double query_number(const struct request *request, const char *key, double default_value)
{
    const char *text = request_query(request, key);
    char *end = NULL;
    double number = text != NULL ? strtod(text, &end) : default_value;
    return text == NULL || (end != text && *end == '\0') ? number : -1;
}

static bool parse_lock_query(const struct request *request, struct lock_query *query)
{
    const char *wait = request_query(request, "wait");
    query->name = request_query(request, "name");
    query->waits = wait != NULL && strcmp(wait, "0") != 0 && strcmp(wait, "false") != 0;
    query->ttl_s = query_number(request, "ttl", TTL_S);
    query->timeout_s = query_number(request, "timeout", query->waits ? 0 : TIMEOUT_S);
    return query->name != NULL && query->ttl_s >= 1 && query->ttl_s <= 3600 &&
           query->timeout_s >= 0 && query->timeout_s < 9e9;
}

// Returns NULL if out of memory. The client is freed with its stream.
static struct lock_client *lock_client_new(struct agent_group *group, const char *name)
{
    struct lock_client *lock_client = calloc(1, sizeof *lock_client);
    struct stream *stream =
        lock_client != NULL ? stream_new(on_lock_disconnect, lock_client) : NULL;
    if (stream == NULL) {
        free(lock_client);
        return NULL;
    }
    lock_client->group = group;
    lock_client->stream = stream;
    snprintf(lock_client->name, sizeof lock_client->name, "%s", name);
    clients[QUOTA_WAITERS]++;
    return lock_client;
}

static void request_lock(struct agent_group *group, const struct lock_query *query,
                         struct response *response)
{
    struct lock_client *lock_client = lock_client_new(group, query->name);
    if (lock_client == NULL) {
        response_error(response, UNAVAILABLE, "out of memory");
        return;
    }
    int error =
        actor_lock_request(group->strict, query->name, (int64_t)(query->ttl_s * 1e9), query->waits,
                           (int64_t)(query->timeout_s * 1e9), on_lock, lock_client);
    if (error == ACTOR_OK) {
        send_lock_event(lock_client, "asked", 0, 0, NULL);
        response->type = "text/event-stream";
        response->stream = lock_client->stream;
        return;
    }
    lock_client->is_released = true;
    stream_free(lock_client->stream);
    if (error == ACTOR_EINVAL) {
        response_error(response, BAD_REQUEST,
                       "the name of a lock must be 1 to 251 bytes of UTF-8, without a slash");
    } else {
        response_error(response, UNAVAILABLE, "this node has too many lock requests");
    }
}

void strict_routes_lock(struct agent_group *group, const struct request *request,
                        struct response *response)
{
    struct lock_query query;
    if (!is_strict(group, response)) {
        return;
    }
    if (!auth_may_change(group->agent, request)) {
        response_error(response, UNAUTHORIZED,
                       "a lock over TCP needs the header \"Authorization: Bearer TOKEN\", with the "
                       "token from --token-file");
    } else if (!parse_lock_query(request, &query)) {
        response_error(response, BAD_REQUEST,
                       "the query needs name=NAME; ttl must be 1 to 3600 s, and timeout must be 0 "
                       "(no limit) or more");
    } else if (clients[QUOTA_WAITERS] >= quota_size()) {
        response_error(response, UNAVAILABLE, "%u clients already wait or hold locks at this agent",
                       quota_size());
    } else {
        request_lock(group, &query, response);
    }
}
