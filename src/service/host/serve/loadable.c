// SPDX-License-Identifier: MIT
#include "loadable.h"

#include "base/os/path.h"

#include <fcntl.h>
#include <limits.h>
#include <link.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

enum { LOADER_FAILED = 127 }; // the exit status of both glibc's and musl's

// Finds the file that execvp() would run.
static bool find(const char *name, char path[PATH_MAX])
{
    if (strchr(name, '/') != NULL) {
        return access(name, X_OK) == 0 && realpath(name, path) != NULL;
    }
    const char *at = getenv("PATH");
    for (at = at != NULL ? at : "/usr/local/bin:/bin:/usr/bin";; at += strcspn(at, ":") + 1) {
        char candidate[PATH_MAX];
        struct stat status;
        int len = (int)strcspn(at, ":");
        snprintf(candidate, sizeof candidate, "%.*s%s/%s", len, at, len == 0 ? "." : "", name);
        if (stat(candidate, &status) == 0 && S_ISREG(status.st_mode) && find(candidate, path)) {
            return true;
        }
        if (at[len] == '\0') {
            return false;
        }
    }
}

// Returns whether the file has all its segments. Sets `loader` only for a dynamically linked
// program of this process's word size.
static bool is_whole(int fd, char loader[PATH_MAX])
{
    ElfW(Ehdr) header;
    off_t size = lseek(fd, 0, SEEK_END);
    if (pread(fd, &header, sizeof header, 0) != sizeof header ||
        memcmp(header.e_ident, ELFMAG, SELFMAG) != 0 || header.e_phentsize != sizeof(ElfW(Phdr))) {
        return size != 0;
    }
    for (size_t i = 0; i < header.e_phnum; i++) {
        ElfW(Phdr) segment;
        off_t offset = (off_t)(header.e_phoff + i * sizeof segment);
        if (pread(fd, &segment, sizeof segment, offset) != sizeof segment) {
            return false;
        }
        if (segment.p_type == PT_LOAD && segment.p_filesz > 0 &&
            segment.p_offset + segment.p_filesz > (uint64_t)size) {
            return false;
        }
        if (segment.p_type == PT_INTERP &&
            pread(fd, loader, PATH_MAX - 1, (off_t)segment.p_offset) <= 0) {
            return false;
        }
    }
    return true;
}

// With --list, the loader maps the libraries and runs none of their code.
static bool lacks_library(const char *loader, const char *path)
{
    int status;
    pid_t pid = fork();
    if (pid == 0) {
        int nothing = open("/dev/null", O_WRONLY | O_CLOEXEC);
        dup2(nothing, STDOUT_FILENO);
        dup2(nothing, STDERR_FILENO);
        execl(loader, loader, "--list", path, (char *)NULL);
        _exit(LOADER_FAILED);
    }
    if (pid < 0 || waitpid(pid, &status, 0) != pid) {
        return false;
    }
    return WIFEXITED(status) && WEXITSTATUS(status) == LOADER_FAILED;
}

const char *loadable_defect(const char *name)
{
    char path[PATH_MAX], loader[PATH_MAX] = "";
    bool is_found = find(name, path);
    const char *defect = path_program_defect(is_found ? path : name);
    if (defect != NULL) {
        return defect;
    }
    if (!is_found) {
        return "its user may not execute the program";
    }
    int fd = open(path, O_RDONLY | O_CLOEXEC);
    if (fd < 0) {
        return NULL; // a program may be executable without being readable
    }
    bool is_truncated = !is_whole(fd, loader);
    close(fd);
    if (is_truncated) {
        return "the program is empty or truncated";
    }
    if (strstr(loader, "/ld") != NULL && lacks_library(loader, path)) {
        return "a shared library of the program is missing";
    }
    return NULL;
}
