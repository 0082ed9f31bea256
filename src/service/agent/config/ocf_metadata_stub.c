// SPDX-License-Identifier: MIT
// A build without the configuration file has no services.
#include "ocf_metadata.h"

json_t *ocf_metadata_read(const char *root, const char *path)
{
    (void)root;
    (void)path;
    return NULL;
}
