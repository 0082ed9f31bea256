// SPDX-License-Identifier: MIT
// Copies a database with SQLite's backup API into a temporary file, then renames the file.
#include "backup.h"
#include "error_text.h"
#include "files.h"

#include <errno.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

// Pages copied per backup step (half a MiB), and the size of an error message.
enum { PAGES = 128, ERROR_BYTES = 320 };

struct backup {
    sqlite3 *to;
    sqlite3_backup *backup;
    char *file;
    char *unfinished; // the temporary file name
    char errmsg[ERROR_BYTES];
};

struct backup *backup_new(const char *file)
{
    struct backup *copy = calloc(1, sizeof *copy);
    if (copy == NULL) {
        return NULL;
    }
    copy->file = sqlite3_mprintf("%s%s", file[0] == '/' ? "" : "./", file);
    copy->unfinished = sqlite3_mprintf("%s.unfinished", copy->file);
    if (copy->file == NULL || copy->unfinished == NULL) {
        backup_free(copy);
        return NULL;
    }
    return copy;
}

static int fail(struct backup *copy, int code)
{
    error_text_format(copy->to, code, copy->errmsg, sizeof copy->errmsg);
    return -1;
}

static int begin(struct backup *copy, sqlite3 *from)
{
    if (access(copy->file, F_OK) == 0) {
        snprintf(copy->errmsg, sizeof copy->errmsg, "the file already exists; use a new name");
        return -1;
    }
    unlink(copy->unfinished);
    if (!create_private(copy->unfinished)) {
        snprintf(copy->errmsg, sizeof copy->errmsg,
                 "cannot create the file: %s; use a writable directory", strerror(errno));
        return -1;
    }
    int code = sqlite3_open_v2(copy->unfinished, &copy->to,
                               SQLITE_OPEN_READWRITE | SQLITE_OPEN_NOMUTEX, NULL);
    if (code == SQLITE_OK) { // a temporary file needs no rollback journal
        code = sqlite3_exec(copy->to, "PRAGMA journal_mode = OFF", NULL, NULL, NULL);
    }
    if (code != SQLITE_OK) {
        return fail(copy, code);
    }
    copy->backup = sqlite3_backup_init(copy->to, "main", from, "main");
    return copy->backup == NULL ? fail(copy, sqlite3_errcode(copy->to)) : 0;
}

static int finish(struct backup *copy)
{
    int code = sqlite3_backup_finish(copy->backup);
    copy->backup = NULL;
    if (code != SQLITE_OK) {
        return fail(copy, code);
    }
    sqlite3_close(copy->to);
    copy->to = NULL;
    if (rename(copy->unfinished, copy->file) != 0 || !flush_directory(copy->file)) {
        snprintf(copy->errmsg, sizeof copy->errmsg, "cannot rename the temporary file: %s",
                 strerror(errno));
        return -1;
    }
    return 0;
}

int backup_step(struct backup *copy, sqlite3 *from)
{
    if (copy == NULL || (copy->backup == NULL && begin(copy, from) != 0)) {
        return -1;
    }
    int code = sqlite3_backup_step(copy->backup, PAGES);
    if (code == SQLITE_DONE) {
        return finish(copy);
    }
    return code == SQLITE_OK ? 1 : fail(copy, code);
}

const char *backup_error(const struct backup *copy)
{
    return copy != NULL ? copy->errmsg : "";
}

void backup_free(struct backup *copy)
{
    if (copy == NULL) {
        return;
    }
    if (copy->backup != NULL) {
        sqlite3_backup_finish(copy->backup);
    }
    if (copy->to != NULL) {
        sqlite3_close(copy->to);
        unlink(copy->unfinished);
    }
    sqlite3_free(copy->file);
    sqlite3_free(copy->unfinished);
    free(copy);
}
