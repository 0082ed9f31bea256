// SPDX-License-Identifier: MIT
// Calls of a strict group: so many, so many of them under way at a time, from one member.
//
//   calls NAME DIR STORE|none BYTES CALLS OUTSTANDING leader|follower|wait [MEMBERS]
//
// Three of these (or MEMBERS) are started with the same DIR; each ends when a file "over" is there.
// Whoever is the leader (or the first follower) makes the calls, and prints how many a second, and
// how long one takes when only one is under way. Each prints its private memory before and after.
#include <asyncactor/strict.h>

#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>
#include <uv.h>

static struct actor_link *link_;
static struct actor_strict *strict;
static int left, under_way, made, outstanding, failed;
static unsigned char arguments[70000];
static size_t arguments_len;
static char over[600];

static double now_s(void)
{
    struct timespec now;
    clock_gettime(CLOCK_MONOTONIC, &now);
    return (double)now.tv_sec + (double)now.tv_nsec / 1e9;
}

static void on_answer(void *context, int result, const void *answer, size_t len, uint64_t index)
{
    (void)context;
    (void)answer;
    (void)len;
    (void)index;
    failed += result != ACTOR_DONE;
    under_way--;
}

static void make_calls(void)
{
    while (left > 0 && under_way < outstanding) {
        if (actor_call(strict, "dict/bench", "set", arguments, arguments_len, 0, on_answer, NULL) !=
            0) {
            failed++;
        }
        left--;
        under_way++;
        made++;
    }
}

static double run_calls(int count, int at_once)
{
    uv_loop_t *loop = actor_link_loop(link_);
    double begin = now_s();
    left = count;
    outstanding = at_once;
    while (left > 0 || under_way > 0) {
        make_calls();
        uv_run(loop, UV_RUN_ONCE);
    }
    return now_s() - begin;
}

static void print_memory(const char *when)
{
    char line[200];
    long kb = 0;
    FILE *status = fopen("/proc/self/status", "re");
    while (status != NULL && fgets(line, sizeof line, status) != NULL) {
        if (strncmp(line, "RssAnon:", 8) == 0) {
            kb = strtol(line + 8, NULL, 10);
        }
    }
    if (status != NULL) {
        fclose(status);
    }
    printf("%s: %.1f MB\n", when, (double)kb / 1024.0);
    fflush(stdout);
}

static int compare(const void *a, const void *b)
{
    double difference = *(const double *)a - *(const double *)b;
    return difference < 0 ? -1 : difference > 0;
}

static void measure(const char *who, int calls, int at_once)
{
    static double times[500];
    run_calls(1000, at_once); // the session, and the first pages
    double seconds = run_calls(calls, at_once);
    for (int i = 0; i < 500; i++) {
        times[i] = run_calls(1, 1);
    }
    qsort(times, 500, sizeof *times, compare);
    printf("%s: %.0f calls/s; one takes %.3f ms, 95 %% of them %.3f ms; %d failed\n", who,
           calls / seconds, times[250] * 1e3, times[475] * 1e3, failed);
    fflush(stdout);
}

// Whether this one makes the calls: the first that finds itself in that role.
static bool is_chosen(struct actor *actor, const char *role, const char *directory)
{
    char path[600];
    bool leads = actor_tagged_until(actor) != 0;
    bool follows = actor_strict_age(strict) > 0;
    if (strcmp(role, "leader") == 0 ? !leads : strcmp(role, "follower") != 0 || !follows) {
        return false;
    }
    snprintf(path, sizeof path, "%s/chosen", directory);
    int fd = open(path, O_CREAT | O_EXCL | O_WRONLY | O_CLOEXEC, 0600);
    return fd >= 0 && close(fd) == 0;
}

static int number(const char *text)
{
    return (int)strtol(text, NULL, 10);
}

int main(int argc, char **argv)
{
    struct actor_link_config *link_config = actor_link_config_new();
    struct actor_config *config = actor_config_new();
    struct actor_strict_config *to = actor_strict_config_new();
    struct actor *actor;
    unsigned char key[32] = "a key for the bench, not secret";
    char text[600], url[600];
    if (argc != 8 && argc != 9) {
        return 2;
    }
    snprintf(url, sizeof url, "local:%s", argv[2]);
    snprintf(over, sizeof over, "%s/over", argv[2]);
    actor_link_config_set_name(link_config, argv[1]);
    actor_link_config_set_url(link_config, url);
    int members = argc > 8 ? number(argv[8]) : 3;
    actor_strict_config_set_expect(to, members);
    actor_strict_config_set_voters(to, members);
    actor_strict_config_set_key(to, key);
    actor_strict_config_set_listen(to, "127.0.0.1:0");
    if (strcmp(argv[3], "none") != 0) {
        snprintf(text, sizeof text, "%s/%s.db", argv[3], argv[1]);
        actor_strict_config_set_store(to, text);
    } else {
        actor_strict_config_set_store(to, NULL);
    }
    if (actor_link_new(&link_, link_config) != 0 ||
        actor_new(&actor, link_, config, NULL, NULL) != 0 ||
        actor_strict_new(&strict, actor, to) != 0) {
        fprintf(stderr, "%s\n", actor_strict_config_why(to));
        return 1;
    }
    int bytes = number(argv[4]);
    char *json = malloc((size_t)bytes + 32);
    sprintf(json, "[\"k\", \"%0*d\"]", bytes, 7);
    arguments_len = (size_t)actor_json_to_cbor(json, arguments, sizeof arguments);
    free(json);
    uv_loop_t *loop = actor_link_loop(link_);
    bool is_measured = false;
    double begin = now_s();
    while (access(over, F_OK) != 0 && now_s() - begin < 60) {
        uv_run(loop, UV_RUN_NOWAIT);
        if (!is_measured && now_s() - begin > 2.5 && is_chosen(actor, argv[7], argv[2])) {
            is_measured = true;
            print_memory("idle");
            measure(argv[7], number(argv[5]), number(argv[6]));
            fclose(fopen(over, "w"));
        }
        if (!is_measured) {
            uv_run(loop, UV_RUN_ONCE);
        }
    }
    print_memory("after the calls");
    actor_strict_free(strict);
    return 0;
}
