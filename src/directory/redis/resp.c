// SPDX-License-Identifier: MIT
#include "resp.h"

#include <hiredis/hiredis.h>
#include <limits.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

#if HIREDIS_MAJOR > 0
typedef size_t item_count;
#else
typedef int item_count;
#endif

enum { DEPTH_MAX = 7 }; // maximum nesting of arrays, as in hiredis 0.14; 1.x has no limit

struct resp_parser {
    redisReader *reader;
    const char *rejection; // why a callback returned NULL, which hiredis reports as "Out of memory"
    size_t unanswered;     // bytes since the last complete reply
};

// --- hiredis callbacks ---------------------------------------------------------------------------

static void *reject(const redisReadTask *task, const char *error)
{
    ((struct resp_parser *)task->privdata)->rejection = error;
    return NULL;
}

// The agent never asks for RESP3, but hiredis 1.x parses it regardless.
static void *reject_resp3(const redisReadTask *task)
{
    return reject(task, "Protocol error, got a RESP3 type in a RESP2 session");
}

#if HIREDIS_MAJOR > 0
// NOLINTNEXTLINE(readability-non-const-parameter): hiredis dictates the signature
static void *reject_double(const redisReadTask *task, double number, char *text, size_t len)
{
    (void)number;
    (void)text;
    (void)len;
    return reject_resp3(task);
}

static void *reject_bool(const redisReadTask *task, int value)
{
    (void)value;
    return reject_resp3(task);
}
#endif

static int depth_of(const redisReadTask *task)
{
    int depth = 0;
    for (; task->parent != NULL; task = task->parent) {
        depth++;
    }
    return depth;
}

static void *add_reply(const redisReadTask *task, enum resp_type type)
{
    struct resp_reply *reply = calloc(1, sizeof *reply);
    if (reply != NULL) {
        reply->type = type;
        if (task->parent != NULL) {
            struct resp_reply *list = task->parent->obj;
            list->items[task->idx] = reply;
        }
    }
    return reply;
}

static void *make_string(const redisReadTask *task, char *text, size_t len)
{
    if (task->type != REDIS_REPLY_STRING && task->type != REDIS_REPLY_STATUS &&
        task->type != REDIS_REPLY_ERROR) {
        return reject_resp3(task);
    }
    char *copy = malloc(len + 1);
    struct resp_reply *reply =
        copy != NULL ? add_reply(task, task->type == REDIS_REPLY_ERROR ? RESP_ERROR : RESP_STRING)
                     : NULL;
    if (reply == NULL) {
        free(copy);
        return NULL;
    }
    memcpy(copy, text, len);
    copy[len] = '\0';
    reply->text = copy;
    reply->len = len;
    return reply;
}

static void *make_array(const redisReadTask *task, item_count count)
{
    if (task->type != REDIS_REPLY_ARRAY) {
        return reject_resp3(task);
    }
    if (depth_of(task) > DEPTH_MAX) {
        return reject(task, "a reply is nested deeper than 7 arrays");
    }
    if (count > (item_count)RESP_MAX_ITEMS) {
        return reject(task, "a reply has an array of more than 8192 items");
    }
    struct resp_reply *reply = add_reply(task, RESP_ARRAY);
    if (reply != NULL && count > 0) {
        reply->items = calloc((size_t)count, sizeof(struct resp_reply *));
        reply->count = reply->items != NULL ? (size_t)count : 0;
    }
    return reply != NULL && (count <= 0 || reply->items != NULL) ? reply : NULL;
}

static void *make_integer(const redisReadTask *task, long long number)
{
    struct resp_reply *reply = add_reply(task, RESP_INTEGER);
    if (reply != NULL) {
        reply->number = number;
    }
    return reply;
}

static void *make_nil(const redisReadTask *task)
{
    return add_reply(task, RESP_NIL);
}

void resp_reply_free(struct resp_reply *reply)
{
    if (reply != NULL) {
        for (size_t i = 0; i < reply->count; i++) {
            resp_reply_free(reply->items[i]);
        }
        free(reply->items);
        free(reply->text);
    }
    free(reply);
}

static void free_object(void *reply)
{
    resp_reply_free(reply);
}

// --- Reading -------------------------------------------------------------------------------------

struct resp_parser *resp_parser_new(void)
{
    static redisReplyObjectFunctions functions = {
        .createString = make_string,
        .createArray = make_array,
        .createInteger = make_integer,
        .createNil = make_nil,
#if HIREDIS_MAJOR > 0
        .createDouble = reject_double,
        .createBool = reject_bool,
#endif
        .freeObject = free_object
    };
    struct resp_parser *parser = calloc(1, sizeof *parser);
    if (parser == NULL) {
        return NULL;
    }
    parser->reader = redisReaderCreateWithFunctions(&functions);
    if (parser->reader == NULL) {
        free(parser);
        return NULL;
    }
    parser->reader->privdata = parser;
    return parser;
}

void resp_parser_free(struct resp_parser *parser)
{
    if (parser != NULL) {
        redisReaderFree(parser->reader);
    }
    free(parser);
}

void resp_parser_feed(struct resp_parser *parser, const char *bytes, size_t len)
{
    parser->unanswered += len;
    redisReaderFeed(parser->reader, bytes, len);
}

struct resp_reply *resp_parser_next(struct resp_parser *parser, const char **error)
{
    void *reply = NULL;
    *error = NULL;
    if (redisReaderGetReply(parser->reader, &reply) != REDIS_OK) {
        *error = parser->rejection != NULL ? parser->rejection : parser->reader->errstr;
    } else if (reply != NULL) {
        parser->unanswered = parser->reader->len - parser->reader->pos;
    } else if (parser->unanswered > RESP_MAX_BYTES) {
        *error = "a reply has more than 65536 bytes";
    }
    return reply;
}

const char *resp_reply_error(const struct resp_reply *reply)
{
    const char *error = reply->type == RESP_ERROR ? reply->text : NULL;
    for (size_t i = 0; i < reply->count && error == NULL; i++) {
        error = resp_reply_error(reply->items[i]);
    }
    return error;
}

// --- Commands ------------------------------------------------------------------------------------

enum { WORDS_MAX = 16 };

void resp_commands_add(struct resp_commands *commands, size_t count, const char *const *words)
{
    char *encoded = NULL;
    // The return type differs between hiredis versions.
    long long len = count <= INT_MAX
                        ? redisFormatCommandArgv(&encoded, (int)count, (const char **)words, NULL)
                        : -1;
    char *bytes = len > 0 ? realloc(commands->bytes, commands->len + (size_t)len) : NULL;
    if (bytes != NULL) {
        memcpy(bytes + commands->len, encoded, (size_t)len);
        commands->bytes = bytes;
        commands->len += (size_t)len;
        commands->count++;
    }
    commands->has_failed |= bytes == NULL;
    free(encoded);
}

void resp_commands_add_words(struct resp_commands *commands, const char *word, ...)
{
    const char *words[WORDS_MAX];
    size_t count = 0;
    va_list more;
    va_start(more, word);
    for (; word != NULL && count < WORDS_MAX; word = va_arg(more, const char *)) {
        words[count++] = word;
    }
    va_end(more);
    resp_commands_add(commands, count, words);
}

void resp_commands_free(struct resp_commands *commands)
{
    free(commands->bytes);
    *commands = (struct resp_commands){0};
}
