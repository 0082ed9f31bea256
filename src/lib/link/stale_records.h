// SPDX-License-Identifier: MIT
// Deletes the presence records that dead nodes have left on a broker (rule H4). A deletion looks
// like a will, so it comes only after every group has had the time to expire the node.
#ifndef LIB_LINK_STALE_RECORDS_H
#define LIB_LINK_STALE_RECORDS_H

#include <stdbool.h>
#include <uv.h>

struct actor_link;

struct stale_records {
    uv_timer_t timer;
    struct json_t *suspects; // by name, when the broker last delivered a question for the node
    bool has_begun;          // later records are answers, even if the broker flags them as retained
};

void stale_records_open(struct actor_link *link);
void stale_records_close(struct actor_link *link);
void stale_records_link_up(struct actor_link *link);
void stale_records_link_down(struct actor_link *link);

// A retained record is a suspect until its node is reported again. `host` is the link.
void stale_records_add(void *host, const char *name);
void stale_records_remove(struct actor_link *link, const char *name);
void stale_records_asked(struct actor_link *link, const char *name);

#endif
