// SPDX-License-Identifier: MIT
// Fuzzes a Serf agent's responses and events, and the presence tags in them. The input is the size
// of each read, in one byte, and then the agent's stream. The linker diverts libuv's connect, read
// and write to this file, so there is no socket.
#include "base/util/time_units.h"
#include "input_lines.h"
#include "transports/serf/leftovers.h"
#include "transports/serf/serf_presence.h"

#include <sys/param.h>
#include <uv.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

enum { ABOUT_MAX = 4096 };

static struct connection {
    uv_stream_t *stream;
    uv_connect_t *connect;
    uv_connect_cb on_connect;
    uv_alloc_cb on_alloc;
    uv_read_cb on_read;
    uv_write_t *write; // NULL: none is in progress
    uv_write_cb on_written;
} connection;

// --- In the place of libuv -----------------------------------------------------------------------

// NOLINTBEGIN(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp): the linker's names
int __wrap_uv_tcp_connect(uv_connect_t *connect, uv_tcp_t *tcp, const struct sockaddr *address,
                          uv_connect_cb on_connect);
int __wrap_uv_read_start(uv_stream_t *stream, uv_alloc_cb on_alloc, uv_read_cb on_read);
int __wrap_uv_write(uv_write_t *write, uv_stream_t *stream, const uv_buf_t buffers[],
                    unsigned count, uv_write_cb on_written);

int __wrap_uv_tcp_connect(uv_connect_t *connect, uv_tcp_t *tcp, const struct sockaddr *address,
                          uv_connect_cb on_connect)
{
    (void)address;
    connection = (struct connection){
        .stream = (uv_stream_t *)tcp, .connect = connect, .on_connect = on_connect};
    return 0;
}

int __wrap_uv_read_start(uv_stream_t *stream, uv_alloc_cb on_alloc, uv_read_cb on_read)
{
    assert(stream == connection.stream);
    connection.on_alloc = on_alloc;
    connection.on_read = on_read;
    return 0;
}

int __wrap_uv_write(uv_write_t *write, uv_stream_t *stream, const uv_buf_t buffers[],
                    unsigned count, uv_write_cb on_written)
{
    assert(stream == connection.stream && connection.write == NULL);
    assert(count == 1 && buffers[0].len > 0);
    connection.write = write;
    connection.on_written = on_written;
    return 0;
}
// NOLINTEND(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp)

static bool is_open(void)
{
    return !uv_is_closing((uv_handle_t *)connection.stream);
}

static void finish_writes(void)
{
    while (connection.write != NULL) {
        uv_write_t *write = connection.write;
        connection.write = NULL;
        connection.on_written(write, is_open() ? 0 : UV_ECANCELED);
    }
}

static void feed(struct span rest, size_t read_max)
{
    finish_writes();
    while (rest.len > 0 && is_open()) {
        uv_buf_t buffer;
        connection.on_alloc((uv_handle_t *)connection.stream, read_max, &buffer);
        const size_t len = MIN(MIN(rest.len, read_max), buffer.len);
        assert(len > 0);

        memcpy(buffer.base, rest.bytes, len);
        rest.bytes += len;
        rest.len -= len;
        connection.on_read(connection.stream, (ssize_t)len, &buffer);
        finish_writes();
    }
}

// --- The host ------------------------------------------------------------------------------------

static void on_peer(void *host, const char *group, const struct actor_transport_peer *peer)
{
    (void)host;
    assert(group == NULL && strlen(peer->name) <= LEFTOVER_NAME_MAX);
    assert(strcmp(peer->name, "self") != 0);
    assert(peer->about == NULL || strlen(peer->about) <= ABOUT_MAX);
}

static void on_farewell(void *host, const char *name, uint64_t incarnation)
{
    (void)host;
    (void)incarnation;
    assert(strlen(name) <= LEFTOVER_NAME_MAX);
}

// A line of the log may quote the agent's error message.
static void on_log(void *host, int level, const char *line)
{
    (void)host;
    (void)level;
    for (const char *at = line; *at != '\0'; at++) {
        assert(*at >= ' ' && *at <= '~');
    }
}

static void on_closed(void *is_closed)
{
    *(bool *)is_closed = true;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static const struct actor_transport_host_ops host_ops = {.peer = on_peer, .log = on_log};
    const struct actor_transport_config config = {.loop = uv_default_loop(),
                                                  .host_ops = &host_ops,
                                                  .address = "127.0.0.1",
                                                  .name = "self",
                                                  .prefix = "actor",
                                                  .keepalive_ns = 10 * NS_PER_S};
    struct span rest = {data, size};
    const size_t read_max = span_take_byte(&rest);
    bool is_closed = false;

    struct serf_presence *presence = serf_presence_new(&config, on_closed, &is_closed);
    assert(presence != NULL);
    serf_presence_watch_farewells(presence, on_farewell);
    serf_presence_announce(presence, "{\"incarnation\":7}");
    serf_presence_up(presence);
    connection.on_connect(connection.connect, 0);

    feed(rest, read_max > 0 ? read_max : size);

    serf_presence_down(presence);
    serf_presence_close(presence, false);
    uv_run(config.loop, UV_RUN_DEFAULT);
    assert(is_closed);
    return 0;
}
