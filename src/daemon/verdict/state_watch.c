// SPDX-License-Identifier: MIT
// The cause `state-unwritable`. The state directory must work before a mute, an order or `disable`
// needs it. The test spares an SD card by not writing.
#include "base/os/background.h"
#include "base/os/clock.h"
#include "base/util/time_units.h"
#include "daemon/agent/module.h"
#include "daemon/base/state_directory.h"
#include "daemon/verdict/rules/verdict.h"

#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/statvfs.h>
#include <unistd.h>

#define TEST_NS (5 * NS_PER_S)
#define HUNG_NS (30 * NS_PER_S)

struct state_watch {
    struct background *job;
    int64_t started_ns;
    int error; // of the last test
};

struct test {
    struct state_watch *watch; // only for the loop
    int error;
    char path[PATH_MAX];
};

// A file system that does not count blocks or inodes reports a total of 0.
static bool is_full(const struct statvfs *disk)
{
    if (disk->f_files > 0 && disk->f_favail == 0) {
        return true;
    }
    return disk->f_blocks > 0 && disk->f_bavail == 0;
}

static void run_test(void *data)
{
    struct test *test = data;
    struct statvfs disk;
    if (access(test->path, W_OK | X_OK) != 0 || statvfs(test->path, &disk) != 0) {
        test->error = errno;
    } else if (is_full(&disk)) {
        test->error = ENOSPC;
    }
}

static void on_tested(void *data)
{
    const struct test *test = data;
    test->watch->job = NULL;
    test->watch->error = test->error;
}

static void begin_test(struct state_watch *watch, struct uv_loop_s *loop)
{
    static const struct background_ops ops = {run_test, on_tested, free};
    struct test *test = calloc(1, sizeof *test);
    if (test != NULL) {
        test->watch = watch;
        snprintf(test->path, sizeof test->path, "%s/", state_directory()); // it must be a directory
        watch->started_ns = clock_boottime_ns();
        watch->job = background_start(loop, &ops, test);
    }
}

static void add_causes(void *self, const struct agent_group *group, struct causes *causes)
{
    struct state_watch *watch = self;
    int64_t age_ns = clock_boottime_ns() - watch->started_ns;
    if (watch->job == NULL && age_ns >= TEST_NS) {
        begin_test(watch, actor_link_loop(group->agent->link));
    } else if (age_ns >= HUNG_NS) {
        watch->error = ETIMEDOUT;
    }
    if (watch->error != 0) {
        causes_add(causes, CAUSE_STATE_UNWRITABLE,
                   "this host cannot write its state directory %s: %s", state_directory(),
                   strerror(watch->error));
    }
}

// An agent without a state directory is meant to store nothing.
static enum status open_watch(struct agent *agent, void **self)
{
    (void)agent;
    if (state_directory() == NULL) {
        return STATUS_OK;
    }
    *self = calloc(1, sizeof(struct state_watch));
    return *self != NULL ? STATUS_OK : STATUS_ERROR;
}

static void stop(void *self)
{
    struct state_watch *watch = self;
    background_cancel(watch->job);
}

const struct module state_watch_module = {
    .open = open_watch, .add_causes = add_causes, .stop = stop, .free = free};
