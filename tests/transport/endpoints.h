// SPDX-License-Identifier: MIT
// The endpoints of a conformance test, and the messages that each has received from the others. An
// endpoint, or "end", is a `struct host` (host.h) with one transport. Tests refer to it by its
// index in `ends`: `from` is a sender, and `at` a receiver.
//
// A message contains its sender, its number, its prefix and its group, and is filled with bytes
// that follow from the number. No two messages are equal, so an altered or misdelivered one fails
// the test.
#ifndef TESTS_ENDS_H
#define TESTS_ENDS_H

#include "conformance.h"

enum { MESSAGE_BYTES = 64 }; // the size of an ordinary message

extern const struct conformance *fixture;
extern struct host ends[CONFORMANCE_ENDS_MAX];

// Starts the next endpoint's server, and returns that endpoint without opening it.
struct host *prepare_end(void);
struct host *prepare_end_alone(void); // the same, but starts no server
// Closes the last endpoint. The next one that is prepared reuses its index.
void remove_end(void);
// Opens `count` more endpoints in the group, and waits until they are up.
void start_ends(int count, const char *group);

// Sends an endpoint's next message with `len` bytes, or more if its header needs more. Returns the
// message's number, which counts from 1, or the error from send().
int try_send_next(int from, const char *group, size_t len);
// Sends an ordinary message and returns its number. Fails the test if send() refuses it.
int send_next(int from, const char *group);
// Sends `count` messages, and waits until they have arrived. It stays at most the fixture's
// `window` ahead of the slowest running receiver.
void send_paced(int from, const char *group, int count);

bool has_received(int at, int from, int number);
// Returns whether all other endpoints, except frozen and closed ones, have received the message.
bool all_received(int from, int number);
int received_count(int at, int from); // without duplicates
int duplicate_count(int at, int from);
int reordered_count(int at, int from); // messages that arrived after a later one
// Returns how many lost messages the endpoints have reported, by overrun() or in their logs.
uint64_t reported_losses(void);

// Sends messages until one arrives at `to`. Use it where no callback shows that delivery works, as
// after a join.
void send_until_received(int from, int to, const char *group);

// The FIXTURE of every conformance test.
enum { CONFORMANCE_TIMEOUT_S = 60 };
void set_up_ends(void);
void tear_down_ends(void);

#endif
