// SPDX-License-Identifier: MIT
// Tests the parts of the Redis client that need no server: parsing a URL, encoding commands, and
// parsing replies within limits of size and depth. Each test starts with a new reply parser.
#include "daemon/config/redis_url.h"
#include "directory/redis/resp.h"
#include "harness/test.h"

#include <stdio.h>
#include <string.h>

// --- URLs ----------------------------------------------------------------------------------------

static void set_up(void);
static void tear_down(void);

FIXTURE(.set_up = set_up, .tear_down = tear_down);
CASE("redis");

static const struct {
    const char *url;
    struct redis_url parsed;
} valid_urls[] = {
    {"redis://h", {.host = "h", .port = 6379}},
    {"redis://h/", {.host = "h", .port = 6379}},
    {"redis://h:1/65535", {.host = "h", .port = 1, .db = 65535}},
    {"redis://[::1]:65535", {.host = "::1", .port = 65535}},
    {"redis://[fd00::1]/2", {.host = "fd00::1", .port = 6379, .db = 2}},
    {"redis://:p%40%2f:@h", {.host = "h", .port = 6379, .password = "p@/:"}},
    {"redis://u:p@h", {.host = "h", .port = 6379, .user = "u", .password = "p"}},
    {"unix:///x", {.path = "/x", .port = 6379}},
};

TEST(valid_url_is_parsed, .loops = sizeof valid_urls / sizeof *valid_urls)
{
    struct redis_url parsed;
    const char *error = redis_url_parse(valid_urls[_i].url, &parsed);
    ck_assert_msg(error == NULL, "%s: %s", valid_urls[_i].url, error);
    ck_assert_str_eq(parsed.host, valid_urls[_i].parsed.host);
    ck_assert_str_eq(parsed.path, valid_urls[_i].parsed.path);
    ck_assert_str_eq(parsed.user, valid_urls[_i].parsed.user);
    ck_assert_str_eq(parsed.password, valid_urls[_i].parsed.password);
    ck_assert_int_eq(parsed.port, valid_urls[_i].parsed.port);
    ck_assert_int_eq(parsed.db, valid_urls[_i].parsed.db);
}

static const struct {
    const char *url, *error;
} invalid_urls[] = {
    {"", "must be redis://"},
    {"redis:h", "must be redis://"},
    {"unix://h/x", "must be redis://"},
    {"unix:///", "2 to 107 bytes"},
    {"rediss://h", "TLS to Redis is not supported"},
    {"redis://", "host is missing"},
    {"redis://:1", "host is missing"},
    {"redis://[::1", "host is missing"},
    {"redis://h:", "1 to 65535"},
    {"redis://h:0", "1 to 65535"},
    {"redis://h:65536", "1 to 65535"},
    {"redis://h:1x", "1 to 65535"},
    {"redis://[::1]x", "1 to 65535"},
    {"redis://h/65536", "0 to 65535"},
    {"redis://h/one", "0 to 65535"},
    {"redis://u@h", "USER:PASSWORD@"},
    {"redis://:%4@h", "%XX"},
    {"redis://:%00@h", "%XX"},
    {"redis://:%zz@h", "%XX"},
};

TEST(invalid_url_is_refused_with_its_reason, .loops = sizeof invalid_urls / sizeof *invalid_urls)
{
    struct redis_url parsed;
    const char *error = redis_url_parse(invalid_urls[_i].url, &parsed);
    ck_assert_msg(error != NULL, "%s is taken", invalid_urls[_i].url);
    ck_assert_msg(strstr(error, invalid_urls[_i].error) != NULL, "%s: %s", invalid_urls[_i].url,
                  error);
}

TEST(url_parts_have_length_limits)
{
    char url[SECRET_MAX + 64];
    struct redis_url parsed;
    snprintf(url, sizeof url, "redis://:%08191d@h", 7);
    ck_assert_ptr_null(redis_url_parse(url, &parsed));
    snprintf(url, sizeof url, "redis://:%08192d@h", 7);
    ck_assert_ptr_nonnull(redis_url_parse(url, &parsed));
    snprintf(url, sizeof url, "unix:///%0106d", 7);
    ck_assert_ptr_null(redis_url_parse(url, &parsed));
    snprintf(url, sizeof url, "unix:///%0107d", 7);
    ck_assert_ptr_nonnull(redis_url_parse(url, &parsed));
}

// --- Commands ------------------------------------------------------------------------------------

TEST(commands_are_written_one_after_the_other)
{
    struct resp_commands commands = {0};
    resp_commands_add_words(&commands, "SET", "a b", "", NULL);
    resp_commands_add_words(&commands, "PING", NULL);
    ck_assert_uint_eq(commands.count, 2);
    ck_assert(!commands.has_failed);
    static const char expected[] = "*3\r\n$3\r\nSET\r\n$3\r\na b\r\n$0\r\n\r\n*1\r\n$4\r\nPING\r\n";
    ck_assert_uint_eq(commands.len, sizeof expected - 1);
    ck_assert_mem_eq(commands.bytes, expected, commands.len);
    resp_commands_free(&commands);
}

// --- Replies -------------------------------------------------------------------------------------

static struct resp_parser *replies;

static void set_up(void)
{
    replies = resp_parser_new();
    ck_assert_ptr_nonnull(replies);
}

static void tear_down(void)
{
    resp_parser_free(replies);
}

static void feed(const char *text)
{
    resp_parser_feed(replies, text, strlen(text));
}

static struct resp_reply *next_reply(void)
{
    const char *why;
    struct resp_reply *reply = resp_parser_next(replies, &why);
    ck_assert_msg(reply != NULL, "%s", why != NULL ? why : "there is none yet");
    return reply;
}

TEST(replies_are_parsed_from_single_bytes)
{
    const char *why, *text = "*2\r\n$1\r\n0\r\n*3\r\n$2\r\nab\r\n:7\r\n$-1\r\n-OOM full\r\n";
    for (size_t i = 0; i < strlen(text) - 1; i++) {
        resp_parser_feed(replies, text + i, 1);
        if (i < 31) { // the first reply is still incomplete
            ck_assert_ptr_null(resp_parser_next(replies, &why));
            ck_assert_ptr_null(why);
        }
    }
    struct resp_reply *reply = next_reply();
    ck_assert(reply->type == RESP_ARRAY && reply->count == 2);
    ck_assert_ptr_null(resp_reply_error(reply));
    const struct resp_reply *items = reply->items[1];
    ck_assert_str_eq(items->items[0]->text, "ab");
    ck_assert_int_eq(items->items[1]->number, 7);
    ck_assert(items->items[2]->type == RESP_NIL);
    resp_reply_free(reply);
    ck_assert_ptr_null(resp_parser_next(replies, &why));
    feed("\n");
    reply = next_reply();
    ck_assert_str_eq(resp_reply_error(reply), "OOM full");
    resp_reply_free(reply);
}

TEST(an_error_within_a_list_is_found)
{
    feed("*2\r\n+OK\r\n*2\r\n:1\r\n-WRONGTYPE x\r\n");
    struct resp_reply *reply = next_reply();
    ck_assert_str_eq(resp_reply_error(reply), "WRONGTYPE x");
    resp_reply_free(reply);
}

#define DEEP "*1\r\n*1\r\n*1\r\n"

static const char *const invalid_replies[] = {
    "HTTP/1.1 200 OK\r\n", "*1000000000\r\n", "*8193\r\n", (DEEP DEEP DEEP DEEP),
    // RESP3, which hiredis 1.x parses
    "#t\r\n", ",1.5\r\n", "*2\r\n:1\r\n#f\r\n", "%1\r\n:1\r\n:2\r\n", "~0\r\n", ">1\r\n:1\r\n",
    "(1\r\n", "=5\r\ntxt:a\r\n"};

TEST(invalid_or_unsupported_reply_is_refused,
     .loops = sizeof invalid_replies / sizeof *invalid_replies)
{
    const char *why;
    feed(invalid_replies[_i]);
    ck_assert_ptr_null(resp_parser_next(replies, &why));
    ck_assert_ptr_nonnull(why);
}

TEST(oversized_reply_is_refused)
{
    const char *why = NULL;
    char part[1000];
    size_t sent = 0;
    memset(part, 'x', sizeof part);
    feed("$1000000000\r\n");
    while (why == NULL && sent < 100000) {
        resp_parser_feed(replies, part, sizeof part);
        sent += sizeof part;
        ck_assert_ptr_null(resp_parser_next(replies, &why));
    }
    ck_assert_str_eq(why, "a reply has more than 65536 bytes");
    ck_assert_uint_ge(sent, RESP_MAX_BYTES);
    ck_assert_uint_lt(sent, RESP_MAX_BYTES + 2 * sizeof part);
}

TEST(size_limit_applies_to_each_reply_separately)
{
    const char *why;
    for (int i = 0; i < 20000; i++) {
        feed("+OK\r\n");
        resp_reply_free(next_reply());
    }
    feed("$3\r\na");
    ck_assert_ptr_null(resp_parser_next(replies, &why));
    ck_assert_ptr_null(why);
}
