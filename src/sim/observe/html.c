// SPDX-License-Identifier: MIT
#include "html.h"

#include "daemon/page/page.h"
#include "lib/recorder/trace_text.h"
#include "sim/world/xalloc.h"
#include "trace.h"

#include <jansson.h>
#include <stdlib.h>
#include <string.h>

enum { NOTES_MAX = 8 };

struct html {
    const struct world *world;
    uint64_t count; // events recorded so far
    char *events[HTML_EVENTS_MAX];
    int64_t end_ns;
    json_t *notes; // for each node name, the protocol decisions since that node's last event
};

struct html *html_new(void)
{
    struct html *html = xcalloc(1, sizeof *html);
    html->notes = json_object();
    return html;
}

static void clear_events(struct html *html)
{
    for (int i = 0; i < HTML_EVENTS_MAX; i++) {
        free(html->events[i]);
        html->events[i] = NULL;
    }
    html->count = 0;
}

void html_free(struct html *html)
{
    if (html != NULL) {
        clear_events(html);
        json_decref(html->notes);
    }
    xfree(html);
}

void html_begin(struct html *html, const struct world *world)
{
    clear_events(html);
    json_object_clear(html->notes);
    html->world = world;
}

// --- Events --------------------------------------------------------------------------------------

static double seconds(int64_t ns)
{
    return (double)ns / 1e9;
}

static json_t *name_json(struct name name)
{
    return json_stringn(name.text, name.len);
}

// Stores an event with its name, node, time and `details`. Takes ownership of `details`.
static void store(struct html *html, const struct world_event *world_event, const char *name,
                  json_t *details)
{
    json_t *event =
        json_pack("{s:s, s:s, s:f}", "event", name, "node",
                  world_name(html->world, world_event->node), "mono", seconds(world_event->now_ns));
    char **entry = &html->events[html->count++ % HTML_EVENTS_MAX];
    json_object_update(event, details);
    free(*entry);
    *entry = json_dumps(event, JSON_COMPACT | JSON_REAL_PRECISION(12));
    json_decref(event);
    json_decref(details);
}

static void note(struct html *html, const struct world_event *world_event)
{
    const char *node = world_name(html->world, world_event->node);
    const struct name who = world_event->effect->noted.who;
    json_t *notes = json_object_get(html->notes, node);
    if (notes == NULL) {
        notes = json_array();
        json_object_set_new(html->notes, node, notes);
    }
    if (json_array_size(notes) == NOTES_MAX) {
        json_array_remove(notes, 0);
    }
    json_array_append_new(
        notes, json_pack("{s:f, s:o}", "mono", seconds(world_event->now_ns), "sentence",
                         json_sprintf("%s%s%.*s%s", note_text(world_event->effect->noted.note),
                                      who.len > 0 ? " (" : "", (int)who.len,
                                      who.len > 0 ? who.text : "", who.len > 0 ? ")" : "")));
}

// Returns the event's details for the page, or NULL if the page omits this type of event.
static json_t *details_of(const struct html *html, const struct world_event *world_event)
{
    const struct event *event = &world_event->effect->event;
    switch (event->type) {
    case EVENT_TAG:
    case EVENT_RENEW:
    case EVENT_STEADY:
        return json_pack("{s:f}", "until",
                         seconds(world_time_of(html->world, world_event->node, event->until_ns)));
    case EVENT_UNTAG:
    case EVENT_UNSTEADY:
        return json_pack("{s:s}", "reason", untag_text(event->reason));
    case EVENT_DETAG:
        return json_pack("{s:o}", "by", name_json(event->who));
    case EVENT_RECOVER:
        return json_pack("{s:i, s:b}", "prio", event->prio, "replace", event->replace);
    case EVENT_SETTLED:
        return json_pack("{s:I, s:I}", "index", (json_int_t)event->index, "total",
                         (json_int_t)event->roster.count);
    case EVENT_SHARDS:
    case EVENT_STOPPING:
    case EVENT_NAME_TAKEN:
        return json_object();
    case EVENT_SETUP:
    case EVENT_PING:
    case EVENT_SLOT:
    case EVENT_GOOD_NODE:
    case EVENT_JOIN: // the page omits this event, because every node emits it for every other node
    case EVENT_LEAVE:
    case EVENT_LEAVE_CONFIRMED:
    case EVENT_SEND_ONLY:
    case EVENT_SETTLING:
    case EVENT_ROSTER:
    case EVENT_STEADY_PING:
        break;
    }
    return NULL;
}

static void store_event(struct html *html, const struct world_event *world_event)
{
    char text[TRACE_TEXT_MAX];
    json_t *details = details_of(html, world_event);
    if (details == NULL) {
        return;
    }
    trace_text_effect(text, world_event->effect);
    json_object_set_new(details, "says", json_string(text));
    const char *node = world_name(html->world, world_event->node);
    json_object_set(details, "because", json_object_get(html->notes, node));
    text[strcspn(text, " ")] = '\0'; // the first word is the event name
    store(html, world_event, text, details);
    json_object_del(html->notes, node);
}

void html_observe(struct html *html, const struct world_event *world_event)
{
    html->end_ns = world_event->now_ns;
    if (world_event->type == WORLD_EFFECT && world_event->effect->type == EFFECT_EVENT) {
        store_event(html, world_event);
    } else if (world_event->type == WORLD_EFFECT && world_event->effect->type == EFFECT_NOTE) {
        note(html, world_event);
    } else if (world_event->type != WORLD_EFFECT && world_event->type != WORLD_NOTIFIED_GONE) {
        char action[TRACE_ACTION_MAX];
        trace_describe_action(html->world, world_event, action);
        store(html, world_event, "deed", json_pack("{s:s}", "deed", action));
    }
}

// --- The page ------------------------------------------------------------------------------------

// Writes JSON for embedding in HTML. '<' is escaped so that the data cannot close the script
// element.
static void put_json(const char *json, FILE *out)
{
    for (; *json != '\0'; json++) {
        if (*json == '<') {
            fputs("\\u003c", out);
        } else {
            fputc(*json, out);
        }
    }
}

static void put_run(const struct html *html, const struct html_head *head, FILE *out)
{
    json_t *run = json_pack("{s:s, s:I, s:i, s:f, s:f, s:f}", "title", head->title, "seed",
                            (json_int_t)head->seed, "nodes", head->nodes, "cycle",
                            seconds(head->params.cycle_ns), "gap", seconds(head->params.gap_ns),
                            "end", seconds(html->end_ns));
    char *text = json_dumps(run, JSON_REAL_PRECISION(12));
    text[strlen(text) - 1] = '\0'; // drop the closing brace to append the events
    put_json(text, out);
    fputs(", \"events\": [", out);
    uint64_t first = html->count > HTML_EVENTS_MAX ? html->count - HTML_EVENTS_MAX : 0;
    for (uint64_t i = first; i < html->count; i++) {
        fputs(i > first ? ",\n" : "\n", out);
        put_json(html->events[i % HTML_EVENTS_MAX], out);
    }
    fputs("]}", out);
    free(text);
    json_decref(run);
}

void html_write(const struct html *html, const struct html_head *head, FILE *out)
{
    const char *script = strstr(live_page.html, "<script>");
    fwrite(live_page.html, 1, (size_t)(script - live_page.html), out);
    fputs("<script type=\"application/json\" id=\"run\">", out);
    put_run(html, head, out);
    fputs("</script>\n", out);
    fputs(script, out);
}
