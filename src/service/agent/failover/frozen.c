// SPDX-License-Identifier: MIT
#include "frozen.h"

#include <dirent.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

enum { THREADS_MAX = 1024, TEXT_BYTES = 4096 };

struct tree {
    pid_t pids[THREADS_MAX];
    int count, threads;
};

// Returns false unless the whole file was read.
static bool read_file(const char *directory, const char *name, char text[TEXT_BYTES])
{
    char path[2 * TEXT_BYTES];
    snprintf(path, sizeof path, "%s/%s", directory, name);
    int fd = open(path, O_RDONLY | O_CLOEXEC);
    if (fd < 0) {
        return false;
    }
    ssize_t len = read(fd, text, TEXT_BYTES - 1);
    bool is_whole = len >= 0 && read(fd, &text[len], 1) == 0;
    close(fd);
    text[len > 0 ? len : 0] = '\0';
    return is_whole;
}

// The format of `stat` is "PID (NAME) STATE ...", and NAME may itself contain parentheses.
static bool is_stopped(const char *thread)
{
    char text[TEXT_BYTES];
    const char *end = read_file(thread, "stat", text) ? strrchr(text, ')') : NULL;
    return end != NULL && (strncmp(end, ") T", 3) == 0 || strncmp(end, ") Z", 3) == 0);
}

static bool is_in_frozen_cgroup(const char *thread)
{
    char text[TEXT_BYTES], cgroup[TEXT_BYTES + 32];
    const char *line = read_file(thread, "cgroup", text) ? strstr(text, "0::/") : NULL;
    if (line == NULL) {
        return false;
    }
    bool is_hybrid = access("/sys/fs/cgroup/unified/cgroup.procs", F_OK) == 0;
    snprintf(cgroup, sizeof cgroup, "/sys/fs/cgroup%s%.*s", is_hybrid ? "/unified" : "",
             (int)strcspn(line + 3, "\n"), line + 3);
    return read_file(cgroup, "cgroup.events", text) && strstr(text, "frozen 1") != NULL;
}

// Returns whether the thread is frozen, and adds its children to the tree.
static bool visit(struct tree *tree, const char *thread)
{
    char text[TEXT_BYTES], *rest = NULL;
    if (++tree->threads > THREADS_MAX || !(is_stopped(thread) || is_in_frozen_cgroup(thread)) ||
        !read_file(thread, "children", text)) {
        return false;
    }
    for (char *word = strtok_r(text, " \n", &rest); word != NULL;
         word = strtok_r(NULL, " \n", &rest)) {
        if (tree->count == THREADS_MAX) {
            return false;
        }
        tree->pids[tree->count++] = (pid_t)strtol(word, NULL, 10);
    }
    return true;
}

bool frozen_is_tree(pid_t root)
{
    struct tree tree = {.pids = {root}, .count = 1};
    bool is_frozen = true;
    for (int i = 0; i < tree.count && is_frozen; i++) {
        char path[300];
        snprintf(path, sizeof path, "/proc/%d/task", (int)tree.pids[i]);
        DIR *threads = opendir(path);
        if (threads == NULL) {
            return false;
        }
        for (const struct dirent *entry; is_frozen && (entry = readdir(threads)) != NULL;) {
            snprintf(path, sizeof path, "/proc/%d/task/%s", (int)tree.pids[i], entry->d_name);
            is_frozen = entry->d_name[0] == '.' || visit(&tree, path);
        }
        closedir(threads);
    }
    return is_frozen;
}
