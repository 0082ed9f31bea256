// SPDX-License-Identifier: MIT
// A member's durable state in an SQLite file. Transactions run on the loop's thread pool and are
// flushed to disk before their callbacks run. Call all functions in the loop's thread. Callbacks
// run from the loop, never from within a call. A memory-only member has no store.
#ifndef STRICT_STORAGE_STORE_H
#define STRICT_STORAGE_STORE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <uv.h>

struct store;

enum { STORE_MEMBERS_MAX = 1024 }; // the maximum size of a snapshot's encoded member list

// A log entry. `data` is borrowed.
struct store_entry {
    uint64_t index, term;
    uint8_t type;
    const uint8_t *data;
    size_t len;
};

// The member's identity and Raft state. An `id` of 0 means that the file is new.
struct store_metadata {
    uint64_t id, cluster;    // the member id and the cluster id (0: no cluster yet)
    uint64_t bootstrap_vote; // the id of the cluster that this member voted to bootstrap; 0: none
    uint64_t term, vote;
};

// Metadata of a snapshot, which covers all entries up to `index`. Index 0: no snapshot.
struct store_snapshot {
    uint64_t index, term; // log index and term of the last entry that the snapshot covers
    uint8_t members[STORE_MEMBERS_MAX];
    size_t members_len;
};

enum { STORE_NAME_BYTES = 32 }; // maximum size of a named value's name, including the NUL

// Key of the stored log position (index, term and member list) up to which entries are known to be
// committed. Restoring a backup drops all metadata values except this one and STORE_MEMORY.
#define STORE_COMPACTED "compacted"
// Key of the stored default memory limit, which applies until a log entry sets another limit.
#define STORE_MEMORY "memory"
// Key of the name of the node to which the store belongs.
#define STORE_NODE "node"

// The store FILE has its commit mark (commit_mark.h) in FILE-commit.
#define STORE_MARK_SUFFIX "-commit"

// A named value: a small piece of the member's own metadata. `data` is borrowed.
struct store_value {
    char name[STORE_NAME_BYTES];
    const uint8_t *data; // the value's bytes; in a batch, NULL deletes the value
    size_t len;
};

// One atomic transaction. Fields that are NULL or 0 leave the stored data unchanged.
struct store_batch {
    const struct store_metadata *me;
    const struct store_value *values; // the named values to set or delete; all others are kept
    size_t value_count;
    uint64_t from; // `entries` replace the log from this index on; 0: nothing is replaced
    const struct store_entry *entries;
    size_t count;
    // Commits the data from store_prepare_snapshot() as this snapshot, which replaces the older
    // snapshot and the log entries up to its index. Index 0 deletes the snapshot.
    const struct store_snapshot *snapshot;
    // The batch has a new member list. Like a new member id or cluster id, the list is moved out of
    // the write-ahead log at once, so that a store that is behind still has it.
    bool changes_members;
};

// Completion callback of a store operation. `error` is 0, or -1 (see store_error()). After
// store_write() or store_prepare_snapshot() has failed, the state of the disk is unknown: the file
// is not touched again, and all later calls fail.
typedef void store_stored_fn(void *context, int error);

enum { STORE_DAMAGED = -2 };

// Opens, migrates or creates the file, and flushes any writes that a killed process left. Blocks.
// Returns 0, or a negative value with a message in `errmsg`: STORE_DAMAGED if the file is corrupt,
// and -1 if it is a directory, belongs to another program or a newer version, is open in another
// process or is read-only, or the disk is full.
int store_open(struct store **store, uv_loop_t *loop, const char *file, struct store_metadata *me,
               struct store_snapshot *snapshot, char *errmsg, size_t errmsg_size);

// These functions pass the stored data to a callback: the metadata values, the log entries after
// the snapshot (in order), and the snapshot data. They block and must be called before the first
// write. They return -1 if the file is corrupt (see store_error()), and never deliver data that
// fails its checksum.
int store_read_values(struct store *store,
                      void (*on_value)(void *context, const struct store_value *value),
                      void *context);
int store_read_log(struct store *store,
                   void (*on_entry)(void *context, const struct store_entry *entry), void *context);
int store_read_snapshot(struct store *store,
                        void (*on_part)(void *context, const uint8_t *bytes, size_t len),
                        void *context);

// Returns whether a store_read_*() function has failed because the file is damaged.
bool store_is_damaged(const struct store *store);
// Returns whether the store lacks transactions that it has reported as stored, because its
// write-ahead log is damaged or missing. The next store_write() erases the evidence.
bool store_is_behind(const struct store *store);
// Renames a damaged store to FILE.damaged, and continues with a new file that holds only `batch`.
// Blocks, and must be called before the first write. Returns 0, or -1 (see store_error()).
int store_salvage(struct store *store, const char *file, const struct store_batch *batch);

// Copies `batch` and starts a transaction. Only one may be in progress; see store_is_busy().
void store_write(struct store *store, const struct store_batch *batch, store_stored_fn *on_stored,
                 void *context);
bool store_is_busy(const struct store *store);

// Starts flushing the commit mark, without delaying transactions. After a power failure,
// store_is_behind() is sure to notice only the loss of transactions that ended before this call.
// Returns false if the previous flush is still running.
bool store_flush_mark(struct store *store);

// Writes a snapshot's data to disk in chunks, between other transactions, and then calls
// `on_prepared`. Until then, `bytes` must stay unchanged, and the caller may neither call this
// again nor write a batch with a `snapshot`.
//
// The data becomes the current snapshot only when such a batch is written afterwards. Calling this
// function again before that discards the data.
void store_prepare_snapshot(struct store *store, const uint8_t *bytes, size_t len,
                            store_stored_fn *on_prepared, void *context);

// Cleans up in the background: deletes obsolete rows between other transactions, then shrinks the
// file if it is mostly empty. The file is not shrunk if `needed_bytes`, its expected future size,
// is close to its present size. An error is reported by the next write.
void store_tidy(struct store *store, uint64_t needed_bytes);

// Copies the store to a new file while transactions continue. The file appears only when complete,
// and a failure does not affect the store. Only one backup may be in progress.
void store_backup(struct store *store, const char *file, store_stored_fn *on_complete,
                  void *context);

// Returns the last error message, which includes SQLite's own text.
const char *store_error(const struct store *store);

// Sets one named value that store_close() writes after all other transactions. `value->data` must
// stay valid until the store is closed. A failure of that write is not reported.
void store_write_at_close(struct store *store, const struct store_value *value);

// Closes the store. A running transaction still completes. The only later callback is `on_closed`,
// after which the store no longer uses the caller's buffers.
void store_close(struct store *store, void (*on_closed)(void *context), void *context);

// Closes a store that has never been written to since it was opened. Blocks, and leaves no pending
// work in the event loop.
void store_close_now(struct store *store);

// Callbacks that check a backup before a restore: they receive its snapshot data, and then tell
// whether the data can be used.
struct store_verifier {
    void (*on_part)(void *context, const uint8_t *bytes, size_t len);
    bool (*is_valid)(void *context);
    void *context;
};

// Replaces the closed store `file` with a copy of `backup`. The copy gets the member id 0, and
// loses all metadata values except STORE_COMPACTED and STORE_MEMORY. Blocks. If the backup is
// unusable, returns false with the cause in `errmsg`, and leaves the store unchanged.
bool store_restore(const char *file, const char *backup, const struct store_verifier *verifier,
                   char *errmsg, size_t errmsg_size);
// Deletes a closed store, if it exists. Returns false and sets errno on failure.
bool store_delete(const char *file);

// Returns whether the file is a writable SQLite database or can be created; if not, `errmsg` has
// the cause. Takes no lock, so another process may have the file open.
bool store_check(const char *file, char *errmsg, size_t errmsg_size);

// Copies the value STORE_NODE into `name`. Returns false if there is none, or it cannot be read.
// Takes no lock and writes nothing, so another process may have the file open.
bool store_peek_owner(const char *file, char *name, size_t name_size);

#endif
