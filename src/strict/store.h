// SPDX-License-Identifier: MIT
// What a member of a strict group keeps in a file of SQLite. Transactions run on the loop's thread
// pool, and are flushed to the disk before their callbacks. All calls are for the loop's thread;
// all callbacks come from the loop, never from within a call. A member without a file needs no
// store.
#ifndef STRICT_STORE_H
#define STRICT_STORE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <uv.h>

struct store;

enum { STORE_MEMBERS_MAX = 1024 }; // bytes that tell who was a member at a snapshot

// An entry of the log. `data` is borrowed.
struct store_entry {
    uint64_t index, term;
    uint8_t kind;
    const uint8_t *data;
    size_t len;
};

// What the file says of its member. `id` 0: the file is new.
struct store_me {
    uint64_t id, cluster; // random, of this member and of its cluster (0: none yet)
    uint64_t promise;     // the cluster that it has promised to found with others; 0: none
    uint64_t term, vote;
};

// What a snapshot stands for: all entries up to `index`. 0: there is no snapshot.
struct store_snapshot {
    uint64_t index, term; // of its last entry
    uint8_t members[STORE_MEMBERS_MAX];
    size_t members_len;
};

// One transaction: all of it is stored, or nothing. What is not set stays as it is.
struct store_batch {
    const struct store_me *me;
    uint64_t from; // entries from here on are replaced by `entries`; 0: none are
    const struct store_entry *entries;
    size_t count;
    // What the bytes of store_prepare() stand for. They replace the older snapshot, and the log's
    // entries up to `index`. With index 0 there is no snapshot any more.
    const struct store_snapshot *snapshot;
};

// `error`: 0, or -1, and store_why() says why. After an error of store_write() or store_prepare()
// nobody knows what the disk has: the file is not touched again, and each later call fails as well.
typedef void store_stored_fn(void *context, int error);

// Opens or makes the file, and flushes what a killed process has left in it. Blocks. On failure
// returns -1, and `why` says what is wrong: a directory, a file of another program or of a newer
// version, one that another process has open or that may not be written, a damaged one, a full
// disk.
int store_open(struct store **store, uv_loop_t *loop, const char *file, struct store_me *me,
               struct store_snapshot *snapshot, char *why, size_t why_size);

// Read the entries behind the snapshot in their order, and the snapshot's bytes. Both block, and
// are to be called before the first write. Return -1 when the file is damaged: store_why().
int store_read_log(struct store *store,
                   void (*on_entry)(void *context, const struct store_entry *entry), void *context);
int store_read_snapshot(struct store *store,
                        void (*on_part)(void *context, const uint8_t *bytes, size_t len),
                        void *context);

// Begins a transaction, for which all of `batch` is copied. Only one may be under way:
// store_is_busy().
void store_write(struct store *store, const struct store_batch *batch, store_stored_fn *on_stored,
                 void *context);
bool store_is_busy(const struct store *store);

// Writes the bytes of a snapshot, which the caller leaves as they are until `on_prepared`. They are
// written in pieces, between which transactions have their turn. They mean nothing until a batch
// with a `snapshot` is stored; without one they are forgotten when others are prepared. Only one
// snapshot may be under way, and meanwhile no batch may have a `snapshot`.
void store_prepare(struct store *store, const uint8_t *bytes, size_t len,
                   store_stored_fn *on_prepared, void *context);

// Copies everything to a new file while transactions go on; the file appears when it is whole. A
// failure leaves the store as it was. Only one copy may be under way.
void store_backup(struct store *store, const char *file, store_stored_fn *on_over, void *context);

// Returns why something has failed last, in a sentence, with SQLite's own words beside it.
const char *store_why(const struct store *store);

// Ends the store. A transaction that is on its way to the disk still gets there. No callback comes
// any more but `on_closed`; what was lent to the store is the caller's again then.
void store_close(struct store *store, void (*on_closed)(void *context), void *context);

// Whether the file is an SQLite database that can be written, or can be created. Takes no lock, so
// another process may have it open. False: `why` is the cause.
bool store_check(const char *file, char *why, size_t why_size);

#endif
