// SPDX-License-Identifier: MIT
// What asyncactor.hpp adds to the rules of doc/library.md: a callback that throws, one that ends
// its own object, objects that end in any order, and a refusal as an exception. Ends with 0 when
// all is well.
#include <asyncactor/asyncactor.hpp>

#include <cstdlib>
#include <memory>
#include <optional>

using namespace std::chrono_literals;

static int failed = 0;

static void expect(bool is_so, const char *what)
{
    std::cout << (is_so ? "ok " : "not ok ") << what << std::endl;
    failed += !is_so;
}

static asyncactor::group_config quick(const char *group)
{
    return asyncactor::group_config(group).cycle(1s).gap(100ms);
}

static void test_throw()
{
    std::string reported;
    int events_after = 0;
    asyncactor::link link(
        asyncactor::link_config().name("throws").on_exception([&](std::exception_ptr thrown) {
            try {
                std::rethrow_exception(thrown);
            } catch (const std::runtime_error &e) {
                reported = e.what();
            }
        }));
    asyncactor::actor actor(link, quick("cpp-1"), [&](auto &, const asyncactor::event &event) {
        events_after += !reported.empty();
        if (event.type == ACTOR_EVENT_TAG) {
            throw std::runtime_error("from a callback");
        }
        if (event.type == ACTOR_EVENT_UNTAG) {
            link.stop();
        }
    });
    link.run();
    expect(reported == "from a callback", "an exception ends at the border and is reported");
    expect(events_after > 0, "and everything goes on");
}

static void test_end_in_callback()
{
    std::optional<asyncactor::actor> actor;
    asyncactor::link link(asyncactor::link_config().name("ends"));
    std::string kept(1000, 'x'); // the function object has something of its own to lose
    actor.emplace(link, quick("cpp-2"), [&, kept](auto &, const asyncactor::event &event) {
        if (event.type == ACTOR_EVENT_TAG) {
            actor.reset();
            link.stop();
            expect(kept.size() == 1000,
                   "an object that ends in its callback lasts until that returns");
        }
    });
    link.run();
    expect(!actor, "and has ended then");
}

static void test_order_of_ends()
{
    auto link = std::make_unique<asyncactor::link>(asyncactor::link_config().name("order"));
    asyncactor::actor first(*link, quick("cpp-3"));
    asyncactor::actor second = std::move(first);
    link->start();
    const asyncactor::event *event = link->next(20s);
    while (event != nullptr && event->type != ACTOR_EVENT_TAG) {
        event = link->next(20s);
    }
    expect(event != nullptr && second.may_act(ACTOR_ROLE_TURN, 10ms), "events can be fetched");
    expect(second.members() == std::vector<std::string>{"order"}, "members can be asked for");
    link.reset(); // before its actor
}

static void test_refusal()
{
    std::string why;
    try {
        asyncactor::link link(asyncactor::link_config().name("a/b"));
    } catch (const asyncactor::error &e) {
        why = e.what();
    }
    expect(why.find("actor_link_config_set_name() was refused") == 0, "a refusal names its setter");
}

static const asyncactor::event *await(asyncactor::link &link, actor_event_type type)
{
    const asyncactor::event *event = link.next(20s);
    while (event != nullptr && event->type != type) {
        event = link.next(20s);
    }
    return event;
}

static void test_steady()
{
    asyncactor::link link(asyncactor::link_config().name("steady"));
    asyncactor::actor actor(link, quick("cpp-4").lease(2s));
    const asyncactor::event *event = await(link, ACTOR_EVENT_STEADY);
    expect(event != nullptr && event->epoch == actor.epoch() && actor.steady_leader() == "steady",
           "the steady leader has a name and an epoch");
    actor.retain_lease();
    actor.disable();
    expect(await(link, ACTOR_EVENT_STOPPING) != nullptr, "a retained lease outlasts the role");
    actor.release_lease();
}

static void test_shards()
{
    asyncactor::link link(asyncactor::link_config().name("shards"));
    asyncactor::actor actor(link, quick("cpp-6"));
    actor.retain_shards();
    actor.set_shards("door,yard");
    const asyncactor::event *event = await(link, ACTOR_EVENT_SHARD);
    expect(event != nullptr && std::string(event->shard) == "door" && event->epoch > 0,
           "a lone node gets the shards, with their names");
    expect(actor_set_shards(actor.c_actor(), "3") == ACTOR_ESTATE,
           "and keeps its layout meanwhile");
    actor.hand_over_shards();
    expect(await(link, ACTOR_EVENT_UNSHARD) != nullptr &&
               !actor.shard_may_act(asyncactor::shard_of("key", 2)),
           "a shard that has ended allows no action");
    actor.release_shard(0);
}

static void test_strict()
{
    asyncactor::link link(asyncactor::link_config().name("strict"));
    asyncactor::actor actor(link, quick("cpp-5"));
    std::string refusal;
    try {
        asyncactor::strict undecided(actor, asyncactor::strict_config().expect(1));
    } catch (const asyncactor::error &error) {
        refusal = error.what();
    }
    expect(refusal.find("store_in_memory()") != std::string::npos, "a voter must choose its store");

    asyncactor::actor other(link, quick("cpp-observed"));
    asyncactor::strict_config observes;
    actor_strict_config_set_votes(observes.get(), false);
    asyncactor::strict observer(other, observes); // needs no store, so it does not throw

    asyncactor::strict shared(actor, asyncactor::strict_config().store_in_memory().expect(1));
    expect(shared.call("counter/c", "add", "[2]").json() == "2", "a call returns its response");
    expect(shared.call("dict/d", "get", R"(["k"])").result == ACTOR_NONE, "or its refusal");
    std::string value;
    shared.read(ACTOR_READ_SURE, "counter/c", "get", "[]", 20s, [&](const auto &answer) {
        value = answer.json();
        link.stop();
    });
    link.run();
    expect(value == "2", "a read reaches its callback");
    shared.lock("l", 10s);
    expect(await(link, ACTOR_EVENT_LOCK) != nullptr && shared.holds("l"), "a lock is granted");
    shared.unlock("l");
    expect(!shared.holds("l"), "and released");
    bool is_answered = false;
    shared.call("queue/q", "take", R"([{"wait": true}])", 0s,
                [&](const auto &answer) { is_answered = !answer; });
    actor.leave(); // before its member
    expect(is_answered && shared.c_strict() == nullptr, "a member leaves with its actor");
}

int main()
{
    test_throw();
    test_end_in_callback();
    test_order_of_ends();
    test_refusal();
    test_steady();
    test_shards();
    test_strict();
    return failed == 0 ? EXIT_SUCCESS : EXIT_FAILURE;
}
