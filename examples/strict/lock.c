// SPDX-License-Identifier: MIT
// Acts while holding a distributed lock. Run `lock NAME` alongside the other members.
#include "member.h"

#include <stdio.h>

#define NS_PER_S INT64_C(1000000000)

struct wish {
    struct actor_link *link;
    int64_t until_ns; // 0: the lock was not granted
};

// Called for the grant, for each renewal, and once when the lock is refused or lost.
static void on_lock(void *context, const char *lock, int64_t until_ns, uint64_t token,
                    const char *reason)
{
    struct wish *wish = context;
    (void)token; // a fencing token for the protected resource; it only increases
    if (until_ns == 0) {
        printf("%s is not mine: %s\n", lock, reason);
    }
    wish->until_ns = until_ns;
    actor_link_stop(wish->link);
}

int main(int argc, char **argv)
{
    struct member member = demo_join(argc > 1 ? argv[1] : "lock", "demo", NULL);
    struct wish wish = {.link = member.link};
    // The lock expires after 75 s without a keepalive from its holder.
    actor_lock(member.strict, "testLockName", 75 * NS_PER_S, false, on_lock, &wish);
    actor_link_run(member.link); // until on_lock() stops it
    if (wish.until_ns != 0) {
        printf("testLockName is mine\n"); // do some actions, no longer than until_ns
        actor_unlock(member.strict, "testLockName");
    }
    demo_leave(&member);
    return wish.until_ns != 0 ? 0 : 1;
}
