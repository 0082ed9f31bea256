// SPDX-License-Identifier: MIT
// What the tests of the Serf transport share, whether their agents are real or fake.
#ifndef TESTS_SERF_HOSTS_H
#define TESTS_SERF_HOSTS_H

#include "host.h"
#include "transports/transports.h"

#include <string.h>

enum { NOTIFY_MS = 8000, RESTORE_MS = 12000 };

// The keepalive for tests in which an agent falls silent. Other tests with real agents avoid it,
// because a real agent on a busy machine may stall for that long.
#define SHORT_KEEPALIVE_NS INT64_C(1000000000)

// ABOUT is an announcement, and TAG is the text of its tag. That text begins with the mark of a
// node that responds when it is asked whether it is alive.
#define MARKED "{\"keepalive\":5,"
#define ABOUT "{" PAIRS
#define TAG MARKED PAIRS
#define PAIRS \
    "\"incarnation\":5,\"groups\":[\"g\"],\"tags\":{\"k\":\"t, {\\\\\\\"\"},\"version\":\"1\"}"

static inline void prepare_host(struct host *host, const char *name, int port)
{
    host_prepare(host, &transport_serf, name);
    host->config.address = "127.0.0.1";
    host->config.port = port;
}

// Waits until the agent has responded to all of the host's requests so far.
static inline void settle(struct host *host)
{
    int64_t asked_ns = now_ns();
    host_prove(host);
    RUN_UNTIL(host->proved_ns >= asked_ns, SOON_MS);
}

static inline void announce(struct host *host, const char *about)
{
    ck_assert_int_eq(host_announce(host, about), 0);
}

static inline int count_lines(const char *text, const char *line)
{
    int count = 0;
    size_t len = strlen(line);
    for (const char *at = text; (at = strstr(at, line)) != NULL; at += len) {
        count++;
    }
    return count;
}

#endif
