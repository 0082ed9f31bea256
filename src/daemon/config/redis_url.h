// SPDX-License-Identifier: MIT
// Parses a Redis URL: redis://[[USER]:PASSWORD@]HOST[:PORT][/DB] or unix:///PATH.
#ifndef DAEMON_CONFIG_REDIS_URL_H
#define DAEMON_CONFIG_REDIS_URL_H

#include "base/os/secret_file.h"

enum { REDIS_PART_MAX = 255 };

struct redis_url {
    char user[REDIS_PART_MAX + 1], password[SECRET_MAX]; // "": none
    char host[REDIS_PART_MAX + 1];                       // "": `path` is used
    char path[REDIS_PART_MAX + 1];
    int port, db;
};

// Returns an error message, or NULL.
const char *redis_url_parse(const char *url, struct redis_url *endpoint);

#endif
