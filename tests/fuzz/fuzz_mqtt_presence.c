// SPDX-License-Identifier: MIT
// Fuzzes the presence records and queries of MQTT, up to the link's table of peers. Each line is
// "KIND NAME PAYLOAD", for the topic PREFIX/@/NAME. KIND is `r` for a retained message, `d` for an
// outage, `c` for a packet from the node, and anything else for a live message.
#include "input_lines.h"
#include "lib/link/peers.h"
#include "transports/mqtt/mqtt_presence.h"

#include <jansson.h>
#include <stdio.h>
#include <uv.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

#define TOPIC_START "actor/@/"

enum { ABOUT_MAX = 4096 };

static uv_loop_t loop;
static struct peers peers;
static struct actor_link_config *link_config;

// --- The link's side -----------------------------------------------------------------------------

static void on_presence(void *context, const struct peers_presence *presence)
{
    (void)context;
    assert(name_is_valid(name_of(presence->name)));
    assert(strcmp(presence->name, "self") != 0);
    assert(presence->about == NULL || json_is_object(presence->about));
    (void)peers_presence_concerns(presence, "g");
}

static void on_changed(void *context, const char *node)
{
    char text[ABOUT_MAX];
    (void)context;
    const int len = peers_format_metadata(&peers, node, text, sizeof text);
    assert(len == ACTOR_EINVAL || (size_t)len == strlen(text));
    (void)peers_keepalive_s(&peers, node);
}

static bool is_watched(void *context, const char *node)
{
    (void)context;
    return node[0] == 'a';
}

static void ignore(void *context)
{
    (void)context;
}

// --- The transport's side ------------------------------------------------------------------------

// A name from a topic may be logged.
static void check_name(void *host, const char *name)
{
    (void)host;
    assert(strlen(name) <= NAME_MAX_BYTES);
    for (const char *at = name; *at != '\0'; at++) {
        assert((unsigned char)*at >= ' ');
    }
}

static void on_peer(void *host, const char *group, const struct actor_transport_peer *peer)
{
    check_name(host, peer->name);
    assert(peer->about == NULL || strlen(peer->about) <= ABOUT_MAX);
    peers_on_report(&peers, group, peer);
}

static void on_asked(void *host, const char *name)
{
    (void)host;
    assert(strlen(name) <= NAME_MAX_BYTES);
    if (name_is_valid(name_of(name))) {
        peers_note_asked(&peers, name);
    }
}

static void on_own(void *host, const char *about)
{
    (void)host;
    assert(about == NULL || strlen(about) <= ABOUT_MAX);
}

static void on_send(void *context, const char *topic, const void *bytes, size_t len, bool retain,
                    unsigned expiry_s)
{
    (void)context;
    (void)bytes;
    (void)retain;
    (void)expiry_s;
    assert(strncmp(topic, TOPIC_START, strlen(TOPIC_START)) == 0);
    assert(len == 0 || strcmp(topic, TOPIC_START "self") == 0); // it only clears other records
}

// --- Inputs --------------------------------------------------------------------------------------

static void receive(struct mqtt_presence *presence, const char *name, struct span payload,
                    bool is_retained)
{
    char *topic = NULL;
    uint8_t *bytes = span_copy(payload);
    const int len = asprintf(&topic, TOPIC_START "%s", name);
    assert(len > 0);

    const bool is_taken = mqtt_presence_receive(presence, topic, bytes, payload.len, is_retained);
    assert(is_taken);
    free(topic);
    free(bytes);
}

static void play(struct mqtt_presence *presence, struct span line)
{
    struct span kind_word = span_take(&line, ' ');
    const uint8_t kind = span_take_byte(&kind_word);
    char *name = span_text(span_take(&line, ' '));

    if (kind == 'd') {
        mqtt_presence_down(presence);
        peers_link_down(&peers);
        mqtt_presence_up(presence, true);
    } else if (kind == 'c' && name_is_valid(name_of(name))) {
        peers_confirm(&peers, name_of(name));
    } else {
        receive(presence, name, line, kind == 'r');
    }
    free(name);
}

static bool shares_group(void *context, const json_t *about)
{
    (void)context;
    return json_array_size(json_object_get(about, "groups")) > 0;
}

static void open_peers(void)
{
    static const struct peers_ops ops = {.addresses_changed = ignore,
                                         .presence = on_presence,
                                         .presence_complete = ignore,
                                         .changed = on_changed,
                                         .is_watched = is_watched,
                                         .shares_group = shares_group};
    uv_loop_init(&loop);
    link_config = actor_link_config_new();
    actor_link_config_set_name(link_config, "self");
    peers.needs_confirmation = peers.is_checked = true;
    peers_open(&peers, &loop, link_config, &ops, NULL);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static const struct actor_transport_host_ops host_ops = {.peer = on_peer};
    static const struct transport_record_ops record_ops = {
        .asked = on_asked, .retained = check_name, .own = on_own};
    static const struct actor_transport_config config = {
        .loop = &loop, .host_ops = &host_ops, .name = "self", .prefix = "actor"};
    if (link_config == NULL) {
        open_peers();
    }

    struct mqtt_presence *presence = mqtt_presence_new(&config, on_send, NULL);
    assert(presence != NULL);
    mqtt_presence_watch(presence, &record_ops);
    mqtt_presence_announce(presence, "{}");
    mqtt_presence_up(presence, true);
    for (struct span rest = {data, size}; rest.len > 0;) {
        play(presence, span_take(&rest, '\n'));
    }

    (void)peers_count(&peers, "g");
    peers_replay_presence(&peers, "g");
    peers_remove_unreported(&peers);
    peers_link_down(&peers);
    json_object_clear(peers.known);
    mqtt_presence_close(presence, ignore);
    uv_run(&loop, UV_RUN_NOWAIT);
    return 0;
}
