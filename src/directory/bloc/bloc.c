// SPDX-License-Identifier: MIT
// A server for clients of bloc, a service that gives each client a unique index for sharding work.
// All agents of a group provide the service together. Each client polls an agent over HTTP.

#include "base/os/clock.h"
#include "daemon/agent/module.h"
#include "daemon/base/descriptors.h"
#include "daemon/base/log.h"
#include "daemon/http/http_endpoint.h"
#include "daemon/http/server.h"
#include "sessions.h"

#include <errno.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <uv.h>

enum { ID_MAX_BYTES = 64, STEP_MIN_MS = 10 };

// Descriptors reserved for the rest of the agent, and for each group.
enum { OTHER_DESCRIPTORS = 64, GROUP_DESCRIPTORS = 8 };

struct bloc {
    const struct agent *agent;
    struct site site;
    struct server *server; // NULL: stopped
    struct sessions *sessions;
    struct actor *actor; // NULL: not joined yet, or stopped
    bool is_away;        // a reload has left the group, and will join it again
    uv_timer_t timer;
    struct log_failure failure; // rate-limits the warning that clients get no shard index
};

// --- Messages between agents ---------------------------------------------------------------------

// Sends a packet to the other agents. Errors are ignored, because the packet is repeated, or the
// next session table contains the same information.
static void send_packet(void *context, const uint8_t *bytes, size_t len)
{
    const struct bloc *bloc = context;
    (void)actor_tell(bloc->actor, bytes, len);
}

static void arm_timer(struct bloc *bloc);

static void step(struct bloc *bloc)
{
    if (bloc->actor != NULL) {
        size_t capacity = actor_tell_max(bloc->actor);
        sessions_step(bloc->sessions, clock_boottime_ns(), capacity, send_packet, bloc);
        const char *leader = sessions_silent_leader(bloc->sessions, clock_boottime_ns());
        if (leader != NULL) {
            log_failure_warn(&bloc->failure,
                             "bloc: the coordinator %s is not publishing client sessions, so "
                             "clients get no indexes; set --bloc on all nodes of the group",
                             leader);
        }
        arm_timer(bloc);
    }
}

static void on_timer(uv_timer_t *timer)
{
    step(timer->data);
}

static void arm_timer(struct bloc *bloc)
{
    int64_t wait_ns = sessions_due_ns(bloc->sessions) - clock_boottime_ns();
    int64_t wait_ms = wait_ns / NS_PER_MS + 1;
    uv_update_time(bloc->timer.loop);
    uv_timer_start(&bloc->timer, on_timer,
                   (uint64_t)(wait_ms > STEP_MIN_MS ? wait_ms : STEP_MIN_MS), 0);
}

static bool is_bloc_group(const struct agent_group *group)
{
    return group->settings == &group->agent->settings->groups[0];
}

static void on_message(void *self, struct agent_group *group, const char *sender,
                       const void *payload, size_t len)
{
    struct bloc *bloc = self;
    if (!is_bloc_group(group) || bloc->server == NULL || bloc->is_away) {
        return;
    }
    if (!sessions_receive(bloc->sessions, clock_boottime_ns(), sender, payload, len)) {
        log_failure_warn(&bloc->failure,
                         "bloc: %s has a different --bloc-timeout or --bloc-settle, so clients get "
                         "no indexes; use the same values on all nodes",
                         sender);
    }
    arm_timer(bloc);
}

// --- Clients -------------------------------------------------------------------------------------

__attribute__((format(printf, 2, 3))) static void print(struct response *response,
                                                        const char *format, ...)
{
    va_list args;
    va_start(args, format);
    if (vasprintf(&response->body, format, args) < 0) {
        response->body = NULL;
    }
    va_end(args);
}

static bool is_id(const char *id)
{
    size_t len = 0;
    while (id[len] > ' ' && id[len] <= '~' && len <= ID_MAX_BYTES) {
        len++;
    }
    return id[len] == '\0' && len >= 1 && len <= ID_MAX_BYTES;
}

// Returns the session ID, or NULL after setting an error response.
static const char *id_of(const struct request *request, struct response *response)
{
    const char *id = request_header(request, "Bloc-Session-ID");
    if (id == NULL || !is_id(id)) {
        response_error(
            response, 400,
            "the header Bloc-Session-ID must be 1 to 64 bytes of visible ASCII, without blanks");
        return NULL;
    }
    return id;
}

static void serve_index(void *context, const struct request *request, struct response *response)
{
    struct bloc *bloc = context;
    const char *id = id_of(request, response);
    if (id == NULL) {
        arm_timer(bloc);
        return;
    }
    struct sessions_response result = sessions_poll(bloc->sessions, clock_boottime_ns(), id);
    switch (result.state) {
    case SESSIONS_SETTLED:
        print(response, "{\"status\": \"SETTLED\", \"index\": %u, \"total\": %u}", result.index,
              result.total);
        break;
    case SESSIONS_SETTLING:
        print(response, "{\"status\": \"SETTLING\"}");
        break;
    case SESSIONS_FULL:
        response_error(response, 503, "the limit of 4096 sessions is reached");
        break;
    }
    arm_timer(bloc);
}

static void serve_session(void *context, const struct request *request, struct response *response)
{
    struct bloc *bloc = context;
    const char *id = id_of(request, response);
    if (id != NULL) {
        sessions_leave(bloc->sessions, clock_boottime_ns(), id);
    }
    arm_timer(bloc);
}

// The health check for load balancers. Unlike a poll, it creates no session.
static void serve_health(void *context, const struct request *request, struct response *response)
{
    const struct bloc *bloc = context;
    (void)request;
    if (!actor_link_is_up(bloc->agent->link)) {
        response_error(response, 503, "the link is down: this agent is not connected to its group");
    }
}

static const struct route routes[] = {
    {"GET", "/healthz", serve_health},
    {"GET", "/index", serve_index},
    {"DELETE", "/session", serve_session},
};

// --- The group -----------------------------------------------------------------------------------

static void set_gap(struct bloc *bloc, int64_t gap_ns)
{
    if (!sessions_set_gap(bloc->sessions, gap_ns)) {
        log_failure_warn(&bloc->failure,
                         "bloc: --bloc-settle is too short for the group's gap, now %.2f s, so "
                         "clients get no indexes; increase --bloc-settle",
                         (double)gap_ns / 1e9);
    }
}

static void on_event(void *self, struct agent_group *group, const struct actor_event *event,
                     const char *json)
{
    struct bloc *bloc = self;
    int64_t at_ns = clock_boottime_ns();
    (void)json;
    if (!is_bloc_group(group) || bloc->server == NULL || bloc->is_away) {
        return;
    }
    if (bloc->actor == NULL) {
        bloc->actor = group->actor;
        arm_timer(bloc);
    }
    if (event->type == ACTOR_EVENT_SETUP) {
        set_gap(bloc, event->gap_ns);
    } else if (event->type == ACTOR_EVENT_SETTLING) {
        sessions_settling(bloc->sessions, at_ns);
    } else if (event->type == ACTOR_EVENT_SETTLED) {
        struct sessions_roster roster = {event->view, event->index, event->roster.count,
                                         event->roster.names};
        sessions_settled(bloc->sessions, at_ns, &roster);
        arm_timer(bloc);
    }
}

// Returns the default for --bloc-settle: the minimum from sessions.h, plus a margin.
static int64_t default_settle_ns(const struct bloc_settings *settings, int64_t gap_ns)
{
    return sessions_settle_min_ns(settings->timeout_ns, gap_ns) + gap_ns + NS_PER_S / 2;
}

// Returns the largest gap, in steps of 10 ms, that the given --bloc-timeout and --bloc-settle
// allow, or 0 if there is none.
static int64_t largest_gap_ns(int64_t timeout_ns, int64_t settle_ns)
{
    const int64_t step_ns = 10 * NS_PER_MS;
    int64_t gap_ns = 0;
    while (sessions_settle_min_ns(timeout_ns, gap_ns + step_ns) <= settle_ns) {
        gap_ns += step_ns;
    }
    return gap_ns;
}

static struct sessions *new_sessions(const struct bloc_settings *settings, int64_t gap_ns,
                                     char *message, size_t message_size)
{
    int64_t minimum_ns = sessions_settle_min_ns(settings->timeout_ns, gap_ns);
    int64_t settle_ns =
        settings->settle_ns != 0 ? settings->settle_ns : default_settle_ns(settings, gap_ns);
    if (settle_ns < minimum_ns) {
        int64_t fitting_ns = largest_gap_ns(settings->timeout_ns, settle_ns);
        char remedy[80] = "";
        if (fitting_ns > 0) {
            snprintf(remedy, sizeof remedy, "; %g is enough with --gap %g or less",
                     (double)settle_ns / 1e9, (double)fitting_ns / 1e9);
        }
        snprintf(message, message_size,
                 "--bloc-settle: must be at least %.2f with this --bloc-timeout and --gap (timeout "
                 "+ 2 gap + 0.5 s + the larger of gap and 0.25 s)%s",
                 (double)minimum_ns / 1e9, remedy);
        return NULL;
    }
    struct sessions *sessions = sessions_new(settings->timeout_ns, settle_ns);
    if (sessions == NULL) {
        snprintf(message, message_size, "--bloc: out of memory");
        return NULL;
    }
    sessions_set_gap(sessions, gap_ns);
    return sessions;
}

static enum status fail_start(int error, const char *message)
{
    log_printf(ACTOR_LOG_ERROR, "%s", message);
    return error == -EINVAL ? STATUS_USAGE : STATUS_ERROR;
}

// Returns the HTTP connection limit: one for each possible client, because clients keep their
// connections open, or fewer if file descriptors are short.
static unsigned count_connections(const struct agent *agent)
{
    int others = OTHER_DESCRIPTORS + GROUP_DESCRIPTORS * agent->settings->group_count;
    int count = descriptors_raise(SESSIONS_MAX + others) - others;
    count = count > 1 ? count : 1;
    if (count < SESSIONS_MAX) {
        log_printf(ACTOR_LOG_WARNING,
                   "--bloc: the file descriptor limit allows only %d of 4096 client connections; "
                   "raise ulimit -Hn, or LimitNOFILE= in the unit",
                   count);
    }
    return (unsigned)count;
}

static void check_listener(const struct settings *settings, struct diagnostics *errors)
{
    struct actor_times times;
    char message[512], endpoint[32];
    if (settings->bloc.endpoint == NULL) {
        return;
    }
    actor_config_times(settings->groups[0].config, &times);
    struct sessions *sessions =
        new_sessions(&settings->bloc, times.gap_ns, message, sizeof message);
    if (sessions == NULL ||
        !http_endpoint_check(http_endpoint_of_bloc(settings->bloc.endpoint, endpoint), message,
                             sizeof message)) {
        diagnostics_add(errors, "bloc", "%s: %s", printable_text(settings->bloc.endpoint).text,
                        message);
    }
    sessions_free(sessions);
}

// Starts the server. If the address is in use or does not exist yet, that is a runtime error, not a
// usage error, so that systemd tries again.
static enum status open_bloc(struct agent *agent, void **self)
{
    const struct bloc_settings *settings = &agent->settings->bloc;
    uv_loop_t *loop = actor_link_loop(agent->link);
    struct actor_times times;
    char message[512], cause[256], endpoint[32];
    if (settings->endpoint == NULL) {
        return STATUS_OK;
    }
    actor_config_times(agent->settings->groups[0].config, &times);
    struct sessions *sessions = new_sessions(settings, times.gap_ns, message, sizeof message);
    struct bloc *bloc = sessions != NULL ? calloc(1, sizeof *bloc) : NULL;
    if (bloc == NULL) {
        sessions_free(sessions);
        return fail_start(-EINVAL, message);
    }
    bloc->agent = agent;
    bloc->site = (struct site){.routes = routes,
                               .route_count = sizeof routes / sizeof *routes,
                               .context = bloc,
                               .connections_max = count_connections(agent),
                               .evicts_idle = true};
    int error =
        server_open(&bloc->server, loop, http_endpoint_of_bloc(settings->endpoint, endpoint),
                    &bloc->site, cause, sizeof cause);
    if (error != 0) {
        snprintf(message, sizeof message, "--bloc %s: %s", settings->endpoint, cause);
        sessions_free(sessions);
        free(bloc);
        return fail_start(error, message);
    }
    bloc->sessions = sessions;
    uv_timer_init(loop, &bloc->timer);
    bloc->timer.data = bloc;
    *self = bloc;
    return STATUS_OK;
}

// Closes the HTTP server. Clients must get no further responses, because the other agents may give
// their shard indexes to other clients.
static void stop(void *self)
{
    struct bloc *bloc = self;
    if (bloc->server != NULL) {
        server_close(bloc->server);
        uv_close((uv_handle_t *)&bloc->timer, NULL);
        bloc->server = NULL;
        bloc->actor = NULL;
    }
}

// Discards all client sessions and their shard indexes. Returns false if out of memory.
static bool reset_sessions(struct bloc *bloc, const struct agent_group *group)
{
    struct actor_times times;
    char message[512];
    actor_config_times(group->settings->config, &times);
    struct sessions *sessions =
        new_sessions(&bloc->agent->settings->bloc, times.gap_ns, message, sizeof message);
    if (sessions != NULL) {
        sessions_free(bloc->sessions);
        bloc->sessions = sessions;
    }
    return sessions != NULL;
}

// Closes the HTTP server when this node leaves the group. If a reload will rejoin the group, the
// port stays open instead, and clients are told to wait (status SETTLING).
static void leave(void *self, struct agent_group *group)
{
    struct bloc *bloc = self;
    if (!is_bloc_group(group)) {
        return;
    }
    bloc->is_away = true;
    bloc->actor = NULL;
    if (!group->rejoins || !reset_sessions(bloc, group)) {
        stop(bloc);
    }
}

static void join(void *self, struct agent_group *group, bool *has_memory)
{
    struct bloc *bloc = self;
    if (is_bloc_group(group) && bloc->is_away) {
        *has_memory &= reset_sessions(bloc, group);
        bloc->is_away = false;
    }
}

// Marks the group as left. leave() does so too, but is not called after a failed join.
static void part(void *self, struct agent_group *group)
{
    struct bloc *bloc = self;
    if (is_bloc_group(group)) {
        bloc->is_away = true;
        bloc->actor = NULL;
    }
}

static void free_bloc(void *self)
{
    struct bloc *bloc = self;
    sessions_free(bloc->sessions);
    free(bloc);
}

static const struct settings_review review = {.check_listeners = check_listener};

const struct module bloc_module = {.review = &review,
                                   .open = open_bloc,
                                   .join = join,
                                   .event = on_event,
                                   .message = on_message,
                                   .leave = leave,
                                   .part = part,
                                   .stop = stop,
                                   .free = free_bloc};
