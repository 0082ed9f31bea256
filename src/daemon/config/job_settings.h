// SPDX-License-Identifier: MIT
// The defaults and rules of the settings with a job, which is the command after `--`.
#ifndef DAEMON_CONFIG_JOB_SETTINGS_H
#define DAEMON_CONFIG_JOB_SETTINGS_H

#include "settings.h"

// The origin of the raw values that a job implies.
#define JOB_DEFAULT "the default with a command"

// The longest number that job_name() appends.
enum { JOB_NAMES_MAX = 999, JOB_NAME_BYTES = 65 };

// Adds the default profile. Call before the profile is expanded. Returns false if out of memory.
bool job_settings_add_profile(struct raw_values *raw_values);

// Adds errors, and the defaults that depend on the group. Call once the raw values are applied.
void job_settings_complete(struct settings *settings, struct diagnostics *errors);

// Writes HOST@GROUP for the number 1, and otherwise HOST@GROUP-NUMBER.
void job_name(char name[JOB_NAME_BYTES], const char *host, const char *group, int number);

// The same with this host's name.
void job_local_name(char name[JOB_NAME_BYTES], const char *group, int number);

#endif
