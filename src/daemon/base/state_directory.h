// SPDX-License-Identifier: MIT
// Where this process stores its state: in $STATE_DIRECTORY, or else in the user's home.
#ifndef DAEMON_BASE_STATE_DIRECTORY_H
#define DAEMON_BASE_STATE_DIRECTORY_H

// Chooses the directories, creates those in the home, and closes old state files to other users.
// Blocks. The arguments are the settings of the link, and may be NULL.
void state_directory_open(const char *transport, const char *prefix);

// These return NULL if nothing is stored.
const char *state_directory(void);
const char *state_directory_of_epochs(void);

#endif
