// SPDX-License-Identifier: MIT
// Rule R15: the register requests a filter again, without troubling a broker that denies it.
#include "base/util/time_units.h"
#include "daemon/register/sources/subscriptions.h"
#include "harness/test.h"

#include <string.h>

#define HOUR_NS (3600 * NS_PER_S)

static struct subscriptions set;
static int64_t now_ns;
static char requested[8]; // each filter is one letter

int actor_client_subscribe(struct actor_client *client, const char *filter)
{
    (void)client;
    requested[strlen(requested)] = filter[0];
    return ACTOR_OK;
}

static void receive(enum actor_client_event_type type, const char *filter)
{
    const struct actor_client_event event = {
        .type = type, .topic = filter, .reason = "x (denied)", .is_subscription = filter != NULL};
    ck_assert((subscriptions_event(&set, &event, now_ns) != NULL) == (filter != NULL));
}

// Runs at each deadline up to the next requests, which must be these. Returns the time until then.
static int64_t await_requests(const char *filters)
{
    const int64_t start_ns = now_ns;
    memset(requested, 0, sizeof requested);
    for (int64_t next_ns = now_ns; requested[0] == '\0';) {
        now_ns = next_ns;
        next_ns = subscriptions_run(&set, NULL, now_ns);
        ck_assert(next_ns > now_ns && next_ns != INT64_MAX);
    }
    ck_assert_str_eq(requested, filters);
    return now_ns - start_ns;
}

static void reconnect(void)
{
    receive(ACTOR_CLIENT_DOWN, NULL);
    ck_assert_int_eq(subscriptions_run(&set, NULL, now_ns), INT64_MAX);
    receive(ACTOR_CLIENT_UP, NULL);
}

static void tear_down(void)
{
    subscriptions_free(&set);
    set = (struct subscriptions){0};
}

FIXTURE(.tear_down = tear_down);
CASE("R15: subscriptions");

TEST(refused_filter_waits_up_to_5_s_or_an_hour_if_optional, .loops = 2)
{
    ck_assert(subscriptions_add(&set, "a", true) && subscriptions_add(&set, "a", _i == 1));
    reconnect();
    int64_t pause_ns = await_requests("a");
    for (int i = 0; i < 40; i++) {
        const int64_t before_ns = pause_ns;
        receive(ACTOR_CLIENT_REFUSED, "a");
        pause_ns = await_requests("a");
        ck_assert(pause_ns > 0 && pause_ns >= before_ns);
    }
    ck_assert_int_eq(pause_ns, _i == 1 ? HOUR_NS : 5 * NS_PER_S);
    ck_assert((subscriptions_missing(&set, 0) == NULL) == (_i == 1));
    const struct subscription *missing = subscriptions_missing(&set, subscription_source("a"));
    ck_assert(missing->is_late && strcmp(missing->reason, "(denied)") == 0);

    ck_assert_int_gt(await_requests("a"), pause_ns); // the broker ignores the request
    receive(ACTOR_CLIENT_SUBSCRIBED, "a");
    ck_assert_ptr_null(subscriptions_missing(&set, subscription_source("a")));
    reconnect();
    ck_assert(await_requests("a") == 0 && !missing->is_late);
}

TEST(only_the_first_grant_after_a_refusal_is_late)
{
    ck_assert(subscriptions_add(&set, "a", false));
    reconnect();
    await_requests("a");
    receive(ACTOR_CLIENT_REFUSED, "a");
    await_requests("a");
    receive(ACTOR_CLIENT_SUBSCRIBED, "a");
    ck_assert(subscriptions_find(&set, "a")->is_late);
    receive(ACTOR_CLIENT_SUBSCRIBED, "a");
    ck_assert(!subscriptions_find(&set, "a")->is_late);
}

TEST(optional_filter_that_ends_the_connection_waits_1_to_32_hours)
{
    static const int hours[] = {1, 2, 4, 8, 16, 32, 32};
    ck_assert(subscriptions_add(&set, "o", true) && subscriptions_add(&set, "a", false));
    for (size_t i = 0; i <= sizeof hours / sizeof *hours; i++) {
        reconnect();
        ck_assert_int_eq(await_requests("a"), 0);
        receive(ACTOR_CLIENT_SUBSCRIBED, "a");
        ck_assert_int_eq(await_requests("o"), i > 0 ? hours[i - 1] * HOUR_NS : 0);
    }

    // After a grant, only the second such end in a row counts.
    receive(ACTOR_CLIENT_SUBSCRIBED, "o");
    for (int i = 0; i < 3; i++) {
        reconnect();
        await_requests("a");
        receive(ACTOR_CLIENT_SUBSCRIBED, "a");
        ck_assert_int_eq(await_requests("o") / HOUR_NS, i == 2);
        ck_assert_int_eq(set.explains_loss, i == 2);
    }
}

TEST(required_filter_explains_no_loss)
{
    ck_assert(subscriptions_add(&set, "a", false));
    reconnect();
    await_requests("a");
    reconnect();
    ck_assert(!set.explains_loss);
    await_requests("a");
    receive(ACTOR_CLIENT_REFUSED, "a");
    reconnect();
    ck_assert(!set.explains_loss && await_requests("a") == 0);
}

TEST(loss_after_a_refusal_spares_the_next_filter)
{
    ck_assert(subscriptions_add(&set, "o", true) && subscriptions_add(&set, "p", true));
    reconnect();
    await_requests("o");
    receive(ACTOR_CLIENT_REFUSED, "o");
    await_requests("p");
    reconnect();
    ck_assert(set.explains_loss);
    ck_assert_int_eq(await_requests("p"), 0);
    receive(ACTOR_CLIENT_SUBSCRIBED, "p");
    ck_assert_int_eq(await_requests("o"), HOUR_NS);
}

TEST(refusal_explains_no_loss_after_a_grant_or_a_second, .loops = 2)
{
    ck_assert(subscriptions_add(&set, "o", true) && subscriptions_add(&set, "p", true));
    reconnect();
    await_requests("o");
    receive(ACTOR_CLIENT_REFUSED, "o");
    if (_i == 0) {
        await_requests("p");
        receive(ACTOR_CLIENT_SUBSCRIBED, "p");
    } else {
        now_ns += NS_PER_S;
    }
    reconnect();
    ck_assert(!set.explains_loss);
}
