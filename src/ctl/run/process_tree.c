// SPDX-License-Identifier: MIT
// Walks a process tree through /proc.
#include "process_tree.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

// Maximum number of processes in one walk of the tree, in case a command forks as fast as its
// processes are killed.
enum { PROCESSES_MAX = 65536 };

struct walk {
    pid_t group;
    int signal;
    bool (*is_exempt)(pid_t pid); // may be NULL
    struct survivor survivor;
    size_t count, capacity;
    pid_t *pids; // the processes signalled so far, in order
};

static const char *spared_name, *const *spared_subtree_names; // NULL: none

void process_tree_spare(const char *name)
{
    spared_name = name;
}

void process_tree_spare_subtrees(const char *const *names)
{
    spared_subtree_names = names;
}

bool process_tree_has_only_spared(struct survivor survivor)
{
    return survivor.has_spared && survivor.pid == 0;
}

bool process_has_name(pid_t pid, const char *wanted)
{
    char path[32], name[32] = "";
    snprintf(path, sizeof path, "/proc/%d/comm", (int)pid);
    int fd = wanted != NULL ? open(path, O_RDONLY | O_CLOEXEC) : -1;
    if (fd < 0) {
        return false;
    }
    (void)!read(fd, name, sizeof name - 1);
    close(fd);
    name[strcspn(name, "\n")] = '\0';
    return strcmp(name, wanted) == 0;
}

bool process_handles_signal(pid_t pid, int signal)
{
    char path[32], line[256];
    snprintf(path, sizeof path, "/proc/%d/status", (int)pid);
    FILE *status = fopen(path, "re");
    if (status == NULL) {
        return false;
    }

    // The masks are hexadecimal, and the last eight digits hold the classic signals.
    unsigned long handled = 0;
    while (fgets(line, sizeof line, status) != NULL) {
        if (strncmp(line, "SigCgt:", 7) == 0 || strncmp(line, "SigBlk:", 7) == 0) {
            handled |= strtoul(line + strlen(line) - strlen("00000000\n"), NULL, 16);
        }
    }
    fclose(status);
    return (handled & 1UL << (signal - 1)) != 0;
}

static bool has_visited(const struct walk *walk, pid_t pid)
{
    for (size_t i = 0; i < walk->count; i++) {
        if (walk->pids[i] == pid) {
            return true;
        }
    }
    return false;
}

// Records a process so that its children are visited too. If memory runs out, the children are
// missed; a later walk finds them after their parent has died.
static void add_visited(struct walk *walk, pid_t pid)
{
    if (walk->count == walk->capacity && walk->capacity < PROCESSES_MAX) {
        size_t capacity = walk->capacity > 0 ? 2 * walk->capacity : 256;
        pid_t *pids = realloc(walk->pids, capacity * sizeof *pids);
        if (pids != NULL) {
            walk->pids = pids;
            walk->capacity = capacity;
        }
    }
    if (walk->count < walk->capacity) {
        walk->pids[walk->count++] = pid;
    }
}

static bool must_signal(const struct walk *walk, pid_t pid)
{
    // Do not signal a member of the process group twice, except with SIGKILL: many programs treat a
    // second SIGTERM as "stop at once".
    if (walk->signal != SIGKILL && walk->group != 0 && getpgid(pid) == walk->group) {
        return false;
    }
    return walk->is_exempt == NULL || !walk->is_exempt(pid);
}

static bool is_spared_subtree(pid_t pid)
{
    for (const char *const *name = spared_subtree_names; name != NULL && *name != NULL; name++) {
        if (process_has_name(pid, *name)) {
            return true;
        }
    }
    return false;
}

static void visit(struct walk *walk, pid_t pid)
{
    if (pid <= 0 || has_visited(walk, pid)) {
        return;
    }
    if (walk->signal != SIGCONT && is_spared_subtree(pid)) {
        walk->survivor.has_spared = true;
        return;
    }
    if (process_has_name(pid, spared_name)) {
        walk->survivor.has_spared = true;
        add_visited(walk, pid);
        return;
    }

    // The signal 0 only tests whether the process lives.
    int number = 0;
    if (must_signal(walk, pid)) {
        number = walk->signal;
    }

    int error = kill(pid, number) == 0 ? 0 : errno;
    if (error != ESRCH && walk->survivor.error == 0) {
        walk->survivor.pid = pid;
        walk->survivor.error = error;
    }
    add_visited(walk, pid);
}

// Returns the next numeric entry of a /proc directory, or 0 at the end.
static pid_t next_pid(DIR *directory)
{
    const struct dirent *entry;
    while (directory != NULL && (entry = readdir(directory)) != NULL) {
        if (entry->d_name[0] >= '1' && entry->d_name[0] <= '9') {
            return (pid_t)strtol(entry->d_name, NULL, 10);
        }
    }
    return 0;
}

// Signals the children of `parent`, read from /proc/PID/task/TID/children. Unlike a scan of /proc,
// this takes no longer on a host with many other processes.
static void visit_listed_children(struct walk *walk, pid_t parent)
{
    char path[64], word[16];
    snprintf(path, sizeof path, "/proc/%d/task", (int)parent);
    DIR *threads = opendir(path);
    for (pid_t thread = next_pid(threads); thread != 0; thread = next_pid(threads)) {
        snprintf(path, sizeof path, "/proc/%d/task/%d/children", (int)parent, (int)thread);
        FILE *children = fopen(path, "re");
        while (children != NULL && fscanf(children, "%15s", word) == 1) {
            visit(walk, (pid_t)strtol(word, NULL, 10));
        }
        if (children != NULL) {
            fclose(children);
        }
    }
    if (threads != NULL) {
        closedir(threads);
    }
}

// Returns the parent's pid from /proc/PID/stat, or 0 on error. The format is "PID (NAME) STATE
// PARENT ...", and NAME may itself contain parentheses.
static pid_t parent_of(pid_t pid)
{
    char path[32], text[256];
    snprintf(path, sizeof path, "/proc/%d/stat", (int)pid);
    int fd = open(path, O_RDONLY | O_CLOEXEC);
    if (fd < 0) {
        return 0;
    }
    ssize_t len = read(fd, text, sizeof text - 1);
    close(fd);
    text[len > 0 ? len : 0] = '\0';
    const char *end = strrchr(text, ')');
    return end != NULL && strlen(end) >= 5 ? (pid_t)strtol(end + 4, NULL, 10) : 0;
}

// Finds descendants by reading the parent of every process on the host. Used on kernels without
// CONFIG_PROC_CHILDREN.
static void scan_all(struct walk *walk, pid_t root)
{
    DIR *proc = opendir("/proc");
    for (pid_t pid = next_pid(proc); pid != 0; pid = next_pid(proc)) {
        pid_t parent = parent_of(pid);
        if (parent == root || has_visited(walk, parent)) {
            visit(walk, pid);
        }
    }
    if (proc != NULL) {
        closedir(proc);
    }
}

static void visit_all(struct walk *walk, pid_t root, bool has_lists)
{
    size_t next = walk->count;
    if (!has_lists) {
        scan_all(walk, root);
        return;
    }
    visit_listed_children(walk, root);
    for (; next < walk->count; next++) {
        visit_listed_children(walk, walk->pids[next]);
    }
}

static struct survivor walk_tree(struct walk walk, pid_t root)
{
    bool has_lists = access("/proc/thread-self/children", R_OK) == 0;
    // Walk the tree twice. A process whose parent dies during the first walk is reparented to
    // `root`, where the second walk finds it.
    visit_all(&walk, root, has_lists);
    visit_all(&walk, root, has_lists);
    free(walk.pids);
    return walk.survivor;
}

struct survivor process_tree_signal(pid_t root, pid_t group, int signal)
{
    struct walk walk = {.signal = signal};
    if (group != 0 && kill(-group, signal) == 0) {
        walk.group = group;
    }
    return walk_tree(walk, root);
}

void process_tree_signal_except(bool (*is_exempt)(pid_t pid), int signal)
{
    walk_tree((struct walk){.signal = signal, .is_exempt = is_exempt}, getpid());
}

void process_tree_warn(struct survivor survivor)
{
    if (survivor.error != 0) {
        dprintf(STDERR_FILENO,
                "actorctl: CANNOT KILL process %d: %s. It goes on running without the role. Kill "
                "it by hand, and run actorctl as the command's user or with a delegated cgroup\n",
                (int)survivor.pid, strerror(survivor.error));
    } else if (survivor.pid != 0) {
        dprintf(STDERR_FILENO,
                "actorctl: process %d has not exited after SIGKILL; it may be blocked on a disk "
                "or a file server\n",
                (int)survivor.pid);
    } else if (!survivor.has_spared) {
        dprintf(STDERR_FILENO, "actorctl: CANNOT KILL the rest of the command: its processes are "
                               "not visible in /proc, and go on running without the role\n");
    }
}
