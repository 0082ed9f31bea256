// SPDX-License-Identifier: MIT
// The configuration of a strict member, as the actor_strict_config_*() functions set it.
#ifndef STRICT_STRICT_CONFIG_H
#define STRICT_STRICT_CONFIG_H

#include "asyncactor/strict.h"

enum { CUSTOM_OBJECTS_MAX = 16, STRICT_ERROR_MAX = 512, STRICT_PATH_MAX = 512 };

struct custom_object {
    char name[65];
    const struct actor_object_ops *ops;
    void *object;
};

struct actor_strict_config {
    char store[STRICT_PATH_MAX]; // path of the store file; "": none
    bool is_store_chosen;        // the program has chosen a file, or memory
    // If true, the next actor_strict_new() deletes the store, or replaces it with `backup` if that
    // is set. It also clears this flag, so the reset happens only once.
    bool is_reset;
    char backup[STRICT_PATH_MAX]; // path of the backup to restore; "": none
    // The endpoint to listen on, and the address to advertise; "": the default.
    char listen[128], address[80];
    char former_name[65]; // the node's name before a rename; "": none
    bool has_key, votes, changes;
    unsigned char key[32];
    int64_t election_ns, replace_ns;
    int voters, expect;
    size_t memory;
    struct custom_object custom[CUSTOM_OBJECTS_MAX];
    int custom_count;
    char errmsg[STRICT_ERROR_MAX];
};

#endif
