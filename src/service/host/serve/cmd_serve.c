// SPDX-License-Identifier: MIT
// `actorctl serve`: runs the services that the configuration file declares, and applies reloads.
#include "base/os/path.h"
#include "base/os/subprocess.h"
#include "base/util/time_units.h"
#include "ctl/client/find_socket.h"
#include "ctl/client/subscribe.h"
#include "ctl/cmd/handlers.h"
#include "ctl/cmd/rest.h"
#include "ctl/run/process_tree.h"
#include "guardian.h"
#include "keeper.h"
#include "reload_plan.h"
#include "service/host/watchdog/watchdog.h"
#include "standby_watch.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <poll.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/signalfd.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

// The agent keeps the lease this long for a resource that cannot be stopped; the maximum of its
// API.
#define RETAIN_NS (86400 * NS_PER_S)

enum { ENTRIES_MAX = 128, RETRY_MS = 1000, IDLE_MS = 60000 };

struct entry {
    char group[65]; // "": unused
    char lock_path[PATH_MAX];
    struct service *service;
    pid_t pid;       // of its standby process
    json_t *sharded; // the command that this process runs for each shard; NULL: it has no shards
    bool is_dismissed;
};

struct server {
    const struct args *args;
    struct agent agent;
    json_t *services; // the output of `actord --print-services` that is in force
    struct entry *entries;
    struct subscription reloads;
    json_t *outcome;   // of the last reload: the lists "changes" and "errors"
    json_t *questions; // the agent's events that ask for an outcome
    int signals;
    bool wants_reload, is_exiting;
    int status;
};

static bool is_event(const json_t *event, const char *wanted)
{
    const char *name = json_string_value(json_object_get(event, "event"));
    return name != NULL && strcmp(name, wanted) == 0;
}

// --- The configuration ---------------------------------------------------------------------------

static void parse_line(void *context, char *line)
{
    json_t **services = context;
    json_decref(*services);
    *services = json_loads(line, 0, NULL);
}

// Has the actord beside this program parse the file, as this user. The running agent is not asked,
// because it is unprivileged and must not choose commands for root. Returns NULL after an error.
static json_t *read_services(const struct args *args)
{
    char self[PATH_MAX] = "", program[PATH_MAX + 8];
    const char *slash =
        readlink("/proc/self/exe", self, sizeof self - 1) > 0 ? strrchr(self, '/') : NULL;
    snprintf(program, sizeof program, "%.*sactord", slash != NULL ? (int)(slash + 1 - self) : 0,
             self);
    const char *words[] = {program, "--print-services", args->config != NULL ? "--config" : NULL,
                           args->config, NULL};
    json_t *services = NULL;
    if (subprocess_run(&(struct subprocess){
            .words = words, .on_line = parse_line, .context = &services}) != 0) {
        json_decref(services);
        return NULL;
    }
    return services;
}

// Returns the definition of the group's service, or NULL if this process is not to run one.
static json_t *find_service(const struct server *server, const json_t *services, const char *group)
{
    bool is_chosen = server->args->group == NULL || strcmp(server->args->group, group) == 0;
    return is_chosen ? json_object_get(json_object_get(services, "services"), group) : NULL;
}

// Logs what is wrong with the new or changed services on this host, and returns whether anything
// is. Also appends it to `errors`, unless that is NULL.
static bool has_new_problems(const struct server *server, const json_t *services, json_t *errors)
{
    const char *group;
    json_t *problem;
    bool has_any = false;
    json_object_foreach(json_object_get(services, "problems"), group, problem)
    {
        const json_t *next = find_service(server, services, group);
        if (next != NULL && !json_equal(next, find_service(server, server->services, group))) {
            fail(STATUS_REFUSED, "%s", json_string_value(problem));
            json_array_append(errors, problem);
            has_any = true;
        }
    }
    return has_any;
}

// --- The services --------------------------------------------------------------------------------

// The lock file is named after the configuration file and the group. Returns -1 after an error.
static int open_lock(const struct server *server, struct entry *entry)
{
    char directory[PATH_MAX / 2];
    const char *given = path_from_variable("RUNTIME_DIRECTORY");
    const char *user = path_from_variable("XDG_RUNTIME_DIR");
    const char *file = json_string_value(json_object_get(server->services, "file"));
    uint32_t hash = 0;
    for (const char *c = file; c != NULL && *c != '\0'; c++) {
        hash = hash * 31 + (unsigned char)*c;
    }
    snprintf(directory, sizeof directory, "%s%s",
             given != NULL                    ? given
             : geteuid() != 0 && user != NULL ? user
                                              : "/run",
             given != NULL ? "" : "/actord-serve");
    snprintf(entry->lock_path, sizeof entry->lock_path, "%s/%s.%08x.lock", directory, entry->group,
             (unsigned)hash);
    mkdir(directory, 0755);
    int fd = open(entry->lock_path, O_RDWR | O_CREAT | O_NOFOLLOW | O_CLOEXEC, 0600);
    if (fd < 0) {
        fail(STATUS_REFUSED, "cannot create %s: %s; run this command as root", entry->lock_path,
             strerror(errno));
    }
    return fd;
}

static void free_entry(struct entry *entry)
{
    if (entry->service != NULL) {
        service_free(entry->service);
    }
    json_decref(entry->sharded);
    *entry = (struct entry){0};
}

static bool define(struct service *service, const json_t *definition)
{
    bool is_defined = service_define(service, definition);
    if (!is_defined) {
        service_log(service, "the service's definition is longer than %d bytes; shorten it",
                    SERVICE_DEFINITION_BYTES);
    }
    return is_defined;
}

static json_t *sharded_command(const json_t *definition)
{
    json_t *first = json_array_get(json_object_get(definition, "resources"), 0);
    return json_object_get(first, "shards") != NULL ? first : NULL;
}

// Whether the entry's process can run the definition, which may be NULL.
static bool may_continue(const struct entry *entry, const json_t *definition)
{
    const json_t *command = sharded_command(definition);
    return definition != NULL && (command == entry->sharded || json_equal(command, entry->sharded));
}

static bool start_entry(const struct server *server, struct entry *entry, const json_t *definition)
{
    int fd = open_lock(server, entry);
    entry->service = fd >= 0 ? service_new(entry->group, fd) : NULL;
    if (entry->service == NULL || !define(entry->service, definition)) {
        return false;
    }
    const char *file = strrchr(entry->lock_path, '/') + 1;
    snprintf(entry->service->name, sizeof entry->service->name, "%s", file);
    struct agent agent = server->agent;
    struct run_settings settings = {.kind = ROLE_STEADY,
                                    .command = "serve",
                                    .group = entry->group,
                                    .grace_ns = RETAIN_NS,
                                    .is_confined = true,
                                    .task = keeper_task(entry->service)};
    settings.task.follows_epoch = true;
    agent.group = entry->group;
    if (agent.is_searched) {
        agent.endpoint[0] = '\0';
    }
    entry->sharded = json_incref(sharded_command(definition));
    entry->pid = entry->sharded != NULL
                     ? standby_watch_start_shards(entry->service, &agent, entry->sharded)
                     : standby_watch_start(entry->service, &agent, &settings);
    if (entry->pid < 0) {
        service_log(entry->service, "cannot start a process: %s", strerror(errno));
    }
    return entry->pid > 0;
}

static struct entry *find_entry(const struct server *server, const char *group)
{
    for (struct entry *entry = server->entries; entry < server->entries + ENTRIES_MAX; entry++) {
        if (strcmp(entry->group, group) == 0) {
            return entry;
        }
    }
    return NULL;
}

static void exit_with(struct server *server, int status)
{
    server->is_exiting = true;
    server->status = server->status != 0 ? server->status : status;
}

// Starts, updates and stops the services so that they match the configuration. Returns whether any
// process remains.
static bool apply_services(struct server *server, bool is_changed)
{
    const char *group;
    json_t *definition;
    bool has_any = false;
    json_object_foreach(json_object_get(server->services, "services"), group, definition)
    {
        struct entry *entry = find_entry(server, group);
        if (entry != NULL && is_changed && may_continue(entry, definition)) {
            define(entry->service, definition);
        } else if (entry == NULL && !server->is_exiting &&
                   find_service(server, server->services, group) != NULL &&
                   (entry = find_entry(server, "")) != NULL) {
            snprintf(entry->group, sizeof entry->group, "%s", group);
            if (!start_entry(server, entry, definition)) {
                free_entry(entry);
                exit_with(server, RUN_ERROR);
            }
        }
    }
    for (struct entry *entry = server->entries; entry < server->entries + ENTRIES_MAX; entry++) {
        has_any |= entry->pid > 0;
        const json_t *wanted = find_service(server, server->services, entry->group);
        if (entry->pid > 0 && !entry->is_dismissed &&
            (server->is_exiting || !may_continue(entry, wanted))) {
            entry->is_dismissed = true;
            kill(entry->pid, SIGTERM);
        }
    }
    return has_any;
}

static void describe_reload(const struct server *server, const char *group,
                            const json_t *definition, json_t *changes)
{
    const struct entry *entry = find_entry(server, group);
    size_t first = json_array_size(changes);
    reload_plan_describe(group, find_service(server, server->services, group), definition, changes);
    if (json_array_size(changes) > first && entry != NULL && entry->service != NULL &&
        entry->service->is_paused) {
        json_array_insert_new(changes, first,
                              json_sprintf("group %s: wait for `actorctl resume`", group));
    }
}

// Returns what a reload to `services`, which may be NULL, does: the lists "changes" and "errors".
static json_t *plan_reload(const struct server *server, const json_t *services)
{
    json_t *changes = json_array(), *errors = json_array(), *definition;
    const char *group;
    if (services == NULL) {
        json_array_append_new(errors, json_string("it cannot use the file; its log has the cause"));
    } else if (!has_new_problems(server, services, errors)) {
        json_object_foreach(json_object_get(server->services, "services"), group, definition)
        {
            if (find_service(server, services, group) == NULL) {
                reload_plan_describe(group, find_service(server, server->services, group), NULL,
                                     changes);
            }
        }
        json_object_foreach(json_object_get(services, "services"), group, definition)
        {
            if (find_service(server, services, group) != NULL) {
                describe_reload(server, group, definition, changes);
            }
        }
    }
    return json_pack("{s:o, s:o, s:O*}", "changes", changes, "errors", errors, "warnings",
                     json_object_get(services, "warnings"));
}

static void answer_questions(struct server *server)
{
    struct agent agent = server->agent;
    agent.response_timeout_s = 1;
    for (size_t i = 0; i < json_array_size(server->questions); i++) {
        json_t *question = json_array_get(server->questions, i);
        bool is_preview = json_is_true(json_object_get(question, "preview"));
        json_t *services = is_preview ? read_services(server->args) : NULL;
        json_object_update_new(question, is_preview ? plan_reload(server, services)
                                                    : json_incref(server->outcome));
        char *body = json_dumps(question, JSON_COMPACT), error_text[ERROR_MAX_BYTES];
        long status = 0;
        free(http_request_send(&agent, "PUT", "/v1/reload/services", body, &status, error_text));
        free(body);
        json_decref(services);
    }
    json_array_clear(server->questions);
}

// Returns whether a new configuration is in force.
static bool reload(struct server *server)
{
    json_t *services = read_services(server->args);
    server->wants_reload = false;
    json_decref(server->outcome);
    server->outcome = plan_reload(server, services);
    if (services == NULL || json_array_size(json_object_get(server->outcome, "errors")) > 0) {
        fail(STATUS_REFUSED, "the reload is refused, and the services stay as they are");
        json_decref(services);
        return false;
    }
    json_decref(server->services);
    server->services = services;
    return true;
}

// --- The loop ------------------------------------------------------------------------------------

// A standby process that was killed is replaced. One that has refused to start ends this process.
static void reap(struct server *server)
{
    int status = 0;
    for (struct entry *entry = server->entries; entry < server->entries + ENTRIES_MAX; entry++) {
        if (entry->pid <= 0 || waitpid(entry->pid, &status, WNOHANG) != entry->pid) {
            continue;
        }
        if (WIFEXITED(status) && WEXITSTATUS(status) != 0) {
            exit_with(server, RUN_ERROR);
        } else if (WIFEXITED(status)) {
            unlink(entry->lock_path);
        }
        free_entry(entry);
    }
}

static void read_signals(struct server *server)
{
    struct signalfd_siginfo info;
    while (read(server->signals, &info, sizeof info) > 0) {
        server->wants_reload |= info.ssi_signo == SIGHUP;
        if (info.ssi_signo != SIGHUP && info.ssi_signo != SIGCHLD && info.ssi_signo != SIGPIPE) {
            exit_with(server, 0);
        }
    }
}

static void on_event(void *context, const json_t *event)
{
    struct server *server = context;
    if (is_event(event, "reloaded")) {
        server->wants_reload = true;
    } else if (is_event(event, "report")) {
        json_array_append_new(server->questions, json_deep_copy(event));
    }
}

// Waits for a signal, or for the agent to report that it has started or accepted a reload.
static void wait_for_input(struct server *server)
{
    struct curl_waitfd signals = {.fd = server->signals, .events = CURL_WAIT_POLLIN};
    struct agent *agent = &server->agent;
    if (agent->is_searched && !subscription_is_open(&server->reloads)) {
        agent->group = server->args->group != NULL
                           ? server->args->group
                           : json_string_value(json_object_get(server->services, "group"));
        if (!find_socket(agent, NULL, server->reloads.error_text)) {
            agent->endpoint[0] = '\0';
        }
    }
    if (agent->endpoint[0] == '\0' ||
        subscription_wait(&server->reloads, &signals, 1, IDLE_MS) != SUBSCRIPTION_OK) {
        poll(&(struct pollfd){.fd = server->signals, .events = POLLIN}, 1, RETRY_MS);
    }
}

static int watch_signals(void)
{
    static const int numbers[] = {SIGCHLD, SIGTERM, SIGINT, SIGHUP, SIGQUIT, SIGPIPE};
    sigset_t signals;
    sigemptyset(&signals);
    for (size_t i = 0; i < sizeof numbers / sizeof *numbers; i++) {
        sigaddset(&signals, numbers[i]);
    }
    signal(SIGCHLD, SIG_DFL); // with an inherited SIG_IGN, waitpid() could not return a status
    sigprocmask(SIG_BLOCK, &signals, NULL);
    return signalfd(-1, &signals, SFD_CLOEXEC | SFD_NONBLOCK);
}

// Uses the socket that the user or the file names. Otherwise each process searches for one.
static bool choose_agent(struct server *server)
{
    const char *variable = getenv("ACTORCTL_SOCKET"), *socket = server->args->socket;
    char error_text[ERROR_MAX_BYTES];
    socket = socket == NULL && variable != NULL && *variable != '\0' ? variable : socket;
    socket =
        socket != NULL ? socket : json_string_value(json_object_get(server->services, "socket"));
    server->agent.is_searched = socket == NULL;
    if (socket != NULL && !find_socket(&server->agent, socket, error_text)) {
        fail(STATUS_USAGE, "%s", error_text);
        return false;
    }
    if (socket != NULL && !agent_is_local(&server->agent)) {
        fail(STATUS_USAGE, "this command needs an agent on this host");
        return false;
    }
    return true;
}

// At the start, a problem with this host is only logged, because it may pass, as during a boot.
static int serve(struct server *server)
{
    watchdog_resume();
    json_t *services = read_services(server->args);
    has_new_problems(server, services, NULL);
    server->services = services;
    if (services == NULL || !choose_agent(server)) {
        return STATUS_USAGE;
    }
    curl_global_init(CURL_GLOBAL_DEFAULT); // once, instead of in each check
    // Podman's monitor exits with its container. If it is killed, the container cannot start again.
    process_tree_spare("conmon");
    static const char *const guardians[] = {GUARDIAN_NAME, NULL};
    process_tree_spare_subtrees(guardians);
    bool is_changed = false;
    while (apply_services(server, is_changed) || !server->is_exiting) {
        wait_for_input(server);
        read_signals(server);
        reap(server);
        is_changed = server->wants_reload && !server->is_exiting && reload(server);
        answer_questions(server);
    }
    return server->status;
}

int cmd_serve(const struct agent *agent, const struct args *args)
{
    struct server server = {.args = args,
                            .agent = *agent,
                            .entries = calloc(ENTRIES_MAX, sizeof *server.entries),
                            .questions = json_array(),
                            .signals = watch_signals()};
    server.reloads = (struct subscription){.agent = &server.agent,
                                           .path = "/v1/reload?answers=1",
                                           .on_event = on_event,
                                           .context = &server};
    int status = server.entries != NULL && server.signals >= 0
                     ? serve(&server)
                     : fail(RUN_ERROR, "cannot start: %s", strerror(errno));
    subscription_close(&server.reloads);
    json_decref(server.services);
    json_decref(server.outcome);
    json_decref(server.questions);
    free(server.entries);
    return status;
}
