// SPDX-License-Identifier: MIT
#include "campaign.h"

#include <getopt.h>
#include <inttypes.h>
#include <stdlib.h>

enum { OPTION_ONLY = 256, OPTION_FIRST, OPTION_RUNS, OPTION_LIST, OPTION_TABLE };

static const struct option options[] = {
    {"only", required_argument, NULL, OPTION_ONLY},
    {"first", required_argument, NULL, OPTION_FIRST},
    {"runs", required_argument, NULL, OPTION_RUNS},
    {"list", no_argument, NULL, OPTION_LIST},
    {"table", no_argument, NULL, OPTION_TABLE},
    {NULL, 0, NULL, 0},
};

// Reads a whole number from 1 on.
static bool read_count(const char *text, uint64_t *count)
{
    char *end;
    *count = strtoull(text, &end, 10);
    bool ok = *text >= '0' && *text <= '9' && *end == '\0' && *count > 0;
    if (!ok) {
        fprintf(stderr, "not a number from 1 on: %s\n", text);
    }
    return ok;
}

uint64_t campaign_number(const char *text)
{
    uint64_t number;
    if (!read_count(text, &number)) {
        exit(2);
    }
    return number;
}

static bool take_option(struct campaign *campaign, int option)
{
    switch (option) {
    case OPTION_ONLY:
        campaign->only = optarg;
        return true;
    case OPTION_FIRST:
        return read_count(optarg, &campaign->first);
    case OPTION_RUNS:
        return read_count(optarg, &campaign->runs);
    case OPTION_LIST:
        campaign->list = true;
        return true;
    case OPTION_TABLE:
        campaign->table = true;
        return true;
    default:
        return false;
    }
}

int campaign_read(struct campaign *campaign, int argc, char **argv)
{
    int option;
    *campaign = (struct campaign){0};
    while ((option = getopt_long(argc, argv, "", options, NULL)) != -1) {
        if (!take_option(campaign, option)) {
            return -1;
        }
    }
    return optind;
}

// --- The table -----------------------------------------------------------------------------------

static bool has_column(const struct row *rows, int count, int invariant)
{
    bool has = invariant == INVARIANT_I1 || invariant == INVARIANT_I10;
    for (int i = 0; i < count; i++) {
        has |= rows[i].runs > 0 && rows[i].broken[invariant] > 0;
    }
    return has;
}

static void tell_row(const struct row *row, const bool *columns, FILE *out)
{
    fprintf(out, "| %s | %" PRIu64 " |", row->name, row->runs);
    for (int i = 0; i < INVARIANTS; i++) {
        if (columns[i] && (row->waived >> i & 1) != 0) {
            fputs(" - |", out);
        } else if (columns[i]) {
            fprintf(out, " %" PRIu64 " |", row->broken[i]);
        }
    }
    fputc('\n', out);
}

void campaign_tell(const struct row *rows, int count, FILE *out)
{
    bool columns[INVARIANTS];
    fputs("| | runs |", out);
    for (int i = 0; i < INVARIANTS; i++) {
        columns[i] = has_column(rows, count, i);
        if (columns[i]) {
            fprintf(out, " %s |", invariant_name((enum invariant)i));
        }
    }
    fputs("\n| --- | --- |", out);
    for (int i = 0; i < INVARIANTS; i++) {
        fputs(columns[i] ? " --- |" : "", out);
    }
    fputc('\n', out);
    for (int i = 0; i < count; i++) {
        if (rows[i].runs > 0) {
            tell_row(&rows[i], columns, out);
        }
    }
}
