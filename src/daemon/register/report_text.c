// SPDX-License-Identifier: MIT
#include "report_text.h"

#include "util/hash.h"

#include <ctype.h>
#include <jansson.h>
#include <string.h>
#include <strings.h>

enum { SESSION_MAX_BYTES = 64 };

static bool is_object_of_strings(json_t *object)
{
    for (void *at = json_object_iter(object); at != NULL; at = json_object_iter_next(object, at)) {
        if (!json_is_string(json_object_iter_value(at))) {
            return false;
        }
    }
    return json_is_object(object);
}

const char *register_parse_details(json_t *object, char details[REPORT_MAX_BYTES + 1])
{
    const char *ip = NULL, *version = NULL;
    json_t *tags = NULL;
    details[0] = '\0';
    if (json_unpack(object, "{s?s s?s s?o}", "ip", &ip, "version", &version, "tags", &tags) != 0) {
        return "`ip` and `version` must be strings";
    }
    if (tags != NULL && !is_object_of_strings(tags)) {
        return "`tags` must be an object of strings";
    }
    if (ip == NULL && version == NULL && tags == NULL) {
        return NULL;
    }
    json_t *kept = json_pack("{s:s*, s:s*, s:O*}", "ip", ip, "version", version, "tags", tags);
    size_t len = json_dumpb(kept, details, REPORT_MAX_BYTES, JSON_COMPACT);
    details[len <= REPORT_MAX_BYTES ? len : 0] = '\0';
    json_decref(kept);
    return NULL;
}

static const char *parse_will(const json_t *gone, struct station_message *message)
{
    int reason = json_is_string(gone) ? name_reason_parse(json_string_value(gone)) : -1;
    if (reason != NAME_LOST && reason != NAME_LEFT && reason != NAME_UNHEALTHY) {
        return "`gone` must be lost, left or unhealthy";
    }
    message->state = NAME_OFFLINE;
    message->reason = (enum name_reason)reason;
    return NULL;
}

static const char *parse_message(const json_t *object, struct station_message *message)
{
    const json_t *session = json_object_get(object, "session");
    const json_t *promise = json_object_get(object, "for");
    const json_t *asleep = json_object_get(object, "asleep");
    const json_t *gone = json_object_get(object, "gone");
    double seconds = promise != NULL ? json_number_value(promise) : STATION_FOR_DEFAULT_S;
    if (seconds <= 0 || seconds > STATION_FOR_MAX_S) {
        return "`for` must be a number of seconds above 0 and up to 604800";
    }
    if (asleep != NULL && !json_is_boolean(asleep)) {
        return "`asleep` must be true or false";
    }
    *message = (struct station_message){.state = json_is_true(asleep) ? NAME_ASLEEP : NAME_ONLINE,
                                        .for_s = (uint32_t)seconds};
    message->for_s += message->for_s < seconds; // rounded up
    if (session != NULL) {
        if (!json_is_string(session) || json_string_length(session) > SESSION_MAX_BYTES) {
            return "`session` must be a string of up to 64 bytes";
        }
        uint32_t hash = fnv1a32_text(json_string_value(session));
        message->session = hash != 0 ? hash : 1;
    }
    return gone != NULL ? parse_will(gone, message) : NULL;
}

const char *register_parse_report(const void *payload, size_t len, struct parsed_report *report)
{
    if (len > REPORT_MAX_BYTES) {
        return "the payload must have at most 1024 bytes";
    }
    json_t *object = len > 0 ? json_loadb(payload, len, 0, NULL) : NULL;
    const char *error = "the payload must be a JSON object";
    if (json_is_object(object)) {
        report->probe_ns = json_integer_value(json_object_get(object, "actord-probe"));
        error = parse_message(object, &report->message);
    }
    if (error == NULL) {
        error = register_parse_details(object, report->details);
    }
    json_decref(object);
    return error;
}

static bool is_will_word(const char *text, size_t len)
{
    static const char *const words[] = {"offline", "lost", "disconnected"};
    while (len > 0 && isspace((unsigned char)text[len - 1])) {
        len--;
    }
    for (size_t i = 0; i < sizeof words / sizeof *words; i++) {
        if (strlen(words[i]) == len && strncasecmp(text, words[i], len) == 0) {
            return true;
        }
    }
    return false;
}

bool register_is_device_will(const void *payload, size_t len)
{
    if (len == 0 || len > REPORT_MAX_BYTES) {
        return false;
    }
    json_t *object = json_loadb(payload, len, 0, NULL);
    const char *state = json_string_value(json_object_get(object, "state"));
    bool is_will = state != NULL ? strcasecmp(state, "offline") == 0 : is_will_word(payload, len);
    json_decref(object);
    return is_will;
}
