// SPDX-License-Identifier: MIT
// The conformance suite for transports. A fixture creates a transport's endpoints and states its
// guarantees. The suite checks those guarantees and the contract in transport.h, and skips the
// tests that need a member that is NULL. conform_peers.c is a small fixture, and conform_mqtt.c one
// with a server.
//
//     int main(void)
//     {
//         return conformance_run(&fixture);
//     }
//
// In Makemodule.am, add the program to `transport_tests`, with $(conformance_suite) among its
// sources and $(transport_libs) as its libraries. Then run
// `make -C build check TESTS=tests/transport/conform_NAME`. In the environment,
// CK_RUN_CASE=delivers_to_all_others selects one test, CK_TIMEOUT_MULTIPLIER=20 suits valgrind, and
// CONFORMANCE_SEED=N selects other malformed input.
#ifndef TESTS_CONFORMANCE_H
#define TESTS_CONFORMANCE_H

#include "host.h"

enum { CONFORMANCE_ENDS_MAX = 5 };

// What happens to messages that arrive faster than they are read.
enum conformance_loss {
    LOSES_NOTHING, // all arrive, however late they are read
    LOSES_COUNTED, // overrun() and the log (`lost_in_line`) report the exact number of losses
    LOSES_TOLD,    // overrun() or the log reports a loss, but not the number
    LOSES_UNTOLD,  // losses cannot be detected
};

struct conformance {
    const char *name; // of the suite
    const struct actor_transport_ops *ops;

    // --- Endpoints; each is a host with its own loop, from 0 to CONFORMANCE_ENDS_MAX - 1 ---

    // Called before each test, and after it when all endpoints are closed. Only what the test
    // starts runs in between. May be NULL.
    void (*set_up)(void);
    void (*tear_down)(void);
    // Writes the parts of an endpoint's URL: scheme, address, port, options, user, password. They
    // must stay valid until tear_down(). Called after start() of this endpoint.
    void (*address)(int end, struct actor_transport_config *config);

    // --- Servers; all NULL if the transport has none ---

    // Returns when the endpoint's server runs and is connected to the other running servers. A
    // shared server may be running already. Called again after kill().
    void (*start)(int end);
    // Ends the server with SIGKILL.
    void (*kill)(int end);
    // Stops and continues the server by a signal. tear_down() must also end a stopped server.
    void (*freeze)(int end);
    void (*thaw)(int end);
    bool own_servers; // each endpoint has its own server; otherwise all share one
    // Soon after deafen() returns, the server accepts this endpoint's packets but delivers none of
    // its groups' packets, until undeafen(). The endpoint need not be open. NULL: cannot happen.
    void (*deafen)(int end);
    void (*undeafen)(int end);

    // --- Malformed input, from a fake server or from the network ---

    // Creates the sender, on the endpoint's loop or in another process, and writes the URL parts
    // that lead the endpoint to it. The sender accepts every connection, and serves it until the
    // endpoint would be up. This endpoint is number 0 and the only one; start() and address() are
    // not called for it. NULL: these tests are skipped.
    void (*hostile_begin)(struct host *host);
    // Sends the bytes as one packet, or as the next part of a stream. Drops them while there is no
    // connection.
    void (*hostile_send)(const void *bytes, size_t len);
    // Writes a valid message in wire format, which hostile_send() would deliver to message(), and
    // returns its length. `payload` is at most 64 bytes, `size` at least 1024.
    size_t (*hostile_message)(const char *group, const char *payload, void *out, size_t size);
    // Called after the endpoint is closed. Its loop still exists, and runs once more.
    void (*hostile_end)(void);

    // --- Guarantees ---

    bool reorders;     // messages of one sender may arrive out of order
    bool repeats;      // a message may arrive twice
    bool merges_equal; // one of two equal payloads that are sent at about the same time may be lost
    int misses;        // this many consecutive messages of one sender may each miss an endpoint

    // The number of messages that can be in flight without loss.
    int window;
    // The number of messages in the windowed test and in the burst test; 0: 10,000.
    int burst_count;
    // What happens to messages that are sent as fast as send() accepts them.
    enum conformance_loss burst_loss;
    // An endpoint whose loop is paused buffers at least `reader_keeps` messages of 64 bytes. The
    // test sends `reader_beyond` more (0: 1,000), to which `reader_loss` applies.
    int reader_keeps;
    int reader_beyond;
    enum conformance_loss reader_loss;
    // Returns the number of lost messages that a log line reports; 0 for any other line.
    uint64_t (*lost_in_line)(const char *line);

    // Time bounds in milliseconds. They must hold on a busy machine.
    int delivery_ms; // from send() to message() at the last endpoint
    int up_ms;       // from open(), with the server running, to up()
    int down_ms;     // from kill() to down()
    int frozen_ms;   // from freeze() to down(), with a keepalive of 1 s
    int return_ms;   // from start() after a kill(), or thaw() after a down(), to up()
    int deaf_ms;     // from the first missing echo to down(), and from undeafen() to up()
    int told_ms;     // from announce() or close() to peer() at the last endpoint; 0: no presence
    int gone_ms;     // from kill() of an endpoint's own server to peer() at the others
};

// Returns the suite for a fixture, which must outlive it. Only one suite can exist at a time.
Suite *conformance_suite(const struct conformance *fixture);
// Runs the suite, and returns the exit status for main().
int conformance_run(const struct conformance *fixture);

#endif
