// SPDX-License-Identifier: MIT
#include "output.h"

#include <assert.h>

struct raft_effect *output_effect(struct raft_effects *fx, enum raft_effect_type type)
{
    assert(fx->count < RAFT_EFFECTS_MAX);
    struct raft_effect *effect = &fx->items[fx->count++];
    effect->type = type;
    return effect;
}

struct raft_message *output_message(const struct raft *r, struct raft_effects *fx,
                                    enum raft_message_type type, uint64_t to)
{
    struct raft_effect *effect = output_effect(fx, RAFT_SEND);
    effect->send.after = r->durable.term_vote_seq;
    effect->send.message =
        (struct raft_message){.type = type, .from = r->config.id, .to = to, .term = r->term.number};
    if (type == RAFT_APPEND_RESPONSE) {
        effect->send.message.election_ns = r->config.election_ns;
        effect->send.message.catch_up = r->term.catch_up;
    }
    return &effect->send.message;
}

int64_t random_duration_ns(const struct raft *r, int64_t span_ns)
{
    double share = r->config.random_u32(r->config.random_context) / 4294967296.0;
    return (int64_t)(share * (double)span_ns);
}
