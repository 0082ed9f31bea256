// SPDX-License-Identifier: MIT
#include "verdict_rules.h"

#include <limits.h>
#include <string.h>
#include <sys/param.h>

#define FOR_MEMBERS(member, facts)                                 \
    for (const struct verdict_member *(member) = (facts)->members; \
         (member) < (facts)->members + (facts)->member_count; (member)++)

static int count_present(const struct facts *facts)
{
    int count = 0;
    FOR_MEMBERS (member, facts) {
        count += member->presence == HOST_PRESENT;
    }
    return count;
}

bool verdict_may_be_outvoted(const struct facts *facts)
{
    bool misses_members = count_present(facts) < MAX(facts->member_count, 2);
    return (facts->is_voting && misses_members) || facts->reachable_voters < facts->voters;
}

// --- Standbys ------------------------------------------------------------------------------------

static const struct verdict_member *find_leader(const struct facts *facts)
{
    FOR_MEMBERS (member, facts) {
        if (facts->leader != NULL && strcmp(member->name, facts->leader) == 0) {
            return member;
        }
    }
    return NULL;
}

struct fitness verdict_fitness(const struct facts *facts, const struct verdict_member *member,
                               enum duty duty)
{
    if (facts->judge == NULL) {
        return member_fitness(member);
    }
    return facts->judge(facts->judge_context, (int)(member - facts->members), duty);
}

// Lists why each member but the leader is unfit for the duty. Returns the number of fit members.
static int list_obstacles(const struct facts *facts, enum duty duty, char list[SENTENCE_BYTES])
{
    const struct verdict_member *leader = find_leader(facts);
    int able = 0;
    FOR_MEMBERS (member, facts) {
        if (member == leader || (member->is_observer && leader != NULL)) {
            continue;
        }
        const struct fitness fitness = verdict_fitness(facts, member, duty);
        if (fitness.is_able) {
            able++;
        } else {
            sentence_add(list, ", ", "%s (%s)", member->name, fitness.reason);
        }
    }
    return able;
}

int verdict_count_standbys(const struct facts *facts)
{
    char list[SENTENCE_BYTES] = "";
    return list_obstacles(facts, DUTY_TAKE_OVER, list);
}

// Whether this node expects no steady leader, because it has `never`. Under the minimal profile
// that is the default for members without a job, and so holds between two turns too.
static bool uses_only_turns(const struct facts *facts)
{
    if (facts->members[0].is_passive) {
        return false; // a program has asked for the role
    }
    return facts->members[0].is_observer && (facts->has_turn_holder || facts->is_minimal);
}

static void assess_leader(const struct facts *facts, struct causes *causes)
{
    char list[SENTENCE_BYTES] = "";
    if (facts->leader != NULL || (uses_only_turns(facts) && !facts->has_service)) {
        return;
    }
    causes_add(causes, CAUSE_NO_LEADER, "the group has no steady leader%s",
               verdict_may_be_outvoted(facts) ? " that this host reaches" : "");
    if (facts->waits_for[0] != '\0') {
        causes_add(causes, CAUSE_NO_LEADER, "%s", facts->waits_for);
    } else if (list_obstacles(facts, DUTY_LEAD, list) == 0) {
        causes_add(causes, CAUSE_NO_LEADER, "no member can lead: %s", list);
    }
}

// The remedy is that for the member which lacks the least. Observers are named only if there is no
// other member.
static void report_no_standby(const struct facts *facts, char list[SENTENCE_BYTES],
                              struct causes *causes)
{
    const struct verdict_member *leader = find_leader(facts);
    bool names_observers = list[0] == '\0';
    int least = INT_MAX;
    FOR_MEMBERS (member, facts) {
        if (member == leader || member->is_observer != names_observers) {
            continue;
        }
        const struct fitness fitness = verdict_fitness(facts, member, DUTY_TAKE_OVER);
        if (names_observers) {
            sentence_add(list, ", ", "%s (%s)", member->name, fitness.reason);
        }
        if (fitness.gravity <= least) {
            least = fitness.gravity;
            causes->standby_remedy = fitness.remedy;
        }
    }
    causes_add(causes, CAUSE_NO_STANDBY, "no standby can take over from %s: %s", facts->leader,
               list[0] != '\0' ? list : "no other member is known");
}

// A node without a service may be alone, unless it has had company.
static void assess_standbys(const struct facts *facts, struct causes *causes)
{
    char list[SENTENCE_BYTES] = "";
    if (find_leader(facts) == NULL || list_obstacles(facts, DUTY_TAKE_OVER, list) > 0) {
        return;
    }
    if (list[0] != '\0' || facts->has_service) {
        report_no_standby(facts, list, causes);
    }
}

// --- Members and links ---------------------------------------------------------------------------

static void assess_members(const struct facts *facts, struct causes *causes)
{
    // Disabled and excused hosts explain as many silent peers.
    int switched_off = facts->excused_strangers;
    FOR_MEMBERS (member, facts) {
        const bool may_be_silent = member->is_disabled || member->is_excused;
        switched_off += may_be_silent && member->presence != HOST_PRESENT;
        if (member->presence == HOST_SILENT && !may_be_silent) {
            causes_add(causes, CAUSE_MEMBER_SILENT, "the member %s is silent", member->name);
        } else if (member->presence == HOST_ONE_WAY) {
            causes_add(causes, CAUSE_ONE_WAY, "the member %s does not receive this node's messages",
                       member->name);
        }
    }
    if (switched_off > 0 && facts->silent_peers <= switched_off) {
        causes->sentences[CAUSE_PEER_SILENT][0] = '\0';
    }
}

// A check is not named, because its command may contain a secret.
static void assess_self(const struct facts *facts, struct causes *causes)
{
    if (facts->is_disabled) {
        causes_add(causes, CAUSE_NODE_DISABLED, "this node is disabled");
    }
    if (facts->failing_check > 0) {
        causes_add(causes, CAUSE_CHECK_FAILING, "%shealth check number %d fails, so %s",
                   facts->is_check_optional ? "optional " : "", facts->failing_check,
                   facts->is_check_optional ? "other nodes are preferred"
                   : facts->is_station      ? "this station counts as gone"
                                            : "this node cannot lead");
    }
}

// Without a majority, the missing leader is the cause.
static void assess_voters(const struct facts *facts, struct causes *causes)
{
    if (facts->member_count > 1 && facts->reachable_voters == facts->voters / 2 + 1) {
        causes_add(causes, CAUSE_NO_SPARE_VOTER,
                   "%d of %d voters are reachable, so the group stops if one more fails",
                   facts->reachable_voters, facts->voters);
    }
}

// Whether any link is up, or this node leads without one.
static bool is_connected(const struct facts *facts)
{
    bool is_up = facts->leads_by_votes;
    for (int i = 0; i < facts->link_count; i++) {
        is_up |= facts->links[i].error == NULL;
    }
    return is_up;
}

bool verdict_knows_members(const struct facts *facts)
{
    return is_connected(facts) && !facts->is_station;
}

static void assess_links(const struct facts *facts, struct causes *causes)
{
    const struct link_facts *end = facts->links + facts->link_count;
    bool is_up = is_connected(facts);
    for (const struct link_facts *link = facts->links; link < end; link++) {
        if (link->error != NULL) {
            causes_add(causes, is_up ? CAUSE_LINK_LOST : CAUSE_DISCONNECTED, "%s is down: %s",
                       link->url, link->error);
        } else if (link->lag_ns > facts->quiet_ns && count_present(facts) > 1) {
            causes_add(causes, CAUSE_LINK_SILENT, "%s delivers nothing, unlike another link",
                       link->url);
        }
    }
    if (facts->link_count == 1 && facts->has_local_broker && facts->has_remote_members) {
        causes_add(
            causes, CAUSE_LOCAL_BROKER,
            "the only broker is on this host, so the other members would lose contact if this "
            "host fails");
    }
}

// A station knows only the beacons.
static void assess_station(const struct facts *facts, struct causes *causes)
{
    if (facts->misses_beacons) {
        causes_add(causes, CAUSE_NO_BEACONS, "no beacons arrive");
    } else if (facts->stands_in) {
        causes_add(causes, CAUSE_NO_BEACONS,
                   "no agent sends beacons, so this station holds the turn");
    }
}

void verdict_assess(const struct facts *facts, struct causes *causes)
{
    *causes = facts->reported;
    assess_self(facts, causes);
    assess_links(facts, causes);
    if (!is_connected(facts)) {
        return; // this node knows nothing about the others
    }
    if (facts->is_station) {
        assess_station(facts, causes);
        return;
    }
    assess_members(facts, causes);
    assess_leader(facts, causes);
    assess_standbys(facts, causes);
    assess_voters(facts, causes);
}

void verdict_summarize(const struct facts *facts, char sentence[SENTENCE_BYTES])
{
    sentence[0] = '\0';
    if (facts->is_quiet) {
        sentence_add(sentence, "", "this quiet station reports to the broker");
        return;
    }
    if (facts->is_station) {
        sentence_add(sentence, "", "this station %s",
                     facts->has_turn_holder ? "receives the beacons" : "waits for a beacon");
        return;
    }
    if (facts->leader == NULL) {
        sentence_add(sentence, "", "%s",
                     uses_only_turns(facts) ? "the members take turns, without a steady leader"
                                            : "no steady leader is known at the moment");
        return;
    }
    int able = verdict_count_standbys(facts);
    const char *service =
        facts->is_service_up ? "the service runs on" : "the service is not up yet on";
    sentence_add(sentence, "", "%s %s", facts->has_service ? service : "the steady leader is",
                 facts->leader);
    if (facts->reported.sentences[CAUSE_VOTING_REDUCED][0] != '\0') {
        sentence_add(sentence, "; ", "the voters lack full redundancy at the moment");
    } else if (able > 0) {
        sentence_add(sentence, "; ", "%d %s can take over", able,
                     able > 1 ? "standbys" : "standby");
    } else if (facts->member_count == 1) {
        sentence_add(sentence, "; ", "it is the only member");
    }
}
