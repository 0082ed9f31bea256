// SPDX-License-Identifier: MIT
// Tests the client side of a strict group: how a node submits calls to the shared objects, and how
// it acquires, renews and loses locks.
//
// The node is the Raft leader of a group of one. The objects are real, but this file replaces Raft
// and the network, so each test decides when proposed commands are applied, when time passes, and
// when a keepalive is acknowledged. The clock starts at 1000 s. Each lock request is for "x" with a
// lease of 10 s, of which the holder uses 9 s, counted from the sending of a keepalive.

#include "harness/test.h"
#include "strict/client/locks.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define NS_PER_S INT64_C(1000000000)

enum { PROPOSED_MAX = OBJECTS_CALLS_MAX, WAITERS = 5 };

// --- A mock of the member ------------------------------------------------------------------------

static struct {
    struct objects *objects;
    uint64_t index;
    int64_t now_ns;
    struct {
        uint8_t bytes[200];
        size_t len;
    } proposed[PROPOSED_MAX];
    int count;
    uint64_t ticket; // of the last keepalive
} member;
static struct calls calls;
static struct locks locks;
// The last arguments of on_lock(), and the number of its calls, for each of three requests. These
// records outlive a test, because tear_down() ends the locks that are still held.
static struct lock_result {
    int64_t until_ns;
    int count;
    uint64_t token;
    const char *reason;
} lock_result, second, third;

int64_t replica_now_ns(void)
{
    return member.now_ns;
}

enum raft_result replica_propose(struct replica *m, const uint8_t *command, size_t len,
                                 uint64_t *index)
{
    (void)m;
    ck_assert(member.count < PROPOSED_MAX && len <= sizeof member.proposed->bytes);
    memcpy(member.proposed[member.count].bytes, command, len);
    member.proposed[member.count].len = len;
    *index = member.index + (uint64_t)++member.count;
    return RAFT_ACCEPTED;
}

struct objects *replica_objects(struct replica *m)
{
    (void)m;
    return member.objects;
}

uint64_t replica_applied(const struct replica *m)
{
    (void)m;
    return member.index;
}

const struct raft *replica_raft(const struct replica *m)
{
    (void)m;
    return NULL;
}

struct mesh *replica_mesh(struct replica *m)
{
    (void)m;
    return NULL;
}

void replica_schedule_poll(struct replica *m, int64_t at_ns)
{
    (void)m;
    (void)at_ns;
}

bool raft_is_leader(const struct raft *raft)
{
    (void)raft;
    return true;
}

uint64_t raft_leader(const struct raft *raft)
{
    (void)raft;
    return 1;
}

bool mesh_is_up(const struct mesh *mesh, uint64_t id)
{
    (void)mesh;
    (void)id;
    return false;
}

bool mesh_send(struct mesh *mesh, uint64_t to, uint8_t type, const uv_buf_t *parts, size_t count)
{
    (void)mesh;
    (void)to;
    (void)type;
    (void)parts;
    (void)count;
    return false;
}

bool leader_rpc_send(struct leader_rpc *rpc, const struct rpc_request *request)
{
    (void)rpc;
    ck_assert_int_eq(request->type, RPC_KEEPALIVE);
    member.ticket = request->ticket;
    return true;
}

static void *resize(void *context, void *old, size_t len)
{
    (void)context;
    if (len == 0) {
        free(old);
        return NULL;
    }
    return realloc(old, len);
}

static void on_answer(void *context, const struct objects_response *response)
{
    (void)context;
    calls_on_response(&calls, response);
}

// Polls the calls and applies the proposed commands, until no more are proposed.
static void apply_proposals(void)
{
    for (int rounds = 0; rounds < 3 || member.count > 0; rounds++) {
        int count = member.count;
        member.count = 0;
        for (int i = 0; i < count; i++) {
            objects_apply(member.objects, ++member.index, member.proposed[i].bytes,
                          member.proposed[i].len);
        }
        calls_poll(&calls, member.now_ns);
    }
}

static void set_up(void)
{
    const struct objects_config config = {
        .bytes_max = 1 << 24, .resize = resize, .on_answer = on_answer};
    memset(&member, 0, sizeof member);
    lock_result = second = third = (struct lock_result){0};
    member.objects = objects_new(&config);
    member.now_ns = 1000 * NS_PER_S;
    calls_init(&calls, NULL, "a", NS_PER_S);
    locks_init(&locks, NULL, NULL, &calls);
}

static void tear_down(void)
{
    locks_free(&locks);
    calls_close(&calls);
    objects_free(member.objects);
}

// --- Calls --------------------------------------------------------------------------------------

static void count_done(void *context, const struct calls_response *response)
{
    *(int *)context += response->result == OBJECTS_DONE;
}

static void call(const char *operation, const void *arguments, size_t len, int *done)
{
    ck_assert(calls_submit(&calls, &(struct calls_request){.object = "queue/a",
                                                           .operation = operation,
                                                           .arguments = arguments,
                                                           .len = len,
                                                           .on_response = count_done,
                                                           .context = done}));
}

FIXTURE(.set_up = set_up, .tear_down = tear_down);
CASE("caller");

// Several waiting calls end at once, in many rounds. The members cache each response until it is
// acknowledged, and the cache is limited, so a missed acknowledgement would block later rounds.
TEST(simultaneous_responses_are_all_acknowledged)
{
    static const uint8_t wait[] = {0x81, 0xa1, 0x64, 'w', 'a', 'i', 't', 0xf5};
    static const uint8_t values[] = {0x80 + WAITERS, 1, 2, 3, 4, 5};
    for (int round_number = 0; round_number < OBJECTS_WAITING_MAX; round_number++) {
        int taken = 0, put = 0;
        for (int i = 0; i < WAITERS; i++) {
            call("take", wait, sizeof wait, &taken);
        }
        apply_proposals();
        ck_assert_int_eq(taken, 0);
        call("put", values, sizeof values, &put);
        apply_proposals();
        ck_assert_int_eq(put, 1);
        ck_assert_msg(taken == WAITERS, "turn %d: %d of %d", round_number, taken, WAITERS);
    }
}

// As many calls are pending as the members can cache responses. None may be resent because that
// cache is full.
TEST(maximum_of_pending_calls_completes_without_resending)
{
    static const uint8_t value[] = {0x81, 1};
    int done = 0;
    for (int round_number = 1; round_number <= 3; round_number++) {
        for (int i = 0; i < OBJECTS_CALLS_MAX; i++) {
            call("put", value, sizeof value, &done);
        }
        uint64_t before = member.index;
        apply_proposals();
        ck_assert_int_eq(done, round_number * OBJECTS_CALLS_MAX);
        // one more opens the session
        ck_assert_uint_le(member.index - before, OBJECTS_CALLS_MAX + 1);
    }
}

// A waiting `take` times out before the leader applies it. The next value must not go to that call.
TEST(timed_out_take_does_not_consume_a_later_value)
{
    static const uint8_t wait[] = {0x81, 0xa1, 0x64, 'w', 'a', 'i', 't', 0xf5}, value[] = {0x81, 1};
    int taken = 0, put = 0, last = 0;
    call("put", value, sizeof value, &put);
    call("take", NULL, 0, &taken);
    apply_proposals();
    ck_assert_int_eq(taken, 1);
    ck_assert(calls_submit(&calls, &(struct calls_request){.object = "queue/a",
                                                           .operation = "take",
                                                           .arguments = wait,
                                                           .len = sizeof wait,
                                                           .timeout_ns = NS_PER_S,
                                                           .on_response = count_done,
                                                           .context = &taken}));
    calls_poll(&calls, member.now_ns);
    member.now_ns += 2 * NS_PER_S;
    calls_poll(&calls, member.now_ns);
    apply_proposals();
    call("put", value, sizeof value, &put);
    call("take", NULL, 0, &last);
    apply_proposals();
    ck_assert_int_eq(put, 2);
    ck_assert_int_eq(taken, 1);
    ck_assert_int_eq(last, 1);
}

// --- Locks --------------------------------------------------------------------------------------

static void on_lock(void *context, const char *name, int64_t until_ns, uint64_t token,
                    const char *reason)
{
    struct lock_result *last = context;
    ck_assert_str_eq(name, "x");
    ck_assert((until_ns == 0) == (reason != NULL));
    ck_assert(token != 0 || last->until_ns + until_ns == 0);
    *last = (struct lock_result){until_ns, last->count + 1, token, reason};
}

static void request(struct lock_result *context, bool waits, int64_t timeout_ns)
{
    ck_assert(locks_acquire(&locks, &(struct lock_options){.name = "x",
                                                           .ttl_ns = 10 * NS_PER_S,
                                                           .timeout_ns = timeout_ns,
                                                           .waits = waits,
                                                           .on_lock = on_lock,
                                                           .context = context}));
}

static void release(void)
{
    locks_release(locks_find_first(&locks, "x"));
}

static void acknowledge_keepalive(void)
{
    locks_on_response(&locks,
                      &(struct rpc_response){RPC_KEEPALIVE, member.ticket, RAFT_ACCEPTED, 0});
}

static int query_lock(void)
{
    const uint8_t *value;
    size_t len;
    return objects_peek(member.objects, "lock/x", "held", NULL, 0, &value, &len);
}

// The acknowledgement of a keepalive starts the lock's lease, counted from when the keepalive was
// sent. That also holds for a keepalive that was sent before the lock was granted.
TEST(lock_lease_counts_from_the_sending_of_the_keepalive)
{
    request(&lock_result, false, 0);
    apply_proposals();
    ck_assert_int_eq(lock_result.count, 0);
    locks_poll(&locks, member.now_ns);
    member.now_ns += NS_PER_S / 10;
    acknowledge_keepalive();
    ck_assert_int_eq(lock_result.count, 1);
    ck_assert_int_eq(lock_result.until_ns, 1009 * NS_PER_S);

    release();
    apply_proposals();
    member.now_ns += NS_PER_S * 5;
    locks_poll(&locks, member.now_ns); // sends a keepalive
    request(&second, false, 0);
    apply_proposals();
    acknowledge_keepalive();
    ck_assert_int_eq(second.count, 1);
    ck_assert_int_eq(second.until_ns, member.now_ns + 9 * NS_PER_S);
}

// No keepalive is acknowledged for a whole lease. The cluster may still count the lock as held,
// because a new leader restarts all leases. Unless the node releases it, later keepalives would
// renew it forever.
TEST(lock_without_acknowledged_keepalives_is_lost_and_released)
{
    request(&lock_result, false, 0);
    apply_proposals();
    locks_poll(&locks, member.now_ns);
    acknowledge_keepalive();
    ck_assert_int_eq(query_lock(), OBJECTS_DONE);
    member.now_ns += 9 * NS_PER_S;
    locks_poll(&locks, member.now_ns);
    ck_assert(lock_result.count == 2 && lock_result.until_ns == 0);
    apply_proposals();
    ck_assert_int_eq(query_lock(), OBJECTS_NONE);
}

// The node was cut off when it got the lock, and the lock has expired since. The leader
// acknowledges the session's keepalive, but with a log index that this member has not applied yet.
// The node must wait for that entry, which ends the lock.
TEST(lock_that_expired_before_its_confirmation_is_never_held)
{
    uint8_t command[OBJECTS_COMMAND_MAX];
    request(&lock_result, false, 0);
    apply_proposals();
    locks_poll(&locks, member.now_ns);
    locks_on_response(&locks, &(struct rpc_response){RPC_KEEPALIVE, member.ticket, RAFT_ACCEPTED,
                                                     member.index + 1});
    ck_assert_int_eq(lock_result.count, 0);

    objects_become_leader(member.objects, 1, member.now_ns);
    member.now_ns += 10 * NS_PER_S;
    size_t len = objects_expire(member.objects, member.now_ns, command, sizeof command);
    ck_assert(len > 0);
    objects_apply(member.objects, ++member.index, command, len);
    ck_assert_int_eq(query_lock(), OBJECTS_NONE);
    locks_poll(&locks, member.now_ns);
    ck_assert(lock_result.count == 1 && lock_result.until_ns == 0);
}

// The events that an observer of the locks has received, in order. Each is the reason, such as
// "new", after a "+" if the lock is held and a "-" if it is not.
struct lock_events {
    char text[80];
    bool releases_lock;
};

static void observer(void *context, const char *name, int64_t until_ns, uint64_t token,
                     const char *reason)
{
    struct lock_events *lock_events = context;
    size_t used = strlen(lock_events->text);
    ck_assert(strcmp(name, "x") == 0 && token != 0);
    snprintf(lock_events->text + used, sizeof lock_events->text - used, "%s%s ",
             until_ns != 0 ? "+" : "-", reason);
    if (lock_events->releases_lock && until_ns != 0) {
        release();
    }
}

static void acquire_lock(struct lock_result *lock_result)
{
    request(lock_result, false, 0);
    apply_proposals();
    locks_poll(&locks, member.now_ns);
    acknowledge_keepalive();
}

TEST(observer_sees_each_grant_renewal_and_end_of_a_lock)
{
    struct lock_events lock_events = {0};
    locks_set_observer(&locks, observer, &lock_events);
    acquire_lock(&lock_result);
    member.now_ns += NS_PER_S;
    locks_poll(&locks, member.now_ns);
    acknowledge_keepalive();
    release();
    ck_assert_str_eq(lock_events.text, "+new +renewed -released ");
    acquire_lock(&lock_result);
    member.now_ns += 9 * NS_PER_S;
    locks_poll(&locks, member.now_ns);
    ck_assert_str_eq(lock_events.text, "+new +renewed -released +new -lease ");
    apply_proposals();
    acquire_lock(&lock_result);
    locks_free(&locks);
    ck_assert_str_eq(lock_events.text, "+new +renewed -released +new -lease +new -stop ");
}

TEST(observer_may_release_the_lock_in_its_callback)
{
    struct lock_events lock_events = {.releases_lock = true};
    locks_set_observer(&locks, observer, &lock_events);
    acquire_lock(&lock_result);
    ck_assert_str_eq(lock_events.text, "+new -released ");
    ck_assert_int_eq(lock_result.count, 0);
}

// Lets a millisecond pass, in which all commands are applied and the keepalive is acknowledged.
static void settle(void)
{
    member.now_ns += NS_PER_S / 1000;
    locks_poll(&locks, member.now_ns);
    apply_proposals();
    locks_poll(&locks, member.now_ns);
    acknowledge_keepalive();
}

TEST(requests_of_one_node_hold_a_lock_in_turn)
{
    request(&lock_result, true, 0);
    request(&second, true, 0);
    request(&third, false, 0);
    settle();
    ck_assert(lock_result.until_ns != 0 && second.count == 0);
    ck_assert_str_eq(third.reason, "held");
    ck_assert_int_eq(locks_until_ns(locks_find(&locks, "x", &second)), 0);
    request(&third, true, 0);
    release();
    settle();
    ck_assert(second.until_ns != 0 && second.token > lock_result.token && third.count == 1);
    locks_release(locks_find(&locks, "x", &third));
    release();
    settle();
    ck_assert(query_lock() == OBJECTS_NONE && third.count == 1 && locks.count == 0);
}

TEST(a_local_waiter_times_out)
{
    acquire_lock(&lock_result);
    request(&second, true, NS_PER_S);
    settle();
    ck_assert_int_eq(second.count, 0);
    member.now_ns += NS_PER_S;
    settle();
    ck_assert_str_eq(second.reason, "timeout");
    ck_assert(lock_result.until_ns != 0);
}

// The `take` is in the leader's log when the request times out, and commits later.
TEST(a_grant_after_the_timeout_is_released)
{
    acquire_lock(&lock_result);
    release();
    settle();
    request(&second, false, NS_PER_S);
    calls_poll(&calls, member.now_ns);
    member.now_ns += NS_PER_S;
    locks_poll(&locks, member.now_ns);
    calls_poll(&calls, member.now_ns);
    ck_assert_str_eq(second.reason, "timeout");
    apply_proposals();
    ck_assert(query_lock() == OBJECTS_NONE && second.count == 1 && locks.count == 0);
}

static void apply_as_other_node(uint64_t session, uint64_t number, const char *operation)
{
    uint8_t command[100];
    const struct objects_call other = {
        .session = session, .number = number, .object = "lock/x", .operation = operation};
    objects_apply(member.objects, ++member.index, command,
                  objects_command_call(command, sizeof command, &other));
}

TEST(an_abandoned_waiter_leaves_the_cluster_queue)
{
    uint8_t command[100];
    uint64_t session = ++member.index;
    objects_apply(member.objects, session, command,
                  objects_command_open(command, sizeof command, "b", 1));
    apply_as_other_node(session, 1, "take");
    request(&lock_result, true, 0);
    settle();
    release();
    request(&second, false, 0);
    settle();
    settle();
    ck_assert_str_eq(second.reason, "held");
    apply_as_other_node(session, 2, "release");
    ck_assert(query_lock() == OBJECTS_NONE && lock_result.count == 0);
}

static void call_object(const char *object, const char *operation, const char *cbor, size_t len)
{
    ck_assert(calls_submit(&calls, &(struct calls_request){.object = object,
                                                           .operation = operation,
                                                           .arguments = (const uint8_t *)cbor,
                                                           .len = len}));
    apply_proposals();
}

TEST(a_request_waits_for_a_plain_take_of_its_own_session)
{
    call_object("lock/x", "take", NULL, 0);
    request(&lock_result, true, 0);
    settle();
    uint64_t index = member.index;
    settle();
    ck_assert(lock_result.count == 0 && member.index == index);
    call_object("lock/x", "release", NULL, 0);
    settle();
    ck_assert(lock_result.until_ns != 0);
}

// Every acknowledgement arrives after several later keepalives were sent.
TEST(a_lock_is_held_over_a_long_round_trip)
{
    enum { STEPS = 30 }; // of 0.1 s in a round trip
    uint64_t tickets[STEPS] = {0};
    request(&lock_result, false, 0);
    apply_proposals();
    for (int step = 0; step < 10 * STEPS; step++) {
        member.now_ns += NS_PER_S / 10;
        uint64_t *ticket = &tickets[step % STEPS];
        if (*ticket != 0) {
            locks_on_response(&locks,
                              &(struct rpc_response){RPC_KEEPALIVE, *ticket, RAFT_ACCEPTED, 0});
        }
        member.ticket = 0;
        locks_poll(&locks, member.now_ns);
        *ticket = member.ticket;
        ck_assert(step < STEPS || lock_result.until_ns > member.now_ns);
        ck_assert_int_le(lock_result.until_ns,
                         member.now_ns + 6 * NS_PER_S); // counted from the send
    }
}

TEST(keepalives_follow_the_shortest_ttl_of_the_session)
{
    // ["k", 1, {"ttl": 1, "session": true}]
    static const char entry[] = "\x83\x61k\x01\xa2\x63ttl\x01\x67session\xf5";
    call_object("dict/d", "set", entry, sizeof entry - 1);
    settle();
    member.now_ns += NS_PER_S / 3;
    settle();
    ck_assert_uint_eq(member.ticket, (uint64_t)member.now_ns);
    call_object("dict/d", "clear", NULL, 0);
    member.now_ns += NS_PER_S / 2;
    settle();
    ck_assert_uint_lt(member.ticket, (uint64_t)member.now_ns);
}
