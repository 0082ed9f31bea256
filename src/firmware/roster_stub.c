// SPDX-License-Identifier: MIT
// Stubs for builds without views, which have no index, draining or steady leader, and a core that
// is a third smaller. They replace roster.c, lease_query.c, lease/ and most of membership/ in
// src/core.
#include "core/base/lease_query.h"
#include "core/lease/steady.h"
#include "core/membership/absence.h"
#include "core/membership/drain.h"
#include "core/membership/index.h"
#include "core/membership/preference.h"
#include "core/membership/ranks.h"
#include "core/membership/view_timer.h"
#include "core/roster.h"

void absence_init(struct engine *e)
{
    (void)e;
}

void absence_announce(struct engine *e, int64_t span_ns)
{
    (void)e;
    (void)span_ns;
}

void absence_received(struct engine *e, node_id id, uint32_t away_s)
{
    (void)e;
    (void)id;
    (void)away_s;
}

bool absence_begins(struct engine *e, node_id id)
{
    (void)e;
    (void)id;
    return false;
}

void absence_ends(struct engine *e, node_id id)
{
    (void)e;
    (void)id;
}

int64_t absence_due_ns(const struct engine *e)
{
    (void)e;
    return NEVER;
}

node_id absence_next_expired(struct engine *e)
{
    (void)e;
    return NODE_ABSENT;
}

void drain_init(struct engine *e)
{
    e->drain.due_ns = NEVER;
}

void drain_cancel(struct engine *e)
{
    (void)e;
}

bool drain_received(struct engine *e, const struct message *m)
{
    (void)e;
    (void)m;
    return false;
}

bool drain_left(struct engine *e, node_id id)
{
    (void)e;
    (void)id;
    return false;
}

void drain_returned(struct engine *e, node_id id)
{
    (void)e;
    (void)id;
}

bool drain_done(struct engine *e)
{
    (void)e;
    return false;
}

void drain_send_due(struct engine *e, struct effects *fx)
{
    (void)e;
    (void)fx;
}

void index_init(struct engine *e)
{
    e->index.end_ns = e->index.view_due_ns = NEVER;
}

void index_link_up(struct engine *e, struct effects *fx)
{
    (void)e;
    (void)fx;
}

void index_invalidate(struct engine *e, struct effects *fx)
{
    (void)e;
    (void)fx;
}

void index_expire(struct engine *e, struct effects *fx)
{
    (void)e;
    (void)fx;
}

void index_cancel_view_wait(struct engine *e)
{
    (void)e;
}

void index_turn_begins(struct engine *e, struct effects *fx)
{
    (void)e;
    (void)fx;
}

void index_view_due(struct engine *e, struct effects *fx)
{
    (void)e;
    (void)fx;
}

void index_note_traffic(struct engine *e)
{
    (void)e;
}

size_t ranks_bytes(uint32_t allocated)
{
    (void)allocated;
    return 0;
}

void ranks_init(struct engine *e, void *memory)
{
    (void)e;
    (void)memory;
}

void ranks_relocate(struct engine *e, void *memory)
{
    (void)e;
    (void)memory;
}

void ranks_update_and_invalidate(struct engine *e, node_id id, struct effects *fx)
{
    (void)e;
    (void)id;
    (void)fx;
}

void ranks_readmit(struct engine *e, node_id id)
{
    (void)e;
    (void)id;
}

void ranks_forget(struct engine *e, node_id id)
{
    (void)e;
    (void)id;
}

void view_timer_init(struct engine *e)
{
    e->view_timer.due_ns = e->view_timer.response_ns = NEVER;
}

void view_timer_tagged(struct engine *e)
{
    (void)e;
}

void view_timer_untagged(struct engine *e)
{
    (void)e;
}

void view_timer_cancel_response(struct engine *e)
{
    (void)e;
}

void roster_view_received(struct engine *e, const struct message *m, struct effects *fx)
{
    (void)e;
    (void)m;
    (void)fx;
}

void roster_drained(struct engine *e)
{
    (void)e;
}

void roster_due(struct engine *e, struct effects *fx)
{
    (void)e;
    (void)fx;
}

void roster_init_or_vers_received(struct engine *e, const struct message *m)
{
    (void)e;
    (void)m;
}

void roster_beacon_sent(struct engine *e, struct effects *fx)
{
    (void)e;
    (void)fx;
}

void roster_response_due(struct engine *e, struct effects *fx)
{
    (void)e;
    (void)fx;
}

void steady_init(struct engine *e)
{
    (void)e;
}

void steady_link_up(struct engine *e)
{
    (void)e;
}

void steady_link_down(struct engine *e, enum untag_reason reason, struct effects *fx)
{
    (void)e;
    (void)reason;
    (void)fx;
}

void steady_step_down(struct engine *e, enum untag_reason reason, struct effects *fx)
{
    (void)e;
    (void)reason;
    (void)fx;
}

void steady_received(struct engine *e, const struct message *m, struct effects *fx)
{
    (void)e;
    (void)m;
    (void)fx;
}

void steady_input(struct engine *e, const struct input *input, struct effects *fx)
{
    (void)e;
    (void)input;
    (void)fx;
}

void steady_params_changed(struct engine *e)
{
    (void)e;
}

void steady_expire(struct engine *e, struct effects *fx)
{
    (void)e;
    (void)fx;
}

void steady_due(struct engine *e, bool is_timer, struct effects *fx)
{
    (void)e;
    (void)is_timer;
    (void)fx;
}

int64_t steady_due_ns(const struct engine *e)
{
    (void)e;
    return NEVER;
}

bool steady_may_hand_over(const struct engine *e, struct name successor)
{
    (void)e;
    (void)successor;
    return false;
}

int64_t highest_epoch(const struct engine *e)
{
    (void)e;
    return 0;
}

int64_t steady_until_ns(const struct engine *e)
{
    (void)e;
    return 0;
}

bool holds_lease(const struct engine *e)
{
    (void)e;
    return false;
}

bool lease_hides_unready(const struct engine *e)
{
    (void)e;
    return false;
}

bool lease_refers_to(const struct engine *e, node_id id)
{
    (void)e;
    (void)id;
    return false;
}

struct preference preference_normalize(struct preference preference)
{
    return preference;
}

void preference_received(struct engine *e, node_id id, struct preference preference)
{
    (void)e;
    (void)id;
    (void)preference;
}
