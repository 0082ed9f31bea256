// SPDX-License-Identifier: MIT
// Computes what fits into the tags of a Serf agent. The limit cannot be found by trying: an agent
// stores its tags in `tags_file` before it checks them, and does not start with a file that is too
// large.
#ifndef TRANSPORTS_SERF_TAG_ROOM_H
#define TRANSPORTS_SERF_TAG_ROOM_H

#include <stdbool.h>
#include <stddef.h>

// The agent's other tags. Zero-initialize for each member list.
struct tag_room {
    size_t count;
    size_t bytes; // as Serf encodes them
};

void tag_room_add(struct tag_room *room, size_t key_len, size_t text_len);

bool tag_room_fits(const struct tag_room *room, const char *key, const char *text);

enum tag_cut { TAG_CUT_NOTHING, TAG_CUT_PAIR, TAG_CUT_LABEL };

// Shortens an announcement, a valid and compact JSON object, by its last key-value pair. If that
// pair has the labels, removes only the last label. The first pair always stays.
enum tag_cut tag_room_cut(char *object);

#endif
