// SPDX-License-Identifier: MIT
// What a simulated runner supervises: the job itself, or the keeper of a declared service, which
// has addresses, an OCF resource and the job. The keeper's decisions are those of
// ctl/service/sequence.c.
#include "job_host.h"

#include "util/time_units.h"

#include <assert.h>

enum { ADDRESSES, DISK, JOB };

#define DISK_NS (20 * NS_PER_MS)     // the duration of each action of the OCF agent
#define MONITOR_NS (250 * NS_PER_MS) // as for the command in ctl/resource/resource_exec.c

// --- The job -------------------------------------------------------------------------------------

static void start_job(struct host *host)
{
    host->task.runs_job = true;
    host->task.exit_ns = JOB_NEVER;
    host_emit(host, (struct job_event){.type = JOB_STARTED});
}

static void signal_job(struct host *host)
{
    if (host->task.runs_job && host->task.exit_ns == JOB_NEVER) {
        host->task.exit_ns = host->fleet->now_ns + host->fleet->config.stop_ns;
        host_emit(host, (struct job_event){.type = JOB_ENDING});
    }
}

void sim_task_kill_job(struct host *host)
{
    if (host->task.runs_job) {
        host->task.runs_job = host->is_paused = false;
        host_emit(host, (struct job_event){.type = JOB_ENDED});
        host_wake_at(host, host->fleet->now_ns);
    }
}

// --- The keeper ----------------------------------------------------------------------------------

static enum resource_status act_on_job(struct host *host, enum action action)
{
    const struct item *items = host->task.sequence.items;
    assert(items[ADDRESSES].phase == PHASE_ACTIVE && items[DISK].phase == PHASE_ACTIVE);
    if (action == ACTION_START) {
        start_job(host);
    }
    if (action == ACTION_START || action == ACTION_MONITOR) {
        return host->task.runs_job ? RESOURCE_RUNNING : RESOURCE_FAILED;
    }
    signal_job(host);
    if (action == ACTION_KILL) {
        sim_task_kill_job(host);
    }
    return host->task.runs_job ? RESOURCE_CHANGING : RESOURCE_STOPPED;
}

static void finish_action(struct host *host, int index)
{
    struct sequence *sequence = &host->task.sequence;
    enum action action = sequence->items[index].action;
    assert(index == JOB || action != ACTION_STOP || !host->task.runs_job);
    enum resource_status status = index == JOB            ? act_on_job(host, action)
                                  : action == ACTION_STOP ? RESOURCE_STOPPED
                                                          : RESOURCE_RUNNING;
    sequence_result(sequence, index, status, 0, host->fleet->now_ns);
}

// Returns whether the keeper has ended.
static bool run_keeper(struct host *host)
{
    struct sim_task *task = &host->task;
    int64_t now_ns = host->fleet->now_ns;
    if (task->sequence.items[DISK].action != ACTION_NONE && host_is_due(host, task->disk_ns)) {
        finish_action(host, DISK);
    }
    struct step step;
    while ((step = sequence_next(&task->sequence, now_ns)).action != ACTION_NONE) {
        if (step.index == DISK && step.action != ACTION_CANCEL) {
            task->disk_ns = now_ns + DISK_NS;
            host_wake_at(host, task->disk_ns);
        } else if (step.action != ACTION_CANCEL) {
            finish_action(host, step.index);
        }
    }
    host_wake_at(host, step.next_ns);
    return task->sequence.mode == SEQUENCE_STOPPING && sequence_is_idle(&task->sequence);
}

// --- Either --------------------------------------------------------------------------------------

void sim_task_start(struct host *host)
{
    static const enum item_type types[] = {ITEM_ADDRESSES, ITEM_EXTERNAL, ITEM_PROCESS};
    const struct fleet_config *config = &host->fleet->config;
    if (!config->is_declared) {
        start_job(host);
        return;
    }
    host->task.sequence =
        (struct sequence){.mode = SEQUENCE_LEADING,
                          .grace_ns = config->grace_ns >= 0 ? config->grace_ns : config->gap_ns};
    for (int i = ADDRESSES; i <= JOB; i++) {
        host->task.sequence.items[i] =
            (struct item){.type = types[i],
                          .is_wanted = true,
                          .rank = i + 1,
                          .status = RESOURCE_STOPPED,
                          .interval_ns = i == JOB ? MONITOR_NS : 10 * NS_PER_S};
    }
}

void sim_task_stop(struct host *host)
{
    host->task.sequence.mode = SEQUENCE_STOPPING;
    signal_job(host);
}

bool sim_task_run(struct host *host)
{
    if (host->task.runs_job && host_is_due(host, host->task.exit_ns)) {
        sim_task_kill_job(host);
    }
    return host->fleet->config.is_declared ? run_keeper(host) : !host->task.runs_job;
}
