# SPDX-License-Identifier: MIT
"""Makes libasyncactor._binding: what the package uses of actor.h and strict.h, checked by the compiler."""
from cffi import FFI

binding = FFI()
# setup.py adds the flags that find the C library.
binding.set_source("libasyncactor._binding", """
#include <asyncactor/follow.h>
#include <asyncactor/presence.h>
#include <asyncactor/sharding.h>
#include <asyncactor/station.h>
#include <asyncactor/strict.h>
#include <asyncactor/voting.h>
#include <string.h>
#include <sys/socket.h>

#define SHARDS_MAX 1024
#define SHARD_ENDED (1ULL << 62)
enum { OWNS_LINK = SHARDS_MAX + 2, IS_NAME_TAKEN, NOTES_MAX };

// Records the epoch of this node's steady role, so that the link's thread needs no interpreter lock for it. The epochs
// of the shards follow it, then a count of their changes, and the flags above.
static void note_epoch_and_keep(void *epoch, struct actor *actor, const struct actor_event *event)
{
    if (event->type == ACTOR_EVENT_STEADY || event->type == ACTOR_EVENT_UNSTEADY) {
        uint64_t token = event->epoch != 0 ? event->epoch : event->term;
        __atomic_store_n((uint64_t *)epoch, event->type == ACTOR_EVENT_STEADY ? token : 0, __ATOMIC_SEQ_CST);
    }
    if (event->type == ACTOR_EVENT_SHARD || event->type == ACTOR_EVENT_UNSHARD) {
        uint64_t *shards = (uint64_t *)epoch + 1, ended = event->type == ACTOR_EVENT_UNSHARD ? SHARD_ENDED : 0;
        __atomic_store_n(shards + event->shard_number, event->epoch | ended, __ATOMIC_SEQ_CST);
        __atomic_add_fetch(shards + SHARDS_MAX, 1, __ATOMIC_SEQ_CST);
    }
    if (event->type == ACTOR_EVENT_NAME_TAKEN) {
        __atomic_store_n((uint64_t *)epoch + IS_NAME_TAKEN, 1, __ATOMIC_SEQ_CST);
        if (((uint64_t *)epoch)[OWNS_LINK]) { // its presence record would hide a crash of the other process
            actor_link_shutdown(actor_get_link(actor));
        }
    }
    actor_keep_event(NULL, actor, event);
}

// Sends the level as one byte, and then the line. Drops the line if the socket is full.
static void log_to_socket(void *fd, enum actor_log_level level, const char *line)
{
    char first = (char)level;
    struct iovec parts[] = {{&first, 1}, {(void *)line, strlen(line)}};
    sendmsg((int)(intptr_t)fd, &(struct msghdr){.msg_iov = parts, .msg_iovlen = 2}, MSG_DONTWAIT | MSG_NOSIGNAL);
}

static uint64_t read_epoch(const uint64_t *epoch)
{
    return __atomic_load_n(epoch, __ATOMIC_SEQ_CST);
}
""")
binding.cdef("""
#define ACTOR_ROLE_TURN ...
#define ACTOR_ROLE_STEADY ...
#define ACTOR_ROLE_INDEX ...
#define ACTOR_EVENT_JSON_MAX ...
#define ACTOR_LEASE_LONGEST ...
#define ACTOR_LEASE_SHORTEST ...
#define ACTOR_EUNSUPPORTED ...
#define SHARDS_MAX ...
#define SHARD_ENDED ...
enum { OWNS_LINK, IS_NAME_TAKEN, NOTES_MAX, ... };
struct actor_link; struct actor_link_config; struct actor; struct actor_config;
struct actor_event { uint32_t skipped; ...; };
struct actor_params {
    int64_t version, cycle_ns, gap_ns; int nodes, splits, n_hosts; bool force_in; ...;
};
typedef void actor_event_fn(void *, struct actor *, const struct actor_event *);

const char *actor_strerror(int error);
const char *actor_version(void);

struct actor_link_config *actor_link_config_new(void);
void actor_link_config_free(struct actor_link_config *);
const char *actor_link_config_why(const struct actor_link_config *);
int actor_link_config_set_name(struct actor_link_config *, const char *);
int actor_link_config_set_url(struct actor_link_config *, const char *);
int actor_link_config_add_url(struct actor_link_config *, const char *);
int actor_link_config_set_prefix(struct actor_link_config *, const char *);
int actor_link_config_set_login(struct actor_link_config *, const char *, const char *);
int actor_link_config_set_ca(struct actor_link_config *, const char *);
int actor_link_config_set_password_file(struct actor_link_config *, const char *);
int actor_link_config_set_cert(struct actor_link_config *, const char *);
int actor_link_config_set_key(struct actor_link_config *, const char *);
int actor_link_config_set_client_id(struct actor_link_config *, const char *);
int actor_link_config_set_address(struct actor_link_config *, const char *);
int actor_link_config_set_keys(struct actor_link_config *, const char *);
int actor_link_config_set_minimal(struct actor_link_config *, bool);
int actor_link_config_set_station(struct actor_link_config *, bool);
int actor_link_config_set_quiet(struct actor_link_config *, bool);
int actor_link_config_set_report_every(struct actor_link_config *, int64_t);
int actor_link_config_set_alive_within(struct actor_link_config *, int64_t);
int actor_link_config_set_keepalive(struct actor_link_config *, int64_t);
int actor_link_config_set_tag(struct actor_link_config *, const char *, const char *);
enum actor_log_level { ACTOR_LOG_WARNING, ACTOR_LOG_NOTICE, ... };
void actor_link_config_set_log(struct actor_link_config *, enum actor_log_level,
                               void (*)(void *, enum actor_log_level, const char *), void *);
void log_to_socket(void *, enum actor_log_level, const char *);
extern "Python" void link_logged(void *, enum actor_log_level, const char *);
int actor_link_config_check(struct actor_link_config *);
int actor_link_new(struct actor_link **, struct actor_link_config *);
void actor_link_free(struct actor_link *);
const char *actor_link_name(const struct actor_link *);
bool actor_link_is_up(const struct actor_link *);
int actor_link_start(struct actor_link *);
int actor_link_run(struct actor_link *);
void actor_link_shutdown(struct actor_link *);
int actor_link_next(struct actor_link *, const struct actor_event **, int64_t);
int actor_link_events_fd(struct actor_link *);

struct actor_config *actor_config_new(void);
void actor_config_free(struct actor_config *);
const char *actor_config_why(const struct actor_config *);
int actor_config_set_group(struct actor_config *, const char *);
int actor_config_set_version(struct actor_config *, int64_t);
int actor_config_set_cycle(struct actor_config *, int64_t);
int actor_config_set_gap(struct actor_config *, int64_t);
int actor_config_set_nodes(struct actor_config *, int);
int actor_config_set_splits(struct actor_config *, int);
int actor_config_set_n_hosts(struct actor_config *, int);
int actor_config_set_settle(struct actor_config *, int64_t);
int actor_config_set_drain(struct actor_config *, int64_t);
int actor_config_set_prefer(struct actor_config *, int);
int actor_config_set_never(struct actor_config *, bool);
int actor_config_set_preempt(struct actor_config *, bool);
int actor_config_add_voter(struct actor_config *, const char *);
int actor_config_set_witness(struct actor_config *, const char *);
enum actor_redundancy { ACTOR_REDUNDANCY_OFF, ... };
enum actor_redundancy actor_redundancy(const struct actor *, void *, void *);
const char *actor_redundancy_name(enum actor_redundancy);
int actor_override_quorum(struct actor *);
int actor_config_set_locked(struct actor_config *, bool);
int actor_config_set_enabled(struct actor_config *, bool);
int actor_config_set_confirmed(struct actor_config *, bool);
int actor_config_set_leave_after(struct actor_config *, int64_t);
int actor_config_set_ask_after(struct actor_config *, int64_t);
int actor_config_set_value(struct actor_config *, const char *);
int actor_config_set_lease(struct actor_config *, int64_t);
void actor_config_set_told(struct actor_config *,
                           void (*)(void *, struct actor *, const char *, const void *, size_t), void *);
extern "Python" void actor_told(void *, struct actor *, const char *, const void *, size_t);
int actor_config_check(struct actor_config *);

void note_epoch_and_keep(void *, struct actor *, const struct actor_event *);
uint64_t read_epoch(const uint64_t *);
int actor_event_json(const struct actor_event *, char *, size_t);
int actor_new(struct actor **, struct actor_link *, struct actor_config *, actor_event_fn *, void *);
void actor_free(struct actor *);
void actor_set_failed(struct actor *);
int actor_hand_over(struct actor *, const char *);
int actor_hand_over_steady(struct actor *, const char *);
int actor_retain_lease(struct actor *, bool);
int actor_release_lease(struct actor *);
int actor_suspend_preempt(struct actor *, bool);
int actor_set_shards(struct actor *, const char *);
const char *actor_shards_check(const char *, uint32_t *);
int actor_retain_shards(struct actor *, bool);
int actor_release_shard(struct actor *, uint32_t);
bool actor_shard_may_act(const struct actor *, uint32_t, int64_t);
uint32_t actor_shard_of(const void *, size_t, uint32_t);
int actor_tell(struct actor *, const void *, size_t);
int actor_set_value(struct actor *, const char *);
int actor_value(const struct actor *, char *, size_t);
int actor_enable(struct actor *);
int actor_disable(struct actor *);
int actor_drained(struct actor *);
int actor_alive(struct actor *);
int actor_report_asleep_with(struct actor_link_config *, const char *, int64_t, int64_t);
int actor_away(struct actor *, int64_t);
unsigned actor_role(const struct actor *);
bool actor_may_act(const struct actor *, unsigned, int64_t);
int actor_leader(const struct actor *, char *, size_t);
int actor_steady_leader(const struct actor *, char *, size_t);
uint32_t actor_index(const struct actor *, uint32_t *);
typedef void actor_member_fn(void *, const char *, uint32_t);
uint32_t actor_members(const struct actor *, actor_member_fn *, void *);
int actor_params(const struct actor *, struct actor_params *);
extern "Python" void take_member(void *, const char *, uint32_t);

enum actor_name_state { ACTOR_NAME_ONLINE, ... };
enum actor_list_status { ACTOR_LIST_PARTIAL, ... };
struct actor_follower;
struct actor_change {
    const char *name; enum actor_name_state state; const char *reason; int64_t since_ms; bool is_station;
    bool is_earlier; ...;
};
struct actor_follow_callbacks {
    void (*change)(void *, const struct actor_change *);
    void (*status)(void *, enum actor_list_status);
    void *context;
    void (*log)(void *, enum actor_log_level, const char *);
    const char *prefix;
    ...;
};
const char *actor_name_state_text(enum actor_name_state);
const char *actor_list_status_text(enum actor_list_status);
struct actor_follower *actor_follow_sized(const char *, const char *, const struct actor_follow_callbacks *, size_t);
int actor_unfollow(struct actor_follower *);
extern "Python" {
    void follow_changed(void *, const struct actor_change *);
    void follow_judged(void *, enum actor_list_status);
    void follow_logged(void *, enum actor_log_level, const char *);
}

#define ACTOR_DONE ...
#define ACTOR_FULL ...
#define ACTOR_BAD ...
#define ACTOR_UNKNOWN ...
#define ACTOR_BUSY ...
#define ACTOR_DENIED ...
#define ACTOR_NO_LEADER ...
#define ACTOR_EINVAL ...
#define ACTOR_ESTATE ...
enum actor_role { ACTOR_VOTER, ACTOR_OBSERVER, ACTOR_NO_MEMBER, ... };
enum actor_read { ACTOR_READ_SURE, ... };
struct actor_strict; struct actor_strict_config;
struct actor_object_ops {
    int (*apply)(void *, int, const void *, size_t, void *, size_t *);
    int (*save)(void *, int (*)(void *, const void *, size_t), void *);
    int (*load)(void *, int (*)(void *, void *, size_t), void *);
    ...;
};
typedef void actor_answer_fn(void *, int, const void *, size_t, uint64_t);
typedef void actor_lock_fn(void *, const char *, int64_t, uint64_t, const char *);

struct actor_strict_config *actor_strict_config_new(void);
void actor_strict_config_free(struct actor_strict_config *);
const char *actor_strict_config_why(const struct actor_strict_config *);
int actor_strict_config_set_store(struct actor_strict_config *, const char *);
int actor_strict_config_set_renamed_from(struct actor_strict_config *, const char *);
int actor_strict_config_reset(struct actor_strict_config *, const char *);
int actor_strict_config_set_listen(struct actor_strict_config *, const char *);
int actor_strict_config_set_address(struct actor_strict_config *, const char *);
int actor_strict_config_set_key_file(struct actor_strict_config *, const char *);
int actor_strict_config_set_election(struct actor_strict_config *, int64_t);
int actor_strict_config_set_voters(struct actor_strict_config *, int);
int actor_strict_config_set_votes(struct actor_strict_config *, bool);
int actor_strict_config_set_expect(struct actor_strict_config *, int);
int actor_strict_config_set_replace(struct actor_strict_config *, int64_t);
int actor_strict_config_set_memory(struct actor_strict_config *, size_t);
int actor_strict_config_add_object(struct actor_strict_config *, const char *,
                                   const struct actor_object_ops *, void *);
int actor_strict_new(struct actor_strict **, struct actor *, struct actor_strict_config *);
void actor_strict_free(struct actor_strict *);
void actor_strict_on_closed(struct actor_strict *, void (*)(void *), void *);
const char *actor_result_name(int);
int actor_call(struct actor_strict *, const char *, const char *, const void *, size_t, int64_t,
               actor_answer_fn *, void *);
int actor_read(struct actor_strict *, enum actor_read, const char *, const char *, const void *, size_t, int64_t,
               actor_answer_fn *, void *);
int actor_lock_request(struct actor_strict *, const char *, int64_t, bool, int64_t, actor_lock_fn *, void *);
int actor_lock_release(struct actor_strict *, const char *, const void *);
int64_t actor_lock_held_until(const struct actor_strict *, const char *, const void *);
int actor_strict_create(struct actor_strict *, actor_answer_fn *, void *);
int actor_strict_status(const struct actor_strict *, char *, size_t);
int actor_strict_change(struct actor_strict *, const char *, enum actor_role, int64_t, actor_answer_fn *, void *);
int actor_strict_solo(struct actor_strict *);
void actor_strict_snapshot(struct actor_strict *);
extern "Python" {
    int own_apply(void *, int, const void *, size_t, void *, size_t *);
    int own_save(void *, int (*)(void *, const void *, size_t), void *);
    int own_load(void *, int (*)(void *, void *, size_t), void *);
    void strict_answered(void *, int, const void *, size_t, uint64_t);
    void strict_locked(void *, const char *, int64_t, uint64_t, const char *);
    void strict_closed(void *);
}
""")
