// SPDX-License-Identifier: MIT
#include "change_reader.h"

#include "daemon/register/register_journal.h"
#include "hook_event.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

enum { SKIPS_MAX = 500 }; // of unwanted changes, before the loop gets its turn

void change_reader_init(struct change_reader *reader, struct journal *journal, uint64_t receiver)
{
    *reader = (struct change_reader){.journal = journal};
    snprintf(reader->key, sizeof reader->key, "%016" PRIx64, receiver);
    reader->position = journal_position(journal, reader->key);
}

void change_reader_claim(struct change_reader *reader)
{
    const uint64_t stored = journal_claim(reader->journal, reader->key);
    if (change_reader_is_new(reader)) {
        reader->position = stored;
    }
}

void change_reader_claim_replacement(struct change_reader *reader)
{
    reader->position = journal_claim_replacement(reader->journal, reader->key);
}

// Unseen names and this agent have no events.
static bool read_state(struct change_reader *reader, const struct agent_group *group)
{
    struct name_view view;
    while (register_walk(group, &reader->names, &view)) {
        if (view.entry != NULL && strcmp(view.name, actor_link_name(group->agent->link)) != 0) {
            register_state_change(&view, &reader->change);
            return true;
        }
    }
    return false;
}

static enum journal_result read_next(struct change_reader *reader, const struct agent_group *group)
{
    if (reader->is_listing && read_state(reader, group)) {
        return JOURNAL_FOUND;
    }
    enum journal_result result = journal_read(reader->journal, &reader->position, &reader->change);
    reader->is_listing = result == JOURNAL_LOST;
    reader->names = (struct name_cursor){0};
    if (result == JOURNAL_END) {
        journal_commit(reader->journal, reader->key, reader->position);
    }
    return result;
}

static bool has_wanted_change(const struct change_reader *reader)
{
    if (!reader->has_change || reader->change.type == JOURNAL_REMOVAL) {
        return false;
    }
    return hook_event_matches(reader->events, change_event_type(&reader->change));
}

enum journal_result change_reader_peek(struct change_reader *reader,
                                       const struct agent_group *group)
{
    // A hook from before a rejoin may have finished a change since this reader began.
    const uint64_t stored = journal_position(reader->journal, reader->key);
    if (stored >= reader->position && !reader->is_listing) {
        reader->position = stored;
        reader->has_change = false;
    }
    for (int skips = 0; !has_wanted_change(reader); skips++) {
        if (skips == SKIPS_MAX) {
            return JOURNAL_WAIT;
        }
        enum journal_result result = read_next(reader, group);
        reader->has_change = result == JOURNAL_FOUND;
        if (!reader->has_change) {
            return result;
        }
    }
    return JOURNAL_FOUND;
}

void change_reader_finish(struct change_reader *reader)
{
    // The lost position stays stored during a list, so that a restart begins the list again.
    if (reader->has_change && !reader->is_listing) {
        journal_commit(reader->journal, reader->key, reader->position);
    }
    reader->has_change = false;
}
