// SPDX-License-Identifier: MIT
// A mosquitto process for one test. It listens on a free loopback port, and ends with the test.
#ifndef TESTS_MOSQUITTO_H
#define TESTS_MOSQUITTO_H

#include <sys/types.h>

struct mosquitto {
    char directory[64];
    int port;
    pid_t pid; // 0: not running
};

// Creates the directory and reserves the port, but does not start the broker.
void mosquitto_init(struct mosquitto *broker);
// Writes a file into the broker's directory. Returns its path in a static buffer.
const char *mosquitto_file(const struct mosquitto *broker, const char *name, const char *content);
// Starts the broker with `lines` added to its configuration, and returns when it listens.
void mosquitto_run(struct mosquitto *broker, const char *lines);
void mosquitto_signal(const struct mosquitto *broker, int signal);
// Ends the broker with SIGKILL.
void mosquitto_kill(struct mosquitto *broker);
void mosquitto_remove(struct mosquitto *broker);

#endif
