// SPDX-License-Identifier: MIT
// Administration of a member's store: reset, restore, snapshot and backup.
#include "strict_internal.h"

#include <cbor.h>
#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

static bool remove_file(const char *store, const char *suffix)
{
    char path[STRICT_PATH_MAX + 8];
    snprintf(path, sizeof path, "%s%s", store, suffix);
    return unlink(path) == 0 || errno == ENOENT;
}

static bool copy_bytes(FILE *from, FILE *to)
{
    char block[65536];
    size_t len;
    while ((len = fread(block, 1, sizeof block, from)) > 0) {
        if (fwrite(block, 1, len, to) != len) {
            return false;
        }
    }
    return ferror(from) == 0;
}

static bool copy_file(const char *from, const char *to)
{
    FILE *in = fopen(from, "re"), *out = in != NULL ? fopen(to, "wxe") : NULL;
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

// SQLite's -wal and -shm files must be deleted together with the store.
bool strict_prepare_store(const struct actor_strict_config *config, char *errmsg,
                          size_t errmsg_size)
{
    const char *store = config->store, *backup = config->backup;
    if (!config->is_reset || (store[0] == '\0' && backup[0] == '\0')) {
        return true;
    }
    if (store[0] == '\0') {
        snprintf(errmsg, errmsg_size, "cannot restore a backup: this member has no store file");
        return false;
    }
    if (backup[0] != '\0' && access(backup, R_OK) != 0) {
        snprintf(errmsg, errmsg_size, "cannot read the backup %s: %s", backup, strerror(errno));
        return false;
    }
    bool ok = remove_file(store, "") && remove_file(store, "-wal") && remove_file(store, "-shm");
    if (ok && backup[0] != '\0') {
        ok = copy_file(backup, store);
    }
    if (!ok) {
        snprintf(errmsg, errmsg_size, "cannot recreate the store %s: %s", store, strerror(errno));
    }
    return ok;
}

void actor_strict_snapshot(struct actor_strict *s)
{
    STRICT_LOCK_SCOPE(s);
    replica_compact(s->replica);
}

static void on_backup_done(void *context, int error)
{
    struct actor_strict *s = context;
    actor_answer_fn *on_backup = s->on_backup;
    s->on_backup = NULL;
    if (error == 0) {
        on_backup(s->backup_context, ACTOR_DONE, NULL, 0, 0);
        return;
    }
    uint8_t text[STRICT_ERROR_MAX + 9];
    char errmsg[STRICT_ERROR_MAX];
    snprintf(errmsg, sizeof errmsg, "cannot write the backup: %s",
             replica_backup_error(s->replica));
    size_t len = strlen(errmsg);
    size_t head = cbor_encode_string_start(len, text, sizeof text);
    memcpy(text + head, errmsg, len + 1);
    on_backup(s->backup_context, ACTOR_BAD, text, head + len, 0);
}

int actor_strict_backup(struct actor_strict *s, const char *file, actor_answer_fn *on_over,
                        void *context)
{
    STRICT_LOCK_SCOPE(s);
    if (s->on_backup != NULL || s->config.store[0] == '\0') {
        return ACTOR_ESTATE;
    }
    s->on_backup = on_over;
    s->backup_context = context;
    replica_backup(s->replica, file, on_backup_done, s);
    return ACTOR_OK;
}
