// SPDX-License-Identifier: MIT
// A host for the tests of transports. The host is the caller of a transport, as the library is in a
// real node. This one records the transport's callbacks, and fails the test on any that transport.h
// forbids: a callback from another thread or from inside a transport function, up() twice in a row,
// or an event other than closed() after close().
//
// Each host has its own loop. RUN_UNTIL() runs the loops of all hosts that are not frozen until a
// condition holds, and fails at a deadline, so a test need not sleep.
#ifndef TESTS_HOST_H
#define TESTS_HOST_H

#include "asyncactor/transport.h"

#include <check.h>
#include <stdio.h>
#include <sys/types.h>
#include <uv.h>

enum { SOON_MS = 8000 }; // the deadline for a wait that has no bound of its own

struct host {
    struct host *next;
    uv_loop_t loop;
    const struct actor_transport_ops *ops;
    struct actor_transport_config config; // may be changed until the host is opened
    // If set, the host calls this function instead of the transport's open().
    int (*opener)(const struct actor_transport_ops *ops, struct actor_transport **transport,
                  const struct actor_transport_config *config, char *why, size_t why_size);
    struct actor_transport *transport; // NULL: not open yet, or close() was called
    pid_t thread;
    bool is_open;
    bool frozen;  // the host's loop is not run
    bool listens; // the node only listens, so greeting() supplies no probe packet
    // A record of the transport's callbacks.
    bool is_up;
    bool unordered; // a time passed to proof() did not increase, or was impossible
    int ups, downs, messages, proofs, closeds; // calls of each callback
    int batches;                               // calls of batch_ns()
    int greetings;     // calls of greeting(); received probe packets do not count as messages
    int calls;         // calls into the transport that have not returned yet
    uint64_t overrun;  // the sum of the counts passed to overrun()
    int64_t proved_ns; // when the last acknowledged packet or request was sent
    int64_t opened_ns;
    int64_t stall_ns;         // the longest duration of a call or of a loop iteration
    size_t length;            // the length of the last message
    char group[80];           // the group of the last message
    char first[64], last[64]; // the first and the last message, as text
    char reason[512];         // why the link is down
    char reasons[2048];       // every reason passed to down(), one on each line
    char logs[4096];          // every log line
    // One line for each presence notification: "+GROUP/NAME ABOUT" for a node that is here, and the
    // same with "-" for a node that is gone. A notification for all groups has no "GROUP/".
    char peers[4096];
    // The test's hooks, which run inside the callback of the same name. Each may be NULL.
    void (*in_up)(struct host *host);
    void (*in_down)(struct host *host);
    void (*in_message)(struct host *host, const char *group, const void *bytes, size_t len);
    void (*in_log)(struct host *host, const char *line);
    void (*in_peer)(struct host *host);
    void *data; // for the test's own use
};

// Returns the time of CLOCK_BOOTTIME.
int64_t now_ns(void);
// Converts a timeout to nanoseconds, and multiplies it by CK_TIMEOUT_MULTIPLIER, as for valgrind.
int64_t patience_ns(int ms);

// Creates the host's loop and a default configuration. The caller then sets the address.
void host_prepare(struct host *host, const struct actor_transport_ops *ops, const char *name);
// These call the transport's open(). host_open() fails the test on an error.
int host_try_open(struct host *host, char *why, size_t why_size);
void host_open(struct host *host);
// Each of these calls the transport's function of the same name.
int host_try_join(struct host *host, const char *group);
void host_join(struct host *host, const char *group); // fails the test on an error
void host_leave(struct host *host, const char *group);
int host_send(struct host *host, const char *group, const void *bytes, size_t len);
// Sends a text, and fails the test on an error.
void host_say(struct host *host, const char *group, const char *text);
int host_publish(struct host *host, const char *topic, const char *text, bool retain);
int host_keep(struct host *host, const char *topic, const char *text, unsigned for_s);
void host_prove(struct host *host);
int host_announce(struct host *host, const char *about);
// Calls the transport's close(), unless the transport is closed already.
void host_close(struct host *host, bool orderly);
// Closes the transport, waits for closed(), and checks that no handle is left in the loop.
void host_stop(struct host *host);

// Waits for at most `wait_ms` until any loop has work, and then runs each loop once.
void hosts_turn(int wait_ms);
void hosts_run_for(int ms);
// Returns a summary of every host's record, for a failure message.
const char *hosts_report(void);

#define RUN_UNTIL(condition, within_ms)                                                   \
    do {                                                                                  \
        int64_t end_ns_ = now_ns() + patience_ns(within_ms);                              \
        while (!(condition) && now_ns() < end_ns_) {                                      \
            hosts_turn(10);                                                               \
        }                                                                                 \
        ck_assert_msg(condition, "not within %d ms: %s;%s", (int)(within_ms), #condition, \
                      hosts_report());                                                    \
    } while (0)

bool contains(const char *text, const char *part);
// Returns the number of this process's open file descriptors.
int count_fds(void);
// Removes a file, or a directory with its contents.
bool remove_tree(const char *path);
// Returns a free port below the range that the kernel assigns to clients, so that it stays free
// while its server is down. No concurrent test gets the same port. `type` is SOCK_STREAM or
// SOCK_DGRAM.
int free_port(int type);

#endif
