// SPDX-License-Identifier: MIT
// Finds out whether this host could take over a service: runs `ready` and OCF `validate-all`
// while the host stands by, and always looks at its user, its programs and the files of `compare`.
// Each round is a child of the standby process, because it may hang.
#ifndef SERVICE_HOST_SERVE_INSPECTION_H
#define SERVICE_HOST_SERVE_INSPECTION_H

#include "service.h"

// Zero-initialize before use.
struct inspection {
    json_t *definition;
    unsigned version;
    int64_t generation; // when the definition was read
    struct round {
        pid_t pid; // 0: none is in progress
        bool is_aborted;
        int64_t due_ns;
    } test, programs, comparison;
    unsigned requests;  // the agent's requests for a test that have been seen
    unsigned answering; // those that had been seen when the last test began
    unsigned results;   // grows whenever the results below may have changed
    int tests;          // 1 plus the requests that a test has answered; 0: no test is awaited
    bool is_tested;     // the first test has ended
    char unready[SERVICE_FINDING_BYTES]; // why the last test has failed; "": it has passed
    bool is_broken;                      // a program could not be started now
    json_t *digests;                     // of the last comparison, as the agent takes them
};

// Collects the rounds that have ended, and starts those that are due. Call several times a second.
// `is_up` means that all resources run on this host.
void inspection_update(struct inspection *inspection, struct service *service, bool is_up);

void inspection_close(struct inspection *inspection);

#endif
