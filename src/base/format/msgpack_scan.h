// SPDX-License-Identifier: MIT
// Validates MessagePack before unpacking: finds the end of an item and checks that the input can
// hold all declared elements. An unpacking library trusts the count in a header, so five bytes of
// input could make the library allocate gigabytes.
#ifndef BASE_FORMAT_MSGPACK_SCAN_H
#define BASE_FORMAT_MSGPACK_SCAN_H

#include <stddef.h>
#include <stdint.h>

enum { MSGPACK_DEPTH_MAX = 32 };

enum msgpack_scan_result {
    MSGPACK_COMPLETE,   // a complete item of `size` bytes
    MSGPACK_INCOMPLETE, // an incomplete item that needs at least `size` bytes in total
    MSGPACK_INVALID,    // invalid MessagePack, or nested too deeply
};

// Scans the first item in `bytes`. `depth_max` limits nesting: 0 allows scalars and empty
// containers, 1 allows containers of those, and so on. The scan is stateless, allocates nothing,
// makes a single pass and skips string contents.
enum msgpack_scan_result msgpack_scan(const uint8_t *bytes, size_t len, unsigned depth_max,
                                      size_t *size);

#endif
