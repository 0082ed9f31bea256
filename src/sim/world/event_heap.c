// SPDX-License-Identifier: MIT
#include "event_heap.h"

#include "xalloc.h"

static int is_before(const struct heap_entry *a, const struct heap_entry *b)
{
    return a->at_ns != b->at_ns ? a->at_ns < b->at_ns : a->order < b->order;
}

void event_heap_push(struct event_heap *queue, struct heap_entry entry)
{
    if (queue->count == queue->capacity) {
        queue->capacity = queue->capacity * 2 + 64;
        queue->entries = xreallocarray(queue->entries, queue->capacity, sizeof entry);
    }
    entry.order = queue->order++;
    size_t i = queue->count++;
    while (i > 0 && is_before(&entry, &queue->entries[(i - 1) / 2])) {
        queue->entries[i] = queue->entries[(i - 1) / 2];
        i = (i - 1) / 2;
    }
    queue->entries[i] = entry;
}

struct heap_entry event_heap_pop(struct event_heap *queue)
{
    struct heap_entry *entries = queue->entries;
    struct heap_entry top = entries[0], last = entries[--queue->count];
    size_t i = 0, child = 1;
    while (child < queue->count) {
        if (child + 1 < queue->count && is_before(&entries[child + 1], &entries[child])) {
            child++;
        }
        if (!is_before(&entries[child], &last)) {
            break;
        }
        entries[i] = entries[child];
        i = child;
        child = 2 * i + 1;
    }
    entries[i] = last;
    return top;
}

void event_heap_free(struct event_heap *queue)
{
    xfree(queue->entries);
}
