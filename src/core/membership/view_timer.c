// SPDX-License-Identifier: MIT
#include "view_timer.h"

#include "core/base/predicates.h"

void publish_init(struct engine *e)
{
    e->publish.due_ns = e->publish.answer_ns = NEVER;
    e->publish.sent_ns = LONG_AGO_NS;
}

void publish_soon(struct engine *e)
{
    if (e->config.has_roster && holds_tag(e)) {
        e->publish.due_ns = later(e->publish.sent_ns + e->params.gap_ns, e->now_ns);
    }
}

void publish_at(struct engine *e, int64_t at_ns)
{
    e->publish.due_ns = at_ns;
}

void publish_tagged(struct engine *e)
{
    e->publish.due_ns = e->config.has_roster ? e->now_ns : NEVER;
}

void publish_untagged(struct engine *e)
{
    e->publish.due_ns = NEVER;
}

// The turn leader needs no answer timer, because it publishes anyway. Nodes outside the ring may be
// numerous, so they add a random delay (M5).
void publish_answer(struct engine *e)
{
    int place = ring_find(&e->turn.ring, SELF);
    int64_t wait_ns = place < 0 ? e->params.gap_ns + by_chance_ns(e) : stagger_ns(e, place);
    int64_t at_ns = e->now_ns + wait_ns;
    int64_t again_ns = e->publish.sent_ns + 2 * e->params.gap_ns;
    if (e->self.enabled && !holds_tag(e) && e->publish.answer_ns == NEVER) {
        e->publish.answer_ns = later(at_ns, again_ns);
    }
}

void publish_drop_answer(struct engine *e)
{
    e->publish.answer_ns = NEVER;
}

void publish_sent(struct engine *e)
{
    e->publish.sent_ns = e->now_ns;
    e->publish.answer_ns = NEVER;
}
