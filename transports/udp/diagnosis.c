// SPDX-License-Identifier: MIT
#include "diagnosis.h"

#include "base/os/endpoint.h"

#include <stdarg.h>
#include <stdio.h>
#include <unistd.h>

// Every node sends at least one datagram in this time.
#define PAUSE_NS (KEEPALIVE_MS * NS_PER_MS + 2 * NS_PER_S)
// A peer is silent when two of its keepalives are missing.
#define SILENT_NS (KEEPALIVE_MS * NS_PER_MS * 2 + NS_PER_S)
// Other members respond to a newcomer within this time.
#define ALONE_NS (5 * NS_PER_S)
// The scout is opened again after this time, so that it includes new interfaces.
#define SCOUT_NS NS_PER_MINUTE

enum { UNECHOED_MIN = 3, SCOUT_READS_MAX = 64 };

__attribute__((format(printf, 3, 4))) static void
report(const struct findings *findings, enum actor_finding finding, const char *format, ...)
{
    char text[HOST_REASON_MAX];
    va_list args;
    va_start(args, format);
    vsnprintf(text, sizeof text, format, args);
    va_end(args);
    findings->tell(findings->context, finding, text);
}

void diagnosis_open(struct diagnosis *diagnosis, int64_t now_ns)
{
    *diagnosis = (struct diagnosis){.opened_ns = now_ns, .received_ns = now_ns, .scout_fd = -1};
}

void diagnosis_close(struct diagnosis *diagnosis)
{
    if (diagnosis->scout_fd >= 0) {
        close(diagnosis->scout_fd);
    }
    diagnosis->scout_fd = -1;
}

void diagnosis_note_rejected(struct diagnosis *diagnosis, enum verdict verdict,
                             const union udp_address *from, int64_t now_ns)
{
    struct rejections *rejections = &diagnosis->rejections[verdict];
    recurrence_note(&rejections->recurrence, now_ns, PAUSE_NS);
    if (rejections->recurrence.count == 1) {
        rejections->from = *from;
    }
}

void diagnose_rejections(const struct diagnosis *diagnosis, const char *const texts[VERDICTS],
                         const struct findings *findings)
{
    for (int i = 0; i < VERDICTS; i++) {
        const struct rejections *rejections = &diagnosis->rejections[i];
        if (recurrence_persists(&rejections->recurrence, findings->now_ns, PAUSE_NS)) {
            char ip[INET6_ADDRSTRLEN];
            endpoint_format_ip(&rejections->from.any, ip);
            report(findings, ACTOR_FINDING_REJECTED, "datagrams from %s are rejected: %s", ip,
                   texts[i]);
        }
    }
}

void diagnose_peers(const struct diagnosis *diagnosis, const struct unicast *unicast,
                    const struct findings *findings)
{
    for (size_t i = 0; i < unicast->peers.count; i++) {
        const struct listed_peer *peer = &unicast->peers.peers[i];
        bool was_heard = peer->heard_ns >= diagnosis->opened_ns;
        bool is_silent = was_heard ? findings->now_ns - peer->heard_ns > SILENT_NS
                                   : findings->now_ns - diagnosis->opened_ns > PAUSE_NS;
        if (is_silent && !peer->is_self) {
            report(findings, ACTOR_FINDING_PEER_SILENT, "the listed peer %s port %d %s", peer->host,
                   peer->port,
                   peer->address_count == 0 ? "has no address"
                   : peer->heard_ns == 0    ? "has never been heard"
                                            : "is silent");
        }
    }
}

// The kernel loops each multicast datagram back through the host's firewall. The socket filter then
// drops it, which the socket counts.
void diagnose_echo(struct diagnosis *diagnosis, int fd, uint32_t sent,
                   const struct udp_interface *interface, const struct findings *findings)
{
    uint32_t drops = udp_count_drops(fd);
    if (drops != diagnosis->drops) {
        diagnosis->drops = drops;
        diagnosis->sent = sent;
    } else if (sent - diagnosis->sent >= UNECHOED_MIN &&
               findings->now_ns - diagnosis->received_ns > ALONE_NS) {
        report(findings, ACTOR_FINDING_NO_ECHO,
               "this node's own multicast packets do not come back on %s, so it probably receives "
               "none from others",
               interface->name);
    }
}

void diagnose_interface(struct diagnosis *diagnosis, const struct udp_endpoint *endpoint,
                        const struct udp_interface *interface, datagram_filter_fn *is_wanted,
                        const struct actor_transport *transport, const struct findings *findings)
{
    int64_t now_ns = findings->now_ns;
    struct arrival a;
    struct datagram datagram;
    char name[IF_NAMESIZE];
    if (now_ns - diagnosis->received_ns < ALONE_NS) {
        diagnosis_close(diagnosis);
        return;
    }
    for (int i = 0; i < SCOUT_READS_MAX && diagnosis->scout_fd >= 0 &&
                    datagram_receive(diagnosis->scout_fd, &a);
         i++) {
        if (a.index != interface->index && datagram_parse(a.bytes, a.len, &datagram) == ACCEPTED &&
            is_wanted(transport, &datagram)) {
            diagnosis->elsewhere_ns = now_ns;
            diagnosis->elsewhere = a.index;
        }
    }
    if (diagnosis->scout_fd < 0 || now_ns - diagnosis->scouted_ns > SCOUT_NS) {
        int fd = udp_open_scout(endpoint, interface);
        diagnosis_close(diagnosis);
        diagnosis->scout_fd = fd;
        diagnosis->scouted_ns = now_ns;
    }
    if (diagnosis->elsewhere_ns > diagnosis->received_ns &&
        now_ns - diagnosis->elsewhere_ns < PAUSE_NS &&
        if_indextoname(diagnosis->elsewhere, name) != NULL) {
        report(findings, ACTOR_FINDING_OTHER_INTERFACE,
               "other nodes send on the interface %s, but this node uses %s", name,
               interface->name);
    }
}
