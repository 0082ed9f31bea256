// SPDX-License-Identifier: MIT
// Endpoints and URL parts: accepted and rejected forms, and listening sockets.
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/format/url.h"
#include "base/os/endpoint.h"
#include "harness/test.h"

CASE("endpoint");

static const struct {
    const char *text, *formatted;
    bool is_local;
} good[] = {
    {"192.0.2.1:65535", "192.0.2.1:65535", false},
    {"127.1.2.3:00", "127.1.2.3:0", true},
    {"[0::1]:7", "[::1]:7", true},
    {"[fe80::1%lo]:7", "[fe80::1]:7", false},
    {"[::ffff:127.0.0.1]:7", "[::ffff:127.0.0.1]:7", true},
    {"unix:a:1", "unix:a:1", true},
};

static const char *const bad[] = {
    "",
    "unix:",
    ":1",
    "[]:1",
    "::1:7",
    "[::1]",
    "host:1",
    "[192.0.2.1]:1",
    "192.0.2.1",
    "192.0.2.1:",
    "192.0.2.1:+1",
    "192.0.2.1:65536",
    "192.0.2.1:000001",
};

TEST(an_endpoint_is_parsed_and_formatted, .loops = sizeof good / sizeof *good)
{
    struct endpoint endpoint;
    char text[ENDPOINT_TEXT_MAX];
    ck_assert(endpoint_parse(&endpoint, good[_i].text));
    endpoint_format(&endpoint, text);
    ck_assert_str_eq(text, good[_i].formatted);
    ck_assert(endpoint_is_local(&endpoint.any) == good[_i].is_local);
}

TEST(a_malformed_endpoint_is_rejected, .loops = sizeof bad / sizeof *bad)
{
    struct endpoint endpoint;
    ck_assert(!endpoint_parse(&endpoint, bad[_i]));
}

TEST(an_authority_is_split_and_decoded)
{
    const char *text = "me:p@%3a@[::1]:80";
    char part[4];
    struct url_authority authority = url_split_authority(text, strlen(text));
    ck_assert_uint_eq(authority.user.len, 2);
    ck_assert_uint_eq(authority.host.len, 3);
    ck_assert_int_eq(authority.port, 80);
    ck_assert(url_decode(part, sizeof part, authority.password));
    ck_assert_str_eq(part, "p@:");
    ck_assert(!url_decode(part, sizeof part - 1, authority.password));
    ck_assert(!url_decode(part, sizeof part, (struct url_span){"%+9", 3}));
    ck_assert_ptr_null(url_split_authority("[::1", 4).host.at);
    ck_assert_int_eq(url_split_authority("h:0", 3).port, -1);
}

TEST(listening_stores_the_bound_port)
{
    struct endpoint endpoint;
    ck_assert(endpoint_parse(&endpoint, "127.0.0.1:0"));
    int fd = endpoint_listen(&endpoint, 1);
    ck_assert_int_ge(fd, 0);
    ck_assert_int_ne(endpoint.v4.sin_port, 0);
    ck_assert_int_eq(endpoint_probe(&endpoint), 0);
    close(fd);
}

TEST(only_a_stale_socket_is_unlinked)
{
    char directory[] = "/tmp/test_endpoint.XXXXXX", path[64];
    struct endpoint endpoint;
    ck_assert_ptr_nonnull(mkdtemp(directory));
    snprintf(path, sizeof path, "%s/socket", directory);
    ck_assert(endpoint_from_path(&endpoint, path));
    int fd = endpoint_listen(&endpoint, 1);
    ck_assert_int_ge(fd, 0);
    ck_assert(!endpoint_unlink_stale(&endpoint));
    close(fd);
    ck_assert(endpoint_listen(&endpoint, 1) == -1 && errno == EADDRINUSE);
    ck_assert(endpoint_unlink_stale(&endpoint));
    ck_assert_int_eq(rmdir(directory), 0);
    ck_assert_int_eq(endpoint_probe(&endpoint), ENOENT);
}
