// SPDX-License-Identifier: MIT
// The messages between the agents that keep stations, on PREFIX/GROUP/register.
#include "group_register.h"

#include "base/util/hash.h"
#include "daemon/register/store/register_text.h"
#include "presence/stations/station_observation.h"

#include <string.h>

static uint32_t leave_after_digest(const struct group_register *self)
{
    return (uint32_t)splitmix_mix((uint64_t)self->station_register.leave_after_ns) | 1;
}

// The row of a forgotten name stays for long, and needs no tags. A mark says what a will means.
static void strip_forgotten(struct group_register *self, struct register_entry *entry)
{
    if (details_have_mark(entry->details, MARK_CLEARED) ||
        details_have_mark(entry->details, MARK_WILLS_ONLY)) {
        return;
    }
    if (entry->row.state == NAME_FORGOTTEN && !name_is_joined(entry->observed.state)) {
        register_store_set_details(&self->station_store, entry, "");
    }
}

// --- Sending -------------------------------------------------------------------------------------

static size_t write_row(const struct group_register *self, const struct register_entry *entry,
                        bool has_timeout, char line[ROW_MAX_BYTES])
{
    const struct station_register *stations = &self->station_register;
    const struct shared_timeout timeout = shared_timeout_of(&stations->names, entry, stations->now);
    return register_write_row(entry, has_timeout ? &timeout : NULL, line);
}

// A message that is too large for the broker lowers the limit, and is composed again.
int station_exchange_send(void *context, const struct station_header *header,
                          struct register_entry *const *entries, int count)
{
    struct group_register *self = context;
    const struct register_topic topic = register_topic(self, "register", NULL);
    char text[ACTOR_CLIENT_PAYLOAD_MAX + ROW_MAX_BYTES];
    struct station_header own = *header;
    own.watches = watch_driver_digest(self) | 1;
    own.leave_after = leave_after_digest(self);
    const size_t header_len = register_write_header(&own, text);
    for (;;) {
        size_t len = header_len;
        int taken = 0;
        for (; taken < count; taken++) {
            strip_forgotten(self, entries[taken]);
            size_t row_len = write_row(self, entries[taken], header->is_old, text + len);
            if (len + row_len > self->rows_max_bytes) {
                break;
            }
            len += row_len;
        }
        // Other agents can do without tags that exceed the limit by themselves.
        if (taken == 0 && count > 0) {
            struct register_entry bare = *entries[taken++];
            bare.details = NULL;
            len += write_row(self, &bare, false, text + len);
        }
        int error = register_send(self, topic.text, text, len, 0);
        if (error != ACTOR_EINVAL || count == 0 || len > self->rows_max_bytes) {
            return error == ACTOR_OK ? taken : -1;
        }
        self->rows_max_bytes = len / 2;
    }
}

// --- Receiving -----------------------------------------------------------------------------------

// Only the publisher's settings count, so a takeover would change who is online.
static void compare_settings(struct group_register *self, const struct station_header *header)
{
    const char *setting = NULL;
    if (header->watches != 0 && header->watches != (watch_driver_digest(self) | 1)) {
        setting = "watch";
    } else if (header->leave_after != 0 && header->leave_after != leave_after_digest(self)) {
        setting = "leave-after";
    }
    bool is_same_node = strcmp(self->difference.node, header->node) == 0;
    if (setting == NULL && !is_same_node) {
        return;
    }
    if (setting != NULL && (setting != self->difference.setting || !is_same_node)) {
        log_failure_warn(&self->difference.log,
                         "group %s: the agent %s has another `%s` -> joins and leaves depend on "
                         "which agent publishes (give all agents the same)",
                         self->group->settings->name, header->node, setting);
    }
    self->difference.setting = setting;
    self->difference.heard_ns = self->station_register.now.ns;
    snprintf(self->difference.node, sizeof self->difference.node, "%s", header->node);
}

static bool takes_details(const struct register_entry *entry, const struct parsed_row *parsed)
{
    const bool is_later = parsed->row.serial > entry->row.serial;
    if (parsed->row.serial < entry->row.serial) {
        return false;
    }
    // Rule R5: one agent that has heard an early will is enough to end the mark of a removal.
    if (parsed->row.state == NAME_FORGOTTEN && !is_later) {
        return !details_have_mark(parsed->details, MARK_CLEARED);
    }
    if (entry->details == NULL) {
        return true;
    }
    if (entry->observed.is_present) {
        return false;
    }
    // A watch's tags come from this agent's settings, but its marks from what an agent has heard.
    const bool has_other_marks = details_marks(entry->details) != details_marks(parsed->details);
    return entry->station.watches == 0 || (is_later && has_other_marks);
}

// Rule R5: retained messages arrive before the rows whose marks say what they mean.
static void apply_marks(struct group_register *self, struct register_entry *entry,
                        const struct parsed_row *parsed)
{
    const bool is_stale =
        parsed->row.state == NAME_OFFLINE && details_have_mark(parsed->details, MARK_STALE);
    if (is_stale && name_is_joined(entry->station.retained)) {
        entry->station.retained = NAME_OFFLINE;
    }
    if (parsed->row.state != NAME_FORGOTTEN || details_have_mark(parsed->details, MARK_CLEARED)) {
        return;
    }
    // Empty details have replaced nothing.
    if (details_have_mark(entry->details, MARK_CLEARED)) {
        register_store_set_details(&self->station_store, entry, "");
    }
    if (entry->station.is_relisted && !station_is_reporting(entry)) {
        const struct station_message removal = {.state = NAME_FORGOTTEN};
        station_register_receive(&self->station_register, entry->name, &removal);
    }
}

static void on_row(struct group_register *self, const struct station_header *header,
                   const struct parsed_row *parsed)
{
    struct register_entry *entry =
        station_publisher_admit(&self->stations, parsed->name, &parsed->row);
    if (entry == NULL) {
        return;
    }
    // The tags come first, because the row's event has them.
    if (takes_details(entry, parsed)) {
        station_input_describe(self, entry, parsed->details);
        apply_marks(self, entry, parsed);
    }
    station_publisher_merge(&self->stations, entry, header, &parsed->row, &parsed->timeout);
    strip_forgotten(self, entry);
}

const char *station_exchange_receive(struct group_register *self, const char *text, size_t len)
{
    static const char error[] = "only agents may publish there";
    char node[REGISTER_NAME_BYTES];
    struct station_header header;
    struct parsed_row parsed;
    const char *end = text != NULL ? memchr(text, '\n', len) : NULL;
    if (end == NULL || !register_parse_header(text, (size_t)(end - text), &header, node)) {
        return error;
    }
    if (strcmp(node, self->stations.self) == 0) {
        self->echoed_ns = self->station_register.now.ns;
        return NULL;
    }
    compare_settings(self, &header);
    station_publisher_receive(&self->stations, &header);
    for (const char *line = end + 1; line < text + len; line = end + 1) {
        end = memchr(line, '\n', (size_t)(text + len - line));
        if (end == NULL || !register_parse_row(line, (size_t)(end - line), &parsed)) {
            return error;
        }
        on_row(self, &header, &parsed);
    }
    return NULL;
}
