// SPDX-License-Identifier: MIT
#include "url.h"
#include "base/util/utf8.h"

#include <ctype.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static struct url_span span(const char *from, const char *end)
{
    return (struct url_span){from, (size_t)(end - from)};
}

static void split_host(struct url_authority *authority, const char *text, const char *end)
{
    bool is_bracketed = text < end && *text == '[';
    const char *stop = memchr(text, is_bracketed ? ']' : ':', (size_t)(end - text));
    if (stop == NULL) {
        const struct url_span none = {0};
        authority->host = is_bracketed ? none : span(text, end);
        return;
    }
    authority->host = span(text + is_bracketed, stop);
    const char *rest = stop + is_bracketed;
    if (rest < end) {
        int port = *rest == ':' ? url_parse_u16(rest + 1, (size_t)(end - rest - 1)) : -1;
        authority->port = port > 0 ? port : -1;
    }
}

struct url_authority url_split_authority(const char *text, size_t len)
{
    struct url_authority authority = {0};
    const char *at = memrchr(text, '@', len); // the last '@', since a password may contain one
    if (at != NULL) {
        const char *colon = memchr(text, ':', (size_t)(at - text));
        authority.user = span(text, colon != NULL ? colon : at);
        if (colon != NULL) {
            authority.password = span(colon + 1, at);
        }
    }
    split_host(&authority, at != NULL ? at + 1 : text, text + len);
    return authority;
}

const char *url_split_port(const char *text, struct url_span *host)
{
    const char *colon = strrchr(text, ':');
    const char *end = colon != NULL ? colon : text + strlen(text);
    bool is_bracketed = text[0] == '[' && end[-1] == ']';
    *host = span(text + is_bracketed, end - is_bracketed);
    return colon != NULL ? colon + 1 : NULL;
}

// Returns the byte that two hexadecimal digits stand for, or 0 if the digits are invalid.
static char decode_escape(const char *text)
{
    char digits[] = {text[0], text[1], '\0'}, *end;
    long value = strtol(digits, &end, 16);
    bool is_valid = *end == '\0' && isxdigit((unsigned char)text[0]);
    return (char)(is_valid ? value : 0);
}

bool url_decode(char *to, size_t size, struct url_span part)
{
    size_t used = 0;
    for (size_t i = 0; i < part.len; i++) {
        char c = part.at[i];
        if (c == '%') {
            if (i + 2 >= part.len) {
                return false;
            }
            c = decode_escape(part.at + i + 1);
            i += 2;
        }
        if (c == '\0' || used + 1 >= size) {
            return false;
        }
        to[used++] = c;
    }
    to[used] = '\0';
    return true;
}

int url_parse_u16(const char *text, size_t len)
{
    int number = 0;
    if (len == 0 || len > 5) {
        return -1;
    }
    for (size_t i = 0; i < len; i++) {
        if (text[i] < '0' || text[i] > '9') {
            return -1;
        }
        number = number * 10 + (text[i] - '0');
    }
    return number <= UINT16_MAX ? number : -1;
}

const char *url_prefix_problem(const char *name)
{
    uint32_t code;
    for (size_t len; *name != '\0' && (len = utf8_decode(name, &code)) > 0; name += len) {
        if ((code >= 0xfdd0 && code <= 0xfdef) || (code & 0xfffe) == 0xfffe) {
            return "this name cannot work in an MQTT topic, because brokers may disconnect a "
                   "client that sends a Unicode noncharacter such as U+FFFF; remove that character";
        }
    }
    return NULL;
}

const char *url_name_problem(const char *name)
{
    if (strcmp(name, ".") == 0 || strcmp(name, "..") == 0) {
        return "this name cannot work in a URL, because HTTP clients remove . and .. from a path; "
               "choose another name";
    }
    return url_prefix_problem(name);
}

void url_hide_secrets(char *to, size_t size, const char *word)
{
    const char *value = word + strcspn(word, "=");
    const char *ending = *value == '=' ? "=..." : "";
    const char *slashes = strstr(word, "://"), *at = strrchr(word, '@');
    const char *login = slashes != NULL && at != NULL && slashes < at ? slashes + 3 : word;

    // In "KEY=a@b" the '@' belongs to the value, but in "USER:a=b@HOST" the '=' belongs to the
    // login.
    bool is_assignment = *value == '=' && strcspn(word, ":@") > (size_t)(value - word);
    if (at == NULL || is_assignment) {
        snprintf(to, size, "%.*s%s", (int)(value - word), word, ending);
    } else if (at < value) {
        snprintf(to, size, "%.*s...%.*s%s", (int)(login - word), word, (int)(value - at), at,
                 ending);
    } else {
        // The last '@' may end a login or be part of a value, so only the scheme is safe.
        snprintf(to, size, "%.*s...", login < value ? (int)(login - word) : 0, word);
    }
}
