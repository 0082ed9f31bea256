// SPDX-License-Identifier: MIT
// Stub of the configuration file parser for builds without libconfuse.
#include "config_file.h"

void config_file_read(struct raw_values *raw_values, const char *path,
                      struct diagnostics *diagnostics)
{
    (void)raw_values;
    diagnostics_add(diagnostics, path,
                    "this build reads no configuration file (configured with --without-confuse)");
}
