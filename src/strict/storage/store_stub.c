// SPDX-License-Identifier: MIT
// The store stub for builds without SQLite. Opening always fails, so the other functions are never
// called.
#include "store.h"

#include <stdio.h>
#include <stdlib.h>

int store_open(struct store **store, uv_loop_t *loop, const char *file, struct store_metadata *me,
               struct store_snapshot *snapshot, char *errmsg, size_t errmsg_size)
{
    (void)store;
    (void)loop;
    (void)file;
    (void)me;
    (void)snapshot;
    snprintf(errmsg, errmsg_size,
             "this build has no SQLite and cannot use a store file; use the store 'none'");
    return -1;
}

int store_read_values(struct store *store,
                      void (*on_value)(void *context, const struct store_value *value),
                      void *context)
{
    (void)store;
    (void)on_value;
    (void)context;
    abort();
}

int store_read_log(struct store *store,
                   void (*on_entry)(void *context, const struct store_entry *entry), void *context)
{
    (void)store;
    (void)on_entry;
    (void)context;
    abort();
}

int store_read_snapshot(struct store *store,
                        void (*on_part)(void *context, const uint8_t *bytes, size_t len),
                        void *context)
{
    (void)store;
    (void)on_part;
    (void)context;
    abort();
}

bool store_is_damaged(const struct store *store)
{
    (void)store;
    abort();
}

bool store_is_behind(const struct store *store)
{
    (void)store;
    abort();
}

bool store_flush_mark(struct store *store)
{
    (void)store;
    abort();
}

int store_salvage(struct store *store, const char *file, const struct store_batch *batch)
{
    (void)store;
    (void)file;
    (void)batch;
    abort();
}

void store_write(struct store *store, const struct store_batch *batch, store_stored_fn *on_stored,
                 void *context)
{
    (void)store;
    (void)batch;
    (void)on_stored;
    (void)context;
    abort();
}

bool store_is_busy(const struct store *store)
{
    (void)store;
    abort();
}

void store_prepare_snapshot(struct store *store, const uint8_t *bytes, size_t len,
                            store_stored_fn *on_prepared, void *context)
{
    (void)store;
    (void)bytes;
    (void)len;
    (void)on_prepared;
    (void)context;
    abort();
}

void store_tidy(struct store *store, uint64_t needed_bytes)
{
    (void)store;
    (void)needed_bytes;
    abort();
}

void store_backup(struct store *store, const char *file, store_stored_fn *on_complete,
                  void *context)
{
    (void)store;
    (void)file;
    (void)on_complete;
    (void)context;
    abort();
}

const char *store_error(const struct store *store)
{
    (void)store;
    abort();
}

void store_write_at_close(struct store *store, const struct store_value *value)
{
    (void)store;
    (void)value;
    abort();
}

void store_close(struct store *store, void (*on_closed)(void *context), void *context)
{
    (void)store;
    (void)on_closed;
    (void)context;
    abort();
}

void store_close_now(struct store *store)
{
    (void)store;
    abort();
}

bool store_restore(const char *file, const char *backup, const struct store_verifier *verifier,
                   char *errmsg, size_t errmsg_size)
{
    (void)backup;
    (void)verifier;
    return store_check(file, errmsg, errmsg_size);
}

bool store_delete(const char *file)
{
    (void)file;
    return true; // succeed here; store_open() then reports that this build has no SQLite
}

bool store_check(const char *file, char *errmsg, size_t errmsg_size)
{
    return store_open(NULL, NULL, file, NULL, NULL, errmsg, errmsg_size) == 0;
}

// NOLINTNEXTLINE(readability-non-const-parameter): the real function writes `name`
bool store_peek_owner(const char *file, char *name, size_t name_size)
{
    (void)file;
    (void)name;
    (void)name_size;
    return false;
}
