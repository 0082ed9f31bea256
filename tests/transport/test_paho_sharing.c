// SPDX-License-Identifier: MIT
// Tests how the MQTT transport uses Paho: the options of its socket, a missed wake-up of Paho's
// sender thread, a program that has a Paho client of its own, and the loopback tunnel.
#include "base/os/endpoint.h"
#include "harness/test.h"
#include "host.h"
#include "mosquitto.h"
#include "process.h"
#include "transports/mqtt/net/broker_socket.h"
#include "transports/mqtt/net/tunnel.h"
#include "transports/transports.h"

#include <MQTTAsync.h>
#include <fcntl.h>
#include <netinet/tcp.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

static struct mosquitto broker;

static void setup(void)
{
    mosquitto_init(&broker);
    mosquitto_run(&broker, "allow_anonymous true\n");
}

static void teardown(void)
{
    mosquitto_remove(&broker);
}

static void start_link(struct host *host)
{
    host_prepare(host, &transport_mqtt, "a");
    host->config.address = "127.0.0.1";
    host->config.port = broker.port;
    host->config.keepalive_ns = 600 * INT64_C(1000000000);
    host_open(host);
    host_join(host, "g");
    RUN_UNTIL(host->is_up, SOON_MS);
}

// --- Sockets -------------------------------------------------------------------------------------

// Returns a socket connected to the broker other than `except`, or -1.
static int find_socket(int except)
{
    for (int fd = 0; fd < 256; fd++) {
        struct sockaddr_in peer = {0};
        socklen_t len = sizeof peer;
        if (fd != except && getpeername(fd, (struct sockaddr *)&peer, &len) == 0 &&
            peer.sin_family == AF_INET && ntohs(peer.sin_port) == broker.port) {
            return fd;
        }
    }
    return -1;
}

static bool has_no_delay(int fd)
{
    int on = 0;
    socklen_t len = sizeof on;
    ck_assert_int_eq(getsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &on, &len), 0);
    return on != 0;
}

static bool closes_on_exec(int fd)
{
    return (fcntl(fd, F_GETFD) & FD_CLOEXEC) != 0;
}

FIXTURE(.set_up = setup, .tear_down = teardown, .timeout_s = 120);
CASE("paho");

TEST(the_socket_has_no_delay_and_closes_on_exec)
{
    struct host a;
    start_link(&a);
    ck_assert(has_no_delay(find_socket(-1)));
    ck_assert(closes_on_exec(find_socket(-1)));
    host_stop(&a);
}

// Returns whether a child of fork() has the descriptor.
static bool is_inherited(int fd)
{
    int status;
    pid_t child = fork();
    if (child == 0) {
        _exit(fcntl(fd, F_GETFD) >= 0);
    }
    ck_assert_int_eq(waitpid(child, &status, 0), child);
    ck_assert(WIFEXITED(status));
    return WEXITSTATUS(status) != 0;
}

TEST(a_forked_child_closes_the_socket_and_the_parent_keeps_it)
{
    struct host a;
    start_link(&a);
    ck_assert(!is_inherited(find_socket(-1)));
    int proofs = a.proofs;
    host_prove(&a);
    RUN_UNTIL(a.proofs > proofs, SOON_MS);
    ck_assert_int_eq(a.downs, 0);
    host_stop(&a);
}

// Paho closes its socket without notice, and the program may then get the same descriptor.
TEST(a_forked_child_keeps_another_socket_with_that_descriptor)
{
    struct mqtt_socket of_paho = {0};
    struct endpoint at;
    endpoint_from_ip(&at, "127.0.0.1", 0);
    int fd = endpoint_listen(&at, 1);
    mqtt_socket_abort_on_close(&of_paho, fd);
    endpoint_from_ip(&at, "127.0.0.1", 0);
    int own = endpoint_listen(&at, 1);
    ck_assert_int_eq(dup2(own, fd), fd);
    close(own);

    mqtt_socket_close_inherited(&of_paho);
    ck_assert_int_eq(close(fd), 0);
}

TEST(a_forked_child_closes_both_sockets_that_have_connected_at_once)
{
    struct mqtt_socket of_paho = {0};
    struct endpoint at;
    endpoint_from_ip(&at, "127.0.0.1", broker.port);
    const struct mqtt_address address = {.socket = at.address, .len = at.len};
    int older = mqtt_connect_socket(&address, SOON_MS);
    mqtt_socket_prepare(&of_paho);
    int one = mqtt_connect_socket(&address, SOON_MS);
    int other = mqtt_connect_socket(&address, SOON_MS);
    ck_assert(older >= 0 && one >= 0 && other >= 0);
    mqtt_socket_configure(&of_paho, &address, 1);

    mqtt_socket_close_inherited(&of_paho);
    ck_assert(fcntl(one, F_GETFD) < 0 && fcntl(other, F_GETFD) < 0);
    ck_assert_int_eq(close(older), 0);
}

// --- The program's own client --------------------------------------------------------------------

struct client {
    MQTTAsync handle;
    atomic_int successes, failures, messages;
};

static atomic_int traces;

static void on_trace(enum MQTTASYNC_TRACE_LEVELS level, char *text)
{
    traces += level == MQTTASYNC_TRACE_PROTOCOL && contains(text, "own-client");
}

static void on_success(void *context, MQTTAsync_successData *data)
{
    (void)data;
    ((struct client *)context)->successes++;
}

static void on_failure(void *context, MQTTAsync_failureData *data)
{
    (void)data;
    ((struct client *)context)->failures++;
}

static int on_message(void *context, char *topic, int topic_len, MQTTAsync_message *message)
{
    (void)topic_len;
    ((struct client *)context)->messages++;
    MQTTAsync_freeMessage(&message);
    MQTTAsync_free(topic);
    return 1;
}

// Returns whether the broker has accepted the client. The caller destroys the handle.
static bool connect_client(struct client *client)
{
    char uri[64];
    MQTTAsync_connectOptions options = MQTTAsync_connectOptions_initializer;
    *client = (struct client){0};
    options.MQTTVersion = MQTTVERSION_3_1_1;
    options.context = client;
    options.onSuccess = on_success;
    options.onFailure = on_failure;
    snprintf(uri, sizeof uri, "tcp://127.0.0.1:%d", broker.port);
    ck_assert_int_eq(
        MQTTAsync_create(&client->handle, uri, "own-client", MQTTCLIENT_PERSISTENCE_NONE, NULL), 0);
    ck_assert_int_eq(MQTTAsync_setCallbacks(client->handle, client, NULL, on_message, NULL), 0);
    ck_assert_int_eq(MQTTAsync_connect(client->handle, &options), 0);
    RUN_UNTIL(client->successes + client->failures > 0, SOON_MS);
    return client->successes > 0;
}

// What the program can observe of its client.
struct behaviour {
    bool has_no_delay, closes_on_exec, is_traced;
};

static struct behaviour observe(struct client *client, int fd)
{
    int messages = client->messages;
    traces = 0;
    ck_assert_int_eq(MQTTAsync_subscribe(client->handle, "own", 0, NULL), 0);
    ck_assert_int_eq(MQTTAsync_send(client->handle, "own", 1, "x", 1, 0, NULL), 0);
    RUN_UNTIL(client->messages == messages + 1, SOON_MS);
    return (struct behaviour){has_no_delay(fd), closes_on_exec(fd), traces > 0};
}

static void assert_same(struct behaviour seen, struct behaviour alone)
{
    ck_assert_int_eq(seen.has_no_delay, alone.has_no_delay);
    ck_assert_int_eq(seen.closes_on_exec, alone.closes_on_exec);
    ck_assert_int_eq(seen.is_traced, alone.is_traced);
}

TEST(an_own_client_behaves_the_same_beside_a_link)
{
    struct host a;
    struct client client;
    MQTTAsync_setTraceCallback(on_trace);
    MQTTAsync_setTraceLevel(MQTTASYNC_TRACE_PROTOCOL);
    ck_assert(connect_client(&client));
    int fd = find_socket(-1);
    const struct behaviour alone = observe(&client, fd);
    ck_assert(alone.is_traced);

    start_link(&a); // after the client
    int link_fd = find_socket(fd);
    ck_assert(closes_on_exec(link_fd));
    assert_same(observe(&client, fd), alone);

    MQTTAsync_destroy(&client.handle);
    ck_assert(connect_client(&client)); // after the link
    fd = find_socket(link_fd);
    assert_same(observe(&client, fd), alone);

    host_stop(&a);
    assert_same(observe(&client, fd), alone);
    MQTTAsync_setTraceLevel(MQTTASYNC_TRACE_ERROR);
    MQTTAsync_destroy(&client.handle);
}

static void count_protocol_trace(enum MQTTASYNC_TRACE_LEVELS level, char *text)
{
    traces += level == MQTTASYNC_TRACE_PROTOCOL && text != NULL;
}

TEST(the_trace_is_off_unless_the_program_sets_a_level)
{
    struct host a;
    traces = 0;
    MQTTAsync_setTraceCallback(count_protocol_trace);
    start_link(&a);
    host_stop(&a);
    ck_assert_int_eq(traces, 0);
}

static bool connects_despite_a_dead_proxy(void)
{
    struct client client;
    char proxy[64];
    snprintf(proxy, sizeof proxy, "http://127.0.0.1:%d", free_port(SOCK_STREAM));
    setenv("http_proxy", proxy, 1);
    setenv("PAHO_C_CLIENT_USE_HTTP_PROXY", "TRUE", 1);
    bool connects = connect_client(&client);
    MQTTAsync_destroy(&client.handle);
    unsetenv("http_proxy");
    return connects;
}

TEST(an_own_client_keeps_its_proxy_beside_a_link)
{
    struct host a;
    ck_assert(!connects_despite_a_dead_proxy());
    start_link(&a);
    ck_assert(!connects_despite_a_dead_proxy());
    host_stop(&a);
}

// --- A missed wake-up ----------------------------------------------------------------------------

enum { TRAP_OFF, TRAP_ARMED, TRAP_HOLDING };
static atomic_int trap;

static bool is_paho_sender(void)
{
    char name[16] = "";
    prctl(PR_GET_NAME, name);
    return strcmp(name, "MQTTAsync_send") == 0;
}

// The sender reads the wall clock after it has found its queue empty and before it waits for a
// signal. An armed trap holds it there, and lengthens its sleep from a second to a minute.
// NOLINTNEXTLINE(readability-inconsistent-declaration-parameter-name)
int clock_gettime(clockid_t clock, struct timespec *time)
{
#ifdef SYS_clock_gettime64
    long number = sizeof(time_t) > sizeof(long) ? SYS_clock_gettime64 : SYS_clock_gettime;
#else
    long number = SYS_clock_gettime;
#endif
    int status = (int)syscall(number, clock, time);
    if (clock == CLOCK_REALTIME && trap == TRAP_ARMED && is_paho_sender()) {
        trap = TRAP_HOLDING;
        while (trap == TRAP_HOLDING) {
            usleep(1000);
        }
        time->tv_sec += 60;
    }
    return status;
}

TEST(a_request_is_sent_though_the_sender_missed_its_signal)
{
    struct host a;
    start_link(&a);
    hosts_run_for(200);
    trap = TRAP_ARMED;
    RUN_UNTIL(trap == TRAP_HOLDING, SOON_MS);
    int64_t sent_ns = now_ns();
    host_say(&a, "g", "beacon");
    hosts_run_for(30);
    trap = TRAP_OFF;
    RUN_UNTIL(a.proved_ns >= sent_ns, SOON_MS);
    host_stop(&a);
}

// --- The loopback tunnel -------------------------------------------------------------------------

// Connects, and returns how many bytes the tunnel sends first: 0 if it closes, or -1 on an error.
static ssize_t visit(const struct mqtt_address *address)
{
    char response[64];
    int fd = socket(AF_INET, SOCK_STREAM, 0);
    if (fd < 0) {
        return -1;
    }

    ssize_t len = -1;
    if (connect(fd, (const struct sockaddr *)&address->socket, address->len) == 0) {
        len = recv(fd, response, sizeof response, 0);
    }
    close(fd);
    return len;
}

TEST(tunnel_serves_only_its_own_process)
{
    int ends[2], status;
    ck_assert_int_eq(socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, ends), 0);
    struct mqtt_tunnel *tunnel = mqtt_tunnel_open(ends[0]);
    ck_assert_ptr_nonnull(tunnel);
    const struct mqtt_address *address = mqtt_tunnel_address(tunnel);

    pid_t stranger = fork();
    if (stranger == 0) {
        ssize_t first = visit(address), second = visit(address);
        _exit(first == 0 && second == 0 ? 0 : 1);
    }
    ck_assert_int_eq(waitpid(stranger, &status, 0), stranger);
    ck_assert_int_eq(status, 0);

    ck_assert_int_gt(visit(address), 0);
    ck_assert_int_eq(visit(address), -1);
    mqtt_tunnel_close(tunnel);
    close(ends[1]);
}

// The broker has sent all that its socket holds, and has closed, before the client connects.
TEST(tunnel_relays_a_flood_and_then_its_end)
{
    static const char request[] = "CONNECT broker:1883 HTTP/1.1\r\n\r\n";
    static char flood[1024 * 1024];
    int ends[2];
    ck_assert_int_eq(socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, ends), 0);
    setsockopt(ends[1], SOL_SOCKET, SO_SNDBUF, &(int){sizeof flood}, sizeof(int));
    ssize_t sent = send(ends[1], flood, sizeof flood, 0);
    close(ends[1]);
    struct mqtt_tunnel *tunnel = mqtt_tunnel_open(ends[0]);
    const struct mqtt_address *address = mqtt_tunnel_address(tunnel);
    int fd = socket(AF_INET, SOCK_STREAM, 0);
    ck_assert_int_ge(fd, 0);
    ck_assert_int_eq(connect(fd, (const struct sockaddr *)&address->socket, address->len), 0);
    ck_assert_int_gt(recv(fd, flood, sizeof flood, 0), 0); // the response comes first
    ck_assert_int_gt(send(fd, request, strlen(request), 0), 0);
    ck_assert_int_eq(recv(fd, flood, sizeof flood, MSG_WAITALL), sent);
    ck_assert_int_eq(recv(fd, flood, sizeof flood, 0), 0);
    mqtt_tunnel_close(tunnel);
    close(fd);
}

int main(void)
{
    skip_without("mosquitto");
    return test_run("paho");
}
