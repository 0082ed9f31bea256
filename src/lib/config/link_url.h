// SPDX-License-Identifier: MIT
// Parses the URL that selects a link's transport and endpoint.
#ifndef LIB_CONFIG_LINK_URL_H
#define LIB_CONFIG_LINK_URL_H

#include "base/os/secret_file.h"

#include <stddef.h>

// The maximum numbers of `peer=` options in a URL, and of all its options together.
enum { URL_PEERS_MAX = 32, URL_OPTIONS_MAX = 8 + URL_PEERS_MAX };

#define URL_PATH "path" // the option that holds a WebSocket URL's path
#define URL_PEER "peer" // the only option that may be repeated
#define URL_HOLD "hold" // an option of the link, which every transport's URL may have

// A query parameter.
struct url_option {
    char key[16];
    char value[256];
};

struct url {
    char text[1024]; // the original text, without the password
    char scheme[16];
    char user[128]; // "": none
    char password[SECRET_MAX];
    char address[256]; // host name, or path; "": none
    int port;          // 0: none
    size_t option_count;
    struct url_option options[URL_OPTIONS_MAX];
};

// Parses "SCHEME://[USER[:PASSWORD]@]HOST[:PORT][?KEY=VALUE[&KEY=VALUE]...]" or
// "local:[PATH][?hold=VALUE]". With ws and wss, a path may precede the '?'. Returns 0, or -1 with a
// message in `error_text`.
int url_parse(const char *text, struct url *url, char *error_text, size_t error_size);

// Returns the value of an option, or NULL.
const char *url_option(const struct url *url, const char *key);

// Returns the number of `peer` options.
size_t url_peer_count(const struct url *url);

#endif
