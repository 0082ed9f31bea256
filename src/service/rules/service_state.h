// SPDX-License-Identifier: MIT
// What this host knows about its own service beyond the placer's needs: which runners are missing,
// and what `actorctl serve` reports. Reads no clock.
#ifndef SERVICE_RULES_SERVICE_STATE_H
#define SERVICE_RULES_SERVICE_STATE_H

#include "phase.h"
#include "placer.h"
#include "probes.h"
#include "succession.h"

#include <jansson.h>

// Zero-initialize before use.
struct service_state {
    bool had_runner;     // and its command has not finished
    int failed;          // runners that have failed, and have not been replaced
    int64_t failed_ns;   // when the last one failed; 0: never, or the service has run since
    bool is_active;      // `actorctl serve` has begun a start, and has not confirmed the stop
    int64_t unsteady_ns; // when this node last lost the role; set by the caller
    struct succession succession;
    int watchdog_s; // the timeout of this host's watchdog; 0: none
    // From the last report:
    json_t *resources, *digests; // NULL: none
    int64_t expires_ns;
    int64_t generation;   // changes when `actorctl serve` restarts or reloads
    bool can_probe;       // the report has `probed`
    int64_t probed;       // as in struct probe_facts
    bool is_up;           // all resources run
    bool is_inconclusive; // those that have not stopped were never seen to run
    bool is_down;         // all have stopped
    bool is_paused;       // `actorctl serve` leaves them alone
    bool may_outlive;     // a resource would stay active although all processes of `serve` froze
    struct condition reported;
};

void service_state_free(struct service_state *state);

void service_state_add_runner(struct service_state *state);
void service_state_end_runner(struct service_state *state, bool has_failed, int64_t now_ns);

// Stops expecting the runners that are gone.
void service_state_forget(struct service_state *state);

// Stores a report (doc/protocol/failover.md, "The runner interface"). Returns false if it is
// invalid. Without `has_key`, ignores digests that would allow guessing a secret.
bool service_state_report(struct service_state *state, const json_t *report, bool has_key,
                          int64_t now_ns);

// Whether there is a report that `actorctl serve` has repeated in time.
bool service_state_is_reported(const struct service_state *state, int64_t now_ns);

// Whether the lease must be retained for a resource that can outlive `actorctl serve`. An agent
// that is exiting waits only while `serve` reports, because nothing may be left to restart that.
bool service_state_holds_role(const struct service_state *state, bool is_exiting, int64_t now_ns);

// Returns the name of the resource or file that has the condition's digest of this index.
const char *service_state_digest_name(const struct service_state *state, int index);

// What the agent knows about this host.
struct service_context {
    int64_t now_ns;
    const struct placement *placement;
    struct runner_summary runners;
    const char *obstacle; // as reported by a runner; "": none
    int check;            // as in struct condition
    int latent;           // the same, as far as the agent finds them
    bool is_declared;     // the configuration has a `service` section
    bool never_leads, is_disabled, is_unhealthy;
    bool is_enabled; // it is neither disabled, unhealthy nor departing
    bool is_leader;
    bool is_stopping;   // the lease is retained while the service stops
    bool retains_lease; // a runner or hook depends on the role
    bool holds_shards;
    bool is_stopped;  // by an order
    bool awaits_test; // of the successor of a planned move
};

struct condition service_state_condition(const struct service_state *state,
                                         const struct service_context *context);

// `self` is the result of placer_describe() for this host.
enum service_phase service_state_phase(const struct service_state *state,
                                       const struct service_context *context,
                                       const struct host_record *self);

// Returns the flags of this host's report (enum report_flag) that describe its service.
int64_t service_state_flags(const struct service_state *state,
                            const struct service_context *context, const struct host_record *self);

struct probe_facts service_state_probe_facts(const struct service_state *state,
                                             const struct service_context *context);

// --- Conditions in announcements ---

// Whether `text` is a string of 1 to `max_bytes` bytes without control characters.
bool condition_is_text(const json_t *text, size_t max_bytes);

// Adds the keys that apply to `object`.
void condition_write(const struct condition *condition, json_t *object);

// Ignores invalid keys.
struct condition condition_read(const json_t *object);

// Omits the least important part of a written condition. Returns false if none is left.
bool condition_shorten(json_t *object);

// Returns 0 if there is nothing to announce.
uint64_t condition_hash(const struct condition *condition);

#endif
