// SPDX-License-Identifier: MIT
// Turns a name's details into Prometheus labels. It reads their compact JSON in place, since
// parsing would take most of the time of a scrape.
#ifndef DAEMON_API_DETAIL_LABELS_H
#define DAEMON_API_DETAIL_LABELS_H

#include <stdio.h>

// Prints `,version="..."` and a `,tag_KEY="..."` for each tag, as far as the details have them.
void detail_labels_print(FILE *out, const char *details);

#endif
