// SPDX-License-Identifier: MIT
// The steps of a reload: validation, the switch to the new settings, and rollback.
#include "reload.h"
#include "asyncactor/client.h"

#include "base/os/clock.h"
#include "daemon/agent/agent.h"
#include "daemon/agent/events_link.h"
#include "daemon/agent/maintenance.h"
#include "daemon/api/listener_check.h"
#include "daemon/base/log.h"
#include "daemon/check/mistakes.h"
#include "daemon/check/preflight.h"
#include "daemon/config/named_files.h"
#include "daemon/config/raw_values.h"
#include "daemon/modules/modules.h"
#include "groups.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static void discard(struct settings **settings)
{
    if (*settings != NULL) {
        settings_free(*settings);
    }
    free(*settings);
    *settings = NULL;
}

// Whether a group in the settings `next` is new, or has changed in a way that needs a rejoin.
static bool must_join(const struct settings *old, const struct settings *next, const char *name)
{
    return settings_group(old, name) == NULL ||
           raw_values_first_difference(old->raw_values, next->raw_values, name) != NULL;
}

static bool must_leave(const struct settings *old, const struct settings *next, const char *name)
{
    return settings_group(next, name) == NULL || must_join(old, next, name);
}

// --- Validation ----------------------------------------------------------------------------------

// Returns the name of a changed setting that needs a restart of the agent, or NULL.
static const char *find_restart_cause(const struct settings *old, const struct settings *next)
{
    const struct option_def *changed =
        raw_values_first_difference(old->raw_values, next->raw_values, NULL);
    if (changed != NULL) {
        return changed->name;
    }
    if (old->is_minimal != next->is_minimal || old->is_station != next->is_station ||
        old->is_quiet != next->is_quiet || old->is_metered != next->is_metered) {
        return "profile";
    }
    if (next->bloc.endpoint != NULL && strcmp(old->groups[0].name, next->groups[0].name) != 0) {
        return "the group that serves --bloc";
    }
    return listener_is_any_moved(old, next) ? "the assignment of ports to listeners" : NULL;
}

static bool has_line(const struct diagnostics *diagnostics, const char *line)
{
    bool has = false;
    for (int i = 0; i < diagnostics->count && i < DIAGNOSTICS_MAX; i++) {
        has |= diagnostics->lines[i] != NULL && strcmp(diagnostics->lines[i], line) == 0;
    }
    return has;
}

// Reports an error for each unusable file that only the new settings name. At startup such a file
// is just a warning, but in a reload a typing error would break the link or the health checks of a
// working agent.
static void check_new_files(const struct settings *old, const struct settings *next,
                            struct diagnostics *errors)
{
    struct diagnostics before = {0}, after = {0};
    named_files_check(old, &before);
    named_files_check(next, &after);
    for (int i = 0; i < after.count && i < DIAGNOSTICS_MAX; i++) {
        if (after.lines[i] != NULL && !has_line(&before, after.lines[i])) {
            diagnostics_add_line(errors, after.lines[i]);
        }
    }
    diagnostics_clear(&before);
    diagnostics_clear(&after);
}

static void check_joins(const struct settings *old, struct settings *next, bool restarts,
                        struct diagnostics *errors)
{
    for (int i = 0; i < next->group_count; i++) {
        if (restarts || must_join(old, next, next->groups[i].name)) {
            preflight_group(&next->groups[i], old, errors);
        }
    }
    if (restarts) {
        preflight_links(next, errors);
    }
    if (restarts || (next->bloc.endpoint != NULL && must_join(old, next, next->groups[0].name))) {
        listener_check(next, errors);
        CALL_REVIEWS(check_listeners, next, errors);
    }
}

// Rereads the encryption keys. They take effect at once and cannot be rolled back, so this must be
// the last step of the validation.
static void read_keys(struct reload *reload)
{
    struct diagnostics *errors = &reload->report.errors;
    if (actor_link_read_keys(reload->agent->link) == ACTOR_OK) {
        return;
    }
    preflight_links(reload->next, errors); // adds a specific error message, if it finds one
    if (errors->count == 0) {
        diagnostics_add(errors, "key-file", "cannot read the keys; the log has the cause");
    }
}

// The runner of a job is a child of this process, and follows one group.
static void protect_job(const struct settings *current, const struct settings *next,
                        struct reload_report *report)
{
    if (current->command == NULL) {
        return;
    }
    bool has_group = settings_group(next, current->groups[0].name) != NULL;
    const char *cause = has_group ? report->restart_cause : "group";
    if (cause != NULL) {
        diagnostics_add(&report->errors, cause,
                        "this cannot change while actord has a command; stop actord, and start it "
                        "again");
    }
}

// The part of the validation that has no effects.
static void check_settings(const struct settings *current, struct settings *next,
                           struct reload_report *report)
{
    struct diagnostics *errors = &report->errors;
    report->restart_cause = find_restart_cause(current, next);
    protect_job(current, next, report);
    check_new_files(current, next, errors);
    CALL_REVIEWS(check, next, current, errors);
    check_joins(current, next, report->restart_cause != NULL, errors);
    preflight_duplicate_listeners(next, errors);
    mistakes_find(next, &report->warnings);
    if (errors->count == 0) {
        listener_check_free(current, next, errors);
    }
}

static void protect_services(struct agent *agent, const struct settings *current,
                             const struct settings *next, struct reload_report *report)
{
    for (struct agent_group *group = agent_next_group(agent, NULL); group != NULL;
         group = agent_next_group(agent, group)) {
        const char *name = group->settings->name;
        bool stops = report->restart_cause != NULL || must_leave(current, next, name);
        CALL_MODULES(agent, review_reload, group, next, stops, &report->errors);
    }
}

static void retry_links(const struct reload *reload)
{
    const struct agent *agent = reload->agent;
    if (settings_has_work(reload->next)) {
        actor_link_set_urgent(agent->link, true);
    }
    actor_link_retry(agent->link);
    actor_link_retry(events_link_of(agent->events_link, agent));
}

static void validate(struct reload *reload)
{
    struct reload_report *report = &reload->report;
    struct diagnostics *errors = &report->errors;
    check_settings(reload->current, reload->next, report);
    protect_services(reload->agent, reload->current, reload->next, report);
    if (errors->count == 0) {
        CALL_MODULES(reload->agent, prepare, reload->next, errors);
    }
    if (errors->count == 0 && report->restart_cause == NULL) {
        read_keys(reload);
    }
    // A reload may follow a repair of the broker's logins or ACL.
    if (errors->count == 0) {
        retry_links(reload);
    }
}

// --- Switching -----------------------------------------------------------------------------------

// Disables this node in each group that the reload must leave and whose service still runs here,
// which makes the service stop. Returns whether the reload must wait for any such group.
static bool stop_services(const struct reload *reload)
{
    struct agent *agent = reload->agent;
    bool must_wait = false;
    for (struct agent_group *group = agent_next_group(agent, NULL); group != NULL;
         group = agent_next_group(agent, group)) {
        if (must_leave(reload->current, reload->next, group->settings->name) &&
            !agent_group_step(group, DEPARTURE_RELOAD, (struct departure_facts){0}).leaves) {
            must_wait = true;
        }
    }
    return must_wait;
}

// The state set by `actorctl enable` or `disable` is kept, unless the setting `disabled` itself has
// changed. A node that the operator has taken out of a group (drained) always stays out.
void reload_carry_over(struct reload *reload)
{
    for (int i = 0; i < reload->current->group_count; i++) {
        struct group_settings *old = &reload->current->groups[i];
        const struct group_settings *found = settings_group(reload->next, old->name);
        const struct agent_group *group = agent_find_group(reload->agent, old->name);
        if (group != NULL) {
            old->participation = agent_group_participation(group);
            old->is_asked_for_turn = group->is_asked_for_turn;
        }
        if (found == NULL) {
            continue;
        }
        struct group_settings *settings = &reload->next->groups[found - reload->next->groups];
        settings->is_asked_for_turn = old->is_asked_for_turn;
        if (settings->is_disabled == old->is_disabled ||
            old->participation == PARTICIPATION_DRAINED) {
            settings->participation = old->participation;
        } else {
            maintenance_store(reload->agent, settings->name, settings->participation);
        }
    }
}

static void leave_group(struct reload *reload, struct agent_group *group)
{
    const char *name = group->settings->name;
    struct reload_report *report = &reload->report;
    group->rejoins = settings_group(reload->next, name) != NULL;
    if (group->rejoins) {
        log_printf(
            ACTOR_LOG_NOTICE, "group %s: %s changed -> leaving and rejoining", name,
            raw_values_first_difference(reload->current->raw_values, reload->next->raw_values, name)
                ->name);
    } else {
        log_printf(ACTOR_LOG_NOTICE, "group %s: removed from the settings -> leaving", name);
    }
    if (!reload->is_rollback) {
        snprintf(report->left[report->left_count++], sizeof *report->left, "%s", name);
    }
    groups_announce_leave(group);
    groups_leave(group);
}

static void leave_changed(struct reload *reload)
{
    for (struct agent_group *group = agent_next_group(reload->agent, NULL); group != NULL;
         group = agent_next_group(reload->agent, group)) {
        if (must_leave(reload->current, reload->next, group->settings->name)) {
            leave_group(reload, group);
        }
    }
}

// Applies the new settings to a group that stays joined. The node's value (--value) is set only if
// that setting has changed, so a value set through actorctl survives the reload.
static void update_group(struct agent_group *group, const struct group_settings *old,
                         struct diagnostics *errors)
{
    const struct group_settings *settings = group->settings;
    char where[80];
    snprintf(where, sizeof where, "group %s", settings->name);
    if (strcmp(settings->value, old->value) != 0 &&
        actor_set_value(group->actor, settings->value) != ACTOR_OK) {
        diagnostics_add(errors, where,
                        "the transport cannot carry the value; the log has the cause");
        return;
    }
    if (!modules_reload(group, old)) {
        diagnostics_add(errors, where, "out of memory");
    }
    agent_group_update_idleness(group);
    agent_group_set_disabled(group, DISABLED_BY_OPERATOR, settings_is_disabled(settings));
}

static void switch_settings(struct reload *reload)
{
    struct agent *agent = reload->agent;
    reload_carry_over(reload);
    leave_changed(reload);
    reload->previous = reload->current;
    agent->settings = reload->current = reload->next;
    reload->next = NULL;
    actor_link_set_tags(agent->link, agent->settings->link);
    groups_state_absences(agent);
    actor_link_set_log_level(agent->link, agent->settings->log_level);
    actor_link_set_log_level(events_link_of(agent->events_link, agent), agent->settings->log_level);
    for (struct agent_group *group = agent_next_group_or_drained(agent, NULL); group != NULL;
         group = agent_next_group_or_drained(agent, group)) {
        const struct group_settings *old = group->settings;
        group->settings = settings_group(agent->settings, old->name);
        if (group->drained) {
            group->drained = group->settings != NULL;
            agent_group_set_disabled(group, DISABLED_BY_DEPARTURE, false);
        } else {
            update_group(group, old, &reload->report.errors);
        }
    }
}

static void join_missing(struct reload *reload)
{
    const struct settings *settings = reload->current;
    for (int i = 0; i < settings->group_count; i++) {
        if (agent_find_group(reload->agent, settings->groups[i].name) == NULL) {
            groups_join(reload->agent, &settings->groups[i], &reload->report.errors);
        }
    }
}

// A link whose last work the reload has removed saves traffic again.
static void update_urgency(struct agent *agent)
{
    for (struct agent_group *group = agent_next_group(agent, NULL); group != NULL;
         group = agent_next_group(agent, group)) {
        // A runner's work is not in the settings.
        if (group->departure.retains_lease) {
            return;
        }
    }
    actor_link_set_urgent(agent->link, settings_has_work(agent->settings));
}

// --- The steps -----------------------------------------------------------------------------------

bool reload_is_running(const struct reload *reload)
{
    return reload->next != NULL || reload->previous != NULL;
}

void reload_begin(struct reload *reload, struct settings *next)
{
    reload->next = next;
    reload->is_rollback = false;
    reload->report.restart_cause = NULL;
    reload->report.left_count = 0;
    diagnostics_clear(&reload->report.warnings);
    if (next != NULL) {
        validate(reload);
    }
    if (reload->report.errors.count > 0) {
        reload->report.restart_cause = NULL;
        discard(&reload->next);
    }
}

void reload_preview(struct agent *agent, struct settings *next, struct reload_report *report)
{
    const struct settings *current = agent->settings;
    if (next != NULL) {
        check_settings(current, next, report);
        protect_services(agent, current, next, report);
    }
    if (next == NULL || report->errors.count > 0) {
        report->restart_cause = NULL;
    } else if (report->restart_cause == NULL) {
        for (int i = 0; i < current->group_count; i++) {
            const char *name = current->groups[i].name;
            if (must_leave(current, next, name)) {
                snprintf(report->left[report->left_count++], sizeof *report->left, "%s", name);
            }
        }
    }
    discard(&next);
}

// Switches to the new settings and joins their groups. Some errors, such as a database that another
// process has locked, appear only at the join. The `while` loop then runs once more with the
// previous settings, to roll the reload back.
bool reload_advance(struct reload *reload)
{
    struct agent *agent = reload->agent;
    while (reload_is_running(reload) && reload->report.restart_cause == NULL) {
        if (reload->next != NULL) {
            if (stop_services(reload)) {
                return false;
            }
            switch_settings(reload);
        }
        agent->joins_later = agent->closing_members > 0;
        if (agent->joins_later) {
            return false;
        }
        join_missing(reload);
        update_urgency(agent);
        if (reload->report.errors.count > 0 && !reload->is_rollback) {
            reload->is_rollback = true;
            reload->next = reload->previous;
            reload->previous = NULL;
        }
        discard(&reload->previous);
    }
    return true;
}

void reload_free(struct reload *reload)
{
    discard(&reload->current);
    discard(&reload->next);
    discard(&reload->previous);
    diagnostics_clear(&reload->report.errors);
    diagnostics_clear(&reload->report.warnings);
}
