// SPDX-License-Identifier: MIT
// Presents a group's register to presence/alerts/alert_sites.h, and keeps the results in the
// records of alert_names.h.
#ifndef DAEMON_ALERTS_ALERT_NODES_H
#define DAEMON_ALERTS_ALERT_NODES_H

#include "alert_names.h"

// Call this just before alert_names_survey(), which reads the results. Returns the question to
// broadcast, whose count may be 0.
struct alert_question alert_nodes_survey(struct alert_names *names,
                                         const struct alert_survey *survey);

// Notes a question or response of the member `sender`.
void alert_nodes_receive(struct alert_names *names, const struct name_view *sender,
                         const struct alert_question *question, int64_t now_ns);

#endif
