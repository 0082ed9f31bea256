// SPDX-License-Identifier: MIT
#include "traffic.h"

#include "context.h"
#include "lib/private/agent_calls.h"

#include <stdlib.h>
#include <string.h>

struct traffic_sum {
    SLIST_ENTRY(traffic_sum) entry;
    uint64_t sent, received;
    char url[];
};

// Returns NULL if out of memory.
static struct traffic_sum *find_or_add(struct actor_link *link, const char *url)
{
    struct traffic_sum *sum = SLIST_FIRST(&link->traffic);
    for (; sum != NULL; sum = SLIST_NEXT(sum, entry)) {
        if (strcmp(sum->url, url) == 0) {
            return sum;
        }
    }

    sum = calloc(1, sizeof *sum + strlen(url) + 1);
    if (sum != NULL) {
        memcpy(sum->url, url, strlen(url) + 1);
        SLIST_INSERT_HEAD(&link->traffic, sum, entry);
    }
    return sum;
}

void traffic_collect(struct actor_link *link, struct transport_slot *connection,
                     count_bytes_fn *count_bytes)
{
    struct traffic_sum *sum = find_or_add(link, connection->settings->url.text);
    if (sum == NULL) {
        return;
    }

    uint64_t sent, received;
    count_bytes(connection->transport, &sent, &received);
    sum->sent += sent - connection->collected_sent;
    sum->received += received - connection->collected_received;
    connection->collected_sent = sent;
    connection->collected_received = received;
}

void link_visit_side_traffic(struct actor_link *link, link_traffic_fn *visit, void *context)
{
    LINK_LOCK_SCOPE(link);
    // A closed link has lost the counts of its own connections. A part of a total would look like
    // new traffic after a reset.
    if (!link_is_open(link)) {
        return;
    }

    for (struct transport_slot *client = LIST_FIRST(&link->clients); client != NULL;
         client = LIST_NEXT(client, entry)) {
        traffic_collect(link, client, client->info->count_bytes);
    }

    for (const struct traffic_sum *sum = SLIST_FIRST(&link->traffic); sum != NULL;
         sum = SLIST_NEXT(sum, entry)) {
        visit(context, sum->url, sum->sent, sum->received);
    }
}

void traffic_free(struct actor_link *link)
{
    struct traffic_sum *sum;
    while ((sum = SLIST_FIRST(&link->traffic)) != NULL) {
        SLIST_REMOVE_HEAD(&link->traffic, entry);
        free(sum);
    }
}
