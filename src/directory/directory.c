// SPDX-License-Identifier: MIT
// The sorted list of a group's known nodes and their addresses: updates, entries restored from a
// previous run, and expiry.
#include "directory.h"

#include "base/format/url.h"
#include "base/os/clock.h"
#include "base/os/endpoint.h"

#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

struct directory *directory_new(void)
{
    return calloc(1, sizeof(struct directory));
}

static void free_node(struct directory_node *node)
{
    free(node->json);
    free(node);
}

void directory_free(struct directory *directory)
{
    if (directory != NULL) {
        for (size_t i = 0; i < directory->count; i++) {
            free_node(directory->nodes[i]);
        }
        free(directory->nodes);
        free(directory->self.json);
        json_decref(directory->receivers);
        json_decref(directory->legacy_nodes);
    }
    free(directory);
}

// --- The list ------------------------------------------------------------------------------------

// Returns the position of a name, or the position at which to insert the name.
static size_t find_position(const struct directory *directory, const char *name)
{
    size_t from = 0, to = directory->count;
    while (from < to) {
        size_t middle = (from + to) / 2;
        if (strcmp(directory->nodes[middle]->name, name) < 0) {
            from = middle + 1;
        } else {
            to = middle;
        }
    }
    return from;
}

static struct directory_node *find(const struct directory *directory, const char *name)
{
    size_t position = find_position(directory, name);
    bool is_present =
        position < directory->count && strcmp(directory->nodes[position]->name, name) == 0;
    return is_present ? directory->nodes[position] : NULL;
}

static void drop(struct directory *directory, size_t position)
{
    struct directory_node **at = &directory->nodes[position];
    free_node(*at);
    directory->count--;
    memmove(at, at + 1, (directory->count - position) * sizeof *at);
}

// If the list is full, removes the node that has been absent longest. Returns false if the list is
// full and no node is absent.
static bool evict_one(struct directory *directory)
{
    size_t oldest = DIRECTORY_MAX;
    if (directory->count < DIRECTORY_MAX) {
        return true;
    }
    for (size_t i = 0; i < directory->count; i++) {
        const struct directory_node *node = directory->nodes[i];
        bool is_older =
            oldest == DIRECTORY_MAX || node->since_ms < directory->nodes[oldest]->since_ms;
        oldest = !node->available && is_older ? i : oldest;
    }
    if (oldest == DIRECTORY_MAX) {
        return false;
    }
    drop(directory, oldest);
    return true;
}

static bool grow(struct directory *directory)
{
    size_t capacity = directory->capacity > 0 ? 2 * directory->capacity : 16;
    if (directory->count < directory->capacity) {
        return true;
    }
    struct directory_node **nodes =
        realloc(directory->nodes, capacity * sizeof(struct directory_node *));
    if (nodes != NULL) {
        directory->nodes = nodes;
        directory->capacity = capacity;
    }
    return nodes != NULL;
}

// NULL: the list is full, or out of memory.
static struct directory_node *add(struct directory *directory, const char *name)
{
    struct directory_node *node =
        evict_one(directory) && grow(directory) ? calloc(1, sizeof *node) : NULL;
    if (node != NULL) {
        size_t position = find_position(directory, name);
        struct directory_node **at = &directory->nodes[position];
        memmove(at + 1, at, (directory->count - position) * sizeof *at);
        *at = node;
        directory->count++;
        snprintf(node->name, sizeof node->name, "%s", name);
    }
    return node;
}

const struct directory_node *directory_find(const struct directory *directory, const char *uuid)
{
    for (size_t i = 0; i < directory->count; i++) {
        if (strcmp(directory->nodes[i]->uuid, uuid) == 0) {
            return directory->nodes[i];
        }
    }
    return find(directory, uuid);
}

// --- One node ------------------------------------------------------------------------------------

// Rebuilds the node's JSON, and takes ownership of `addresses` and `tags`. Returns whether the JSON
// has changed.
static bool write_node(struct directory_node *node, json_t *addresses, json_t *tags)
{
    json_t *object = json_pack("{s:s, s:s, s:s?, s:o, s:o, s:b, s:s}", "name", node->name, "uuid",
                               node->uuid, "ip", node->ip[0] != '\0' ? node->ip : NULL, "addresses",
                               addresses != NULL ? addresses : json_array(), "tags",
                               tags != NULL ? tags : json_object(), "available", node->available,
                               "since", utc_text(node->since_ms).text);
    if (!node->is_member) {
        json_object_set_new(object, "legacy", json_true());
    }
    char *json = json_dumps(object, 0);
    json_decref(object);
    if (json == NULL || (node->json != NULL && strcmp(json, node->json) == 0)) {
        free(json);
        return false;
    }
    free(node->json);
    node->json = json;
    return true;
}

// Rebuilds the node's JSON with its previous addresses and tags.
static bool rewrite_node(struct directory_node *node)
{
    json_t *old = node->json != NULL ? json_loads(node->json, 0, NULL) : NULL;
    json_t *addresses = json_incref(json_object_get(old, "addresses"));
    json_t *tags = json_incref(json_object_get(old, "tags"));
    json_decref(old);
    return write_node(node, addresses, tags);
}

static void set_available(struct directory_node *node, bool available, int64_t now_ms)
{
    if (node->available != available || node->since_ms == 0) {
        node->available = available;
        node->since_ms = now_ms;
    }
    node->is_unconfirmed = false;
}

static json_t *parse_json(const char *text)
{
    return text != NULL ? json_loads(text, 0, NULL) : NULL;
}

// Removes other entries with the same UUID as `node`, which remain after a node is renamed. Entries
// of present members are kept. Returns whether any entry was removed.
static bool drop_renamed(struct directory *directory, const struct directory_node *node)
{
    bool has_dropped = false;
    for (size_t i = directory->count; i-- > 0;) {
        const struct directory_node *other = directory->nodes[i];
        bool is_present = other->available && other->is_member && !other->is_unconfirmed;
        if (!is_present && other != node && strcmp(other->uuid, node->uuid) == 0) {
            drop(directory, i);
            has_dropped = true;
        }
    }
    return has_dropped;
}

// --- Updates -------------------------------------------------------------------------------------

// Removes this node from the list of other nodes, where a previous run may have stored it under
// another name or UUID. Returns whether any entry was removed.
static bool drop_self(struct directory *directory)
{
    size_t before = directory->count;
    for (size_t i = directory->count; i-- > 0;) {
        const struct directory_node *node = directory->nodes[i];
        bool is_present = node->available && node->is_member && !node->is_unconfirmed;
        if (strcmp(node->name, directory->self.name) == 0 ||
            (strcmp(node->uuid, directory->self.uuid) == 0 && !is_present)) {
            drop(directory, i);
        }
    }
    return directory->count != before;
}

bool directory_set_self(struct directory *directory, const char *name, const char *about,
                        int64_t now_ms)
{
    struct directory_node *self = &directory->self;
    json_t *object = parse_json(about);
    const char *ip = json_string_value(json_object_get(object, "ip"));
    const char *uuid = json_string_value(json_object_get(object, "uuid"));
    snprintf(self->name, sizeof self->name, "%s", name);
    snprintf(self->uuid, sizeof self->uuid, "%s", uuid != NULL ? uuid : name);
    snprintf(self->ip, sizeof self->ip, "%s", ip != NULL ? ip : "");
    self->is_member = true;
    set_available(self, true, now_ms);
    bool has_changed = write_node(self, json_incref(json_object_get(object, "addresses")),
                                  json_incref(json_object_get(object, "tags")));
    json_decref(object);
    return drop_self(directory) || has_changed;
}

bool directory_set_link(struct directory *directory, bool is_up)
{
    bool has_changed = directory->link_is_up != is_up;
    directory->link_is_up = is_up;
    return has_changed;
}

// Discards the address and JSON of an entry for a node without actord, which are unauthenticated.
// Called when a group member with the same name appears.
static void clear_legacy_data(struct directory_node *node)
{
    free(node->json);
    node->json = NULL;
    node->ip[0] = '\0';
}

bool directory_update_peer(struct directory *directory, const struct actor_event *peer)
{
    struct directory_node *node = find(directory, peer->member);
    json_t *addresses = parse_json(peer->addresses), *tags = parse_json(peer->tags);
    bool is_known =
        peer->ip != NULL || json_array_size(addresses) > 0 || json_object_size(tags) > 0;
    node = node != NULL ? node : add(directory, peer->member);
    if (node == NULL) {
        json_decref(addresses);
        json_decref(tags);
        return false;
    }
    if (!node->is_member) {
        clear_legacy_data(node);
    }
    node->is_member = true;
    set_available(node, peer->here, peer->since_ms);
    if (peer->here) {
        node->lost_ms = 0;
    }
    if (is_known || node->json == NULL) {
        snprintf(node->uuid, sizeof node->uuid, "%s", peer->uuid);
        snprintf(node->ip, sizeof node->ip, "%s", peer->ip != NULL ? peer->ip : "");
        bool has_dropped = drop_renamed(directory, node);
        return write_node(node, addresses, tags) || has_dropped;
    }
    json_decref(addresses);
    json_decref(tags);
    return rewrite_node(node);
}

void directory_note_lost(struct directory *directory, const char *name, int64_t clock_ms)
{
    struct directory_node *node = find(directory, name);
    if (node != NULL && node->available) {
        node->lost_ms = clock_ms;
        node->earlier_since_ms = node->since_ms;
    }
}

bool directory_restore_lost(struct directory *directory, int64_t clock_ms)
{
    bool has_changed = false;
    for (size_t i = 0; i < directory->count; i++) {
        struct directory_node *node = directory->nodes[i];
        if (node->lost_ms == 0 || node->lost_ms < clock_ms) {
            continue;
        }
        // The library still holds the `peer` event, and decides when the member is absent.
        if (node->available) {
            continue;
        }
        node->available = node->is_unconfirmed = true;
        node->since_ms = node->earlier_since_ms;
        node->lost_ms = 0;
        has_changed |= rewrite_node(node);
    }
    return has_changed;
}

// Adds an entry for a node without actord, or returns NULL if the list is full. At the limit for
// such nodes, the one that has been absent longest is removed. A group member is never removed,
// because any unauthenticated client can cause this call.
static struct directory_node *add_legacy_node(struct directory *directory, const char *uuid)
{
    size_t count = 0, oldest = DIRECTORY_MAX;
    for (size_t i = 0; i < directory->count; i++) {
        const struct directory_node *node = directory->nodes[i];
        bool is_older =
            oldest == DIRECTORY_MAX || node->since_ms < directory->nodes[oldest]->since_ms;
        oldest = !node->is_member && !node->available && is_older ? i : oldest;
        count += !node->is_member;
    }
    if (count >= DIRECTORY_LEGACY_MAX && oldest < DIRECTORY_MAX) {
        drop(directory, oldest);
        count--;
    }
    bool has_capacity = count < DIRECTORY_LEGACY_MAX && directory->count < DIRECTORY_MAX;
    return has_capacity ? add(directory, uuid) : NULL;
}

// Finds or adds the entry of a node that does not run actord. Returns NULL if the list is full, or
// if the UUID belongs to a group member, whose entry only its own agent may change.
static struct directory_node *find_legacy_node(struct directory *directory, const char *uuid)
{
    struct directory_node *node = (struct directory_node *)directory_find(directory, uuid);
    bool is_member = (node != NULL && node->is_member && !node->is_unconfirmed) ||
                     strcmp(uuid, directory->self.uuid) == 0 ||
                     strcmp(uuid, directory->self.name) == 0;
    if (is_member) {
        return NULL;
    }
    node = node != NULL ? node : add_legacy_node(directory, uuid);
    if (node != NULL) {
        node->is_member = false;
        snprintf(node->uuid, sizeof node->uuid, "%s", uuid);
    }
    return node;
}

bool directory_add_legacy(struct directory *directory, const char *uuid, const char *ip,
                          int64_t now_ms)
{
    struct directory_node *node = find_legacy_node(directory, uuid);
    if (node == NULL) {
        return false;
    }
    if (ip != NULL) {
        snprintf(node->ip, sizeof node->ip, "%s", ip);
    }
    node->since_ms = node->since_ms != 0 ? node->since_ms : now_ms;
    return rewrite_node(node);
}

bool directory_touch_legacy(struct directory *directory, const char *uuid, const char *ip,
                            int64_t now_ms, int64_t clock_ms)
{
    bool is_new = directory_add_legacy(directory, uuid, ip, now_ms);
    struct directory_node *node = find_legacy_node(directory, uuid);
    if (node == NULL) {
        return false;
    }
    node->contact_ms = clock_ms;
    set_available(node, true, now_ms);
    return rewrite_node(node) || is_new;
}

// Whether Redis lists the UUID at this address, as "IP", "IP:PORT" or "[IP]:PORT".
static bool is_listed_at(const struct directory *directory, const char *uuid, const char *ip)
{
    const char *endpoint = json_string_value(json_object_get(directory->legacy_nodes, uuid));
    struct url_span host = {endpoint, endpoint != NULL ? strlen(endpoint) : 0};
    if (endpoint != NULL && !endpoint_is_ip(endpoint)) {
        url_split_port(endpoint, &host);
    }
    return endpoint != NULL && host.len == strlen(ip) && memcmp(host.at, ip, host.len) == 0;
}

bool directory_is_vouched(const struct directory *directory, const struct directory_node *node)
{
    return node->is_member || is_listed_at(directory, node->uuid, node->ip);
}

// Whether the entry describes a node without actord at `ip`, although release 0.2.0 stored it
// without the "legacy" flag. Such an entry has its UUID as its name, and no address list or tags.
static bool is_unmarked_legacy(const struct directory_node *node, const char *ip)
{
    return strcmp(node->name, node->uuid) == 0 && strcmp(node->ip, ip) == 0 && node->json != NULL &&
           strstr(node->json, "\"addresses\": [], \"tags\": {}") != NULL;
}

bool directory_touch_caller(struct directory *directory, const char *uuid, const char *ip,
                            int64_t now_ms, int64_t clock_ms)
{
    const struct directory_node *node = directory_find(directory, uuid);
    bool is_free = json_object_get(directory->legacy_nodes, uuid) != NULL
                       ? is_listed_at(directory, uuid, ip)
                       : node == NULL || !node->is_member || is_unmarked_legacy(node, ip);
    return is_free && directory_touch_legacy(directory, uuid, ip, now_ms, clock_ms);
}

static bool is_live_legacy_node(const struct directory_node *node)
{
    return !node->is_member && node->available && !node->is_unconfirmed;
}

bool directory_expire_legacy(struct directory *directory, int64_t now_ms, int64_t clock_ms,
                             int64_t after_ms)
{
    bool has_changed = false;
    for (size_t i = 0; i < directory->count; i++) {
        struct directory_node *node = directory->nodes[i];
        if (is_live_legacy_node(node) && clock_ms - node->contact_ms >= after_ms) {
            set_available(node, false, now_ms);
            has_changed |= rewrite_node(node);
        }
    }
    return has_changed;
}

int64_t directory_legacy_due_ms(const struct directory *directory, int64_t after_ms)
{
    int64_t due_ms = INT64_MAX;
    for (size_t i = 0; i < directory->count; i++) {
        const struct directory_node *node = directory->nodes[i];
        if (is_live_legacy_node(node) && node->contact_ms + after_ms < due_ms) {
            due_ms = node->contact_ms + after_ms;
        }
    }
    return due_ms;
}

// --- Restoring the entries of a previous run -----------------------------------------------------

static const char *get_string(const json_t *object, const char *key, size_t limit)
{
    const char *text = json_string_value(json_object_get(object, key));
    return text != NULL && strlen(text) <= limit ? text : NULL;
}

bool directory_restore(struct directory *directory, const json_t *object)
{
    const char *name = get_string(object, "name", sizeof directory->self.name - 1);
    const char *uuid = get_string(object, "uuid", sizeof directory->self.uuid - 1);
    const char *ip = get_string(object, "ip", sizeof directory->self.ip - 1);
    int64_t since_ms = utc_parse(get_string(object, "since", 40));
    json_t *addresses = json_object_get(object, "addresses"),
           *tags = json_object_get(object, "tags");
    if (name == NULL || name[0] == '\0' || uuid == NULL || uuid[0] == '\0' || since_ms == 0 ||
        !json_is_array(addresses) || !json_is_object(tags) ||
        strcmp(name, directory->self.name) == 0 || strcmp(uuid, directory->self.uuid) == 0 ||
        directory_find(directory, uuid) != NULL || find(directory, name) != NULL) {
        return false;
    }
    struct directory_node *node = directory->count < DIRECTORY_MAX ? add(directory, name) : NULL;
    if (node == NULL) {
        return false;
    }
    snprintf(node->uuid, sizeof node->uuid, "%s", uuid);
    snprintf(node->ip, sizeof node->ip, "%s", endpoint_is_ip(ip) ? ip : "");
    node->is_member = !json_is_true(json_object_get(object, "legacy"));
    node->available = node->is_unconfirmed = json_is_true(json_object_get(object, "available"));
    node->since_ms = since_ms;
    return write_node(node, json_incref(addresses), json_incref(tags));
}

bool directory_expire_unconfirmed(struct directory *directory, int64_t now_ms)
{
    bool has_changed = false;
    for (size_t i = 0; i < directory->count; i++) {
        struct directory_node *node = directory->nodes[i];
        if (node->is_unconfirmed) {
            set_available(node, false, now_ms);
            has_changed |= rewrite_node(node);
        }
    }
    return has_changed;
}

// --- Entries that programs write to Redis --------------------------------------------------------

static bool replace_object(json_t **stored, json_t *object)
{
    if (object == NULL || json_equal(*stored, object)) {
        json_decref(object);
        return false;
    }
    json_decref(*stored);
    *stored = object;
    return true;
}

bool directory_set_external(struct directory *directory, json_t *receivers, json_t *legacy_nodes)
{
    bool has_changed = replace_object(&directory->receivers, receivers);
    return replace_object(&directory->legacy_nodes, legacy_nodes) || has_changed;
}

// --- Expiry --------------------------------------------------------------------------------------

bool directory_forget(struct directory *directory, int64_t now_ms, int64_t after_ms)
{
    size_t before = directory->count;
    for (size_t i = directory->count; i-- > 0;) {
        const struct directory_node *node = directory->nodes[i];
        if (!node->available && now_ms - node->since_ms >= after_ms) {
            drop(directory, i);
        }
    }
    return directory->count != before;
}

int64_t directory_forget_due_ms(const struct directory *directory, int64_t after_ms)
{
    int64_t due_ms = INT64_MAX;
    for (size_t i = 0; i < directory->count; i++) {
        const struct directory_node *node = directory->nodes[i];
        if (!node->available && node->since_ms + after_ms < due_ms) {
            due_ms = node->since_ms + after_ms;
        }
    }
    return due_ms;
}
