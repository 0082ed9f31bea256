// SPDX-License-Identifier: MIT
// Restores a backup and replaces a damaged store. The new file is complete and verified before it
// takes the store's name.
#include "replace.h"
#include "database.h"
#include "files.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

// --- Files ---------------------------------------------------------------------------------------

static bool remove_file(const char *file, const char *suffix)
{
    return unlink(path_of(file, suffix).text) == 0 || errno == ENOENT;
}

// Deletes a database's journal files and commit mark, which would otherwise apply to any new
// database of the same name.
static bool remove_journals(const char *file)
{
    return remove_file(file, "-wal") && remove_file(file, "-shm") &&
           remove_file(file, "-journal") && remove_file(file, STORE_MARK_SUFFIX);
}

bool store_delete(const char *file)
{
    return remove_file(file, "") && remove_journals(file);
}

static bool create_temporary(struct path *temporary, const char *file)
{
    *temporary = path_of(file, "-new-XXXXXX");
    int fd = mkostemp(temporary->text, O_CLOEXEC);
    return fd >= 0 && close(fd) == 0;
}

static bool copy_bytes(FILE *from, FILE *to)
{
    char block[65536];
    size_t len = sizeof block;
    while (len == sizeof block) {
        len = fread(block, 1, sizeof block, from);
        if (ferror(from) != 0 || fwrite(block, 1, len, to) != len) {
            return false;
        }
    }
    return fflush(to) == 0 && fsync(fileno(to)) == 0;
}

// Copies into an existing file, which keeps its permissions.
static bool copy_file(const char *from, const char *to)
{
    FILE *in = fopen(from, "re"), *out = in != NULL ? fopen(to, "we") : NULL;
    bool ok = out != NULL && copy_bytes(in, out);
    int error = errno;
    if (in != NULL) {
        fclose(in);
    }
    if (out != NULL && fclose(out) != 0) {
        return false;
    }
    errno = error;
    return ok;
}

// Writes a message for errno into `errmsg`, and returns false.
static bool fail(const char *action, char *errmsg, size_t errmsg_size)
{
    snprintf(errmsg, errmsg_size, "cannot %s: %s", action, strerror(errno));
    return false;
}

static bool install(const char *temporary, const char *file, char *errmsg, size_t errmsg_size)
{
    return (remove_journals(file) && rename(temporary, file) == 0 && flush_directory(file)) ||
           fail("replace the store", errmsg, errmsg_size);
}

// Closes a temporary database. If `ok`, its write-ahead log is first moved into the file.
static bool finish(struct database *database, bool ok, char *errmsg, size_t errmsg_size)
{
    ok = ok && database_checkpoint(database);
    if (database_error(database)[0] != '\0') {
        snprintf(errmsg, errmsg_size, "%s", database_error(database));
    }
    database_close(database);
    return ok;
}

// --- Damaged stores ------------------------------------------------------------------------------

bool replace_damaged(const char *file, const struct store_batch *batch, char *errmsg,
                     size_t errmsg_size)
{
    struct path temporary;
    struct database *database;
    struct store_metadata me;
    struct store_snapshot snapshot;
    if (!create_temporary(&temporary, file)) {
        return fail("create a temporary file in the store's directory", errmsg, errmsg_size);
    }
    // Keep the damaged file as FILE.damaged with link() instead of rename(), so that FILE exists at
    // all times. If it were missing after a crash, the node would start as a new member.
    bool ok = database_open(&database, temporary.text, &me, &snapshot, errmsg, errmsg_size) == 0 &&
              finish(database, database_write(database, batch), errmsg, errmsg_size) &&
              ((remove_file(file, ".damaged") && link(file, path_of(file, ".damaged").text) == 0) ||
               fail("keep the damaged file", errmsg, errmsg_size)) &&
              install(temporary.text, file, errmsg, errmsg_size);
    store_delete(temporary.text);
    return ok;
}

// --- Backups -------------------------------------------------------------------------------------

static bool check_backup_file(const char *backup, const char *file, char *errmsg, size_t size)
{
    struct stat from, to;
    if (stat(backup, &from) != 0) {
        return fail("read the file", errmsg, size);
    }
    bool is_store = stat(file, &to) == 0 && from.st_dev == to.st_dev && from.st_ino == to.st_ino;
    if (is_store || !S_ISREG(from.st_mode)) {
        snprintf(errmsg, size, "%s",
                 is_store ? "the file is this member's own store; restore a copy of it"
                          : "the file is not a regular file");
        return false;
    }
    return true;
}

// Copies the file with this suffix beside `from`, if there is one, to the same place beside `to`.
static bool copy_companion(const char *from, const char *to, const char *suffix)
{
    struct path source = path_of(from, suffix), target = path_of(to, suffix);
    struct stat status;
    return stat(source.text, &status) != 0 || !S_ISREG(status.st_mode) ||
           (create_private(target.text) && copy_file(source.text, target.text));
}

// Copies a backup, including its write-ahead log and commit mark: if the backup is the store of a
// killed member, its latest transactions are in the log.
static bool copy_backup(const char *backup, const char *to, char *errmsg, size_t errmsg_size)
{
    return (copy_file(backup, to) && copy_companion(backup, to, "-wal") &&
            copy_companion(backup, to, STORE_MARK_SUFFIX)) ||
           fail("copy the file", errmsg, errmsg_size);
}

static void skip_entry(void *context, const struct store_entry *entry)
{
    (void)context;
    (void)entry;
}

static void skip_value(void *context, const struct store_value *value)
{
    (void)context;
    (void)value;
}

static bool verify(struct database *database, const struct store_verifier *verifier, char *errmsg,
                   size_t errmsg_size)
{
    snprintf(errmsg, errmsg_size,
             "its snapshot is corrupt, from a newer version, or has other custom objects");
    return database_read_values(database, skip_value, NULL) &&
           database_read_log(database, skip_entry, NULL) &&
           database_read_snapshot(database, verifier->on_part, verifier->context) &&
           verifier->is_valid(verifier->context);
}

static bool prepare_copy(const char *copy, const struct store_verifier *verifier, char *errmsg,
                         size_t errmsg_size)
{
    struct database *database;
    struct store_metadata me;
    struct store_snapshot snapshot;
    if (database_open(&database, copy, &me, &snapshot, errmsg, errmsg_size) != 0) {
        return false;
    }
    bool is_behind = database_is_behind(database);
    snprintf(errmsg, errmsg_size, "%s",
             is_behind
                 ? "its write-ahead log is damaged or missing; to restore it without its last "
                   "transactions, delete its " STORE_MARK_SUFFIX " file"
                 : "the file contains no cluster data");
    bool ok = !is_behind && me.cluster != 0 && snapshot.index != 0 &&
              verify(database, verifier, errmsg, errmsg_size) && database_disown(database);
    return finish(database, ok, errmsg, errmsg_size);
}

bool store_restore(const char *file, const char *backup, const struct store_verifier *verifier,
                   char *errmsg, size_t errmsg_size)
{
    struct path temporary;
    if (!check_backup_file(backup, file, errmsg, errmsg_size)) {
        return false;
    }
    if (!create_temporary(&temporary, file)) {
        return fail("create a temporary file in the store's directory", errmsg, errmsg_size);
    }
    bool ok = copy_backup(backup, temporary.text, errmsg, errmsg_size) &&
              prepare_copy(temporary.text, verifier, errmsg, errmsg_size) &&
              install(temporary.text, file, errmsg, errmsg_size);
    store_delete(temporary.text);
    return ok;
}
