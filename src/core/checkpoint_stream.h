// SPDX-License-Identifier: MIT
// Writes and reads the numbers and texts of a checkpoint. An error is sticky.
#ifndef CORE_CHECKPOINT_STREAM_H
#define CORE_CHECKPOINT_STREAM_H

#include <stdbool.h>
#include <stdint.h>
#include <string.h>

// Numbers are LEB128 varints: seven bits per byte, lowest first; the last byte is below 128.
struct out {
    uint8_t *at, *end;
    bool is_full;
};

static inline void put_number(struct out *out, uint64_t number)
{
    bool is_last = false;
    while (!is_last && out->at < out->end) {
        is_last = number < 128;
        *out->at++ = (uint8_t)(is_last ? number : (number & 127) | 128);
        number >>= 7;
    }
    out->is_full |= !is_last;
}

static inline void put_text(struct out *out, const char *text, size_t len)
{
    if (len > (size_t)(out->end - out->at)) {
        out->is_full = true;
    } else {
        memcpy(out->at, text, len);
        out->at += len;
    }
}

struct in {
    const uint8_t *at, *end;
    bool is_bad;
};

static inline uint64_t get_number(struct in *in)
{
    uint64_t number = 0;
    bool is_last = false;
    for (int shift = 0; !is_last && shift < 64 && in->at < in->end; shift += 7) {
        number |= (uint64_t)(*in->at & 127) << shift;
        is_last = *in->at++ < 128;
    }
    in->is_bad |= !is_last;
    return number;
}

static inline const char *get_text(struct in *in, size_t len)
{
    const char *text = (const char *)in->at;
    if (len > (size_t)(in->end - in->at)) {
        in->is_bad = true;
        return NULL;
    }
    in->at += len;
    return text;
}

// Zigzag encoding, which keeps small negative numbers short.
static inline uint64_t zigzag_encode(int64_t number)
{
    return ((uint64_t)number << 1) ^ (number < 0 ? UINT64_MAX : 0);
}

static inline int64_t zigzag_decode(uint64_t number)
{
    return (int64_t)((number >> 1) ^ ((number & 1) != 0 ? UINT64_MAX : 0));
}

#endif
