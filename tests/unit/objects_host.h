// SPDX-License-Identifier: MIT
// The fixture for tests of a strict group's shared objects, such as counters, queues and locks. A
// host is one member without Raft: it appends each command to its own log and applies it at once.
// Arguments and responses are written in JSON.
//
// host_end() checks after each test that all memory is freed, and that two other members reach the
// same state, byte for byte. One applies the whole log. The other loads a snapshot from the middle
// of the log, and applies the rest. A host with a custom object skips that comparison.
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
    unsigned blocks, allocations; // live memory blocks; calls that allocated or resized one
    struct host_entry *log;       // log[i] is the entry with index i + 1
    uint64_t entries;
    uint64_t session;                   // the session that host_call() uses
    uint64_t numbers[HOST_ENTRIES_MAX]; // the last call number, by session id
    // The acknowledgements in the next call; see struct objects_call. If `confirmed` is 0, the call
    // acknowledges all earlier responses.
    uint64_t confirmed, late_ack;
    char answer[70000];                   // the response to the latest call
    char told[HOST_TOLD_MAX];             // other responses and changes; see host_told()
    const struct objects_custom_ops *ops; // of a custom object named "own"; NULL: none
    void *own;
};

void host_begin(struct host *host);
void host_end(struct host *host);

// Opens a session, which host_call() uses from now on. Returns its id, which is its log index.
uint64_t host_open(struct host *host, const char *node);
void host_apply(struct host *host, const uint8_t *bytes, size_t len);

// Applies a call, and returns its result and value, such as "done 3" or "none". Returns "refused"
// if the call cannot be encoded. `arguments` is a JSON array.
const char *host_call(struct host *host, const char *object, const char *operation,
                      const char *arguments);
// Encodes a call with the given number without applying it. Returns its length.
size_t host_command(const struct host *host, uint8_t *bytes, uint64_t number, const char *object,
                    const char *operation, const char *arguments);
// Runs a read-only operation without a log entry, and returns its result as host_call() does.
const char *host_peek(struct host *host, const char *object, const char *operation,
                      const char *arguments);
// Returns and clears the record of changes, and of responses that host_call() has not returned. In
// "2#1 done 5; list/a; ", call 1 of session 2 got the response "done 5", and then list/a changed.
// Call number 0 stands for the session itself.
const char *host_told(struct host *host);

// Writes the snapshot that objects_save_begin() has begun, in pieces of `piece` bytes. The caller
// frees the result.
uint8_t *host_save(struct objects *objects, size_t piece, size_t *len);
bool host_load(struct objects *objects, const uint8_t *bytes, size_t len, size_t piece);
// Creates the empty objects of another member, without callbacks. Their memory counts as the
// host's.
struct objects *host_another(struct host *host);

// These convert JSON to CBOR, as a user's encoder might write it, and back.
size_t host_cbor(const char *json, uint8_t *bytes, size_t size);
void host_json(const uint8_t *bytes, size_t len, char *text, size_t size);

// A call and its expected response. host_run() makes the calls in order, up to a step whose
// `object` is NULL.
struct host_step {
    const char *object, *operation, *arguments, *expected;
};
void host_run(struct host *host, const struct host_step *steps);

#endif
