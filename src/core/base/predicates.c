// SPDX-License-Identifier: MIT
#include "predicates.h"

#include <assert.h>
#include <string.h>

extern inline int64_t earlier(int64_t a_ns, int64_t b_ns);
extern inline int64_t later(int64_t a_ns, int64_t b_ns);

void store_value(struct stored_value *to, struct value from)
{
    assert(from.len <= sizeof to->cbor);
    to->len = from.len;
    if (from.len > 0) {
        memcpy(to->cbor, from.cbor, from.len);
    }
}

struct value stored_value(const struct stored_value *value)
{
    return (struct value){value->cbor, value->len};
}

struct value head_value(const struct engine *e)
{
    bool is_head_ready =
        head_is_me(e) ? is_ready(e) : nodes_get(&e->nodes, e->turn.ring.ids[0])->ready != READY_NO;
    return is_head_ready ? stored_value(&e->turn.head.value) : VALUE_NULL;
}

struct value offered_value(const struct engine *e)
{
    return e->self.is_unhealthy ? VALUE_NULL : stored_value(&e->self.value);
}

bool is_ready(const struct engine *e)
{
    return e->self.enabled && !value_is_null(offered_value(e));
}

bool is_linked(const struct engine *e)
{
    return e->join.phase == PHASE_LISTENING || e->join.phase == PHASE_RUNNING;
}

enum params_usage current_params_usage(const struct engine *e)
{
    return !e->params_sync.is_running ? USE_NONE : e->params_sync.is_shared ? USE_GROUP : USE_LONE;
}

bool is_out_of_rotation(const struct node *node)
{
    return node->gone && !(CORE_HAS_LEASE && node->stays_in_rotation);
}

node_id head_id(const struct engine *e)
{
    return e->turn.ring.ids[0];
}

bool head_is_me(const struct engine *e)
{
    return ring_at(&e->turn.ring, 0) == SELF;
}

bool is_python_node(const struct engine *e, node_id id)
{
    return !nodes_get(&e->nodes, id)->is_actord;
}

bool holds_turn(const struct engine *e)
{
    return e->own_turn.state == OWN_TURN_HOLDING || e->own_turn.state == OWN_TURN_RENEWING;
}

bool turn_is_pending(const struct engine *e)
{
    return e->own_turn.state == OWN_TURN_PENDING || e->own_turn.state == OWN_TURN_RENEWING;
}

bool has_server(const struct engine *e)
{
    return e->config.keepalive_ns > 0;
}

bool link_ack_is_outstanding(const struct engine *e)
{
    return has_server(e) && e->own_turn.acked_ns < e->own_turn.sent_ns;
}

bool link_is_slow(const struct engine *e)
{
    bool is_late = link_ack_is_outstanding(e) && e->now_ns - e->own_turn.sent_ns > e->params.gap_ns;
    return e->self.enabled && is_linked(e) && (is_late || e->own_turn.is_late);
}

bool ack_is_stale(const struct engine *e)
{
    return has_server(e) && e->now_ns - e->own_turn.acked_ns >= e->config.keepalive_ns;
}

int64_t beacon_period_ns(const struct engine *e)
{
    return e->params.cycle_ns + e->params.gap_ns * 5 / 2;
}

int64_t collision_window_ns(const struct engine *e)
{
    return e->params.gap_ns * 17 / 8;
}

int64_t collision_wait_ns(const struct engine *e)
{
    return e->params.gap_ns * 9 / 4;
}

int64_t on_schedule_ns(const struct engine *e)
{
    return e->params.cycle_ns - e->params.gap_ns - params_slack_ns(&e->params) / 2;
}

int64_t stagger_ns(const struct engine *e, int position)
{
    return e->params.gap_ns - (e->params.gap_ns >> (position < 62 ? position : 62));
}

int64_t random_up_to_ns(const struct engine *e, int64_t most_ns)
{
    uint32_t bits = e->config.get_random(e->config.random_context);
    return (int64_t)((double)most_ns * (bits / 4294967296.0));
}

// Random delays count at most this many nodes (rule M5).
enum { COUNTED_NODES_MAX = 1024 };

// Counts the other live nodes, up to `most`. Nodes that were only mentioned by others are not
// counted, because forged names could otherwise inflate the random delays and silence this node.
static int count_others(const struct engine *e, bool left_out_only, int most)
{
    int count = 0;
    for (node_id id = e->nodes.newest; id != NODE_ABSENT && count < most;
         id = nodes_get(&e->nodes, id)->older) {
        const struct node *node = nodes_get(&e->nodes, id);
        count += id != SELF && !node->gone && (node->present || node->is_actord) &&
                 !(left_out_only && node->rank > 0);
    }
    return count;
}

// Estimates the number of other nodes, up to `most`. A newcomer knows few nodes yet, so it also
// uses the count that the transport reported.
static int estimate_group_size(const struct engine *e, int most)
{
    int known = count_others(e, false, most);
    int reported = (int)e->config.reported_nodes < most ? (int)e->config.reported_nodes : most;
    return e->join.phase == PHASE_LISTENING && reported > known ? reported : known;
}

bool group_is_large(const struct engine *e)
{
    return estimate_group_size(e, LARGE_GROUP) == LARGE_GROUP;
}

int64_t random_delay_ns(const struct engine *e)
{
    int others = estimate_group_size(e, COUNTED_NODES_MAX);
    return random_up_to_ns(e, e->params.gap_ns * (1 + others / LARGE_GROUP));
}

int64_t left_out_span_ns(const struct engine *e)
{
    return e->params.gap_ns * (1 + count_others(e, true, COUNTED_NODES_MAX) / LARGE_GROUP);
}

uint64_t message_content_hash(const struct message *m)
{
    uint64_t hash = name_hash((struct name){(const char *)m->value.cbor, m->value.len});
    for (size_t i = 0; i < m->history.count; i++) {
        hash = hash_mix(hash ^ name_hash(m->history.names[i]));
    }
    return hash;
}

// A `vers` without a nonce comes from a Python node. Its sender's name is unreliable, because
// Python nodes repeat parameters under the original sender's name.
bool is_python_params(const struct message *m)
{
    return m->type == MESSAGE_VERS && m->nonce == 0;
}
