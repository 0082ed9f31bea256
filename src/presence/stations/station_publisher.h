// SPDX-License-Identifier: MIT
// Decides which agent publishes the joins and leaves of stations, and synchronizes the agents' rows
// (doc/protocol/presence.md, "Stations"). All its messages use one connection, which keeps their
// order. station_rows.c changes the rows, and station_outbox.c sends them and their events.
#ifndef PRESENCE_STATIONS_STATION_PUBLISHER_H
#define PRESENCE_STATIONS_STATION_PUBLISHER_H

#include "station_register.h"

enum {
    STATION_BATCH_MAX = 100,
    STATION_ROWS_MAX = 2 * STATION_BATCH_MAX, // an event has a row before and after it
    STATION_PEERS_MAX = 8, // the most other agents whose lost messages are noticed
};

// What an agent says of itself in each message to the other agents.
struct station_header {
    const char *node;
    int64_t number;       // the sequence number of the sender's message
    int64_t first_serial; // see struct name_register
    bool publishes;       // the sender is the publisher
    bool asks;            // the sender requests all rows
    bool shares;          // more rows follow
    bool is_old;          // the rows are for catching up, and have shared timeouts
    // Hashes of settings that all agents need alike, for the caller; 0: not given.
    uint32_t watches, leave_after;
};

// The callbacks get the context of the register.
struct station_publisher_ops {
    // Sends one message to the other agents. Returns how many of the rows it contains, which is at
    // least one if there are any, or -1 if sending has failed.
    int (*send)(void *context, const struct station_header *header,
                struct register_entry *const *entries, int count);
    // Publishes the row's join or leave on the event topic. Returns false if it could not.
    bool (*publish)(void *context, const struct register_entry *entry);
    // Reports the row's join or leave to this agent's own hooks and readers. `is_initial` says that
    // nothing has happened: a new agent learns the fleet, or a row was verified (rule R16).
    void (*emit)(void *context, const struct register_entry *entry, bool is_initial);
    // Publishes a probe with that time. When it returns, the caller passes the time to
    // station_publisher_echo().
    void (*probe)(void *context, int64_t now_ns);
    // Begins or ends the subscription to the state topics, for station_publisher_read().
    void (*read_states)(void *context, bool begins);
};

// The steps of catching up after an interruption.
enum station_progress {
    STATIONS_AWAIT_ROWS,  // the agent requests the other agents' rows, and waits for them
    STATIONS_READ_STATES, // the agent reads the retained state topics (rule R6)
    STATIONS_CAUGHT_UP    // the agent may take over
};

// Rules R21 and R22.
enum station_rest {
    STATIONS_AWAKE,   // a probe has returned since the last rest
    STATIONS_RESTING, // the agent omits its probes
    STATIONS_ROUSED   // the rest has ended, and the agent waits for a probe
};

// Initialize with zeros, `stations`, `ops`, `self`, `is_new`, `is_restored` and a random `seed`.
struct station_publisher {
    struct station_register *stations; // the caller owns it, and feeds it with reports
    const struct station_publisher_ops *ops;
    const char *self;
    uint64_t seed;
    bool is_new;      // the agent has started without stored rows
    bool is_restored; // the stored rows come from a backup; cleared once the agent has caught up
    // The caller keeps these current:
    int64_t gap_ns, forget_ns;
    bool is_acked;          // the broker has answered everything
    bool has_missed;        // messages were dropped since the last probe returned
    bool is_behind;         // received messages wait to be read
    bool is_reading_denied; // the broker has refused the subscription to the state topics
    // The group's own link is down or silent, or the agent is catching up with something else.
    bool is_group_unsettled;

    bool is_connected;
    int64_t connected_ns, lost_ns, probed_ns; // the last connection, disconnection and probe
    int64_t tracked_probe_ns; // the time of the one probe whose loss would be noticed; 0: none
    int64_t busy_ns; // up to this time, a backlog or a past stall explains why probes are late
    int64_t ran_ns;  // the time of the last station_publisher_run()
    bool has_heard;  // a probe has returned on this connection
    bool is_hearing; // probes return, and have done so without a long pause
    enum station_progress progress;
    int64_t progress_ns; // when the last message of the step `progress` arrived

    enum station_rest rest;
    int64_t rested_ns;      // the last time at which this agent has rested
    int64_t postponed_ns;   // the time of the next probe, if that is postponed; 0: it is not
    int64_t other_probe_ns; // when another agent's last probe arrived
    bool is_check_pending;  // the next probe must not be postponed
    bool is_asked;          // another agent waits for a message of the publisher

    bool publishes; // this agent is the publisher
    // This agent follows another: it has heard that one as the publisher, and has neither taken
    // over nor begun to catch up since.
    bool follows;
    int64_t followed_ns;         // when that publisher's last message arrived
    int64_t successor_stable_ns; // when that agent will have published for PACE_STUCK_S
    int64_t takeover_ns;         // when this agent takes over, or has done so
    int64_t pause_ns;            // this agent changes and sends no rows before this time
    int64_t sent_ns;             // when this agent last sent a message
    int64_t cleaned_ns;          // when this agent last dropped old names
    int64_t number;              // the sequence number of this agent's last message
    unsigned peers_seen;
    struct {
        uint64_t key;
        int64_t number; // the sequence number of that agent's last message
    } peers[STATION_PEERS_MAX];

    struct {
        bool is_running;
        bool is_waiting; // a name's silence is being timed
        int64_t checked_ns;
        int64_t waited_ns; // how long the verification has run, without interruptions
        int64_t hold_ns;   // the time left until outdated states are corrected
    } recovery;            // for station_recovery.c

    bool is_request_pending; // this agent has yet to request the others' rows
    struct {
        struct pace pace;
        enum pending_work work; // the work that the open batch does
        bool asks;              // the open batch has the request for the others' rows
        int count;
        struct register_entry *entries[STATION_ROWS_MAX];
    } rows;
    struct {
        struct pace pace;
        struct {
            struct register_entry *entry; // NULL: the event was refused
            int64_t serial;
        } batch[STATION_BATCH_MAX];
        unsigned failures; // the failed batches since the broker last accepted an event
    } events;
};

// Notes that the connection has come up, or was lost.
void station_publisher_connect(struct station_publisher *publisher, bool is_up);

// Notes that the probe of `sent_ns` has returned.
void station_publisher_echo(struct station_publisher *publisher, int64_t sent_ns);

// Rule R23: notes another agent's probe, which the publisher answers.
void station_publisher_answer(struct station_publisher *publisher);

// Makes the publisher send a message, although no agent has asked for one.
void station_publisher_announce(struct station_publisher *publisher);

// Rule R24: ends a rest, so that a probe shows whether this agent hears and the publisher runs.
void station_publisher_check(struct station_publisher *publisher);

// Rule R24: returns the time between the probes of a resting publisher.
int64_t station_check_interval_ns(int64_t gap_ns);

// Exchanges all rows again, because this agent may have missed those of others.
void station_publisher_catch_up(struct station_publisher *publisher);

// These handle a message of another agent: first its header, and then each row. A row is merged
// into the entry that station_publisher_admit() returns, unless that is NULL.
void station_publisher_receive(struct station_publisher *publisher,
                               const struct station_header *header);
struct register_entry *station_publisher_admit(struct station_publisher *publisher,
                                               const char *name, const struct register_row *row);
void station_publisher_merge(struct station_publisher *publisher, struct register_entry *entry,
                             const struct station_header *header, const struct register_row *row,
                             const struct shared_timeout *timeout);

// Handles a retained state topic. One of release 0.6.0 has the serial 0, and no `for_s`.
void station_publisher_read(struct station_publisher *publisher, const char *name,
                            const struct register_row *state);

// These note that the broker has refused a message to the other agents, or the entry's event. For
// state topics, see state_topics_refuse().
void station_publisher_refuse_rows(struct station_publisher *publisher);
void station_publisher_refuse_event(struct station_publisher *publisher,
                                    const struct register_entry *entry);

// Whether the broker has accepted none of this agent's events, or of its rows, for PACE_STUCK_S.
bool station_publisher_is_stuck(const struct station_publisher *publisher);

// Whether another agent has published for so long that it would report stuck state topics itself.
// Agents whose connections end at a state topic replace each other sooner than that.
static inline bool station_publisher_has_successor(const struct station_publisher *publisher)
{
    return publisher->follows && publisher->followed_ns >= publisher->successor_stable_ns;
}

// Whether events are about to be published, and so go before state topics (rule R13).
bool station_publisher_has_due_events(const struct station_publisher *publisher);

// Makes all agents forget a station. That is allowed if the station is offline, or has no timeout.
bool station_may_be_forgotten(const struct register_entry *entry);
void station_publisher_forget(struct station_publisher *publisher, struct register_entry *entry);

// Does what is due. Call it at station_publisher_deadline(), which any other call may change.
void station_publisher_run(struct station_publisher *publisher);
int64_t station_publisher_deadline(const struct station_publisher *publisher);

// The identifier of the row's event, which is the same on every agent.
uint64_t station_event_id(const struct register_entry *entry);

#endif
