// SPDX-License-Identifier: MIT
// Stub of the configuration file parser for builds without libconfuse.
#include "config_file.h"

void file_read(struct givens *givens, const char *path, struct faults *faults)
{
    (void)givens;
    faults_add(faults, path,
               "this build reads no file of settings (it was left out with --without-confuse)");
}
