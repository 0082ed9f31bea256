// SPDX-License-Identifier: MIT
// The placer: the state machine of rule L10 for one group of one agent. It decides when to
// announce the local runners, when to hand the steady role to the member that placement.h chooses,
// and how long a stopping agent waits for a successor. It reads no clock and allocates nothing.
#ifndef SERVICE_RULES_PLACER_H
#define SERVICE_RULES_PLACER_H

#include "placement.h"
#include "runner_table.h"

enum { ANNOUNCEMENT_NUMBER_MAX = 2000000000 };

// A `runners:` message.
struct announcement {
    int count, prefer, backoff_ms, for_ms; // each from 0 to ANNOUNCEMENT_NUMBER_MAX
    bool is_new;     // the sender has connected so recently that it cannot lead yet
    bool is_settled; // `count` has not grown within RUNNER_START_NS
    bool asks;       // `asked` is to announce its runners again
    char asked[65];  // "": every member
    char names[HOST_NAMES_BYTES];
    struct condition condition;
    int troubles;
};

struct placer {
    struct placement placement;
    int64_t review_ns;  // the deadline: when PLACER_REVIEW is due; 0: at once
    int64_t until_ns;   // end of this node's last lease as the steady leader
    uint64_t epoch;     // fencing token of the last leader seen; a change means a new leader
    bool is_elected;    // this node has become the leader, and has had no announcement since
    int64_t move_ns;    // a hand-over is in progress until then
    int64_t pending_ns; // the library may still complete it until then
    int64_t changed_ns; // when a member last joined or left
    int64_t linked_ns;  // when this node last connected
    int64_t depart_ns;  // a stopping agent waits for a successor until then
    int announced;      // number of local runners, as last announced
    int64_t raised_ns;  // when that number last grew
    uint64_t cause;     // as in struct group_view, when it was last announced
    int troubles;       // as last announced
    int64_t generation; // as in struct group_view, at the last review
    int asks;           // so many further announcements ask `asked`
    char asked[65];
    int64_t announce_ns;   // when the next announcement is due
    int64_t sent_ns;       // when the last announcement was sent
    bool repeats;          // a changed announcement is sent a second time, in case of loss
    bool is_suspended;     // this node refrains from preempting a lower-priority leader
    bool gives_way;        // as last told to the library
    bool may_ask_any;      // if no member with a runner accepts, any candidate is asked
    enum motive motive;    // of the last hand-over
    int optional_failures; // as of the last review
    int64_t query_ns;      // the earliest time of the next query for the members' optional checks
    int64_t pause_ns;      // from the last query to that time; 0: responses do not count
    int64_t preempt_ns;    // since when this node has been fit to preempt, or PLACEMENT_NEVER
};

enum placer_input_type {
    PLACER_REVIEW, // `review_ns` has passed; an early review is harmless; field: members
    PLACER_DEPART, // the agent is stopping; repeat while placer_awaits_successor() is true
    // The answers to a hand-over in the previous step's effects; field: node.
    PLACER_ACCEPTED,
    PLACER_REFUSED,
    PLACER_ANNOUNCEMENT,    // fields: node, announcement
    PLACER_QUERY,           // a leader's failing optional checks; field: failures
    PLACER_RESPONSE,        // a member's; fields: node, failures
    PLACER_RUNNERS_CHANGED, // a runner has registered, reported or disconnected, or the view
                            // changed
    PLACER_ASK,             // request the announcement of a member; field: node ("": of all)
    PLACER_RELOAD,          // the operator has reloaded the agent
    PLACER_COMMAND_FINISHED,
    PLACER_COMMAND_FAILED, // fields: is_external
    // Events of the group.
    PLACER_STEADY, // fields: epoch, until_ns
    PLACER_UNSTEADY,
    PLACER_OTHER_LEADER, // field: epoch
    PLACER_JOIN,         // field: node
    PLACER_LEAVE,        // field: node
    PLACER_LINK_UP,
    PLACER_OTHER_EVENT,
};

struct placer_input {
    enum placer_input_type type;
    const char *node;
    uint32_t members;
    int failures;
    uint64_t epoch;
    bool is_external; // the cause lay outside the service
    int64_t until_ns;
    struct announcement announcement;
};

struct placer_effects {
    bool unresponsive[RUNNERS_MAX]; // the entries of the runner table that have just become so
    bool announces;                 // broadcast `announcement`
    struct announcement announcement;
    bool queries, responds;  // broadcast the view's `optional_failures` as a query or a response
    bool changes_preemption; // suspend or resume preemption, according to `is_suspended`
    bool is_suspended;
    bool changes_serving; // tell the library `is_serving`
    bool is_serving;
    // Request a hand-over to `successor` ("": any candidate), and answer with the next input.
    bool hands_over;
    char successor[65];
    const char *cause;        // static text for the log
    const char *second;       // the member that was passed over, until the next step; NULL: none
    enum criterion criterion; // which decided against that member
    bool cancels;             // withdraw the last hand-over, unless it has taken place
};

// The caller owns `records`. `capacity` is at most HOST_TABLE_MAX, and leaves room for all voters
// and for one other member, if there is any.
void placer_init(struct placer *placer, const char *node, struct host_record *records,
                 int capacity);

// Handles one input and overwrites `effects`. Only PLACER_REVIEW, PLACER_DEPART and PLACER_REFUSED
// request anything but a message, so the other inputs may be given from within a callback of the
// library.
void placer_step(struct placer *placer, struct runner_table *table, const struct group_view *group,
                 const struct placer_input *input, struct placer_effects *effects);

// Returns the record of any host, also of this one or of one that has announced nothing.
struct host_record placer_describe(const struct placer *placer, const struct runner_table *table,
                                   const struct group_view *group, const char *node);

// Whether a stopping agent should keep its service running, because a successor may yet confirm.
// That ends 4.5 gap after the first PLACER_DEPART at the latest.
bool placer_awaits_successor(const struct placer *placer, const struct group_view *group);

#endif
