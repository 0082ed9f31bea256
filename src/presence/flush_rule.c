// SPDX-License-Identifier: MIT
#include "flush_rule.h"

#include "util/hash.h"
#include "util/time_units.h"

#include <sys/param.h>

enum { SLACK_SHARE = 4, SLACK_MAX_S = 30 };

struct flush_mark flush_mark(const struct register_entry *entry)
{
    const struct register_row *row = &entry->row;
    const int64_t facts[] = {
        name_is_joined(row->state) ? NAME_ONLINE : row->state,
        row->reason,
        row->known_ms,
        row->for_s == 0,
        row->is_doubted,
        row->owes_event,
        row->is_repeat,
        row->is_agent,
        row->is_actord,
        row->is_silent,
    };
    uint64_t digest = 0;
    for (size_t i = 0; i < sizeof facts / sizeof *facts; i++) {
        digest = splitmix_mix(digest + (uint64_t)facts[i] + 1);
    }
    return (struct flush_mark){.digest = (uint32_t)digest | 1, .for_s = row->for_s};
}

bool flush_is_due(const struct flush_mark *mark, const struct register_entry *entry)
{
    if (entry->row.serial == 0) {
        return false;
    }
    const struct flush_mark present = flush_mark(entry);
    if (present.digest != mark->digest) {
        return true;
    }
    // After a crash, the stored promise or sleep times the name. The time that it gets for
    // reconnecting covers a small difference.
    return present.for_s > mark->for_s + MIN(mark->for_s / SLACK_SHARE, SLACK_MAX_S);
}

void flush_note_snapshot(struct flush_mark *mark, const struct register_entry *entry)
{
    mark->for_s = MIN(mark->for_s, flush_mark(entry).for_s);
}

bool flush_has_budget(const struct flush_budget *budget, int64_t now_ns)
{
    return budget->repaid_s - now_ns / NS_PER_S < (int64_t)FLUSH_LINE_S * FLUSH_BURST_LINES;
}

void flush_spend_line(struct flush_budget *budget, int64_t now_ns)
{
    budget->repaid_s = MAX(budget->repaid_s, (uint32_t)(now_ns / NS_PER_S)) + FLUSH_LINE_S;
}
