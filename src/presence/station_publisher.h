// SPDX-License-Identifier: MIT
// Decides which agent publishes the joins and leaves of stations, and keeps the agents' rows alike
// (doc/protocol/presence.md, "Stations"). All its messages use one connection, which keeps their
// order.
#ifndef PRESENCE_STATION_PUBLISHER_H
#define PRESENCE_STATION_PUBLISHER_H

#include "station_register.h"

enum { STATION_BATCH_MAX = 100 };

// What an agent says of itself in each message to the other agents.
struct station_header {
    const char *node;
    int64_t number;       // counts the sender's messages
    int64_t first_serial; // see struct name_register
    bool publishes;
    bool asks;   // for all rows
    bool shares; // more rows follow
};

// They get the context of the register. Those with a result return false if they could not send.
struct station_publisher_ops {
    bool (*send)(void *context, const struct station_header *header,
                 struct register_entry *const *entries, int count);
    // Publishes the row's join or leave on the event topic.
    bool (*publish)(void *context, const struct register_entry *entry);
    // Reports the row's join or leave to this agent's own hooks and readers.
    void (*announce)(void *context, const struct register_entry *entry);
    // Sends the time through the subscription to the reports, for station_publisher_echo().
    void (*probe)(void *context, int64_t now_ns);
};

// Initialize with zeros, `stations`, `ops` and `self`.
struct station_publisher {
    struct station_register stations;
    const struct station_publisher_ops *ops;
    const char *self;
    // The caller keeps these current:
    int64_t gap_ns, forget_ns;
    bool is_acked; // the broker has acknowledged everything

    bool is_connected;
    int64_t connected_ns, probed_ns;
    int64_t heard_ns; // all reports up to this time have been read
    bool is_hearing;  // probes return, and have done so without a long pause
    bool has_missed;  // messages were dropped since `heard_ns`

    bool publishes;
    int64_t vacant_ns;  // when this agent takes over
    int64_t pause_ns;   // it sends no rows before this time
    int64_t sent_ns;    // when it last sent a message
    int64_t cleaned_ns; // when it last dropped old names
    int64_t number;     // of its last message
    uint64_t other_key; // the publisher, and the number of its last message
    int64_t other_number;

    bool owes_question;
    uint32_t unshared, share_cursor; // the entries that other agents still wait for
    uint32_t cursor;                 // where the search for differences continues
    int batch_count;                 // events that await their acknowledgement
    struct {
        struct register_entry *entry;
        int64_t serial;
    } batch[STATION_BATCH_MAX];
};

// The connection has come up, or was lost.
void station_publisher_connect(struct station_publisher *publisher, bool is_up);

// A probe has returned.
void station_publisher_echo(struct station_publisher *publisher, int64_t sent_ns);

// Handle a message of another agent: first its header, then each row. The latter returns the entry
// if it now has that row.
void station_publisher_receive(struct station_publisher *publisher,
                               const struct station_header *header);
struct register_entry *station_publisher_merge(struct station_publisher *publisher,
                                               const char *name, const struct register_row *row);

// Makes all agents forget an offline station.
void station_publisher_forget(struct station_publisher *publisher, struct register_entry *entry);

// Does what is due. Call it at station_publisher_deadline(), which any other call may change.
void station_publisher_run(struct station_publisher *publisher);
int64_t station_publisher_deadline(const struct station_publisher *publisher);

// The identifier of the row's event, which is the same on every agent.
uint64_t station_event_id(const struct register_entry *entry);

#endif
