// SPDX-License-Identifier: MIT
// Tests the recording and replay of an engine's steps. A record has a checkpoint of the state, and
// then a line of JSON for each input and the decisions that it caused. A replay must reach the same
// decisions, and must notice a record that was truncated or changed.
//
// The fixture is the engine of node "m" with a recorder. run_scenario() feeds it inputs, among them
// the beacons of "a" and "b". A test then dumps the record into `text`, and replays it with or
// without a change.
#include "core/checkpoint.h"
#include "core/wire/codec.h"
#include "harness/test.h"
#include "lib/recorder/recorder.h"
#include "sim/replay.h"

#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <unistd.h>

#define COUNT(array) ((int)(sizeof(array) / sizeof *(array)))

// --- The recorded node ---------------------------------------------------------------------------

static struct engine *engine;
static struct recorder *recorder;
static int64_t now_ns;
static uint64_t draws;
static char *text; // the record, as last dumped
static size_t text_len;
static char output[1 << 21]; // of the last replay

static uint32_t draw(void *context)
{
    (void)context;
    uint32_t number = (uint32_t)hash_mix(++draws);
    recorder_add_random(recorder, number);
    return number;
}

static void set_up(void)
{
    const struct engine_config config = {
        .name = name_of("m"),
        .nonce = 7,
        .params = params_default,
        .enabled = true,
        .value = {(const uint8_t *)"\x05", 1},
        .has_roster = true,
        .capacity = ENGINE_NODES_MAX,
        .get_random = draw,
    };
    now_ns = NS_PER_S;
    draws = 0;
    engine = engine_init(calloc(1, engine_bytes(ENGINE_NODES_MAX)), &config);
    recorder = recorder_new();
}

static void tear_down(void)
{
    free(engine);
    recorder_free(recorder);
    free(text);
    text = NULL;
}

static void step(struct input input, const struct received_packet *received)
{
    static struct effects effects;
    input.now_ns = now_ns;
    recorder_begin(recorder, engine, &input, received);
    engine_step(engine, &input, &effects);
    recorder_end(recorder, engine, &effects);
}

static void receive(const struct message *sent)
{
    static struct message message;
    static struct members_buffer names_buffer;
    uint8_t packet[MESSAGE_MAX_BYTES];
    struct received_packet received = {.packet = packet, .is_view = sent->type == MESSAGE_VIEW};
    received.len = codec_encode(sent, packet, sizeof packet);
    enum drop drop = received.is_view
                         ? codec_decode_view(packet, received.len, &names_buffer, &message)
                         : codec_decode(packet, received.len, &message);
    ck_assert_int_eq(drop, DROP_NONE);
    step((struct input){.type = INPUT_MESSAGE, .message = &message}, &received);
}

static void advance(int64_t span_ns)
{
    int64_t until_ns = now_ns + span_ns;
    while (engine_deadline_ns(engine) <= until_ns) {
        now_ns = engine_deadline_ns(engine) > now_ns ? engine_deadline_ns(engine) : now_ns;
        step((struct input){.type = INPUT_TIMER}, NULL);
    }
    now_ns = until_ns;
}

static void receive_beacon(const char *sender, const char *predecessor)
{
    struct message beacon = {.type = MESSAGE_PING, .node = name_of(sender)};
    beacon.value = (struct value){(const uint8_t *)"\x05", 1};
    beacon.history = (struct history){2, {beacon.node, name_of(predecessor)}};
    receive(&beacon);
}

static void receive_vers(const char *sender)
{
    receive(&(struct message){.type = MESSAGE_VERS,
                              .node = name_of(sender),
                              .params = params_default,
                              .nonce = 5,
                              .rules = RULES_CURRENT});
}

// Feeds the engine many kinds of input, and `turns` beacons that alternate between "a" and "b".
static void run_scenario(int turns)
{
    struct params params = params_default;
    const struct name names[] = {name_of("a"), name_of("m")};
    step((struct input){.type = INPUT_LINK_UP, .limits = {.packet_max = 2000, .reported_nodes = 3}},
         NULL);
    step((struct input){.type = INPUT_PEER_PRESENT, .peer = {name_of("b"), 9}}, NULL);
    step((struct input){.type = INPUT_PEER_KEEPALIVE, .keepalive = {name_of("b"), 120}}, NULL);
    receive_vers("a");
    receive_vers("b");
    receive(&(struct message){.type = MESSAGE_VIEW,
                              .node = names[0],
                              .view = 4,
                              .members = {.count = 2, .names = names}});
    step((struct input){.type = INPUT_VALUE, .value = {(const uint8_t *)"\x07", 1}}, NULL);
    step((struct input){.type = INPUT_AWAY, .span_ns = 60 * NS_PER_S}, NULL);
    step((struct input){.type = INPUT_DISABLE}, NULL);
    step((struct input){.type = INPUT_ENABLE}, NULL);
    params.version = 1;
    step((struct input){.type = INPUT_PARAMS, .params = &params}, NULL);
    for (int turn = 0; turn < turns; turn++) {
        receive_beacon(turn % 2 == 0 ? "a" : "b", turn % 2 == 0 ? "b" : "a");
        advance(params.cycle_ns + 2 * params.gap_ns);
        step((struct input){.type = INPUT_ACK, .sent_ns = now_ns}, NULL);
    }
    step((struct input){.type = INPUT_HAND_OVER_TURN, .name = name_of("a")}, NULL);
    step((struct input){.type = INPUT_PEER_ASKED, .name = name_of("b")}, NULL);
    step((struct input){.type = INPUT_PEER_GONE, .peer = {name_of("b"), 9}}, NULL);
    step((struct input){.type = INPUT_LOST, .sent_ns = 1234}, NULL);
    step((struct input){.type = INPUT_STATED_LEASE, .span_ns = 20 * NS_PER_S}, NULL);
    step((struct input){.type = INPUT_SHARD_STEP, .span_ns = 2 * NS_PER_S}, NULL);
    step((struct input){.type = INPUT_DRAINED}, NULL);
    advance(30 * NS_PER_S);
    step((struct input){.type = INPUT_LINK_DOWN}, NULL);
    step((struct input){.type = INPUT_STOP}, NULL);
}

// --- Its record ----------------------------------------------------------------------------------

static void write_text(void *file, const char *line, size_t len)
{
    ck_assert_uint_eq(fwrite(line, 1, len, file), len);
}

static bool dump_record(void)
{
    free(text);
    FILE *file = open_memstream(&text, &text_len);
    bool is_dumped = recorder_dump(recorder, "g", "m", write_text, file);
    fclose(file);
    return is_dumped;
}

static int count_lines(void)
{
    int count = 0;
    for (const char *at = text; (at = strchr(at, '\n')) != NULL; at++) {
        count++;
    }
    return count;
}

// Replays the record with the first occurrence of `from` replaced by `to`, or unchanged if both are
// NULL. The replay prints into `output`.
static enum replay replay_changed(const char *from, const char *to)
{
    char *changed = NULL, *at = from != NULL ? strstr(text, from) : text;
    size_t len;
    ck_assert_ptr_nonnull(at);
    FILE *file = open_memstream(&changed, &len);
    fwrite(text, 1, (size_t)(at - text), file);
    fputs(to != NULL ? to : "", file);
    fputs(at + (from != NULL ? strlen(from) : 0), file);
    fclose(file);
    memset(output, 0, sizeof output);
    FILE *in = fmemopen(changed, len, "r"), *out = fmemopen(output, sizeof output - 1, "w");
    enum replay result = replay(in, "FILE", out, out);
    fclose(in);
    fclose(out);
    free(changed);
    return result;
}

// --- The tests -----------------------------------------------------------------------------------

FIXTURE(.set_up = set_up, .tear_down = tear_down);
CASE("records");

TEST(replay_reaches_the_recorded_decisions)
{
    run_scenario(9);
    ck_assert(dump_record());
    ck_assert_msg(replay_changed(NULL, NULL) == REPLAY_SAME, "%s", output);
    ck_assert_ptr_nonnull(strstr(output, "m in group g: "));
    ck_assert_ptr_nonnull(strstr(output, " < lost sent_ns=1234\n"));
    ck_assert_ptr_nonnull(strstr(output, " < stated-lease span_ns=20000000000\n"));
    ck_assert_ptr_nonnull(strstr(output, " < shard-step span_ns=2000000000\n"));
    ck_assert_ptr_nonnull(strstr(output, " < b ping b a\n"));
    ck_assert_ptr_nonnull(strstr(output, " tag slot="));
}

TEST(long_record_keeps_the_latest_steps_and_replays, .loops = 4)
{
    static const int turns[] = {100, 300, 700, 1100};
    run_scenario(turns[_i]);
    ck_assert(dump_record());
    ck_assert_int_ge(count_lines() - 1,
                     RECORDER_SEGMENT_STEPS < 3 * turns[_i] ? RECORDER_SEGMENT_STEPS : 0);
    ck_assert_int_le(count_lines() - 1, 2 * RECORDER_SEGMENT_STEPS);
    ck_assert_msg(replay_changed(NULL, NULL) == REPLAY_SAME, "%s", output + strlen(output) - 500);
    ck_assert_ptr_nonnull(strstr(output, " < stop\n")); // the last input
}

// Each replacement changes an input, a random number or a decision.
static const char *const changes[][2] = {
    {"\"input\": \"enable\"", "\"input\": \"disable\""},
    {"\"input\": \"link-down\"", "\"input\": \"drained\""},
    {"\"draws\": [", "\"draws\": [1, "},
    {"\"did\": [", "\"did\": [\"another\", "},
    {"\"slot a: a", "\"slot b: a"},
    {"\"next_ns\": ", "\"next_ns\": 1"},
};

TEST(replay_reports_a_changed_step, .loops = COUNT(changes))
{
    run_scenario(3);
    ck_assert(dump_record());
    ck_assert_int_eq(replay_changed(changes[_i][0], changes[_i][1]), REPLAY_DIFFERS);
    ck_assert_ptr_nonnull(strstr(output, "DIFFERENCE at line "));
    ck_assert_ptr_nonnull(strstr(output, " < stop\n")); // the last input
}

// Changes the recorded text in place; `to` is as long as `from`.
static void overwrite(const char *from, const char *to)
{
    char *at = strstr(text, from);
    ck_assert_ptr_nonnull(at);
    memcpy(at, to, strlen(from)); // NOLINT(bugprone-not-null-terminated-result): within a string
}

// How the record of another version may differ: state layout, state, input type, key, decision.
static const char *const foreign[][2] = {
    {"\"form\": \"", "\"form\": \"0"},
    {"\"image\": \"", "\"image\": \"ff"},
    {"\"input\": \"enable\"", "\"input\": \"retired\""},
    {"\"packet_max\": ", "\"packet_limit\": "},
    {"\"did\": [", "\"did\": [\"another\", "},
};

TEST(a_record_of_other_rules_is_printed_in_full, .loops = COUNT(foreign))
{
    run_scenario(3);
    ck_assert(dump_record());
    overwrite("{\"record\": \"0", "{\"record\": \"X");
    ck_assert_int_eq(replay_changed(NULL, NULL), REPLAY_SAME);
    ck_assert_int_eq(replay_changed(foreign[_i][0], foreign[_i][1]), REPLAY_DIFFERS);
    int inputs = 0;
    for (const char *at = output; (at = strstr(at, " < ")) != NULL; at++) {
        inputs++;
    }
    ck_assert_int_eq(inputs, count_lines() - 1);
    ck_assert_ptr_nonnull(strstr(output, " < b ping b a\n"));
    ck_assert_ptr_nonnull(strstr(output, " < here incarnation=9 b\n"));
    ck_assert_ptr_nonnull(strstr(output, " tag slot="));
    ck_assert_ptr_nonnull(strstr(output, "cannot be re-executed"));
    text[text_len - 9] = '\0';
    ck_assert_int_eq(replay_changed(foreign[_i][0], foreign[_i][1]), REPLAY_UNREADABLE);
}

CASE("O1: records of earlier releases");

// Release 0.13.0 has that input, and another layout of the state.
TEST(record_with_the_input_missing_is_printed_in_full)
{
    run_scenario(3);
    ck_assert(dump_record());
    overwrite("{\"record\": \"0", "{\"record\": \"X");
    strstr(text, "\"form\": \"")[strlen("\"form\": \"")] = 'x';
    ck_assert_int_eq(replay_changed("\"input\": \"gone\"", "\"input\": \"missing\""),
                     REPLAY_DIFFERS);
    ck_assert_ptr_nonnull(strstr(output, " < missing incarnation=9 b\n"));
    ck_assert_ptr_nonnull(strstr(output, " < stop\n")); // the last input
}

CASE("invalid records");

// Replacements that make the record invalid, each with a part of the expected message.
static const struct {
    const char *from, *to, *error;
} forged[] = {
    {"{\"record\"", "{\"recorded\"", "line 1: invalid header"},
    {"\"image\": \"", "\"image\": \"0", "line 1: the field \"image\" is not a valid checkpoint"},
    {"\"image\": \"", "\"image\": \"ff", "line 1: the field \"image\" is not a valid checkpoint"},
    {"\"image\": \"", "\"image\": \"x", "line 1: the field \"image\" is not a valid checkpoint"},
    {"\"steps\": ", "\"steps\": 1", "number of steps differs"},
    {"{\"at_ns\": ", "{\"at_ns\": -", "line 2: the timestamp at_ns decreases"},
    {"1000000000, \"input\": \"here\"", "1, \"input\": \"here\"",
     "line 3: the timestamp at_ns decreases"},
    {"{\"at_ns\": ", "{\"at\": ", "line 2: at_ns must be a whole number"},
    {"{\"at_ns\": ", "\"at_ns\": ", "line 2: not JSON"},
    {"\"input\": \"link-up\"", "\"input\": \"up\"", "\"input\" must be a known input type"},
    {"\"packet_max\": ", "\"packet_max\": 9", "packet_max and view_max must be at most 4096"},
    {"\"packet\": \"a", "\"packet\": \"b", "invalid message input: "},
    {"\"packet\": \"a", "\"packet\": \"", "packet is missing, malformed or too long"},
    {"\"hears\": \"a vers", "\"hears\": \"b vers", "\"hears\" does not match the packet"},
    {"\"node\": \"b\", \"did\"", "\"node\": \"b/\", \"did\"", "invalid node name"},
    {"\"cycle_ns\": ", "\"cycle_ns\": -", "invalid parameters input: "},
    {"\"span_ns\": ", "\"span_ns\": -", "0 to 604800 s"},
    {"\"stated-lease\", \"span_ns\": ", "\"stated-lease\", \"span_ns\": -",
     "invalid stated-lease input"},
    {"\"draws\": [", "\"draws\": [1,1,1,1,1,1,1,1,1,1,1,1,1,1,1,1,1,", "at most 16 numbers"},
    {"\"did\": [", "\"did\": [1, ", "\"did\" must contain only strings"},
    {"\"did\"", "\"done\"", "\"did\" must be a list"},
};

TEST(invalid_record_is_refused_with_its_reason, .loops = COUNT(forged))
{
    run_scenario(3);
    ck_assert(dump_record());
    enum replay result = replay_changed(forged[_i].from, forged[_i].to);
    ck_assert_msg(result == REPLAY_UNREADABLE && strstr(output, forged[_i].error) != NULL, "%d: %s",
                  (int)result, output + (strlen(output) > 900 ? strlen(output) - 900 : 0));
    ck_assert_ptr_nonnull(strstr(output, "actor-sim: FILE: "));
}

TEST(truncated_record_is_refused)
{
    run_scenario(3);
    ck_assert(dump_record());
    for (size_t len = text_len - 2; len > 0; len -= len / 9 + 1) {
        text[len] = '\0';
        ck_assert_int_eq(replay_changed(NULL, NULL), REPLAY_UNREADABLE);
    }
}

enum { DIGIT_STEP = 64, ABORTED = 99 };

static void on_abort(int signal)
{
    (void)signal;
    _exit(ABORTED);
}

// Replays the record once for each DIGIT_STEP-th digit of its checkpoint, with that digit changed.
// It begins at `*next`, and advances that before each replay.
static void replay_with_changed_digits(size_t *next)
{
    char *image = strstr(text, "\"image\": \"") + strlen("\"image\": \"");
    for (size_t len = strcspn(image, "\""); *next < len;) {
        char *at = image + *next, digit = *at;
        *next += DIGIT_STEP;
        *at = digit == 'f' ? '0' : 'f';
        replay_changed(NULL, NULL);
        *at = digit;
    }
}

// A checkpoint is a plain series of numbers, so a changed digit may give an impossible state. An
// assertion may then end the replay, and a new process goes on with the next digit. Any other crash
// fails.
TEST(corrupt_checkpoint_causes_at_most_a_failed_assertion, .loops = DIGIT_STEP)
{
    size_t *next =
        mmap(NULL, sizeof *next, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    ck_assert_ptr_ne(next, MAP_FAILED);
    *next = (size_t)_i;
    run_scenario(3);
    ck_assert(dump_record());

    int status;
    do {
        fflush(NULL);
        pid_t child = fork();
        if (child == 0) {
            signal(SIGABRT, on_abort);
            replay_with_changed_digits(next);
            exit(EXIT_SUCCESS);
        }
        ck_assert_int_eq(waitpid(child, &status, 0), child);
    } while (WIFEXITED(status) && WEXITSTATUS(status) == ABORTED);
    ck_assert_msg(status == 0, "digit %zu: wait status %#x", *next - DIGIT_STEP, (unsigned)status);
    munmap(next, sizeof *next);
}

TEST(state_with_too_many_nodes_is_not_dumped)
{
    step((struct input){.type = INPUT_LINK_UP}, NULL);
    for (int i = 0; i < 5000; i++) {
        char name[16];
        snprintf(name, sizeof name, "node-%d", i);
        receive(&(struct message){.type = MESSAGE_INIT, .node = name_of(name)});
    }
    ck_assert(!dump_record());
}
