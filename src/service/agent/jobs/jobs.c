// SPDX-License-Identifier: MIT
#include "jobs.h"

#include "base/os/backoff.h"
#include "base/os/clock.h"
#include "daemon/agent/agent.h"
#include "daemon/agent/stored_record.h"
#include "daemon/agent/uv_handle.h"
#include "daemon/base/log.h"
#include "job_json.h"
#include "job_outbox.h"
#include "service/agent/failover/runners.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <uv.h>

#define EXIT_WAIT_NS (5 * NS_PER_S) // an exit waits for the message of a loss that is so recent
#define REWRITE_NS (10 * NS_PER_S)  // until a failed write is repeated
#define WRITE_POLL_NS NS_PER_S      // for the outcome of a write

// The job's name follows, and the other standbys then keep quiet. The library passes a `tell` that
// begins with `about?` to no program (rule S7).
static const char missed_prefix[] = "about?missed:";

// Outlasts the membership while it has a run or a message, because leaving a group stops its runs.
struct group_jobs {
    struct group_jobs *next;
    struct agent *agent;
    struct agent_group *group; // NULL: it has been left
    char name[65];
    struct job_policy policy;
    struct job_watch watch;
    struct job_log log;
    struct job_outbox outbox;
    struct job_leader leader; // of the last event about one
    bool has_leader_failed;
    json_t *presence; // as last known
    struct stored_record record;
    bool is_unsaved;
    int64_t written_ns, exit_ns; // the last write, and until when an exit waits
    uv_timer_t timer;
};

struct jobs {
    struct group_jobs *first;
};

static struct group_jobs *jobs_of(const struct agent_group *group)
{
    struct group_jobs *jobs = group->agent->jobs->first;
    while (jobs != NULL && strcmp(jobs->name, group->settings->name) != 0) {
        jobs = jobs->next;
    }
    return jobs;
}

static void on_timer(uv_timer_t *timer);

static void wake(void *context)
{
    struct group_jobs *jobs = context;
    uv_timer_start(&jobs->timer, on_timer, 0, 0);
}

// --- Losses --------------------------------------------------------------------------------------

static void add_loss(struct group_jobs *jobs, const struct job_loss *loss)
{
    jobs->is_unsaved = true;
    if (!job_log_add(&jobs->log, loss, &jobs->policy, clock_realtime_ms())) {
        return;
    }
    jobs->exit_ns = clock_boottime_ns() + EXIT_WAIT_NS;

    json_t *summary = job_json_summary(loss, actor_link_name(jobs->agent->link));
    if (summary != NULL && jobs->agent->settings->log_level >= ACTOR_LOG_WARNING) {
        log_printf(ACTOR_LOG_WARNING, "group %s: the job %s", jobs->name,
                   json_string_value(summary));
    }
    json_decref(summary);
}

// A standby without a receiver must not silence one that has.
static void announce_miss(const struct group_jobs *jobs, const struct job_name *name)
{
    if (jobs->group != NULL && jobs->policy.has_receiver) {
        char text[sizeof missed_prefix + JOB_PROGRAM_MAX];
        int len = snprintf(text, sizeof text, "%s%s", missed_prefix, name->program);
        actor_tell(jobs->group->actor, text, (size_t)len);
    }
}

static bool is_connected(const struct agent_group *group, const char *id)
{
    for (const struct runner_entry *item = NULL; (item = runners_next(group, item)) != NULL;) {
        if (strcmp(item->id, id) == 0) {
            return true;
        }
    }
    return false;
}

static struct job_view view_of(const struct group_jobs *jobs)
{
    const struct agent_group *group = jobs->group;
    struct job_view view = {.now_ns = clock_boottime_ns()};
    if (group == NULL || group->actor == NULL) {
        return view;
    }

    const int64_t until_ns = agent_group_followed_until_ns(group);
    view.gap_ns = group->state.gap_ns;
    view.is_leader = group->departure.is_steady;
    view.is_link_up = actor_link_is_up(jobs->agent->link);
    view.random = (uint8_t)jitter_within_ms(UINT8_MAX);
    if (jobs->has_leader_failed) {
        view.failed = jobs->leader;
    }
    // A strict group has no lease, and its events say who leads.
    const bool has_strict_leader = group->strict != NULL && group->state.steady.name[0] != '\0';
    if (until_ns != 0 || view.is_leader || has_strict_leader) {
        view.leader = jobs->leader;
        view.leader.until_ns = until_ns;
    }
    return view;
}

// Returns the next deadline.
static int64_t step(struct group_jobs *jobs, struct job_input input)
{
    for (int i = 0; i < jobs->watch.run_count; i++) {
        struct job_run *run = &jobs->watch.runs[i];
        run->is_connected = jobs->group != NULL && is_connected(jobs->group, run->id);
    }

    const struct job_view view = view_of(jobs);
    const struct job_effects effects = job_watch_step(&jobs->watch, &view, &input);
    if (effects.have_runs_changed) {
        jobs->is_unsaved = true;
    }
    if (!effects.has_loss) {
        return effects.deadline_ns;
    }

    add_loss(jobs, &effects.loss);
    if (effects.loss.outcome == JOB_MISSED) {
        announce_miss(jobs, &effects.loss.name);
    }
    return view.now_ns;
}

// --- Sending and storing -------------------------------------------------------------------------

static void refresh_presence(struct group_jobs *jobs)
{
    if (jobs->group != NULL) {
        json_decref(jobs->presence);
        jobs->presence = job_json_presence(jobs->group);
    }
}

static char *compose(void *context, const struct job_entry *entry)
{
    struct group_jobs *jobs = context;
    refresh_presence(jobs);
    return job_json_alert(entry, jobs->name, actor_link_name(jobs->agent->link), jobs->presence);
}

static bool has_work(const struct group_jobs *jobs)
{
    return jobs->watch.run_count > 0 || job_log_is_pending(&jobs->log);
}

// The receivers are open only while they may be needed, since most groups have no periodic job.
static void open_receivers(struct group_jobs *jobs)
{
    if (jobs->group != NULL && !job_outbox_configure(&jobs->outbox, jobs->group)) {
        log_printf(ACTOR_LOG_WARNING, "group %s: out of memory; an alert about a job is late",
                   jobs->name);
    }
}

// Returns when to call again.
static int64_t send_messages(struct group_jobs *jobs, int64_t now_ns)
{
    if (job_log_settle(&jobs->log, job_outbox_done(&jobs->outbox))) {
        jobs->is_unsaved = true;
    }
    const int64_t release_ns = job_log_release(&jobs->log, &jobs->policy, now_ns);
    if (!job_log_is_pending(&jobs->log)) {
        return INT64_MAX;
    }

    open_receivers(jobs);
    const int64_t attempt_ns = job_outbox_run(&jobs->outbox);
    return MIN(MIN(release_ns, attempt_ns), now_ns < jobs->exit_ns ? jobs->exit_ns : INT64_MAX);
}

static void save(struct group_jobs *jobs)
{
    json_t *value = job_json_encode(&jobs->watch, &jobs->log);
    stored_record_write(&jobs->record, value);
    json_decref(value);
    jobs->is_unsaved = false;
    jobs->written_ns = clock_boottime_ns();
}

// A run that stayed in the file would be a false alarm at the next start. Returns when to call
// again.
static int64_t keep_stored(struct group_jobs *jobs, int64_t now_ns)
{
    const bool has_failed = stored_record_state(&jobs->record) == STORED_RECORD_FAILED;
    if (jobs->is_unsaved || (has_failed && now_ns >= jobs->written_ns + REWRITE_NS)) {
        save(jobs);
    }

    switch (stored_record_state(&jobs->record)) {
    case STORED_RECORD_WRITING:
        return now_ns + WRITE_POLL_NS;
    case STORED_RECORD_FAILED:
        return jobs->written_ns + REWRITE_NS;
    case STORED_RECORD_ON_DISK:
    case STORED_RECORD_NO_DIRECTORY:
        break;
    }
    return INT64_MAX;
}

static void destroy(struct group_jobs *jobs)
{
    struct group_jobs **link = &jobs->agent->jobs->first;
    while (*link != jobs) {
        link = &(*link)->next;
    }
    *link = jobs->next;

    if (jobs->is_unsaved) {
        save(jobs);
    }
    stored_record_close(&jobs->record);
    job_outbox_close(&jobs->outbox);
    json_decref(jobs->presence);
    uv_close((uv_handle_t *)&jobs->timer, free_handle_data);
}

static void on_timer(uv_timer_t *timer)
{
    struct group_jobs *jobs = timer->data;
    const int64_t step_ns = step(jobs, (struct job_input){.type = JOB_INPUT_TIMER});
    const int64_t now_ns = clock_boottime_ns();
    const int64_t send_ns = send_messages(jobs, now_ns);
    const int64_t store_ns = keep_stored(jobs, now_ns);
    if (jobs->group == NULL && !has_work(jobs)) {
        destroy(jobs);
        return;
    }

    // An attempt that has ended at once has started the timer already.
    const int64_t due_ns = MIN(step_ns, MIN(send_ns, store_ns));
    if (due_ns != INT64_MAX && !uv_is_active((uv_handle_t *)timer)) {
        uv_timer_start(timer, on_timer, (uint64_t)(MAX(due_ns - now_ns, 0) / NS_PER_MS) + 1, 0);
    }
}

// --- Interface -----------------------------------------------------------------------------------

// The runner sees only that the role has ended, or that the lease is running out.
static const char *explain_stop(const struct group_jobs *jobs, const struct agent_group *group,
                                const char *id)
{
    for (int i = 0; i < jobs->watch.run_count; i++) {
        if (jobs->watch.runs[i].is_inherited && strcmp(jobs->watch.runs[i].id, id) == 0) {
            return "the agent went down during the run";
        }
    }
    if ((group->disable_reasons & DISABLED_BY_DEPARTURE) != 0) {
        return "the agent was stopped or reconfigured";
    }
    if ((group->disable_reasons & DISABLED_BY_HEALTH) != 0) {
        return "a health check failed";
    }
    if (group->disable_reasons != 0) {
        return "the host was disabled";
    }
    if (!actor_link_is_up(group->agent->link)) {
        return "the link is down";
    }
    return group->departure.is_steady ? "the lease was running out" : "the role has ended";
}

void jobs_report(struct agent_group *group, const struct job_message *message)
{
    struct group_jobs *jobs = jobs_of(group);
    if (jobs == NULL) {
        return;
    }
    struct job_input input = {JOB_INPUT_ENDED, message->id, message->name};
    struct job_loss loss = {.name = message->name, .outcome = JOB_FAILED};
    snprintf(loss.cause, sizeof loss.cause, "%s", message->cause);

    switch (message->state) {
    case JOB_STATE_STARTED:
        input.type = JOB_INPUT_STARTED;
        break;
    case JOB_STATE_SKIPPED:
        input.type = JOB_INPUT_SKIPPED;
        break;
    case JOB_STATE_SUCCEEDED:
        if (job_log_succeed(&jobs->log, &message->name)) {
            jobs->is_unsaved = true;
        }
        break;
    case JOB_STATE_STOPPED:
        loss.outcome = JOB_STOPPED;
        if (loss.cause[0] == '\0') {
            snprintf(loss.cause, sizeof loss.cause, "%s", explain_stop(jobs, group, message->id));
        }
        add_loss(jobs, &loss);
        break;
    case JOB_STATE_FAILED:
        add_loss(jobs, &loss);
        break;
    }
    step(jobs, input);
    wake(jobs);
}

static int64_t began_ms(const json_t *incident)
{
    return utc_parse(json_string_value(json_object_get(incident, "began")));
}

void jobs_add_history(const struct agent_group *group, json_t *incidents)
{
    const struct group_jobs *jobs = jobs_of(group);
    for (int i = 0; jobs != NULL && i < jobs->log.count; i++) {
        const struct job_entry *entry = &jobs->log.list[i];
        size_t at = 0;
        while (at < json_array_size(incidents) &&
               began_ms(json_array_get(incidents, at)) > entry->last_ms) {
            at++;
        }
        json_array_insert_new(incidents, at,
                              job_json_history(entry, actor_link_name(group->agent->link)));
    }
}

// --- Module callbacks ----------------------------------------------------------------------------

static void on_event(void *self, struct agent_group *group, const struct actor_event *event,
                     const char *json)
{
    struct group_jobs *jobs = jobs_of(group);
    struct job_input input = {.type = JOB_INPUT_TIMER};
    (void)self;
    (void)json;
    if (event->type == ACTOR_EVENT_STEADY || event->type == ACTOR_EVENT_STEADY_PING) {
        jobs->leader = (struct job_leader){.epoch = event->epoch};
        memcpy(jobs->leader.name, group->state.steady.name, sizeof jobs->leader.name);
        jobs->has_leader_failed = false;
    } else if (event->type == ACTOR_EVENT_LINK_DOWN) {
        jobs->has_leader_failed = false; // a stopping broker sends the wills of living nodes
    } else if (event->type != ACTOR_EVENT_LEAVE) {
        return;
    } else if (strcmp(event->reason, "left") == 0) {
        input = (struct job_input){.type = JOB_INPUT_LEFT, .text = event->member};
    } else if (group->state.steady.has_changed) {
        jobs->has_leader_failed = true;
    }

    if (jobs->watch.skip_count > 0) {
        step(jobs, input);
        wake(jobs);
    }
}

static void on_message(void *self, struct agent_group *group, const char *sender,
                       const void *payload, size_t len)
{
    const size_t prefix_len = strlen(missed_prefix);
    (void)self;
    (void)sender;
    if (len <= prefix_len || memcmp(payload, missed_prefix, prefix_len) != 0) {
        return;
    }

    struct group_jobs *jobs = jobs_of(group);
    char program[JOB_PROGRAM_MAX + 1] = "";
    memcpy(program, (const char *)payload + prefix_len, MIN(len - prefix_len, JOB_PROGRAM_MAX));
    step(jobs, (struct job_input){.type = JOB_INPUT_REPORTED, .text = program});
    wake(jobs);
}

static void load(struct group_jobs *jobs, const struct agent_group *group, bool *has_memory)
{
    json_t *stored =
        stored_record_open(&jobs->record, group, "jobs", JOB_RECORD_FORMAT, has_memory);
    const json_t *runs = json_object_get(stored, "runs");
    job_json_decode_log(stored, &jobs->log);
    for (size_t i = 0; i < json_array_size(runs) && i < JOB_RUNS_MAX; i++) {
        const json_t *run = json_array_get(runs, i);
        struct job_input input = {.type = JOB_INPUT_INHERITED,
                                  .text = job_json_text(run, "id", JOB_ID_MAX)};
        if (job_json_read_name(run, &input.name)) {
            step(jobs, input);
        }
    }
    json_decref(stored);
}

// Returns NULL if out of memory.
static struct group_jobs *create(struct agent_group *group, bool *has_memory)
{
    struct agent *agent = group->agent;
    struct group_jobs *jobs = calloc(1, sizeof *jobs);
    if (jobs == NULL) {
        *has_memory = false;
        return NULL;
    }

    jobs->agent = agent;
    snprintf(jobs->name, sizeof jobs->name, "%s", group->settings->name);
    jobs->outbox =
        (struct job_outbox){.log = &jobs->log, .compose = compose, .wake = wake, .context = jobs};
    uv_timer_init(actor_link_loop(agent->link), &jobs->timer);
    jobs->timer.data = jobs;
    jobs->next = agent->jobs->first;
    agent->jobs->first = jobs;
    load(jobs, group, has_memory);
    return jobs;
}

static void on_join(void *self, struct agent_group *group, bool *has_memory)
{
    const struct group_settings *settings = group->settings;
    struct group_jobs *jobs = jobs_of(group);
    (void)self;
    if (jobs == NULL && (jobs = create(group, has_memory)) == NULL) {
        return;
    }

    jobs->group = group;
    jobs->policy = (struct job_policy){.interval_ns = settings->alert_interval_ns,
                                       .repeat_ns = settings->alert_repeat_ns,
                                       .has_receiver = job_outbox_has_receiver(settings)};
    if (jobs->outbox.receivers != NULL) {
        open_receivers(jobs);
    }
    wake(jobs);
}

static void on_reload(void *self, struct agent_group *group, const struct group_settings *old,
                      bool *has_memory)
{
    (void)old;
    on_join(self, group, has_memory);
}

// Takes what a later message needs of the group.
static void on_leave(void *self, struct agent_group *group)
{
    struct group_jobs *jobs = jobs_of(group);
    (void)self;
    if (jobs != NULL && has_work(jobs)) {
        open_receivers(jobs);
        refresh_presence(jobs);
    }
}

static void on_part(void *self, struct agent_group *group)
{
    struct group_jobs *jobs = jobs_of(group);
    (void)self;
    if (jobs != NULL) {
        jobs->group = NULL;
        jobs->has_leader_failed = false;
        wake(jobs);
    }
}

static void add_causes(void *self, const struct agent_group *group, struct causes *causes)
{
    const struct group_jobs *jobs = jobs_of(group);
    (void)self;
    if (jobs != NULL && job_log_is_pending(&jobs->log)) {
        job_outbox_add_causes(&jobs->outbox, causes);
    }
}

// A host that shuts down has just stopped its run, and may stay off.
static bool is_busy(const void *self)
{
    const struct jobs *module = self;
    for (const struct group_jobs *jobs = module->first; jobs != NULL; jobs = jobs->next) {
        if (job_log_is_pending(&jobs->log) && clock_boottime_ns() < jobs->exit_ns) {
            return true;
        }
    }
    return false;
}

static enum status open_jobs(struct agent *agent, void **self)
{
    *self = agent->jobs = calloc(1, sizeof *agent->jobs);
    return *self != NULL ? STATUS_OK : STATUS_ERROR;
}

static void stop(void *self)
{
    struct jobs *module = self;
    while (module->first != NULL) {
        destroy(module->first);
    }
}

const struct module jobs_module = {.open = open_jobs,
                                   .join = on_join,
                                   .event = on_event,
                                   .message = on_message,
                                   .reload = on_reload,
                                   .add_causes = add_causes,
                                   .leave = on_leave,
                                   .is_busy = is_busy,
                                   .part = on_part,
                                   .stop = stop,
                                   .free = free};
