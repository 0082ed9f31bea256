// SPDX-License-Identifier: MIT
#include "orders.h"
#include "base/util/time_units.h"

#include <stddef.h>
#include <string.h>
#include <sys/param.h>

// Under `wait-for-all`, a standby that has seen no leader for longer than a failover takes may be
// the one that is cut off.
#define FAILOVER_NS (15 * NS_PER_S)

enum { INQUIRIES = 5 };  // they end before a newcomer can lead (rule L1)
enum { INFORMANTS = 8 }; // all hosts answer each inquiry, so none is repeated after so many reports

static int64_t repeat_ns(const struct orders_view *view)
{
    return view->gap_ns / 2;
}

static int64_t round_trip_ns(const struct orders_view *view)
{
    return ROUND_TRIP_GAPS * view->gap_ns;
}

// A request carries the clock of a report, which may be a round trip old when the request is sent.
static int64_t request_life_ns(const struct orders_view *view)
{
    return 2 * round_trip_ns(view);
}

const char *verb_name(enum verb verb)
{
    static const char *const names[] = {
        [VERB_STOP] = "stop",       [VERB_START] = "start",     [VERB_PAUSE] = "pause",
        [VERB_RESUME] = "resume",   [VERB_DRILL] = "drill",     [VERB_MOVE] = "move",
        [VERB_RESTART] = "restart", [VERB_DISABLE] = "disable", [VERB_ENABLE] = "enable"};
    return names[verb];
}

// --- Hosts ---------------------------------------------------------------------------------------

void orders_copy_name(char to[ORDERS_NAME_BYTES], const char *from)
{
    memset(to, 0, ORDERS_NAME_BYTES);
    memcpy(to, from, MIN(strlen(from) + 1, ORDERS_NAME_BYTES));
    to[ORDERS_NAME_BYTES - 1] = '\0';
}

void orders_init(struct orders *orders, struct host_table *hosts, const struct mode *mode,
                 int64_t now_ns)
{
    *orders = (struct orders){.mode = *mode,
                              .joined_ns = now_ns,
                              .probes.begun_ns = now_ns,
                              .send_ns = INT64_MAX,
                              .hosts = hosts,
                              .self = hosts->list};
}

struct host_record *orders_add(struct orders *orders, const char *node, bool serves)
{
    struct host_record *host = host_table_add(orders->hosts, node, NULL);
    if (host == NULL) {
        orders->hosts->has_overflowed |= serves;
        return NULL;
    }
    orders->is_dirty |= serves && !host->serves;
    host->serves |= serves;
    return host;
}

void orders_forget(struct orders *orders)
{
    FOR_RECORDS (host, orders->hosts) {
        orders->is_dirty |= host->serves;
        host->serves &= host->is_voter;
    }
    orders->hosts->has_overflowed = false;
    orders->inquiries = INQUIRIES;
}

const struct host_record *orders_find_unconfirmed(const struct orders *orders)
{
    FOR_RECORDS (host, orders->hosts) {
        if (host->serves && !(host->has_mode && host_reports(host, REPORT_STORED))) {
            return host;
        }
    }
    return NULL;
}

// --- The mode ------------------------------------------------------------------------------------

// Returns a positive number if the first mode replaces the second, and 0 if they are one order.
static int compare_modes(const struct mode *first, const struct mode *second)
{
    if (first->version != second->version) {
        return first->version > second->version ? 1 : -1;
    }
    if (first->kind != second->kind) {
        return (int)first->kind - (int)second->kind;
    }
    int by_issuer = strcmp(first->issuer, second->issuer);
    return by_issuer != 0 ? by_issuer : strcmp(first->node, second->node);
}

static void adopt(struct orders *orders, const struct orders_view *view, const struct mode *mode)
{
    if (orders->mode.kind != MODE_RUNNING) {
        probes_require(&orders->probes, PROBE_AFTER_ORDER);
    }
    if (mode->kind == MODE_STOPPED) {
        probes_take(&orders->probes, mode->version, view->now_ns);
    }
    orders->mode = *mode;
    orders->has_failed = false;
    orders->is_late = false;
    orders->is_mode_lost = false;
    orders->is_dirty = true;
    orders->adopted_ns = view->now_ns;
    orders->watched_until_ns = view->now_ns + round_trip_ns(view);
    orders->send_ns = 0;
    FOR_RECORDS (host, orders->hosts) {
        host->has_mode = false;
    }
}

// With the clock in the version, the later of two orders in a partition wins after the repair.
void orders_issue(struct orders *orders, const struct orders_view *view, struct mode mode)
{
    mode.version = MAX(orders->mode.version + 1, view->time_s);
    mode.time_s = view->time_s;
    orders_copy_name(mode.issuer, orders->self->name);
    adopt(orders, view, &mode);
}

void orders_note_failure(struct orders *orders)
{
    if (orders->mode.kind != MODE_RUNNING && !orders->has_failed) {
        orders->has_failed = orders->is_dirty = true;
    }
}

// The leader stays paused through a stop, and until the probes have ended, so that it starts
// nothing.
static bool is_paused(const struct orders *orders)
{
    bool is_held = orders->mode.kind == MODE_STOPPED || orders->probes.holds_start;
    if (is_held && host_reports(orders->self, REPORT_LEADS)) {
        return orders->is_paused;
    }
    return orders->mode.kind == MODE_PAUSED;
}

static void note_late(struct orders *orders)
{
    if (orders->mode.kind != MODE_RUNNING && !orders->is_late) {
        orders->is_late = orders->is_dirty = true;
    }
}

// No operator follows an order that a host brings back from an absence.
static bool is_attended(const struct orders *orders, const struct orders_view *view,
                        const struct orders_message *message)
{
    const struct host_record *issuer = host_table_find(orders->hosts, message->mode.issuer);
    if (message->inquiry == INQUIRY_WATCH) {
        return true;
    }
    return issuer != NULL && view->now_ns < issuer->operates_until_ns;
}

// --- Who may lead --------------------------------------------------------------------------------

bool orders_exclude(const struct orders *orders, const char *node)
{
    return orders->mode.kind != MODE_RUNNING && strcmp(orders->mode.node, node) != 0;
}

void orders_override(struct orders *orders, int64_t now_ns)
{
    orders->current_until_ns = now_ns + FAILOVER_NS;
}

// A run counts once its host has stored it, so that no witness outranks that host.
static bool has_stored_run(const struct host_record *host)
{
    return host_reports(host, REPORT_UP) && host_reports(host, REPORT_STORED);
}

static void witness_runs(struct orders *orders, const struct orders_view *view)
{
    FOR_RECORDS (host, orders->hosts) {
        if (host == orders->self || !host->is_voter || !orders_is_fresh(host, view)) {
            continue;
        }
        if (has_stored_run(host) && host->report.run_epoch > orders->seen_epoch) {
            orders->seen_epoch = host->report.run_epoch;
            orders->is_dirty = true;
        }
    }
}

// Decides for a host that may have missed a run of the service.
static enum bar compare_runs(struct orders *orders, const struct orders_view *view)
{
    const struct host_record *unseen = NULL, *latest = orders->self;
    FOR_RECORDS (host, orders->hosts) {
        if (!host->is_voter) {
            continue;
        }
        if (!orders_is_fresh(host, view)) {
            unseen = host;
        } else if (view->has_leader && host != orders->self && host_reports(host, REPORT_UP)) {
            return BAR_NONE;
        } else if (host_data_rank(host) > host_data_rank(latest)) {
            latest = host;
        }
    }
    orders_copy_name(orders->awaited, unseen != NULL ? unseen->name : latest->name);
    if (unseen != NULL) {
        return BAR_VOTER_UNSEEN;
    }
    return latest == orders->self ? BAR_NONE : BAR_OUTDATED;
}

static enum bar wait_for_all(struct orders *orders, const struct orders_view *view, bool has_led)
{
    // A former leader that sees no successor soon has lost the majority.
    if (has_led || host_reports(orders->self, REPORT_LEADS)) {
        orders->current_until_ns = view->now_ns + round_trip_ns(view);
        return BAR_NONE;
    }
    bool is_current = view->now_ns < orders->current_until_ns;
    enum bar bar = is_current ? BAR_NONE : compare_runs(orders, view);
    if (bar == BAR_NONE && (view->has_leader || !is_current)) {
        orders->current_until_ns = view->now_ns + FAILOVER_NS;
    }
    return bar;
}

// The host that runs the service stops last, so that no standby takes over.
static bool awaits_standbys(const struct orders *orders, const struct orders_view *view)
{
    if (orders->bar != BAR_NONE || !host_reports(orders->self, REPORT_ACTIVE)) {
        return false;
    }
    return view->now_ns < orders->adopted_ns + round_trip_ns(view) &&
           orders_find_unconfirmed(orders) != NULL;
}

// Outside strict groups, the wait of rule L1 gives a newcomer the time to ask.
static bool is_uninformed(const struct orders *orders, const struct orders_view *view)
{
    if (orders->is_informed || !view->has_key || host_reports(orders->self, REPORT_LEADS)) {
        return false;
    }
    return orders->self->serves && view->now_ns < orders->joined_ns + view->election_ns;
}

static enum bar decide(struct orders *orders, const struct orders_view *view, bool has_led)
{
    enum bar waiting = view->waits_for_all ? wait_for_all(orders, view, has_led) : BAR_NONE;
    const struct mode *mode = &orders->mode;
    if (mode->kind == MODE_STOPPED && !awaits_standbys(orders, view)) {
        return BAR_STOPPED;
    }
    if (mode->kind == MODE_PAUSED && strcmp(mode->node, orders->self->name) != 0) {
        return BAR_PAUSED;
    }
    if (orders->is_mode_lost && view->has_key) { // without a key, there is no stop or pause
        return BAR_MODE_LOST;
    }
    return is_uninformed(orders, view) ? BAR_UNINFORMED : waiting;
}

// --- Messages ------------------------------------------------------------------------------------

// One message responds to all inquiries of an interval.
static void send_soon(struct orders *orders, const struct orders_view *view)
{
    orders->send_ns = MIN(orders->send_ns, orders->sent_ns + repeat_ns(view));
}

void orders_connect(struct orders *orders)
{
    probes_require(&orders->probes, PROBE_AFTER_ABSENCE);
    orders->inquiries = INQUIRIES;
}

void orders_inform(struct orders *orders, const struct orders_view *view)
{
    if (orders->mode.version != 0) {
        send_soon(orders, view);
    }
}

static bool accept_request(struct orders *orders, const struct orders_view *view,
                           struct host_record *sender, const struct host_request *request)
{
    int64_t age_ms = view->now_ns / NS_PER_MS - request->clock_ms;
    if (request->id == 0 || strcmp(request->to, orders->self->name) != 0) {
        return false;
    }
    if (request->id == sender->request_id) {
        return false;
    }
    if (age_ms < 0 || age_ms > request_life_ns(view) / NS_PER_MS) {
        return false;
    }
    sender->request_id = request->id;
    orders->response = (struct host_response){.id = request->id};
    orders->send_ns = 0;
    return true;
}

static void receive_mode(struct orders *orders, const struct orders_view *view,
                         const struct orders_message *message)
{
    const struct mode *mode = &message->mode;
    int order = compare_modes(mode, &orders->mode);
    if (order > 0 && mode->version != 0) {
        bool was_running =
            orders->mode.kind == MODE_RUNNING && host_reports(orders->self, REPORT_ACTIVE);
        adopt(orders, view, mode);
        if (was_running && !is_attended(orders, view, message)) {
            note_late(orders);
        }
    } else if (order < 0) {
        orders->send_ns = 0;
    }
    orders->is_informed = true;
}

bool orders_receive(struct orders *orders, const struct orders_view *view, const char *sender,
                    const struct orders_message *message)
{
    bool must_probe =
        message->report.probe_request != 0 && (orders->self->serves || orders->self->is_voter);
    struct host_record *host =
        orders_add(orders, sender, (message->report.flags & REPORT_SERVES) != 0);
    bool is_other = host != orders->self;
    if (is_other && view->has_key) { // a forged stop would outlast reboots
        receive_mode(orders, view, message);
        // Another host may also know that no order was ever given.
        if (orders->is_mode_lost && (message->report.flags & REPORT_MODE_LOST) == 0) {
            orders->is_mode_lost = false;
            orders->is_dirty = true;
        }
    }
    if (message->inquiry == INQUIRY_WATCH || must_probe) {
        orders->watched_until_ns = view->now_ns + round_trip_ns(view);
        orders->send_ns = is_other ? 0 : orders->send_ns;
    } else if (message->inquiry == INQUIRY_ONCE && is_other) {
        send_soon(orders, view);
    }
    if ((message->report.flags & REPORT_DRILLING) != 0) {
        orders->drill_until_ns = view->now_ns + round_trip_ns(view);
    }
    if (host == NULL || (orders_is_fresh(host, view) && message->clock_ms < host->clock_ms)) {
        return false; // a later message has overtaken this one
    }
    if (is_other) {
        probes_take(&orders->probes, message->report.probe_request, view->now_ns);
    }
    if (message->inquiry == INQUIRY_WATCH) {
        host->operates_until_ns = view->now_ns + round_trip_ns(view);
    }
    host->report = message->report;
    host->heard_ns = view->now_ns;
    host->clock_ms = message->clock_ms;
    host->has_mode = compare_modes(&message->mode, &orders->mode) == 0;
    if (host->has_mode && host_reports(host, REPORT_ORDER_FAILED)) {
        orders_note_failure(orders);
    }
    if (host->has_mode && host_reports(host, REPORT_ORDER_LATE)) {
        note_late(orders);
    }
    return accept_request(orders, view, host, &message->request);
}

static int count_fresh(const struct orders *orders, const struct orders_view *view)
{
    int count = 0;
    FOR_RECORDS (host, orders->hosts) {
        count += orders_is_fresh(host, view);
    }
    return count;
}

static bool must_inquire(const struct orders *orders, const struct orders_view *view)
{
    if (view->waits_for_all && view->now_ns >= orders->current_until_ns) {
        return orders->mode.kind != MODE_STOPPED;
    }
    bool is_waiting = orders->self->report.probe_request != 0 || orders->bar == BAR_MODE_LOST;
    return (orders->inquiries > 0 || is_waiting) && orders->self->serves;
}

void orders_review(struct orders *orders, const struct orders_view *view)
{
    struct host_record *self = orders->self;
    struct host_report report = view->report;
    bool has_led = host_reports(self, REPORT_LEADS) && orders_is_fresh(self, view);
    orders_add(orders, self->name, (report.flags & REPORT_SERVES) != 0);
    if (view->waits_for_all && self->serves) {
        witness_runs(orders, view);
    }
    probes_review(orders, view, &report);
    report.flags |= flag_if(orders->is_mode_lost, REPORT_MODE_LOST);
    report.flags |= flag_if(orders->has_failed, REPORT_ORDER_FAILED);
    report.flags |= flag_if(orders->is_late, REPORT_ORDER_LATE);
    report.seen_epoch = orders->seen_epoch;
    if (orders->is_dirty) {
        report.flags &= ~REPORT_STORED;
    }
    bool has_changed = memcmp(&report, &self->report, sizeof report) != 0;
    bool is_urgent = report.probe_request != self->report.probe_request ||
                     ((report.flags ^ self->report.flags) & REPORT_PROBING) != 0;
    self->report = report;
    self->heard_ns = view->now_ns;
    self->clock_ms = view->now_ns / NS_PER_MS;
    self->has_mode = true;
    if (view->waits_for_all && has_changed && has_stored_run(self)) {
        orders->inquiries = INQUIRIES; // repeats the report for the witnesses
    }
    orders->bar = decide(orders, view, has_led);
    orders->is_paused = is_paused(orders);
    if (orders->inquiries < INQUIRIES && count_fresh(orders, view) > INFORMANTS) {
        orders->inquiries = 0;
    }
    if (is_urgent || (has_changed && view->now_ns < orders->watched_until_ns)) {
        orders->send_ns = 0;
    } else if (must_inquire(orders, view) || host_reports(self, REPORT_PROBING)) {
        send_soon(orders, view);
    } else if (orders->mode.kind != MODE_RUNNING) { // repairs any loss
        orders->send_ns = MIN(orders->send_ns, orders->sent_ns + view->cycle_ns);
    }
}

bool orders_compose(struct orders *orders, const struct orders_view *view,
                    struct orders_message *message)
{
    const struct host_record *self = orders->self;
    bool has_operation = message->inquiry != INQUIRY_NONE;
    if (!has_operation && view->now_ns < orders->send_ns) {
        return false;
    }
    if (!has_operation && must_inquire(orders, view)) {
        message->inquiry = INQUIRY_ONCE;
        orders->inquiries = MAX(orders->inquiries - 1, 0);
    }
    message->clock_ms = self->clock_ms;
    message->mode = orders->mode;
    message->report = self->report;
    bool is_watched = view->now_ns < orders->watched_until_ns;
    if (is_watched && !view->is_flushing) {
        message->response = orders->response;
    }
    orders->sent_ns = view->now_ns;
    orders->send_ns = INT64_MAX;
    return has_operation || is_watched || self->serves || self->is_voter;
}

int64_t orders_next_ns(const struct orders *orders, const struct orders_view *view)
{
    int64_t next_ns = orders->send_ns;
    if (orders->bar == BAR_UNINFORMED) {
        next_ns = MIN(next_ns, orders->joined_ns + view->election_ns);
    }
    if (view->waits_for_all || probes_are_busy(&orders->probes) ||
        view->now_ns < orders->watched_until_ns) {
        next_ns = MIN(next_ns, view->now_ns + repeat_ns(view));
    }
    return next_ns;
}
