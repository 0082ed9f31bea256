// SPDX-License-Identifier: MIT
#include "broker.h"

#include <stdlib.h>
#include <string.h>

static bool copy_string(const char **copy, const char *text)
{
    *copy = text != NULL ? strdup(text) : NULL;
    return text == NULL || *copy != NULL;
}

bool mqtt_broker_copy(struct mqtt_broker *copy, const struct mqtt_broker *broker)
{
    copy->port = broker->port;
    copy->is_plain = broker->is_plain;
    copy->is_client = broker->is_client;
    copy->holds = broker->holds;
    memcpy(copy->will_text, broker->will_text, sizeof copy->will_text);
    copy->tls = broker->tls;
    copy->is_urgent = broker->is_urgent;
    return copy_string(&copy->host, broker->host) && copy_string(&copy->path, broker->path) &&
           copy_string(&copy->alpn, broker->alpn) &&
           copy_string(&copy->client_id, broker->client_id) &&
           copy_string(&copy->user, broker->user) &&
           copy_string(&copy->password, broker->password) &&
           copy_string(&copy->password_file, broker->password_file) &&
           copy_string(&copy->ca_file, broker->ca_file) &&
           copy_string(&copy->cert_file, broker->cert_file) &&
           copy_string(&copy->key_file, broker->key_file) && copy_string(&copy->will, broker->will);
}

static void free_secret(char *secret)
{
    if (secret != NULL) {
        explicit_bzero(secret, strlen(secret));
    }
    free(secret);
}

void mqtt_broker_free(struct mqtt_broker *copy)
{
    free((char *)copy->host);
    free((char *)copy->path);
    free((char *)copy->alpn);
    free((char *)copy->client_id);
    free((char *)copy->user);
    free_secret((char *)copy->password);
    free((char *)copy->password_file);
    free((char *)copy->ca_file);
    free((char *)copy->cert_file);
    free((char *)copy->key_file);
    free((char *)copy->will);
}
