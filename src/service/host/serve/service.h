// SPDX-License-Identifier: MIT
// The state that the processes of one service share:
//
//   standby process   stops resources that run while this node does not lead (standby_watch.h)
//     inspection      tests this host, and reads the compared files (inspection.h)
//     feeder          feeds the watchdog for all services of the host
//     (service/host/watchdog/feeder.h)
//   runner            follows the role (ctl/run/runner.h)
//     supervisor      enforces the lease
//       keeper        starts, watches and stops the resources while this node leads (keeper.h)
//       guardians     one for each started OCF resource, above its daemons (guardian.h)
#ifndef SERVICE_HOST_SERVE_SERVICE_H
#define SERVICE_HOST_SERVE_SERVICE_H

#include "service/host/resource/resource.h"

enum { SERVICE_DEFINITION_BYTES = 1 << 18, SERVICE_FINDING_BYTES = 201, SERVICE_FILES_MAX = 16 };

// Lies in shared memory, of which only the used pages take space.
struct service {
    char label[80]; // begins each log line: "group NAME: ", or ""
    char name[96];  // of its lock file, which is unique on this host; "": `actorctl unit`
    int lock_fd;
    pid_t standby_pid;
    const struct agent *agent;  // valid in the standby process and below; NULL: `actorctl unit`
    atomic_bool is_stopped;     // no resource is active; written under LOCK_RESOURCES
    atomic_bool is_admitted;    // the latest keeper has been allowed to start the resources
    _Atomic pid_t action_group; // with a watchdog: of the OCF start or stop that has not returned
    struct role_view view;
    atomic_bool is_paused;  // the process that has the resources leaves them alone
    bool is_inconclusive;   // resources count as active only because their actions fail
    int64_t probed;         // the last `view.probe` after which no resource was found active
    atomic_uint terms;      // the number of keepers so far
    atomic_uint unanswered; // repeated reports since the keeper last went through its loop
    struct {                // the results of an inspection's children (inspection.h)
        char unready[SERVICE_FINDING_BYTES], programs[SERVICE_FINDING_BYTES];
        struct file_digest {
            uint32_t digest;
            int error;
        } files[SERVICE_FILES_MAX];
    } draft;
    atomic_uint version; // of `definition`; odd while that is being written
    atomic_uint applied; // the version that lists all resources of the latest keeper
    char definition[SERVICE_DEFINITION_BYTES];
    struct resource leading[SEQUENCE_ITEMS_MAX], standing_by[SEQUENCE_ITEMS_MAX];
};

// Creates a service without resources, which owns `lock_fd`. `group` may be NULL. Returns NULL
// after logging the error.
struct service *service_new(const char *group, int lock_fd);
void service_free(struct service *service);

// Replaces the definition, an entry of `actord --print-services`. Returns false if it is too long.
// Only one process may call this.
bool service_define(struct service *service, const json_t *definition);

// Returns the definition, which the caller owns, if it is newer than `*version`; else NULL.
json_t *service_read(const struct service *service, unsigned *version);

// Locks on `lock_fd`. The kernel releases them when their process ends, however it ends.
enum service_lock {
    LOCK_INSTANCE, // one standby process for each service
    LOCK_KEEPER,   // a keeper exists
    LOCK_RESOURCES // the holder may act on the resources
};

bool service_lock(const struct service *service, enum service_lock lock);
void service_unlock(const struct service *service, enum service_lock lock);
bool service_is_locked_by_other(const struct service *service, enum service_lock lock);

// Whether a process of `action_group` exists. A killed `umount` can keep writing to a disk that no
// longer appears to be mounted.
bool service_has_unfinished_action(struct service *service);

// Returns a new string for the agent, with "?" for each byte that is not printable ASCII. Changes
// `text`.
json_t *service_plain_text(char *text);

// Writes one line to standard error.
__attribute__((format(printf, 2, 3))) void service_log(const struct service *service,
                                                       const char *format, ...);

#endif
