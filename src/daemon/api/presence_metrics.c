// SPDX-License-Identifier: MIT
#include "presence_metrics.h"

#include "base/os/clock.h"
#include "daemon/http/stream.h"
#include "daemon/register/register_query.h"
#include "metrics.h"

#include <ctype.h>
#include <jansson.h>
#include <stdlib.h>

enum { BACKLOG_MAX_BYTES = 65536, LABEL_BYTES = 80 };

struct scrape {
    const struct agent *agent;
    size_t family;
    bool has_header;
    int group;
    struct name_cursor cursor;
};

static void end_present(FILE *out, const struct name_view *view)
{
    fprintf(out, "} %d\n", !view->is_missing);
}

// Two keys may become one label, whose repetition would make Prometheus reject the whole scrape.
// The labels therefore pass through an object.
static void end_info(FILE *out, const struct name_view *view)
{
    json_t *details = view->details != NULL ? json_loads(view->details, 0, NULL) : NULL;
    json_t *labels = json_pack("{s:s, s:O*}", "station", view->is_station ? "true" : "false",
                               "version", json_object_get(details, "version"));
    json_t *value;
    const char *key;
    json_object_foreach(json_object_get(details, "tags"), key, value)
    {
        char label[LABEL_BYTES];
        snprintf(label, sizeof label, "tag_%s", key);
        for (char *c = label; *c != '\0'; c++) {
            if (!isalnum((unsigned char)*c)) {
                *c = '_';
            }
        }
        json_object_set(labels, label, value);
    }
    json_object_foreach(labels, key, value)
    {
        fprintf(out, ",%s=", key);
        metrics_quote(out, json_string_value(value));
    }
    fputs("} 1\n", out);
    json_decref(labels);
    json_decref(details);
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

// Prints at most one name.
static void advance(struct scrape *scrape, FILE *out)
{
    const struct family *family = &families[scrape->family];
    struct name_view view;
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
    if (!is_current || !register_walk(group, &scrape->cursor, &view)) {
        scrape->group++;
        scrape->cursor = (struct name_cursor){0};
    } else if (family->has_line(&view)) {
        metrics_label(out, family->name, group);
        fputs(",name=", out);
        metrics_quote(out, view.name);
        family->end_line(out, &view);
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
