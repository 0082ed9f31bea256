// SPDX-License-Identifier: MIT
#include "objects_host.h"

#include <cbor.h>
#include <check.h>
#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

// --- JSON and CBOR -----------------------------------------------------------------------------

static size_t encode(json_t *json, uint8_t *to, size_t size);

static size_t encode_text(const char *text, size_t text_len, uint8_t *to, size_t size)
{
    size_t len = cbor_encode_string_start(text_len, to, size);
    ck_assert(len > 0 && len + text_len <= size);
    memcpy(to + len, text, text_len);
    return len + text_len;
}

static size_t encode_number(json_int_t number, uint8_t *to, size_t size)
{
    return number < 0 ? cbor_encode_negint((uint64_t)(-1 - number), to, size)
                      : cbor_encode_uint((uint64_t)number, to, size);
}

static size_t encode_array(json_t *json, uint8_t *to, size_t size)
{
    size_t len = cbor_encode_array_start(json_array_size(json), to, size), i;
    json_t *value;
    json_array_foreach(json, i, value)
    {
        len += encode(value, to + len, size - len);
    }
    return len;
}

static size_t encode_map(json_t *json, uint8_t *to, size_t size)
{
    size_t len = cbor_encode_map_start(json_object_size(json), to, size);
    const char *key;
    json_t *value;
    json_object_foreach(json, key, value)
    {
        len += encode_text(key, strlen(key), to + len, size - len);
        len += encode(value, to + len, size - len);
    }
    return len;
}

static size_t encode(json_t *json, uint8_t *to, size_t size)
{
    switch (json_typeof(json)) {
    case JSON_OBJECT:
        return encode_map(json, to, size);
    case JSON_ARRAY:
        return encode_array(json, to, size);
    case JSON_STRING:
        return encode_text(json_string_value(json), json_string_length(json), to, size);
    case JSON_INTEGER:
        return encode_number(json_integer_value(json), to, size);
    case JSON_REAL:
        return cbor_encode_double(json_real_value(json), to, size);
    case JSON_TRUE:
        return cbor_encode_bool(true, to, size);
    case JSON_FALSE:
        return cbor_encode_bool(false, to, size);
    case JSON_NULL:
        break;
    }
    return cbor_encode_null(to, size);
}

size_t host_cbor(const char *json, uint8_t *bytes, size_t size)
{
    json_error_t error;
    json_t *parsed = json_loads(json, JSON_DECODE_ANY | JSON_ALLOW_NUL, &error);
    ck_assert_msg(parsed != NULL, "%s: %s", json, error.text);
    size_t len = encode(parsed, bytes, size);
    json_decref(parsed);
    return len;
}

static json_t *decode(const cbor_item_t *item);

static json_t *decode_pairs(const cbor_item_t *item)
{
    json_t *json = json_object();
    for (size_t i = 0; i < cbor_map_size(item); i++) {
        struct cbor_pair pair = cbor_map_handle(item)[i];
        char key[300];
        snprintf(key, sizeof key, "%.*s", (int)cbor_string_length(pair.key),
                 (const char *)cbor_string_handle(pair.key));
        json_object_set_new(json, key, decode(pair.value));
    }
    return json;
}

static json_t *decode(const cbor_item_t *item)
{
    json_t *json;
    switch (cbor_typeof(item)) {
    case CBOR_TYPE_UINT:
        return json_integer((json_int_t)cbor_get_int(item));
    case CBOR_TYPE_NEGINT:
        return json_integer(-1 - (json_int_t)cbor_get_int(item));
    case CBOR_TYPE_STRING:
        return json_stringn((const char *)cbor_string_handle(item), cbor_string_length(item));
    case CBOR_TYPE_ARRAY:
        json = json_array();
        for (size_t i = 0; i < cbor_array_size(item); i++) {
            json_array_append_new(json, decode(cbor_array_handle(item)[i]));
        }
        return json;
    case CBOR_TYPE_MAP:
        return decode_pairs(item);
    case CBOR_TYPE_FLOAT_CTRL:
        return !cbor_float_ctrl_is_ctrl(item) ? json_real(cbor_float_get_float(item))
               : cbor_is_null(item)           ? json_null()
                                              : json_boolean(cbor_get_bool(item));
    case CBOR_TYPE_BYTESTRING:
    case CBOR_TYPE_TAG:
        break;
    }
    return json_string("(bytes)");
}

void host_json(const uint8_t *bytes, size_t len, char *text, size_t size)
{
    struct cbor_load_result result;
    cbor_item_t *item = cbor_load(bytes, len, &result);
    ck_assert(item != NULL && result.read == len);
    json_t *json = decode(item);
    char *written = json_dumps(json, JSON_ENCODE_ANY);
    snprintf(text, size, "%s", written);
    free(written);
    json_decref(json);
    cbor_decref(&item);
}

// --- What the objects ask for, and tell --------------------------------------------------------

static void *resize(void *context, void *old, size_t len)
{
    struct host *host = context;
    host->blocks += old == NULL;
    if (len == 0) {
        host->blocks--;
        free(old);
        return NULL;
    }
    host->allocations++;
    void *block = realloc(old, len);
    ck_assert_ptr_nonnull(block);
    return block;
}

static const char *const results[] = {"done", "none",    "exists", "full", "held",
                                      "bad",  "waiting", "order",  "ended"};

static void write_result(int result, const uint8_t *value, size_t len, char *text, size_t size)
{
    int written = snprintf(text, size, "%s", results[result]);
    if (len > 0) {
        text[written] = ' ';
        host_json(value, len, text + written + 1, size - (size_t)written - 1);
    }
}

static void add_told(struct host *host, const char *text)
{
    size_t len = strlen(host->told);
    snprintf(host->told + len, sizeof host->told - len, "%s; ", text);
}

static void on_answer(void *context, const struct objects_response *answer)
{
    struct host *host = context;
    char text[300], result[200];
    if (answer->session == host->session && answer->number != 0 &&
        answer->number == host->numbers[answer->session] && host->answer[0] == '\0') {
        write_result(answer->result, answer->value, answer->len, host->answer, sizeof host->answer);
        return;
    }
    write_result(answer->result, answer->value, answer->len, result, sizeof result);
    snprintf(text, sizeof text, "%llu#%llu %s", (unsigned long long)answer->session,
             (unsigned long long)answer->number, result);
    add_told(host, text);
}

static void on_change(void *context, const char *object, const char *key, uint64_t index)
{
    struct host *host = context;
    char text[600];
    ck_assert_uint_eq(index, host->entries);
    snprintf(text, sizeof text, "%s%s%s", object, *key != '\0' ? " " : "", key);
    add_told(host, text);
}

const char *host_told(struct host *host)
{
    static char told[HOST_TOLD_MAX];
    memcpy(told, host->told, sizeof told);
    host->told[0] = '\0';
    return told;
}

// --- Snapshots, and others with the same state -------------------------------------------------

uint8_t *host_save(struct objects *objects, size_t piece, size_t *len)
{
    uint8_t *bytes = NULL;
    size_t more;
    *len = 0;
    do {
        bytes = realloc(bytes, *len + piece);
        ck_assert_ptr_nonnull(bytes);
        more = objects_save_next(objects, bytes + *len, piece);
        *len += more;
    } while (more > 0);
    return bytes;
}

bool host_load(struct objects *objects, const uint8_t *bytes, size_t len, size_t piece)
{
    bool is_good = true;
    objects_load_begin(objects);
    for (size_t at = 0; at < len && is_good; at += piece) {
        is_good = objects_load_next(objects, bytes + at, len - at < piece ? len - at : piece);
    }
    return objects_load_end(objects) && is_good;
}

struct objects *host_another(struct host *host)
{
    const struct objects_config config = {
        .bytes_max = host->bytes_max, .resize = resize, .context = host};
    struct objects *objects = objects_new(&config);
    if (host->ops != NULL) {
        ck_assert(objects_add_custom(objects, "own", host->ops, host->own));
    }
    return objects;
}

static void replay(const struct host *host, struct objects *objects, uint64_t from, uint64_t to)
{
    for (uint64_t i = from; i < to; i++) {
        objects_apply(objects, i + 1, host->log[i].bytes, host->log[i].len);
    }
}

static void ck_same(struct objects *a, struct objects *b)
{
    size_t a_len, b_len;
    objects_save_begin(a);
    objects_save_begin(b);
    uint8_t *first = host_save(a, 1000, &a_len), *second = host_save(b, 64 * 1024, &b_len);
    ck_assert_uint_eq(a_len, b_len);
    ck_assert_mem_eq(first, second, a_len);
    ck_assert_uint_eq(objects_bytes(a), objects_bytes(b));
    free(first);
    free(second);
}

// The second one loads what the first one has in the middle of the log, saved while it goes on.
static void check_others(struct host *host)
{
    struct objects *first = host_another(host), *second = host_another(host);
    uint64_t middle = host->entries / 2;
    size_t len;
    replay(host, first, 0, middle);
    objects_save_begin(first);
    replay(host, first, middle, host->entries);
    uint8_t *saved = host_save(first, 777, &len);
    ck_assert(host_load(second, saved, len, 100));
    free(saved);
    replay(host, second, middle, host->entries);
    ck_same(host->objects, first);
    ck_same(first, second);
    objects_free(first);
    objects_free(second);
}

// --- The host ----------------------------------------------------------------------------------

void host_begin(struct host *host)
{
    size_t bytes_max = host->bytes_max != 0 ? host->bytes_max : 64 * 1024 * 1024;
    *host = (struct host){.bytes_max = bytes_max, .ops = host->ops, .own = host->own};
    const struct objects_config config = {.bytes_max = bytes_max,
                                          .resize = resize,
                                          .on_answer = on_answer,
                                          .on_change = on_change,
                                          .context = host};
    host->log = calloc(HOST_ENTRIES_MAX, sizeof *host->log);
    host->objects = objects_new(&config);
    if (host->ops != NULL) {
        ck_assert(objects_add_custom(host->objects, "own", host->ops, host->own));
    }
}

void host_end(struct host *host)
{
    if (host->ops == NULL) { // else they would share the program's object
        check_others(host);
    }
    objects_free(host->objects);
    ck_assert_uint_eq(host->blocks, 0);
    for (uint64_t i = 0; i < host->entries; i++) {
        free(host->log[i].bytes);
    }
    free(host->log);
}

void host_apply(struct host *host, const uint8_t *bytes, size_t len)
{
    struct host_entry *entry = &host->log[host->entries++];
    ck_assert_uint_lt(host->entries, HOST_ENTRIES_MAX);
    *entry = (struct host_entry){malloc(len + 1), len};
    ck_assert_ptr_nonnull(entry->bytes);
    memcpy(entry->bytes, bytes, len);
    objects_apply(host->objects, host->entries, entry->bytes, len);
}

uint64_t host_open(struct host *host, const char *node)
{
    uint8_t bytes[300];
    size_t len = objects_command_open(bytes, sizeof bytes, node, host->entries + 1000);
    ck_assert_uint_gt(len, 0);
    host_apply(host, bytes, len);
    host_told(host);
    return host->session = host->entries;
}

size_t host_command(const struct host *host, uint8_t *bytes, uint64_t number, const char *object,
                    const char *operation, const char *arguments)
{
    static uint8_t cbor[2 * OBJECTS_COMMAND_MAX];
    const struct objects_call call = {
        .session = host->session,
        .number = number,
        .confirmed = host->confirmed != 0 ? host->confirmed : number - 1,
        .late_ack = host->late_ack,
        .object = object,
        .operation = operation,
        .arguments = cbor,
        .len = host_cbor(arguments, cbor, sizeof cbor),
    };
    return objects_command_call(bytes, OBJECTS_COMMAND_MAX, &call);
}

const char *host_call(struct host *host, const char *object, const char *operation,
                      const char *arguments)
{
    static uint8_t bytes[OBJECTS_COMMAND_MAX];
    uint64_t number = ++host->numbers[host->session];
    size_t len = host_command(host, bytes, number, object, operation, arguments);
    host->answer[0] = '\0';
    if (len == 0) {
        host->numbers[host->session]--;
        return "refused";
    }
    host_apply(host, bytes, len);
    return host->answer;
}

const char *host_peek(struct host *host, const char *object, const char *operation,
                      const char *arguments)
{
    static uint8_t cbor[2 * OBJECTS_COMMAND_MAX];
    const uint8_t *value;
    size_t len = host_cbor(arguments, cbor, sizeof cbor), value_len;
    int result = objects_peek(host->objects, object, operation, cbor, len, &value, &value_len);
    write_result(result, value, value_len, host->answer, sizeof host->answer);
    return host->answer;
}

void host_run(struct host *host, const struct host_step *steps)
{
    for (int i = 0; steps[i].object != NULL; i++) {
        const struct host_step *step = &steps[i];
        const char *answer = host_call(host, step->object, step->operation, step->arguments);
        ck_assert_msg(strcmp(answer, step->expected) == 0, "step %d: %s %s %s: %s, not %s", i,
                      step->object, step->operation, step->arguments, answer, step->expected);
    }
}
