// SPDX-License-Identifier: MIT
// Stores the metadata of other nodes, and derives presence notifications for the groups.
#include "peers.h"
#include "asyncactor/client.h"
#include "core/base/message.h"
#include "core/membership/silence_times.h"

#include <errno.h>
#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

// The maximum number of nodes in each table, so that other nodes cannot exhaust the memory.
enum { PEERS_MAX = 4096 };

// The keys of a node's entry in `known`:
//   text         its announcement, unparsed: 4 KiB of JSON may take 66 KiB as Jansson values
//   incarnation  from the announcement
//   keepalive    from the announcement, in seconds; 0: unknown
//   agent        whether the announcement is an agent's; absent if that is unknown
//   link         the link's outage count (`downs`) when the node was last reported; or IN_DOUBT
//                (the node may be gone), or FROM_PACKET (the node announced itself in a packet)
//   duplicate    another process with this name was reported, and never reported as gone
//   confirmed    the announcement is trusted to show that the node is present (H1)
//   expired      this process has left all groups here, while its announcement stayed
//   namesake     on a broker, the entry of another process that also writes this name's record
#define TEXT_KEY "text"
#define INCARNATION_KEY "incarnation"
#define KEEPALIVE_KEY "keepalive"
#define AGENT_KEY "agent"
#define LINK_KEY "link"
#define DUPLICATE_KEY "duplicate"
#define CONFIRMED_KEY "confirmed"
#define EXPIRED_KEY "expired"
#define NAMESAKE_KEY "namesake"
#define LEASES_KEY "leases" // in an announcement: milliseconds for each of its groups
#define SERIAL_KEY "serial" // sequence number of an encrypted announcement, for ordering
#define STALE_KEY "stale"   // true if the node has restarted since its encrypted announcement
#define GROUPS_KEY "groups" // the node's groups, if the transport reports presence per group

static const char *const flag_keys[] = {[PEER_USES_TURNS] = "turns", [PEER_SPARES_TURNS] = "spare"};

enum { IN_DOUBT = -1, FROM_PACKET = -2 };

// How long to wait for the transport to report a known node again before the node is removed.
// Applies after a reconnect, and when it is unclear which of two processes with one name has left.
// The timer is shared, but leaves each node in doubt at least the shorter time.
enum { REPORT_TIMEOUT_MS = 5000, REPORT_TIMEOUT_MIN_MS = 1000 };

// --- This node's metadata ----------------------------------------------------------------------

static json_t *tags_of(const struct actor_link_config *config)
{
    json_t *tags = json_object();
    for (int i = 0; i < config->tag_count; i++) {
        json_object_set_new(tags, config->tags[i].key, json_string(config->tags[i].text));
    }
    return tags;
}

// Returns NULL if the host has no suitable address.
static const char *find_local_address(const struct peers *peers, char text[INET6_ADDRSTRLEN])
{
    const char *interface = url_option(&peers->config->transports[0].url, "iface");
    const struct local_address_hints hints = {
        .chosen = peers->config->address,
        .interface = interface != NULL ? interface : "",
        .other_end = peers->ops->other_end(peers->context),
    };
    local_address_select(&hints, text);
    return text[0] != '\0' ? text : NULL;
}

// Returns NULL unless a broker tolerates a stall of this node for that long (rule H4).
static json_t *own_keepalive(const struct actor_link_config *config)
{
    if (!link_config_kind(config).has_broker) {
        return NULL;
    }
    return json_integer((config->keepalive_ns + NS_PER_S - 1) / NS_PER_S);
}

// Returns the longest delay between attempts to reach the broker, in seconds, or NULL unless this
// node saves traffic. The others wait that long for it after an outage (rule R1).
static json_t *own_retry(const struct actor_link_config *config)
{
    int64_t retry_ns = 0, refused_ns = 0;
    bool saves_traffic = config->is_metered || config->is_minimal;
    if (!saves_traffic || !link_config_kind(config).has_broker) {
        return NULL;
    }
    actor_link_config_retry_delays(config, false, &retry_ns, &refused_ns);
    return json_integer((retry_ns + NS_PER_S - 1) / NS_PER_S);
}

static json_t *own_away(const struct peers *peers)
{
    return peers->away_s > 0 ? json_integer(peers->away_s) : NULL;
}

// The most important fields come first in the JSON, because a transport may omit the last ones.
int peers_announce(struct peers *peers, uint64_t incarnation, struct peers_groups groups)
{
    char ip[INET6_ADDRSTRLEN];
    const char *uuid = peers->config->uuid[0] != '\0' ? peers->config->uuid : NULL;
    json_t *about = json_pack(
        "{s:I, s:o, s:s*, s:s*, s:o*, s:o*, s:o*, s:o*, s:o*, s:o*, s:o*, s:O*, s:o, s:o, s:s}",
        "incarnation", (json_int_t)incarnation, "groups", groups.names, "ip",
        find_local_address(peers, ip), "uuid", uuid, "agent",
        peers->config->is_agent ? json_true() : NULL, "keepalive", own_keepalive(peers->config),
        "leases", groups.leases, "turns", groups.turns, "spare", groups.spare, "retry",
        own_retry(peers->config), "away", own_away(peers), "wait", peers->wait, "tags",
        tags_of(peers->config), "addresses", local_address_list(), "version", PACKAGE_VERSION);
    char *text = about != NULL ? json_dumps(about, JSON_COMPACT) : NULL;
    json_decref(about);
    bool same = text != NULL && peers->announced != NULL && strcmp(text, peers->announced) == 0;
    int error = text == NULL ? -ENOMEM : same ? 0 : peers->ops->announce(peers->context, text);
    free(peers->announced);
    peers->announced = text;
    peers->serial += !same;
    return error;
}

// The list of this node's groups is always omitted if it has more than 16 entries, because the
// metadata is sent once in every group.
char *peers_fit_announcement(const struct peers *peers, size_t max, int *labels_cut)
{
    enum { GROUPS_LISTED_MAX = 16 };
    static const char *const optional[] = {"version", "groups", "addresses"};
    json_t *about = json_loads(peers->announced, 0, NULL);
    json_object_set_new(about, SERIAL_KEY, json_integer((json_int_t)peers->serial));
    json_object_del(about, LEASES_KEY); // only a broker's record outlasts a node's connection
    json_object_del(about, flag_keys[PEER_USES_TURNS]); // these are read from that record too
    json_object_del(about, flag_keys[PEER_SPARES_TURNS]);
    if (json_array_size(json_object_get(about, "groups")) > GROUPS_LISTED_MAX) {
        json_object_del(about, "groups");
    }
    for (size_t i = 0;
         i < sizeof optional / sizeof *optional && json_dumpb(about, NULL, 0, JSON_COMPACT) > max;
         i++) {
        json_object_del(about, optional[i]);
    }

    const struct actor_link_config *config = peers->config;
    int labels = config->tag_count;
    while (labels > 0 && json_dumpb(about, NULL, 0, JSON_COMPACT) > max) {
        json_object_del(json_object_get(about, "tags"), config->tags[--labels].key);
    }
    *labels_cut = config->tag_count - labels;
    if (json_dumpb(about, NULL, 0, JSON_COMPACT) > max) {
        json_object_del(about, "tags");
    }
    if (json_dumpb(about, NULL, 0, JSON_COMPACT) > max) {
        json_object_del(about, "wait");
    }

    char *text = json_dumps(about, JSON_COMPACT);
    json_decref(about);
    return text;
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

// Returns the node's entry if its metadata comes from a trusted source, or NULL.
static const json_t *trusted_entry(const struct peers *peers, const char *name)
{
    return json_object_get(peers->is_sealed ? peers->sealed : peers->known, name);
}

// Returns the incarnation (the random ID of a process) from a table entry or an announcement, or 0
// if it is missing or invalid.
static uint64_t incarnation_of(const json_t *about)
{
    json_int_t number = json_integer_value(json_object_get(about, INCARNATION_KEY));
    return number > 0 && (uint64_t)number <= NONCE_MAX ? (uint64_t)number : 0;
}

// Returns the keepalive from a table entry or an announcement, or 0 if it is missing or invalid.
static uint16_t keepalive_of(const json_t *about)
{
    json_int_t seconds = json_integer_value(json_object_get(about, KEEPALIVE_KEY));
    return seconds > 0 && seconds <= PEER_KEEPALIVE_MAX_S ? (uint16_t)seconds : 0;
}

uint16_t peers_keepalive_s(const struct peers *peers, const char *node)
{
    return keepalive_of(trusted_entry(peers, node));
}

// A transport may cut an announcement short. `tags` follows `agent`, and so shows that none was
// cut.
static json_t *agent_flag_of(const json_t *about)
{
    if (json_is_true(json_object_get(about, "agent"))) {
        return json_true();
    }
    return json_object_get(about, "tags") != NULL ? json_false() : NULL;
}

enum peer_kind peers_kind(const struct peers *peers, const char *node)
{
    const json_t *flag = json_object_get(trusted_entry(peers, node), AGENT_KEY);
    if (flag == NULL) {
        return PEER_UNKNOWN;
    }
    return json_is_true(flag) ? PEER_AGENT : PEER_PROGRAM;
}

static bool lists_group(const json_t *about, const char *group)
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

bool peers_presence_concerns(const struct peers_presence *presence, const char *group)
{
    if (presence->group != NULL) {
        return strcmp(presence->group, group) == 0;
    }
    return presence->about == NULL || lists_group(presence->about, group);
}

static void notify(const struct peers *peers, struct peers_presence presence)
{
    peers->ops->presence(peers->context, &presence);
}

// Reports the node as present to the groups that its announcement lists.
static void notify_present(const struct peers *peers, const char *name, const json_t *about)
{
    if (!peers->ignores_presence) {
        notify(peers, (struct peers_presence){.name = name,
                                              .incarnation = incarnation_of(about),
                                              .here = true,
                                              .about = about});
    }
}

static void notify_group(const struct peers *peers, const char *group,
                         const struct actor_transport_peer *peer)
{
    notify(peers, (struct peers_presence){.name = peer->name,
                                          .incarnation = peer->incarnation,
                                          .here = peer->here,
                                          .group = group});
}

// Whether the entry is from an earlier connection, and is kept only while the node is a member.
static bool is_kept(const struct peers *peers, const json_t *known)
{
    json_int_t link = json_integer_value(json_object_get(known, LINK_KEY));
    return peers->is_checked && known != NULL && link >= 0 && link != (json_int_t)peers->downs;
}

static json_int_t link_of(const json_t *known)
{
    return json_integer_value(json_object_get(known, LINK_KEY));
}

static void remove_peer(struct peers *peers, const char *name)
{
    const json_t *known = json_object_get(peers->known, name);
    // The node may have restarted since a kept entry was stored.
    uint64_t incarnation = is_kept(peers, known) ? 0 : incarnation_of(known);
    json_t *namesake = json_incref(json_object_get(known, NAMESAKE_KEY));
    notify(peers, (struct peers_presence){.name = name, .incarnation = incarnation});
    json_object_del(peers->known, name); // delete last: notify() may still read the entry

    if (namesake != NULL && link_of(namesake) == (json_int_t)peers->downs) {
        json_object_set(peers->known, name, namesake);
    }
    json_decref(namesake);
}

static bool is_reported(const struct peers *peers, const json_t *known)
{
    json_int_t link = json_integer_value(json_object_get(known, LINK_KEY));
    return link == FROM_PACKET || link == (json_int_t)peers->downs;
}

static const char *find_unreported(const struct peers *peers)
{
    const char *name;
    json_t *known;
    json_object_foreach(peers->known, name, known)
    {
        if (!is_reported(peers, known) && !is_kept(peers, known)) {
            return name;
        }
    }
    return NULL;
}

static void forget_unwatched(struct peers *peers)
{
    const char *name;
    json_t *known;
    void *next;
    json_object_foreach_safe(peers->known, next, name, known)
    {
        if (is_kept(peers, known) && !peers->ops->is_watched(peers->context, name)) {
            json_object_del(peers->known, name);
        }
    }
}

static const char *find_unreported_namesake(const struct peers *peers)
{
    const char *name;
    json_t *known;
    json_object_foreach(peers->known, name, known)
    {
        const json_t *namesake = json_object_get(known, NAMESAKE_KEY);
        if (namesake != NULL && !is_reported(peers, namesake)) {
            return name;
        }
    }
    return NULL;
}

// Forgets a node's namesake. If a will has put it in doubt, it is gone from those of its groups in
// which the other process has not taken its place.
static void remove_namesake(struct peers *peers, const char *name)
{
    json_t *known = json_object_get(peers->known, name);
    const json_t *namesake = json_object_get(known, NAMESAKE_KEY), *group;
    json_t *about = link_of(namesake) == IN_DOUBT ? about_of(namesake) : NULL;
    json_t *other = about_of(known);
    const struct actor_transport_peer gone = {.name = name, .incarnation = incarnation_of(about)};
    json_object_del(known, NAMESAKE_KEY);

    size_t index;
    json_array_foreach(json_object_get(about, "groups"), index, group)
    {
        if (json_is_string(group) && !lists_group(other, json_string_value(group))) {
            notify_group(peers, json_string_value(group), &gone);
        }
    }
    json_decref(about);
    json_decref(other);
}

void peers_remove_unreported(struct peers *peers)
{
    char name[NAME_MAX_BYTES + 1];
    const char *unreported;
    peers->doubted[0] = '\0';
    forget_unwatched(peers);
    while ((unreported = find_unreported_namesake(peers)) != NULL) {
        snprintf(name, sizeof name, "%s", unreported);
        remove_namesake(peers, name);
    }
    while ((unreported = find_unreported(peers)) != NULL) {
        snprintf(name, sizeof name, "%s", unreported); // copy: remove_peer() frees the key
        remove_peer(peers, name);
    }
}

static void on_report_timeout(uv_timer_t *timer)
{
    const struct peers *peers = timer->data;
    peers->ops->presence_complete(peers->context);
}

// Removes a node that the transport has reported as gone (rule H1). If two processes have
// used the name, the report may concern either. The removal then waits for a timeout, so that the
// surviving process can announce itself again.
static void remove_or_doubt(struct peers *peers, const char *name)
{
    json_t *known = json_object_get(peers->known, name);
    json_object_del(peers->asked, name);
    // A process that has cleared its record may still be followed by its will.
    bool is_repeated = known != NULL && strcmp(name, peers->doubted) == 0;
    json_t *namesake = json_object_get(known, NAMESAKE_KEY);
    bool is_ambiguous =
        is_repeated || namesake != NULL || json_is_true(json_object_get(known, DUPLICATE_KEY));
    if (!is_ambiguous || is_kept(peers, known)) {
        remove_peer(peers, name);
        return;
    }

    snprintf(peers->doubted, sizeof peers->doubted, "%s", name);
    json_object_set_new(known, LINK_KEY, json_integer(IN_DOUBT));
    json_object_set_new(namesake, LINK_KEY, json_integer(IN_DOUBT));
    if (!uv_is_active((uv_handle_t *)&peers->timer)) {
        uv_timer_start(&peers->timer, on_report_timeout, REPORT_TIMEOUT_MS, 0);
    } else if (uv_timer_get_due_in(&peers->timer) < REPORT_TIMEOUT_MIN_MS) {
        uv_timer_start(&peers->timer, on_report_timeout, REPORT_TIMEOUT_MIN_MS, 0);
    }
}

// Whether two running processes use the same node name, judged from the stored announcement `old`
// and the received one `new`. An announcement from before the last outage does not count, because
// its process may have exited unnoticed.
static bool is_duplicate(const struct peers *peers, const json_t *old, const json_t *new)
{
    uint64_t before = incarnation_of(old), now = incarnation_of(new);
    if (old == NULL || !is_reported(peers, old) || peers->ignores_presence) {
        return false;
    }
    return (before != 0 && now != 0 && before != now) ||
           json_is_true(json_object_get(old, DUPLICATE_KEY));
}

// Whether the announcement `new` shows that its node is alive (rule H1). An MQTT broker may
// redeliver the announcement of a dead process. On such a transport, the result is true only if the
// same process was already confirmed as alive.
static bool is_confirmed(const struct peers *peers, const json_t *old, const json_t *new)
{
    return !peers->needs_confirmation || (json_is_true(json_object_get(old, CONFIRMED_KEY)) &&
                                          incarnation_of(old) == incarnation_of(new));
}

// Whether the metadata has changed, apart from the incarnation and the groups.
static bool differs(const json_t *known, const json_t *new)
{
    static const char *const keys[] = {"ip", "uuid", "tags", "addresses", "retry", "away", "wait"};
    json_t *old = about_of(known);
    bool differs = old == NULL;
    for (size_t i = 0; i < sizeof keys / sizeof *keys && !differs; i++) {
        const json_t *before = json_object_get(old, keys[i]), *now = json_object_get(new, keys[i]);
        differs = before != now && !json_equal(before, now);
    }
    json_decref(old);
    return differs;
}

static json_t *new_entry(const struct peers *peers, const char *text, const json_t *about)
{
    return json_pack("{s:s, s:I, s:I, s:i, s:o*}", TEXT_KEY, text, INCARNATION_KEY,
                     (json_int_t)incarnation_of(about), LINK_KEY, (json_int_t)peers->downs,
                     KEEPALIVE_KEY, keepalive_of(about), AGENT_KEY, agent_flag_of(about));
}

// Stores an announcement, which is `about` when parsed. Returns false if that is NULL or the table
// is full.
static bool store(struct peers *peers, const char *name, const char *text, const json_t *about)
{
    const json_t *old = json_object_get(peers->known, name);
    if (about == NULL || (old == NULL && json_object_size(peers->known) >= PEERS_MAX)) {
        return false;
    }
    bool is_answer = json_object_del(peers->asked, name) == 0;
    bool confirmed = is_answer || is_confirmed(peers, old, about), is_new = differs(old, about);
    bool has_expired = !is_answer && json_is_true(json_object_get(old, EXPIRED_KEY)) &&
                       incarnation_of(old) == incarnation_of(about);
    peers->has_unconfirmed |= !confirmed;
    json_t *entry = new_entry(peers, text, about);
    json_object_set_new(entry, DUPLICATE_KEY, json_boolean(is_duplicate(peers, old, about)));
    json_object_set_new(entry, CONFIRMED_KEY, json_boolean(confirmed));
    json_object_set_new(entry, EXPIRED_KEY, json_boolean(has_expired));
    json_object_set_new(peers->known, name, entry);
    if (is_new && trusted_entry(peers, name) == json_object_get(peers->known, name)) {
        peers->ops->changed(peers->context, name);
    }
    return true;
}

// Returns the entry of the last other process that has written the broker's record of this name on
// this connection, or NULL.
static json_t *find_namesake(const struct peers *peers, const char *name, const json_t *about)
{
    json_t *other = json_object_get(peers->known, name);
    if (!peers->needs_confirmation || incarnation_of(about) == 0) {
        return NULL;
    }
    if (incarnation_of(other) == incarnation_of(about)) {
        other = json_object_get(other, NAMESAKE_KEY);
    }
    if (incarnation_of(other) == 0) {
        return NULL;
    }
    return link_of(other) == (json_int_t)peers->downs || link_of(other) == IN_DOUBT ? other : NULL;
}

static bool shares_group(const struct peers *peers, const json_t *known)
{
    json_t *about = about_of(known);
    bool is_shared = peers->ops->shares_group(peers->context, about);
    json_decref(about);
    return is_shared;
}

// Makes `member` the node's entry, and keeps the announcement of another process beside it.
static void store_beside(struct peers *peers, const char *name, json_t *member, const char *text,
                         const json_t *about)
{
    json_t *member_about = about_of(member);
    bool is_new = differs(json_object_get(peers->known, name), member_about);
    json_decref(member_about);

    json_object_set_new(member, NAMESAKE_KEY, new_entry(peers, text, about));
    json_object_set(peers->known, name, member);
    peers->has_unconfirmed = true;
    if (is_new && !peers->is_sealed) {
        peers->ops->changed(peers->context, name);
    }
}

static void store_and_notify(struct peers *peers, const char *name, const char *text,
                             const json_t *about)
{
    if (store(peers, name, text, about) &&
        json_is_true(json_object_get(json_object_get(peers->known, name), CONFIRMED_KEY))) {
        notify_present(peers, name, about);
    }
}

static void on_announcement(struct peers *peers, const char *name, const char *text)
{
    json_t *about = parse(text);
    json_t *namesake = json_incref(find_namesake(peers, name, about));
    if (namesake == NULL) {
        store_and_notify(peers, name, text, about);
    } else if (shares_group(peers, namesake) && !peers->ops->shares_group(peers->context, about)) {
        // Rule J5: a process outside this link's groups shows nothing about the member.
        store_beside(peers, name, namesake, text, about);
    } else {
        store_and_notify(peers, name, text, about);
        json_object_del(namesake, NAMESAKE_KEY);
        json_object_set(json_object_get(peers->known, name), NAMESAKE_KEY, namesake);
    }
    json_decref(namesake);
    json_decref(about);
}

void peers_confirm(struct peers *peers, struct name name)
{
    char key[NAME_MAX_BYTES + 1] = "";
    memcpy(key, name.text, name.len);
    json_t *known = json_object_get(peers->known, key);
    if (known != NULL && !json_is_true(json_object_get(known, CONFIRMED_KEY)) &&
        !is_kept(peers, known)) {
        json_object_set_new(known, CONFIRMED_KEY, json_true());
        json_t *about = about_of(known);
        notify_present(peers, key, about);
        json_decref(about);
    }
}

// Handles a report that a node has joined or left one group. After its last group, the node's entry
// is deleted, but only once the group has been notified, because the group may read the metadata.
static void on_group_report(struct peers *peers, const char *group,
                            const struct actor_transport_peer *peer)
{
    json_t *old = json_object_get(json_object_get(peers->known, peer->name), GROUPS_KEY);
    json_t *groups = old != NULL ? json_incref(old) : json_object();
    json_t *about = parse(peer->about);
    bool is_stored = store(peers, peer->name, peer->about, about);
    notify_group(peers, group, peer);
    if (is_stored) {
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

// Makes room for `name` by evicting the oldest entry of a full table; no transport reports these
// nodes as gone, so entries could accumulate. Creates the table on first use.
static void evict_if_full(json_t **table, const char *name)
{
    if (*table == NULL) {
        *table = json_object();
    } else if (json_object_size(*table) >= PEERS_MAX && json_object_get(*table, name) == NULL) {
        json_object_del(*table, json_object_iter_key(json_object_iter(*table)));
    }
}

void peers_note_asked(struct peers *peers, const char *name)
{
    evict_if_full(&peers->asked, name);
    json_object_set_new(peers->asked, name, json_true());
}

// Stores metadata from an encrypted packet. Packets may be reordered, so the metadata is ignored if
// a newer version from the same process is already stored.
static void store_sealed(struct peers *peers, const char *name, const char *text)
{
    json_t *about = parse(text);
    const json_t *old = json_object_get(peers->sealed, name);
    json_int_t serial = json_integer_value(json_object_get(about, SERIAL_KEY));
    bool is_outdated = incarnation_of(old) == incarnation_of(about) &&
                       serial < json_integer_value(json_object_get(old, SERIAL_KEY));
    if (about != NULL && !is_outdated) {
        bool is_new = differs(trusted_entry(peers, name), about);
        evict_if_full(&peers->sealed, name);
        json_object_set_new(peers->sealed, name,
                            json_pack("{s:s, s:I, s:I, s:i, s:o*}", TEXT_KEY, text, INCARNATION_KEY,
                                      (json_int_t)incarnation_of(about), SERIAL_KEY, serial,
                                      KEEPALIVE_KEY, keepalive_of(about), AGENT_KEY,
                                      agent_flag_of(about)));
        if (is_new) {
            peers->ops->changed(peers->context, name);
        }
    }
    json_decref(about);
}

void peers_note_verified(struct peers *peers, const char *name, uint64_t incarnation)
{
    json_t *sealed = json_object_get(peers->sealed, name);
    if (sealed != NULL) {
        json_object_set_new(sealed, STALE_KEY, json_boolean(incarnation_of(sealed) != incarnation));
    }
}

void peers_store_metadata(struct peers *peers, const char *name, const char *text)
{
    if (!is_another(peers, name)) {
        return;
    }
    if (peers->is_sealed) {
        store_sealed(peers, name, text);
        return;
    }
    evict_if_full(&peers->known, name);
    json_t *about = parse(text);
    if (store(peers, name, text, about)) {
        json_t *known = json_object_get(peers->known, name);
        json_object_set_new(known, LINK_KEY, json_integer(FROM_PACKET));
        json_object_set_new(known, CONFIRMED_KEY, json_false());
    }
    json_decref(about);
}

void peers_remove_metadata(struct peers *peers, struct name name)
{
    char key[NAME_MAX_BYTES + 1] = "";
    memcpy(key, name.text, name.len);
    json_t *known = json_object_get(peers->known, key);
    if (json_integer_value(json_object_get(known, LINK_KEY)) == FROM_PACKET ||
        is_kept(peers, known)) {
        json_object_del(peers->known, key);
    } else if (peers->needs_confirmation) {
        json_object_set_new(known, EXPIRED_KEY, json_true());
    }
    json_object_del(peers->sealed, key);
}

void peers_on_report(struct peers *peers, const char *group,
                     const struct actor_transport_peer *peer)
{
    if (!is_another(peers, peer->name)) {
        return;
    }
    if (group != NULL) {
        on_group_report(peers, group, peer);
    } else if (!peer->here) {
        remove_or_doubt(peers, peer->name);
    } else if (peer->about != NULL) {
        on_announcement(peers, peer->name, peer->about);
    }
}

void peers_replay_presence(struct peers *peers, const char *group)
{
    const char *name;
    json_t *known;
    if (peers->ignores_presence) {
        return;
    }
    json_object_foreach(peers->known, name, known)
    {
        // Rule H1: the record of a process that has expired must be confirmed again.
        if (json_is_true(json_object_get(known, EXPIRED_KEY))) {
            json_object_del(known, EXPIRED_KEY);
            json_object_set_new(known, CONFIRMED_KEY, json_false());
            peers->has_unconfirmed = true;
        }
        json_t *about = about_of(known);
        if (lists_group(about, group) && json_is_true(json_object_get(known, CONFIRMED_KEY))) {
            notify(peers, (struct peers_presence){.name = name,
                                                  .incarnation = incarnation_of(about),
                                                  .here = true,
                                                  .group = group});
        }
        json_decref(about);
    }
}

// Returns the closing quote of a string in valid JSON, or the end of the text.
static const char *end_of_string(const char *at)
{
    while (*at != '"' && *at != '\0') {
        at += *at == '\\' ? 2 : 1;
    }
    return at;
}

// Whether a node's announcement lists the group as this library writes it. That avoids parsing
// every announcement of a large group, but misses a name that JSON escapes.
static bool plainly_lists_group(const json_t *known, const char *group)
{
    const char *text = json_string_value(json_object_get(known, TEXT_KEY));
    const char *key = text != NULL ? strstr(text, "\"groups\":[") : NULL;
    if (key == NULL || strchr(group, '\\') != NULL) {
        return false;
    }

    const size_t length = strlen(group);
    const char *separator = strchr(key, '[');
    while ((*separator == '[' || *separator == ',') && separator[1] == '"') {
        const char *name = separator + 2, *end = end_of_string(name);
        if ((size_t)(end - name) == length && memcmp(name, group, length) == 0) {
            return true;
        }
        separator = *end == '"' ? end + 1 : end;
    }
    return false;
}

static bool entry_lists_group(const json_t *known, const char *group)
{
    if (plainly_lists_group(known, group)) {
        return true;
    }
    json_t *about = about_of(known);
    bool is_listed = lists_group(about, group);
    json_decref(about);
    return is_listed;
}

void peers_list(const struct peers *peers, const char *group, actor_member_fn *tell, void *context)
{
    const char *name;
    json_t *known;
    if (peers->ignores_presence) {
        return;
    }
    json_object_foreach(peers->known, name, known)
    {
        json_int_t link = json_integer_value(json_object_get(known, LINK_KEY));
        if (link == (json_int_t)peers->downs && entry_lists_group(known, group)) {
            tell(context, name, 0);
        }
    }
}

bool peers_has_record(const struct peers *peers, const char *node)
{
    const json_t *link = json_object_get(json_object_get(peers->known, node), LINK_KEY);
    return link != NULL && json_integer_value(link) == (json_int_t)peers->downs;
}

uint32_t peers_count(const struct peers *peers, const char *group)
{
    const char *name;
    json_t *known;
    uint32_t count = 0;
    json_object_foreach(peers->ignores_presence ? NULL : peers->known, name, known)
    {
        json_int_t link = json_integer_value(json_object_get(known, LINK_KEY));
        count += link == (json_int_t)peers->downs && plainly_lists_group(known, group);
    }
    return count;
}

bool peers_has_foreign_record(const struct peers *peers, const char *node, const char *group)
{
    const json_t *known = json_object_get(peers->known, node);
    // The first test only saves the parsing, which would be needed for each heartbeat.
    return !plainly_lists_group(known, group) && !shares_group(peers, known);
}

// Returns the group's entry of an array in the order of `groups`, or 0.
static int64_t number_for_group(const json_t *about, const char *key, const char *group)
{
    size_t index;
    const json_t *name;
    json_array_foreach(json_object_get(about, "groups"), index, name)
    {
        if (json_is_string(name) && strcmp(json_string_value(name), group) == 0) {
            return json_integer_value(json_array_get(json_object_get(about, key), index));
        }
    }
    return 0;
}

// The records of an encrypted group count too: a forged one can only lengthen a wait.
int64_t peers_longest_lease_ns(const struct peers *peers, const char *group)
{
    const char *name;
    json_t *known;
    int64_t longest_ms = 0;
    json_object_foreach(peers->known, name, known)
    {
        json_int_t link = json_integer_value(json_object_get(known, LINK_KEY));
        const char *text = json_string_value(json_object_get(known, TEXT_KEY));
        if (link != (json_int_t)peers->downs || text == NULL) {
            continue;
        }
        // Most announcements of a large group state no lease, and need not be parsed.
        if (strstr(text, "\"" LEASES_KEY "\"") != NULL) {
            json_t *about = parse(text);
            longest_ms = MAX(longest_ms, number_for_group(about, LEASES_KEY, group));
            json_decref(about);
        }
    }
    return MIN(longest_ms, LEASE_MAX_MS) * NS_PER_MS;
}

// The records of an encrypted group count too: a forged flag takes no turn from a node that uses
// it, and leaves none without a holder.
bool peers_has_flag(const struct peers *peers, const char *node, enum peer_flag flag,
                    const char *group)
{
    const json_t *known = json_object_get(peers->known, node);
    const char *text = json_string_value(json_object_get(known, TEXT_KEY));
    char pattern[sizeof "\"turns\":true"];
    if (text == NULL) {
        return false;
    }

    // This runs for each member in each turn, so only a record with an array is parsed.
    snprintf(pattern, sizeof pattern, "\"%s\":true", flag_keys[flag]);
    if (strstr(text, pattern) != NULL) {
        return true;
    }
    snprintf(pattern, sizeof pattern, "\"%s\":[", flag_keys[flag]);
    if (strstr(text, pattern) == NULL) {
        return false;
    }

    json_t *about = parse(text);
    bool has_flag = number_for_group(about, flag_keys[flag], group) != 0;
    json_decref(about);
    return has_flag;
}

bool peers_has_metadata(const struct peers *peers, const char *node)
{
    const json_t *entry = trusted_entry(peers, node);
    return entry != NULL && !is_kept(peers, entry) &&
           !json_is_true(json_object_get(entry, STALE_KEY));
}

json_t *peers_get_metadata(const struct peers *peers, const char *node)
{
    return about_of(trusted_entry(peers, node));
}

int peers_format_metadata(const struct peers *peers, const char *node, char *json, size_t size)
{
    json_t *about = peers_get_metadata(peers, node);
    if (about == NULL) {
        about = json_incref(json_object_get(peers->departed, node));
    }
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
    uv_timer_start(&peers->timer, on_report_timeout, REPORT_TIMEOUT_MS, 0);
}

void peers_link_down(struct peers *peers)
{
    peers->downs++;
    json_object_clear(peers->asked);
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
    local_address_watch(&peers->addresses, loop, ops->addresses_changed, context);
}

void peers_close(struct peers *peers)
{
    uv_close((uv_handle_t *)&peers->timer, NULL);
    local_address_unwatch(&peers->addresses);
    json_decref(peers->known);
    json_decref(peers->sealed);
    json_decref(peers->asked);
    json_decref(peers->wait);
    free(peers->announced);
}
