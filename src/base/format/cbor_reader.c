// SPDX-License-Identifier: MIT
#include "cbor_reader.h"

// The type of a length in the callbacks depends on the version of libcbor. The two types differ on
// 32-bit systems.
#if CBOR_MAJOR_VERSION > 0 || CBOR_MINOR_VERSION >= 9
typedef uint64_t decoded_length;
#else
typedef size_t decoded_length;
#endif

static void on_uint(struct cbor_token *token, uint64_t number)
{
    token->kind = TOKEN_UINT;
    token->number = number;
}

static void on_nint(struct cbor_token *token, uint64_t number)
{
    token->kind = TOKEN_NINT;
    token->number = number;
}

static void on_uint8(void *token, uint8_t number)
{
    on_uint(token, number);
}

static void on_uint16(void *token, uint16_t number)
{
    on_uint(token, number);
}

static void on_uint32(void *token, uint32_t number)
{
    on_uint(token, number);
}

static void on_uint64(void *token, uint64_t number)
{
    on_uint(token, number);
}

static void on_nint8(void *token, uint8_t number)
{
    on_nint(token, number);
}

static void on_nint16(void *token, uint16_t number)
{
    on_nint(token, number);
}

static void on_nint32(void *token, uint32_t number)
{
    on_nint(token, number);
}

static void on_nint64(void *token, uint64_t number)
{
    on_nint(token, number);
}

static void on_string(struct cbor_token *token, enum token_kind kind, const uint8_t *bytes,
                      size_t len)
{
    token->kind = kind;
    token->bytes = bytes;
    token->len = len;
}

static void on_bytes(void *token, cbor_data bytes, decoded_length len)
{
    on_string(token, TOKEN_BYTES, bytes, (size_t)len);
}

static void on_text(void *token, cbor_data bytes, decoded_length len)
{
    on_string(token, TOKEN_TEXT, bytes, (size_t)len);
}

static void on_array(void *token, decoded_length count)
{
    on_uint(token, count);
    ((struct cbor_token *)token)->kind = TOKEN_ARRAY;
}

static void on_map(void *token, decoded_length count)
{
    on_uint(token, count);
    ((struct cbor_token *)token)->kind = TOKEN_MAP;
}

static void on_double(void *token, double real)
{
    ((struct cbor_token *)token)->kind = TOKEN_FLOAT;
    ((struct cbor_token *)token)->real = real;
}

static void on_float(void *token, float real)
{
    on_double(token, (double)real);
}

static void on_bool(void *token, bool truth)
{
    ((struct cbor_token *)token)->kind = TOKEN_BOOL;
    ((struct cbor_token *)token)->truth = truth;
}

static void on_null(void *token)
{
    ((struct cbor_token *)token)->kind = TOKEN_NULL;
}

static void on_unsupported(void *token)
{
    ((struct cbor_token *)token)->kind = TOKEN_UNSUPPORTED;
}

static void on_tag(void *token, uint64_t tag)
{
    (void)tag;
    on_unsupported(token);
}

// Every callback must be set: the decoder does not check for NULL.
const struct cbor_callbacks cbor_reader_callbacks = {
    .uint8 = on_uint8,
    .uint16 = on_uint16,
    .uint32 = on_uint32,
    .uint64 = on_uint64,
    .negint8 = on_nint8,
    .negint16 = on_nint16,
    .negint32 = on_nint32,
    .negint64 = on_nint64,
    .byte_string_start = on_unsupported,
    .byte_string = on_bytes,
    .string_start = on_unsupported,
    .string = on_text,
    .indef_array_start = on_unsupported,
    .array_start = on_array,
    .indef_map_start = on_unsupported,
    .map_start = on_map,
    .tag = on_tag,
    .float2 = on_float,
    .float4 = on_float,
    .float8 = on_double,
    .undefined = on_unsupported,
    .null = on_null,
    .boolean = on_bool,
    .indef_break = on_unsupported,
};
