// SPDX-License-Identifier: MIT
// Finds out whether a program could be loaded, without running it.
#ifndef SERVICE_HOST_SERVE_LOADABLE_H
#define SERVICE_HOST_SERVE_LOADABLE_H

// `name` is a path, or is searched in $PATH. Returns why this process could not start the program,
// as a static text, or NULL. Runs the dynamic loader, and therefore blocks.
const char *loadable_defect(const char *name);

#endif
