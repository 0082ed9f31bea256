// SPDX-License-Identifier: MIT
// Fuzzes what any client may publish to an agent that keeps stations. Each line of the input is
// taken as a report, a watched device's message, and another agent's header and row. Whatever the
// register then holds must be a row that it can read again.
#include "base/util/time_units.h"
#include "daemon/devices/rules/sparkplug.h"
#include "daemon/devices/rules/watch_reading.h"
#include "daemon/register/store/register_text.h"

#include <assert.h>
#include <string.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

enum { CAPACITY = 3 };

static bool check_entry(void *context, const struct register_entry *entry)
{
    char line[ROW_MAX_BYTES];
    struct parsed_row parsed;
    const struct shared_timeout timeout = {.observed = entry->observed};
    (void)context;
    bool is_read = register_parse_row(line, register_write_row(entry, &timeout, line), &parsed);
    assert(is_read && strcmp(parsed.name, entry->name) == 0);
    assert(parsed.row.serial == entry->row.serial && parsed.row.state == entry->row.state);
    return true;
}

static void emit(void *context, const struct register_entry *entry, bool is_initial)
{
    (void)is_initial;
    check_entry(context, entry);
}

static void drop(void *context, struct register_entry *entry)
{
    (void)context;
    assert(!name_is_joined(entry->row.state));
}

static int send_rows(void *context, const struct station_header *header,
                     struct register_entry *const *entries, int count)
{
    assert(register_is_serial(header->first_serial));
    for (int i = 0; i < count; i++) {
        check_entry(context, entries[i]);
    }
    return count;
}

static void read_states(void *context, bool begins)
{
    (void)context;
    (void)begins;
}

static void probe(void *context, int64_t now_ns)
{
    *(int64_t *)context = now_ns;
}

static const struct watches *all_watches(void)
{
    static const char *const sections[] = {
        "s/+", "r/+/#", "auto", "{\"topic\": \"t/+\", \"every\": 2, \"wills\": false}",
        ("{\"topic\": \"o/+/+\", \"name\": \"{1}\", \"offline\": \"a b\", \"online\": \"*\", "
         "\"tag\": \"k={2}{1}\"}")};
    static struct watches watches;
    if (watches.count == 0) {
        for (size_t i = 0; i < sizeof sections / sizeof *sections; i++) {
            const char *error = watches_add(&watches, sections[i]);
            assert(error == NULL);
        }
    }
    return &watches;
}

// The line is a topic, a blank and a payload, or else the payload of a state topic.
static void feed_watch(struct station_register *stations, const char *name, const char *line,
                       size_t len)
{
    char topic[2 * WATCH_TEXT_BYTES] = "";
    const char *blank = memchr(line, ' ', len < sizeof topic ? len : sizeof topic);
    struct watched watched = {.watches = all_watches(),
                              .topic = "s/x",
                              .is_retained = len % 2 == 0,
                              .entry = register_find(&stations->names, name)};
    const char *payload = line;
    if (blank != NULL &&
        watches_find(watched.watches, memcpy(topic, line, (size_t)(blank - line))) != NULL) {
        watched.topic = topic;
        payload = blank + 1;
    }
    watched.watch = watches_find(watched.watches, watched.topic);
    watched.payload = payload;
    watched.len = (size_t)(line + len - payload);
    watched.word = watch_read_word(watched.watch, watched.topic, payload, watched.len);
    uint64_t bd_seq;
    sparkplug_read_bd_seq(line, len, &bd_seq); // without the topic that would lead there
    struct watch_reading reading;
    watch_read(&watched, &reading);
    if (!reading.is_ignored) {
        assert(reading.message.state != NAME_UNKNOWN);
        station_register_receive(stations, name, &reading.message);
    }
}

static void feed(struct station_publisher *publisher, const char *line, size_t len)
{
    char name[REGISTER_NAME_BYTES] = {(char)('a' + len % (CAPACITY + 2))};
    struct parsed_report report;
    struct parsed_row parsed;
    struct station_header header;
    const char *old_details = len % 2 ? "{\"ip\":\"::1\",\"skipped\":[\"for\",\"tags\"]}" : NULL;
    if (register_parse_report(line, len, old_details, &report) == NULL) {
        assert(report.message.for_s >= 1 && report.message.for_s <= STATION_FOR_MAX_S);
        station_register_receive(publisher->stations, name, &report.message);
    }
    feed_watch(publisher->stations, name, line, len);
    if (register_parse_header(line, len, &header, name)) {
        station_publisher_receive(publisher, &header);
    }
    if (register_parse_row(line, len, &parsed)) {
        struct register_entry *entry = station_publisher_admit(publisher, parsed.name, &parsed.row);
        header = (struct station_header){.publishes = len % 2 == 0};
        if (entry != NULL) {
            station_publisher_merge(publisher, entry, &header, &parsed.row, &parsed.timeout);
        }
    }
    if (register_parse_state(line, len, &parsed.row, parsed.details)) {
        station_publisher_read(publisher, "a", &parsed.row);
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static const struct register_ops register_ops = {check_entry, drop};
    static const struct station_publisher_ops ops = {send_rows, check_entry, emit, probe,
                                                     read_states};
    struct register_entry memory[CAPACITY + 1] = {0};
    struct station_register stations = {0};
    struct station_publisher publisher = {.stations = &stations,
                                          .ops = &ops,
                                          .self = "m",
                                          .gap_ns = NS_PER_S,
                                          .forget_ns = 9 * NS_PER_S,
                                          .is_acked = true};
    int64_t probe_ns = 0;
    register_init(&stations.names, memory, CAPACITY, 0, &register_ops, &probe_ns);
    station_publisher_connect(&publisher, true);
    for (size_t at = 0; at < size;) {
        const uint8_t *end = memchr(data + at, '\n', size - at);
        size_t len = end != NULL ? (size_t)(end - data) - at : size - at;
        feed(&publisher, (const char *)data + at, len);
        at += len + 1;
        stations.now.ns += 3 * NS_PER_S;
        stations.now.ms += 3 * MS_PER_S;
        station_publisher_run(&publisher);
        station_publisher_echo(&publisher, probe_ns);
    }
    return 0;
}
