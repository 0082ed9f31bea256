// SPDX-License-Identifier: MIT
// Fuzzes the queries, headers and bodies of the API, of bloc and of `sync-listen`. An input has up
// to four requests, with a form feed after each. Their streams stay open until the input's end.
//
//   METHOD ROUTE GROUP     as in the table of routes, and the text for its *
//   KEY=VALUE              any number of these, each both a parameter and a header
//   an empty line, and the body
//
// The handlers read the agent's state, so one agent on the local bus serves all inputs, and a fault
// may need earlier ones. The linker diverts the HTTP server to this file, which calls the handlers.
#include "daemon/agent/actions.h"
#include "daemon/agent/agent.h"
#include "daemon/base/log.h"
#include "daemon/base/state_directory.h"
#include "daemon/groups.h"
#include "daemon/http/server.h"
#include "daemon/http/stream.h"
#include "daemon/modules/modules.h"
#include "input_lines.h"

#include <ftw.h>
#include <jansson.h>
#include <microhttpd.h>
#include <stdio.h>
#include <sys/socket.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

enum { SITES = 3, REQUESTS_MAX = 4, FIELDS_MAX = 12, PATH_BYTES = 100 };

static char directory[] = "/tmp/fuzz-api-XXXXXX";
static struct settings settings;
static struct agent agent;
static const struct site *sites[SITES];
static int site_count;

static struct field {
    char *key, *value;
} fields[FIELDS_MAX];
static int field_count;

static struct stream *streams[REQUESTS_MAX];
static int stream_count;

// --- In the place of the server and the files ----------------------------------------------------

// NOLINTBEGIN(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp): the linker's names
int __wrap_server_open(struct server **server, struct uv_loop_s *loop, const char *endpoint,
                       const struct site *site, char *message, size_t message_size);
void __wrap_server_close(struct server *server);
const char *__wrap_MHD_lookup_connection_value(struct MHD_Connection *connection,
                                               enum MHD_ValueKind kind, const char *key);
const union MHD_ConnectionInfo *__wrap_MHD_get_connection_info(struct MHD_Connection *connection,
                                                               enum MHD_ConnectionInfoType type,
                                                               ...);
int __wrap_actor_strict_backup(struct actor_strict *strict, const char *path,
                               actor_answer_fn *on_done, void *context);

int __wrap_server_open(struct server **server, struct uv_loop_s *loop, const char *endpoint,
                       const struct site *site, char *message, size_t message_size)
{
    (void)loop;
    // The fourth listener is the default socket, which has the routes of the first.
    if (site_count == SITES) {
        snprintf(message, message_size, "%s is not opened", endpoint);
        return -1;
    }
    *server = (struct server *)&sites[site_count];
    sites[site_count++] = site;
    return 0;
}

void __wrap_server_close(struct server *server)
{
    (void)server;
}

const char *__wrap_MHD_lookup_connection_value(struct MHD_Connection *connection,
                                               enum MHD_ValueKind kind, const char *key)
{
    (void)connection;
    (void)kind;
    for (int i = 0; i < field_count; i++) {
        if (strcmp(fields[i].key, key) == 0) {
            return fields[i].value;
        }
    }
    return NULL;
}

const union MHD_ConnectionInfo *__wrap_MHD_get_connection_info(struct MHD_Connection *connection,
                                                               enum MHD_ConnectionInfoType type,
                                                               ...)
{
    static struct sockaddr_storage client = {.ss_family = AF_UNIX};
    static union MHD_ConnectionInfo info;
    (void)connection;
    assert(type == MHD_CONNECTION_INFO_CLIENT_ADDRESS);
    info.client_addr = (struct sockaddr *)&client;
    return &info;
}

// An input must not choose a file to write.
int __wrap_actor_strict_backup(struct actor_strict *strict, const char *path,
                               actor_answer_fn *on_done, void *context)
{
    (void)strict;
    (void)path;
    (void)on_done;
    (void)context;
    return ACTOR_ESTATE;
}
// NOLINTEND(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp)

// --- In the place of the daemon, which never reloads, leaves a group or resets a member ----------

static void end(struct agent *ended, enum status status)
{
    (void)ended;
    (void)status;
    abort(); // no request may end the agent
}

static bool set_drained(struct agent_group *group, bool is_drained)
{
    (void)group;
    return !is_drained;
}

static bool reset_member(struct agent_group *group, const char *backup, actor_answer_fn *on_done,
                         void *context)
{
    (void)group;
    (void)backup;
    (void)on_done;
    (void)context;
    return false;
}

static void await_stop(struct agent *waiting)
{
    (void)waiting;
}

static uint64_t request_reload(struct agent *reloaded)
{
    (void)reloaded;
    return 1;
}

static void preview_reload(struct agent *reloaded, struct reload_report *report)
{
    (void)reloaded;
    (void)report;
}

// --- The agent -----------------------------------------------------------------------------------

static int remove_entry(const char *path, const struct stat *status, int type, struct FTW *place)
{
    (void)status;
    (void)type;
    (void)place;
    return remove(path);
}

static void remove_directory(void)
{
    nftw(directory, remove_entry, 4, FTW_DEPTH | FTW_PHYS);
}

static void read_settings(void)
{
    static char path[PATH_BYTES];
    static char *argv[] = {"actord", "-c", path, NULL};
    struct diagnostics errors = {0};
    snprintf(path, sizeof path, "%s/conf", directory);

    FILE *file = fopen(path, "we");
    assert(file != NULL);
    fprintf(file,
            "node = self\ntransport = \"local:%s/bus\"\n"
            "listen = {\"127.0.0.1:1\", none}\nbloc = \"127.0.0.1:2\"\n"
            "sync-listen = \"127.0.0.1:3\"\n"
            "group g { expected = {pump1, pump2} }\n"
            "group s { strict = \"%s/store\"  strict-expect = 1 }\n",
            directory, directory);
    fclose(file);

    const bool is_read = settings_read(&settings, 3, argv, &errors);
    for (int i = 0; i < errors.count && i < DIAGNOSTICS_MAX; i++) {
        fprintf(stderr, "%s\n", errors.lines[i]);
    }
    assert(is_read);
}

static void start_agent(void)
{
    struct diagnostics errors = {0};
    const char *made = mkdtemp(directory);
    assert(made != NULL);
    atexit(remove_directory);
    setenv("STATE_DIRECTORY", directory, 1);
    setenv("XDG_RUNTIME_DIR", directory, 1);
    log_open();
    state_directory_open(NULL, NULL);
    read_settings();

    agent = (struct agent){.settings = &settings,
                           .end = end,
                           .set_drained = set_drained,
                           .reset_member = reset_member,
                           .await_stop = await_stop,
                           .request_reload = request_reload,
                           .preview_reload = preview_reload};
    const int error = actor_link_new(&agent.link, settings.link);
    assert(error == ACTOR_OK);
    enum status status = modules_open(&agent);
    for (int i = 0; i < settings.group_count && status == STATUS_OK; i++) {
        status = groups_join(&agent, &settings.groups[i], &errors);
    }
    assert(status == STATUS_OK && site_count == SITES);
}

// --- Requests ------------------------------------------------------------------------------------

static void finish(struct response *response)
{
    assert(response->status >= 200 && response->status < 600);
    if (response->body != NULL && response->type == NULL) {
        // Only the largest integers of a value are beyond jansson.
        json_error_t error;
        json_t *json = json_loads(response->body, JSON_DECODE_ANY | JSON_ALLOW_NUL, &error);
        assert(json != NULL || json_error_code(&error) == json_error_numeric_overflow);
        json_decref(json);
    }
    free(response->body);

    if (response->stream != NULL) {
        streams[stream_count++] = response->stream;
    }
    actor_link_dispatch(agent.link);
}

static void serve(const struct site *site, struct request *request)
{
    // The client has no token, so admission is only tried, and decides nothing.
    if (site->admit != NULL) {
        struct response refusal = {.status = MHD_HTTP_OK};
        site->admit(site->admit_context, request, &refusal);
        free(refusal.body);
    }

    struct response response = {.status = MHD_HTTP_OK};
    site->routes[request->route].serve(site->context, request, &response);
    finish(&response);
}

static void route(struct request *request)
{
    for (int i = 0; i < SITES; i++) {
        for (request->route = 0; request->route < sites[i]->route_count; request->route++) {
            const struct route *route = &sites[i]->routes[request->route];
            if (!strcmp(route->method, request->method) && !strcmp(route->path, request->path)) {
                serve(sites[i], request);
                return;
            }
        }
    }
}

static void read_fields(struct span *rest)
{
    for (field_count = 0; field_count < FIELDS_MAX; field_count++) {
        struct span line = span_take(rest, '\n');
        if (line.len == 0) {
            return;
        }
        fields[field_count].key = span_text(span_take(&line, '='));
        fields[field_count].value = span_text(line);
    }
}

static void play(struct span rest)
{
    struct span line = span_take(&rest, '\n');
    char *method = span_text(span_take(&line, ' '));
    char *path = span_text(span_take(&line, ' '));
    read_fields(&rest);
    char *body = span_text(rest);
    struct request request = {.method = method, .path = path, .body = body, .body_len = rest.len};
    if (strchr(path, '*') != NULL && line.len < sizeof request.part) {
        memcpy(request.part, line.bytes, line.len);
    }

    route(&request);

    for (int i = 0; i < field_count; i++) {
        free(fields[i].key);
        free(fields[i].value);
    }
    field_count = 0;
    free(method);
    free(path);
    free(body);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    if (agent.link == NULL) {
        start_agent();
    }

    struct span rest = {data, size};
    for (int i = 0; i < REQUESTS_MAX && rest.len > 0; i++) {
        play(span_take(&rest, '\f'));
    }
    while (stream_count > 0) {
        stream_free(streams[--stream_count]); // the client disconnects
    }
    return 0;
}
