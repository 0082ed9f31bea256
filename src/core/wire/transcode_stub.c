// SPDX-License-Identifier: MIT
// Replaces transcode.c in a build without MessagePack: opening a link that needs MessagePack fails.
#include "transcode.h"

bool transcode_is_available(void)
{
    return false;
}

enum drop transcode_to_cbor(const uint8_t *bytes, size_t len, uint8_t *cbor, size_t *cbor_len)
{
    (void)bytes;
    (void)len;
    (void)cbor;
    *cbor_len = 0;
    return DROP_MALFORMED;
}

size_t transcode_from_cbor(const uint8_t *cbor, size_t len, uint8_t *bytes, size_t size)
{
    (void)cbor;
    (void)len;
    (void)bytes;
    (void)size;
    return 0;
}
