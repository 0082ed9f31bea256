// SPDX-License-Identifier: MIT
// What a simulated runner supervises: the job itself, or the keeper of a declared service, which
// has addresses, an OCF resource and the job. The keeper's decisions are those of
// service/rules/sequence.c.
#include "job_host.h"

#include "base/util/time_units.h"

#include <assert.h>
#include <sys/param.h>

enum { ADDRESSES, DISK, JOB };

#define DISK_NS (20 * NS_PER_MS) // the duration of each action of the OCF agent
#define HANG_NS (3600 * NS_PER_S)
#define MONITOR_NS (250 * NS_PER_MS) // as for the command in service/host/resource/resource_exec.c

#define FLAKY_RUN_NS (15 * NS_PER_S)

// --- The job -------------------------------------------------------------------------------------

static void start_job(struct part *part)
{
    part->task.is_running = true;
    part->task.exit_ns = part->task.crash_ns = JOB_NEVER;
    if (part_has(part, FAULT_BROKEN)) {
        part->task.crash_ns = part_now_ns(part) + part->host->fleet->config.crash_ns;
    } else if (part_has(part, FAULT_FLAKY)) {
        part->task.crash_ns = part_now_ns(part) + FLAKY_RUN_NS;
    }
    host_emit(part->host, (struct job_event){JOB_STARTED, .part = part->number});
}

static void signal_job(struct part *part)
{
    if (part->task.is_running && part->task.exit_ns == JOB_NEVER) {
        part->task.exit_ns =
            part_now_ns(part) + (part->number == PART_JOB ? part->host->fleet->config.stop_ns : 0);
        host_emit(part->host, (struct job_event){JOB_ENDING, .part = part->number});
    }
}

void sim_task_kill(struct part *part)
{
    if (part->task.is_running) {
        part->task.is_running = part->is_paused = false;
        host_emit(part->host, (struct job_event){JOB_ENDED, .part = part->number});
        host_wake_at(part->host, part_now_ns(part));
    }
}

// --- The keeper ----------------------------------------------------------------------------------

static enum resource_status act_on_job(struct part *part, enum action action)
{
    const struct item *items = part->task.sequence.items;
    assert(items[ADDRESSES].phase == PHASE_ACTIVE && items[DISK].phase == PHASE_ACTIVE);
    if (action == ACTION_START) {
        start_job(part);
    }
    if (action == ACTION_START || action == ACTION_MONITOR) {
        return part->task.is_running ? RESOURCE_RUNNING : RESOURCE_FAILED;
    }
    signal_job(part);
    if (action == ACTION_KILL) {
        sim_task_kill(part);
    }
    return part->task.is_running ? RESOURCE_CHANGING : RESOURCE_STOPPED;
}

static void finish_action(struct part *part, int index)
{
    struct sequence *sequence = &part->task.sequence;
    enum action action = sequence->items[index].action;
    assert(index == JOB || action != ACTION_STOP || !part->task.is_running);
    enum resource_status status = index == JOB            ? act_on_job(part, action)
                                  : action == ACTION_STOP ? RESOURCE_STOPPED
                                                          : RESOURCE_RUNNING;
    if (index == DISK && action == ACTION_STOP) {
        part->host->watchdog.is_mounted &= part->host->watchdog.stop_ns > DISK_TIMEOUT_NS;
        status = part->host->watchdog.is_mounted ? RESOURCE_FAILED : status;
    }
    sequence_result(sequence, index, status, 0, part_now_ns(part));
}

// Returns whether the keeper has ended.
static bool run_keeper(struct part *part)
{
    struct sim_task *task = &part->task;
    int64_t now_ns = part_now_ns(part);
    if (!sim_watchdog_admit(part) || !sim_stray_admit(part)) {
        return false;
    }
    if (task->sequence.items[DISK].action != ACTION_NONE &&
        host_is_due(part->host, task->disk_ns)) {
        finish_action(part, DISK);
    }
    struct step step;
    while ((step = sequence_next(&task->sequence, now_ns)).action != ACTION_NONE) {
        if (step.index == DISK && step.action != ACTION_CANCEL) {
            bool hangs = step.action == ACTION_START && part_has(part, FAULT_HANG);
            task->disk_ns = now_ns + (hangs ? HANG_NS : DISK_NS);
            if (step.action == ACTION_START) {
                sim_watchdog_mount(part->host);
            } else if (step.action == ACTION_STOP) {
                task->disk_ns += MIN(part->host->watchdog.stop_ns, DISK_TIMEOUT_NS);
            }
            host_wake_at(part->host, task->disk_ns);
        } else if (step.action != ACTION_CANCEL) {
            finish_action(part, step.index);
        }
    }
    host_wake_at(part->host, step.next_ns);
    return task->sequence.mode == SEQUENCE_STOPPING && sequence_is_idle(&task->sequence);
}

// --- Either --------------------------------------------------------------------------------------

void sim_task_start(struct part *part)
{
    static const enum item_type types[] = {ITEM_ADDRESSES, ITEM_EXTERNAL, ITEM_PROCESS};
    const struct fleet_config *config = &part->host->fleet->config;
    if (!part_is_declared(part)) {
        start_job(part);
        return;
    }
    part->task.is_admitted = false;
    part->task.sequence =
        (struct sequence){.mode = SEQUENCE_LEADING,
                          .grace_ns = config->grace_ns >= 0 ? config->grace_ns : config->gap_ns};
    for (int i = ADDRESSES; i <= JOB; i++) {
        part->task.sequence.items[i] =
            (struct item){.type = types[i],
                          .is_wanted = true,
                          .rank = i + 1,
                          .status = RESOURCE_STOPPED,
                          .interval_ns = i == JOB ? MONITOR_NS : 10 * NS_PER_S};
    }
}

void sim_task_stop(struct part *part)
{
    part->task.sequence.mode = SEQUENCE_STOPPING;
    signal_job(part);
}

bool sim_task_run(struct part *part)
{
    if (part->task.is_running && host_is_due(part->host, part->task.crash_ns)) {
        host_emit(part->host, (struct job_event){JOB_CRASHED, .part = part->number});
        sim_task_kill(part);
    }
    if (part->task.is_running && host_is_due(part->host, part->task.exit_ns)) {
        sim_task_kill(part);
    }
    return part_is_declared(part) ? run_keeper(part) : !part->task.is_running;
}
