// SPDX-License-Identifier: MIT
// The digests by which hosts compare a service's definition and files. Hosts exchange the values,
// so these must not change between releases.
#ifndef SERVICE_HOST_SERVE_DIGESTS_H
#define SERVICE_HOST_SERVE_DIGESTS_H

#include <jansson.h>
#include <stdbool.h>
#include <stdint.h>

// `resource` is an entry of the definition. The result is never 0.
uint32_t digest_of_resource(const json_t *resource, bool has_arguments);

// Returns the digest of a file, or of the names and contents below a directory, or 0 with errno.
// May block. EFBIG means more than 16 MiB or 4,096 files.
uint32_t digest_of_path(const char *path);

#endif
