// SPDX-License-Identifier: MIT
#include "operation.h"
#include "base/util/time_units.h"

#include <stddef.h>
#include <string.h>
#include <sys/param.h>

// A command that exits right after its start must not count as a running service.
#define SETTLE_NS NS_PER_S

struct context {
    struct operation *op;
    struct orders *orders;
    const struct orders_view *view;
};

static int64_t inquiry_interval_ns(const struct orders_view *view)
{
    return view->gap_ns / 4;
}

static int64_t poll_ns(const struct orders_view *view)
{
    return 2 * view->gap_ns;
}

// Longer than any election. A start or a stop has no limit here.
static int64_t stall_ns(const struct orders_view *view)
{
    return MAX(20 * NS_PER_S, 10 * MAX(view->gap_ns, view->election_ns));
}

static enum progress about(const struct context *c, const char *node, enum progress progress)
{
    orders_copy_name(c->op->subject, node);
    return progress;
}

bool operation_reaches(const struct operation *operation, const struct host_record *host,
                       const struct orders_view *view)
{
    return host->heard_ns >= operation->begun_ns && orders_is_fresh(host, view);
}

bool operation_skips(const struct operation *operation, const struct host_record *host,
                     const struct orders_view *view)
{
    bool is_unknown = host->heard_ns == 0 && (host->is_voter || host->may_serve);
    return (host->serves || is_unknown) && !operation_reaches(operation, host, view);
}

static bool is_present(const struct context *c, const struct host_record *host)
{
    return host != NULL && operation_reaches(c->op, host, c->view);
}

static const struct host_record *find_reporting(const struct context *c, int flags)
{
    FOR_RECORDS (host, c->orders->hosts) {
        if (is_present(c, host) && host_reports(host, flags)) {
            return host;
        }
    }
    return NULL;
}

// Whether the group's only work is shards. Otherwise, orders follow the steady leader's service.
static bool is_sharded(const struct context *c)
{
    FOR_RECORDS (host, c->orders->hosts) {
        if (is_present(c, host) && host_reports(host, REPORT_SERVES) &&
            !host_reports(host, REPORT_SHARDS_ONLY)) {
            return false;
        }
    }
    return find_reporting(c, REPORT_SHARDS_ONLY) != NULL;
}

// Whether the operation proceeds without hosts that are absent or cannot store the order.
static bool may_skip_hosts(const struct operation *op)
{
    return op->is_forced || op->is_undoing;
}

// Whether the operation must wait for the host.
static bool is_required(const struct context *c, const struct host_record *host)
{
    return host->serves && (!may_skip_hosts(c->op) || is_present(c, host));
}

static const struct host_record *find_absent(const struct context *c)
{
    FOR_RECORDS (host, c->orders->hosts) {
        if (operation_skips(c->op, host, c->view)) {
            return host;
        }
    }
    return NULL;
}

static const struct host_record *find_diskless(const struct context *c)
{
    FOR_RECORDS (host, c->orders->hosts) {
        if (host->serves && host_reports(host, REPORT_NO_DISK)) {
            return host;
        }
    }
    return NULL;
}

// --- Orders that change the mode -----------------------------------------------------------------

static enum mode_kind mode_after(enum verb verb)
{
    if (verb == VERB_STOP) {
        return MODE_STOPPED;
    }
    return verb == VERB_PAUSE ? MODE_PAUSED : MODE_RUNNING;
}

// Returns the host on which to pause, or NULL. A stopped service may be taken up on this one, if it
// has the service.
static const struct host_record *choose_paused(const struct context *c)
{
    const struct orders *orders = c->orders;
    const struct host_record *leader = find_reporting(c, REPORT_LEADS);
    if (orders->mode.kind == MODE_PAUSED) {
        return host_table_find(orders->hosts, orders->mode.node);
    }
    if (leader != NULL || orders->mode.kind == MODE_RUNNING) {
        return leader;
    }
    const struct host_record *latest = orders->self;
    FOR_RECORDS (host, orders->hosts) {
        bool is_later = c->view->waits_for_all && host_data_rank(host) > host_data_rank(latest);
        if (is_later || (!latest->serves && host_reports(host, REPORT_ABLE))) {
            latest = host;
        }
    }
    return latest;
}

static enum progress issue(const struct context *c)
{
    struct operation *op = c->op;
    struct mode mode = {.kind = mode_after(op->verb)};
    if (mode.kind == MODE_PAUSED) {
        const struct host_record *host = choose_paused(c);
        if (host == NULL) {
            return PROGRESS_NO_LEADER;
        }
        if (!host_reports(host, REPORT_PAUSABLE)) {
            return about(c, host->name, PROGRESS_UNPAUSABLE);
        }
        orders_copy_name(mode.node, host->name);
    }
    memcpy(mode.reason, op->reason, sizeof mode.reason);
    orders_issue(c->orders, c->view, mode);
    op->version = c->orders->mode.version;
    op->stage = STAGE_STORE;
    return PROGRESS_STORING;
}

// A pause between a stop and the following start would leave the service down (rule G2).
static bool must_await_move(const struct context *c)
{
    const struct operation *op = c->op;
    if (op->verb != VERB_PAUSE || op->is_forced || c->orders->mode.kind != MODE_RUNNING) {
        return false;
    }
    // The operator may need the pause to repair a service that does not come up.
    if (c->view->now_ns - op->begun_ns >= stall_ns(c->view)) {
        return false;
    }
    if (find_reporting(c, REPORT_STOPPING) != NULL) {
        return true;
    }
    if (find_reporting(c, REPORT_UP) != NULL) {
        return false;
    }
    return op->progress == PROGRESS_MOVING || find_reporting(c, REPORT_STARTING) != NULL;
}

static enum progress change_mode(const struct context *c)
{
    struct operation *op = c->op;
    enum mode_kind kind = c->orders->mode.kind;
    // Neither command ends another operator's work of the other kind.
    if ((op->verb == VERB_RESUME && kind == MODE_STOPPED) ||
        (op->verb == VERB_START && kind == MODE_PAUSED && !op->is_forced)) {
        return PROGRESS_WRONG_MODE;
    }
    // The list of hosts was lost with the mode, so their silence proves nothing.
    if (c->orders->bar == BAR_MODE_LOST && !op->is_forced) {
        return PROGRESS_MODE_LOST;
    }
    if (op->verb == VERB_START && op->is_forced) {
        orders_override(c->orders, c->view->now_ns);
    }
    if (kind == MODE_RUNNING && mode_after(op->verb) == MODE_RUNNING && !c->view->has_key) {
        op->stage = STAGE_FOLLOW;
        return PROGRESS_ELECTING;
    }
    if (!op->is_forced && c->orders->hosts->has_overflowed) {
        return PROGRESS_TOO_MANY;
    }
    const struct host_record *diskless = find_diskless(c);
    if (!may_skip_hosts(op) && diskless != NULL) {
        return about(c, diskless->name, PROGRESS_NO_DISK);
    }
    if (must_await_move(c)) {
        op->active_ns = c->view->now_ns;
        return PROGRESS_MOVING;
    }
    return issue(c);
}

static enum progress await_storage(const struct context *c)
{
    int accepted = REPORT_STORED | (may_skip_hosts(c->op) ? REPORT_NO_DISK : 0);
    FOR_RECORDS (host, c->orders->hosts) {
        if (!is_required(c, host) || (host->has_mode && host_reports(host, accepted))) {
            continue;
        }
        if (host->has_mode && host_reports(host, REPORT_NO_DISK)) {
            return about(c, host->name, PROGRESS_NO_DISK);
        }
        return about(c, host->name, PROGRESS_STORING);
    }
    c->op->stage = STAGE_FOLLOW;
    return PROGRESS_STORING;
}

// A host that was skipped and has returned is no longer named, so it must store the order too.
static const struct host_record *find_latecomer(const struct context *c)
{
    if (c->op->version == 0) {
        return NULL;
    }
    FOR_RECORDS (host, c->orders->hosts) {
        bool *has_stored = &c->op->has_stored[host - c->orders->hosts->list];
        *has_stored |= host->has_mode && host_reports(host, REPORT_STORED);
        bool is_settled = *has_stored || (host->has_mode && host_reports(host, REPORT_NO_DISK));
        if (host->serves && is_present(c, host) && !is_settled) {
            return host;
        }
    }
    return NULL;
}

static enum progress await_stop(const struct context *c)
{
    FOR_RECORDS (host, c->orders->hosts) {
        if (is_required(c, host) && host_reports(host, REPORT_ACTIVE | REPORT_PROBING)) {
            return about(c, host->name, PROGRESS_STOPPING);
        }
    }
    return PROGRESS_STOPPED;
}

static enum progress await_pause(const struct context *c)
{
    FOR_RECORDS (host, c->orders->hosts) {
        bool must_lead = strcmp(host->name, c->orders->mode.node) == 0;
        if (must_lead && !(is_present(c, host) && host_reports(host, REPORT_LEADS))) {
            return PROGRESS_ELECTING;
        }
        if (is_required(c, host) && host_reports(host, REPORT_PAUSABLE) &&
            !host_reports(host, REPORT_PAUSED)) {
            return about(c, host->name, PROGRESS_PAUSING);
        }
    }
    return about(c, c->orders->mode.node, PROGRESS_PAUSED);
}

// --- Requests ------------------------------------------------------------------------------------

static enum progress request(const struct context *c, enum verb verb, const char *to,
                             const char *node)
{
    struct operation *op = c->op;
    struct host_request next = {op->id + op->requests++, verb, .outage_ms = op->outage_ms};
    orders_copy_name(next.to, to);
    orders_copy_name(next.node, node);
    op->request = next;
    op->stage = STAGE_REQUEST;
    op->inquire_ns = op->down_ns = op->up_ns = 0;
    op->active_ns = c->view->now_ns;
    return about(c, next.to, verb == VERB_RECORD_DRILL ? PROGRESS_DRILLED : PROGRESS_REQUESTING);
}

// Completes a record from the host's report, which is fresh, and which hosts without runners send
// too.
static struct host_record as_reported(const struct context *c, const struct host_record *host)
{
    struct host_record record = *host;
    record.presence = is_present(c, host) ? HOST_PRESENT : HOST_SILENT;
    record.is_unknown = !host->has_announced;
    record.is_unready = !host_reports(host, REPORT_ABLE);
    record.prefer = (int)MIN(host->report.prefer, INT32_MAX);
    record.fewer_failures = -(int)MIN(host->report.optional_failures, INT32_MAX);
    return record;
}

static enum hindrance hindrance_of(const struct context *c, const struct host_record *host)
{
    const struct host_record record = as_reported(c, host);
    return host_hindrance(&record, c->op->runners, c->view->now_ns);
}

static bool *visit_of(const struct context *c, const struct host_record *host)
{
    return &c->op->is_visited[host - c->orders->hosts->list];
}

static bool is_standby(const struct context *c, const struct host_record *host)
{
    return host->serves && host->heard_ns >= c->op->begun_ns &&
           strcmp(host->name, c->op->home) != 0;
}

// Without an able standby, returns another one, so that the leader says what it lacks.
static const struct host_record *choose_standby(const struct context *c)
{
    const struct host_record *chosen = NULL;
    struct host_record best;
    FOR_RECORDS (host, c->orders->hosts) {
        if (!is_standby(c, host) || *visit_of(c, host)) {
            continue;
        }
        const struct host_record record = as_reported(c, host);
        if (host_is_better_target(&record, chosen != NULL ? &best : NULL, c->op->runners,
                                  c->view->now_ns)) {
            chosen = host;
            best = record;
        }
    }
    return chosen;
}

static enum progress move(const struct context *c)
{
    struct operation *op = c->op;
    const struct host_record *target =
        op->node[0] != '\0' ? host_table_find(c->orders->hosts, op->node) : choose_standby(c);
    if (target == NULL) {
        return PROGRESS_NO_STANDBY;
    }
    FOR_RECORDS (host, c->orders->hosts) {
        // Only a host without any hindrance would take the service away from the target.
        if (hindrance_of(c, host) != HINDRANCE_NONE) {
            continue;
        }
        if (host->report.optional_failures < target->report.optional_failures) {
            return about(c, target->name, PROGRESS_OUTRANKED);
        }
        bool preempts = host_reports(host, REPORT_PREEMPTS) && host->report.optional_failures == 0;
        if (preempts && host->report.prefer > target->report.prefer) {
            return about(c, host->name, PROGRESS_PREEMPTED);
        }
    }
    return request(c, VERB_MOVE, op->home, target->name);
}

static enum progress drill_next(const struct context *c)
{
    struct operation *op = c->op;
    const struct host_record *host = choose_standby(c);
    if (host == NULL) {
        op->outage_ms = 0;
        return about(c, op->home, op->requests > 0 ? PROGRESS_RUNS : PROGRESS_NO_STANDBY);
    }
    // Try a host whose start has failed only if there is no better one, since it risks an outage.
    if (op->requests > 0 && hindrance_of(c, host) == HINDRANCE_FAILED_START) {
        return about(c, host->name, PROGRESS_UNABLE);
    }
    *visit_of(c, host) = true;
    return request(c, VERB_MOVE, op->home, host->name);
}

// Refuses a drill that would fail after its first outage. The leader judges the first standby.
static enum progress begin_drill(const struct context *c)
{
    const struct host_record *first = choose_standby(c);
    FOR_RECORDS (host, c->orders->hosts) {
        bool is_checked = !c->op->is_forced && host != first && is_standby(c, host);
        if (is_checked && hindrance_of(c, host) >= HINDRANCE_FAILED_START) {
            return about(c, host->name, PROGRESS_UNABLE);
        }
    }
    return drill_next(c);
}

static enum progress ask_leader(const struct context *c)
{
    const struct host_record *leader = find_reporting(c, REPORT_LEADS), *absent = find_absent(c);
    if (leader == NULL) {
        return absent != NULL ? about(c, absent->name, PROGRESS_ABSENT) : PROGRESS_NO_LEADER;
    }
    orders_copy_name(c->op->home, leader->name);
    c->op->runners = host_runners(leader, c->view->now_ns);
    if (c->op->verb == VERB_RESTART) {
        return request(c, VERB_RESTART, leader->name, leader->name);
    }
    return c->op->verb == VERB_MOVE ? move(c) : begin_drill(c);
}

void operation_receive(struct operation *operation, const struct orders_message *message)
{
    if (message->response.id == operation->request.id) {
        operation->response = message->response;
    }
    if (message->failure[0] != '\0') {
        memcpy(operation->failure, message->failure, sizeof operation->failure);
    }
}

static enum progress await_response(const struct context *c)
{
    struct operation *op = c->op;
    if (op->response.id != op->request.id) {
        return op->progress;
    }
    if (op->response.error[0] != '\0') {
        return PROGRESS_REFUSED;
    }
    if (op->request.verb == VERB_RECORD_DRILL) {
        bool is_home = strcmp(op->request.to, op->home) == 0;
        return is_home ? drill_next(c) : request(c, VERB_MOVE, op->request.to, op->home);
    }
    op->stage = STAGE_FOLLOW;
    return op->progress;
}

// A disabled leader first looks for a successor. The last line must not say that the service runs
// there, but the command does not wait for the stop.
static enum progress await_switch(const struct context *c)
{
    const struct operation *op = c->op;
    const struct host_record *host = host_table_find(c->orders->hosts, op->node);
    if (op->verb == VERB_ENABLE || !is_present(c, host) || !host_reports(host, REPORT_LEADS)) {
        return PROGRESS_DONE;
    }
    bool is_late = c->view->now_ns >= op->active_ns + poll_ns(c->view);
    return host_reports(host, REPORT_UP) && !is_late ? op->progress : PROGRESS_DONE;
}

// --- Following the service -----------------------------------------------------------------------

static enum progress await_settling(const struct context *c, const struct host_record *host)
{
    struct operation *op = c->op;
    op->up_ns = op->up_ns != 0 ? op->up_ns : c->view->now_ns;
    if (host->heard_ns - op->up_ns < SETTLE_NS) {
        return about(c, host->name, PROGRESS_STARTING);
    }
    if (op->request.id != 0 && op->down_ns != 0) {
        op->outage_ms = (op->up_ns - op->down_ns) / NS_PER_MS;
    }
    if (op->verb == VERB_DRILL) {
        return request(c, VERB_RECORD_DRILL, host->name, "");
    }
    return about(c, host->name, PROGRESS_RUNS);
}

static enum progress await_service(const struct context *c)
{
    struct operation *op = c->op;
    const struct host_record *target = host_table_find(c->orders->hosts, op->request.node);
    const struct host_record *up = find_reporting(c, REPORT_UP);
    const struct host_record *leader = find_reporting(c, REPORT_LEADS);
    FOR_RECORDS (host, c->orders->hosts) {
        int64_t before = op->failures[host - c->orders->hosts->list];
        if (before >= 0 && host->report.failures > before) {
            return about(c, host->name, PROGRESS_SERVICE_FAILED);
        }
    }
    if (up != NULL && (target == NULL || up == target) && !host_reports(up, REPORT_PAUSED)) {
        return await_settling(c, up);
    }
    op->up_ns = 0;
    const struct host_record *probing = find_reporting(c, REPORT_PROBING);
    if (probing != NULL && host_reports(probing, REPORT_ACTIVE)) {
        return about(c, probing->name, PROGRESS_STOPPING);
    }
    if (up != NULL && target != NULL) {
        if (!is_present(c, target)) {
            return about(c, target->name, PROGRESS_TARGET_LOST);
        }
        if (op->rival[0] != '\0' && strcmp(up->name, op->request.to) != 0) {
            return about(c, op->rival, PROGRESS_REPLACED);
        }
        bool is_pending = host_reports(up, REPORT_BUSY) || host_reports(target, REPORT_ABLE);
        return about(c, target->name, is_pending ? PROGRESS_TESTING : PROGRESS_UNABLE);
    }
    op->down_ns = op->down_ns != 0 ? op->down_ns : c->view->now_ns;
    if (leader == NULL) {
        return PROGRESS_ELECTING;
    }
    bool is_leaving = leader != target && strcmp(leader->name, op->request.to) == 0;
    return about(c, leader->name, is_leaving ? PROGRESS_STOPPING : PROGRESS_STARTING);
}

// A restart goes from host to host, so that the other hosts' shards keep running.
static enum progress await_shards(const struct context *c)
{
    struct operation *op = c->op;
    const struct host_record *last = host_table_find(c->orders->hosts, op->request.to);
    if (last != NULL ? !host_reports(last, REPORT_UP) : find_reporting(c, REPORT_UP) == NULL) {
        return about(c, last != NULL ? last->name : "all hosts", PROGRESS_STARTING);
    }
    FOR_RECORDS (host, c->orders->hosts) {
        if (op->verb != VERB_RESTART || *visit_of(c, host)) {
            continue;
        }
        *visit_of(c, host) = true;
        if (is_present(c, host) && host_reports(host, REPORT_SHARDS_ONLY) &&
            host_reports(host, REPORT_ACTIVE)) {
            return request(c, VERB_RESTART, host->name, host->name);
        }
    }
    return PROGRESS_SHARDS_RUN;
}

// --- Steps ---------------------------------------------------------------------------------------

static bool needs_key(const struct operation *op)
{
    return op->verb == VERB_STOP || op->verb == VERB_PAUSE || verb_switches_host(op->verb);
}

static bool moves_service(const struct operation *op)
{
    return op->verb == VERB_DRILL || op->verb == VERB_MOVE || op->verb == VERB_RESTART;
}

// The host or disk whose loss has failed a stop or a pause must not prevent its end too.
static bool is_undoing(const struct context *c)
{
    return c->orders->has_failed && (c->op->verb == VERB_START || c->op->verb == VERB_RESUME);
}

static enum progress poll(const struct context *c)
{
    struct operation *op = c->op;
    const struct host_record *absent = find_absent(c);
    bool lacks_node =
        op->node[0] != '\0' && !is_present(c, host_table_find(c->orders->hosts, op->node));
    bool lacks_service = find_reporting(c, REPORT_SERVES) == NULL;
    // A host that has just started, or has no service, may not know all hosts yet.
    bool is_sure = c->orders->self->serves && c->orders->inquiries == 0;
    // Nor does an agent that has just restarted know whether its service has stopped.
    is_sure &= find_reporting(c, REPORT_UNSURE) == NULL;
    // A disk may have been repaired since its last write, which its host now repeats.
    if (verb_sets_mode(op->verb) && c->view->has_key && !op->is_forced) {
        is_sure &= find_diskless(c) == NULL;
    }
    if ((absent != NULL || lacks_node || !is_sure) &&
        c->view->now_ns < op->begun_ns + poll_ns(c->view)) {
        return PROGRESS_ASKING;
    }
    if (needs_key(op) && !c->view->has_key) {
        return PROGRESS_NO_KEY;
    }
    if (moves_service(op) && c->orders->mode.kind != MODE_RUNNING) {
        return PROGRESS_WRONG_MODE;
    }
    if (lacks_node) {
        bool is_known = host_table_find(c->orders->hosts, op->node) != NULL;
        return about(c, op->node, is_known ? PROGRESS_ABSENT : PROGRESS_UNKNOWN_HOST);
    }
    if (verb_switches_host(op->verb)) {
        return request(c, op->verb, op->node, "");
    }
    op->is_undoing = is_undoing(c);
    if (absent != NULL && verb_needs_all_hosts(op->verb) && !may_skip_hosts(op)) {
        return about(c, absent->name, PROGRESS_ABSENT);
    }
    if (lacks_service && absent == NULL && c->orders->mode.kind == MODE_RUNNING) {
        return PROGRESS_NO_SERVICE;
    }
    if (is_sharded(c) && (moves_service(op) || op->verb == VERB_PAUSE)) {
        op->stage = STAGE_FOLLOW;
        return op->verb == VERB_RESTART ? PROGRESS_ASKING : PROGRESS_IMMOVABLE;
    }
    return moves_service(op) ? ask_leader(c) : change_mode(c);
}

static bool is_replaced(const struct context *c)
{
    const struct mode *mode = &c->orders->mode;
    if (moves_service(c->op)) {
        return c->op->stage != STAGE_POLL && mode->kind != MODE_RUNNING;
    }
    return c->op->version != 0 &&
           (mode->version != c->op->version || strcmp(mode->issuer, c->orders->self->name) != 0);
}

// Whether the operation keeps another host's from reaching its goal.
static bool interrupts(const struct operation *op, enum verb other, bool has_just_acted)
{
    if (verb_sets_mode(other)) {
        return op->version != 0;
    }
    if (verb_sets_mode(op->verb)) {
        return mode_after(op->verb) != MODE_RUNNING;
    }
    return moves_service(op) && has_just_acted;
}

static void note_interruption(const struct context *c, bool has_just_acted)
{
    FOR_RECORDS (host, c->orders->hosts) {
        if (host == c->orders->self || !is_present(c, host)) {
            continue;
        }
        int64_t other = host->report.operation - 1;
        if (other < 0 || other > VERB_RESTART) {
            continue;
        }
        if (other == VERB_MOVE || other == VERB_DRILL) {
            orders_copy_name(c->op->rival, host->name);
        }
        if (interrupts(c->op, (enum verb)other, has_just_acted)) {
            orders_copy_name(c->op->interrupted, host->name);
            c->op->interrupted_verb = (enum verb)other;
        }
    }
}

static enum progress advance(const struct context *c)
{
    const struct operation *op = c->op;
    if (is_replaced(c)) {
        return about(c, c->orders->mode.issuer, PROGRESS_REPLACED);
    }
    if (c->view->now_ns - op->active_ns > stall_ns(c->view)) {
        return op->stage == STAGE_FOLLOW ? PROGRESS_STALLED : PROGRESS_SILENT;
    }
    switch (op->stage) {
    case STAGE_POLL:
        return poll(c);
    case STAGE_STORE:
        return await_storage(c);
    case STAGE_REQUEST:
        return await_response(c);
    case STAGE_FOLLOW:
        break;
    }
    if (verb_switches_host(op->verb)) {
        return await_switch(c);
    }
    const struct host_record *latecomer = find_latecomer(c);
    if (latecomer != NULL) {
        return about(c, latecomer->name, PROGRESS_STORING);
    }
    if (op->verb == VERB_STOP) {
        return await_stop(c);
    }
    if (is_sharded(c)) {
        return await_shards(c);
    }
    return op->verb == VERB_PAUSE ? await_pause(c) : await_service(c);
}

// A paused host whose service is not up stays busy, but a pause has nothing more to expect from it.
static bool is_any_busy(const struct context *c)
{
    FOR_RECORDS (host, c->orders->hosts) {
        bool is_done = c->op->verb == VERB_PAUSE && host_reports(host, REPORT_PAUSED);
        if (is_present(c, host) && host_reports(host, REPORT_BUSY) && !is_done) {
            return true;
        }
    }
    return false;
}

bool operation_begin(struct operation *operation, const struct operation *next, const char *node)
{
    bool was_running = operation_is_running(operation);
    enum verb verb = operation->verb;
    // A stop must be possible while a start hangs.
    if (was_running && !verb_sets_mode(next->verb)) {
        return false;
    }
    *operation = *next;
    if (was_running) {
        orders_copy_name(operation->interrupted, node);
        operation->interrupted_verb = verb;
    }
    return true;
}

void operation_report(const struct operation *operation, struct host_report *report)
{
    if (operation_is_running(operation)) {
        report->flags |= flag_if(operation->verb == VERB_DRILL, REPORT_DRILLING);
        report->operation = operation->stage != STAGE_POLL ? 1 + (int)operation->verb : 0;
    }
}

void operation_step(struct operation *operation, struct orders *orders,
                    const struct orders_view *view, struct orders_message *message)
{
    const struct context c = {operation, orders, view};
    if (!operation_is_running(operation)) {
        return;
    }
    if (operation->progress == PROGRESS_IDLE) {
        operation->begun_ns = operation->active_ns = view->now_ns;
        memset(operation->failures, -1, sizeof operation->failures);
    }
    FOR_RECORDS (host, orders->hosts) {
        int64_t *failures = &operation->failures[host - orders->hosts->list];
        bool is_first = operation->stage == STAGE_POLL || *failures < 0;
        if (is_first && is_present(&c, host)) {
            *failures = host->report.failures;
        }
    }
    if (operation->stage == STAGE_FOLLOW && is_any_busy(&c)) {
        operation->active_ns = view->now_ns;
    }
    bool was_polling = operation->stage == STAGE_POLL;
    operation->progress = advance(&c);
    if (operation->stage != STAGE_POLL && !operation_has_failed(operation)) {
        note_interruption(&c, was_polling);
    }
    if (operation_has_failed(operation) && operation->version != 0 && !is_replaced(&c)) {
        orders_note_failure(orders);
    }
    if (!operation_is_running(operation) || view->now_ns < operation->inquire_ns) {
        return;
    }
    operation->inquire_ns = view->now_ns + inquiry_interval_ns(view);
    message->inquiry = INQUIRY_WATCH;
    const struct host_record *recipient = host_table_find(orders->hosts, operation->request.to);
    if (operation->stage == STAGE_REQUEST && recipient != NULL) {
        message->request = operation->request;
        message->request.clock_ms = recipient->clock_ms;
    }
}
