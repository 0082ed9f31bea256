// SPDX-License-Identifier: MIT
#include "station_publisher.h"

#include "util/hash.h"
#include "util/time_units.h"

#include <string.h>
#include <sys/param.h>

enum {
    VACANCY_GAPS = 3,
    BATCH_PAUSE_MS = 20,   // limits the rate of rows, and the share of the loop that they take
    STATES_PER_BATCH = 20, // the pace at which state topics that the broker may have lost return
};

static int64_t now_of(const struct station_publisher *p)
{
    return p->stations.now.ns;
}

uint64_t station_event_id(const struct register_entry *entry)
{
    uint64_t id = splitmix_mix(entry->key ^ splitmix_mix((uint64_t)entry->row.serial));
    return splitmix_mix(id ^
                        ((uint64_t)entry->row.session << 1 | name_is_joined(entry->row.state)));
}

static bool send_rows(struct station_publisher *p, struct register_entry *const *entries, int count)
{
    const struct station_header header = {.node = p->self,
                                          .number = ++p->number,
                                          .first_serial = p->stations.names.first_serial,
                                          .publishes = p->publishes,
                                          .asks = p->owes_question,
                                          .shares = p->unshared > 0};
    bool is_sent = p->ops->send(p->stations.names.context, &header, entries, count);
    p->owes_question &= !is_sent;
    p->sent_ns = now_of(p);
    return is_sent;
}

// Every agent reports a change of the topic locally, whichever agent has published it.
static void set_row(struct station_publisher *p, struct register_entry *entry,
                    const struct register_row *row)
{
    bool is_event = name_is_joined(row->state) != name_is_joined(entry->row.state);
    register_set_row(&p->stations.names, entry, row, p->stations.now);
    if (is_event) {
        p->ops->announce(p->stations.names.context, entry);
    }
}

// --- Who publishes -------------------------------------------------------------------------------

static void step_back(struct station_publisher *p)
{
    p->publishes = p->stations.names.is_writer = false;
    p->batch_count = 0;
    p->vacant_ns = now_of(p) + VACANCY_GAPS * p->gap_ns;
}

static void take_over(struct station_publisher *p)
{
    struct name_register *names = &p->stations.names;
    // Agents without a stored register must not use the identifiers of earlier events again.
    if (names->first_serial == 0) {
        names->first_serial = p->stations.now.ms;
    }
    p->publishes = names->is_writer = true;
    p->stations.may_differ = true;
    p->pause_ns = now_of(p) + p->gap_ns / 2; // a rival with a lower name may be taking over too
    send_rows(p, NULL, 0);
}

void station_publisher_connect(struct station_publisher *p, bool is_up)
{
    p->is_connected = is_up;
    p->is_hearing = false;
    step_back(p);
    if (is_up) {
        p->connected_ns = now_of(p);
        p->probed_ns = now_of(p) - p->gap_ns;
        station_register_excuse(&p->stations, now_of(p) - p->heard_ns, true);
        register_owe_all_states(&p->stations.names);
        p->heard_ns = now_of(p);
    }
}

static bool is_stalled(const struct station_publisher *p)
{
    return now_of(p) - p->heard_ns > REGISTER_STALL_GAPS * p->gap_ns;
}

void station_publisher_echo(struct station_publisher *p, int64_t sent_ns)
{
    if (sent_ns < p->heard_ns || sent_ns > p->probed_ns) {
        return;
    }
    bool was_stalled = is_stalled(p);
    // Silence counts only while this agent can hear.
    if (was_stalled || p->has_missed) {
        station_register_excuse(&p->stations, now_of(p) - p->heard_ns, was_stalled);
        sent_ns = now_of(p);
    }
    // Another agent may have published meanwhile, or may know less than this one.
    if (was_stalled || !p->is_hearing) {
        step_back(p);
        p->owes_question = true;
        p->unshared = p->stations.names.used;
    }
    p->is_hearing = true;
    p->has_missed = false;
    p->heard_ns = sent_ns;
    station_register_expire(&p->stations, p->heard_ns);
}

void station_publisher_receive(struct station_publisher *p, const struct station_header *header)
{
    struct name_register *names = &p->stations.names;
    names->first_serial = MAX(names->first_serial, header->first_serial);
    if (header->asks) {
        p->unshared = names->used;
    }
    // Do not take over with only a part of the rows.
    if (header->shares && !p->publishes) {
        step_back(p);
    }
    if (!header->publishes) {
        return;
    }
    // Of two publishers, the lower name stays. Each may have missed rows of the other.
    if (p->publishes) {
        if (strcmp(p->self, header->node) < 0) {
            return;
        }
        p->owes_question = true;
        p->unshared = names->used;
    }
    step_back(p);
    // Ask again if a message of the publisher was lost.
    uint64_t key = register_key(header->node);
    p->owes_question |= key == p->other_key && header->number > p->other_number + 1;
    p->other_key = key;
    p->other_number = header->number;
}

// --- Rows of other agents ------------------------------------------------------------------------

// Whether two agents have published the name without knowing of each other. In one line of changes,
// the time of the last event grows with the serial.
static bool have_diverged(const struct register_row *lower, const struct register_row *higher)
{
    if (lower->serial == higher->serial) {
        return lower->state != higher->state;
    }
    if (lower->known_ms != higher->known_ms) {
        return lower->known_ms > higher->known_ms;
    }
    return name_is_joined(lower->state) != name_is_joined(higher->state);
}

// The higher serial wins, and then the later event. A doubt makes the publisher repeat the name's
// present state.
static struct register_row merged(const struct register_row *own, const struct register_row *other)
{
    bool is_later = other->serial == own->serial && other->known_ms > own->known_ms;
    const struct register_row *higher = other->serial > own->serial || is_later ? other : own;
    const struct register_row *lower = higher == own ? other : own;
    struct register_row row = *higher;
    if (lower->state == NAME_UNKNOWN) {
        return row;
    }
    row.known_ms = MAX(own->known_ms, other->known_ms);
    row.is_doubted |= have_diverged(lower, higher);
    if (own->serial == other->serial) {
        row.is_doubted |= lower->is_doubted;
        // An acknowledgement counts only for the event of the same time.
        row.owes_event &= lower->owes_event || lower->known_ms != higher->known_ms;
    }
    return row;
}

struct register_entry *station_publisher_merge(struct station_publisher *p, const char *name,
                                               const struct register_row *other)
{
    struct name_register *names = &p->stations.names;
    struct register_entry *entry = other->state != NAME_UNKNOWN ? register_add(names, name) : NULL;
    if (entry == NULL) {
        return NULL;
    }
    const struct register_row old = entry->row, row = merged(&old, other);
    if (row.serial != old.serial) {
        set_row(p, entry, &row);
        station_register_follow(&p->stations, entry);
        register_owe_state(names, entry, true);
    } else if (row.is_doubted != old.is_doubted || row.known_ms != old.known_ms ||
               row.owes_event != old.owes_event) {
        set_row(p, entry, &row);
    }
    p->stations.may_differ |= row.is_doubted || row.owes_event;
    return row.serial == other->serial ? entry : NULL;
}

static void share(struct station_publisher *p)
{
    const struct name_register *names = &p->stations.names;
    struct register_entry *entries[STATION_BATCH_MAX];
    const uint32_t unshared = p->unshared, cursor = p->share_cursor;
    int count = 0;
    for (; p->unshared > 0 && count < STATION_BATCH_MAX; p->unshared--) {
        p->share_cursor = (p->share_cursor + 1) % names->used;
        if (names->entries[p->share_cursor].row.state != NAME_UNKNOWN) {
            entries[count++] = &names->entries[p->share_cursor];
        }
    }
    if (!send_rows(p, entries, count)) {
        p->unshared = unshared;
        p->share_cursor = cursor;
    }
}

// --- Publishing ----------------------------------------------------------------------------------

static struct register_row next_row(const struct station_publisher *p,
                                    const struct register_entry *entry, enum name_state state)
{
    struct register_row row = entry->row;
    row.serial = (row.state != NAME_UNKNOWN ? row.serial : p->stations.names.first_serial) + 1;
    row.serial = MIN(row.serial, REGISTER_SERIAL_MAX);
    row.since_ms = state != row.state ? p->stations.now.ms : row.since_ms;
    row.state = state;
    row.is_doubted = false;
    return row;
}

static void adopt_observation(struct station_publisher *p, struct register_entry *entry)
{
    const struct observation *observed = &entry->observed;
    const struct register_row *old = &entry->row;
    struct register_row row = next_row(p, entry, observed->state);
    bool is_joined = name_is_joined(row.state);
    bool is_known = old->state != NAME_UNKNOWN && !old->is_doubted;
    row.owes_event = !is_known || is_joined != name_is_joined(old->state);
    if (row.owes_event) {
        row.known_ms = MAX(p->stations.now.ms, MIN(row.known_ms + 1, REGISTER_TIME_MAX_MS));
    }
    row.seen_ms = observed->seen_ms;
    row.for_s = observed->for_s;
    if (!is_joined) {
        row.reason = observed->reason; // the session stays, which another agent may not have heard
    } else if (row.owes_event) {
        bool is_new = old->state == NAME_UNKNOWN || old->state == NAME_FORGOTTEN;
        row.reason = is_new ? NAME_NEW : NAME_RETURNED;
        row.session = observed->session;
    }
    set_row(p, entry, &row);
}

// Collects the rows that must be published. An event that may be missing comes before the name's
// next change.
static int collect(struct station_publisher *p, struct register_entry **entries)
{
    struct name_register *names = &p->stations.names;
    int count = 0;
    for (uint32_t left = names->used; left > 0 && count < STATION_BATCH_MAX; left--) {
        p->cursor = (p->cursor + 1) % names->used;
        struct register_entry *entry = &names->entries[p->cursor];
        if (entry->row.owes_event) {
            entries[count++] = entry;
        } else if (entry->key != 0 && station_differs(entry)) {
            adopt_observation(p, entry);
            entries[count++] = entry;
        }
    }
    return count;
}

// The rows precede their events, so that a successor knows each event that may be on the topic.
static void publish_batch(struct station_publisher *p)
{
    struct name_register *names = &p->stations.names;
    struct register_entry *entries[STATION_BATCH_MAX];
    int count = collect(p, entries);
    p->stations.may_differ = count > 0;
    bool is_sent = count > 0 && send_rows(p, entries, count);
    for (int i = 0; i < count; i++) {
        if (is_sent && entries[i]->row.owes_event && p->ops->publish(names->context, entries[i])) {
            p->batch[p->batch_count].entry = entries[i];
            p->batch[p->batch_count++].serial = entries[i]->row.serial;
        }
        register_owe_state(names, entries[i], !names->ops->write_state(names->context, entries[i]));
    }
}

static void confirm_batch(struct station_publisher *p)
{
    struct register_entry *entries[STATION_BATCH_MAX];
    int count = 0;
    for (int i = 0; i < p->batch_count; i++) {
        struct register_row row = p->batch[i].entry->row;
        if (row.serial == p->batch[i].serial) {
            row.owes_event = false;
            entries[count] = p->batch[i].entry;
            set_row(p, entries[count++], &row);
        }
    }
    p->batch_count = 0;
    send_rows(p, entries, count);
}

// The row stays for a while, so that an agent that returns with an older one does not revive it.
void station_publisher_forget(struct station_publisher *p, struct register_entry *entry)
{
    const struct register_row row = next_row(p, entry, NAME_FORGOTTEN);
    set_row(p, entry, &row);
    register_owe_state(&p->stations.names, entry, true);
    send_rows(p, &entry, 1);
}

// --- The timer -----------------------------------------------------------------------------------

// A deadline counts only once a later probe has returned, so the publisher sends one at once.
static int64_t probe_ns(const struct station_publisher *p)
{
    int64_t at_ns = p->probed_ns + p->gap_ns;
    if (!p->publishes || p->heard_ns < p->probed_ns) {
        return at_ns;
    }
    return MIN(at_ns, MAX(p->stations.earliest_ns, p->probed_ns + BATCH_PAUSE_MS * NS_PER_MS));
}

static bool has_rows_to_send(const struct station_publisher *p)
{
    if (!p->is_hearing || !p->is_acked) {
        return false;
    }
    if (p->unshared > 0 || p->owes_question) {
        return true;
    }
    return p->publishes && (p->stations.may_differ || p->stations.names.owed_states > 0);
}

void station_publisher_run(struct station_publisher *p)
{
    const int64_t now_ns = now_of(p);
    if (!p->is_connected) {
        return;
    }
    if (now_ns >= probe_ns(p)) {
        p->probed_ns = now_ns;
        p->ops->probe(p->stations.names.context, now_ns);
    }
    // An agent that does not receive the reports must not publish.
    if (is_stalled(p)) {
        p->is_hearing = false;
        step_back(p);
    }
    if (!p->is_hearing) {
        return;
    }
    if (!p->publishes && p->heard_ns >= p->vacant_ns) {
        take_over(p);
    }
    if (p->batch_count > 0 && p->is_acked) {
        confirm_batch(p);
    }
    if (now_ns >= p->pause_ns && has_rows_to_send(p)) {
        p->pause_ns = now_ns + BATCH_PAUSE_MS * NS_PER_MS;
        if (p->unshared > 0 || p->owes_question) {
            share(p);
        }
        if (p->publishes && p->stations.may_differ) {
            publish_batch(p);
        }
        register_write_states(&p->stations.names, STATES_PER_BATCH);
    }
    if (p->publishes && now_ns >= p->sent_ns + p->gap_ns) {
        send_rows(p, NULL, 0);
    }
    // Drop names only while a publisher is there to clear their state topics.
    bool has_publisher = p->publishes || p->other_key != 0;
    if (has_publisher && now_ns >= p->cleaned_ns + p->gap_ns) {
        p->cleaned_ns = now_ns;
        register_drop_old(&p->stations.names, now_ns, p->forget_ns);
    }
}

int64_t station_publisher_deadline(const struct station_publisher *p)
{
    if (!p->is_connected) {
        return REGISTER_NEVER;
    }
    bool is_vacant = !p->publishes && p->heard_ns >= p->vacant_ns;
    if (is_vacant || (p->batch_count > 0 && p->is_acked)) {
        return now_of(p);
    }
    int64_t at_ns = probe_ns(p);
    if (has_rows_to_send(p)) {
        at_ns = MIN(at_ns, p->pause_ns);
    }
    return p->publishes ? MIN(at_ns, p->sent_ns + p->gap_ns) : at_ns;
}
