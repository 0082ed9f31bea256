// SPDX-License-Identifier: MIT
#include "command.h"

#include "strict/objects/base/object_item.h"

#include <string.h>

// --- Writing -----------------------------------------------------------------------------------

// An output cursor. `at` becomes NULL when the buffer overflows.
struct writer {
    uint8_t *at;
    const uint8_t *end;
};

static struct writer begin(uint8_t *buffer, size_t size, enum command_type type)
{
    struct writer writer = {buffer,
                            buffer + (size < OBJECTS_COMMAND_MAX ? size : OBJECTS_COMMAND_MAX)};
    if (size == 0) {
        return (struct writer){0};
    }
    *writer.at++ = (uint8_t)type;
    return writer;
}

static void add(struct writer *writer, struct span bytes)
{
    if (writer->at == NULL || (size_t)(writer->end - writer->at) < bytes.len) {
        writer->at = NULL;
        return;
    }
    if (bytes.len > 0) {
        memcpy(writer->at, bytes.at, bytes.len);
    }
    writer->at += bytes.len;
}

static void add_number(struct writer *writer, uint64_t number)
{
    uint8_t bytes[VARINT_BYTES_MAX];
    add(writer, (struct span){bytes, varint_write(bytes, number)});
}

static void add_span(struct writer *writer, struct span bytes)
{
    add_number(writer, bytes.len);
    add(writer, bytes);
}

static size_t length_of(const struct writer *writer, const uint8_t *buffer)
{
    return writer->at != NULL ? (size_t)(writer->at - buffer) : 0;
}

size_t objects_command_call(uint8_t *buffer, size_t size, const struct objects_call *call)
{
    struct writer writer = begin(buffer, size, COMMAND_CALL);
    if (call->number == 0 || call->confirmed >= call->number) {
        return 0;
    }
    add_number(&writer, call->session);
    add_number(&writer, call->number);
    add_number(&writer, call->number - call->confirmed);
    add_number(&writer, call->late_ack);
    if (writer.at != NULL) {
        writer.at = request_write(writer.at, writer.end, call->object, call->operation,
                                  (struct span){call->arguments, call->arguments ? call->len : 0});
    }
    return length_of(&writer, buffer);
}

size_t objects_command_open(uint8_t *buffer, size_t size, const char *node, uint64_t nonce)
{
    struct writer writer = begin(buffer, size, COMMAND_OPEN);
    if (!text_is_name(span_of(node)) || nonce == 0) {
        return 0;
    }
    add_number(&writer, nonce);
    add(&writer, span_of(node));
    return length_of(&writer, buffer);
}

static size_t write_number_command(uint8_t *buffer, size_t size, enum command_type type,
                                   uint64_t number)
{
    struct writer writer = begin(buffer, size, type);
    add_number(&writer, number);
    return length_of(&writer, buffer);
}

size_t objects_command_end(uint8_t *buffer, size_t size, uint64_t session)
{
    return write_number_command(buffer, size, COMMAND_END, session);
}

size_t objects_command_version(uint8_t *buffer, size_t size, uint32_t version)
{
    return write_number_command(buffer, size, COMMAND_VERSION, version);
}

size_t objects_command_limit(uint8_t *buffer, size_t size, size_t bytes_max)
{
    return write_number_command(buffer, size, COMMAND_LIMIT, bytes_max);
}

size_t command_write_ttl_expired(uint8_t *buffer, size_t size, uint64_t session, uint64_t token,
                                 struct span object, struct span key)
{
    struct writer writer = begin(buffer, size, COMMAND_TTL_EXPIRED);
    add_number(&writer, session);
    add_number(&writer, token);
    add_span(&writer, object);
    add_span(&writer, key);
    return length_of(&writer, buffer);
}

// --- Reading -----------------------------------------------------------------------------------

static bool read_call(struct span bytes, struct command *command)
{
    uint64_t open;
    if (!span_take_varint(&bytes, &command->session) ||
        !span_take_varint(&bytes, &command->number) || !span_take_varint(&bytes, &open) ||
        !span_take_varint(&bytes, &command->late_ack) || open == 0 || open > command->number) {
        return false;
    }
    command->confirmed = command->number - open;
    command->request = bytes;
    return true;
}

static bool read_open(struct span bytes, struct command *command)
{
    if (!span_take_varint(&bytes, &command->nonce) || command->nonce == 0) {
        return false;
    }
    command->node = bytes;
    return text_is_name(bytes);
}

static bool read_ttl_expired(struct span bytes, struct command *command)
{
    return span_take_varint(&bytes, &command->session) &&
           span_take_varint(&bytes, &command->token) && span_take_span(&bytes, &command->object) &&
           span_take_span(&bytes, &command->key) && bytes.len == 0;
}

size_t command_write_waits_expired(uint8_t *buffer, size_t size, uint64_t session, uint64_t number)
{
    struct writer writer = begin(buffer, size, COMMAND_WAITS_EXPIRED);
    add_number(&writer, session);
    add_number(&writer, number);
    return length_of(&writer, buffer);
}

static bool read_type(enum command_type type, struct span rest, struct command *command)
{
    switch (type) {
    case COMMAND_CALL:
        return read_call(rest, command);
    case COMMAND_OPEN:
        return read_open(rest, command);
    case COMMAND_END:
        return span_take_varint(&rest, &command->session) && rest.len == 0;
    case COMMAND_TTL_EXPIRED:
        return read_ttl_expired(rest, command);
    case COMMAND_WAITS_EXPIRED:
        return span_take_varint(&rest, &command->session) &&
               span_take_varint(&rest, &command->number) && rest.len == 0;
    case COMMAND_VERSION:
        return span_take_varint(&rest, &command->version) && rest.len == 0;
    case COMMAND_LIMIT:
        return span_take_varint(&rest, &command->limit) && rest.len == 0 && command->limit > 0 &&
               command->limit <= OBJECTS_LIMIT_MAX;
    case COMMAND_NONE:
        break;
    }
    return false;
}

void command_read(struct span bytes, struct command *command)
{
    struct span type;
    command->type = COMMAND_NONE;
    if (span_take(&bytes, 1, &type) && read_type((enum command_type)type.at[0], bytes, command)) {
        command->type = (enum command_type)type.at[0];
    }
}
