// SPDX-License-Identifier: MIT
// Error messages for the results of requests to a strict group.
#ifndef CTL_CMD_RESULTS_H
#define CTL_CMD_RESULTS_H

#include <jansson.h>

// Prints why the agent gave `response`, whose result is not "done", to `request`: the body of a
// call or of an administrative action. Returns the exit status.
int results_print_refusal(const json_t *request, const json_t *response);

#endif
