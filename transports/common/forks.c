// SPDX-License-Identifier: MIT
#include "forks.h"

#include <pthread.h>

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER; // protects the next two; held over fork()
static LIST_HEAD(, fork_watch) watches;
static unsigned forks;

void forks_block(void)
{
    pthread_mutex_lock(&lock);
}

void forks_unblock(void)
{
    pthread_mutex_unlock(&lock);
}

static void continue_parent(void)
{
    forks++;
    forks_unblock();
}

static void start_child(void)
{
    for (const struct fork_watch *watch = LIST_FIRST(&watches); watch != NULL;
         watch = LIST_NEXT(watch, entry)) {
        watch->close_inherited(watch->context);
    }
    forks_unblock();
}

static void register_handlers(void)
{
    pthread_atfork(forks_block, continue_parent, start_child);
}

void forks_watch(struct fork_watch *watch, void (*close_inherited)(void *context), void *context)
{
    static pthread_once_t once = PTHREAD_ONCE_INIT;
    pthread_once(&once, register_handlers);

    watch->close_inherited = close_inherited;
    watch->context = context;
    forks_block();
    LIST_INSERT_HEAD(&watches, watch, entry);
    forks_unblock();
}

void forks_unwatch(struct fork_watch *watch)
{
    forks_block();
    LIST_REMOVE(watch, entry);
    forks_unblock();
}

unsigned forks_count(void)
{
    forks_block();
    unsigned count = forks;
    forks_unblock();
    return count;
}
