// SPDX-License-Identifier: MIT
// A replacement for the subset of libcbor that src/core/wire uses, for targets without libcbor. Put
// this directory first on the include path to use it. tests/install/firmware runs the codec
// tests against this header too.
#ifndef CORE_FIRMWARE_CBOR_H
#define CORE_FIRMWARE_CBOR_H

#include "base/util/byte_order.h"

#include <math.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

typedef const unsigned char *cbor_data;

struct cbor_callbacks {
    void (*uint8)(void *, uint8_t);
    void (*uint16)(void *, uint16_t);
    void (*uint32)(void *, uint32_t);
    void (*uint64)(void *, uint64_t);
    void (*negint8)(void *, uint8_t);
    void (*negint16)(void *, uint16_t);
    void (*negint32)(void *, uint32_t);
    void (*negint64)(void *, uint64_t);
    void (*byte_string_start)(void *);
    void (*byte_string)(void *, cbor_data, size_t);
    void (*string_start)(void *);
    void (*string)(void *, cbor_data, size_t);
    void (*indef_array_start)(void *);
    void (*array_start)(void *, size_t);
    void (*indef_map_start)(void *);
    void (*map_start)(void *, size_t);
    void (*tag)(void *, uint64_t);
    void (*float2)(void *, float);
    void (*float4)(void *, float);
    void (*float8)(void *, double);
    void (*undefined)(void *);
    void (*null)(void *);
    void (*boolean)(void *, bool);
    void (*indef_break)(void *);
};

enum cbor_decoder_status { CBOR_DECODER_FINISHED, CBOR_DECODER_NEDATA, CBOR_DECODER_ERROR };
struct cbor_decoder_result {
    size_t read;
    enum cbor_decoder_status status;
};

// --- Reading -------------------------------------------------------------------------------------

static inline float cbor_half_to_float(uint64_t bits)
{
    int exponent = (int)(bits >> 10 & 31);
    double mantissa = (double)(bits & 1023);
    double size = exponent == 0    ? ldexp(mantissa, -24)
                  : exponent != 31 ? ldexp(mantissa + 1024, exponent - 25)
                  : mantissa == 0  ? (double)INFINITY
                                   : (double)NAN;
    return (float)((bits & 0x8000) != 0 ? -size : size);
}

static inline void cbor_dispatch_simple(const struct cbor_callbacks *to, void *context,
                                        unsigned info, uint64_t number)
{
    float single;
    double real;
    uint32_t word = (uint32_t)number;
    if (info == 20 || info == 21) {
        to->boolean(context, info == 21);
    } else if (info == 22) {
        to->null(context);
    } else if (info == 23) {
        to->undefined(context);
    } else if (info == 25) {
        to->float2(context, cbor_half_to_float(number));
    } else if (info == 26) {
        memcpy(&single, &word, sizeof single);
        to->float4(context, single);
    } else {
        memcpy(&real, &number, sizeof real);
        to->float8(context, real);
    }
}

static inline void cbor_dispatch(const struct cbor_callbacks *to, void *context, unsigned major,
                                 unsigned info, uint64_t number, cbor_data content)
{
    switch (major) {
    case 0:
        to->uint64(context, number);
        break;
    case 1:
        to->negint64(context, number);
        break;
    case 2:
        to->byte_string(context, content, (size_t)number);
        break;
    case 3:
        to->string(context, content, (size_t)number);
        break;
    case 4:
        to->array_start(context, number > SIZE_MAX ? SIZE_MAX : (size_t)number);
        break;
    case 5:
        to->map_start(context, number > SIZE_MAX ? SIZE_MAX : (size_t)number);
        break;
    case 6:
        to->tag(context, number);
        break;
    default:
        cbor_dispatch_simple(to, context, info, number);
        break;
    }
}

// Decodes one item, without the elements of an array or map.
static inline struct cbor_decoder_result
cbor_stream_decode(cbor_data source, size_t size, const struct cbor_callbacks *to, void *context)
{
    const struct cbor_decoder_result error = {0, CBOR_DECODER_ERROR};
    const struct cbor_decoder_result truncated = {0, CBOR_DECODER_NEDATA};
    if (size == 0) {
        return truncated;
    }
    unsigned major = source[0] >> 5, info = source[0] & 31;
    size_t bytes = info < 24 ? 0 : (size_t)1 << (info - 24);
    // In CBOR, the value 31 in the low five bits marks the start or the end of an indefinite-length
    // item.
    if (info == 31 && major != 0 && major != 1 && major != 6) {
        to->undefined(context);
        return (struct cbor_decoder_result){1, CBOR_DECODER_FINISHED};
    }
    if (info > 27 || (major == 7 && (info < 20 || info == 24))) {
        return error;
    }
    if (bytes >= size) {
        return truncated;
    }
    uint64_t number = info < 24 ? info : be_load(source + 1, bytes);
    size_t content = major == 2 || major == 3 ? (size_t)number : 0;
    if ((major == 2 || major == 3) && number > size - 1 - bytes) {
        return truncated;
    }
    cbor_dispatch(to, context, major, info, number, source + 1 + bytes);
    return (struct cbor_decoder_result){1 + bytes + content, CBOR_DECODER_FINISHED};
}

// --- Writing: each function returns the bytes written, or 0 if the buffer is too small -----------

static inline size_t cbor_write(unsigned first, uint64_t number, size_t bytes, unsigned char *to,
                                size_t size)
{
    if (size < 1 + bytes) {
        return 0;
    }
    to[0] = (unsigned char)first;
    be_store(to + 1, number, bytes);
    return 1 + bytes;
}

static inline size_t cbor_write_number(unsigned major, uint64_t number, unsigned char *to,
                                       size_t size)
{
    unsigned info = number < 24            ? (unsigned)number
                    : number <= UINT8_MAX  ? 24
                    : number <= UINT16_MAX ? 25
                    : number <= UINT32_MAX ? 26
                                           : 27;
    return cbor_write(major << 5 | info, number, info < 24 ? 0 : (size_t)1 << (info - 24), to,
                      size);
}

#define CBOR_WRITER(name, major)                                               \
    static inline size_t name(uint64_t number, unsigned char *to, size_t size) \
    {                                                                          \
        return cbor_write_number(major, number, to, size);                     \
    }
CBOR_WRITER(cbor_encode_uint, 0)
CBOR_WRITER(cbor_encode_negint, 1)
CBOR_WRITER(cbor_encode_bytestring_start, 2)
CBOR_WRITER(cbor_encode_string_start, 3)
CBOR_WRITER(cbor_encode_array_start, 4)
CBOR_WRITER(cbor_encode_map_start, 5)

static inline size_t cbor_encode_bool(bool truth, unsigned char *to, size_t size)
{
    return cbor_write(truth ? 0xf5 : 0xf4, 0, 0, to, size);
}

static inline size_t cbor_encode_null(unsigned char *to, size_t size)
{
    return cbor_write(0xf6, 0, 0, to, size);
}

static inline size_t cbor_encode_single(float real, unsigned char *to, size_t size)
{
    uint32_t bits;
    memcpy(&bits, &real, sizeof bits);
    return cbor_write(0xfa, bits, 4, to, size);
}

static inline size_t cbor_encode_double(double real, unsigned char *to, size_t size)
{
    uint64_t bits;
    memcpy(&bits, &real, sizeof bits);
    return cbor_write(0xfb, bits, 8, to, size);
}

// Encodes a 16-bit float. Works only for zero and for numbers of magnitude 2^-14 or more that the
// format represents exactly.
static inline size_t cbor_encode_half(float real, unsigned char *to, size_t size)
{
    int exponent;
    double mantissa = frexp(fabs((double)real), &exponent);
    uint64_t bits = (uint64_t)(exponent + 14) << 10 | ((uint64_t)ldexp(mantissa, 11) & 1023);
    return cbor_write(0xf9, real == 0 ? 0 : bits | (real < 0 ? 0x8000 : 0), 2, to, size);
}

#endif
