// SPDX-License-Identifier: MIT
// A fake Serf agent on the test's loop, whose responses a test sets in its fields. The first
// connection is the one for user events. While that one exists, a further connection is taken to be
// the one for presence, which uses the agent's tags.
#ifndef TESTS_FAKE_AGENT_H
#define TESTS_FAKE_AGENT_H

#include <msgpack.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <uv.h>

enum { FAKE_TAGS_MAX = 1200 };

#define FAKE_AGENT_NAME "own"

struct fake_agent {
    uv_tcp_t server;
    int port;
    // The responses, which the test sets.
    const char *refused, *error_text; // a command to refuse, and the error for it; NULL: none
    const char *ignored;              // a command that gets no response; NULL: none
    const char *raw_response;         // sent instead of any response, before closing; NULL: none
    int tag_max;                      // the size limit for a tag's text; 0: none
    // The member list: living agents, each with one tag. An entry whose `agent` is NULL ends the
    // list.
    struct fake_tag {
        const char *agent, *key, *text;
    } tags[FAKE_TAGS_MAX];
    // A record of both connections.
    char keys[64];        // each key that was presented, one on each line
    char last_event[512]; // the last user event that was not refused, as "NAME PAYLOAD"
    // A record of the connection for user events.
    int connections, requests, events;
    char stream_types[256]; // the event type of each requested stream, one on each line
    uint64_t stream;        // the sequence number of the last requested stream
    uint64_t stopped;       // the sequence number of the last stopped stream
    uv_tcp_t *last;         // the connection; NULL: none
    // A record of the connection for presence.
    uv_tcp_t *presence;     // the connection; NULL: none
    uint64_t member_stream; // the sequence number of the membership stream; 0: none
    int lists;              // requests for the member list
    uint64_t list_seq;      // the sequence number of the last of those requests
    char tag_changes[8192]; // a line for each change: "KEY TEXT", or "-KEY" for a deletion
};

// Listens on a free loopback port. The agent accepts everything until the test sets its fields.
void fake_agent_start(struct fake_agent *agent, uv_loop_t *loop);
// Writes a user event of the last stream in wire format, and returns its length. `time` is the
// event's Lamport time.
size_t fake_agent_write_event(const struct fake_agent *agent, const char *name, uint64_t time,
                              const char *payload, void *out, size_t size);
// These send raw bytes, or a user event, on the connection for user events.
void fake_agent_send(struct fake_agent *agent, const void *bytes, size_t len);
void fake_agent_send_event(struct fake_agent *agent, const char *name, uint64_t time,
                           const char *payload);
// Sends a membership event. The event lists the agent of `tag`, unless `tag` is NULL.
void fake_agent_send_member_event(struct fake_agent *agent, const struct fake_tag *tag);
// Sends raw bytes on the connection for presence.
void fake_agent_send_presence(struct fake_agent *agent, const void *bytes, size_t len);
// Responds to the last request for the member list, with these bytes as the body.
void fake_agent_send_list(struct fake_agent *agent, const void *bytes, size_t len);
// Closes the connection for user events.
void fake_agent_drop(struct fake_agent *agent);
void fake_agent_stop(struct fake_agent *agent);

#endif
