// SPDX-License-Identifier: MIT
#include "mistakes.h"

#include "base/format/url.h"
#include "base/os/endpoint.h"
#include "base/os/path.h"
#include "base/os/secret_file.h"
#include "base/util/time_units.h"
#include "daemon/config/raw_values.h"
#include "daemon/devices/rules/watch_families.h"
#include "daemon/modules/modules.h"

#include "asyncactor/transport.h"

#include <ctype.h>
#include <errno.h>
#include <ifaddrs.h>
#include <limits.h>
#include <net/if.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#define SERF_GAP_MIN_NS (800 * NS_PER_MS) // an event can need three gossip rounds of 0.2 s

struct review {
    const struct settings *settings;
    const char *transport; // the main URL
    struct diagnostics *warnings;
};

static const char *text_of(const struct review *review, const char *name)
{
    return raw_values_text(review->settings->raw_values, name);
}

static bool is_setting(const struct raw_value *raw, const char *name)
{
    return strcmp(raw->setting->name, name) == 0;
}

static bool is_any_setting(const struct raw_value *raw, const char *const *names)
{
    while (*names != NULL && !is_setting(raw, *names)) {
        names++;
    }
    return *names != NULL;
}

// --- URLs and addresses --------------------------------------------------------------------------

static bool starts_with(const char *text, const char *prefix)
{
    return strncmp(text, prefix, strlen(prefix)) == 0;
}

static bool has_tls(const char *url)
{
    return starts_with(url, "mqtts:") || starts_with(url, "wss:");
}

static bool has_topics(const char *url)
{
    const struct actor_transport_info *info = actor_transport_describe(url);
    return info != NULL && info->ops->publish != NULL;
}

// Returns false if the URL has no option "KEY=VALUE"; `key` includes the equals sign.
static bool find_option(const char *url, const char *key, char value[PATH_MAX])
{
    for (const char *at = strchr(url, '?'); at != NULL; at = strchr(at + 1, '&')) {
        if (starts_with(at + 1, key)) {
            const char *text = at + 1 + strlen(key);
            const struct url_span span = {text, strcspn(text, "&")};
            return url_decode(value, PATH_MAX, span);
        }
    }
    return false;
}

// `text` begins with "[USER@]HOST[:PORT]".
static bool is_loopback(const char *text)
{
    char host[256];
    struct endpoint endpoint;
    if (!url_decode(host, sizeof host, url_split_authority(text, strcspn(text, "/?")).host)) {
        return false;
    }
    return strcmp(host, "localhost") == 0 ||
           (endpoint_from_ip(&endpoint, host, 0) && endpoint_is_local(&endpoint.any));
}

static bool leaves_host(const char *url)
{
    const char *slashes = strstr(url, "://");
    return slashes != NULL && !starts_with(url, "local:") && !is_loopback(slashes + 3);
}

static bool lacks_interface(const char *name)
{
    return if_nametoindex(name) == 0 && errno == ENODEV;
}

static bool lacks_address(const char *ip)
{
    struct endpoint endpoint;
    struct ifaddrs *interfaces;
    char wanted[INET6_ADDRSTRLEN], own[INET6_ADDRSTRLEN];
    if (!endpoint_from_ip(&endpoint, ip, 0) || endpoint_is_local(&endpoint.any) ||
        getifaddrs(&interfaces) != 0) {
        return false;
    }
    bool lacks = endpoint_format_ip(&endpoint.any, wanted);
    for (const struct ifaddrs *item = interfaces; item != NULL; item = item->ifa_next) {
        lacks &= item->ifa_addr == NULL || !endpoint_format_ip(item->ifa_addr, own) ||
                 strcmp(own, wanted) != 0;
    }
    freeifaddrs(interfaces);
    return lacks;
}

// --- Secret files --------------------------------------------------------------------------------

// Only a regular file can be read without taking the secret from its real reader.
static bool read_secret(const char *path, char secret[SECRET_MAX])
{
    struct stat status;
    return path != NULL && stat(path, &status) == 0 && S_ISREG(status.st_mode) &&
           secret_file_read_password(path, secret) == NULL;
}

static void review_secret(const struct review *review, const char *where, const char *path,
                          bool keeps_blanks)
{
    char secret[SECRET_MAX];
    bool is_read = read_secret(path, secret);
    if (is_read && secret_file_begins_with_comment(path)) {
        diagnostics_add(review->warnings, where,
                        "the first line of %s is the secret, although it looks like a comment; "
                        "put the secret first",
                        printable_text(path).text);
    } else if (is_read && (isblank((unsigned char)secret[0]) ||
                           (keeps_blanks && isblank((unsigned char)secret[strlen(secret) - 1])))) {
        diagnostics_add(review->warnings, where,
                        "the secret in %s begins or ends with a blank, which counts as part of it",
                        printable_text(path).text);
    }
    explicit_bzero(secret, sizeof secret);
}

static void review_read_token(const struct review *review, const struct raw_value *raw)
{
    char token[SECRET_MAX], full[SECRET_MAX];
    if (read_secret(raw->text, token) && read_secret(review->settings->token_file, full) &&
        strcmp(token, full) == 0) {
        diagnostics_add(review->warnings, raw->where,
                        "this is also the token of token-file, so it allows changes; make another "
                        "with actorctl keygen");
    }
    explicit_bzero(token, sizeof token);
    explicit_bzero(full, sizeof full);
}

// --- Single values -------------------------------------------------------------------------------

// Finds $NAME and $(COMMAND), which only a shell expands. A URL's login is not searched.
static void review_variable(const struct review *review, const struct raw_value *raw)
{
    const char *at = raw->setting->is_secret ? strrchr(raw->text, '@') : NULL;
    const char *dollar = strchr(at != NULL ? at : raw->text, '$');
    if (dollar != NULL && (isalpha((unsigned char)dollar[1]) || dollar[1] == '(')) {
        diagnostics_add(
            review->warnings, raw->where,
            "the $ is taken literally; a file can use environment variables as ${NAME}%s",
            is_setting(raw, "name") ? ", and without this setting the node has the host's name"
                                    : "");
    }
}

static void review_url(const struct review *review, const struct raw_value *raw)
{
    char value[PATH_MAX];
    if (starts_with(raw->text, "udp:") && find_option(raw->text, "iface=", value) &&
        lacks_interface(value)) {
        diagnostics_add(review->warnings, raw->where,
                        "this host has no interface %s, so the link stays down; see `ip link`",
                        printable_text(value).text);
    }
    if (!has_tls(raw->text) &&
        (find_option(raw->text, "ca=", value) || find_option(raw->text, "cert=", value) ||
         find_option(raw->text, "key=", value))) {
        diagnostics_add(review->warnings, raw->where,
                        "ca, cert and key have no effect without TLS; use mqtts:// or wss://");
    }
    if (find_option(raw->text, "password-file=", value)) {
        review_secret(review, raw->where, value, true);
    }
}

static const char *other_broker_hint(const struct review *review)
{
    for (int i = 0; i < review->settings->group_count; i++) {
        if (review->settings->groups[i].witness != NULL) {
            return "; a witness has its login and TLS files in its URL, as in "
                   "\"mqtts://USER@HOST?password-file=FILE&ca=FILE\"";
        }
    }
    if (review->settings->events_to != NULL) {
        return "; events-to has its login and TLS files in its URL, as in "
               "\"mqtts://USER@HOST?password-file=FILE&ca=FILE\"";
    }
    return "";
}

static void review_tls(const struct review *review, const struct raw_value *raw)
{
    char path[PATH_MAX];
    bool is_key = is_setting(raw, "key");
    bool has_cert =
        text_of(review, "cert") != NULL || find_option(review->transport, "cert=", path);
    const char *hint = is_key ? "; the key that encrypts the group belongs in key-file" : "";
    if (!has_tls(review->transport)) {
        diagnostics_add(
            review->warnings, raw->where,
            "this TLS setting has no effect unless the transport is mqtts:// or wss://%s%s", hint,
            other_broker_hint(review));
    } else if (is_key && !has_cert) {
        diagnostics_add(review->warnings, raw->where,
                        "a TLS key has no effect without its certificate, cert%s", hint);
    }
}

static void review_address(const struct review *review, const struct raw_value *raw)
{
    const struct printable text = printable_text(raw->text);
    if (!endpoint_is_ip(raw->text)) {
        if (lacks_interface(raw->text)) {
            diagnostics_add(review->warnings, raw->where,
                            "this host has no interface %s; give its own IP address or interface "
                            "(see `ip address`)",
                            text.text);
        }
    } else if (settings_is_floating_address(review->settings, raw->text)) {
        diagnostics_add(review->warnings, raw->where,
                        "%s is a floating address, but this setting is the host's own; remove it",
                        text.text);
    } else if (lacks_address(raw->text)) {
        diagnostics_add(review->warnings, raw->where,
                        "%s is not an address of this host, which is right only behind NAT; a "
                        "floating address is a service's vip, and " OTHER_HOSTS_ADVICE,
                        text.text);
    }
}

// Whether the name of an output file is more likely a host, a list of hosts or a URL.
static bool looks_like_host(const char *text)
{
    static const char *const endings[] = {".json", ".txt", ".conf", ".list", "hosts", "peers"};
    char first[INET6_ADDRSTRLEN];
    size_t len = strlen(text);
    snprintf(first, sizeof first, "%.*s", (int)strcspn(text, "/"), text);
    bool is_file = strchr(text, '/') != NULL;
    for (size_t i = 0; i < sizeof endings / sizeof *endings; i++) {
        size_t ending_len = strlen(endings[i]);
        is_file |= len >= ending_len && strcmp(text + len - ending_len, endings[i]) == 0;
    }
    return !is_file || endpoint_is_ip(first) || strstr(text, "://") != NULL;
}

static void review_listener(const struct review *review, const struct raw_value *raw)
{
    const struct settings *settings = review->settings;
    bool is_port = strchr(raw->text, '/') == NULL && strchr(raw->text, ':') != NULL;
    if (is_port && !is_loopback(raw->text) && settings->token_file == NULL &&
        settings->read_token_file == NULL) {
        diagnostics_add(review->warnings, raw->where,
                        "without a token, no other host can use %s; set token-file or "
                        "read-token-file, or use status-listen for the page and /metrics",
                        printable_text(raw->text).text);
    }
}

static void review_strict(const struct review *review, const struct raw_value *raw)
{
    if (leaves_host(review->transport) && is_loopback(raw->text)) {
        diagnostics_add(review->warnings, raw->where,
                        "members on other hosts cannot connect to %s; use this host's address",
                        printable_text(raw->text).text);
    }
}

static void review_value(const struct review *review, const struct raw_value *raw)
{
    static const char *const names[] = {"name",           "uuid",      "client-id", "user",
                                        "prefix",         "transport", "link",      "events-to",
                                        "strict-address", NULL};
    bool has_login =
        !starts_with(review->transport, "udp:") && !starts_with(review->transport, "local:");
    if (is_any_setting(raw, names)) {
        review_variable(review, raw);
    }
    if (is_setting(raw, "transport") || is_setting(raw, "link") || is_setting(raw, "events-to")) {
        review_url(review, raw);
    } else if (raw->setting->within != NULL && raw->rank != FROM_CREDENTIALS) {
        review_tls(review, raw);
    } else if ((is_setting(raw, "user") || is_setting(raw, "password-file")) && !has_login &&
               raw->rank != FROM_CREDENTIALS) {
        diagnostics_add(review->warnings, raw->where,
                        "this transport has no login, so the setting has no effect; key-file "
                        "protects a group%s",
                        other_broker_hint(review));
    } else if (is_setting(raw, "password-file") || is_setting(raw, "redis-password-file")) {
        review_secret(review, raw->where, raw->text, true);
    } else if (is_setting(raw, "token-file")) {
        review_secret(review, raw->where, raw->text, false);
    } else if (is_setting(raw, "read-token-file")) {
        review_secret(review, raw->where, raw->text, false);
        review_read_token(review, raw);
    } else if (is_setting(raw, "address")) {
        review_address(review, raw);
    } else if ((is_setting(raw, "peers") || is_setting(raw, "hosts-file")) &&
               looks_like_host(raw->text)) {
        diagnostics_add(
            review->warnings, raw->where,
            "this names a file to write, so write ./%s if you mean that; " OTHER_HOSTS_ADVICE,
            printable_text(raw->text).text);
    } else if (is_setting(raw, "listen")) {
        review_listener(review, raw);
    } else if (is_setting(raw, "strict-listen") || is_setting(raw, "strict-address")) {
        review_strict(review, raw);
    }
}

// --- Watches -------------------------------------------------------------------------------------

// Whether the item of the key's list looks like several. A name or a word may have blanks.
static bool looks_like_list(const char *key, const char *item)
{
    const char *separator = strpbrk(item, ",;|");
    if (strcmp(key, "tag") == 0) {
        return separator != NULL && strchr(separator, '=') != NULL;
    }
    // A word may be a whole JSON object.
    if (strcmp(key, "names") != 0) {
        return separator != NULL && item[0] != '{';
    }
    const char *star = strstr(item + 1, "* ");
    return separator != NULL || (star != NULL && strchr(star + 1, '*') != NULL);
}

static void review_watch_list(const struct review *review, const char *where, const char *key,
                              const struct watch_list *list)
{
    for (const char *const *item = list->items; *item != NULL; item++) {
        if (looks_like_list(key, *item)) {
            diagnostics_add(review->warnings, where,
                            "\"%s\" is one item of the watch's `%s`; write a list with braces and "
                            "commas, as in { \"first\", \"second\" }",
                            printable_text(*item).text, key);
        } else if (strcmp(key, "names") == 0 && strpbrk(*item, "?[^$") != NULL) {
            diagnostics_add(review->warnings, where,
                            "\"%s\" in the watch's `names` has signs that match only themselves; "
                            "write * for any text",
                            printable_text(*item).text);
        }
    }
}

static void review_watch(const struct review *review, const char *where, const struct watch *watch)
{
    review_watch_list(review, where, "names", &watch->names);
    review_watch_list(review, where, "online", &watch->online);
    review_watch_list(review, where, "offline", &watch->offline);
    review_watch_list(review, where, "tag", &watch->tags);
    if (watch->every_s != 0 && family_is_zigbee(watch->row)) {
        diagnostics_add(
            review->warnings, where,
            "the family %s publishes a state only when it changes, so `every` lets "
            "living devices expire; remove `every` and `wills`, since the gateway times "
            "its battery devices itself",
            watch->family);
    }
}

static void review_watches(const struct review *review, const char *where,
                           const struct watches *watches)
{
    // The filters of a family are adjacent, and have one section.
    for (int i = 0; i < watches->count; i++) {
        if (i == 0 || watches->all[i].section != watches->all[i - 1].section) {
            review_watch(review, where, &watches->all[i]);
        }
    }
}

// --- Combinations --------------------------------------------------------------------------------

static bool group_has(const struct settings *settings, const char *group, const char *name)
{
    bool has = false;
    for (int i = 0; i < settings->raw_values->count; i++) {
        const struct raw_value *raw = &settings->raw_values->all[i];
        has |= is_setting(raw, name) && raw_values_is_effective(settings->raw_values, raw, group);
    }
    return has;
}

// The message quotes no more than the host, because the path of a webhook is often its secret.
static void review_shell_command(const struct review *review, const char *where,
                                 const struct hook_action *task)
{
    if (hook_action_is_bare_url(task)) {
        diagnostics_add(review->warnings, where,
                        "the action that begins with \"%s\" is a command, but " HOOK_BARE_URL,
                        hook_receiver_name(task).text);
    }
}

// Unlike a path that does not exist (preflight.c), these defects do not make a reload fail.
static void review_program(const struct review *review, const char *where,
                           const struct hook_action *task)
{
    const char *program = task->words != NULL ? task->words[0] : NULL;
    if (program == NULL || (strchr(program, '/') != NULL && !path_may_exist(program))) {
        return;
    }
    const char *defect = path_program_defect(program);
    if (defect != NULL) {
        diagnostics_add(review->warnings, where, "cannot run %s: %s; correct it, or install it",
                        hook_program_name(task).text, defect);
    }
}

// Warns if a switch is set to false, and another setting has turned it on.
static void review_implied(const struct review *review, const struct group_settings *group,
                           const char *name, bool is_on, const char *reason)
{
    const struct raw_values *raw_values = review->settings->raw_values;
    for (int i = 0; i < raw_values->count && is_on; i++) {
        const struct raw_value *raw = &raw_values->all[i];
        if (!is_setting(raw, name) || strcmp(raw->text, "false") != 0) {
            continue;
        }
        if (raw_values_is_effective(raw_values, raw, group->name)) {
            diagnostics_add(review->warnings, raw->where,
                            "false has no effect in group %s, because %s; remove one of the two",
                            group->name, reason);
        }
    }
}

static void review_group(const struct review *review, const struct group_settings *group)
{
    char where[80];
    struct actor_times times;
    snprintf(where, sizeof where, "group %s", group->name);
    for (int i = 0; i < group->check_count; i++) {
        review_program(review, where, &group->checks[i].task);
        review_shell_command(review, where, &group->checks[i].task);
    }
    for (int i = 0; i < group->hook_count; i++) {
        review_program(review, where, &group->hooks[i].task);
        review_shell_command(review, where, &group->hooks[i].task);
    }
    review_watches(review, where, &group->watches);
    review_implied(
        review, group, "states", group->has_states,
        "`stations`, `watch`, `summary` and `homeassistant-names` need the state topics");
    review_implied(review, group, "stations", group->has_stations, "`watch` needs it");
    review_implied(review, group, "summary", group->has_summary, "`homeassistant-names` needs it");
    actor_config_times(group->config, &times);
    if (starts_with(review->transport, "serf:") && !group->is_strict &&
        times.gap_ns < SERF_GAP_MIN_NS) {
        diagnostics_add(review->warnings, where,
                        "Serf can delay a message beyond the gap of %g s, and two nodes then lead; "
                        "set gap to at least 0.8, with a cycle and a lease that allow it",
                        (double)times.gap_ns / 1e9);
    }
    if (group->is_strict && leaves_host(review->transport) &&
        !group_has(review->settings, group->name, "strict-key")) {
        diagnostics_add(review->warnings, where,
                        "without strict-key, members on other hosts cannot connect; make a key "
                        "with actorctl keygen");
    }
}

static void review_agent(const struct review *review)
{
    const struct settings *settings = review->settings;
    bool has_broker = has_topics(review->transport) || settings->events_to != NULL;
    for (int i = 0; i < settings->added_link_count; i++) {
        has_broker |= has_topics(settings->added_links[i]);
    }
    // A group on the command line often runs on the local bus by intent.
    bool has_groups =
        settings->check ? !settings->is_unconfigured : settings->raw_values->groups > 0;
    if (has_groups && text_of(review, "transport") == NULL && settings->added_link_count == 0) {
        diagnostics_add(review->warnings, "transport",
                        "none is set, so every host elects its own leader; set one, or \"local:\" "
                        "if all nodes are on this host");
    }
    if (settings->homeassistant && !has_broker) {
        diagnostics_add(review->warnings, "homeassistant",
                        "there is no MQTT broker to publish to; set events-to");
    }
}

// Whether the value is in force for the agent or any group. Sets `*is_strict` if such a group is.
static bool is_in_force(const struct settings *settings, const struct raw_value *raw,
                        bool *is_strict)
{
    bool is = raw_values_is_effective(settings->raw_values, raw, NULL);
    for (int i = 0; i < settings->group_count; i++) {
        if (raw_values_is_effective(settings->raw_values, raw, settings->groups[i].name)) {
            is = true;
            *is_strict |= settings->groups[i].is_strict;
        }
    }
    return is;
}

void mistakes_find(const struct settings *settings, struct diagnostics *warnings)
{
    const struct raw_values *raw_values = settings->raw_values;
    const char *transport = raw_values_text(raw_values, "transport");
    const struct review review = {settings, transport != NULL ? transport : "local:", warnings};
    diagnostics_add_all(warnings, &raw_values->warnings);
    review_agent(&review);
    for (int i = 0; i < raw_values->count; i++) {
        const struct raw_value *raw = &raw_values->all[i];
        bool is_strict = false;
        if (!is_in_force(settings, raw, &is_strict)) {
            continue;
        }
        if (starts_with(raw->setting->name, "strict-") && !is_strict) {
            diagnostics_add(warnings, raw->where,
                            "this has no effect unless strict names the group's store");
        } else {
            review_value(&review, raw);
        }
    }
    for (int i = 0; i < settings->group_count; i++) {
        review_group(&review, &settings->groups[i]);
        CALL_REVIEWS(find_mistakes, settings, &settings->groups[i], warnings);
    }
}
