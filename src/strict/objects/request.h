// SPDX-License-Identifier: MIT
// A request: an object name, and a CBOR array of the operation name and its arguments.
#ifndef OBJECTS_REQUEST_H
#define OBJECTS_REQUEST_H

#include "strict/objects/base/objects_state.h"

struct request {
    struct span object;
    struct span command; // a CBOR array of the operation name and its arguments
};

// Encodes a request at `to`. Returns the end of the encoding, or NULL if the buffer is too small or
// the request is invalid.
uint8_t *request_write(uint8_t *to, const uint8_t *end, const char *object, const char *operation,
                       struct span arguments);
bool request_read(struct span bytes, struct request *request);

// Executes a request, which is call `number` of `session`. Without a session, only reads are
// allowed. Returns a result code and leaves the response value in objects->reply. Sets *reads to
// whether the operation was read-only, and thus safe to repeat.
int request_run(struct objects *objects, struct session *session, uint64_t number,
                const struct request *request, bool *reads);

#endif
