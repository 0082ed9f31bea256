// SPDX-License-Identifier: MIT
// The module that connects ranking.h to a group: it exchanges the queries and responses, hands the
// role over, and suspends preemption.
#include "ranking.h"

#include "daemon/agent/agent.h"
#include "daemon/base/log.h"
#include "daemon/failover/runners.h"
#include "os/clock.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <uv.h>

enum { STEP_MS = 250, MESSAGE_MAX_BYTES = 32 };

// Each message is one of these prefixes, and the sender's number of failing optional checks.
static const char query[] = "checks?", response[] = "checks=";

struct rankings {
    struct agent *agent;
    struct ranking groups[GROUPS_MAX];
    uv_timer_t timer; // runs while any group has an optional check or a delay
};

static struct ranking_facts facts_of(const struct agent_group *group)
{
    return (struct ranking_facts){.is_leader = group->is_steady,
                                  .is_eligible = agent_group_is_enabled(group) &&
                                                 actor_link_is_up(group->agent->link) &&
                                                 !group->settings->never_leads,
                                  .failures = group->optional_failures,
                                  .preempt_delay_ns = group->settings->preempt_delay_ns};
}

static bool is_ranked(const struct group_settings *settings)
{
    bool is_any = settings->preempt_delay_ns > 0;
    for (int i = 0; i < settings->check_count; i++) {
        is_any |= settings->checks[i].is_optional;
    }
    return is_any;
}

static void send_failures(const struct agent_group *group, const char *prefix)
{
    char text[MESSAGE_MAX_BYTES];
    int len = snprintf(text, sizeof text, "%s%d", prefix, group->optional_failures);
    actor_tell(group->actor, text, (size_t)len);
}

static void step_group(struct ranking *ranking, struct agent_group *group)
{
    const struct ranking_facts facts = facts_of(group);
    const struct ranking_verdict verdict = ranking_step(ranking, &facts, clock_boottime_ns());
    agent_group_suspend_preempt(group, PREEMPT_RANKING, !verdict.may_preempt);
    if (verdict.must_ask) {
        send_failures(group, query);
    }
    if (verdict.successor[0] != '\0' &&
        actor_hand_over_steady(group->actor, verdict.successor) == ACTOR_OK) {
        log_printf(
            ACTOR_LOG_NOTICE,
            "group %s: an optional check fails on this node -> handing the steady role to %s",
            group->settings->name, verdict.successor);
    }
}

static void on_timer(uv_timer_t *timer)
{
    struct rankings *rankings = timer->data;
    bool is_needed = false;
    for (struct agent_group *group = agent_next_group(rankings->agent, NULL); group != NULL;
         group = agent_next_group(rankings->agent, group)) {
        step_group(&rankings->groups[group->number], group);
        is_needed |= is_ranked(group->settings);
    }
    if (!is_needed) {
        uv_timer_stop(timer);
    }
}

static void start_timer(struct rankings *rankings)
{
    if (!uv_is_closing((uv_handle_t *)&rankings->timer)) {
        uv_timer_start(&rankings->timer, on_timer, 0, STEP_MS);
    }
}

// Returns the number that follows the prefix, or -1 for any other message.
static int parse_message(const void *payload, size_t len, const char *prefix)
{
    char text[MESSAGE_MAX_BYTES] = "";
    size_t skip = strlen(prefix);
    if (len <= skip || len > skip + 4 || memcmp(payload, prefix, skip) != 0) {
        return -1;
    }
    memcpy(text, (const char *)payload + skip, len - skip);
    return strspn(text, "0123456789") == len - skip ? (int)strtol(text, NULL, 10) : -1;
}

static void on_message(void *self, struct agent_group *group, const char *sender,
                       const void *payload, size_t len)
{
    struct rankings *rankings = self;
    const struct ranking_facts facts = facts_of(group);
    int failures = parse_message(payload, len, response);
    if (failures >= 0 && !runners_would_strand(group, sender)) {
        ranking_response(&rankings->groups[group->number], sender, failures);
    } else if (ranking_must_respond(&facts, parse_message(payload, len, query))) {
        send_failures(group, response);
    }
}

static void on_join(void *self, struct agent_group *group, bool *has_memory)
{
    struct rankings *rankings = self;
    (void)has_memory;
    rankings->groups[group->number] = (struct ranking){0};
    start_timer(rankings);
}

static void on_reloaded(void *self, const struct reload_report *report)
{
    (void)report;
    start_timer(self);
}

static enum status open_rankings(struct agent *agent, void **self)
{
    struct rankings *rankings = calloc(1, sizeof *rankings);
    if (rankings == NULL) {
        return STATUS_ERROR;
    }
    rankings->agent = agent;
    uv_timer_init(actor_link_loop(agent->link), &rankings->timer);
    rankings->timer.data = rankings;
    *self = rankings;
    return STATUS_OK;
}

static void stop(void *self)
{
    uv_close((uv_handle_t *)&((struct rankings *)self)->timer, NULL);
}

const struct module ranking_module = {.open = open_rankings,
                                      .join = on_join,
                                      .message = on_message,
                                      .reloaded = on_reloaded,
                                      .stop = stop,
                                      .free = free};
