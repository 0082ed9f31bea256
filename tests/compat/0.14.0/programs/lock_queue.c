// SPDX-License-Identifier: MIT
// Several requests of one node compete for a lock of a strict group, in the program's own loop.
#include <asyncactor/strict.h>

#include <stdio.h>
#include <stdlib.h>

#define MS INT64_C(1000000)
#define TTL_NS (60000 * MS)
#define SHOW(expression) printf("%s: %lld\n", #expression, (long long)(expression))

struct request {
    const char *name;
    bool is_decided;
    uint64_t token;
};

static struct actor_link *connection;

static void on_lock(void *context, const char *lock, int64_t until_ns, uint64_t token,
                    const char *reason)
{
    struct request *request = context;
    if (!request->is_decided) {
        printf("%s, %s: %s\n", request->name, lock, until_ns != 0 ? "granted" : reason);
        request->is_decided = true;
        request->token = token;
        actor_link_stop(connection);
    }
}

static void on_event(void *context, struct actor *actor, const struct actor_event *event)
{
    (void)actor;
    if (event->type == ACTOR_EVENT_STRICT_READY) {
        *(bool *)context = true;
        actor_link_stop(connection);
    }
}

static void run_until(const bool *condition)
{
    while (!*condition) {
        actor_link_run(connection);
    }
}

static void compete(struct actor_strict *shared)
{
    static struct request first = {.name = "first"}, second = {.name = "second"},
                          hasty = {.name = "hasty"}, timed = {.name = "timed"};
    SHOW(actor_lock_request(shared, "a/b", TTL_NS, true, 0, on_lock, &first));
    SHOW(actor_lock_request(shared, "till", TTL_NS, true, 0, on_lock, &first));
    run_until(&first.is_decided);
    actor_lock_request(shared, "till", TTL_NS, false, 0, on_lock, &hasty);
    run_until(&hasty.is_decided);
    actor_lock_request(shared, "till", TTL_NS, true, 200 * MS, on_lock, &timed);
    run_until(&timed.is_decided);
    actor_lock_request(shared, "till", TTL_NS, true, 0, on_lock, &second);
    SHOW(actor_lock_held_until(shared, "till", &first) > 0);
    SHOW(actor_lock_held_until(shared, "till", &second) > 0);
    SHOW(actor_lock_release(shared, "till", &first));
    run_until(&second.is_decided);
    SHOW(second.token > first.token);
    SHOW(actor_lock_held_until(shared, "till", &first) > 0);
    SHOW(actor_lock_release(shared, "till", &second));
}

int main(int argc, char **argv)
{
    struct actor_link_config *node = actor_link_config_new();
    struct actor_config *group = actor_config_new();
    struct actor_strict_config *config = actor_strict_config_new();
    struct actor *actor = NULL;
    struct actor_strict *shared = NULL;
    bool is_ready = false;
    actor_link_config_set_url(node, argv[argc - 1]);
    actor_link_config_set_name(node, "a");
    actor_strict_config_set_store(config, NULL);
    actor_strict_config_set_expect(config, 1);
    SHOW(actor_strict_config_check(config));
    if (actor_link_new(&connection, node) != ACTOR_OK ||
        actor_new(&actor, connection, group, on_event, &is_ready) != ACTOR_OK ||
        actor_strict_new(&shared, actor, config) != ACTOR_OK) {
        return EXIT_FAILURE;
    }
    run_until(&is_ready);
    SHOW(actor_raise_epoch(actor, 5));
    compete(shared);

    actor_strict_free(shared);
    actor_free(actor);
    actor_link_free(connection);
    actor_strict_config_free(config);
    actor_config_free(group);
    actor_link_config_free(node);
    return EXIT_SUCCESS;
}
