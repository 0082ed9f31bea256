// SPDX-License-Identifier: MIT
#include "raft_log.h"

#include "base/util/time_units.h"
#include "raft_state.h"

#include <assert.h>
#include <string.h>

// --- Ring buffer ---------------------------------------------------------------------------------

// Returns the space that a payload takes in the ring buffer. An empty payload takes one byte, so
// that the start and end offsets are equal only if the log is empty.
static uint32_t size_of(uint32_t len)
{
    return len > 0 ? len : 1;
}

static struct entry_header *header_of(const struct raft_log *log, uint64_t index)
{
    assert(index > log->base && index <= log->last);
    return &log->headers[index % log->headers_max];
}

void raft_log_init(struct raft_log *log, const struct raft_config *config)
{
    assert(config->headers_max > 1 && config->bytes_max >= 2 * RAFT_VOTERS_MAX);
    *log = (struct raft_log){.headers = config->headers,
                             .headers_max = config->headers_max,
                             .bytes = config->bytes,
                             .bytes_max = config->bytes_max};
}

void raft_log_reset(struct raft_log *log, uint64_t base, uint64_t base_term)
{
    log->base = log->last = base;
    log->base_term = base_term;
    log->end = 0;
}

uint64_t raft_log_term(const struct raft_log *log, uint64_t index)
{
    if (index == log->base) {
        return log->base_term;
    }
    return index > log->base && index <= log->last ? header_of(log, index)->term : 0;
}

struct raft_entry raft_log_get(const struct raft_log *log, uint64_t index)
{
    const struct entry_header *header = header_of(log, index);
    return (struct raft_entry){.term = header->term,
                               .type = (enum raft_entry_type)header->type,
                               .len = header->len,
                               .data = log->bytes + header->at};
}

// Returns the offset of `size` contiguous free bytes, or `bytes_max` if there is no such space.
static uint32_t find_space(const struct raft_log *log, uint32_t size)
{
    if (log->last == log->base) {
        return size <= log->bytes_max ? 0 : log->bytes_max;
    }
    uint32_t begin = header_of(log, log->base + 1)->at;
    if (log->end > begin && size <= log->bytes_max - log->end) {
        return log->end;
    }
    uint32_t free_from = log->end > begin ? 0 : log->end;
    return size < begin - free_from ? free_from : log->bytes_max;
}

bool raft_log_has_capacity(const struct raft_log *log, uint32_t len, bool reserve)
{
    uint64_t headers = log->last - log->base + (reserve ? log->headers_max / 8 : 0);
    uint32_t used = raft_log_span(log, log->base + 1, log->last);
    uint32_t reserved = reserve ? log->bytes_max / 8 : 0;
    return headers < log->headers_max && used + size_of(len) + reserved <= log->bytes_max &&
           find_space(log, size_of(len)) < log->bytes_max;
}

void raft_log_append(struct raft_log *log, const struct raft_entry *entry)
{
    uint32_t at = find_space(log, size_of(entry->len));
    assert(at < log->bytes_max && log->last - log->base < log->headers_max);
    log->last++;
    *header_of(log, log->last) = (struct entry_header){.term = entry->term,
                                                       .at = at,
                                                       .len = entry->len & ((1U << 30) - 1),
                                                       .type = (unsigned)entry->type & 3U};
    if (entry->len > 0) {
        memcpy(log->bytes + at, entry->data, entry->len);
    }
    log->end = at + size_of(entry->len);
}

void raft_log_truncate(struct raft_log *log, uint64_t last)
{
    assert(last >= log->base && last <= log->last);
    log->last = last;
    log->end =
        last == log->base ? 0 : header_of(log, last)->at + size_of(header_of(log, last)->len);
}

void raft_log_compact(struct raft_log *log, uint64_t index)
{
    assert(index >= log->base && index <= log->last);
    log->base_term = raft_log_term(log, index);
    log->base = index;
    log->end = log->last == log->base ? 0 : log->end;
}

uint32_t raft_log_span(const struct raft_log *log, uint64_t from, uint64_t to)
{
    if (from > to) {
        return 0;
    }
    const struct entry_header *last = header_of(log, to);
    uint32_t begin = header_of(log, from)->at;
    uint32_t end = last->at + size_of(last->len);
    return end > begin ? end - begin : end + log->bytes_max - begin;
}

uint64_t raft_log_before_term(const struct raft_log *log, uint64_t index, uint64_t term)
{
    uint64_t i = index < log->last ? index : log->last;
    while (i > log->base && header_of(log, i)->term > term) {
        i--;
    }
    return i;
}

// --- Persistence (rule Q1) and commit index ------------------------------------------------------

void raft_log_durable_init(struct raft *r, const struct raft_saved *saved)
{
    raft_log_init(&r->durable.log, &r->config);
    raft_log_reset(&r->durable.log, saved->snapshot.index, saved->snapshot.term);
    r->durable.stored = saved->snapshot.index;
    r->durable.unsaved_since_ns = RAFT_NEVER;
}

void raft_log_restore(struct raft *r, const struct raft_entry *entry)
{
    raft_log_append(&r->durable.log, entry);
    r->durable.stored = r->durable.log.last;
}

void raft_log_record_term_vote(struct raft *r)
{
    r->durable.term_vote_seq = ++r->durable.seq;
}

void raft_log_record_lazily(struct raft *r)
{
    r->durable.seq++;
}

void raft_log_record_append(struct raft *r, const struct raft_entry *entry)
{
    raft_log_append(&r->durable.log, entry);
    r->durable.seq++;
}

void raft_log_record_truncate(struct raft *r, uint64_t last)
{
    raft_log_truncate(&r->durable.log, last);
    r->durable.truncate_seq = ++r->durable.seq;
    r->durable.stored = r->durable.stored < last ? r->durable.stored : last;
}

void raft_log_record_reset(struct raft *r, uint64_t index, uint64_t term)
{
    raft_log_reset(&r->durable.log, index, term);
    r->durable.truncate_seq = ++r->durable.seq;
    r->durable.stored = 0;
}

void raft_log_record_compact(struct raft *r, uint64_t index)
{
    raft_log_compact(&r->durable.log, index);
    r->durable.stored = r->durable.stored > index ? r->durable.stored : index;
}

// Records that a disk write has finished. If the log was truncated after the write began, the
// written entries may have been replaced, so they do not count as durable.
void raft_log_on_stored(struct raft *r, const struct raft_save *save)
{
    assert(save->seq <= r->durable.seq);
    r->durable.stored_seq = save->seq;
    r->durable.unsaved_since_ns = RAFT_NEVER;
    if (save->seq >= r->durable.truncate_seq && save->last > r->durable.stored) {
        assert(save->last <= r->durable.log.last);
        r->durable.stored = save->last;
    }
}

void raft_log_time_disk(struct raft *r)
{
    struct durable_log *d = &r->durable;
    if (d->seq == d->stored_seq && d->stored >= d->log.last) {
        d->unsaved_since_ns = RAFT_NEVER;
    } else if (d->unsaved_since_ns == RAFT_NEVER) {
        d->unsaved_since_ns = r->now_ns;
    }
}

// A disk write counts as stalled after three election timeouts, but never in less than 3 s, because
// a short election timeout does not make the disk faster.
int64_t raft_log_stall_ns(const struct raft *r)
{
    return 3 * (r->config.election_ns > NS_PER_S ? r->config.election_ns : NS_PER_S);
}

void raft_log_commit(struct raft *r, uint64_t index)
{
    assert(index <= r->durable.log.last);
    if (index > r->committed) {
        r->committed = index;
    }
}
