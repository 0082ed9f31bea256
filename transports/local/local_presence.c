// SPDX-License-Identifier: MIT
#include "local_presence.h"
#include "base/util/hex.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

enum { SEEN_MAX = 1024, NAME_BYTES = 128 };

#define ABOUT_SUFFIX ".about"

struct known_peer {
    struct known_peer *next;
    bool probed; // already checked in the current call of local_presence_reap_dead()
    char member[MEMBER_DIGITS + 1];
    char name[];
};

// --- Paths -------------------------------------------------------------------------------------

struct sockaddr_un local_member_address(const char *dir, const char *dot, const char *member)
{
    struct sockaddr_un address = {.sun_family = AF_UNIX};
    size_t dir_len = strlen(dir), capacity = sizeof address.sun_path - dir_len;
    memcpy(address.sun_path, dir, dir_len);
    snprintf(address.sun_path + dir_len, capacity, "/%s%s", dot, member);
    return address;
}

bool local_is_member_file(const char *file)
{
    return strlen(file) == MEMBER_DIGITS && strspn(file, HEX_DIGITS) == MEMBER_DIGITS;
}

static void about_path(const struct local_presence *m, const char *dot, const char *member,
                       char path[PATH_MAX])
{
    snprintf(path, PATH_MAX, "%s/%s%s%s", m->dir, dot, member, ABOUT_SUFFIX);
}

bool local_presence_is_about_file(const struct local_presence *m, const char *file,
                                  char member[MEMBER_DIGITS + 1])
{
    snprintf(member, MEMBER_DIGITS + 1, "%.*s", MEMBER_DIGITS, file);
    return local_is_member_file(member) && strcmp(file + MEMBER_DIGITS, ABOUT_SUFFIX) == 0 &&
           strcmp(member, m->self) != 0;
}

// Tests whether a member is alive by connecting to its socket. No data is sent.
int local_member_probe(const char *dir, const char *member)
{
    const struct sockaddr_un to = local_member_address(dir, "", member);
    int fd = socket(AF_UNIX, SOCK_DGRAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
    int error = connect(fd, (const struct sockaddr *)&to, sizeof to) < 0 ? errno : 0;
    if (fd >= 0) {
        close(fd);
    }
    return error;
}

// --- This node ---------------------------------------------------------------------------------

// lchown() is called only if the file has the wrong group, because a seccomp filter may forbid the
// call. EPERM is ignored: the owner of the bus directory may use the bus without being in the
// directory's group.
bool local_member_set_gid(const char *path, gid_t gid)
{
    struct stat found;
    return gid == (gid_t)-1 || (lstat(path, &found) == 0 && found.st_gid == gid) ||
           lchown(path, (uid_t)-1, gid) == 0 || errno == EPERM;
}

static bool write_about(const struct local_presence *m, int fd, const char *about)
{
    char text[NAME_BYTES + MEMBER_ABOUT_BYTES];
    int len = snprintf(text, sizeof text, "%s\n%s", m->config->name, about);
    return len < (int)sizeof text && write(fd, text, (size_t)len) == len;
}

// Writes to a temporary name that readers ignore, then renames the complete file.
void local_presence_publish(struct local_presence *m, const char *about, mode_t mode, gid_t gid)
{
    char temporary[PATH_MAX], path[PATH_MAX];
    about_path(m, ".", m->self, temporary);
    about_path(m, "", m->self, path);
    int fd = open(temporary, O_WRONLY | O_CREAT | O_TRUNC | O_NOFOLLOW | O_CLOEXEC, mode);
    if (fd >= 0 && write_about(m, fd, about) && fchmod(fd, mode) == 0 &&
        local_member_set_gid(temporary, gid) && rename(temporary, path) == 0) {
        int before = m->about_fd;
        m->about_fd = fd;
        if (before >= 0) {
            close(before);
        }
    } else if (fd >= 0) {
        unlink(temporary);
        close(fd);
    }
}

void local_presence_withdraw(struct local_presence *m)
{
    if (m->about_fd >= 0) {
        char path[PATH_MAX];
        about_path(m, "", m->self, path);
        unlink(path);
        close(m->about_fd);
        m->about_fd = -1;
    }
}

// --- Peers ---------------------------------------------------------------------------------------

static void report_peer(const struct local_presence *m, const struct known_peer *seen,
                        const char *about)
{
    const struct actor_transport_peer peer = {
        .name = seen->name,
        .incarnation = strtoull(seen->member, NULL, 16),
        .here = about != NULL,
        .about = about,
    };
    m->config->host_ops->peer(m->config->host, m->group, &peer);
}

static struct known_peer **find_seen(struct local_presence *m, const char *member)
{
    struct known_peer **position = &m->seen;
    while (*position != NULL && strcmp((*position)->member, member) != 0) {
        position = &(*position)->next;
    }
    return position;
}

static struct known_peer *add_seen(struct local_presence *m, const char *member, const char *name)
{
    size_t size = strlen(name) + 1;
    struct known_peer *seen = m->seen_count < SEEN_MAX ? malloc(sizeof *seen + size) : NULL;
    if (seen != NULL) {
        memcpy(seen->member, member, sizeof seen->member);
        memcpy(seen->name, name, size);
        seen->probed = true; // a member that was just found need not be checked for liveness
        seen->next = m->seen;
        m->seen = seen;
        m->seen_count++;
    }
    return seen;
}

// Reads a .about file: the node name, a newline and a JSON object. Leaves the NUL-terminated name
// in `text` and returns the JSON, or NULL on error.
static const char *read_about(const struct local_presence *m, const char *member, char *text,
                              size_t size)
{
    char path[PATH_MAX];
    about_path(m, "", member, path);
    int fd = open(path, O_RDONLY | O_NONBLOCK | O_NOFOLLOW | O_CLOEXEC);
    ssize_t len = fd >= 0 ? read(fd, text, size - 1) : -1;
    if (fd >= 0) {
        close(fd);
    }
    text[len > 0 ? len : 0] = '\0';
    char *end = strchr(text, '\n');
    if (end == NULL || end == text) {
        return NULL;
    }
    *end = '\0';
    return end + 1;
}

void local_presence_poll(struct local_presence *m, const char *member)
{
    char text[NAME_BYTES + MEMBER_ABOUT_BYTES];
    const char *about = read_about(m, member, text, sizeof text);
    struct known_peer *seen = *find_seen(m, member);
    if (about != NULL && seen == NULL) {
        seen = add_seen(m, member, text);
    }
    if (about != NULL && seen != NULL) {
        report_peer(m, seen, about);
    }
}

void local_presence_poll_all(struct local_presence *m)
{
    DIR *listing = opendir(m->dir);
    const struct dirent *entry;
    char member[MEMBER_DIGITS + 1];
    m->is_scanned = true;
    while (m->is_scanned && listing != NULL && (entry = readdir(listing)) != NULL) {
        if (local_presence_is_about_file(m, entry->d_name, member)) {
            local_presence_poll(m, member);
        }
    }
    if (listing != NULL) {
        closedir(listing);
    }
}

// Reports a dead member's node as gone, unless another live process uses the same node name.
static void report_gone(struct local_presence *m, const struct known_peer *gone)
{
    const struct known_peer *left = m->seen;
    while (left != NULL && strcmp(left->name, gone->name) != 0) {
        left = left->next;
    }
    if (left != NULL) {
        local_presence_poll(m, left->member);
    } else {
        report_peer(m, gone, NULL);
    }
}

void local_presence_remove_files(const struct local_presence *m, const char *member)
{
    char path[PATH_MAX];
    const struct sockaddr_un socket = local_member_address(m->dir, "", member);
    about_path(m, "", member, path);
    unlink(socket.sun_path);
    unlink(path);
}

// The member's last packets come first, or a graceful leave would look like a crash.
static void remove_dead(struct local_presence *m, struct known_peer *seen)
{
    m->read_packets(m->context);
    if (m->seen == NULL) {
        return; // the host has left the group
    }
    local_presence_remove_files(m, seen->member);
    *find_seen(m, seen->member) = seen->next;
    m->seen_count--;
    report_gone(m, seen);
    free(seen);
}

static struct known_peer *find_unprobed(const struct local_presence *m)
{
    struct known_peer *seen = m->seen;
    while (seen != NULL && seen->probed) {
        seen = seen->next;
    }
    return seen;
}

// Each search restarts at the head of the list, because a host callback may change the list.
void local_presence_reap_dead(struct local_presence *m)
{
    struct known_peer *seen;
    for (seen = m->seen; seen != NULL; seen = seen->next) {
        seen->probed = false;
    }
    while ((seen = find_unprobed(m)) != NULL) {
        int error = local_member_probe(m->dir, seen->member);
        seen->probed = true;
        if (error == ECONNREFUSED || error == ENOENT) {
            remove_dead(m, seen);
        }
    }
}

void local_presence_reset(struct local_presence *m)
{
    while (m->seen != NULL) {
        struct known_peer *seen = m->seen;
        m->seen = seen->next;
        free(seen);
    }
    m->seen_count = 0;
    m->is_scanned = false;
}
