// SPDX-License-Identifier: MIT
// actor_follow(): drives presence/follow_rules.c from a plain connection, in a thread of its own.
#include "asyncactor/follow.h"

#include "base/os/clock.h"
#include "base/os/ratelimit.h"
#include "base/os/thread.h"
#include "follow_text.h"
#include "lib/bond/transport_slot.h"
#include "transports/plain.h"

#include <stdarg.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <uv.h>

enum {
    NAMES_MIN = 256,
    NAMES_MAX = 1 << 20, // above the highest `stations-max`
    KEEPALIVE_S = 30,
    FILTER_BYTES = PREFIX_MAX + NAME_MAX_BYTES + sizeof "//summary",
};

struct actor_follower {
    struct actor_follow_callbacks callbacks;
    struct actor_link_config *config; // for the URL and the prefix
    char states[FILTER_BYTES], summary[FILTER_BYTES];
    const char *filters[3];
    struct transport_slot slot;
    uv_loop_t loop;
    uv_timer_t timer;
    uv_async_t stop;
    uv_thread_t thread;
    _Atomic bool is_ending; // the application gets no more calls
    bool is_reconnecting;
    struct ratelimit invalid_log, full_log;
    struct follower list;
};

static _Thread_local const struct actor_follower *running; // in this thread

const char *actor_name_state_text(enum actor_name_state state)
{
    return (unsigned)state <= ACTOR_NAME_FORGOTTEN
               ? name_state_text((enum name_state)((unsigned)state + NAME_ONLINE))
               : "";
}

const char *actor_list_status_text(enum actor_list_status status)
{
    static const char *const words[] = {"partial", "complete", "unvouched", "disconnected"};
    return (unsigned)status < sizeof words / sizeof *words ? words[status] : "";
}

_Static_assert(ACTOR_NAME_FORGOTTEN + (int)NAME_ONLINE == NAME_FORGOTTEN &&
                   (int)ACTOR_LIST_DISCONNECTED == FOLLOWER_DISCONNECTED,
               "the public enums have the order of the state machine's");

// --- Effects -------------------------------------------------------------------------------------

static void log_line(const struct actor_follow_callbacks *to, enum actor_log_level level,
                     const char *line)
{
    if (to->log != NULL) {
        to->log(to->context, level, line);
    } else {
        fprintf(stderr, "libasyncactor: %s\n", line);
    }
}

__attribute__((format(printf, 2, 3))) static void log_warning(const struct actor_follower *self,
                                                              const char *format, ...)
{
    char line[1024];
    va_list args;
    va_start(args, format);
    vsnprintf(line, sizeof line, format, args);
    va_end(args);
    if (!self->is_ending) {
        log_line(&self->callbacks, ACTOR_LOG_WARNING, line);
    }
}

static void report_change(void *context, const char *name, const struct followed_state *state)
{
    const struct actor_follower *self = context;
    const struct actor_change change = {.name = name,
                                        .state =
                                            (enum actor_name_state)(state->state - NAME_ONLINE),
                                        .reason = state->reason,
                                        .since_ms = state->since_ms,
                                        .is_station = state->is_station,
                                        .is_earlier = state->is_earlier};
    if (self->callbacks.change != NULL && !self->is_ending) {
        self->callbacks.change(self->callbacks.context, &change);
    }
}

static void report_status(void *context, enum follower_status status)
{
    const struct actor_follower *self = context;
    if (self->callbacks.status != NULL && !self->is_ending) {
        self->callbacks.status(self->callbacks.context, (enum actor_list_status)status);
    }
}

static void report_problem(void *context, enum follower_problem problem)
{
    const struct actor_follower *self = context;
    switch (problem) {
    case FOLLOWER_FINE:
        break;
    case FOLLOWER_NO_SUMMARY:
        log_warning(self,
                    "%s has no message, so no agent vouches for the list; run the group's agents "
                    "with `summary = true`, and allow that topic in the broker's ACL",
                    self->summary);
        break;
    case FOLLOWER_EXPIRED:
        log_warning(self, "%s is not renewed, so the states may be outdated; start an agent",
                    self->summary);
        break;
    case FOLLOWER_NO_STATIONS:
        log_warning(self,
                    "%s comes from an agent without `stations`, so the stations' states may be "
                    "outdated; start one with `stations` and `summary`",
                    self->summary);
        break;
    case FOLLOWER_NO_RETAINED:
        log_warning(self,
                    "the broker sends no retained messages for %s, so the list has only the names "
                    "that change; either its ACL denies those topics, or it retains none for "
                    "wildcards",
                    self->states);
        break;
    case FOLLOWER_LACKS_STATES:
        log_warning(self,
                    "messages on %s are missing, and will be read again; if this recurs, let the "
                    "callback return sooner, or raise the broker's limit of queued messages "
                    "(mosquitto: max_queued_messages)",
                    self->states);
        break;
    }
}

static void reconnect(void *context)
{
    struct actor_follower *self = context;
    self->is_reconnecting = true;
    self->slot.info->plain->reconnect(self->slot.transport, "reading all states again");
    self->is_reconnecting = false;
}

// --- Inputs --------------------------------------------------------------------------------------

static void on_timer(uv_timer_t *timer);

static void step(struct actor_follower *self, struct follower_input input)
{
    if (self->is_ending) {
        return;
    }
    input.now = (struct register_time){clock_boottime_ns(), clock_realtime_ms()};
    int64_t wait_ns = follower_step(&self->list, &input) - input.now.ns;
    uv_timer_start(&self->timer, on_timer, (uint64_t)(MAX(wait_ns, 0) / NS_PER_MS) + 1, 0);
}

static void on_timer(uv_timer_t *timer)
{
    step(timer->data, (struct follower_input){.type = FOLLOWER_INPUT_TIMER});
}

static void grow(struct actor_follower *self)
{
    struct follower *list = &self->list;
    const uint32_t capacity = MAX(2 * list->capacity, (uint32_t)NAMES_MIN);
    struct followed_name *names =
        capacity <= NAMES_MAX ? realloc(list->names, capacity * sizeof *names) : NULL;
    if (names != NULL) {
        list->names = names;
        list->capacity = capacity;
    } else if (ratelimit_allow(&self->full_log, clock_boottime_ns())) {
        log_warning(self, "%s: there is no room for more than %u names, so new ones are ignored",
                    self->states, list->capacity);
    }
}

static bool parse(const struct actor_follower *self, const struct actor_client_event *message,
                  struct follower_input *input)
{
    const size_t base = strlen(self->states) - strlen("+");
    if (message->len > ACTOR_CLIENT_PAYLOAD_MAX) {
        return false;
    }
    if (strcmp(message->topic, self->summary) == 0) {
        input->type = FOLLOWER_INPUT_SUMMARY;
        return follow_parse_summary(message->payload, message->len, &input->summary);
    }
    if (strncmp(message->topic, self->states, base) != 0) {
        return false;
    }
    input->type = FOLLOWER_INPUT_STATE;
    input->name = message->topic + base;
    return name_is_valid(name_of(input->name)) &&
           follow_parse_state(message->payload, message->len, &input->state);
}

static void on_message(struct actor_follower *self, const struct actor_client_event *message)
{
    struct follower_input input = {.is_retained = message->is_retained};
    if (parse(self, message, &input)) {
        if (follower_is_full(&self->list)) {
            grow(self);
        }
        step(self, input);
    } else if (ratelimit_allow(&self->invalid_log, clock_boottime_ns())) {
        bool is_plain = text_is_plain(message->topic, strlen(message->topic));
        log_warning(self, "ignoring an invalid message on %s; only agents may write there",
                    is_plain ? message->topic : self->states);
    }
}

static void on_event(void *host, const struct actor_client_event *event)
{
    if (event->type == ACTOR_CLIENT_MESSAGE) {
        on_message(host, event);
    } else if (event->type == ACTOR_CLIENT_REFUSED) {
        log_warning(host, "%s; allow reading it in the broker's ACL", event->reason);
    }
}

static void on_up(void *host)
{
    step(host, (struct follower_input){.type = FOLLOWER_INPUT_UP});
}

static void on_down(void *host, const char *reason)
{
    struct actor_follower *self = host;
    if (!self->is_reconnecting) {
        log_warning(self, "link is down: %s: %s", self->slot.settings->url.text, reason);
        step(self, (struct follower_input){.type = FOLLOWER_INPUT_DOWN});
    }
}

static void on_overrun(void *host, uint64_t count)
{
    (void)count;
    step(host, (struct follower_input){.type = FOLLOWER_INPUT_OVERRUN});
}

static void on_log(void *host, int level, const char *line)
{
    if (level <= ACTOR_LOG_WARNING) {
        log_warning(host, "%s", line);
    }
}

// --- Life cycle ----------------------------------------------------------------------------------

static void on_closed(void *host)
{
    struct actor_follower *self = host;
    self->slot.transport = NULL;
}

static int open_plain(struct actor_transport **connection,
                      const struct actor_transport_config *config, char *why, size_t why_size)
{
    const struct actor_follower *self = config->host;
    const struct plain_config plain = {.filters = self->filters, .event = on_event};
    return self->slot.info->plain->open(connection, config, &plain, why, why_size);
}

// Returns NULL, or why the arguments cannot be used.
static const char *open_connection(struct actor_follower *self, const char *url, const char *group)
{
    static const struct actor_transport_host_ops host_ops = {
        .up = on_up, .down = on_down, .overrun = on_overrun, .closed = on_closed, .log = on_log};
    struct actor_link_config *config = self->config = actor_link_config_new();
    actor_link_config_set_url(config, url);
    if (self->callbacks.prefix != NULL) {
        actor_link_config_set_prefix(config, self->callbacks.prefix);
    }
    if (config == NULL || actor_link_config_check(config) != ACTOR_OK) {
        return actor_link_config_why(config);
    }
    if (!name_is_valid(name_of(group))) {
        return "a group's name must be 1 to 64 bytes of UTF-8, without control characters, '/', "
               "'+' or '#'";
    }
    transport_slot_init(&self->slot, config, 0);
    if (self->slot.info == NULL || self->slot.info->plain == NULL) {
        return "a follower's URL must name a broker; for a group on Serf or a LAN, use that of the "
               "agents' `events-to`";
    }
    // The summary comes first, because a broker may drop whatever follows a flood of states.
    snprintf(self->states, FILTER_BYTES, "%s/%.64s/state/+", config->prefix, group);
    snprintf(self->summary, FILTER_BYTES, "%s/%.64s/summary", config->prefix, group);
    self->filters[0] = self->summary;
    self->filters[1] = self->states;
    struct actor_transport_config common = {.loop = &self->loop,
                                            .host_ops = &host_ops,
                                            .host = self,
                                            .name = "follower",
                                            .prefix = config->prefix,
                                            .keepalive_ns = KEEPALIVE_S * NS_PER_S};
    uv_random(NULL, NULL, &common.incarnation, sizeof common.incarnation, 0, NULL);
    struct actor_transport_ops opener = *self->slot.ops;
    opener.open = open_plain;
    self->slot.ops = &opener;
    int error = transport_slot_open(&self->slot, &common, self->slot.reason, ERROR_MESSAGE_MAX);
    self->slot.ops = self->slot.info->ops;
    if (error != ACTOR_OK) {
        return self->slot.reason;
    }
    self->slot.info->plain->hurry(self->slot.transport);
    return NULL;
}

static void run(void *context)
{
    struct actor_follower *self = context;
    running = self;
    uv_run(&self->loop, UV_RUN_DEFAULT);
}

static void on_stop(uv_async_t *stop)
{
    uv_stop(stop->loop);
}

// The follower's thread must not run.
static void destroy(struct actor_follower *self)
{
    self->is_ending = true;
    if (self->slot.transport != NULL) {
        self->slot.ops->close(self->slot.transport, true);
    }
    while (self->slot.transport != NULL) {
        uv_run(&self->loop, UV_RUN_ONCE);
    }
    uv_close((uv_handle_t *)&self->timer, NULL);
    uv_close((uv_handle_t *)&self->stop, NULL);
    uv_run(&self->loop, UV_RUN_DEFAULT);
    uv_loop_close(&self->loop);
    actor_link_config_free(self->config);
    free(self->list.names);
    free(self);
}

static const char *start_thread(struct actor_follower *self)
{
    sigset_t saved;
    thread_block_signals(&saved);
    int error = uv_thread_create(&self->thread, run, self);
    thread_restore_signals(&saved);
    return error == 0 ? NULL : "cannot start a thread; check the limits of this process";
}

struct actor_follower *actor_follow_sized(const char *url, const char *group,
                                          const struct actor_follow_callbacks *callbacks,
                                          size_t size)
{
    static const struct follower_ops ops = {report_change, report_status, report_problem,
                                            reconnect};
    struct actor_follow_callbacks known = {0};
    if (callbacks != NULL) {
        memcpy(&known, callbacks, MIN(size, sizeof known));
    }
    struct actor_follower *self = calloc(1, sizeof *self);
    if (self == NULL || uv_loop_init(&self->loop) != 0) {
        log_line(&known, ACTOR_LOG_ERROR, "out of memory or of file descriptors");
        free(self);
        return NULL;
    }
    self->callbacks = known;
    self->list.ops = &ops;
    self->list.context = self->timer.data = self;
    uv_random(NULL, NULL, &self->list.seed, sizeof self->list.seed, 0, NULL);
    uv_timer_init(&self->loop, &self->timer);
    uv_async_init(&self->loop, &self->stop, on_stop);
    const char *why = open_connection(self, url, group != NULL ? group : "default");
    if (why == NULL) {
        why = start_thread(self);
    }
    if (why != NULL) {
        log_line(&known, ACTOR_LOG_ERROR, why);
        destroy(self);
        return NULL;
    }
    return self;
}

int actor_unfollow(struct actor_follower *follower)
{
    if (follower == NULL) {
        return ACTOR_OK;
    }
    follower->is_ending = true;
    if (running == follower) {
        return ACTOR_ESTATE;
    }
    uv_async_send(&follower->stop);
    uv_thread_join(&follower->thread);
    destroy(follower);
    return ACTOR_OK;
}
