// SPDX-License-Identifier: MIT
// The stub of the strict API for builds with --disable-strict or --without-sodium.
#include "asyncactor/strict.h"

struct actor_strict_config {
    char unused;
};

const char *actor_result_name(int result)
{
    (void)result;
    return "unknown";
}

struct actor_strict_config *actor_strict_config_new(void)
{
    static struct actor_strict_config one;
    return &one;
}

void actor_strict_config_free(struct actor_strict_config *config)
{
    (void)config;
}

const char *actor_strict_config_why(const struct actor_strict_config *config)
{
    (void)config;
#ifdef WITHOUT_STRICT
    return "this build has no strict groups (configured with --disable-strict)";
#else
    return "this build has no strict groups (configured with --without-sodium)";
#endif
}

int actor_strict_config_check(struct actor_strict_config *config)
{
    (void)config;
    return ACTOR_EUNSUPPORTED;
}

int actor_strict_config_check_owner(struct actor_strict_config *config,
                                    const struct actor_link_config *link)
{
    (void)config;
    (void)link;
    return ACTOR_EUNSUPPORTED;
}

int actor_strict_config_set_store(struct actor_strict_config *config, const char *file)
{
    (void)config;
    (void)file;
    return ACTOR_EUNSUPPORTED;
}

int actor_strict_config_set_renamed_from(struct actor_strict_config *config, const char *name)
{
    (void)config;
    (void)name;
    return ACTOR_EUNSUPPORTED;
}

int actor_strict_config_set_listen(struct actor_strict_config *config, const char *endpoint)
{
    (void)config;
    (void)endpoint;
    return ACTOR_EUNSUPPORTED;
}

int actor_strict_config_set_address(struct actor_strict_config *config, const char *endpoint)
{
    (void)config;
    (void)endpoint;
    return ACTOR_EUNSUPPORTED;
}

int actor_strict_config_set_key(struct actor_strict_config *config, const unsigned char key[32])
{
    (void)config;
    (void)key;
    return ACTOR_EUNSUPPORTED;
}

int actor_strict_config_set_key_file(struct actor_strict_config *config, const char *path)
{
    (void)config;
    (void)path;
    return ACTOR_EUNSUPPORTED;
}

int actor_strict_config_set_election(struct actor_strict_config *config, int64_t election_ns)
{
    (void)config;
    (void)election_ns;
    return ACTOR_EUNSUPPORTED;
}

int actor_strict_config_set_voters(struct actor_strict_config *config, int voters)
{
    (void)config;
    (void)voters;
    return ACTOR_EUNSUPPORTED;
}

int actor_strict_config_set_votes(struct actor_strict_config *config, bool votes)
{
    (void)config;
    (void)votes;
    return ACTOR_EUNSUPPORTED;
}

int actor_strict_config_set_expect(struct actor_strict_config *config, int expect)
{
    (void)config;
    (void)expect;
    return ACTOR_EUNSUPPORTED;
}

int actor_strict_config_set_replace(struct actor_strict_config *config, int64_t replace_ns)
{
    (void)config;
    (void)replace_ns;
    return ACTOR_EUNSUPPORTED;
}

int actor_strict_config_set_memory(struct actor_strict_config *config, size_t bytes)
{
    (void)config;
    (void)bytes;
    return ACTOR_EUNSUPPORTED;
}

int actor_strict_config_add_object(struct actor_strict_config *config, const char *name,
                                   const struct actor_object_ops *ops, void *object)
{
    (void)config;
    (void)name;
    (void)ops;
    (void)object;
    return ACTOR_EUNSUPPORTED;
}

int actor_strict_new(struct actor_strict **strict, struct actor *actor,
                     struct actor_strict_config *config)
{
    (void)strict;
    (void)actor;
    (void)config;
    return ACTOR_EUNSUPPORTED;
}

void actor_strict_free(struct actor_strict *strict)
{
    (void)strict;
}

int actor_call(struct actor_strict *strict, const char *object, const char *operation,
               const void *arguments, size_t len, int64_t timeout_ns, actor_answer_fn *on_answer,
               void *context)
{
    (void)strict;
    (void)object;
    (void)operation;
    (void)arguments;
    (void)len;
    (void)timeout_ns;
    (void)on_answer;
    (void)context;
    return ACTOR_EUNSUPPORTED;
}

int actor_read(struct actor_strict *strict, enum actor_read level, const char *object,
               const char *operation, const void *arguments, size_t len, int64_t timeout_ns,
               actor_answer_fn *on_answer, void *context)
{
    (void)strict;
    (void)level;
    (void)object;
    (void)operation;
    (void)arguments;
    (void)len;
    (void)timeout_ns;
    (void)on_answer;
    (void)context;
    return ACTOR_EUNSUPPORTED;
}

int64_t actor_strict_age(const struct actor_strict *strict)
{
    (void)strict;
    return -1;
}

int actor_call_wait(struct actor_strict *strict, const char *object, const char *operation,
                    const void *arguments, size_t len, int64_t timeout_ns, void *answer,
                    size_t *answer_len, uint64_t *index)
{
    (void)strict;
    (void)object;
    (void)operation;
    (void)arguments;
    (void)len;
    (void)timeout_ns;
    (void)answer;
    (void)answer_len;
    (void)index;
    return ACTOR_EUNSUPPORTED;
}

int actor_json_to_cbor(const char *json, void *bytes, size_t size)
{
    (void)json;
    (void)bytes;
    (void)size;
    return ACTOR_EUNSUPPORTED;
}

int actor_cbor_to_json(const void *bytes, size_t len, char *json, size_t size)
{
    (void)bytes;
    (void)len;
    (void)json;
    (void)size;
    return ACTOR_EUNSUPPORTED;
}

int actor_explain_bad_call(const char *object, const char *operation, bool is_read, char *text,
                           size_t size)
{
    (void)object;
    (void)operation;
    (void)is_read;
    (void)text;
    (void)size;
    return ACTOR_EUNSUPPORTED;
}

int actor_lock_request(struct actor_strict *strict, const char *lock, int64_t ttl_ns, bool wait,
                       int64_t timeout_ns, actor_lock_fn *on_lock, void *context)
{
    (void)timeout_ns;
    return actor_lock(strict, lock, ttl_ns, wait, on_lock, context);
}

int actor_lock_release(struct actor_strict *strict, const char *lock, const void *context)
{
    (void)context;
    return actor_unlock(strict, lock);
}

int64_t actor_lock_held_until(const struct actor_strict *strict, const char *lock,
                              const void *context)
{
    (void)context;
    return actor_locked_until(strict, lock);
}

int actor_lock(struct actor_strict *strict, const char *lock, int64_t ttl_ns, bool wait,
               actor_lock_fn *on_lock, void *context)
{
    (void)strict;
    (void)lock;
    (void)ttl_ns;
    (void)wait;
    (void)on_lock;
    (void)context;
    return ACTOR_EUNSUPPORTED;
}

int actor_unlock(struct actor_strict *strict, const char *lock)
{
    (void)strict;
    (void)lock;
    return ACTOR_EUNSUPPORTED;
}

int64_t actor_locked_until(const struct actor_strict *strict, const char *lock)
{
    (void)strict;
    (void)lock;
    return 0;
}

void actor_strict_watch(struct actor_strict *strict, actor_change_fn *on_change, void *context)
{
    (void)strict;
    (void)on_change;
    (void)context;
}

int actor_strict_create(struct actor_strict *strict, actor_answer_fn *on_answer, void *context)
{
    (void)strict;
    (void)on_answer;
    (void)context;
    return ACTOR_EUNSUPPORTED;
}

int actor_strict_change(struct actor_strict *strict, const char *node, enum actor_role role,
                        int64_t timeout_ns, actor_answer_fn *on_answer, void *context)
{
    (void)strict;
    (void)node;
    (void)role;
    (void)timeout_ns;
    (void)on_answer;
    (void)context;
    return ACTOR_EUNSUPPORTED;
}

int actor_strict_solo(struct actor_strict *strict)
{
    (void)strict;
    return ACTOR_EUNSUPPORTED;
}

void actor_strict_snapshot(struct actor_strict *strict)
{
    (void)strict;
}

int actor_strict_backup(struct actor_strict *strict, const char *file, actor_answer_fn *on_over,
                        void *context)
{
    (void)strict;
    (void)file;
    (void)on_over;
    (void)context;
    return ACTOR_EUNSUPPORTED;
}

int actor_strict_status(const struct actor_strict *strict, char *json, size_t size)
{
    (void)strict;
    (void)json;
    (void)size;
    return ACTOR_EUNSUPPORTED;
}

void actor_strict_members(const struct actor_strict *strict, actor_strict_member_fn *on_member,
                          void *context, char *obstacle, size_t size)
{
    (void)strict;
    (void)on_member;
    (void)context;
    (void)obstacle;
    (void)size;
}

int actor_strict_config_reset(struct actor_strict_config *config, const char *backup)
{
    (void)config;
    (void)backup;
    return ACTOR_EUNSUPPORTED;
}

void actor_strict_on_closed(struct actor_strict *strict, void (*on_closed)(void *context),
                            void *context)
{
    (void)strict;
    (void)on_closed;
    (void)context;
}

void actor_strict_keep_leadership(struct actor_strict *strict, bool keep)
{
    (void)strict;
    (void)keep;
}

int actor_strict_set_version(struct actor_strict *strict, unsigned version, int64_t timeout_ns,
                             actor_answer_fn *on_answer, void *context)
{
    (void)strict;
    (void)version;
    (void)timeout_ns;
    (void)on_answer;
    (void)context;
    return ACTOR_EUNSUPPORTED;
}

int actor_strict_config_set_changes(struct actor_strict_config *config, bool changes)
{
    (void)config;
    (void)changes;
    return ACTOR_EUNSUPPORTED;
}

void actor_call_cancel(struct actor_strict *strict, const void *context)
{
    (void)strict;
    (void)context;
}
