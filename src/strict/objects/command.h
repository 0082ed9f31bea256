// SPDX-License-Identifier: MIT
// Encoding and decoding of log commands. objects.h declares the public encoders.
#ifndef OBJECTS_COMMAND_H
#define OBJECTS_COMMAND_H

#include "request.h"

enum command_type {
    COMMAND_NONE = 0, // the bytes are not a valid command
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
    uint64_t session; // the session that a call, a session end or an expiry refers to
    // For a call: its sequence number and the client's two acknowledgements (see struct
    // objects_call). COMMAND_WAITS_EXPIRED uses only `number`: the last of the session's blocked
    // calls to cancel.
    uint64_t number, confirmed, late_ack;
    struct span request; // for a call: the encoded request, which request_read() decodes
    // For opening a session: the client's random tag, which identifies a resent command.
    uint64_t nonce;
    struct span node; // for opening a session: the name of the client's node
    // For COMMAND_TTL_EXPIRED: identifies the expired lease of `object` by the log index at which
    // the lease started.
    uint64_t token;
    struct span object, key;
    uint64_t version; // for COMMAND_VERSION: the new version of application-defined objects
    uint64_t limit;   // for a limit command: the new memory limit in bytes
};

// Decodes a command, setting only the fields of its type. Invalid input yields COMMAND_NONE.
void command_read(struct span bytes, struct command *command);

// Encodes the log command that says that a TTL has run out. `object` names what has expired: a
// lock, or the dict that holds the entry `key`. An empty `object` means the session itself.
size_t command_write_ttl_expired(uint8_t *buffer, size_t size, uint64_t session, uint64_t token,
                                 struct span object, struct span key);
// Encodes the command that cancels the blocked calls, up to call `number`, of a session that has
// stopped sending keepalives.
size_t command_write_waits_expired(uint8_t *buffer, size_t size, uint64_t session, uint64_t number);

#endif
