// SPDX-License-Identifier: MIT
// Where a member can be reached: "ADDRESS:PORT", "[IPV6]:PORT" or "unix:PATH".
#ifndef STRICT_PLACE_H
#define STRICT_PLACE_H

#include <stdbool.h>
#include <sys/socket.h>

enum { PLACE_MAX = 128 }; // bytes of its text

struct place {
    struct sockaddr_storage address;
    socklen_t len;
};

bool place_read(struct place *place, const char *text); // false: it is none
void place_print(const struct place *place, char text[PLACE_MAX]);
bool place_is_local(const struct place *place); // nobody on another host can be there

// Listens there, also where a killed process has left its socket, and puts the port that was taken
// into `place`. Returns a descriptor, or -1: errno.
int place_open(struct place *place);
void place_close(const struct place *place); // removes the socket of a path

// Returns the errno that place_open() would fail with if nobody listened there, or 0.
int place_probe(const struct place *place);

#endif
