// SPDX-License-Identifier: MIT
#include "redis_place.h"

#include <stdbool.h>
#include <stdlib.h>
#include <string.h>

#define ALLOWED "redis://[[USER]:PASSWORD@]HOST[:6379][/DB] or unix:///PATH"

enum { PORT = 6379, DB_MAX = 65535, UNIX_PATH_MAX = 107 };

// Parses all of `text` as a number from 0 to `most`.
static bool read_number(const char *text, int maximum, int *number)
{
    size_t len = strlen(text);
    *number = (int)strtol(text, NULL, 10);
    return len > 0 && len <= 5 && strspn(text, "0123456789") == len && *number <= maximum;
}

// Copies a URL component and decodes %XX. Returns false if the component is too long or has an
// invalid escape.
static bool copy_part(char *to, const char *from, size_t len)
{
    size_t used = 0;
    for (size_t i = 0; i < len; i++) {
        char c = from[i];
        if (c == '%') {
            char digits[3] = {0}, *end;
            memcpy(digits, from + i + 1, len - i - 1 < 2 ? len - i - 1 : 2);
            c = (char)strtol(digits, &end, 16);
            i += 2;
            if (end != digits + 2 || c == '\0') {
                return false;
            }
        }
        if (used == REDIS_PART_MAX) {
            return false;
        }
        to[used++] = c;
    }
    to[used] = '\0';
    return true;
}

static const char *read_login(const char *text, size_t len, struct redis_place *place)
{
    const char *colon = memchr(text, ':', len);
    size_t user = colon != NULL ? (size_t)(colon - text) : len;
    if (colon == NULL) {
        return "a user needs a password, USER:PASSWORD@";
    }
    return copy_part(place->user, text, user) &&
                   copy_part(place->password, colon + 1, len - user - 1)
               ? NULL
               : "user and password may have 255 bytes each, and %XX for special ones";
}

// Parses "HOST[:PORT]". HOST may be an IPv6 address in brackets.
static const char *read_host(const char *text, size_t len, struct redis_place *place)
{
    char port[8] = "";
    const char *end = text + len, *host = text;
    const char *host_end = *text == '[' ? memchr(text, ']', len) : memchr(text, ':', len);
    const char *rest = host_end == NULL ? end : *text == '[' ? host_end + 1 : host_end;
    host += *text == '[';
    host_end = *text == '[' && host_end == NULL ? text : host_end; // unclosed bracket
    host_end = host_end != NULL ? host_end : end;
    if (host_end <= host || !copy_part(place->host, host, (size_t)(host_end - host))) {
        return "the host is missing or badly written; allowed: " ALLOWED;
    }
    if (rest == end) {
        return NULL;
    }
    strncpy(port, rest + 1, (size_t)(end - rest - 1) < 7 ? (size_t)(end - rest - 1) : 7);
    return *rest == ':' && read_number(port, 65535, &place->port) && place->port > 0
               ? NULL
               : "the port must be 1 to 65535";
}

static const char *read_rest(const char *text, struct redis_place *place)
{
    size_t len = strcspn(text, "/");
    const char *at = memrchr(text, '@', len);
    const char *error = at != NULL ? read_login(text, (size_t)(at - text), place) : NULL;
    const char *host = at != NULL ? at + 1 : text;
    if (error != NULL) {
        return error;
    }
    if (text[len] == '/' && text[len + 1] != '\0' &&
        !read_number(text + len + 1, DB_MAX, &place->db)) {
        return "the database must be a number, 0 to 65535";
    }
    return read_host(host, len - (size_t)(host - text), place);
}

const char *redis_place_read(const char *url, struct redis_place *place)
{
    *place = (struct redis_place){.port = PORT};
    if (strncmp(url, "rediss:", 7) == 0) {
        return "there is no TLS to a Redis (a stunnel beside it can do that); allowed: " ALLOWED;
    }
    if (strncmp(url, "unix:///", 8) == 0) {
        size_t len = strlen(url + 7);
        memcpy(place->path, url + 7, len <= UNIX_PATH_MAX ? len + 1 : 0);
        return len > 1 && len <= UNIX_PATH_MAX ? NULL
                                               : "the path of a socket must have 2 to 107 bytes";
    }
    return strncmp(url, "redis://", 8) == 0 ? read_rest(url + 8, place) : "must be " ALLOWED;
}
