// SPDX-License-Identifier: MIT
#include "sim_records.h"

#include "sim_network.h"

#include <assert.h>

static struct input report(const struct world *w, enum input_type type, int about, uint64_t nonce)
{
    return (struct input){.type = type, .peer = {name_of(w->nodes[about].name), nonce}};
}

void sim_records_subscribe(struct world *w, int index, sim_records_step_fn *step)
{
    assert(w->count <= RECORDS_MAX);
    for (int about = 0; about < w->count; about++) {
        w->nodes[index].known[about].is_outdated = true;
        w->nodes[index].known[about].is_asked = false;
    }
    if (w->config.records != RECORDS_RETAINED) {
        return;
    }
    for (int about = 0; about < w->count; about++) {
        if (about != index && w->nodes[about].record != 0) {
            struct input record = report(w, INPUT_PEER_PRESENT, about, w->nodes[about].record);
            if (sim_records_receive(w, index, &record, step)) {
                step(w, index, record);
            }
        }
    }
}

void sim_records_ask(struct world *w, int index, const struct question *question)
{
    const struct member *member = &w->nodes[index];
    if (!is_connected(member) || member->cut || w->config.denies_questions) {
        return;
    }
    for (uint32_t i = 0; i < question->count; i++) {
        struct sim_packet *packet = sim_packet_new_question(question->names[i]);
        for (int to = 0; to < w->count; to++) {
            const struct member *peer = &w->nodes[to];
            if (is_connected(peer) && peer->partition == member->partition &&
                !peer->misses_questions) {
                event_heap_push(&w->queue, (struct heap_entry){
                                               .at_ns = w->now_ns + w->config.hints.latency.min_ns,
                                               .packet = sim_packet_ref(packet),
                                               .node = (uint32_t)to,
                                               .incarnation = peer->incarnation});
            }
        }
        sim_packet_unref(packet);
    }
}

// --- The library's table, as in peers.c ----------------------------------------------------------

static void confirm(struct world *w, int index, struct name name, sim_records_step_fn *step)
{
    int about = world_find(w, name);
    if (about < 0) {
        return;
    }
    struct known_record *known = &w->nodes[index].known[about];
    if (known->nonce != 0 && !known->is_confirmed && !known->is_outdated) {
        known->is_confirmed = true;
        step(w, index, report(w, INPUT_PEER_PRESENT, about, known->nonce));
    }
}

static void confirm_by_message(struct world *w, int index, const struct message *m,
                               sim_records_step_fn *step)
{
    if (m->type == MESSAGE_VIEW) {
        for (size_t i = 0; i < m->members.count; i++) {
            confirm(w, index, m->members.names[i], step);
        }
    } else if (m->type == MESSAGE_INIT || m->type == MESSAGE_PING || m->type == MESSAGE_BEAT ||
               m->type == MESSAGE_TELL || (m->type == MESSAGE_VERS && !m->left)) {
        confirm(w, index, m->node, step);
    }
}

// Requests the missing record of a message's sender, as peer_query.c does (rule S7).
static void request_missing(struct world *w, int index, const struct message *m)
{
    int about = m->type == MESSAGE_VERS && !m->left ? world_find(w, m->node) : -1;
    if (about < 0 || about == index) {
        return;
    }
    const struct known_record *known = &w->nodes[index].known[about];
    if (known->nonce == 0 || known->is_outdated) {
        sim_records_ask(w, index, &(struct question){1, {m->node}});
    }
}

static void receive_question(struct world *w, int index, struct name name)
{
    struct member *member = &w->nodes[index];
    int about = world_find(w, name);
    if (about == index && is_connected(member)) {
        network_publish_record(w, index, true);
    } else if (about >= 0 && engine_standing(member->engine, name) != STANDING_NONE) {
        member->known[about].is_asked = true;
    }
}

bool sim_records_receive(struct world *w, int index, struct input *input, sim_records_step_fn *step)
{
    if (input->type == INPUT_MESSAGE) {
        confirm_by_message(w, index, input->message, step);
        request_missing(w, index, input->message);
    } else if (input->type == INPUT_PEER_ASKED) {
        receive_question(w, index, input->name);
    } else if (input->type == INPUT_PEER_GONE) {
        struct known_record *known = &w->nodes[index].known[world_find(w, input->peer.name)];
        input->peer.incarnation = known->is_outdated ? 0 : known->nonce; // a will has no nonce
        *known = (struct known_record){0};
    } else if (input->type == INPUT_PEER_PRESENT) {
        struct known_record *known = &w->nodes[index].known[world_find(w, input->peer.name)];
        bool is_same = known->is_confirmed && known->nonce == input->peer.incarnation;
        *known = (struct known_record){.nonce = input->peer.incarnation,
                                       .is_confirmed = is_same || known->is_asked};
        return known->is_confirmed;
    }
    return true;
}
