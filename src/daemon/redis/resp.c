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

enum { DEPTH_MAX = 7 }; // of nested lists: the limit of hiredis 0.14, which 1.x does not have

struct resp_parser {
    redisReader *reader;
    const char *refusal; // why a callback returned NULL, which hiredis reports as "Out of memory"
    size_t unanswered;   // bytes since the last complete reply
};

// --- hiredis callbacks ---------------------------------------------------------------------------

static void *refuse(const redisReadTask *task, const char *why)
{
    ((struct resp_parser *)task->privdata)->refusal = why;
    return NULL;
}

// The agent never asks for RESP3, but hiredis 1.x parses it regardless.
static void *refuse_resp3(const redisReadTask *task)
{
    return refuse(task, "Protocol error, got a RESP3 type in a RESP2 session");
}

#if HIREDIS_MAJOR > 0
// NOLINTNEXTLINE(readability-non-const-parameter): hiredis dictates the signature
static void *refuse_double(const redisReadTask *task, double number, char *text, size_t len)
{
    (void)number;
    (void)text;
    (void)len;
    return refuse_resp3(task);
}

static void *refuse_bool(const redisReadTask *task, int truth)
{
    (void)truth;
    return refuse_resp3(task);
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

static void *make_text(const redisReadTask *task, char *text, size_t len)
{
    if (task->type != REDIS_REPLY_STRING && task->type != REDIS_REPLY_STATUS &&
        task->type != REDIS_REPLY_ERROR) {
        return refuse_resp3(task);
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

static void *make_list(const redisReadTask *task, item_count count)
{
    if (task->type != REDIS_REPLY_ARRAY) {
        return refuse_resp3(task);
    }
    if (depth_of(task) > DEPTH_MAX) {
        return refuse(task, "an answer is nested deeper than 7 lists");
    }
    if (count > (item_count)RESP_MAX_ITEMS) {
        return refuse(task, "a list has more than 8192 items");
    }
    struct resp_reply *reply = add_reply(task, RESP_ARRAY);
    if (reply != NULL && count > 0) {
        reply->items = calloc((size_t)count, sizeof(struct resp_reply *));
        reply->count = reply->items != NULL ? (size_t)count : 0;
    }
    return reply != NULL && (count <= 0 || reply->items != NULL) ? reply : NULL;
}

static void *make_number(const redisReadTask *task, long long number)
{
    struct resp_reply *reply = add_reply(task, RESP_INTEGER);
    if (reply != NULL) {
        reply->number = number;
    }
    return reply;
}

static void *make_nothing(const redisReadTask *task)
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
        .createString = make_text,
        .createArray = make_list,
        .createInteger = make_number,
        .createNil = make_nothing,
#if HIREDIS_MAJOR > 0
        .createDouble = refuse_double,
        .createBool = refuse_bool,
#endif
        .freeObject = free_object
    };
    struct resp_parser *replies = calloc(1, sizeof *replies);
    if (replies == NULL) {
        return NULL;
    }
    replies->reader = redisReaderCreateWithFunctions(&functions);
    if (replies->reader == NULL) {
        free(replies);
        return NULL;
    }
    replies->reader->privdata = replies;
    return replies;
}

void resp_parser_free(struct resp_parser *replies)
{
    if (replies != NULL) {
        redisReaderFree(replies->reader);
    }
    free(replies);
}

void resp_parser_feed(struct resp_parser *replies, const char *bytes, size_t len)
{
    replies->unanswered += len;
    redisReaderFeed(replies->reader, bytes, len);
}

struct resp_reply *resp_parser_next(struct resp_parser *replies, const char **why)
{
    void *reply = NULL;
    *why = NULL;
    if (redisReaderGetReply(replies->reader, &reply) != REDIS_OK) {
        *why = replies->refusal != NULL ? replies->refusal : replies->reader->errstr;
    } else if (reply != NULL) {
        replies->unanswered = replies->reader->len - replies->reader->pos;
    } else if (replies->unanswered > RESP_MAX_BYTES) {
        *why = "an answer has more than 65536 bytes";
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
    char *one = NULL;
    // The return type differs between hiredis versions.
    long long len = count <= INT_MAX
                        ? redisFormatCommandArgv(&one, (int)count, (const char **)words, NULL)
                        : -1;
    char *bytes = len > 0 ? realloc(commands->bytes, commands->len + (size_t)len) : NULL;
    if (bytes != NULL) {
        memcpy(bytes + commands->len, one, (size_t)len);
        commands->bytes = bytes;
        commands->len += (size_t)len;
        commands->count++;
    }
    commands->has_failed |= bytes == NULL;
    free(one);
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
