// SPDX-License-Identifier: MIT
// The simulated network: latency, loss, the broker's queue and presence notifications. The
// functions only queue events; the event loop in world.c delivers them.
#ifndef SIM_WORLD_SIM_NETWORK_H
#define SIM_WORLD_SIM_NETWORK_H

#include "world_state.h"

// Queues a delivery to every reachable node of the partition. `from` is -1 for an injected packet.
void network_forward(struct world *w, int from, int partition, struct sim_packet *packet);
// Returns a packet's delay in the broker: queueing plus service time. A packet that is only
// acknowledged, not forwarded, takes no service time.
int64_t network_queue_at_broker(struct world *w, bool is_forwarded);
// Queues a packet at the simulated broker, which forwards and acknowledges packets in FIFO order.
void network_send_to_broker(struct world *w, int from, struct sim_packet *packet);
// Sends a message, through the broker if the world has one.
void network_broadcast(struct world *w, int from, int partition, const struct message *message);
// Queues one presence notification, which may be lost (rule H1).
void network_notify_presence(struct world *w, int about, int to, bool is_present,
                             int64_t queued_ns);
// Publishes or clears the node's presence record.
void network_publish_record(struct world *w, int index, bool is_present);
// Tells the peers that a node has connected or disconnected, and tells a newly connected node which
// peers are present.
void network_update_presence(struct world *w, int index);
// Schedules the timeout after which a silent node is reported as gone. Does nothing unless the
// transport reports disconnects.
void network_schedule_check(struct world *w, int index);
// Checks whether a node is still silent or has changed partition, and notifies its peers.
void network_check_silence(struct world *w, int index);

#endif
