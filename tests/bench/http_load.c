// SPDX-License-Identifier: MIT
// A load generator for tests/bench/etcd: clients that each send one POST request after the other
// over a persistent loopback connection.
//
//   http_load PORT HEADER PATH FILE CLIENTS CALLS EXPECTED
//
// The request bodies are the lines of FILE, used in turn. HEADER is one more request header. A call
// has failed unless its response has status 200 and contains EXPECTED. Prints one JSON object.
#include <arpa/inet.h>
#include <err.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/uio.h>
#include <time.h>
#include <unistd.h>

enum { CLIENTS_MAX = 128, RESPONSE_BYTES = 128 * 1024, TIMEOUT_MS = 60000 };

struct client {
    double sent_s;
    size_t len;
    char response[RESPONSE_BYTES];
};

struct load {
    const char *header, *path, *expected;
    FILE *bodies;
    char *line;
    size_t line_size;
    size_t calls, sent, done, failed;
    double *latencies_s;
    struct pollfd sockets[CLIENTS_MAX];
    struct client clients[CLIENTS_MAX];
};

static double now_s(void)
{
    struct timespec now;
    clock_gettime(CLOCK_MONOTONIC, &now);
    return (double)now.tv_sec + (double)now.tv_nsec / 1e9;
}

static int connect_to(uint16_t port)
{
    struct sockaddr_in address = {
        .sin_family = AF_INET, .sin_port = htons(port), .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    int fd = socket(AF_INET, SOCK_STREAM, 0), on = 1;
    if (fd < 0 || setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on) != 0 ||
        connect(fd, (struct sockaddr *)&address, sizeof address) != 0) {
        err(1, "cannot connect to port %u", port);
    }
    return fd;
}

static size_t next_body(struct load *load)
{
    ssize_t len = getline(&load->line, &load->line_size, load->bodies);
    if (len < 0 && fseek(load->bodies, 0, SEEK_SET) == 0) {
        len = getline(&load->line, &load->line_size, load->bodies);
    }
    if (len < 0) {
        errx(1, "the file has no request body");
    }
    return (size_t)len;
}

static void send_request(struct load *load, size_t i)
{
    char head[1024];
    size_t len = next_body(load);
    snprintf(head, sizeof head,
             "POST %s HTTP/1.1\r\nHost: localhost\r\n%s\r\nContent-Type: application/json\r\n"
             "Content-Length: %zu\r\n\r\n",
             load->path, load->header, len);
    struct iovec parts[] = {{head, strlen(head)}, {load->line, len}};
    load->clients[i].len = 0;
    load->clients[i].sent_s = now_s();
    load->sent++;
    if (writev(load->sockets[i].fd, parts, 2) != (ssize_t)(parts[0].iov_len + len)) {
        err(1, "cannot send a request");
    }
}

// A response without a length is chunked. JSON cannot contain the last chunk's bytes.
static bool is_complete(const struct client *client)
{
    static const char length_name[] = "\r\nContent-Length:";
    const char *head_end = strstr(client->response, "\r\n\r\n");
    if (head_end == NULL) {
        return false;
    }
    const char *length = strcasestr(client->response, length_name);
    if (length == NULL) {
        return strstr(head_end, "\r\n0\r\n\r\n") != NULL;
    }
    return strlen(head_end + 4) >= strtoul(length + strlen(length_name), NULL, 10);
}

static void receive(struct load *load, size_t i)
{
    struct client *client = &load->clients[i];
    ssize_t len =
        read(load->sockets[i].fd, client->response + client->len, RESPONSE_BYTES - 1 - client->len);
    if (len <= 0) {
        errx(1, "the server has closed a connection, or its response is too long");
    }
    client->len += (size_t)len;
    client->response[client->len] = '\0';
    if (!is_complete(client)) {
        return;
    }
    load->latencies_s[load->done++] = now_s() - client->sent_s;
    bool is_ok = strncmp(client->response, "HTTP/1.1 200", 12) == 0 &&
                 strstr(client->response, load->expected) != NULL;
    if (!is_ok && load->failed++ == 0) {
        warnx("a call has failed: %.600s", client->response);
    }
    if (load->sent < load->calls) {
        send_request(load, i);
    }
}

static int compare(const void *a, const void *b)
{
    double x = *(const double *)a, y = *(const double *)b;
    return (x > y) - (x < y);
}

int main(int argc, char **argv)
{
    static struct load load;
    if (argc != 8) {
        errx(2, "usage: http_load PORT HEADER PATH FILE CLIENTS CALLS EXPECTED");
    }
    size_t clients = strtoul(argv[5], NULL, 10);
    load.header = argv[2];
    load.path = argv[3];
    load.calls = strtoul(argv[6], NULL, 10);
    load.expected = argv[7];
    if (clients == 0 || clients > CLIENTS_MAX || load.calls < clients) {
        errx(2, "CLIENTS must be 1 to %d, and at most CALLS", CLIENTS_MAX);
    }
    load.bodies = fopen(argv[4], "r");
    load.latencies_s = calloc(load.calls, sizeof *load.latencies_s);
    if (load.bodies == NULL || load.latencies_s == NULL) {
        err(1, "cannot read %s", argv[4]);
    }
    double began_s = now_s();
    for (size_t i = 0; i < clients; i++) {
        load.sockets[i] =
            (struct pollfd){connect_to((uint16_t)strtoul(argv[1], NULL, 10)), POLLIN, 0};
        send_request(&load, i);
    }
    while (load.done < load.calls) {
        if (poll(load.sockets, clients, TIMEOUT_MS) <= 0) {
            errx(1, "no response for %d s", TIMEOUT_MS / 1000);
        }
        for (size_t i = 0; i < clients; i++) {
            if (load.sockets[i].revents != 0) {
                receive(&load, i);
            }
        }
    }
    double took_s = now_s() - began_s;
    qsort(load.latencies_s, load.calls, sizeof *load.latencies_s, compare);
    printf("{\"rate\": %.1f, \"p50\": %.6f, \"p99\": %.6f, \"failed\": %zu}\n",
           (double)(load.calls - load.failed) / took_s, load.latencies_s[load.calls / 2],
           load.latencies_s[load.calls * 99 / 100], load.failed);
    fclose(load.bodies);
    free(load.latencies_s);
    free(load.line);
    return 0;
}
