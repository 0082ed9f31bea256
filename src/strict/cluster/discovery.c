// SPDX-License-Identifier: MIT
// The text format of hellos (the announcements by which nodes discover each other), and the table
// of discovered nodes.
#include "discovery.h"
#include "base/util/hex.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

// The prefix of a hello (a node's discovery announcement). The whole format is "strict 1 ID CLUSTER
// EXPECT VERSION FLAGS ENDPOINT...", with hexadecimal ids. The flag n is part of the format, and
// is always written. It is not required, because stored records may lack it.
static const char begin[] = "strict 1 ";

size_t discovery_write_hello(const struct hello *hello, char *text, size_t size)
{
    int len = snprintf(
        text, size, "%s%016" PRIx64 " %016" PRIx64 " %" PRIu32 " %" PRIu32 " %s%s%sn-", begin,
        hello->id, hello->cluster, hello->expect, hello->version, hello->may_vote ? "v" : "",
        hello->wants_to_join ? "w" : "", hello->wants_reply ? "a" : "");
    size_t used = (size_t)len;
    for (int i = 0; i < HELLO_ENDPOINTS_MAX && hello->endpoints[i][0] != '\0'; i++) {
        if (used + strlen(hello->endpoints[i]) + 2 > size) {
            break; // omit the endpoints that do not fit into the buffer
        }
        used += (size_t)snprintf(text + used, size - used, " %s", hello->endpoints[i]);
    }
    return used;
}

static bool parse_number(char **rest, int base, uint64_t max, uint64_t *number)
{
    const char *word = strsep(rest, " ");
    char *end;
    if (word == NULL || strspn(word, HEX_DIGITS) != strlen(word) || word[0] == '\0') {
        return false;
    }
    *number = strtoull(word, &end, base);
    return *end == '\0' && *number <= max;
}

bool discovery_parse_hello(struct hello *hello, const char *bytes, size_t len)
{
    char text[HELLO_MAX + 1], *rest = text + sizeof begin - 1;
    uint64_t expect, version;
    if (len < sizeof begin - 1 || len > HELLO_MAX || memcmp(bytes, begin, sizeof begin - 1) != 0) {
        return false;
    }
    memcpy(text, bytes, len);
    text[len] = '\0';
    *hello = (struct hello){0};
    if (!parse_number(&rest, 16, UINT64_MAX, &hello->id) || hello->id == 0 ||
        !parse_number(&rest, 16, UINT64_MAX, &hello->cluster) ||
        !parse_number(&rest, 10, RAFT_VOTERS_MAX, &expect) ||
        !parse_number(&rest, 10, UINT32_MAX, &version) || rest == NULL) {
        return false;
    }
    const char *flags = strsep(&rest, " ");
    hello->expect = (uint32_t)expect;
    hello->version = (uint32_t)version;
    hello->may_vote = strchr(flags, 'v') != NULL;
    hello->wants_to_join = strchr(flags, 'w') != NULL;
    hello->wants_reply = strchr(flags, 'a') != NULL;
    for (int i = 0; i < HELLO_ENDPOINTS_MAX && rest != NULL; i++) {
        snprintf(hello->endpoints[i], HELLO_ENDPOINT_TEXT_MAX, "%s", strsep(&rest, " "));
    }
    return true;
}

// --- The table of discovered nodes ---------------------------------------------------------------

struct neighbour *discovery_find(const struct neighbours *all, uint64_t id)
{
    for (uint32_t i = 0; i < all->count; i++) {
        if (all->list[i]->hello.id == id) {
            return all->list[i];
        }
    }
    return NULL;
}

struct neighbour *discovery_find_by_name(const struct neighbours *all, const char *name)
{
    struct neighbour *found = NULL;
    for (uint32_t i = 0; i < all->count; i++) {
        struct neighbour *peer = all->list[i];
        if (strcmp(peer->name, name) == 0 &&
            (found == NULL || peer->last_hello_ns > found->last_hello_ns)) {
            found = peer;
        }
    }
    return found;
}

bool discovery_is_replaced(const struct neighbours *all, const struct neighbour *peer)
{
    return !peer->is_up &&
           discovery_find_by_name(all, peer->name)->last_hello_ns > peer->last_hello_ns;
}

static struct neighbour *oldest(const struct neighbours *all)
{
    struct neighbour *found = all->list[0];
    for (uint32_t i = 1; i < all->count; i++) {
        bool is_older = all->list[i]->last_hello_ns < found->last_hello_ns;
        if ((found->is_up && !all->list[i]->is_up) || (is_older && !all->list[i]->is_up)) {
            found = all->list[i];
        }
    }
    return found;
}

struct neighbour *discovery_record_hello(struct neighbours *all, const char *name,
                                         const struct hello *hello, int64_t now_ns)
{
    struct neighbour *peer = discovery_find(all, hello->id);
    if (peer == NULL && all->count == NEIGHBOURS_MAX) {
        peer = oldest(all);
        *peer = (struct neighbour){0};
    } else if (peer == NULL) {
        peer = calloc(1, sizeof *peer);
        if (peer == NULL) {
            return NULL;
        }
        all->list[all->count++] = peer;
    }
    snprintf(peer->name, sizeof peer->name, "%s", name);
    peer->hello = *hello;
    peer->last_hello_ns = now_ns;
    return peer;
}

void discovery_free(struct neighbours *all)
{
    while (all->count > 0) {
        free(all->list[--all->count]);
    }
}
