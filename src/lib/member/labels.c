// SPDX-License-Identifier: MIT
#include "labels.h"

#include "base/util/hash.h"
#include "lib/group/group.h"

#include <jansson.h>
#include <stdlib.h>

// Returns a new array with a text "key=value" for each label in an announcement, which may be NULL.
static json_t *list_labels(const json_t *about)
{
    json_t *texts = json_array(), *value;
    const char *key;
    json_object_foreach(json_object_get(about, "tags"), key, value)
    {
        if (json_is_string(value)) {
            json_array_append_new(texts, json_sprintf("%s=%s", key, json_string_value(value)));
        }
    }
    return texts;
}

static void report_if_changed(struct labels *labels, const struct actor_callbacks *callbacks,
                              const char *name, const json_t *about)
{
    json_t *texts = list_labels(about);
    const char **list = calloc(json_array_size(texts) + 1, sizeof *list);
    uint64_t sum = 0; // a sum does not depend on the order of the labels
    for (size_t i = 0; list != NULL && i < json_array_size(texts); i++) {
        list[i] = json_string_value(json_array_get(texts, i));
        sum += hash_mix(fnv1a_text(list[i]));
    }

    json_t *hash = json_integer((json_int_t)(sum >> 1));
    if (list != NULL && !json_equal(hash, json_object_get(labels->reported, name))) {
        json_object_set(labels->reported, name, hash);
        callbacks->labels(callbacks->context, name, list);
    }
    json_decref(hash);
    free(list);
    json_decref(texts);
}

void labels_on_event(struct labels *labels, const struct actor_callbacks *callbacks,
                     const struct actor *actor, const struct actor_event *event)
{
    if (labels->reported == NULL) {
        labels->reported = json_object();
    }
    if (event->type == ACTOR_EVENT_LEAVE) {
        json_object_del(labels->reported, event->member);
    }
    if (event->type != ACTOR_EVENT_JOIN && event->type != ACTOR_EVENT_PEER) {
        return;
    }

    // The event `peer` is prompt, so it may precede the confirmed join. After an outage that has
    // caused no leave, it may also precede the member's announcement.
    json_t *about = peers_get_metadata(&actor->link->peers, event->member);
    bool has_joined = json_object_get(labels->reported, event->member) != NULL;
    if (event->type == ACTOR_EVENT_JOIN || (has_joined && about != NULL)) {
        report_if_changed(labels, callbacks, event->member, about);
    }
    json_decref(about);
}

void labels_free(struct labels *labels)
{
    json_decref(labels->reported);
}
