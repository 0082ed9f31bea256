// SPDX-License-Identifier: MIT
// The public calls of a voting group: its redundancy, and the operator's override.
#include "asyncactor/voting.h"
#include "base/os/endpoint.h"
#include "lib/group/group.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

struct review {
    const struct voters *voters;
    const struct actor_link_config *link;
    const struct url *witness; // NULL: none
    actor_weakness_fn *callback;
    void *context;
    enum actor_redundancy worst;
};

__attribute__((format(printf, 3, 4))) static void
report(struct review *review, struct actor_weakness weakness, const char *format, ...)
{
    char text[1024];
    va_list args;
    va_start(args, format);
    vsnprintf(text, sizeof text, format, args);
    va_end(args);
    weakness.text = text;
    review->worst = weakness.redundancy > review->worst ? weakness.redundancy : review->worst;
    if (review->callback != NULL) {
        review->callback(review->context, &weakness);
    }
}

static struct actor_weakness reduced(const char *code, const char *remedy)
{
    return (struct actor_weakness){ACTOR_REDUNDANCY_REDUCED, code, .remedy = remedy};
}

static struct actor_weakness unsafe(const char *code, const char *remedy)
{
    return (struct actor_weakness){ACTOR_REDUNDANCY_UNSAFE, code, .remedy = remedy};
}

// --- Weaknesses of the configuration -------------------------------------------------------------

// Whether the host is this one, or has a voter's name as its first label.
static bool is_voters_host(const struct review *review, const char *host)
{
    bool is_voter = voters_find(review->voters, review->link->name) >= 0 &&
                    (voting_config_is_loopback(host) || endpoint_is_own(host));
    for (unsigned i = 0; i < review->voters->count; i++) {
        const char *name = review->voters->names[i];
        size_t len = strlen(name);
        is_voter |= strncasecmp(host, name, len) == 0 && (host[len] == '\0' || host[len] == '.');
    }
    return is_voter;
}

// `address` is the witness's numeric address, or "". `other_links` counts the usable links that do
// not depend on the witness.
static void review_settings(struct review *review, const char *address, unsigned other_links)
{
    unsigned count = review->voters->count;
    if (count == 1 || (count == 2 && review->witness == NULL)) {
        report(review, reduced("no-witness", "use two voters and a witness, or three voters"),
               "%s; the loss of any voter stops the leader",
               count == 1 ? "there is only one voter" : "the two voters have no witness");
    }
    if (review->witness == NULL) {
        return;
    }
    if (count == 2 && (is_voters_host(review, review->witness->address) ||
                       (address[0] != '\0' && is_voters_host(review, address)))) {
        report(review, reduced("witness-on-voter", "run the broker on a third device"),
               "the witness %s is on a voter's host; the loss of that host stops the leader",
               review->witness->text);
    }
    if (other_links == 0) {
        report(review, reduced("witness-only-link", "add or repair a UDP link between the voters"),
               "only the witness's broker connects the voters; the leader stops if it fails");
    }
}

static bool is_other_link(const struct review *review, unsigned index)
{
    const struct url *url = &review->link->transports[index].url;
    return review->witness == NULL || !voting_config_is_same_broker(url, review->witness);
}

enum actor_redundancy actor_config_redundancy(const struct actor_config *config,
                                              const struct actor_link_config *link,
                                              actor_weakness_fn *callback, void *context)
{
    if (config == NULL || link == NULL || config->voters.count == 0) {
        return ACTOR_REDUNDANCY_OFF;
    }
    const struct transport_settings *witness = voting_config_witness(config, link);
    struct review review = {&config->voters, link,    witness != NULL ? &witness->url : NULL,
                            callback,        context, ACTOR_REDUNDANCY_FULL};
    unsigned other_links = 0;
    for (unsigned i = 0; i < link->transport_count; i++) {
        other_links += is_other_link(&review, i);
    }
    review_settings(&review, "", other_links);
    return review.worst;
}

// --- Weaknesses of the running group -------------------------------------------------------------

static void review_safety(struct review *review, const struct voting_status *status)
{
    if ((status->unsafe & UNSAFE_SOLO) != 0) {
        report(review,
               unsafe("quorum-override", "start the other voters where they reach this one"),
               "the operator has overridden the quorum; a voter that returns behind a partition "
               "may lead too");
    }
    if ((status->unsafe & UNSAFE_WITNESS) != 0) {
        report(review,
               unsafe("witness-shared", "give all voters one broker and one login on it, of a kind "
                                        "that is tested as witness"),
               "the witness serves two voters at once, so its vote does not count; a voter that "
               "restarts in a partition may still lead on it");
    }
    if (!name_is_none(status->dissenter)) {
        report(review, unsafe("voters-differ", "configure the same voters on all nodes"),
               "%.*s can lead, and has other voters or none; two nodes may lead in a partition",
               (int)status->dissenter.len, status->dissenter.text);
    }
}

static const char *consequence_of(const struct review *review, unsigned voting)
{
    unsigned count = review->voters->count, votes = 2 * voting + (review->witness != NULL);
    return votes <= count        ? "the voters on this side have no majority"
           : 2 * voting == count ? "the leader stops if the witness fails"
           : votes <= count + 2  ? "the leader stops if another voter fails"
                                 : "fewer further faults are survived";
}

static void review_votes(struct review *review, const struct voting_status *status)
{
    char names[VOTERS_MAX * (NAME_MAX_BYTES + 2)] = "";
    const char *solo = (status->unsafe & UNSAFE_SOLO) != 0 ? "the override needs no votes" : NULL;
    unsigned silent = 0, named = 0, count = review->voters->count;
    for (unsigned i = 0; i < count; i++) {
        bool is_silent = (status->silent >> i & 1) != 0;
        silent += is_silent;
        // This node casts no vote while the others are silent, which is then not worth saying.
        if (is_silent && (status->silent == 1U << i ||
                          strcmp(review->voters->names[i], review->link->name) != 0)) {
            size_t used = strlen(names);
            snprintf(names + used, sizeof names - used, "%s%s", named++ > 0 ? ", " : "",
                     review->voters->names[i]);
        }
    }
    if (silent > 0) {
        report(review,
               reduced("voter-silent", "start its agent, or repair the network; an agent votes "
                                       "from 5 s after its start"),
               "%s %s silent; %s", names, named > 1 ? "are" : "is",
               solo != NULL ? solo : consequence_of(review, count - silent));
    }
}

// Reports only the first weakness, because it explains the later ones.
static void review_witness(struct review *review, const struct voting *voting,
                           const struct voting_status *status)
{
    const char *url = review->witness->text;
    const struct actor_weakness down =
        reduced("witness-down", "start the broker, or correct the firewall, its URL or the login");
    int self = voters_find(review->voters, review->link->name);
    if (self >= 0 && (status->cut_off >> self & 1) != 0) {
        const char *failure =
            voting->probe_failure[0] != '\0' ? voting->probe_failure : voting->failure;
        report(review, down, "the witness %s is unreachable: %s; %s", url,
               failure[0] != '\0' ? failure : "it does not respond",
               (status->unsafe & UNSAFE_SOLO) != 0 ? "the override needs no votes"
                                                   : "the leader needs a majority of the voters");
    } else if (status->cut_off != 0) {
        report(
            review, down,
            "the witness %s is unreachable from %s, which needs a majority of the voters to lead",
            url, review->voters->names[ffs((int)status->cut_off) - 1]);
    } else if (status->silent != 0 || (status->unsafe & UNSAFE_WITNESS) != 0) {
        return;
    } else if (status->lacks_witness) {
        report(
            review,
            reduced("witness-unready", "if this lasts more than 8 s, check the broker, and "
                                       "that the standby is enabled and reaches it"),
            "no standby has held the witness %s long enough; a failover may be late or impossible",
            url);
    } else if (status->is_unproved) {
        report(review,
               reduced(
                   "witness-unproved",
                   "if this lasts, give all voters one broker of a kind that is tested as witness"),
               "the witness %s has not passed the take-over test; it may not decide a partition",
               url);
    }
}

// A voter sends at least a vote for each heartbeat, so a working link is never silent for long.
static unsigned count_other_links(const struct review *review, const struct actor_link *link,
                                  bool expects_packets)
{
    unsigned count = 0;
    for (unsigned i = 0; i < link->config.transport_count; i++) {
        bool delivers = clock_boottime_ns() - link->slots[i].received_ns < VOTING_HOLD_NS;
        count += is_other_link(review, i) && (delivers || !expects_packets);
    }
    return count;
}

enum actor_redundancy actor_redundancy(const struct actor *actor, actor_weakness_fn *callback,
                                       void *context)
{
    if (actor == NULL || actor->voting == NULL) {
        return ACTOR_REDUNDANCY_OFF;
    }
    LINK_LOCK_SCOPE(actor->link);
    const struct voting *voting = actor->voting;
    const struct transport_slot *witness = &voting->witness;
    const struct voting_status status = engine_voting_status(actor->engine, clock_boottime_ns());
    bool has_witness = witness->transport != NULL;
    struct review review = {
        &voting->voters, &held->config, has_witness ? &voting->settings.url : NULL,
        callback,        context,       ACTOR_REDUNDANCY_FULL};
    bool was_busy = link_begin_callback(held);
    review_safety(&review, &status);
    review_votes(&review, &status);
    if (has_witness) {
        review_witness(&review, voting, &status);
    }
    review_settings(&review, has_witness ? witness->ops->other_end(witness->transport) : "",
                    count_other_links(&review, held, status.silent == 0));
    link_end_callback(held, was_busy);
    link_run_deferred(held);
    return review.worst;
}

const char *actor_redundancy_name(enum actor_redundancy redundancy)
{
    static const char *const names[] = {"off", "full", "reduced", "unsafe"};
    return (unsigned)redundancy <= ACTOR_REDUNDANCY_UNSAFE ? names[redundancy] : "?";
}

bool actor_is_voting(const struct actor *actor, const char *node)
{
    if (actor == NULL || actor->voting == NULL || node == NULL) {
        return false;
    }
    LINK_LOCK_SCOPE(actor->link);
    int index = voters_find(&actor->voting->voters, node);
    return index >= 0 &&
           (engine_voting_status(actor->engine, clock_boottime_ns()).silent >> index & 1) == 0;
}

enum actor_tls_state actor_witness_tls_state(const struct actor *actor, char *text, size_t size)
{
    if (actor == NULL || actor->voting == NULL || text == NULL) {
        return ACTOR_TLS_OK;
    }
    LINK_LOCK_SCOPE(actor->link);
    const struct voting *voting = actor->voting;
    if (voting->witness.transport == NULL) {
        return ACTOR_TLS_OK;
    }
    return actor_transport_describe(voting->settings.url.scheme)
        ->witness_tls_state(voting->witness.transport, text, size);
}

int actor_override_quorum(struct actor *actor)
{
    if (actor == NULL) {
        return ACTOR_EINVAL;
    }
    LINK_LOCK_SCOPE(actor->link);
    if (actor->voting == NULL || voters_find(&actor->voting->voters, held->config.name) < 0) {
        return ACTOR_EUNSUPPORTED;
    }
    group_request(actor, REQUEST_SOLO);
    return ACTOR_OK;
}

int actor_set_serving(struct actor *actor, bool is_serving)
{
    if (actor == NULL) {
        return ACTOR_EINVAL;
    }
    LINK_LOCK_SCOPE(actor->link);
    if (actor->voting == NULL) {
        return ACTOR_EUNSUPPORTED;
    }
    actor->voting->is_serving = is_serving;
    group_request(actor, REQUEST_SERVING);
    return ACTOR_OK;
}
