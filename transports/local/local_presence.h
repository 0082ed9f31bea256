// SPDX-License-Identifier: MIT
// Detects which members of the local bus are alive (rule H1). Each socket DIR/MEMBER has a
// companion file, DIR/MEMBER.about, with the node's name and announcement. The node keeps the file
// open for writing, so that inotify notifies every watcher of DIR when the process exits.
#ifndef TRANSPORTS_LOCAL_LOCAL_PRESENCE_H
#define TRANSPORTS_LOCAL_LOCAL_PRESENCE_H

#include "asyncactor/transport.h"

#include <sys/types.h>
#include <sys/un.h>

enum {
    MEMBER_DIGITS = 16,       // length of a member ID: the random ID of its process, in hexadecimal
    MEMBER_ABOUT_BYTES = 4096 // maximum size of an announcement
};

struct known_peer;

// The members of one group.
struct local_presence {
    const struct actor_transport_config *config;
    const char *group, *dir, *self; // borrowed; `self` is this node's member ID
    int about_fd;                   // this node's .about file, kept open, or -1
    bool is_scanned;         // the directory was scanned since the last local_presence_reset()
    struct known_peer *seen; // peers that were reported to the host
    int seen_count;
    void (*read_packets)(void *context); // passes those that have arrived to the host
    void *context;
};

// Returns the socket address made of `dir`, '/', `dot` and `member`. `dot` is "." for a temporary
// name, otherwise "". `dir` must be short enough for the result to fit.
struct sockaddr_un local_member_address(const char *dir, const char *dot, const char *member);
bool local_is_member_file(const char *file);
int local_member_probe(const char *dir, const char *member); // 0 if alive, else an errno
// Changes the group ID of a file that this node created. Does nothing if `gid` is -1.
bool local_member_set_gid(const char *path, gid_t gid);

// local_presence_publish() publishes this node's announcement in a file with the given mode and
// group. local_presence_withdraw() removes the file.
void local_presence_publish(struct local_presence *members, const char *about, mode_t mode,
                            gid_t gid);
void local_presence_withdraw(struct local_presence *members);

// Returns whether `file` is the .about file of another member, and stores that ID in `member`.
bool local_presence_is_about_file(const struct local_presence *members, const char *file,
                                  char member[MEMBER_DIGITS + 1]);

// Removes the files of a dead member without notifying the host.
void local_presence_remove_files(const struct local_presence *members, const char *member);

// The next three functions report to the host: one member, all members in the directory, and the
// members that have died. Call them only from an event loop callback. The host's callback may leave
// the group, close the transport or send.
void local_presence_poll(struct local_presence *members, const char *member);
void local_presence_poll_all(struct local_presence *members);
void local_presence_reap_dead(struct local_presence *members);

// Forgets all known peers without notifying the host.
void local_presence_reset(struct local_presence *members);

#endif
