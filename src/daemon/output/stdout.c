// SPDX-License-Identifier: MIT
// Prints events on standard output, one JSON line each. A slow reader never blocks the agent: the
// oldest lines are dropped, and a `lost` event gives their number.
#include "daemon/agent/agent.h"

#include "base/os/clock.h"
#include "daemon/base/async_writer.h"
#include "daemon/base/log.h"

#include <inttypes.h>
#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

struct printer {
    struct async_writer output;
    char node[65];
    char groups[GROUPS_MAX][65];
};

// Writes the common fields of a `lost` event, without the closing brace. Returns the length, or 0
// if out of memory.
static size_t print_head(const struct printer *printer, const struct line_stamp *stamp, char *line)
{
    json_t *head =
        json_pack("{s:s, s:s, s:s, s:s}", "event", "lost", "group", printer->groups[stamp->source],
                  "node", printer->node, "time", utc_text(stamp->time_ms).text);
    size_t len = json_dumpb(head, line, LINE_MAX_BYTES / 2, 0);
    json_decref(head);
    return len > 0 ? len - 1 : 0;
}

// Formats the `lost` event, which reports how many events were dropped. It carries the timestamps
// of the last dropped event.
static size_t format_lost(void *context, const struct lost_lines *lost, char *line)
{
    size_t len = print_head(context, &lost->last, line);
    if (len == 0) {
        len = (size_t)sprintf(line, "{\"event\": \"lost\"");
    }
    return len + (size_t)sprintf(
                     line + len, ", \"mono\": %" PRId64 ".%09" PRId64 ", \"count\": %" PRIu64 "}",
                     lost->last.mono_ns / NS_PER_S, lost->last.mono_ns % NS_PER_S, lost->count);
}

static void refused(void *context, int error)
{
    char line[160];
    (void)context;
    snprintf(line, sizeof line, "standard output: %s -> events are not printed", strerror(error));
    log_line(NULL, ACTOR_LOG_ERROR, line);
}

static enum status open_printer(struct agent *agent, void **self)
{
    static const struct async_writer_ops ops = {.format_lost = format_lost, .refused = refused};
    struct printer *printer = agent->settings->events ? calloc(1, sizeof *printer) : NULL;
    if (printer != NULL) {
        snprintf(printer->node, sizeof printer->node, "%s", actor_link_name(agent->link));
        async_writer_open(&printer->output, STDOUT_FILENO, &ops, printer);
    }
    *self = printer;
    return STATUS_OK;
}

static void name_group(void *self, struct agent_group *group, bool *has_memory)
{
    struct printer *printer = self;
    (void)has_memory;
    snprintf(printer->groups[group->number], sizeof *printer->groups, "%s", group->settings->name);
}

static void print_stamped(struct printer *printer, struct line_stamp stamp, const char *json)
{
    if (!async_writer_write(&printer->output, &stamp, json)) {
        log_line(NULL, ACTOR_LOG_WARNING,
                 "standard output is not read fast enough; the oldest events are dropped");
    }
}

static void print(void *self, struct agent_group *group, const struct actor_event *event,
                  const char *json)
{
    if (!event_is_unconfirmed(event)) {
        print_stamped(self, (struct line_stamp){group->number, event->time_ms, event->mono_ns},
                      json);
    }
}

static void on_register_changed(void *self, struct agent_group *group,
                                const struct actor_event *event, const char *json, bool is_station)
{
    (void)is_station;
    print_stamped(self, (struct line_stamp){group->number, event->time_ms, event->mono_ns}, json);
}

static void print_verdict(void *self, struct agent_group *group, const char *json)
{
    print_stamped(
        self, (struct line_stamp){group->number, clock_realtime_ms(), clock_boottime_ns()}, json);
}

// Flushes the output and frees the printer. If the writer thread is still blocked, the printer is
// left allocated for it.
static void finish(void *self)
{
    struct printer *printer = self;
    if (async_writer_flush(&printer->output)) {
        free(printer);
    }
}

const struct module stdout_module = {.open = open_printer,
                                     .join = name_group,
                                     .event = print,
                                     .register_changed = on_register_changed,
                                     .verdict = print_verdict,
                                     .free = finish};
