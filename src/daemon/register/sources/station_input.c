// SPDX-License-Identifier: MIT
// What the sources of stations share: reports, watched devices and other agents.
#include "daemon/register/group_register.h"

#include "daemon/base/shared_traits.h"

#include <string.h>

bool station_input_hears_all(const struct group_register *self)
{
    return self->stations.is_hearing && subscriptions_missing(&self->subscriptions, 0) == NULL;
}

void station_input_describe(struct group_register *self, struct register_entry *entry,
                            const char *details)
{
    if (details[0] != '\0' && !register_store_set_details(&self->station_store, entry, details)) {
        log_failure_warn(&self->details,
                         "group %s: the stations' tags fill their memory -> dropping those of %s "
                         "(shorten the tags, or raise stations-max)",
                         self->group->settings->name, entry->name);
    }
}

// Whether a node that is no station uses the name. Its state must not depend on a report.
static bool is_member(const struct group_register *self, const char *name)
{
    const struct register_entry *member = register_find(&self->members.names, name);
    if (member != NULL && member->observed.is_present && member->observed.state == NAME_ONLINE) {
        return true;
    }
    return strcmp(name, self->stations.self) == 0;
}

static bool have_same_tags(const char *details, const char *other)
{
    size_t len = 0, other_len = 0;
    const char *tags = traits_find_tags(details, &len);
    const char *other_tags = traits_find_tags(other, &other_len);
    if (tags == NULL || other_tags == NULL) {
        return tags == other_tags;
    }
    return len == other_len && memcmp(tags, other_tags, len) == 0;
}

const char *station_input_receive(struct group_register *self, const char *name,
                                  const struct station_message *message, const char *details)
{
    if (is_member(self, name)) {
        return "a member has that name; give the station another";
    }
    struct register_entry *entry = station_register_receive(&self->station_register, name, message);
    if (entry == NULL || details[0] == '\0') {
        return NULL;
    }
    const bool has_new_tags =
        !have_same_tags(entry->details != NULL ? entry->details : "", details);
    station_input_describe(self, entry, details);
    if (has_new_tags && entry->details != NULL) {
        station_register_retag(&self->station_register, entry);
    }
    return NULL;
}
