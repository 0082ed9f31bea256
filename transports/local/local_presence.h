// SPDX-License-Identifier: MIT
// Presence on the local bus (PROTOCOL.md H1). Each socket DIR/MEMBER has a companion file,
// DIR/MEMBER.about, with the node's name and announcement. The node keeps the file open for
// writing, so that inotify notifies every watcher of DIR when the process exits.
#ifndef TRANSPORTS_LOCAL_MEMBERS_H
#define TRANSPORTS_LOCAL_MEMBERS_H

#include "asyncactor/transport.h"

#include <sys/types.h>
#include <sys/un.h>

enum {
    MEMBER_DIGITS = 16,       // an incarnation in hexadecimal
    MEMBER_ABOUT_BYTES = 4096 // maximum size of an announcement
};

struct seen;

// The members of one group.
struct members {
    const struct actor_transport_config *config;
    const char *group, *dir, *own; // borrowed; `own` is this node's member ID
    int about_fd;                  // this node's .about file, kept open, or -1
    bool looked;                   // the directory was scanned since the last members_forget()
    struct seen *seen;             // peers that were reported to the host
    int seen_count;
};

// Returns the address DIR/[DOT]MEMBER. `dir` must be short enough for the result to fit.
struct sockaddr_un member_address(const char *dir, const char *dot, const char *member);
bool is_member(const char *file);
int member_probe(const char *dir, const char *member); // 0 if alive, else an errno
bool member_set_gid(const char *path, gid_t gid);      // of this node's file; -1 changes nothing

// members_show() publishes this node's announcement in a file with the given mode and group.
// members_hide() removes the file.
void members_show(struct members *members, const char *about, mode_t mode, gid_t gid);
void members_hide(struct members *members);

// Returns whether `file` is the .about file of another member, and stores that ID in `member`.
bool members_is_about(const struct members *members, const char *file,
                      char member[MEMBER_DIGITS + 1]);

// Removes the files of a dead member without notifying the host.
void members_clear_away(const struct members *members, const char *member);

// The next three functions call the host, so call them only from the loop. The host may leave,
// close or send in the callback.
void members_look_at(struct members *members, const char *member);
void members_look_at_all(struct members *members);
void members_bury_the_dead(struct members *members);

void members_forget(struct members *members); // does not notify the host

#endif
