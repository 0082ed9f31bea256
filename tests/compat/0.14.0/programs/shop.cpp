// SPDX-License-Identifier: MIT
// One node leads a plain group, and keeps a counter and a lock in a strict group.
#include <asyncactor/asyncactor.hpp>

#include <iostream>
#include <thread>

using namespace std::chrono_literals;

template <typename function> static void wait_until(function condition)
{
    while (!condition()) {
        std::this_thread::sleep_for(10ms);
    }
}

template <typename function> static void show_error(const char *what, function action)
{
    try {
        action();
        std::cout << what << ": no error\n";
    } catch (const asyncactor::error &error) {
        std::cout << what << ": error " << error.code() << '\n';
    }
}

static void show(const char *what, const asyncactor::answer &answer)
{
    std::cout << what << ": " << actor_result_name(answer.result);
    std::cout << (answer ? " " + answer.json() : "") << '\n';
}

static void sell(const asyncactor::link &link)
{
    asyncactor::actor actor(link, asyncactor::group_config("shop"));
    asyncactor::strict shared(actor, asyncactor::strict_config().store("shop.db").expect(1));
    show("add", shared.call("counter/sold", "add", "[3]", 60s));
    show("absent key", shared.call("dict/prices", "get", "[\"tea\"]", 60s));
    show("unknown operation", shared.call("counter/sold", "multiply", "[2]", 60s));
    show_error("malformed arguments", [&] { shared.call("counter/sold", "add", "[3"); });
    shared.lock("till", 60s);
    wait_until([&] { return shared.holds("till"); });
    shared.unlock("till");
    std::cout << "holds after unlock: " << shared.holds("till") << '\n';
    actor.leave();
    show_error("call after leaving", [&] { shared.call("counter/sold", "get"); });
}

int main(int argc, char **argv)
{
    asyncactor::link link(asyncactor::link_config().url(argv[argc - 1]).name("a"));
    show_error("short lease",
               [&] { asyncactor::actor(link, asyncactor::group_config("reports").lease(1ms)); });
    show_error("even voters", [] { asyncactor::strict_config().voters(2); });
    asyncactor::actor actor(link,
                            asyncactor::group_config("reports").cycle(3s).gap(750ms).lease(6s));
    link.start();
    sell(link);

    wait_until([&] { return actor.may_act(ACTOR_ROLE_STEADY, 1s); });
    std::cout << "leader " << actor.steady_leader() << ", epoch " << (actor.epoch() > 0) << '\n';
    show_error("hand-over without a successor", [&] { actor.hand_over_steady(); });
    actor.retain_lease();
    actor.disable();
    std::cout << "leads after disable: " << actor.may_act(ACTOR_ROLE_STEADY) << '\n';
    actor.release_lease();
    link.shutdown();
    link.run();
}
