// SPDX-License-Identifier: MIT
#include "mute_log.h"

#include "base/os/clock.h"
#include "base/util/hash.h"
#include "daemon/base/log.h"
#include "register_query.h"

#include <inttypes.h>

#define GATHER_NS (2 * NS_PER_S) // a site's mute may take several messages

uint32_t mute_log_origin(const char *node, uint8_t random)
{
    return (uint32_t)murmur_mix(fnv1a_text(node)) << 8 | random;
}

// Any agent may pass a mute on, so the sender of the message says nothing.
static const char *node_of(const struct agent_group *group, uint32_t origin)
{
    struct name_cursor cursor = {0};
    struct name_view view;
    while (register_walk_members(group, &cursor, &view)) {
        if (mute_log_origin(view.name, (uint8_t)origin) == origin) {
            return view.name;
        }
    }
    return "another agent";
}

void mute_log_add(struct mute_log *log, const struct mute_entry *entry, int64_t now_ns)
{
    if (log->count == 0) {
        log->due_ns = now_ns + GATHER_NS;
    }
    for (uint32_t i = 0; i < log->count; i++) {
        const struct mute *mute = &log->commands[i].first.mute;
        if (mute->origin == entry->mute.origin && mute->has_ended == entry->mute.has_ended) {
            log->commands[i].names++;
            return;
        }
    }
    if (log->count == MUTE_LOG_COMMANDS) {
        log->further++;
        return;
    }
    log->commands[log->count++] = (struct mute_log_command){*entry, 1};
}

static void log_command(const struct agent_group *group, const struct mute_log_command *command)
{
    const struct mute *mute = &command->first.mute;
    const bool has_end = !mute->has_ended && mute->until_ms != 0;
    log_printf(ACTOR_LOG_NOTICE, "group %s: %s %" PRIu32 " name%s (%s%s) on %s%s%s",
               group->settings->name, mute->has_ended ? "unmuted" : "muted", command->names,
               command->names == 1 ? "" : "s", printable_text(command->first.name).text,
               command->names == 1 ? "" : ", ...", node_of(group, mute->origin),
               has_end ? " until " : "", has_end ? utc_text(mute->until_ms).text : "");
}

int64_t mute_log_flush(struct mute_log *log, const struct agent_group *group, int64_t now_ns)
{
    if (log->count == 0) {
        return REGISTER_NEVER;
    }
    if (now_ns < log->due_ns) {
        return log->due_ns;
    }
    for (uint32_t i = 0; i < log->count; i++) {
        log_command(group, &log->commands[i]);
    }
    if (log->further > 0) {
        log_printf(ACTOR_LOG_NOTICE,
                   "group %s: other agents have changed %" PRIu32
                   " further mutes (see `actorctl mute`)",
                   group->settings->name, log->further);
    }
    log->count = log->further = 0;
    return REGISTER_NEVER;
}
