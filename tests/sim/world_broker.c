// SPDX-License-Identifier: MIT
#include "world_broker.h"

#include "sim/world/sim_network.h"
#include "sim/world/sim_records.h"

void world_kill_behind_bridge(struct world *w, int index)
{
    w->nodes[index].has_will = false;
    world_kill(w, index);
}

void world_close_at_broker(struct world *w, int index)
{
    world_cut(w, index, true);
    w->nodes[index].dropped = true;
    network_update_presence(w, index);
}

static bool is_receiving(const struct member *member)
{
    return is_connected(member) && !member->frozen && !member->cut;
}

static void send_will_now(struct world *w, int about)
{
    w->nodes[about].record = 0;
    for (int to = 0; to < w->count; to++) {
        if (to != about && is_receiving(&w->nodes[to])) {
            struct input will = {.type = INPUT_PEER_GONE,
                                 .peer.name = name_of(w->nodes[about].name)};
            sim_records_receive(w, to, &will, world_input);
            world_input(w, to, will);
        }
    }
}

void world_restart_broker(struct world *w, bool sends_wills, bool keeps_records)
{
    for (int i = 0; i < w->count; i++) {
        if (sends_wills && w->nodes[i].has_will) {
            send_will_now(w, i);
        }
    }
    for (int i = 0; i < w->count; i++) {
        struct member *member = &w->nodes[i];
        member->has_will = false;
        if (!keeps_records) {
            member->record = 0;
        }
        if (is_receiving(member)) {
            world_link(w, i, false);
        } else if (is_connected(member)) {
            member->dropped = true;
        }
    }
}
