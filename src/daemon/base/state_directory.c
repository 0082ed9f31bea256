// SPDX-License-Identifier: MIT
#include "state_directory.h"

#include "base/os/atomic_file.h"
#include "state_name.h"

#include <dirent.h>
#include <fcntl.h>
#include <fnmatch.h>
#include <limits.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

static char state[PATH_MAX], epochs[PATH_MAX]; // "": none

// --- The default ---------------------------------------------------------------------------------

// Under sudo, the home may be another user's, who could not use or delete the files.
static bool is_own_directory(const char *path)
{
    struct stat status;
    if (stat(path, &status) != 0 || !S_ISDIR(status.st_mode)) {
        return false;
    }
    return status.st_uid == geteuid() && access(path, W_OK | X_OK) == 0;
}

// Appends `name` to the path, and creates that directory. Returns whether it is usable.
static bool enter(char path[PATH_MAX], const char *name)
{
    const size_t len = strlen(path);
    if ((size_t)snprintf(path + len, PATH_MAX - len, "/%s", name) >= PATH_MAX - len) {
        return false;
    }
    mkdir(path, S_IRWXU);
    return is_own_directory(path);
}

static bool read_absolute_path(const char *variable, char path[PATH_MAX])
{
    const char *value = getenv(variable);
    return value != NULL && value[0] == '/' && snprintf(path, PATH_MAX, "%s", value) < PATH_MAX;
}

// Creates what is missing of an absolute path.
static void create_directories(const char *path)
{
    char part[PATH_MAX];
    bool may_create = true;
    for (const char *end = path; *end != '\0';) {
        end = strchrnul(end + 1, '/');
        snprintf(part, sizeof part, "%.*s", (int)(end - path), path);
        if (may_create) {
            mkdir(part, S_IRWXU);
        }

        // Under sudo, root must create nothing in another user's directory.
        may_create = geteuid() != 0 || is_own_directory(part);
    }
}

static bool find_base(char path[PATH_MAX])
{
    if (read_absolute_path("XDG_STATE_HOME", path)) {
        create_directories(path);
        return is_own_directory(path);
    }
    if (!read_absolute_path("HOME", path) || !is_own_directory(path)) {
        return false;
    }
    return enter(path, ".local") && enter(path, "state");
}

// Changes `name` to the folder in `parent` that was written last among those for any spelling of
// the URL, if there is one.
static void find_respelled(char name[STATE_NAME_BYTES], const char *parent, const char *url,
                           const char *prefix)
{
    DIR *directory = opendir(parent);
    if (directory == NULL) {
        return;
    }

    time_t newest_s = -1;
    for (const struct dirent *entry; (entry = readdir(directory)) != NULL;) {
        struct stat status;
        if (!state_name_matches(entry->d_name, url, prefix)) {
            continue;
        }
        if (fstatat(dirfd(directory), entry->d_name, &status, 0) == 0 &&
            status.st_mtime > newest_s) {
            newest_s = status.st_mtime;
            snprintf(name, STATE_NAME_BYTES, "%.*s", STATE_NAME_BYTES - 1, entry->d_name);
        }
    }
    closedir(directory);
}

// Release 0.14.0 made one folder for each spelling of a URL. These folders keep their names.
static void choose_folder(char name[STATE_NAME_BYTES], const char *parent, const char *url,
                          const char *prefix)
{
    // The folder of this very spelling comes first, since another one may be another agent's.
    char path[PATH_MAX + STATE_NAME_BYTES];
    state_name_literal(name, url, prefix);
    snprintf(path, sizeof path, "%s/%s", parent, name);
    if (access(path, F_OK) == 0) {
        return;
    }

    state_name_canonical(name, url, prefix);
    find_respelled(name, parent, url, prefix);
}

// An epoch fences a resource outside the group, so it must also grow on another transport.
static bool create_default(const char *transport, const char *prefix)
{
    if (transport == NULL) {
        transport = "local:";
    }
    if (prefix == NULL) {
        prefix = "actor";
    }

    char name[STATE_NAME_BYTES];
    if (!find_base(state) || !enter(state, "actord")) {
        return false;
    }
    memcpy(epochs, state, sizeof epochs);
    choose_folder(name, state, transport, prefix);
    return enter(state, name) && enter(epochs, "epochs");
}

// --- The modes of old files ----------------------------------------------------------------------

// The directory may also hold exports, and the files of hooks and commands.
static bool is_state_file(const char *name)
{
    static const char *const patterns[] = {"*+*.addresses*", "*+*.alerts*",   "*+*.disabled",
                                           "*+*.epoch",      "*+*.expected*", "*+*.failure*",
                                           "*+*.history*",   "*+*.mutes*",    "*+*.orders*",
                                           "*+*.register*",  "*+*.stations*"};
    for (size_t i = 0; i < sizeof patterns / sizeof *patterns; i++) {
        if (fnmatch(patterns[i], name, 0) == 0) {
            return true;
        }
    }
    return false;
}

static void restrict_mode(int directory, const char *name)
{
    struct stat status;
    if (fstatat(directory, name, &status, AT_SYMLINK_NOFOLLOW) != 0 || !S_ISREG(status.st_mode)) {
        return;
    }
    if ((status.st_mode & 0777 & ~(mode_t)STATE_FILE_MODE) != 0) {
        fchmodat(directory, name, status.st_mode & STATE_FILE_MODE, 0);
    }
}

static void restrict_journal(int parent, const char *name)
{
    const int fd = openat(parent, name, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
    DIR *directory = fd >= 0 ? fdopendir(fd) : NULL;
    if (directory == NULL) {
        if (fd >= 0) {
            close(fd);
        }
        return;
    }
    for (const struct dirent *entry; (entry = readdir(directory)) != NULL;) {
        restrict_mode(fd, entry->d_name);
    }
    closedir(directory);
}

// This includes the files of former groups and names, which no write would replace.
static void restrict_files(const char *path)
{
    DIR *directory = opendir(path);
    if (directory == NULL) {
        return;
    }
    for (const struct dirent *entry; (entry = readdir(directory)) != NULL;) {
        if (is_state_file(entry->d_name)) {
            restrict_mode(dirfd(directory), entry->d_name);
        }
        if (fnmatch("*+*.journal*", entry->d_name, 0) == 0) {
            restrict_journal(dirfd(directory), entry->d_name);
        }
    }
    closedir(directory);
}

// --- Interface -----------------------------------------------------------------------------------

void state_directory_open(const char *transport, const char *prefix)
{
    const char *given = getenv("STATE_DIRECTORY"); // systemd separates several by colons
    if (given != NULL) {
        snprintf(state, sizeof state, "%.*s", (int)strcspn(given, ":"), given);
        memcpy(epochs, state, sizeof epochs);
        restrict_files(state);
    } else if (!create_default(transport, prefix)) {
        state[0] = epochs[0] = '\0';
    }
}

const char *state_directory(void)
{
    return state[0] != '\0' ? state : NULL;
}

const char *state_directory_of_epochs(void)
{
    return epochs[0] != '\0' ? epochs : NULL;
}
