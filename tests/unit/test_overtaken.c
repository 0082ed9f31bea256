// SPDX-License-Identifier: MIT
// Tests which messages are dropped because their sender's `left` has overtaken them (rule H1).

#include "base/util/time_units.h"
#include "harness/test.h"
#include "lib/group/overtaken.h"

enum { NONCE = 7, LEFT_TIME = 100, FAREWELL = 0 };

static struct overtaken overtaken;

static void set_up(void)
{
    overtaken = (struct overtaken){0};
}

static void note_left(const char *name, uint64_t lamport_time)
{
    const struct message left = {
        .type = MESSAGE_VERS, .node = name_of(name), .nonce = NONCE, .left = true};
    overtaken_note_left(&overtaken, &left, lamport_time, 0);
}

static bool is_outdated(struct message m, uint64_t lamport_time)
{
    m.node = name_of("b");
    return overtaken_is_outdated(&overtaken, &m, lamport_time, 0, 2 * NS_PER_S);
}

static const struct message *const greetings[] = {
    &(struct message){.type = MESSAGE_INIT},
    &(struct message){.type = MESSAGE_VERS, .nonce = NONCE},
    &(struct message){.type = MESSAGE_RELEASE, .nonce = NONCE},
};

FIXTURE(.set_up = set_up);
CASE("messages that a left has overtaken");

TEST(earlier_greeting_is_outdated_and_a_later_one_is_a_return, .loops = 3)
{
    note_left("b", LEFT_TIME);
    note_left("c", 2 * LEFT_TIME);
    ck_assert(is_outdated(*greetings[_i], LEFT_TIME - 1));
    ck_assert(!is_outdated(*greetings[_i], LEFT_TIME + 1));
}

TEST(farewell_outdates_all_greetings_with_its_nonce, .loops = 3)
{
    note_left("b", FAREWELL);
    ck_assert_int_eq(is_outdated(*greetings[_i], LEFT_TIME), greetings[_i]->nonce == NONCE);
}

TEST(other_messages_are_kept)
{
    note_left("b", LEFT_TIME);
    const struct message *const kept[] = {
        &(struct message){.type = MESSAGE_VERS, .nonce = NONCE + 2},
        &(struct message){.type = MESSAGE_VERS, .nonce = NONCE, .left = true},
        &(struct message){.type = MESSAGE_VERS, .nonce = NONCE, .params.version = 1},
        &(struct message){.type = MESSAGE_RELEASE, .nonce = NONCE, .epoch = 5},
        &(struct message){.type = MESSAGE_RELEASE, .nonce = NONCE, .lease.to = 9},
        &(struct message){.type = MESSAGE_BEAT, .nonce = NONCE, .epoch = 5},
        &(struct message){.type = MESSAGE_TELL, .nonce = NONCE},
        &(struct message){.type = MESSAGE_PING},
    };
    for (size_t i = 0; i < sizeof kept / sizeof *kept; i++) {
        ck_assert_msg(!is_outdated(*kept[i], LEFT_TIME - 1), "message %zu", i);
    }
}

TEST(departure_is_forgotten_after_3_s)
{
    note_left("b", LEFT_TIME);
    const struct message init = {.type = MESSAGE_INIT, .node = name_of("b")};
    ck_assert(!overtaken_is_outdated(&overtaken, &init, 1, 0, 3 * NS_PER_S));
}
