// SPDX-License-Identifier: MIT
// What statically linked programs need to run on any distribution (--enable-standalone). In other
// builds, the system's own libraries know that system, and these functions do nothing.
#ifndef BASE_OS_STANDALONE_H
#define BASE_OS_STANDALONE_H

// Where the trusted certificate authorities are. The strings are constants or in the environment.
struct authorities {
    const char *bundle; // one file with all certificates, or NULL if the system has none
    const char *folder; // a file for each certificate, named by its hash
};

// Keeps the C library from loading the host's modules for names and users, which would crash a
// static program. main() calls this first.
void standalone_init(void);

// Returns the system's authorities. Both members are NULL if the libraries' defaults apply.
struct authorities standalone_authorities(void);

#endif
