// SPDX-License-Identifier: MIT
#include "container_run.h"

#include "base/os/clock.h"
#include "base/os/subprocess.h"
#include "base/util/container_client.h"
#include "process_tree.h"
#include "task.h"

#include <errno.h>
#include <inttypes.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/random.h>
#include <sys/wait.h>
#include <unistd.h>

#define KILLER_NAME "actorctl-kill"

enum { CALL_TIMEOUT_MS = 5000, ID_BYTES = 128 };

struct container_run {
    char *const *words;
    char label[64];      // of the last start
    atomic_bool may_run; // its container has yet to be killed
    pid_t killer;        // the process that kills it; 0: none yet
};

bool container_run_open(struct container_run **run, char *const *words)
{
    *run = NULL;
    if (words == NULL || container_client_run_words(words) == 0) {
        return true;
    }

    *run = task_share_memory(sizeof **run);
    if (*run == NULL) {
        return false;
    }
    (*run)->words = words;

    // Podman's containers are descendants, and so die of SIGKILL. Their monitor must survive to
    // record that, and to call podman, or the container would keep its name and seem to run.
    static const char *const subtrees[] = {KILLER_NAME, "podman", NULL};
    process_tree_spare_subtrees(subtrees);
    process_tree_spare("conmon");
    return true;
}

// --- The start -----------------------------------------------------------------------------------

// Runners on several hosts may share an engine. The time stands in for randomness early in a boot.
static void choose_label(struct container_run *run)
{
    uint64_t random = 0;
    (void)!getrandom(&random, sizeof random, GRND_NONBLOCK);
    snprintf(run->label, sizeof run->label, "actord.run=%016" PRIx64,
             random ^ (uint64_t)clock_boottime_ns());
}

int container_run_execute(struct container_run *run)
{
    size_t head = container_client_run_words(run->words), count = head;
    while (run->words[count] != NULL) {
        count++;
    }
    const char **words = calloc(count + 3, sizeof *words);
    if (words == NULL) {
        dprintf(STDERR_FILENO, "actorctl: cannot start the command: out of memory\n");
        return SUBPROCESS_NOT_STARTED;
    }

    // Right after `run`, the label can be neither a flag's value nor an argument of the image.
    choose_label(run);
    memcpy(words, run->words, head * sizeof *words);
    words[head] = "--label";
    words[head + 1] = run->label;
    memcpy(words + head + 2, run->words + head, (count - head) * sizeof *words);

    run->killer = 0;
    run->may_run = true;
    const struct task task = task_from_command((char *const *)words);
    int status = task.run(task.context);
    run->may_run = false;
    free(words);
    return status;
}

// --- The end -------------------------------------------------------------------------------------

void container_run_forget(struct container_run *run)
{
    if (run != NULL) {
        run->may_run = false;
    }
}

static void keep_id(void *id, char *line)
{
    snprintf(id, ID_BYTES, "%s", line);
}

// Returns whether the call has succeeded. `id` receives its output.
static bool call_engine(const char *const *words, char id[ID_BYTES])
{
    id[0] = '\0';
    return subprocess_run(&(struct subprocess){.words = words,
                                               .is_quiet = true,
                                               .ignores_term = true,
                                               .on_line = keep_id,
                                               .context = id,
                                               .timeout_ms = CALL_TIMEOUT_MS}) == 0;
}

// Returns why the container may still run, or NULL.
static const char *kill_container(const struct container_run *run)
{
    const char *engine = run->words[0];
    char filter[sizeof "label=" + sizeof run->label], id[ID_BYTES], output[ID_BYTES];
    snprintf(filter, sizeof filter, "label=%s", run->label);

    // Without --all, the list would lack a container that the engine is still starting.
    if (!call_engine((const char *[]){engine, "ps", "--all", "--quiet", "--filter", filter, NULL},
                     id)) {
        return "the engine does not list its containers";
    }
    if (id[0] == '\0' || call_engine((const char *[]){engine, "kill", id, NULL}, output)) {
        return NULL;
    }

    // The kill also fails if the container has ended by itself.
    if (call_engine((const char *[]){engine, "ps", "--quiet", "--filter", filter, NULL}, id) &&
        id[0] == '\0') {
        return NULL;
    }
    return "the engine has failed to kill it";
}

static void finish_kill(struct container_run *run, const char *problem)
{
    run->may_run = false;
    if (problem != NULL) {
        dprintf(STDERR_FILENO,
                "actorctl: CANNOT KILL the container: %s. It may go on running without the role. "
                "Find it with `%s ps --filter label=%s`, and kill it by hand\n",
                problem, run->words[0], run->label);
    }
}

static _Noreturn void become_killer(struct container_run *run)
{
    setsid();                 // a terminal's signals must not end the engine's calls
    signal(SIGCHLD, SIG_DFL); // an inherited SIG_IGN would discard their statuses
    finish_kill(run, kill_container(run));
    _exit(0);
}

void container_run_kill(struct container_run *run)
{
    if (run == NULL || !run->may_run) {
        return;
    }

    // The child inherits its name, because a runner past its deadline could kill it at any moment.
    char name[16] = "";
    prctl(PR_GET_NAME, name);
    prctl(PR_SET_NAME, KILLER_NAME);
    pid_t killer = fork();
    if (killer == 0) {
        become_killer(run);
    }
    if (killer < 0) {
        finish_kill(run, strerror(errno));
    } else {
        run->killer = killer;
    }
    prctl(PR_SET_NAME, name);
}

void container_run_await(const struct container_run *run)
{
    if (run != NULL && run->may_run && run->killer != 0) {
        waitpid(run->killer, NULL, 0);
    }
}

void container_run_close(struct container_run *run)
{
    container_run_await(run);
    if (run != NULL) {
        munmap(run, sizeof *run);
    }
}
