// SPDX-License-Identifier: MIT
// Runs the separate MQTT connection for publishing events (--events-to) inside the agent's event
// loop.
#include "events_link.h"
#include "asyncactor/client.h"

#include "daemon/base/log.h"
#include "lib/private/agent_calls.h"

#include "asyncactor/transport.h"

#include <stdlib.h>
#include <string.h>
#include <uv.h>

struct events_link {
    struct actor_link *link;
    // This connection has an event loop of its own, which these handles run from the agent's loop.
    uv_poll_t poll;
    uv_timer_t timer;
    uv_prepare_t prepare;
    bool was_up;
    char *about; // what this connection has announced; NULL: nothing yet
    void (*on_up)(void *context);
    void *context;
};

static void on_readable(uv_poll_t *poll, int status, int events)
{
    const struct events_link *link = poll->data;
    (void)status;
    (void)events;
    actor_link_dispatch(link->link);
}

static void on_timer(uv_timer_t *timer)
{
    const struct events_link *link = timer->data;
    actor_link_dispatch(link->link);
}

// Runs before the agent's loop blocks.
static void on_prepare(uv_prepare_t *prepare)
{
    struct events_link *link = prepare->data;
    bool is_up = actor_link_is_up(link->link);
    if (is_up && !link->was_up && link->on_up != NULL) {
        link->on_up(link->context);
    }
    link->was_up = is_up;
    int timeout_ms = actor_link_timeout_ms(link->link);
    if (timeout_ms >= 0) {
        uv_timer_start(&link->timer, on_timer, (uint64_t)timeout_ms, 0);
    } else {
        uv_timer_stop(&link->timer);
    }
}

static void on_announced(void *context, const char *about)
{
    struct events_link *link = context;
    free(link->about);
    link->about = strdup(about);
}

static void join_loop(struct events_link *link, uv_loop_t *loop)
{
    uv_poll_init(loop, &link->poll, actor_link_fd(link->link));
    uv_timer_init(loop, &link->timer);
    uv_prepare_init(loop, &link->prepare);
    link->poll.data = link->timer.data = link->prepare.data = link;
    uv_poll_start(&link->poll, UV_READABLE, on_readable);
    uv_prepare_start(&link->prepare, on_prepare);
}

enum status events_link_open(struct events_link **result, struct agent *agent)
{
    const struct settings *settings = agent->settings;
    if (settings->events_to == NULL) {
        return STATUS_OK;
    }
    struct events_link *link = calloc(1, sizeof *link);
    struct actor_link_config *config = actor_link_config_new();
    int error = link == NULL || config == NULL ? ACTOR_ENOMEM : ACTOR_OK;
    if (error == ACTOR_OK) {
        actor_link_config_set_name(config, actor_link_name(agent->link));
        actor_link_config_set_prefix(config, actor_link_prefix(agent->link));
        actor_link_config_set_metered(config, settings->is_metered);
        actor_link_config_set_minimal(config, settings->is_minimal);
        if (settings->keepalive_ns > 0) {
            actor_link_config_set_keepalive(config, settings->keepalive_ns);
        }
        actor_link_config_set_log(config, settings->log_level, log_line, NULL);
        actor_link_config_set_announced(config, on_announced, link);
        if (settings->is_encrypted) {
            link_config_limit_record(config);
        }
        error = actor_link_config_set_url(config, settings->events_to);
    }
    if (error == ACTOR_OK) {
        error = actor_link_new(&link->link, config);
    }
    if (error != ACTOR_OK) {
        log_printf(ACTOR_LOG_ERROR, "--events-to: %s",
                   config != NULL ? actor_link_config_why(config) : actor_strerror(error));
        free(link);
        link = NULL;
    } else {
        join_loop(link, actor_link_loop(agent->link));
    }
    actor_link_config_free(config);
    *result = agent->events_link = link;
    return error == ACTOR_OK ? STATUS_OK : error == ACTOR_ENOMEM ? STATUS_ERROR : STATUS_USAGE;
}

struct actor_link *events_link_of(struct events_link *link, const struct agent *agent)
{
    return link != NULL ? link->link : agent->link;
}

static void add_broker(void *context, const struct actor_transport_state *state)
{
    struct brokers *brokers = context;
    const struct actor_transport_info *info = actor_transport_describe(state->url);
    if (info != NULL && info->ops->publish != NULL) {
        brokers->exists = true;
        brokers->is_up |= state->is_up;
        brokers->outages += state->outages;
    }
}

struct brokers events_link_brokers(const struct actor_link *link)
{
    struct brokers brokers = {0};
    actor_link_transports(link, add_broker, &brokers);
    return brokers;
}

bool events_link_is_one_broker(const struct actor_link *link)
{
    return events_link_brokers(link).exists && actor_link_transports(link, NULL, NULL) == 1;
}

void events_link_on_up(struct events_link *link, void (*on_up)(void *context), void *context)
{
    link->on_up = on_up;
    link->context = context;
}

const char *events_link_about(const struct events_link *link)
{
    return link->about;
}

void events_link_stop(struct events_link *link)
{
    if (link != NULL) {
        uv_close((uv_handle_t *)&link->poll, NULL);
        uv_close((uv_handle_t *)&link->timer, NULL);
        uv_close((uv_handle_t *)&link->prepare, NULL);
    }
}

void events_link_free(struct events_link *link)
{
    if (link != NULL) {
        actor_link_shutdown(link->link);
        actor_link_run(link->link);
        actor_link_free(link->link);
        free(link->about);
    }
    free(link);
}
