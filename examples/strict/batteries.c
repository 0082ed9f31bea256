// SPDX-License-Identifier: MIT
// Uses two replicated counters and a dict. Run `batteries NAME` alongside the other members.
#include "member.h"

#include <stdio.h>

static void on_answer(void *context, int result, const void *answer, size_t len, uint64_t index)
{
    (void)context;
    (void)answer;
    (void)len;
    (void)index;
    if (result != ACTOR_DONE) {
        fprintf(stderr, "testKey2: %s\n", actor_result_name(result));
    }
}

// Returns at once; on_answer() receives the result.
static void set_later(const struct member *member, const char *arguments)
{
    unsigned char bytes[100];
    int len = actor_json_to_cbor(arguments, bytes, sizeof bytes);
    actor_call(member->strict, "dict/dict1", "set", bytes, (size_t)len, 0, on_answer, NULL);
}

int main(int argc, char **argv)
{
    struct member member = demo_join(argc > 1 ? argv[1] : "batteries", "demo", NULL);
    demo_call(&member, "counter/counter1", "set", "[42]");
    demo_call(&member, "counter/counter1", "add", "[10]");
    demo_call(&member, "counter/counter2", "add", "[1]");
    demo_call(&member, "dict/dict1", "set", "[\"testKey1\", \"testValue1\"]");
    set_later(&member, "[\"testKey2\", \"testValue2\"]");
    printf("%s %s %s %s\n", demo_call(&member, "counter/counter1", "get", "[]").json,
           demo_call(&member, "counter/counter2", "get", "[]").json,
           demo_call(&member, "dict/dict1", "get", "[\"testKey1\"]").json,
           demo_call(&member, "dict/dict1", "get", "[\"testKey2\"]").json);
    demo_leave(&member);
    return 0;
}
