// SPDX-License-Identifier: MIT
// The HTTP client while it connects. The way to avoid waiting for a DNS lookup has changed with
// libcurl 8.20, so run this with a newer library too, through LD_LIBRARY_PATH.
#include "daemon/http/http_client.h"
#include "harness/test.h"

#include <arpa/inet.h>
#include <netdb.h>
#include <stdatomic.h>
#include <stdio.h>
#include <unistd.h>
#include <uv.h>

static atomic_bool is_looking_up;

// Replaces the C library's function with one that never returns.
// NOLINTNEXTLINE(readability-inconsistent-declaration-parameter-name)
int getaddrinfo(const char *restrict host, const char *restrict service,
                const struct addrinfo *restrict hints, struct addrinfo **restrict found)
{
    (void)host;
    (void)service;
    (void)hints;
    (void)found;
    is_looking_up = true;
    for (;;) {
        pause();
    }
}

static void on_response(void *context, int status, const char *error)
{
    (void)context;
    ck_abort_msg("the request has ended with status %d: %s", status, error);
}

TEST(closing_does_not_wait_for_a_lookup)
{
    uv_loop_t loop;
    ck_assert_int_eq(uv_loop_init(&loop), 0);
    struct http_client *client = http_client_open(&loop);
    ck_assert_ptr_nonnull(client);
    struct http_target *target =
        http_target_new(client, "http://hook.test/", 600000, on_response, NULL);
    ck_assert(http_target_send(target, "{}"));
    while (!is_looking_up) {
        uv_run(&loop, UV_RUN_NOWAIT);
    }

    http_target_free(target);
    http_client_close(client);
    uv_run(&loop, UV_RUN_DEFAULT);
    ck_assert_int_eq(uv_loop_close(&loop), 0);
}

static bool is_always_outdated(void *context)
{
    (void)context;
    return true;
}

static void on_dropped(void *has_ended, int status, const char *error)
{
    ck_assert_int_eq(status, 0);
    ck_assert_str_eq(error, HTTP_OUTDATED);
    *(bool *)has_ended = true;
}

TEST(outdated_request_sends_nothing)
{
    struct sockaddr_in address = {.sin_family = AF_INET, .sin_addr = {htonl(INADDR_LOOPBACK)}};
    socklen_t len = sizeof address;
    const int server = socket(AF_INET, SOCK_STREAM, 0);
    ck_assert_int_eq(bind(server, (struct sockaddr *)&address, len), 0);
    ck_assert_int_eq(listen(server, 1), 0);
    ck_assert_int_eq(getsockname(server, (struct sockaddr *)&address, &len), 0);
    char url[32], byte;
    snprintf(url, sizeof url, "http://127.0.0.1:%d/", ntohs(address.sin_port));

    uv_loop_t loop;
    bool has_ended = false;
    ck_assert_int_eq(uv_loop_init(&loop), 0);
    struct http_client *client = http_client_open(&loop);
    struct http_target *target = http_target_new(client, url, 3000, on_dropped, &has_ended);
    http_target_drop_outdated(target, is_always_outdated);
    ck_assert(http_target_send(target, "{}"));
    while (!has_ended) {
        uv_run(&loop, UV_RUN_ONCE);
    }
    http_target_free(target);
    http_client_close(client);
    uv_run(&loop, UV_RUN_DEFAULT);
    ck_assert_int_eq(uv_loop_close(&loop), 0);

    const int connection = accept(server, NULL, NULL);
    ck_assert_int_eq(read(connection, &byte, 1), 0);
    close(connection);
    close(server);
}
