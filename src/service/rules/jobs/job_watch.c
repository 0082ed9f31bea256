// SPDX-License-Identifier: MIT
#include "job_watch.h"

#include <stdio.h>
#include <string.h>
#include <sys/param.h>

#define RUN_POLL_NS NS_PER_S

// A living leader has over a gap of its lease left at any time, so a poll every half gap sees its
// release before the last half gap.
enum { POLLS_PER_GAP = 2 };
enum { STALL_GAPS = 2 }; // without a step for so long, this node may have missed heartbeats
// The successor reports a miss at once, and the other standbys in this range unless one has.
enum { DEFER_GAPS = 2, SPREAD_GAPS = 6 };

// --- Runs ----------------------------------------------------------------------------------------

static bool remove_run(struct job_watch *watch, const char *id)
{
    for (int i = 0; i < watch->run_count; i++) {
        if (strcmp(watch->runs[i].id, id) == 0) {
            watch->runs[i] = watch->runs[--watch->run_count];
            return true;
        }
    }
    return false;
}

// A run that does not fit is reported only by its runner.
static bool add_run(struct job_watch *watch, const struct job_input *input)
{
    remove_run(watch, input->text);
    if (watch->run_count == JOB_RUNS_MAX) {
        return false;
    }

    const bool is_inherited = input->type == JOB_INPUT_INHERITED;
    struct job_run *run = &watch->runs[watch->run_count++];
    *run = (struct job_run){
        .name = input->name, .is_connected = !is_inherited, .is_inherited = is_inherited};
    snprintf(run->id, sizeof run->id, "%s", input->text);
    return true;
}

static void review_runs(struct job_watch *watch, int64_t now_ns, struct job_effects *effects)
{
    for (int i = 0; i < watch->run_count; i++) {
        struct job_run *run = &watch->runs[i];
        effects->deadline_ns = MIN(effects->deadline_ns, now_ns + RUN_POLL_NS);
        if (run->is_connected) {
            run->lost_ns = 0;
        } else if (run->lost_ns == 0) {
            run->lost_ns = now_ns + JOB_ABSENCE_NS;
        } else if (now_ns >= run->lost_ns) {
            effects->has_loss = effects->have_runs_changed = true;
            effects->loss = (struct job_loss){.name = run->name, .outcome = JOB_STOPPED};
            snprintf(effects->loss.cause, sizeof effects->loss.cause, "%s",
                     run->is_inherited ? "the agent or its host went down during the run"
                                       : "actorctl was killed or frozen");
            *run = watch->runs[--watch->run_count];
            return;
        }
    }
}

// --- Skips ---------------------------------------------------------------------------------------

static bool is_same_tenure(const struct job_leader *a, const struct job_leader *b)
{
    return a->epoch == b->epoch && strcmp(a->name, b->name) == 0;
}

static void add_skip(struct job_watch *watch, const struct job_view *view,
                     const struct job_name *name)
{
    // A leader that has failed may have lost its lease already.
    const struct job_leader *leader = view->leader.until_ns != 0 ? &view->leader : &view->failed;
    if (leader->name[0] == '\0' || watch->skip_count == JOB_SKIPS_MAX) {
        return;
    }
    // The message names only the program, so one stands for all its lines.
    for (int i = 0; i < watch->skip_count; i++) {
        if (strcmp(watch->skips[i].name.program, name->program) == 0) {
            return;
        }
    }
    watch->skips[watch->skip_count++] = (struct job_skip){.name = *name, .leader = *leader};
}

// Whether the skip needs no message from this node.
static bool is_excused(const struct job_skip *skip, const struct job_view *view,
                       const struct job_input *input, bool has_stalled)
{
    if (input->type == JOB_INPUT_REPORTED && strcmp(input->text, skip->name.program) == 0) {
        return true;
    }
    // The leader is known to have been replaced, whatever follows.
    if (skip->missed_ns != 0) {
        return false;
    }
    // The leader's silence says nothing if this node could not receive.
    if (!view->is_link_up || has_stalled) {
        return true;
    }
    if (input->type == JOB_INPUT_LEFT && strcmp(input->text, skip->leader.name) == 0) {
        return true;
    }
    // A heartbeat has renewed the lease.
    if (is_same_tenure(&view->leader, &skip->leader)) {
        return view->leader.until_ns != skip->leader.until_ns;
    }
    // Only a living leader ends its lease early.
    return view->now_ns < skip->leader.until_ns - view->gap_ns / POLLS_PER_GAP;
}

static void drop_excused(struct job_watch *watch, const struct job_view *view,
                         const struct job_input *input)
{
    const bool has_stalled = view->now_ns - watch->stepped_ns > STALL_GAPS * view->gap_ns;
    for (int i = watch->skip_count - 1; i >= 0; i--) {
        if (is_excused(&watch->skips[i], view, input, has_stalled)) {
            watch->skips[i] = watch->skips[--watch->skip_count];
        }
    }
}

static int64_t report_delay_ns(const struct job_view *view)
{
    if (view->is_leader) {
        return 0;
    }
    return DEFER_GAPS * view->gap_ns + SPREAD_GAPS * view->gap_ns / UINT8_MAX * view->random;
}

static void review_skips(struct job_watch *watch, const struct job_view *view,
                         struct job_effects *effects)
{
    for (int i = 0; i < watch->skip_count; i++) {
        struct job_skip *skip = &watch->skips[i];
        const bool is_replaced =
            view->leader.name[0] != '\0' && !is_same_tenure(&view->leader, &skip->leader);
        if (is_replaced && skip->missed_ns == 0) {
            skip->missed_ns = view->now_ns + report_delay_ns(view);
        }

        if (skip->missed_ns == 0) {
            effects->deadline_ns =
                MIN(effects->deadline_ns, view->now_ns + view->gap_ns / POLLS_PER_GAP);
        } else if (view->now_ns < skip->missed_ns) {
            effects->deadline_ns = MIN(effects->deadline_ns, skip->missed_ns);
        } else {
            effects->has_loss = true;
            effects->loss = (struct job_loss){.name = skip->name, .outcome = JOB_MISSED};
            snprintf(effects->loss.cause, sizeof effects->loss.cause, "the leader %s went silent",
                     skip->leader.name);
            *skip = watch->skips[--watch->skip_count];
            return;
        }
    }
}

// --- Steps ---------------------------------------------------------------------------------------

struct job_effects job_watch_step(struct job_watch *watch, const struct job_view *view,
                                  const struct job_input *input)
{
    struct job_effects effects = {.deadline_ns = INT64_MAX};
    drop_excused(watch, view, input);
    watch->stepped_ns = view->now_ns;

    switch (input->type) {
    case JOB_INPUT_STARTED:
    case JOB_INPUT_INHERITED:
        effects.have_runs_changed = add_run(watch, input);
        break;
    case JOB_INPUT_ENDED:
        effects.have_runs_changed = remove_run(watch, input->text);
        break;
    case JOB_INPUT_SKIPPED:
        add_skip(watch, view, &input->name);
        break;
    case JOB_INPUT_TIMER:
    case JOB_INPUT_LEFT:
    case JOB_INPUT_REPORTED:
        break;
    }

    review_runs(watch, view->now_ns, &effects);
    if (!effects.has_loss) {
        review_skips(watch, view, &effects);
    }
    return effects;
}
