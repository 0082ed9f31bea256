// SPDX-License-Identifier: MIT
#include "progress_text.h"

#include "service_verdict.h"

#include <stdio.h>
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
    [PROGRESS_MOVING] = {"waiting until the service is up; --force pauses at once"},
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
    [PROGRESS_ABSENT] = {"", " does not respond"},
    [PROGRESS_NO_DISK] = {"", " cannot store the order: give its agent a writable STATE_DIRECTORY "
                              "with free space (see `journalctl -u actord` there), or use --force"},
    [PROGRESS_MODE_LOST] = {"this host could not read its stored order, and reaches no host that "
                            "knows it; --force proceeds anyway"},
    [PROGRESS_WRONG_MODE] = {"the service is"},
    [PROGRESS_UNPAUSABLE] = {"a pause needs `actorctl serve` as the only runner on ",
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

static void add_detail(const struct progress_facts *facts, char text[SENTENCE_BYTES])
{
    const struct operation *op = facts->operation;
    const struct host_record *host = facts->subject;
    enum progress progress = op->progress;
    bool is_changing = progress == PROGRESS_STOPPING || progress == PROGRESS_STARTING;
    if (facts->is_slow && is_changing && host->condition.pending[0] != '\0') {
        sentence_add(text, ": ", "%s", host->condition.pending);
    } else if (progress == PROGRESS_DRILLED || (progress == PROGRESS_RUNS && op->outage_ms > 0)) {
        sentence_add(text, ", ", "after an outage of %.1f s", (double)op->outage_ms / 1000);
    } else if (progress == PROGRESS_ABSENT && verb_needs_all_hosts(op->verb)) {
        sentence_add(text, ". ",
                     "--force proceeds without it; if it is gone for good, run "
                     "`actorctl reload`");
    } else if (progress == PROGRESS_WRONG_MODE) {
        bool is_paused = facts->orders->mode.kind == MODE_PAUSED;
        sentence_add(text, " ", "%s; run `actorctl %s`", is_paused ? "paused" : "stopped",
                     is_paused ? "resume" : "start");
    } else if (progress == PROGRESS_REFUSED) {
        sentence_add(text, ": ", "%s", op->response.error);
    } else if (progress == PROGRESS_SERVICE_FAILED) {
        sentence_add(text, " ",
                     "(%s), so the group tries another host; read the log of actord-serve, or of "
                     "actord with a command, there",
                     op->failure[0] != '\0' ? op->failure : "see `actorctl history`");
    } else if (progress == PROGRESS_UNABLE) {
        sentence_add(text, "", ": ");
        verdict_explain(host, host_hindrance(host, MAX(op->runners, 1), facts->view->now_ns), NULL,
                        text);
    } else if (progress == PROGRESS_STALLED) {
        sentence_add(text, ": ", "%s", facts->summary);
    }
}

// Returns NULL if no part of the service is active on the host.
static const char *phase_text(const struct host_record *host)
{
    if (!host->serves || !host_reports(host, REPORT_ACTIVE)) {
        return NULL;
    }
    if (host->condition.stuck[0] != '\0') {
        return "is stuck";
    }
    if (host_reports(host, REPORT_SHARDS_ONLY)) {
        return "has shards";
    }
    if (host_reports(host, REPORT_STOPPING) || !host_reports(host, REPORT_LEADS)) {
        return "is stopping";
    }
    if (host_reports(host, REPORT_PAUSED)) {
        return "is paused";
    }
    if (host_reports(host, REPORT_UP)) {
        return "runs";
    }
    return host_reports(host, REPORT_STARTING) ? "is starting" : "is not up";
}

static void add_whereabouts(const struct progress_facts *facts, char text[SENTENCE_BYTES])
{
    char list[SENTENCE_BYTES] = "";
    bool has_service = false;
    FOR_RECORDS (host, facts->orders->hosts) {
        const char *phase = phase_text(host);
        has_service |= host->serves;
        if (phase != NULL && operation_reaches(facts->operation, host, facts->view)) {
            sentence_add(list, ", and ", "%s on %s", phase, host->name);
        }
    }
    if (has_service) {
        sentence_add(text, ". ", "The service %s",
                     list[0] != '\0' ? list : "is down on all hosts that respond");
    }
}

static void add_consequences(const struct progress_facts *facts, char text[SENTENCE_BYTES])
{
    const struct operation *op = facts->operation;
    // A move or a restart that fails has not prevailed over the other order.
    bool has_prevailed = verb_sets_mode(op->verb) || !operation_has_failed(op);
    if (op->interrupted[0] != '\0' && has_prevailed) {
        sentence_add(text, "", "This order has interrupted `actorctl %s` on %s",
                     verb_name(op->interrupted_verb), op->interrupted);
    }
    if (op->progress == PROGRESS_DONE && op->verb == VERB_DISABLE &&
        host_reports(facts->subject, REPORT_NO_DISK)) {
        sentence_add(text, ". ",
                     "A reboot may enable it, because it reports no writable state directory");
    }
    if (op->version == 0 || op->progress == PROGRESS_REPLACED) {
        return;
    }
    if (operation_has_failed(op)) {
        sentence_add(text, ". ", "The order stays in force");
        if (op->verb == VERB_STOP || op->verb == VERB_PAUSE) {
            sentence_add(text, "; ", "`actorctl %s` ends it",
                         op->verb == VERB_STOP ? "start" : "resume");
        }
        return;
    }
    char list[SENTENCE_BYTES] = "";
    FOR_RECORDS (host, facts->orders->hosts) {
        if (host->serves && host_reports(host, REPORT_NO_DISK)) {
            sentence_add(list, ", ", "%s", host->name);
        }
    }
    if (list[0] != '\0') {
        sentence_add(text, ". ", "The order cannot be stored on %s, so a reboot there loses it",
                     list);
    }
}

static void add_skipped(const struct progress_facts *facts, char text[SENTENCE_BYTES])
{
    const struct operation *op = facts->operation;
    char list[SENTENCE_BYTES] = "";
    FOR_RECORDS (host, facts->orders->hosts) {
        if (operation_skips(op, host, facts->view)) {
            sentence_add(list, ", ", "%s", host->name);
        }
    }
    if (list[0] != '\0') {
        bool is_held = op->verb == VERB_STOP || op->verb == VERB_PAUSE;
        sentence_add(text, "", "%s order did not reach %s%s",
                     operation_has_failed(op) ? "The" : "But the", list,
                     is_held ? ", where the service may still run" : "");
    }
}

static void join(char parts[PROGRESS_PARTS][SENTENCE_BYTES], char line[PROGRESS_LINE_BYTES])
{
    size_t len = 0;
    line[0] = '\0';
    for (int i = 0; i < PROGRESS_PARTS; i++) {
        if (parts[i][0] != '\0') {
            len += (size_t)snprintf(line + len, PROGRESS_LINE_BYTES - len, "%s%s",
                                    len > 0 ? ". " : "", parts[i]);
        }
    }
}

void progress_whereabouts(const struct progress_facts *facts, char line[PROGRESS_LINE_BYTES])
{
    char parts[PROGRESS_PARTS][SENTENCE_BYTES] = {""};
    if (facts->operation->progress != PROGRESS_ASKING) {
        add_whereabouts(facts, parts[0]);
        add_skipped(facts, parts[1]);
    }
    join(parts, line);
}

void progress_text(const struct progress_facts *facts, char line[PROGRESS_LINE_BYTES])
{
    const struct operation *op = facts->operation;
    const char *const *words = texts[op->progress];
    char parts[PROGRESS_PARTS][SENTENCE_BYTES] = {""};
    sentence_add(parts[0], "", "%s", words[0]);
    if (words[1] != NULL) {
        sentence_add(parts[0], "", "%s%s", op->subject, words[1]);
    }
    add_detail(facts, parts[0]);
    if (!operation_is_running(op)) {
        add_consequences(facts, parts[1]);
        add_skipped(facts, parts[3]);
    }
    // The other outcomes are about the service themselves.
    if (operation_has_failed(op) || op->progress == PROGRESS_DONE) {
        add_whereabouts(facts, parts[2]);
    } else if (op->progress == PROGRESS_PAUSED && !host_reports(facts->subject, REPORT_UP)) {
        sentence_add(parts[2], "", "The service is not up, and nothing starts it during the pause");
    }
    join(parts, line);
}
