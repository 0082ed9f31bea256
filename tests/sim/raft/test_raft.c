// SPDX-License-Identifier: MIT
// Tests the parts of src/strict/raft: the log in its ring buffer, member lists, and the state
// machine of a single member. That member has id 1 and an election timeout of 1000 ns, and the
// tests play the other members by writing their messages. cluster_swarm.c and the directory
// `schedules` test whole groups.

#include "harness/test.h"
#include "sim/world/prng.h"
#include "strict/raft/configuration.h"
#include "strict/raft/leadership.h"
#include "strict/raft/raft.h"
#include "strict/raft/raft_log.h"

#include <stdlib.h>
#include <string.h>

enum { HEADS = 64, BYTES = 1024 };

static uint32_t random_u32(void *context)
{
    return (uint32_t)prng_bits(context);
}

// --- The log -------------------------------------------------------------------------------------

// What the test remembers of a log entry. The entry's bytes count up from `first`.
struct copy {
    uint64_t term;
    uint32_t len;
    uint8_t first;
};

static bool log_matches(const struct raft_log *log, const struct copy *copies)
{
    bool is_same = true;
    for (uint64_t i = log->base + 1; i <= log->last; i++) {
        struct raft_entry entry = raft_log_get(log, i);
        is_same = is_same && entry.term == copies[i].term && entry.len == copies[i].len;
        for (uint32_t j = 0; j < entry.len; j++) {
            is_same = is_same && entry.data[j] == (uint8_t)(copies[i].first + j);
        }
    }
    return is_same;
}

TEST(log_keeps_its_entries)
{
    static struct copy copies[20001];
    static uint8_t bytes[BYTES];
    void *headers = calloc(HEADS, raft_header_bytes());
    struct prng prng = {7};
    struct raft_log log;
    raft_log_init(
        &log, &(struct raft_config){
                  .headers = headers, .headers_max = HEADS, .bytes = bytes, .bytes_max = BYTES});
    uint32_t refused = 0;
    while (log.last < 20000) {
        uint8_t data[200];
        struct copy copy = {log.last / 50 + 1, (uint32_t)prng_below(&prng, 200),
                            (uint8_t)prng_bits(&prng)};
        for (uint32_t j = 0; j < copy.len; j++) {
            data[j] = (uint8_t)(copy.first + j);
        }
        if (raft_log_has_capacity(&log, copy.len, false)) {
            raft_log_append(&log, &(struct raft_entry){copy.term, RAFT_COMMAND, copy.len, data});
            copies[log.last] = copy;
        } else {
            refused++;
            raft_log_compact(&log, log.base + 1 + prng_below(&prng, log.last - log.base));
        }
        if (prng_below(&prng, 20) == 0) {
            raft_log_truncate(&log, log.base + prng_below(&prng, log.last - log.base + 1));
        }
        ck_assert(log_matches(&log, copies));
    }
    ck_assert_uint_gt(refused, 100);
    free(headers);
}

TEST(log_reserves_an_eighth_for_the_leaders_own_entries)
{
    uint8_t bytes[BYTES], data[1] = {0};
    void *headers = calloc(HEADS, raft_header_bytes());
    struct raft_log log;
    raft_log_init(
        &log, &(struct raft_config){
                  .headers = headers, .headers_max = HEADS, .bytes = bytes, .bytes_max = BYTES});
    while (raft_log_has_capacity(&log, 1, true)) {
        raft_log_append(&log, &(struct raft_entry){1, RAFT_COMMAND, 1, data});
    }
    ck_assert_uint_eq(log.last, HEADS - HEADS / 8);
    ck_assert(raft_log_has_capacity(&log, 1, false));
    free(headers);
}

// --- Members -------------------------------------------------------------------------------------

TEST(quorum_value_is_the_highest_that_a_majority_has_reached)
{
    ck_assert_uint_eq(configuration_quorum_value((uint64_t[]){5}, 1), 5);
    ck_assert_uint_eq(configuration_quorum_value((uint64_t[]){5, 9}, 2), 5);
    ck_assert_uint_eq(configuration_quorum_value((uint64_t[]){1, 9, 5}, 3), 5);
    ck_assert_uint_eq(configuration_quorum_value((uint64_t[]){1, 9, 5, 7}, 4), 5);
    ck_assert_uint_eq(configuration_quorum_value((uint64_t[]){1, 9, 5, 7, 3}, 5), 5);
}

TEST(member_list_round_trips_and_an_invalid_one_is_refused)
{
    struct raft_members members = {3, {{1, true}, {RAFT_NUMBER_MAX, false}, {77, true}}}, decoded;
    uint8_t bytes[CONFIGURATION_BYTES_MAX];
    uint32_t len = configuration_encode(&members, bytes);
    ck_assert(configuration_decode(&decoded, bytes, len));
    ck_assert_uint_eq(decoded.count, 3);
    ck_assert(configuration_has_voter(&decoded, 1) && configuration_has_voter(&decoded, 77) &&
              !configuration_has_voter(&decoded, RAFT_NUMBER_MAX));
    ck_assert(!configuration_decode(&decoded, bytes, len - 1));
    ck_assert(!configuration_decode(&decoded, bytes, 0));
    ck_assert(!configuration_decode(&decoded, bytes + 9, 9)); // a list without a voter
    bytes[8] = 2;
    ck_assert(!configuration_decode(&decoded, bytes, len));
    memcpy(bytes, bytes + 18, 9); // a list with one id twice
    ck_assert(!configuration_decode(&decoded, bytes, len));
}

TEST(member_changes_respect_the_limits_and_keep_one_voter)
{
    struct raft_members members = {1, {{1, true}}};
    ck_assert_int_eq(configuration_change(&members, 1, RAFT_NO_MEMBER), RAFT_LAST_VOTER);
    ck_assert_int_eq(configuration_change(&members, 1, RAFT_OBSERVER), RAFT_LAST_VOTER);
    ck_assert_int_eq(configuration_change(&members, 1, RAFT_VOTER), RAFT_NO_CHANGE);
    ck_assert_int_eq(configuration_change(&members, 2, RAFT_NO_MEMBER), RAFT_NO_CHANGE);
    for (uint64_t id = 2; id <= RAFT_VOTERS_MAX; id++) {
        ck_assert_int_eq(configuration_change(&members, id, RAFT_VOTER), RAFT_ACCEPTED);
    }
    ck_assert_int_eq(configuration_change(&members, 100, RAFT_VOTER), RAFT_TOO_MANY);
    for (uint64_t id = 100; members.count < RAFT_MEMBERS_MAX; id++) {
        ck_assert_int_eq(configuration_change(&members, id, RAFT_OBSERVER), RAFT_ACCEPTED);
    }
    ck_assert_int_eq(configuration_change(&members, 99, RAFT_OBSERVER), RAFT_TOO_MANY);
    ck_assert_int_eq(configuration_change(&members, 3, RAFT_NO_MEMBER), RAFT_ACCEPTED);
    ck_assert_uint_eq(configuration_voter_count(&members), RAFT_VOTERS_MAX - 1);
}

// --- A single member -----------------------------------------------------------------------------

struct fixture {
    void *memory, *headers;
    uint8_t bytes[BYTES];
    struct prng prng;
    struct raft *raft;
    struct raft_effects fx;
};

static void begin(struct fixture *a, uint32_t members)
{
    struct raft_saved saved = {
        .term = 1, .snapshot = {.index = 1, .term = 1}, .is_new = true, .promise_ns = 1000};
    for (uint32_t i = 0; i < members; i++) {
        saved.snapshot.members.list[saved.snapshot.members.count++] =
            (struct raft_member){i + 1, true};
    }
    struct raft_config config = {.id = 1,
                                 .election_ns = 1000,
                                 .headers = a->headers,
                                 .headers_max = HEADS,
                                 .bytes = a->bytes,
                                 .bytes_max = BYTES,
                                 .append_max = BYTES,
                                 .random_u32 = random_u32,
                                 .random_context = &a->prng};
    a->raft = raft_init(a->memory, &config, &saved, 0);
}

static void setup(struct fixture *a)
{
    a->memory = malloc(raft_bytes());
    a->headers = calloc(HEADS, raft_header_bytes());
    a->prng.state = 3;
}

static void teardown(struct fixture *a)
{
    free(a->memory);
    free(a->headers);
}

static bool has_effect(const struct fixture *a, enum raft_effect_type type)
{
    for (uint32_t i = 0; i < a->fx.count; i++) {
        if (a->fx.items[i].type == type) {
            return true;
        }
    }
    return false;
}

static void step(struct fixture *a, struct raft_input input)
{
    raft_step(a->raft, &input, &a->fx);
}

// Reports all unsaved state as stored, without any delay.
static void store(struct fixture *a, int64_t now_ns)
{
    struct raft_save save;
    while (raft_unsaved(a->raft, &save)) {
        step(a, (struct raft_input){.type = RAFT_IN_STORED, .now_ns = now_ns, .save = save});
    }
}

TEST(lone_voter_leads_once_its_vote_is_durable)
{
    static struct fixture a;
    setup(&a);
    begin(&a, 1);
    int64_t now_ns = 1000 / 8;
    ck_assert_int_le(raft_deadline_ns(a.raft), now_ns);
    step(&a, (struct raft_input){.now_ns = now_ns});
    ck_assert(!raft_is_leader(a.raft));
    store(&a, now_ns);
    ck_assert(raft_is_leader(a.raft) &&
              raft_committed(a.raft) == 2); // its first entry is durable too
    ck_assert_int_eq(raft_lease_until_ns(a.raft), 0);
    step(&a, (struct raft_input){.now_ns = now_ns});
    ck_assert(has_effect(&a, RAFT_LEASE_ACQUIRED));
    ck_assert_int_eq(raft_lease_until_ns(a.raft), now_ns + 900);
    teardown(&a);
}

// --- A leader of three ---------------------------------------------------------------------------

// Applies an input, stores, and steps until nothing is due. `last` keeps the last message that was
// sent to each other member, by its id.
static void drive(struct fixture *a, struct raft_message *last, struct raft_input input)
{
    for (bool is_due = true; is_due; is_due = raft_deadline_ns(a->raft) <= input.now_ns) {
        step(a, input);
        for (uint32_t i = 0; i < a->fx.count; i++) {
            if (a->fx.items[i].type == RAFT_SEND) {
                last[a->fx.items[i].send.message.to] = a->fx.items[i].send.message;
            }
        }
        store(a, input.now_ns);
        input = (struct raft_input){.now_ns = input.now_ns};
    }
}

// Makes member `id` respond to its last message: it grants the vote, or acknowledges the whole log.
static void acknowledge(struct fixture *a, struct raft_message *last, uint64_t id, int64_t now_ns)
{
    const struct raft_message *m = &last[id];
    struct raft_message response = {.type = m->type == RAFT_REQUEST_VOTE ? RAFT_VOTE_RESPONSE
                                                                         : RAFT_APPEND_RESPONSE,
                                    .from = id,
                                    .to = 1,
                                    .term = m->term - m->is_pre_vote, // a pre-vote begins no term
                                    .is_pre_vote = m->is_pre_vote,
                                    .ok = true,
                                    .round_ns = m->round_ns,
                                    .election_ns = 1000,
                                    .index = raft_last(a->raft)};
    drive(a, last,
          (struct raft_input){.type = RAFT_IN_MESSAGE, .now_ns = now_ns, .message = &response});
}

// Elects member 1 of three. Returns the time.
static int64_t lead_three(struct fixture *a, struct raft_message *last)
{
    setup(a);
    begin(a, 3);
    int64_t now_ns = raft_deadline_ns(a->raft);
    drive(a, last, (struct raft_input){.now_ns = now_ns});
    acknowledge(a, last, 2, now_ns); // the pre-vote
    acknowledge(a, last, 2, now_ns); // the vote
    ck_assert(raft_is_leader(a->raft));
    acknowledge(a, last, 2, now_ns);
    acknowledge(a, last, 3, now_ns);
    return now_ns;
}

TEST(dead_voter_is_no_successor)
{
    static struct fixture a;
    struct raft_message last[4] = {0};
    struct raft_entry entry = {.type = RAFT_COMMAND, .len = 1, .data = (const uint8_t *)"x"};
    int64_t now_ns = lead_three(&a, last);
    drive(&a, last, (struct raft_input){.type = RAFT_IN_PROPOSE, .now_ns = now_ns, .entry = entry});
    acknowledge(&a, last, 2, now_ns); // member 2 has the longest log, and dies
    for (int beat = 0; beat < 8; beat++) {
        now_ns += 100;
        drive(&a, last, (struct raft_input){.now_ns = now_ns});
        struct raft_message lagging = {.type = RAFT_APPEND_RESPONSE,
                                       .from = 3,
                                       .to = 1,
                                       .term = raft_term(a.raft),
                                       .ok = true,
                                       .round_ns = last[3].round_ns,
                                       .election_ns = 1000,
                                       .index = raft_last(a.raft) - 1};
        drive(&a, last,
              (struct raft_input){.type = RAFT_IN_MESSAGE, .now_ns = now_ns, .message = &lagging});
    }
    ck_assert_uint_eq(raft_successor(a.raft, 2, now_ns), 0);
    ck_assert_uint_eq(raft_successor(a.raft, 3, now_ns), 3);
    ck_assert_uint_eq(raft_successor(a.raft, 3, now_ns + 1), 0);
    drive(&a, last, (struct raft_input){.type = RAFT_IN_TRANSFER, .now_ns = now_ns});
    ck_assert_int_ne(raft_lease_until_ns(a.raft), 0); // the transfer waits for member 3
    acknowledge(&a, last, 3, now_ns);
    ck_assert_int_eq(raft_lease_until_ns(a.raft), 0);
    teardown(&a);
}

CASE("Q5: last extension");

// Sends the next heartbeat, which only `responder` acknowledges, or no member if that is 0.
static void heartbeat(struct fixture *a, struct raft_message last[4], uint64_t responder,
                      int64_t *now_ns)
{
    *now_ns += 100;
    drive(a, last, (struct raft_input){.now_ns = *now_ns});
    if (responder != 0) {
        acknowledge(a, last, responder, *now_ns);
    }
}

TEST(cut_off_leader_reports_its_last_extension_in_time)
{
    static struct fixture a;
    struct raft_message last[4] = {0};
    int64_t now_ns = lead_three(&a, last), first_ns = raft_lease_until_ns(a.raft);
    heartbeat(&a, last, 2, &now_ns);
    int64_t end_ns = now_ns + 900;
    ck_assert_int_eq(raft_lease_until_ns(a.raft), first_ns);
    while (now_ns < first_ns - 200) {
        heartbeat(&a, last, 0, &now_ns);
    }
    ck_assert_int_eq(raft_lease_until_ns(a.raft), end_ns);
    teardown(&a);
}

CASE("Q26: disabled leader");

static struct leadership_effects poll_role(struct leadership *role, const struct fixture *a,
                                           int64_t now_ns)
{
    struct leadership_effects fx;
    leadership_step(role, a->raft, &(struct leadership_input){LEADERSHIP_POLL, .now_ns = now_ns},
                    &fx);
    return fx;
}

TEST(disabled_leader_passes_on_to_the_next_live_voter_once_in_a_timeout)
{
    static struct fixture a;
    struct raft_message last[4] = {0};
    struct leadership role = {.election_ns = 1000, .is_disabled = true};
    int64_t now_ns = lead_three(&a, last);
    heartbeat(&a, last, 2, &now_ns);
    heartbeat(&a, last, 3, &now_ns);
    ck_assert_uint_eq(raft_successor(a.raft, 0, 0), 3);
    ck_assert_uint_eq(poll_role(&role, &a, now_ns).successor, 2);
    for (int beats = 0; beats < 12; beats++) { // member 2 is dead
        heartbeat(&a, last, 3, &now_ns);
        ck_assert(!poll_role(&role, &a, now_ns).transfers);
    }
    heartbeat(&a, last, 3, &now_ns);
    ck_assert_uint_eq(poll_role(&role, &a, now_ns).successor, 3);
    teardown(&a);
}

CASE("removed_leader_lets_a_retained_lease_run_out");

TEST(removed_leader_lets_a_retained_lease_run_out)
{
    static struct fixture a;
    for (int is_retained = 0; is_retained < 2; is_retained++) {
        struct raft_message last[4] = {0};
        int64_t now_ns = lead_three(&a, last);
        drive(&a, last,
              (struct raft_input){
                  .type = RAFT_IN_RETAIN, .now_ns = now_ns, .is_retained = is_retained});
        drive(&a, last,
              (struct raft_input){
                  .type = RAFT_IN_CHANGE, .now_ns = now_ns, .change = {1, RAFT_NO_MEMBER}});
        acknowledge(&a, last, 2, now_ns);
        acknowledge(&a, last, 3, now_ns);
        drive(&a, last, (struct raft_input){.now_ns = now_ns});
        ck_assert(!raft_is_leader(a.raft));
        ck_assert_int_eq(last[2].type == RAFT_TIMEOUT_NOW || last[3].type == RAFT_TIMEOUT_NOW,
                         !is_retained);
        teardown(&a);
    }
}

CASE("last_follower_to_store_gets_the_commit_index_at_once");

// Otherwise that follower's own calls would get their responses only with the next heartbeat.
TEST(last_follower_to_store_gets_the_commit_index_at_once)
{
    static struct fixture a;
    struct raft_message last[4] = {0};
    struct raft_entry entry = {.type = RAFT_COMMAND, .len = 1, .data = (const uint8_t *)"x"};
    int64_t now_ns = lead_three(&a, last);
    drive(&a, last, (struct raft_input){.type = RAFT_IN_PROPOSE, .now_ns = now_ns, .entry = entry});
    acknowledge(&a, last, 3, now_ns);
    ck_assert_uint_eq(raft_committed(a.raft), raft_last(a.raft));
    ck_assert_uint_lt(last[2].commit, raft_last(a.raft));
    acknowledge(&a, last, 2, now_ns);
    ck_assert_uint_eq(last[2].commit, raft_last(a.raft));
    teardown(&a);
}

// --- Random and invalid messages -----------------------------------------------------------------

CASE("random_messages_never_crash_a_member");

// Draws a message whose fields are close to plausible values, because those reach the most code.
static struct raft_message draw_message(struct prng *prng, const struct raft *raft,
                                        struct raft_entry *entries, uint8_t *data)
{
    uint64_t term = raft_term(raft), last = raft_last(raft);
    struct raft_message m = {.type = (enum raft_message_type)prng_below(prng, RAFT_MESSAGE_TYPES),
                             .from = prng_below(prng, 5),
                             .to = 1,
                             .term = term + prng_below(prng, 4) - (prng_below(prng, 9) == 0),
                             .index = prng_below(prng, last + 3),
                             .index_term = prng_below(prng, term + 2),
                             .index_hint = prng_below(prng, last + 3),
                             .commit = prng_below(prng, last + 3),
                             .round_ns = (int64_t)prng_below(prng, 3000),
                             .ok = prng_below(prng, 2) == 0,
                             .is_pre_vote = prng_below(prng, 3) == 0,
                             .by_transfer = prng_below(prng, 9) == 0,
                             .count = (uint32_t)prng_below(prng, 4),
                             .is_pair = prng_below(prng, 9) == 0,
                             .election_ns = (int64_t)prng_below(prng, 3000),
                             .catch_up = (uint32_t)prng_below(prng, 3),
                             .entries = entries};
    if (m.type == RAFT_APPEND && prng_below(prng, 1000) != 0) {
        m.index_hint = 0; // a member that learns of lost entries never leads again
    }
    for (uint32_t i = 0; i < m.count; i++) {
        entries[i] = (struct raft_entry){.term = prng_below(prng, term + 3),
                                         .type = (enum raft_entry_type)prng_below(prng, 3),
                                         .len = (uint32_t)prng_below(prng, 40),
                                         .data = data};
    }
    return m;
}

TEST(random_messages_never_crash_a_member)
{
    static struct fixture a;
    struct raft_entry entries[4];
    uint8_t data[40];
    uint32_t leads = 0, safety_violations = 0;
    setup(&a);
    begin(&a, 3);
    int64_t now_ns = 0;
    // Random messages rarely elect the member, so the run goes on until they have.
    for (int i = 0; i < 100000 || (leads == 0 && i < 1000000); i++) {
        now_ns++;
        for (size_t j = 0; j < sizeof data; j++) {
            data[j] = (uint8_t)(j % 9 == 7 ? 1 + prng_below(&a.prng, 4) : j % 9 == 8);
        }
        struct raft_message m = draw_message(&a.prng, a.raft, entries, data);
        step(&a, (struct raft_input){.type = RAFT_IN_MESSAGE, .now_ns = now_ns, .message = &m});
        if (has_effect(&a, RAFT_SAFETY_VIOLATION)) { // a real member would exit, so restart it
            safety_violations++;
            now_ns = 0;
            begin(&a, 3);
            continue;
        }
        store(&a, now_ns);
        step(&a, (struct raft_input){.now_ns = now_ns});
        leads += raft_is_leader(a.raft);
    }
    ck_assert(leads > 0 && safety_violations > 0);
    teardown(&a);
}

CASE("entries_of_term_0_are_ignored");

TEST(entries_of_term_0_are_ignored)
{
    static struct fixture a;
    const struct raft_entry entries[2] = {{.type = RAFT_COMMAND}, {.type = RAFT_COMMAND}};
    const struct raft_message m = {.type = RAFT_APPEND,
                                   .from = 2,
                                   .to = 1,
                                   .term = 1,
                                   .commit = 2,
                                   .count = 2,
                                   .entries = entries};
    setup(&a);
    begin(&a, 3);
    step(&a, (struct raft_input){.type = RAFT_IN_MESSAGE, .now_ns = 1, .message = &m});
    ck_assert_uint_eq(raft_leader(a.raft), 0);
    teardown(&a);
}
