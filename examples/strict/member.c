// SPDX-License-Identifier: MIT
// Joins a strict group, calls operations, and leaves.
#include "member.h"

#include <stdio.h>
#include <stdlib.h>

#define NS_PER_S INT64_C(1000000000)

static void end_unless(int error, const char *why)
{
    if (error != ACTOR_OK) {
        fprintf(stderr, "%s: %s\n", actor_strerror(error), why);
        exit(EXIT_FAILURE);
    }
}

struct member demo_join(const char *name, const char *group, struct actor_strict_config *config)
{
    struct member member = {0};
    struct actor_link_config *link = actor_link_config_new();
    struct actor_config *seat = actor_config_new();
    config = config != NULL ? config : actor_strict_config_new();
    end_unless(link != NULL && seat != NULL && config != NULL ? ACTOR_OK : ACTOR_ENOMEM, "");
    end_unless(actor_link_config_set_name(link, name), actor_link_config_why(link));
    // The examples keep their data only in memory. To keep it across restarts, name a file.
    end_unless(actor_strict_config_set_store(config, NULL), actor_strict_config_why(config));
    // Members on different hosts need a network transport and a key:
    //   actor_link_config_set_url(link, "mqtt://broker.example");
    //   actor_strict_config_set_key_file(config, "/etc/actord/demo.key");
    end_unless(actor_link_new(&member.link, link), actor_link_config_why(link));
    end_unless(actor_config_set_group(seat, group), actor_config_why(seat));
    end_unless(actor_new(&member.actor, member.link, seat, NULL, NULL), actor_config_why(seat));
    end_unless(actor_strict_new(&member.strict, member.actor, config),
               actor_strict_config_why(config));
    actor_strict_config_free(config);
    actor_config_free(seat);
    actor_link_config_free(link);
    return member;
}

void demo_leave(struct member *member)
{
    actor_strict_free(member->strict);
    actor_link_shutdown(member->link);
    actor_link_run(member->link); // until all outgoing messages are delivered
    actor_free(member->actor);
    actor_link_free(member->link);
}

struct answer demo_call(const struct member *member, const char *object, const char *operation,
                        const char *arguments)
{
    unsigned char bytes[1000], value[1000];
    size_t len = sizeof value;
    struct answer answer;
    int size = actor_json_to_cbor(arguments, bytes, sizeof bytes);
    answer.result = size < 0 ? size
                             : actor_call_wait(member->strict, object, operation, bytes,
                                               (size_t)size, 30 * NS_PER_S, value, &len, NULL);
    if (actor_cbor_to_json(value, answer.result >= 0 ? len : 0, answer.json, sizeof answer.json) <
        0) {
        snprintf(answer.json, sizeof answer.json, "null");
    }
    return answer;
}
