// SPDX-License-Identifier: MIT
#include "mqtt_presence.h"
#include "negotiation.h"
#include "os/backoff.h"
#include "os/clock.h"
#include "transports/common/channel_table.h"
#include "transports/common/host.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/queue.h>
#include <uv.h>

enum {
    EXPIRY_S = 7200,          // message expiry of an announcement
    REFRESH_S = 3600,         // interval at which this node repeats its announcement
    QUERY_DELAY_MS = 5000,    // delay before asking unconfirmed nodes whether they are alive
    QUERY_JITTER_MS = 2000,   // maximum jitter of that delay
    RESPONSE_JITTER_MS = 500, // maximum jitter before responding to a query
    DEFER_MS = 3000,          // another node's query postpones this node's query by this time
    // The delay under the minimal profile. It outlasts a turn, whose member list saves the query.
    MINIMAL_DELAY_MS = 15000,
    // If the broker takes longer than this to answer a ping, this node may have missed responses to
    // its query, and repeats the query.
    PROMPT_MS = 500,
    ECHO_MS = 1000,      // time for the broker to send this node's announcement back
    ABOUT_MAX = 4096,    // maximum size of an announcement, in bytes
    NAME_MAX_BYTES = 64, // limit for a node name
    UNCONFIRMED_MAX = 4096,
    QUERIED_MAX = 16, // nodes per query; limited because every response goes to all nodes
    // Query delays are multiplied by 1 + (number of unconfirmed nodes) / CROWD.
    CROWD = 32,
    QUOTED_MAX = 2 * NAME_MAX_BYTES + 2,
    TOPIC_MAX = 512,
};

struct unconfirmed {
    struct channel_entry key; // entry in the `unconfirmed_index` hash table
    LIST_ENTRY(unconfirmed) entry;
    bool is_queried; // this node's last query asked for the peer
    char name[];
};

// The stages of asking other nodes whether they are still alive. The last stage pings the broker,
// because a failure of this node's own connection would make live nodes look dead.
enum stage {
    WAITING,   // the query is delayed, in case another node sends one first
    QUERYING,  // the query was sent, and the broker has not yet acknowledged it
    LISTENING, // waiting for responses
    VERIFYING  // waiting for a ping reply from the broker, which follows any pending response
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
    mqtt_presence_request_ack_fn *request_ack;
    void *context;
    void (*closed)(void *context);
    const struct transport_record_ops *record_ops; // may be NULL
    uv_timer_t refresh, query_timer, response_timer, echo;
    int handles; // open handles
    bool is_up;
    enum delivery delivery;
    enum stage stage;
    uint64_t response_timeout_ms;         // time from a query until a silent node is reported gone
    int64_t verify_ns;                    // start of the VERIFYING stage
    LIST_HEAD(, unconfirmed) unconfirmed; // nodes known only from a retained message
    struct channel_table unconfirmed_index; // `unconfirmed`, indexed by name
    char *about;                            // this node's announcement, or NULL
    size_t prefix_len;                      // length of `topic` without the node name
    char topic[TOPIC_MAX];                  // PREFIX/@/NODE
    char all[TOPIC_MAX];                    // PREFIX/@/+
    char query_topic[TOPIC_MAX];            // PREFIX/@/, for asking nodes to announce themselves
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

// Unlinks an entry, which may be NULL. The caller frees the entry.
static struct unconfirmed *remove_unconfirmed(struct mqtt_presence *p, struct unconfirmed *node)
{
    if (node != NULL) {
        LIST_REMOVE(node, entry);
        channel_table_remove(&p->unconfirmed_index, &node->key);
    }
    return node;
}

static void add_unconfirmed(struct mqtt_presence *p, const char *name)
{
    size_t size = strlen(name) + 1;
    struct unconfirmed *node =
        p->unconfirmed_index.count < UNCONFIRMED_MAX ? calloc(1, sizeof *node + size) : NULL;
    if (node == NULL) {
        return;
    }
    node->key.name = memcpy(node->name, name, size);
    if (channel_table_add(&p->unconfirmed_index, &node->key)) {
        LIST_INSERT_HEAD(&p->unconfirmed, node, entry);
    } else {
        free(node);
    }
}

static void clear(struct mqtt_presence *p, const char *name)
{
    char topic[TOPIC_MAX];
    snprintf(topic, sizeof topic, "%.*s%s", (int)p->prefix_len, p->topic, name);
    p->send(p->context, topic, "", 0, true, 0);
}

static void clear_stale(struct mqtt_presence *p, const char *name)
{
    host_log(p->config, ACTOR_LOG_NOTICE,
             "clearing the stale retained presence message of %s, which does not respond", name);
    clear(p, name);
    host_report_peer(p->config, name, NULL);
}

static void on_query_timer(uv_timer_t *timer);

static struct unconfirmed *find_queried(const struct mqtt_presence *p)
{
    struct unconfirmed *node = LIST_FIRST(&p->unconfirmed);
    while (node != NULL && !node->is_queried) {
        node = LIST_NEXT(node, entry);
    }
    return node;
}

static void expire_queried(struct mqtt_presence *p)
{
    struct unconfirmed *node;
    while (p->is_up && (node = remove_unconfirmed(p, find_queried(p))) != NULL) {
        // This reports the node as gone; the host's callback may close the transport, which ends
        // the loop.
        clear_stale(p, node->name);
        free(node);
    }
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

// Queries a few nodes at a time. A thousand simultaneous responses, each sent to all nodes, would
// occupy a broker for half a minute.
static void send_query(struct mqtt_presence *p)
{
    char names[QUERIED_MAX * (1 + QUOTED_MAX) + 1];
    size_t len = 0;
    int count = 0;
    for (struct unconfirmed *node = LIST_FIRST(&p->unconfirmed); node != NULL;
         node = LIST_NEXT(node, entry)) {
        node->is_queried = count++ < QUERIED_MAX;
        if (node->is_queried) {
            names[len] = len == 0 ? '[' : ',';
            len += 1 + quote(names + len + 1, node->name);
        }
    }
    names[len++] = ']';
    p->stage = QUERYING;
    p->send(p->context, p->query_topic, names, len, false, 0);
}

// Returns the factor that stretches the delays of liveness queries. It grows with the number of
// nodes not yet known to be alive: those may all be about to send a query, although one suffices,
// and responses take longer when many nodes start at once.
static uint64_t delay_factor(const struct mqtt_presence *p)
{
    return 1 + (uint64_t)p->unconfirmed_index.count / CROWD;
}

static void schedule_query(struct mqtt_presence *p, uint64_t min_ms)
{
    p->stage = WAITING;
    uv_timer_start(&p->query_timer, on_query_timer,
                   min_ms + delay_factor(p) * jitter_within_ms(QUERY_JITTER_MS), 0);
}

// Asking every node at each connection would make one restart cost everybody all announcements.
static void remove_vouched(struct mqtt_presence *p)
{
    struct unconfirmed *node = LIST_FIRST(&p->unconfirmed);
    while (node != NULL && p->record_ops != NULL) {
        struct unconfirmed *next = LIST_NEXT(node, entry);
        if (p->record_ops->vouches(p->config->host, node->name)) {
            free(remove_unconfirmed(p, node));
        }
        node = next;
    }
}

static void on_query_timer(uv_timer_t *timer)
{
    struct mqtt_presence *p = timer->data;
    remove_vouched(p);
    if (LIST_EMPTY(&p->unconfirmed)) {
        return;
    }
    if (p->stage == WAITING) {
        send_query(p);
    } else {
        p->stage = VERIFYING;
        p->verify_ns = clock_boottime_ns();
        p->request_ack(p->context);
    }
}

void mqtt_presence_published(struct mqtt_presence *p, const char *topic)
{
    if (p->delivery == DELIVERY_UNKNOWN && strcmp(topic, p->topic) == 0) {
        uv_timer_start(&p->echo, on_echo_missing, ECHO_MS, 0);
    }
    if (p->stage == QUERYING && strcmp(topic, p->query_topic) == 0) {
        p->stage = LISTENING;
        uv_timer_start(&p->query_timer, on_query_timer, delay_factor(p) * p->response_timeout_ms,
                       0);
    }
}

void mqtt_presence_acked(struct mqtt_presence *p, int64_t sent_ns)
{
    if (p->stage != VERIFYING || sent_ns < p->verify_ns) {
        return;
    }
    if (LIST_EMPTY(&p->unconfirmed) || clock_boottime_ns() - p->verify_ns < PROMPT_MS * NS_PER_MS) {
        schedule_query(p, 0); // schedule a query for the remaining unconfirmed nodes, if any
        expire_queried(p);
    } else {
        send_query(p);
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

// Postpones this node's query that asks which nodes are alive. Called when another node sends such
// a query, because the responses reach all nodes. Also called for every new announcement while many
// nodes are not yet known to be alive.
static void defer_query(struct mqtt_presence *p)
{
    if (p->stage == WAITING && uv_is_active((uv_handle_t *)&p->query_timer)) {
        schedule_query(p, DEFER_MS);
    }
}

static void receive_announcement(struct mqtt_presence *p, const char *name, const void *bytes,
                                 size_t len, bool retained)
{
    char about[ABOUT_MAX + 1] = "";
    if (len > ABOUT_MAX || !may_be_name(name)) {
        return;
    }
    memcpy(about, bytes, len);
    // MQTT_GONE means that the node is gone. It is the will's payload on brokers that refuse an
    // empty will.
    if (strcmp(about, MQTT_GONE) == 0) {
        if (retained) {
            clear(p, name);
        }
        len = 0;
    }
    free(remove_unconfirmed(p,
                            (struct unconfirmed *)channel_table_find(&p->unconfirmed_index, name)));
    if (retained && len > 0) {
        add_unconfirmed(p, name);
    } else if (delay_factor(p) > 1) {
        defer_query(p);
    }
    host_report_peer(p->config, name, len > 0 ? about : NULL);
}

// Returns whether a query addresses this node. An empty query, as older agents send, addresses all
// nodes.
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

// Tells the host which nodes a query names. Its callback may close the transport.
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
    defer_query(p);
    if (is_queried(p, bytes, len) && !uv_is_active((uv_handle_t *)&p->response_timer)) {
        uv_timer_start(&p->response_timer, on_refresh, jitter_within_ms(RESPONSE_JITTER_MS), 0);
    }
    if (p->record_ops != NULL && len > 0) {
        report_query(p, bytes, len);
    }
}

bool mqtt_presence_is_crowded(const struct mqtt_presence *p)
{
    return delay_factor(p) > 1;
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
    } else if (len == 0 || (len == strlen(MQTT_GONE) && memcmp(bytes, MQTT_GONE, len) == 0)) {
        // This node's announcement was cleared, for example by the will of its previous process.
        // Publish it again.
        announce(p);
    }
    return true;
}

// --- Lifecycle -----------------------------------------------------------------------------------

struct mqtt_presence *mqtt_presence_new(const struct actor_transport_config *config,
                                        mqtt_presence_send_fn *send,
                                        mqtt_presence_request_ack_fn *request_ack, void *context)
{
    struct mqtt_presence *p = calloc(1, sizeof *p);
    if (p == NULL) {
        return NULL;
    }
    p->config = config;
    p->send = send;
    p->request_ack = request_ack;
    p->context = context;
    snprintf(p->query_topic, sizeof p->query_topic, "%s/@/", config->prefix);
    snprintf(p->all, sizeof p->all, "%s/@/+", config->prefix);
    snprintf(p->topic, sizeof p->topic, "%s/@/%s", config->prefix, config->name);
    p->prefix_len = strlen(p->query_topic);
    uv_timer_t *const timers[] = {&p->refresh, &p->query_timer, &p->response_timer, &p->echo};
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
        channel_table_free(&p->unconfirmed_index);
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
    uv_close((uv_handle_t *)&p->query_timer, on_closed);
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

void mqtt_presence_up(struct mqtt_presence *p, bool has_retain, int keepalive_s)
{
    p->is_up = true;
    // Wait longer than the keepalive for a response. A disconnected node may keep acting as leader
    // for that long, and reporting it as gone lets another node take over.
    p->response_timeout_ms = (uint64_t)keepalive_s * 1000 + RESPONSE_JITTER_MS + PROMPT_MS;
    announce(p);
    if (!has_retain) {
        p->send(p->context, p->query_topic, "", 0, false, 0);
    }
    if (!p->config->is_minimal) {
        uv_timer_start(&p->refresh, on_refresh, REFRESH_S * UINT64_C(1000),
                       REFRESH_S * UINT64_C(1000));
    }
    schedule_query(p, p->config->is_minimal ? MINIMAL_DELAY_MS : QUERY_DELAY_MS);
}

void mqtt_presence_down(struct mqtt_presence *p)
{
    p->is_up = false;
    p->delivery = DELIVERY_UNKNOWN;
    p->stage = WAITING;
    uv_timer_stop(&p->refresh);
    uv_timer_stop(&p->query_timer);
    uv_timer_stop(&p->response_timer);
    uv_timer_stop(&p->echo);
    while (!LIST_EMPTY(&p->unconfirmed)) {
        free(remove_unconfirmed(p, LIST_FIRST(&p->unconfirmed)));
    }
}
