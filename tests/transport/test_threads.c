// SPDX-License-Identifier: MIT
// Tests links that run on their own threads: a slow program that fetches events, calls from other
// threads, and a process that is stopped while it checks whether it holds the turn.
//
// The nodes use the public API on a local bus, for which the fixture creates a directory.
#include "asyncactor/strict.h"
#include "harness/test.h"

#include <pthread.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#define MS INT64_C(1000000)
#define S (1000 * MS)

static char directory[64], url[80];

static int64_t now_ns(void)
{
    struct timespec now;
    clock_gettime(CLOCK_BOOTTIME, &now);
    return now.tv_sec * S + now.tv_nsec;
}

static void pause_for(int64_t span_ns)
{
    nanosleep(&(struct timespec){span_ns / S, span_ns % S}, NULL);
}

static void set_up(void)
{
    snprintf(directory, sizeof directory, "/tmp/threads-XXXXXX");
    ck_assert_ptr_nonnull(mkdtemp(directory));
    snprintf(url, sizeof url, "local:%s", directory);
}

static void tear_down(void)
{
    char command[100];
    snprintf(command, sizeof command, "rm -r %s", directory);
    ck_assert_int_eq(system(command), 0); // NOLINT(cert-env33-c): the test builds this command
}

// A node in the group "g", with a cycle of only 200 ms.
struct node {
    struct actor_link *link;
    struct actor *actor;
};

static struct node start_node(const char *name, actor_event_fn *on_event, void *context)
{
    struct node node;
    struct actor_link_config *link_config = actor_link_config_new();
    struct actor_config *config = actor_config_new();
    actor_link_config_set_url(link_config, url);
    actor_link_config_set_name(link_config, name);
    actor_config_set_group(config, "g");
    actor_config_set_cycle(config, 200 * MS);
    actor_config_set_gap(config, 20 * MS);
    ck_assert_int_eq(actor_link_new(&node.link, link_config), ACTOR_OK);
    ck_assert_int_eq(actor_new(&node.actor, node.link, config, on_event, context), ACTOR_OK);
    ck_assert_int_eq(actor_link_start(node.link), ACTOR_OK);
    actor_link_config_free(link_config);
    actor_config_free(config);
    return node;
}

static void stop_node(struct node *node)
{
    actor_free(node->actor);
    actor_link_free(node->link);
}

// --- A slow program ------------------------------------------------------------------------------

enum { EVENTS = 1000 };

struct reader {
    struct node node;
    pthread_t thread;
    int events, tags, skipped;
    bool holds, is_paired;
};

static void *read_slowly(void *context)
{
    struct reader *reader = context;
    const struct actor_event *event;
    while (actor_link_next(reader->node.link, &event, S) == 1) {
        bool begins = event->type == ACTOR_EVENT_TAG;
        bool ends = event->type == ACTOR_EVENT_UNTAG || event->type == ACTOR_EVENT_DETAG;
        reader->is_paired &= (!begins || !reader->holds) && (!ends || reader->holds);
        reader->is_paired &= !begins || event->until_ns > event->mono_ns;
        reader->holds = begins || (reader->holds && !ends);
        reader->tags += begins;
        reader->skipped += (int)event->skipped;
        reader->events++;
        pause_for(MS);
    }
    return NULL;
}

FIXTURE(.set_up = set_up, .tear_down = tear_down, .timeout_s = 60);
CASE("threads");

// Meanwhile, the main thread queries the nodes, and repeatedly takes the turn away by disabling
// one.
TEST(slow_program_sees_tag_alternate_with_untag_or_detag)
{
    static struct reader readers[2];
    for (int i = 0; i < 2; i++) {
        readers[i] = (struct reader){.is_paired = true};
        readers[i].node = start_node(i == 0 ? "a" : "b", actor_keep_event, NULL);
        ck_assert_int_eq(pthread_create(&readers[i].thread, NULL, read_slowly, &readers[i]), 0);
    }
    char leader[65];
    for (int64_t until_ns = now_ns() + 8 * S; now_ns() < until_ns;) {
        struct actor *actor = readers[now_ns() / MS % 2].node.actor;
        ck_assert_int_eq(actor_disable(actor), ACTOR_OK);
        ck_assert(!actor_may_act(actor, ACTOR_ROLE_TURN, 0));
        ck_assert_int_eq(actor_enable(actor), ACTOR_OK);
        ck_assert_int_ge(actor_leader(actor, leader, sizeof leader), 0);
        ck_assert_uint_ge(actor_members(actor, NULL, NULL), 1);
        pause_for(150 * MS);
    }
    for (int i = 0; i < 2; i++) {
        actor_link_stop(readers[i].node.link);
        pthread_join(readers[i].thread, NULL);
        ck_assert(readers[i].is_paired);
        ck_assert_msg(readers[i].tags > 3, "not in time: only %d tags", readers[i].tags);
        stop_node(&readers[i].node);
    }
}

// --- A strict group ------------------------------------------------------------------------------

enum { CALLERS = 3, CALLS = 50 };
static const uint8_t one[] = {0x81, 0x01}; // [1], as CBOR

static void *count_up(void *context)
{
    for (int i = 0; i < CALLS; i++) {
        int result = actor_call_wait(context, "counter/calls", "add", one, sizeof one, 10 * S, NULL,
                                     NULL, NULL);
        if (result != ACTOR_DONE) {
            return (void *)"a call was not carried out";
        }
    }
    return NULL;
}

// Calls come from several threads, and each thread waits for its own response.
TEST(any_thread_may_call_a_strict_group)
{
    struct node node = start_node("a", actor_keep_event, NULL);
    struct actor_strict_config *config = actor_strict_config_new();
    struct actor_strict *strict;
    pthread_t threads[CALLERS];
    void *fault;
    uint8_t answer[9];
    size_t len = sizeof answer;
    ck_assert_int_eq(actor_strict_config_set_store(config, NULL), ACTOR_OK);
    ck_assert_int_eq(actor_strict_config_set_voters(config, 1), ACTOR_OK);
    ck_assert_int_eq(actor_strict_config_set_expect(config, 1), ACTOR_OK);
    int error = actor_strict_new(&strict, node.actor, config);
    actor_strict_config_free(config);
    if (error != ACTOR_EUNSUPPORTED) {
        ck_assert_int_eq(error, ACTOR_OK);
        for (int i = 0; i < CALLERS; i++) {
            ck_assert_int_eq(pthread_create(&threads[i], NULL, count_up, strict), 0);
        }
        for (int i = 0; i < CALLERS; i++) {
            pthread_join(threads[i], &fault);
            ck_assert_ptr_null(fault);
        }
        ck_assert_int_eq(actor_call_wait(strict, "counter/calls", "add", one, sizeof one, 10 * S,
                                         answer, &len, NULL),
                         ACTOR_DONE);
        ck_assert_uint_eq(len, 2);
        ck_assert_uint_eq(answer[1], CALLERS * CALLS + 1); // as CBOR
        actor_strict_free(strict);
        pause_for(100 * MS);
    }
    stop_node(&node);
}

// --- A process that is stopped -------------------------------------------------------------------

enum { TRIES = 10000 };

static _Atomic int64_t turn_end_ns;

static void note_turn_end(void *context, struct actor *actor, const struct actor_event *event)
{
    (void)context;
    (void)actor;
    if (event->type == ACTOR_EVENT_TAG || event->type == ACTOR_EVENT_RENEW) {
        turn_end_ns = event->until_ns;
    }
}

// Returns whether an event reports a turn that lasts beyond `at_ns`. It waits briefly, because a
// new turn begins a moment before the program gets its event.
static bool turn_lasts_beyond(int64_t at_ns)
{
    for (int i = 0; i < 100 && at_ns >= turn_end_ns; i++) {
        pause_for(MS);
    }
    return at_ns < turn_end_ns;
}

// Calls actor_may_act() repeatedly, and returns an exit status: 1 if a call has granted a turn that
// had already ended, 2 if too few calls have found a turn, and otherwise 0.
static int poll_for_turns(void)
{
    struct node node = start_node("a", note_turn_end, NULL);
    int found = 0;
    for (int i = 0; i < TRIES; i++) {
        int64_t before_ns = now_ns();
        if (actor_may_act(node.actor, ACTOR_ROLE_TURN, 0)) {
            found++;
            if (!turn_lasts_beyond(before_ns)) {
                return 1;
            }
        }
        pause_for(MS / 2);
    }
    stop_node(&node);
    return found > TRIES / 100 ? 0 : 2;
}

TEST(stopped_process_is_never_granted_a_turn_that_has_ended)
{
    int status = -1;
    pid_t child = fork();
    if (child == 0) {
        _exit(poll_for_turns());
    }
    for (int i = 0; waitpid(child, &status, WNOHANG) == 0; i++) {
        pause_for((100 + i * 37 % 200) * MS);
        kill(child, SIGSTOP);
        pause_for((20 + i * 53 % 250) * MS);
        kill(child, SIGCONT);
    }
    ck_assert(WIFEXITED(status));
    ck_assert_msg(WEXITSTATUS(status) != 2, "not in time: too few looks have found a turn");
    ck_assert_int_eq(WEXITSTATUS(status), 0);
}
