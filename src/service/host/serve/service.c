// SPDX-License-Identifier: MIT
#include "service.h"

#include <fcntl.h>
#include <signal.h>
#include <stdarg.h>
#include <stdio.h>
#include <sys/mman.h>
#include <unistd.h>

struct service *service_new(const char *group, int lock_fd)
{
    struct service *service = task_share_memory(sizeof *service);
    if (service == NULL) {
        close(lock_fd);
        return NULL;
    }
    service->lock_fd = lock_fd;
    if (group != NULL) {
        snprintf(service->label, sizeof service->label, "group %s: ", group);
    }
    return service;
}

void service_free(struct service *service)
{
    close(service->lock_fd);
    munmap(service, sizeof *service);
}

bool service_define(struct service *service, const json_t *definition)
{
    size_t len = json_dumpb(definition, NULL, 0, JSON_COMPACT);
    if (len >= sizeof service->definition) {
        return false;
    }
    service->version++;
    json_dumpb(definition, service->definition, len, JSON_COMPACT);
    service->definition[len] = '\0';
    service->version++;
    return true;
}

json_t *service_read(const struct service *service, unsigned *version)
{
    unsigned before = service->version;
    json_t *definition =
        before != *version && before % 2 == 0 ? json_loads(service->definition, 0, NULL) : NULL;
    if (definition == NULL || service->version != before) {
        json_decref(definition);
        return NULL;
    }
    *version = before;
    return definition;
}

static struct flock byte_of(enum service_lock lock, short type)
{
    return (struct flock){.l_type = type, .l_whence = SEEK_SET, .l_start = lock, .l_len = 1};
}

bool service_lock(const struct service *service, enum service_lock lock)
{
    struct flock byte = byte_of(lock, F_WRLCK);
    return fcntl(service->lock_fd, F_SETLK, &byte) == 0;
}

void service_unlock(const struct service *service, enum service_lock lock)
{
    struct flock byte = byte_of(lock, F_UNLCK);
    fcntl(service->lock_fd, F_SETLK, &byte);
}

bool service_is_locked_by_other(const struct service *service, enum service_lock lock)
{
    struct flock byte = byte_of(lock, F_WRLCK);
    return fcntl(service->lock_fd, F_GETLK, &byte) == 0 && byte.l_type != F_UNLCK;
}

bool service_has_unfinished_action(struct service *service)
{
    pid_t group = service->action_group;
    if (group != 0 && kill(-group, 0) != 0) {
        atomic_compare_exchange_strong(&service->action_group, &group, 0); // its ID may be reused
    }
    return service->action_group != 0;
}

json_t *service_plain_text(char *text)
{
    for (char *at = text; *at != '\0'; at++) {
        *at = (char)(*at >= ' ' && *at <= '~' ? *at : '?');
    }
    return json_string(text[0] != '\0' ? text : "?");
}

void service_log(const struct service *service, const char *format, ...)
{
    char text[1024];
    va_list args;
    va_start(args, format);
    vsnprintf(text, sizeof text, format, args);
    va_end(args);
    dprintf(STDERR_FILENO, "actorctl: %s%s\n", service->label, text);
}
