// SPDX-License-Identifier: MIT
// Replays a recording of a real node (from `actorctl record`) through this build's protocol engine.
#ifndef SIM_REPLAY_H
#define SIM_REPLAY_H

#include <stdio.h>

enum replay { REPLAY_SAME, REPLAY_DIFFERS, REPLAY_UNREADABLE };

// Prints each recorded input and decision, and re-executes the inputs up to the first difference. A
// record from another protocol version is only printed, and gives REPLAY_DIFFERS. Errors are
// written to `errors`, with `path` as the file name.
enum replay replay(FILE *file, const char *path, FILE *out, FILE *errors);

#endif
