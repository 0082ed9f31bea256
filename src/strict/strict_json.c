// SPDX-License-Identifier: MIT
// Converts the values of shared objects between JSON and CBOR.
#include "asyncactor/strict.h"
#include "base/format/cbor_json.h"

#include <limits.h>

int actor_json_to_cbor(const char *json, void *bytes, size_t size)
{
    json_t *item = json_loads(json, JSON_DECODE_ANY | JSON_ALLOW_NUL, NULL);
    int len = item != NULL ? cbor_json_encode(item, INT_MAX, true, bytes, size) : -1;
    json_decref(item);
    return len < 0 ? ACTOR_EINVAL : len;
}

int actor_cbor_to_json(const void *bytes, size_t len, char *json, size_t size)
{
    int used = cbor_json_decode(bytes, len, CBOR_JSON_OBJECT, json, size);
    return used < 0 ? ACTOR_EINVAL : used;
}
