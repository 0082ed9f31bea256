// SPDX-License-Identifier: MIT
// Describes the guarantees of a group that uses Raft (--strict), and warns of settings that weaken
// them.
#include "check_strict.h"

#include "daemon/base/log.h"
#include "daemon/config/raw_values.h"

#include <libgen.h>
#include <limits.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/vfs.h>

enum { VOTERS_DEFAULT = 3 };

static int number_of(const struct settings *settings, const struct group_settings *group,
                     const char *name, int default_value)
{
    const struct raw_values *values = settings->raw_values;
    for (const struct raw_value *raw = values->all; raw < values->all + values->count; raw++) {
        if (strcmp(raw->setting->name, name) == 0 &&
            raw_values_is_effective(values, raw, group->name)) {
            return (int)strtol(raw->text, NULL, 10);
        }
    }
    return default_value;
}

// --- File systems --------------------------------------------------------------------------------

#define VOLATILE                                                                                \
    "a reboot erases this member's votes and log, and committed writes are lost if a majority " \
    "reboots"
#define REMOTE "SQLite's locks and flushes are not reliable there, so the store can be corrupted"

static const struct file_system {
    uint32_t magic; // see statfs(2)
    const char *name, *risk;
} unsuitable[] = {
    {0x01021994, "tmpfs", VOLATILE}, {0x858458f6, "ramfs", VOLATILE}, {0x6969, "NFS", REMOTE},
    {0xff534d42, "CIFS", REMOTE},    {0xfe534d42, "SMB", REMOTE},     {0x01021997, "9P", REMOTE},
};

// Returns the entry of `unsuitable` for the file system that holds the file `store`, or NULL if
// there is none. The file need not exist yet.
static const struct file_system *find_unsuitable(const char *store)
{
    struct statfs info;
    char path[PATH_MAX];
    snprintf(path, sizeof path, "%s", store);
    if (statfs(store, &info) != 0 && statfs(dirname(path), &info) != 0) {
        return NULL;
    }
    for (size_t i = 0; i < sizeof unsuitable / sizeof *unsuitable; i++) {
        if (unsuitable[i].magic == (uint32_t)info.f_type) {
            return &unsuitable[i];
        }
    }
    return NULL;
}

// --- Guarantees ----------------------------------------------------------------------------------

static void print_tolerance(int voters, const char *when)
{
    int majority = voters / 2 + 1, failures = voters - majority;
    printf("  %s: %d voter%s, a majority is %d, so ", when, voters, voters == 1 ? "" : "s",
           majority);
    if (failures == 0) {
        printf("the group stops when any voter fails\n");
    } else {
        printf("%d may fail\n", failures);
    }
}

void check_strict_print_guarantees(const struct settings *settings,
                                   const struct group_settings *group)
{
    int voters = number_of(settings, group, "strict-voters", VOTERS_DEFAULT);
    int expect = number_of(settings, group, "strict-expect", 0);
    printf("  never two leaders or two holders of a lock, even in a partition, while clock rates "
           "are within 5 %%\n");
    printf("  calls are linearizable and applied once; without a majority there is no leader, and "
           "calls fail\n");
    if (group->store == NULL) {
        printf("  no store: all data is lost if a majority stops at once\n");
    } else if (find_unsuitable(group->store) == NULL) {
        printf("  an acknowledged call is on the disks of a majority, and survives a power loss\n");
    }
    if (expect > 0 && expect < voters) {
        print_tolerance(expect, "at bootstrap");
    }
    print_tolerance(voters, "with enough members");
}

// --- Warnings ------------------------------------------------------------------------------------

static void warn_of_group(const struct settings *settings, const struct group_settings *group)
{
    char line[PRINTABLE_MAX_BYTES + 300];
    const struct file_system *system = group->store != NULL ? find_unsuitable(group->store) : NULL;
    if (number_of(settings, group, "strict-expect", 0) == 2 &&
        number_of(settings, group, "strict-voters", VOTERS_DEFAULT) > 1) {
        snprintf(line, sizeof line,
                 "group %s: with two voters a majority needs both, so the group stops when either "
                 "fails; add a third node",
                 group->name);
        log_line(NULL, ACTOR_LOG_WARNING, line);
    }
    if (system != NULL) {
        snprintf(line, sizeof line, "group %s: the store %s is on %s: %s; use a local disk",
                 group->name, printable_text(group->store).text, system->name, system->risk);
        log_line(NULL, ACTOR_LOG_WARNING, line);
    }
}

void check_strict_warn(const struct settings *settings)
{
    for (int i = 0; i < settings->group_count && settings->log_level >= ACTOR_LOG_WARNING; i++) {
        if (settings->groups[i].is_strict) {
            warn_of_group(settings, &settings->groups[i]);
        }
    }
}
