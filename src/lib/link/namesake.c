// SPDX-License-Identifier: MIT
#include "namesake.h"
#include "context.h"

#include <jansson.h>
#include <string.h>

// The election finds a duplicate name within a group. A record without any group is that of a
// connection which only publishes, and may be this agent's own.
static bool is_of_other_groups(const struct actor_link *link, const char *text)
{
    json_t *about = json_loads(text, 0, NULL);
    json_int_t incarnation = json_integer_value(json_object_get(about, "incarnation"));
    bool is_other = (uint64_t)incarnation != link->nonce &&
                    json_array_size(json_object_get(about, "groups")) > 0 &&
                    !announce_shares_group(link, about);
    json_decref(about);
    return is_other;
}

static void query(struct actor_link *link)
{
    if (link->namesake.state == NAMESAKE_FOUND && link->is_up) {
        link->namesake.state = NAMESAKE_QUERIED;
        peer_query_ask(link, &(struct question){.count = 1, .names = {name_of(link->config.name)}});
    }
}

static void report(struct actor_link *link)
{
    link->namesake.state = NAMESAKE_ALIVE;
    if (!link->namesake.is_logged) {
        link->namesake.is_logged = true;
        link_log(link, ACTOR_LOG_WARNING,
                 "a process of another group also uses the node name %s on this broker, so the end "
                 "of either one can count as the end of both; give each agent (--name) and each "
                 "program its own name",
                 link->config.name);
    }
}

void namesake_record(void *host, const char *about)
{
    struct actor_link *link = host;
    if (about == NULL) {
        link->namesake.state = NAMESAKE_NONE;
        return;
    }
    if (!link->config.is_agent || !is_of_other_groups(link, about)) {
        return;
    }

    if (link->namesake.state == NAMESAKE_NONE) {
        link->namesake.state = NAMESAKE_FOUND;
        query(link);
    } else if (link->namesake.state == NAMESAKE_DELIVERED) {
        report(link);
    }
}

void namesake_asked(struct actor_link *link, const char *name)
{
    if (link->namesake.state == NAMESAKE_QUERIED && strcmp(name, link->config.name) == 0) {
        link->namesake.state = NAMESAKE_DELIVERED;
    }
}

void namesake_link_up(struct actor_link *link)
{
    query(link);
}

void namesake_link_down(struct actor_link *link)
{
    link->namesake.state = NAMESAKE_NONE;
}
