// SPDX-License-Identifier: MIT
// Renders a simulation run as a self-contained HTML page with a timeline, the nodes' events, and
// the protocol decisions that caused each event.
#ifndef SIM_OBSERVE_HTML_H
#define SIM_OBSERVE_HTML_H

#include "sim/world/world.h"

#include <stdio.h>

enum { HTML_EVENTS_MAX = 20000 }; // a longer run keeps only its last events

struct html;

struct html *html_new(void);
void html_free(struct html *html);
void html_begin(struct html *html, const struct world *world); // discards the previous run
void html_observe(struct html *html, const struct world_event *world_event);

// Metadata of the run, shown on the page.
struct html_head {
    const char *title;
    uint64_t seed;
    int nodes;
    struct params params;
};
void html_write(const struct html *html, const struct html_head *head, FILE *out);

#endif
