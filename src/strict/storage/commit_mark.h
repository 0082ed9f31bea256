// SPDX-License-Identifier: MIT
// The commit mark: a small file beside the store that names the store's last transaction.
//
// SQLite takes a damaged frame for the end of its write-ahead log, and a missing log for an empty
// one. The store then opens without its last transactions, and only a record outside the log can
// reveal that (rule Q23). The mark is written after a transaction is durable, so a crash
// can leave the mark behind the store, but never ahead of it. Every call blocks.
#ifndef STRICT_STORAGE_COMMIT_MARK_H
#define STRICT_STORAGE_COMMIT_MARK_H

#include <stdbool.h>
#include <stdint.h>

// A point in the history of one member's store. Appending log entries raises `index`, and every
// other change raises `generation`, so that an append needs no additional row.
struct commit_mark {
    uint64_t id; // the member id; 0: no mark
    uint64_t generation, index;
};

// Opens or creates the mark of the existing store `file`, and reads it. An empty or damaged mark
// reads as zero. Returns a descriptor that the caller closes, or -1 and sets errno.
int commit_mark_open(const char *file, struct commit_mark *mark);
// Writes the mark without flushing it. Returns false and sets errno on failure.
bool commit_mark_write(int fd, const struct commit_mark *mark);
// Returns whether `a` is an earlier point than `b` in the same member's history.
bool commit_mark_is_before(const struct commit_mark *a, const struct commit_mark *b);

#endif
