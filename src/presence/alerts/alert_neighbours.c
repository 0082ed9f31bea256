// SPDX-License-Identifier: MIT
// Rule AL15 of doc/protocol/alerts.md: which alarms wait for a silent site, and whom to ask. The
// search collects the labels of the recent leaves, and then reads each name's labels once, so its
// time grows with the number of names, and not with that of pairs.
#include "alert_site_parts.h"

#include "base/util/hash.h"

enum {
    LABEL_SLOTS = 2048,
    LABELS_MAX = LABEL_SLOTS / 2, // further labels are ignored, so their alarms do not wait
    ASKED_PER_LABEL = 3,
    QUESTIONS_MAX = 3, // to an agent that stays silent, in case a message is lost
    DELAY_MIN_GAPS = 1,
    DELAY_MAX_GAPS = 4,
    DELAYS_PER_WAIT = 5, // with these, all questions are sent within `alert-wait`
    PAUSES_PER_WAIT = 6,
};

// What is known of all names with one label.
struct label {
    uint64_t hash;
    int64_t heard_ns;
    int64_t pending_ns; // the latest start of an absence whose leave is pending
    bool is_used;
    bool has_question;     // some agent has yet to respond
    bool has_online;       // some name is online
    bool has_silent_leave; // some agent has recently left instead of responding
    bool is_own;           // this agent has the label
    uint8_t wanted;        // the number of agents that are still to be asked
};

struct search {
    struct site_step *step;
    int64_t delay_ns; // from a leave to this agent's question
    bool wants_question;
    uint32_t count;
    struct label slots[LABEL_SLOTS];
};

// --- Labels --------------------------------------------------------------------------------------

// Returns the slot of the label, or the empty one for it.
static struct label *slot_of(struct search *search, uint64_t hash)
{
    uint32_t at = (uint32_t)(splitmix_mix(hash ^ search->step->sites->seed) % LABEL_SLOTS);
    while (search->slots[at].is_used && search->slots[at].hash != hash) {
        at = (at + 1) % LABEL_SLOTS;
    }
    return &search->slots[at];
}

static uint32_t read_labels(const struct search *search, const struct alert_node *node,
                            uint64_t hashes[ALERT_LABELS_MAX])
{
    const struct alert_sites *sites = search->step->sites;
    return sites->read_labels(sites->context, (uint32_t)(node - sites->nodes), hashes);
}

static void add_labels(struct search *search, const struct alert_node *node)
{
    uint64_t hashes[ALERT_LABELS_MAX];
    const uint32_t count = read_labels(search, node, hashes);
    for (uint32_t i = 0; i < count && search->count < LABELS_MAX; i++) {
        struct label *label = slot_of(search, hashes[i]);
        if (!label->is_used) {
            *label = (struct label){.hash = hashes[i],
                                    .heard_ns = ALERT_LONG_AGO,
                                    .pending_ns = ALERT_LONG_AGO,
                                    .is_used = true};
            search->count++;
        }
    }
}

// Finds those of the node's labels that a recent leave has too, and returns their number. A label
// of this agent is omitted: it is no silent site's, and may be one that all names have.
static uint32_t find_labels(struct search *search, const struct alert_node *node,
                            struct label *found[ALERT_LABELS_MAX])
{
    uint64_t hashes[ALERT_LABELS_MAX];
    const uint32_t count = read_labels(search, node, hashes);
    uint32_t used = 0;
    for (uint32_t i = 0; i < count; i++) {
        struct label *label = slot_of(search, hashes[i]);
        if (label->is_used && !label->is_own) {
            found[used++] = label;
        }
    }
    return used;
}

// --- Neighbours ----------------------------------------------------------------------------------

static bool is_asked(const struct alert_node *node)
{
    return node->state == ALERT_NODE_ONLINE && node->memory.questions > 0;
}

static bool is_in_doubt(const struct alert_node *node)
{
    return node->state == ALERT_NODE_LEAVING || is_asked(node);
}

static bool has_left_silently(const struct alert_node *node, const struct alert_times *times)
{
    if (node->state != ALERT_NODE_OFFLINE || node->memory.questions == 0) {
        return false;
    }
    return node->memory.left_ns > times->now_ns - alert_gather_ns(times);
}

// Whether a name with that label may be failing together with `node`.
static bool has_doubt(const struct label *label, const struct alert_node *node,
                      const struct alert_times *times)
{
    if (label->has_question) {
        return true;
    }
    // A flaky neighbour's break that began much earlier has another cause.
    if (label->pending_ns > node->memory.absent_ns - alert_gather_ns(times)) {
        return true;
    }
    // A device cannot be asked, so it inherits the doubt of an agent that has left without a
    // response.
    return label->has_silent_leave && label->has_online;
}

// A short keepalive marks a host whose alarm is urgent.
static bool is_critical(const struct alert_node *node, const struct alert_times *times)
{
    return node->keepalive_ns > 0 && node->keepalive_ns <= times->wait_ns;
}

// Whether the name's neighbours matter: they can delay its alarm, or disprove its label `via`.
static bool has_recent_leave(const struct alert_node *node, const struct alert_times *times)
{
    const struct alert_site_memory *memory = &node->memory;
    if (node->state != ALERT_NODE_OFFLINE || memory->is_exposed) {
        return false;
    }
    if (node->is_muted || node->is_reported) {
        return false;
    }
    if (memory->left_ns <= times->now_ns - alert_gather_ns(times)) {
        return false;
    }
    if (memory->is_behind) {
        return memory->release_ns == ALERT_NEVER;
    }
    return !is_critical(node, times);
}

static void count_neighbour(struct search *search, const struct alert_node *node)
{
    struct label *labels[ALERT_LABELS_MAX];
    const uint32_t count = find_labels(search, node, labels);
    for (uint32_t i = 0; i < count; i++) {
        labels[i]->heard_ns = MAX(labels[i]->heard_ns, node_heard_ns(node));
        if (is_asked(node)) {
            labels[i]->has_question = true;
        }
        if (node->state == ALERT_NODE_LEAVING) {
            labels[i]->pending_ns = MAX(labels[i]->pending_ns, node->memory.absent_ns);
        }
        if (node->state == ALERT_NODE_ONLINE) {
            labels[i]->has_online = true;
        }
        if (has_left_silently(node, search->step->times)) {
            labels[i]->has_silent_leave = true;
        }
        if (node->is_self) {
            labels[i]->is_own = true;
        }
    }
}

static bool has_heard_neighbour(const struct alert_sites *sites, const struct alert_node *node,
                                struct label *const *labels, uint32_t count)
{
    const struct alert_node *gateway = gateway_of(sites, node);
    if (gateway != NULL && node_heard_ns(gateway) > node->memory.left_ns) {
        return true;
    }
    for (uint32_t i = 0; i < count; i++) {
        if (labels[i]->heard_ns > node->memory.left_ns) {
            return true;
        }
    }
    return false;
}

// Requests questions to the name's gateways, and to the agents with one of these labels.
static void want_questions(struct search *search, const struct alert_node *node,
                           struct label *const *labels, uint32_t count)
{
    const int64_t due_ns = node->memory.left_ns + search->delay_ns;
    if (search->step->times->now_ns < due_ns) {
        site_review_at(search->step, due_ns);
        return;
    }

    search->wants_question = true;
    FOR_GATEWAYS (gateway, search->step->sites, node) {
        if (node_heard_ns(gateway) <= node->memory.left_ns) {
            gateway->is_wanted = true;
        }
    }
    for (uint32_t i = 0; i < count; i++) {
        if (labels[i]->heard_ns <= node->memory.left_ns) {
            labels[i]->wanted = ASKED_PER_LABEL;
        }
    }
}

static void decide(struct search *search, struct alert_node *node)
{
    const struct alert_sites *sites = search->step->sites;
    struct label *labels[ALERT_LABELS_MAX];
    uint32_t count = find_labels(search, node, labels);
    if (node->memory.is_behind) {
        want_questions(search, node, labels, count);
        return;
    }
    if (has_heard_neighbour(sites, node, labels, count)) {
        return;
    }

    // AL16: a gateway's alarm stands for its site, so only its own gateways can delay it.
    if (node->memory.behind > 0) {
        count = 0;
    }
    for (uint32_t i = 0; i < count; i++) {
        if (has_doubt(labels[i], node, search->step->times)) {
            node->memory.waits = true;
        }
    }
    FOR_GATEWAYS (gateway, sites, node) {
        if (is_in_doubt(gateway)) {
            node->memory.waits = true;
        }
    }
    if (count > 0 || node->memory.has_gateway) {
        want_questions(search, node, labels, count);
        site_review_soon(search->step);
    }
}

// --- Questions -----------------------------------------------------------------------------------

// Whether the node is one of the first agents with a label that needs a question.
static bool is_chosen(struct search *search, const struct alert_node *node)
{
    struct label *labels[ALERT_LABELS_MAX];
    const uint32_t count = find_labels(search, node, labels);
    bool is_wanted = node->is_wanted;
    for (uint32_t i = 0; i < count; i++) {
        if (labels[i]->wanted > 0) {
            labels[i]->wanted--;
            is_wanted = true;
        }
    }
    return is_wanted;
}

static void ask(struct search *search, struct alert_node *node)
{
    struct site_step *step = search->step;
    const struct alert_times *times = step->times;
    struct alert_site_memory *memory = &node->memory;
    int64_t due_ns = memory->asked_ns + times->wait_ns / PAUSES_PER_WAIT + search->delay_ns;
    if (memory->questions >= QUESTIONS_MAX) {
        due_ns = memory->asked_ns + alert_gather_ns(times);
    }
    if (times->now_ns < due_ns) {
        site_review_at(step, due_ns);
        return;
    }

    if (alert_question_add(&step->effects.question, node->key)) {
        site_note_question(memory, times->now_ns);
    }
    // The next step finds the agent in doubt, and asks those for which the question had no room.
    site_review_at(step, times->now_ns + search->delay_ns);
}

// Returns a delay that differs between agents, so that the first one's question serves all.
static int64_t delay_ns(const struct alert_sites *sites, const struct alert_times *times)
{
    const int64_t most_ns = MIN(DELAY_MAX_GAPS * times->gap_ns, times->wait_ns / DELAYS_PER_WAIT);
    const int64_t least_ns = most_ns * DELAY_MIN_GAPS / DELAY_MAX_GAPS;
    return least_ns + (int64_t)(splitmix_mix(sites->seed) % (uint64_t)(most_ns - least_ns + 1));
}

static void search_neighbours(struct site_step *step)
{
    struct alert_sites *sites = step->sites;
    struct search search = {.step = step, .delay_ns = delay_ns(sites, step->times)};
    FOR_NODES (node, sites) {
        if (has_recent_leave(node, step->times)) {
            add_labels(&search, node);
        }
    }
    FOR_NODES (node, sites) {
        if (search.count > 0 && node->state != ALERT_NODE_ENDED) {
            count_neighbour(&search, node);
        }
    }
    FOR_NODES (node, sites) {
        if (has_recent_leave(node, step->times)) {
            decide(&search, node);
        }
    }

    FOR_NODES (node, sites) {
        const bool can_ask = node->can_respond && node->state == ALERT_NODE_ONLINE;
        if (search.wants_question && can_ask && is_chosen(&search, node)) {
            ask(&search, node);
        }
    }
}

void neighbours_decide(struct site_step *step)
{
    bool has_leave = false;
    FOR_NODES (node, step->sites) {
        node->memory.waits = node->is_wanted = false;
        if (has_recent_leave(node, step->times)) {
            has_leave = true;
        }
    }
    if (has_leave) {
        search_neighbours(step);
    }
}
