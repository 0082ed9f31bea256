// SPDX-License-Identifier: MIT
// Arrays keep a message within a packet of Serf. Readers ignore further elements and keys.
#include "orders_json.h"

#include "service/rules/service_state.h"

#include <string.h>

static const char prefix[] = "orders:";

#define NUMBER_MAX (INT64_C(1) << 53)

void orders_json_copy_text(char *to, size_t size, const char *from)
{
    size_t len = strnlen(from, size - 1);
    while (len > 0 && ((unsigned char)from[len] & 0xc0) == 0x80) {
        len--;
    }
    memmove(to, from, len);
    to[len] = '\0';
}

// Anything but a number from 0 to NUMBER_MAX reads as 0, so that no sum overflows.
static int64_t number_of(const json_t *value)
{
    json_int_t number = json_integer_value(value);
    return number > 0 && number <= NUMBER_MAX ? number : 0;
}

static int64_t number_at(const json_t *array, size_t index)
{
    return number_of(json_array_get(array, index));
}

static void read_name(const json_t *array, size_t index, char name[ORDERS_NAME_BYTES])
{
    const json_t *text = json_array_get(array, index);
    orders_copy_name(name,
                     condition_is_text(text, ORDERS_NAME_BYTES - 1) ? json_string_value(text) : "");
}

static void read_text(const json_t *array, size_t index, char text[ORDERS_TEXT_BYTES])
{
    const char *value = json_string_value(json_array_get(array, index));
    orders_json_copy_text(text, ORDERS_TEXT_BYTES, value != NULL ? value : "");
}

static json_t *write_mode(const struct mode *mode)
{
    return json_pack("[iIIsss]", (int)mode->kind, (json_int_t)mode->version,
                     (json_int_t)mode->time_s, mode->issuer, mode->node, mode->reason);
}

static bool read_mode(const json_t *array, struct mode *mode)
{
    if (!json_is_array(array) || number_at(array, 0) > MODE_STOPPED) {
        return false;
    }
    *mode = (struct mode){.version = number_at(array, 1), .time_s = number_at(array, 2)};
    mode->kind = (enum mode_kind)number_at(array, 0);
    read_name(array, 3, mode->issuer);
    read_name(array, 4, mode->node);
    read_text(array, 5, mode->reason);
    return true;
}

static json_t *write_report(const struct host_report *report)
{
    return json_pack("[IIIIIII]", (json_int_t)report->flags, (json_int_t)report->run_epoch,
                     (json_int_t)report->failures, (json_int_t)report->prefer,
                     (json_int_t)report->drill.time_s, (json_int_t)report->drill.outage_ms,
                     (json_int_t)report->drill.digest);
}

static struct host_report read_report(const json_t *array)
{
    return (struct host_report){
        .flags = number_at(array, 0),
        .run_epoch = number_at(array, 1),
        .failures = number_at(array, 2),
        .prefer = number_at(array, 3),
        .drill = {number_at(array, 4), number_at(array, 5), number_at(array, 6)},
        .optional_failures = number_at(array, 7),
        .seen_epoch = number_at(array, 8),
        .operation = number_at(array, 9),
        .probe_request = number_at(array, 10),
        .probe = number_at(array, 11)};
}

// --- Messages ------------------------------------------------------------------------------------

// Omits the zeros at the end.
static void append_rare_fields(json_t *array, const struct host_report *report)
{
    const int64_t fields[] = {report->seen_epoch, report->operation, report->probe_request,
                              report->probe};
    size_t count = sizeof fields / sizeof *fields;
    while (count > 0 && fields[count - 1] == 0) {
        count--;
    }
    for (size_t i = 0; i < count; i++) {
        json_array_append_new(array, json_integer(fields[i]));
    }
}

static json_t *write_message(const struct orders_message *message)
{
    const struct host_request *request = &message->request;
    json_t *asked = NULL, *response = NULL;
    if (request->id != 0) {
        asked = json_pack("[IiIIss]", (json_int_t)request->id, (int)request->verb,
                          (json_int_t)request->clock_ms, (json_int_t)request->outage_ms,
                          request->to, request->node);
    }
    if (message->response.id != 0) {
        response = json_pack("[Is]", (json_int_t)message->response.id, message->response.error);
    }
    json_t *report = write_report(&message->report);
    json_array_append_new(report, json_integer(message->report.optional_failures)); // not stored
    append_rare_fields(report, &message->report);
    return json_pack("[Iiooo?o?s*]", (json_int_t)message->clock_ms, (int)message->inquiry,
                     write_mode(&message->mode), report, asked, response,
                     message->failure[0] != '\0' ? message->failure : NULL);
}

size_t orders_json_encode(const struct orders_message *message, char *text, size_t size)
{
    enum { CUT_BYTES = 16 }; // also the shortest text, because an empty error means success
    struct orders_message copy = *message;
    size_t skip = sizeof prefix - 1;
    for (size_t limit = ORDERS_TEXT_BYTES; limit >= CUT_BYTES && size > skip; limit -= CUT_BYTES) {
        orders_json_copy_text(copy.mode.reason, limit, copy.mode.reason);
        orders_json_copy_text(copy.response.error, limit, copy.response.error);
        orders_json_copy_text(copy.failure, limit, copy.failure);
        json_t *json = write_message(&copy);
        size_t len = json_dumpb(json, text + skip, size - skip, JSON_COMPACT);
        json_decref(json);
        if (len > 0 && len <= size - skip) {
            memcpy(text, prefix, skip);
            return skip + len;
        }
    }
    return 0;
}

bool orders_json_decode(const void *payload, size_t len, struct orders_message *message)
{
    size_t skip = sizeof prefix - 1;
    if (len <= skip || memcmp(payload, prefix, skip) != 0) {
        return false;
    }
    json_t *json = json_loadb((const char *)payload + skip, len - skip, 0, NULL);
    const json_t *request = json_array_get(json, 4), *response = json_array_get(json, 5);
    *message = (struct orders_message){.clock_ms = number_at(json, 0),
                                       .report = read_report(json_array_get(json, 3)),
                                       .response.id = number_at(response, 0)};
    if (number_at(json, 1) <= INQUIRY_WATCH) {
        message->inquiry = (enum inquiry)number_at(json, 1);
    }
    int64_t verb = number_at(request, 1);
    if (verb >= VERB_MOVE && verb <= VERB_RECORD_DRILL) {
        message->request = (struct host_request){.id = number_at(request, 0),
                                                 .verb = (enum verb)verb,
                                                 .clock_ms = number_at(request, 2),
                                                 .outage_ms = number_at(request, 3)};
        read_name(request, 4, message->request.to);
        read_name(request, 5, message->request.node);
    }
    read_text(json, 6, message->failure);
    read_text(response, 1, message->response.error);
    bool is_valid = read_mode(json_array_get(json, 2), &message->mode);
    json_decref(json);
    return is_valid;
}

// --- The stored record ---------------------------------------------------------------------------

json_t *orders_json_record(const struct orders *orders, const struct host_report *own)
{
    json_t *hosts = json_array();
    FOR_RECORDS (host, orders->hosts) {
        if (host->serves) {
            json_array_append_new(hosts, json_string(host->name));
        }
    }
    json_t *seen = orders->seen_epoch != 0 ? json_integer(orders->seen_epoch) : NULL;
    return json_pack("{s:o, s:o, s:o, s:o*, s:o*, s:o*, s:o*}", "mode", write_mode(&orders->mode),
                     "report", write_report(own), "hosts", hosts, "seen", seen, "lost",
                     orders->is_mode_lost ? json_true() : NULL, "failed",
                     orders->has_failed ? json_true() : NULL, "late",
                     orders->is_late ? json_true() : NULL);
}

bool orders_json_restore(json_t *record, struct orders *orders, struct host_report *own)
{
    const json_t *hosts = json_object_get(record, "hosts");
    for (size_t i = 0; i < json_array_size(hosts); i++) {
        char name[ORDERS_NAME_BYTES];
        read_name(hosts, i, name);
        orders_add(orders, name, name[0] != '\0');
    }
    orders->is_dirty = false;
    orders->is_mode_lost = json_is_true(json_object_get(record, "lost"));
    orders->has_failed = json_is_true(json_object_get(record, "failed"));
    orders->is_late = json_is_true(json_object_get(record, "late"));
    orders->seen_epoch = number_of(json_object_get(record, "seen"));
    *own = read_report(json_object_get(record, "report"));
    return read_mode(json_object_get(record, "mode"), &orders->mode);
}
