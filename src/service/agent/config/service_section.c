// SPDX-License-Identifier: MIT
#include "daemon/config/service_section.h"

#include "base/format/duration.h"
#include "base/format/shard_layout.h"
#include "base/os/ip_prefix.h"
#include "base/util/watchdog_times.h"
#include "daemon/config/hook_spec.h"
#include "daemon/config/spelling.h"

#include <jansson.h>
#include <net/if.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

#define ALPHANUMERIC "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789"
#define TEXT_KEY(key) CFG_STR(key, NULL, CFGF_NODEFAULT)
#define LIST_KEY(key) CFG_STR_LIST(key, NULL, CFGF_NODEFAULT)

enum {
    ADDRESSES_MAX = 256,
    NAME_MAX_BYTES = 128,
    UNIT_MAX_BYTES = 247,
    PLACES_MAX = 1024,
    COMPARED_MAX = 16
};

// --- Schema --------------------------------------------------------------------------------------

// The lines of the values of the open section, which libconfuse does not keep. A global, because
// its callbacks have no user data. A value beyond the limit has no line.
static struct {
    int count;
    struct place {
        const cfg_opt_t *option;
        unsigned index;
        int line;
    } all[PLACES_MAX];
} places;

void service_section_forget_lines(void)
{
    places.count = 0;
}

static int on_key(cfg_t *cfg, cfg_opt_t *option)
{
    if (places.count < PLACES_MAX) {
        places.all[places.count++] = (struct place){option, cfg_opt_size(option) - 1, cfg->line};
    }
    return 0;
}

static void record_lines(cfg_opt_t *options)
{
    for (; options->name != NULL; options++) {
        options->validcb = on_key;
    }
}

cfg_opt_t service_section_option(void)
{
    static cfg_opt_t ocf[] = {TEXT_KEY("agent"),   LIST_KEY("params"), TEXT_KEY("interval"),
                              TEXT_KEY("timeout"), TEXT_KEY("fenced"), CFG_END()};
    static cfg_opt_t check[] = {LIST_KEY("exec"),    TEXT_KEY("http"), TEXT_KEY("interval"),
                                TEXT_KEY("timeout"), TEXT_KEY("fall"), CFG_END()};
    static cfg_opt_t ready[] = {LIST_KEY("exec"), TEXT_KEY("http"), TEXT_KEY("interval"),
                                TEXT_KEY("timeout"), CFG_END()};
    static cfg_opt_t watchdog[] = {TEXT_KEY("device"), TEXT_KEY("timeout"), CFG_END()};
    static cfg_opt_t service[] = {
        LIST_KEY("vip"),
        TEXT_KEY("device"),
        TEXT_KEY("vip-after"),
        CFG_SEC("ocf", ocf, CFGF_MULTI | CFGF_TITLE | CFGF_NO_TITLE_DUPES),
        LIST_KEY("container"),
        TEXT_KEY("engine"),
        LIST_KEY("unit"),
        LIST_KEY("exec"),
        LIST_KEY("shards"),
        TEXT_KEY("user"),
        CFG_SEC("check", check, CFGF_MULTI),
        CFG_SEC("ready", ready, CFGF_MULTI),
        CFG_SEC("watchdog", watchdog, CFGF_MULTI),
        LIST_KEY("compare"),
        TEXT_KEY("compare-arguments"),
        TEXT_KEY("compare-hosts"),
        TEXT_KEY("wait-for-all"),
        TEXT_KEY("startup"),
        TEXT_KEY("grace"),
        CFG_END()};
    record_lines(ocf);
    record_lines(check);
    record_lines(ready);
    record_lines(watchdog);
    record_lines(service);
    return (cfg_opt_t)CFG_SEC("service", service, CFGF_MULTI);
}

const char *service_section_keys(const char *name)
{
    return strcmp(name, "service") == 0
               ? "vip, device, vip-after, ocf, container, engine, unit, "
                 "exec, shards, user, check, ready, watchdog, compare, "
                 "compare-arguments, compare-hosts, wait-for-all, startup, grace"
           : strcmp(name, "ocf") == 0      ? "agent, params, interval, timeout, fenced"
           : strcmp(name, "watchdog") == 0 ? "device, timeout"
           : strcmp(name, "ready") == 0    ? "exec, http, interval, timeout"
                                           : NULL;
}

// --- Values --------------------------------------------------------------------------------------

struct builder {
    json_t *resources;
    struct service_report *report;
    int line; // of the value that is being converted
};

// Makes a value's line the current one. Does nothing if the value is not set.
static void locate(struct builder *builder, cfg_t *section, const char *key, unsigned index)
{
    const cfg_opt_t *option = cfg_getopt(section, key);
    for (int i = 0; i < places.count; i++) {
        if (places.all[i].option == option && places.all[i].index == index) {
            builder->line = places.all[i].line;
            return; // libconfuse reports a list's last value again at the closing brace
        }
    }
}

__attribute__((format(printf, 2, 3))) static void refuse(struct builder *builder,
                                                         const char *format, ...)
{
    va_list args;
    va_start(args, format);
    if (builder->report->error[0] == '\0') {
        vsnprintf(builder->report->error, sizeof builder->report->error, format, args);
        builder->report->error_line = builder->line;
    }
    va_end(args);
}

// Returns NULL if the key is not set.
static const char *text_of(cfg_t *section, const char *key)
{
    return cfg_size(section, key) > 0 ? cfg_getstr(section, key) : NULL;
}

static double seconds_of(struct builder *builder, cfg_t *section, const char *key, double minimum,
                         double fallback)
{
    const char *text = text_of(section, key);
    int64_t ns = 0;
    if (text == NULL) {
        return fallback;
    }
    bool is_time = duration_parse(text, &ns) || spelling_parse_seconds(text, &ns) == NULL;
    if (!is_time || (double)ns / 1e9 < minimum || ns > 86400 * NS_PER_S) {
        locate(builder, section, key, 0);
        refuse(builder, "%s %s: must be a time of %g to 86400 s", key, printable_text(text).text,
               minimum);
    }
    return (double)ns / 1e9;
}

static bool switch_of(struct builder *builder, cfg_t *section, const char *key, bool is_on)
{
    const char *text = text_of(section, key);
    if (text != NULL && !spelling_parse_switch(text, &is_on)) {
        locate(builder, section, key, 0);
        refuse(builder, "%s must be true or false", key);
    }
    return is_on;
}

static json_t *list_of(struct builder *builder, cfg_t *section, const char *key)
{
    json_t *list = json_array();
    for (unsigned i = 0; i < cfg_size(section, key); i++) {
        if (json_array_append_new(list, json_string(cfg_getnstr(section, key, i))) != 0) {
            locate(builder, section, key, i);
            refuse(builder, "%s must be UTF-8", key);
        }
    }
    return list;
}

// Whether the text is a name of letters, digits and `others` that cannot be taken for an option or
// a relative path.
static bool is_name(const char *text, size_t len, const char *others, size_t max_len)
{
    bool is_valid = len > 0 && len <= max_len && text[0] != '-' && text[0] != '.';
    for (size_t i = 0; i < len && is_valid; i++) {
        is_valid = strchr(ALPHANUMERIC, text[i]) != NULL || strchr(others, text[i]) != NULL;
    }
    return is_valid;
}

// Takes `resource`, which is NULL if it has invalid text.
static void add_resource(struct builder *builder, json_t *resource)
{
    size_t index = json_array_size(builder->resources);
    if (index < SERVICE_RESOURCES_MAX) {
        builder->report->resource_lines[index] = builder->line;
    }
    if (json_array_append_new(builder->resources, resource) != 0) {
        refuse(builder, "all values must be UTF-8");
    }
}

// --- Resources -----------------------------------------------------------------------------------

static void add_addresses(struct builder *builder, cfg_t *service)
{
    const char *device = text_of(service, "device");
    unsigned count = cfg_size(service, "vip");
    for (unsigned i = 0; i < count; i++) {
        struct ip_prefix prefix;
        const char *text = cfg_getnstr(service, "vip", i), *error = ip_prefix_parse(&prefix, text);
        if (error != NULL) {
            locate(builder, service, "vip", i);
            refuse(builder, "vip %s: %s", printable_text(text).text, error);
        }
    }
    if (device != NULL && (device[0] == '\0' || strlen(device) >= IF_NAMESIZE)) {
        locate(builder, service, "device", 0);
        refuse(builder, "device must be a name of 1 to 15 bytes");
    }
    locate(builder, service, "vip", 0);
    if (count > ADDRESSES_MAX) {
        refuse(builder, "vip: a service can have at most %d addresses", ADDRESSES_MAX);
    }
    if (count > 0) {
        add_resource(builder,
                     json_pack("{s:s, s:s, s:o, s:s*}", "kind", "vip", "name", "addresses",
                               "addresses", list_of(builder, service, "vip"), "device", device));
    }
}

static json_t *parameters_of(struct builder *builder, cfg_t *ocf)
{
    json_t *parameters = json_object();
    for (unsigned i = 0; i < cfg_size(ocf, "params"); i++) {
        const char *text = cfg_getnstr(ocf, "params", i);
        size_t len = strcspn(text, "=");
        char name[NAME_MAX_BYTES + 1];
        snprintf(name, sizeof name, "%.*s", (int)len, text);
        if (text[len] != '=' || !is_name(text, len, "_", NAME_MAX_BYTES) ||
            json_object_get(parameters, name) != NULL ||
            json_object_set_new(parameters, name, json_string(text + len + 1)) != 0) {
            locate(builder, ocf, "params", i);
            refuse(builder, "ocf %s: params: %s must be \"NAME=VALUE\", with each name once",
                   printable_text(cfg_title(ocf)).text, printable_text(name).text);
        }
    }
    return parameters;
}

static void add_ocf(struct builder *builder, cfg_t *ocf)
{
    const char *name = cfg_title(ocf), *agent = text_of(ocf, "agent");
    agent = agent == NULL ? "" : strncmp(agent, "ocf:", 4) == 0 ? agent + 4 : agent;
    size_t len = strcspn(agent, ":");
    const char *type = agent[len] == ':' ? agent + len + 1 : "";
    locate(builder, ocf, "agent", 0);
    if (!is_name(name, strlen(name), "_.-", NAME_MAX_BYTES)) {
        refuse(builder, "ocf %s: the name must consist of letters, digits, _, . and -",
               printable_text(name).text);
    }
    if (!is_name(agent, len, "_.-", NAME_MAX_BYTES) ||
        !is_name(type, strlen(type), "_.-", NAME_MAX_BYTES)) {
        refuse(builder, "ocf %s: agent must be PROVIDER:TYPE, such as \"heartbeat:Filesystem\"",
               printable_text(name).text);
    }
    // Without `timeout`, --print-services fills "timeouts" from the agent's meta-data.
    add_resource(builder, json_pack("{s:s, s:s, s:s%, s:s, s:o, s:f, s:f, s:o*, s:b}", "kind",
                                    "ocf", "name", name, "provider", agent, len, "type", type,
                                    "params", parameters_of(builder, ocf), "interval",
                                    seconds_of(builder, ocf, "interval", 0.1, 10), "timeout",
                                    seconds_of(builder, ocf, "timeout", 0.1, 60), "timeouts",
                                    text_of(ocf, "timeout") == NULL ? json_object() : NULL,
                                    "fenced", switch_of(builder, ocf, "fenced", false)));
}

static void add_container(struct builder *builder, const char *name, const char *engine)
{
    if (!is_name(name, strlen(name), "_.-", NAME_MAX_BYTES)) {
        refuse(builder, "container %s: must be the name of an existing container",
               printable_text(name).text);
    }
    add_resource(builder, json_pack("{s:s, s:s, s:s*}", "kind", "container", "name", name, "engine",
                                    engine));
}

// As in systemctl, a name without a unit's suffix means a service.
static void add_unit(struct builder *builder, const char *name)
{
    static const char *const suffixes[] = {".service", ".socket", ".target",    ".timer", ".path",
                                           ".mount",   ".swap",   ".automount", ".slice"};
    const char *suffix = strrchr(name, '.');
    bool has_suffix = false;
    for (size_t i = 0; suffix != NULL && i < sizeof suffixes / sizeof *suffixes; i++) {
        has_suffix |= strcmp(suffix, suffixes[i]) == 0;
    }
    if (!is_name(name, strlen(name), ":_.-@\\", UNIT_MAX_BYTES)) {
        refuse(builder, "unit %s: must be the name of one unit, such as nginx.service",
               printable_text(name).text);
    }
    add_resource(builder, json_pack("{s:s, s:s+}", "kind", "unit", "name", name,
                                    has_suffix ? "" : ".service"));
}

// Adds a command or a check. Takes `resource`, which has `exec` or `http`.
static void add_program(struct builder *builder, json_t *resource, const char *user)
{
    const json_t *words = json_object_get(resource, "exec");
    const char *key = words != NULL ? "exec" : "http";
    const char *error = hook_action_key_error(resource, key);
    if (error != NULL) {
        refuse(builder, "%s", error);
    } else if (words != NULL) {
        json_object_set(resource, "name", json_array_get(words, 0));
    } else {
        const struct hook_action action = {
            .url = (char *)json_string_value(json_object_get(resource, key))};
        json_object_set_new(resource, "name", json_string(hook_action_name(&action).text));
    }
    if (user != NULL && json_object_set_new(resource, "user", json_string(user)) != 0) {
        refuse(builder, "user must be UTF-8");
    }
    add_resource(builder, resource);
}

// A check may fail three times by default, so that a restart of the service moves nothing.
static void add_check(struct builder *builder, cfg_t *check, const char *user)
{
    bool is_ready = strcmp(cfg_name(check), "ready") == 0;
    const char *url = text_of(check, "http"), *text = is_ready ? NULL : text_of(check, "fall");
    char *end = NULL;
    long fall = text != NULL ? strtol(text, &end, 10) : 3;
    if ((end != NULL && *end != '\0') || fall < 1 || fall > 1000) {
        locate(builder, check, "fall", 0);
        refuse(builder, "check: fall must be a whole number of 1 to 1000");
    }
    locate(builder, check, url != NULL ? "http" : "exec", 0);
    if ((url != NULL) == (cfg_size(check, "exec") > 0)) {
        refuse(builder, "%s: exactly one of exec and http is required", cfg_name(check));
    }
    add_program(builder,
                json_pack("{s:s, s:s*, s:o*, s:f, s:f, s:I}", "kind", cfg_name(check), "http", url,
                          "exec", url == NULL ? list_of(builder, check, "exec") : NULL, "interval",
                          seconds_of(builder, check, "interval", 0.1, is_ready ? 60 : 1), "timeout",
                          seconds_of(builder, check, "timeout", 0.1, 5), "fall", (json_int_t)fall),
                user);
}

// Moves the addresses, which are the first resource, behind the one that `vip-after` names.
static void delay_addresses(struct builder *builder, cfg_t *service)
{
    const char *wanted = text_of(service, "vip-after");
    if (wanted == NULL) {
        return;
    }
    size_t index = 0, len = strlen(wanted);
    for (size_t i = 1; i < json_array_size(builder->resources) && i < SERVICE_RESOURCES_MAX; i++) {
        const char *name =
            json_string_value(json_object_get(json_array_get(builder->resources, i), "name"));
        if (strncmp(name, wanted, len) == 0 &&
            (name[len] == '\0' || strcmp(name + len, ".service") == 0)) {
            index = i;
        }
    }
    if (index == 0 || cfg_size(service, "vip") == 0) {
        locate(builder, service, "vip-after", 0);
        refuse(builder, "vip-after %s: needs vip, and an ocf, container or unit of that name",
               printable_text(wanted).text);
        return;
    }
    int *lines = builder->report->resource_lines, line = lines[0];
    memmove(lines, lines + 1, index * sizeof *lines);
    lines[index] = line;
    json_array_insert(builder->resources, index + 1, json_array_get(builder->resources, 0));
    json_array_remove(builder->resources, 0);
}

static void add_resources(struct builder *builder, cfg_t *service)
{
    const char *user = text_of(service, "user");
    add_addresses(builder, service);
    for (unsigned i = 0; i < cfg_size(service, "ocf"); i++) {
        locate(builder, service, "ocf", i);
        add_ocf(builder, cfg_getnsec(service, "ocf", i));
    }
    for (unsigned i = 0; i < cfg_size(service, "container"); i++) {
        locate(builder, service, "container", i);
        add_container(builder, cfg_getnstr(service, "container", i), text_of(service, "engine"));
    }
    for (unsigned i = 0; i < cfg_size(service, "unit"); i++) {
        locate(builder, service, "unit", i);
        add_unit(builder, cfg_getnstr(service, "unit", i));
    }
    delay_addresses(builder, service);
    if (cfg_size(service, "exec") > 0) {
        locate(builder, service, "exec", 0);
        add_program(
            builder,
            json_pack("{s:s, s:o}", "kind", "exec", "exec", list_of(builder, service, "exec")),
            user);
    }
    if (json_array_size(builder->resources) == 0) {
        refuse(builder, "nothing to run; add vip, ocf, container, unit or exec");
    }
    for (unsigned i = 0; i < cfg_size(service, "check"); i++) {
        locate(builder, service, "check", i);
        add_check(builder, cfg_getnsec(service, "check", i), user);
    }
    for (unsigned i = 0; i < cfg_size(service, "ready"); i++) {
        locate(builder, service, "ready", i);
        add_check(builder, cfg_getnsec(service, "ready", i), user);
    }
    if (json_array_size(builder->resources) > SERVICE_RESOURCES_MAX) {
        refuse(builder, "a service can have at most %d resources and checks",
               SERVICE_RESOURCES_MAX);
    }
}

static void check_companions(struct builder *builder, cfg_t *service)
{
    if (cfg_size(service, "device") > 0 && cfg_size(service, "vip") == 0) {
        locate(builder, service, "device", 0);
        refuse(builder, "device applies only to vip; add that, or remove device");
    }
    if (cfg_size(service, "engine") > 0 && cfg_size(service, "container") == 0) {
        locate(builder, service, "engine", 0);
        refuse(builder, "engine applies only to container; add that, or remove engine");
    }
    if (cfg_size(service, "user") > 0 &&
        cfg_size(service, "exec") + cfg_size(service, "check") + cfg_size(service, "ready") == 0) {
        locate(builder, service, "user", 0);
        refuse(builder, "user applies only to exec, check and ready; add one, or remove user");
    }
}

// Moves the `ready` checks, which are the last resources, to a list of their own.
static void separate_ready(json_t *definition, json_t *resources, size_t count)
{
    json_t *list = json_array();
    for (; count > 0 && json_array_size(resources) > 0; count--) {
        size_t last = json_array_size(resources) - 1;
        json_array_insert(list, 0, json_array_get(resources, last));
        json_array_remove(resources, last);
    }
    json_object_set_new(definition, "ready", list);
}

static void add_comparison(struct builder *builder, cfg_t *service, json_t *definition)
{
    unsigned count = cfg_size(service, "compare");
    bool has_arguments = switch_of(builder, service, "compare-arguments", false);
    bool is_compared = switch_of(builder, service, "compare-hosts", true);
    for (unsigned i = 0; i < count; i++) {
        if (i == COMPARED_MAX || cfg_getnstr(service, "compare", i)[0] != '/') {
            locate(builder, service, "compare", i);
            refuse(builder, "compare takes up to %d absolute paths", COMPARED_MAX);
        }
    }
    if (!is_compared && (count > 0 || has_arguments)) {
        locate(builder, service, "compare-hosts", 0);
        refuse(builder, "compare-hosts = false excludes compare and compare-arguments");
    }
    json_object_update_new(definition,
                           json_pack("{s:o, s:b, s:b, s:b}", "compare",
                                     list_of(builder, service, "compare"), "compare_arguments",
                                     has_arguments, "compare_hosts", is_compared, "secret",
                                     count > 0 || has_arguments));
}

// The layout and the grace become part of the command, which restarts when they change.
static void add_shards(struct builder *builder, cfg_t *service, json_t *definition)
{
    static const char *const allowed[] = {"shards", "exec", "user", "grace", NULL};
    struct shard_layout layout;
    if (cfg_size(service, "shards") == 0) {
        return;
    }
    json_t *text = json_string(cfg_getnstr(service, "shards", 0));
    for (unsigned i = 1;
         text != NULL && i < cfg_size(service, "shards") && i <= SHARD_LAYOUT_COUNT_MAX; i++) {
        json_t *longer =
            json_sprintf("%s,%s", json_string_value(text), cfg_getnstr(service, "shards", i));
        json_decref(text);
        text = longer;
    }
    const char *problem =
        text != NULL ? shard_layout_parse(&layout, json_string_value(text)) : "must be UTF-8";
    locate(builder, service, "shards", 0);
    if (problem != NULL) {
        refuse(builder, "shards: %s", problem);
    }
    for (unsigned i = 0; i < cfg_num(service); i++) {
        const char *key = cfg_opt_name(cfg_getnopt(service, i)), *const *known = allowed;
        while (*known != NULL && strcmp(*known, key) != 0) {
            known++;
        }
        if (*known == NULL && cfg_size(service, key) > 0) {
            refuse(builder, "shards go only with exec, user and grace; remove %s", key);
        }
    }
    json_object_update_new(
        json_array_get(builder->resources, 0),
        json_pack("{s:O, s:O}", "shards", text, "grace", json_object_get(definition, "grace")));
    json_object_set_new(definition, "shards", text);
}

// /dev/watchdog is another name for /dev/watchdog0.
static json_t *watchdog_of(struct builder *builder, cfg_t *service)
{
    static const char prefix[] = "/dev/watchdog";
    cfg_t *section = cfg_getnsec(service, "watchdog", 0);
    const char *path = text_of(section, "device") != NULL ? text_of(section, "device") : prefix;
    const char *number = strncmp(path, prefix, strlen(prefix)) == 0 ? path + strlen(prefix) : "?";
    double timeout_s = seconds_of(builder, section, "timeout", 0, 5);
    if (cfg_size(service, "watchdog") > 1 || cfg_size(service, "shards") > 0) {
        locate(builder, service, "watchdog", 0);
        refuse(builder, "a service can have only one watchdog, and none with shards");
    }
    if (strlen(number) > 2 || strspn(number, "0123456789") != strlen(number)) {
        locate(builder, section, "device", 0);
        refuse(builder, "watchdog: device must be /dev/watchdog, or that with a number");
    }
    if (timeout_s < (double)WATCHDOG_TIMEOUT_MIN_S || timeout_s > (double)WATCHDOG_TIMEOUT_MAX_S ||
        timeout_s > (int)timeout_s) {
        locate(builder, section, "timeout", 0);
        refuse(builder, "watchdog: timeout must be %d to %d whole seconds", WATCHDOG_TIMEOUT_MIN_S,
               WATCHDOG_TIMEOUT_MAX_S);
        return NULL;
    }
    return json_pack("{s:i, s:i}", "device", (int)strtol(number, NULL, 10), "timeout",
                     (int)timeout_s);
}

char *service_section_json(cfg_t *section, int end_line, struct service_report *report)
{
    struct builder builder = {.resources = json_array(), .report = report, .line = end_line};
    *report = (struct service_report){0};
    add_resources(&builder, section);
    check_companions(&builder, section);
    json_t *service = json_pack(
        "{s:f, s:f, s:o}", "grace", seconds_of(&builder, section, "grace", 0, 90), "startup",
        seconds_of(&builder, section, "startup", 0, 30), "resources", builder.resources);
    json_object_set_new(service, "has_grace", json_boolean(text_of(section, "grace") != NULL));
    separate_ready(service, json_object_get(service, "resources"), cfg_size(section, "ready"));
    add_comparison(&builder, section, service);
    add_shards(&builder, section, service);
    json_object_set_new(service, "wait_for_all",
                        json_boolean(switch_of(&builder, section, "wait-for-all", false)));
    if (cfg_size(section, "watchdog") > 0) {
        json_object_set_new(service, "watchdog", watchdog_of(&builder, section));
    }
    char *text = report->error[0] == '\0' ? json_dumps(service, JSON_COMPACT) : NULL;
    json_decref(service);
    if (text == NULL) {
        refuse(&builder, "out of memory");
    }
    service_section_forget_lines();
    return text;
}
