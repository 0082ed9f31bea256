// SPDX-License-Identifier: MIT
// Node names: validation, ordering and hashing.
#ifndef CORE_BASE_NAME_H
#define CORE_BASE_NAME_H

#include "limits.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

// A node's name is 1 to 64 bytes of UTF-8 (see "Terms" in doc/protocol).
enum { NAME_MAX_BYTES = CORE_NAME_MAX };

// A borrowed name, not necessarily NUL-terminated. Length 0 means "no node".
struct name {
    const char *text;
    size_t len;
};

#define NAME_NONE ((struct name){NULL, 0})

struct name name_of(const char *text); // borrows a NUL-terminated string

// Whether the name is 1 to 64 bytes of UTF-8, without control characters, '/', '+' or '#'.
bool name_is_valid(struct name name);
int name_compare(struct name a, struct name b); // bytewise: <0, 0, >0

inline bool name_is_none(struct name name)
{
    return name.len == 0;
}

// Compares the last byte first, as a fast path: host names often differ only in a trailing digit.
inline bool name_equal(struct name a, struct name b)
{
    return a.len == b.len && (a.len == 0 || (a.text[a.len - 1] == b.text[a.len - 1] &&
                                             memcmp(a.text, b.text, a.len) == 0));
}

// Hashes a name with 64-bit FNV-1a, then the MurmurHash3 finalizer, so that names that differ only
// in their last digit are also well distributed (rule E1).
uint64_t name_hash(struct name name);
uint64_t hash_mix(uint64_t bits);

bool utf8_is_valid(const char *text, size_t len);
bool text_is_plain(const char *text, size_t len); // UTF-8 without control characters

#endif
