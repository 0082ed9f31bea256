// SPDX-License-Identifier: MIT
// actor_join() and actor_leave(): a link with one group and its own thread. Also the short form of
// a battery device's report.
#include "asyncactor/member.h"

#include "asyncactor/presence.h"
#include "asyncactor/station.h"
#include "labels.h"
#include "lib/group/group.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

struct membership {
    struct actor_callbacks callbacks;
    char holder[NAME_MAX_BYTES + 1]; // the turn holder, as last reported
    struct labels labels;
    bool has_ended;
};

static void log_to_stderr(void *context, enum actor_log_level level, const char *line)
{
    (void)context;
    (void)level;
    fprintf(stderr, "libasyncactor: %s\n", line);
}

// An open link would keep its presence record in place of the other process's, and so hide that
// process's crash.
static void end(struct membership *membership, struct actor *actor)
{
    const struct actor_callbacks *callbacks = &membership->callbacks;
    char cause[NAME_MAX_BYTES + 96];
    snprintf(cause, sizeof cause,
             "another process already uses the node name %s; give each process a unique name",
             actor->link->config.name);
    membership->has_ended = true;
    actor_link_shutdown(actor->link);
    if (callbacks->ended != NULL) {
        callbacks->ended(callbacks->context, cause);
    }
}

static void on_event(void *context, struct actor *actor, const struct actor_event *event)
{
    struct membership *membership = context;
    const struct actor_callbacks *callbacks = &membership->callbacks;
    if (membership->has_ended) {
        return;
    }
    if (event->type == ACTOR_EVENT_JOIN && callbacks->join != NULL) {
        callbacks->join(callbacks->context, event->member);
    } else if (event->type == ACTOR_EVENT_LEAVE && callbacks->leave != NULL) {
        callbacks->leave(callbacks->context, event->member);
    } else if (event->type == ACTOR_EVENT_BEACONS_LOST && callbacks->beacons != NULL) {
        callbacks->beacons(callbacks->context, false);
    } else if (event->type == ACTOR_EVENT_BEACONS_BACK && callbacks->beacons != NULL) {
        callbacks->beacons(callbacks->context, true);
    }
    if (callbacks->labels != NULL) {
        labels_on_event(&membership->labels, callbacks, actor, event);
    }
    leader_watch_run(actor);
    char holder[sizeof membership->holder] = "";
    actor_leader(actor, holder, sizeof holder);
    if (callbacks->turn != NULL && strcmp(holder, membership->holder) != 0) {
        memcpy(membership->holder, holder, sizeof holder);
        callbacks->turn(callbacks->context, holder, strcmp(holder, event->node) == 0);
    }
    if (event->type == ACTOR_EVENT_NAME_TAKEN) {
        end(membership, actor);
    }
}

// Rounds to the nearest nanosecond. A time that is out of range, or not a number, becomes one that
// the setters refuse.
static int64_t nanoseconds(double seconds)
{
    bool is_in_range = seconds >= 0 && seconds < INT32_MAX;
    return is_in_range ? ((int64_t)(2 * seconds * NS_PER_S) + 1) / 2 : -1;
}

static void set_cycle(struct actor_config *config, double cycle_s)
{
    enum { GAPS_IN_A_CYCLE_MIN = 3, GAP_PERCENT = 15 };
    int64_t cycle_ns = nanoseconds(cycle_s);
    actor_config_set_cycle(config, cycle_ns);
    // A cycle that is too short for the default gap gets a gap in the default proportion.
    if (cycle_ns > 0 && cycle_ns < GAPS_IN_A_CYCLE_MIN * params_default.gap_ns) {
        actor_config_set_gap(config, cycle_ns / 100 * GAP_PERCENT);
    }
}

// The result of nanoseconds() for an invalid time would select the shortest lease.
static void set_lease(struct actor_config *config, double lease_s)
{
    int64_t lease_ns = nanoseconds(lease_s);
    actor_config_set_lease(config, lease_ns >= 0 ? lease_ns : INT64_MIN);
}

static void apply_settings(const struct actor_callbacks *known, struct actor_link_config *node,
                           struct actor_config *group)
{
    actor_link_config_set_log(node, ACTOR_LOG_WARNING, known->log, known->context);
    actor_link_config_set_minimal(node, known->minimal);
    actor_link_config_set_station(node, known->station);
    actor_link_config_set_quiet(node, known->quiet);
    actor_link_config_set_report_every(node, nanoseconds(known->report_every));
    actor_link_config_set_alive_within(node, nanoseconds(known->alive_within));

    if (known->leader != NULL || known->never) {
        actor_config_set_never(group, known->never);
    }
    bool watches_members = known->join != NULL || known->leave != NULL || known->labels != NULL;
    actor_config_set_confirmed(group, watches_members);
    actor_config_set_leave_after(group, nanoseconds(known->leave_after));
    if (known->lease != 0) {
        set_lease(group, known->lease);
    }
    if (known->cycle != 0) {
        set_cycle(group, known->cycle);
    }

    // The program's own setters come last, so that they override the others.
    if (known->configure != NULL) {
        known->configure(known->context, node, group);
    }
}

static void free_membership(struct membership *membership)
{
    if (membership != NULL) {
        labels_free(&membership->labels);
    }
    free(membership);
}

// Returns NULL after logging the cause.
static struct actor *start(struct membership *membership, struct actor_link_config *node,
                           struct actor_config *group)
{
    struct actor_link *link = NULL;
    struct actor *actor = NULL;
    const char *why = "cannot start a thread; check the limits of this process";
    if (actor_link_new(&link, node) != ACTOR_OK) {
        why = actor_link_config_why(node);
    } else if (actor_new(&actor, link, group, on_event, membership) != ACTOR_OK) {
        why = actor_config_why(group);
    } else {
        actor->leader_watch.on_change = membership->callbacks.leader;
        actor->leader_watch.context = membership->callbacks.context;
        // A minimal node without the callback is `never` instead.
        if (membership->callbacks.leader == NULL && !link->config.wants_minimal) {
            actor->requests.use = ROLE_USE_NONE;
        }
        if (membership->callbacks.turn == NULL) {
            group_set_turn_need(actor, TURNS_KEPT);
        }
        if (actor_link_start(link) == ACTOR_OK) {
            return actor;
        }
    }
    membership->callbacks.log(membership->callbacks.context, ACTOR_LOG_ERROR, why);
    actor_free(actor);
    actor_link_free(link);
    return NULL;
}

struct actor *actor_join_sized(const char *url, const char *group, const char *name,
                               const struct actor_callbacks *callbacks, size_t size)
{
    struct actor_callbacks known = {0};
    if (callbacks != NULL) {
        memcpy(&known, callbacks, size < sizeof known ? size : sizeof known);
    }
    if (known.log == NULL) {
        known.log = log_to_stderr;
    }
    struct membership *membership = calloc(1, sizeof *membership);
    struct actor_link_config *node = actor_link_config_new();
    struct actor_config *config = actor_config_new();
    struct actor *actor = NULL;
    if (membership != NULL && node != NULL && config != NULL) {
        membership->callbacks = known;
        actor_link_config_set_url(node, url != NULL ? url : "local:");
        actor_config_set_group(config, group != NULL ? group : "default");
        if (name != NULL) {
            actor_link_config_set_name(node, name);
        }
        apply_settings(&known, node, config);
        actor = start(membership, node, config);
    } else {
        known.log(known.context, ACTOR_LOG_ERROR, actor_strerror(ACTOR_ENOMEM));
    }
    actor_config_free(config);
    actor_link_config_free(node);
    if (actor == NULL) {
        free_membership(membership);
    }
    return actor;
}

int actor_leave(struct actor *actor)
{
    if (actor == NULL || actor->listener.on_event != on_event) {
        return actor == NULL ? ACTOR_OK : ACTOR_EINVAL;
    }
    struct membership *membership = actor->listener.context;
    struct actor_link *link = actor_get_link(actor);
    actor_link_shutdown(link);
    int error = actor_link_run(link);
    if (error == ACTOR_OK && actor->station != NULL &&
        link->config.station->has_lost_sleep(actor)) {
        error = ACTOR_EIO;
    }
    if (error != ACTOR_ESTATE) {
        actor_free(actor);
        actor_link_free(link);
        free_membership(membership);
    }
    return error;
}

int actor_report_asleep(const char *url, const char *group, const char *name, double sleep_s,
                        double timeout_s)
{
    struct actor_link_config *node = actor_link_config_new();
    if (node == NULL) {
        return ACTOR_ENOMEM;
    }
    actor_link_config_set_log(node, ACTOR_LOG_WARNING, log_to_stderr, NULL);
    actor_link_config_set_url(node, url);
    if (name != NULL) {
        actor_link_config_set_name(node, name);
    }
    int error = actor_report_asleep_with(node, group != NULL ? group : "default",
                                         nanoseconds(sleep_s), nanoseconds(timeout_s));
    if (error != ACTOR_OK) {
        log_to_stderr(NULL, ACTOR_LOG_ERROR, actor_link_config_why(node));
    }
    actor_link_config_free(node);
    return error;
}
