// SPDX-License-Identifier: MIT
#include "metrics.h"

#include "api.h"
#include "base/os/clock.h"
#include "daemon/agent/agent.h"
#include "daemon/agent/events_link.h"
#include "daemon/register/register_query.h"
#include "daemon/verdict/monitor.h"
#include "lib/private/agent_calls.h"

#include "asyncactor/voting.h"

#include <inttypes.h>
#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

// --- Counting ------------------------------------------------------------------------------------

static const double bucket_s[TAKEOVER_BUCKETS] = {0.01, 0.1, 0.5, 1, 2, 5, 15};

// Records how long the group was without a leader.
static void end_vacancy(struct metrics *metrics, int64_t now)
{
    int i = 0;
    if (metrics->lost_ns == 0) {
        return;
    }
    double seconds = (double)(now - metrics->lost_ns) / 1e9;
    while (i < TAKEOVER_BUCKETS && seconds > bucket_s[i]) {
        i++;
    }
    metrics->takeovers[i]++;
    metrics->takeover_sum_s += seconds;
    metrics->lost_ns = 0;
}

void metrics_event(struct metrics *metrics, const struct group_state *state,
                   const struct actor_event *event)
{
    metrics->events[event->type]++;
    if (event->type == ACTOR_EVENT_TAG || event->type == ACTOR_EVENT_PING) {
        end_vacancy(metrics, event->mono_ns);
    } else if (state->has_holder_left) {
        metrics->lost_ns = event->mono_ns;
    } else if (event->type == ACTOR_EVENT_LINK_DOWN) {
        metrics->lost_ns = 0; // the leaderless time cannot be measured while disconnected
    } else if (event->type == ACTOR_EVENT_SETTLED || event->type == ACTOR_EVENT_SETTLING) {
        metrics->index = event->index;
        metrics->total = event->total;
    }
}

void metrics_change(struct metrics *metrics, const struct actor_event *event)
{
    int reason = event->type == ACTOR_EVENT_LEAVE ? name_reason_parse(event->reason) : -1;
    if (reason >= 0) {
        metrics->leaves[reason]++;
    }
}

// --- Printing ------------------------------------------------------------------------------------

void metrics_header(FILE *out, const char *name, const char *type, const char *help)
{
    fprintf(out, "# HELP actord_%s %s\n# TYPE actord_%s %s\n", name, help, name, type);
}

void metrics_escape(FILE *out, char byte)
{
    if (byte == '"' || byte == '\\' || byte == '\n') {
        putc_unlocked('\\', out);
    }
    putc_unlocked(byte == '\n' ? 'n' : byte, out);
}

void metrics_quote(FILE *out, const char *text)
{
    putc_unlocked('"', out);
    for (const char *c = text; *c != '\0'; c++) {
        metrics_escape(out, *c);
    }
    putc_unlocked('"', out);
}

// A scrape may have 200,000 lines, for which fprintf() is too slow.
static void print_labelled(FILE *out, const char *name, const char *label, const char *text)
{
    fputs_unlocked("actord_", out);
    fputs_unlocked(name, out);
    putc_unlocked('{', out);
    fputs_unlocked(label, out);
    putc_unlocked('=', out);
    metrics_quote(out, text);
}

void metrics_label(FILE *out, const char *name, const struct agent_group *group)
{
    print_labelled(out, name, "group", group->settings->name);
}

// Returns Prometheus metric number `i` of a group. Past the last metric the name is NULL. A NULL
// `group` gives the name, type and help only.
static struct metric_sample sample_of(size_t i, const struct agent_group *group,
                                      const struct metrics *metrics)
{
    const struct actor *actor = group != NULL ? group->actor : NULL;
    const struct metric_sample samples[] = {
        {"leader", "gauge", "Whether this node has the turn.",
         actor != NULL && actor_tagged_until(actor) != 0},
        {"steady_leader", "gauge", "Whether this node is the steady leader.",
         actor != NULL && actor_steady_until(actor) != 0},
        {"members", "gauge", "Number of members, including this node.",
         group != NULL ? 1 + group->state.others : 0},
        {"index", "gauge", "Index of this node among the members; 0 while the group settles.",
         metrics->index},
        {"places", "gauge", "Number of members with an index; 0 while the group settles.",
         metrics->total},
        {"beacons_sent_total", "counter", "Beacons that this node has sent.",
         actor != NULL ? (double)actor_beacons_sent(actor) : 0},
        {"beacons_heard_total", "counter", "Beacons that this node has received.",
         actor != NULL ? (double)actor_beacons_heard(actor) : 0},
        {"collisions_total", "counter",
         "Turns that had begun, and were lost to a simultaneous claim (the event detag).",
         (double)metrics->events[ACTOR_EVENT_DETAG]},
        {"redundancy", "gauge", "Redundancy of voting: 0 off, 1 full, 2 reduced, 3 unsafe.",
         actor_redundancy(actor, NULL, NULL)},
        {0},
    };
    return samples[i];
}

static void print_groups(FILE *out, struct agent *agent, const struct metrics *metrics)
{
    struct metric_sample sample;
    for (size_t i = 0; (sample = sample_of(i, NULL, metrics)).name != NULL; i++) {
        metrics_header(out, sample.name, sample.type, sample.help);
        for (struct agent_group *group = agent_next_group(agent, NULL); group != NULL;
             group = agent_next_group(agent, group)) {
            metrics_label(out, sample.name, group);
            fprintf(out, "} %.15g\n", sample_of(i, group, &metrics[group->number]).value);
        }
    }
}

// Includes drained groups, whose verdict says so.
static void print_verdicts(FILE *out, struct agent *agent)
{
    const struct agent_group *group = NULL;
    metrics_header(out, "verdict", "gauge", "0: ok; 1: degraded; 2: failed; 3: not known yet.");
    while ((group = agent_next_group_or_drained(agent, group)) != NULL) {
        metrics_label(out, "verdict", group);
        fprintf(out, "} %d\n", (int)monitor_level(group));
    }
    metrics_header(out, "verdict_cause", "gauge", "1 for each current cause of the verdict.");
    while ((group = agent_next_group_or_drained(agent, group)) != NULL) {
        for (enum cause cause = 0; cause < CAUSE_COUNT; cause++) {
            if (monitor_has_cause(group, cause)) {
                metrics_label(out, "verdict_cause", group);
                fprintf(out, ",code=\"%s\",state=\"%s\"} 1\n", cause_kind(cause)->code,
                        level_text(cause_kind(cause)->level));
            }
        }
    }
}

static void print_stations(FILE *out, struct agent *agent)
{
    struct agent_group *group = NULL;
    metrics_header(out, "stations", "gauge", "Stations in the register, by state.");
    while ((group = agent_next_group(agent, group)) != NULL) {
        json_t *counts = register_count_stations(group), *count;
        const char *state;
        // The states add up to all stations, and a rule on `offline` spares the muted.
        json_t *offline = json_object_get(counts, "offline");
        json_integer_set(offline, json_integer_value(offline) -
                                      json_integer_value(json_object_get(counts, "muted")));
        json_object_foreach(counts, state, count)
        {
            metrics_label(out, "stations", group);
            fprintf(out, ",state=\"%s\"} %d\n", state, (int)json_integer_value(count));
        }
        json_decref(counts);
    }
    metrics_header(out, "invalid_reports_total", "counter",
                   "Messages about stations that were ignored as invalid.");
    while ((group = agent_next_group(agent, group)) != NULL) {
        if (register_has_stations(group)) {
            metrics_label(out, "invalid_reports_total", group);
            fprintf(out, "} %" PRIu64 "\n", register_invalid_reports(group));
        }
    }
}

static void print_names(FILE *out, struct agent *agent, const struct metrics *metrics)
{
    const struct agent_group *group = NULL;
    if (agent->settings->is_station) {
        return;
    }
    metrics_header(out, "hearing", "gauge", "Whether this agent knows who is there at present.");
    while ((group = agent_next_group(agent, group)) != NULL) {
        metrics_label(out, "hearing", group);
        fprintf(out, "} %d\n", register_is_caught_up(group));
    }
    metrics_header(out, "missing", "gauge",
                   "Members, stations and expected names that are missing.");
    while ((group = agent_next_group(agent, group)) != NULL) {
        metrics_label(out, "missing", group);
        fprintf(out, "} %" PRIu32 "\n", register_count(group).missing);
    }
    metrics_header(out, "muted", "gauge", "Names that would be missing if they were not muted.");
    while ((group = agent_next_group(agent, group)) != NULL) {
        metrics_label(out, "muted", group);
        fprintf(out, "} %" PRIu32 "\n", register_count(group).excused);
    }
    metrics_header(out, "leaves_total", "counter",
                   "Confirmed leaves of members and stations, by reason.");
    while ((group = agent_next_group(agent, group)) != NULL) {
        for (int reason = NAME_LEFT; reason < NAME_REASONS; reason++) {
            metrics_label(out, "leaves_total", group);
            fprintf(out, ",reason=\"%s\"} %" PRIu64 "\n",
                    name_reason_text((enum name_reason)reason),
                    metrics[group->number].leaves[reason]);
        }
    }
}

static void print_events(FILE *out, struct agent *agent, const struct metrics *metrics)
{
    metrics_header(out, "events_total", "counter",
                   "Number of events, by event name; see doc/events.md.");
    for (struct agent_group *group = agent_next_group(agent, NULL); group != NULL;
         group = agent_next_group(agent, group)) {
        for (int type = 0; type < METRIC_EVENTS; type++) {
            metrics_label(out, "events_total", group);
            fprintf(out, ",event=\"%s\"} %" PRIu64 "\n",
                    actor_event_name((enum actor_event_type)type),
                    metrics[group->number].events[type]);
        }
    }
}

static void print_drops(FILE *out, struct agent *agent)
{
    metrics_header(out, "dropped_messages_total", "counter",
                   "Messages that were dropped, by reason.");
    for (struct agent_group *group = agent_next_group(agent, NULL); group != NULL;
         group = agent_next_group(agent, group)) {
        for (unsigned reason = 0; reason < actor_drop_reasons(); reason++) {
            metrics_label(out, "dropped_messages_total", group);
            fprintf(out, ",reason=\"%s\"} %" PRIu64 "\n", actor_drop_reason(reason),
                    actor_dropped(group->actor, reason));
        }
    }
}

static void print_takeovers(FILE *out, struct agent *agent, const struct metrics *metrics)
{
    metrics_header(out, "takeover_seconds", "histogram",
                   "Time without a leader after a leader's departure was detected.");
    for (struct agent_group *group = agent_next_group(agent, NULL); group != NULL;
         group = agent_next_group(agent, group)) {
        uint64_t count = 0;
        for (int i = 0; i <= TAKEOVER_BUCKETS; i++) {
            count += metrics[group->number].takeovers[i];
            metrics_label(out, "takeover_seconds_bucket", group);
            if (i < TAKEOVER_BUCKETS) {
                fprintf(out, ",le=\"%g\"} %" PRIu64 "\n", bucket_s[i], count);
            } else {
                fprintf(out, ",le=\"+Inf\"} %" PRIu64 "\n", count);
            }
        }
        metrics_label(out, "takeover_seconds_sum", group);
        fprintf(out, "} %.9g\n", metrics[group->number].takeover_sum_s);
        metrics_label(out, "takeover_seconds_count", group);
        fprintf(out, "} %" PRIu64 "\n", count);
    }
}

static void print_transport_up(void *out, const struct actor_transport_state *state)
{
    print_labelled(out, "transport_up", "url", state->url);
    fprintf(out, "} %d\n", state->is_up);
}

static void print_transport_outages(void *out, const struct actor_transport_state *state)
{
    print_labelled(out, "transport_outages_total", "url", state->url);
    fprintf(out, "} %" PRIu64 "\n", state->outages);
}

static void print_transport_received(void *out, const struct actor_transport_state *state)
{
    print_labelled(out, "transport_received_total", "url", state->url);
    fprintf(out, "} %" PRIu64 "\n", state->received);
}

static void print_transports(FILE *out, const struct actor_link *link)
{
    metrics_header(out, "transport_up", "gauge",
                   "Whether this link is up, for a node with several links.");
    actor_link_transports(link, print_transport_up, out);
    metrics_header(out, "transport_outages_total", "counter", "Times that this link went down.");
    actor_link_transports(link, print_transport_outages, out);
    metrics_header(out, "transport_received_total", "counter", "Packets received on this link.");
    actor_link_transports(link, print_transport_received, out);
}

// Bytes by URL. Several connections may have one URL, and Prometheus rejects a repeated series.
struct traffic {
    json_t *sent, *received;
};

static void add_bytes(json_t *sums, const char *url, uint64_t bytes)
{
    const json_int_t sum = json_integer_value(json_object_get(sums, url)) + (json_int_t)bytes;
    json_object_set_new_nocheck(sums, url, json_integer(sum));
}

static void add_traffic(void *context, const char *url, uint64_t sent, uint64_t received)
{
    const struct traffic *traffic = context;
    add_bytes(traffic->sent, url, sent);
    add_bytes(traffic->received, url, received);
}

static void add_transport(void *traffic, const struct actor_transport_state *state)
{
    add_traffic(traffic, state->url, state->sent_bytes, state->received_bytes);
}

static void add_link(struct traffic *traffic, struct actor_link *link)
{
    actor_link_transports(link, add_transport, traffic);
    link_visit_side_traffic(link, add_traffic, traffic);
}

static void print_bytes(FILE *out, const char *name, json_t *sums)
{
    const char *url;
    const json_t *bytes;
    json_object_foreach(sums, url, bytes)
    {
        print_labelled(out, name, "url", url);
        fprintf(out, "} %" JSON_INTEGER_FORMAT "\n", json_integer_value(bytes));
    }
}

static void print_traffic(FILE *out, const struct agent *agent)
{
    struct traffic traffic = {json_object(), json_object()};
    add_link(&traffic, agent->link);
    if (agent->events_link != NULL) {
        add_link(&traffic, events_link_of(agent->events_link, agent));
    }

    metrics_header(out, "transport_sent_bytes_total", "counter",
                   "Bytes sent on all connections to this MQTT or UDP address, with IP headers.");
    print_bytes(out, "transport_sent_bytes_total", traffic.sent);
    metrics_header(
        out, "transport_received_bytes_total", "counter",
        "Bytes received on all connections to this MQTT or UDP address, with IP headers.");
    print_bytes(out, "transport_received_bytes_total", traffic.received);
    json_decref(traffic.sent);
    json_decref(traffic.received);
}

static void print_link(FILE *out, struct agent *agent)
{
    int64_t proven_ns = actor_link_proven(agent->link);
    metrics_header(out, "build_info", "gauge", "The version of this agent.");
    fprintf(out, "actord_build_info{version=\"%s\"} 1\n", actor_version());
    metrics_header(out, "link_up", "gauge", "Whether the link is up.");
    fprintf(out, "actord_link_up %d\n", actor_link_is_up(agent->link));
    metrics_header(out, "link_proof_age_seconds", "gauge",
                   "Age of the last acknowledgement from the transport.");
    if (proven_ns != 0) {
        fprintf(out, "actord_link_proof_age_seconds %.6f\n",
                (double)(clock_boottime_ns() - proven_ns) / 1e9);
    }
}

char *metrics_text(struct agent *agent, const struct metrics *metrics)
{
    char *text = NULL;
    size_t len = 0;
    FILE *out = open_memstream(&text, &len);
    if (out == NULL) {
        return NULL;
    }
    print_link(out, agent);
    print_transports(out, agent->link);
    print_traffic(out, agent);
    print_verdicts(out, agent);
    print_groups(out, agent, metrics);
    print_stations(out, agent);
    print_names(out, agent, metrics);
    print_events(out, agent, metrics);
    print_drops(out, agent);
    print_takeovers(out, agent, metrics);
    FOR_EXTENSIONS (entry, agent, print_metrics) {
        entry->module->api->print_metrics(out, agent);
    }
    if (fclose(out) != 0) {
        free(text);
        return NULL;
    }
    return text;
}
