// SPDX-License-Identifier: MIT
// Starts, polls and stops systemd units.
//
// The units' processes are children of systemd, so killing this task does not kill them. The task
// therefore lists the units in shared memory, where its parent processes (the runner and the
// supervisor) find them and kill them.
#include "unit_task.h"

#include "systemctl.h"

#include <fcntl.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/param.h>
#include <time.h>
#include <unistd.h>

// The interval for polling systemd starts short, to learn the units' cgroups soon after they start,
// and then doubles.
enum { POLL_MIN_NS = 50000000, POLL_MAX_NS = 999999999, PATH_BYTES = 1024 };

// The list of units, in memory shared with the parent processes. The writing process may be killed
// at any moment, so a name is valid only once `count` covers it, and a `kill_file` only once
// `has_kill_file` is set.
struct units {
    const char *name;
    atomic_bool may_run; // set before `systemctl start`, cleared once systemd stops the units
    atomic_size_t count;
    struct unit {
        char name[UNIT_NAME_BYTES];
        char kill_file[PATH_BYTES];
        atomic_bool has_kill_file;
    } list[SYSTEMCTL_UNITS_MAX];
};

static bool call_for_all(const struct units *units, struct systemctl_call call)
{
    for (size_t i = 0; i < units->count; i++) {
        call.units[i] = units->list[i].name;
    }
    return systemctl_run(&call);
}

// --- Polling systemd -----------------------------------------------------------------------------

// State for parsing `systemctl show`, which prints one paragraph of properties per unit, in the
// order of its arguments.
struct poll_state {
    struct units *units;
    size_t at;
    bool is_failed, is_oneshot; // properties of the unit being parsed
    const char *failed;         // the name of a failed unit; NULL: none
    bool is_full;
};

static void add_unit(struct poll_state *poll, const char *name)
{
    struct units *units = poll->units;
    for (size_t i = 0; i < units->count; i++) {
        if (strcmp(units->list[i].name, name) == 0) {
            return;
        }
    }
    if (units->count == SYSTEMCTL_UNITS_MAX) {
        poll->is_full = true;
        return;
    }
    struct unit *unit = &units->list[units->count];
    snprintf(unit->name, sizeof unit->name, "%s", name);
    unit->has_kill_file = false;
    units->count++;
}

// Removes systemctl's quoting from a unit name, in place. systemctl quotes a name that contains a
// backslash, and doubles the backslash.
static char *unquote(char *word)
{
    if (word[0] != '"') {
        return word;
    }
    char *to = word;
    for (const char *from = word + 1; *from != '"' && *from != '\0'; from++) {
        from += from[0] == '\\' && from[1] != '\0';
        *to++ = *from;
    }
    *to = '\0';
    return word;
}

static void set_kill_file(struct unit *unit, const char *path)
{
    if (!unit->has_kill_file && path[0] == '/' && path[1] != '\0') {
        int len = snprintf(unit->kill_file, PATH_BYTES, "/sys/fs/cgroup%s/cgroup.kill", path);
        unit->has_kill_file = len < PATH_BYTES;
    }
}

// Finishes parsing one unit, and records it if it has failed. A failed oneshot unit is ignored:
// giving up the leadership for it would make the nodes repeat the job in turn forever.
static void end_paragraph(struct poll_state *poll)
{
    if (poll->is_failed && !poll->is_oneshot) {
        poll->failed = poll->units->list[poll->at].name;
    }
    poll->is_failed = poll->is_oneshot = false;
    poll->at++;
}

static void on_property(void *context, char *line)
{
    struct poll_state *poll = context;
    char *value = line;
    const char *key = strsep(&value, "=");
    if (poll->at >= poll->units->count) {
        return;
    }
    if (value == NULL) {
        end_paragraph(poll);
    } else if (strcmp(key, "ActiveState") == 0) {
        poll->is_failed = strcmp(value, "failed") == 0;
    } else if (strcmp(key, "Type") == 0) {
        poll->is_oneshot = strcmp(value, "oneshot") == 0;
    } else if (strcmp(key, "ControlGroup") == 0) {
        set_kill_file(&poll->units->list[poll->at], value);
    } else if (strcmp(key, "ConsistsOf") == 0 || strcmp(key, "BoundBy") == 0) {
        while (value != NULL && *value != '\0') {
            add_unit(poll, unquote(strsep(&value, " ")));
        }
    }
}

// Queries the state of all listed units. Adds every unit that depends on a listed unit through
// PartOf= or BindsTo=, and repeats until no new unit appears.
static bool poll_units(struct units *units, struct poll_state *poll)
{
    bool has_response = true;
    for (size_t queried = 0; has_response && queried < units->count;) {
        queried = units->count;
        *poll = (struct poll_state){.units = units};
        has_response = call_for_all(
            units, (struct systemctl_call){
                       .verb = "show",
                       .option = "--property=ActiveState,Type,ControlGroup,ConsistsOf,BoundBy",
                       .on_line = on_property,
                       .context = poll});
        end_paragraph(poll);
    }
    return has_response;
}

// --- Starting and stopping -----------------------------------------------------------------------

static bool start_units(struct units *units)
{
    struct poll_state poll = {.units = units};
    sigset_t pending;
    units->count = 0;
    add_unit(&poll, units->name);
    if (!poll_units(units, &poll)) {
        return false;
    }
    if (poll.is_full) {
        dprintf(
            STDERR_FILENO,
            "actorctl: %s: more than %d units belong to this unit, which is too many to monitor\n",
            units->name, SYSTEMCTL_UNITS_MAX);
        return false;
    }
    // Clear earlier failures, which would otherwise look like new ones and count toward the units'
    // start limits.
    call_for_all(units, (struct systemctl_call){.verb = "reset-failed", .is_quiet = true});
    if (sigpending(&pending) == 0 && sigismember(&pending, SIGTERM) == 1) {
        return true; // SIGTERM has already arrived, so do not start the unit
    }
    units->may_run = true;
    return systemctl_run(
        &(struct systemctl_call){.verb = "start", .option = "--no-block", .units = {units->name}});
}

// Polls the units until one fails (returns false) or SIGTERM arrives (returns true).
static bool watch_units(struct units *units, const sigset_t *stop)
{
    struct timespec interval = {.tv_nsec = POLL_MIN_NS};
    while (sigtimedwait(stop, NULL, &interval) != SIGTERM) {
        struct poll_state poll = {0};
        if (poll_units(units, &poll) && poll.failed != NULL) {
            dprintf(STDERR_FILENO, "actorctl: %s has failed: giving up the role\n", poll.failed);
            return false;
        }
        interval.tv_nsec = MIN(2 * interval.tv_nsec, POLL_MAX_NS);
    }
    return true;
}

// Starts the unit, monitors it, and finally stops it. `systemctl stop` is given all dependent units
// too, because it waits only for the units on its command line.
static int run_units(const void *context)
{
    struct units *units = (struct units *)context;
    sigset_t stop;
    sigemptyset(&stop);
    sigaddset(&stop, SIGTERM);
    sigprocmask(SIG_BLOCK, &stop, NULL);
    bool is_ok = start_units(units) && watch_units(units, &stop);
    if (units->may_run && call_for_all(units, (struct systemctl_call){.verb = "stop"})) {
        units->may_run = false;
    }
    return is_ok ? 0 : 1;
}

// Kills the units' processes. Writing to cgroup.kill works at once, even if systemd is busy.
// `systemctl stop` then prevents an automatic restart, and `systemctl kill` covers units that are
// still starting and systems without cgroup.kill.
static void kill_units(const void *context)
{
    struct units *units = (struct units *)context;
    if (!units->may_run) {
        return;
    }
    for (size_t i = 0; i < units->count; i++) {
        const struct unit *unit = &units->list[i];
        int fd = unit->has_kill_file ? open(unit->kill_file, O_WRONLY | O_CLOEXEC) : -1;
        if (fd >= 0) {
            (void)!write(fd, "1", 1);
            close(fd);
        }
    }
    bool is_stopping =
        call_for_all(units, (struct systemctl_call){.verb = "stop", .option = "--no-block"});
    call_for_all(units, (struct systemctl_call){
                            .verb = "kill", .option = "--signal=KILL", .is_quiet = true});
    units->may_run = !is_stopping;
}

bool unit_task_create(struct task *task, const char *name)
{
    struct units *units =
        mmap(NULL, sizeof *units, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    if (units == MAP_FAILED) {
        return false;
    }
    units->name = name;
    *task = (struct task){.run = run_units, .clean_up = kill_units, .context = units};
    return true;
}
