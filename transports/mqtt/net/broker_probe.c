// SPDX-License-Identifier: MIT
#include "broker_probe.h"

#include "connect.h"
#include "transports/common/host.h"

#include <errno.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

enum { TIMEOUT_MS = 3000, CONNACK = 0x20 };
enum { RESET_BYTES = 52 }; // the segment that ends a probe, and is half of what a short one sends

struct probe {
    struct mqtt_broker broker;
    struct probe_request request;
    struct probe_report report;
    struct mqtt_tls tls;
    broker_probe_fn *done;
    void *context;
};

static void fail(struct probe *probe, enum probe_outcome outcome, const char *failure)
{
    probe->report.outcome = outcome;
    snprintf(probe->report.failure, sizeof probe->report.failure, "%s", failure);
}

// Returns whether the answer to `request` begins with `expected`, as far as it has arrived.
static bool exchange(struct probe *probe, int fd, const void *request, size_t len,
                     const char *expected)
{
    char answer[16] = "";
    ssize_t got = 0;
    if (probe->broker.tls) {
        if (mqtt_tls_write(&probe->tls, request, len)) {
            got = (ssize_t)mqtt_tls_read(&probe->tls, answer, strlen(expected));
        }
    } else if (send(fd, request, len, MSG_NOSIGNAL) > 0 &&
               poll(&(struct pollfd){.fd = fd, .events = POLLIN}, 1, TIMEOUT_MS) > 0) {
        got = recv(fd, answer, strlen(expected), 0);
    }
    return got > 0 && memcmp(answer, expected, (size_t)got) == 0;
}

// A broker must refuse a persistent session without a client identifier, by a CONNACK (MQTT 3.1.1,
// MQTT-3.1.3-8). The request therefore displaces no client.
static bool answers_connect(struct probe *probe, int fd)
{
    static const uint8_t request[] = {
        0x10, 12,                        // CONNECT, and the remaining length
        0,    4,  'M', 'Q', 'T', 'T', 4, // the protocol and its level
        0,                               // no clean session, will or login
        0,    10,                        // the keepalive
        0,    0,                         // the length of the identifier
    };
    return exchange(probe, fd, request, sizeof request, (const char[]){CONNACK, '\0'});
}

static bool answers_upgrade(struct probe *probe, int fd)
{
    const struct mqtt_broker *broker = &probe->broker;
    bool is_ipv6 = strchr(broker->host, ':') != NULL;
    char request[1024];
    snprintf(request, sizeof request,
             "GET %s HTTP/1.1\r\nHost: %s%s%s:%d\r\nUpgrade: websocket\r\nConnection: Upgrade\r\n"
             "Sec-WebSocket-Key: AAAAAAAAAAAAAAAAAAAAAA==\r\nSec-WebSocket-Version: 13\r\n"
             "Sec-WebSocket-Protocol: mqtt\r\n\r\n",
             broker->path, is_ipv6 ? "[" : "", broker->host, is_ipv6 ? "]" : "", broker->port);
    return exchange(probe, fd, request, strlen(request), "HTTP/1.1 101");
}

static bool answers(struct probe *probe, int fd)
{
    if (probe->broker.path != NULL) {
        return answers_upgrade(probe, fd);
    }
    return answers_connect(probe, fd);
}

static void probe_session(struct probe *probe, int fd)
{
    const struct mqtt_broker *broker = &probe->broker;
    const char *failure = broker->tls ? mqtt_tls_connect(&probe->tls, fd, broker->host) : NULL;
    if (failure != NULL) {
        fail(probe, probe->tls.is_refused ? PROBE_REFUSED : PROBE_NO_TLS, failure);
    } else if (!answers(probe, fd)) {
        fail(probe, PROBE_UNANSWERED, "it does not answer on a new connection");
    }
}

static void probe_network(struct probe *probe)
{
    struct mqtt_addresses addresses = {0};
    if (!mqtt_connect_resolve(&addresses, probe->request.address, probe->broker.port,
                              probe->report.failure, sizeof probe->report.failure)) {
        probe->report.outcome = PROBE_UNREACHABLE;
        return;
    }
    int fd = mqtt_connect_quiet_socket(addresses.list, TIMEOUT_MS);
    if (fd < 0) {
        fail(probe, PROBE_UNREACHABLE, strerror(errno));
        return;
    }
    if (probe->report.depth == PROBE_SESSION) {
        probe_session(probe, fd);
    }
    mqtt_socket_count_bytes(fd, &probe->report.traffic);
    probe->report.traffic.sent += RESET_BYTES;
    close(fd);
}

static void run(void *data)
{
    struct probe *probe = data;
    const struct mqtt_broker *broker = &probe->broker;
    struct probe_report *report = &probe->report;
    report->login = host_login_stamp(&(struct actor_transport_config){
        .password_file = broker->password_file,
        .ca_file = broker->ca_file,
        .cert_file = broker->cert_file,
        .key_file = broker->key_file,
    });
    bool has_changed = report->login != probe->request.login;
    report->depth = has_changed ? probe->request.depth_after_change : probe->request.depth;
    bool uses_tls = broker->tls && (report->depth == PROBE_FILES || report->depth == PROBE_SESSION);
    const char *failure = uses_tls ? mqtt_tls_load(&probe->tls, broker) : NULL;
    if (failure != NULL) {
        fail(probe, PROBE_REFUSED, failure);
    } else if (report->depth == PROBE_PORT || report->depth == PROBE_SESSION) {
        probe_network(probe);
    }
    if (uses_tls) {
        report->expiry = mqtt_tls_expiry(&probe->tls);
        mqtt_tls_free(&probe->tls);
    }
}

static void on_done(void *data)
{
    const struct probe *probe = data;
    probe->done(probe->context, &probe->report);
}

static void free_probe(void *data)
{
    struct probe *probe = data;
    mqtt_broker_free(&probe->broker);
    free(probe);
}

struct background *broker_probe_start(struct uv_loop_s *loop, const struct mqtt_broker *broker,
                                      const struct probe_request *request, broker_probe_fn *done,
                                      void *context)
{
    static const struct background_ops ops = {run, on_done, free_probe};
    struct probe *probe = malloc(sizeof *probe);
    if (probe == NULL) {
        return NULL;
    }
    *probe = (struct probe){.request = *request, .done = done, .context = context};
    if (!mqtt_broker_copy(&probe->broker, broker)) {
        free_probe(probe);
        return NULL;
    }
    return background_start(loop, &ops, probe);
}
