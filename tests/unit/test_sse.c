// SPDX-License-Identifier: MIT
// Tests how a text/event-stream is read, in whatever pieces it comes.
#include "ctl/client/sse.h"
#include "harness/test.h"

#include <stdio.h>
#include <string.h>

static struct sse sse;
static char heard[256];

static void on_event(void *context, const char *data)
{
    size_t used = strlen(heard);
    ck_assert_ptr_null(context);
    snprintf(heard + used, sizeof heard - used, "[%s]", data);
}

static void set_up(void)
{
    heard[0] = '\0';
}

static void tear_down(void)
{
    sse_free(&sse);
}

static void read_text(const char *text)
{
    ck_assert(sse_read(&sse, text, strlen(text), on_event, NULL));
}

FIXTURE(.set_up = set_up, .tear_down = tear_down);
CASE("sse");

static const char stream[] = ":\n\n"
                             "id: 7.1\ndata: {\"a\": 1}\n\n"
                             "event: x\r\ndata:one\r\ndata: two\r\n\r\n"
                             "id: 7.2\n\n"
                             "data: last\n\n";
static const char in_stream[] = "[{\"a\": 1}][one\ntwo][last]";

TEST(events_are_what_stands_between_empty_lines)
{
    read_text(stream);
    ck_assert_str_eq(heard, in_stream);
    ck_assert_str_eq(sse.id, "7.2");
}

TEST(they_may_come_byte_by_byte)
{
    for (const char *c = stream; *c != '\0'; c++) {
        ck_assert(sse_read(&sse, c, 1, on_event, NULL));
    }
    ck_assert_str_eq(heard, in_stream);
}

TEST(a_piece_is_forgotten_with_its_stream)
{
    read_text("id: 4\n\nid: 5\ndata: half");
    sse_restart(&sse);
    read_text("data: whole\n\n");
    ck_assert_str_eq(heard, "[whole]");
    ck_assert_str_eq(sse.id, "4");
}

TEST(a_long_event_is_read_whole)
{
    enum { LEN = 300000 };
    static char text[LEN + 1];
    memset(text, 'x', LEN);
    read_text("data: ");
    read_text(text);
    read_text("\n");
    ck_assert_uint_eq(sse.data_len, LEN + 1);
    read_text("\n");
    ck_assert_uint_eq(strlen(heard), sizeof heard - 1);
}
