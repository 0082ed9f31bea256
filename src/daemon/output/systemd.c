// SPDX-License-Identifier: MIT
// Notifies the service manager (sd_notify): readiness, a status line and watchdog keepalives.
#include "systemd.h"

#include "daemon/agent/agent.h"
#include "daemon/base/log.h"
#include "daemon/verdict/monitor.h"

#include <errno.h>
#include <fcntl.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>
#include <uv.h>

// After READY_TIMEOUT_MS the agent reports readiness even if the broker is unreachable.
enum {
    READY_TIMEOUT_MS = 10000,
    VERDICT_MAX = SENTENCE_BYTES + 100,
    STATUS_MAX = VERDICT_MAX + 240
};

struct service {
    struct agent *agent;
    uv_timer_t ready; // stopped once READY=1 has been sent
    uv_timer_t watchdog;
    char status[STATUS_MAX];
};

// A leading @ in $NOTIFY_SOCKET denotes an abstract socket.
void systemd_notify(const char *format, ...)
{
    const char *path = getenv("NOTIFY_SOCKET");
    struct sockaddr_un address = {.sun_family = AF_UNIX};
    char text[STATUS_MAX + 16];
    va_list args;
    va_start(args, format);
    int len = vsnprintf(text, sizeof text, format, args);
    va_end(args);
    if (path == NULL || strlen(path) >= sizeof address.sun_path || len >= (int)sizeof text) {
        return;
    }
    memcpy(address.sun_path, path, strlen(path) + 1);
    socklen_t size = (socklen_t)(offsetof(struct sockaddr_un, sun_path) + strlen(path));
    if (path[0] == '@') {
        address.sun_path[0] = '\0';
    }
    int fd = socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    if (fd >= 0) {
        (void)sendto(fd, text, (size_t)len, MSG_NOSIGNAL, (const struct sockaddr *)&address, size);
        close(fd);
    }
}

// The file is written directly, because the units keep it in memory, below /run.
void systemd_report_reload(bool is_accepted)
{
    const char *path = getenv("ACTORD_RELOAD_RESULT");
    if (path == NULL) {
        return;
    }
    int fd = open(path, O_WRONLY | O_CREAT | O_TRUNC | O_NONBLOCK | O_CLOEXEC, 0644);
    if (fd < 0 || dprintf(fd, "%s\n", is_accepted ? "accepted" : "refused") < 0) {
        log_printf(ACTOR_LOG_WARNING, "cannot write %s: %s -> systemctl reload will time out",
                   printable_text(path).text, strerror(errno));
    }
    if (fd >= 0) {
        close(fd);
    }
}

// Returns the watchdog timeout, or 0 if there is no watchdog.
static uint64_t systemd_watchdog_ms(void)
{
    const char *time = getenv("WATCHDOG_USEC"), *pid = getenv("WATCHDOG_PID");
    bool is_mine = pid == NULL || strtol(pid, NULL, 10) == (long)getpid();
    return time != NULL && is_mine ? strtoull(time, NULL, 10) / 1000 : 0;
}

static void notify_ready(uv_timer_t *timer)
{
    if (uv_is_active((uv_handle_t *)timer)) {
        uv_timer_stop(timer);
        systemd_notify("READY=1");
    }
}

static void on_ready_timeout(uv_timer_t *timer)
{
    (void)timer;
    systemd_notify("READY=1");
}

// Only the event loop sends keepalives, so a hung loop triggers the watchdog.
static void notify_watchdog(uv_timer_t *timer)
{
    (void)timer;
    systemd_notify("WATCHDOG=1");
}

static enum status open_service(struct agent *agent, void **self)
{
    uint64_t watchdog_ms = systemd_watchdog_ms();
    struct service *service = getenv("NOTIFY_SOCKET") != NULL ? calloc(1, sizeof *service) : NULL;
    if (service == NULL) {
        return STATUS_OK;
    }
    service->agent = agent;
    uv_timer_init(actor_link_loop(agent->link), &service->ready);
    uv_timer_init(actor_link_loop(agent->link), &service->watchdog);
    uv_timer_start(&service->ready, on_ready_timeout, READY_TIMEOUT_MS, 0);
    if (watchdog_ms > 0) {
        notify_watchdog(&service->watchdog);
        uv_timer_start(&service->watchdog, notify_watchdog, watchdog_ms / 3, watchdog_ms / 3);
    }
    if (watchdog_ms > 0 && agent->settings->command != NULL &&
        agent->settings->log_level >= ACTOR_LOG_NOTICE) {
        log_line(NULL, ACTOR_LOG_NOTICE,
                 "systemd's watchdog covers actord, and not the command; "
                 "a declared service keeps its own (doc/failover/services.md)");
    }
    *self = service;
    return STATUS_OK;
}

// Writes the worst verdict of all groups, with its first cause.
static void write_verdict(struct agent *agent, const struct agent_group *first, char *text,
                          size_t size)
{
    static const int ranks[] = {[LEVEL_UNKNOWN] = 1, [LEVEL_DEGRADED] = 2, [LEVEL_FAILED] = 3};
    const struct agent_group *worst = first, *group = NULL;
    while ((group = agent_next_group_or_drained(agent, group)) != NULL) {
        worst = ranks[monitor_level(group)] > ranks[monitor_level(worst)] ? group : worst;
    }
    bool is_ok = monitor_level(worst) == LEVEL_OK;
    snprintf(text, size, "%s%s%s%s%s", level_text(monitor_level(worst)),
             worst != first ? " in " : "", worst != first ? worst->settings->name : "",
             is_ok ? "" : ": ", is_ok ? "" : monitor_summary(worst));
}

// Sends systemd a status line with the first group's leader and members, and the verdict.
static void notify_status(struct service *service)
{
    char status[STATUS_MAX], verdict[VERDICT_MAX];
    const struct actor_link *link = service->agent->link;
    const struct agent_group *group = agent_next_group(service->agent, NULL);
    if (group == NULL) {
        return;
    }
    const char *group_name = group->settings->name, *leader = agent_group_steady_leader(group);
    leader = leader != NULL ? leader : "";
    int members = group->state.others + 1;
    write_verdict(service->agent, group, verdict, sizeof verdict);
    if (service->agent->settings->is_station) {
        snprintf(status, sizeof status, "%s: station; link %s; %s", group_name,
                 actor_link_is_up(link) ? "up" : "down", verdict);
    } else if (!actor_link_is_up(link)) {
        snprintf(status, sizeof status, "%s: steady leader unknown; link down; %s", group_name,
                 verdict);
    } else {
        snprintf(status, sizeof status, "%s: %s%s%s; link up; %d member%s; %s", group_name,
                 leader[0] != '\0' ? "steady leader " : "no steady leader", leader,
                 strcmp(leader, actor_link_name(link)) == 0 ? " (this node)" : "", members,
                 members == 1 ? "" : "s", verdict);
    }
    if (strcmp(status, service->status) != 0) {
        memcpy(service->status, status, sizeof status);
        systemd_notify("STATUS=%s", status);
    }
}

static void on_event(void *self, struct agent_group *group, const struct actor_event *event,
                     const char *json)
{
    struct service *service = self;
    (void)group;
    (void)json;
    if (event->type == ACTOR_EVENT_LINK_UP) {
        notify_ready(&service->ready);
    }
    notify_status(service);
}

static void on_verdict(void *self, struct agent_group *group, const char *json)
{
    (void)group;
    (void)json;
    notify_status(self);
}

static void stop(void *self)
{
    struct service *service = self;
    uv_close((uv_handle_t *)&service->ready, NULL);
    uv_close((uv_handle_t *)&service->watchdog, NULL);
}

const struct module systemd_module = {
    .open = open_service, .event = on_event, .verdict = on_verdict, .stop = stop, .free = free};
