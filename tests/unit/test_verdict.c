// SPDX-License-Identifier: MIT
// The verdict: which facts give which cause, and when a cause counts.
#include <stdio.h>
#include <string.h>

#include "base/util/recurrence.h"
#include "base/util/utf8.h"
#include "harness/test.h"
#include "service/rules/service_state.h"
#include "service/rules/service_verdict.h"

// --- Rules ---------------------------------------------------------------------------------------

CASE("verdict");

#define RUNNER .runners = 1, .wants_service = true
#define NO_RUNNER .condition.lacks = 1, .wants_service = true
#define PROGRAM .candidacy.is_program = true
#define PREFERRED .candidacy.prefer = 1, .candidacy.preempts = true
#define DIGESTS(...)                    \
    .condition.digests = {__VA_ARGS__}, \
    .condition.digest_count = sizeof(int[]){__VA_ARGS__} / sizeof(int)

// The first host is this node, and a row has one link unless it says otherwise.
static const struct row {
    const char *codes;    // of all causes, in order
    const char *sentence; // a part of the last cause's
    struct {
        struct facts group;
        struct service_facts service;
    } facts;
    struct host_record hosts[3];
} rows[] = {
    {"", "", {.group.leader = "a"}, {{.name = "a"}}},
    {"", "", {.group.leader = "b"}, {{.name = "a"}, {.name = "b"}}},
    {"", "", {.group.leader = "b"}, {{.name = "a", RUNNER}, {.name = "b", RUNNER}}},
    {"", "", {.group.leader = "b"}, {{.name = "a", .is_observer = true}, {.name = "b"}}},
    {"", "", {.group.has_turn_holder = true}, {{.name = "a", .is_observer = true}, {.name = "b"}}},
    {"", "", {.group.leader = "b"}, {{.name = "a"}, {.name = "b", RUNNER}, {.name = "c", RUNNER}}},
    {"", "", {.group.leader = "b"}, {{.name = "a", RUNNER}, {.name = "b", .is_unknown = true}}},
    {"",
     "",
     {.group.leader = "a"},
     {{.name = "a"}, {.name = "b"}, {.name = "c", .presence = HOST_LEFT}}},
    {"",
     "",
     {.group.leader = "a", .group.voters = 1, .group.reachable_voters = 1},
     {{.name = "a"}}},
    {"",
     "",
     {.group.leader = "a", .group.voters = 3, .group.reachable_voters = 3},
     {{.name = "a"}, {.name = "b"}, {.name = "c"}}},
    {"", "", {.group.leader = "a", .group.has_local_broker = true}, {{.name = "a"}, {.name = "b"}}},
    {"no-leader",
     "no steady leader",
     {.group.has_turn_holder = true},
     {{.name = "a"}, {.name = "b"}}},
    {"no-leader",
     "no member can lead: a (it is disabled",
     {.group = {0}},
     {{.name = "a", .is_unready = true}}},
    {"no-leader", "no quorum", {.group.waits_for = "no quorum"}, {{.name = "a"}}},
    {"no-leader service-down", "no host leads", {.group = {0}}, {{.name = "a", RUNNER}}},
    {"disconnected",
     "is down: refused",
     {.group.links = {{.url = "u", .error = "refused"}}},
     {{.name = "a", RUNNER}}},
    {"service-down no-standby",
     "b (no runner",
     {.group.leader = "a"},
     {{.name = "a", NO_RUNNER}, {.name = "b"}}},
    {"service-down",
     "a part of the service",
     {.group.leader = "b"},
     {{.name = "a", .runners = 2, .wants_service = true}, {.name = "b", RUNNER}}},
    {"service-down",
     "keeps failing",
     {.group.leader = "b"},
     {{.name = "a", RUNNER}, {.name = "b", RUNNER, .condition.is_failing = true}}},
    {"service-down member-silent no-standby",
     "b (it is silent)",
     {.group.leader = "a"},
     {{.name = "a"}, {.name = "b", .presence = HOST_SILENT, .wants_service = true}}},
    {"",
     "",
     {.group.leader = "a"},
     {{.name = "a"}, {.name = "b"}, {.name = "c", .presence = HOST_SILENT, .is_excused = true}}},
    {"no-standby",
     "b (it is silent)",
     {.group.leader = "a"},
     {{.name = "a"}, {.name = "b", .presence = HOST_SILENT, .is_excused = true}}},
    {"program-can-lead",
     "in place of the service (c)",
     {.group.leader = "a"},
     {{.name = "a", RUNNER}, {.name = "b", RUNNER}, {.name = "c", PROGRAM}}},
    {"program-can-lead",
     "service (c)",
     {.group.leader = "a"},
     {{.name = "a", RUNNER}, {.name = "b", RUNNER, .candidacy.prefer = 1}, {.name = "c", PROGRAM}}},
    {"program-can-lead",
     "service (c)",
     {.group.leader = "a"},
     {{.name = "a", RUNNER},
      {.name = "b", RUNNER, .candidacy.preempts = true},
      {.name = "c", PROGRAM}}},
    {"program-can-lead",
     "service (c)",
     {.group.leader = "a"},
     {{.name = "a", RUNNER},
      {.name = "b", RUNNER, PREFERRED},
      {.name = "c", PROGRAM, .candidacy.prefer = 1}}},
    {"",
     "",
     {.group.leader = "a"},
     {{.name = "a", RUNNER}, {.name = "b", RUNNER, PREFERRED}, {.name = "c", PROGRAM}}},
    {"",
     "",
     {.group.leader = "a"},
     {{.name = "a", RUNNER}, {.name = "b", RUNNER}, {.name = "c", PROGRAM, .is_observer = true}}},
    {"",
     "",
     {.group.leader = "a"},
     {{.name = "a", RUNNER}, {.name = "b", RUNNER}, {.name = "c", PROGRAM, .is_unready = true}}},
    {"",
     "",
     {.group.leader = "a"},
     {{.name = "a", RUNNER}, {.name = "b", RUNNER}, {.name = "c", PROGRAM, .presence = HOST_LEFT}}},
    {"", "", {.group.leader = "a"}, {{.name = "a"}, {.name = "b"}, {.name = "c", PROGRAM}}},
    {"name-shared",
     "also has the name a",
     {.group.leader = "a", .group.shares_name = true},
     {{.name = "a", RUNNER}, {.name = "b", RUNNER}, {.name = "c", RUNNER}}},
    {"", "", {.group.leader = "a", .group.shares_name = true}, {{.name = "a"}}},
    {"service-unstable",
     "again and again",
     {.group.leader = "a", .service.is_unstable = true},
     {{.name = "a", RUNNER}, {.name = "b", RUNNER}}},
    {"program-broken files-changed state-unwritable tls-failing certificate-expiring",
     "b uses a certificate",
     {.group.leader = "a"},
     {{.name = "a", RUNNER}, {.name = "b", RUNNER, .condition.latent = INT32_MAX}}},
    {"restart-policy",
     "a container on b",
     {.group.leader = "a"},
     {{.name = "a", RUNNER}, {.name = "b", RUNNER, .condition.has_restart_policy = true}}},
    {"watchdog-missing",
     "a has a watchdog and b has none",
     {.group.leader = "a"},
     {{.name = "a", RUNNER, .condition.watchdog_s = 5}, {.name = "b", RUNNER}}},
    {"service-stuck",
     "ocf disk cannot be stopped on b",
     {.group.leader = "a"},
     {{.name = "a", RUNNER}, {.name = "b", RUNNER, .condition.stuck = "ocf disk"}}},
    {"service-down",
     "not up on b, where unit x is starting",
     {.group.leader = "b"},
     {{.name = "a", RUNNER}, {.name = "b", RUNNER, .condition.pending = "unit x is starting"}}},
    {"service-down",
     "not up on b, where a resource",
     {.group.leader = "b"},
     {{.name = "a", RUNNER}, {.name = "b", RUNNER, .condition.is_starting = true}}},
    {"",
     "",
     {.group.leader = "a", .service.compared = {"x", "y"}},
     {{.name = "a", RUNNER, DIGESTS(1, 2)},
      {.name = "b", RUNNER, DIGESTS(2, 1)},
      {.name = "c", RUNNER}}},
    {"hosts-differ",
     "c differs from a in y",
     {.group.leader = "a", .service.compared = {"x", "y"}},
     {{.name = "a", RUNNER, DIGESTS(1, 2)},
      {.name = "b", RUNNER, DIGESTS(1, 2)},
      {.name = "c", RUNNER, DIGESTS(1, 3)}}},
    {"hosts-differ",
     "b differs from a in a resource",
     {.group.leader = "a", .service.compared = {"x"}},
     {{.name = "a", RUNNER, DIGESTS(1)}, {.name = "b", RUNNER, DIGESTS(1, 2)}}},
    {"hosts-differ",
     "cannot compare y",
     {.group.leader = "a", .service.compared = {"x", "y"}},
     {{.name = "a", RUNNER, DIGESTS(1, 0)}, {.name = "b", RUNNER, DIGESTS(1, 0)}}},
    {"service-down",
     "on b, where a runner does not respond",
     {.group.leader = "b"},
     {{.name = "a", RUNNER},
      {.name = "b", .wants_service = true, .troubles = TROUBLE_UNRESPONSIVE}}},
    {"no-standby",
     "b (it is disabled)",
     {.group.leader = "a"},
     {{.name = "a", RUNNER},
      {.name = "b", .presence = HOST_SILENT, .condition.is_disabled = true}}},
    {"no-standby",
     "b (x fails)",
     {.group.leader = "a"},
     {{.name = "a", RUNNER}, {.name = "b", RUNNER, .condition.unready = "x fails"}}},
    {"move-withheld",
     "a does not preempt b, because the service has failed",
     {.group.leader = "b", .service.preempts_below = 2, .service.withheld = HINDRANCE_FAILED},
     {{.name = "a", RUNNER}, {.name = "b", RUNNER, .has_announced = true, .prefer = 1}}},
    {"",
     "",
     {.group.leader = "b", .service.preempts_below = 2, .service.withheld = HINDRANCE_FAILED},
     {{.name = "a", RUNNER}, {.name = "b", RUNNER, .has_announced = true, .prefer = 2}}},
    {"check-failing move-withheld",
     "does not move to b (the service has failed",
     {.group.leader = "a", .group.failing_check = 1, .group.is_check_optional = true},
     {{.name = "a", RUNNER}, {.name = "b", RUNNER, .troubles = TROUBLE_FAILED}}},
    {"no-standby",
     "b (it is disabled)",
     {.group.leader = "a",
      .group.silent_peers = 1,
      .group.reported.sentences[CAUSE_PEER_SILENT] = "x"},
     {{.name = "a"}, {.name = "b", .presence = HOST_LEFT, .condition.is_disabled = true}}},
    {"peer-silent no-standby",
     "b (it is disabled)",
     {.group.leader = "a",
      .group.silent_peers = 2,
      .group.reported.sentences[CAUSE_PEER_SILENT] = "x"},
     {{.name = "a"}, {.name = "b", .presence = HOST_LEFT, .condition.is_disabled = true}}},
    {"shards-vacant",
     "these shards: 7",
     {.group.leader = "a", .service.vacant_shard = "7"},
     {{.name = "a"}}},
    {"shard-failing",
     "shard 7 keeps",
     {.group.leader = "a", .service.failing_shard = "7"},
     {{.name = "a"}}},
    {"shards-vacant",
     "7",
     {.group.leader = "a", .service.vacant_shard = "7", .service.has_left_shards = true},
     {{.name = "a"}}},
    {"",
     "",
     {.group.leader = "a",
      .service.vacant_shard = "7",
      .service.other_layout = "b",
      .service.has_left_shards = true},
     {{.name = "a"}}},
    {"no-leader service-down",
     "a silent voter may run it",
     {.group.is_voting = true},
     {{.name = "a", RUNNER}}},
    {"no-leader service-down",
     "runs nowhere",
     {.group.is_voting = true},
     {{.name = "a", RUNNER}, {.name = "b", RUNNER}}},
    {"no-leader",
     "that this host reaches",
     {.group.voters = 3, .group.reachable_voters = 1},
     {{.name = "a"}}},
    {"shard-layout",
     "member b has",
     {.group.leader = "a", .service.other_layout = "b"},
     {{.name = "a"}}},
    {"no-standby", "no other member", {.group.leader = "a"}, {{.name = "a", RUNNER}}},
    {"no-standby",
     "b (it has left the group)",
     {.group.leader = "a"},
     {{.name = "a"}, {.name = "b", .presence = HOST_LEFT}}},
    {"no-standby",
     "b (it is on a planned",
     {.group.leader = "a"},
     {{.name = "a"}, {.name = "b", .presence = HOST_AWAY}}},
    {"no-standby",
     "b (health check number 2 fails), c (unit x cannot run)",
     {.group.leader = "a"},
     {{.name = "a", RUNNER},
      {.name = "b", .condition.check = 2},
      {.name = "c", .condition.obstacle = "unit x cannot run"}}},
    {"no-standby",
     "the runner `vip` is missing",
     {.group.leader = "a"},
     {{.name = "a", .runners = 2, .wants_service = true, .names = "run\nvip\n"},
      {.name = "b", RUNNER, .names = "run\n"}}},
    {"host-unable",
     "no runner",
     {.group.leader = "b"},
     {{.name = "a", NO_RUNNER}, {.name = "b", RUNNER}, {.name = "c", RUNNER}}},
    {"one-way",
     "member c does not receive",
     {.group.leader = "a"},
     {{.name = "a"}, {.name = "b"}, {.name = "c", .presence = HOST_ONE_WAY}}},
    {"node-disabled",
     "disabled",
     {.group.leader = "b", .group.is_disabled = true},
     {{.name = "a", .is_unready = true}, {.name = "b"}, {.name = "c"}}},
    {"check-failing",
     "optional health check number 3",
     {.group.leader = "a", .group.failing_check = 3, .group.is_check_optional = true},
     {{.name = "a"}}},
    {"no-spare-voter",
     "2 of 2",
     {.group.leader = "a", .group.voters = 2, .group.reachable_voters = 2},
     {{.name = "a"}, {.name = "b"}}},
    {"member-silent no-spare-voter",
     "2 of 3",
     {.group.leader = "a", .group.voters = 3, .group.reachable_voters = 2},
     {{.name = "a"}, {.name = "b"}, {.name = "c", .presence = HOST_SILENT}}},
    {"link-lost",
     "v is down: refused",
     {.group.leader = "a",
      .group.link_count = 2,
      .group.links = {{.url = "u"}, {.url = "v", .error = "refused"}}},
     {{.name = "a"}}},
    {"link-lost",
     "u is down: no carrier",
     {.group.leader = "a",
      .group.leads_by_votes = true,
      .group.links = {{.url = "u", .error = "no carrier"}}},
     {{.name = "a"}}},
    {"link-silent",
     "v delivers nothing",
     {.group.leader = "a",
      .group.link_count = 2,
      .group.links = {{.url = "u"}, {.url = "v", .lag_ns = 1}}},
     {{.name = "a"}, {.name = "b"}}},
    {"",
     "",
     {.group.leader = "a",
      .group.link_count = 2,
      .group.links = {{.url = "u"}, {.url = "v", .lag_ns = 1}}},
     {{.name = "a"}}},
    {"local-broker",
     "would lose contact",
     {.group.leader = "a", .group.has_local_broker = true, .group.has_remote_members = true},
     {{.name = "a"}, {.name = "b"}}},
    {"",
     "",
     {.group.leader = "a",
      .group.link_count = 2,
      .group.has_local_broker = true,
      .group.has_remote_members = true},
     {{.name = "a"}, {.name = "b"}}},
};

TEST(facts_give_causes, .loops = sizeof rows / sizeof *rows)
{
    struct row row = rows[_i];
    struct causes causes;
    char codes[SENTENCE_BYTES] = "";
    const char *last = "";
    struct verdict_member members[3];
    struct facts *facts = &row.facts.group;
    row.facts.service.hosts = row.hosts;
    facts->members = members;
    facts->link_count += facts->link_count == 0;
    while (facts->member_count < 3 && row.hosts[facts->member_count].name[0] != '\0') {
        facts->member_count++;
    }
    service_verdict_apply(&row.facts.service, facts);
    verdict_assess(facts, &causes);
    for (enum cause cause = 0; cause < CAUSE_COUNT; cause++) {
        if (causes.sentences[cause][0] != '\0') {
            sentence_add(codes, " ", "%s", cause_kind(cause)->code);
            last = causes.sentences[cause];
        }
    }
    ck_assert_str_eq(codes, row.codes);
    ck_assert_msg(strstr(last, row.sentence) != NULL, "%s", last);
}

TEST(members_are_judged_without_the_service)
{
    struct verdict_member members[] = {
        {.name = "a"}, {.name = "b", .is_unready = true}, {.name = "c", .presence = HOST_SILENT}};
    const struct facts facts = {
        .leader = "a", .members = members, .member_count = 3, .link_count = 1};
    struct causes causes;
    verdict_assess(&facts, &causes);
    ck_assert_str_eq(causes.sentences[CAUSE_NO_STANDBY],
                     "no standby can take over from a: b (it is disabled, unhealthy or not ready), "
                     "c (it is silent)");
    ck_assert_ptr_nonnull(strstr(causes.standby_remedy, "actorctl check"));
    members[1].is_unready = false;
    ck_assert_int_eq(verdict_count_standbys(&facts), 1);
}

TEST(muted_member_explains_one_silent_peer, .loops = 2)
{
    struct verdict_member members[] = {{.name = "a"}, {.name = "b"}};
    struct facts facts = {.leader = "a", .members = members, .member_count = 2, .link_count = 1};
    struct causes causes;
    facts.excused_strangers = 1;
    facts.silent_peers = 1 + _i;
    causes_add(&facts.reported, CAUSE_PEER_SILENT, "silent");
    verdict_assess(&facts, &causes);
    ck_assert_str_eq(causes.sentences[CAUSE_PEER_SILENT], _i == 0 ? "" : "silent");
}

// The standby "b" is this node.
static const struct {
    const char *sentence, *remedy;
    struct host_record standby;
} standbys[] = {
    {"b (it is disabled)",
     "`actorctl enable`",
     {RUNNER, .is_unready = true, .condition.is_disabled = true}},
    {"b (it is disabled)",
     "`actorctl enable`",
     {.presence = HOST_LEFT, .condition.is_disabled = true}},
    {"b (a runner does not respond)", "resume", {RUNNER, .troubles = TROUBLE_UNRESPONSIVE}},
    {"b (x fails)", "tested again", {RUNNER, .condition.unready = "x fails"}},
    {"b (no runner", "start `actorctl serve`", {NO_RUNNER}},
    {"b (it is configured not to lead)", "`never = false`", {RUNNER, .is_observer = true}},
    {"b (it is configured not to lead)",
     "`never = false`",
     {RUNNER, .condition.obstacle = "it is configured not to lead",
      .condition.obstacle_kind = OBSTACLE_NEVER_LEADS}},
    {"b (it is silent)", "prefix and transport", {.presence = HOST_SILENT}},
};

TEST(remedy_fits_the_standby, .loops = sizeof standbys / sizeof *standbys)
{
    struct host_record hosts[] = {standbys[_i].standby, {.name = "a", RUNNER}};
    struct verdict_member members[2];
    struct service_facts service = {.hosts = hosts};
    struct facts facts = {.leader = "a", .members = members, .member_count = 2, .link_count = 1};
    struct verdict verdict = {0};
    struct causes causes;
    hosts[0].name[0] = 'b';
    service_verdict_apply(&service, &facts);
    verdict_assess(&facts, &causes);
    verdict_update(&verdict, &causes, &(struct verdict_timing){.now_ns = NS_PER_S});
    ck_assert_ptr_nonnull(
        strstr(verdict_sentence(&verdict, CAUSE_NO_STANDBY), standbys[_i].sentence));
    ck_assert_ptr_nonnull(strstr(verdict_remedy(&verdict, CAUSE_NO_STANDBY), standbys[_i].remedy));
}

TEST(stopped_service_is_not_blamed_on_its_first_resource)
{
    struct service_state state = {0};
    json_t *report = json_pack("[{ssssss}{ssssss}]", "kind", "vip", "name", "addresses", "state",
                               "stopped", "kind", "exec", "name", "job", "state", "stopped");
    ck_assert(service_state_report(&state, report, true, NS_PER_S));
    ck_assert_str_eq(state.reported.pending, "all resources are stopped");
    service_state_free(&state);
    json_decref(report);
}

TEST(decoder_knows_the_released_sentences)
{
    json_t *json = json_pack("{ssss}", "cause", "it is configured not to lead", "pending",
                             "the start waits 9 s for any previous leader's watchdog");
    ck_assert(condition_read(json).awaits_watchdog);
    ck_assert_int_eq(condition_read(json).obstacle_kind, OBSTACLE_NEVER_LEADS);
    json_object_set_new(json, "cause", json_string("a health check fails there"));
    ck_assert_int_eq(condition_read(json).obstacle_kind, OBSTACLE_UNHEALTHY);
    json_decref(json);
}

TEST(each_cause_has_a_code_and_a_remedy_and_failures_come_first)
{
    for (enum cause cause = 0; cause < CAUSE_COUNT; cause++) {
        const struct cause_kind *kind = cause_kind(cause);
        ck_assert(kind->code != NULL && kind->remedy != NULL && kind->level != LEVEL_OK);
        ck_assert(cause == 0 || kind->level <= cause_kind(cause - 1)->level);
    }
}

TEST(sentences_are_valid_text_of_limited_length, .loops = 4)
{
    char sentence[SENTENCE_BYTES] = "";
    sentence_add(sentence, "; ", "%s", "a\n\033[2J\xc2\x9b\xff\xe2\x82 \xe2\x82\xac");
    ck_assert_str_eq(sentence, "a??[2J???? \xe2\x82\xac");
    sentence_add(sentence, "", "%.*s", _i, "xxx");
    for (int i = 0; i < SENTENCE_BYTES; i++) {
        sentence_add(sentence, ", ", "%s", "\xf0\x9f\x98\x80\xe2\x82\xac");
    }
    size_t len = strlen(sentence);
    ck_assert(len < SENTENCE_BYTES && strcmp(sentence + len - 3, "...") == 0 &&
              sentence[len - 4] != '.');
    for (size_t at = 0, step; at < len; at += step) {
        step = utf8_char_len((const uint8_t *)sentence + at, len - at);
        ck_assert_uint_gt(step, 0);
    }
}

// --- Time ----------------------------------------------------------------------------------------

// One character a second. Input: "." no cause, "l" no leader, "s" no standby, "k" a wrong key,
// "b" a service that is starting, "d" a difference, "x" no connection, and " " no update. Output:
// the first letter of the level. The delay is 3 s, and 6 s for an election.
static const struct {
    const char *input, *levels;
    int begins, ends;
} series[] = {
    {".lll.sss.lll.", "ooooooooooooo", 0, 0}, // hand-overs
    {"lllll.", "uuuuuo", 0, 0},
    {"llbb.bbb.", "uuuuooooo", 0, 0},
    {"llllbbbb", "uuuuuuuf", 1, 0},
    {"ddddddddddddddddddddddddddddddd", "ooooooooooooooooooooooooooooood", 1, 0},
    {"lllllll", "uuuuuuf", 1, 0},
    {".llllbbbbb..", "oooofffffffo", 2, 2}, // no `ok` between two causes
    {".sssslll..", "ooooddddoo", 1, 1},
    {"ssss", "uuud", 1, 0},
    {".llll...", "ooooffoo", 1, 1},
    {".llll.l.l..", "ooooffffffo", 1, 1}, // short recoveries
    {".k...", "oddoo", 1, 1},
    {".l     llll", "oo     ooof", 1, 0},     // the process was stalled
    {".llxllxll", "oooooooof", 1, 0},         // short outages do not restart the wait for a leader
    {".lxxxlll.", "ooooooooo", 0, 0},         // and are no part of that wait
    {".lllxxxxlll..", "oooooooffffoo", 1, 1}, // an outage that counts restarts the wait
    {".lllx.lll.", "oooooooooo", 0, 0},       // and so does a leader
};

TEST(causes_count_after_a_delay, .loops = sizeof series / sizeof *series)
{
    struct verdict verdict = {0};
    char levels[32] = "";
    int begins = 0, ends = 0;
    for (int i = 0; series[_i].input[i] != '\0'; i++) {
        char input = series[_i].input[i];
        const struct verdict_timing timing = {(i + 1) * NS_PER_S, 3 * NS_PER_S, 6 * NS_PER_S, 0};
        struct causes causes = {0};
        enum level before = verdict_level(&verdict);
        levels[i] = ' ';
        if (input == ' ') {
            continue;
        }
        if (input != '.') {
            causes_add(&causes,
                       input == 'l'   ? CAUSE_NO_LEADER
                       : input == 'b' ? CAUSE_SERVICE_DOWN
                       : input == 'd' ? CAUSE_HOSTS_DIFFER
                       : input == 's' ? CAUSE_NO_STANDBY
                       : input == 'x' ? CAUSE_DISCONNECTED
                                      : CAUSE_KEY_MISMATCH,
                       "text");
        }
        const struct verdict_changes changes = verdict_update(&verdict, &causes, &timing);
        int earlier = begins + ends;
        for (int cause = 0; cause < CAUSE_COUNT; cause++) {
            begins += changes.begins[cause];
            ends += changes.ends[cause];
        }
        levels[i] = level_text(verdict_level(&verdict))[0];
        ck_assert(changes.is_any == (verdict_level(&verdict) != before || begins + ends > earlier));
    }
    ck_assert_str_eq(levels, series[_i].levels);
    ck_assert(begins == series[_i].begins && ends == series[_i].ends);
}

TEST(a_lease_delays_only_a_missing_leader_or_service)
{
    struct verdict verdict = {.is_known = true};
    struct causes causes = {0};
    causes_add(&causes, CAUSE_DISCONNECTED, "text");
    causes_add(&causes, CAUSE_NO_LEADER, "text");
    causes_add(&causes, CAUSE_SERVICE_DOWN, "text");
    for (int lasted_s = 0; lasted_s <= 16; lasted_s++) {
        const struct verdict_timing timing = {.now_ns = (lasted_s + 1) * NS_PER_S,
                                              .delay_ns = 6 * NS_PER_S,
                                              .lease_ns = 10 * NS_PER_S};
        const struct verdict_changes changes = verdict_update(&verdict, &causes, &timing);
        ck_assert_int_eq(changes.begins[CAUSE_DISCONNECTED], lasted_s == 6);
        ck_assert_int_eq(changes.begins[CAUSE_NO_LEADER], lasted_s == 16);
        ck_assert_int_eq(changes.begins[CAUSE_SERVICE_DOWN], lasted_s == 16);
    }
}

TEST(a_transition_shows_its_time_but_is_published_once)
{
    struct verdict verdict = {0};
    struct causes causes = {.is_in_transition = true};
    int publications = 0;
    causes_add(&causes, CAUSE_SERVICE_DOWN, "text");
    for (int second = 1; second <= 21; second++) {
        const struct verdict_timing timing = {second * NS_PER_S, 3 * NS_PER_S, 6 * NS_PER_S, 0};
        publications += verdict_update(&verdict, &causes, &timing).is_any;
    }
    ck_assert_str_eq(verdict_sentence(&verdict, CAUSE_SERVICE_DOWN), "text (20 s so far)");
    ck_assert_int_eq(publications, 1);
}

TEST(a_burst_of_rejected_messages_is_no_recurrence)
{
    const int64_t pause_ns = 10 * NS_PER_S;
    struct recurrence recurrence = {0};
    for (int i = 0; i < 100; i++) {
        recurrence_note(&recurrence, NS_PER_S + i * NS_PER_MS, pause_ns);
    }
    ck_assert(!recurrence_persists(&recurrence, 2 * NS_PER_S, pause_ns));
    recurrence_note(&recurrence, 5 * NS_PER_S, pause_ns);
    ck_assert(recurrence_persists(&recurrence, 14 * NS_PER_S, pause_ns));
    ck_assert(!recurrence_persists(&recurrence, 15 * NS_PER_S, pause_ns));
    recurrence_note(&recurrence, 16 * NS_PER_S, pause_ns);
    ck_assert(!recurrence_persists(&recurrence, 16 * NS_PER_S, pause_ns));
}

TEST(summary_promises_no_takeover_while_a_vote_is_missing)
{
    struct host_record hosts[] = {{.name = "a", RUNNER}, {.name = "b", RUNNER}};
    struct verdict_member members[2];
    struct service_facts service = {.hosts = hosts};
    struct facts facts = {.leader = "a", .members = members, .member_count = 2};
    char summary[SENTENCE_BYTES];
    service_verdict_apply(&service, &facts);
    service_verdict_summarize(&service, summary);
    ck_assert_str_eq(summary, "the service runs on a; 1 standby can take over");
    causes_add(&facts.reported, CAUSE_VOTING_REDUCED, "the witness is unreachable");
    service_verdict_summarize(&service, summary);
    ck_assert_str_eq(summary,
                     "the service runs on a; the voters lack full redundancy at the moment");
}
