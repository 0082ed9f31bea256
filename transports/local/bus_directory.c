// SPDX-License-Identifier: MIT
#include "bus_directory.h"

#include "local_presence.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

enum {
    PRIVATE_MODE = 0700,
    // Bits that group directories inherit from a group-writable bus directory.
    SHARED_MODE = 0002770,
};

// --- Names -------------------------------------------------------------------------------------

// Appends `text`, truncating like snprintf(). Returns the untruncated total length.
static size_t append(char *out, size_t size, size_t length, const char *text)
{
    size_t at = length < size ? length : size;
    return length + (size_t)snprintf(out + at, size - at, "%s", text);
}

static bool is_plain(unsigned char byte)
{
    return byte >= 0x20 && byte != 0x7f && byte != '/' && byte != '%';
}

// Appends `text` with percent-encoding. Pass `dots` = false for the prefix: its dots are then
// encoded, because a dot separates the prefix from the group name. A leading dot is always encoded,
// so the result is never "..".
static size_t append_escaped(char *out, size_t size, size_t length, const char *text, bool dots)
{
    for (const char *byte = text; *byte != '\0'; byte++) {
        char piece[sizeof "%00"] = {*byte};
        bool plain = *byte == '.' ? dots && byte != text : is_plain((unsigned char)*byte);
        if (!plain) {
            snprintf(piece, sizeof piece, "%%%02X", (unsigned char)*byte);
        }
        length = append(out, size, length, piece);
    }
    return length;
}

size_t bus_group_path(const struct bus_directory *bus, const char *group, char *out, size_t size)
{
    size_t length = append(out, size, 0, bus->path);
    length = append(out, size, length, "/");
    length = append_escaped(out, size, length, bus->prefix, false);
    length = append(out, size, length, ".");
    return append_escaped(out, size, length, group, true);
}

// Checks the length of the group's longest socket path, which is that of a temporary name:
// "DIRECTORY/.MEMBER_ID" and a NUL.
bool bus_group_fits(const struct bus_directory *bus, const char *group, char error[HOST_REASON_MAX])
{
    char dir[BUS_PATH_BYTES];
    size_t length = bus_group_path(bus, group, dir, sizeof dir) + 2 + MEMBER_DIGITS;
    return length < BUS_PATH_BYTES || host_error(error,
                                                 "socket paths would have %zu bytes, but the limit "
                                                 "is %d; use a shorter directory than %s",
                                                 length, BUS_PATH_BYTES - 1, bus->path);
}

void bus_init(struct bus_directory *bus, const char *address, const char *prefix)
{
    char *out = bus->path;
    const size_t size = sizeof bus->path;
    bus->prefix = prefix;
    const char *runtime = getenv("XDG_RUNTIME_DIR");
    size_t length = 0;
    if (address[0] != '\0') {
        length = append(out, size, 0, address);
    } else {
        length = append(out, size, 0, runtime != NULL && runtime[0] != '\0' ? runtime : "/run");
        length = append(out, size, length, "/actord");
    }
    // Strip trailing slashes, which would make lstat() follow a symbolic link.
    while (length > 1 && length < size && out[length - 1] == '/') {
        out[--length] = '\0';
    }
}

// --- Directories -------------------------------------------------------------------------------

// Sets a directory's mode, and retries without the set-group-ID bit if that fails: systemd's
// RestrictSUIDSGID= forbids the bit. The bus works without the bit, because every member sets the
// group ID of its own files.
static bool share_directory(const char *path, mode_t mode)
{
    return chmod(path, mode) == 0 || chmod(path, mode & ~(mode_t)S_ISGID) == 0;
}

static bool make_directory(const char *path, mode_t mode, char error[HOST_REASON_MAX])
{
    if (mkdir(path, PRIVATE_MODE) == 0) {
        return mode == PRIVATE_MODE || share_directory(path, mode) ||
               host_error(error, "%s: cannot be shared with other users: %s", path,
                          strerror(errno));
    }
    return errno == EEXIST ||
           host_error(error,
                      "%s: cannot be created: %s (use local:DIR with a directory "
                      "that this user may write)",
                      path, strerror(errno));
}

static bool check_directory(const char *path, struct stat *found, char error[HOST_REASON_MAX])
{
    if (lstat(path, found) != 0) {
        return host_error(error, "%s: cannot be used: %s", path, strerror(errno));
    }
    if (!S_ISDIR(found->st_mode)) {
        return host_error(error, "%s: is not a directory (a symbolic link to one is not allowed)",
                          path);
    }
    if ((found->st_mode & S_IWOTH) != 0) {
        return host_error(
            error, "%s: is world-writable; allow writing only for its owner and group", path);
    }
    return true;
}

// The bus directory must belong to this user or to root, because its owner controls who can join.
bool bus_prepare(struct bus_directory *bus, char error[HOST_REASON_MAX])
{
    struct stat found;
    if (!make_directory(bus->path, PRIVATE_MODE, error) ||
        !check_directory(bus->path, &found, error)) {
        return false;
    }
    if (found.st_uid != geteuid() && found.st_uid != 0) {
        return host_error(error, "%s: belongs to user %u (allowed: this user, %u, and root)",
                          bus->path, (unsigned)found.st_uid, (unsigned)geteuid());
    }
    bool shared = (found.st_mode & S_IWGRP) != 0;
    bus->group_mode = shared ? found.st_mode & SHARED_MODE : PRIVATE_MODE;
    bus->gid = (bus->group_mode & S_ISGID) != 0 ? found.st_gid : (gid_t)-1;
    return true;
}

// Does not check who owns the group's directory, because any user with write access to the parent
// directory may create it.
bool bus_prepare_group(const struct bus_directory *bus, const char *path,
                       char error[HOST_REASON_MAX])
{
    struct stat found;
    return make_directory(path, bus->group_mode, error) && check_directory(path, &found, error);
}
