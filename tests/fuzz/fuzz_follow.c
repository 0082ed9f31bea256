// SPDX-License-Identifier: MIT
// Fuzzes the state topics and the summary that actor_follow() reads. Each line is "KIND PAYLOAD".
// KIND is `s` for the summary, a letter from `a` to `f` for that name's state, `x` for an outage,
// and anything else for a pause. A capital letter stands for a retained message.
#include "base/util/time_units.h"
#include "input_lines.h"
#include "lib/follow/follow_text.h"

#include <ctype.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

enum { CAPACITY = 4, PAUSE_S = 20 };

static struct follower follower;
static struct register_time now;

// The application gets the reason as it is.
static void on_change(void *context, const char *name, const struct followed_state *state)
{
    (void)context;
    assert(strlen(name) == 1);
    assert(state->state >= NAME_ONLINE && state->state <= NAME_FORGOTTEN);
    assert(strspn(state->reason, "abcdefghijklmnopqrstuvwxyz-") == strlen(state->reason));
}

static void on_status(void *context, enum follower_status status)
{
    const struct follower_session *session = &follower.session;
    (void)context;
    if (status == FOLLOWER_COMPLETE) {
        assert(session->valid_until_ns > now.ns);
    }
}

static void on_problem(void *context, enum follower_problem problem)
{
    (void)context;
    assert(problem != FOLLOWER_FINE);
}

static void on_reconnect(void *context)
{
    (void)context;
}

static void step(struct follower_input input)
{
    input.now = now;
    const int64_t deadline_ns = follower_step(&follower, &input);
    assert(deadline_ns > now.ns);
    assert(follower.session.joined + follower.session.offline <= follower.used);
    assert(follower.stations <= follower.used && follower.held <= follower.used);
}

static void receive(char kind, bool is_retained, struct span payload)
{
    const char name[] = {kind, '\0'};
    struct follower_input input = {.name = name, .is_retained = is_retained};
    uint8_t *bytes = span_copy(payload);
    bool is_valid;

    if (kind == 's') {
        input.type = FOLLOWER_INPUT_SUMMARY;
        is_valid = follow_parse_summary(bytes, payload.len, &input.summary);
    } else {
        input.type = FOLLOWER_INPUT_STATE;
        is_valid = follow_parse_state(bytes, payload.len, &input.state);
    }
    free(bytes);

    if (is_valid) {
        step(input);
    }
}

static void play(struct span line)
{
    struct span kind_word = span_take(&line, ' ');
    const int letter = span_take_byte(&kind_word);
    const char kind = (char)tolower(letter);

    if (kind == 's' || (kind >= 'a' && kind <= 'f')) {
        receive(kind, isupper(letter), line);
    } else if (kind == 'x') {
        step((struct follower_input){.type = FOLLOWER_INPUT_DOWN});
        step((struct follower_input){.type = FOLLOWER_INPUT_UP});
    } else {
        now.ns += PAUSE_S * NS_PER_S;
        now.ms += PAUSE_S * MS_PER_S;
        step((struct follower_input){.type = FOLLOWER_INPUT_TIMER});
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static const struct follower_ops ops = {on_change, on_status, on_problem, on_reconnect};
    static struct followed_name names[CAPACITY];
    memset(&follower, 0, sizeof follower);
    follower.ops = &ops;
    follower.names = names;
    follower.capacity = CAPACITY;
    now = (struct register_time){NS_PER_S, INT64_C(1700000000) * MS_PER_S};

    step((struct follower_input){.type = FOLLOWER_INPUT_UP});
    for (struct span rest = {data, size}; rest.len > 0;) {
        play(span_take(&rest, '\n'));
    }
    return 0;
}
