// SPDX-License-Identifier: MIT
// Stubs for firmware that needs only the turn holder: no member lists, sharding of work or steady
// leader. They make the core a third smaller, by replacing roster.c, lease_query.c, lease/ and most
// of membership/ in src/core.
#include "core/base/lease_query.h"
#include "core/membership/absence.h"
#include "core/membership/drain.h"
#include "core/membership/index.h"
#include "core/membership/preference.h"
#include "core/membership/ranks.h"
#include "core/membership/view_timer.h"
#include "core/roster.h"
#include "core/steady/steady.h"

#define UNUSED __attribute__((unused))

void absence_init(struct engine *e UNUSED)
{
}

void absence_announce(struct engine *e UNUSED, int64_t span_ns UNUSED)
{
}

void absence_received(struct engine *e UNUSED, node_id id UNUSED, uint32_t away_s UNUSED)
{
}

bool absence_begins(struct engine *e UNUSED, node_id id UNUSED)
{
    return false;
}

void absence_ends(struct engine *e UNUSED, node_id id UNUSED)
{
}

int64_t absence_due_ns(const struct engine *e UNUSED)
{
    return NEVER;
}

node_id absence_next_expired(struct engine *e UNUSED)
{
    return NODE_ABSENT;
}

void drain_init(struct engine *e)
{
    e->drain.due_ns = NEVER;
}

void drain_cancel(struct engine *e UNUSED)
{
}

bool drain_received(struct engine *e UNUSED, const struct message *m UNUSED)
{
    return false;
}

bool drain_left(struct engine *e UNUSED, node_id id UNUSED)
{
    return false;
}

void drain_returned(struct engine *e UNUSED, node_id id UNUSED)
{
}

bool drain_done(struct engine *e UNUSED)
{
    return false;
}

void drain_send_due(struct engine *e UNUSED, struct effects *fx UNUSED)
{
}

void index_init(struct engine *e)
{
    e->index.end_ns = e->index.view_due_ns = NEVER;
}

void index_link_up(struct engine *e UNUSED, struct effects *fx UNUSED)
{
}

void index_invalidate(struct engine *e UNUSED, struct effects *fx UNUSED)
{
}

void index_expire(struct engine *e UNUSED, struct effects *fx UNUSED)
{
}

void index_cancel_view_wait(struct engine *e UNUSED)
{
}

void index_turn_begins(struct engine *e UNUSED, struct effects *fx UNUSED)
{
}

void index_view_due(struct engine *e UNUSED, struct effects *fx UNUSED)
{
}

void index_note_traffic(struct engine *e UNUSED, struct effects *fx UNUSED)
{
}

size_t ranks_bytes(uint32_t allocated UNUSED)
{
    return 0;
}

void ranks_init(struct engine *e UNUSED, void *memory UNUSED)
{
}

void ranks_relocate(struct engine *e UNUSED, void *memory UNUSED)
{
}

void ranks_update_and_invalidate(struct engine *e UNUSED, node_id id UNUSED,
                                 struct effects *fx UNUSED)
{
}

void ranks_readmit(struct engine *e UNUSED, node_id id UNUSED)
{
}

void ranks_forget(struct engine *e UNUSED, node_id id UNUSED)
{
}

void view_timer_init(struct engine *e)
{
    e->view_timer.due_ns = e->view_timer.response_ns = NEVER;
}

void view_timer_tagged(struct engine *e UNUSED)
{
}

void view_timer_untagged(struct engine *e UNUSED)
{
}

void view_timer_cancel_response(struct engine *e UNUSED)
{
}

void roster_view_received(struct engine *e UNUSED, const struct message *m UNUSED,
                          struct effects *fx UNUSED)
{
}

void roster_drained(struct engine *e UNUSED)
{
}

void roster_due(struct engine *e UNUSED, struct effects *fx UNUSED)
{
}

void roster_init_received(struct engine *e UNUSED, const struct message *m UNUSED)
{
}

void roster_response_due(struct engine *e UNUSED, struct effects *fx UNUSED)
{
}

void steady_init(struct engine *e UNUSED)
{
}

void steady_link_up(struct engine *e UNUSED)
{
}

void steady_link_down(struct engine *e UNUSED, enum untag_reason reason UNUSED,
                      struct effects *fx UNUSED)
{
}

void steady_step_down(struct engine *e UNUSED, enum untag_reason reason UNUSED,
                      struct effects *fx UNUSED)
{
}

void steady_before_vers(struct engine *e UNUSED, const struct message *vers UNUSED)
{
}

void steady_received(struct engine *e UNUSED, const struct message *m UNUSED,
                     struct effects *fx UNUSED)
{
}

void steady_input(struct engine *e UNUSED, const struct input *input UNUSED,
                  struct effects *fx UNUSED)
{
}

void steady_params_changed(struct engine *e UNUSED)
{
}

void steady_expire(struct engine *e UNUSED, struct effects *fx UNUSED)
{
}

void steady_due(struct engine *e UNUSED, bool is_timer UNUSED, struct effects *fx UNUSED)
{
}

void steady_note_effects(struct engine *e UNUSED, const struct effects *fx UNUSED)
{
}

int64_t steady_due_ns(const struct engine *e UNUSED)
{
    return NEVER;
}

bool steady_may_hand_over(const struct engine *e UNUSED, struct name successor UNUSED)
{
    return false;
}

int64_t highest_epoch(const struct engine *e UNUSED)
{
    return 0;
}

int64_t steady_until_ns(const struct engine *e UNUSED)
{
    return 0;
}

bool has_promised_heartbeat(const struct engine *e UNUSED)
{
    return false;
}

bool holds_lease(const struct engine *e UNUSED)
{
    return false;
}

bool lease_needs_acks(const struct engine *e UNUSED)
{
    return false;
}

bool lease_refers_to(const struct engine *e UNUSED, node_id id UNUSED)
{
    return false;
}

struct preference preference_normalize(struct preference preference)
{
    return preference;
}

void preference_received(struct engine *e UNUSED, node_id id UNUSED,
                         struct preference preference UNUSED)
{
}
