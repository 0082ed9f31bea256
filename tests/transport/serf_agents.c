// SPDX-License-Identifier: MIT
#include "serf_agents.h"
#include "host.h"
#include "process.h"

#include <arpa/inet.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

enum { PATH_BYTES = 128, TAIL_BYTES = 2000, TRIES = 1000, PAUSE_MS = 10 };

static const char *path_of(const struct serf_agents *agents, int number, const char *what)
{
    static char path[PATH_BYTES];
    snprintf(path, sizeof path, "%s/%d.%s", agents->directory, number, what);
    return path;
}

// --- Logs --------------------------------------------------------------------------------------

// Returns the end of the agent's log.
static const char *log_tail(const struct serf_agents *agents, int number)
{
    static char tail[TAIL_BYTES];
    FILE *file = fopen(path_of(agents, number, "log"), "r");
    if (file == NULL) {
        return "nothing";
    }
    if (fseek(file, -(TAIL_BYTES - 1), SEEK_END) != 0) {
        rewind(file); // the log is shorter than the buffer
    }
    tail[fread(tail, 1, sizeof tail - 1, file)] = '\0';
    fclose(file);
    return tail;
}

static void print_logs(const struct serf_agents *agents)
{
    for (int i = 0; i < SERF_AGENTS_MAX; i++) {
        if (access(path_of(agents, i, "log"), F_OK) == 0) {
            dprintf(STDERR_FILENO, "The log of Serf agent %d ends with:\n%s\n", i,
                    log_tail(agents, i));
        }
    }
}

// A test that fails or times out runs no teardown, so another process prints the logs when the test
// has ended. A test that passes has removed them by then.
static void start_reporter(struct serf_agents *agents)
{
    int ends[2];
    ck_assert_int_eq(pipe2(ends, O_CLOEXEC), 0);
    agents->reporter = fork();
    if (agents->reporter == 0) {
        close(ends[1]);
        poll(&(struct pollfd){.fd = ends[0]}, 1, -1);
        print_logs(agents);
        _exit(0);
    }

    ck_assert_int_gt(agents->reporter, 0);
    // Check kills the process group of a test that has ended.
    ck_assert_int_eq(setpgid(agents->reporter, agents->reporter), 0);
    close(ends[0]);
    agents->reporter_fd = ends[1];
}

// --- Files and ports ---------------------------------------------------------------------------

// Gossip uses the port for both UDP and TCP.
static int free_gossip_port(void)
{
    int port;
    do {
        port = free_port(SOCK_DGRAM);
    } while (is_listening(port));
    return port;
}

void serf_agents_init(struct serf_agents *agents, const char *profile)
{
    *agents = (struct serf_agents){.directory = "/tmp/test-serf-XXXXXX", .profile = profile};
    ck_assert_ptr_nonnull(mkdtemp(agents->directory));
    start_reporter(agents);
    for (int i = 0; i < SERF_AGENTS_MAX; i++) {
        agents->all[i].gossip_port = free_gossip_port();
        agents->all[i].rpc_port = free_port(SOCK_STREAM);
    }
}

// Lists only the running agents as those to join. An agent that retries a join later, while events
// are in flight, would discard those events as old.
static void write_others(const struct serf_agents *agents, int number, FILE *file)
{
    const char *comma = "";
    fprintf(file, ", \"retry_interval\": \"1s\", \"retry_join\": [");
    for (int i = 0; i < SERF_AGENTS_MAX; i++) {
        if (i != number && agents->all[i].pid != 0) {
            fprintf(file, "%s\"127.0.0.1:%d\"", comma, agents->all[i].gossip_port);
            comma = ", ";
        }
    }
    fprintf(file, "]");
}

static const char *write_configuration(const struct serf_agents *agents, int number,
                                       const char *more)
{
    const struct serf_agent *agent = &agents->all[number];
    const char *path = path_of(agents, number, "json");
    FILE *file = fopen(path, "w");
    ck_assert_ptr_nonnull(file);
    fprintf(file,
            "{\"node_name\": \"agent-%d\", \"bind\": \"127.0.0.1:%d\", \"rpc_addr\": "
            "\"127.0.0.1:%d\", \"profile\": \"%s\", "
            "\"encrypt_key\": \"dGhpcyBpcyBhIGtleSBmb3IgYSB0ZXN0LCAzMiBieXQ=\"%s",
            number, agent->gossip_port, agent->rpc_port, agents->profile, more);
    if (strstr(more, "rpc_auth") == NULL) {
        fprintf(file, ", \"rpc_auth\": \"the key, of \\\"this\\\" test\"");
    }
    if (!agents->apart) {
        write_others(agents, number, file);
    }
    fprintf(file, "}\n");
    fclose(file);
    return path;
}

// --- Running the agents ------------------------------------------------------------------------

// Runs a `serf` command, such as `members`, against the agent. Returns whether it has succeeded.
static bool run_command(const struct serf_agents *agents, int number, const char *const command[4],
                        const char *output)
{
    static const char key[] = "-rpc-auth=" SERF_KEY;
    char address[64];
    snprintf(address, sizeof address, "-rpc-addr=127.0.0.1:%d", agents->all[number].rpc_port);
    return try_program(
        (const char *const[]){"serf", command[0], address, key, command[1], command[2], NULL},
        output);
}

static int count_lines(const char *path)
{
    int count = 0;
    FILE *file = fopen(path, "r");
    ck_assert_ptr_nonnull(file);
    for (int c = fgetc(file); c != EOF; c = fgetc(file)) {
        count += c == '\n';
    }
    fclose(file);
    return count;
}

// Returns how many agents this agent lists as alive, including itself.
static int count_known(const struct serf_agents *agents, int number)
{
    const char *path = path_of(agents, number, "known");
    unlink(path);
    return run_command(agents, number, (const char *const[4]){"members", "-status=alive"}, path)
               ? count_lines(path)
               : 0;
}

static bool are_together(const struct serf_agents *agents)
{
    int running = 0;
    for (int i = 0; i < SERF_AGENTS_MAX; i++) {
        running += agents->all[i].pid != 0;
    }
    for (int i = 0; i < SERF_AGENTS_MAX; i++) {
        if (agents->all[i].pid != 0 && count_known(agents, i) < running) {
            return false;
        }
    }
    return true;
}

void serf_agents_run(struct serf_agents *agents, int number, const char *more)
{
    struct serf_agent *agent = &agents->all[number];
    char configuration[PATH_BYTES];
    const char *arguments[] = {"serf", "agent", "-config-file", configuration, NULL};
    int tries = 0;
    snprintf(configuration, sizeof configuration, "%s", write_configuration(agents, number, more));
    agent->pid = spawn(arguments, path_of(agents, number, "log"));
    while (!is_listening(agent->rpc_port) || (!agents->apart && !are_together(agents))) {
        ck_assert_msg(waitpid(agent->pid, NULL, WNOHANG) == 0, "agent %d has ended", number);
        ck_assert_msg(++tries < TRIES, "the agents do not find each other");
        poll(NULL, 0, PAUSE_MS);
    }
}

void serf_agents_signal(const struct serf_agents *agents, int number, int signal)
{
    pid_t pid = agents->all[number].pid;
    ck_assert_int_eq(kill(pid, signal), 0);
    if (signal == SIGSTOP) { // wait until all of the agent's threads have stopped
        ck_assert_int_eq(waitpid(pid, NULL, WUNTRACED), pid);
    }
}

void serf_agents_kill(struct serf_agents *agents, int number)
{
    struct serf_agent *agent = &agents->all[number];
    if (agent->pid != 0) {
        serf_agents_signal(agents, number, SIGKILL);
        waitpid(agent->pid, NULL, 0);
        agent->pid = 0;
    }
}

void serf_agents_join(const struct serf_agents *agents, int number, int other)
{
    char address[64];
    snprintf(address, sizeof address, "127.0.0.1:%d", agents->all[other].gossip_port);
    ck_assert(run_command(agents, number, (const char *const[4]){"join", address}, NULL));
}

void serf_agents_remove(struct serf_agents *agents)
{
    for (int i = 0; i < SERF_AGENTS_MAX; i++) {
        serf_agents_kill(agents, i);
    }
    ck_assert(remove_tree(agents->directory));
    close(agents->reporter_fd);
    waitpid(agents->reporter, NULL, 0);
}
