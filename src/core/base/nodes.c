// SPDX-License-Identifier: MIT
#include "nodes.h"

#include <assert.h>
#include <string.h>

size_t nodes_bytes(uint32_t allocated)
{
    return allocated * (sizeof(struct node) + sizeof(node_id));
}

void nodes_init(struct nodes *nodes, void *memory, uint32_t allocated, uint32_t capacity)
{
    *nodes = (struct nodes){
        .entries = memory,
        .order = (node_id *)((struct node *)memory + allocated),
        .allocated = allocated,
        .capacity = capacity,
        .free = NODE_ABSENT,
        .oldest = NODE_ABSENT,
        .newest = NODE_ABSENT,
    };
}

void nodes_relocate(struct nodes *nodes, void *memory, uint32_t allocated)
{
    const struct nodes from = *nodes;
    assert(allocated >= from.used);
    nodes->entries = memory;
    nodes->order = (node_id *)((struct node *)memory + allocated);
    nodes->allocated = allocated;
    memcpy(nodes->entries, from.entries, from.used * sizeof *from.entries);
    memcpy(nodes->order, from.order, from.count * sizeof *from.order);
}

extern inline struct node *nodes_get(const struct nodes *nodes, node_id id);

struct name nodes_name(const struct nodes *nodes, node_id id)
{
    const struct node *node = nodes_get(nodes, id);
    return (struct name){node->text, node->len};
}

// Binary search: returns the name's position in `order`, or its insertion point.
static inline uint32_t find_position(const struct nodes *nodes, uint64_t hash, struct name name,
                                     bool *found)
{
    uint32_t low = 0, high = nodes->count;
    while (low < high) {
        uint32_t middle = (low + high) / 2;
        const struct node *other = &nodes->entries[nodes->order[middle]];
        const struct name other_name = {other->text, other->len};
        int order = other->hash != hash            ? (other->hash < hash ? -1 : 1)
                    : name_equal(other_name, name) ? 0
                                                   : name_compare(other_name, name);
        if (order < 0) {
            low = middle + 1;
        } else if (order > 0) {
            high = middle;
        } else {
            *found = true;
            return middle;
        }
    }
    *found = false;
    return high;
}

// Checks the most recently seen node before searching, because a message's sender is looked up
// several times in a row.
node_id nodes_find(const struct nodes *nodes, struct name name)
{
    if (nodes->newest != NODE_ABSENT && name_equal(nodes_name(nodes, nodes->newest), name)) {
        return nodes->newest;
    }
    bool found;
    uint32_t position = find_position(nodes, name_hash(name), name, &found);
    return found ? nodes->order[position] : NODE_UNKNOWN;
}

uint32_t nodes_sorted_position(const struct nodes *nodes, node_id id)
{
    bool found;
    return find_position(nodes, nodes_get(nodes, id)->hash, nodes_name(nodes, id), &found);
}

static inline void unlink_lru(struct nodes *nodes, node_id id)
{
    struct node *node = nodes_get(nodes, id);
    *(node->older == NODE_ABSENT ? &nodes->oldest : &nodes_get(nodes, node->older)->newer) =
        node->newer;
    *(node->newer == NODE_ABSENT ? &nodes->newest : &nodes_get(nodes, node->newer)->older) =
        node->older;
}

static void link_newest(struct nodes *nodes, node_id id)
{
    struct node *node = nodes_get(nodes, id);
    node->older = nodes->newest;
    node->newer = NODE_ABSENT;
    *(nodes->newest == NODE_ABSENT ? &nodes->oldest : &nodes_get(nodes, nodes->newest)->newer) = id;
    nodes->newest = id;
}

static node_id allocate_id(struct nodes *nodes)
{
    node_id id = nodes->free;
    if (id == NODE_ABSENT) {
        return nodes->used++;
    }
    nodes->free = nodes_get(nodes, id)->older;
    return id;
}

// Stores a new name in the free entry `id`.
static void insert_at(struct nodes *nodes, node_id id, struct name name, int64_t now_ns)
{
    uint64_t hash = name_hash(name);
    bool found;
    uint32_t position = find_position(nodes, hash, name, &found);
    struct node *node = nodes_get(nodes, id);

    *node = (struct node){
        .hash = hash, .seen_ns = now_ns, .hist_ns = INT64_MIN, .len = (uint8_t)name.len};
    memcpy(node->text, name.text, name.len);
    memmove(nodes->order + position + 1, nodes->order + position,
            (nodes->count - position) * sizeof *nodes->order);
    nodes->order[position] = id;
    nodes->count++;
    link_newest(nodes, id);
}

node_id nodes_add(struct nodes *nodes, struct name name, int64_t now_ns)
{
    assert(nodes->count < nodes->allocated);
    node_id id = allocate_id(nodes);
    insert_at(nodes, id, name, now_ns);
    return id;
}

bool nodes_restore(struct nodes *nodes, node_id id, struct name name)
{
    bool is_free = nodes_get(nodes, id)->len == 0 && nodes_find(nodes, name) == NODE_UNKNOWN;
    if (is_free) {
        insert_at(nodes, id, name, 0);
    }
    return is_free;
}

void nodes_rebuild_free_list(struct nodes *nodes)
{
    for (node_id id = nodes->used; id-- > 0;) {
        if (nodes_get(nodes, id)->len == 0) {
            nodes_get(nodes, id)->older = nodes->free;
            nodes->free = id;
        }
    }
}

void nodes_remove(struct nodes *nodes, node_id id)
{
    uint32_t position = nodes_sorted_position(nodes, id);
    nodes->count--;
    memmove(nodes->order + position, nodes->order + position + 1,
            (nodes->count - position) * sizeof *nodes->order);
    unlink_lru(nodes, id);
    nodes_get(nodes, id)->older = nodes->free;
    nodes->free = id;
}

void nodes_touch(struct nodes *nodes, node_id id, int64_t now_ns)
{
    nodes_get(nodes, id)->seen_ns = now_ns;
    if (nodes->newest != id) {
        unlink_lru(nodes, id);
        link_newest(nodes, id);
    }
}
