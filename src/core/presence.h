// SPDX-License-Identifier: MIT
// Presence of other nodes: as a transport hints (H1), as nodes say when they go, and as they
// are heard.
#ifndef CORE_PRESENCE_H
#define CORE_PRESENCE_H

#include "state.h"

void presence_init(struct engine *e);
void presence_gone(struct engine *e, const struct peer *peer, struct effects *fx);
void presence_here(struct engine *e, const struct peer *peer, struct effects *fx);
void presence_heard(struct engine *e, node_id id, const struct message *m, struct effects *fx);
// Notes whether a node can lead, as a message of it tells.
void presence_note_readiness(struct engine *e, node_id id, const struct message *m);
// F6: a node turns out to be deaf to this one, or to hear it again.
void presence_deaf(struct engine *e, node_id id, struct effects *fx);
void presence_hears(struct engine *e, node_id id, struct effects *fx);
void presence_defended(struct engine *e, node_id id, struct effects *fx); // against a false hint
// A good-bye. Returns whether fewer are waited for in the roster now (S4).
bool presence_left(struct engine *e, const struct message *m, struct effects *fx);
void presence_silent(struct engine *e, node_id id, struct effects *fx);  // expected in vain (E1)
void presence_expired(struct engine *e, node_id id, struct effects *fx); // it is not back (S5)
// L1: the lease of a leader has timed out.
void presence_timed_out(struct engine *e, node_id id, struct effects *fx);
// Notes what a message of the group's channel tells of its sender, or of the head that a hist
// speaks for: that it lives, whether it can lead, what it wishes.
void presence_note_sender(struct engine *e, const struct message *m, struct effects *fx);
void presence_forget_unseen(struct engine *e, struct effects *fx); // H4: one a step

#endif
