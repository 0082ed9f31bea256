// SPDX-License-Identifier: MIT
#include "watch_words.h"

#include "watch_json.h"

#include <ctype.h>
#include <jansson.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

// Each list ends with NULL.
struct vocabulary {
    const char *const *online, *const *asleep, *const *offline;
};

#define WORDS(...) ((const char *const[]){__VA_ARGS__, NULL})

static const char *const no_words[] = {NULL};

// On and off are absent, since a relay that is off is alive.
static const struct vocabulary state_words = {
    WORDS("online", "true", "1", "yes", "up", "alive", "awake", "available", "reachable",
          "connected", "running", "init", "ready", "alert"),
    WORDS("sleeping", "asleep"),
    WORDS("offline", "false", "0", "no", "down", "dead", "unavailable", "not available",
          "unreachable", "disconnected", "not connected", "unconnected", "connection lost",
          "connection broken", "lost", "lwt")};

// These count only where they are about the connection, since a player that has stopped is alive.
static const struct vocabulary end_words = {
    no_words, no_words,
    WORDS("stopped", "stopping", "shut down", "shutting down", "halted", "exited", "terminated",
          "crashed", "killed", "died", "closed", "not running", "not ready", "not alive",
          "not reachable", "not online")};

// Among readings, only words that no sensor measures are safe.
static const struct vocabulary safe_words = {WORDS("online", "ready", "connected"), no_words,
                                             WORDS("offline", "lost", "disconnected")};
static const struct vocabulary safe_json_words = {WORDS("online"), no_words, WORDS("offline")};

// Among readings, these are no proof of a death, but no telemetry either.
static const struct vocabulary doubtful_words = {
    no_words, no_words, WORDS("dead", "lwt", "connection lost", "connection broken")};

// These can only mean the connection, so they come before the other keys.
static const char *const *const connection_keys =
    WORDS("online", "is online", "connected", "is connected", "alive", "available", "availability",
          "reachable", "connection", "connection state", "connection status");
static const char *const *const other_keys =
    WORDS("state", "status", "event", "event type", "_type", "value");

// Ignores the letter case. A blank in `word` also stands for _, - or nothing.
static bool is_word(const char *text, const char *word)
{
    for (; *word != '\0'; word++) {
        if (*word == ' ') {
            text += *text == ' ' || *text == '_' || *text == '-';
        } else if (*text == '\0' ||
                   tolower((unsigned char)*text++) != tolower((unsigned char)*word)) {
            return false;
        }
    }
    return *text == '\0';
}

static bool is_listed(const char *text, const char *const *words)
{
    for (; *words != NULL; words++) {
        if (is_word(text, *words)) {
            return true;
        }
    }
    return false;
}

static enum name_state look_up(const struct vocabulary *words, const char *text)
{
    if (is_listed(text, words->offline)) {
        return NAME_OFFLINE;
    }
    if (is_listed(text, words->online)) {
        return NAME_ONLINE;
    }
    return is_listed(text, words->asleep) ? NAME_ASLEEP : NAME_UNKNOWN;
}

static enum name_state look_up_value(const struct vocabulary *words, const json_t *value)
{
    if (json_is_boolean(value)) {
        return look_up(words, json_is_true(value) ? "true" : "false");
    }
    if (json_is_number(value)) {
        char text[32];
        snprintf(text, sizeof text, "%.15g", json_number_value(value));
        return look_up(words, text);
    }
    return json_is_string(value) ? look_up(words, json_string_value(value)) : NAME_UNKNOWN;
}

// Returns the word at the first key that has one.
static enum name_state look_up_keys(const struct vocabulary *words, const char *const *keys,
                                    json_t *json)
{
    enum name_state state = NAME_UNKNOWN;
    for (; *keys != NULL; keys++) {
        void *at = json_object_iter(json);
        for (; at != NULL && state == NAME_UNKNOWN; at = json_object_iter_next(json, at)) {
            if (is_word(json_object_iter_key(at), *keys)) {
                state = look_up_value(words, json_object_iter_value(at));
            }
        }
    }
    return state;
}

// `json` is the parsed `text`, or NULL.
static enum name_state look_up_payload(const struct vocabulary *words, const char *text,
                                       json_t *json)
{
    enum name_state state = look_up(words, text);
    if (state == NAME_UNKNOWN) {
        state = look_up_value(words, json);
    }
    if (state == NAME_UNKNOWN) {
        state = look_up_keys(words, connection_keys, json);
    }
    if (state == NAME_UNKNOWN) {
        state = look_up_keys(words, other_keys, json);
    }
    return state;
}

static struct vocabulary own_words(const struct watch *watch)
{
    return (struct vocabulary){watch->online.items, watch->asleep.items, watch->offline.items};
}

static bool has_own_words(const struct watch *watch)
{
    return watch->online.items[0] != NULL || watch->offline.items[0] != NULL;
}

// Returns the usual words that the watch has not replaced.
static struct vocabulary remaining(const struct watch *watch, struct vocabulary usual)
{
    if (watch->online.items[0] != NULL) {
        usual.online = usual.asleep = no_words;
    }
    if (watch->offline.items[0] != NULL) {
        usual.offline = no_words;
    }
    return usual;
}

// Returns the word at a connection key. `ends` counts only if `words` has none.
static enum name_state look_up_connection(const struct vocabulary *words,
                                          const struct vocabulary *ends, json_t *json)
{
    const enum name_state state = look_up_keys(words, connection_keys, json);
    return state != NAME_UNKNOWN ? state : look_up_keys(ends, connection_keys, json);
}

// Reads a payload that is expected to name a state.
static enum name_state look_up_state(struct vocabulary words, struct vocabulary ends,
                                     const char *topic, const char *text, json_t *json)
{
    enum name_state state = look_up_connection(&words, &ends, json);
    if (state == NAME_UNKNOWN) {
        state = look_up_payload(&words, text, json);
    }
    if (state == NAME_UNKNOWN && watch_is_connection_topic(topic)) {
        state = look_up_payload(&ends, text, json);
    }
    return state;
}

static enum name_state look_up_usual(const struct watch *watch, const char *topic, const char *text,
                                     json_t *json)
{
    struct vocabulary words = remaining(watch, safe_json_words);
    const enum name_state state = look_up_value(&words, json_object_get(json, "state"));
    if (state != NAME_UNKNOWN) {
        return state;
    }
    if (watch_has_state_topic(watch)) {
        return look_up_state(remaining(watch, state_words), remaining(watch, end_words), topic,
                             text, json);
    }
    words = remaining(watch, safe_words);
    return look_up(&words, text);
}

// Copies the payload without a byte order mark, surrounding blanks and final NULs. Returns false if
// it is no text.
static bool copy_text(const char *payload, size_t len, char text[WATCH_PAYLOAD_MAX_BYTES + 1])
{
    static const char mark[] = "\xef\xbb\xbf";
    if (len > WATCH_PAYLOAD_MAX_BYTES) {
        return false;
    }
    size_t at = len >= strlen(mark) && memcmp(payload, mark, strlen(mark)) == 0 ? strlen(mark) : 0;
    while (at < len && isspace((unsigned char)payload[at])) {
        at++;
    }
    while (at < len && (payload[len - 1] == '\0' || isspace((unsigned char)payload[len - 1]))) {
        len--;
    }
    memcpy(text, payload + at, len - at);
    text[len - at] = '\0';
    return strlen(text) == len - at;
}

static bool may_be_json(const struct watch *watch, const char *text)
{
    return !watch->has_bare_words && (text[0] == '{' || text[0] == '"');
}

// Most messages are readings, and parsing them would be most of the agent's work.
static bool may_have_json_word(const struct watch *watch, const char *text)
{
    if (!may_be_json(watch, text)) {
        return false;
    }
    return watch_has_state_topic(watch) || has_own_words(watch) ||
           strstr(text, "\"state\"") != NULL;
}

enum name_state watch_fixed_word(const struct watch *watch)
{
    const struct vocabulary own = own_words(watch);
    if (own.online[0] != NULL && own.offline[0] != NULL) {
        return NAME_UNKNOWN;
    }
    return look_up(&own, "*");
}

enum name_state watch_read_word(const struct watch *watch, const char *topic, const char *payload,
                                size_t len)
{
    const struct vocabulary own = own_words(watch);
    char text[WATCH_PAYLOAD_MAX_BYTES + 1];
    if (watch_fixed_word(watch) == NAME_OFFLINE) {
        return NAME_OFFLINE;
    }
    if (len == 0) {
        return look_up(&own, "") != NAME_UNKNOWN ? look_up(&own, "") : NAME_FORGOTTEN;
    }
    if (!copy_text(payload, len, text)) {
        return look_up(&own, "*");
    }
    json_t *json = NULL;
    if (may_have_json_word(watch, text)) {
        json = watch_json_parse(text, strlen(text));
    }
    enum name_state state = has_own_words(watch) ? look_up_payload(&own, text, json) : NAME_UNKNOWN;
    if (state == NAME_UNKNOWN) {
        state = look_up(&own, "*");
    }
    if (state == NAME_UNKNOWN) {
        state = look_up_usual(watch, topic, text, json);
    }
    json_decref(json);
    return state;
}

// Whether the text has a part of a connection key or of a doubtful word, and so is worth parsing.
static bool may_mention_connection(const char *text)
{
    static const char *const parts[] = {"online",    "connect", "alive", "availab",
                                        "reachable", "dead",    "lwt"};
    for (size_t i = 0; i < sizeof parts / sizeof *parts; i++) {
        if (strcasestr(text, parts[i]) != NULL) {
            return true;
        }
    }
    return false;
}

bool watch_is_connection_topic(const char *topic)
{
    const char *slash = strrchr(topic, '/');
    const char *level = slash != NULL ? slash + 1 : topic;
    return is_word(level, "lwt") || is_listed(level, connection_keys);
}

bool watch_may_be_will(const struct watch *watch, const char *topic, const char *payload,
                       size_t len)
{
    char text[WATCH_PAYLOAD_MAX_BYTES + 1];
    if (watch_has_state_topic(watch) || !copy_text(payload, len, text)) {
        return false;
    }
    const bool is_about_connection = watch_is_connection_topic(topic);
    if (!is_about_connection && !may_mention_connection(text)) {
        return false;
    }
    json_t *json = may_be_json(watch, text) ? watch_json_parse(text, strlen(text)) : NULL;
    enum name_state state = look_up_connection(&state_words, &end_words, json);
    if (state == NAME_UNKNOWN) {
        const struct vocabulary words = is_about_connection ? state_words : doubtful_words;
        state = look_up_state(words, end_words, topic, text, json);
    }
    json_decref(json);
    return state == NAME_OFFLINE;
}
