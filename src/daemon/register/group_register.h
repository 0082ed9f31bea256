// SPDX-License-Identifier: MIT
// The register of one group in the agent, which the files of this folder share. member_driver.c and
// station_driver.c run the state machines of src/presence, register_output.c publishes for both,
// and register_module.c connects them to the agent.
#ifndef DAEMON_REGISTER_GROUP_REGISTER_H
#define DAEMON_REGISTER_GROUP_REGISTER_H

#include "asyncactor/client.h"
#include "base/os/clock.h"
#include "daemon/agent/stored_record.h"
#include "daemon/base/log.h"
#include "daemon/output/retained.h"
#include "daemon/register/sources/subscriptions.h"
#include "daemon/register/store/register_store.h"
#include "mute_file.h"
#include "mute_log.h"
#include "presence/members/member_register.h"
#include "presence/mutes/mute_exchange.h"
#include "presence/stations/station_publisher.h"
#include "summary_topic.h"

#include <jansson.h>
#include <uv.h>

struct group_register {
    struct agent_group *group;
    struct actor_link *link; // of the topics
    char topic[TOPIC_MAX];   // PREFIX/GROUP
    uv_timer_t timer;
    int64_t timer_ns;   // when it expires
    int64_t dropped_ns; // when dropped names were last logged
    bool has_left;
    struct summary_topic summary;
    struct register_time noted; // when the journal last learned whether this agent hears

    // A second connection carries the state topics and everything about stations, so that neither a
    // flood nor a denied topic disturbs the group's own. NULL without `states`.
    struct actor_client *client;
    struct subscriptions subscriptions;
    bool is_connected;
    char failure[256]; // why a message or the connection has last failed; "": none has
    struct log_failure refusal;

    struct register_store member_store;
    int64_t members_ns;         // the next step of `members`
    int64_t polled_ns;          // when the engine's members were last read
    int64_t published_ns;       // when the last change was passed to the link
    int64_t nudged_ns;          // when the link was last asked whether the broker has dropped it
    const char *member_failure; // what the broker has done with the last batch that failed
    uint64_t outages;           // of the brokers, at the last step
    bool is_unsent;             // the link has not taken a change of that batch
    bool is_member;             // this agent has joined, and does not only listen
    bool is_initial;            // the join that is being handled shows who was there at the start
    bool is_described;          // its own entry has its last announcement
    int64_t linked_ns;          // when the link first came up; 0: it has not
    uint64_t revision;          // counts what changes a reader's view without changing a row

    struct {
        struct stored_record record;
        int64_t checked_ns;
        int64_t began_ns;  // of the present period of hearing; 0: this agent does not hear
        int64_t total_ns;  // of all periods
        int64_t unseen_ms; // an expected name without a row is unseen since then; 0: not yet
        bool is_from_copy; // the files may be a backup, and this agent has not caught up yet
    } hearing;

    uint64_t forgotten_end; // the journal's end after the last `actorctl forget`; 0: none

    struct mute_exchange mutes;
    struct mute_file mute_file;
    struct mute_log mute_log;
    struct {
        uint64_t version; // the sum of both tables' versions at the count
        uint32_t count;
    } muted_stations; // those that are offline; a cache for name_view.c

    bool has_stations;
    uint16_t reports_source;
    struct register_store station_store;
    struct station_register station_register;
    struct station_publisher stations;
    uint64_t invalid_reports;
    int64_t echoed_ns;     // when this agent last received its own message to the other agents
    size_t rows_max_bytes; // of such a message
    struct watch_driver *watching; // NULL without watches
    struct {
        const char *setting; // in which another agent differs from this one; NULL: none
        char node[REGISTER_NAME_BYTES];
        int64_t heard_ns;
        struct log_failure log;
    } difference;
    struct log_failure invalid, overrun, details;

    struct member_register members; // last, since most of its memory stays untouched
};

static inline struct register_time register_now(void)
{
    return (struct register_time){clock_boottime_ns(), clock_realtime_ms()};
}

// --- register_module.c ---

// Makes the timer run no later than that.
void register_wake_by(struct group_register *self, int64_t at_ns);

// --- member_driver.c ---

bool member_driver_open(struct group_register *self); // false: out of memory
void member_driver_event(struct group_register *self, const struct actor_event *event);
// Passes on that a member whose leave was `lost` or `expired` has left in order.
void member_driver_late_left(struct group_register *self, const char *name);
void member_driver_message(struct group_register *self, const char *sender, const void *payload,
                           size_t len);
void member_driver_forget(struct group_register *self, const char *name); // on all agents
void member_driver_set_silent(struct group_register *self, const char *name, bool is_silent);
void member_driver_stop(struct group_register *self);
int64_t member_driver_run(struct group_register *self); // returns when to call it again

// --- mute_driver.c ---

void mute_driver_open(struct group_register *self, bool *has_memory);
void mute_driver_close(struct group_register *self);

// These use the facts of the members' driver, and return the time of the next MUTE_INPUT_TIMER.
int64_t mute_driver_step(struct group_register *self, struct mute_input input);
int64_t mute_driver_event(struct group_register *self, const struct actor_event *event);

// Whether the name is muted, or was within the time `forget`.
bool mute_driver_keeps(const struct group_register *self, const char *name);

// --- hearing.c ---

void hearing_open(struct group_register *self, bool *has_memory); // after both drivers
void hearing_update(struct group_register *self);

// Implements `is_group_unsettled` of struct station_publisher.
bool hearing_is_unsettled(const struct group_register *self);

// --- station_driver.c ---

bool station_driver_open(struct group_register *self); // false: out of memory
void station_driver_event(struct group_register *self, const struct actor_client_event *event);
void station_driver_reload(struct group_register *self);
void station_driver_forget(struct group_register *self, struct register_entry *entry);
int64_t station_driver_run(struct group_register *self); // returns when to call it again

// --- station_input.c ---

#define BAD_STATION_NAME "the name must have 1 to 64 bytes, without control characters"

// Handles a report or a will. Returns NULL, or what is wrong with it. `details` may be "".
const char *station_input_receive(struct group_register *self, const char *name,
                                  const struct station_message *message, const char *details);

// Replaces the entry's details, unless they are "".
void station_input_describe(struct group_register *self, struct register_entry *entry,
                            const char *details);

// Whether this agent receives the reports, and the messages of each watch that is not optional.
bool station_input_hears_all(const struct group_register *self);

// --- station_exchange.c ---

// Implements send() of struct station_publisher_ops.
int station_exchange_send(void *context, const struct station_header *header,
                          struct register_entry *const *entries, int count);

// Returns NULL, or what is wrong with the message.
const char *station_exchange_receive(struct group_register *self, const char *text, size_t len);

// --- register_connection.c ---

// Returns what follows PREFIX/GROUP/ and `start` in the topic, or NULL if it begins otherwise.
const char *register_subtopic(const struct group_register *self, const char *topic,
                              const char *start);

// Like actor_client_publish(), with an acknowledgement.
int register_send(struct group_register *self, const char *topic, const char *text, size_t len,
                  unsigned flags);

void register_connection_event(struct group_register *self, const struct actor_client_event *event);
int64_t register_write_member_states(struct group_register *self); // returns when to call it again
void register_write_last_states(struct group_register *self);

// --- topic_writer.c ---

// Returns `traits` of struct member_facts.
unsigned register_traits(const struct group_register *self);

// Whether this agent writes the list, the roster, the members' states, the summary or the sensors.
bool register_is_writer(const struct group_register *self, enum agent_trait topic);

// --- watch_driver.c ---

bool watch_driver_open(struct group_register *self); // false: out of memory
void watch_driver_event(struct group_register *self, const struct actor_client_event *event);
int64_t watch_driver_run(struct group_register *self); // returns when to call it again

// Whether the broker denies the requests for the retained words of known devices.
bool watch_driver_lacks_words(const struct group_register *self);

// A hash of the watches in any order, by which agents compare their settings.
uint32_t watch_driver_digest(const struct group_register *self);

// Handles a message on a topic that is not the group's. Returns NULL, or what is wrong with it.
const char *watch_driver_message(struct group_register *self,
                                 const struct actor_client_event *event);

// --- register_journal.c ---

// In this order. Those with a result return false if out of memory.
bool register_journal_open(struct group_register *self);
bool register_journal_load(struct group_register *self, enum journal_source source);
void register_journal_start(struct group_register *self);
int64_t register_journal_run(struct group_register *self); // returns when to call it again
void register_journal_stop(struct group_register *self);
void register_journal_close(struct group_register *self);

struct register_news {
    const struct change *change;
    uint64_t id; // of the event on the topic; 0: not known
    bool is_station, is_initial;
    bool has_left_earlier; // the event gets `earlier`
    struct json_t *more;   // further fields of the event, which register_record() takes; or NULL
};

// Passes a join or leave to the journal, and to this agent's readers.
void register_record(struct group_register *self, const struct register_entry *entry,
                     const struct register_news *news);

// --- register_output.c ---

// PREFIX/GROUP/LEVEL, followed by /NAME unless that is NULL.
struct register_topic {
    char text[TOPIC_MAX + 2 * REGISTER_NAME_BYTES];
};
struct register_topic register_topic(const struct group_register *self, const char *level,
                                     const char *name);

// The event points into `change`.
struct actor_event register_event(const struct group_register *self, const struct change *change);

// Returns a new object with the `absent`, `cause` and `earlier` of a station's event, if it has
// them.
struct json_t *register_absence_json(const struct register_row *row);

// Adds the station's `tags` to an event, if it has any.
void register_add_tags(struct json_t *event, const struct register_entry *station);

// Publishes on the event topic. `station` is NULL for a member. Returns false if the connection has
// not taken the event.
bool register_publish(struct group_register *self, const struct actor_event *event, uint64_t id,
                      const struct register_entry *station);

// Returns `state`, `since`, `seen`, `earlier`, `reason` and `until`, as on the state topic.
struct json_t *register_describe(const struct register_entry *entry);

// Like write_state() of struct register_ops.
bool register_write_state(struct group_register *self, const struct register_entry *entry,
                          bool is_station);

#endif
