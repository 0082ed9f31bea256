// SPDX-License-Identifier: MIT
#include "service_mistakes.h"

#include "base/os/ip_prefix.h"
#include "daemon/config/raw_values.h"

#include <jansson.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>

#define WORD_SEPARATORS " \t/;&|'\"[]"

static void review_address(const char *text, const char *where, struct diagnostics *warnings)
{
    struct ip_prefix address;
    ip_prefix_parse(&address, text);
    int host_bits = 8 * address.size - address.length, ones = 0;
    if (host_bits < 2) {
        return; // a point-to-point subnet uses both of its addresses (RFC 3021)
    }
    for (int bit = address.length; bit < 8 * address.size; bit++) {
        ones += address.bytes[bit / 8] >> (7 - bit % 8) & 1;
    }
    if (ones == 0 || (ones == host_bits && address.family == AF_INET)) {
        diagnostics_add(warnings, where,
                        "vip %s is the %s address of its subnet; choose an unused host address",
                        text, ones == 0 ? "network" : "broadcast");
    }
}

// Whether the command contains the word, also within a shell script or as the last part of a path.
static bool has_word(const struct hook_action *task, const char *word)
{
    for (char **argument = task->words; argument != NULL && *argument != NULL; argument++) {
        for (const char *at = *argument; *at != '\0'; at += strspn(at, WORD_SEPARATORS)) {
            size_t len = strcspn(at, WORD_SEPARATORS);
            if (len == strlen(word) && strncmp(at, word, len) == 0) {
                return true;
            }
            at += len;
        }
    }
    return false;
}

static bool needs_running(const struct hook_action *task, const char *unit)
{
    char stem[256];
    snprintf(stem, sizeof stem, "%.*s", (int)(strrchr(unit, '.') - unit), unit);
    if (!has_word(task, unit) && !has_word(task, stem)) {
        return false;
    }
    return has_word(task, "is-active") || has_word(task, "status") || has_word(task, "pidof") ||
           has_word(task, "pgrep");
}

void service_mistakes_find(const struct settings *settings, const struct group_settings *group,
                           struct diagnostics *warnings)
{
    const struct raw_value *section = raw_values_service_of(settings->raw_values, group->name);
    if (section == NULL) {
        return;
    }
    json_t *service = json_loads(section->text, 0, NULL), *resource;
    size_t i;
    json_array_foreach(json_object_get(service, "resources"), i, resource)
    {
        const char *kind = "", *name = "";
        const json_t *addresses = json_object_get(resource, "addresses");
        json_unpack(resource, "{s:s, s:s}", "kind", &kind, "name", &name);
        for (size_t j = 0; j < json_array_size(addresses); j++) {
            review_address(json_string_value(json_array_get(addresses, j)), section->where,
                           warnings);
        }
        for (int j = 0; j < group->check_count && strcmp(kind, "unit") == 0; j++) {
            if (needs_running(&group->checks[j].task, name)) {
                diagnostics_add(warnings, section->where,
                                "the group's check number %d tests %s, which runs only on the "
                                "leader, so no standby passes it; move the check into service { }",
                                j + 1, name);
            }
        }
    }
    json_decref(service);
}
