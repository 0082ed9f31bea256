// SPDX-License-Identifier: MIT
// Error messages for failed requests to a strict (Raft-replicated) group.
#ifndef CTL_CMD_RESULTS_H
#define CTL_CMD_RESULTS_H

#include <jansson.h>

// Prints the error message for a `response` whose result is not "done". `request` is the JSON body
// that was sent: an operation on an object, or an administrative action. Returns the exit status.
int results_print_refusal(const json_t *request, const json_t *response);

// Prints the warning in the response to a request that was carried out, if it has one. Returns the
// exit status, which is a failure for a backup from a node that lacks the cluster's data.
int results_print_warning(const json_t *response);

#endif
