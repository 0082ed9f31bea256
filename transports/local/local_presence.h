// SPDX-License-Identifier: MIT
// Presence on the local bus (PROTOCOL.md H1). Each socket DIR/MEMBER has a companion file,
// DIR/MEMBER.about, with the node's name and announcement. The node keeps the file open for
// writing, so that inotify notifies every watcher of DIR when the process exits.
#ifndef TRANSPORTS_LOCAL_LOCAL_PRESENCE_H
#define TRANSPORTS_LOCAL_LOCAL_PRESENCE_H

#include "asyncactor/transport.h"

#include <sys/types.h>
#include <sys/un.h>

enum {
    MEMBER_DIGITS = 16,       // an incarnation in hexadecimal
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
};

// Returns the address DIR/[DOT]MEMBER. `dir` must be short enough for the result to fit.
struct sockaddr_un local_member_address(const char *dir, const char *dot, const char *member);
bool local_is_member_file(const char *file);
int local_member_probe(const char *dir, const char *member); // 0 if alive, else an errno
bool local_member_set_gid(const char *path, gid_t gid); // of this node's file; -1 changes nothing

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

// The next three functions call the host, so call them only from the loop. The host may leave,
// close or send in the callback.
void local_presence_poll(struct local_presence *members, const char *member);
void local_presence_poll_all(struct local_presence *members);
void local_presence_reap_dead(struct local_presence *members);

void local_presence_reset(struct local_presence *members); // does not notify the host

#endif
