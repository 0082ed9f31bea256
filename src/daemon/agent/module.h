// SPDX-License-Identifier: MIT
// The interface of the daemon's modules (struct module), which consume events. Each module has one
// file and one entry in modules.c. All callbacks run in the loop's thread.
#ifndef DAEMON_AGENT_MODULE_H
#define DAEMON_AGENT_MODULE_H

#include "daemon/config/settings.h"
#include "daemon/rules/departure.h"
#include "group_state.h"

// The agent's exit status.
enum status { STATUS_OK = 0, STATUS_ERROR = 1, STATUS_USAGE = 2 };

struct agent;
struct causes;
struct json_t;

// Reasons for which a node is disabled in a group; see agent.h.
enum disable_reason {
    DISABLED_BY_OPERATOR = 1,
    DISABLED_BY_HEALTH = 2,
    DISABLED_BY_DEPARTURE = 4,
    DISABLED_BY_ORDER = 8, // the node cannot lead, but still counts as enabled
};

// A group of this agent.
struct agent_group {
    struct agent *agent;
    int number; // position in the agent's `groups` array
    const struct group_settings *settings;
    struct actor *actor;         // the library's handle for the group; NULL while not joined
    struct actor_strict *strict; // this node's Raft member; NULL: the group does not use Raft
    bool drained;                // the operator has taken this node out of the group
    bool writes_roster;          // this agent renews the retained topic `roster`
    bool seeks_python;           // this agent takes each turn twice (rule X1)
    bool is_asked_for_turn;      // a client works in this node's turns
    bool rejoins;                // a reload is leaving the group, and will join it again
    unsigned disable_reasons;    // a bit mask of enum disable_reason
    int optional_failures;       // optional health checks that fail; -1: one has no result yet
    int failing_check; // the number of a failing check, from 1, preferably a required one; 0: none
    struct directory *directory; // members and their addresses; NULL while not joined
    struct orders *orders; // service/rules/orders.h; NULL while not joined, or without the API
    struct group_register *names; // register/register_query.h; NULL while not joined
    struct journal *journal;      // journal/journal.h; NULL whenever `names` is
    struct group_state state;     // all zero while not joined
    struct departure departure;
    int64_t back_by_ns;    // the end of the absence that this node has announced
    int64_t hooks_stop_ns; // how long the hooks could take when the role last ended
    bool defers_request;   // its cron runs do not count as a job yet (service/rules/cron.h)
    int held_shards;       // shards on which work runs here, or has yet to stop
};

// The result of a reload.
struct reload_report {
    uint64_t serial;             // number of this reload, counted from 1
    struct diagnostics errors;   // if not empty, the old settings are in force
    struct diagnostics warnings; // about the new settings
    const char *restart_cause;   // the setting whose change needs a restart; NULL: none
    int left_count;
    char left[GROUPS_MAX][65]; // groups that were left, for a rejoin or permanently
};

enum { MODULES_MAX = 40 };

struct agent {
    void *owner; // the daemon
    char **argv; // with its passwords
    void (*end)(struct agent *agent, enum status status);
    // Begins a shutdown, unless one has begun, and keeps the exit status.
    void (*leave)(struct agent *agent);
    // With `drained`, leaves the group and gives up this node's member index; otherwise rejoins the
    // group. Returns false if the rejoin fails.
    bool (*set_drained)(struct agent_group *group, bool drained);
    // Erases this node's Raft state, or restores it from the file `backup` unless that is NULL.
    // Returns false if out of memory.
    bool (*reset_member)(struct agent_group *group, const char *backup, actor_answer_fn *on_done,
                         void *context);
    // Makes the daemon check whether a waiting shutdown, reload or departure from a group can
    // continue. Called when this node stops leading but keeps the lease for a stopping service, and
    // when a Raft member has closed.
    void (*await_stop)(struct agent *agent);
    // Requests a reload. Returns the `serial` that the reload's report will have.
    uint64_t (*request_reload)(struct agent *agent);
    // Fills a zeroed report as a reload would, but changes nothing.
    void (*preview_reload)(struct agent *agent, struct reload_report *report);
    // Sends an event of the agent's own to the readers of the API. Takes `event`, and adds the
    // common fields. NULL while there is no API.
    void (*publish)(struct agent_group *group, struct json_t *event);
    // Replaces the plain hand-over of the steady role. NULL: this build has no service failover.
    struct action_result (*move_service)(struct agent_group *group, const char *node);
    struct api *api;
    struct slices *slices; // api/slices.h
    const struct settings *settings;
    struct runners *runners;
    struct cron_driver *cron_driver;
    struct holds *holds;
    struct hooks *hooks;
    struct monitor *monitor;
    struct verdict_layer *verdict_layer; // NULL: this build has no service failover
    struct incidents *incidents;
    struct jobs *jobs;
    struct shard_holder *shard_holder;
    int closing_members;        // Raft members that are still closing, and still lock their stores
    bool joins_later;           // a reload is waiting until `closing_members` is 0
    bool has_stopped_cleanly;   // since the stop signal, a stopped command has exited with 0
    bool has_finished_command;  // a runner has reported that its command ended with status 0
    const char *program_defect; // why the job's program cannot be started; static, or NULL
    struct actor_link *link;
    char *about;                           // this node's last announcement; NULL: none
    struct events_link *events_link;       // the connection for --events-to; NULL: none
    struct agent_group groups[GROUPS_MAX]; // see agent.h
    // In the order of modules.c; an entry without a module ends the list.
    struct module_entry {
        const struct module *module;
        void *self;
    } modules[MODULES_MAX + 1];
};

// What a module knows about settings before any agent runs them. Every member may be NULL.
struct settings_review {
    // Adds errors. `running` is NULL, or the settings that a reload would replace.
    void (*check)(const struct settings *settings, const struct settings *running,
                  struct diagnostics *errors);
    // Adds errors of the module's listeners, without opening them.
    void (*check_listeners)(const struct settings *settings, struct diagnostics *errors);
    // Warns of settings that are valid, but almost surely not what the operator means.
    void (*find_mistakes)(const struct settings *settings, const struct group_settings *group,
                          struct diagnostics *warnings);
    // The next three serve only `actord --check`, and may block.
    void (*inspect)(const struct settings *settings, struct diagnostics *warnings);
    void (*print_group)(const struct settings *settings, const char *group);
    // Adds the time for which a successor waits after a silent failure.
    void (*add_takeover_wait)(const struct settings *settings, const char *group, int64_t *wait_ns);
    // Implements --print-services.
    void (*print_services)(const struct settings *settings, struct diagnostics *errors);
};

// A reload replaces the settings, so a module must not keep pointers to them: read them through the
// agent or the group at each use. `self` is the state that open() has created. While `self` is
// NULL, no other callback is called. Every member may be NULL.
struct module {
    const struct api_extension *api; // api/api.h
    const struct settings_review *review;
    // Creates the module's state in `*self`, or leaves it NULL if the settings do not need the
    // module. Called once `agent->link` exists. Logs its errors.
    enum status (*open)(struct agent *agent, void **self);
    // Called before a group is joined. Sets `*has_memory` to false if an allocation fails.
    void (*join)(void *self, struct agent_group *group, bool *has_memory);
    // Delivers an event of a group; `json` is the encoded event.
    void (*event)(void *self, struct agent_group *group, const struct actor_event *event,
                  const char *json);
    // Delivers a join or leave of the register. Unlike those of event(), it has waited for
    // `leave-after` and for the proof that this node can hear, and may be a station's.
    void (*register_changed)(void *self, struct agent_group *group, const struct actor_event *event,
                             const char *json, bool is_station);
    // The journal may have gained a change without register_changed(): a removal, or one that the
    // limit for each name has held back.
    void (*journal_grown)(void *self, struct agent_group *group);
    // Called when this node is no longer the steady leader, but keeps the lease while its service
    // stops. No other node becomes the leader before `until_ns`. That is 0 if the lease has ended
    // while the link is down.
    void (*retained)(void *self, struct agent_group *group, int64_t until_ns);
    // Whether the module is still stopping the service that this node ran as the leader. The module
    // enforces its own timeout.
    bool (*is_stopping)(const void *self, const struct agent_group *group);
    // Whether the operator has paused the group's service, so that nothing may end the role.
    bool (*is_paused)(const struct agent_group *group);
    // Called before a node that the operator had disabled is enabled.
    void (*enabling)(void *self, struct agent_group *group);
    // Called before this node is disabled for a further reason, which ends its role.
    void (*disabling)(void *self, struct agent_group *group, enum disable_reason reason);
    // Called when this node has been disabled or enabled, or its health or `program_defect` has
    // changed.
    void (*fitness_changed)(void *self, struct agent_group *group);
    // Called before this leader hands over on request, and again with false if that is refused.
    void (*handing_over)(void *self, struct agent_group *group, bool is_requested);
    // Called while the agent stops. Sets `*must_wait` while a successor has yet to confirm. The
    // module enforces its own timeout.
    void (*departing)(void *self, struct agent_group *group, bool *must_wait);
    // Adds an error if a reload to `next` would harm the group's service. With `leaves`, the reload
    // would leave the group. Changes nothing.
    void (*review_reload)(void *self, const struct agent_group *group, const struct settings *next,
                          bool leaves, struct diagnostics *errors);
    // Called before a reload: opens the resources that the settings `next` need, and closes
    // nothing. Adding an error to `errors` cancels the reload.
    void (*prepare)(void *self, const struct settings *next, struct diagnostics *errors);
    // Called for each group that stays joined after a reload has replaced the settings. `old`, the
    // previous settings, is valid only during the call.
    void (*reload)(void *self, struct agent_group *group, const struct group_settings *old,
                   bool *has_memory);
    // Called when a reload has ended, successfully or not. Closes the resources that are no longer
    // needed.
    void (*reloaded)(void *self, const struct reload_report *report);
    // Delivers a message from another node (actor_told_fn).
    void (*message)(void *self, struct agent_group *group, const char *sender, const void *payload,
                    size_t len);
    // The information that this node publishes about itself, such as its address and tags, has
    // changed (actor_announced_fn).
    void (*announced)(void *self, const char *about);
    // Called when a group's list of nodes and addresses has changed.
    void (*directory_changed)(void *self, struct agent_group *group);
    // Adds the causes that hold now to a joined group's verdict. Called often, and must not block.
    void (*add_causes)(void *self, const struct agent_group *group, struct causes *causes);
    // Called when a group's verdict or one of its causes has changed; `json` is the `verdict`
    // event.
    void (*verdict)(void *self, struct agent_group *group, const char *json);
    // Tries the module's receivers, for `actorctl notify --test`. `text` may be NULL.
    void (*test_receivers)(void *self, struct agent_group *group, const char *text);
    // Appends an entry of notifier_describe() for each of those receivers.
    void (*list_receivers)(void *self, const struct agent_group *group, struct json_t *list);
    // Sets `*is_failing` if the group's last message on its command says that it keeps failing.
    void (*recall_command)(void *self, const struct agent_group *group, bool *is_failing);
    // Called before this node leaves a group. The module may still receive events of that group.
    void (*leave)(void *self, struct agent_group *group);
    // Whether the event loop must keep running for this module at shutdown, after the connection to
    // the other nodes has closed. The module enforces its own timeout.
    bool (*is_busy)(const void *self);
    // Called after this node has left a group. Frees the module's state for that group.
    void (*part)(void *self, struct agent_group *group);
    // Closes the module's loop handles before the loop ends.
    void (*stop)(void *self);
    // Frees the state after the loop has been destroyed.
    void (*free)(void *self);
};

// Calls `function` of each open module that defines it. The module's state precedes the given
// arguments.
#define CALL_MODULES(agent, function, ...)                                                 \
    do {                                                                                   \
        for (const struct module_entry *called = (agent)->modules; called->module != NULL; \
             called++) {                                                                   \
            if (called->self != NULL && called->module->function != NULL) {                \
                called->module->function(called->self, __VA_ARGS__);                       \
            }                                                                              \
        }                                                                                  \
    } while (false)

extern const struct module tracker_module;         // tracks each group's nodes and addresses
extern const struct module export_files_module;    // writes the nodes' addresses to files
extern const struct module export_redis_module;    // writes the nodes' addresses to Redis
extern const struct module export_http_module;     // sends this node's address to URLs
extern const struct module legacy_sync_module;     // polling of nodes without actord
extern const struct module legacy_listener_module; // accepts requests from nodes without actord
extern const struct module stdout_module;          // prints events on standard output
extern const struct module topics_module;          // publishes events to MQTT topics
extern const struct module register_module;        // who is online, and the group's event topic
extern const struct module homeassistant_module;   // Home Assistant's discovery topics
extern const struct module name_sensors_module;    // those for each member and station
extern const struct module systemd_module;         // sends notifications to systemd
extern const struct module holds_module;           // orders addresses, runners and hooks
extern const struct module hooks_module;           // hook programs and HTTP receivers
extern const struct module alerts_module;          // tells people who is missing
extern const struct module shard_holder_module;    // releases shards once their work has stopped
extern const struct module health_module;          // health checks
extern const struct module runners_module;         // follows commands that run on the leader
extern const struct module cron_module;            // lets cron runs wait for the steady role
extern const struct module orders_module;          // stop, pause, move and the other orders
extern const struct module monitor_module;         // keeps each group's verdict current
extern const struct module service_monitor_module; // the service's part of the verdict
extern const struct module changed_files_module;   // checks files for the next start
extern const struct module certificates_module;    // checks TLS for the next connection
extern const struct module state_watch_module;     // checks the state directory
extern const struct module verdict_topic_module;   // the verdict as a retained MQTT topic
extern const struct module incidents_module;       // the history, and notifications
extern const struct module jobs_module;            // reports lost runs of `run --no-wait`
extern const struct module api_module;             // the local API
extern const struct module service_review_module;  // checks the `service` sections
extern const struct module service_api_module;     // the service's part of the API
extern const struct module strict_api_module;      // the strict groups' part of the API
extern const struct module peers_route_module;     // the directory's part of the API
extern const struct module epoch_file_module;      // stores the highest fencing token on disk
extern const struct module change_log_module;      // changes of leader and members, in the log
extern const struct module job_module;             // follows the runner of the command after `--`
extern const struct module job_program_module;     // reports that the program of a job is missing
extern const struct module reaper_module;          // reaping of child processes
extern const struct module bloc_module;            // serves shard indexes to clients (--bloc)

#endif
