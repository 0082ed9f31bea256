// SPDX-License-Identifier: MIT
// Fuzzes what comes from a Redis' port: it is an answer, or is refused, and takes bounded memory.
#include "directory/redis/resp.h"

#include <assert.h>
#include <stdint.h>
#include <string.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static size_t size_of(const struct resp_reply *reply)
{
    size_t size = reply->len;
    assert(reply->type == RESP_ARRAY || reply->count == 0);
    assert(reply->text == NULL || strlen(reply->text) <= reply->len);
    for (size_t i = 0; i < reply->count; i++) {
        size += 1 + size_of(reply->items[i]);
    }
    return size;
}

// Takes all that has come. Returns how much of it was answers, or SIZE_MAX when it is refused.
static size_t take_all(struct resp_parser *replies)
{
    const char *why;
    struct resp_reply *reply;
    size_t count = 0;
    while ((reply = resp_parser_next(replies, &why)) != NULL) {
        assert(size_of(reply) <= 2 * RESP_MAX_BYTES);
        (void)resp_reply_error(reply);
        resp_reply_free(reply);
        count++;
    }
    return why != NULL ? SIZE_MAX : count;
}

// The first byte says how often each of the others comes: an answer may be long.
int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct resp_parser *replies = resp_parser_new();
    size_t waiting = 0, times = size > 0 && data[0] > 250 ? 400 : 1, taken = 0;
    assert(replies != NULL);
    for (size_t i = 0; i < times && size > 1 && taken != SIZE_MAX; i++) {
        resp_parser_feed(replies, (const char *)data + 1, size - 1);
        taken = take_all(replies);
        waiting = taken == 0 ? waiting + size - 1 : size - 1;
        assert(taken == SIZE_MAX || waiting <= RESP_MAX_BYTES + size);
    }
    resp_parser_free(replies);
    return 0;
}
