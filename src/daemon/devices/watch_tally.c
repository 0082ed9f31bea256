// SPDX-License-Identifier: MIT
#include "watch_tally.h"

#include "daemon/devices/rules/watch_families.h"

#include <jansson.h>
#include <stdio.h>
#include <string.h>

enum { EXAMPLES_MAX = 5 };

void watch_tally_misunderstood(struct watch_tally *tally, const char *topic, const char *payload,
                               size_t len)
{
    char text[2 * PRINTABLE_MAX_BYTES]; // longer than the result, which marks its own cut
    if (payload == NULL || memchr(payload, '\0', len) != NULL) {
        snprintf(text, sizeof text, "(%zu bytes, %s)", len,
                 payload == NULL ? "too large" : "binary");
    } else {
        snprintf(text, sizeof text, "%.*s", (int)len, payload);
    }
    tally->misunderstood++;
    tally->topic = printable_text(topic);
    tally->payload = printable_text(text);
}

void watch_tally_warn_empty(const struct watch_tally *tallies, const struct watches *watches,
                            const char *group)
{
    bool has_auto = false;
    for (int i = 0; i < watches->count; i++) {
        if (watches->all[i].family != NULL && tallies[i].has_found_name) {
            return;
        }
        has_auto |= watches->all[i].is_auto;
    }
    if (has_auto) {
        log_printf(ACTOR_LOG_WARNING,
                   "group %s: the watch `auto` has found no device in 30 s -> it knows only the "
                   "families' default topics (give a family its `prefix`, or watch a `topic`; "
                   "check the broker's ACL, and `actorctl stations --watches`)",
                   group);
    }
}

void watch_tally_warn_idle(const struct watch_tally *tallies, const struct watches *watches,
                           const char *group)
{
    // The filters of a family are adjacent, and one of them is enough.
    for (int next = 0; next < watches->count;) {
        const struct watch *first = &watches->all[next];
        char filters[2 * WATCH_TEXT_BYTES] = "";
        uint64_t messages = 0;
        for (; next < watches->count && watches->all[next].section == first->section; next++) {
            const size_t used = strlen(filters);
            messages += tallies[next].messages;
            if (!family_is_for_batteries(watches->all[next].row)) { // those repeat a filter
                snprintf(filters + used, sizeof filters - used, "%s%s", used > 0 ? ", " : "",
                         watches->all[next].topic);
            }
        }
        if (messages == 0 && !first->is_auto) {
            log_printf(ACTOR_LOG_WARNING,
                       "group %s: the watch %s has matched nothing for five minutes -> it follows "
                       "no device (check the filter and `names`, that the broker's ACL lets this "
                       "agent read "
                       "it, and that no earlier watch has the same topics)",
                       group, filters);
        }
    }
}

struct sample {
    json_int_t count;
    const char *examples[EXAMPLES_MAX];
};

static json_t *describe(const struct watch *watch, const struct watch_tally *tally, bool is_granted,
                        const struct sample *sample)
{
    json_t *examples = json_array(), *last = NULL;
    for (int i = 0; i < sample->count && i < EXAMPLES_MAX; i++) {
        json_array_append_new(examples, json_string(sample->examples[i]));
    }
    if (tally->misunderstood > 0) {
        last = json_pack("{s:s, s:s}", "topic", tally->topic.text, "payload", tally->payload.text);
    }
    return json_pack("{s:s, s:s?, s:b, s:I, s:o, s:I, s:I, s:o?}", "topic", watch->topic, "family",
                     watch->family, "subscribed", is_granted, "names", sample->count, "examples",
                     examples, "messages", (json_int_t)tally->messages, "unknown",
                     (json_int_t)tally->misunderstood, "last_unknown", last);
}

json_t *watch_tally_list(const struct watch_tally *tallies, const struct watches *watches,
                         uint64_t granted, const struct name_register *names)
{
    struct sample samples[WATCHES_MAX] = {0};
    FOR_ENTRIES (entry, names) {
        uint64_t bits = entry->row.state != NAME_FORGOTTEN ? entry->station.watches : 0;
        for (; bits != 0; bits &= bits - 1) {
            struct sample *sample = &samples[__builtin_ctzll(bits)];
            if (sample->count < EXAMPLES_MAX) {
                sample->examples[sample->count] = entry->name;
            }
            sample->count++;
        }
    }
    json_t *list = json_array();
    for (int i = 0; i < watches->count; i++) {
        json_array_append_new(
            list, describe(&watches->all[i], &tallies[i], (granted >> i & 1) != 0, &samples[i]));
    }
    return list;
}
