// SPDX-License-Identifier: MIT
#include "serf_presence.h"
#include "base/os/backoff.h"
#include "base/util/time_units.h"
#include "leftovers.h"
#include "rpc.h"
#include "tag_room.h"
#include "transports/common/host.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <uv.h>

enum {
    LIST_MAX = 512 * 1024, // maximum member list size in bytes; enough for about 1000 agents
    // Timeout for a response of the Serf agent. It can be long, because the transport's other
    // connection detects a dead agent sooner.
    RESPONSE_TIMEOUT_MS = 60000,
    RETRY_MS = 2000,
    // Maximum random delay before this node sets its tag (a key-value pair) on the Serf agent. An
    // agent may keep only one of two simultaneous updates.
    SPREAD_MS = 500,
    // If this node's tag has vanished from the Serf agent, it is set again after this delay plus
    // jitter.
    MISSING_MS = 2000,
    MISSING_JITTER_MS = 2000,
    // Another node's vanished tag counts for this long. That covers two attempts of its owner, each
    // after a membership event that Serf delays by a second, and their gossip.
    RESTORE_MS = 2 * (1000 + MISSING_MS + MISSING_JITTER_MS) + 2000,
    // Each tag update is sent a second time after this delay. With five agents on a busy machine,
    // gossip misses an agent about once in 100 times, and that agent learns of the change up to 30
    // s later.
    REPEAT_MS = 700,
    SETS = 2,
    ORDERLY_MS = 500,
    ABOUT_MAX = 4096, // maximum size of an announcement, in bytes
    SEEN_MAX = 1024,
    NAME_MAX_BYTES = LEFTOVER_NAME_MAX,
    KEY_MAX = 512,
    ERROR_MAX = 512,
    AGENT_MAX = 512,  // a longer name of a Serf agent does not fit into an event
    NUMBER_MAX = 24,  // buffer size for an incarnation as text, with a sign before it
    RESPOND_MS = 500, // the least time between two responses of this node, which all askers read
};

#define PRESENCE_INFIX "/@/"
#define FAREWELL_INFIX "/@left/"

// The user event of questions ("?INCARNATION") and responses ("!INCARNATION"). The name of a
// group's event always has a dot.
#define QUESTION_EVENT "actord-alive"

// A node that responds to questions begins its tag with this and its keepalive in seconds. Readers
// remove that pair from the announcement.
#define MARK "{\"keepalive\":"
#define INCARNATION "\"incarnation\":"

enum { TAG_MAX = sizeof MARK + NUMBER_MAX + ABOUT_MAX };

// Another node's announcement, found as a tag (key-value pair) on a live Serf agent.
struct peer_tag {
    struct peer_tag *next;
    bool here; // present in the latest member list
    bool reported;
    bool is_agent_listed;  // in the latest member list
    uint64_t incarnation;  // of a process that will leave a farewell, and has not done so; or 0
    int64_t restore_by_ms; // the end of the wait for a vanished tag; 0: there is no wait
    const char *name, *about;
    char agent[]; // followed by the strings `name` and `about`
};

struct serf_presence {
    const struct actor_transport_config *config;
    void (*closed)(void *context);
    void *context;
    struct serf_rpc *rpc; // NULL while disconnected
    uv_timer_t retry;     // reconnect delay, or the close timeout
    uv_timer_t due;       // delays setting this node's tag on the Serf agent
    uv_timer_t sweep;     // the next deadline of `leftovers`, or of a vanished tag
    int open_handles;     // open timers and connections; the object is freed at 0
    bool is_up;           // the transport's link is up
    bool closing;
    bool is_ready;  // handshake and authentication are complete
    bool listing;   // a request for the member list awaits its response
    bool relist;    // the Serf members changed during a list request, so it must be repeated
    int tagging;    // the number of requests to change Serf tags that await a response
    int sets_left;  // how often this node's tag has yet to be set
    bool is_due;    // the next of those follows the next member list, which shows the room
    bool cut;       // the announcement was truncated to fit the Serf tag, and that was logged
    int labels_cut; // how many labels that has dropped
    bool own_seen;  // this node's Serf tag was found in the member list being received
    // The other tags of this node's agent, in the last whole member list and in the current one.
    struct tag_room room, next_room;
    // The last connection error, the last connection error logged, and the last tag error logged.
    char reason[ERROR_MAX], logged_reason[ERROR_MAX], logged_tag_error[ERROR_MAX];
    char *about; // this node's announcement, or NULL
    struct peer_tag *seen;
    int seen_count;
    transport_farewell_fn *farewell; // may be NULL
    struct leftovers leftovers;
    int64_t listed_ms;     // when the last member list was requested
    int64_t responded_ms;  // when this node last responded to a question
    char agent[AGENT_MAX]; // the name of this node's Serf agent; "": unknown
    char key[KEY_MAX];
};

static int64_t now_ms(const struct serf_presence *p)
{
    return (int64_t)uv_now(p->config->loop);
}

// --- The format of tags --------------------------------------------------------------------------

static void format_key(const struct serf_presence *p, const char *infix, const char *name,
                       char key[KEY_MAX])
{
    snprintf(key, KEY_MAX, "%s%s%s", p->config->prefix, infix, name);
}

// Returns false unless the tag's key is the prefix, `infix` and a name.
static bool parse_key(const struct serf_presence *p, const struct serf_tag *tag, const char *infix,
                      char name[NAME_MAX_BYTES + 1])
{
    char start[KEY_MAX];
    format_key(p, infix, "", start);
    size_t len = strlen(start);
    if (tag->key_len <= len || tag->key_len > len + NAME_MAX_BYTES) {
        return false;
    }
    snprintf(name, NAME_MAX_BYTES + 1, "%.*s", (int)(tag->key_len - len), tag->key + len);
    return memcmp(tag->key, start, len) == 0;
}

// Returns the number that follows `start` at the beginning of `text`, or 0.
static uint64_t number_after(const char *text, const char *start)
{
    size_t len = strlen(start);
    return strncmp(text, start, len) == 0 ? strtoull(text + len, NULL, 10) : 0;
}

// Questions and farewells name a process, so they need an announcement that does.
static bool names_process(const char *about)
{
    return number_after(about, "{" INCARNATION) != 0;
}

// Removes the mark from a tag's text, and returns its keepalive. Returns 0 if there is none.
static uint64_t remove_mark(char *text)
{
    uint64_t keepalive_s = number_after(text, MARK);
    const char *comma = strchr(text, ',');
    if (keepalive_s == 0 || comma == NULL) {
        return 0;
    }
    memmove(text + 1, comma + 1, strlen(comma + 1) + 1);
    return keepalive_s;
}

// --- This node -----------------------------------------------------------------------------------

static void finish(struct serf_presence *p);
static void request_members(struct serf_presence *p);

static void format_tag(const struct serf_presence *p, const char *about, char text[TAG_MAX])
{
    int64_t keepalive_s = (p->config->keepalive_ns + NS_PER_S - 1) / NS_PER_S;
    if (names_process(about)) {
        snprintf(text, TAG_MAX, MARK "%" PRId64 ",%s", keepalive_s, about + 1);
    } else {
        snprintf(text, TAG_MAX, "%s", about);
    }
}

static void give_up_tag(struct serf_presence *p, const char *warning)
{
    p->sets_left = 0;
    if (strcmp(p->logged_tag_error, warning) != 0) {
        snprintf(p->logged_tag_error, sizeof p->logged_tag_error, "%s", warning);
        host_log(p->config, ACTOR_LOG_WARNING, "%s", warning);
    }
}

static void note_length(struct serf_presence *p, size_t len, int labels_cut)
{
    size_t all = strlen(p->about);
    if (labels_cut > p->labels_cut) {
        host_log(p->config, ACTOR_LOG_WARNING,
                 "the Serf agent's 512 bytes of tags have no room for the last %d of this node's "
                 "labels; shorten the labels, or run fewer nodes on this agent",
                 labels_cut);
    } else if (len < all && !p->cut) {
        host_log(p->config, ACTOR_LOG_NOTICE,
                 "the Serf agent's tags have room for %zu of the %zu bytes that this node "
                 "announces; the announcement is truncated",
                 len, all);
    }
    p->cut = len < all;
    p->labels_cut = labels_cut;
}

// Sets as much of the announcement as the member list has left room for.
static void set_tag(struct serf_presence *p)
{
    char about[ABOUT_MAX + 1], text[TAG_MAX];
    snprintf(about, sizeof about, "%s", p->about);
    format_tag(p, about, text);
    int labels_cut = 0;
    while (!tag_room_fits(&p->room, p->key, text)) {
        enum tag_cut cut = tag_room_cut(about);
        if (cut == TAG_CUT_LABEL) {
            labels_cut++;
        } else if (cut == TAG_CUT_NOTHING) {
            give_up_tag(p, "the Serf agent's 512 bytes of tags have no room for this node's "
                           "presence tag; delete other tags, or run fewer nodes on this agent");
            return;
        }
        format_tag(p, about, text);
    }
    p->sets_left -= p->sets_left > 0;
    p->tagging++;
    serf_rpc_tag(p->rpc, p->key, text, NULL);
    note_length(p, strlen(about), labels_cut);
}

static void on_due(uv_timer_t *timer)
{
    struct serf_presence *p = timer->data;
    // A repetition takes no further room, and so needs no new list.
    if (p->sets_left < SETS && p->tagging == 0) {
        set_tag(p);
    } else {
        p->is_due = true;
        request_members(p);
    }
}

static void set_tag_after(struct serf_presence *p, uint64_t delay_ms)
{
    p->sets_left = SETS;
    uv_timer_start(&p->due, on_due, delay_ms, 0);
}

static void set_tag_soon(struct serf_presence *p)
{
    if (p->is_ready && p->about != NULL) {
        set_tag_after(p, jitter_within_ms(SPREAD_MS));
    }
}

// Call at the end of a member list. `has_grown`: a tag of another node has vanished from the agent.
static void review_own_tag(struct serf_presence *p, bool has_grown)
{
    if (p->about == NULL) {
        return;
    }
    bool is_current = p->tagging == 0; // the list shows all of this node's changes
    if (p->is_due && is_current) {
        p->is_due = false;
        uv_timer_stop(&p->due);
        set_tag(p);
    } else if (has_grown && (p->cut || !p->own_seen)) {
        set_tag_soon(p);
    } else if (!p->own_seen && is_current && p->sets_left == 0) {
        set_tag_after(p, MISSING_MS + jitter_within_ms(MISSING_JITTER_MS));
    }
}

int serf_presence_announce(struct serf_presence *p, const char *about)
{
    int error = host_store_about(&p->about, about, ABOUT_MAX);
    if (error == 0) {
        set_tag_soon(p);
    }
    return error;
}

// Another client has taken the room since the last list. The agent has stored the refused tag, and
// would not start with it. Any accepted request, such as this deletion, rewrites that file.
static void repair_tags_file(struct serf_presence *p)
{
    char key[KEY_MAX];
    format_key(p, FAREWELL_INFIX, p->config->name, key);
    p->tagging++;
    serf_rpc_delete_tag(p->rpc, p->closing ? p->key : key);
}

static void on_tag_set(struct serf_presence *p, const char *error_message)
{
    if (error_message[0] != '\0') {
        char warning[ERROR_MAX];
        snprintf(warning, sizeof warning,
                 "the Serf agent refuses this node's presence tag (\"%s\")", error_message);
        give_up_tag(p, warning);
        return;
    }
    p->logged_tag_error[0] = '\0';
    if (p->sets_left > 0 && !p->is_due && !uv_is_active((uv_handle_t *)&p->due)) {
        uv_timer_start(&p->due, on_due, REPEAT_MS, 0);
    }
}

static void on_tag_response(struct serf_presence *p, const struct serf_response *response)
{
    p->tagging--;
    if (response->request == SERF_TAGS && strstr(response->error, "limit") != NULL) {
        repair_tags_file(p);
    }
    if (p->closing) {
        if (p->tagging == 0) {
            finish(p);
        }
        return;
    }
    if (response->request == SERF_DELETE_TAG || p->is_due) {
        request_members(p);
    }
    if (response->request == SERF_TAGS) {
        on_tag_set(p, response->error);
    }
}

static void withdraw_tag(struct serf_presence *p, bool orderly)
{
    char key[KEY_MAX], text[NUMBER_MAX];
    format_key(p, FAREWELL_INFIX, p->config->name, key);
    snprintf(text, sizeof text, "%" PRIu64, number_after(p->about, "{" INCARNATION));
    p->tagging++;
    if (orderly && names_process(p->about) && tag_room_fits(&p->room, key, text)) {
        serf_rpc_tag(p->rpc, key, text, p->key);
    } else {
        serf_rpc_delete_tag(p->rpc, p->key);
    }
}

// --- Leftovers on this node's Serf agent ---------------------------------------------------------

static void send_question_event(struct serf_presence *p, char sign, uint64_t incarnation)
{
    char text[NUMBER_MAX];
    int len = snprintf(text, sizeof text, "%c%" PRIu64, sign, incarnation);
    serf_rpc_event(p->rpc, QUESTION_EVENT, text, (size_t)len);
}

static void on_sweep(uv_timer_t *timer);

static int64_t sweep_due_ms(const struct serf_presence *p)
{
    int64_t due_ms = leftovers_deadline_ms(&p->leftovers);
    for (const struct peer_tag *seen = p->seen; seen != NULL; seen = seen->next) {
        if (seen->restore_by_ms != 0 && seen->restore_by_ms < due_ms) {
            due_ms = seen->restore_by_ms;
        }
    }
    return due_ms;
}

static void schedule_sweep(struct serf_presence *p)
{
    int64_t due_ms = sweep_due_ms(p);
    if (due_ms == LEFTOVERS_NEVER) {
        uv_timer_stop(&p->sweep);
    } else {
        uv_timer_start(&p->sweep, on_sweep, due_ms > now_ms(p) ? (uint64_t)(due_ms - now_ms(p)) : 0,
                       0);
    }
}

static void on_sweep(uv_timer_t *timer)
{
    struct serf_presence *p = timer->data;
    uint64_t incarnation;
    while ((incarnation = leftovers_take_question(&p->leftovers, now_ms(p))) != 0) {
        send_question_event(p, '?', incarnation);
    }
    if (sweep_due_ms(p) <= now_ms(p)) {
        request_members(p); // for delete_leftover() and await_restoration()
    } else {
        schedule_sweep(p);
    }
}

// A new process may take over a key at any time. A tag is therefore deleted only directly after a
// list has shown it, and never behind another change of tags.
static void delete_leftover(struct serf_presence *p)
{
    const struct leftover *tag =
        p->tagging == 0 ? leftovers_take_deletion(&p->leftovers, p->listed_ms) : NULL;
    if (tag == NULL) {
        return;
    }
    char key[KEY_MAX];
    format_key(p, tag->is_farewell ? FAREWELL_INFIX : PRESENCE_INFIX, tag->name, key);
    p->tagging++;
    serf_rpc_delete_tag(p->rpc, key);
}

static void on_question_event(void *context, const struct serf_event *event)
{
    struct serf_presence *p = context;
    char text[NUMBER_MAX];
    if (!p->is_up || event->len >= sizeof text) {
        return;
    }
    snprintf(text, sizeof text, "%.*s", (int)event->len, (const char *)event->payload);
    uint64_t asked = number_after(text, "?");
    bool is_own =
        asked != 0 && p->about != NULL && asked == number_after(p->about, "{" INCARNATION);
    if (is_own && now_ms(p) - p->responded_ms >= RESPOND_MS) {
        p->responded_ms = now_ms(p);
        send_question_event(p, '!', asked);
    }
    leftovers_asked(&p->leftovers, asked, now_ms(p));
    leftovers_responded(&p->leftovers, number_after(text, "!"));
    schedule_sweep(p);
}

void serf_presence_doubt(struct serf_presence *p, const char *name)
{
    if (p->is_up && p->is_ready) {
        leftovers_doubt(&p->leftovers, name, now_ms(p));
        schedule_sweep(p);
    }
}

static bool equals(const char *text, const char *bytes, size_t len)
{
    return strlen(text) == len && memcmp(text, bytes, len) == 0;
}

static bool is_on_own_agent(const struct serf_presence *p, const struct serf_tag *tag)
{
    return tag->is_listed && tag->agent_len > 0 && equals(p->agent, tag->agent, tag->agent_len);
}

// --- Peers ---------------------------------------------------------------------------------------

static void forget(struct serf_presence *p, struct peer_tag **position)
{
    struct peer_tag *seen = *position;
    *position = seen->next;
    p->seen_count--;
    free(seen);
}

static void forget_all(struct serf_presence *p)
{
    while (p->seen != NULL) {
        forget(p, &p->seen);
    }
}

static struct peer_tag *new_peer_tag(const struct serf_tag *tag, const char *name,
                                     const char *about)
{
    size_t name_size = strlen(name) + 1, about_size = strlen(about) + 1;
    struct peer_tag *seen = calloc(1, sizeof *seen + tag->agent_len + 1 + name_size + about_size);
    if (seen != NULL) {
        char *at = seen->agent + tag->agent_len + 1;
        memcpy(seen->agent, tag->agent, tag->agent_len);
        memcpy(at, name, name_size);
        memcpy(at + name_size, about, about_size);
        seen->name = at;
        seen->about = at + name_size;
        seen->here = true;
    }
    return seen;
}

static bool is_same(const struct peer_tag *one, const struct peer_tag *other)
{
    return strcmp(one->agent, other->agent) == 0 && strcmp(one->name, other->name) == 0 &&
           strcmp(one->about, other->about) == 0;
}

static void add_or_refresh(struct serf_presence *p, struct peer_tag *seen)
{
    struct peer_tag *known = p->seen;
    while (known != NULL && !is_same(known, seen)) {
        known = known->next;
    }
    if (known == NULL && p->seen_count < SEEN_MAX) {
        seen->next = p->seen;
        p->seen = seen;
        p->seen_count++;
        return;
    }
    if (known != NULL) {
        known->here = true;
    }
    free(seen);
}

static void on_presence_tag(struct serf_presence *p, const struct serf_tag *tag, const char *name)
{
    if (strcmp(name, p->config->name) == 0) {
        p->own_seen = true;
        return;
    }
    if (tag->text_len > ABOUT_MAX) {
        return;
    }
    char about[ABOUT_MAX + 1];
    snprintf(about, sizeof about, "%.*s", (int)tag->text_len, tag->text);
    uint64_t keepalive_s = remove_mark(about);
    uint64_t incarnation = keepalive_s > 0 ? number_after(about, "{" INCARNATION) : 0;
    if (keepalive_s > 0 && is_on_own_agent(p, tag)) {
        leftovers_list_node(&p->leftovers, name, incarnation, keepalive_s, now_ms(p));
    }
    struct peer_tag *seen = new_peer_tag(tag, name, about);
    if (seen != NULL) {
        seen->incarnation = incarnation;
        add_or_refresh(p, seen);
    }
}

static void on_farewell_tag(struct serf_presence *p, const struct serf_tag *tag, const char *name)
{
    char text[NUMBER_MAX];
    if (tag->text_len >= sizeof text) {
        return;
    }
    snprintf(text, sizeof text, "%.*s", (int)tag->text_len, tag->text);
    uint64_t incarnation = number_after(text, "");
    if (is_on_own_agent(p, tag)) {
        leftovers_list_farewell(&p->leftovers, name, incarnation, now_ms(p));
    }
    for (struct peer_tag *seen = p->seen; seen != NULL; seen = seen->next) {
        if (seen->incarnation == incarnation && strcmp(seen->name, name) == 0) {
            seen->incarnation = 0;
        }
    }
    if (p->farewell != NULL) {
        p->farewell(p->config->host, name, incarnation);
    }
}

// A Serf agent may stop right after its node, and then be in no list. Its farewells are therefore
// also taken from membership events.
static void on_tag(void *context, const struct serf_tag *tag)
{
    struct serf_presence *p = context;
    char name[NAME_MAX_BYTES + 1];
    if (!p->is_up) {
        return;
    }
    if (is_on_own_agent(p, tag) && !equals(p->key, tag->key, tag->key_len)) {
        tag_room_add(&p->next_room, tag->key_len, tag->text_len);
    }
    if (parse_key(p, tag, FAREWELL_INFIX, name)) {
        on_farewell_tag(p, tag, name);
    } else if (tag->is_listed && parse_key(p, tag, PRESENCE_INFIX, name)) {
        on_presence_tag(p, tag, name);
    }
}

static void on_agent(void *context, const char *name, size_t len)
{
    struct serf_presence *p = context;
    for (struct peer_tag *seen = p->seen; seen != NULL; seen = seen->next) {
        seen->is_agent_listed |= equals(seen->agent, name, len);
    }
}

static struct peer_tag *find_listed(const struct serf_presence *p, const char *name)
{
    struct peer_tag *seen = p->seen;
    while (seen != NULL && (!seen->here || strcmp(seen->name, name) != 0)) {
        seen = seen->next;
    }
    return seen;
}

// Returns until when the tag's owner may set it again, or 0 if the tag is listed or counts as gone.
static int64_t restoration_end_ms(const struct serf_presence *p, const struct peer_tag *seen)
{
    if (seen->here || !seen->is_agent_listed || seen->incarnation == 0) {
        return 0;
    }
    // Another tag has replaced this one.
    if (find_listed(p, seen->name) != NULL) {
        return 0;
    }
    if (seen->restore_by_ms == 0) {
        return now_ms(p) + RESTORE_MS;
    }
    return p->listed_ms < seen->restore_by_ms ? seen->restore_by_ms : 0;
}

// A tag that vanishes from a living agent without a farewell does not show at once that its node is
// gone (rule H1).
static void await_restoration(struct serf_presence *p)
{
    for (struct peer_tag *seen = p->seen; seen != NULL; seen = seen->next) {
        seen->restore_by_ms = restoration_end_ms(p, seen);
    }
}

static struct peer_tag **find_vanished(struct serf_presence *p)
{
    struct peer_tag **position = &p->seen;
    while (*position != NULL && ((*position)->here || (*position)->restore_by_ms != 0)) {
        position = &(*position)->next;
    }
    return position;
}

static struct peer_tag *find_unreported(const struct serf_presence *p)
{
    struct peer_tag *seen = p->seen;
    while (seen != NULL && seen->reported) {
        seen = seen->next;
    }
    return seen;
}

// Two agents may carry a tag for the same node name. The node is reported as gone only when neither
// tag remains.
static void report_vanished(struct serf_presence *p, struct peer_tag **position)
{
    struct peer_tag *left = find_listed(p, (*position)->name);
    if (left != NULL) {
        left->reported = false;
        forget(p, position);
    } else {
        char name[NAME_MAX_BYTES + 1];
        snprintf(name, sizeof name, "%s", (*position)->name);
        forget(p, position);
        host_report_peer(p->config, name, NULL);
    }
}

// Reports vanished and new peers to the host. `is_up` is checked after each report, because the
// host's callback may close the transport.
static void report_changes(struct serf_presence *p)
{
    struct peer_tag **vanished, *unreported;
    while (p->is_up && *(vanished = find_vanished(p)) != NULL) {
        report_vanished(p, vanished);
    }
    while (p->is_up && (unreported = find_unreported(p)) != NULL) {
        unreported->reported = true;
        host_report_peer(p->config, unreported->name, unreported->about);
    }
}

// Requests the whole member list from the Serf agent. Presence is not taken from membership
// events: they arrive a second late, and the list reflects all five event types.
static void request_members(struct serf_presence *p)
{
    p->relist = p->listing;
    if (p->listing) {
        return;
    }
    p->listing = true;
    p->own_seen = false;
    p->next_room = (struct tag_room){0};
    p->listed_ms = now_ms(p);
    for (struct peer_tag *seen = p->seen; seen != NULL; seen = seen->next) {
        seen->here = seen->is_agent_listed = false;
    }
    serf_rpc_members(p->rpc);
}

static void on_listed(struct serf_presence *p)
{
    p->listing = false;
    p->logged_reason[0] = '\0';
    p->room = p->next_room;
    review_own_tag(p, leftovers_end_list(&p->leftovers, now_ms(p)));
    delete_leftover(p);
    await_restoration(p);
    schedule_sweep(p);
    report_changes(p);
    if (p->is_up && p->relist) {
        request_members(p);
    }
}

static void on_changed(void *context)
{
    struct serf_presence *p = context;
    if (p->is_up) {
        request_members(p);
    }
}

// --- The connection ------------------------------------------------------------------------------

static void connect_rpc(struct serf_presence *p);

static void disconnect(struct serf_presence *p)
{
    if (p->rpc != NULL) {
        serf_rpc_close(p->rpc);
        p->rpc = NULL;
    }
    p->is_ready = p->listing = p->relist = p->is_due = false;
    p->tagging = p->sets_left = 0;
    p->leftovers = (struct leftovers){0};
    uv_timer_stop(&p->due);
    uv_timer_stop(&p->sweep);
}

// Logs the last connection error and reconnects. Logging waits until now to avoid a duplicate: if
// the main connection has failed too, the transport reports that and stops this timer.
static void on_retry(uv_timer_t *timer)
{
    struct serf_presence *p = timer->data;
    if (p->closing) {
        finish(p);
        return;
    }
    if (strcmp(p->logged_reason, p->reason) != 0) {
        memcpy(p->logged_reason, p->reason, sizeof p->logged_reason);
        host_log(p->config, ACTOR_LOG_WARNING, "cannot list peers or announce this node: %s",
                 p->reason);
    }
    connect_rpc(p);
}

static void retry_later(struct serf_presence *p, const char *reason)
{
    disconnect(p);
    if (p->closing) {
        finish(p);
        return;
    }
    snprintf(p->reason, sizeof p->reason, "%s", reason);
    uv_timer_start(&p->retry, on_retry, RETRY_MS + jitter_within_ms(RETRY_MS / 2), 0);
}

static void on_connected(void *context)
{
    struct serf_presence *p = context;
    serf_rpc_handshake(p->rpc);
}

static void begin(struct serf_presence *p)
{
    p->is_ready = true;
    serf_rpc_watch(p->rpc, QUESTION_EVENT);
    serf_rpc_stats(p->rpc);
    request_members(p);
    set_tag_soon(p);
}

static void on_accepted(struct serf_presence *p, const struct serf_response *response)
{
    switch (response->request) {
    case SERF_HANDSHAKE:
        if (!serf_rpc_auth(p->rpc, p->config->password, p->config->password_file)) {
            begin(p);
        }
        break;
    case SERF_AUTH:
        begin(p);
        break;
    case SERF_MEMBERS:
        on_listed(p);
        break;
    case SERF_STATS:
        snprintf(p->agent, sizeof p->agent, "%.*s", (int)response->agent_len,
                 response->agent != NULL ? response->agent : "");
        break;
    case SERF_STREAM:
    case SERF_STOP:
    case SERF_EVENT:
    case SERF_TAGS:
    case SERF_DELETE_TAG:
        break;
    }
}

static void on_response(void *context, const struct serf_response *response)
{
    struct serf_presence *p = context;
    if (response->request == SERF_TAGS || response->request == SERF_DELETE_TAG) {
        on_tag_response(p, response);
    } else if (p->closing) {
        return;
    } else if (response->error[0] == '\0') {
        on_accepted(p, response);
    } else {
        char reason[ERROR_MAX];
        snprintf(reason, sizeof reason, "the Serf agent refuses a standard RPC request (\"%s\")",
                 response->error);
        retry_later(p, reason);
    }
}

static void on_failed(void *context, const char *reason)
{
    retry_later(context, reason);
}

// --- Lifecycle -----------------------------------------------------------------------------------

static void release(struct serf_presence *p)
{
    void (*closed)(void *) = p->closed;
    void *context = p->context;
    if (--p->open_handles > 0) {
        return;
    }
    forget_all(p);
    free(p->about);
    free(p);
    closed(context);
}

static void on_rpc_closed(void *context)
{
    release(context);
}

static void on_timer_closed(uv_handle_t *timer)
{
    release(timer->data);
}

static void finish(struct serf_presence *p)
{
    if (!uv_is_closing((uv_handle_t *)&p->retry)) {
        disconnect(p);
        uv_close((uv_handle_t *)&p->retry, on_timer_closed);
        uv_close((uv_handle_t *)&p->due, on_timer_closed);
        uv_close((uv_handle_t *)&p->sweep, on_timer_closed);
    }
}

static const struct serf_rpc_ops rpc_ops = {
    .connected = on_connected,
    .response_received = on_response,
    .event = on_question_event,
    .changed = on_changed,
    .agent = on_agent,
    .tag = on_tag,
    .failed = on_failed,
    .closed = on_rpc_closed,
};

static void connect_rpc(struct serf_presence *p)
{
    const struct serf_rpc_config to = {
        .loop = p->config->loop,
        .ops = &rpc_ops,
        .context = p,
        .host = p->config->address,
        .port = p->config->port != 0 ? p->config->port : SERF_PORT,
        .response_timeout_ms = RESPONSE_TIMEOUT_MS,
        .message_max = LIST_MAX,
    };
    p->rpc = serf_rpc_open(&to);
    if (p->rpc == NULL) {
        retry_later(p, "out of memory");
        return;
    }
    p->open_handles++;
}

void serf_presence_watch_farewells(struct serf_presence *p, transport_farewell_fn *farewell)
{
    p->farewell = farewell;
}

void serf_presence_up(struct serf_presence *p)
{
    p->is_up = true;
    p->logged_reason[0] = p->logged_tag_error[0] = '\0';
    p->cut = false;
    p->labels_cut = 0;
    connect_rpc(p);
}

// Stops watching and forgets all peers. Peers are reported again once the link is back up.
void serf_presence_down(struct serf_presence *p)
{
    p->is_up = false;
    if (!p->closing) {
        uv_timer_stop(&p->retry);
        disconnect(p);
        forget_all(p);
    }
}

void serf_presence_close(struct serf_presence *p, bool orderly)
{
    bool has_tag = p->is_ready && p->about != NULL;
    // The agent drops a request that waits behind a change of tags when the connection ends.
    bool must_wait = orderly || p->tagging > 0;
    p->is_up = false;
    p->closing = true;
    uv_timer_stop(&p->due);
    uv_timer_stop(&p->sweep);
    if (has_tag) {
        withdraw_tag(p, orderly);
    }
    if (has_tag && must_wait) {
        uv_timer_start(&p->retry, on_retry, ORDERLY_MS, 0);
    } else {
        finish(p);
    }
}

struct serf_presence *serf_presence_new(const struct actor_transport_config *config,
                                        void (*closed)(void *context), void *context)
{
    struct serf_presence *p = calloc(1, sizeof *p);
    if (p == NULL) {
        return NULL;
    }
    p->config = config;
    p->closed = closed;
    p->context = context;
    format_key(p, PRESENCE_INFIX, config->name, p->key);
    p->retry.data = p->due.data = p->sweep.data = p;
    uv_timer_init(config->loop, &p->retry);
    uv_timer_init(config->loop, &p->due);
    uv_timer_init(config->loop, &p->sweep);
    p->open_handles = 3;
    return p;
}
