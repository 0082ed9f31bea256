// SPDX-License-Identifier: MIT
// Fuzzes the shared objects of strict groups. An input is one of two things.
//
// Most inputs are programs. A program calls any operation with valid and invalid arguments, from
// sessions that open, end, resend calls and skip call numbers. It also applies bytes that are no
// command. Two members apply the same entries, and one of them is saved and reloaded from time to
// time. Their responses and their states must be equal.
//
// An input that begins with 'R' holds the records of a snapshot. That snapshot must either be
// refused, or load and save again as the same bytes.
#include "strict/objects/base/bytes.h"
#include "strict/objects/base/snapshot.h"
#include "strict/objects/objects.h"

#include <assert.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum { SESSIONS = 4, SMALL = 12000, LARGE = 1 << 20, SAVED_MAX = 1 << 22, PEEK = 0 };

#define NS_PER_S INT64_C(1000000000)

#define COUNT(array) ((unsigned)(sizeof(array) / sizeof *(array)))

int LLVMFuzzerInitialize(int *argc, char ***argv);
int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t len);

// --- The input ---------------------------------------------------------------------------------

static struct span input;

// Returns the next input byte modulo `choices`, or 0 at the end of the input.
static unsigned draw(unsigned choices)
{
    assert(choices > 0);
    if (input.len == 0) {
        return 0;
    }
    input.len--;
    return *input.at++ % choices;
}

// --- Two members -------------------------------------------------------------------------------

struct member {
    struct objects *objects;
    uint64_t response_sum; // the sum of the hashes of all responses
};

static struct member members[2];
static uint64_t commands;
static uint64_t entries;
static int64_t now_ns;
static size_t bytes_max;

__attribute__((destructor)) static void print_command_count(void)
{
    fprintf(stderr, "stat::commands: %llu\n", (unsigned long long)commands);
}

// A caller's view of a session. `number` is that of the last executed call.
struct session {
    uint64_t id, number, confirmed;
};

static struct session sessions[SESSIONS];

// Advances a session's call number when its next call has been executed.
static void count_call(const struct objects_response *response)
{
    for (int i = 0; i < SESSIONS; i++) {
        struct session *session = &sessions[i];
        if (session->id == response->session && response->number == session->number + 1 &&
            response->result != OBJECTS_ORDER) {
            session->number++;
        }
    }
}

static void *resize(void *context, void *old, size_t len)
{
    (void)context;
    if (len == 0) {
        free(old);
        return NULL;
    }
    void *block = realloc(old, len);
    assert(block != NULL);
    return block;
}

// The hashes are summed, because members may deliver the responses to one entry in different
// orders.
static void on_answer(void *context, const struct objects_response *response)
{
    struct member *member = context;
    const uint64_t numbers[] = {response->session, response->number, (uint64_t)response->result,
                                response->index, response->nonce};
    uint64_t response_sum = span_hash((struct span){response->value, response->len});
    for (size_t i = 0; i < COUNT(numbers); i++) {
        response_sum = (response_sum ^ numbers[i]) * 1000003;
    }
    member->response_sum += response_sum;
    if (member == &members[0]) {
        count_call(response);
    }
    assert(response->len <= OBJECTS_RESPONSE_MAX);
}

static void on_change(void *context, const char *object, const char *key, uint64_t index)
{
    (void)context;
    assert(strlen(object) <= OBJECTS_KEY_MAX && strlen(key) <= OBJECTS_KEY_MAX && index == entries);
}

static void begin_member(struct member *member)
{
    const struct objects_config config = {.bytes_max = bytes_max,
                                          .resize = resize,
                                          .on_answer = on_answer,
                                          .on_change = on_change,
                                          .context = member};
    *member = (struct member){.objects = objects_new(&config)};
}

static void apply(const uint8_t *bytes, size_t len)
{
    uint8_t *exact = malloc(len + (len == 0)); // an exact size lets the sanitizer see overreads
    assert(exact != NULL);
    memcpy(exact, bytes, len);
    commands++;
    entries++;
    for (int i = 0; i < 2; i++) {
        objects_apply(members[i].objects, entries, exact, len);
    }
    free(exact);
    assert(members[0].response_sum == members[1].response_sum);
    assert(objects_bytes(members[0].objects) == objects_bytes(members[1].objects));
}

// --- Snapshots ---------------------------------------------------------------------------------

struct saved {
    uint8_t *bytes;
    size_t len;
};

static struct saved save_rest(struct objects *objects, size_t piece)
{
    static uint8_t bytes[SAVED_MAX];
    struct saved saved = {.len = 0};
    for (size_t more; (more = objects_save_next(objects, bytes + saved.len, piece)) > 0;) {
        saved.len += more;
        assert(saved.len + piece <= SAVED_MAX);
    }
    saved.bytes = malloc(saved.len + 1);
    assert(saved.bytes != NULL);
    memcpy(saved.bytes, bytes, saved.len);
    return saved;
}

static struct saved save(struct objects *objects, size_t piece)
{
    objects_save_begin(objects);
    return save_rest(objects, piece);
}

static bool load(struct objects *objects, const struct saved *saved, size_t piece)
{
    objects_load_begin(objects);
    for (size_t at = 0; at < saved->len; at += piece) {
        size_t left = saved->len - at;
        if (!objects_load_next(objects, saved->bytes + at, left < piece ? left : piece)) {
            break;
        }
    }
    return objects_load_end(objects);
}

static void check_same(const struct saved *a, const struct saved *b)
{
    assert(a->len == b->len && memcmp(a->bytes, b->bytes, a->len) == 0);
}

// The second member's snapshot, written at once. The first member writes the same snapshot while
// the program continues, and must produce the same bytes.
static struct saved expected_snapshot;

static void end_slow_snapshot(void)
{
    if (expected_snapshot.bytes != NULL) {
        struct saved rest = save_rest(members[0].objects, 100);
        check_same(&expected_snapshot, &rest);
        free(rest.bytes);
        free(expected_snapshot.bytes);
        expected_snapshot.bytes = NULL;
    }
}

static void begin_slow_snapshot(void)
{
    end_slow_snapshot();
    expected_snapshot = save(members[1].objects, 1000);
    objects_save_begin(members[0].objects);
}

static void load_second(void)
{
    struct saved saved = save(members[1].objects, 1 + draw(200));
    assert(load(members[1].objects, &saved, 1 + draw(200)));
    free(saved.bytes);
}

static void compare_states(void)
{
    struct saved first = save(members[0].objects, 1000), second = save(members[1].objects, 4096);
    check_same(&first, &second);
    free(first.bytes);
    free(second.bytes);
}

// --- Arguments ---------------------------------------------------------------------------------

static uint8_t arguments[20000];
static size_t arguments_len;

static void add(const char *bytes, size_t len)
{
    memcpy(arguments + arguments_len, bytes, len);
    arguments_len += len;
}

#define ADD(text) add(text, sizeof(text) - 1)

struct piece {
    const char *bytes;
    size_t len;
};

#define PIECE(text)            \
    {                          \
        text, sizeof(text) - 1 \
    }

static const struct piece values[] = {
    PIECE("\x01"),
    PIECE("\x18\x01"),
    PIECE("\x20"),
    PIECE("\xf6"),
    PIECE("\xf5"),
    PIECE("\x61"
          "a"),
    PIECE("\x78\x18"
          "a text that is quite long"),
    PIECE("\xfb\x3f\xf8\0\0\0\0\0\0"),
    PIECE("\x82\x01\x02"),
    PIECE("\xa2\x61"
          "b"
          "\x01\x61"
          "a"
          "\x80"),
    PIECE("\x41\xff"),
    PIECE("\x1b\x7f\xff\xff\xff\xff\xff\xff\xff"),
    PIECE("\x3b\x7f\xff\xff\xff\xff\xff\xff\xff"),
    // The remaining pieces are invalid as values.
    PIECE("\x1b\xff\xff\xff\xff\xff\xff\xff\xff"),
    PIECE("\xc1\x01"),
    PIECE("\x9f\xff"),
    PIECE("\x61\xff"),
    PIECE("\xf9\x7e\0"),
    PIECE("\x9a\xff\xff\xff\xff"),
    PIECE("\x62"
          "a"),
};

static const struct piece keys[] = {
    PIECE("\x61"
          "a"),
    PIECE("\x61"
          "b"),
    PIECE("\x61"
          "c"),
    PIECE("\x78\x1a"
          "a key that is quite long.."),
    PIECE("\x60"),
    PIECE("\x61\0"),
    PIECE("\x01"),
};

static const struct piece options[] = {
    PIECE("\xa0"),
    PIECE("\xa1\x63"
          "ttl"
          "\x05"),
    PIECE("\xa1\x67"
          "session"
          "\xf5"),
    PIECE("\xa2\x63"
          "ttl"
          "\xfb\x3f\xf8\0\0\0\0\0\0"
          "\x67"
          "session"
          "\xf5"),
    PIECE("\xa1\x64"
          "wait"
          "\xf5"),
    PIECE("\xa1\x64"
          "wait"
          "\xf5"),
    PIECE("\xa2\x63"
          "ttl"
          "\x02\x64"
          "wait"
          "\xf5"),
    PIECE("\xa1\x64"
          "wait"
          "\x01"),
    PIECE("\xa1\x63"
          "ttl"
          "\x39\xff\xff"),
    PIECE("\xa1\x63"
          "ttl"
          "\x80"),
};

#define ADD_ONE(array) add_piece(array, COUNT(array))

static void add_piece(const struct piece *pieces, unsigned count)
{
    const struct piece *piece = &pieces[draw(count)];
    add(piece->bytes, piece->len);
}

static void add_small_number(void)
{
    unsigned number = draw(16);
    add((char[]){(char)(number < 10 ? number : 0x20 + number - 10)}, 1);
}

static void add_many(char head, bool has_keys)
{
    unsigned count = draw(6);
    add((char[]){(char)(head + (char)count)}, 1);
    for (; count > 0; count--) {
        if (has_keys) {
            ADD_ONE(keys);
        }
        ADD_ONE(values);
    }
}

static void add_argument(enum objects_argument type)
{
    if (draw(32) == 31) {
        ADD_ONE(values); // probably of the wrong type
        return;
    }
    switch (type) {
    case OBJECTS_NUMBER:
    case OBJECTS_PRIORITY:
    case OBJECTS_POSITION:
    case OBJECTS_FROM:
    case OBJECTS_COUNT:
        add_small_number();
        break;
    case OBJECTS_VALUE:
    case OBJECTS_OLD:
        ADD_ONE(values);
        break;
    case OBJECTS_KEY:
        ADD_ONE(keys);
        break;
    case OBJECTS_BOOL:
        add(draw(2) == 0 ? "\xf4" : "\xf5", 1);
        break;
    case OBJECTS_LIST:
        add_many((char)0x80, false);
        break;
    case OBJECTS_MAP:
        add_many((char)0xa0, true);
        break;
    case OBJECTS_ENTRY:
    case OBJECTS_TAKE_WAIT:
    case OBJECTS_TAKE_LOCK:
        ADD_ONE(options);
        break;
    }
}

static void write_arguments(const struct objects_operation *row)
{
    unsigned count =
        row->least + draw(row->count + 2U - row->least) + (row->is_variadic ? draw(4) : 0);
    arguments_len = 0;
    count -= count > row->count && !row->is_variadic && draw(8) != 7;
    add((char[]){(char)(0x80 + (char)count)}, 1);
    for (unsigned i = 0; i < count; i++) {
        add_argument(row->count > 0 ? row->arguments[i < row->count ? i : row->count - 1U]
                                    : OBJECTS_VALUE);
    }
}

// --- Calls -------------------------------------------------------------------------------------

static const struct objects_operation *draw_operation(char object[40])
{
    static size_t count;
    while (objects_operation_at(count) != NULL) {
        count++;
    }
    const struct objects_operation *row = objects_operation_at(draw((unsigned)count));
    const char *type =
        draw(64) == 63 ? objects_operation_at(draw((unsigned)count))->type : row->type;
    snprintf(object, 40, "%s/%s", type,
             (const char *[]){"a", "b", "a name that is quite long"}[draw(3)]);
    return row;
}

static void peek(const char *object, const struct objects_operation *row)
{
    struct span responses[2];
    int results[2];
    for (int i = 0; i < 2; i++) {
        results[i] = objects_peek(members[i].objects, object, row->name, arguments, arguments_len,
                                  &responses[i].at, &responses[i].len);
    }
    assert(results[0] == results[1] && span_equal(responses[0], responses[1]));
}

// Draws the next call number, an earlier one, or one that skips a number.
static uint64_t draw_number(const struct session *session)
{
    unsigned other = draw(64);
    if (other == 63) {
        return session->number + 2;
    }
    if (other >= 56 && session->number > session->confirmed) {
        return session->confirmed + 1 +
               draw((unsigned)(session->number - session->confirmed) % 255 + 1);
    }
    return session->number + 1;
}

static void call(void)
{
    static uint8_t bytes[OBJECTS_COMMAND_MAX];
    char object[40];
    struct session *session = &sessions[draw(SESSIONS)];
    const struct objects_operation *row = draw_operation(object);
    write_arguments(row);
    if (draw(8) == PEEK) {
        peek(object, row);
    }
    struct objects_call call = {
        .session = session->id,
        .number = draw_number(session),
        .late_ack = draw(8) == 7 ? draw(64) : 0,
        .object = object,
        .operation = row->name,
        .arguments = arguments,
        .len = arguments_len,
    };
    if (draw(4) == 0 && session->number > 3) {
        session->confirmed = session->number - draw(4);
    }
    call.confirmed = session->confirmed < call.number ? session->confirmed : call.number - 1;
    size_t len = objects_command_call(bytes, sizeof bytes, &call);
    if (len == 0) {
        return;
    }
    if (draw(64) == 63) {
        bytes[draw((unsigned)len)] ^= (uint8_t)(1 << draw(8));
    }
    apply(bytes, len);
}

// --- Everything else ---------------------------------------------------------------------------

static void open_session(void)
{
    uint8_t bytes[40];
    struct session *session = &sessions[draw(SESSIONS)];
    apply(bytes, objects_command_open(bytes, sizeof bytes, "gw-01", entries + 1));
    *session = (struct session){.id = entries};
}

static void end_session(void)
{
    uint8_t bytes[40];
    apply(bytes, objects_command_end(bytes, sizeof bytes, sessions[draw(SESSIONS)].id));
}

static void let_time_pass(void)
{
    uint8_t bytes[600];
    unsigned seconds = draw(256);
    now_ns += (int64_t)(seconds < 250 ? seconds % 8 : 300) * NS_PER_S;
    objects_set_time(members[0].objects, now_ns);
    objects_keepalive(members[0].objects, sessions[draw(SESSIONS)].id, now_ns);
    for (size_t len; (len = objects_expire(members[0].objects, now_ns, bytes, sizeof bytes)) > 0;) {
        apply(bytes, len);
    }
    assert(objects_due_ns(members[0].objects) > now_ns);
}

static void apply_any_bytes(void)
{
    size_t len = draw(20);
    len = len < input.len ? len : input.len;
    struct span bytes;
    span_take(&input, len, &bytes);
    apply(bytes.at, bytes.len);
}

static void switch_version(void)
{
    uint8_t bytes[40];
    apply(bytes, objects_command_version(bytes, sizeof bytes, draw(8)));
}

static uint64_t steps; // the total over all programs

static void print_step_count(void)
{
    fprintf(stderr, "stat::steps: %" PRIu64 "\n", steps);
}

int LLVMFuzzerInitialize(int *argc, char ***argv)
{
    (void)argc;
    (void)argv;
    return atexit(print_step_count);
}

static void step(void)
{
    steps++;
    static void (*const others[])(void) = {
        open_session,        end_session,       let_time_pass,   let_time_pass,  load_second,
        begin_slow_snapshot, end_slow_snapshot, apply_any_bytes, switch_version, compare_states};
    unsigned type = draw(128);
    if (type < COUNT(others) &&
        (expected_snapshot.bytes == NULL || others[type] != compare_states)) {
        others[type]();
    } else {
        call();
    }
}

static void run_program(void)
{
    entries = 0;
    now_ns = NS_PER_S;
    bytes_max = draw(2) == 0 ? SMALL : LARGE;
    memset(sessions, 0, sizeof sessions);
    begin_member(&members[0]);
    begin_member(&members[1]);
    objects_become_leader(members[0].objects, 1, now_ns);
    for (int i = 0; i < SESSIONS; i++) {
        open_session();
        sessions[i] = (struct session){.id = entries};
    }
    while (input.len > 0) {
        step();
    }
    end_slow_snapshot();
    compare_states();
    objects_free(members[0].objects);
    objects_free(members[1].objects);
}

// --- Records of a snapshot ---------------------------------------------------------------------

// Builds a snapshot from the input, in which each record is a length byte and that many bytes.
// Appends the final record with the correct checksum.
static struct saved frame_records(void)
{
    static uint8_t bytes[SAVED_MAX];
    struct saved saved = {bytes, 0};
    struct span record;
    uint64_t sum = 0;
    while (input.len > 0) {
        unsigned len = draw(256);
        span_take(&input, len < input.len ? len : input.len, &record);
        saved.len += varint_write(bytes + saved.len, record.len);
        memcpy(bytes + saved.len, record.at, record.len);
        saved.len += record.len;
        sum += span_hash(record);
    }
    uint8_t end[1 + VARINT_BYTES_MAX] = {SNAPSHOT_END};
    size_t len = 1 + varint_write(end + 1, sum);
    saved.len += varint_write(bytes + saved.len, len);
    memcpy(bytes + saved.len, end, len);
    saved.len += len;
    return saved;
}

// Checks that a member can work with the loaded state, by expiring all its leases.
static void use_loaded(void)
{
    uint8_t bytes[600];
    entries = objects_index(members[0].objects);
    if (entries > UINT64_MAX / 2) {
        return;
    }
    objects_become_leader(members[0].objects, 1, 0);
    for (size_t len;
         (len = objects_expire(members[0].objects, INT64_MAX / 2, bytes, sizeof bytes)) > 0;) {
        objects_apply(members[0].objects, ++entries, bytes, len);
        assert(entries < UINT64_MAX / 2 + 100000);
    }
}

static void run_records(void)
{
    bytes_max = LARGE;
    begin_member(&members[0]);
    struct saved given = frame_records();
    if (load(members[0].objects, &given, 50)) {
        uint8_t *copy = malloc(given.len);
        assert(copy != NULL);
        memcpy(copy, given.bytes, given.len);
        struct saved resaved = save(members[0].objects, 1000);
        check_same(&(struct saved){copy, given.len}, &resaved);
        free(resaved.bytes);
        free(copy);
        use_loaded();
    }
    objects_free(members[0].objects);
}

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t len)
{
    input = (struct span){bytes, len};
    if (draw(256) == 'R') {
        run_records();
    } else {
        run_program();
    }
    return 0;
}
