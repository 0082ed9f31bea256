// SPDX-License-Identifier: MIT
// Finds out why a UDP transport that is up does not reach other nodes, for actor_link_diagnose().
#ifndef TRANSPORTS_UDP_DIAGNOSIS_H
#define TRANSPORTS_UDP_DIAGNOSIS_H

#include "base/util/recurrence.h"
#include "datagram.h"
#include "multicast.h"
#include "unicast.h"

// The state for one socket. Begin with diagnosis_open(), and end with diagnosis_close().
struct diagnosis {
    int64_t opened_ns;
    int64_t
        received_ns; // when the last datagram of another node was accepted; at first `opened_ns`
    struct rejections {
        struct recurrence recurrence;
        union udp_address from; // the first sender of the recurrence
    } rejections[VERDICTS];
    uint32_t drops, sent; // the socket's counters when an own datagram last came back
    int scout_fd;         // listens on the other interfaces; -1: closed
    int64_t scouted_ns;   // when `scout_fd` was opened
    int64_t elsewhere_ns; // when it last received a datagram of a joined group; 0: never
    unsigned elsewhere;   // the interface of that datagram
};

// Receives the findings.
struct findings {
    actor_finding_fn *tell;
    void *context;
    int64_t now_ns;
};

void diagnosis_open(struct diagnosis *diagnosis, int64_t now_ns);
void diagnosis_close(struct diagnosis *diagnosis);

void diagnosis_note_rejected(struct diagnosis *diagnosis, enum verdict verdict,
                             const union udp_address *from, int64_t now_ns);

// `texts` describes each verdict.
void diagnose_rejections(const struct diagnosis *diagnosis, const char *const texts[VERDICTS],
                         const struct findings *findings);

void diagnose_peers(const struct diagnosis *diagnosis, const struct unicast *unicast,
                    const struct findings *findings);

// `sent` counts the datagrams sent on the multicast socket `fd`.
void diagnose_echo(struct diagnosis *diagnosis, int fd, uint32_t sent,
                   const struct udp_interface *interface, const struct findings *findings);

void diagnose_interface(struct diagnosis *diagnosis, const struct udp_endpoint *endpoint,
                        const struct udp_interface *interface, datagram_filter_fn *is_wanted,
                        const struct actor_transport *transport, const struct findings *findings);

#endif
