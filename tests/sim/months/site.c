// SPDX-License-Identifier: MIT
// The broker, the devices and the clock.
#include "site.h"

#include "base/util/hash.h"

#include <stdio.h>
#include <string.h>

struct site site;
struct agent agents[AGENTS_MAX];
const char *const site_names[NAMES] = {"a-pump", "b-quiet",  "c-sleeper", "d-script",
                                       "e-plug", "f-sensor", "g-member",  "h-member",
                                       "i",      "j",        "k"};

int64_t draw(int64_t below)
{
    site.bits += SPLITMIX_GAMMA;
    return (int64_t)(splitmix_mix(site.bits) % (uint64_t)below);
}

void trace(int name, const char *verb, const char *object)
{
    if (site.is_traced) {
        printf("day %2d %9.3f %s %s %s\n", (int)(site.now_ns / DAY_NS),
               (double)(site.now_ns % DAY_NS) / 1e9, name >= 0 ? site_names[name] : "the broker",
               verb, object);
        fflush(stdout);
    }
}

// --- The broker ----------------------------------------------------------------------------------

enum outcome broker_outcome(const struct agent *agent, enum topic topic)
{
    if (site.policy[topic] == ACCEPT || (site.victim != 0 && site.victim != agent->name)) {
        return ACCEPT;
    }
    if (site.spacing_ns != 0 && site.quota_ns < site.now_ns + NS_PER_S) {
        site.quota_ns = MAX(site.quota_ns, site.now_ns) + site.spacing_ns;
        return ACCEPT;
    }
    return site.policy[topic];
}

void broker_broadcast(struct packet packet, const struct agent *sender)
{
    FOR_AGENTS (agent) {
        if (agent != sender) {
            agent_enqueue(agent, &packet);
        }
    }
}

// --- Devices -------------------------------------------------------------------------------------

uint32_t promise_s(int name)
{
    static const uint32_t promises[NAMES] = {
        [PUMP] = 110, [QUIET] = 1200, [SLEEPER] = 86400, [SCRIPT] = 86400, [PLUG] = 300};
    return promises[name];
}

static bool is_watched(int name)
{
    return name == PLUG || name == SENSOR;
}

static bool is_daily(int name)
{
    return name == SLEEPER || name == SCRIPT;
}

struct station_message word_of(int name, enum name_state word)
{
    return (struct station_message){.state = word,
                                    .reason = NAME_LOST,
                                    .session = site.devices[name].session,
                                    .for_s = promise_s(name),
                                    .source = is_watched(name) ? WATCH_SOURCE : REPORTS_SOURCE,
                                    .is_device_will = is_watched(name) && word == NAME_OFFLINE};
}

static void send_will(int name)
{
    struct device *device = &site.devices[name];
    if (!device->is_connected) {
        return;
    }
    device->word = NAME_OFFLINE;
    absences_note_sign(name, true);
    if (name < STATIONS) {
        broker_broadcast((struct packet){REPORT, name, .message = word_of(name, NAME_OFFLINE)},
                         NULL);
    } else {
        broker_broadcast((struct packet){LEAVE, name, .reason = NAME_LOST}, NULL);
    }
}

static void step_device(int name)
{
    struct device *device = &site.devices[name];
    const bool was_connected = device->is_connected;
    int64_t period_ns = promise_s(name) * NS_PER_S;
    if (!site.is_up) {
        device->next_ns = site.now_ns + 1 + draw(name < STATIONS ? 100 * NS_PER_S : 2 * GAP_NS);
        return;
    }
    // Our stations have sessions, and send a connection's second report at a random time.
    if (!was_connected && name <= QUIET) {
        device->session = 1 + (uint32_t)draw(INT32_MAX);
        period_ns -= draw(period_ns);
    } else if (is_daily(name)) {
        period_ns -= draw(period_ns / 5);
    }
    device->is_connected = !is_daily(name);
    device->word = NAME_ONLINE;
    device->next_ns = period_ns != 0 ? site.now_ns + period_ns : REGISTER_NEVER;
    struct station_message report = word_of(name, name == SLEEPER ? NAME_ASLEEP : NAME_ONLINE);
    report.is_telemetry = name == PLUG && was_connected;
    report.is_later = was_connected;
    broker_broadcast((struct packet){name < STATIONS ? REPORT : JOIN, name, .message = report},
                     NULL);
    referee_report(name);
    absences_note_sign(name, false);
}

void device_start(int name)
{
    trace(name, "starts", "");
    site.devices[name].is_alive = true;
    step_device(name);
}

void device_kill(int name, bool has_will)
{
    trace(name, has_will ? "crashes" : "hangs", "");
    if (has_will) {
        send_will(name);
    }
    site.devices[name].is_alive = site.devices[name].is_connected = false;
    site.devices[name].next_ns = REGISTER_NEVER;
}

void device_reconnect(int name)
{
    const struct station_message will = word_of(name, NAME_OFFLINE);
    trace(name, "replaces a dead connection", "");
    site.devices[name].is_connected = false;
    step_device(name);
    site_run(draw(150 * NS_PER_S));
    absences_note_sign(name, true);
    broker_broadcast((struct packet){REPORT, name, .message = will}, NULL);
}

// Agents read the wills of a stopping broker, which answers nothing any more.
void broker_restart(bool sends_wills, int64_t outage_ns)
{
    trace(-1, "stops", sends_wills ? "and sends all wills" : "");
    site.is_up = false;
    for (int name = 0; name < DEVICES; name++) {
        if (sends_wills) {
            send_will(name);
        }
        if (site.devices[name].is_connected) {
            site.devices[name].is_connected = false;
            step_device(name);
        }
    }
    site_run(site.latency_ns + NS_PER_MS);
    FOR_AGENTS (agent) {
        agent_disconnect(agent, NAME_LOST);
    }
    if (!site.is_persistent) {
        memset(site.states, 0, sizeof site.states);
        site.devices[PLUG].word = site.devices[SENSOR].word = NAME_UNKNOWN;
    }
    site_run(outage_ns);
    trace(-1, "starts", "");
    site.is_up = true;
}

// --- The clock -----------------------------------------------------------------------------------

// Whether the device's next reports only renew its timeout on all agents.
static bool is_routine(int name)
{
    FOR_AGENTS (agent) {
        const struct register_entry *entry = agent_entry(agent, name);
        if (agent->is_running && (entry == NULL || !entry->observed.is_present ||
                                  entry->observed.reason != NAME_EXPIRED)) {
            return false;
        }
    }
    return site.devices[name].is_connected;
}

// Returns up to when nothing but routine happens.
static int64_t routine_end_ns(int64_t end_ns)
{
    FOR_AGENTS (agent) {
        if (agent->is_running && !agent_is_idle(agent)) {
            return site.now_ns;
        }
    }
    for (int name = 0; name < DEVICES; name++) {
        if (name < STATIONS && is_routine(name)) {
            continue;
        }
        end_ns = MIN(end_ns, site.devices[name].next_ns);
        FOR_AGENTS (agent) {
            const struct register_entry *entry = agent_entry(agent, name);
            if (agent->is_running && entry != NULL) {
                end_ns = MIN(end_ns, entry->observed.deadline_ns);
            }
        }
    }
    return end_ns;
}

// Months have millions of probes, so routine is skipped. Overdue reports follow at once.
static void skip_routine(int64_t end_ns)
{
    const int64_t span_ns = routine_end_ns(end_ns - GAP_NS) - site.now_ns;
    if (span_ns < GAP_NS) {
        return;
    }
    FOR_AGENTS (agent) {
        agent_skip(agent, span_ns);
    }
    site.now_ns += span_ns;
}

void site_run(int64_t span_ns)
{
    const int64_t end_ns = site.now_ns + span_ns;
    while (site.now_ns < end_ns) {
        int64_t next_ns = end_ns;
        int due = -1;
        for (int name = 0; name < DEVICES + site.agent_count; name++) {
            int64_t at_ns =
                name < DEVICES ? site.devices[name].next_ns : agent_due_ns(&agents[name - DEVICES]);
            if (MAX(at_ns, site.now_ns) < next_ns) {
                next_ns = MAX(at_ns, site.now_ns);
                due = name;
            }
        }
        site.now_ns = next_ns;
        if (due >= DEVICES) {
            agent_step(&agents[due - DEVICES]);
            skip_routine(end_ns);
        } else if (due >= 0) {
            step_device(due);
        }
    }
}
