// SPDX-License-Identifier: MIT
// The mode of a group's service, and the reports that its hosts exchange about it
// (rules G1 to G5). Decides whether this host must keep away from the steady role. It
// never grants that role. Reads no clock and allocates nothing.
#ifndef SERVICE_RULES_ORDERS_H
#define SERVICE_RULES_ORDERS_H

#include "host_table.h"
#include "probes.h"

enum { ORDERS_NAME_BYTES = 65, ORDERS_TEXT_BYTES = 201, ROUND_TRIP_GAPS = 2 };

// At equal versions, a later one of these wins.
enum mode_kind { MODE_RUNNING, MODE_PAUSED, MODE_STOPPED };

struct mode {
    enum mode_kind kind;
    int64_t version; // 0: no order was ever given
    int64_t time_s;  // on the issuer's wall clock
    char issuer[ORDERS_NAME_BYTES];
    char node[ORDERS_NAME_BYTES]; // the only host that may lead while paused
    char reason[ORDERS_TEXT_BYTES];
};

// The values travel between hosts.
enum verb {
    VERB_STOP,
    VERB_START,
    VERB_PAUSE,
    VERB_RESUME,
    VERB_DRILL,
    // The following are also requests to one host.
    VERB_MOVE,
    VERB_RESTART,
    VERB_DISABLE,
    VERB_ENABLE,
    VERB_RECORD_DRILL,
};

// Returns the name of the command, for any verb up to VERB_ENABLE.
const char *verb_name(enum verb verb);

static inline bool verb_sets_mode(enum verb verb)
{
    return verb == VERB_STOP || verb == VERB_START || verb == VERB_PAUSE || verb == VERB_RESUME;
}

static inline bool verb_needs_all_hosts(enum verb verb)
{
    return verb_sets_mode(verb) || verb == VERB_DRILL;
}

static inline bool verb_switches_host(enum verb verb)
{
    return verb == VERB_DISABLE || verb == VERB_ENABLE;
}

struct host_request {
    int64_t id; // 0: none
    enum verb verb;
    int64_t clock_ms;  // from the recipient's latest message; the request expires by that clock
    int64_t outage_ms; // VERB_RECORD_DRILL
    char to[ORDERS_NAME_BYTES];
    char node[ORDERS_NAME_BYTES]; // VERB_MOVE: the successor
};

struct host_response {
    int64_t id;                    // of the request; 0: none
    char error[ORDERS_TEXT_BYTES]; // "": it was carried out
};

enum inquiry {
    INQUIRY_NONE,
    INQUIRY_ONCE, // each host is to report soon
    INQUIRY_WATCH // each host is to report at once, and every change for a while
};

// An `orders:` message.
struct orders_message {
    int64_t clock_ms;
    enum inquiry inquiry;
    struct mode mode;
    struct host_report report;
    struct host_request request;
    struct host_response response;
    char failure[ORDERS_TEXT_BYTES]; // why the service has just failed there; sent only once
};

// Why this host must not lead.
enum bar {
    BAR_NONE,
    BAR_STOPPED,
    BAR_PAUSED,       // on another host
    BAR_UNINFORMED,   // it has just started, and may have missed an order
    BAR_MODE_LOST,    // it may have had an order to stop
    BAR_VOTER_UNSEEN, // `wait-for-all`: the voter `awaited` may have run the service meanwhile
    BAR_OUTDATED,     // `wait-for-all`: the voter `awaited` has newer data than this host
};

struct orders_view {
    int64_t now_ns, gap_ns, cycle_ns;
    int64_t time_s;      // the wall clock
    int64_t election_ns; // the election timeout of a strict group; otherwise 0
    bool has_key, waits_for_all;
    bool has_leader;  // some host holds the lease
    bool is_flushing; // the effect of the last request is not yet on disk
    struct probe_facts resources;
    struct host_report report; // of this host
};

struct orders {
    struct mode mode;
    enum bar bar;
    char awaited[ORDERS_NAME_BYTES];
    struct host_table *hosts;
    struct host_record *self;
    bool is_dirty;     // what is stored has changed; the caller clears it to write
    bool is_mode_lost; // the stored mode was unreadable, and none has replaced it; stored
    bool has_failed;   // the command that has set this stop or pause has failed; stored
    bool is_late;      // this stop or pause has reached a running service unattended; stored
    bool is_informed;  // another host has reported its mode
    bool is_paused;    // `actorctl serve` must leave the resources alone
    int inquiries;     // so many further messages ask for the others' reports
    int64_t joined_ns, adopted_ns;
    int64_t send_ns, sent_ns;
    int64_t watched_until_ns; // changes are reported at once until then
    int64_t drill_until_ns;   // this host must not preempt until then
    int64_t current_until_ns; // `wait-for-all`: this host has missed no run until then
    struct probes probes;
    int64_t seen_epoch; // as in struct host_report; stored
    struct host_response response;
};

// Copies a name, and fills the rest with zeros.
void orders_copy_name(char to[ORDERS_NAME_BYTES], const char *from);

// `mode` is the stored one, or all zero. `hosts` is the placer's table, and outlives `orders`.
void orders_init(struct orders *orders, struct host_table *hosts, const struct mode *mode,
                 int64_t now_ns);

// Returns the entry of a host, which is added if necessary. With `serves`, records that the host
// has a service. Returns NULL if the table is full.
struct host_record *orders_add(struct orders *orders, const char *node, bool serves);

// Forgets which hosts serve, and asks those that are present.
void orders_forget(struct orders *orders);

// Call when this host has connected, and so may have missed an order.
void orders_connect(struct orders *orders);

// Call when a member has joined, which may have missed an order.
void orders_inform(struct orders *orders, const struct orders_view *view);

// Replaces the mode. Sets its version, time and issuer.
void orders_issue(struct orders *orders, const struct orders_view *view, struct mode mode);

// Call when the command that has set the mode fails.
void orders_note_failure(struct orders *orders);

// Lets this host start although `wait-for-all` would make it wait.
void orders_override(struct orders *orders, int64_t now_ns);

// Handles a message, also one that this host has sent. Returns whether the caller must carry out
// its request now, and write any error to `response.error`.
bool orders_receive(struct orders *orders, const struct orders_view *view, const char *sender,
                    const struct orders_message *message);

// Updates `bar`, which the caller must apply before it sends anything. Call after each other call
// and each change of the view.
void orders_review(struct orders *orders, const struct orders_view *view);

// Completes `message`, which is all zero or has an operation's inquiry and request. Returns whether
// to broadcast it.
bool orders_compose(struct orders *orders, const struct orders_view *view,
                    struct orders_message *message);

// Returns the time of the next review.
int64_t orders_next_ns(const struct orders *orders, const struct orders_view *view);

// Whether the mode keeps the service away from the node. Raft may elect it nevertheless.
bool orders_exclude(const struct orders *orders, const char *node);

// Whether the host's report is recent enough to describe the present.
static inline bool orders_is_fresh(const struct host_record *host, const struct orders_view *view)
{
    return host->heard_ns != 0 && view->now_ns - host->heard_ns < ROUND_TRIP_GAPS * view->gap_ns;
}

// Returns a serving host that is not known to have stored the mode, or NULL.
const struct host_record *orders_find_unconfirmed(const struct orders *orders);

#endif
