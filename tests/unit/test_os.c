// SPDX-License-Identifier: MIT
// Backoff, the rate limit, time conversions and secret files.
#include "base/os/backoff.h"
#include "base/os/clock.h"
#include "base/os/ratelimit.h"
#include "base/os/secret_file.h"
#include "base/os/subprocess.h"
#include "harness/test.h"

#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

CASE("os");

TEST(the_backoff_doubles_up_to_its_maximum)
{
    struct backoff backoff = backoff_make(100, 300);
    ck_assert(!backoff_is_active(&backoff));
    ck_assert_uint_eq(backoff_take_ms(&backoff), 100);
    ck_assert(backoff_is_active(&backoff));
    ck_assert_uint_eq(backoff_take_ms(&backoff), 200);
    ck_assert_uint_eq(backoff_take_ms(&backoff), 300);
    ck_assert_uint_eq(backoff_take_ms(&backoff), 300);
    backoff_reset(&backoff);
    ck_assert_uint_eq(backoff_take_ms(&backoff), 100);
}

TEST(jitter_stays_within_a_quarter_of_the_delay)
{
    for (int i = 0; i < 100; i++) {
        uint64_t delay_ms = jitter_around_ms(1000);
        ck_assert(delay_ms >= 750 && delay_ms <= 1250);
    }
}

TEST(the_rate_limit_allows_one_line_a_minute)
{
    struct ratelimit limit = {0};
    ck_assert(ratelimit_allow(&limit, 0));
    ck_assert(!ratelimit_allow(&limit, 60 * NS_PER_S - 1));
    ck_assert(ratelimit_allow(&limit, 60 * NS_PER_S));
    ck_assert_uint_eq(limit.count, 3);
}

TEST(times_are_converted)
{
    struct timespec spec = clock_timespec(3 * NS_PER_S + 7);
    ck_assert(spec.tv_sec == 3 && spec.tv_nsec == 7);
    struct utc_text utc = utc_text(INT64_C(1000000000007));
    ck_assert_str_eq(utc.text, "2001-09-09T01:46:40.007Z");
}

// --- Secret files --------------------------------------------------------------------------------

#define BOM "\xef\xbb\xbf"
#define KEY_A "aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa"
#define KEY_B "BBBBBBBBBBBBBBBBBBBBBBBBBBBBBBBBBBBBBBBBBBBBBBBBBBBBBBBBBBBBBBBB"

// Returns the path of a pipe that holds the text, and that one reader can read.
static const char *pipe_with(const char *text)
{
    static char path[32];
    int fds[2];
    ck_assert_int_eq(pipe(fds), 0);
    ck_assert_int_eq(write(fds[1], text, strlen(text)), (ssize_t)strlen(text));
    close(fds[1]);
    snprintf(path, sizeof path, "/proc/self/fd/%d", fds[0]);
    return path;
}

static const struct {
    const char *text, *password, *token; // NULL: refused
    bool begins_with_comment;
} secrets[] = {
    {"word", "word", "word", false},
    {BOM "word\r\nnote\r\n", "word", "word", false},
    {" two words \t\n", " two words \t", " two words", false},
    {"#word\n\n# note\n", "#word", "#word", false},
    {"# note\nword\n", "# note", "# note", true},
    {" \n", " ", NULL, false},
    {"", NULL, NULL, false},
    {"\xff\xfew", NULL, NULL, false},
};

TEST(password_and_token_are_the_first_line, .loops = sizeof secrets / sizeof *secrets)
{
    char secret[SECRET_MAX];
    const char *error = secret_file_read_password(pipe_with(secrets[_i].text), secret);
    ck_assert_pstr_eq(error == NULL ? secret : NULL, secrets[_i].password);
    error = secret_file_read_token(pipe_with(secrets[_i].text), SECRET_WAIT, secret);
    ck_assert_pstr_eq(error == NULL ? secret : NULL, secrets[_i].token);
    ck_assert_int_eq(secret_file_begins_with_comment(pipe_with(secrets[_i].text)),
                     secrets[_i].begins_with_comment);
}

TEST(pipe_gives_its_first_line_again_and_again)
{
    char text[2000], path[64], secret[SECRET_MAX];
    snprintf(text, sizeof text, "first\n%01500d\n", 7);
    snprintf(path, sizeof path, "%s", pipe_with(text));
    for (int i = 0; i < 3; i++) {
        ck_assert_pstr_eq(secret_file_read_password(path, secret), NULL);
        ck_assert_str_eq(secret, "first");
        ck_assert_pstr_eq(secret_file_read_password(pipe_with("other\n"), secret), NULL);
        ck_assert_str_eq(secret, "other");
    }
}

TEST(named_pipe_keeps_its_password_until_it_gets_another)
{
    char directory[] = "/tmp/actord-test-XXXXXX", path[64], secret[SECRET_MAX];
    snprintf(path, sizeof path, "%s/pipe", mkdtemp(directory));
    ck_assert_int_eq(mkfifo(path, 0600), 0);
    int fd = open(path, O_RDWR | O_CLOEXEC);
    ck_assert_ptr_nonnull(secret_file_read_password(path, secret));
    for (int i = 0; i < 4; i++) {
        const char *password = i < 2 ? "old" : "new";
        if (i % 2 == 0) {
            dprintf(fd, "%s\n", password);
        }
        ck_assert_pstr_eq(secret_file_read_password(path, secret), NULL);
        ck_assert_str_eq(secret, password);
    }
    close(fd);
    unlink(path);
    rmdir(directory);
}

TEST(long_password_is_read_whole_or_refused)
{
    char text[SECRET_MAX + 16], secret[SECRET_MAX];
    snprintf(text, sizeof text, BOM "%0*d\r\n", SECRET_MAX - 1, 7);
    ck_assert_pstr_eq(secret_file_read_password(pipe_with(text), secret), NULL);
    ck_assert_uint_eq(strlen(secret), SECRET_MAX - 1);
    snprintf(text, sizeof text, "%0*d\n", SECRET_MAX, 7);
    ck_assert_pstr_eq(secret_file_read_password(pipe_with(text), secret),
                      "the first line is longer than 8191 bytes");
}

static const struct {
    const char *text;
    int count;       // of a key list; 0: refused
    bool has_single; // a single key can be read, and is KEY_A
} key_files[] = {
    {KEY_A, 1, true},
    {BOM "# note\r\n\r\n  " KEY_A " \r\n" BOM KEY_B "\r\n", 2, true},
    {KEY_A " # new\n" KEY_B "# old\n", 2, true},
    {KEY_A " " KEY_B "\n", 0, true},
    {KEY_A "\nnote\n", 0, true},
    {"  note\n" KEY_A "\n", 0, false},
    {KEY_A "\n" KEY_A "\n" KEY_A "\n", 0, true},
    {"note\n" KEY_A "\n", 0, false},
    {KEY_A "a\n", 0, false},
    {"# " KEY_A "\n", 0, false},
};

TEST(key_files_may_have_comments, .loops = sizeof key_files / sizeof *key_files)
{
    uint8_t keys[2][SECRET_KEY_BYTES] = {0};
    struct secret_keys found = secret_file_read_keys(pipe_with(key_files[_i].text), keys, 1);
    ck_assert_int_eq(found.count, key_files[_i].has_single);
    ck_assert(found.count == 0 || (keys[0][0] == 0xaa && keys[0][31] == 0xaa));
    found = secret_file_read_keys(pipe_with(key_files[_i].text), keys, 2);
    ck_assert_int_eq(found.count, key_files[_i].count);
    ck_assert_int_eq(found.error[0] != '\0', found.count == 0);
    ck_assert(found.count < 2 || (keys[0][31] == 0xaa && keys[1][31] == 0xbb));
}

CASE("output of a program");

TEST(output_has_no_errors_and_needs_no_final_newline)
{
    char *text =
        subprocess_output((const char *[]){"sh", "-c", "echo a >&2; printf 'b\\nc'", NULL});
    ck_assert_str_eq(text, "b\nc");
    free(text);
}

TEST(endless_output_is_cut)
{
    char *text = subprocess_output((const char *[]){"yes", NULL});
    ck_assert_uint_eq(strlen(text), 1 << 20);
    free(text);
}
