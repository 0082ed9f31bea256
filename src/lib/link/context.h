// SPDX-License-Identifier: MIT
// The state of a link, and the services that all of its parts use: lock, log and random numbers.
#ifndef LIB_LINK_CONTEXT_H
#define LIB_LINK_CONTEXT_H

#include "announce.h"
#include "asyncactor/actor.h"
#include "asyncactor/transport.h"
#include "base/os/clock.h"
#include "core/engine.h"
#include "core/wire/transcode.h"
#include "event_queue.h"
#include "group_table.h"
#include "lib/bond/bond.h"
#include "lib/config/link_config.h"
#include "link_timer.h"
#include "namesake.h"
#include "peer_query.h"
#include "peers.h"
#include "stale_records.h"

#include <pthread.h>
#include <stdatomic.h>
#include <uv.h>

struct seal_header;

// The callbacks through which the link drives a group. They are called from the event loop or from
// link_run_deferred(), never while the results of an engine step are being applied.
struct link_group_ops {
    // Returns the engine's next deadline, or NEVER. Queried after calls that may change the
    // deadline.
    int64_t (*deadline_ns)(const struct link_group *handle);
    // Returns the group's current gap.
    int64_t (*gap_ns)(const struct link_group *handle);
    // Whether a shutdown waits: for shards that another node can take, or a station's last report.
    bool (*may_hand_over)(const struct link_group *handle);
    // Passes an input to the engine. Acknowledgements arrive only after link_await_ack().
    void (*step)(struct link_group *handle, const struct input *input);
    // Passes a packet from the group's channel or a subchannel. The pointers are valid only during
    // the call.
    void (*packet)(struct link_group *handle, const char *channel, const void *bytes, size_t len);
    // Reports that the transport keeps this process's word that it has left. May be repeated.
    void (*farewell)(struct link_group *handle, const struct peer *peer);
    // Reports that `count` packets were lost because this node did not read in time
    // (rule M3).
    void (*overrun)(struct link_group *handle, uint64_t count);
    // Writes a connectivity probe (rule M4) into `packet`, which holds MESSAGE_MAX_BYTES.
    // Returns its length, or 0 if the channel is not the group's or the actor only listens.
    size_t (*probe)(const struct link_group *handle, const char *channel, uint8_t *packet);
    // Sends `about` to the group in a packet. `about` is this node's metadata, or "?/NAME/.../" to
    // request the metadata of the named nodes (rule S6).
    void (*announce)(struct link_group *handle, const char *about);
    // Returns what the group knows of a node that has, or had, a presence record.
    enum standing (*standing)(const struct link_group *handle, const char *node);
    bool (*is_steady)(const struct link_group *handle); // whether this node is the steady leader
    // Whether an encrypted packet is a recent one of a process that has passed the handshake.
    bool (*is_current)(const struct link_group *handle, const struct seal_header *header);
    // Reports that another node's metadata has changed.
    void (*peer_changed)(struct link_group *handle, const char *node);
    // Reports that the transport has gone up or down.
    void (*changed)(struct link_group *handle, bool up);
    // Reports that one of several transports has gone up or down.
    void (*transport_changed)(struct link_group *handle, const struct transport_slot *slot);
    // Runs the application's pending requests, after link_schedule_requests(). Returns false if the
    // group was freed.
    bool (*run_requests)(struct link_group *handle);
};

// A recursive lock. The lock does nothing until the link starts its own thread, because only one
// thread uses the link before that.
struct link_lock {
    bool is_shared; // locking is enabled; set once, before the second thread starts
    // `mutex` is the lock itself. A thread locks `queue` while it waits for `mutex`, so that a
    // thread that has just unlocked `mutex` cannot take it again first.
    pthread_mutex_t queue, mutex;
    _Atomic(const void *) owner; // the owning thread; NULL: none
    int depth;                   // the recursion depth: a callback may call the library
};

enum link_state { LINK_DOWN, LINK_UP, LINK_CLOSING, LINK_CLOSED };

struct actor_link {
    struct actor_link_config config;
    uv_loop_t loop;
    struct link_timer timer;
    // The transport has had time to report all present nodes, so the next timer run must remove the
    // other nodes with peers_remove_unreported().
    bool presence_complete;
    // The functions of the transport, or of the wrapper around several redundant transports.
    const struct actor_transport_ops *ops;
    struct actor_transport *transport;
    struct bond *bond; // NULL: the link has one transport
    // This node's metadata is sent in group packets, because the link is encrypted or the transport
    // cannot distribute it (rule S6).
    bool announces_in_packets;
    enum link_state state;
    char down_reason[ERROR_MESSAGE_MAX];
    uint64_t nonce;
    struct seal *seal;       // NULL: packets are not encrypted
    uint32_t counter_blocks; // how many ranges of packet counters the groups have allocated
    uint64_t random;         // the state of the random generator
    struct group_table group_table;
    struct link_group_list requesting; // groups with pending requests
    struct link_group_list awaiting;   // groups that await an acknowledgement, oldest first
    struct peers peers;
    struct link_lock lock;
    struct event_queue event_queue; // the event queue of actor_link_next()
    uv_async_t wakeup;              // schedules work for the next loop iteration
    // When the outermost callback began, and the length and the end of the last slow one.
    int64_t callback_ns, blocked_for_ns, unblocked_ns;
    // A program has just asked for the steady role. Any thread may set this, and then sends
    // `wakeup`.
    _Atomic bool becomes_urgent;
    bool busy;        // an application callback is running; see link_begin_callback()
    bool is_running;  // the loop is running
    int error;        // the error that ended the loop
    pthread_t thread; // the link's own thread, which runs the loop
    bool has_thread, stop_requested, has_ended,
        is_joined;         // a thread is already waiting in pthread_join()
    bool has_state_change; // `is_up` has changed, and the groups have not been told yet
    bool is_up;            // the state last reported by the transport
    int64_t acked_ns;      // the send time of the last acknowledged packet
    int64_t ack_received_ns;
    unsigned closing_members; // Raft databases, witnesses and clients that are still closing
    int64_t hand_over_ns;     // when the shutdown began to wait for shards, or 0
    bool is_finished;         // the transport has closed, or the shutdown has run out of time
    bool shutdown;            // the application has called actor_link_shutdown()
    struct announcer announcer;
    struct transport_slot slots[BOND_MAX];
    LIST_HEAD(, transport_slot) clients; // the connections of client.h
    SLIST_HEAD(, traffic_sum) traffic;   // see traffic.h
    struct peer_query peer_query;
    struct stale_records stale_records;
    struct namesake namesake;
    // Scratch space shared by all groups: the election engine's output, and the message being
    // decoded.
    struct effects effects;
    struct message message;
    struct members_buffer view_names;       // the names in the member list being decoded
    uint8_t decrypted[MESSAGE_MAX_BYTES];   // the decrypted packet
    uint8_t transcoded[TRANSCODE_CBOR_MAX]; // the packet as CBOR, if it arrived as MessagePack
};

// Passes a line to the application's log callback, if the level is enabled.
void link_log(const struct actor_link *link, enum actor_log_level level, const char *format, ...)
    __attribute__((format(printf, 3, 4)));

// Returns how long a leader may go without an acknowledged packet before it steps down: the
// configured keepalive, or the server's if that is shorter (rule J3). 0: no limit.
int64_t link_keepalive_ns(const struct actor_link *link);

// Returns a random number for the engines. `link` is a struct actor_link.
uint32_t link_random(void *link);

// Whether the transport is neither closing nor closed. An open link may be up or down.
bool link_is_open(const struct actor_link *link);

// Whether the link's only transport is a broker, whose stop can send the wills of all members.
bool link_has_only_broker(const struct actor_link *link);

// Wakes the link's thread after another thread has changed the link.
void link_wake(struct actor_link *link);

// Call these two functions around each application callback, so that requests made in the callback
// run only after it has returned. Pass the result of link_begin_callback() to link_end_callback().
bool link_begin_callback(struct actor_link *link);
void link_end_callback(struct actor_link *link, bool was_busy);

// Turns locking on; until then link_lock() does nothing. Call before starting the link's thread.
void link_lock_enable(struct actor_link *link);
// Destroys the lock. No thread may hold it or take it afterwards.
void link_lock_destroy(struct actor_link *link);

// Locks the link and returns it as a non-const pointer, so that getters can lock a const link.
struct actor_link *link_lock(const struct actor_link *link);
void link_unlock(struct actor_link *link);

static inline void link_unlock_scope(struct actor_link **link)
{
    link_unlock(*link);
}

// Locks the link until the end of the enclosing block, and declares `held`, a non-const pointer to
// the link. Used by the public functions.
#define LINK_LOCK_SCOPE(link)                                                              \
    __attribute__((cleanup(link_unlock_scope))) struct actor_link *held = link_lock(link); \
    (void)held

#endif
