// SPDX-License-Identifier: MIT
// A custom replicated type. Run `my_counter NAME` three times, with different names. Each member
// increments the counter once, and reports when all members have done so.
#include "member.h"

#include <stdio.h>
#include <string.h>

enum { MEMBERS = 3 };

struct my_counter {
    int64_t count;
};

// Runs on every member, with the same commands in the same order. A command is a CBOR array.
static int apply(void *object, int version, const void *command, size_t len, void *answer,
                 size_t *answer_len)
{
    static const unsigned char inc[] = {0x81, 0x63, 'i', 'n', 'c'}; // ["inc"]
    struct my_counter *counter = object;
    (void)version;
    (void)answer;
    *answer_len = 0;
    if (len != sizeof inc || memcmp(command, inc, len) != 0) {
        return ACTOR_BAD;
    }
    counter->count++;
    return ACTOR_DONE;
}

static int save(void *object, int (*write)(void *to, const void *bytes, size_t len), void *to)
{
    return write(to, object, sizeof(struct my_counter));
}

// A member that joins late loads a snapshot instead of the commands that it has missed.
static int load(void *object, int (*read)(void *from, void *bytes, size_t len), void *from)
{
    return read(from, object, sizeof(struct my_counter)) == sizeof(struct my_counter) ? 0 : -1;
}

static void on_change(void *context, const char *object, const char *key, uint64_t index)
{
    const struct my_counter *counter = context;
    (void)object;
    (void)key;
    (void)index;
    if (counter->count >= MEMBERS) {
        printf("%lld members have counted\n", (long long)counter->count);
        fflush(stdout);
    }
}

int main(int argc, char **argv)
{
    static const struct actor_object_ops ops = {.apply = apply, .save = save, .load = load};
    struct my_counter counter = {0};
    struct actor_strict_config *config = actor_strict_config_new();
    actor_strict_config_set_expect(config, MEMBERS); // bootstrap once all members are present
    actor_strict_config_add_object(config, "my-counter", &ops, &counter);
    struct member member = demo_join(argc > 1 ? argv[1] : "my_counter", "counting", config);
    actor_strict_watch(member.strict, on_change, &counter);
    demo_call(&member, "my-counter", "inc", "[]");
    return actor_link_run(member.link);
}
