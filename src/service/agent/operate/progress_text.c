// SPDX-License-Identifier: MIT
#include "progress_text.h"

#include "daemon/verdict/monitor.h"
#include "os/clock.h"
#include "service/agent/failover/runners.h"
#include "service/rules/service_verdict.h"

#include <sys/param.h>

// The subject's name stands between the two parts, if there is a second.
// NOLINTBEGIN(bugprone-suspicious-missing-comma): long texts are split into adjacent literals
static const char *const texts[][2] = {
    [PROGRESS_IDLE] = {""},
    [PROGRESS_ASKING] = {"asking all hosts"},
    [PROGRESS_STORING] = {"storing the order on all hosts"},
    [PROGRESS_REQUESTING] = {"sending the request to ", ""},
    [PROGRESS_TESTING] = {"waiting until ", " is ready"},
    [PROGRESS_STOPPING] = {"stopping the service on ", ""},
    [PROGRESS_ELECTING] = {"waiting for a leader"},
    [PROGRESS_STARTING] = {"starting the service on ", ""},
    [PROGRESS_PAUSING] = {"waiting for `actorctl serve` on ", ""},
    [PROGRESS_DRILLED] = {"proved on ", ""},
    [PROGRESS_RUNS] = {"the service runs on ", ""},
    [PROGRESS_SHARDS_RUN] = {"every shard has a host; `actorctl check` reports commands that fail"},
    [PROGRESS_STOPPED] = {"the service is stopped until `actorctl start`"},
    [PROGRESS_PAUSED] = {"the service is paused on ",
                         " until `actorctl resume`. A lost lease, or a stop of actord there, still "
                         "stops the service, and may reset a host with a watchdog"},
    [PROGRESS_DONE] = {"done on ", ""},
    [PROGRESS_NO_KEY] = {"this order outlasts reboots, so it needs a group key: run `actorctl "
                         "keygen FILE`, copy the file to all hosts, and set `key-file` there (see "
                         "Keys in doc/security.md)"},
    [PROGRESS_NO_SERVICE] = {"no host of the group has a service or a runner"},
    [PROGRESS_TOO_MANY] = {"over 64 hosts cannot all confirm an order; --force proceeds anyway"},
    [PROGRESS_UNKNOWN_HOST] = {"", " is unknown as a host of the service; see `actorctl members`"},
    [PROGRESS_ABSENT] = {"", " does not respond: it is absent, or runs a release before 0.5.0"},
    [PROGRESS_NO_DISK] = {"", " cannot store the order: give its agent a writable STATE_DIRECTORY "
                              "with free space (see `journalctl -u actord` there), or use --force"},
    [PROGRESS_MODE_LOST] = {"this host could not read its stored order, and reaches no host that "
                            "knows it; --force proceeds anyway"},
    [PROGRESS_WRONG_MODE] = {"the service is"},
    [PROGRESS_UNPAUSABLE] =
        {"a pause needs `actorctl serve` of this release as the only runner on ",
         "; otherwise use `actorctl stop`"},
    [PROGRESS_IMMOVABLE] =
        {"shards run on all hosts; `actorctl disable --node NODE` moves those of one"},
    [PROGRESS_NO_LEADER] = {"no host leads; see `actorctl status`"},
    [PROGRESS_NO_STANDBY] = {"no standby responds; see `actorctl status`"},
    [PROGRESS_PREEMPTED] = {"", " has `preempt` and would take the service back; use `actorctl "
                                "disable` on that host instead"},
    [PROGRESS_OUTRANKED] = {"an optional check fails on ", ", so the service would not stay there"},
    [PROGRESS_REFUSED] = {"", " refuses"},
    [PROGRESS_UNABLE] = {"the service stays, because ", " cannot take it"},
    [PROGRESS_TARGET_LOST] = {"", " has stopped responding during the move"},
    [PROGRESS_REPLACED] = {"an order from ", " has replaced this one; see `actorctl status`"},
    [PROGRESS_SERVICE_FAILED] = {"the service has failed on ", ""},
    [PROGRESS_SILENT] = {"", " has not confirmed; see `actorctl status`"},
    [PROGRESS_STALLED] = {"the order makes no progress"},
};
// NOLINTEND(bugprone-suspicious-missing-comma)

static void add_detail(const struct agent_group *group, const struct operation *op, bool is_slow,
                       char text[SENTENCE_BYTES])
{
    const struct host_record host = runners_record(group, op->subject);
    enum progress progress = op->progress;
    bool is_changing = progress == PROGRESS_STOPPING || progress == PROGRESS_STARTING;
    if (is_slow && is_changing && host.condition.pending[0] != '\0') {
        sentence_add(text, ": ", "%s", host.condition.pending);
    } else if (progress == PROGRESS_DRILLED || (progress == PROGRESS_RUNS && op->outage_ms > 0)) {
        sentence_add(text, ", ", "after an outage of %.1f s", (double)op->outage_ms / 1000);
    } else if (progress == PROGRESS_ABSENT && verb_needs_all_hosts(op->verb)) {
        sentence_add(text, ". ",
                     "--force proceeds without it; if it is gone for good, run "
                     "`actorctl reload`");
    } else if (progress == PROGRESS_WRONG_MODE) {
        bool is_paused = group->orders->mode.kind == MODE_PAUSED;
        sentence_add(text, " ", "%s; run `actorctl %s`", is_paused ? "paused" : "stopped",
                     is_paused ? "resume" : "start");
    } else if (progress == PROGRESS_REFUSED) {
        sentence_add(text, ": ", "%s", op->response.error);
    } else if (progress == PROGRESS_SERVICE_FAILED) {
        sentence_add(
            text, " ",
            "(%s), so the group tries another host; see `journalctl -u actord-serve` there",
            op->failure[0] != '\0' ? op->failure : "see `actorctl history`");
    } else if (progress == PROGRESS_UNABLE) {
        sentence_add(text, "", ": ");
        verdict_explain(&host, host_hindrance(&host, MAX(op->runners, 1), clock_boottime_ns()),
                        NULL, text);
    } else if (progress == PROGRESS_STALLED) {
        sentence_add(text, ": ", "%s", monitor_summary(group));
    }
}

static void add_skipped(const struct orders *orders, const struct operation *op,
                        const struct orders_view *view, char text[SENTENCE_BYTES])
{
    char list[SENTENCE_BYTES] = "";
    FOR_RECORDS (host, orders->hosts) {
        if (host->serves && !operation_reaches(op, host, view)) {
            sentence_add(list, ", ", "%s", host->name);
        }
    }
    if (list[0] != '\0') {
        sentence_add(text, ". ", "But the order did not reach %s%s", list,
                     orders->mode.kind != MODE_RUNNING ? ", where the service may still run" : "");
    }
}

// Says nothing unless a leader responds, because a host that does not may run the service.
static void add_whereabouts(const struct orders *orders, const struct operation *op,
                            const struct orders_view *view, char text[SENTENCE_BYTES])
{
    FOR_RECORDS (host, orders->hosts) {
        if (!host_reports(host, REPORT_LEADS) || !host->serves ||
            !operation_reaches(op, host, view)) {
            continue;
        }
        const char *phase = host_reports(host, REPORT_UP) ? "runs" : "is not up";
        sentence_add(text, ". ", "The service %s on %s",
                     host_reports(host, REPORT_PAUSED) ? "is paused" : phase, host->name);
    }
}

void progress_text(const struct agent_group *group, const struct operation *operation,
                   const struct orders_view *view, bool is_slow, char text[SENTENCE_BYTES])
{
    const char *const *parts = texts[operation->progress];
    sentence_add(text, "", "%s", parts[0]);
    if (parts[1] != NULL) {
        sentence_add(text, "", "%s%s", operation->subject, parts[1]);
    }
    add_detail(group, operation, is_slow, text);
    bool has_failed = operation->progress > PROGRESS_DONE;
    if (has_failed && operation->version != 0 && operation->progress != PROGRESS_REPLACED) {
        sentence_add(text, ". ", "The order stays in force");
    }
    if (has_failed) {
        add_whereabouts(group->orders, operation, view, text);
    } else if (!operation_is_running(operation) && !verb_switches_host(operation->verb)) {
        add_skipped(group->orders, operation, view, text);
    }
}
