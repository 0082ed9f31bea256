// SPDX-License-Identifier: MIT
#include "verdict_mode.h"

#include <inttypes.h>
#include <string.h>
#include <sys/param.h>

static const char *const mode_names[] = {
    [MODE_RUNNING] = "running", [MODE_PAUSED] = "paused", [MODE_STOPPED] = "stopped"};

static void suppress_explained(const struct orders *orders, const char *leader,
                               struct causes *causes)
{
    const struct mode *mode = &orders->mode;
    static const enum cause explained[] = {CAUSE_SERVICE_DOWN, CAUSE_SHARDS_VACANT,
                                           CAUSE_HOST_UNABLE,  CAUSE_NO_STANDBY,
                                           CAUSE_HOSTS_DIFFER, CAUSE_MOVE_WITHHELD};
    for (size_t i = 0; i < sizeof explained / sizeof *explained; i++) {
        causes->sentences[explained[i]][0] = '\0';
    }
    bool lacks_leader = causes->sentences[CAUSE_NO_LEADER][0] != '\0';
    lacks_leader |= leader != NULL && orders_exclude(orders, leader);
    causes->sentences[CAUSE_NO_LEADER][0] = '\0';
    if (lacks_leader && mode->kind == MODE_PAUSED) {
        causes_add(causes, CAUSE_NO_LEADER,
                   "%s does not lead, and no other host may until `actorctl resume --force`",
                   mode->node);
    }
}

// Hosts repeat their reports only while the service is stopped or paused.
static void assess_agreement(const struct orders *orders, const struct facts *facts,
                             struct causes *causes)
{
    int count = orders->mode.kind != MODE_RUNNING ? facts->member_count : 1;
    for (int i = 0; i < count; i++) {
        const struct host_record *host = host_table_find(orders->hosts, facts->members[i].name);
        if (host == NULL || !host->serves || facts->members[i].presence != HOST_PRESENT) {
            continue;
        }
        if (!host->has_mode || !host_reports(host, REPORT_STORED)) {
            causes_add(causes, CAUSE_MODE_DIFFERS, "%s has not %s the last order", host->name,
                       host->has_mode ? "stored" : "confirmed");
        }
    }
}

void verdict_mode_assess(const struct orders *orders, const struct facts *facts,
                         struct causes *causes)
{
    if (orders->mode.kind != MODE_RUNNING) {
        suppress_explained(orders, facts->leader, causes);
    }
    const struct host_record *self = orders->self;
    if (orders->bar == BAR_STOPPED && host_reports(self, REPORT_ACTIVE) &&
        !host_reports(self, REPORT_BUSY)) {
        causes_add(causes, CAUSE_SERVICE_STUCK, "`actorctl serve` on %s has not confirmed the stop",
                   self->name);
    }
    if (self->report.run_epoch != 0 && host_reports(self, REPORT_NO_DISK)) {
        causes_add(causes, CAUSE_MODE_DIFFERS,
                   "%s cannot store that it has run the service, which wait-for-all needs",
                   self->name);
    }
    if (orders->mode.version != 0) {
        assess_agreement(orders, facts, causes);
    }
    if (orders->is_late) {
        causes_add(
            causes, CAUSE_ORDER_LATE,
            "a returning host has brought an earlier order, which has %s the running service",
            mode_names[orders->mode.kind]);
    }
    if (orders->bar == BAR_MODE_LOST) {
        causes_add(causes, CAUSE_MODE_DIFFERS,
                   "%s could not read its stored order, and waits for another host or `actorctl "
                   "start --force`",
                   self->name);
    }
    if (orders->probes.awaited[0] != '\0' && causes->sentences[CAUSE_SERVICE_DOWN][0] != '\0') {
        causes_add(causes, CAUSE_SERVICE_DOWN, "the start waits until no resource is active on %s",
                   orders->probes.awaited);
    }
    if (orders->bar >= BAR_VOTER_UNSEEN && causes->sentences[CAUSE_NO_LEADER][0] != '\0') {
        causes_add(
            causes, CAUSE_WAITING_FOR_ALL, "this host waits for %s, which %s", orders->awaited,
            orders->bar == BAR_OUTDATED ? "has run the service last, or has witnessed that run"
                                        : "may have run the service last");
    }
}

// A drill says nothing about a service that has changed since, on either host.
static bool is_proved(const struct orders *orders, const struct host_record *host)
{
    return host->serves && host->report.drill.time_s != 0 &&
           host->report.drill.digest == orders->self->report.drill.digest;
}

static void add_age(char sentence[SENTENCE_BYTES], int64_t age_s)
{
    static const struct {
        int64_t seconds;
        const char *name;
    } units[] = {{86400, "days"}, {3600, "hours"}, {60, "minutes"}};
    for (size_t i = 0; i < sizeof units / sizeof *units; i++) {
        if (age_s >= 2 * units[i].seconds) {
            sentence_add(sentence, " ", "%" PRId64 " %s ago", age_s / units[i].seconds,
                         units[i].name);
            return;
        }
    }
    sentence_add(sentence, " ", "just now");
}

void verdict_mode_summarize(const struct orders *orders, const char *summary, bool is_ok,
                            int64_t time_s, char sentence[SENTENCE_BYTES])
{
    const struct mode *mode = &orders->mode;
    sentence[0] = '\0';
    if (mode->kind != MODE_RUNNING) {
        sentence_add(sentence, "", "%s%s%s by an order from %s", mode_names[mode->kind],
                     mode->kind == MODE_PAUSED ? " on " : "", mode->node, mode->issuer);
        if (mode->reason[0] != '\0') {
            sentence_add(sentence, " ", "(%s)", mode->reason);
        }
    }
    const struct host_record *paused = host_table_find(orders->hosts, mode->node);
    if (is_ok && mode->kind == MODE_PAUSED && paused != NULL && !host_reports(paused, REPORT_UP)) {
        sentence_add(sentence, "; ", "the service is not up");
    }
    if (mode->kind == MODE_RUNNING || !is_ok) {
        sentence_add(sentence, "; ", "%s", summary);
    }
    FOR_RECORDS (host, orders->hosts) {
        if (is_ok && mode->kind == MODE_RUNNING && is_proved(orders, host)) {
            sentence_add(sentence, "; ", "last proved on %s", host->name);
            add_age(sentence, time_s - host->report.drill.time_s);
            sentence_add(sentence, ", ", "%.1f s", (double)host->report.drill.outage_ms / 1000);
        }
    }
}

static const char *or_null(const char *text)
{
    return text[0] != '\0' ? text : NULL;
}

void verdict_mode_describe(const struct orders *orders, int64_t time_s, json_t *verdict)
{
    const struct mode *mode = &orders->mode;
    json_t *age = mode->version != 0 ? json_integer(MAX(time_s - mode->time_s, 0)) : NULL;
    json_t *proved = json_array();
    FOR_RECORDS (host, orders->hosts) {
        const struct drill_result *drill = &host->report.drill;
        if (is_proved(orders, host)) {
            json_array_append_new(proved, json_pack("{s:s, s:I, s:f}", "node", host->name, "age_s",
                                                    (json_int_t)MAX(time_s - drill->time_s, 0),
                                                    "outage_s", (double)drill->outage_ms / 1000));
        }
    }
    json_object_set_new(verdict, "mode",
                        json_pack("{s:s, s:s?, s:s?, s:s?, s:o?}", "name", mode_names[mode->kind],
                                  "node", or_null(mode->node), "issuer", or_null(mode->issuer),
                                  "reason", or_null(mode->reason), "age_s", age));
    json_object_set_new(verdict, "proved", proved);
}
