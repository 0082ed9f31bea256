// SPDX-License-Identifier: MIT
// Tests files that are replaced atomically, in the background. The newest text wins, only a regular
// file is replaced, and a failed write does not prevent later ones. Each test has a writer for the
// file "x" in a new temporary directory.
#include "base/os/atomic_file.h"

#include "harness/test.h"

#include <sched.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

static char directory[64], path[96];
static struct atomic_file *writer;

static int reports[4], report_count;

static void on_report(const char *reported_path, int error)
{
    (void)reported_path;
    reports[report_count++ % 4] = error;
}

static void set_up(void)
{
    report_count = 0;
    strcpy(directory, "/tmp/test-saver-XXXXXX");
    ck_assert_ptr_nonnull(mkdtemp(directory));
    snprintf(path, sizeof path, "%s/x", directory);
    writer = atomic_file_new(path, on_report);
    ck_assert_ptr_nonnull(writer);
}

static void tear_down(void)
{
    char line[96];
    atomic_file_free(writer);
    snprintf(line, sizeof line, "rm -r %s", directory);
    ck_assert_int_eq(system(line), 0); // NOLINT(cert-env33-c): the test builds this command
}

static enum atomic_file_state wait_until_done(struct atomic_file *one)
{
    while (atomic_file_state(one) == ATOMIC_FILE_WRITING) {
        sched_yield();
    }
    return atomic_file_state(one);
}

static const char *read_file(void)
{
    static char text[64];
    FILE *file = fopen(path, "re");
    size_t len = file != NULL ? fread(text, 1, sizeof text - 1, file) : 0;
    text[len] = '\0';
    if (file != NULL) {
        fclose(file);
    }
    return text;
}

FIXTURE(.set_up = set_up, .tear_down = tear_down);
CASE("saver");

TEST(the_newest_text_is_written)
{
    struct stat status;
    char text[16];
    for (int i = 0; i < 1000; i++) {
        snprintf(text, sizeof text, "text %d", i);
        atomic_file_write(writer, strdup(text));
    }
    ck_assert_int_eq(wait_until_done(writer), ATOMIC_FILE_WRITTEN);
    ck_assert_str_eq(read_file(), "text 999");
    ck_assert_int_eq(stat(path, &status), 0);
    ck_assert_uint_eq(status.st_mode & 07777, 0640);
}

TEST(replaced_file_keeps_its_mode_and_leaves_no_temporary_file)
{
    struct stat status;
    atomic_file_write(writer, strdup("first"));
    wait_until_done(writer);
    ck_assert_int_eq(chmod(path, 0600), 0);
    atomic_file_write(writer, strdup("second"));
    wait_until_done(writer);
    ck_assert_str_eq(read_file(), "second");
    ck_assert_int_eq(stat(path, &status), 0);
    ck_assert_uint_eq(status.st_mode & 07777, 0600);
    ck_assert_int_eq(unlink(path), 0);
    ck_assert_int_eq(rmdir(directory), 0); // fails unless the directory is empty
    ck_assert_int_eq(mkdir(directory, 0700), 0);
}

TEST(failed_write_is_reported_and_a_later_write_succeeds)
{
    ck_assert_int_eq(rmdir(directory), 0);
    for (int i = 0; i < 2; i++) {
        atomic_file_write(writer, strdup("lost"));
        ck_assert_int_eq(wait_until_done(writer), ATOMIC_FILE_FAILED);
        ck_assert_int_eq(atomic_file_error(writer), ENOENT);
    }
    ck_assert_int_eq(mkdir(directory, 0700), 0);
    atomic_file_write(writer, strdup("written"));
    ck_assert_int_eq(wait_until_done(writer), ATOMIC_FILE_WRITTEN);
    ck_assert_str_eq(read_file(), "written");
    ck_assert_int_eq(report_count, 2); // the second failure falls into the same minute
    ck_assert(reports[0] == ENOENT && reports[1] == 0);
}

// A user may name /dev/stdout, which is such a link, and must not be replaced.
TEST(symbolic_link_to_a_device_is_not_replaced)
{
    struct stat status;
    ck_assert_int_eq(symlink("/dev/null", path), 0);
    atomic_file_write(writer, strdup("text"));
    ck_assert_int_eq(wait_until_done(writer), ATOMIC_FILE_FAILED);
    ck_assert_int_eq(lstat(path, &status), 0);
    ck_assert(S_ISLNK(status.st_mode));
}

TEST(new_writer_is_not_overtaken_by_a_freed_writer_of_the_same_file)
{
    for (int i = 0; i < 200; i++) {
        atomic_file_write(writer, strdup("of the one before"));
        atomic_file_free(writer);
        writer = atomic_file_new(path, on_report);
        atomic_file_write(writer, strdup("newer"));
        ck_assert_int_eq(wait_until_done(writer), ATOMIC_FILE_WRITTEN);
        ck_assert_str_eq(read_file(), "newer");
    }
}
