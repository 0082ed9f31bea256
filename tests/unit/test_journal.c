// SPDX-License-Identifier: MIT
// The journal and the register's store, on real files. The linker's --wrap lets a test count the
// flushes, and kill the process between any two steps of a write.
#include "base/os/atomic_file.h"
#include "base/util/time_units.h"
#include "daemon/journal/segments.h"
#include "daemon/register/store/register_store.h"
#include "harness/test.h"

#include <glob.h>
#include <poll.h>
#include <signal.h>
#include <stdarg.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <sys/wait.h>
#include <unistd.h>

#define SEGMENT "journal/0000000000000001.jsonl"

// --- The disk ------------------------------------------------------------------------------------

static atomic_int flushes, steps_to_live;

static void step(void)
{
    if (steps_to_live > 0 && --steps_to_live == 0) {
        raise(SIGKILL);
    }
}

// NOLINTBEGIN(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp,readability-identifier-naming)
ssize_t __real_write(int fd, const void *bytes, size_t len);
ssize_t __wrap_write(int fd, const void *bytes, size_t len);
int __real_unlink(const char *path), __wrap_unlink(const char *path);
int __wrap_fdatasync(int fd), __wrap_fsync(int fd);
int __wrap_dprintf(int fd, const char *format, ...);
int __wrap___dprintf_chk(int fd, int flag, const char *format, ...);

ssize_t __wrap_write(int fd, const void *bytes, size_t len)
{
    step();
    return __real_write(fd, bytes, steps_to_live > 0 ? (len + 1) / 2 : len);
}

// The linker cannot wrap the calls of write() inside libc.
__attribute__((format(printf, 2, 0))) static int print_in_steps(int fd, const char *format,
                                                                va_list args)
{
    char *text = NULL;
    int len = vasprintf(&text, format, args);
    if (len < 0) {
        return -1;
    }

    ssize_t written = 0;
    for (ssize_t at = 0; at < len && written >= 0; at += written) {
        written = __wrap_write(fd, text + at, (size_t)(len - at));
    }
    free(text);
    return written < 0 ? -1 : len;
}

__attribute__((format(printf, 2, 3))) int __wrap_dprintf(int fd, const char *format, ...)
{
    va_list args;
    va_start(args, format);
    int len = print_in_steps(fd, format, args);
    va_end(args);
    return len;
}

// The name of dprintf() under _FORTIFY_SOURCE.
__attribute__((format(printf, 3, 4))) int __wrap___dprintf_chk(int fd, int flag, const char *format,
                                                               ...)
{
    va_list args;
    (void)flag;
    va_start(args, format);
    int len = print_in_steps(fd, format, args);
    va_end(args);
    return len;
}

int __wrap_unlink(const char *path)
{
    step();
    return __real_unlink(path);
}

int __wrap_fdatasync(int fd) // precedes the renaming of a snapshot
{
    (void)fd;
    step();
    flushes++;
    return 0;
}

int __wrap_fsync(int fd) // follows it
{
    (void)fd;
    step();
    return 0;
}
// NOLINTEND(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp,readability-identifier-naming)

#define AWAIT(condition)   \
    while (!(condition)) { \
        poll(NULL, 0, 1);  \
    }

static void write_file(const char *path, const char *text, size_t len)
{
    remove(path);
    FILE *file = fopen(path, "we");
    ck_assert(file != NULL && fwrite(text, 1, len, file) == len && fclose(file) == 0);
}

static size_t read_file(const char *path, char *text, size_t size)
{
    FILE *file = fopen(path, "re");
    ck_assert_ptr_nonnull(file);
    size_t len = fread(text, 1, size - 1, file);
    text[len] = '\0';
    fclose(file);
    return len;
}

static size_t count_segments(void)
{
    glob_t found = {0};
    glob("journal/*", 0, NULL, &found);
    size_t count = found.gl_pathc;
    globfree(&found);
    return count;
}

// --- An agent with stations ----------------------------------------------------------------------

static char directory[32];
static struct journal *journal;
static struct name_register names;
static struct register_store store;
static struct register_time now = {NS_PER_S, INT64_C(1800000000000)};

static void drop(void *context, struct register_entry *entry)
{
    register_store_drop(context, entry);
}

static void start(void)
{
    static const struct register_ops ops = {.drop = drop};
    journal = journal_open("g", "journal");
    if (!register_store_init(&store, &names, 5001, &ops, &store) ||
        !register_store_load(&store, journal, JOURNAL_STATIONS, "rows", now)) {
        abort(); // Check's assertions do not work in migrate_until_killed()
    }
    journal_note_hearing(journal, &(struct journal_hearing){.time_ms = now.ms, .is_start = true});
}

static void await_snapshot(void)
{
    AWAIT(atomic_file_state(store.snapshot.file) != ATOMIC_FILE_WRITING);
}

static void await_journal(void)
{
    segments_hurry(journal_segments(journal), true);
    AWAIT(!segments_hurry(journal_segments(journal), false));
}

// Ends the run without a last snapshot, as a crash does once the journal is flushed.
static void crash(void)
{
    await_snapshot();
    await_journal();
    register_store_free(&store);
    journal_release(journal);
    journal_close_all();
}

static void stop(void)
{
    register_store_stop(&store, now.ns);
    crash();
}

static void pass_ms(int64_t ms)
{
    now.ns += ms * NS_PER_MS;
    now.ms += ms;
    do {
        await_snapshot();
    } while (register_store_run(&store, now.ns) <= now.ns || store.snapshot.is_writing);
}

static void set(const char *name, enum name_state state, uint32_t for_s)
{
    struct register_entry *entry = register_add(&names, name);
    struct register_row row = entry->row;
    struct journal_change change = {.type = name_is_joined(state) ? JOURNAL_JOIN : JOURNAL_LEAVE,
                                    .time = now,
                                    .is_station = true};
    bool is_event = name_is_joined(state) != name_is_joined(row.state);
    row.serial++;
    row.state = entry->observed.state = state;
    row.for_s = entry->observed.for_s = for_s;
    row.since_ms = now.ms;
    row.event_ms = is_event ? now.ms : row.event_ms;
    register_set_row(&names, entry, &row, now);
    if (is_event) {
        snprintf(change.name, sizeof change.name, "%s", name);
        register_store_add_change(&store, entry, &change);
    }
}

static void set_many(int count, enum name_state state, uint32_t for_s)
{
    for (int i = 0; i < count; i++) {
        char name[16];
        snprintf(name, sizeof name, "s%d", i);
        set(name, state, for_s);
    }
}

static enum name_state state_of(const char *name)
{
    const struct register_entry *entry = register_find(&names, name);
    return entry != NULL ? entry->row.state : NAME_UNKNOWN;
}

static struct journal_change last;

// Reads to the end, and returns the number of changes, or -1 if some are lost.
static int count_changes(uint64_t position)
{
    struct journal_change change;
    enum journal_result result;
    for (int count = 0;; count++) {
        AWAIT((result = journal_read(journal, &position, &change)) != JOURNAL_WAIT);
        if (result != JOURNAL_FOUND) {
            return result == JOURNAL_END ? count : -1;
        }
        last = change;
    }
}

static void fill(int segments)
{
    struct journal_change change = {.name = "filler"};
    snprintf(change.more, sizeof change.more, "{\"a\":\"%01500d\"}", 0);
    const uint64_t end = journal_end(journal) + (uint64_t)segments * SEGMENT_BYTES;
    while (journal_end(journal) < end) {
        journal_add_change(journal, &change);
    }
}

static void set_up(void)
{
    log_open();
    strcpy(directory, "/tmp/test-journal-XXXXXX");
    ck_assert(mkdtemp(directory) != NULL && chdir(directory) == 0);
    start();
}

static void tear_down(void)
{
    char command[64];
    crash();
    snprintf(command, sizeof command, "rm -r %s", directory);
    ck_assert_int_eq(system(command), 0); // NOLINT(cert-env33-c): the test's own name
}

// --- The store -----------------------------------------------------------------------------------

FIXTURE(.set_up = set_up, .tear_down = tear_down, .timeout_s = 120);
CASE("journal");

TEST(crash_keeps_events_tags_removals_and_longer_sleeps)
{
    set_many(3, NAME_ONLINE, 10);
    stop();
    start();
    ck_assert(store.was_orderly);
    register_store_set_details(&store, register_find(&names, "s0"), "{\"ip\":\"::1\"}");
    set("s0", NAME_OFFLINE, 10);
    set("s1", NAME_ASLEEP, 3600);
    register_remove(&names, register_find(&names, "s2"));
    pass_ms(100);
    crash();
    start();
    ck_assert(store.is_intact && !store.was_orderly);
    ck_assert_int_eq(state_of("s0"), NAME_OFFLINE);
    ck_assert_str_eq(register_find(&names, "s0")->details, "{\"ip\":\"::1\"}");
    ck_assert_uint_eq(register_find(&names, "s1")->row.for_s, 3600);
    ck_assert_int_eq(state_of("s2"), NAME_UNKNOWN);
}

TEST(row_follows_its_event_without_a_pause)
{
    set("a", NAME_ONLINE, 60);
    pass_ms(1000);
    set("a", NAME_OFFLINE, 60);
    pass_ms(1);
    crash();
    start();
    ck_assert_int_eq(state_of("a"), NAME_OFFLINE);
}

TEST(change_is_flushed_without_a_request)
{
    char text[1024];
    await_journal();
    const int before = flushes;
    set("x", NAME_ONLINE, 10);
    AWAIT(flushes > before);
    read_file(SEGMENT, text, sizeof text);
    ck_assert_ptr_nonnull(strstr(text, "[\"join\","));
}

TEST(punctual_sleepers_cost_one_snapshot_an_hour)
{
    set_many(200, NAME_ASLEEP, 300);
    pass_ms(100);
    await_journal();
    const uint64_t end = journal_end(journal);
    const int before = flushes;
    for (int round = 0; round < 24 * 12; round++) {
        set_many(200, NAME_ONLINE, 110);
        pass_ms(1000);
        set_many(200, NAME_ASLEEP, 300);
        pass_ms(299000);
    }
    ck_assert_uint_eq(journal_end(journal), end);
    ck_assert_int_eq(flushes - before, 24);
}

TEST(snapshot_waits_until_the_journal_outweighs_it)
{
    set_many(5000, NAME_ONLINE, 10);
    pass_ms(100);
    const uint64_t position = store.snapshot.position;
    ck_assert_uint_eq(position, journal_end(journal));
    set("s7", NAME_OFFLINE, 10);
    pass_ms(MS_PER_S * 86400);
    ck_assert_uint_eq(store.snapshot.position, position);
    crash();
    start();
    ck_assert_uint_eq(names.counts[NAME_ONLINE], 4999);
}

TEST(flapping_name_is_limited_and_ends_right, .loops = 2)
{
    const int flaps = 6000 + _i;
    for (int i = 1; i <= flaps; i++) {
        set("x", i % 2 ? NAME_ONLINE : NAME_OFFLINE, 10);
        pass_ms(100);
    }
    set("other", NAME_ONLINE, 10);
    ck_assert_int_le(count_changes(JOURNAL_ORIGIN), FLUSH_BURST_LINES);
    ck_assert_str_eq(last.name, "other");
    pass_ms(MS_PER_S * 3 * FLUSH_LINE_S);
    crash();
    start();
    ck_assert_int_eq((count_changes(JOURNAL_ORIGIN) - 1) % 2, flaps % 2);
    ck_assert_int_eq(state_of("x"), flaps % 2 ? NAME_ONLINE : NAME_OFFLINE);
}

TEST(cut_at_any_byte_keeps_the_complete_lines)
{
    char text[2048];
    const uint64_t begin = journal_claim(journal, "hook"), claimed = journal_end(journal);
    set("x", NAME_ONLINE, 10);
    const uint64_t joined = journal_end(journal);
    pass_ms(100);
    const uint64_t stored = journal_end(journal);
    journal_commit(journal, "hook", joined);
    crash();
    const size_t len = read_file(SEGMENT, text, sizeof text);
    for (size_t cut = 0; cut <= len; cut++) {
        const uint64_t end = JOURNAL_ORIGIN + cut;
        write_file(SEGMENT, text, cut);
        start();
        set("y", NAME_ONLINE, 10);
        pass_ms(100);
        crash();
        start();
        ck_assert(store.is_intact);
        ck_assert_int_eq(state_of("x"), end >= stored ? NAME_ONLINE : NAME_UNKNOWN);
        ck_assert_int_eq(state_of("y"), NAME_ONLINE);
        ck_assert_int_eq(count_changes(JOURNAL_ORIGIN), 1 + (end >= joined));
        if (end >= claimed) {
            ck_assert_uint_eq(journal_claim(journal, "hook"), cut == len ? joined : begin);
        }
        crash();
    }
    start();
}

// Replaces the files of 0.6.0 by a snapshot, in a process that lives for that many steps.
static void migrate_until_killed(const char *steps)
{
    log_open();
    start();
    set("new", NAME_ONLINE, 10);
    set("recent", NAME_OFFLINE, 10);
    register_store_run(&store, now.ns);
    await_journal();
    steps_to_live = (int)strtol(steps, NULL, 10);
    pass_ms(100);
    AWAIT(access("rows-recent", F_OK) != 0);
    _exit(0);
}

static char *program;

// The kernel cannot run the program of a cross build, unless an emulator is registered with it.
static _Noreturn void run_again(const char *argument)
{
    const char *emulator = getenv("EMULATOR");
    if (emulator != NULL && emulator[0] != '\0') {
        execlp(emulator, emulator, program, argument, (char *)NULL);
    } else {
        execl(program, program, argument, (char *)NULL);
    }
    _exit(1);
}

TEST(kill_at_each_step_of_a_snapshot_loses_nothing)
{
    static const char whole[] = "{\"format\":1,\"serial\":0}\n"
                                "[\"old\",1,\"online\",\"new\",0,9,1,1,1,0,{}]\nend\n";
    static const char recent[] = "{\"format\":1,\"serial\":0}\n"
                                 "[\"old\",2,\"asleep\",\"new\",0,9,2,2,1,0,{}]\n"
                                 "[\"recent\",1,\"online\",\"new\",0,9,1,1,1,0,{}]\nend\n";
    int steps = 0, status;
    do {
        char argument[16];
        snprintf(argument, sizeof argument, "%d", ++steps);
        crash();
        unlink(SEGMENT);
        write_file("rows", whole, strlen(whole));
        write_file("rows-recent", recent, strlen(recent));
        pid_t child = fork();
        if (child == 0) {
            run_again(argument);
        }
        ck_assert_int_eq(waitpid(child, &status, 0), child);
        start();
        ck_assert(store.is_intact);
        ck_assert_int_eq(state_of("old"), NAME_ASLEEP);
        ck_assert_int_eq(state_of("recent"), NAME_OFFLINE);
        ck_assert_int_eq(state_of("new"), NAME_ONLINE);
    } while (WIFSIGNALED(status) && WTERMSIG(status) == SIGKILL);
    ck_assert_int_eq(status, 0);
    ck_assert_int_gt(steps, 5);
}

TEST(snapshot_follows_the_lines_that_it_covers)
{
    set("x", NAME_ONLINE, 10);
    register_store_stop(&store, now.ns);
    await_snapshot();
    ck_assert_int_ge(flushes, 2);
}

TEST(snapshot_beyond_the_journal_hides_no_later_line)
{
    set_many(50, NAME_ONLINE, 10);
    stop();
    ck_assert_int_eq(truncate(SEGMENT, 100), 0);
    start();
    set("s1", NAME_OFFLINE, 10);
    pass_ms(100);
    crash();
    start();
    ck_assert(store.is_intact);
    ck_assert_uint_eq(names.counts[NAME_ONLINE], 49);
}

TEST(damaged_line_is_reported_and_the_others_count)
{
    char text[2048];
    set_many(3, NAME_ONLINE, 10);
    pass_ms(100);
    crash();
    const size_t len = read_file(SEGMENT, text, sizeof text);
    memset(strstr(text, "[\"station\""), '\0', 20);
    write_file(SEGMENT, text, len);
    start();
    ck_assert(!store.is_intact);
    ck_assert_uint_eq(names.counts[NAME_ONLINE], 2);
    ck_assert_int_eq(count_changes(JOURNAL_ORIGIN), -1);
}

TEST(partial_write_is_completed_later)
{
    struct rlimit limit;
    struct stat status;
    getrlimit(RLIMIT_FSIZE, &limit);
    setrlimit(RLIMIT_FSIZE, &(struct rlimit){1000, limit.rlim_max});
    set_many(100, NAME_ONLINE, 10);
    pass_ms(100);
    await_journal();
    stat(SEGMENT, &status);
    setrlimit(RLIMIT_FSIZE, &limit);
    ck_assert_int_eq(status.st_size, 1000);
    ck_assert_int_eq(count_changes(JOURNAL_ORIGIN), 100);
    crash();
    start();
    ck_assert(store.is_intact);
    ck_assert_uint_eq(names.counts[NAME_ONLINE], 100);
}

// --- Receivers -----------------------------------------------------------------------------------

TEST(receiver_resumes_in_an_old_segment)
{
    set("before", NAME_ONLINE, 10);
    journal_claim(journal, "kept");
    journal_claim(journal, "removed");
    set_many(5000, NAME_ONLINE, 10);
    stop();
    ck_assert_uint_gt(count_segments(), 2);
    start();
    ck_assert_int_eq(count_changes(journal_claim(journal, "kept")), 5000);
    ck_assert_str_eq(last.name, "s4999");
    journal_drop_unclaimed(journal);
    crash();
    start();
    ck_assert_int_eq(count_changes(journal_claim(journal, "removed")), 0);
}

TEST(idle_receiver_writes_nothing)
{
    journal_claim(journal, "hook");
    set("x", NAME_ONLINE, 10);
    journal_commit(journal, "hook", journal_end(journal));
    const uint64_t end = journal_end(journal);
    journal_commit(journal, "hook", end);
    ck_assert_uint_eq(journal_end(journal), end);
}

TEST(oldest_segment_goes_and_its_receiver_is_told)
{
    const uint64_t position = journal_claim(journal, "hook");
    set("x", NAME_ONLINE, 10);
    for (int i = 0; i <= SEGMENTS_MAX; i += 8) {
        fill(8);
        pass_ms(100);
        await_journal();
    }
    ck_assert_uint_eq(count_segments(), SEGMENTS_MAX);
    crash();
    start();
    ck_assert(store.is_intact);
    ck_assert_int_eq(state_of("x"), NAME_ONLINE);
    ck_assert_uint_eq(journal_claim(journal, "hook"), position);
    ck_assert_int_eq(count_changes(position), -1);
}

// A sparse snapshot of the members that is larger than the free space makes the disk count as full.
static void exhaust_disk(void)
{
    struct statvfs disk;
    ck_assert_int_eq(statvfs(".", &disk), 0);
    write_file("register", "", 0);
    ck_assert_int_eq(truncate("register", (off_t)(disk.f_bavail * disk.f_frsize + (1U << 30))), 0);
}

TEST(full_disk_loses_only_old_segments_that_a_snapshot_covers)
{
    ck_assert_int_eq(symlink("rows", "stations"), 0);
    fill(2);
    pass_ms(100);
    set("x", NAME_ONLINE, 10);
    pass_ms(100);
    ck_assert_uint_lt(store.snapshot.position, journal_end(journal));
    const uint64_t uncovered = segments_extent(journal_segments(journal)).last;
    fill(5);
    await_journal();
    ck_assert_uint_eq(segments_extent(journal_segments(journal)).first, JOURNAL_ORIGIN);
    exhaust_disk();
    fill(3);
    await_journal();
    ck_assert_uint_eq(segments_extent(journal_segments(journal)).first, uncovered);
    pass_ms(100); // takes a snapshot
    for (int i = 0; i < 10; i++) {
        journal_add_change(journal, &(struct journal_change){.name = "filler"});
        await_journal();
    }
    ck_assert_uint_eq(count_segments(), 4);
    crash();
    start();
    ck_assert(store.is_intact);
    ck_assert_int_eq(state_of("x"), NAME_ONLINE);
}

// Without a directory, and with one that is locked.
TEST(journal_in_memory_is_bounded_and_outlasts_a_rejoin, .loops = 2)
{
    struct journal *stored = journal;
    await_journal();
    journal = journal_open("other", _i == 0 ? NULL : "journal");
    journal_claim(journal, "hook");
    fill(1);
    journal_release(journal);
    journal = journal_open("other", NULL);
    ck_assert_int_gt(count_changes(journal_claim(journal, "hook")), 100);
    fill(SEGMENTS_IN_MEMORY_MAX);
    ck_assert_int_eq(count_changes(journal_claim(journal, "hook")), -1);
    ck_assert_uint_eq(count_segments(), 1);
    journal_release(journal);
    journal = stored;
}

// --- Formats -------------------------------------------------------------------------------------

TEST(stored_copy_of_format_1_opens)
{
    static const char snapshot[] = "{\"format\":1,\"serial\":5,\"position\":14,\"stopped\":true}\n"
                                   "[\"a\",6,\"online\",\"new\",0,9,1,1,1,0,{}]\n"
                                   "[\"b\",6,\"offline\",\"lost\",0,9,1,1,1,0,{}]\nend\n";
    static const char segment[] =
        "[\"format\",1]\n"
        "[\"hearing\",1000,true,true,true]\n"
        "[\"receiver\",\"hook\",46]\n"
        "[\"removal\",1500,\"b\",\"lost\",1,\"6\",7,{}]\n"
        "[\"missing\",1500,\"c\",\"lost\",1,\"0\",7,{}]\n"
        "[\"leave\",2000,\"a\",\"lost\",3,\"fedcba9876543210\",8,{\"tags\":{\"k\":\"v\"}}]\n"
        "[\"station\",[\"a\",7,\"offline\",\"lost\",0,9,2000,1,2000,0,{}]]\n"
        "[\"member\",[\"m\",1,\"online\",\"new\",0,0,2000,1,2000,0,{}]]\n";
    crash();
    write_file("rows", snapshot, strlen(snapshot));
    write_file(SEGMENT, segment, strlen(segment));
    start();
    ck_assert(store.is_intact && !store.was_orderly);
    ck_assert_int_eq(state_of("a"), NAME_OFFLINE);
    ck_assert(state_of("b") == NAME_UNKNOWN && state_of("m") == NAME_UNKNOWN);
    ck_assert_int_eq(count_changes(journal_claim(journal, "hook")), 2);
    ck_assert(last.type == JOURNAL_LEAVE && last.reason == NAME_LOST);
    ck_assert(last.is_station && last.is_initial && last.time.ms == 2000 && last.time.ns == 8);
    ck_assert_uint_eq(last.id, UINT64_C(0xfedcba9876543210));
    ck_assert_str_eq(last.more, "{\"tags\":{\"k\":\"v\"}}");
}

TEST(later_format_is_set_aside)
{
    static const char later[] = "[\"format\",4]\n[\"news\"]\n";
    char text[64];
    crash();
    write_file(SEGMENT, later, strlen(later));
    start();
    read_file("journal.unread/0000000000000001.jsonl", text, sizeof text);
    ck_assert_str_eq(text, later);
    ck_assert(segments_are_stored(journal_segments(journal)));
}

int main(int argc, char **argv)
{
    if (argc == 2) {
        migrate_until_killed(argv[1]);
    }
    program = realpath(argv[0], NULL);
    return test_run("journal");
}
