// SPDX-License-Identifier: MIT
#include "reply.h"

#include <cbor.h>
#include <string.h>

enum { HEAD_MAX = 9 }; // maximum size of a CBOR item header, in bytes

typedef size_t encode_fn(size_t number, unsigned char *to, size_t size);

static void add_head(struct call *call, encode_fn *encode, size_t number)
{
    struct buffer *reply = &call->objects->reply;
    size_t len = encode(number, bytes_extend(reply, HEAD_MAX), HEAD_MAX);
    reply->len -= HEAD_MAX - len;
}

void reply_number(struct call *call, int64_t number)
{
    struct buffer *reply = &call->objects->reply;
    uint8_t *to = bytes_extend(reply, HEAD_MAX);
    size_t len = number < 0 ? cbor_encode_negint((uint64_t)(-1 - number), to, HEAD_MAX)
                            : cbor_encode_uint((uint64_t)number, to, HEAD_MAX);
    reply->len -= HEAD_MAX - len;
}

void reply_bool(struct call *call, bool truth)
{
    enum { CBOR_FALSE_BYTE = 0xf4, CBOR_TRUE_BYTE = 0xf5 };
    *bytes_extend(&call->objects->reply, 1) = truth ? CBOR_TRUE_BYTE : CBOR_FALSE_BYTE;
}

void reply_text(struct call *call, struct span text)
{
    add_head(call, cbor_encode_string_start, text.len);
    bytes_add(&call->objects->reply, text);
}

void reply_array(struct call *call, uint32_t count)
{
    add_head(call, cbor_encode_array_start, count);
}

void reply_map(struct call *call, uint32_t count)
{
    add_head(call, cbor_encode_map_start, count);
}

bool reply_value(struct call *call, struct span value)
{
    if (call->objects->reply.len + value.len > OBJECTS_RESPONSE_MAX) {
        return false;
    }
    bytes_add(&call->objects->reply, value);
    return true;
}

struct page reply_page(const struct call *call, uint32_t size)
{
    int64_t from = call->count > 0 ? call->arguments[0].number : 0;
    int64_t count = call->count > 1 ? call->arguments[1].number : size;
    uint32_t start = from < size ? (uint32_t)from : size, left = size - start;
    return (struct page){start, count < left ? (uint32_t)count : left};
}

int reply_too_large(struct call *call, uint32_t count)
{
    call->objects->reply.len = 0;
    reply_number(call, count);
    return OBJECTS_FULL;
}

void reply_emit_response(const struct objects *objects, const struct objects_response *response)
{
    if (objects->config.on_answer != NULL) {
        objects->config.on_answer(objects->config.context, response);
    }
}

void reply_emit_change(const struct objects *objects, const struct object *object, struct span key)
{
    char text[OBJECTS_KEY_MAX + 1];
    if (objects->config.on_change == NULL) {
        return;
    }
    text[0] = '\0';
    if (key.len > 0 && key.len <= OBJECTS_KEY_MAX) {
        memcpy(text, key.at, key.len);
        text[key.len] = '\0';
    }
    objects->config.on_change(objects->config.context, object->name, text, objects->index);
}
