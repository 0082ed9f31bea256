// SPDX-License-Identifier: MIT
// The public setters of a link's configuration, and their validation.
#include "link_config.h"
#include "asyncactor/client.h"
#include "asyncactor/presence.h"
#include "base/format/url.h"
#include "base/os/endpoint.h"
#include "lib/private/agent_calls.h"
#include "lib/station/rules/station_rules.h"
#include "transports/retry_pace.h"

#include <net/if.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <unistd.h>

#define KEEPALIVE_DEFAULT_NS (5 * NS_PER_S)
#define KEEPALIVE_MINIMAL_PROFILE_NS (120 * NS_PER_S)
#define KEEPALIVE_MIN_NS NS_PER_S
#define KEEPALIVE_MAX_NS (3600 * NS_PER_S)

static void set_host_name(struct actor_link_config *config)
{
    char host[256] = "";
    gethostname(host, sizeof host - 1);
    host[strcspn(host, ".")] = '\0';
    if (!name_is_valid(name_of(host))) {
        strcpy(host, "localhost");
    }
    memcpy(config->name, host, strlen(host) + 1);
}

struct actor_link_config *actor_link_config_new(void)
{
    struct actor_link_config *config = calloc(1, sizeof *config);
    if (config == NULL) {
        return NULL;
    }
    set_host_name(config);
    strcpy(config->prefix, "actor");
    strcpy(config->transports[0].url.scheme, "local");
    strcpy(config->transports[0].url.text, "local:");
    config->transport_count = 1;
    config->keepalive_ns = KEEPALIVE_DEFAULT_NS;
    config->log_level = ACTOR_LOG_NOTICE;
    return config;
}

void link_config_wipe(struct actor_link_config *config)
{
    for (unsigned i = 0; i < BOND_MAX; i++) {
        struct transport_settings *settings = &config->transports[i];
        explicit_bzero(settings->url.password, sizeof settings->url.password);
        explicit_bzero(settings->password, sizeof settings->password);
    }
}

void actor_link_config_free(struct actor_link_config *config)
{
    if (config != NULL) {
        link_config_wipe(config);
    }
    free(config);
}

const char *actor_link_config_why(const struct actor_link_config *config)
{
    return config != NULL ? config->errors.message : actor_strerror(ACTOR_ENOMEM);
}

int actor_link_config_set_name(struct actor_link_config *config, const char *name)
{
    if (config == NULL || name == NULL) {
        return config_error_null(CONFIG_ERRORS_OF(config), __func__);
    }
    if (!name_is_valid(name_of(name))) {
        return config_error(&config->errors, __func__,
                            "a node's name must be 1 to 64 bytes of UTF-8, without control "
                            "characters, '/', '+' or '#'");
    }
    memcpy(config->name, name, strlen(name) + 1);
    return config_error_clear(&config->errors, __func__);
}

struct access_field {
    const char *prefix; // of the URL option
    char *member;
    size_t size;
};

static struct access_field access_field(struct transport_settings *of, enum access_key key)
{
    const struct access_field fields[ACCESS_KEYS] = {
        [ACCESS_PASSWORD_FILE] = {"password-file=", of->password_file, sizeof of->password_file},
        [ACCESS_CA] = {"ca=", of->ca_file, sizeof of->ca_file},
        [ACCESS_CERT] = {"cert=", of->cert_file, sizeof of->cert_file},
        [ACCESS_KEY] = {"key=", of->key_file, sizeof of->key_file},
        [ACCESS_CLIENT_ID] = {"client-id=", of->client_id, sizeof of->client_id}};
    return fields[key];
}

// Replaces `source`, one of `config->access[key]`. The setter overrides the URL, whichever comes
// first. The caller has checked the length.
static void set_access(struct actor_link_config *config, enum access_key key, char *source,
                       const char *text)
{
    const struct access_sources *sources = &config->access[key];
    memcpy(source, text, strlen(text) + 1);
    const char *chosen = sources->setter[0] != '\0' ? sources->setter : sources->url;
    memmove(access_field(config->transports, key).member, chosen, strlen(chosen) + 1);
}

// Accepts any URL scheme, because the application may still install a custom transport for it.
// actor_link_config_check() checks the scheme later.
int actor_link_config_set_url(struct actor_link_config *config, const char *text)
{
    char error_text[ERROR_MESSAGE_MAX];
    struct transport_settings parsed = {0};
    if (config == NULL || text == NULL) {
        return config_error_null(CONFIG_ERRORS_OF(config), __func__);
    }
    // A custom transport may have options of its own with the same keys.
    const struct actor_transport_info *info = actor_transport_describe(text);
    bool is_broker = info != NULL && info->ops->publish != NULL;
    int error = is_broker ? link_config_parse_url(&parsed, text, error_text, sizeof error_text)
                          : url_parse(text, &parsed.url, error_text, sizeof error_text);
    if (error == 0) {
        config->transports[0].url = parsed.url;
        for (enum access_key key = 0; (int)key < ACCESS_KEYS; key++) {
            set_access(config, key, config->access[key].url, access_field(&parsed, key).member);
        }
    }
    explicit_bzero(parsed.url.password, sizeof parsed.url.password);
    return error == 0 ? config_error_clear(&config->errors, __func__)
                      : config_error(&config->errors, __func__, "%s", error_text);
}

// Returns the member of `to` that stores the URL option "KEY=VALUE", and writes its size. Returns
// NULL if no member belongs to KEY.
static char *setting_for(struct transport_settings *to, const char *option, size_t *size)
{
    for (enum access_key key = 0; (int)key < ACCESS_KEYS; key++) {
        const struct access_field field = access_field(to, key);
        if (strncmp(option, field.prefix, strlen(field.prefix)) == 0) {
            *size = field.size;
            return field.member;
        }
    }
    return NULL;
}

// Removes the options password-file, ca, cert, key and client-id from `url`, and stores their
// values in `to`. Returns false if one of them is invalid or repeated.
static bool take_settings(struct transport_settings *to, char *url)
{
    char *query = strncmp(url, "local:", 6) != 0 ? strchr(url, '?') : NULL;
    if (query == NULL) {
        return true;
    }
    for (char *at = query; *at != '\0';) {
        size_t size = 0, len = 1 + strcspn(at + 1, "&");
        char *member = setting_for(to, at + 1, &size);
        if (member == NULL) {
            *at = at == query ? '?' : '&';
            at += len;
            continue;
        }
        const char *text = strchr(at, '=') + 1;
        const struct url_span span = {text, (size_t)(at + len - text)};
        if (member[0] != '\0' || span.len == 0 || !url_decode(member, size, span) ||
            !text_is_plain(member, strlen(member))) {
            return false;
        }
        memmove(at, at + len, strlen(at + len) + 1);
    }
    return true;
}

int link_config_parse_url(struct transport_settings *to, const char *text, char *error_text,
                          size_t error_size)
{
    char *url = strdup(text);
    int error = -1;
    *to = (struct transport_settings){0};
    if (url == NULL) {
        snprintf(error_text, error_size, "out of memory");
        return -1;
    }
    if (take_settings(to, url)) {
        error = url_parse(url, &to->url, error_text, error_size);
    } else {
        snprintf(error_text, error_size,
                 "the options password-file, ca, cert and key take one path of 1 to %d bytes, and "
                 "client-id takes 1 to %d bytes",
                 FILE_MAX, CLIENT_ID_MAX);
    }
    explicit_bzero(url, strlen(text));
    free(url);
    return error;
}

void link_config_free_settings(struct transport_settings *settings)
{
    if (settings != NULL) {
        explicit_bzero(settings, sizeof *settings);
    }
    free(settings);
}

int actor_link_config_add_url(struct actor_link_config *config, const char *text)
{
    char error_text[ERROR_MESSAGE_MAX];
    if (config == NULL || text == NULL) {
        return config_error_null(CONFIG_ERRORS_OF(config), __func__);
    }
    if (config->transport_count == BOND_MAX) {
        return config_error(&config->errors, __func__,
                            "at most %d links can be added to the main transport", BOND_MAX - 1);
    }
    if (link_config_parse_url(&config->transports[config->transport_count], text, error_text,
                              sizeof error_text) != 0) {
        return config_error(&config->errors, __func__, "%s", error_text);
    }
    config->transport_count++;
    // Do not clear this setter's earlier error: an invalid URL added before must stay an error.
    return ACTOR_OK;
}

int actor_link_config_set_prefix(struct actor_link_config *config, const char *prefix)
{
    if (config == NULL || prefix == NULL) {
        return config_error_null(CONFIG_ERRORS_OF(config), __func__);
    }
    size_t len = strlen(prefix);
    bool bad = len == 0 || len > PREFIX_MAX || strpbrk(prefix, "+#") != NULL || prefix[0] == '/' ||
               prefix[0] == '$' || prefix[len - 1] == '/' || !text_is_plain(prefix, len);
    if (bad) {
        return config_error(&config->errors, __func__,
                            "a prefix must be 1 to %d bytes of UTF-8 and must not contain control "
                            "characters, '+' or '#', start with '/' or '$', or end with '/'",
                            PREFIX_MAX);
    }
    memcpy(config->prefix, prefix, len + 1);
    return config_error_clear(&config->errors, __func__);
}

int actor_link_config_set_login(struct actor_link_config *config, const char *user,
                                const char *password)
{
    user = user != NULL ? user : "";
    password = password != NULL ? password : "";
    if (config == NULL) {
        return config_error_null(NULL, __func__);
    }
    if (strlen(user) >= sizeof config->transports[0].user ||
        strlen(password) >= sizeof config->transports[0].password) {
        return config_error(&config->errors, __func__,
                            "the user must be under %zu bytes, and the password under %d",
                            sizeof config->transports[0].user, SECRET_MAX);
    }
    explicit_bzero(config->transports[0].password,
                   sizeof config->transports[0].password); // the old password may be longer
    memcpy(config->transports[0].user, user, strlen(user) + 1);
    memcpy(config->transports[0].password, password, strlen(password) + 1);
    config->transports[0].has_login = true;
    return config_error_clear(&config->errors, __func__);
}

static int check_path(struct actor_link_config *config, const char *setter, const char *path)
{
    if (path != NULL && strlen(path) > FILE_MAX) {
        return config_error(&config->errors, setter, "a file path must be at most %d bytes",
                            FILE_MAX);
    }
    return config_error_clear(&config->errors, setter);
}

// Sets the path member at `offset` in the configuration.
static int set_file(struct actor_link_config *config, const char *setter, size_t offset,
                    const char *path)
{
    if (config == NULL) {
        return config_error_null(NULL, setter);
    }
    int error = check_path(config, setter, path);
    if (error == ACTOR_OK) {
        snprintf((char *)config + offset, FILE_MAX + 1, "%s", path != NULL ? path : "");
    }
    return error;
}

static int set_access_file(struct actor_link_config *config, const char *setter,
                           enum access_key key, const char *path)
{
    if (config == NULL) {
        return config_error_null(NULL, setter);
    }
    int error = check_path(config, setter, path);
    if (error == ACTOR_OK) {
        set_access(config, key, config->access[key].setter, path != NULL ? path : "");
    }
    return error;
}

int actor_link_config_set_password_file(struct actor_link_config *config, const char *path)
{
    return set_access_file(config, __func__, ACCESS_PASSWORD_FILE, path);
}

// An empty name usually comes from an unset variable, and must not turn a protection off.
static int refuse_empty_name(struct actor_link_config *config, const char *setter,
                             const char *otherwise)
{
    return config_error(&config->errors, setter,
                        "the file's name is empty; name a file, or leave the setting out to %s",
                        otherwise);
}

int actor_link_config_set_keys(struct actor_link_config *config, const char *path)
{
    if (config != NULL && path != NULL && path[0] == '\0') {
        return refuse_empty_name(config, __func__, "run without encryption");
    }
    return set_file(config, __func__, offsetof(struct actor_link_config, keys_file), path);
}

int actor_link_config_set_state_directory(struct actor_link_config *config, const char *path)
{
    return set_file(config, __func__, offsetof(struct actor_link_config, state_directory), path);
}

int actor_link_config_set_ca(struct actor_link_config *config, const char *path)
{
    if (config != NULL && path != NULL && path[0] == '\0') {
        return refuse_empty_name(config, __func__, "trust the system's authorities");
    }
    return set_access_file(config, __func__, ACCESS_CA, path);
}

int actor_link_config_set_cert(struct actor_link_config *config, const char *path)
{
    return set_access_file(config, __func__, ACCESS_CERT, path);
}

int actor_link_config_set_key(struct actor_link_config *config, const char *path)
{
    return set_access_file(config, __func__, ACCESS_KEY, path);
}

int actor_link_config_set_client_id(struct actor_link_config *config, const char *text)
{
    if (config == NULL || text == NULL) {
        return config_error_null(CONFIG_ERRORS_OF(config), __func__);
    }
    size_t len = strlen(text);
    if (len == 0 || len > CLIENT_ID_MAX || !text_is_plain(text, len)) {
        return config_error(&config->errors, __func__,
                            "a client identifier must be 1 to %d bytes of UTF-8, without control "
                            "characters",
                            CLIENT_ID_MAX);
    }
    set_access(config, ACCESS_CLIENT_ID, config->access[ACCESS_CLIENT_ID].setter, text);
    return config_error_clear(&config->errors, __func__);
}

int actor_link_config_set_hold(struct actor_link_config *config, bool hold)
{
    if (config == NULL) {
        return config_error_null(NULL, __func__);
    }
    config->wants_hold = hold;
    config->is_hold_set = true;
    return ACTOR_OK;
}

bool link_config_has_option(const struct actor_transport_ops *ops, const char *key)
{
    const char *const *known = ops != NULL ? ops->options : NULL;
    while (known != NULL && *known != NULL && strcmp(*known, key) != 0) {
        known++;
    }
    return known != NULL && *known != NULL;
}

// A custom transport may have an option of its own with the same key.
static const char *hold_option(const struct actor_link_config *config, unsigned index)
{
    const char *value = url_option(&config->transports[index].url, URL_HOLD);
    if (value == NULL || link_config_has_option(link_config_transport(config, index), URL_HOLD)) {
        return "no";
    }
    return value;
}

bool actor_link_config_hold(const struct actor_link_config *config)
{
    if (config == NULL) {
        return false;
    }
    if (config->is_hold_set) {
        return config->wants_hold;
    }

    for (unsigned i = 0; i < config->transport_count; i++) {
        if (strcmp(hold_option(config, i), "yes") == 0) {
            return true;
        }
    }
    return false;
}

int actor_link_config_set_keepalive(struct actor_link_config *config, int64_t keepalive_ns)
{
    if (config == NULL) {
        return config_error_null(CONFIG_ERRORS_OF(config), __func__);
    }
    if (keepalive_ns < KEEPALIVE_MIN_NS || keepalive_ns > KEEPALIVE_MAX_NS) {
        return config_error(&config->errors, __func__, "keepalive must be 1 to 3600 s");
    }
    config->keepalive_ns = keepalive_ns;
    config->is_keepalive_set = true;
    return config_error_clear(&config->errors, __func__);
}

int actor_link_config_set_minimal(struct actor_link_config *config, bool minimal)
{
    if (config == NULL) {
        return config_error_null(CONFIG_ERRORS_OF(config), __func__);
    }
    config->wants_minimal = minimal;
    config->is_minimal = minimal || config->station != NULL;
    if (!config->is_keepalive_set) {
        config->keepalive_ns =
            config->is_minimal ? KEEPALIVE_MINIMAL_PROFILE_NS : KEEPALIVE_DEFAULT_NS;
    }
    return ACTOR_OK;
}

int actor_link_config_set_metered(struct actor_link_config *config, bool metered)
{
    if (config == NULL) {
        return config_error_null(CONFIG_ERRORS_OF(config), __func__);
    }
    config->is_metered = metered;
    return ACTOR_OK;
}

void actor_link_config_retry_delays(const struct actor_link_config *config, bool is_urgent,
                                    int64_t *failed_ns, int64_t *refused_ns)
{
    if (config == NULL || failed_ns == NULL || refused_ns == NULL) {
        return;
    }
    int64_t limit_ns = 0;
    if (config->station != NULL) {
        limit_ns = station_retry_max_ns(config->report_every_ns / NS_PER_S, false);
    }
    const struct retry_pace pace = {.is_metered = config->is_metered || config->is_minimal,
                                    .limit_ms = (uint64_t)(limit_ns / NS_PER_MS),
                                    .is_urgent = is_urgent,
                                    .keepalive_ms = (uint64_t)(config->keepalive_ns / NS_PER_MS)};
    // Jitter adds up to a quarter to the short delays.
    *failed_ns = (int64_t)MAX(retry_pace_max_ms(&pace, false), RETRY_MAX_MS * 5 / 4) * NS_PER_MS;
    *refused_ns =
        (int64_t)MAX(retry_pace_max_ms(&pace, true), RETRY_REFUSED_MS * 5 / 4) * NS_PER_MS;
}

struct link_kind link_config_kind(const struct actor_link_config *config)
{
    struct link_kind kind = {.is_encrypted = config->keys_file[0] != '\0',
                             .saves_traffic = config->is_minimal || config->is_metered,
                             .keepalive_ns = config->keepalive_ns};
    for (unsigned i = 0; i < config->transport_count; i++) {
        const struct actor_transport_ops *ops = link_config_transport(config, i);
        if (ops != NULL) {
            kind.has_broker |= ops->lingers && ops->publish != NULL;
            kind.misses_crashes |= ops->ghosts;
            // A member is reported as gone only if all transports can report that (rule B4).
            kind.lacks_presence |= ops->announce == NULL;
        }
    }
    return kind;
}

int actor_link_config_set_tag(struct actor_link_config *config, const char *key, const char *text)
{
    if (config == NULL || key == NULL || text == NULL) {
        return config_error_null(CONFIG_ERRORS_OF(config), __func__);
    }
    size_t key_len = strlen(key), text_len = strlen(text);
    int i = 0;
    if (key_len == 0 || key_len > TAG_KEY_MAX || !text_is_plain(key, key_len) ||
        text_len > TAG_TEXT_MAX || !text_is_plain(text, text_len)) {
        return config_error(&config->errors, __func__,
                            "a tag's key must be 1 to %d bytes and its text at most %d, of UTF-8 "
                            "without control characters",
                            TAG_KEY_MAX, TAG_TEXT_MAX);
    }
    while (i < config->tag_count && strcmp(config->tags[i].key, key) != 0) {
        i++;
    }
    if (i == TAGS_MAX) {
        return config_error(&config->errors, __func__, "a node has at most %d tags", TAGS_MAX);
    }
    memcpy(config->tags[i].key, key, key_len + 1);
    memcpy(config->tags[i].text, text, text_len + 1);
    config->tag_count += i == config->tag_count;
    // Do not clear this setter's earlier error: an invalid tag added before must stay an error.
    return ACTOR_OK;
}

// Accepts an IP address or an interface name. Text that looks like an address must be valid, but
// the interface need not exist yet.
static bool is_address(const char *text)
{
    bool is_ip = endpoint_is_ip(text);
    bool is_name = text[0] != '\0' && strlen(text) < IF_NAMESIZE &&
                   strpbrk(text, "/: \t") == NULL && strspn(text, "0123456789.") < strlen(text);
    return is_ip ? strcmp(text, "0.0.0.0") != 0 && strcmp(text, "::") != 0
                 : is_name && text_is_plain(text, strlen(text));
}

int actor_link_config_set_address(struct actor_link_config *config, const char *text)
{
    if (config == NULL || text == NULL) {
        return config_error_null(CONFIG_ERRORS_OF(config), __func__);
    }
    if (!is_address(text)) {
        return config_error(&config->errors, __func__,
                            "address must be an IP address, or the name of an interface");
    }
    memcpy(config->address, text, strlen(text) + 1);
    return config_error_clear(&config->errors, __func__);
}

int actor_link_config_set_uuid(struct actor_link_config *config, const char *text)
{
    if (config == NULL || text == NULL) {
        return config_error_null(CONFIG_ERRORS_OF(config), __func__);
    }
    size_t len = strlen(text);
    if (len == 0 || len > NAME_MAX_BYTES || !text_is_plain(text, len)) {
        return config_error(&config->errors, __func__,
                            "uuid must be 1 to %d bytes of UTF-8, without control characters",
                            NAME_MAX_BYTES);
    }
    memcpy(config->uuid, text, len + 1);
    return config_error_clear(&config->errors, __func__);
}

void actor_link_config_set_agent(struct actor_link_config *config, bool is_agent)
{
    if (config != NULL) {
        config->is_agent = is_agent;
    }
}

void link_config_limit_record(struct actor_link_config *config)
{
    config->limits_record = true;
}

void actor_link_config_set_announced(struct actor_link_config *config,
                                     actor_announced_fn *announced, void *context)
{
    if (config != NULL) {
        config->announced = announced;
        config->announced_context = context;
    }
}

int actor_link_config_set_transport(struct actor_link_config *config,
                                    const struct actor_transport_ops *ops)
{
    if (config == NULL || ops == NULL) {
        return config_error_null(CONFIG_ERRORS_OF(config), __func__);
    }
    if (ops->open == NULL || ops->join == NULL || ops->leave == NULL || ops->send == NULL ||
        ops->close == NULL) {
        return config_error(
            &config->errors, __func__,
            "a transport must define the functions open, join, leave, send and close");
    }
    config->ops = ops;
    return config_error_clear(&config->errors, __func__);
}

void actor_link_config_set_log(struct actor_link_config *config, enum actor_log_level level,
                               actor_log_fn *log, void *context)
{
    if (config == NULL) {
        return;
    }
    config->log_level = level;
    config->log = log;
    config->log_context = context;
}

// Whether the custom transport `ops`, which may be NULL, lists this URL scheme.
static bool serves(const struct actor_transport_ops *ops, const char *scheme)
{
    const char *const *known = ops != NULL ? ops->schemes : NULL;
    while (known != NULL && *known != NULL && strcmp(*known, scheme) != 0) {
        known++;
    }
    return known != NULL && *known != NULL;
}

const struct actor_transport_ops *link_config_transport(const struct actor_link_config *config,
                                                        unsigned index)
{
    const char *scheme = config->transports[index].url.scheme;
    return serves(config->ops, scheme) ? config->ops : actor_transport_find(scheme);
}

static const char *text_or_null(const char *text)
{
    return text[0] != '\0' ? text : NULL;
}

void link_config_describe_server(const struct transport_settings *own,
                                 struct actor_transport_config *to)
{
    to->scheme = own->url.scheme;
    to->address = own->url.address;
    to->port = own->url.port;
    to->user = text_or_null(own->has_login ? own->user : own->url.user);
    to->password = text_or_null(own->has_login ? own->password : own->url.password);
    to->password_file = text_or_null(own->password_file);
    to->ca_file = text_or_null(own->ca_file);
    to->cert_file = text_or_null(own->cert_file);
    to->key_file = text_or_null(own->key_file);
}

static int check_transport(struct actor_link_config *config, unsigned index)
{
    const struct actor_transport_ops *ops = link_config_transport(config, index);
    const struct url *url = &config->transports[index].url;
    if (ops == NULL) {
        return config_error(&config->errors, NULL,
                            "URL %s: this build has no such transport; check the spelling",
                            url->scheme);
    }
    const char *hold = hold_option(config, index);
    if (strcmp(hold, "yes") != 0 && strcmp(hold, "no") != 0) {
        return config_error(&config->errors, NULL, "URL %s: write hold=yes or hold=no",
                            url->scheme);
    }
    if (config->transport_count > 1 && ops->encoding != ACTOR_TRANSPORT_CBOR) {
        return config_error(&config->errors, NULL,
                            "URL %s: this transport has its own encoding, and cannot be one of "
                            "several links",
                            url->scheme);
    }
    for (unsigned i = 0; i < index; i++) {
        if (strcmp(url->text, config->transports[i].url.text) == 0) {
            return config_error(&config->errors, NULL, "the link %.400s is given twice", url->text);
        }
    }
    return ACTOR_OK;
}

// Returns why the settings do not suit a station, or suit only a station; or NULL.
static const char *check_station(const struct actor_link_config *config)
{
    if (config->station != NULL) {
        return config->station->check_link(config);
    }
    if (config->report_every_ns != 0) {
        return "only a station sends reports; remove report-every, or use the profile quiet";
    }
    if (config->alive_within_ns != 0) {
        return "only a station has alive_within; remove it, or make this node a station";
    }
    return NULL;
}

int actor_link_config_check(struct actor_link_config *config)
{
    if (config == NULL) {
        return config_error_null(NULL, __func__);
    }
    int error = config_error_check(&config->errors);
    const char *problem = check_station(config);
    if (error == ACTOR_OK && problem != NULL) {
        error = config_error(&config->errors, NULL, "%s", problem);
    }
    for (unsigned i = 0; i < config->transport_count && error == ACTOR_OK; i++) {
        error = check_transport(config, i);
    }
    if (error == ACTOR_OK && config->transport_count > 1 && config->keys_file[0] == '\0') {
        error = config_error(&config->errors, NULL,
                             "several links need a key file (--key-file, made by actorctl keygen), "
                             "because duplicate packets are detected by the encryption layer");
    }
    return error;
}
