// SPDX-License-Identifier: MIT
#include "mqtt_presence.h"
#include "base/os/backoff.h"
#include "negotiation.h"
#include "transports/common/host.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <uv.h>

enum {
    EXPIRY_S = 7200,          // message expiry of an announcement
    REFRESH_S = 3600,         // interval at which this node repeats its announcement
    RESPONSE_JITTER_MS = 500, // maximum jitter before responding to a query
    ECHO_MS = 1000,           // time for the broker to send this node's announcement back
    ABOUT_MAX = 4096,         // maximum size of an announcement, in bytes
    NAME_MAX_BYTES = 64,      // limit for a node name
    QUERIED_MAX = 16,         // nodes per query; limited because every response goes to all nodes
    CROWD = 32,               // retained announcements that suggest a mass start
    QUOTED_MAX = 2 * NAME_MAX_BYTES + 2,
    TOPIC_MAX = 512,
};

// Whether the broker forwards announcements to existing subscribers.
enum delivery {
    DELIVERY_UNKNOWN,
    DELIVERY_SEEN,
    // The broker has not sent this node's announcement back, so a test query was published.
    DELIVERY_PROBED,
    // The broker delivers queries but not announcements, although one subscription covers both.
    DELIVERY_WITHHELD
};

struct mqtt_presence {
    const struct actor_transport_config *config;
    mqtt_presence_send_fn *send;
    void *context;
    void (*closed)(void *context);
    const struct transport_record_ops *record_ops; // may be NULL
    uv_timer_t refresh, response_timer, echo;
    int handles; // open handles
    bool is_up;
    enum delivery delivery;
    int retained_count;          // announcements of others on this connection, up to CROWD
    char *about;                 // this node's announcement, or NULL
    size_t prefix_len;           // length of `topic` without the node name
    char topic[TOPIC_MAX];       // PREFIX/@/NODE
    char all[TOPIC_MAX];         // PREFIX/@/+
    char query_topic[TOPIC_MAX]; // PREFIX/@/, for requesting the announcements of other nodes
};

// --- This node -----------------------------------------------------------------------------------

static void announce(struct mqtt_presence *p)
{
    if (p->is_up && p->about != NULL) {
        p->send(p->context, p->topic, p->about, strlen(p->about), true,
                p->config->is_minimal ? 0 : EXPIRY_S);
    }
}

static void on_refresh(uv_timer_t *timer)
{
    announce(timer->data);
}

// Runs when the broker has not sent this node's announcement back in time. Publishes an empty
// query, which is not retained but matches the same topic filter, to test whether the broker drops
// only retained messages.
static void on_echo_missing(uv_timer_t *timer)
{
    struct mqtt_presence *p = timer->data;
    if (p->is_up && p->delivery == DELIVERY_UNKNOWN) {
        p->delivery = DELIVERY_PROBED;
        p->send(p->context, p->query_topic, "[]", 2, false, 0);
    }
}

bool mqtt_presence_is_withheld(const struct mqtt_presence *p)
{
    return p->delivery == DELIVERY_WITHHELD;
}

int mqtt_presence_announce(struct mqtt_presence *p, const char *about)
{
    int error = host_store_about(&p->about, about, ABOUT_MAX);
    if (error == 0) {
        announce(p);
    }
    return error;
}

void mqtt_presence_withdraw(struct mqtt_presence *p)
{
    if (p->is_up && p->about != NULL) {
        p->send(p->context, p->topic, "", 0, true, 0);
    }
    p->is_up = false; // prevents further announcements, even in response to a query
}

// --- Peers ---------------------------------------------------------------------------------------

static void clear(struct mqtt_presence *p, const char *name)
{
    char topic[TOPIC_MAX];
    snprintf(topic, sizeof topic, "%.*s%s", (int)p->prefix_len, p->topic, name);
    p->send(p->context, topic, "", 0, true, 0);
}

// Writes a name as a JSON string. Returns the length.
static size_t quote(char *quoted, const char *name)
{
    size_t len = 0;
    quoted[len++] = '"';
    for (size_t i = 0; i < NAME_MAX_BYTES && name[i] != '\0'; i++) {
        if (name[i] == '"' || name[i] == '\\') {
            quoted[len++] = '\\';
        }
        quoted[len++] = name[i];
    }
    quoted[len++] = '"';
    return len;
}

void mqtt_presence_published(struct mqtt_presence *p, const char *topic)
{
    if (p->delivery == DELIVERY_UNKNOWN && strcmp(topic, p->topic) == 0) {
        uv_timer_start(&p->echo, on_echo_missing, ECHO_MS, 0);
    }
}

// Validates a node name from a topic. The name is untrusted input, is stored, and may be logged.
static bool may_be_name(const char *name)
{
    size_t len = 0;
    while ((unsigned char)name[len] >= ' ' && name[len] != '\177') {
        len++;
    }
    return len <= NAME_MAX_BYTES && name[len] == '\0';
}

// A will is empty, or MQTT_GONE on a broker that refuses an empty one.
static bool is_will(const char *about)
{
    return about[0] == '\0' || strcmp(about, MQTT_GONE) == 0;
}

static void receive_announcement(struct mqtt_presence *p, const char *name, const void *bytes,
                                 size_t len, bool retained)
{
    char about[ABOUT_MAX + 1] = "";
    if (len > ABOUT_MAX || !may_be_name(name)) {
        return;
    }
    memcpy(about, bytes, len);
    if (retained && strcmp(about, MQTT_GONE) == 0) {
        clear(p, name);
    }
    if (is_will(about)) {
        len = 0;
    }
    host_report_peer(p->config, name, len > 0 ? about : NULL);
    if (retained && len > 0) {
        p->retained_count += p->retained_count < CROWD;
        if (p->record_ops != NULL) {
            p->record_ops->retained(p->config->host, name);
        }
    }
}

static bool has_no_group(const char *about)
{
    return strstr(about, "\"groups\":[]") != NULL;
}

// Rule J5: the record of a process without groups, such as a second copy that has found its name
// taken, must not stay in the place of a member's. That process never restores its own.
static bool hides_own_record(const struct mqtt_presence *p, const char *about)
{
    if (p->about == NULL || has_no_group(p->about) || !has_no_group(about)) {
        return false;
    }
    // An earlier record of this process begins with the same pair, its incarnation.
    return strncmp(about, p->about, strcspn(p->about, ",") + 1) != 0;
}

static void receive_own_topic(struct mqtt_presence *p, const void *bytes, size_t len)
{
    char about[ABOUT_MAX + 1] = "";
    if (len > ABOUT_MAX) {
        return;
    }
    memcpy(about, bytes, len);

    // The will of this node's previous process, for example, clears the announcement.
    bool is_cleared = is_will(about);
    if (is_cleared || hides_own_record(p, about)) {
        announce(p);
    }
    if (p->record_ops != NULL) {
        p->record_ops->own(p->config->host, is_cleared ? NULL : about);
    }
}

// Returns whether a query addresses this node. An empty query addresses all nodes.
static bool is_queried(const struct mqtt_presence *p, const void *names, size_t len)
{
    char own[QUOTED_MAX];
    size_t own_len = quote(own, p->config->name);
    return len <= 1 || memmem(names, len, own, own_len) != NULL;
}

// Reads the next string of a query, as quote() writes it. Returns the position after it, or NULL if
// there is none or it is too long for a name.
static const char *unquote(const char *at, const char *end, char name[NAME_MAX_BYTES + 1])
{
    at = memchr(at, '"', (size_t)(end - at));
    for (size_t len = 0; at != NULL && len <= NAME_MAX_BYTES && ++at < end; len++) {
        if (*at == '"') {
            name[len] = '\0';
            return at + 1;
        }
        if (*at == '\\' && at + 1 < end) {
            at++;
        }
        name[len] = *at;
    }
    return NULL;
}

// Reports to the host each node that a query names. Its callback may close the transport.
static void report_query(const struct mqtt_presence *p, const char *at, size_t len)
{
    const char *end = at + len;
    char name[NAME_MAX_BYTES + 1];
    for (int i = 0; i < QUERIED_MAX && p->is_up; i++) {
        at = unquote(at, end, name);
        if (at == NULL) {
            return;
        }
        p->record_ops->asked(p->config->host, name);
    }
}

static void receive_query(struct mqtt_presence *p, const void *bytes, size_t len)
{
    if (p->delivery == DELIVERY_PROBED) {
        p->delivery = DELIVERY_WITHHELD;
    }
    if (is_queried(p, bytes, len) && !uv_is_active((uv_handle_t *)&p->response_timer)) {
        uv_timer_start(&p->response_timer, on_refresh, jitter_within_ms(RESPONSE_JITTER_MS), 0);
    }
    if (p->record_ops != NULL && len > 0) {
        report_query(p, bytes, len);
    }
}

bool mqtt_presence_is_crowded(const struct mqtt_presence *p)
{
    return p->retained_count == CROWD;
}

bool mqtt_presence_receive(struct mqtt_presence *p, const char *topic, const void *bytes,
                           size_t len, bool retained)
{
    if (strcmp(topic, p->query_topic) == 0) {
        receive_query(p, bytes, len);
        return true;
    }
    if (strncmp(topic, p->topic, p->prefix_len) != 0) {
        return false;
    }
    bool is_own = strcmp(topic, p->topic) == 0;
    // A message without the retain flag shows that the broker forwards new announcements. So does
    // this node's own announcement with the flag, because some brokers never clear the flag.
    if (!retained || (is_own && p->is_up)) {
        p->delivery = DELIVERY_SEEN;
    }
    if (!is_own) {
        receive_announcement(p, topic + p->prefix_len, bytes, len, retained);
    } else {
        receive_own_topic(p, bytes, len);
    }
    return true;
}

// --- Lifecycle -----------------------------------------------------------------------------------

struct mqtt_presence *mqtt_presence_new(const struct actor_transport_config *config,
                                        mqtt_presence_send_fn *send, void *context)
{
    struct mqtt_presence *p = calloc(1, sizeof *p);
    if (p == NULL) {
        return NULL;
    }
    p->config = config;
    p->send = send;
    p->context = context;
    snprintf(p->query_topic, sizeof p->query_topic, "%s/@/", config->prefix);
    snprintf(p->all, sizeof p->all, "%s/@/+", config->prefix);
    snprintf(p->topic, sizeof p->topic, "%s/@/%s", config->prefix, config->name);
    p->prefix_len = strlen(p->query_topic);
    uv_timer_t *const timers[] = {&p->refresh, &p->response_timer, &p->echo};
    for (size_t i = 0; i < sizeof timers / sizeof *timers; i++) {
        uv_timer_init(config->loop, timers[i]);
        timers[i]->data = p;
        p->handles++;
    }
    return p;
}

static void on_closed(uv_handle_t *timer)
{
    struct mqtt_presence *p = timer->data;
    if (--p->handles == 0) {
        void (*closed)(void *) = p->closed;
        void *context = p->context;
        free(p->about);
        free(p);
        closed(context);
    }
}

void mqtt_presence_close(struct mqtt_presence *p, void (*closed)(void *context))
{
    mqtt_presence_down(p);
    p->closed = closed;
    uv_close((uv_handle_t *)&p->refresh, on_closed);
    uv_close((uv_handle_t *)&p->response_timer, on_closed);
    uv_close((uv_handle_t *)&p->echo, on_closed);
}

void mqtt_presence_watch(struct mqtt_presence *p, const struct transport_record_ops *ops)
{
    p->record_ops = ops;
}

const char *mqtt_presence_topic(const struct mqtt_presence *p)
{
    return p->topic;
}

const char *mqtt_presence_filter(const struct mqtt_presence *p)
{
    return p->all;
}

void mqtt_presence_up(struct mqtt_presence *p, bool has_retain)
{
    p->is_up = true;
    announce(p);
    if (!has_retain) {
        p->send(p->context, p->query_topic, "", 0, false, 0);
    }
    if (!p->config->is_minimal) {
        uv_timer_start(&p->refresh, on_refresh, REFRESH_S * UINT64_C(1000),
                       REFRESH_S * UINT64_C(1000));
    }
}

void mqtt_presence_down(struct mqtt_presence *p)
{
    p->is_up = false;
    p->delivery = DELIVERY_UNKNOWN;
    p->retained_count = 0;
    uv_timer_stop(&p->refresh);
    uv_timer_stop(&p->response_timer);
    uv_timer_stop(&p->echo);
}
