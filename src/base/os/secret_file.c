// SPDX-License-Identifier: MIT
#include "secret_file.h"

#include "base/util/hex.h"

#include <ctype.h>
#include <errno.h>
#include <fcntl.h>
#include <linux/magic.h>
#include <pthread.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/statfs.h>
#include <unistd.h>

#define BLANKS " \t\r\n\v\f"

enum { LINES_MAX = 10000, PIPES_MAX = 16, KEY_DIGITS = 2 * SECRET_KEY_BYTES };

// --- Lines ---------------------------------------------------------------------------------------

struct reader {
    FILE *file;
    const char *error; // NULL: none so far
    int number;        // of the last line
    char buffer[512];  // replaces the buffer of stdio, which could not be wiped
    char line[SECRET_MAX + 8];
};

static void open_reader(struct reader *reader, const char *path, enum secret_wait wait)
{
    int fd = open(path, O_RDONLY | O_CLOEXEC | O_NOCTTY | (wait == SECRET_WAIT ? 0 : O_NONBLOCK));
    reader->file = fd >= 0 ? fdopen(fd, "r") : NULL;
    reader->error = reader->file == NULL ? strerror(errno) : NULL;
    reader->number = 0;
    if (reader->file != NULL) {
        setvbuf(reader->file, reader->buffer, _IOFBF, sizeof reader->buffer);
    } else if (fd >= 0) {
        close(fd);
    }
}

// Returns the reader's error.
static const char *close_reader(struct reader *reader)
{
    const char *error = reader->error;
    if (reader->file != NULL) {
        fclose(reader->file);
    }
    explicit_bzero(reader, sizeof *reader);
    return error;
}

// Returns the next line with its line end, or NULL at the end of the file or after an error. Any
// line may have a byte order mark, because key files are joined with cat.
static char *next_line(struct reader *reader)
{
    char *line = reader->line;
    if (reader->file == NULL || reader->error != NULL) {
        return NULL;
    }
    if (fgets(line, sizeof reader->line, reader->file) == NULL) {
        reader->error = ferror(reader->file) ? strerror(errno) : NULL;
        return NULL;
    }
    if (++reader->number > LINES_MAX) {
        reader->error = "the file has more than 10000 lines";
    } else if (strncmp(line, "\xff\xfe", 2) == 0 || strncmp(line, "\xfe\xff", 2) == 0) {
        reader->error = "the file is UTF-16; save it as UTF-8";
    }
    return reader->error != NULL ? NULL : strncmp(line, "\xef\xbb\xbf", 3) == 0 ? line + 3 : line;
}

static bool is_blank_or_comment(const char *text)
{
    text += strspn(text, BLANKS);
    return *text == '\0' || *text == '#';
}

// --- Passwords and tokens ------------------------------------------------------------------------

// `trimmed` lists the characters to remove from the end.
static const char *read_first_line(const char *path, enum secret_wait wait, const char *trimmed,
                                   char secret[SECRET_MAX])
{
    struct reader reader;
    open_reader(&reader, path, wait);
    const char *line = next_line(&reader);
    size_t len = line != NULL ? strcspn(line, "\r\n") : 0;
    while (len > 0 && len < SECRET_MAX && strchr(trimmed, line[len - 1]) != NULL) {
        len--;
    }
    secret[0] = '\0';
    if (len >= SECRET_MAX) {
        reader.error = "the first line is longer than 8191 bytes";
    } else if (len > 0) {
        memcpy(secret, line, len);
        secret[len] = '\0';
    } else if (reader.error == NULL) {
        reader.error = "the first line is empty, but must hold the secret";
    }
    return close_reader(&reader);
}

// A pipe gives its secret only once, but each connection needs it. The oldest entry is replaced.
static struct kept_secret {
    dev_t device;
    ino_t inode;
    char text[SECRET_MAX];
} kept_secrets[PIPES_MAX];
static unsigned kept_count;
static pthread_mutex_t kept_lock = PTHREAD_MUTEX_INITIALIZER;

static struct kept_secret *find_kept(const struct stat *pipe)
{
    for (unsigned i = 0; i < kept_count && i < PIPES_MAX; i++) {
        if (kept_secrets[i].device == pipe->st_dev && kept_secrets[i].inode == pipe->st_ino) {
            return &kept_secrets[i];
        }
    }
    return NULL;
}

static const char *read_secret(const char *path, enum secret_wait wait, const char *trimmed,
                               char secret[SECRET_MAX])
{
    struct stat status;
    struct statfs system;
    if (stat(path, &status) != 0 || !S_ISFIFO(status.st_mode)) {
        return read_first_line(path, wait, trimmed, secret);
    }

    // A named pipe may get a new secret, but the rest of a command's output is none.
    bool is_named = statfs(path, &system) == 0 && system.f_type != PIPEFS_MAGIC;
    pthread_mutex_lock(&kept_lock);
    struct kept_secret *kept = find_kept(&status);
    bool must_read = kept == NULL || is_named;
    const char *error = must_read ? read_first_line(path, wait, trimmed, secret) : NULL;
    if (must_read && error == NULL) {
        if (kept == NULL) {
            kept = &kept_secrets[kept_count++ % PIPES_MAX];
        }
        kept->device = status.st_dev;
        kept->inode = status.st_ino;
        memcpy(kept->text, secret, strlen(secret) + 1);
    } else if (kept != NULL) {
        memcpy(secret, kept->text, strlen(kept->text) + 1);
        error = NULL;
    }
    pthread_mutex_unlock(&kept_lock);
    return error;
}

const char *secret_file_read_password(const char *path, char password[SECRET_MAX])
{
    return read_secret(path, SECRET_NO_WAIT, "", password);
}

const char *secret_file_read_token(const char *path, enum secret_wait wait, char token[SECRET_MAX])
{
    return read_secret(path, wait, " \t", token);
}

bool secret_file_begins_with_comment(const char *path)
{
    struct reader reader;
    open_reader(&reader, path, SECRET_NO_WAIT);
    const char *line = next_line(&reader);
    while (line != NULL && is_blank_or_comment(line)) {
        line = next_line(&reader);
    }
    bool has_later_secret = line != NULL && reader.number > 1;
    close_reader(&reader);
    return has_later_secret;
}

// --- HTTP headers --------------------------------------------------------------------------------

static bool is_header(const char *line)
{
    const char *end = line;
    while (isalnum((unsigned char)*end) || *end == '-' || *end == '_') {
        end++;
    }
    return end > line && *end == ':';
}

const char *secret_file_read_headers(const char *path, char headers[SECRET_MAX])
{
    struct reader reader;
    size_t used = 0;
    open_reader(&reader, path, SECRET_NO_WAIT);
    for (const char *line = next_line(&reader); line != NULL; line = next_line(&reader)) {
        size_t len = strcspn(line, "\r\n");
        if (is_blank_or_comment(line)) {
            continue;
        }
        if (!is_header(line)) {
            reader.error = "each line must be a header, such as `Authorization: Bearer TOKEN`";
        } else if (used + len + 1 >= SECRET_MAX) {
            reader.error = "the headers are longer than 8191 bytes";
        } else {
            memcpy(headers + used, line, len);
            used += len;
            headers[used++] = '\n';
        }
    }
    headers[used] = '\0';
    if (used == 0 && reader.error == NULL) {
        reader.error = "the file has no header";
    }
    return close_reader(&reader);
}

// --- Keys ----------------------------------------------------------------------------------------

// Returns the text after the key, or NULL if the line does not begin with a key.
static const char *parse_key(const char *line, uint8_t key[SECRET_KEY_BYTES])
{
    char digits[KEY_DIGITS + 1] = "";
    line += strspn(line, BLANKS);
    if (strcspn(line, BLANKS "#") != KEY_DIGITS) {
        return NULL;
    }
    memcpy(digits, line, KEY_DIGITS);
    size_t len = hex_decode(digits, key, SECRET_KEY_BYTES);
    explicit_bzero(digits, sizeof digits);
    return len == SECRET_KEY_BYTES ? line + KEY_DIGITS : NULL;
}

// Returns the number of keys, or -1 at an invalid line.
static int read_all_keys(struct reader *reader, uint8_t (*keys)[SECRET_KEY_BYTES], int max)
{
    int count = 0;
    for (const char *line = next_line(reader); line != NULL; line = next_line(reader)) {
        if (is_blank_or_comment(line)) {
            continue;
        }
        const char *rest = count < max ? parse_key(line, keys[count]) : NULL;
        if (max == 1 && rest != NULL) {
            return 1;
        }
        if (rest == NULL || !is_blank_or_comment(rest)) {
            return -1;
        }
        count++;
    }
    return count;
}

struct secret_keys secret_file_read_keys(const char *path, uint8_t (*keys)[SECRET_KEY_BYTES],
                                         int max)
{
    struct secret_keys result = {0};
    struct reader reader;
    open_reader(&reader, path, SECRET_WAIT);
    int count = read_all_keys(&reader, keys, max), number = reader.number;
    const char *error = close_reader(&reader);
    if (error != NULL || count == 0) {
        snprintf(result.error, sizeof result.error, "%s",
                 error != NULL ? error : "no key found (expected 64 hexadecimal digits per line)");
    } else if (count < 0) {
        snprintf(result.error, sizeof result.error,
                 "line %d: expected a key of 64 hexadecimal digits (at most %d key%s)", number, max,
                 max == 1 ? "" : "s");
    } else {
        result.count = count;
    }
    return result;
}
