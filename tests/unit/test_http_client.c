// SPDX-License-Identifier: MIT
// The HTTP client during an outage of DNS. The way to avoid waiting for a lookup has changed with
// libcurl 8.20, so run this with a newer library too, through LD_LIBRARY_PATH.
#include "daemon/http/http_client.h"
#include "harness/test.h"

#include <netdb.h>
#include <stdatomic.h>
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
