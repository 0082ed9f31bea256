// SPDX-License-Identifier: MIT
// Formats a group's nodes and their addresses as JSON and as lines of a hosts file.
#include "render.h"

#include "base/os/clock.h"

#include <arpa/inet.h>
#include <ctype.h>
#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

char *render_finish(FILE *out, char **text)
{
    if (out == NULL || fclose(out) != 0) {
        free(*text);
        return NULL;
    }
    return *text;
}

// --- For programs --------------------------------------------------------------------------------

#define WRITTEN "\"written\": \""

static void put_text(FILE *out, const char *key, const char *text)
{
    json_t *string = json_string(text);
    char *quoted = json_dumps(string, JSON_ENCODE_ANY);
    fprintf(out, "\"%s\": %s, ", key, quoted != NULL ? quoted : "null");
    free(quoted);
    json_decref(string);
}

static void put_node(FILE *out, const struct directory_node *node, int *count)
{
    if (node->json != NULL) {
        fprintf(out, "%s%s", (*count)++ > 0 ? ",\n" : "\n", node->json);
    }
}

char *render_peers(const struct directory *directory, const char *group, int64_t now_ms)
{
    char *text = NULL;
    size_t len = 0;
    int count = 0;
    FILE *out = open_memstream(&text, &len);
    if (out == NULL) {
        return NULL;
    }
    fputc('{', out);
    put_text(out, "group", group);
    put_text(out, "self", directory->self.uuid);
    put_text(out, "link", directory->link_is_up ? "up" : "down");
    fprintf(out, WRITTEN "%s\", \"peers\": [", utc_text(now_ms).text);
    put_node(out, &directory->self, &count);
    for (size_t i = 0; i < directory->count; i++) {
        put_node(out, directory->nodes[i], &count);
    }
    fprintf(out, "\n]}\n");
    return render_finish(out, &text);
}

// Compares two JSON texts, skipping the timestamp under the key "written". A plain text search
// finds the key: a string value cannot match, because its quotes are escaped.
bool render_is_equal(const char *a, const char *b)
{
    const char *written_a = strstr(a, WRITTEN), *written_b = strstr(b, WRITTEN);
    if (written_a == NULL || written_b == NULL) {
        return strcmp(a, b) == 0;
    }
    const char *rest_a = strchr(written_a + strlen(WRITTEN), '"');
    const char *rest_b = strchr(written_b + strlen(WRITTEN), '"');
    return written_a - a == written_b - b && memcmp(a, b, (size_t)(written_a - a)) == 0 &&
           strcmp(rest_a, rest_b) == 0;
}

// --- For name servers ----------------------------------------------------------------------------

// Accepts host names as in RFC 1123, except "localhost" and names without a letter, which a name
// server could mistake for an address.
bool render_is_host_name(const char *name)
{
    size_t label = 0;
    bool has_letter = false;
    for (const char *c = name; *c != '\0'; c++) {
        bool is_end = c[1] == '.' || c[1] == '\0';
        if (*c == '.' ? label == 0 : !isalnum((unsigned char)*c) && *c != '-') {
            return false;
        }
        if ((*c == '-' && (label == 0 || is_end)) || label == 63) {
            return false;
        }
        label = *c == '.' ? 0 : label + 1;
        has_letter |= isalpha((unsigned char)*c) != 0;
    }
    return label > 0 && has_letter && strcasecmp(name, "localhost") != 0;
}

// Rejects unspecified, loopback, multicast, link-local and IPv4-mapped addresses.
bool render_is_host_address(const char *ip)
{
    struct in_addr v4;
    struct in6_addr v6;
    if (inet_pton(AF_INET, ip, &v4) == 1) {
        uint32_t bits = ntohl(v4.s_addr);
        return bits >> 24 != 0 && bits >> 24 != 127 && bits >> 16 != 0xa9fe && bits >> 28 < 0xe;
    }
    return inet_pton(AF_INET6, ip, &v6) == 1 && !IN6_IS_ADDR_UNSPECIFIED(&v6) &&
           !IN6_IS_ADDR_LOOPBACK(&v6) && !IN6_IS_ADDR_MULTICAST(&v6) &&
           !IN6_IS_ADDR_LINKLOCAL(&v6) && !IN6_IS_ADDR_V4MAPPED(&v6);
}

static void put_host(FILE *out, const struct directory_node *node)
{
    if (node->available && render_is_host_name(node->name) && render_is_host_address(node->ip)) {
        fprintf(out, "%s %s\n", node->ip, node->name);
    }
}

char *render_hosts(const struct directory *directory)
{
    char *text = NULL;
    size_t len = 0;
    FILE *out = open_memstream(&text, &len);
    if (out == NULL) {
        return NULL;
    }
    put_host(out, &directory->self);
    for (size_t i = 0; i < directory->count; i++) {
        if (directory_is_vouched(directory, directory->nodes[i])) {
            put_host(out, directory->nodes[i]);
        }
    }
    return render_finish(out, &text);
}
