// SPDX-License-Identifier: MIT
// The configuration of a link, filled by the public setters.
#ifndef LIB_CONFIG_LINK_CONFIG_H
#define LIB_CONFIG_LINK_CONFIG_H

#include "asyncactor/actor.h"
#include "asyncactor/transport.h"
#include "core/base/name.h"
#include "core/base/params.h"
#include "core/membership/silence_times.h"
#include "error.h"
#include "lib/bond/rules/bond_rules.h"
#include "link_url.h"
#include "station_ops.h"

enum {
    PREFIX_MAX = 128,
    TAGS_MAX = 16,
    TAG_KEY_MAX = 64,
    TAG_TEXT_MAX = 256,
    CLIENT_ID_MAX = 120,
    ADDRESS_MAX = 45, // an IPv6 address as text
    FILE_MAX = 255
};

// A key-value pair in this node's metadata.
struct tag {
    char key[TAG_KEY_MAX + 1];
    char text[TAG_TEXT_MAX + 1];
};

// The per-transport settings of a link.
struct transport_settings {
    struct url url;
    bool has_login; // `user` and `password` override the URL's
    char user[128], password[SECRET_MAX];
    char password_file[FILE_MAX + 1]; // this and the following paths are "" if not set
    char ca_file[FILE_MAX + 1], cert_file[FILE_MAX + 1], key_file[FILE_MAX + 1];
    char client_id[CLIENT_ID_MAX + 1]; // "": the default
};

// The settings that a broker's URL may have as options.
enum access_key { ACCESS_PASSWORD_FILE, ACCESS_CA, ACCESS_CERT, ACCESS_KEY, ACCESS_CLIENT_ID };
enum { ACCESS_KEYS = ACCESS_CLIENT_ID + 1 };

// The two sources of such a setting for the first transport. "": not given.
struct access_sources {
    char setter[FILE_MAX + 1], url[FILE_MAX + 1];
};

// The settings of a link. Only the public setters change them. An open link has its own copy, in
// which actor_link_set_tags() may replace the tags.
struct actor_link_config {
    char name[NAME_MAX_BYTES + 1];
    char prefix[PREFIX_MAX + 1];
    char keys_file[FILE_MAX + 1];       // the keys for packet encryption; "": none
    char state_directory[FILE_MAX + 1]; // "": none
    char address[ADDRESS_MAX + 1];      // the announced address or its interface; "": automatic
    char uuid[NAME_MAX_BYTES + 1];      // "": the node's name
    int64_t keepalive_ns;
    bool is_keepalive_set, is_minimal, is_metered;
    bool is_hold_set, wants_hold;             // the setter's value, which overrides the URLs
    bool wants_minimal;                       // as set; a station is minimal too
    const struct station_ops *station;        // NULL: the node is a member
    bool wants_station, is_quiet;             // as set; either makes the node a station
    int64_t report_every_ns, alive_within_ns; // of a station; 0: not set
    bool is_agent;
    bool limits_record; // even without a key
    int tag_count;
    struct tag tags[TAGS_MAX];
    const struct actor_transport_ops *ops; // NULL: the built-in transport for the scheme
    enum actor_log_level log_level;
    actor_log_fn *log;
    void *log_context;
    actor_announced_fn *announced; // NULL: no callback
    void *announced_context;
    struct config_errors errors;
    struct access_sources access[ACCESS_KEYS];
    unsigned transport_count;
    // Must be the last member: make_link() copies only the entries that are in use.
    struct transport_settings transports[BOND_MAX];
};

// The errors of a configuration, or NULL if the configuration is NULL.
#define CONFIG_ERRORS_OF(config) ((config) != NULL ? &(config)->errors : NULL)

// Returns the transport for the scheme of URL `index`, or NULL if none exists.
const struct actor_transport_ops *link_config_transport(const struct actor_link_config *config,
                                                        unsigned index);

// Whether the transport, which may be NULL, has a URL option with this key.
bool link_config_has_option(const struct actor_transport_ops *ops, const char *key);

struct link_kind link_config_kind(const struct actor_link_config *config);

// Parses a URL with its own login and files, as for actor_link_config_add_url(). Returns 0, or -1
// with a message in `error_text`.
int link_config_parse_url(struct transport_settings *to, const char *text, char *error_text,
                          size_t error_size);

// Erases and frees settings from malloc(), which may be NULL.
void link_config_free_settings(struct transport_settings *settings);

// Sets the address, the login and the TLS files in `to`, which then points into `own`.
void link_config_describe_server(const struct transport_settings *own,
                                 struct actor_transport_config *to);

// Erases the passwords. Call before freeing the configuration.
void link_config_wipe(struct actor_link_config *config);

#endif
