// SPDX-License-Identifier: MIT
#include "message.h"

void message_clear(struct message *m)
{
    m->nonce = 0;
    m->unready = m->asks = m->left = m->failed = m->minimal = m->shared = false;
    m->turn = 0;
#if CORE_HAS_LEASE
    m->epoch = 0;
    m->lease = (struct lease_fields){0};
    m->shards = (struct shard_fields){0};
#endif
    m->successor = m->follows = NAME_NONE;
    m->preference = (struct preference){0};
    m->away_s = m->rules = 0;
    m->use = USE_GROUP;
    m->value = VALUE_NULL;
    m->history.count = 0;
    m->members = (struct members){0};
    m->data = NULL;
    m->data_len = 0;
}

// Do not change these texts: the HTTP API uses them as keys, and flight recorder files contain
// them.
static const char *const drop_texts[DROP_COUNT] = {
    [DROP_NONE] = "none",
    [DROP_TOO_LONG] = "longer than 4096 bytes",
    [DROP_MALFORMED] = "not one whole CBOR item",
    [DROP_TRAILING] = "bytes after the map",
    [DROP_NOT_A_MAP] = "not a map",
    [DROP_KEY] = "a key that is not text or stands twice, or over 64 keys",
    [DROP_ENCODING] = "an item of indefinite length, with a tag, or not UTF-8",
    [DROP_TOO_DEEP] = "nested deeper than 8",
    [DROP_TYPE] = "no type, an unknown one, or one of another channel",
    [DROP_MISSING] = "a key is missing",
    [DROP_VALUE_TYPE] = "a value of a kind that its key cannot have",
    [DROP_BOUNDS] = "a number or a set of parameters out of bounds",
    [DROP_NAME] = "not a node's name",
    [DROP_VALUE] = "a value over 256 bytes, or of a kind that is not allowed",
    [DROP_HISTORY] =
        ("a history that is empty, over 64 long, with a name twice, or not headed by its "
         "sender"),
    [DROP_MEMBERS] =
        "a view of no members, of over 512, with a name twice, or more numbers than names",
    [DROP_LOCKED] = "new parameters, while ours are locked",
    [DROP_OWN_NAME] = "from another node of this node's name",
    [DROP_OVERRUN] = "not read in time",
    [DROP_ENCRYPTED] = "sealed, and this node has no key",
    [DROP_UNENCRYPTED] = "not sealed, and this group has a key",
    [DROP_AUTHENTICATION] = "sealed with another key, or changed on its way",
    [DROP_REPLAY] = "sealed, and said again",
};

const char *drop_text(enum drop reason)
{
    return (size_t)reason < DROP_COUNT ? drop_texts[reason] : "?";
}
