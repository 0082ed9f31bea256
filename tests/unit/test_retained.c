// SPDX-License-Identifier: MIT
// Which events publish a group's retained topics. The test counts the messages in the link's place.
#include "base/os/clock.h"
#include "daemon/output/retained.h"
#include "harness/test.h"

#include <string.h>

static int leaders, rosters;

// NOLINTBEGIN(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp,readability-identifier-naming)
const char *__wrap_actor_link_name(const struct actor_link *link);
int __wrap_actor_link_keep(struct actor_link *link, const char *topic, const void *payload,
                           size_t len, int64_t for_ns);

const char *__wrap_actor_link_name(const struct actor_link *link)
{
    (void)link;
    return "a";
}

int __wrap_actor_link_keep(struct actor_link *link, const char *topic, const void *payload,
                           size_t len, int64_t for_ns)
{
    (void)link, (void)payload, (void)len, (void)for_ns;
    leaders += strcmp(topic, "leader") == 0;
    rosters += strcmp(topic, "roster") == 0;
    return ACTOR_OK;
}
// NOLINTEND(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp,readability-identifier-naming)

// One event for each second, and what it publishes.
static const struct {
    enum actor_event_type type;
    const char *reason;
    int leaders, rosters;
} steps[] = {
    {ACTOR_EVENT_SETTLED, NULL, 0, 0},     {ACTOR_EVENT_TAG, NULL, 1, 0},
    {ACTOR_EVENT_RENEW, "until", 0, 0},    {ACTOR_EVENT_RENEW, NULL, 1, 1},
    {ACTOR_EVENT_LINK_UP, NULL, 1, 1},     {ACTOR_EVENT_TRANSPORT_UP, NULL, 1, 1},
    {ACTOR_EVENT_UNTAG, "disabled", 0, 0}, {ACTOR_EVENT_LINK_UP, NULL, 0, 0},
    {ACTOR_EVENT_SETTLING, NULL, 0, 0},
};

TEST(turn_holder_alone_republishes_after_a_connect)
{
    struct retained_topics topics = {
        .cycle_ns = 60 * NS_PER_S, .leader_topic = "leader", .roster_topic = "roster"};
    for (size_t i = 0; i < sizeof steps / sizeof *steps; i++) {
        leaders = rosters = 0;
        retained_event(&topics, &(struct actor_event){.type = steps[i].type,
                                                      .reason = steps[i].reason,
                                                      .time_ms = (int64_t)i * 1000,
                                                      .mono_ns = (int64_t)i * NS_PER_S,
                                                      .until_ns = 60 * NS_PER_S});
        ck_assert_msg(leaders == steps[i].leaders && rosters == steps[i].rosters, "step %zu", i);
    }
}

TEST(changed_list_keeps_its_view_and_waits_for_a_gap)
{
    struct retained_topics topics = {.gap_ns = NS_PER_S};
    retained_event(&topics, &(struct actor_event){.type = ACTOR_EVENT_ROSTER, .view = 7});
    topics.roster_ns = INT64_MAX;
    retained_event(&topics, &(struct actor_event){.type = ACTOR_EVENT_JOIN, .mono_ns = 1});
    ck_assert_int_eq(topics.view, 7);
    ck_assert_int_eq(topics.roster_ns, 1 + topics.gap_ns);
    retained_event(&topics, &(struct actor_event){.type = ACTOR_EVENT_TRANSPORT_UP, .mono_ns = 2});
    ck_assert_int_eq(topics.roster_ns, 2);
}
