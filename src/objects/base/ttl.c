// SPDX-License-Identifier: MIT
#include "ttl.h"

#include <string.h>

#define NS_PER_MS INT64_C(1000000)

// --- Min-heap ordered by due_ns ----------------------------------------------------------------

static void set_place(struct leases *leases, uint32_t place, struct lease *lease)
{
    leases->heap[place] = lease;
    lease->at = place + 1;
}

static void move_up(struct leases *leases, uint32_t place, struct lease *lease)
{
    while (place > 0 && leases->heap[(place - 1) / 2]->due_ns > lease->due_ns) {
        set_place(leases, place, leases->heap[(place - 1) / 2]);
        place = (place - 1) / 2;
    }
    set_place(leases, place, lease);
}

static void move_down(struct leases *leases, uint32_t place, struct lease *lease)
{
    for (uint32_t next; (next = 2 * place + 1) < leases->count; place = next) {
        if (next + 1 < leases->count &&
            leases->heap[next + 1]->due_ns < leases->heap[next]->due_ns) {
            next++;
        }
        if (leases->heap[next]->due_ns >= lease->due_ns) {
            break;
        }
        set_place(leases, place, leases->heap[next]);
    }
    set_place(leases, place, lease);
}

// --- Expiry times ------------------------------------------------------------------------------

static int64_t due_of(const struct lease *lease)
{
    if (lease->is_ending) {
        return lease->due_ns;
    }
    const struct signs *signs = lease->signs;
    int64_t since_ns =
        signs != NULL && signs->at_ns > lease->since_ns ? signs->at_ns : lease->since_ns;
    return since_ns + lease->ttl_ms * NS_PER_MS;
}

static void start(struct leases *leases, struct lease *lease)
{
    lease->is_ending = false;
    lease->since_ns = leases->now_ns;
    lease->due_ns = leases->now_ns + lease->ttl_ms * NS_PER_MS;
}

// --- Starting and ending leases ----------------------------------------------------------------

static void link_to_session(struct lease *lease)
{
    struct signs *signs = lease->signs;
    if (signs == NULL || lease->object == NULL) {
        lease->link = NULL;
        return;
    }
    lease->next = signs->first;
    lease->link = &signs->first;
    if (lease->next != NULL) {
        lease->next->link = &lease->next;
    }
    signs->first = lease;
}

void lease_begin(struct leases *leases, struct lease *lease)
{
    link_to_session(lease);
    start(leases, lease);
    lease->at = 0;
    if (lease->ttl_ms > 0) {
        leases->heap = memory_room(leases->memory, leases->heap, &leases->room, leases->count + 1,
                                   sizeof(struct lease *));
        move_up(leases, leases->count++, lease);
    }
}

static void leave_heap(struct leases *leases, const struct lease *lease)
{
    uint32_t place = lease->at - 1;
    struct lease *last = leases->heap[--leases->count];
    if (last != lease) {
        move_up(leases, place, last);
        move_down(leases, last->at - 1, last);
    }
}

void lease_end(struct leases *leases, struct lease *lease)
{
    if (lease->link != NULL) {
        *lease->link = lease->next;
        if (lease->next != NULL) {
            lease->next->link = lease->link;
        }
    }
    if (lease->at != 0) {
        leave_heap(leases, lease);
    }
    if (lease->is_ending && lease->signs != NULL) {
        lease->signs->ending--;
    }
    *lease = (struct lease){0};
}

// --- Timekeeping on the leader -----------------------------------------------------------------

void lease_set_time(struct leases *leases, int64_t now_ns)
{
    if (now_ns > leases->now_ns) {
        leases->now_ns = now_ns;
    }
}

void lease_begin_all(struct leases *leases, uint64_t term)
{
    bool is_same_term = term == leases->term;
    leases->term = term;
    for (uint32_t i = 0; i < leases->count; i++) {
        struct lease *lease = leases->heap[i];
        if (lease->is_ending && is_same_term) {
            continue;
        }
        if (lease->is_ending && lease->signs != NULL) {
            lease->signs->ending--;
        }
        start(leases, lease);
    }
    for (uint32_t place = leases->count / 2; place > 0; place--) {
        move_down(leases, place - 1, leases->heap[place - 1]);
    }
}

struct lease *lease_first(struct leases *leases)
{
    while (leases->count > 0) {
        struct lease *lease = leases->heap[0];
        int64_t due_ns = due_of(lease);
        if (due_ns == lease->due_ns) {
            return lease;
        }
        lease->due_ns = due_ns; // keepalives have extended the lease
        move_down(leases, 0, lease);
    }
    return NULL;
}

void lease_propose_end(struct leases *leases, struct lease *lease, int64_t again_ns)
{
    if (!lease->is_ending && lease->signs != NULL) {
        lease->signs->ending++;
    }
    lease->is_ending = true;
    lease->due_ns = again_ns;
    move_down(leases, lease->at - 1, lease);
}
