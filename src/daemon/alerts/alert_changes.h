// SPDX-License-Identifier: MIT
// Writes one sentence of an alert about names that have changed, such as "Back: all 25 with
// site=south after 16 min (rebooted), pump7 after 90 s."
#ifndef DAEMON_ALERTS_ALERT_CHANGES_H
#define DAEMON_ALERTS_ALERT_CHANGES_H

#include "alert_body.h"
#include "daemon/base/shared_traits.h"

enum { RANKED_MAX = 100, SHARED_SHOWN = 10 };

// Further items, beside those of enum alert_item.
enum {
    ALERT_ITEMS_UNSTABLE = ALERT_ITEM_KEEPS_LEAVING | ALERT_ITEM_STAYS_AWAY,
    ALERT_ITEM_STILL = 1 << 15, // missing, and no other item says so
};

// The RANKED_MAX names with the highest scores, the highest first. Zero-initialize.
struct ranking {
    uint32_t count; // of all that were added
    struct ranked {
        const char *name;
        int64_t score;
    } items[RANKED_MAX + 1];
};

void ranking_add(struct ranking *ranking, const char *name, int64_t score);
uint32_t ranking_size(const struct ranking *ranking);

// Writes the names alone.
void alert_write_names(struct alert_list list, const struct ranking *names);

// Returns the name's items in this message.
unsigned alert_items_of(const struct alert_request *request, const struct name_view *view);

// The sentences of one message. Set `request`, and write the one for ALERT_ITEM_STILL last.
struct alert_changes {
    const struct alert_request *request;
    uint32_t given_count;
    char given[SHARED_SHOWN][TRAIT_BYTES]; // traits that stand for all their missing names
};

// Writes the `count` names that have one of `items`, and what they share.
void alert_write_changes(struct alert_list list, struct alert_changes *changes, unsigned items,
                         uint32_t count);

#endif
