// SPDX-License-Identifier: MIT
// The functions that actord and its tools use to check a configuration, and to report and steer a
// group. A program rarely needs them. actor.h includes this header, and its conventions apply.
#ifndef ASYNCACTOR_TOOLS_H
#define ASYNCACTOR_TOOLS_H

#include <asyncactor/actor.h>

#ifdef __cplusplus
extern "C" {
#endif

// --- Links ---------------------------------------------------------------------------------------

// Returns whether the setter or a URL has turned that setting on.
bool actor_link_config_hold(const struct actor_link_config *config);

// Receives this node's own announcement whenever it changes, in the format of actor_peer_about().
// `about` is valid during the call. The callback must not call the library.
typedef void actor_announced_fn(void *context, const char *about);
void actor_link_config_set_announced(struct actor_link_config *config,
                                     actor_announced_fn *announced, void *context);

// Adds `"agent": true` to this node's announcement. Agents then count the node as missing even
// after an orderly stop, unlike a program that may have a new name in each run. Default: false.
void actor_link_config_set_agent(struct actor_link_config *config, bool is_agent);

const char *actor_link_prefix(const struct actor_link *link);

// Reloads the file of encryption keys. Returns ACTOR_OK, also if no file is configured. If the file
// is invalid, logs the cause, keeps the old keys and returns ACTOR_EINVAL.
int actor_link_read_keys(struct actor_link *link);
// Replaces this node's key-value pairs (actor_link_config_set_tag()) by those of `config`, and
// announces them to the other nodes. Other settings of `config` are ignored.
int actor_link_set_tags(struct actor_link *link, const struct actor_link_config *config);
// Changes the least severe level that is logged.
void actor_link_set_log_level(struct actor_link *link, enum actor_log_level level);
// Returns the send time of the latest acknowledged packet. Returns 0 if there is none, or if the
// transport does not use acknowledgements.
int64_t actor_link_proven(const struct actor_link *link);

// The state of one transport of a link. Valid during the callback.
struct actor_transport_state {
    const char *url; // without the password
    bool is_up;
    const char *reason;  // why the transport is down; NULL if it is up
    uint64_t received;   // packets received, including duplicates from other transports
    uint64_t outages;    // how often the transport has gone down
    int64_t received_ns; // when the last packet arrived; 0: never
    uint64_t sent_bytes, received_bytes; // with IP headers; 0 except on MQTT and UDP
};
// The callback must not change the link or its actors.
typedef void actor_transport_state_fn(void *context, const struct actor_transport_state *state);
// Calls `tell` for each transport, in the order of the configuration. Returns their number. `tell`
// may be NULL.
unsigned actor_link_transports(const struct actor_link *link, actor_transport_state_fn *tell,
                               void *context);

// Conditions that a transport can detect while it is up.
enum actor_finding {
    ACTOR_FINDING_REJECTED,        // datagrams keep arriving that the transport does not accept
    ACTOR_FINDING_PEER_SILENT,     // a listed peer sends nothing
    ACTOR_FINDING_NO_ECHO,         // this node's own multicast datagrams do not come back
    ACTOR_FINDING_OTHER_INTERFACE, // the group's datagrams arrive only on another interface
    ACTOR_FINDING_LOCAL_BROKER,    // the broker runs on this host
    ACTOR_FINDING_SHARED_NAME      // a process of other groups has this agent's name on the broker
};
// `text` is valid during the call, and contains no count or time. The callback must not change the
// link or its actors.
typedef void actor_finding_fn(void *context, enum actor_finding finding, const char *text);
// Calls `tell` for each condition that holds now. Call it every few seconds, because some findings
// compare with the previous call. While a multicast transport receives nothing, these calls make it
// listen on the host's other interfaces too, only to report what arrives there.
void actor_link_diagnose(struct actor_link *link, actor_finding_fn *tell, void *context);

// Writes another node's announcement as a NUL-terminated JSON object with some or all of the keys
// "incarnation", "groups", "ip", "uuid", "tags", "addresses" and "version". Returns the length, or
// ACTOR_EINVAL if the node is unknown or `size` is too small for the text and its NUL.
int actor_peer_about(const struct actor_link *link, const char *node, char *json, size_t size);

// Publishes a payload on a topic (MQTT), on each connected broker. With `retain`, the broker stores
// the payload for later subscribers; an empty retained payload clears the topic. Returns
// ACTOR_ESTATE while the link is down (nothing is queued), and ACTOR_EUNSUPPORTED if the transport
// has no topics.
int actor_link_publish(struct actor_link *link, const char *topic, const void *payload, size_t len,
                       bool retain);
// Publishes a retained payload that expires after `for_ns`, rounded up to seconds. Only MQTT 5
// brokers expire messages, so the payload should state its own expiry time. Returns ACTOR_EINVAL
// unless `for_ns` is positive and at most 136 years; otherwise as actor_link_publish().
int actor_link_keep(struct actor_link *link, const char *topic, const void *payload, size_t len,
                    int64_t for_ns);

// --- What a configuration implies ----------------------------------------------------------------

// Returns the configured priority.
int actor_config_prefer(const struct actor_config *config);

// Times derived from a configuration, in nanoseconds. actor_config_times() fills them in.
struct actor_times {
    int64_t cycle_ns, gap_ns, settle_ns, drain_ns;
    // Worst-case failover times after a crash of the turn holder (`turn_ns`) or of the steady
    // leader (`steady_ns`). `told_turn_ns` applies if the transport reports the crash at once
    // (MQTT, the local bus). No report shortens a lease, so `told_steady_ns` equals `steady_ns`.
    // All four assume that every message arrives within the gap.
    int64_t told_turn_ns, turn_ns, told_steady_ns, steady_ns;
    // Turns per day. Each turn sends one beacon and one member list.
    double turns_a_day;
};
void actor_config_times(const struct actor_config *config, struct actor_times *times);

// Selects which timing of the steady leader actor_config_steady_time() returns. A failover time
// runs from the end of one leader to the start of the next. It assumes that every message arrives
// within a quarter of the gap.
enum actor_steady_time {
    ACTOR_TIME_LEASE,
    ACTOR_TIME_HEARTBEAT, // the heartbeat interval
    // Failover time after a clean stop.
    ACTOR_TIME_FAILOVER_PROMPT,
    // Failover time after the leader has crashed, or has stopped responding.
    ACTOR_TIME_FAILOVER_SILENT
};
// Returns the selected time in nanoseconds, or 0 if `which` is unknown.
int64_t actor_config_steady_time(const struct actor_config *config, enum actor_steady_time which);

enum actor_leave_time {
    ACTOR_LEAVE_ASK_AFTER, // the time in force; never, if member heartbeats are more frequent
    ACTOR_LEAVE_CRASH,     // from the death of a process to its leave, at most
    ACTOR_LEAVE_POWER_LOSS,
    ACTOR_LEAVE_UNREPORTED // likewise, if it hangs or dies together with its bridged broker
};

// Returns that time in nanoseconds for a group of `members` with these settings, or INT64_MAX for
// never. Returns 0 for a NULL argument.
int64_t actor_config_leave_time(const struct actor_config *config,
                                const struct actor_link_config *link, enum actor_leave_time which,
                                uint32_t members);

// Returns the number of voters; 0 if voting is off.
unsigned actor_config_voters(const struct actor_config *config);

// Returns the name of a voter, which belongs to the configuration, or NULL after the last.
const char *actor_config_voter(const struct actor_config *config, unsigned index);

// Returns the node's name, which belongs to `link`, if there are voters and it is not among them.
// Otherwise returns NULL.
const char *actor_config_non_voter(const struct actor_config *config,
                                   const struct actor_link_config *link);

// Returns the URL, without its password, of the witness that a group would use on such a link, or
// NULL if it would use none. The string belongs to one of the two configurations.
const char *actor_config_witness(const struct actor_config *config,
                                 const struct actor_link_config *link);

// --- Controlling a group -------------------------------------------------------------------------

// Withdraws a call of actor_hand_over_steady(), unless the successor has already confirmed. Returns
// ACTOR_ESTATE if this node is not the steady leader, and ACTOR_EUNSUPPORTED in a strict group.
int actor_cancel_hand_over(struct actor *actor);

// An idle node has no work for the steady role. It competes as usual, but is passive while it knows
// a candidate that has asked for the role with actor_may_act(). A passive node leaves the role to
// the nodes with work. A change applies with the group's next message or timer. A program is idle
// by default, unless it has a priority or `preempt`. A strict group returns ACTOR_EUNSUPPORTED.
int actor_set_idle(struct actor *actor, bool idle);
bool actor_is_passive(const struct actor *actor);

// Copies the group's current parameters into `config`, and increments their version there. Modify
// `config`, then pass it to actor_set_params().
void actor_next_params(const struct actor *actor, struct actor_config *config);
// Asks the whole group to adopt the parameters in `config`. Returns ACTOR_EINVAL unless their
// version is higher than the current version.
int actor_set_params(struct actor *actor, struct actor_config *config);

// Says whether this node can do a leader's work; the default is true. A leader that cannot, and
// whose role rests on the witness, gives way to a voter that competes for it. Returns
// ACTOR_EUNSUPPORTED without voting.
int actor_set_serving(struct actor *actor, bool is_serving);

// --- The state of a group ------------------------------------------------------------------------

// Returns when this node's turn expires, or 0 if the node does not lead now.
int64_t actor_tagged_until(const struct actor *actor);

// Returns when this node's lease as the steady leader expires, or 0 if it is not that leader now.
int64_t actor_steady_until(const struct actor *actor);

// Returns when this node's index expires unless it is confirmed again, or 0 if it has none.
int64_t actor_settled_until(const struct actor *actor);

// The known state of another node in the group. Valid during the callback.
struct actor_other {
    const char *name;
    int64_t heard_ns;   // when the node's last own message arrived (CLOCK_BOOTTIME); 0: never
    int64_t back_by_ns; // when the node plans to be back (see actor_away()); 0: it is not absent
    bool is_unready;    // the node cannot lead: its value is null, or it is disabled
    bool is_observer;   // it is no standby: it has `never` or no work to do, or is a Python node
    bool is_passive;    // it is an observer only for lack of work; see actor_set_idle()
    bool is_program;    // its announcement is known, and is not that of an agent
    bool preempt;       // as last announced, like `prefer`; see actor_config_set_prefer()
    int prefer;
    bool is_in_doubt; // its presence record on a broker may be outdated, so it is being asked
};
typedef void actor_other_fn(void *context, const struct actor_other *other);
// Calls `tell` for each other node that is present or on a planned absence, in no particular order.
void actor_others(const struct actor *actor, actor_other_fn *tell, void *context);

// Whether that node, which may be this one, is a voter whose votes this node sees at present.
bool actor_is_voting(const struct actor *actor, const char *node);

// Returns how many nodes, including this one, are ready to work on the shards of this layout.
uint32_t actor_shard_members(const struct actor *actor);

// Writes the name of a node that uses another layout than this one, or "". Returns the length, or
// ACTOR_EINVAL if `size` is below 65.
int actor_other_layout(const struct actor *actor, char *name, size_t size);

// --- A register of members -----------------------------------------------------------------------

// A steady leader leaves as soon as its lease has ended, although only its heartbeats may have been
// lost. That ACTOR_EVENT_LEAVE has `is_tentative`, and the leader is then asked. If it responds,
// its ACTOR_EVENT_JOIN has the flag too. Otherwise `on_leave` gets the leave again, without it.
// Confirmed events wait for that by themselves, and never have the flag.
void actor_config_set_final_leave(struct actor_config *config, actor_event_fn *on_leave,
                                  void *context);

// Called when a member whose leave had the reason "lost" or "expired" turns out to have left in
// order, as when gossip delays its last message. No second ACTOR_EVENT_LEAVE follows. `name` is
// valid during the call, which runs under the same rules as actor_event_fn. Default: none.
typedef void actor_late_left_fn(void *context, const char *name);
void actor_config_set_late_left(struct actor_config *config, actor_late_left_fn *on_late_left,
                                void *context);

// Calls `tell`, with index 0, for each other node whose presence record names this group. Such a
// node may be dead, since a broker can keep a record without its will. Records are not
// authenticated, so a group with a key has none.
void actor_presences(const struct actor *actor, actor_member_fn *tell, void *context);

// Returns the nanoseconds within which an enabled node becomes a member here, once both are
// connected, in a group of `members`. A node of the Python package may take longer.
int64_t actor_discovery_time(const struct actor *actor, uint32_t members);

// --- Diagnosis -----------------------------------------------------------------------------------

// Reports each valid received message as a `raw` event. Default: off.
int actor_config_set_raw(struct actor_config *config, bool raw);

// Converts a wire message (CBOR, or MessagePack on Serf) to NUL-terminated JSON. Returns
// ACTOR_EINVAL if the message is malformed or `size` is too small.
int actor_message_json(const void *message, size_t len, char *json, size_t size);

// Enables the flight recorder, which stores this node's inputs and decisions for actor_record().
// The recorder uses at most 1 MB, and about half of that in a small group. Default: off.
void actor_config_set_recorded(struct actor_config *config, bool recorded);

// Receives a chunk of text, which is valid during the call.
typedef void actor_write_fn(void *context, const char *text, size_t len);
// Dumps the flight recorder as JSON lines, up to a few MB, for `actor-sim --replay`. The dump has
// the engine's last 1,000 to 2,000 inputs (fewer if packets are long), the state before them, and
// the resulting decisions. Returns ACTOR_ESTATE if recording is off, more than 2,000 nodes are
// known, or memory runs out; discard the output in that case.
int actor_record(const struct actor *actor, actor_write_fn *write, void *context);

// These functions count the beacons that this actor has sent and received.
uint64_t actor_beacons_sent(const struct actor *actor);
uint64_t actor_beacons_heard(const struct actor *actor);

// actor_dropped() counts the messages that this actor has dropped for a reason, 0 to
// actor_drop_reasons() - 1. actor_drop_reason() returns the name of a reason.
unsigned actor_drop_reasons(void);
const char *actor_drop_reason(unsigned reason);
uint64_t actor_dropped(const struct actor *actor, unsigned reason);
enum { ACTOR_DROP_ENCRYPTED = 18, ACTOR_DROP_UNENCRYPTED, ACTOR_DROP_OTHER_KEY }; // some reasons

#ifdef __cplusplus
}
#endif
#endif
