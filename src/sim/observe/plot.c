// SPDX-License-Identifier: MIT
#include "plot.h"

#include "sim/world/xalloc.h"

#include <string.h>

enum { COLUMNS = 100, COLUMNS_A_CYCLE = 5, ROWS_MAX = 40 };

struct span {
    int node;
    bool open;
    int64_t from_ns, until_ns;
};

struct plot {
    const struct world *world;
    // The node names, copied because the simulation may be freed before the chart is printed.
    char (*names)[NAME_MAX_BYTES + 1];
    int nodes;
    int64_t column_ns, end_ns;
    struct span *spans;
    size_t count, capacity;
};

struct plot *plot_new(const struct params *params)
{
    struct plot *plot = xcalloc(1, sizeof *plot);
    plot->column_ns = params->cycle_ns / COLUMNS_A_CYCLE;
    return plot;
}

void plot_free(struct plot *plot)
{
    if (plot != NULL) {
        xfree(plot->names);
        xfree(plot->spans);
    }
    xfree(plot);
}

void plot_begin(struct plot *plot, const struct world *world)
{
    plot->world = world;
    plot->nodes = 0;
    plot->count = 0;
}

static void grow_nodes(struct plot *plot)
{
    int count = world_count(plot->world);
    if (count > plot->nodes) {
        plot->names = xreallocarray(plot->names, (size_t)count, sizeof *plot->names);
    }
    for (; plot->nodes < count; plot->nodes++) {
        snprintf(plot->names[plot->nodes], sizeof *plot->names, "%s",
                 world_name(plot->world, plot->nodes));
    }
}

static struct span *open_span(struct plot *plot, int node)
{
    for (size_t i = plot->count; i-- > 0;) {
        if (plot->spans[i].node == node) {
            return plot->spans[i].open ? &plot->spans[i] : NULL;
        }
    }
    return NULL;
}

static void begin_span(struct plot *plot, const struct world_event *world_event)
{
    struct span *span = open_span(plot, world_event->node);
    if (span == NULL) {
        if (plot->count == plot->capacity) {
            plot->capacity = plot->capacity * 2 + 64;
            plot->spans = xreallocarray(plot->spans, plot->capacity, sizeof *span);
        }
        span = &plot->spans[plot->count++];
        *span =
            (struct span){.node = world_event->node, .open = true, .from_ns = world_event->now_ns};
    }
    span->until_ns =
        world_time_of(plot->world, world_event->node, world_event->effect->event.until_ns);
}

static void end_span(struct plot *plot, const struct world_event *world_event)
{
    struct span *span = open_span(plot, world_event->node);
    if (span != NULL) {
        span->open = false;
        span->until_ns =
            world_event->now_ns < span->until_ns ? world_event->now_ns : span->until_ns;
    }
}

void plot_observe(struct plot *plot, const struct world_event *world_event)
{
    plot->end_ns = world_event->now_ns;
    grow_nodes(plot);
    if (world_event->type == WORLD_KILLED) {
        end_span(plot, world_event);
    } else if (world_event->type == WORLD_EFFECT && world_event->effect->type == EFFECT_EVENT) {
        enum event_type type = world_event->effect->event.type;
        if (type == EVENT_TAG || type == EVENT_RENEW) {
            begin_span(plot, world_event);
        } else if (type == EVENT_UNTAG || type == EVENT_DETAG) {
            end_span(plot, world_event);
        }
    }
}

// Draws one node's row of the chart. A column gets '#' if the node was leader in the middle of that
// column's time span.
static void draw_node(const struct plot *plot, int node, int64_t first_ns, char line[COLUMNS + 1])
{
    memset(line, '.', COLUMNS);
    line[COLUMNS] = '\0';
    for (size_t i = 0; i < plot->count; i++) {
        const struct span *span = &plot->spans[i];
        for (int column = 0; column < COLUMNS && span->node == node; column++) {
            int64_t at_ns = first_ns + column * plot->column_ns + plot->column_ns / 2;
            if (span->from_ns <= at_ns && at_ns < span->until_ns) {
                line[column] = '#';
            }
        }
    }
}

void plot_print(struct plot *plot, FILE *out)
{
    int64_t first_ns = plot->end_ns - COLUMNS * plot->column_ns;
    char line[COLUMNS + 1], all[COLUMNS + 1];
    int nodes = plot->nodes, shown = nodes < ROWS_MAX ? nodes : ROWS_MAX;
    memset(all, '0', COLUMNS);
    all[COLUMNS] = '\0';
    fprintf(out, "leader over time (#), %d columns per cycle, ending at %.1f s:\n", COLUMNS_A_CYCLE,
            (double)plot->end_ns / 1e9);
    for (int node = 0; node < nodes; node++) {
        draw_node(plot, node, first_ns, line);
        for (int column = 0; column < COLUMNS; column++) {
            all[column] = (char)(all[column] + (line[column] == '#' && all[column] < '9'));
        }
        if (node < shown) {
            fprintf(out, "%8.8s %s\n", plot->names[node], line);
        }
    }
    if (shown < nodes) {
        fprintf(out, "%8s and %d more\n", "", nodes - shown);
    }
    fprintf(out, "%8s %s\n", "how many", all);
}
