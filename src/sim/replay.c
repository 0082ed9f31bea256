// SPDX-License-Identifier: MIT
#include "replay.h"

#include "core/engine.h"
#include "lib/recorder/record_reader.h"

#include <inttypes.h>
#include <string.h>

struct player {
    struct record_reader reader;
    struct step step;
    struct input input;
    // how many random numbers the engine has requested in this step; may exceed the recorded count
    size_t randoms_used;
    struct effects effects;
    char did[TRACE_TEXT_EFFECTS_MAX];
};

static uint32_t get_random(void *context)
{
    struct player *player = context;
    size_t number = player->randoms_used++;
    return number < player->step.random_count ? player->step.randoms[number] : 0;
}

// --- Output --------------------------------------------------------------------------------------

static void print_input(const struct player *player, FILE *out)
{
    const struct record_input *taken = &player->step.taken;
    const struct record_input_keys *words = record_input_keys(taken->type);
    fprintf(out, "%.6f < ", (double)taken->now_ns / 1e9);
    if (taken->type == INPUT_MESSAGE) {
        char text[TRACE_TEXT_MAX];
        trace_text_received(text, player->input.message);
        fprintf(out, "%s\n", text);
        return;
    }
    fputs(words->input, out);
    for (int i = 0; i < RECORD_INPUT_NUMBERS && words->numbers[i] != NULL; i++) {
        fprintf(out, " %s=%" PRId64, words->numbers[i], taken->numbers[i]);
    }
    fprintf(out, "%s%.*s\n", words->is_name ? " " : "", words->is_name ? (int)taken->len : 0,
            (const char *)taken->bytes);
}

// Prints each line of the text `did`, prefixed with `before`, which is a time or a diff marker.
static void print_effects(const char *before, const char *did, size_t len, FILE *out)
{
    const char *end = did + len, *stop;
    for (; did < end && (stop = memchr(did, '\n', (size_t)(end - did))) != NULL; did = stop + 1) {
        fprintf(out, "%s %.*s\n", before, (int)(stop - did), did);
    }
}

static void print_difference(const struct player *player, size_t len, FILE *out)
{
    const struct step *step = &player->step;
    fprintf(out, "DIFFERENCE at line %d. Recorded:\n", player->reader.number);
    print_effects("  -", step->did, step->effects_len, out);
    fprintf(out, "  - %zu random numbers drawn, next timer at %" PRId64 " ns\nReplayed:\n",
            step->random_count, step->next_ns);
    print_effects("  +", player->did, len, out);
    fprintf(out, "  + %zu random numbers drawn, next timer at %" PRId64 " ns\n",
            player->randoms_used, engine_deadline_ns(player->reader.engine));
}

// --- Replay --------------------------------------------------------------------------------------

static bool play_step(struct player *player, FILE *out)
{
    const struct step *step = &player->step;
    char time[32];
    player->randoms_used = 0;
    engine_step(player->reader.engine, &player->input, &player->effects);
    size_t len = trace_text_effects(player->did, &player->effects);
    snprintf(time, sizeof time, "%.6f", (double)player->input.now_ns / 1e9);
    print_input(player, out);
    print_effects(time, step->did, step->effects_len, out);
    if (len != step->effects_len || memcmp(player->did, step->did, len) != 0 ||
        player->randoms_used != step->random_count ||
        engine_deadline_ns(player->reader.engine) != step->next_ns) {
        print_difference(player, len, out);
        return false;
    }
    return true;
}

// Prints the rest of the recording without re-executing it, followed by the reason why the replay
// stopped.
static enum replay print_rest(struct record_reader *reader, FILE *out)
{
    int line = reader->number;
    if (record_reader_print_rest(reader, out) != 0) {
        return REPLAY_UNREADABLE;
    }
    fprintf(out, "%s in group %s: %" PRId64 " inputs, printed as recorded. ", reader->node,
            reader->group, reader->steps_read);
    if (reader->is_foreign) {
        fprintf(
            out,
            "The record cannot be re-executed from line %d on: actord %s wrote it with different "
            "protocol rules than this build has. Use the actor-sim that came with that actord.\n",
            line, reader->version);
    } else {
        fprintf(out, "Re-execution stopped at the difference in line %d.\n", line);
    }
    return REPLAY_DIFFERS;
}

static enum replay play_all(struct player *player, FILE *out)
{
    struct record_reader *reader = &player->reader;
    int more;
    if (reader->engine == NULL) {
        return print_rest(reader, out);
    }
    while ((more = record_reader_next(reader, &player->step, &player->input)) > 0) {
        if (!play_step(player, out)) {
            return print_rest(reader, out);
        }
    }
    if (reader->has_refused_line && reader->is_foreign) {
        return print_rest(reader, out);
    }
    return more == 0 ? REPLAY_SAME : REPLAY_UNREADABLE;
}

enum replay replay(FILE *file, const char *path, FILE *out, FILE *errors)
{
    static struct player player;
    player = (struct player){0};
    enum replay result = record_reader_open(&player.reader, file, get_random, &player) == 0
                             ? play_all(&player, out)
                             : REPLAY_UNREADABLE;
    if (result == REPLAY_SAME) {
        fprintf(out, "%s in group %s: %" PRId64 " inputs replayed, all with the same decisions\n",
                player.reader.node, player.reader.group, player.reader.steps_read);
    } else if (result == REPLAY_UNREADABLE) {
        fprintf(errors, "actor-sim: %s: %s\n", path, player.reader.why);
    }
    record_reader_close(&player.reader);
    return result;
}
