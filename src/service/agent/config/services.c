// SPDX-License-Identifier: MIT
#include "services.h"

#include "base/os/ip_prefix.h"
#include "base/os/path.h"
#include "base/os/subprocess.h"
#include "base/os/watchdog_device.h"
#include "base/util/watchdog_times.h"
#include "daemon/config/raw_values.h"
#include "ocf_metadata.h"

#include "asyncactor/voting.h"

#include <arpa/inet.h>
#include <ifaddrs.h>
#include <jansson.h>
#include <limits.h>
#include <net/if.h>
#include <netinet/in.h>
#include <pwd.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <unistd.h>

// The directories of systemd.unit(5). The agent reads them itself, because a call of systemctl
// could block its loop.
#define UNIT_PATH                                                                      \
    "/etc/systemd/system:/run/systemd/system:/usr/local/lib/systemd/system:"           \
    "/usr/lib/systemd/system:/lib/systemd/system:/run/systemd/generator:"              \
    "/run/systemd/generator.early:/run/systemd/generator.late:/run/systemd/transient:" \
    "/etc/systemd/system.attached:/run/systemd/system.attached"

static const char *text_of(const json_t *object, const char *key)
{
    return json_string_value(json_object_get(object, key));
}

static bool is_kind(const json_t *resource, const char *kind)
{
    return strcmp(text_of(resource, "kind"), kind) == 0;
}

// --- Files ---------------------------------------------------------------------------------------

static bool has_unit(const char *name)
{
    char template[256];
    const char *at = strchr(name, '@'), *more = getenv("SYSTEMD_UNIT_PATH");
    snprintf(template, sizeof template, "%.*s%s", at != NULL ? (int)(at + 1 - name) : 0, name,
             at != NULL ? strrchr(name, '.') : name);
    return path_is_in_directories(UNIT_PATH, name) || path_is_in_directories(UNIT_PATH, template) ||
           path_is_in_directories(more, name) || path_is_in_directories(more, template);
}

// --- Definitions ---------------------------------------------------------------------------------

static void add_host_defaults(json_t *resource)
{
    const char *root = getenv("OCF_ROOT") != NULL ? getenv("OCF_ROOT") : "/usr/lib/ocf";
    if (is_kind(resource, "ocf")) {
        json_object_set_new(resource, "root", json_string(root));
        json_object_set_new(resource, "path",
                            json_sprintf("%s/resource.d/%s/%s", root, text_of(resource, "provider"),
                                         text_of(resource, "type")));
    } else if (is_kind(resource, "container") && text_of(resource, "engine") == NULL) {
        json_object_set_new(resource, "engine",
                            json_string(path_has_program("docker") ? "docker" : "podman"));
    }
}

// IPsrcaddr cannot stop while its device has a second primary address, which a /32 would be.
static void adapt_addresses(const json_t *resources)
{
    json_t *addresses = NULL;
    bool sets_source = false;
    for (size_t i = 0; i < json_array_size(resources); i++) {
        json_t *resource = json_array_get(resources, i);
        if (is_kind(resource, "vip")) {
            addresses = resource;
        } else if (is_kind(resource, "ocf")) {
            sets_source |= strcmp(text_of(resource, "type"), "IPsrcaddr") == 0;
        }
    }
    if (addresses != NULL && sets_source) {
        json_object_set_new(addresses, "secondary", json_true());
    }
}

// Returns the definition, which the caller owns, or NULL if there is no section.
static json_t *load(const struct raw_value *section)
{
    json_t *service = section != NULL ? json_loads(section->text, 0, NULL) : NULL;
    const json_t *resources = json_object_get(service, "resources");
    for (size_t i = 0; i < json_array_size(resources); i++) {
        add_host_defaults(json_array_get(resources, i));
    }
    adapt_addresses(resources);
    return service;
}

// Returns -1 if the service has no watchdog.
static int watchdog_number(const json_t *service, const char *key)
{
    const json_t *number = json_object_get(json_object_get(service, "watchdog"), key);
    return number != NULL ? (int)json_integer_value(number) : -1;
}

// --- What the host must have ---------------------------------------------------------------------

#ifdef HAVE_MNL
static const uint8_t *bytes_of(const struct sockaddr *address)
{
    return address->sa_family == AF_INET
               ? (const uint8_t *)&((const struct sockaddr_in *)(const void *)address)->sin_addr
               : (const uint8_t *)&((const struct sockaddr_in6 *)(const void *)address)->sin6_addr;
}

// A subnet that consists of the address alone does not count, because that is how a held floating
// address appears.
static bool is_in_subnet(const struct ifaddrs *interfaces, const struct ip_prefix *address)
{
    for (const struct ifaddrs *own = interfaces; own != NULL; own = own->ifa_next) {
        bool is_in = own->ifa_addr != NULL && own->ifa_netmask != NULL &&
                     own->ifa_addr->sa_family == address->family &&
                     memcmp(bytes_of(own->ifa_addr), address->bytes, address->size) != 0;
        for (int i = 0; is_in && i < address->size; i++) {
            is_in = ((bytes_of(own->ifa_addr)[i] ^ address->bytes[i]) &
                     bytes_of(own->ifa_netmask)[i]) == 0;
        }
        if (is_in) {
            return true;
        }
    }
    return false;
}

static void check_addresses(const json_t *resource, const char *where, struct diagnostics *errors)
{
    const json_t *list = json_object_get(resource, "addresses");
    const char *device = text_of(resource, "device");
    struct ifaddrs *interfaces = NULL;
    if (device != NULL && if_nametoindex(device) == 0) {
        diagnostics_add(errors, where, "device %s: this host has no such device (see `ip link`)",
                        printable_text(device).text);
    }
    if (device != NULL || getifaddrs(&interfaces) != 0) {
        return;
    }
    for (size_t i = 0; i < json_array_size(list); i++) {
        struct ip_prefix address;
        const char *text = json_string_value(json_array_get(list, i));
        if (ip_prefix_parse(&address, text) == NULL && !is_in_subnet(interfaces, &address)) {
            diagnostics_add(errors, where,
                            "vip %s: no device of this host is in that subnet with another "
                            "address; correct the address, or set device",
                            text);
        }
    }
    freeifaddrs(interfaces);
}
#else
static void check_addresses(const json_t *resource, const char *where, struct diagnostics *errors)
{
    (void)resource;
    diagnostics_add(errors, where,
                    "vip: this build has no floating addresses; build it with libmnl");
}
#endif

// A program may lie on a file system that an OCF resource mounts, and is then not checked.
static void check_resource(const json_t *resource, bool follows_ocf, const char *where,
                           struct diagnostics *errors)
{
    const char *name = text_of(resource, "name"), *user = text_of(resource, "user");
    const char *path = text_of(resource, "path"), *engine = text_of(resource, "engine");
    if (is_kind(resource, "vip")) {
        check_addresses(resource, where, errors);
    } else if (is_kind(resource, "ocf") && (path == NULL || !path_may_exist(path))) {
        diagnostics_add(
            errors, where,
            "ocf %s: there is no agent %s; correct the name, or install resource-agents (on "
            "Ubuntu, resource-agents-base and resource-agents-extra)",
            name, printable_text(path != NULL ? path : "").text);
    } else if (is_kind(resource, "container") && !path_has_program(engine)) {
        diagnostics_add(errors, where,
                        "container %s: there is no program %s; install it, or set engine", name,
                        printable_text(engine).text);
    } else if (is_kind(resource, "unit") && !has_unit(name)) {
        diagnostics_add(errors, where,
                        "unit %s: this host has no such unit; correct the name, or install it",
                        name);
    } else if (json_object_get(resource, "exec") != NULL && !follows_ocf) {
        const char *defect = path_program_defect(name);
        if (defect != NULL) {
            diagnostics_add(errors, where, "%s %s: %s; correct it, or install it",
                            text_of(resource, "kind"), printable_text(name).text, defect);
        }
    }
    if (user != NULL && getpwnam(user) == NULL) {
        diagnostics_add(errors, where, "user %s: this host has no such user; create it",
                        printable_text(user).text);
    }
}

// Returns the section's "FILE:LINE: service" with the line of one resource.
static struct printable origin_of(const struct raw_value *section, size_t index)
{
    struct printable origin;
    const char *name = strrchr(section->where, ':');
    const char *line =
        name != NULL ? memrchr(section->where, ':', (size_t)(name - section->where)) : NULL;
    int number = index < SERVICE_RESOURCES_MAX ? section->resource_lines[index] : 0;
    if (line != NULL && number > 0) {
        snprintf(origin.text, sizeof origin.text, "%.*s:%d%s", (int)(line - section->where),
                 section->where, number, name);
    } else {
        snprintf(origin.text, sizeof origin.text, "%s", section->where);
    }
    return origin;
}

static void check_host(const json_t *service, const struct raw_value *section,
                       struct diagnostics *errors)
{
    const json_t *resources = json_object_get(service, "resources");
    const json_t *tests = json_object_get(service, "ready");
    int device = watchdog_number(service, "device");
    int timeout_s = watchdog_number(service, "timeout");
    const char *defect = device >= 0 ? watchdog_device_defect(device, timeout_s) : NULL;
    if (defect != NULL) {
        diagnostics_add(errors, section->where, "watchdog /dev/watchdog%d: %s", device, defect);
    }
    bool follows_ocf = false;
    for (size_t i = 0; i < json_array_size(resources); i++) {
        check_resource(json_array_get(resources, i), follows_ocf, origin_of(section, i).text,
                       errors);
        follows_ocf |= is_kind(json_array_get(resources, i), "ocf");
    }
    for (size_t i = 0; i < json_array_size(tests); i++) {
        check_resource(json_array_get(tests, i), false,
                       origin_of(section, json_array_size(resources) + i).text, errors);
    }
}

// --- What OCF agents and container engines report ------------------------------------------------

// The shell library of the agents reads these parameters, so no agent lists them.
static bool is_common_parameter(const char *name)
{
    return strncmp(name, "trace_", strlen("trace_")) == 0 ||
           strncmp(name, "CRM_meta_", strlen("CRM_meta_")) == 0 ||
           strcmp(name, "OCF_CHECK_LEVEL") == 0;
}

// Checks the parameters of an OCF resource, and adds the advertised timeouts unless it has its own.
static void apply_metadata(const json_t *resource, const char *where, struct diagnostics *warnings)
{
    json_t *metadata = ocf_metadata_read(text_of(resource, "root"), text_of(resource, "path")),
           *value;
    json_t *known = json_object_get(metadata, "parameters");
    json_t *given = json_object_get(resource, "params");
    const char *name;
    json_object_update(json_object_get(resource, "timeouts"),
                       json_object_get(metadata, "timeouts"));
    json_object_foreach(given, name, value)
    {
        if (known != NULL && json_object_get(known, name) == NULL && !is_common_parameter(name)) {
            diagnostics_add(
                warnings, where, "ocf %s: the agent has no parameter %s; see `%s meta-data`",
                text_of(resource, "name"), name, printable_text(text_of(resource, "path")).text);
        }
    }
    json_object_foreach(known, name, value)
    {
        if (json_is_true(value) && json_object_get(given, name) == NULL) {
            diagnostics_add(warnings, where,
                            "ocf %s: the agent requires the parameter %s; add it to params",
                            text_of(resource, "name"), printable_text(name).text);
        }
    }
    json_decref(metadata);
}

// The parameter is a path, or the options with which mount(8) finds a device.
static bool is_block_device(const char *device)
{
    static const char *const prefixes[] = {"/dev/", "-U",     "-L",        "--uuid",    "--label",
                                           "UUID=", "LABEL=", "PARTUUID=", "PARTLABEL="};
    for (size_t i = 0; i < sizeof prefixes / sizeof *prefixes; i++) {
        if (strncmp(device, prefixes[i], strlen(prefixes[i])) == 0) {
            return true;
        }
    }
    return false;
}

static bool is_unfenced_disk(const json_t *service, const json_t *resource)
{
    if (!is_kind(resource, "ocf") || strcmp(text_of(resource, "type"), "Filesystem") != 0) {
        return false;
    }
    if (watchdog_number(service, "device") >= 0 ||
        json_is_true(json_object_get(resource, "fenced"))) {
        return false;
    }
    const char *device = text_of(json_object_get(resource, "params"), "device");
    return device != NULL && is_block_device(device);
}

// Returns the position of the disk that stops last, or the number of resources if there is none.
static size_t first_unfenced_disk(const json_t *service)
{
    const json_t *resources = json_object_get(service, "resources");
    size_t i = 0;
    while (i < json_array_size(resources) &&
           !is_unfenced_disk(service, json_array_get(resources, i))) {
        i++;
    }
    return i;
}

// Returns how many seconds a former leader may need to unmount its disks (rule L12). It stops its
// OCF resources one after another, in reverse order, and kills the other kinds under its lease.
// Call after apply_metadata().
static double unmount_s(const json_t *service)
{
    const json_t *resources = json_object_get(service, "resources");
    double sum_s = 0;
    for (size_t i = first_unfenced_disk(service); i < json_array_size(resources); i++) {
        const json_t *resource = json_array_get(resources, i);
        if (is_kind(resource, "ocf")) {
            const json_t *advertised =
                json_object_get(json_object_get(resource, "timeouts"), "stop");
            sum_s += MAX(json_number_value(json_object_get(resource, "timeout")),
                         json_number_value(advertised));
        }
    }
    return sum_s;
}

// Replaces `fenced` by the resulting time, so that a change of it restarts no resource.
static void add_unmount_time(json_t *service)
{
    const json_t *resources = json_object_get(service, "resources");
    if (unmount_s(service) > 0) {
        json_object_set_new(service, "unmount", json_real(unmount_s(service)));
    }
    for (size_t i = 0; i < json_array_size(resources); i++) {
        json_object_del(json_array_get(resources, i), "fenced");
    }
}

static void check_restart_policy(const json_t *resource, const char *where,
                                 struct diagnostics *warnings)
{
    const char *name = text_of(resource, "name"), *policy = "";
    char *text = subprocess_output(
        (const char *[]){text_of(resource, "engine"), "container", "inspect", name, NULL});
    json_t *description = json_loads(text, 0, NULL);
    json_unpack(description, "[{s:{s:{s:s}}}]", "HostConfig", "RestartPolicy", "Name", &policy);
    if (policy[0] != '\0' && strcmp(policy, "no") != 0) {
        diagnostics_add(warnings, where,
                        "container %s: with the restart policy %s, its engine can start it on a "
                        "standby; create it with --restart=no",
                        name, printable_text(policy).text);
    }
    json_decref(description);
    free(text);
}

static void check_fencing(const json_t *service, const struct raw_value *section,
                          struct diagnostics *warnings)
{
    const json_t *resources = json_object_get(service, "resources");
    int device = watchdog_number(service, "device");
    int timeout_s = watchdog_number(service, "timeout");
    if (device >= 0 && watchdog_device_limit_s(device, timeout_s) < timeout_s) {
        diagnostics_add(warnings, section->where,
                        "watchdog /dev/watchdog%d grants only %d s instead of %d s, so a slower "
                        "stop after a lost lease resets this host; lower `timeout`, or use "
                        "another device",
                        device, watchdog_device_limit_s(device, timeout_s), timeout_s);
    }
    if (device >= 0 && watchdog_device_is_software(device)) {
        diagnostics_add(warnings, section->where,
                        "watchdog /dev/watchdog%d is softdog, which cannot reset a kernel that "
                        "hangs; use a hardware device",
                        device);
    }
    for (size_t i = 0; device < 0 && i < json_array_size(resources); i++) {
        const json_t *resource = json_array_get(resources, i);
        if (is_kind(resource, "ocf") && !is_unfenced_disk(service, resource) &&
            !json_is_true(json_object_get(resource, "fenced"))) {
            diagnostics_add(warnings, origin_of(section, i).text,
                            "after a lost lease, ocf %s is only asked to stop, and may be active "
                            "on two hosts; add a watchdog if that can damage data",
                            text_of(resource, "name"));
            return;
        }
    }
}

int64_t services_takeover_wait_ns(const struct settings *settings, const char *group)
{
    json_t *service = load(raw_values_service_of(settings->raw_values, group));
    int timeout_s = watchdog_number(service, "timeout");
    int device = watchdog_number(service, "device");
    const json_t *resources = json_object_get(service, "resources");
    struct diagnostics ignored = {0}; // services_inspect() reports them
    for (size_t i = first_unfenced_disk(service); i < json_array_size(resources); i++) {
        if (is_kind(json_array_get(resources, i), "ocf")) {
            apply_metadata(json_array_get(resources, i), "", &ignored);
        }
    }
    int64_t unmount_ns = (int64_t)(unmount_s(service) * 1e9);
    diagnostics_clear(&ignored);
    json_decref(service);
    return timeout_s > 0 ? watchdog_wait_ns(watchdog_device_reset_s(device, timeout_s))
                         : unmount_ns;
}

void services_inspect(const struct settings *settings, struct diagnostics *warnings)
{
    for (int i = 0; i < settings->group_count; i++) {
        const struct raw_value *section =
            raw_values_service_of(settings->raw_values, settings->groups[i].name);
        json_t *service = load(section);
        const json_t *resources = json_object_get(service, "resources");
        check_fencing(service, section, warnings);
        for (size_t j = 0; j < json_array_size(resources); j++) {
            const json_t *resource = json_array_get(resources, j);
            if (is_kind(resource, "container")) {
                check_restart_policy(resource, origin_of(section, j).text, warnings);
            } else {
                apply_metadata(resource, origin_of(section, j).text, warnings);
            }
        }
        json_decref(service);
    }
}

// --- Conflicts -----------------------------------------------------------------------------------

// `owners` maps each resource seen so far to its group.
static void claim(json_t *owners, const char *kind, const char *name,
                  const struct raw_value *section, size_t index, struct diagnostics *errors)
{
    char key[320];
    snprintf(key, sizeof key, "%s %s", kind, name);
    if (text_of(owners, key) != NULL) {
        diagnostics_add(errors, origin_of(section, index).text,
                        "%s is already in the service of group %s; remove one", key,
                        printable_text(text_of(owners, key)).text);
    }
    json_object_set_new(owners, key, json_string(section->group));
}

static void claim_all(json_t *owners, const json_t *service, const struct raw_value *section,
                      struct diagnostics *errors)
{
    const json_t *resources = json_object_get(service, "resources");
    for (size_t i = 0; i < json_array_size(resources); i++) {
        const json_t *resource = json_array_get(resources, i);
        const json_t *addresses = json_object_get(resource, "addresses");
        for (size_t j = 0; j < json_array_size(addresses); j++) {
            struct ip_prefix address;
            char text[INET6_ADDRSTRLEN];
            ip_prefix_parse(&address, json_string_value(json_array_get(addresses, j)));
            claim(owners, "vip", inet_ntop(address.family, address.bytes, text, sizeof text),
                  section, i, errors);
        }
        if (is_kind(resource, "unit") || is_kind(resource, "container") ||
            is_kind(resource, "ocf")) {
            claim(owners, text_of(resource, "kind"), text_of(resource, "name"), section, i, errors);
        }
    }
}

// --- Interface -----------------------------------------------------------------------------------

static void check_file_mode(const struct raw_values *raw_values, struct diagnostics *errors)
{
    if (raw_values->unsafe_file[0] != '\0') {
        diagnostics_add(errors, raw_values->unsafe_file,
                        "other users can write this file, and could so run commands through a "
                        "service; use `chown root` and `chmod go-w`");
    }
}

// Without votes, a host that is cut off would keep its lease, and so feed its watchdog.
static void check_votes(const struct settings *settings, const json_t *service,
                        const struct raw_value *section, struct diagnostics *errors)
{
    if (watchdog_number(service, "device") < 0) {
        return;
    }
    const struct group_settings *group = settings_group(settings, section->group);
    if (group != NULL && actor_config_voters(group->config) == 0) {
        diagnostics_add(
            errors, section->where,
            "watchdog needs a vote on the leader; set voters, and for a pair also witness");
    }
}

void services_check(const struct settings *settings, const struct settings *running,
                    struct diagnostics *errors)
{
    json_t *owners = json_object();
    bool has_services = false;
    for (int i = 0; i < settings->raw_values->groups; i++) {
        const char *group = settings->raw_values->group[i];
        const struct raw_value *section = raw_values_service_of(settings->raw_values, group);
        const struct raw_value *old =
            running != NULL ? raw_values_service_of(running->raw_values, group) : NULL;
        json_t *service = load(section);
        claim_all(owners, service, section, errors);
        check_votes(settings, service, section, errors);
        if (section != NULL && settings_group(settings, group) != NULL &&
            (old == NULL || strcmp(old->text, section->text) != 0)) {
            check_host(service, section, errors);
        }
        if (json_is_true(json_object_get(service, "secret")) &&
            raw_values_text(settings->raw_values, "key-file") == NULL) {
            diagnostics_add(errors, section->where,
                            "compare and compare-arguments need key-file, because a digest allows "
                            "guessing a password; give all hosts one key from `actorctl keygen`");
        }
        has_services |= section != NULL;
        json_decref(service);
    }
    if (has_services) {
        check_file_mode(settings->raw_values, errors);
    }
    json_decref(owners);
}

// Prints a string, number, switch or list, each item after a space.
static void print_value(const json_t *value)
{
    if (json_is_string(value)) {
        printf(" %s", printable_text(json_string_value(value)).text);
    } else if (json_is_number(value)) {
        printf(" %g", json_number_value(value));
    } else if (json_is_boolean(value)) {
        fputs(json_is_true(value) ? " true" : " false", stdout);
    } else if (json_array_size(value) == 0) {
        fputs(" none", stdout);
    }
    for (size_t i = 0; i < json_array_size(value); i++) {
        print_value(json_array_get(value, i));
    }
}

// Arguments and the values of OCF parameters are left out, because they may be secret.
static void print_resource(const json_t *resource)
{
    static const char *const details[] = {"device", "provider", "type",   "engine",
                                          "user",   "interval", "timeout"};
    const char *parameter;
    const json_t *value;
    printf("  service: %s", text_of(resource, "kind"));
    print_value(json_object_get(resource, is_kind(resource, "vip") ? "addresses" : "name"));
    size_t words = json_array_size(json_object_get(resource, "exec"));
    if (words > 1) {
        printf(" with %zu argument%s", words - 1, words == 2 ? "" : "s");
    }
    for (size_t i = 0; i < sizeof details / sizeof *details; i++) {
        if (json_object_get(resource, details[i]) != NULL) {
            printf(", %s", details[i]);
            print_value(json_object_get(resource, details[i]));
        }
    }
    if (is_kind(resource, "check")) {
        fputs(", fall", stdout);
        print_value(json_object_get(resource, "fall"));
    }
    json_object_foreach(json_object_get(resource, "params"), parameter, value)
    {
        printf(", %s=***", parameter);
    }
    putchar('\n');
}

static void print_resources(const json_t *resources)
{
    for (size_t i = 0; i < json_array_size(resources); i++) {
        print_resource(json_array_get(resources, i));
    }
}

void services_describe(const struct settings *settings, const char *group)
{
    json_t *service = load(raw_values_service_of(settings->raw_values, group));
    if (service == NULL) {
        return;
    }
    print_resources(json_object_get(service, "resources"));
    print_resources(json_object_get(service, "ready"));
    for (const struct service_key *row = service_keys; row->key != NULL; row++) {
        printf("  service: %s =", row->key);
        print_value(json_object_get(service, row->member));
        putchar('\n');
    }
    if (watchdog_number(service, "device") >= 0) {
        printf("  watchdog: /dev/watchdog%d, timeout %d s\n", watchdog_number(service, "device"),
               watchdog_number(service, "timeout"));
    }
    if (json_object_get(service, "shards") != NULL) {
        printf("  shards: %s; their failover takes at most 3.2 gap, whoever leads\n",
               printable_text(text_of(service, "shards")).text);
    }
    json_decref(service);
}

static const char *find_socket_path(const struct raw_values *raw_values)
{
    for (int i = 0; i < raw_values->count; i++) {
        const struct raw_value *raw = &raw_values->all[i];
        if (raw->setting == option_by_name("listen") && strchr(raw->text, '/') != NULL) {
            return raw->text;
        }
    }
    return NULL;
}

void services_print(const struct settings *settings, struct diagnostics *errors)
{
    const struct raw_values *raw_values = settings->raw_values;
    const char *given = raw_values_text(raw_values, "config");
    char *file = realpath(given != NULL ? given : SETTINGS_FILE, NULL);
    json_t *services = json_object(), *problems = json_object(), *owners = json_object();
    struct diagnostics warnings = {0};
    for (int i = 0; i < raw_values->groups; i++) {
        const struct raw_value *section =
            raw_values_service_of(settings->raw_values, raw_values->group[i]);
        struct diagnostics lacks = {0};
        json_t *service = load(section);
        claim_all(owners, service, section, errors);
        check_votes(settings, service, section, errors);
        check_host(service, section, &lacks);
        const json_t *resources = json_object_get(service, "resources");
        for (size_t j = 0; j < json_array_size(resources) && raw_values->unsafe_file[0] == '\0';
             j++) {
            apply_metadata(json_array_get(resources, j), origin_of(section, j).text, &warnings);
        }
        add_unmount_time(service);
        if (lacks.count > 0) {
            json_object_set_new(problems, raw_values->group[i], json_string(lacks.lines[0]));
        }
        diagnostics_clear(&lacks);
        json_object_set_new(services, raw_values->group[i], service); // ignores NULL
    }
    if (json_object_size(services) > 0) {
        check_file_mode(raw_values, errors);
    }
    json_t *all = json_pack("{s:o*, s:o*, s:o*, s:o, s:o}", "file", json_string(file), "group",
                            json_string(raw_values->groups > 0 ? raw_values->group[0] : NULL),
                            "socket", json_string(find_socket_path(raw_values)), "services",
                            services, "problems", problems);
    json_t *lines = json_array();
    for (int i = 0; i < warnings.count && i < DIAGNOSTICS_MAX; i++) {
        json_array_append_new(lines, json_string(warnings.lines[i]));
    }
    json_object_set_new(all, "warnings", lines);
    diagnostics_clear(&warnings);
    if (errors->count == 0) {
        json_dumpf(all, stdout, 0);
        putchar('\n');
    }
    json_decref(all);
    json_decref(owners);
    free(file);
}
