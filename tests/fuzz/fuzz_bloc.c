// SPDX-License-Identifier: MIT
// Fuzzes the packets in which agents exchange the sessions of bloc; fuzz_api.c has its HTTP
// requests. An even first byte makes this agent the leader. Each record then has a byte for its
// kind, one for the tenths of a second that pass, one for its length, and a packet or a client's
// ID.
#include "base/util/time_units.h"
#include "directory/bloc/session_wire.h"
#include "directory/bloc/sessions.h"
#include "input_lines.h"

#include <sys/param.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

enum kind { FROM_A, FROM_B, FROM_STRANGER, POLL, LEAVE, NEW_ROSTER, KINDS };
enum { CAPACITY = 100, TIMEOUT_S = 2, SETTLE_S = 6 };

static void on_send(void *context, const uint8_t *bytes, size_t len)
{
    static struct session_packet packet;
    (void)context;
    const bool is_read = session_wire_decode(&packet, bytes, len);
    assert(is_read && len <= CAPACITY);
}

static void receive(struct sessions *sessions, int64_t now_ns, const char *sender, struct span from)
{
    static struct session_packet packet;
    uint8_t *bytes = span_copy(from), encoded[SESSION_WIRE_BYTES_MAX];

    if (session_wire_decode(&packet, bytes, from.len)) {
        assert(packet.count <= SESSIONS_MAX);
        const size_t len = session_wire_encode(&packet, encoded);
        assert(len == from.len);
    }
    sessions_receive(sessions, now_ns, sender, bytes, from.len);
    free(bytes);
}

static void serve(struct sessions *sessions, int64_t now_ns, enum kind kind, struct span text)
{
    char *id = span_text(text);
    if (kind == LEAVE) {
        sessions_leave(sessions, now_ns, id);
    } else {
        const struct sessions_response response = sessions_poll(sessions, now_ns, id);
        if (response.state == SESSIONS_SETTLED) {
            assert(response.index >= 1 && response.index <= response.total);
        }
    }
    free(id);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static const char *const names[] = {"a", "b", "stranger"};
    struct span rest = {data, size};
    struct sessions_roster roster = {1, 1U + span_take_byte(&rest) % 2U, 2, names};
    struct sessions *sessions = sessions_new(TIMEOUT_S * NS_PER_S, SETTLE_S * NS_PER_S);
    int64_t now_ns = NS_PER_S;
    assert(sessions != NULL);
    sessions_set_gap(sessions, NS_PER_S / 2);
    sessions_settled(sessions, now_ns, &roster);

    while (rest.len > 0) {
        const enum kind kind = (enum kind)(span_take_byte(&rest) % KINDS);
        now_ns += span_take_byte(&rest) * (NS_PER_S / 10);
        const size_t len = span_take_byte(&rest);
        const struct span record = {rest.bytes, MIN(len, rest.len)};
        rest.bytes += record.len;
        rest.len -= record.len;

        if (kind <= FROM_STRANGER) {
            receive(sessions, now_ns, names[kind], record);
        } else if (kind == NEW_ROSTER) {
            roster.view++;
            roster.index = 3 - roster.index;
            sessions_settling(sessions, now_ns);
            sessions_settled(sessions, now_ns, &roster);
        } else {
            serve(sessions, now_ns, kind, record);
        }
        sessions_step(sessions, now_ns, CAPACITY, on_send, NULL);
    }
    sessions_free(sessions);
    return 0;
}
