// SPDX-License-Identifier: MIT
// Encoding and decoding of log commands. objects.h declares the public encoders.
#ifndef OBJECTS_COMMAND_H
#define OBJECTS_COMMAND_H

#include "request.h"

enum command_type {
    COMMAND_NONE = 0, // not a valid command
    COMMAND_CALL = 'c',
    COMMAND_OPEN = 'o',
    COMMAND_END = 'e',
    COMMAND_TTL_EXPIRED = 'l',
    COMMAND_WAITS_EXPIRED = 'w',
    COMMAND_VERSION = 'v',
    COMMAND_LIMIT = 'm',
};

struct command {
    enum command_type type;
    uint64_t session;                     // CALL, END, LINES_OVER, LEASE_OVER
    uint64_t number, confirmed, late_ack; // CALL; LINES_OVER: `number` is the last call to cancel
    struct span request;                  // CALL: input for request_read()
    uint64_t nonce;                       // OPEN
    struct span node;                     // OPEN
    uint64_t token; // LEASE_OVER: identifies the lease if `object` is not empty
    struct span object, key;
    uint64_t version; // VERSION
    uint64_t limit;   // LIMIT
};

// Decodes a command, setting only the fields of its type. Invalid input yields COMMAND_NONE.
void command_read(struct span bytes, struct command *command);

// Encodes the expiry of a lease: of a session if `object` is empty, otherwise of an object or key.
size_t command_write_ttl_expired(uint8_t *buffer, size_t size, uint64_t session, uint64_t token,
                                 struct span object, struct span key);
// Encodes the cancellation of a silent session's blocked calls, up to call `number`.
size_t command_write_waits_expired(uint8_t *buffer, size_t size, uint64_t session, uint64_t number);

#endif
