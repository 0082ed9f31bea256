// SPDX-License-Identifier: MIT
#include "presence_metrics.h"

#include "base/os/clock.h"
#include "daemon/http/stream.h"
#include "daemon/register/register_query.h"
#include "detail_labels.h"
#include "metrics.h"

#include <stdlib.h>

enum { BACKLOG_MAX_BYTES = 65536 };
enum { STEP_NAMES = 32 }; // reading the clock after each name would take a fifth of the time

struct scrape {
    const struct agent *agent;
    size_t family;
    bool has_header;
    int group;
    struct name_cursor cursor;
};

static void end_present(FILE *out, const struct name_view *view)
{
    fputs_unlocked(view->is_missing ? "} 0\n" : "} 1\n", out);
}

static void end_info(FILE *out, const struct name_view *view)
{
    fputs_unlocked(view->is_station ? ",station=\"true\"" : ",station=\"false\"", out);
    if (view->details != NULL) {
        detail_labels_print(out, view->details);
    }
    fputs_unlocked("} 1\n", out);
}

// An excused name is neither there nor missing, so no rule on `present` fires for it.
static bool is_there_or_missing(const struct name_view *view)
{
    return view->state != NAME_OFFLINE || view->is_missing;
}

static bool is_counted(const struct name_view *view)
{
    return !name_has_ended(view);
}

static const struct family {
    const char *name, *type, *help;
    bool (*has_line)(const struct name_view *view);
    void (*end_line)(FILE *out, const struct name_view *view);
} families[] = {
    {"present", "gauge", "1 if the member or station is online or asleep, 0 if it is missing.",
     is_there_or_missing, end_present},
    {"presence_info", "gauge", "The version and the tags of each member and station.", is_counted,
     end_info},
};
enum { FAMILIES = sizeof families / sizeof *families };

// Returns false after the group's last name.
static bool print_names(FILE *out, const struct family *family, const struct agent_group *group,
                        struct name_cursor *cursor)
{
    struct name_view view;
    for (int i = 0; i < STEP_NAMES; i++) {
        if (!register_walk(group, cursor, &view)) {
            return false;
        }
        if (family->has_line(&view)) {
            metrics_label(out, family->name, group);
            fputs_unlocked(",name=", out);
            metrics_quote(out, view.name);
            family->end_line(out, &view);
        }
    }
    return true;
}

// Prints at most STEP_NAMES names.
static void advance(struct scrape *scrape, FILE *out)
{
    const struct family *family = &families[scrape->family];
    if (!scrape->has_header) {
        scrape->has_header = true;
        metrics_header(out, family->name, family->type, family->help);
    }
    if (scrape->group == GROUPS_MAX) {
        *scrape = (struct scrape){.agent = scrape->agent, .family = scrape->family + 1};
        return;
    }
    const struct agent_group *group = &scrape->agent->groups[scrape->group];
    bool is_current = group->names != NULL && register_is_caught_up(group);
    if (!is_current || !print_names(out, family, group, &scrape->cursor)) {
        scrape->group++;
        scrape->cursor = (struct name_cursor){0};
    }
}

static bool run(void *work, struct stream *stream, int64_t until_ns)
{
    struct scrape *scrape = work, next = *scrape;
    char *text = NULL;
    size_t len = 0;
    if (stream_backlog(stream) > BACKLOG_MAX_BYTES) {
        return false;
    }
    FILE *out = open_memstream(&text, &len);
    if (out == NULL) {
        return false;
    }
    do {
        advance(&next, out);
    } while (next.family < FAMILIES && clock_boottime_ns() < until_ns);
    // Without memory, the next slice repeats this one.
    if (fclose(out) == 0) {
        stream_write(stream, text, len);
        *scrape = next;
    }
    free(text);
    return scrape->family == FAMILIES;
}

const struct slice_ops presence_metrics_ops = {run, free};

void *presence_metrics_new(const struct agent *agent)
{
    struct scrape *scrape = calloc(1, sizeof *scrape);
    if (scrape != NULL) {
        scrape->agent = agent;
    }
    return scrape;
}
