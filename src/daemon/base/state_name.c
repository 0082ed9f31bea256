// SPDX-License-Identifier: MIT
#include "state_name.h"

#include "base/format/url.h"
#include "base/util/hash.h"

#include <ctype.h>
#include <inttypes.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>

// The parts of a URL that its folder's name depends on.
struct spelling {
    struct url_span scheme, host, port, path; // the port includes its colon
    bool has_final_slash;                     // which is no part of the path
};

// A scheme, its form with TLS, and their usual ports.
static const struct family {
    const char *scheme, *port, *tls_scheme, *tls_port;
} families[] = {
    {"mqtt", ":1883", "mqtts", ":8883"}, {"ws", ":80", "wss", ":443"},
    {"serf", ":7373", "serf", ":7373"},  {"udp", ":7777", "udp", ":7777"},
    {"local", "", "local", ""},
};

static struct url_span span_of(const char *text)
{
    return (struct url_span){text, strlen(text)};
}

static bool is_text(struct url_span span, const char *text)
{
    return span.len == strlen(text) && memcmp(span.at, text, span.len) == 0;
}

static struct spelling split(const char *url)
{
    struct spelling parts = {.scheme = {url, strcspn(url, ":")}};
    const char *host = url + parts.scheme.len + strspn(url + parts.scheme.len, ":/");
    const char *at = memrchr(host, '@', strcspn(host, "/?"));
    if (at != NULL) {
        host = at + 1;
    }

    // A local bus has only a path, in which the letter case counts.
    const char *path = host;
    if (!is_text(parts.scheme, "local")) {
        path += strcspn(host, "/?");
    }
    const char *port = memrchr(host, ':', (size_t)(path - host));
    if (port == NULL || path[-1] == ']') {
        port = path;
    }
    parts.host = (struct url_span){host, (size_t)(port - host)};
    parts.port = (struct url_span){port, (size_t)(path - port)};
    parts.path = (struct url_span){path, strcspn(path, "?")};

    if (parts.path.len > 0 && path[parts.path.len - 1] == '/') {
        parts.path.len--;
        parts.has_final_slash = true;
    }
    return parts;
}

// Returns NULL for an unknown scheme.
static const struct family *find_family(struct url_span scheme)
{
    for (size_t i = 0; i < sizeof families / sizeof *families; i++) {
        if (is_text(scheme, families[i].scheme) || is_text(scheme, families[i].tls_scheme)) {
            return &families[i];
        }
    }
    return NULL;
}

// A plain URL with the port of TLS keeps it, since it may lead through a tunnel to another broker.
static bool has_usual_port(const struct spelling *parts, const struct family *family)
{
    if (parts->port.len == 0 || is_text(parts->port, family->port)) {
        return true;
    }
    return is_text(parts->scheme, family->tls_scheme) && is_text(parts->port, family->tls_port);
}

// Gives the host's letters the case that they have in the name `model`. Those that the model lacks
// get lower case.
static void copy_case(char *link, const struct spelling *parts, const char *model)
{
    const size_t first = parts->scheme.len + strlen("-"), model_len = strlen(model);
    for (size_t i = first; i < first + parts->host.len && link[i] != '\0'; i++) {
        const bool is_upper = i < model_len && isupper((unsigned char)model[i]);
        const int letter = (unsigned char)link[i];
        link[i] = (char)(is_upper ? toupper(letter) : tolower(letter));
    }
}

// `model` is for copy_case(). With NULL, the host keeps its case.
static void make_name(char name[STATE_NAME_BYTES], const struct spelling *parts, const char *prefix,
                      const char *model)
{
    char link[PATH_MAX];
    snprintf(link, sizeof link, "%.*s-%.*s%.*s%.*s%s-%s", (int)parts->scheme.len, parts->scheme.at,
             (int)parts->host.len, parts->host.at, (int)parts->port.len, parts->port.at,
             (int)parts->path.len, parts->path.at, parts->has_final_slash ? "/" : "", prefix);
    if (model != NULL) {
        copy_case(link, parts, model);
    }

    snprintf(name, STATE_NAME_BYTES, "%.48s-%08" PRIx32, link, fnv1a32_text(link));
    for (char *c = name; *c != '\0'; c++) {
        if (!isalnum((unsigned char)*c) && *c != '.') {
            *c = '-';
        }
    }
}

void state_name_literal(char name[STATE_NAME_BYTES], const char *url, const char *prefix)
{
    const struct spelling parts = split(url);
    make_name(name, &parts, prefix, NULL);
}

void state_name_canonical(char name[STATE_NAME_BYTES], const char *url, const char *prefix)
{
    struct spelling parts = split(url);
    const struct family *family = find_family(parts.scheme);
    if (family != NULL) {
        if (has_usual_port(&parts, family)) {
            parts.port = span_of("");
        }
        parts.scheme = span_of(family->scheme);
    }
    parts.has_final_slash = false;
    make_name(name, &parts, prefix, "");
}

// Whether the name belongs to this scheme and port, with or without a final slash.
static bool matches_with(const char *name, struct spelling parts, const char *scheme,
                         struct url_span port, const char *prefix)
{
    char plain[STATE_NAME_BYTES], with_slash[STATE_NAME_BYTES];
    parts.scheme = span_of(scheme);
    parts.port = port;
    parts.has_final_slash = false;
    make_name(plain, &parts, prefix, name);
    parts.has_final_slash = true;
    make_name(with_slash, &parts, prefix, name);
    return strcmp(name, plain) == 0 || strcmp(name, with_slash) == 0;
}

// A name ends with a hash, so the only way to recognize it is to try each spelling.
bool state_name_matches(const char *name, const char *url, const char *prefix)
{
    const struct spelling parts = split(url);
    const struct family *family = find_family(parts.scheme);
    if (family == NULL) {
        return false;
    }

    if (!has_usual_port(&parts, family)) {
        if (matches_with(name, parts, family->scheme, parts.port, prefix)) {
            return true;
        }
        return !is_text(parts.port, family->tls_port) &&
               matches_with(name, parts, family->tls_scheme, parts.port, prefix);
    }

    const char *const usual[][2] = {{family->scheme, ""},
                                    {family->scheme, family->port},
                                    {family->tls_scheme, ""},
                                    {family->tls_scheme, family->port},
                                    {family->tls_scheme, family->tls_port}};
    for (size_t i = 0; i < sizeof usual / sizeof *usual; i++) {
        if (matches_with(name, parts, usual[i][0], span_of(usual[i][1]), prefix)) {
            return true;
        }
    }
    return false;
}
