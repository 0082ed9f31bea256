// SPDX-License-Identifier: MIT
// Which changes of a row must survive a crash, and how much one name may write
// (doc/protocol/journal.md). Other changes wait for the next snapshot.
#ifndef PRESENCE_FLUSH_RULE_H
#define PRESENCE_FLUSH_RULE_H

#include "register.h"

// A summary of what is on disk of a row. Zeros mean that nothing is.
struct flush_mark {
    uint32_t digest;  // a hash of the facts that must survive a crash
    uint32_t for_s;   // the stored report interval or sleep
    bool lacks_grace; // the stored name gets no further grace period
    bool is_outdated; // the caller has changed something else that must survive a crash
};

struct flush_mark flush_mark(const struct register_entry *entry);
bool flush_is_due(const struct flush_mark *mark, const struct register_entry *entry);

// Notes that the row is in a snapshot, which may or may not reach the disk.
void flush_note_snapshot(struct flush_mark *mark, const struct register_entry *entry);

// A name may add FLUSH_BURST_LINES at once, and then one in FLUSH_LINE_S. An event takes up to
// three lines, so a station under the default `leave-after` never reaches the limit.
enum { FLUSH_BURST_LINES = 1000, FLUSH_LINE_S = 5 };

// One name's budget of journal lines. Initialize with zeros.
struct flush_budget {
    uint32_t full_s; // when the whole burst is available again
};

bool flush_has_budget(const struct flush_budget *budget, int64_t now_ns);
void flush_spend_line(struct flush_budget *budget, int64_t now_ns);

#endif
