// SPDX-License-Identifier: MIT
// Fuzzes a segment of the journal. The input becomes its file, which the store, a receiver and the
// history then read.
#include "daemon/journal/outages.h"
#include "daemon/journal/segments.h"
#include "daemon/register/store/register_store.h"

#include <assert.h>
#include <fcntl.h>
#include <jansson.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static char directory[] = "/tmp/fuzz-journal-XXXXXX", segment[64], snapshot[64];

static void remove_directory(void)
{
    unlink(segment);
    rmdir(directory);
}

static void write_segment(const uint8_t *data, size_t size)
{
    if (segment[0] == '\0') {
        const char *made = mkdtemp(directory);
        assert(made != NULL);
        snprintf(segment, sizeof segment, "%s/0000000000000001.jsonl", directory);
        snprintf(snapshot, sizeof snapshot, "%s/absent", directory);
        atexit(remove_directory);
        log_open();
    }
    unlink(segment);
    int fd = open(segment, O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
    ssize_t written = write(fd, data, size);
    assert(written == (ssize_t)size);
    close(fd);
}

static void drop(void *context, struct register_entry *entry)
{
    register_store_drop(context, entry);
}

static void read_rows(struct journal *journal, enum journal_source source)
{
    static const struct register_ops ops = {.drop = drop};
    struct register_store store;
    struct name_register names;
    bool has_memory =
        register_store_init(&store, &names, 3, &ops, &store) &&
        register_store_load(&store, journal, source, snapshot, (struct register_time){1, 1});
    assert(has_memory);
    register_store_free(&store);
}

static void read_changes(struct journal *journal)
{
    struct journal_change change, again;
    struct journal_line line;
    uint64_t position = JOURNAL_ORIGIN;
    while (journal_read(journal, &position, &change) == JOURNAL_FOUND) {
        journal_write_change(&line, &change);
        bool is_read = journal_parse_change((struct journal_text){line.bytes, line.len}, &again);
        assert(is_read && again.id == change.id && strcmp(again.name, change.name) == 0);
    }
    assert(position == journal_end(journal));
}

static void read_outages(const struct journal *journal, enum outage_view view)
{
    struct outages *outages = outages_new(&(struct outage_query){1200, 9000, 0, 2, view, 0});
    bool has_more;
    outages_add_subject(outages, &(struct outage_subject){.name = "a", .is_station = true});
    segments_scan(journal_segments(journal), JOURNAL_ORIGIN, journal_end(journal), outages_add_line,
                  outages);
    json_t *page = outages_finish(outages, &has_more);
    assert(page != NULL);
    assert(json_real_value(json_object_get(page, "online_s")) >= 0);
    assert(json_real_value(json_object_get(page, "missing_s")) >= 0);
    assert(json_real_value(json_object_get(page, "unknown_s")) >= 0);
    json_decref(page);
    outages_free(outages);
}

// Such a journal would be renamed, and left behind.
static bool has_later_format(struct journal_text rest)
{
    int format;
    for (struct journal_text line; journal_take_line(&rest, &line);) {
        if (journal_parse_header(line, &format) && format > JOURNAL_FORMAT) {
            return true;
        }
    }
    return false;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    if (has_later_format((struct journal_text){(const char *)data, size})) {
        return 0;
    }
    write_segment(data, size);
    struct journal *journal = journal_open("g", directory);
    read_rows(journal, JOURNAL_MEMBERS);
    read_rows(journal, JOURNAL_STATIONS);
    read_changes(journal);
    read_outages(journal, OUTAGES_OF_SUBJECT);
    read_outages(journal, OUTAGES_RANKING);
    read_outages(journal, OUTAGES_RECENT);
    journal_release(journal);
    journal_close_all();
    return 0;
}
