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
    EXPIRY_S = 7200,      // message expiry of an announcement
    REFRESH_S = 3600,     // interval between announcements
    DOUBT_MS = 5000,      // delay before unconfirmed nodes are queried
    DOUBT_MORE_MS = 2000, // maximum jitter of that delay
    ANSWER_MS = 500,      // maximum jitter before responding to a query
    DEFER_MS = 3000,      // another node's query defers this node's query by this time
    PROMPT_MS = 500,      // time limit for the acknowledgement that rules out a partition
    ECHO_MS = 1000,       // echo timeout for an acknowledged announcement
    ABOUT_MAX = 4096,     // bytes
    NAME_MAX_BYTES = 64,  // limit for a node name
    DOUBTS_MAX = 4096,
    ASKED_MAX = 16, // nodes per query; limited because every response goes to all nodes
    CROWD = 32,     // query delays grow by one multiple per this many unconfirmed nodes
    QUOTED_MAX = 2 * NAME_MAX_BYTES + 2,
    TOPIC_MAX = 512,
};

struct doubt {
    struct channel_entry key; // entry in the `doubted` index
    LIST_ENTRY(doubt) entry;
    bool is_asked; // named in the last query
    char name[];
};

// The stages of a query to unconfirmed nodes. If this node were partitioned meanwhile, it would
// mistake live nodes for dead, so the last stage verifies its own link.
enum stage {
    WAITING,   // another node may query first
    ASKING,    // the query is not yet acknowledged
    LISTENING, // waiting for responses
    PROVING    // verifying that no response is still in transit from the broker
};

// Whether the broker forwards announcements to existing subscribers.
enum delivery {
    DELIVERY_UNKNOWN,
    DELIVERY_SEEN,
    DELIVERY_PROBED,  // this node's announcement was not echoed; a test query was sent
    DELIVERY_WITHHELD // a query arrived, so read permission is not the cause
};

struct mqtt_presence {
    const struct actor_transport_config *config;
    mqtt_presence_send_fn *send;
    mqtt_presence_request_ack_fn *prove;
    void *context;
    void (*closed)(void *context);
    uv_timer_t refresh, doubt, answer, echo;
    int handles; // open handles
    bool is_up;
    enum delivery delivery;
    enum stage stage;
    uint64_t verdict_ms;          // time from a query until a silent node is reported gone
    int64_t prove_ns;             // start of the PROVING stage
    LIST_HEAD(, doubt) doubts;    // unconfirmed retained presences
    struct channel_table doubted; // `doubts`, indexed by name
    char *about;                  // this node's announcement, or NULL
    size_t prefix_len;            // length of `topic` without the node name
    char topic[TOPIC_MAX];        // PREFIX/@/NODE
    char all[TOPIC_MAX];          // PREFIX/@/+
    char question[TOPIC_MAX];     // PREFIX/@/: queries the listed nodes, or all
};

// --- This node -----------------------------------------------------------------------------------

static void announce(struct mqtt_presence *p)
{
    if (p->is_up && p->about != NULL) {
        p->send(p->context, p->topic, p->about, strlen(p->about), true, EXPIRY_S);
    }
}

static void on_refresh(uv_timer_t *timer)
{
    announce(timer->data);
}

// Sends a test query with an empty list of nodes. The query matches the same filter as an
// announcement but is not retained.
static void on_echo_missing(uv_timer_t *timer)
{
    struct mqtt_presence *p = timer->data;
    if (p->is_up && p->delivery == DELIVERY_UNKNOWN) {
        p->delivery = DELIVERY_PROBED;
        p->send(p->context, p->question, "[]", 2, false, 0);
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
static struct doubt *take_doubt(struct mqtt_presence *p, struct doubt *doubt)
{
    if (doubt != NULL) {
        LIST_REMOVE(doubt, entry);
        channel_table_remove(&p->doubted, &doubt->key);
    }
    return doubt;
}

static void add_doubt(struct mqtt_presence *p, const char *name)
{
    size_t size = strlen(name) + 1;
    struct doubt *doubt = p->doubted.count < DOUBTS_MAX ? calloc(1, sizeof *doubt + size) : NULL;
    if (doubt == NULL) {
        return;
    }
    doubt->key.name = memcpy(doubt->name, name, size);
    if (channel_table_add(&p->doubted, &doubt->key)) {
        LIST_INSERT_HEAD(&p->doubts, doubt, entry);
    } else {
        free(doubt);
    }
}

static void clear(struct mqtt_presence *p, const char *name)
{
    char topic[TOPIC_MAX];
    snprintf(topic, sizeof topic, "%.*s%s", (int)p->prefix_len, p->topic, name);
    p->send(p->context, topic, "", 0, true, 0);
}

static void forget_kept(struct mqtt_presence *p, const char *name)
{
    host_log(p->config, ACTOR_LOG_NOTICE, "the broker kept a presence of %s, which is gone", name);
    clear(p, name);
    host_report_peer(p->config, name, NULL);
}

static void on_doubt(uv_timer_t *timer);

static struct doubt *find_asked(const struct mqtt_presence *p)
{
    struct doubt *doubt = LIST_FIRST(&p->doubts);
    while (doubt != NULL && !doubt->is_asked) {
        doubt = LIST_NEXT(doubt, entry);
    }
    return doubt;
}

static void give_verdict(struct mqtt_presence *p)
{
    struct doubt *doubt;
    while (p->is_up && (doubt = take_doubt(p, find_asked(p))) != NULL) {
        forget_kept(p, doubt->name); // the host may close the transport
        free(doubt);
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
static void ask(struct mqtt_presence *p)
{
    char names[ASKED_MAX * (1 + QUOTED_MAX) + 1];
    size_t len = 0;
    int count = 0;
    for (struct doubt *doubt = LIST_FIRST(&p->doubts); doubt != NULL;
         doubt = LIST_NEXT(doubt, entry)) {
        doubt->is_asked = count++ < ASKED_MAX;
        if (doubt->is_asked) {
            names[len] = len == 0 ? '[' : ',';
            len += 1 + quote(names + len + 1, doubt->name);
        }
    }
    names[len++] = ']';
    p->stage = ASKING;
    p->send(p->context, p->question, names, len, false, 0);
}

// Returns the factor by which delays are stretched. The unconfirmed nodes may all be about to query
// too, although one query suffices, and responses take longer when many nodes start at once.
static uint64_t crowd_times(const struct mqtt_presence *p)
{
    return 1 + (uint64_t)p->doubted.count / CROWD;
}

static void ask_after(struct mqtt_presence *p, uint64_t least_ms)
{
    p->stage = WAITING;
    uv_timer_start(&p->doubt, on_doubt, least_ms + crowd_times(p) * jitter_within_ms(DOUBT_MORE_MS),
                   0);
}

static void on_doubt(uv_timer_t *timer)
{
    struct mqtt_presence *p = timer->data;
    if (LIST_EMPTY(&p->doubts)) {
        return;
    }
    if (p->stage == WAITING) {
        ask(p);
    } else {
        p->stage = PROVING;
        p->prove_ns = clock_boottime_ns();
        p->prove(p->context);
    }
}

void mqtt_presence_published(struct mqtt_presence *p, const char *topic)
{
    if (p->delivery == DELIVERY_UNKNOWN && strcmp(topic, p->topic) == 0) {
        uv_timer_start(&p->echo, on_echo_missing, ECHO_MS, 0);
    }
    if (p->stage == ASKING && strcmp(topic, p->question) == 0) {
        p->stage = LISTENING;
        uv_timer_start(&p->doubt, on_doubt, crowd_times(p) * p->verdict_ms, 0);
    }
}

void mqtt_presence_acked(struct mqtt_presence *p, int64_t sent_ns)
{
    if (p->stage != PROVING || sent_ns < p->prove_ns) {
        return;
    }
    if (LIST_EMPTY(&p->doubts) || clock_boottime_ns() - p->prove_ns < PROMPT_MS * NS_PER_MS) {
        ask_after(p, 0); // schedule the next batch, if any
        give_verdict(p);
    } else {
        ask(p);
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

// Responses reach all nodes, so another node's query defers this node's query. When many nodes are
// unconfirmed, any response or new announcement defers it too.
static void put_question_off(struct mqtt_presence *p)
{
    if (p->stage == WAITING && uv_is_active((uv_handle_t *)&p->doubt)) {
        ask_after(p, DEFER_MS);
    }
}

static void hear_peer(struct mqtt_presence *p, const char *name, const void *bytes, size_t len,
                      bool kept)
{
    char about[ABOUT_MAX + 1] = "";
    if (len > ABOUT_MAX || !may_be_name(name)) {
        return;
    }
    memcpy(about, bytes, len);
    if (strcmp(about, MQTT_GONE) == 0) { // the will used with brokers that refuse empty wills
        if (kept) {
            clear(p, name);
        }
        len = 0;
    }
    free(take_doubt(p, (struct doubt *)channel_table_find(&p->doubted, name)));
    if (kept && len > 0) {
        add_doubt(p, name);
    } else if (crowd_times(p) > 1) {
        put_question_off(p);
    }
    host_report_peer(p->config, name, len > 0 ? about : NULL);
}

// Returns whether a query addresses this node. An empty query, as older agents send, addresses all
// nodes.
static bool is_asked(const struct mqtt_presence *p, const void *names, size_t len)
{
    char own[QUOTED_MAX];
    size_t own_len = quote(own, p->config->name);
    return len <= 1 || memmem(names, len, own, own_len) != NULL;
}

static void hear_question(struct mqtt_presence *p, const void *bytes, size_t len)
{
    if (p->delivery == DELIVERY_PROBED) {
        p->delivery = DELIVERY_WITHHELD;
    }
    put_question_off(p);
    if (is_asked(p, bytes, len) && !uv_is_active((uv_handle_t *)&p->answer)) {
        uv_timer_start(&p->answer, on_refresh, jitter_within_ms(ANSWER_MS), 0);
    }
}

bool mqtt_presence_is_crowded(const struct mqtt_presence *p)
{
    return crowd_times(p) > 1;
}

bool mqtt_presence_receive(struct mqtt_presence *p, const char *topic, const void *bytes,
                           size_t len, bool kept)
{
    if (strcmp(topic, p->question) == 0) {
        hear_question(p, bytes, len);
        return true;
    }
    if (strncmp(topic, p->topic, p->prefix_len) != 0) {
        return false;
    }
    bool is_own = strcmp(topic, p->topic) == 0;
    if (!kept || (is_own && p->is_up)) { // some brokers keep the retain flag on live messages
        p->delivery = DELIVERY_SEEN;
    }
    if (!is_own) {
        hear_peer(p, topic + p->prefix_len, bytes, len, kept);
    } else if (len == 0 || (len == strlen(MQTT_GONE) && memcmp(bytes, MQTT_GONE, len) == 0)) {
        announce(p); // the will of an earlier process cleared the announcement
    }
    return true;
}

// --- Lifecycle -----------------------------------------------------------------------------------

struct mqtt_presence *mqtt_presence_new(const struct actor_transport_config *config,
                                        mqtt_presence_send_fn *send,
                                        mqtt_presence_request_ack_fn *prove, void *context)
{
    struct mqtt_presence *p = calloc(1, sizeof *p);
    if (p == NULL) {
        return NULL;
    }
    p->config = config;
    p->send = send;
    p->prove = prove;
    p->context = context;
    snprintf(p->question, sizeof p->question, "%s/@/", config->prefix);
    snprintf(p->all, sizeof p->all, "%s/@/+", config->prefix);
    snprintf(p->topic, sizeof p->topic, "%s/@/%s", config->prefix, config->name);
    p->prefix_len = strlen(p->question);
    uv_timer_t *const timers[] = {&p->refresh, &p->doubt, &p->answer, &p->echo};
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
        channel_table_free(&p->doubted);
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
    uv_close((uv_handle_t *)&p->doubt, on_closed);
    uv_close((uv_handle_t *)&p->answer, on_closed);
    uv_close((uv_handle_t *)&p->echo, on_closed);
}

const char *mqtt_presence_topic(const struct mqtt_presence *p)
{
    return p->topic;
}

const char *mqtt_presence_filter(const struct mqtt_presence *p)
{
    return p->all;
}

void mqtt_presence_up(struct mqtt_presence *p, bool is_kept, int keepalive_s)
{
    p->is_up = true;
    // A partitioned node may keep leading for another keepalive, and reporting it as gone starts
    // its successor.
    p->verdict_ms = (uint64_t)keepalive_s * 1000 + ANSWER_MS + PROMPT_MS;
    announce(p);
    if (!is_kept) {
        p->send(p->context, p->question, "", 0, false, 0);
    }
    uv_timer_start(&p->refresh, on_refresh, REFRESH_S * UINT64_C(1000), REFRESH_S * UINT64_C(1000));
    ask_after(p, DOUBT_MS);
}

void mqtt_presence_down(struct mqtt_presence *p)
{
    p->is_up = false;
    p->delivery = DELIVERY_UNKNOWN;
    p->stage = WAITING;
    uv_timer_stop(&p->refresh);
    uv_timer_stop(&p->doubt);
    uv_timer_stop(&p->answer);
    uv_timer_stop(&p->echo);
    while (!LIST_EMPTY(&p->doubts)) {
        free(take_doubt(p, LIST_FIRST(&p->doubts)));
    }
}
