// SPDX-License-Identifier: MIT
// One transport of a link: opens the transport from its settings, and records its state.
#ifndef LIB_BOND_TRANSPORT_SLOT_H
#define LIB_BOND_TRANSPORT_SLOT_H

#include "lib/config/link_config.h"

#include <sys/queue.h>

struct transport_slot {
    const struct transport_settings *settings;
    const struct actor_transport_ops *ops;
    const struct actor_transport_info *info; // NULL: a program's own transport
    struct actor_transport *transport;
    LIST_ENTRY(transport_slot) entry; // in the link's `clients`, if this is a client's connection
    struct actor_transport_option options[URL_OPTIONS_MAX + 2]; // from the URL, and `hold`
    bool holds;                                                 // the link has that setting
    bool is_up;
    bool has_reported;              // the transport has reported its state at least once
    char reason[ERROR_MESSAGE_MAX]; // why the transport is down
    uint64_t received, outages;
    int64_t received_ns;
    uint64_t collected_sent, collected_received; // the bytes that traffic_collect() has taken
};

// Initializes `slot` for transport number `index` of the link's `config`, which must outlive
// `slot`.
void transport_slot_init(struct transport_slot *slot, const struct actor_link_config *config,
                         unsigned index);

// Opens the transport. `common` supplies the settings that all transports of the link share, the
// callbacks, and the default client identifier. Returns ACTOR_OK, or an error with a message in
// `error_text`.
int transport_slot_open(struct transport_slot *slot, const struct actor_transport_config *common,
                        char *error_text, size_t error_size);

// Call the functions of actor_transport_info with these names, if the transport is open and has
// them.
void transport_slot_retry(const struct transport_slot *slot, bool has_changed);
void transport_slot_set_pace(const struct transport_slot *slot,
                             const struct actor_link_config *config, bool is_urgent);

// Records that the transport is up if `reason` is NULL, and otherwise that it is down for `reason`.
void transport_slot_set_state(struct transport_slot *slot, const char *reason);
void transport_slot_count_packet(struct transport_slot *slot);

// Converts the result of a transport's open(), 0 or a negative errno, to an enum actor_error.
int transport_open_error(int opened);

#endif
