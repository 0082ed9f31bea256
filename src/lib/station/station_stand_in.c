// SPDX-License-Identifier: MIT
#include "station_stand_in.h"

#include "asyncactor/presence.h"
#include "lib/link/traffic.h"
#include "station_uplink.h"
#include "transports/plain.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define CLIENT_ID_SUFFIX "-turn"

struct stand_in {
    struct actor *station; // NULL once stopped
    struct actor_link *station_link;
    stand_in_ran_fn *on_ran;
    struct actor_link *link;
    struct actor *actor;
    uv_poll_t poll;
    uv_timer_t timer;
};

// --- Running the link ----------------------------------------------------------------------------

static void on_timer_closed(uv_handle_t *timer)
{
    struct stand_in *stand_in = timer->data;
    struct actor_transport *uplink = stand_in->station_link->transport;
    actor_link_free(stand_in->link);
    free(stand_in);
    uplink_release(uplink);
}

static void on_poll_closed(uv_handle_t *poll)
{
    struct stand_in *stand_in = poll->data;
    uv_close((uv_handle_t *)&stand_in->timer, on_timer_closed);
}

static void on_timer(uv_timer_t *timer);

// A timer of 0 ms that restarts itself would starve the loop.
static void run_in(struct stand_in *stand_in, int timeout_ms)
{
    uv_timer_start(&stand_in->timer, on_timer, timeout_ms > 0 ? (uint64_t)timeout_ms : 1, 0);
}

static void on_timer(uv_timer_t *timer)
{
    struct stand_in *stand_in = timer->data;
    bool has_ended = actor_link_dispatch(stand_in->link) != ACTOR_OK;
    int timeout_ms = actor_link_timeout_ms(stand_in->link);
    uv_timer_stop(timer);
    if (link_is_open(stand_in->link)) {
        struct transport_slot *connection = stand_in->link->slots;
        traffic_collect(stand_in->station_link, connection, connection->info->count_bytes);
    }

    if (has_ended && stand_in->station == NULL) {
        uv_close((uv_handle_t *)&stand_in->poll, on_poll_closed);
        return;
    }
    if (timeout_ms >= 0) {
        run_in(stand_in, timeout_ms);
    }
    if (stand_in->station != NULL) {
        stand_in->on_ran(stand_in->station);
    }
}

static void on_readable(uv_poll_t *poll, int status, int events)
{
    struct stand_in *stand_in = poll->data;
    (void)status;
    (void)events;
    on_timer(&stand_in->timer);
}

// --- Starting and stopping -----------------------------------------------------------------------

static void on_log(void *link, enum actor_log_level level, const char *line)
{
    link_log(link, level, "last resort: %s", line);
}

static int open_link(struct stand_in *stand_in)
{
    const struct actor_link_config *own = &stand_in->station_link->config;
    struct actor_link_config *config = actor_link_config_new();
    if (config == NULL) {
        return ACTOR_ENOMEM;
    }
    *config = *own;
    config->station = NULL;
    config->report_every_ns = config->alive_within_ns = 0;
    config->ops = NULL;
    config->announced = NULL;
    // Agents publish no join or leave for a member with this tag. The reports carry the other tags.
    config->tag_count = 0;
    actor_link_config_set_tag(config, "actord-station", "true");
    actor_link_config_set_minimal(config, true);
    actor_link_config_set_hold(config, false); // it never leads, so its will may clear its record
    actor_link_config_set_log(config, own->log_level, on_log, stand_in->station_link);
    if (own->transports[0].client_id[0] != '\0') {
        snprintf(config->transports[0].client_id, CLIENT_ID_MAX + 1, "%.*s" CLIENT_ID_SUFFIX,
                 CLIENT_ID_MAX - (int)strlen(CLIENT_ID_SUFFIX), own->transports[0].client_id);
    }
    int error = actor_link_new(&stand_in->link, config);
    actor_link_config_free(config);
    if (error == ACTOR_OK) {
        // Until the stand-in's first packet, more and more stations step in.
        actor_transport_describe(own->transports[0].url.scheme)
            ->plain->hurry(stand_in->link->transport);
    }
    return error;
}

static int join_group(struct stand_in *stand_in, actor_event_fn *on_event)
{
    struct actor_config *config = actor_config_new();
    if (config == NULL) {
        return ACTOR_ENOMEM;
    }
    actor_config_set_group(config, stand_in->station->group);
    actor_config_set_confirmed(config, false); // the station gets no joins and leaves
    config->params = *engine_params(stand_in->station->engine);
    int error = actor_new(&stand_in->actor, stand_in->link, config, on_event, stand_in->station);
    actor_config_free(config);
    if (error == ACTOR_OK) {
        stand_in->actor->is_stand_in = true;
        group_set_turn_need(stand_in->actor, TURNS_KEPT);
    }
    return error;
}

struct stand_in *stand_in_start(struct actor *station, actor_event_fn *on_event,
                                stand_in_ran_fn *on_ran)
{
    struct actor_link *link = station->link;
    struct stand_in *stand_in = malloc(sizeof *stand_in);
    if (stand_in == NULL) {
        on_log(link, ACTOR_LOG_ERROR, actor_strerror(ACTOR_ENOMEM));
        return NULL;
    }
    *stand_in = (struct stand_in){.station = station, .station_link = link, .on_ran = on_ran};
    int error = open_link(stand_in);
    if (error == ACTOR_OK) {
        error = join_group(stand_in, on_event);
    }
    if (error != ACTOR_OK ||
        uv_poll_init(&link->loop, &stand_in->poll, actor_link_fd(stand_in->link)) != 0) {
        on_log(
            link, ACTOR_LOG_ERROR,
            "cannot open a second link; check this process's limits for memory, threads and files");
        actor_free(stand_in->actor);
        actor_link_free(stand_in->link);
        free(stand_in);
        return NULL;
    }
    uv_timer_init(&link->loop, &stand_in->timer);
    stand_in->poll.data = stand_in->timer.data = stand_in;
    uv_poll_start(&stand_in->poll, UV_READABLE, on_readable);
    uplink_hold(link->transport);
    stand_in_update_value(stand_in);
    return stand_in;
}

void stand_in_update_value(struct stand_in *stand_in)
{
    char json[MESSAGE_MAX_BYTES];
    if (actor_value(stand_in->station, json, sizeof json) > 0) {
        actor_set_value(stand_in->actor, json);
    }
    run_in(stand_in, 0);
}

int64_t stand_in_until_ns(const struct stand_in *stand_in)
{
    return actor_tagged_until(stand_in->actor);
}

void stand_in_stop(struct stand_in *stand_in)
{
    actor_link_shutdown(stand_in->link);
    actor_free(stand_in->actor);
    stand_in->actor = stand_in->station = NULL;
    run_in(stand_in, 0);
}
