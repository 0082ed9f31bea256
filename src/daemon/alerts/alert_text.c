// SPDX-License-Identifier: MIT
#include "alert_text.h"

#include "base/util/utf8.h"

#include <ctype.h>
#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

enum { ITEMS_MAX = 20 };

void alert_text_add(struct alert_text *text, const char *format, ...)
{
    const size_t room = sizeof text->bytes - text->len;
    va_list args;
    va_start(args, format);
    int len = vsnprintf(text->bytes + text->len, room, format, args);
    va_end(args);
    if (len > 0 && (size_t)len < room) {
        text->len += (size_t)len;
    }
    text->bytes[text->len] = '\0';
}

// Whether the character is a letter, a digit or a combining mark. iswalnum() would need a locale,
// so the ranges are those of the common scripts, without their punctuation.
static bool is_of_word(uint32_t code)
{
    static const struct {
        uint32_t first, last;
    } ranges[] = {
        {0xb5, 0xb5},     // micro
        {0xc0, 0xd6},     // Latin
        {0xd8, 0xf6},     // Latin
        {0xf8, 0x2c1},    // Latin
        {0x300, 0x36f},   // combining accents
        {0x386, 0x386},   // Greek
        {0x388, 0x481},   // Greek, Cyrillic
        {0x48a, 0x556},   // Cyrillic, Armenian
        {0x560, 0x588},   // Armenian
        {0x5d0, 0x5f2},   // Hebrew
        {0x620, 0x669},   // Arabic
        {0x66e, 0x6d3},   // Arabic
        {0x900, 0x963},   // Devanagari
        {0x966, 0xe4e},   // other scripts of India, Thai
        {0x10d0, 0x10fa}, // Georgian
        {0x1e00, 0x1fbc}, // Latin and Greek with further accents
        {0x3041, 0x3096}, // hiragana
        {0x30a1, 0x30fa}, // katakana
        {0x30fc, 0x30ff}, // katakana
        {0x3400, 0x9fff}, // Han
        {0xac00, 0xd7a3}, // Hangul
    };
    for (size_t i = 0; i < sizeof ranges / sizeof *ranges; i++) {
        if (code >= ranges[i].first && code <= ranges[i].last) {
            return true;
        }
    }
    return code < 0x80 && isalnum((int)code);
}

// Returns the character at `at`, or 0 at the end and for an invalid one.
static uint32_t code_at(const char *at, const char *end)
{
    uint32_t code = 0;
    if (at < end && utf8_char_len((const uint8_t *)at, (size_t)(end - at)) > 0) {
        utf8_decode(at, &code);
    }
    return code;
}

// Whether an @ before the text could notify a whole channel. Discord needs no boundary of a word.
static bool is_broadcast(const char *text)
{
    static const char *const words[] = {"all", "channel", "room"};
    for (size_t i = 0; i < sizeof words / sizeof *words; i++) {
        size_t len = strlen(words[i]);
        if (strncasecmp(text, words[i], len) == 0 && !isalnum((unsigned char)text[len])) {
            return true;
        }
    }
    return strncasecmp(text, "everyone", strlen("everyone")) == 0 ||
           strncasecmp(text, "here", strlen("here")) == 0;
}

// Chats share no way of escaping, so only characters that are plain in all of them pass.
static bool is_plain(uint32_t before, uint32_t code, const char *rest, const char *end)
{
    if (code == '@' && is_broadcast(rest)) {
        return false;
    }
    // Within a word, as in pump_7, a MAC address or a job's default name, these begin no emphasis,
    // link or mention.
    if (code == '_' || code == ':' || code == '@' || code == '~') {
        return is_of_word(before) && is_of_word(code_at(rest, end));
    }
    if (code < 0x80) {
        return isalnum((int)code) || strchr(" '()+,-./=", (int)code) != NULL;
    }
    // General Punctuation has the line separators and the marks that reverse a text.
    if (code >= 0x2000 && code <= 0x206f) {
        return code >= 0x2010 && code <= 0x2027;
    }
    return code >= 0xa0;
}

struct alert_word alert_word(const char *text)
{
    struct alert_word word = {""};
    const char *end = text + strlen(text);
    size_t used = 0;
    uint32_t before = 0;
    for (const char *at = text; at < end;) {
        const size_t len = utf8_char_len((const uint8_t *)at, (size_t)(end - at));
        const size_t step = len > 0 ? len : 1;
        if (used + step >= sizeof word.text) {
            break;
        }
        const uint32_t code = code_at(at, end);
        if (len > 0 && is_plain(before, code, at + step, end)) {
            memcpy(word.text + used, at, len);
            used += len;
        } else {
            word.text[used++] = '?';
        }
        before = code;
        at += step;
    }
    return word;
}

struct alert_word alert_phrase(const char *text)
{
    char copy[2 * sizeof(struct alert_word)];
    snprintf(copy, sizeof copy, "%s", text);
    for (char *at = copy; *at != '\0'; at++) {
        if (*at == '"' || *at == '`') {
            *at = '\'';
        } else if ((*at == ':' || *at == ';') && at[1] == ' ') {
            *at = ',';
        }
    }
    return alert_word(copy);
}

struct alert_word alert_server(const char *url)
{
    const char *scheme_end = strstr(url, "://");
    const char *host = scheme_end != NULL ? scheme_end + strlen("://") : url;
    const char *login_end = memrchr(host, '@', strcspn(host, "/?"));
    if (login_end != NULL) {
        host = login_end + 1;
    }
    struct alert_word word;
    const size_t len = strcspn(host, *host == '/' ? "?" : "/?");
    snprintf(word.text, sizeof word.text, "%.*s", (int)len, host);
    // alert_word() would spoil an IPv6 address.
    if (*host == '[' && strspn(host, "[]:.0123456789abcdefABCDEF") == len) {
        return word;
    }
    return alert_word(word.text);
}

struct alert_word alert_duration(int64_t seconds)
{
    static const struct {
        int64_t seconds;
        const char *name;
    } units[] = {{86400, "days"}, {3600, "h"}, {60, "min"}, {1, "s"}};
    struct alert_word word;
    int i = 0;
    while (units[i].seconds > 1 && seconds < 2 * units[i].seconds) {
        i++;
    }
    snprintf(word.text, sizeof word.text, "%" PRId64 " %s", seconds / units[i].seconds,
             units[i].name);
    return word;
}

bool alert_list_add(struct alert_list *list, const char *item)
{
    if (list->shown == ITEMS_MAX || list->text->len + strlen(item) > list->limit) {
        return false;
    }
    if (list->shown++ == 0) {
        alert_text_add(list->text, " %s: %s", list->heading, item);
    } else {
        alert_text_add(list->text, ", %s", item);
    }
    return true;
}

void alert_list_end(const struct alert_list *list, uint32_t omitted)
{
    if (list->shown == 0 && omitted > 0) {
        alert_text_add(list->text, " %s: %" PRIu32 ".", list->heading, omitted);
    } else if (omitted > 0) {
        alert_text_add(list->text, " and %" PRIu32 " more.", omitted);
    } else if (list->shown > 0) {
        alert_text_add(list->text, ".");
    }
}
