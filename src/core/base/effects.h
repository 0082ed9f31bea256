// SPDX-License-Identifier: MIT
// Builds the outputs ("effects") of one engine step: messages to send and events to report. Each
// emit function that takes `fx` appends one effect; `fx` is large enough for any step. The caller
// fills in the remaining fields of a returned message or event.
#ifndef CORE_BASE_EFFECTS_H
#define CORE_BASE_EFFECTS_H

#include "engine_state.h"

// Appends an outgoing message from this node, with a null value and empty lists.
struct message *emit_send(const struct engine *e, struct effects *fx, enum message_type type);
struct event *emit_event(struct effects *fx, enum event_type type);
void emit_note(struct effects *fx, enum note note, struct name who);
void emit_drop(struct effects *fx, enum drop reason);

// Asks the transport for an acknowledgement that shows that the link works (rule J3).
void emit_ack_request(struct effects *fx);

struct question *emit_question(struct effects *fx); // without names yet
void emit_witness(struct effects *fx, enum witness_action action);

// Converts a list of node ids to their names, which are borrowed from the node table.
void emit_ring(const struct engine *e, struct history *to, const struct ring *from);

// Whether this node's beacon has room for the name of `predecessor` within the packet size limit.
bool beacon_fits_packet(const struct engine *e, node_id predecessor);

// Fills in the history of a beacon or `hist` with at most `limit` names from `ring`. The oldest
// names are left out if the packet would be too large.
void fill_beacon_history(const struct engine *e, struct message *m, const struct ring *ring,
                         uint32_t limit);

#endif
