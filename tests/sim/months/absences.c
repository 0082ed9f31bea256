// SPDX-License-Identifier: MIT
// Judges the absences in every agent's rows against what has happened (rules R17 to R19).
#include "site.h"

#include <stdlib.h>
#include <string.h>

enum { SIGNS = 16, TRUTHS = 1024 };
#define NOTICING_NS (4 * GAP_NS)
#define MEMBER_ERROR_NS (30 * NS_PER_S) // of a length, since agents see a member's changes apart

// An absence, as its makers have written it.
struct truth {
    int64_t left_ms, left_ns;
    int64_t clock_ms; // the error of the clock that has dated the leave
    uint32_t lead_ms;
    int64_t joined_ms[AGENTS_MAX + 1]; // agents that are apart may each make the join
    int joins;
    bool is_skewed; // two agents' clocks have differed by over an hour during it
};

static struct past {
    struct sign {
        int64_t at_ns;
        bool is_will;
    } signs[SIGNS]; // the last ones
    struct truth truths[TRUTHS];
    unsigned sign_count;
    int truth_count;
} pasts[NAMES];

static int64_t fault_ns, loss_ns;

void absences_reset(void)
{
    loss_ns = 0;
    for (int name = 0; name < NAMES; name++) {
        memset(pasts[name].signs, 0, sizeof pasts[name].signs);
        pasts[name].truth_count = 0;
    }
}

void absences_note_sign(int name, bool is_will)
{
    struct past *past = &pasts[name];
    past->signs[past->sign_count++ % SIGNS] = (struct sign){site.now_ns, is_will};
}

void absences_note_fault(void)
{
    fault_ns = site.now_ns;
}

void absences_note_loss(void)
{
    loss_ns = site.now_ns;
}

static bool do_clocks_differ(void)
{
    int64_t earliest_ms = agents[0].clock_ms, latest_ms = earliest_ms;
    FOR_AGENTS (agent) {
        earliest_ms = MIN(earliest_ms, agent->clock_ms);
        latest_ms = MAX(latest_ms, agent->clock_ms);
    }
    return latest_ms - earliest_ms > HOUR_NS / NS_PER_MS;
}

static int64_t true_ns(const struct agent *agent, int64_t time_ms)
{
    return (time_ms - agent->clock_ms - EPOCH_MS) * NS_PER_MS;
}

// Returns the time of the station's last message up to `until_ns`, or 0.
static int64_t last_sign_ns(int name, int64_t until_ns, bool counts_wills)
{
    int64_t last_ns = 0;
    for (int i = 0; i < SIGNS; i++) {
        const struct sign *sign = &pasts[name].signs[i];
        if (sign->at_ns <= until_ns && (counts_wills || !sign->is_will)) {
            last_ns = MAX(last_ns, sign->at_ns);
        }
    }
    return last_ns;
}

static struct truth *find_truth(int name, int64_t left_ms)
{
    for (int i = pasts[name].truth_count - 1; i >= 0; i--) {
        if (pasts[name].truths[i].left_ms == left_ms) {
            return &pasts[name].truths[i];
        }
    }
    return NULL;
}

static void judge_beginning(int name, const struct absence *absence, int64_t left_ns)
{
    const int64_t report_ns = last_sign_ns(name, left_ns - NOTICING_NS, false);
    require(!absence->began_earlier || absence->lead_ms == 0, name,
            "has a known beginning that is marked as earlier");
    if (absence->lead_ms == 0) {
        const bool was_heard = referee_is_calm() && report_ns > fault_ns;
        require(!was_heard || absence->reason == NAME_LEFT, name,
                "has a needlessly unknown absence");
        return;
    }
    const int64_t began_ns = left_ns - absence->lead_ms * NS_PER_MS;
    const int64_t sign_ns = last_sign_ns(name, began_ns + NOTICING_NS, true);
    require(sign_ns >= began_ns - NOTICING_NS, name, "has an absence that begins with no message");
    require(report_ns <= began_ns + NOTICING_NS, name, "has reported during its absence");
}

static struct truth *judge_leave(const struct agent *agent, int name, const struct absence *absence)
{
    struct past *past = &pasts[name];
    const int64_t left_ns = true_ns(agent, absence->left_ms);
    // A member's leave waits for its agent's rank.
    const int64_t wait_ns = name < STATIONS ? NOTICING_NS : 5 * NS_PER_MINUTE;
    const bool is_skewed = do_clocks_differ();
    require(is_skewed || llabs(site.now_ns - left_ns) <= wait_ns, name,
            "has a leave at an invented time");
    require(past->truth_count < TRUTHS - 1, name, "has absences without end");
    if (name < STATIONS && !is_skewed) {
        judge_beginning(name, absence, left_ns);
    }
    past->truth_count = MIN(past->truth_count + 1, TRUTHS);
    past->truths[past->truth_count - 1] =
        (struct truth){absence->left_ms, left_ns, agent->clock_ms, .lead_ms = absence->lead_ms,
                       .is_skewed = is_skewed};
    return &past->truths[past->truth_count - 1];
}

static void judge_join(const struct agent *agent, int name, const struct absence *absence,
                       const struct truth *truth)
{
    const struct known_absence *known = &agent->absences[name];
    const bool is_maker = known->is_maker && known->left_ms == absence->left_ms;
    const int64_t joined_ns = true_ns(agent, absence->joined_ms);
    const int64_t wait_ns = name < STATIONS ? NOTICING_NS : 5 * NS_PER_MINUTE;
    require(llabs(site.now_ns - joined_ns) <= wait_ns, name, "has a join at an invented time");
    if (absence->missing_ms == 0) {
        const bool has_stepped = agent->clock_ms != known->clock_ms;
        require(!is_maker && (has_stepped || agent->clock_ms != truth->clock_ms), name,
                "has a needlessly unknown length");
        require(absence->absent_s == 0, name, "has `absent` without a length");
        return;
    }
    // Nothing shows that the clock of another process was behind this one.
    if (!is_maker && agent->clock_ms == known->clock_ms && agent->clock_ms != truth->clock_ms) {
        return;
    }
    const int64_t error_ns = absence->missing_ms * NS_PER_MS - (joined_ns - truth->left_ns);
    const int64_t tolerance_ns = name < STATIONS ? NOTICING_NS : MEMBER_ERROR_NS;
    require(llabs(error_ns) <= tolerance_ns, name, "has an absence of a wrong length");
    require((absence->absent_s != 0) == (absence->lead_ms != 0), name,
            "has `absent` without a beginning, or the reverse");
    if (absence->absent_s == 0) {
        return;
    }
    // A retained state has no time, and counts when it is read.
    const int64_t end_ns =
        truth->left_ns - absence->lead_ms * NS_PER_MS + absence->absent_s * NS_PER_S;
    const int64_t report_ns = last_sign_ns(name, end_ns + NOTICING_NS, false);
    const bool is_word = name == SENSOR && llabs(end_ns - joined_ns) <= NOTICING_NS;
    require(report_ns >= end_ns - NOTICING_NS || is_word, name,
            "has an absence that ends with no report");
}

static bool is_new_join(const struct truth *truth, const struct absence *absence)
{
    for (int i = 0; i < truth->joins; i++) {
        if (truth->joined_ms[i] == absence->joined_ms) {
            return false;
        }
    }
    return absence->joined_ms != 0;
}

static void judge(struct agent *agent, int name, const struct absence *absence)
{
    struct truth *truth = find_truth(name, absence->left_ms);
    const bool is_maker = truth == NULL;
    if (is_maker) {
        truth = judge_leave(agent, name, absence);
    }
    truth->is_skewed |= do_clocks_differ() && (absence->is_open || is_new_join(truth, absence));
    if (truth->is_skewed) {
        return;
    }
    require(absence->lead_ms == 0 || time_distance(absence->lead_ms, truth->lead_ms) <= MS_PER_S,
            name, "has a changed beginning");
    if (absence->is_open && agent->absences[name].left_ms != absence->left_ms) {
        agent->absences[name] = (struct known_absence){absence->left_ms, agent->clock_ms, is_maker};
    }
    if (is_new_join(truth, absence)) {
        judge_join(agent, name, absence, truth);
        truth->joins = MIN(truth->joins + 1, AGENTS_MAX + 1);
        truth->joined_ms[truth->joins - 1] = absence->joined_ms;
    }
}

void absences_judge(struct agent *agent, const struct register_entry *entry)
{
    for (int i = ROW_ABSENCES - 1; i >= 0; i--) {
        if (entry->row.absences[i].left_ms != 0) {
            judge(agent, entry->name[0] - 'a', &entry->row.absences[i]);
        }
    }
}

static int64_t left_ns_of(int name, const struct absence *absence)
{
    const struct truth *truth = find_truth(name, absence->left_ms);
    return truth != NULL ? truth->left_ns : 0;
}

static bool is_skewed(int name, const struct absence *absence)
{
    const struct truth *truth = find_truth(name, absence->left_ms);
    return truth != NULL && truth->is_skewed;
}

static void compare(int name, const struct absence *one, const struct absence *other)
{
    const int64_t one_ns = left_ns_of(name, one), other_ns = left_ns_of(name, other);
    if (is_skewed(name, one) || is_skewed(name, other)) {
        return;
    }
    // An agent that has lost its files may lack an absence that had ended by then.
    if (!one->is_open && MAX(one_ns, other_ns) < loss_ns) {
        return;
    }
    require(llabs(one_ns - other_ns) <= NOTICING_NS, name,
            "has another last absence on each agent");
    require(one->left_ms != other->left_ms || one->began_earlier == other->began_earlier, name,
            "has left earlier on only one agent");
    require((one->joined_ms == 0) == (other->joined_ms == 0) || loss_ns != 0, name,
            "has an end that only one agent knows");
}

void absences_compare(int name)
{
    const struct register_entry *first = agent_entry(&agents[0], name);
    FOR_AGENTS (agent) {
        const struct register_entry *entry = agent_entry(agent, name);
        if (!agent->is_running || entry == NULL || entry->row.state == NAME_FORGOTTEN) {
            continue;
        }
        const struct absence *last = &entry->row.absences[0];
        require(last->is_open == (entry->row.state == NAME_OFFLINE), name,
                "has an absence that contradicts its state");
        if (first == NULL || first->row.state == NAME_FORGOTTEN) {
            continue;
        }
        compare(name, last, &first->row.absences[0]);
    }
}
