// SPDX-License-Identifier: MIT
// Splits a link's URL into scheme, login, host, port and options.
#include "link_url.h"
#include "base/format/url.h"
#include "core/base/name.h"

#include <stdbool.h>
#include <stdio.h>
#include <string.h>

// Formats an error message and returns -1. The message quotes only the URL's scheme, so that a
// password cannot reach a log.
static int fail(char *error_text, size_t error_size, const char *text, const char *problem)
{
    snprintf(
        error_text, error_size,
        "URL %.*s: %s; allowed: local:[DIR], mqtt://[USER[:PASSWORD]@]HOST[:PORT], mqtts://..., "
        "ws://HOST[:PORT][/PATH], wss://..., serf://[:KEY@]HOST[:PORT], "
        "udp://ADDRESS[:PORT][?iface=NAME&ttl=N], udp://0.0.0.0[:PORT]?peer=HOST&peer=...",
        (int)strcspn(text, ":"), text, problem);
    return -1;
}

static bool decode(char *to, size_t size, const char *from, size_t len)
{
    return url_decode(to, size, (struct url_span){from, len});
}

// Stores the login, host and port. Returns NULL or an error message.
static const char *store_authority(struct url *url, const struct url_authority *parts)
{
    if (!url_decode(url->user, sizeof url->user, parts->user) ||
        !url_decode(url->password, sizeof url->password, parts->password)) {
        return "the user or password is too long or malformed";
    }
    if (parts->host.len == 0) {
        return parts->host.at == NULL ? "']' is missing" : "the host is missing";
    }
    if (!url_decode(url->address, sizeof url->address, parts->host)) {
        return "the host is too long or malformed";
    }
    url->port = parts->port;
    return parts->port < 0 ? "the port must be 1 to 65535" : NULL;
}

const char *url_option(const struct url *url, const char *key)
{
    for (size_t i = 0; i < url->option_count; i++) {
        if (strcmp(url->options[i].key, key) == 0) {
            return url->options[i].value;
        }
    }
    return NULL;
}

size_t url_peer_count(const struct url *url)
{
    size_t count = 0;
    for (size_t i = 0; i < url->option_count; i++) {
        count += strcmp(url->options[i].key, URL_PEER) == 0;
    }
    return count;
}

static const char *parse_option(struct url *url, const char *text, size_t len)
{
    struct url_option *option = &url->options[url->option_count];
    const char *equals = memchr(text, '=', len);
    if (equals == NULL || equals == text) {
        return "an option must be KEY=VALUE";
    }
    if (url->option_count == URL_OPTIONS_MAX) {
        return "too many options";
    }
    size_t key = (size_t)(equals - text), peers = url_peer_count(url);
    if (!decode(option->key, sizeof option->key, text, key) ||
        !decode(option->value, sizeof option->value, equals + 1, len - key - 1)) {
        return "an option is too long or malformed";
    }
    bool is_peer = strcmp(option->key, URL_PEER) == 0;
    if (is_peer && peers == URL_PEERS_MAX) {
        return "more than 32 peers";
    }
    if (!is_peer && url->option_count - peers == URL_OPTIONS_MAX - URL_PEERS_MAX) {
        return "too many options";
    }
    for (size_t i = 0; i < url->option_count && !is_peer; i++) {
        if (strcmp(url->options[i].key, option->key) == 0) {
            return "an option is repeated";
        }
    }
    url->option_count++;
    return NULL;
}

static const char *parse_options(struct url *url, const char *text)
{
    const char *problem = NULL;
    while (problem == NULL) {
        size_t len = strcspn(text, "&");
        problem = parse_option(url, text, len);
        if (text[len] == '\0') {
            break;
        }
        text += len + 1;
    }
    return problem;
}

static bool has_path(const struct url *url)
{
    return strcmp(url->scheme, "ws") == 0 || strcmp(url->scheme, "wss") == 0;
}

// Stores a WebSocket path as the first option, undecoded because the server expects that form.
// Returns the rest of the text.
static const char *parse_path(struct url *url, const char *text, const char **problem)
{
    size_t len = strcspn(text, "?#");
    if (len > 1 && has_path(url)) {
        struct url_option *option = &url->options[url->option_count++];
        strcpy(option->key, URL_PATH);
        if (len >= sizeof option->value) {
            *problem = "the path is too long";
            return text;
        }
        memcpy(option->value, text, len);
        return text + len;
    }
    return text + (*text == '/');
}

// Stores the URL without its password, for logs and events. `at` is the login's '@', or NULL.
static void store_text(struct url *url, const char *authority, const char *at)
{
    const char *colon = at != NULL ? memchr(authority, ':', (size_t)(at - authority)) : NULL;
    const char *rest = colon == NULL ? authority : colon == authority ? at + 1 : at;
    snprintf(url->text, sizeof url->text, "%s://%.*s%s", url->scheme,
             colon != NULL ? (int)(colon - authority) : 0, authority, rest);
}

static const char *parse_authority(struct url *url, const char *text)
{
    const char *path_problem = NULL;
    size_t len = strcspn(text, "/?#");
    const char *rest = parse_path(url, text + len, &path_problem);
    if (path_problem != NULL) {
        return path_problem;
    }
    if (*rest == '?') {
        const char *problem = parse_options(url, rest + 1);
        if (problem != NULL) {
            return problem;
        }
    } else if (*rest != '\0') {
        return "only ?OPTIONS may follow the host and port (in a password, write # as %23 and / as "
               "%2F)";
    }
    struct url_authority parts = url_split_authority(text, len);
    store_text(url, text, memrchr(text, '@', len));
    return store_authority(url, &parts);
}

// Any other '?' belongs to the path.
static const char *parse_local(struct url *url, const char *text)
{
    const char *query = strstr(text, "?" URL_HOLD "=");
    size_t len = query != NULL ? (size_t)(query - text) : strlen(text);
    if (len >= sizeof url->address) {
        return "the path is too long";
    }
    memcpy(url->address, text, len);
    snprintf(url->text, sizeof url->text, "local:%s", text);
    return query != NULL ? parse_options(url, query + 1) : NULL;
}

int url_parse(const char *text, struct url *url, char *error_text, size_t error_size)
{
    size_t scheme = strcspn(text, ":");
    memset(url, 0, sizeof *url);
    if (!text_is_plain(text, strlen(text))) {
        return fail(error_text, error_size, "", "the URL has control characters or is not UTF-8");
    }
    if (text[scheme] == '\0' || scheme == 0 || scheme >= sizeof url->scheme) {
        return fail(error_text, error_size, text, "the URL must begin with a scheme and a colon");
    }
    memcpy(url->scheme, text, scheme);
    const char *rest = text + scheme + 1;
    const char *problem = NULL;
    if (strncmp(rest, "//", 2) == 0 && strcmp(url->scheme, "local") != 0) {
        problem = parse_authority(url, rest + 2);
    } else if (strcmp(url->scheme, "local") != 0) {
        problem = "'//' must follow the scheme";
    } else {
        problem = parse_local(url, rest);
    }
    return problem == NULL ? 0 : fail(error_text, error_size, text, problem);
}
