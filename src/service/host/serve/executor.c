// SPDX-License-Identifier: MIT
#include "executor.h"

#include "base/os/clock.h"
#include "guardian.h"
#include "reload_plan.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/param.h>
#include <sys/wait.h>
#include <unistd.h>

#define WAIT_MAX_NS (NS_PER_S / 4)
#define PROBE_MIN_NS (2 * NS_PER_S)
#define KILL_TIMEOUT_NS (30 * NS_PER_S)

enum { WORKER_STATUS = 64 }; // a worker exits with this plus the enum resource_status

static const struct resource_kind *const kinds[] = {
#ifdef HAVE_MNL
    &vip_kind,
#endif
    &ocf_kind, &container_kind, &unit_kind, &exec_kind, &check_kind};

static sigset_t awaited_signals(void)
{
    static const int numbers[] = {SIGCHLD, SIGTERM, SIGINT, SIGHUP, SIGQUIT, SIGPIPE};
    sigset_t signals;
    sigemptyset(&signals);
    for (size_t i = 0; i < sizeof numbers / sizeof *numbers; i++) {
        sigaddset(&signals, numbers[i]);
    }
    return signals;
}

void executor_init(struct executor *executor, struct service *service, enum sequence_mode mode)
{
    const sigset_t signals = awaited_signals();
    sigprocmask(SIG_BLOCK, &signals, NULL);
    *executor = (struct executor){.service = service,
                                  .resources = mode == SEQUENCE_STANDBY ? service->standing_by
                                                                        : service->leading,
                                  .sequence.mode = mode};
    for (int i = 0; mode != SEQUENCE_STANDBY && i < SEQUENCE_ITEMS_MAX; i++) {
        service->leading[i].state = NULL;
    }
}

static bool is_standby(const struct executor *executor)
{
    return executor->sequence.mode == SEQUENCE_STANDBY;
}

static void update_state(struct executor *executor, int index)
{
    const struct item *item = &executor->sequence.items[index];
    bool must_run = executor->sequence.mode == SEQUENCE_LEADING && item->is_wanted;
    bool is_up = item->phase == PHASE_ACTIVE && (item->type != ITEM_CHECK || item->has_passed);
    bool has_failed_check = item->type == ITEM_CHECK && item->status == RESOURCE_FAILED;
    executor->resources[index].rank = item->rank;
    if (must_run && (item->is_unmanaged || item->needs_start)) {
        bool is_running = item->status == RESOURCE_RUNNING;
        executor->resources[index].state = is_running ? "running" : "stopped";
        return;
    }
    executor->resources[index].state =
        sequence_is_free(item)      ? NULL
        : item->phase == PHASE_IDLE ? (item->status == RESOURCE_ABSENT ? "absent" : "stopped")
        : !must_run ? (item->failures > 0 && item->type != ITEM_CHECK ? "stuck" : "stopping")
        : !is_up    ? (has_failed_check ? "failing" : "starting")
        : item->status <= RESOURCE_UNKNOWN ? "running"
                                           : "failing";
}

// --- Definitions ---------------------------------------------------------------------------------

static const struct resource_kind *kind_of(const json_t *definition)
{
    const char *name = json_string_value(json_object_get(definition, "kind"));
    for (size_t i = 0; name != NULL && i < sizeof kinds / sizeof *kinds; i++) {
        if (strcmp(kinds[i]->name, name) == 0) {
            return kinds[i];
        }
    }
    return NULL;
}

// Returns whether the resource has the definition, or has been changed to it without a stop.
static bool adopt(struct resource *resource, struct item *item, json_t *definition)
{
    json_t *old = resource->definition;
    if (json_equal(old, definition)) {
        return true;
    }
    if (reload_plan_is_same(old, definition)) {
        // The pointer must stay, because a worker follows it into its own copy of the heap.
        json_object_clear(old);
        json_object_update(old, definition);
        resource->kind->init(resource);
        item->monitor_ns = 0;
        return true;
    }
    const struct resource_kind *kind = kind_of(definition);
    if (kind == NULL || kind != resource->kind || kind->update == NULL) {
        return false;
    }
    resource->definition = definition;
    bool is_updated = kind->update(resource);
    resource->definition = is_updated ? json_incref(definition) : old;
    if (is_updated) {
        json_decref(old);
    }
    return is_updated;
}

static void retire(struct executor *executor, int index)
{
    struct resource *resource = &executor->resources[index];
    executor->sequence.items[index].is_wanted = false;
    if (is_standby(executor) && resource->kind->release != NULL) {
        resource->kind->release(resource);
    }
}

static void add_resource(struct executor *executor, json_t *definition, int rank)
{
    int index = 0;
    while (!sequence_is_free(&executor->sequence.items[index])) {
        index++;
    }
    struct resource *resource = &executor->resources[index];
    struct item *item = &executor->sequence.items[index];
    if (item->rank != 0) {
        json_decref(resource->definition);
    }
    resource->may_run = resource->has_run = resource->is_hung = resource->is_unanswered = false;
    resource->is_unfinished = false;
    resource->kind = kind_of(definition);
    resource->definition = json_incref(definition);
    resource->view = &executor->service->view;
    resource->restarts = 0;
    resource->interval_ns = resource->timeout_ns = 0;
    snprintf(resource->name, sizeof resource->name, "%s", resource_text(resource, "name"));
    resource->kind->init(resource);
    *item = (struct item){.type = resource->kind->type,
                          .is_wanted = true,
                          .rank = rank,
                          .status = RESOURCE_STOPPED,
                          .fall = (int)json_integer_value(json_object_get(definition, "fall"))};
}

// Returns a new list of the definitions in the order of starting. `indexes` receives their items.
static json_t *list_definitions(const struct executor *executor, int *indexes)
{
    json_t *list = json_array();
    for (int rank = 1; rank <= SEQUENCE_ITEMS_MAX / 2; rank++) {
        for (int i = 0; i < SEQUENCE_ITEMS_MAX; i++) {
            if (executor->sequence.items[i].is_wanted && executor->sequence.items[i].rank == rank) {
                indexes[json_array_size(list)] = i;
                json_array_append(list, executor->resources[i].definition);
            }
        }
    }
    return list;
}

// Ranks begin at 1, so that 0 marks an item that has never had a definition. Retired resources
// keep their old order, behind all others, so that they are always stopped first.
static void replace_resources(struct executor *executor, const json_t *list)
{
    struct item *items = executor->sequence.items;
    bool is_kept[SEQUENCE_ITEMS_MAX] = {false};
    int kept[SEQUENCE_ITEMS_MAX] = {0}, indexes[SEQUENCE_ITEMS_MAX] = {0};
    size_t count = MIN(json_array_size(list), SEQUENCE_ITEMS_MAX / 2);
    json_t *before = list_definitions(executor, indexes);
    reload_plan_match(before, list, !is_standby(executor), kept);
    json_decref(before);
    for (size_t at = 0; at < count; at++) {
        if (kept[at] >= 0) {
            int i = indexes[kept[at]];
            is_kept[i] = adopt(&executor->resources[i], &items[i], json_array_get(list, at));
            kept[at] = is_kept[i] ? i : -1;
        }
    }
    for (int i = 0; i < SEQUENCE_ITEMS_MAX; i++) {
        if (items[i].is_wanted && !is_kept[i]) {
            retire(executor, i);
            items[i].rank += SEQUENCE_ITEMS_MAX / 2;
        }
    }
    for (size_t at = 0; at < count; at++) {
        json_t *definition = json_array_get(list, at);
        if (kept[at] >= 0) {
            items[kept[at]].rank = (int)at + 1;
        } else if (kind_of(definition) != NULL) {
            add_resource(executor, definition, (int)at + 1);
        }
    }
}

// Whether resources that an earlier update has removed are still being stopped.
static bool is_retiring(const struct sequence *sequence)
{
    bool is_any = false;
    for (int i = 0; i < SEQUENCE_ITEMS_MAX; i++) {
        is_any |= !sequence->items[i].is_wanted && !sequence_is_free(&sequence->items[i]);
    }
    return is_any;
}

// The epoch is made part of the command's definition, so that a new one restarts only the command.
void executor_update(struct executor *executor)
{
    struct sequence *sequence = &executor->sequence;
    int64_t epoch = is_standby(executor) ? 0 : executor->service->view.epoch;
    if (sequence->mode == SEQUENCE_STOPPING || sequence->is_paused || is_retiring(sequence)) {
        return;
    }
    executor->version = epoch == executor->epoch ? executor->version : 0;
    json_t *definition = service_read(executor->service, &executor->version);
    if (definition == NULL) {
        return;
    }
    const json_t *list = json_object_get(definition, "resources");
    for (size_t i = 0; i < json_array_size(list); i++) {
        if (kind_of(json_array_get(list, i)) == &exec_kind) {
            json_object_set_new(json_array_get(list, i), "epoch", json_integer(epoch));
        }
    }
    executor->epoch = epoch;
    executor->has_grace = json_is_true(json_object_get(definition, "has_grace"));
    sequence->grace_ns = (int64_t)(json_number_value(json_object_get(definition, "grace")) * 1e9);
    sequence->startup_ns =
        (int64_t)(json_number_value(json_object_get(definition, "startup")) * 1e9);
    executor->unmount_s = json_number_value(json_object_get(definition, "unmount"));
    int device = 0, timeout_s = 0;
    json_unpack(definition, "{s:{s:i, s:i}}", "watchdog", "device", &device, "timeout", &timeout_s);
    watchdog_configure(&executor->watchdog, executor->service->name, device, timeout_s);
    if (executor->defers_resources) {
        executor->version = 0;
    } else {
        replace_resources(executor, list);
    }
    json_decref(definition);
}

void executor_close(struct executor *executor)
{
    for (int i = 0; i < SEQUENCE_ITEMS_MAX; i++) {
        if (executor->sequence.items[i].is_wanted) {
            retire(executor, i);
        }
        if (executor->sequence.items[i].rank != 0) {
            json_decref(executor->resources[i].definition);
        }
    }
}

// --- Results -------------------------------------------------------------------------------------

static void log_finding(const struct executor *executor, const struct resource *resource,
                        enum finding finding)
{
    static const char *const texts[][2] = {
        [FINDING_STARTED] = {"has started", ""},
        [FINDING_STOPPED] = {"has stopped", ""},
        [FINDING_STRAY] = {"runs although this node does not lead", ": stopping it"},
        [FINDING_ABSENT] = {"cannot run on this host", ""},
        [FINDING_STUCK] = {"CANNOT BE STOPPED", ": trying again; stop it by hand"},
        [FINDING_NOT_STARTED] = {"has not started", ": giving up the role"},
        [FINDING_FAILED] = {"has failed", ": giving up the role"},
        [FINDING_ENDED] = {"has ended", ": giving up the role"},
        [FINDING_CRASH_LOOP] = {"keeps restarting", ": giving up the role"},
    };
    bool has_cause = finding > FINDING_STOPPED && resource->cause[0] != '\0';
    struct task_failure *failure = &executor->service->view.failure;
    if (finding >= FINDING_NOT_STARTED && failure->time_ns == 0) {
        // A check's name is its command, which may contain a secret.
        snprintf(failure->resource, sizeof failure->resource, "%s%s%.128s", resource->kind->name,
                 resource->kind == &check_kind ? "" : " ",
                 resource->kind == &check_kind ? "" : resource->name);
        snprintf(failure->cause, sizeof failure->cause, "%s%s%.160s", texts[finding][0],
                 has_cause ? ", " : "", resource->cause);
        failure->is_external = resource->has_external_fault;
        failure->time_ns = clock_boottime_ns();
    }
    if (finding != FINDING_NONE) {
        service_log(executor->service, "%s %s %s%s%s%s%s", resource->kind->name, resource->name,
                    texts[finding][0], has_cause ? " (" : "", has_cause ? resource->cause : "",
                    has_cause ? ")" : "", texts[finding][1]);
    }
}

// Returns, only once, whether the last keeper was killed during a start or stop of the resource. A
// probe may not see what that has left behind.
static bool take_unfinished(struct service *service, const struct resource *resource)
{
    for (int i = 0; i < SEQUENCE_ITEMS_MAX; i++) {
        struct resource *old = &service->leading[i];
        if (old->is_unfinished && old->kind == resource->kind &&
            strcmp(old->name, resource->name) == 0) {
            old->is_unfinished = false;
            return true;
        }
    }
    return false;
}

static void finish(struct executor *executor, int index, enum resource_status status)
{
    struct resource *resource = &executor->resources[index];
    struct item *item = &executor->sequence.items[index];
    executor->workers[index].pid = 0;
    resource->is_unfinished = false;
    if (is_standby(executor) && take_unfinished(executor->service, resource) &&
        status == RESOURCE_STOPPED) {
        status = resource_explain(resource, RESOURCE_FAILED, "its start or stop was interrupted");
    }
    item->interval_ns = MAX(resource->interval_ns, is_standby(executor) ? PROBE_MIN_NS : 0);
    enum finding finding = sequence_result(&executor->sequence, index, status, resource->restarts,
                                           clock_boottime_ns());
    resource->has_run |=
        finding == FINDING_STARTED || (resource->may_run && status == RESOURCE_RUNNING);
    if (item->phase == PHASE_IDLE) {
        resource->may_run = false;
        guardian_dismiss(resource);
    }
    if (finding == FINDING_FAILED && item->type == ITEM_CHECK && !executor->has_grace) {
        for (int i = 0; i < SEQUENCE_ITEMS_MAX; i++) {
            if (executor->sequence.items[i].is_wanted) {
                executor->resources[i].is_hung = true;
            }
        }
    }
    log_finding(executor, resource, finding);
}

// A manager that does not respond says nothing about its processes, whereas an OCF agent or a check
// that does not respond has failed.
static void finish_without_result(struct executor *executor, int index, const char *cause)
{
    const struct item *item = &executor->sequence.items[index];
    bool is_unknown = item->action == ACTION_MONITOR && item->type == ITEM_PROCESS;
    finish(executor, index,
           resource_explain(&executor->resources[index],
                            is_unknown ? RESOURCE_UNKNOWN : RESOURCE_FAILED, "%s", cause));
}

static void on_exit_of(struct executor *executor, pid_t pid, int status)
{
    int result = WIFEXITED(status) ? WEXITSTATUS(status) - WORKER_STATUS : -1;
    for (int i = 0; i < SEQUENCE_ITEMS_MAX; i++) {
        if (executor->workers[i].pid != pid) {
            continue;
        }
        if (result >= RESOURCE_RUNNING && result <= RESOURCE_ABSENT) {
            finish(executor, i, (enum resource_status)result);
        } else {
            kill(-pid, SIGKILL); // a start must not complete after the stop
            finish_without_result(executor, i, "the action was killed");
        }
    }
}

// --- Actions -------------------------------------------------------------------------------------

// The program of a command may lie on a file system that an OCF resource mounts only on the leader.
static resource_action_fn *probe_of(const struct executor *executor,
                                    const struct resource_kind *kind)
{
    bool has_ocf = sequence_find_type(&executor->sequence, ITEM_EXTERNAL) != NULL;
    return kind == &exec_kind && has_ocf ? NULL : kind->probe;
}

static resource_action_fn *function_of(const struct executor *executor, struct step step)
{
    const struct resource_kind *kind = executor->resources[step.index].kind;
    return step.action == ACTION_START  ? kind->start
           : step.action == ACTION_STOP ? kind->stop
           : step.action == ACTION_KILL ? kind->kill
           : is_standby(executor)       ? probe_of(executor, kind)
                                        : kind->monitor;
}

static void abort_worker(struct worker *worker)
{
    if (worker->pid != 0) {
        kill(-worker->pid, SIGKILL);
        worker->pid = 0;
    }
}

// The grace period, and not the timeout, limits the stop of a resource that can be killed.
static int64_t timeout_of(const struct resource *resource, enum action action)
{
    if (action == ACTION_KILL) {
        return KILL_TIMEOUT_NS;
    }
    if (action == ACTION_STOP) {
        return resource->kind->type == ITEM_PROCESS ? INT64_MAX / 2
                                                    : resource_timeout_ns(resource, "stop");
    }
    return resource_timeout_ns(resource, action == ACTION_START ? "start" : "monitor");
}

// Runs in a worker. The start or stop of an OCF resource first waits for the rest of a killed one.
static enum resource_status work(const struct executor *executor, struct step step,
                                 resource_action_fn *function)
{
    struct service *service = executor->service;
    struct resource *resource = &executor->resources[step.index];
    const struct timespec pause = clock_timespec(WAIT_MAX_NS);
    if (resource->kind->type != ITEM_EXTERNAL || step.action == ACTION_MONITOR) {
        return function(resource);
    }
    while (service_has_unfinished_action(service)) {
        nanosleep(&pause, NULL);
    }
    service->action_group = watchdog_is_armed(&executor->watchdog) ? getpid() : 0;
    enum resource_status status =
        step.action == ACTION_START ? guardian_start(service, resource) : function(resource);
    service->action_group = 0;
    return status;
}

static void start_worker(struct executor *executor, struct step step, resource_action_fn *function)
{
    const struct resource *resource = &executor->resources[step.index];
    pid_t pid = fork();
    if (pid == 0) {
        setpgid(0, 0);
        _exit(WORKER_STATUS + (int)work(executor, step, function));
    }
    if (pid < 0) {
        finish_without_result(executor, step.index, strerror(errno));
        return;
    }
    setpgid(pid, pid);
    executor->workers[step.index] = (struct worker){
        .pid = pid, .deadline_ns = clock_boottime_ns() + timeout_of(resource, step.action)};
}

static void execute(struct executor *executor, struct step step)
{
    struct resource *resource = &executor->resources[step.index];
    if (step.action == ACTION_CANCEL) {
        abort_worker(&executor->workers[step.index]);
        return;
    }
    resource_action_fn *function = function_of(executor, step);
    resource->cause[0] = '\0';
    if (step.action == ACTION_START || executor->sequence.items[step.index].is_unmanaged) {
        resource->may_run = true;
    }
    resource->is_unfinished = resource->kind == &ocf_kind && step.action != ACTION_MONITOR;
    if (function == NULL) {
        finish(executor, step.index,
               step.action == ACTION_START ? RESOURCE_RUNNING : RESOURCE_STOPPED);
    } else if (resource->kind->is_instant) {
        finish(executor, step.index, function(resource));
    } else {
        start_worker(executor, step, function);
    }
}

static void report_stuck(const struct executor *executor, struct feeder_slot *slot)
{
    int index = sequence_find_stuck(&executor->sequence, clock_boottime_ns());
    if (index >= 0 && !slot->facts.is_stuck) {
        const struct resource *resource = &executor->resources[index];
        snprintf(slot->stuck, sizeof slot->stuck, "%.10s %.64s", resource->kind->name,
                 resource->name);
    }
    slot->facts.is_stuck = index >= 0;
}

int64_t executor_run(struct executor *executor)
{
    struct step step;
    while ((step = sequence_next(&executor->sequence, clock_boottime_ns())).action != ACTION_NONE) {
        execute(executor, step);
    }
    for (int i = 0; i < SEQUENCE_ITEMS_MAX; i++) {
        if (executor->sequence.items[i].rank != 0) {
            update_state(executor, i);
        }
    }
    if (!is_standby(executor) && !is_retiring(&executor->sequence)) {
        executor->service->applied = executor->version;
    }
    if (watchdog_is_armed(&executor->watchdog)) {
        report_stuck(executor, executor->watchdog.slot);
    }
    return step.next_ns;
}

bool executor_wait(struct executor *executor, int64_t until_ns, pid_t *child)
{
    const sigset_t signals = awaited_signals();
    int64_t left_ns = until_ns - clock_boottime_ns();
    const struct timespec pause = clock_timespec(MIN(MAX(left_ns, 0), WAIT_MAX_NS));
    int number = sigtimedwait(&signals, NULL, &pause), status = 0;
    pid_t pid = 0;
    while ((pid = waitpid(-1, &status, WNOHANG)) > 0) {
        *child = pid != *child ? *child : 0;
        on_exit_of(executor, pid, status);
    }
    for (int i = 0; i < SEQUENCE_ITEMS_MAX; i++) {
        struct worker *worker = &executor->workers[i];
        if (worker->pid != 0 && clock_boottime_ns() >= worker->deadline_ns) {
            abort_worker(worker);
            finish_without_result(executor, i, "timeout");
        }
    }
    return number > 0 && number != SIGCHLD && number != SIGPIPE;
}

bool executor_is_busy(const struct executor *executor)
{
    bool is_busy = false;
    for (int i = 0; i < SEQUENCE_ITEMS_MAX; i++) {
        is_busy |= executor->workers[i].pid != 0;
    }
    return is_busy;
}

bool executor_cancel_monitors(struct executor *executor)
{
    for (int i = 0; i < SEQUENCE_ITEMS_MAX; i++) {
        if (executor->sequence.items[i].action == ACTION_MONITOR) {
            abort_worker(&executor->workers[i]);
            executor->sequence.items[i].action = ACTION_NONE;
        }
    }
    return executor_is_busy(executor);
}
