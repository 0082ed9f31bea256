// SPDX-License-Identifier: MIT
// Replays the record of a real node (`actorctl record`) through the core of this build.
#ifndef SIM_REPLAY_H
#define SIM_REPLAY_H

#include <stdio.h>

enum replay { REPLAY_SAME, REPLAY_DIFFERS, REPLAY_UNREADABLE };

// Prints each input and the recorded decisions, and re-executes them up to the first difference. A
// record that was written under other rules is printed in full and gives REPLAY_DIFFERS. An error
// message goes to `errors`; `path` names the file there.
enum replay replay(FILE *file, const char *path, FILE *out, FILE *errors);

#endif
