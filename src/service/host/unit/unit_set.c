// SPDX-License-Identifier: MIT
#include "unit_set.h"

#include "base/os/clock.h"
#include "base/os/subprocess.h"
#include "unit_bus.h"
#include "unit_cgroup.h"

#include <fcntl.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>
#include <sys/param.h>
#include <unistd.h>

enum { POLL_MIN_MS = 5, POLL_MAX_MS = 200, KILL_TIMEOUT_MS = 10000, JOBS_BYTES = 32768 };
enum { SKIPS_MAX = 9 }; // only a complete poll finds a unit that has been tied since the start

// Runs `systemctl VERB [OPTION]...` for `count` units. `command` ends in NULL.
static bool systemctl(const char *const *command, const struct unit *units, size_t count,
                      struct subprocess call)
{
    const char *words[UNIT_SET_MAX + 8] = {"systemctl", "--no-ask-password"};
    size_t used = 2;
    while (*command != NULL) {
        words[used++] = *command++;
    }
    words[used++] = "--";
    for (size_t i = 0; i < count; i++) {
        words[used++] = units[i].name;
    }
    call.words = words;
    call.ignores_term = true;
    return subprocess_run(&call) == 0;
}

#define WORDS(...) ((const char *const[]){__VA_ARGS__, NULL})

// --- Polling systemd -----------------------------------------------------------------------------

// State for parsing `systemctl show`, which prints one paragraph of properties per unit, in the
// order of its arguments.
struct poll_state {
    struct unit_set *set;
    const char *jobs; // see struct jobs; NULL: unknown
    size_t at, queried;
    bool is_full;
};

static bool add_unit(struct unit_set *set, const char *name)
{
    for (size_t i = 0; i < set->count; i++) {
        if (strcmp(set->list[i].name, name) == 0) {
            return true;
        }
    }
    if (set->count == UNIT_SET_MAX) {
        return false;
    }
    struct unit *unit = &set->list[set->count];
    snprintf(unit->name, sizeof unit->name, "%s", name);
    unit->has_cgroup_path = unit->is_empty = unit->is_stopping = false;
    unit->active_us = 0;
    unit->stop_pid = 0;
    unit->duty = (struct unit_duty){.since_us = clock_monotonic_ns() / 1000};
    set->count++;
    return true;
}

void unit_set_init(struct unit_set *set, const char *name, bool is_declared)
{
    set->count = 0;
    set->is_declared = is_declared;
    set->restarts = 0;
    set->sound_version = 0;
    add_unit(set, name);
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

static void set_cgroup_path(struct unit *unit, const char *path)
{
    if (!unit->has_cgroup_path && path[0] == '/' && path[1] != '\0') {
        int len = snprintf(unit->cgroup_path, UNIT_PATH_BYTES, "/sys/fs/cgroup%s", path);
        unit->has_cgroup_path = len < UNIT_PATH_BYTES;
    }
}

static void read_relation(struct poll_state *poll, const char *key, const char *other)
{
    struct unit *unit = &poll->set->list[poll->at];
    char word[UNIT_NAME_BYTES + 2];
    if (strcmp(key, "ConsistsOf") == 0 || strcmp(key, "BoundBy") == 0) {
        poll->is_full |= !add_unit(poll->set, other);
    } else if (strcmp(key, "WantedBy") == 0 || strcmp(key, "RequiredBy") == 0) {
        unit->is_wanted |= strcmp(other, poll->set->list[0].name) == 0;
    } else if (strcmp(key, "Before") == 0 && poll->jobs != NULL) {
        snprintf(word, sizeof word, " %s ", other);
        unit->is_blocked |= strstr(poll->jobs, word) != NULL;
    }
}

static void on_property(void *context, char *line)
{
    struct poll_state *poll = context;
    char *value = line;
    const char *key = strsep(&value, "=");
    poll->at += value == NULL;
    if (value == NULL || poll->at >= poll->queried) {
        return;
    }
    unit_state_read(&poll->set->list[poll->at].state, key, value);
    if (strcmp(key, "ControlGroup") == 0) {
        set_cgroup_path(&poll->set->list[poll->at], value);
        poll->set->list[poll->at].has_cgroup = value[0] != '\0';
    }
    while (value != NULL && *value != '\0') {
        read_relation(poll, key, unquote(strsep(&value, " ")));
    }
}

static void note_workload(struct unit *unit)
{
    bool is_stopping = unit->state.activity == UNIT_DEACTIVATING;
    if (!is_stopping || !unit_state_is_same_run(&unit->state, unit->active_us)) {
        unit->is_empty = unit->state.activity == UNIT_ACTIVE && !unit->has_cgroup;
    }
    unit->is_stopping = is_stopping;
    unit->stop_pid = unit->state.runs_stop_command ? unit->state.control_pid : 0;
    unit->active_us = unit->state.active_us;
}

// Queries the state of all listed units. Adds every unit that is tied to a listed unit, and repeats
// until no new unit appears.
static bool poll_units(struct poll_state *poll)
{
    static const char properties[] = "--property=" UNIT_STATE_PROPERTIES
                                     ",ControlGroup,ConsistsOf,BoundBy,WantedBy,RequiredBy,Before";
    struct unit_set *set = poll->set;
    bool has_response = true;
    while (has_response && poll->queried < set->count) {
        poll->at = 0;
        poll->queried = set->count;
        for (struct unit *unit = set->list; unit < set->list + poll->queried; unit++) {
            unit->state = (struct unit_state){0};
            unit->is_wanted = unit->is_blocked = false;
        }
        has_response = systemctl(WORDS("show", properties), set->list, poll->queried,
                                 (struct subprocess){.on_line = on_property, .context = poll});
    }
    for (size_t i = 0; has_response && i < set->count; i++) {
        note_workload(&set->list[i]);
    }
    snprintf(set->cause, sizeof set->cause, "%s", has_response ? "" : "systemctl has failed");
    return has_response;
}

// --- Starting and watching -----------------------------------------------------------------------

enum resource_status unit_set_start(struct unit_set *set)
{
    struct poll_state poll = {.set = set};
    if (!poll_units(&poll)) {
        return RESOURCE_FAILED;
    }
    if (poll.is_full) {
        snprintf(set->cause, sizeof set->cause,
                 "more than %d units belong to this unit, which is too many to monitor",
                 UNIT_SET_MAX);
        return RESOURCE_FAILED;
    }
    // Clear earlier failures, which would otherwise look like new ones and count toward the units'
    // start limits.
    systemctl(WORDS("reset-failed"), set->list, set->count, (struct subprocess){.is_quiet = true});
    for (struct unit *unit = set->list; unit < set->list + set->count; unit++) {
        unit->duty = (struct unit_duty){.is_declared = set->is_declared && unit == set->list,
                                        .is_wanted = unit->is_wanted || unit == set->list,
                                        .since_us = clock_monotonic_ns() / 1000};
    }
    return systemctl(WORDS("start", "--no-block"), set->list, 1, (struct subprocess){0})
               ? RESOURCE_CHANGING
               : RESOURCE_FAILED;
}

static void name_culprit(struct unit_set *set, const struct unit *unit)
{
    if (unit != set->list) {
        snprintf(set->cause, sizeof set->cause, "see `systemctl status %.255s`", unit->name);
    }
}

enum resource_status unit_set_monitor(struct unit_set *set)
{
    enum resource_status worst = RESOURCE_RUNNING;
    uint64_t version = set->is_declared ? unit_bus_version(set) : 0;
    if (version != 0 && version == set->sound_version && set->skipped++ < SKIPS_MAX) {
        return RESOURCE_RUNNING;
    }
    set->sound_version = 0;
    set->skipped = 0;
    if (!poll_units(&(struct poll_state){.set = set})) {
        return RESOURCE_UNKNOWN;
    }
    set->restarts = 0;
    for (struct unit *unit = set->list; unit < set->list + set->count; unit++) {
        bool is_stopped_by_hand = false;
        enum resource_status status =
            unit_state_judge(&unit->state, &unit->duty, &is_stopped_by_hand);
        if (is_stopped_by_hand) {
            dprintf(STDERR_FILENO,
                    "actorctl: %s was stopped by hand, so it runs on no host; start it again, or "
                    "run `actorctl move`, or after a pause `actorctl resume`\n",
                    unit->name);
        }
        if (status > worst) {
            worst = status;
            name_culprit(set, unit);
        }
        set->restarts += unit->state.is_oneshot ? 0 : unit->state.restarts;
    }
    set->sound_version = worst == RESOURCE_RUNNING ? version : 0;
    return worst;
}

enum resource_status unit_set_probe(struct unit_set *set)
{
    set->count = 1; // a unit may have been untied since the last probe
    if (!poll_units(&(struct poll_state){.set = set})) {
        return RESOURCE_UNKNOWN;
    }
    for (const struct unit *unit = set->list; unit < set->list + set->count; unit++) {
        bool is_stopping = set->is_declared && unit->state.activity == UNIT_DEACTIVATING;
        if (is_stopping || unit_state_is_stray(&unit->state)) {
            name_culprit(set, unit);
            return RESOURCE_RUNNING;
        }
    }
    if (!set->list[0].state.is_loaded) {
        snprintf(set->cause, sizeof set->cause, "the unit is absent, masked or invalid");
        return RESOURCE_ABSENT;
    }
    return RESOURCE_STOPPED;
}

// --- Stopping ------------------------------------------------------------------------------------

// The jobs that systemd has queued.
struct jobs {
    char cgroups[4096];      // the contents of /proc/self/cgroup, which name this process's unit
    bool is_ours_stopping;   // the agent or a runner is being stopped, and waits for this process
    char others[JOBS_BYTES]; // the other units with a job, except targets, each between blanks
};

static void on_job(void *context, char *line)
{
    struct jobs *jobs = context;
    char path[UNIT_NAME_BYTES + 1] = "/", *name = path + 1, type[16], state[16];
    if (sscanf(line, "%*u %255s %15s %15s", name, type, state) != 3) {
        return;
    }
    const char *suffix = strrchr(name, '.');
    size_t used = strlen(jobs->others);
    if (strncmp(name, "actord", strlen("actord")) == 0 || strstr(jobs->cgroups, path) != NULL) {
        jobs->is_ours_stopping |= strcmp(type, "stop") == 0 || strcmp(type, "restart") == 0;
    } else if (suffix != NULL && strcmp(suffix, ".target") != 0) {
        snprintf(jobs->others + used, sizeof jobs->others - used, " %s ", name);
    }
}

static void list_jobs(struct jobs *jobs)
{
    int fd = open("/proc/self/cgroup", O_RDONLY | O_CLOEXEC);
    if (fd >= 0) {
        (void)!read(fd, jobs->cgroups, sizeof jobs->cgroups - 1);
        close(fd);
    }
    systemctl(WORDS("list-jobs", "--no-legend", "--full"), NULL, 0,
              (struct subprocess){.on_line = on_job, .context = jobs});
}

// systemd stops a unit only after all units that are ordered after it. Those may include the agent
// or this runner, as with a socket unit at shutdown, and they in turn wait for the unit. A unit
// that waits for nothing else is therefore stopped out of order.
static void break_deadlock(struct unit_set *set)
{
    struct jobs jobs = {0};
    list_jobs(&jobs);
    if (!jobs.is_ours_stopping ||
        !poll_units(&(struct poll_state){.set = set, .jobs = jobs.others})) {
        return;
    }
    for (const struct unit *unit = set->list; unit < set->list + set->count; unit++) {
        if (!unit->is_blocked && !unit_state_is_down(&unit->state) &&
            unit->state.activity != UNIT_DEACTIVATING) {
            systemctl(WORDS("stop", "--no-block", "--job-mode=ignore-dependencies"), unit, 1,
                      (struct subprocess){0});
        }
    }
}

enum resource_status unit_set_stop(struct unit_set *set)
{
    bool needs_job = true;
    for (int pause_ms = POLL_MIN_MS;; pause_ms = MIN(2 * pause_ms, POLL_MAX_MS)) {
        bool is_accepted = !needs_job || systemctl(WORDS("stop", "--no-block"), set->list,
                                                   set->count, (struct subprocess){0});
        bool is_down = true, is_waiting = false;
        poll(NULL, 0, pause_ms);
        if (!poll_units(&(struct poll_state){.set = set})) {
            return RESOURCE_FAILED;
        }
        needs_job = false;
        for (const struct unit *unit = set->list; unit < set->list + set->count; unit++) {
            bool is_up =
                !unit_state_is_down(&unit->state) && unit->state.activity != UNIT_DEACTIVATING;
            is_down &= unit_state_is_down(&unit->state);
            is_waiting |= is_up && unit->state.has_job;
            needs_job |= is_up && !unit->state.has_job;
        }
        if (is_down || (needs_job && !is_accepted)) {
            return is_down ? RESOURCE_STOPPED : RESOURCE_FAILED;
        }
        if (is_waiting) {
            break_deadlock(set);
        }
    }
}

void unit_set_kill_cgroups(struct unit_set *set)
{
    for (struct unit *unit = set->list; unit < set->list + set->count; unit++) {
        // Spare a stopping unit whose workload has ended, since its processes are stop commands.
        if (unit->is_stopping && unit->is_empty) {
            continue;
        }
        if (unit->has_cgroup_path) {
            unit_cgroup_kill(unit->cgroup_path, unit->stop_pid);
            unit->is_empty |= unit->is_stopping;
        }
    }
}

// The units' states, apart from the set, which the caller must not change.
struct states {
    size_t at;
    struct unit_state list[UNIT_SET_MAX];
};

static void on_state(void *context, char *line)
{
    struct states *states = context;
    char *value = line;
    const char *key = strsep(&value, "=");
    states->at += value == NULL;
    if (value != NULL && states->at < UNIT_SET_MAX) {
        unit_state_read(&states->list[states->at], key, value);
    }
}

// `systemctl stop` prevents an automatic restart. `systemctl kill` covers units that have begun to
// start since the last poll, and systems without cgroup.kill. In any other unit the workload is
// dead, so the processes there are stop commands.
//
// At the deadline the runner kills all descendants of the supervisor, including its systemctl, and
// then calls this itself. An interrupted call therefore neither escalates nor reports success.
bool unit_set_kill(const struct unit_set *set, bool is_final)
{
    bool is_interrupted = false;
    struct states states = {0};
    const struct subprocess quiet = {
        .is_quiet = true, .timeout_ms = KILL_TIMEOUT_MS, .is_interrupted = &is_interrupted};
    const struct subprocess query = {.on_line = on_state,
                                     .context = &states,
                                     .timeout_ms = KILL_TIMEOUT_MS,
                                     .is_interrupted = &is_interrupted};
    bool is_stopping = systemctl(WORDS("stop", "--no-block"), set->list, set->count,
                                 (struct subprocess){.timeout_ms = KILL_TIMEOUT_MS});
    bool has_states =
        !is_final && access("/sys/fs/cgroup/init.scope/cgroup.kill", W_OK) == 0 &&
        systemctl(WORDS("show", "--property=" UNIT_STATE_PROPERTIES), set->list, set->count, query);
    if (!has_states && !is_interrupted) {
        systemctl(WORDS("kill", "--signal=KILL"), set->list, set->count, quiet);
    }
    for (size_t i = 0; has_states && i < set->count; i++) {
        if (states.list[i].start_us != 0 &&
            !unit_state_is_same_run(&states.list[i], set->list[i].active_us)) {
            systemctl(WORDS("kill", "--signal=KILL"), &set->list[i], 1, quiet);
        }
    }
    return is_stopping && !is_interrupted;
}
