// SPDX-License-Identifier: MIT
// The public setters of a strict member's configuration, with their defaults and bounds.
#include "strict_config.h"
#include "base/os/secret_file.h"
#include "base/util/time_units.h"
#include "strict/net/mesh_address.h"

#include <sodium.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define MIB ((size_t)1024 * 1024)

struct actor_strict_config *actor_strict_config_new(void)
{
    struct actor_strict_config *config = calloc(1, sizeof *config);
    if (config != NULL) {
        config->votes = true;
        config->election_ns = NS_PER_S;
        config->replace_ns = 600 * NS_PER_S;
        config->voters = 3;
        config->memory = 64 * MIB;
    }
    return config;
}

void actor_strict_config_free(struct actor_strict_config *config)
{
    if (config != NULL) {
        explicit_bzero(config->key, sizeof config->key);
        free(config);
    }
}

const char *actor_strict_config_why(const struct actor_strict_config *config)
{
    return config->errmsg;
}

__attribute__((format(printf, 2, 3))) static int set_error(struct actor_strict_config *config,
                                                           const char *format, ...)
{
    va_list args;
    va_start(args, format);
    vsnprintf(config->errmsg, sizeof config->errmsg, format, args);
    va_end(args);
    return ACTOR_EINVAL;
}

static int set_text(struct actor_strict_config *config, const char *name, char *to, size_t size,
                    const char *text)
{
    text = text != NULL ? text : "";
    if (strlen(text) >= size) {
        return set_error(config, "%s must have at most %zu bytes", name, size - 1);
    }
    memcpy(to, text, strlen(text) + 1);
    return ACTOR_OK;
}

int actor_strict_config_set_store(struct actor_strict_config *config, const char *file)
{
    // An empty name usually comes from an unset variable, and must not select memory.
    if (file != NULL && file[0] == '\0') {
        return set_error(config, "the store's name is empty; name a file, or choose memory "
                                 "(`none` in actord, NULL in C, None in Python)");
    }

    int error = set_text(config, "the store's path", config->store, sizeof config->store, file);
    if (error == ACTOR_OK) {
        config->is_store_chosen = true;
    }
    return error;
}

int actor_strict_config_reset(struct actor_strict_config *config, const char *backup)
{
    int error =
        set_text(config, "the backup's path", config->backup, sizeof config->backup, backup);
    config->is_reset = error == ACTOR_OK;
    return error;
}

int actor_strict_config_set_renamed_from(struct actor_strict_config *config, const char *name)
{
    return set_text(config, "a node name", config->former_name, sizeof config->former_name, name);
}

int actor_strict_config_set_listen(struct actor_strict_config *config, const char *endpoint)
{
    return set_text(config, "the listen endpoint", config->listen, sizeof config->listen, endpoint);
}

// Returns whether the text is a valid address to advertise; its port is optional.
static bool is_address(const char *text)
{
    struct mesh_target target;
    char with_port[sizeof target.text + 2];
    snprintf(with_port, sizeof with_port, "%s:1", text);
    return strchr(text, ' ') == NULL && (endpoint_is_ip(text) || mesh_target_parse(&target, text) ||
                                         mesh_target_parse(&target, with_port));
}

int actor_strict_config_set_address(struct actor_strict_config *config, const char *endpoint)
{
    if (endpoint != NULL && endpoint[0] != '\0' && !is_address(endpoint)) {
        return set_error(config, "an address must be HOST:PORT, without spaces; HOST is a name, an "
                                 "IPv4 address, or an IPv6 address in brackets");
    }
    return set_text(config, "an address", config->address, sizeof config->address, endpoint);
}

int actor_strict_config_set_key(struct actor_strict_config *config, const unsigned char key[32])
{
    config->has_key = key != NULL;
    if (key != NULL) {
        memcpy(config->key, key, sizeof config->key);
    }
    return ACTOR_OK;
}

int actor_strict_config_set_key_file(struct actor_strict_config *config, const char *path)
{
    uint8_t key[SECRET_KEY_BYTES];
    if (path == NULL) {
        return actor_strict_config_set_key(config, NULL);
    }
    const struct secret_keys found = secret_file_read_keys(path, &key, 1);
    int error = found.count > 0 ? actor_strict_config_set_key(config, key)
                                : set_error(config, "cannot read %s: %s", path, found.error);
    sodium_memzero(key, sizeof key);
    return error;
}

int actor_strict_config_set_election(struct actor_strict_config *config, int64_t election_ns)
{
    if (election_ns < NS_PER_S / 10 || election_ns > 60 * NS_PER_S) {
        return set_error(config, "the election timeout must be 0.1 to 60 s");
    }
    config->election_ns = election_ns;
    return ACTOR_OK;
}

int actor_strict_config_set_voters(struct actor_strict_config *config, int voters)
{
    if (voters != 1 && voters != 3 && voters != 5 && voters != 7) {
        return set_error(config, "the number of voters must be 1, 3, 5 or 7");
    }
    config->voters = voters;
    return ACTOR_OK;
}

int actor_strict_config_set_votes(struct actor_strict_config *config, bool votes)
{
    config->votes = votes;
    return ACTOR_OK;
}

int actor_strict_config_set_expect(struct actor_strict_config *config, int expect)
{
    if (expect < 0 || expect > 7) {
        return set_error(config, "the number of expected nodes must be 0 to 7");
    }
    config->expect = expect;
    return ACTOR_OK;
}

int actor_strict_config_set_replace(struct actor_strict_config *config, int64_t replace_ns)
{
    if (replace_ns != 0 && (replace_ns < NS_PER_S || replace_ns > 366 * 86400 * NS_PER_S)) {
        return set_error(
            config, "the delay before a voter is replaced must be 1 s to 1 year, or 0 for never");
    }
    config->replace_ns = replace_ns;
    return ACTOR_OK;
}

int actor_strict_config_set_memory(struct actor_strict_config *config, size_t bytes)
{
    if (bytes < MIB || bytes > 1024 * MIB) {
        return set_error(config, "the memory limit for objects must be 1 to 1024 MiB");
    }
    config->memory = bytes;
    return ACTOR_OK;
}

int actor_strict_config_set_changes(struct actor_strict_config *config, bool changes)
{
    config->changes = changes;
    return ACTOR_OK;
}

int actor_strict_config_add_object(struct actor_strict_config *config, const char *name,
                                   const struct actor_object_ops *ops, void *object)
{
    if (config->custom_count == CUSTOM_OBJECTS_MAX) {
        return set_error(config, "at most %d custom objects are allowed", CUSTOM_OBJECTS_MAX);
    }
    if (strlen(name) == 0 || strlen(name) > 64 || strchr(name, '/') != NULL) {
        return set_error(config, "an object name must have 1 to 64 bytes and no slash");
    }
    struct custom_object *custom = &config->custom[config->custom_count++];
    memcpy(custom->name, name, strlen(name) + 1);
    custom->ops = ops;
    custom->object = object;
    return ACTOR_OK;
}
