// SPDX-License-Identifier: MIT
// Replaces seal.c in a build without libsodium: loading keys fails.
#include "seal.h"

#include <stdio.h>

int seal_load_keys(struct seal **seal, const char *path, char *error_text, size_t error_size)
{
    (void)seal;
    (void)path;
    snprintf(error_text, error_size,
             "this build has no encryption (configured with --without-sodium)");
    return -1;
}

void seal_free(struct seal *seal)
{
    (void)seal;
}

size_t seal_encrypt(const struct seal *seal, const struct seal_context *context,
                    const struct seal_header *header, uint8_t *packet, size_t len)
{
    (void)seal;
    (void)context;
    (void)header;
    (void)packet;
    return len;
}

bool seal_is_encrypted(const uint8_t *bytes, size_t len)
{
    (void)bytes;
    (void)len;
    return false;
}

enum drop seal_decrypt(const struct seal *seal, const struct seal_context *context,
                       const uint8_t *bytes, size_t len, struct seal_header *header,
                       uint8_t *packet, size_t *packet_len)
{
    (void)seal;
    (void)context;
    (void)bytes;
    (void)len;
    (void)header;
    (void)packet;
    (void)packet_len;
    return DROP_UNENCRYPTED;
}
