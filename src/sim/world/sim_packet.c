// SPDX-License-Identifier: MIT
#include "sim_packet.h"

#include "xalloc.h"

#include <string.h>

struct sim_packet {
    int references;
    enum input_type type;
    uint64_t incarnation; // in a presence notification: the id of the process
    // Nonzero if the packet is the simulated application's report that it has stopped working on an
    // old shard; see sim_packet_new_drained().
    uint64_t works;
    int64_t sent_ns;    // when the packet was sent, on the sender's clock
    uint64_t receivers; // a bit for each node that has received the packet
    struct message message;
    uint8_t value[VALUE_MAX_BYTES];
    struct name *members;                   // the names, if the message is a member list
    uint32_t *preferences, *waits, *away_s; // per-member numbers, if the message is a member list
    char names[];                           // storage for the node names and the payload
};

static struct name copy_name(char **at, struct name name)
{
    struct name copy = {*at, name.len};
    if (name.len > 0) {
        memcpy(*at, name.text, name.len);
    }
    *at += name.len;
    return copy;
}

static size_t names_len(const struct message *m)
{
    size_t len =
        m->node.len + m->successor.len + m->follows.len + m->lease.deputy.len + m->lease.asked.len;
    for (size_t i = 0; i < m->history.count; i++) {
        len += m->history.names[i].len;
    }
    for (size_t i = 0; i < m->members.count; i++) {
        len += m->members.names[i].len;
    }
    return len;
}

static uint32_t *copy_numbers(const uint32_t *numbers, size_t count)
{
    uint32_t *copy = numbers != NULL ? xcalloc(count, sizeof *copy) : NULL;
    if (copy != NULL) {
        memcpy(copy, numbers, count * sizeof *copy);
    }
    return copy;
}

static void copy_members(struct sim_packet *packet, char **at)
{
    struct members *members = &packet->message.members;
    packet->members = members->count > 0 ? xcalloc(members->count, sizeof *packet->members) : NULL;
    for (size_t i = 0; i < members->count; i++) {
        packet->members[i] = copy_name(at, members->names[i]);
    }
    members->names = packet->members;
    members->preferences = packet->preferences = copy_numbers(members->preferences, members->count);
    members->waits = packet->waits = copy_numbers(members->waits, members->count + 1);
    members->away_s = packet->away_s = copy_numbers(members->away_s, members->count);
}

static void copy_bitmap(struct shard_bitmap *bitmap, char **at)
{
    const struct name bytes = {(const char *)bitmap->bytes, bitmap->len};
    bitmap->bytes = (const uint8_t *)copy_name(at, bytes).text;
}

struct sim_packet *sim_packet_new(const struct message *m)
{
    struct sim_packet *packet = xcalloc(1, sizeof *packet + names_len(m) + m->data_len +
                                               m->shards.owns.len + m->shards.wants.len);
    char *at = packet->names;
    packet->references = 1;
    packet->type = INPUT_MESSAGE;
    packet->message = *m;
    packet->message.node = copy_name(&at, m->node);
    packet->message.successor = copy_name(&at, m->successor);
    packet->message.follows = copy_name(&at, m->follows);
    packet->message.lease.deputy = copy_name(&at, m->lease.deputy);
    packet->message.lease.asked = copy_name(&at, m->lease.asked);
    for (size_t i = 0; i < m->history.count; i++) {
        packet->message.history.names[i] = copy_name(&at, m->history.names[i]);
    }
    copy_members(packet, &at);
    copy_bitmap(&packet->message.shards.owns, &at);
    copy_bitmap(&packet->message.shards.wants, &at);
    if (m->data_len > 0) {
        packet->message.data = memcpy(at, m->data, m->data_len);
    }
    if (m->value.len > 0) {
        memcpy(packet->value, m->value.cbor, m->value.len);
    }
    packet->message.value = (struct value){packet->value, m->value.len};
    return packet;
}

struct sim_packet *sim_packet_new_presence(const struct peer *peer, enum input_type type)
{
    struct sim_packet *packet = sim_packet_new(&(struct message){.node = peer->name});
    packet->type = type;
    packet->incarnation = peer->incarnation;
    return packet;
}

struct sim_packet *sim_packet_new_question(struct name name)
{
    struct sim_packet *packet = sim_packet_new(&(struct message){.node = name});
    packet->type = INPUT_PEER_ASKED;
    return packet;
}

struct sim_packet *sim_packet_new_drained(uint64_t works)
{
    struct sim_packet *packet = sim_packet_new(&(struct message){0});
    packet->works = works;
    return packet;
}

struct sim_packet *sim_packet_new_control(enum input_type type)
{
    struct sim_packet *packet = sim_packet_new(&(struct message){0});
    packet->type = type;
    return packet;
}

void sim_packet_set_sent_ns(struct sim_packet *packet, int64_t sent_ns)
{
    packet->sent_ns = sent_ns;
}

int64_t sim_packet_sent_ns(const struct sim_packet *packet)
{
    return packet->sent_ns;
}

uint64_t sim_packet_drain_id(const struct sim_packet *packet)
{
    return packet->works;
}

bool sim_packet_is_new_to(struct sim_packet *packet, int node)
{
    uint64_t before = packet->receivers;
    packet->receivers |= UINT64_C(1) << node;
    return packet->receivers != before;
}

struct sim_packet *sim_packet_ref(struct sim_packet *packet)
{
    packet->references++;
    return packet;
}

void sim_packet_unref(struct sim_packet *packet)
{
    if (packet != NULL && --packet->references == 0) {
        xfree(packet->members);
        xfree(packet->preferences);
        xfree(packet->waits);
        xfree(packet->away_s);
        xfree(packet);
    }
}

static bool is_presence(enum input_type type)
{
    return type == INPUT_PEER_PRESENT || type == INPUT_PEER_GONE;
}

struct input sim_packet_input(const struct sim_packet *packet)
{
    // The input's data are a union, and must stay zero for a control packet. An initializer is
    // only certain to clear the union's first member.
    struct input input;
    memset(&input, 0, sizeof input);
    input.type = packet->type;

    if (packet->type == INPUT_MESSAGE) {
        input.message = &packet->message;
    } else if (packet->type == INPUT_PEER_ASKED) {
        input.name = packet->message.node;
    } else if (is_presence(packet->type)) {
        input.peer = (struct peer){packet->message.node, packet->incarnation};
    }
    return input;
}
