// SPDX-License-Identifier: MIT
#include "alert_text.h"

#include "util/utf8.h"

#include <ctype.h>
#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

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

// Chats share no way of escaping, so only characters that are plain in all of them pass.
static bool is_plain(const char *text, const char *at)
{
    uint32_t code;
    utf8_decode(at, &code);
    // Within a word, as in pump_7 or a MAC address, these begin no emphasis or link.
    if (code == '_' || code == ':') {
        return at > text && isalnum((unsigned char)at[-1]) && isalnum((unsigned char)at[1]);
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
    for (const char *at = text; at < end;) {
        const size_t len = utf8_char_len((const uint8_t *)at, (size_t)(end - at));
        const size_t step = len > 0 ? len : 1;
        if (used + step >= sizeof word.text) {
            break;
        }
        if (len > 0 && is_plain(text, at)) {
            memcpy(word.text + used, at, len);
            used += len;
        } else {
            word.text[used++] = '?';
        }
        at += step;
    }
    return word;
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
