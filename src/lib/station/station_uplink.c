// SPDX-License-Identifier: MIT
#include "station_uplink.h"

#include "base/os/process_start.h"
#include "lib/link/context.h"
#include "transports/plain.h"

#include <errno.h>
#include <inttypes.h>
#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#define ACK_TIMEOUT_MIN_NS (2 * NS_PER_S)
#define ACK_TIMEOUT_MAX_NS (30 * NS_PER_S)

enum {
    TOPIC_BYTES = PREFIX_MAX + 2 * (NAME_MAX_BYTES + 1) + sizeof "/station",
    REPORT_MAX = 1024, // agents ignore a longer report
    DETAILS_MAX = REPORT_MAX - 64
};

struct actor_transport {
    struct actor_transport_config config; // its host is the link
    const struct actor_transport_info *mqtt;
    struct actor_transport *connection; // NULL without a group
    uv_idle_t handle;                   // only defers closed()
    unsigned holds;                     // the handle, the connections and the stand-ins
    bool is_metered, is_urgent;         // the pace of retries
    char group[NAME_MAX_BYTES + 1], channel[TOPIC_BYTES], topic[TOPIC_BYTES];
    const char *filters[2];
    char session[sizeof "ffffffff"];
    json_t *details; // `ip`, `version`, `wait` and `tags`
    bool omits_will, has_given_up;
    uint32_t reports;      // on this connection
    bool has_sent_details; // likewise
    int64_t here_for_s;    // of this connection's last report, if that was REPORT_HERE; or 0
    int64_t asleep_ns;     // the time of that report, if it was REPORT_ASLEEP; or 0
};

void uplink_hold(struct actor_transport *uplink)
{
    uplink->holds++;
}

void uplink_release(struct actor_transport *uplink)
{
    const struct actor_transport_config config = uplink->config;
    if (--uplink->holds == 0) {
        json_decref(uplink->details);
        free(uplink);
        config.host_ops->closed(config.host);
    }
}

// --- Reports -------------------------------------------------------------------------------------

static bool is_quiet(const struct actor_transport *uplink)
{
    const struct actor_link *link = uplink->config.host;
    return link->config.is_quiet;
}

// The times are rounded up, so that a program that has kept running never seems younger than its
// previous report.
static void add_ages(json_t *report)
{
    int64_t start_ns = process_start_ns(), now_ns = clock_boottime_ns();
    json_object_set_new(report, "uptime", json_integer(now_ns / NS_PER_S + 1));
    if (start_ns >= 0) {
        json_object_set_new(report, "running", json_integer((now_ns - start_ns) / NS_PER_S + 1));
    }
    if (json_dumpb(report, NULL, 0, JSON_COMPACT) > REPORT_MAX) {
        json_object_del(report, "uptime");
        json_object_del(report, "running");
    }
}

static json_t *make_report(const struct actor_transport *uplink, enum station_report report,
                           int64_t for_s)
{
    json_t *json = json_pack("{s:s}", "session", uplink->session);
    if (report == REPORT_LEFT || report == REPORT_UNHEALTHY) {
        json_object_set_new(json, "gone",
                            json_string(report == REPORT_LEFT ? "left" : "unhealthy"));
        return json;
    }
    json_object_set_new(json, "for", json_integer(for_s));
    // Rule R3: a report without `wait` withdraws the station's value.
    json_object_set(json, "wait", json_object_get(uplink->details, "wait"));
    if (report == REPORT_ASLEEP) {
        json_object_set_new(json, "asleep", json_true());
    }
    if (!uplink->has_sent_details || station_report_repeats_details(uplink->reports + 1)) {
        json_object_update(json, uplink->details);
    }
    if (uplink->reports == 0) {
        add_ages(json);
    }
    return json;
}

// The first report needs an acknowledgement so that a refusal shows, and the last one so that a
// stop waits for it. A routine report needs one only if no beacons show that the link works.
void uplink_report(struct actor_transport *uplink, enum station_report report, int64_t for_s)
{
    char text[REPORT_MAX];
    bool is_routine = report == REPORT_HERE && uplink->has_sent_details;
    unsigned flags = is_routine && !is_quiet(uplink) ? 0 : ACTOR_PUBLISH_ACKED;
    json_t *json = make_report(uplink, report, for_s);
    size_t len = json_dumpb(json, text, sizeof text, JSON_COMPACT);
    json_decref(json);
    uplink->here_for_s = report == REPORT_HERE ? for_s : 0;
    uplink->has_sent_details = report == REPORT_HERE;
    uplink->reports++;
    uplink->asleep_ns = report == REPORT_ASLEEP ? clock_boottime_ns() : 0;
    // A bridge's queue must not deliver a promise that has run out. An end stays true.
    unsigned expiry_s = 0;
    if (report == REPORT_HERE || report == REPORT_ASLEEP) {
        expiry_s = (unsigned)for_s;
        uplink->mqtt->plain->limit_retries(uplink->connection,
                                           station_retry_max_ns(for_s, report == REPORT_ASLEEP));
    }
    int error = ACTOR_ENOMEM;
    if (len > 0 && len <= sizeof text) {
        error = uplink->mqtt->plain->publish(uplink->connection, uplink->topic, text, len, flags,
                                             expiry_s);
    }
    if (error != ACTOR_OK) {
        link_log(uplink->config.host, ACTOR_LOG_WARNING, "cannot publish the report on %s: %s",
                 uplink->topic, actor_strerror(error));
    }
}

bool uplink_has_reported(const struct actor_transport *uplink)
{
    return uplink->reports > 0;
}

void uplink_omit_will(struct actor_transport *uplink)
{
    uplink->omits_will = true;
}

void uplink_give_up(struct actor_transport *uplink)
{
    uplink->has_given_up = true;
}

static int announce(struct actor_transport *uplink, const char *about)
{
    json_t *all = json_loads(about, 0, NULL), *tags = json_object_get(all, "tags");
    json_t *details =
        json_pack("{s:O*, s:O*, s:O*, s:O*}", "ip", json_object_get(all, "ip"), "version",
                  json_object_get(all, "version"), "wait", json_object_get(all, "wait"), "tags",
                  json_object_size(tags) > 0 ? tags : NULL);
    json_decref(all);
    if (details == NULL) {
        return -ENOMEM;
    }
    if (json_dumpb(details, NULL, 0, JSON_COMPACT) > DETAILS_MAX) {
        json_object_del(details, "tags");
        link_log(uplink->config.host, ACTOR_LOG_WARNING,
                 "the tags do not fit into a report of %d bytes, and are left out; shorten them",
                 REPORT_MAX);
    }
    bool has_changed = !json_equal(details, uplink->details);
    json_decref(uplink->details);
    uplink->details = details;
    if (has_changed && uplink->here_for_s > 0) {
        uplink->has_sent_details = false;
        uplink_report(uplink, REPORT_HERE, uplink->here_for_s);
    }
    return 0;
}

// --- Events of the connection --------------------------------------------------------------------

static bool prepare(void *host, char will[PLAIN_WILL_MAX])
{
    struct actor_transport *uplink = host;
    snprintf(uplink->session, sizeof uplink->session, "%08" PRIx32,
             link_random(uplink->config.host));
    if (!uplink->omits_will) {
        snprintf(will, PLAIN_WILL_MAX, "{\"session\":\"%s\",\"gone\":\"lost\"}", uplink->session);
    }
    uplink->reports = 0;
    uplink->has_sent_details = false;
    uplink->asleep_ns = 0;
    return true;
}

// A broker without QoS 1 does not acknowledge a sleep, so its answer to a later request must do.
static void on_all_sent(const struct actor_transport *uplink)
{
    const struct actor_link *link = uplink->config.host;
    if (link->acked_ns < uplink->asleep_ns) {
        uplink->mqtt->plain->prove(uplink->connection);
    }
}

// A retained packet is ignored, because it says nothing about the present.
static void on_event(void *host, const struct actor_client_event *event)
{
    const struct actor_transport *uplink = host;
    if (event->type == ACTOR_CLIENT_MESSAGE && event->payload != NULL && !event->is_retained) {
        uplink->config.host_ops->message(uplink->config.host, uplink->group, event->payload,
                                         event->len);
    } else if (event->type == ACTOR_CLIENT_ACKED &&
               uplink->mqtt->plain->unacked(uplink->connection) == 0) {
        on_all_sent(uplink);
    }
}

static void on_up(void *host)
{
    const struct actor_transport *uplink = host;
    // A dead connection should be replaced before the broker sends its will, which is half a
    // keepalive after the report that it has missed.
    if (is_quiet(uplink)) {
        int64_t timeout_ns = uplink->mqtt->ops->keepalive_ns(uplink->connection) / 3;
        timeout_ns = MAX(timeout_ns, ACK_TIMEOUT_MIN_NS);
        uplink->mqtt->plain->set_timeout(uplink->connection, MIN(timeout_ns, ACK_TIMEOUT_MAX_NS));
    }
    uplink->config.host_ops->up(uplink->config.host);
}

static void on_down(void *host, const char *reason)
{
    struct actor_transport *uplink = host;
    uplink->here_for_s = 0;
    uplink->config.host_ops->down(uplink->config.host, reason);
}

static void on_ack(void *host, int64_t sent_ns)
{
    const struct actor_transport *uplink = host;
    uplink->config.host_ops->proof(uplink->config.host, sent_ns);
}

static void on_overrun(void *host, uint64_t count)
{
    const struct actor_transport *uplink = host;
    uplink->config.host_ops->overrun(uplink->config.host, count);
}

static void on_log(void *host, int level, const char *line)
{
    const struct actor_transport *uplink = host;
    uplink->config.host_ops->log(uplink->config.host, level, line);
}

static void on_closed(void *host)
{
    uplink_release(host);
}

static const struct actor_transport_host_ops host_ops = {
    .up = on_up,
    .down = on_down,
    .proof = on_ack,
    .overrun = on_overrun,
    .closed = on_closed,
    .log = on_log,
};

// --- The transport interface ---------------------------------------------------------------------

static int open_uplink(struct actor_transport **opened, const struct actor_transport_config *config,
                       char *why, size_t why_size)
{
    const struct actor_transport_info *mqtt = actor_transport_describe(config->scheme);
    const char *problem = mqtt->check(config);
    if (problem != NULL) {
        snprintf(why, why_size, "%s", problem);
        return -EINVAL;
    }
    struct actor_transport *uplink = malloc(sizeof *uplink);
    if (uplink == NULL) {
        snprintf(why, why_size, "out of memory");
        return -ENOMEM;
    }
    *uplink = (struct actor_transport){.config = *config, .mqtt = mqtt, .holds = 1};
    uplink->filters[0] = is_quiet(uplink) ? NULL : uplink->channel;
    uv_idle_init(config->loop, &uplink->handle);
    uplink->handle.data = uplink;
    *opened = uplink;
    return 0;
}

static int join(struct actor_transport *uplink, const char *group)
{
    char why[ERROR_MESSAGE_MAX];
    struct actor_transport_config config = uplink->config;
    const struct plain_config plain = {.filters = uplink->filters,
                                       .will_topic = uplink->omits_will ? NULL : uplink->topic,
                                       .is_refusal_fatal = true,
                                       .prepare = prepare,
                                       .event = on_event};
    config.host = uplink;
    config.host_ops = &host_ops;
    snprintf(uplink->group, sizeof uplink->group, "%s", group);
    snprintf(uplink->channel, sizeof uplink->channel, "%s/%s", config.prefix, group);
    snprintf(uplink->topic, sizeof uplink->topic, "%s/%s/station/%s", config.prefix, group,
             config.name);
    int error = uplink->mqtt->plain->open(&uplink->connection, &config, &plain, why, sizeof why);
    if (error != 0) {
        on_log(uplink, ACTOR_LOG_ERROR, why);
        return error;
    }
    uplink_hold(uplink);
    uplink->mqtt->set_pace(uplink->connection, uplink->is_metered, uplink->is_urgent);
    // The agents may still go by the promise of an earlier run.
    const struct actor_link *link = uplink->config.host;
    uplink->mqtt->plain->limit_retries(
        uplink->connection, station_retry_max_ns(link->config.report_every_ns / NS_PER_S, false));
    return 0;
}

static void disconnect(struct actor_transport *uplink)
{
    if (uplink->connection != NULL) {
        uplink->mqtt->ops->close(uplink->connection, !uplink->has_given_up);
    }
    uplink->has_given_up = false;
    uplink->connection = NULL;
    uplink->here_for_s = 0;
}

// The link goes down without an event, because it has no group left to tell.
static void leave(struct actor_transport *uplink, const char *group)
{
    struct actor_link *link = uplink->config.host;
    (void)group;
    disconnect(uplink);
    link->state = LINK_DOWN;
    link->is_up = link->has_state_change = false;
    transport_slot_set_state(link->slots, "not connected yet");
}

static void on_handle_closed(uv_handle_t *handle)
{
    uplink_release(handle->data);
}

// Only an orderly close finds a connection, because a link with a group cannot be freed.
static void close_uplink(struct actor_transport *uplink, bool orderly)
{
    (void)orderly;
    disconnect(uplink);
    uv_close((uv_handle_t *)&uplink->handle, on_handle_closed);
}

static int send_nothing(struct actor_transport *uplink, const char *group, const void *bytes,
                        size_t len)
{
    (void)uplink;
    (void)group;
    (void)bytes;
    (void)len;
    return -ENOTSUP;
}

static int publish(struct actor_transport *uplink, const char *topic, const void *bytes, size_t len,
                   bool retain)
{
    unsigned flags = ACTOR_PUBLISH_ACKED | (retain ? ACTOR_PUBLISH_RETAINED : 0);
    int error = uplink->mqtt->plain->publish(uplink->connection, topic, bytes, len, flags, 0);
    return error == ACTOR_OK ? 0 : -EIO;
}

static void prove(struct actor_transport *uplink)
{
    if (uplink->connection != NULL) {
        uplink->mqtt->plain->prove(uplink->connection);
    }
}

void uplink_reconnect(struct actor_transport *uplink, const char *reason)
{
    uplink->mqtt->plain->reconnect(uplink->connection, reason);
}

static int64_t keepalive_ns(const struct actor_transport *uplink)
{
    return uplink->connection != NULL ? uplink->mqtt->ops->keepalive_ns(uplink->connection)
                                      : uplink->config.keepalive_ns;
}

static const char *other_end(const struct actor_transport *uplink)
{
    return uplink->connection != NULL ? uplink->mqtt->ops->other_end(uplink->connection) : "";
}

static void count_bytes(struct actor_transport *uplink, uint64_t *sent, uint64_t *received)
{
    if (uplink->connection != NULL) {
        uplink->mqtt->count_bytes(uplink->connection, sent, received);
    }
}

static void retry(struct actor_transport *uplink, bool has_changed)
{
    if (uplink->connection != NULL) {
        uplink->mqtt->retry(uplink->connection, has_changed);
    }
}

static void set_pace(struct actor_transport *uplink, bool is_metered, bool is_urgent)
{
    uplink->is_metered = is_metered;
    uplink->is_urgent = is_urgent;
    if (uplink->connection != NULL) {
        uplink->mqtt->set_pace(uplink->connection, is_metered, is_urgent);
    }
}

static const char *const schemes[] = {"mqtt", NULL};
static const char *const options[] = {"alpn", "path", NULL};

static const struct actor_transport_ops uplink_ops = {
    .schemes = schemes,
    .options = options,
    .proves = true,
    .open = open_uplink,
    .join = join,
    .leave = leave,
    .keepalive_ns = keepalive_ns,
    .other_end = other_end,
    .send = send_nothing,
    .publish = publish,
    .announce = announce,
    .prove = prove,
    .close = close_uplink,
};

const struct actor_transport_info uplink_info = {
    .ops = &uplink_ops,
    .count_bytes = count_bytes,
    .retry = retry,
    .set_pace = set_pace,
};
