// SPDX-License-Identifier: MIT
// Runs a schedule of faults and requests for a Raft cluster (tests/sim/raft/schedules). Reports
// unmet expectations and violated invariants.
//
//   cluster_play [-t] FILE      -t: prints a trace
//
// Settings come first:
//
//   nodes N        number of members, all voters; voters N: only the first N vote
//   election S     latency S     flush S
//   append N       bytes of entries in a message, with 16 for each; 0: one after the other
//
// Actions follow in order of time, as "at S ACTION":
//
//   start N...     stop N...     kill N...     freeze N...     thaw N...     compact N...
//   cut N... | N...     cut N > N...     heal     delay S N > N...
//   flush S N...     patience SHARE N...     gone N (notifies all others)
//   election S N... (from the next start)
//   hang N...     resume N...     copy N...     rollback N...     damage N... (of disks)
//   call N     read N     change N ID voter|observer|none     transfer N ID     retain N
//   expect leader N|tagged N|nobody tagged|done COUNT|seen COUNT|applied N INDEX
//   expect term N TERM|voters N ID...|refused|taken|behind N|level N (lacks data or not)
//   expect follows N ID (the leader that N names; 0: none)
#include "cluster_referee.h"
#include "sim/script/lexer.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

struct play {
    struct cluster_config config;
    struct cluster *cluster;
    struct cluster_referee *referee;
    struct lexer lines;
    bool is_traced;
    uint64_t number, done, seen;
    enum raft_result result;
    int unmet;
};

// --- Trace ---------------------------------------------------------------------------------------

static void print_event(const struct play *p, const struct cluster_event *what)
{
    static const char *const texts[] = {
        [CLUSTER_EVENT_START] = "starts",       [CLUSTER_EVENT_KILLED] = "ends",
        [CLUSTER_EVENT_ELECTED] = "is elected", [CLUSTER_EVENT_APPLY] = "applies",
        [CLUSTER_EVENT_CALL] = "is called",     [CLUSTER_EVENT_CALL_DONE] = "has done",
        [CLUSTER_EVENT_INSTALL] = "installs",   [CLUSTER_EVENT_READ] = "is read",
        [CLUSTER_EVENT_READ_DONE] = "has read", [CLUSTER_EVENT_DATA_LOST] = "loses data",
        [CLUSTER_EVENT_CHANGE] = "changes",
    };
    double at_s = (double)cluster_now_ns(p->cluster) / 1e9;
    if (what->type == CLUSTER_EVENT_SEND) {
        const struct raft_message *m = what->message;
        printf("%8.4f   %u > %" PRIu64 " type %d%s term %" PRIu64 " entry %" PRIu64 "/%" PRIu64
               " +%u%s\n",
               at_s, what->node + 1, m->to, (int)m->type, m->is_pre_vote ? " pre" : "", m->term,
               m->index, m->index_term, m->count, m->ok ? " ok" : "");
    } else if (what->type == CLUSTER_EVENT_EFFECT) {
        printf("%8.4f %u effect %d\n", at_s, what->node + 1, (int)what->effect->type);
    } else if (what->type != CLUSTER_EVENT_STEP) {
        printf("%8.4f %u %s %" PRIu64 "\n", at_s, what->node + 1, texts[what->type], what->number);
    }
}

static void watch(void *context, const struct cluster *cluster, const struct cluster_event *what)
{
    struct play *p = context;
    cluster_referee_observe(p->referee, cluster, what);
    p->done += what->type == CLUSTER_EVENT_CALL_DONE;
    p->seen += what->type == CLUSTER_EVENT_READ_DONE;
    if (p->is_traced) {
        print_event(p, what);
    }
}

// --- Words ---------------------------------------------------------------------------------------

static _Noreturn void refuse(const struct play *p, const char *text)
{
    fprintf(stderr, "line %d: %s\n", p->lines.number, text);
    exit(2);
}

static const char *word(const struct play *p, int i)
{
    return i < p->lines.count ? p->lines.words[i] : "";
}

static uint64_t count_at(const struct play *p, int i)
{
    uint64_t count;
    if (!lexer_parse_count(word(p, i), 1000000, &count)) {
        refuse(p, "expected an integer");
    }
    return count;
}

static uint32_t node_at(const struct play *p, int i)
{
    uint64_t id = count_at(p, i);
    if (id == 0 || id > p->config.nodes) {
        refuse(p, "unknown node");
    }
    return (uint32_t)id - 1;
}

static int64_t time_at(const struct play *p, int i)
{
    int64_t ns;
    if (!lexer_parse_time(word(p, i), &ns)) {
        refuse(p, "expected seconds");
    }
    return ns;
}

// --- Actions -------------------------------------------------------------------------------------

static void cut(struct play *p, int first)
{
    int bar = first;
    while (bar < p->lines.count && strcmp(word(p, bar), "|") != 0 &&
           strcmp(word(p, bar), ">") != 0) {
        bar++;
    }
    bool both = strcmp(word(p, bar), "|") == 0;
    for (int i = first; i < bar; i++) {
        for (int j = bar + 1; j < p->lines.count; j++) {
            cluster_cut(p->cluster, node_at(p, i), node_at(p, j), true);
            if (both) {
                cluster_cut(p->cluster, node_at(p, j), node_at(p, i), true);
            }
        }
    }
}

static void heal(struct play *p)
{
    for (uint32_t i = 0; i < p->config.nodes; i++) {
        for (uint32_t j = 0; j < p->config.nodes; j++) {
            cluster_cut(p->cluster, i, j, false);
        }
    }
}

static void delay(struct play *p, int first)
{
    for (int i = first + 3; i < p->lines.count; i++) {
        cluster_delay(p->cluster, node_at(p, first + 1), node_at(p, i), time_at(p, first));
    }
}

static void notify_gone(struct play *p, uint32_t who)
{
    for (uint32_t i = 0; i < p->config.nodes; i++) {
        if (i != who) {
            cluster_hint_gone(p->cluster, i, who + 1);
        }
    }
}

static enum raft_role role_at(const struct play *p, int i)
{
    static const char *const names[] = {"voter", "observer", "none"};
    for (int role = 0; role < 3; role++) {
        if (strcmp(word(p, i), names[role]) == 0) {
            return (enum raft_role)role;
        }
    }
    refuse(p, "expected voter, observer or none");
}

typedef void node_action(struct cluster *cluster, uint32_t node);

// Actions that apply to each node of a list.
static bool do_to_each(struct play *p, const char *name, int first)
{
    static const struct {
        const char *name;
        node_action *action;
    } actions[] = {{"start", cluster_start},       {"stop", cluster_stop},
                   {"kill", cluster_kill},         {"freeze", cluster_freeze},
                   {"thaw", cluster_thaw},         {"compact", cluster_compact},
                   {"hang", cluster_hang_disk},    {"resume", cluster_resume_disk},
                   {"copy", cluster_copy_disk},    {"rollback", cluster_roll_back_disk},
                   {"damage", cluster_damage_disk}};
    for (size_t i = 0; i < sizeof actions / sizeof actions[0]; i++) {
        if (strcmp(name, actions[i].name) == 0) {
            for (int j = first; j < p->lines.count; j++) {
                actions[i].action(p->cluster, node_at(p, j));
            }
            return true;
        }
    }
    return false;
}

// Actions that set a number for each node of a list.
static bool set_for_each(struct play *p, const char *name, int first)
{
    bool is_flush = strcmp(name, "flush") == 0, is_election = strcmp(name, "election") == 0;
    if (!is_flush && !is_election && strcmp(name, "patience") != 0) {
        return false;
    }
    int64_t ns = time_at(p, first);
    for (int i = first + 1; i < p->lines.count; i++) {
        if (is_flush) {
            cluster_set_disk_latency(p->cluster, node_at(p, i), (struct span){ns, ns});
        } else if (is_election) {
            cluster_set_election_ns(p->cluster, node_at(p, i), ns);
        } else {
            cluster_set_election_timeout(p->cluster, node_at(p, i), (double)ns / 1e9);
        }
    }
    return true;
}

static bool ask(struct play *p, const char *name, int first)
{
    if (strcmp(name, "call") == 0) {
        p->result = cluster_call(p->cluster, node_at(p, first), ++p->number);
    } else if (strcmp(name, "read") == 0) {
        cluster_read(p->cluster, node_at(p, first), ++p->number);
    } else if (strcmp(name, "change") == 0) {
        p->result = cluster_change(p->cluster, node_at(p, first), count_at(p, first + 1),
                                   role_at(p, first + 2));
    } else if (strcmp(name, "retain") == 0) {
        cluster_retain(p->cluster, node_at(p, first), true);
    } else if (strcmp(name, "transfer") == 0) {
        p->result = cluster_transfer(p->cluster, node_at(p, first), count_at(p, first + 1));
    } else {
        return false;
    }
    return true;
}

// --- Expectations --------------------------------------------------------------------------------

static int tagged(const struct play *p)
{
    for (uint32_t i = 0; i < p->config.nodes; i++) {
        const struct raft *raft = cluster_raft(p->cluster, i);
        if (raft != NULL && raft_lease_until_ns(raft) != 0) {
            return (int)i;
        }
    }
    return -1;
}

static bool has_voters(const struct play *p, int first)
{
    bool committed;
    const struct raft *raft = cluster_raft(p->cluster, node_at(p, first));
    const struct raft_members *members = raft != NULL ? raft_members(raft, &committed) : NULL;
    int voters = 0, found = 0;
    for (uint32_t i = 0; members != NULL && i < members->count; i++) {
        voters += members->list[i].votes;
        for (int j = first + 1; j < p->lines.count; j++) {
            found += members->list[i].votes && members->list[i].id == count_at(p, j);
        }
    }
    return voters == found && found == p->lines.count - first - 1;
}

static bool is_met(const struct play *p, int first)
{
    const char *what = word(p, first);
    if (strcmp(what, "leader") == 0) {
        return cluster_leader(p->cluster) == (int)node_at(p, first + 1);
    }
    if (strcmp(what, "tagged") == 0) {
        return tagged(p) == (int)node_at(p, first + 1);
    }
    if (strcmp(what, "nobody") == 0) {
        return tagged(p) < 0;
    }
    if (strcmp(what, "done") == 0) {
        return p->done == count_at(p, first + 1);
    }
    if (strcmp(what, "seen") == 0) {
        return p->seen == count_at(p, first + 1);
    }
    if (strcmp(what, "applied") == 0) {
        return cluster_applied(p->cluster, node_at(p, first + 1)) == count_at(p, first + 2);
    }
    if (strcmp(what, "term") == 0) {
        const struct raft *raft = cluster_raft(p->cluster, node_at(p, first + 1));
        return raft != NULL && raft_term(raft) == count_at(p, first + 2);
    }
    if (strcmp(what, "follows") == 0) {
        const struct raft *raft = cluster_raft(p->cluster, node_at(p, first + 1));
        return raft != NULL && raft_leader(raft) == count_at(p, first + 2);
    }
    if (strcmp(what, "voters") == 0) {
        return has_voters(p, first + 1);
    }
    if (strcmp(what, "behind") == 0 || strcmp(what, "level") == 0) {
        return cluster_lacks_data(p->cluster, node_at(p, first + 1)) ==
               (strcmp(what, "behind") == 0);
    }
    if (strcmp(what, "refused") == 0 || strcmp(what, "taken") == 0) {
        return (p->result == RAFT_ACCEPTED) == (strcmp(what, "taken") == 0);
    }
    refuse(p, "unknown expectation");
}

static void expect(struct play *p, int first)
{
    if (!is_met(p, first)) {
        printf("broken: line %d, %s\n", p->lines.number, lexer_join(&p->lines, first));
        p->unmet++;
    }
}

// --- The file ------------------------------------------------------------------------------------

static void action(struct play *p)
{
    const char *name = word(p, 2);
    cluster_run(p->cluster, time_at(p, 1));
    if (strcmp(name, "cut") == 0) {
        cut(p, 3);
    } else if (strcmp(name, "heal") == 0) {
        heal(p);
    } else if (strcmp(name, "delay") == 0) {
        delay(p, 3);
    } else if (strcmp(name, "gone") == 0) {
        notify_gone(p, node_at(p, 3));
    } else if (strcmp(name, "expect") == 0) {
        expect(p, 3);
    } else if (!do_to_each(p, name, 3) && !set_for_each(p, name, 3) && !ask(p, name, 3)) {
        refuse(p, "unknown action");
    }
}

static void setting(struct play *p)
{
    for (int i = 0; i < p->lines.count; i += 2) {
        const char *name = word(p, i);
        if (strcmp(name, "nodes") == 0) {
            p->config.nodes = p->config.founders = (uint32_t)count_at(p, i + 1);
        } else if (strcmp(name, "voters") == 0) {
            p->config.founders = (uint32_t)count_at(p, i + 1);
        } else if (strcmp(name, "append") == 0) {
            p->config.append = (uint32_t)count_at(p, i + 1);
        } else if (strcmp(name, "election") == 0) {
            p->config.election_ns = time_at(p, i + 1);
        } else if (strcmp(name, "latency") == 0) {
            p->config.latency.min_ns = p->config.latency.max_ns = time_at(p, i + 1);
        } else if (strcmp(name, "flush") == 0) {
            p->config.flush.min_ns = p->config.flush.max_ns = time_at(p, i + 1);
        } else {
            refuse(p, "unknown setting");
        }
    }
}

static void play(struct play *p)
{
    while (lexer_next_line(&p->lines)) {
        if (strcmp(word(p, 0), "at") != 0) {
            setting(p);
            continue;
        }
        if (p->cluster == NULL) {
            p->cluster = cluster_new(&p->config, watch, p);
        }
        action(p);
    }
    if (p->lines.error != NULL) {
        refuse(p, p->lines.error);
    }
}

static char *read_file(const char *name, char *text, size_t size)
{
    FILE *file = fopen(name, "r");
    if (file == NULL) {
        perror(name);
        exit(2);
    }
    text[fread(text, 1, size - 1, file)] = '\0';
    fclose(file);
    return text;
}

int main(int argc, char **argv)
{
    static char text[65536];
    struct play p = {.config = {.seed = 1,
                                .nodes = 3,
                                .founders = 3,
                                .election_ns = 1000000000,
                                .latency = {1000000, 1000000},
                                .flush = {1000000, 1000000},
                                .headers = 128,
                                .bytes = 4096,
                                .append = 4096},
                     .is_traced = argc == 3};
    enum raft_invariant ruling;
    int64_t at_ns;
    p.lines.at = read_file(argv[argc - 1], text, sizeof text);
    p.lines.end = p.lines.at + strlen(text);
    p.referee = cluster_referee_new();
    play(&p);
    const char *why = cluster_referee_first_violation(p.referee, &ruling, &at_ns);
    if (why != NULL) {
        printf("broken: %s at %.3f s, %s\n", raft_invariant_name(ruling), (double)at_ns / 1e9, why);
    }
    cluster_free(p.cluster);
    cluster_referee_free(p.referee);
    return why != NULL || p.unmet > 0;
}
