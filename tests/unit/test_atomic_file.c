// SPDX-License-Identifier: MIT
// Files that are replaced as a whole: the newest text counts, nothing but a file is replaced, and
// one that could not be written is written later.
#include "daemon/base/atomic_file.h"

#include "daemon/base/log.h"
#include "harness/test.h"

#include <sched.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

static char directory[64], path[96];
static struct atomic_file *saver;

static void set_up(void)
{
    log_open();
    strcpy(directory, "/tmp/test-saver-XXXXXX");
    ck_assert_ptr_nonnull(mkdtemp(directory));
    snprintf(path, sizeof path, "%s/x", directory);
    saver = atomic_file_new(path);
    ck_assert_ptr_nonnull(saver);
}

static void tear_down(void)
{
    char line[96];
    atomic_file_free(saver);
    snprintf(line, sizeof line, "rm -r %s", directory);
    ck_assert_int_eq(system(line), 0); // NOLINT(cert-env33-c): the test's own name
}

static enum atomic_file_state wait_for(struct atomic_file *one)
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
    struct stat about;
    char text[16];
    for (int i = 0; i < 1000; i++) {
        snprintf(text, sizeof text, "text %d", i);
        atomic_file_write(saver, strdup(text));
    }
    ck_assert_int_eq(wait_for(saver), ATOMIC_FILE_WRITTEN);
    ck_assert_str_eq(read_file(), "text 999");
    ck_assert_int_eq(stat(path, &about), 0);
    ck_assert_uint_eq(about.st_mode & 07777, 0644);
}

TEST(a_file_keeps_its_mode_and_nothing_is_left_beside_it)
{
    struct stat about;
    atomic_file_write(saver, strdup("first"));
    wait_for(saver);
    ck_assert_int_eq(chmod(path, 0600), 0);
    atomic_file_write(saver, strdup("second"));
    wait_for(saver);
    ck_assert_str_eq(read_file(), "second");
    ck_assert_int_eq(stat(path, &about), 0);
    ck_assert_uint_eq(about.st_mode & 07777, 0600);
    ck_assert_int_eq(unlink(path), 0);
    ck_assert_int_eq(rmdir(directory), 0); // it is empty
    ck_assert_int_eq(mkdir(directory, 0700), 0);
}

TEST(what_could_not_be_written_is_known)
{
    ck_assert_int_eq(rmdir(directory), 0);
    atomic_file_write(saver, strdup("lost"));
    ck_assert_int_eq(wait_for(saver), ATOMIC_FILE_FAILED);
    ck_assert_int_eq(mkdir(directory, 0700), 0);
    atomic_file_write(saver, strdup("written"));
    ck_assert_int_eq(wait_for(saver), ATOMIC_FILE_WRITTEN);
    ck_assert_str_eq(read_file(), "written");
}

// As /dev/stdout is one.
TEST(what_is_no_file_stays)
{
    struct stat about;
    ck_assert_int_eq(symlink("/dev/null", path), 0);
    atomic_file_write(saver, strdup("text"));
    ck_assert_int_eq(wait_for(saver), ATOMIC_FILE_FAILED);
    ck_assert_int_eq(lstat(path, &about), 0);
    ck_assert(S_ISLNK(about.st_mode));
}

TEST(one_that_comes_after_another_writes_after_it)
{
    for (int i = 0; i < 200; i++) {
        atomic_file_write(saver, strdup("of the one before"));
        atomic_file_free(saver);
        saver = atomic_file_new(path);
        atomic_file_write(saver, strdup("newer"));
        ck_assert_int_eq(wait_for(saver), ATOMIC_FILE_WRITTEN);
        ck_assert_str_eq(read_file(), "newer");
    }
}
