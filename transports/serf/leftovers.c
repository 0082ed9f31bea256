// SPDX-License-Identifier: MIT
#include "leftovers.h"

#include <stdio.h>
#include <string.h>
#include <sys/param.h>

enum {
    // A response may wait behind its node's change of a tag, which Serf broadcasts for up to 5 s.
    KEEPALIVE_MIN_S = 5,
    KEEPALIVE_MAX_S = 86400, // only bounds the arithmetic
    RETRY_MS = 60000,        // after a deletion that the agent has refused
};

// --- Lists ---------------------------------------------------------------------------------------

// Adds the tag unless it is known.
static void list_tag(struct leftovers *self, const char *name, struct leftover tag)
{
    for (int i = 0; i < self->count; i++) {
        struct leftover *known = &self->tags[i];
        if (known->incarnation == tag.incarnation && known->is_farewell == tag.is_farewell &&
            strcmp(known->name, name) == 0) {
            known->is_listed = true;
            return;
        }
    }
    if (self->count < LEFTOVERS_MAX && tag.incarnation != 0) {
        snprintf(tag.name, sizeof tag.name, "%s", name);
        tag.is_listed = true;
        self->tags[self->count++] = tag;
    }
}

// The questions together outlast the node's keepalive, for which a frozen steady leader may act
// (rule L6).
void leftovers_list_node(struct leftovers *self, const char *name, uint64_t incarnation,
                         uint64_t keepalive_s, int64_t now_ms)
{
    int64_t timeout_s = (int64_t)MIN(MAX(keepalive_s, KEEPALIVE_MIN_S), KEEPALIVE_MAX_S) + 1;
    list_tag(self, name,
             (struct leftover){.incarnation = incarnation,
                               .state = self->has_listed ? LEFTOVER_TRUSTED : LEFTOVER_DOUBTED,
                               .wait_ms = timeout_s * 1000 / LEFTOVER_QUESTIONS,
                               .due_ms = now_ms});
}

void leftovers_list_farewell(struct leftovers *self, const char *name, uint64_t incarnation,
                             int64_t now_ms)
{
    list_tag(self, name,
             (struct leftover){.incarnation = incarnation,
                               .is_farewell = true,
                               .state = LEFTOVER_DOOMED,
                               .due_ms = now_ms + FAREWELL_MS});
}

// Programs that run briefly, each under a new name, would otherwise fill the tags with farewells.
static void limit_farewells(struct leftovers *self, int64_t now_ms)
{
    int newer = 0;
    for (int i = self->count - 1; i >= 0; i--) {
        struct leftover *tag = &self->tags[i];
        if (!tag->is_farewell) {
            continue;
        }
        if (newer++ >= FAREWELLS_MAX && !tag->is_deleted) {
            tag->due_ms = MIN(tag->due_ms, now_ms);
        }
    }
}

bool leftovers_end_list(struct leftovers *self, int64_t now_ms)
{
    const int before = self->count;
    self->count = 0;
    for (int i = 0; i < before; i++) {
        if (self->tags[i].is_listed) {
            self->tags[i].is_listed = false;
            self->tags[self->count++] = self->tags[i];
        }
    }
    self->has_listed = true;
    limit_farewells(self, now_ms);
    return self->count < before;
}

// --- Questions -----------------------------------------------------------------------------------

static struct leftover *find_node(struct leftovers *self, uint64_t incarnation)
{
    for (int i = 0; i < self->count; i++) {
        if (!self->tags[i].is_farewell && self->tags[i].incarnation == incarnation) {
            return &self->tags[i];
        }
    }
    return NULL;
}

void leftovers_doubt(struct leftovers *self, const char *name, int64_t now_ms)
{
    for (int i = 0; i < self->count; i++) {
        struct leftover *tag = &self->tags[i];
        if (tag->state == LEFTOVER_TRUSTED && strcmp(tag->name, name) == 0) {
            tag->state = LEFTOVER_DOUBTED;
            tag->due_ms = now_ms;
        }
    }
}

void leftovers_asked(struct leftovers *self, uint64_t incarnation, int64_t now_ms)
{
    struct leftover *tag = find_node(self, incarnation);
    // Another node's question does not shorten a wait.
    if (tag == NULL || tag->state == LEFTOVER_ASKED || tag->state == LEFTOVER_DOOMED) {
        return;
    }
    tag->questions++;
    tag->state = tag->questions < LEFTOVER_QUESTIONS ? LEFTOVER_ASKED : LEFTOVER_DOOMED;
    tag->due_ms = now_ms + tag->wait_ms;
}

void leftovers_responded(struct leftovers *self, uint64_t incarnation)
{
    struct leftover *tag = find_node(self, incarnation);
    if (tag != NULL) {
        tag->state = LEFTOVER_TRUSTED;
        tag->questions = 0;
    }
}

uint64_t leftovers_take_question(struct leftovers *self, int64_t now_ms)
{
    for (int i = 0; i < self->count; i++) {
        struct leftover *tag = &self->tags[i];
        bool asks = tag->state == LEFTOVER_DOUBTED || tag->state == LEFTOVER_ASKED;
        if (asks && tag->due_ms <= now_ms) {
            tag->state = LEFTOVER_ASKING;
            return tag->incarnation;
        }
    }
    return 0;
}

// --- Deletions -----------------------------------------------------------------------------------

const struct leftover *leftovers_take_deletion(struct leftovers *self, int64_t listed_ms)
{
    for (int i = 0; i < self->count; i++) {
        struct leftover *tag = &self->tags[i];
        if (tag->state == LEFTOVER_DOOMED && tag->due_ms <= listed_ms) {
            tag->is_deleted = true;
            tag->due_ms = listed_ms + RETRY_MS;
            return tag;
        }
    }
    return NULL;
}

int64_t leftovers_deadline_ms(const struct leftovers *self)
{
    int64_t due_ms = LEFTOVERS_NEVER;
    for (int i = 0; i < self->count; i++) {
        const struct leftover *tag = &self->tags[i];
        if (tag->state != LEFTOVER_TRUSTED && tag->state != LEFTOVER_ASKING) {
            due_ms = MIN(due_ms, tag->due_ms);
        }
    }
    return due_ms;
}
