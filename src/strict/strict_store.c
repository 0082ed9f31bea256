// SPDX-License-Identifier: MIT
// Administration of a member's store: reset, restore, snapshot and backup.
#include "strict_internal.h"

#include <cbor.h>
#include <errno.h>
#include <stdio.h>
#include <string.h>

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
    if (backup[0] == '\0' && !store_delete(store)) {
        snprintf(errmsg, errmsg_size, "cannot delete the store %s: %s", store, strerror(errno));
        return false;
    }
    return true;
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
