// SPDX-License-Identifier: MIT
#include "ttl.h"

#include "base/util/time_units.h"

#include <string.h>

// --- Min-heap ordered by due_ns ----------------------------------------------------------------

static void set_position(struct ttl_heap *ttls, uint32_t position, struct ttl *ttl)
{
    ttls->heap[position] = ttl;
    ttl->at = position + 1;
}

static void sift_up(struct ttl_heap *ttls, uint32_t position, struct ttl *ttl)
{
    while (position > 0 && ttls->heap[(position - 1) / 2]->due_ns > ttl->due_ns) {
        set_position(ttls, position, ttls->heap[(position - 1) / 2]);
        position = (position - 1) / 2;
    }
    set_position(ttls, position, ttl);
}

static void sift_down(struct ttl_heap *ttls, uint32_t position, struct ttl *ttl)
{
    for (uint32_t next; (next = 2 * position + 1) < ttls->count; position = next) {
        if (next + 1 < ttls->count && ttls->heap[next + 1]->due_ns < ttls->heap[next]->due_ns) {
            next++;
        }
        if (ttls->heap[next]->due_ns >= ttl->due_ns) {
            break;
        }
        set_position(ttls, position, ttls->heap[next]);
    }
    set_position(ttls, position, ttl);
}

// --- Expiry times ------------------------------------------------------------------------------

static int64_t due_of(const struct ttl *ttl)
{
    if (ttl->is_expiring) {
        return ttl->due_ns;
    }
    const struct keepalive *keepalive = ttl->keepalive;
    int64_t since_ns =
        keepalive != NULL && keepalive->at_ns > ttl->since_ns ? keepalive->at_ns : ttl->since_ns;
    return since_ns + ttl->ttl_ms * NS_PER_MS;
}

static void start(struct ttl_heap *ttls, struct ttl *ttl)
{
    ttl->is_expiring = false;
    ttl->since_ns = ttls->now_ns;
    ttl->due_ns = ttls->now_ns + ttl->ttl_ms * NS_PER_MS;
}

// --- Starting and ending leases ----------------------------------------------------------------

static void link_to_session(struct ttl *ttl)
{
    struct keepalive *keepalive = ttl->keepalive;
    if (keepalive == NULL || ttl->object == NULL) {
        ttl->link = NULL;
        return;
    }
    if (ttl->ttl_ms != 0 && (keepalive->shortest_ms == 0 || ttl->ttl_ms < keepalive->shortest_ms)) {
        keepalive->shortest_ms = ttl->ttl_ms;
    }
    ttl->next = keepalive->first;
    ttl->link = &keepalive->first;
    if (ttl->next != NULL) {
        ttl->next->link = &ttl->next;
    }
    keepalive->first = ttl;
}

void ttl_begin(struct ttl_heap *ttls, struct ttl *ttl)
{
    link_to_session(ttl);
    start(ttls, ttl);
    ttl->at = 0;
    if (ttl->ttl_ms > 0) {
        ttls->heap = allocator_reserve(ttls->allocator, ttls->heap, &ttls->capacity,
                                       ttls->count + 1, sizeof(struct ttl *));
        sift_up(ttls, ttls->count++, ttl);
    }
}

static void remove_from_heap(struct ttl_heap *ttls, const struct ttl *ttl)
{
    uint32_t position = ttl->at - 1;
    struct ttl *last = ttls->heap[--ttls->count];
    if (last != ttl) {
        sift_up(ttls, position, last);
        sift_down(ttls, last->at - 1, last);
    }
}

void ttl_end(struct ttl_heap *ttls, struct ttl *ttl)
{
    if (ttl->link != NULL) {
        *ttl->link = ttl->next;
        if (ttl->next != NULL) {
            ttl->next->link = ttl->link;
        }
        if (ttl->keepalive->first == NULL) {
            ttl->keepalive->shortest_ms = 0;
        }
    }
    if (ttl->at != 0) {
        remove_from_heap(ttls, ttl);
    }
    if (ttl->is_expiring && ttl->keepalive != NULL) {
        ttl->keepalive->expiring_count--;
    }
    *ttl = (struct ttl){0};
}

// --- Timekeeping on the leader -----------------------------------------------------------------

void ttl_set_time(struct ttl_heap *ttls, int64_t now_ns)
{
    if (now_ns > ttls->now_ns) {
        ttls->now_ns = now_ns;
    }
}

void ttl_restart_all(struct ttl_heap *ttls, uint64_t term)
{
    bool is_same_term = term == ttls->term;
    ttls->term = term;
    for (uint32_t i = 0; i < ttls->count; i++) {
        struct ttl *ttl = ttls->heap[i];
        if (ttl->is_expiring && is_same_term) {
            continue;
        }
        if (ttl->is_expiring && ttl->keepalive != NULL) {
            ttl->keepalive->expiring_count--;
        }
        start(ttls, ttl);
    }
    for (uint32_t position = ttls->count / 2; position > 0; position--) {
        sift_down(ttls, position - 1, ttls->heap[position - 1]);
    }
}

struct ttl *ttl_first(struct ttl_heap *ttls)
{
    while (ttls->count > 0) {
        struct ttl *ttl = ttls->heap[0];
        int64_t due_ns = due_of(ttl);
        if (due_ns == ttl->due_ns) {
            return ttl;
        }
        ttl->due_ns = due_ns; // keepalives have postponed the lease's expiry
        sift_down(ttls, 0, ttl);
    }
    return NULL;
}

void ttl_mark_expiring(struct ttl_heap *ttls, struct ttl *ttl, int64_t retry_ns)
{
    if (!ttl->is_expiring && ttl->keepalive != NULL) {
        ttl->keepalive->expiring_count++;
    }
    ttl->is_expiring = true;
    ttl->due_ns = retry_ns;
    sift_down(ttls, ttl->at - 1, ttl);
}
