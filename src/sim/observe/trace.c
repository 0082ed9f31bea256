// SPDX-License-Identifier: MIT
#include "trace.h"

#include "lib/recorder/trace_text.h"
#include "sim/world/xalloc.h"

#include <sodium.h>
#include <string.h>

enum { LINE_MAX_BYTES = TRACE_TEXT_MAX + NAME_MAX_BYTES + 64, DISK_ENTRY_BYTES = 512 };

struct trace {
    const struct world *world;
    FILE *out;
    crypto_hash_sha256_state hash;
    uint64_t lines;
    char recent[TRACE_LAST_LINES][DISK_ENTRY_BYTES]; // long lines are truncated
    char line[LINE_MAX_BYTES];
};

struct trace *trace_new(const struct world *world, FILE *out)
{
    struct trace *trace = xcalloc(1, sizeof *trace);
    trace->world = world;
    trace->out = out;
    crypto_hash_sha256_init(&trace->hash);
    return trace;
}

void trace_free(struct trace *trace)
{
    xfree(trace);
}

// Formats the time in seconds with six decimals. Avoids printf() for speed, because this runs for
// every trace line.
static size_t put_time(char *to, int64_t now_ns)
{
    uint64_t us = (uint64_t)now_ns / 1000;
    char digits[24];
    size_t used = sizeof digits;
    for (int i = 0; i < 7 || us > 0; i++) {
        if (i == 6) {
            digits[--used] = '.';
        }
        digits[--used] = (char)('0' + us % 10);
        us /= 10;
    }
    memcpy(to, digits + used, sizeof digits - used);
    return sizeof digits - used;
}

static size_t put_prefix(char *to, int64_t now_ns, const char *node_name)
{
    size_t used = put_time(to, now_ns), len = strlen(node_name);
    to[used++] = ' ';
    memcpy(to + used, node_name, len); // NOLINT(bugprone-not-null-terminated-result): more follows
    used += len;
    to[used++] = ' ';
    return used;
}

static void end_line(struct trace *trace, size_t len)
{
    char *recent = trace->recent[trace->lines++ % TRACE_LAST_LINES];
    size_t copy_len = len < DISK_ENTRY_BYTES - 1 ? len : DISK_ENTRY_BYTES - 1;
    memcpy(recent, trace->line, copy_len);
    recent[copy_len] = '\0';
    trace->line[len] = '\n';
    crypto_hash_sha256_update(&trace->hash, (const unsigned char *)trace->line, len + 1);
    if (trace->out != NULL) {
        fwrite(trace->line, 1, len + 1, trace->out);
    }
}

void trace_add_line(struct trace *trace, int64_t now_ns, const char *node_name, const char *text)
{
    size_t used = put_prefix(trace->line, now_ns, node_name), len = strlen(text);
    if (len > TRACE_TEXT_MAX) {
        len = TRACE_TEXT_MAX;
    }
    memcpy(trace->line + used, text, len);
    end_line(trace, used + len);
}

static const char *action_text(enum world_event_type type)
{
    switch (type) {
    case WORLD_EFFECT:
        break;
    case WORLD_STARTED:
        return "started";
    case WORLD_KILLED:
        return "killed";
    case WORLD_FROZEN:
        return "frozen";
    case WORLD_THAWED:
        return "thawed";
    case WORLD_CUT:
        return "cut off";
    case WORLD_RECONNECTED:
        return "back";
    case WORLD_SEND_ONLY:
        return "deaf";
    case WORLD_RECEIVE_ONLY:
        return "unheard";
    case WORLD_SENDS_AGAIN:
        return "heard";
    case WORLD_VIEW_CHANNEL_SPLIT:
        return "parted";
    case WORLD_RECEIVES_AGAIN:
        return "hears";
    case WORLD_LINK_UP:
        return "link up";
    case WORLD_LINK_DOWN:
        return "link down";
    case WORLD_MOVED:
        return "island";
    case WORLD_VALUE:
        return "value";
    case WORLD_ENABLED:
        return "enabled";
    case WORLD_DISABLED:
        return "disabled";
    case WORLD_PARAMS:
        return "parameters";
    case WORLD_HANDS_OVER:
        return "gives";
    case WORLD_AWAY:
        return "away";
    case WORLD_DRAINED:
        return "drained";
    case WORLD_PRESENCE_INJECTED:
        return "hinted";
    case WORLD_NOTIFIED_GONE:
        break;
    }
    return "";
}

void trace_describe_action(const struct world *world, const struct world_event *world_event,
                           char text[TRACE_ACTION_MAX])
{
    if (world_event->type == WORLD_MOVED) {
        snprintf(text, TRACE_ACTION_MAX, "island %d", world_partition(world, world_event->node));
    } else {
        snprintf(text, TRACE_ACTION_MAX, "%s", action_text(world_event->type));
    }
}

void trace_observe(struct trace *trace, const struct world_event *world_event)
{
    const char *node_name = world_name(trace->world, world_event->node);
    if (world_event->type == WORLD_EFFECT) {
        size_t used = put_prefix(trace->line, world_event->now_ns, node_name);
        end_line(trace, used + trace_text_effect(trace->line + used, world_event->effect));
    } else if (world_event->type != WORLD_NOTIFIED_GONE) {
        // A notification that a peer is gone is not traced; only the node's reaction to it is.
        char text[2 + TRACE_ACTION_MAX] = "* ";
        trace_describe_action(trace->world, world_event, text + 2);
        trace_add_line(trace, world_event->now_ns, node_name, text);
    }
}

void trace_hash(const struct trace *trace, char hex[TRACE_HASH_HEX])
{
    unsigned char hash[crypto_hash_sha256_BYTES];
    crypto_hash_sha256_state state = trace->hash;
    crypto_hash_sha256_final(&state, hash);
    sodium_bin2hex(hex, TRACE_HASH_HEX, hash, sizeof hash);
}

void trace_print_last(const struct trace *trace, FILE *out)
{
    uint64_t first = trace->lines > TRACE_LAST_LINES ? trace->lines - TRACE_LAST_LINES : 0;
    for (uint64_t i = first; i < trace->lines; i++) {
        fprintf(out, "%s\n", trace->recent[i % TRACE_LAST_LINES]);
    }
}
