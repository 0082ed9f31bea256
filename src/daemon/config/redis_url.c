// SPDX-License-Identifier: MIT
#include "redis_url.h"

#include "base/format/url.h"

#include <stdbool.h>
#include <string.h>

#define URL_FORMS "redis://[[USER]:PASSWORD@]HOST[:6379][/DB] or unix:///PATH"

enum { PORT = 6379, UNIX_PATH_MAX = 107 };

static bool decode(char *to, struct url_span part)
{
    return url_decode(to, REDIS_PART_MAX + 1, part);
}

static const char *parse_tcp_url(const char *text, struct redis_url *endpoint)
{
    size_t len = strcspn(text, "/");
    const char *db = text + len + (text[len] == '/');
    struct url_authority parts = url_split_authority(text, len);
    if (parts.user.at != NULL && parts.password.at == NULL) {
        return "a user needs a password: write USER:PASSWORD@";
    }
    if (!decode(endpoint->user, parts.user) ||
        !url_decode(endpoint->password, sizeof endpoint->password, parts.password)) {
        return "the user is limited to 255 bytes and the password to 8191; write special "
               "characters as %XX";
    }
    endpoint->db = *db != '\0' ? url_parse_u16(db, strlen(db)) : 0;
    if (endpoint->db < 0) {
        return "the database must be a number, 0 to 65535";
    }
    if (parts.host.len == 0 || !decode(endpoint->host, parts.host)) {
        return "the host is missing or malformed; use " URL_FORMS;
    }
    endpoint->port = parts.port != 0 ? parts.port : PORT;
    return parts.port < 0 ? "the port must be 1 to 65535" : NULL;
}

const char *redis_url_parse(const char *url, struct redis_url *endpoint)
{
    *endpoint = (struct redis_url){.port = PORT};
    if (strncmp(url, "rediss:", 7) == 0) {
        return "TLS to Redis is not supported; use a proxy such as stunnel, and " URL_FORMS;
    }
    if (strncmp(url, "unix:///", 8) == 0) {
        size_t len = strlen(url + 7);
        memcpy(endpoint->path, url + 7, len <= UNIX_PATH_MAX ? len + 1 : 0);
        return len > 1 && len <= UNIX_PATH_MAX ? NULL
                                               : "the socket path must be 2 to 107 bytes long";
    }
    return strncmp(url, "redis://", 8) == 0 ? parse_tcp_url(url + 8, endpoint)
                                            : "must be " URL_FORMS;
}
