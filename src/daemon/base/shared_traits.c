// SPDX-License-Identifier: MIT
#include "shared_traits.h"

#include <stdio.h>
#include <string.h>

enum { SHARED_MIN = 3 }; // fewer names are better listed

bool trait_is_shared(const struct trait_count *count)
{
    // One name that is there shows that the site, or the version, is not the cause.
    if (count->present > 0) {
        return false;
    }
    return count->fresh >= SHARED_MIN;
}

// --- Reading details -----------------------------------------------------------------------------

static const char *skip_string(const char *quote)
{
    const char *at = quote + 1;
    while (*at != '"' && *at != '\0') {
        at += at[0] == '\\' && at[1] != '\0' ? 2 : 1;
    }
    return *at == '"' ? at + 1 : at;
}

static bool begins_with(const char *text, const char *start)
{
    return strncmp(text, start, strlen(start)) == 0;
}

bool traits_next(struct traits *traits)
{
    const char *key;
    while (traits->rest != NULL && (key = strchr(traits->rest, '"')) != NULL) {
        traits->rest = skip_string(key);
        if (!begins_with(traits->rest, ":\"")) {
            continue;
        }
        traits->rest = skip_string(traits->rest + 1);
        const size_t len = (size_t)(traits->rest - key);
        if (len >= TRAIT_BYTES || begins_with(key, "\"ip\"") || begins_with(key, "\"actord-")) {
            continue;
        }
        memcpy(traits->text, key, len);
        traits->text[len] = '\0';
        // A tag may repeat the version.
        if (strstr(traits->rest, traits->text) == NULL) {
            return true;
        }
    }
    return false;
}

// No string contains the key's text, because its quotes would be escaped there.
const char *traits_find_tags(const char *details, size_t *len)
{
    const char *key = strstr(details, "\"tags\":{");
    if (key == NULL) {
        return NULL;
    }
    const char *tags = strchr(key, '{'), *at = tags;
    while (*at != '}' && *at != '\0') {
        at = *at == '"' ? skip_string(at) : at + 1;
    }
    *len = (size_t)(at - tags) + 1;
    return *at == '}' ? tags : NULL;
}

json_t *trait_json(const char *text)
{
    char enclosed[TRAIT_BYTES + sizeof "{}"];
    snprintf(enclosed, sizeof enclosed, "{%s}", text);
    json_t *object = json_loads(enclosed, 0, NULL);
    void *member = json_object_iter(object);
    json_t *trait = json_pack("{s:s, s:O}", "key", json_object_iter_key(member), "value",
                              json_object_iter_value(member));
    json_decref(object);
    return trait;
}

// --- The label `via` -----------------------------------------------------------------------------

static const char via_key[] = "\"via\":\"";

bool traits_may_have_gateway(const char *details)
{
    return details != NULL && strstr(details, via_key) != NULL;
}

static bool copy_gateway(const char *trait, char gateway[TRAIT_BYTES])
{
    // A parser takes too long for each name of a fleet, and few names have an escaped character.
    if (strchr(trait, '\\') == NULL) {
        const char *value = trait + strlen(via_key);
        snprintf(gateway, TRAIT_BYTES, "%.*s", (int)strcspn(value, "\""), value);
        return true;
    }

    json_t *parsed = trait_json(trait);
    const char *value = json_string_value(json_object_get(parsed, "value"));
    const bool is_read = value != NULL;
    if (is_read) {
        snprintf(gateway, TRAIT_BYTES, "%s", value);
    }
    json_decref(parsed);
    return is_read;
}

bool traits_read_gateway(const char *details, char gateway[TRAIT_BYTES])
{
    if (!traits_may_have_gateway(details)) {
        return false;
    }

    size_t len = 0;
    const char *tags = traits_find_tags(details, &len);
    struct traits traits = {.rest = tags};
    while (traits_next(&traits) && traits.rest < tags + len) {
        if (begins_with(traits.text, via_key)) {
            return copy_gateway(traits.text, gateway);
        }
    }
    return false;
}

// --- The census ----------------------------------------------------------------------------------

struct trait_count *trait_census_at(const struct trait_census *census, size_t number)
{
    if (number >= buffer_len(&census->counts) / sizeof(struct trait_count)) {
        return NULL;
    }
    return (struct trait_count *)(void *)census->counts.bytes + number;
}

struct trait_count *trait_census_find(const struct trait_census *census, const char *text)
{
    const json_t *number = json_object_get(census->numbers, text);
    return number != NULL ? trait_census_at(census, (size_t)json_integer_value(number)) : NULL;
}

struct trait_count *trait_census_add(struct trait_census *census, const char *text)
{
    struct trait_count *found = trait_census_find(census, text);
    if (found != NULL) {
        return found;
    }
    if (census->numbers == NULL) {
        census->numbers = json_object();
    }
    const size_t number = json_object_size(census->numbers);
    if (json_object_set_new_nocheck(census->numbers, text, json_integer((json_int_t)number)) != 0) {
        return NULL;
    }
    const char *kept = json_object_iter_key(json_object_iter_at(census->numbers, text));
    const struct trait_count count = {.text = kept};
    if (!buffer_add(&census->counts, &count, sizeof count)) {
        json_object_del(census->numbers, text);
    }
    return trait_census_at(census, number);
}

void trait_census_free(struct trait_census *census)
{
    json_decref(census->numbers);
    buffer_free(&census->counts);
}
