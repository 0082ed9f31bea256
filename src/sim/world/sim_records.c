// SPDX-License-Identifier: MIT
#include "sim_records.h"

#include "sim_network.h"

#include <assert.h>

static bool is_connected(const struct member *member)
{
    return member->engine != NULL && member->up && !member->dropped;
}

static void publish(struct world *w, int index, bool is_present)
{
    struct member *member = &w->nodes[index];
    member->record = is_present ? member->nonce : 0;
    for (int to = 0; to < w->count; to++) {
        const struct member *peer = &w->nodes[to];
        if (to != index && is_connected(peer) && peer->partition == member->partition) {
            network_notify_presence(w, index, to, is_present, 0);
        }
    }
}

void sim_records_update(struct world *w, int index)
{
    struct member *member = &w->nodes[index];
    if (member->has_will != is_connected(member)) {
        member->has_will = !member->has_will;
        publish(w, index, member->has_will);
    }
}

static struct input report(const struct world *w, enum input_type type, int about, uint64_t nonce)
{
    return (struct input){.type = type, .peer = {name_of(w->nodes[about].name), nonce}};
}

static void deliver_now(struct world *w, int index, struct input input)
{
    if (sim_records_receive(w, index, &input)) {
        world_input(w, index, input);
    }
}

void sim_records_subscribe(struct world *w, int index)
{
    assert(w->count <= RECORDS_MAX);
    if (w->config.records != RECORDS_RETAINED) {
        return;
    }
    for (int about = 0; about < w->count; about++) {
        if (about != index && w->nodes[about].record != 0) {
            deliver_now(w, index, report(w, INPUT_PEER_PRESENT, about, w->nodes[about].record));
        }
    }
}

// --- The library's table, as in peers.c ----------------------------------------------------------

static void confirm(struct world *w, int index, struct name name)
{
    int about = world_find(w, name);
    if (about < 0) {
        return;
    }
    struct known_record *known = &w->nodes[index].known[about];
    if (known->nonce != 0 && !known->is_confirmed) {
        known->is_confirmed = true;
        world_input(w, index, report(w, INPUT_PEER_PRESENT, about, known->nonce));
    }
}

static void confirm_by_message(struct world *w, int index, const struct message *m)
{
    if (m->type == MESSAGE_VIEW) {
        for (size_t i = 0; i < m->members.count; i++) {
            confirm(w, index, m->members.names[i]);
        }
    } else if (m->type == MESSAGE_INIT || m->type == MESSAGE_PING || m->type == MESSAGE_BEAT ||
               m->type == MESSAGE_TELL || (m->type == MESSAGE_VERS && !m->left)) {
        confirm(w, index, m->node);
    }
}

bool sim_records_receive(struct world *w, int index, const struct input *input)
{
    if (input->type == INPUT_MESSAGE) {
        confirm_by_message(w, index, input->message);
    } else if (input->type == INPUT_PEER_GONE) {
        w->nodes[index].known[world_find(w, input->peer.name)] = (struct known_record){0};
    } else if (input->type == INPUT_PEER_PRESENT) {
        struct known_record *known = &w->nodes[index].known[world_find(w, input->peer.name)];
        known->is_confirmed &= known->nonce == input->peer.incarnation;
        known->nonce = input->peer.incarnation;
        return known->is_confirmed;
    }
    return true;
}

// --- Faults --------------------------------------------------------------------------------------

bool world_has_record(const struct world *w, int index)
{
    return w->config.records == RECORDS_RETAINED && w->nodes[index].record != 0;
}

void world_kill_behind_bridge(struct world *w, int index)
{
    w->nodes[index].has_will = false;
    world_kill(w, index);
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
            deliver_now(w, to, report(w, INPUT_PEER_GONE, about, w->nodes[about].nonce));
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
