// SPDX-License-Identifier: MIT
// The table of modules, in the order in which they are called.
#include "modules.h"

static const struct sink *const sinks[] = {
    &keeper_sink,     &scribe_sink,     &redis_sink,   &notifier_sink,      &sync_sink,
    &sync_port_sink,  &print_sink,      &topics_sink,  &homeassistant_sink, &service_sink,
    &hooks_sink,      &health_sink,     &runners_sink, &api_sink,           &bloc_sink,
    &epoch_file_sink, &change_log_sink, &reaper_sink,
};

enum { SINKS = sizeof sinks / sizeof *sinks };
_Static_assert((int)SINKS <= (int)SINKS_MAX, "an agent has room for them");

// Calls `function` of each open module that defines it. `self` is the module's state.
#define TELL(agent, function, arguments)                  \
    for (int i = 0; i < SINKS; i++) {                     \
        void *self = (agent)->sinks[i];                   \
        if (self != NULL && sinks[i]->function != NULL) { \
            sinks[i]->function arguments;                 \
        }                                                 \
    }

enum status sinks_open(struct agent *agent)
{
    enum status status = STATUS_OK;
    for (int i = 0; i < SINKS && status == STATUS_OK; i++) {
        status = sinks[i]->open(agent, &agent->sinks[i]);
    }
    return status;
}

bool sinks_join(struct seat *seat)
{
    bool has_memory = true;
    TELL(seat->agent, join, (self, seat, &has_memory))
    return has_memory;
}

void sinks_event(struct seat *seat, const struct actor_event *event, const char *json)
{
    TELL(seat->agent, event, (self, seat, event, json))
}

void sinks_retained(struct seat *seat, int64_t until_ns)
{
    TELL(seat->agent, retained, (self, seat, until_ns))
}

bool sinks_are_stopping(const struct seat *seat)
{
    for (int i = 0; i < SINKS; i++) {
        const void *self = seat->agent->sinks[i];
        if (self != NULL && sinks[i]->is_stopping != NULL && sinks[i]->is_stopping(self, seat)) {
            return true;
        }
    }
    return false;
}

void sinks_told(struct seat *seat, const char *who, const void *payload, size_t len)
{
    TELL(seat->agent, told, (self, seat, who, payload, len))
}

void sinks_announced(struct agent *agent, const char *about)
{
    TELL(agent, announced, (self, about))
}

void sinks_listed(struct seat *seat)
{
    TELL(seat->agent, listed, (self, seat))
}

void sinks_prepare(struct agent *agent, const struct settings *next, struct faults *errors)
{
    TELL(agent, prepare, (self, next, errors))
}

bool sinks_reload(struct seat *seat, const struct group_settings *old)
{
    bool has_memory = true;
    TELL(seat->agent, reload, (self, seat, old, &has_memory))
    return has_memory;
}

void sinks_reloaded(struct agent *agent, const struct reload_report *report)
{
    TELL(agent, reloaded, (self, report))
}

void sinks_leave(struct seat *seat)
{
    TELL(seat->agent, leave, (self, seat))
}

bool sinks_are_busy(const struct agent *agent)
{
    for (int i = 0; i < SINKS; i++) {
        const void *self = agent->sinks[i];
        if (self != NULL && sinks[i]->is_busy != NULL && sinks[i]->is_busy(self)) {
            return true;
        }
    }
    return false;
}

void sinks_part(struct seat *seat)
{
    TELL(seat->agent, part, (self, seat))
}

void sinks_stop(struct agent *agent)
{
    TELL(agent, stop, (self))
}

void sinks_free(struct agent *agent)
{
    TELL(agent, free, (self))
}
