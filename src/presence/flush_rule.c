// SPDX-License-Identifier: MIT
// Compares an entry with its mark, which sums up what is on disk of it (flush_rule.h). A mark's
// `digest` is a hash of one row, and is unrelated to the digests that agents exchange.
#include "flush_rule.h"

#include "base/util/hash.h"
#include "base/util/time_units.h"

#include <sys/param.h>

// Returns the report interval or sleep from which the name's timeout would follow after a crash.
static uint32_t silence_s(const struct register_entry *entry)
{
    const struct observation *observed = &entry->observed;
    return observed->for_s != 0 ? MAX(observed->for_s, observed->slept_s) : entry->row.for_s;
}

static bool lacks_grace(const struct register_entry *entry)
{
    return entry->observed.missed_timeouts == REGISTER_MISSED_TIMEOUTS_MAX;
}

struct flush_mark flush_mark(const struct register_entry *entry)
{
    const struct register_row *row = &entry->row;
    const int64_t facts[] = {
        name_is_joined(row->state) ? NAME_ONLINE : row->state,
        row->reason,
        row->event_ms,
        row->for_s == 0,
        row->is_doubted,
        row->is_event_pending,
        row->topic.made_ms,
        row->topic.is_doubted,
        (int64_t)row->topic.claim.id,
        row->topic.claim.sent_ms == 0,
        row->traits & TRAIT_TOPIC,
        row->is_actord,
        row->is_silent,
        row->retry_s,
        row->away_s,
        row_leave_after_ns(row, -1),
    };
    uint64_t digest = 0;
    for (size_t i = 0; i < sizeof facts / sizeof *facts; i++) {
        digest = splitmix_mix(digest + (uint64_t)facts[i] + 1);
    }
    return (struct flush_mark){.digest = (uint32_t)digest | 1,
                               .for_s = silence_s(entry),
                               .lacks_grace = lacks_grace(entry)};
}

bool flush_is_due(const struct flush_mark *mark, const struct register_entry *entry)
{
    if (entry->row.serial == 0) {
        return false;
    }
    const struct flush_mark present = flush_mark(entry);
    if (present.digest != mark->digest || mark->is_outdated) {
        return true;
    }
    // A name that was heard again is entitled to another grace period, which a crash must not take
    // away.
    if (mark->lacks_grace && !present.lacks_grace) {
        return true;
    }
    return present.for_s > mark->for_s + mark->for_s / REGISTER_SLACK_PARTS;
}

void flush_note_snapshot(struct flush_mark *mark, const struct register_entry *entry)
{
    mark->for_s = MIN(mark->for_s, silence_s(entry));
    mark->lacks_grace |= lacks_grace(entry);
}

bool flush_has_budget(const struct flush_budget *budget, int64_t now_ns)
{
    return budget->full_s - now_ns / NS_PER_S < (int64_t)FLUSH_LINE_S * FLUSH_BURST_LINES;
}

void flush_spend_line(struct flush_budget *budget, int64_t now_ns)
{
    budget->full_s = MAX(budget->full_s, (uint32_t)(now_ns / NS_PER_S)) + FLUSH_LINE_S;
}
