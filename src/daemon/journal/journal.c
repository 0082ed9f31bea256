// SPDX-License-Identifier: MIT
#include "journal.h"

#include "base/os/clock.h"
#include "daemon/base/log.h"
#include "segment_file.h"
#include "segments.h"

#include <limits.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

enum {
    HEARTBEAT_MS = 15 * 60 * 1000, // a crash makes at most this much of the history unknown
    CLOSE_MS = 2000,
    CREATION_MS = 3000, // from the first line of a segment to its file
};

struct receiver {
    struct journal_receiver stored;
    bool is_claimed;
    bool is_replaced; // a new receiver has taken over its backlog
};

struct journal {
    struct journal *next; // in `journals`
    char group[REGISTER_NAME_BYTES];
    int holders;
    struct segments *segments;
    int format;                     // the highest that was found
    uint64_t changes_end;           // no change follows this position
    struct journal_hearing hearing; // as last noted; its time is 0 before that
    int64_t heartbeat_ms;           // the time in the last line of that type
    int64_t stored_ms;              // the same, when the journal was opened
    bool is_copy;
    int receiver_count;
    struct receiver receivers[JOURNAL_RECEIVERS_MAX];
};

static struct journal *journals;

uint64_t journal_end(const struct journal *journal)
{
    return segments_extent(journal->segments).end;
}

struct segments *journal_segments(const struct journal *journal)
{
    return journal->segments;
}

// --- Writing -------------------------------------------------------------------------------------

// Each segment repeats what its readers would otherwise need from older ones.
static void write_preamble(struct journal *journal, uint64_t start)
{
    struct journal_line line;
    journal->format = JOURNAL_FORMAT;
    journal_write_header(&line);
    segments_append(journal->segments, &line, false);
    if (journal->hearing.time_ms != 0) {
        journal_write_hearing(&line, &journal->hearing);
        segments_append(journal->segments, &line, false);
    }
    for (int i = 0; i < journal->receiver_count; i++) {
        struct journal_receiver *receiver = &journal->receivers[i].stored;
        if (receiver->position >= journal->changes_end) {
            receiver->position = start;
        }
        journal_write_receiver(&line, receiver);
        segments_append(journal->segments, &line, false);
    }
}

static void append(struct journal *journal, const struct journal_line *line, bool needs_flush)
{
    const struct segments_extent extent = segments_extent(journal->segments);
    // A segment of an earlier format gets no further lines.
    const bool is_old = journal->format < JOURNAL_FORMAT && extent.end != extent.last;
    const bool is_full = is_old || extent.end - extent.last + line->len > SEGMENT_BYTES;
    if (line->len == 0 || (is_full && !segments_begin(journal->segments, extent.end))) {
        log_printf(ACTOR_LOG_WARNING, "group %s: out of memory; the journal lacks a line",
                   journal->group);
        return;
    }
    if (is_full || extent.end == extent.last) {
        write_preamble(journal, extent.end);
    }
    segments_append(journal->segments, line, needs_flush);
}

void journal_add_change(struct journal *journal, const struct journal_change *change)
{
    struct journal_line line;
    journal_write_change(&line, change);
    append(journal, &line, true);
    journal->changes_end = journal_end(journal);
}

void journal_add_absence(struct journal *journal, const struct journal_absence *record)
{
    struct journal_line line;
    journal_write_absence(&line, record);
    append(journal, &line, true);
}

void journal_add_row(struct journal *journal, enum journal_source source, struct journal_text row)
{
    struct journal_line line;
    journal_write_row(&line, source, row);
    append(journal, &line, true);
}

static void add_hearing(struct journal *journal, const struct journal_hearing *hearing)
{
    struct journal_line line;
    journal_write_hearing(&line, hearing);
    append(journal, &line, hearing->is_start);
    journal->heartbeat_ms = hearing->time_ms;
}

void journal_note_hearing(struct journal *journal, const struct journal_hearing *hearing)
{
    struct journal_hearing *last = &journal->hearing;
    if (hearing->is_start && last->time_ms != journal->heartbeat_ms) {
        add_hearing(journal, last);
    }
    bool has_changed = memcmp(last->hears, hearing->hears, sizeof last->hears) != 0;
    bool is_due = hearing->time_ms - journal->heartbeat_ms >= HEARTBEAT_MS;
    if (hearing->is_start || has_changed || is_due) {
        add_hearing(journal, hearing);
    }
    *last = *hearing;
    last->is_start = false;
}

bool journal_skip_to(struct journal *journal, uint64_t position)
{
    if (position <= journal_end(journal)) {
        return true;
    }
    journal->changes_end = position;
    return segments_begin(journal->segments, position);
}

// --- Reading -------------------------------------------------------------------------------------

enum journal_result journal_read(struct journal *journal, uint64_t *position,
                                 struct journal_change *change)
{
    struct journal_line copy;
    while (*position < journal->changes_end) {
        enum segments_result result = segments_peek(journal->segments, *position, &copy);
        if (result == SEGMENTS_LOADING) {
            return JOURNAL_WAIT;
        }
        const struct journal_text line = {copy.bytes, result == SEGMENTS_COPIED ? copy.len : 0};
        const enum journal_type type = journal_line_type(line);
        *position += line.len;
        if (type != JOURNAL_UNREADABLE && !journal_is_change(type)) {
            continue;
        }
        if (journal_parse_change(line, change)) {
            return JOURNAL_FOUND;
        }
        *position = journal_end(journal);
        return JOURNAL_LOST;
    }
    *position = journal_end(journal);
    return JOURNAL_END;
}

// --- Receivers -----------------------------------------------------------------------------------

static struct receiver *find_receiver(struct journal *journal, const char *key)
{
    for (int i = 0; i < journal->receiver_count; i++) {
        if (strncmp(journal->receivers[i].stored.key, key, JOURNAL_KEY_BYTES - 1) == 0) {
            return &journal->receivers[i];
        }
    }
    return NULL;
}

// A new receiver has the position 0. Returns NULL if the table is full.
static struct receiver *add_receiver(struct journal *journal, const char *key)
{
    struct receiver *receiver = find_receiver(journal, key);
    if (receiver == NULL && journal->receiver_count < JOURNAL_RECEIVERS_MAX) {
        receiver = &journal->receivers[journal->receiver_count++];
        *receiver = (struct receiver){0};
        snprintf(receiver->stored.key, sizeof receiver->stored.key, "%s", key);
    }
    return receiver;
}

static void remove_receiver(struct journal *journal, struct receiver *receiver)
{
    *receiver = journal->receivers[--journal->receiver_count];
}

static void store_position(struct journal *journal, struct receiver *receiver, uint64_t position)
{
    struct journal_line line;
    receiver->stored.position = position;
    journal_write_receiver(&line, &receiver->stored);
    append(journal, &line, false);
}

// A new key begins at `start`.
static uint64_t claim(struct journal *journal, const char *key, uint64_t start)
{
    struct receiver *receiver = add_receiver(journal, key);
    if (receiver == NULL) {
        return start;
    }
    if (receiver->stored.position == 0) {
        store_position(journal, receiver, start);
    }
    receiver->is_claimed = true;
    return receiver->stored.position;
}

uint64_t journal_claim(struct journal *journal, const char *key)
{
    return claim(journal, key, journal_end(journal));
}

uint64_t journal_claim_replacement(struct journal *journal, const char *key)
{
    uint64_t oldest = journal_end(journal);
    for (int i = 0; i < journal->receiver_count; i++) {
        struct receiver *receiver = &journal->receivers[i];
        if (!receiver->is_claimed) {
            receiver->is_replaced = true;
            oldest = MIN(oldest, receiver->stored.position);
        }
    }
    return claim(journal, key, oldest);
}

uint64_t journal_position(struct journal *journal, const char *key)
{
    const struct receiver *receiver = find_receiver(journal, key);
    return receiver != NULL ? receiver->stored.position : 0;
}

void journal_commit(struct journal *journal, const char *key, uint64_t position)
{
    struct receiver *receiver = find_receiver(journal, key);
    // Progress beyond the last change is not stored, or each such line would cause the next one.
    if (receiver != NULL && receiver->stored.position < MIN(position, journal->changes_end)) {
        store_position(journal, receiver, position);
    }
}

static void log_backlog(struct journal *journal, const struct receiver *receiver)
{
    struct journal_change change;
    uint64_t position = receiver->stored.position;
    if (journal_read(journal, &position, &change) == JOURNAL_END) {
        return;
    }

    const char *action = "dropping them (`actorctl outages` shows what has happened)";
    if (receiver->is_replaced) {
        action = "passing them to each new URL";
    }
    log_printf(ACTOR_LOG_NOTICE,
               "group %s: a hook was removed or replaced while joins or leaves waited for it -> %s",
               journal->group, action);
}

void journal_drop_unclaimed(struct journal *journal)
{
    for (int i = journal->receiver_count - 1; i >= 0; i--) {
        struct receiver *receiver = &journal->receivers[i];
        if (receiver->is_claimed) {
            receiver->is_claimed = false;
        } else {
            log_backlog(journal, receiver);
            store_position(journal, receiver, 0);
            remove_receiver(journal, receiver);
        }
    }
}

// --- Opening and closing -------------------------------------------------------------------------

static void restore_line(void *context, struct journal_text line)
{
    struct journal *journal = context;
    struct journal_receiver stored;
    struct journal_hearing hearing;
    int format;
    if (journal_parse_hearing(line, &hearing)) {
        journal->stored_ms = hearing.time_ms;
    }
    if (journal_parse_header(line, &format)) {
        journal->format = MAX(journal->format, format);
    }
    if (!journal_parse_receiver(line, &stored)) {
        return;
    }
    struct receiver *receiver = add_receiver(journal, stored.key);
    if (receiver == NULL) {
        return;
    }
    receiver->stored.position = MIN(stored.position, journal->changes_end);
    if (stored.position == 0) {
        remove_receiver(journal, receiver);
    }
}

// Reads two segments, since a crash may have cut the preamble of the last one.
static bool restore(struct journal *journal, const char *directory)
{
    journal->segments = segments_open(directory);
    if (journal->segments == NULL) {
        return false;
    }
    const struct segments_extent extent = segments_extent(journal->segments);
    journal->changes_end = extent.end;
    journal->receiver_count = 0;
    segments_scan(journal->segments, extent.previous, extent.end, restore_line, journal);
    // Each segment begins with the time, so only a copy is younger than its content.
    if (directory != NULL && journal->stored_ms != 0) {
        const int64_t birth_ms = segment_file_birth_ms(directory, extent.last);
        journal->is_copy = birth_ms - journal->stored_ms > CREATION_MS;
    }
    return true;
}

bool journal_take_copy_notice(struct journal *journal)
{
    const bool is_copy = journal->is_copy;
    journal->is_copy = false;
    return is_copy;
}

static bool set_aside(struct journal *journal, const char *directory)
{
    char aside[PATH_MAX + sizeof ".unread"];
    snprintf(aside, sizeof aside, "%s.unread", directory);
    segments_release(journal->segments);
    bool is_renamed = rename(directory, aside) == 0;
    log_printf(ACTOR_LOG_WARNING, "cannot read %s: a later release has written it -> %s", directory,
               is_renamed ? "renamed it to *.unread"
                          : "keeping joins and leaves in memory (move it away, and restart)");
    return restore(journal, is_renamed ? directory : NULL);
}

struct journal *journal_open(const char *group, const char *directory)
{
    struct journal *journal;
    for (journal = journals; journal != NULL; journal = journal->next) {
        if (strcmp(journal->group, group) == 0) {
            return journal_hold(journal);
        }
    }
    journal = calloc(1, sizeof *journal);
    bool has_memory = journal != NULL && restore(journal, directory);
    if (has_memory && directory != NULL && journal->format > JOURNAL_FORMAT) {
        has_memory = set_aside(journal, directory);
    }
    if (!has_memory) {
        free(journal);
        return NULL;
    }
    snprintf(journal->group, sizeof journal->group, "%s", group);
    journal->next = journals;
    journals = journal;
    return journal_hold(journal);
}

struct journal *journal_hold(struct journal *journal)
{
    journal->holders++;
    return journal;
}

void journal_release(struct journal *journal)
{
    if (journal != NULL) {
        journal->holders--;
    }
}

void journal_close_unused(bool (*is_needed)(void *context, const char *group), void *context)
{
    for (struct journal **link = &journals; *link != NULL;) {
        struct journal *journal = *link;
        bool is_used =
            journal->holders > 0 || (is_needed != NULL && is_needed(context, journal->group));
        // A journal that is still being written stays, since its group may return meanwhile.
        if (is_used || segments_hurry(journal->segments, false)) {
            link = &journal->next;
            continue;
        }
        *link = journal->next;
        segments_release(journal->segments);
        free(journal);
    }
}

void journal_close_all(void)
{
    const int64_t until_ns = clock_monotonic_ns() + CLOSE_MS * NS_PER_MS;
    for (const struct journal *journal = journals; journal != NULL; journal = journal->next) {
        segments_hurry(journal->segments, true);
    }
    for (const struct journal *journal = journals; journal != NULL; journal = journal->next) {
        while (segments_hurry(journal->segments, false) && clock_monotonic_ns() < until_ns) {
            poll(NULL, 0, 1);
        }
    }
    journal_close_unused(NULL, NULL);
}
