// SPDX-License-Identifier: MIT
#include "runner_table.h"
#include "base/util/lease_times.h"
#include "base/util/time_units.h"

#include <stddef.h>
#include <string.h>
#include <sys/param.h>

int runner_table_next(const struct runner_table *table, const char *group, int after)
{
    for (int i = after + 1; i < table->used; i++) {
        if (table->list[i].id[0] != '\0' && strcmp(table->list[i].group, group) == 0) {
            return i;
        }
    }
    return -1;
}

struct runner_entry *runner_table_find(struct runner_table *table, const char *group,
                                       const char *id)
{
    for (int i = -1; (i = runner_table_next(table, group, i)) >= 0;) {
        if (strcmp(table->list[i].id, id) == 0) {
            return &table->list[i];
        }
    }
    return NULL;
}

static bool has_expired(const struct runner_entry *runner, int64_t now_ns)
{
    return runner->connection == NULL && now_ns >= runner->expires_ns;
}

static struct runner_entry *find_free(struct runner_table *table, int64_t now_ns)
{
    for (struct runner_entry *item = table->list; item < table->list + RUNNERS_MAX; item++) {
        if (item->id[0] == '\0' || has_expired(item, now_ns)) {
            *item = (struct runner_entry){0};
            return item;
        }
    }
    return NULL;
}

int runner_table_add(struct runner_table *table, const struct group_view *group,
                     const struct runner_entry *runner)
{
    struct runner_entry *item = runner_table_find(table, group->name, runner->id);
    item = item != NULL ? item : find_free(table, group->now_ns);
    if (item == NULL) {
        return -1;
    }
    memcpy(item->id, runner->id, sizeof item->id);
    memcpy(item->group, group->name, MIN(strlen(group->name), sizeof item->group - 1));
    memcpy(item->name, runner->name, sizeof item->name);
    item->is_confined = runner->is_confined;
    item->order = runner->order;
    item->grace_ns = runner->grace_ns;
    item->is_server = runner->is_server;
    item->is_once = runner->is_once;
    item->is_prompt = runner->is_prompt;
    item->takes_orders = runner->takes_orders;
    // These hold for one connection.
    item->has_started = item->is_held = item->is_paused = item->is_restarting = false;
    item->probe = 0;
    item->connection = runner->connection;
    item->is_engaged |= group->is_steady;
    item->is_unresponsive = item->is_stalled = item->is_inert = item->awaits_renewal = false;
    item->unread_ns = 0;
    int index = (int)(item - table->list);
    table->used = MAX(table->used, index + 1);
    return index;
}

// If the command may still be running, the entry is kept for one gap. The command can outlive the
// runner, or its connection, by at most half that time.
void runner_table_disconnect(struct runner_entry *runner, const struct group_view *group)
{
    if (runner->is_engaged && group != NULL) {
        runner->connection = NULL;
        runner->unread_ns = 0;
        runner->expires_ns = group->now_ns + group->gap_ns;
    } else {
        *runner = (struct runner_entry){0};
    }
}

static int64_t grace_ns(const struct runner_entry *runner, const struct group_view *group)
{
    if (runner->grace_ns >= 0) {
        return runner->grace_ns;
    }
    return runner->order == RUNNER_ADDRESS ? group->gap_ns : lease_planned_grace_ns(group->gap_ns);
}

bool runner_table_report(struct runner_entry *runner, const struct group_view *group,
                         enum runner_report report)
{
    bool is_outcome = !runner->is_once && (report == RUNNER_FINISHED || report == RUNNER_FAILED);
    bool is_start = report == RUNNER_ADDING || report == RUNNER_STARTED;
    if (is_start && !runner->has_started) { // the role may have ended meanwhile
        runner->stop_by_ns =
            MAX(runner->stop_by_ns, group->now_ns + grace_ns(runner, group) + group->gap_ns);
    }
    runner->is_unresponsive = false;
    runner->confirm_by_ns = 0;
    runner->has_started = is_start;
    runner->is_adding = report == RUNNER_ADDING;
    // A runner stops by itself when the lease is about to end, and cannot start before a renewal.
    runner->awaits_renewal = report == RUNNER_STOPPED && !runner->is_restarting;
    if (report == RUNNER_STOPPED) {
        runner->is_restarting = false;
        runner->is_engaged = group->is_steady; // a new leadership may have restarted the command
    } else if (!is_start) {
        *runner = (struct runner_entry){0};
    }
    return is_outcome;
}

// An address is removed last, so its grace period must outlast those of the other runners and
// hooks.
static int64_t address_grace_ns(const struct runner_table *table, const struct group_view *group,
                                const struct runner_entry *address)
{
    int64_t longest_ns = group->hooks_stop_ns;
    for (int i = -1; (i = runner_table_next(table, group->name, i)) >= 0;) {
        const struct runner_entry *item = &table->list[i];
        if (item->order != RUNNER_ADDRESS && item->is_engaged && item->connection != NULL) {
            longest_ns = MAX(longest_ns, MAX(grace_ns(item, group), group->gap_ns) + group->gap_ns);
        }
    }
    return longest_ns > MAX(address->grace_ns, 0) ? longest_ns + group->gap_ns
                                                  : grace_ns(address, group);
}

// A deadline is never before the end of the last lease, because the command of a frozen runner may
// run until then. Only a reported start earns the grace period, since a frozen runner would use it
// up.
void runner_table_follow_role(struct runner_table *table, const struct group_view *group,
                              int64_t until_ns)
{
    for (int i = -1; (i = runner_table_next(table, group->name, i)) >= 0;) {
        struct runner_entry *item = &table->list[i];
        item->is_engaged |= group->is_steady;
        item->awaits_renewal = false;
        item->stop_by_ns = until_ns;
        if (item->has_started && !item->is_inert) {
            int64_t span_ns = item->order == RUNNER_ADDRESS ? address_grace_ns(table, group, item)
                                                            : grace_ns(item, group);
            item->stop_by_ns = MAX(until_ns, group->now_ns + span_ns + group->gap_ns);
        }
    }
}

// A runner gets this long to respond. The work waits meanwhile, and then for a lease, in which it
// may have started after all.
static int64_t response_ns(const struct group_view *group, bool is_prompt)
{
    int64_t unit_ns = MAX(group->gap_ns, NS_PER_S);
    return is_prompt ? unit_ns : 2 * unit_ns;
}

void runner_table_probe(struct runner_entry *runner, const struct group_view *group,
                        bool has_unread, bool is_inert, int64_t retained_ns)
{
    if (!has_unread) {
        runner->unread_ns = 0;
    } else if (runner->unread_ns == 0) {
        runner->unread_ns = group->now_ns;
    }
    runner->is_inert = has_unread && runner->is_stalled && is_inert;
    // The role leaves a confined runner a lease later, which must be within the silent bound.
    runner->is_stalled =
        has_unread && group->now_ns - runner->unread_ns >= response_ns(group, runner->is_confined);
    if (runner->is_inert && retained_ns != 0) {
        runner->stop_by_ns = MIN(runner->stop_by_ns, retained_ns);
    }
}

static int64_t expire(struct runner_entry *runner, const struct group_view *group)
{
    if (has_expired(runner, group->now_ns)) {
        *runner = (struct runner_entry){0};
        return PLACEMENT_NEVER;
    }
    if (runner->connection == NULL) {
        return runner->expires_ns;
    }
    bool must_start = group->is_steady && !runner->has_started && !runner->awaits_renewal;
    if (!must_start || runner->is_unresponsive) {
        runner->confirm_by_ns = 0;
        return PLACEMENT_NEVER;
    }
    if (runner->confirm_by_ns == 0) {
        runner->confirm_by_ns = group->now_ns + response_ns(group, runner->is_prompt);
    }
    runner->is_unresponsive = group->now_ns >= runner->confirm_by_ns;
    return runner->confirm_by_ns;
}

int64_t runner_table_expire(struct runner_table *table, const struct group_view *group,
                            bool unresponsive[RUNNERS_MAX])
{
    int64_t next_ns = PLACEMENT_NEVER;
    for (int i = -1; (i = runner_table_next(table, group->name, i)) >= 0;) {
        bool was_unresponsive = table->list[i].is_unresponsive;
        int64_t item_ns = expire(&table->list[i], group);
        next_ns = MIN(next_ns, item_ns);
        if (table->list[i].unread_ns != 0) { // for the next probe
            next_ns = MIN(next_ns, group->now_ns + response_ns(group, true));
        }
        unresponsive[i] = table->list[i].is_unresponsive && !was_unresponsive;
    }
    return next_ns;
}

bool runner_table_is_able(const struct runner_entry *runner)
{
    if (runner->is_once || runner->is_unresponsive || runner->is_inert) {
        return false;
    }
    return !runner->is_stalled || runner->has_started;
}

int runner_table_count(const struct runner_table *table, const char *group, int before)
{
    int count = 0, connected = 0;
    for (int i = -1; (i = runner_table_next(table, group, i)) >= 0;) {
        const struct runner_entry *item = &table->list[i];
        bool is_able = runner_table_is_able(item);
        count += is_able;
        connected += is_able && item->connection != NULL;
    }
    return MAX(connected, MIN(count, before));
}

struct runner_summary runner_table_summarize(const struct runner_table *table, const char *group)
{
    struct runner_summary all = {0};
    for (int i = -1; (i = runner_table_next(table, group, i)) >= 0;) {
        const struct runner_entry *item = &table->list[i];
        if (item->connection != NULL && !item->is_once) {
            all.count++;
            all.servers += item->is_server;
            all.running += item->has_started && !item->is_adding && !item->is_restarting;
            all.outdated += !item->takes_orders;
        }
    }
    return all;
}

int64_t runner_table_stop_ns(const struct runner_entry *runner, int64_t until_ns)
{
    return runner->is_engaged && runner->connection != NULL ? MIN(until_ns, runner->stop_by_ns) : 0;
}

int64_t runner_table_busy_until_ns(const struct runner_table *table, const char *group)
{
    int64_t until_ns = 0;
    for (int i = -1; (i = runner_table_next(table, group, i)) >= 0;) {
        if (table->list[i].is_engaged) {
            until_ns = MAX(until_ns, table->list[i].stop_by_ns);
        }
    }
    return until_ns;
}
