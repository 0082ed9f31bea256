// SPDX-License-Identifier: MIT
// A member's objects for tests: calls and answers as JSON. At its end each host shows what is to
// hold after any test: another member that applies the same log, and one that loads a snapshot of
// its middle and applies the rest, have the same state to the byte; and all memory was given back.
#ifndef TESTS_OBJECTS_HOST_H
#define TESTS_OBJECTS_HOST_H

#include "strict/objects/objects.h"

enum { HOST_ENTRIES_MAX = 40000, HOST_TOLD_MAX = 4000 };

struct host_entry {
    uint8_t *bytes;
    size_t len;
};

struct host {
    struct objects *objects;
    size_t bytes_max;
    unsigned blocks, allocations; // blocks there are; calls for more memory
    struct host_entry *log;       // the entry at index i + 1
    uint64_t entries;
    uint64_t session;                     // whose calls host_call() makes
    uint64_t numbers[HOST_ENTRIES_MAX];   // the last number of the session with this id
    uint64_t confirmed, late_ack;         // of the next call; 0: all answers before it
    char answer[70000];                   // the last one of the present call
    char told[HOST_TOLD_MAX];             // other answers, and changes
    const struct objects_custom_ops *ops; // of an object "own"
    void *own;
};

void host_begin(struct host *host);
void host_end(struct host *host);

// Opens a session, whose calls host_call() makes from now on.
uint64_t host_open(struct host *host, const char *node);
void host_apply(struct host *host, const uint8_t *bytes, size_t len);

// Returns what the call has come to: "done 3", "none". `arguments`: an array in JSON.
const char *host_call(struct host *host, const char *object, const char *operation,
                      const char *arguments);
// The bytes of such a call; returns their length.
size_t host_command(const struct host *host, uint8_t *bytes, uint64_t number, const char *object,
                    const char *operation, const char *arguments);
// The same without an entry.
const char *host_peek(struct host *host, const char *object, const char *operation,
                      const char *arguments);
// What was told since this was last asked for, but for answers to host_call(): "2#1 done 5; list/a;
// ".
const char *host_told(struct host *host);

// A snapshot, written in pieces of this size; the caller frees it.
uint8_t *host_save(struct objects *objects, size_t piece, size_t *len);
bool host_load(struct objects *objects, const uint8_t *bytes, size_t len, size_t piece);
// Objects that know nobody; their memory counts for the host.
struct objects *host_another(struct host *host);

// JSON as CBOR, as a user's encoder might write it; and back.
size_t host_cbor(const char *json, uint8_t *bytes, size_t size);
void host_json(const uint8_t *bytes, size_t len, char *text, size_t size);

// A call after another, and what it comes to. The last one has no object.
struct host_step {
    const char *object, *operation, *arguments, *expected;
};
void host_run(struct host *host, const struct host_step *steps);

#endif
