// SPDX-License-Identifier: MIT
// A resource is one part of a service, such as a unit or a set of addresses. Each kind of resource
// has one file and one struct resource_kind.
#ifndef SERVICE_HOST_RESOURCE_RESOURCE_H
#define SERVICE_HOST_RESOURCE_RESOURCE_H

#include "ctl/run/supervisor.h"
#include "service/host/unit/unit_set.h"
#include "service/host/vip/address_set.h"
#include "service/rules/sequence.h"

#include <jansson.h>

enum { RESOURCE_NAME_BYTES = 256, RESOURCE_CAUSE_BYTES = 400, RESOURCE_WORDS_MAX = 64 };

struct container {
    char engine[1024];
    char id[65];
    char cgroup[128];    // the part of its cgroup's path that ends in `id`; empty: never seen
    _Atomic pid_t pid;   // of its first process; 0: unknown
    pid_t conmon;        // Podman's monitor of that process; 0: none
    char exit_file[512]; // to which that monitor writes the exit status; empty: unknown
    int skipped;         // monitors since the engine was last queried
    bool is_replaced;    // it was removed, and its replacement has not run yet
    bool has_policy;     // its engine restarts it
};

// Lies in shared memory, because actions run in child processes, and because the runner and the
// supervisor kill what the service has left.
struct resource {
    const struct resource_kind *kind;
    char name[RESOURCE_NAME_BYTES];
    json_t *definition; // from `actord --print-services`; invalid in halt() and fence()
    const struct role_view *view;
    atomic_bool may_run;              // it was started, and has been neither stopped nor fenced
    bool is_hung;                     // a check has failed, and the service sets no `grace`
    bool is_unanswered;               // the last probe has not reached its manager
    bool is_unfinished;               // an OCF start or stop has not returned
    bool has_run;                     // a start has succeeded
    bool has_external_fault;          // see struct task_failure
    int restarts;                     // its manager's count of automatic restarts
    int64_t interval_ns;              // time until the next monitor on the leader
    int64_t timeout_ns;               // for each start, monitor and stop; 0: none
    char cause[RESOURCE_CAUSE_BYTES]; // explains the result of the last action, or is empty
    _Atomic(const char *) state;      // a static word for the agent (doc/api.md); NULL: unused
    int rank;                         // position in the order of starting
    _Atomic pid_t guardian;           // see service/host/serve/guardian.h; 0: none
    union {
        struct address_set addresses;
        struct container container;
        struct unit_set units;
        struct supervisor supervisor;
    };
};

typedef enum resource_status resource_action_fn(struct resource *resource);

// A start or stop may return RESOURCE_CHANGING instead of waiting. Only `name`, `type`, `init` and
// `monitor` are required.
struct resource_kind {
    const char *name;
    enum item_type type;
    bool is_instant; // its actions never block, so they need no child process
    // Reads the definition, and sets `interval_ns` and `timeout_ns`.
    void (*init)(struct resource *resource);
    // Applies a changed definition without a stop. Returns false if that is impossible.
    bool (*update)(struct resource *resource);
    resource_action_fn *start, *monitor, *stop, *kill;
    resource_action_fn *probe; // the monitor on a standby
    resource_action_fn *test;  // on a standby: RESOURCE_FAILED or worse if a start would fail
    // When the lease is about to end, halt() is called for all resources, and then fence(). Only
    // fence() may block; it returns false to be called again.
    void (*halt)(struct resource *resource);
    bool (*fence)(struct resource *resource);
    // Called on a standby when the resource is no longer managed.
    void (*release)(struct resource *resource);
};

extern const struct resource_kind vip_kind, ocf_kind, container_kind, unit_kind, exec_kind,
    check_kind;

// Returns the text of a key of the definition, or NULL.
static inline const char *resource_text(const struct resource *resource, const char *key)
{
    return json_string_value(json_object_get(resource->definition, key));
}

static inline int64_t resource_time_ns(const struct resource *resource, const char *key)
{
    return (int64_t)(json_number_value(json_object_get(resource->definition, key)) * 1e9);
}

// Returns `timeout_ns`, or the longer time that an OCF agent advertises for the action.
int64_t resource_timeout_ns(const struct resource *resource, const char *action);

// Changes to the user of a command or check, if it has one. On failure, sets `cause`.
bool resource_assume_user(struct resource *resource);

// Records the cause, and returns `status`.
__attribute__((format(printf, 3, 4))) enum resource_status
resource_explain(struct resource *resource, enum resource_status status, const char *format, ...);

// The `run` of a task whose context is an `exec` resource: executes the command as its user.
int resource_run_command(const void *context);

#endif
