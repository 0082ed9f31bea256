// SPDX-License-Identifier: MIT
#include "host.h"
#include "base/util/hash.h"
#include "transports/transports.h"

#include <errno.h>
#include <stdarg.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

enum { LINE_MAX_BYTES = 1024 };

// The argument of the transport_open() in progress, or NULL.
static _Thread_local const struct actor_transport_config *opening;

static atomic_bool is_agent;

int transport_open(const struct actor_transport_ops *ops, struct actor_transport **transport,
                   const struct actor_transport_config *config, char *why, size_t why_size)
{
    const struct actor_transport_config *outer = opening;
    opening = config;
    int error = ops->open(transport, config, why, why_size);
    opening = outer;
    return error;
}

void transport_declare_agent(void)
{
    is_agent = true;
}

bool host_is_agent(void)
{
    return is_agent;
}

struct actor_transport_config host_copy_config(const struct actor_transport_config *config)
{
    struct actor_transport_config copy = {0};
    if (opening != NULL) {
        copy = *opening;
    }
    memcpy(&copy, config, offsetof(struct actor_transport_config, is_encrypted));
    return copy;
}

bool host_has_all_ops(const struct actor_transport_config *config)
{
    return opening != NULL && opening->host_ops == config->host_ops;
}

void host_log(const struct actor_transport_config *config, enum actor_log_level level,
              const char *format, ...)
{
    char line[LINE_MAX_BYTES];
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(line, sizeof line, format, arguments);
    va_end(arguments);
    config->host_ops->log(config->host, (int)level, line);
}

void host_report_up(const struct actor_transport_config *config, struct host_status *status)
{
    if (!status->is_up) {
        status->is_up = true;
        config->host_ops->up(config->host);
    }
}

void host_report_down(const struct actor_transport_config *config, struct host_status *status,
                      const char *reason)
{
    if (status->is_up || strcmp(status->reason, reason) != 0) {
        status->is_up = false;
        snprintf(status->reason, sizeof status->reason, "%s", reason);
        config->host_ops->down(config->host, status->reason);
    }
}

bool host_report_ack(const struct actor_transport_config *config, struct host_status *status,
                     int64_t sent_ns)
{
    if (sent_ns <= status->acked_ns) {
        return false;
    }
    status->acked_ns = sent_ns;
    config->host_ops->proof(config->host, sent_ns);
    return true;
}

void host_report_peer(const struct actor_transport_config *config, const char *name,
                      const char *about)
{
    const struct actor_transport_peer peer = {.name = name, .here = about != NULL, .about = about};
    config->host_ops->peer(config->host, NULL, &peer);
}

int host_store_about(char **stored, const char *about, size_t max)
{
    if (strlen(about) > max) {
        return -EMSGSIZE;
    }
    char *copy = strdup(about);
    if (copy == NULL) {
        return -ENOMEM;
    }
    free(*stored);
    *stored = copy;
    return 0;
}

const char *host_option(const struct actor_transport_config *config, const char *key)
{
    const struct actor_transport_option *option = config->options;
    while (option != NULL && option->key != NULL && strcmp(option->key, key) != 0) {
        option++;
    }
    return option != NULL && option->key != NULL ? option->value : NULL;
}

uint64_t host_login_stamp(const struct actor_transport_config *config)
{
    const char *const files[] = {config->password_file, config->ca_file, config->cert_file,
                                 config->key_file};
    uint64_t hash = 0;
    for (size_t i = 0; i < sizeof files / sizeof *files; i++) {
        struct stat status;
        if (files[i] != NULL && stat(files[i], &status) == 0) {
            hash = murmur_mix(hash + (uint64_t)status.st_ctim.tv_sec +
                              (uint64_t)status.st_ctim.tv_nsec);
        }
    }
    return hash;
}

bool host_error(char error[HOST_REASON_MAX], const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(error, HOST_REASON_MAX, format, arguments);
    va_end(arguments);
    return false;
}
