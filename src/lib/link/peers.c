// SPDX-License-Identifier: MIT
// Stores the metadata of other nodes, and derives presence notifications for the groups.
#include "peers.h"
#include "core/base/message.h"

#include <errno.h>
#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

// Bounds the memory that other nodes can make this node use.
enum { PEERS_MAX = 4096 };

// The keys of a node's entry in `known`:
//   text         its announcement, unparsed: 4 KiB of JSON may take 66 KiB as Jansson values
//   incarnation  from the announcement
//   link         `downs` at the last report, or IN_DOUBT, or BY_ITSELF (announced in a packet)
//   twice        another process with this name was reported, and never reported as gone
//   heard        the announcement is trusted to show that the node is present (H1)
#define TEXT_KEY "text"
#define INCARNATION_KEY "incarnation"
#define LINK_KEY "link"
#define TWICE_KEY "twice"
#define HEARD_KEY "heard"
#define GROUPS_KEY "groups" // the node's groups, if the transport reports presence per group

enum { IN_DOUBT = -1, BY_ITSELF = -2 };

// The time in which the transport reports all present nodes, after a link-up or a doubt.
enum { TOLD_WITHIN_MS = 5000 };

// --- This node's metadata ----------------------------------------------------------------------

static json_t *tags_of(const struct actor_link_config *config)
{
    json_t *tags = json_object();
    for (int i = 0; i < config->tag_count; i++) {
        json_object_set_new(tags, config->tags[i].key, json_string(config->tags[i].text));
    }
    return tags;
}

static const char *option_of(const struct url *url, const char *key)
{
    for (size_t i = 0; i < url->option_count; i++) {
        if (strcmp(url->options[i].key, key) == 0) {
            return url->options[i].value;
        }
    }
    return "";
}

// Returns NULL if the host has no suitable address.
static const char *find_own_address(const struct peers *peers, char text[INET6_ADDRSTRLEN])
{
    const struct local_address_hints hints = {
        .chosen = peers->config->address,
        .interface = option_of(&peers->config->url, "iface"),
        .other_end = peers->ops->other_end(peers->context),
    };
    local_address_select(&hints, text);
    return text[0] != '\0' ? text : NULL;
}

// The most important fields come first.
int peers_announce(struct peers *peers, uint64_t incarnation, json_t *groups)
{
    char ip[INET6_ADDRSTRLEN];
    const char *uuid = peers->config->uuid[0] != '\0' ? peers->config->uuid : NULL;
    json_t *about = json_pack(
        "{s:I, s:o, s:s*, s:s*, s:o, s:o, s:s}", "incarnation", (json_int_t)incarnation, "groups",
        groups, "ip", find_own_address(peers, ip), "uuid", uuid, "tags", tags_of(peers->config),
        "addresses", local_address_list(), "version", PACKAGE_VERSION);
    char *text = about != NULL ? json_dumps(about, JSON_COMPACT) : NULL;
    json_decref(about);
    bool same = text != NULL && peers->announced != NULL && strcmp(text, peers->announced) == 0;
    int error = text == NULL ? -ENOMEM : same ? 0 : peers->ops->announce(peers->context, text);
    free(peers->announced);
    peers->announced = text;
    return error;
}

static void on_addresses_changed(void *context)
{
    const struct peers *peers = context;
    peers->ops->addresses_changed(peers->context);
}

// --- Other nodes' metadata ---------------------------------------------------------------------

// Returns a new reference, or NULL if the text is not a JSON object.
static json_t *parse(const char *text)
{
    json_error_t error;
    json_t *about = text != NULL ? json_loads(text, JSON_REJECT_DUPLICATES, &error) : NULL;
    if (!json_is_object(about)) {
        json_decref(about);
        return NULL;
    }
    return about;
}

// Parses the announcement in a node's entry. Returns a new reference, or NULL.
static json_t *about_of(const json_t *known)
{
    return parse(json_string_value(json_object_get(known, TEXT_KEY)));
}

// Accepts an entry or an announcement. Returns 0 for a missing or invalid incarnation.
static uint64_t incarnation_of(const json_t *about)
{
    json_int_t number = json_integer_value(json_object_get(about, INCARNATION_KEY));
    return number > 0 && (uint64_t)number <= NONCE_MAX ? (uint64_t)number : 0;
}

static bool takes_part(const json_t *about, const char *group)
{
    size_t index;
    const json_t *name;
    json_array_foreach(json_object_get(about, "groups"), index, name)
    {
        if (json_is_string(name) && strcmp(json_string_value(name), group) == 0) {
            return true;
        }
    }
    return false;
}

bool peers_presence_concerns(const struct peers_presence *hint, const char *group)
{
    if (hint->group != NULL) {
        return strcmp(hint->group, group) == 0;
    }
    return hint->about == NULL || takes_part(hint->about, group);
}

static void give_hint(const struct peers *peers, struct peers_presence hint)
{
    peers->ops->hint(peers->context, &hint);
}

// Notifies only the groups that the announcement lists.
static void hint_here(const struct peers *peers, const char *name, const json_t *about)
{
    if (!peers->ghosts) {
        give_hint(peers, (struct peers_presence){.name = name,
                                                 .incarnation = incarnation_of(about),
                                                 .here = true,
                                                 .about = about});
    }
}

static void hint_one(const struct peers *peers, const char *group,
                     const struct actor_transport_peer *peer)
{
    give_hint(peers, (struct peers_presence){.name = peer->name,
                                             .incarnation = peer->incarnation,
                                             .here = peer->here,
                                             .group = group});
}

static void forget(struct peers *peers, const char *name)
{
    uint64_t incarnation = incarnation_of(json_object_get(peers->known, name));
    give_hint(peers, (struct peers_presence){.name = name, .incarnation = incarnation});
    json_object_del(peers->known, name); // last: the notified groups may read the entry
}

static bool was_told(const struct peers *peers, const json_t *known)
{
    json_int_t link = json_integer_value(json_object_get(known, LINK_KEY));
    return link == BY_ITSELF || link == (json_int_t)peers->downs;
}

static const char *find_untold(const struct peers *peers)
{
    const char *name;
    json_t *known;
    json_object_foreach(peers->known, name, known)
    {
        if (!was_told(peers, known)) {
            return name;
        }
    }
    return NULL;
}

void peers_remove_unreported(struct peers *peers)
{
    char name[NAME_MAX_BYTES + 1];
    const char *untold;
    while ((untold = find_untold(peers)) != NULL) {
        snprintf(name, sizeof name, "%s", untold); // the key is freed with the entry
        forget(peers, name);
    }
}

static void on_all_told(uv_timer_t *timer)
{
    const struct peers *peers = timer->data;
    peers->ops->presence_complete(peers->context);
}

// H1: a "gone" notification may not identify the process. If two processes had this name, the entry
// is only marked as doubtful, and a surviving process announces itself again.
static void forget_or_doubt(struct peers *peers, const char *name)
{
    json_t *known = json_object_get(peers->known, name);
    if (!json_is_true(json_object_get(known, TWICE_KEY))) {
        forget(peers, name);
        return;
    }
    json_object_set_new(known, LINK_KEY, json_integer(IN_DOUBT));
    if (!uv_is_active((uv_handle_t *)&peers->timer)) {
        uv_timer_start(&peers->timer, on_all_told, TOLD_WITHIN_MS, 0);
    }
}

// Whether two processes share the name. An entry from before the link went down does not count,
// because the notification of that process's exit may have been missed.
static bool is_twice(const struct peers *peers, const json_t *old, const json_t *new)
{
    uint64_t before = incarnation_of(old), now = incarnation_of(new);
    if (old == NULL || !was_told(peers, old) || peers->ghosts) {
        return false;
    }
    return (before != 0 && now != 0 && before != now) ||
           json_is_true(json_object_get(old, TWICE_KEY));
}

// H1: a record that a broker has retained, or a bridge redelivers, may belong to a dead process.
static bool is_heard(const struct peers *peers, const json_t *old, const json_t *new)
{
    return !peers->lingers || (json_is_true(json_object_get(old, HEARD_KEY)) &&
                               incarnation_of(old) == incarnation_of(new));
}

// Whether the metadata has changed, apart from the incarnation and the groups.
static bool differs(const json_t *known, const json_t *new)
{
    static const char *const keys[] = {"ip", "uuid", "tags", "addresses"};
    json_t *old = about_of(known);
    bool differs = old == NULL;
    for (size_t i = 0; i < sizeof keys / sizeof *keys && !differs; i++) {
        const json_t *before = json_object_get(old, keys[i]), *now = json_object_get(new, keys[i]);
        differs = before != now && !json_equal(before, now);
    }
    json_decref(old);
    return differs;
}

// Stores an announcement, and returns a new reference to its parsed form. Returns NULL if the text
// is not a JSON object or the table is full.
static json_t *keep(struct peers *peers, const char *name, const char *text)
{
    json_t *about = parse(text);
    const json_t *old = json_object_get(peers->known, name);
    if (about == NULL || (old == NULL && json_object_size(peers->known) >= PEERS_MAX)) {
        json_decref(about);
        return NULL;
    }
    bool heard = is_heard(peers, old, about), is_new = differs(old, about);
    peers->has_unconfirmed |= !heard;
    json_object_set_new(peers->known, name,
                        json_pack("{s:s, s:I, s:I, s:b, s:b}", TEXT_KEY, text, INCARNATION_KEY,
                                  (json_int_t)incarnation_of(about), LINK_KEY,
                                  (json_int_t)peers->downs, TWICE_KEY, is_twice(peers, old, about),
                                  HEARD_KEY, heard));
    if (is_new) {
        peers->ops->changed(peers->context, name);
    }
    return about;
}

static void remember(struct peers *peers, const char *name, const char *text)
{
    json_t *about = keep(peers, name, text);
    if (about != NULL &&
        json_is_true(json_object_get(json_object_get(peers->known, name), HEARD_KEY))) {
        hint_here(peers, name, about);
    }
    json_decref(about);
}

void peers_confirm(struct peers *peers, struct name name)
{
    char key[NAME_MAX_BYTES + 1] = "";
    memcpy(key, name.text, name.len);
    json_t *known = json_object_get(peers->known, key);
    if (known != NULL && !json_is_true(json_object_get(known, HEARD_KEY))) {
        json_object_set_new(known, HEARD_KEY, json_true());
        json_t *about = about_of(known);
        hint_here(peers, key, about);
        json_decref(about);
    }
}

// A notification for a group affects only that group. The entry stays until the node has left its
// last group, because the notified group may read the metadata.
static void take_in_group(struct peers *peers, const char *group,
                          const struct actor_transport_peer *peer)
{
    json_t *old = json_object_get(json_object_get(peers->known, peer->name), GROUPS_KEY);
    json_t *groups = old != NULL ? json_incref(old) : json_object();
    json_t *about = keep(peers, peer->name, peer->about);
    hint_one(peers, group, peer);
    if (about != NULL) {
        json_object_set_new(groups, group, json_true());
    } else {
        json_object_del(groups, group);
    }
    if (json_object_size(groups) == 0) {
        json_object_del(peers->known, peer->name);
    } else {
        json_object_set(json_object_get(peers->known, peer->name), GROUPS_KEY, groups);
    }
    json_decref(groups);
    json_decref(about);
}

// Whether `name` is the valid name of another node. Also creates the table on first use.
static bool is_another(struct peers *peers, const char *name)
{
    if (peers->known == NULL) {
        peers->known = json_object();
    }
    return name_is_valid(name_of(name)) && strcmp(name, peers->config->name) != 0;
}

// A full table evicts its oldest entry, because no transport reports these nodes as gone.
void peers_store_metadata(struct peers *peers, const char *name, const char *text)
{
    if (!is_another(peers, name)) {
        return;
    }
    if (json_object_size(peers->known) >= PEERS_MAX &&
        json_object_get(peers->known, name) == NULL) {
        json_object_del(peers->known, json_object_iter_key(json_object_iter(peers->known)));
    }
    json_t *about = keep(peers, name, text);
    json_t *known = json_object_get(peers->known, name);
    if (about != NULL && known != NULL) {
        json_object_set_new(known, LINK_KEY, json_integer(BY_ITSELF));
        json_object_set_new(known, HEARD_KEY, json_false());
    }
    json_decref(about);
}

void peers_remove_metadata(struct peers *peers, struct name name)
{
    char key[NAME_MAX_BYTES + 1] = "";
    memcpy(key, name.text, name.len);
    const json_t *known = json_object_get(peers->known, key);
    if (json_integer_value(json_object_get(known, LINK_KEY)) == BY_ITSELF) {
        json_object_del(peers->known, key);
    }
}

void peers_on_report(struct peers *peers, const char *group,
                     const struct actor_transport_peer *peer)
{
    if (!is_another(peers, peer->name)) {
        return;
    }
    if (group != NULL) {
        take_in_group(peers, group, peer);
    } else if (!peer->here) {
        forget_or_doubt(peers, peer->name);
    } else if (peer->about != NULL) {
        remember(peers, peer->name, peer->about);
    }
}

void peers_replay_presence(struct peers *peers, const char *group)
{
    const char *name;
    json_t *known;
    if (peers->ghosts) {
        return;
    }
    json_object_foreach(peers->known, name, known)
    {
        json_t *about = about_of(known);
        if (takes_part(about, group) && json_is_true(json_object_get(known, HEARD_KEY))) {
            give_hint(peers, (struct peers_presence){.name = name,
                                                     .incarnation = incarnation_of(about),
                                                     .here = true,
                                                     .group = group});
        }
        json_decref(about);
    }
}

// Searches the text as peers_announce() writes it, which avoids parsing every announcement of a
// large group. Misses a group name that JSON escapes.
static bool seems_to_take_part(const json_t *known, const char *quoted_group)
{
    const char *text = json_string_value(json_object_get(known, TEXT_KEY));
    const char *key = text != NULL ? strstr(text, "\"groups\":[") : NULL;
    const char *list = key != NULL ? strchr(key, '[') : "";
    return memmem(list, strcspn(list, "]"), quoted_group, strlen(quoted_group)) != NULL;
}

uint32_t peers_count(const struct peers *peers, const char *group)
{
    char quoted[NAME_MAX_BYTES + 3];
    const char *name;
    json_t *known;
    uint32_t count = 0;
    snprintf(quoted, sizeof quoted, "\"%s\"", group);
    json_object_foreach(peers->ghosts ? NULL : peers->known, name, known)
    {
        json_int_t link = json_integer_value(json_object_get(known, LINK_KEY));
        count += link == (json_int_t)peers->downs && seems_to_take_part(known, quoted);
    }
    return count;
}

json_t *peers_get_metadata(const struct peers *peers, const char *node)
{
    return about_of(json_object_get(peers->known, node));
}

int peers_format_metadata(const struct peers *peers, const char *node, char *json, size_t size)
{
    json_t *about = peers_get_metadata(peers, node);
    char *text = about != NULL ? json_dumps(about, JSON_COMPACT) : NULL;
    size_t len = text != NULL ? strlen(text) : size;
    if (len < size) {
        memcpy(json, text, len + 1);
    }
    free(text);
    json_decref(about);
    return len < size ? (int)len : ACTOR_EINVAL;
}

// --- Reconnection, opening and closing -----------------------------------------------------------

void peers_link_up(struct peers *peers)
{
    uv_timer_start(&peers->timer, on_all_told, TOLD_WITHIN_MS, 0);
}

void peers_link_down(struct peers *peers)
{
    peers->downs++;
    uv_timer_stop(&peers->timer);
}

void peers_open(struct peers *peers, uv_loop_t *loop, const struct actor_link_config *config,
                const struct peers_ops *ops, void *context)
{
    peers->ops = ops;
    peers->context = context;
    peers->config = config;
    uv_timer_init(loop, &peers->timer);
    peers->timer.data = peers;
    local_address_watch(&peers->addresses, loop, on_addresses_changed, peers);
}

void peers_close(struct peers *peers)
{
    uv_close((uv_handle_t *)&peers->timer, NULL);
    local_address_unwatch(&peers->addresses);
    json_decref(peers->known);
    free(peers->announced);
}
