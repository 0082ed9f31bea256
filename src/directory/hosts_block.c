// SPDX-License-Identifier: MIT
// Builds a group's section of a hosts file, between two marker lines, and merges the section into
// the file's text.
#include "hosts_block.h"

#include "render.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define BEGIN "# BEGIN actord group "
#define END "# END actord group "

enum { ENTRY_MAX = 128 };

char *hosts_block_update(const struct directory *directory, const char *group)
{
    char *text = NULL, *entries = render_hosts(directory);
    size_t len;
    FILE *out = entries != NULL ? open_memstream(&text, &len) : NULL;
    if (out != NULL) {
        fprintf(out, BEGIN "%s\n%s" END "%s\n", group, entries, group);
    }
    free(entries);
    return render_finish(out, &text);
}

static const char *next_line(const char *line)
{
    line += strcspn(line, "\n");
    return line + (*line == '\n');
}

// Compares two lines without their line ends, which an editor may have changed to CRLF.
static bool is_same_line(const char *a, const char *b)
{
    size_t len = strcspn(a, "\r\n");
    return len == strcspn(b, "\r\n") && strncmp(a, b, len) == 0;
}

static const char *find_line(const char *text, const char *line)
{
    while (*text != '\0' && !is_same_line(text, line)) {
        text = next_line(text);
    }
    return *text != '\0' ? text : NULL;
}

// Whether the line has the form "IP NAME" that actord writes.
static bool is_entry(const char *line)
{
    char entry[ENTRY_MAX];
    size_t len = strcspn(line, "\r\n"), ip_len = strcspn(line, " \r\n");
    if (len >= sizeof entry || ip_len == len) {
        return false;
    }
    memcpy(entry, line, len);
    entry[ip_len] = entry[len] = '\0';
    return render_is_host_address(entry) && render_is_host_name(entry + ip_len + 1);
}

char *hosts_block_apply(const char *old, const char *update)
{
    char *text = NULL;
    size_t len;
    const char *end_marker = strstr(update, "\n" END) + 1;
    // Find the old block. If its end marker is missing, only the begin marker is replaced, because
    // the extent of the block is unknown.
    const char *begin = find_line(old, update);
    const char *end = begin != NULL ? find_line(begin, end_marker) : NULL;
    bool is_in_other_block = false, needs_line_end = false;
    FILE *out = open_memstream(&text, &len);
    for (const char *line = old; out != NULL && *line != '\0'; line = next_line(line)) {
        bool is_marker = is_same_line(line, update) || is_same_line(line, end_marker);
        if (!is_marker &&
            (strncmp(line, BEGIN, strlen(BEGIN)) == 0 || strncmp(line, END, strlen(END)) == 0)) {
            is_in_other_block = line[2] == 'B';
        }
        bool is_in_block = end != NULL && line > begin && line < end;
        bool is_ours = is_in_block && !is_in_other_block && is_entry(line);
        if (line == begin) {
            fputs(update, out);
        } else if (!is_marker && !is_ours) {
            fwrite(line, 1, (size_t)(next_line(line) - line), out);
            needs_line_end = next_line(line)[-1] != '\n';
        }
    }
    if (out != NULL && begin == NULL) {
        fprintf(out, "%s%s", needs_line_end ? "\n" : "", update);
    }
    return render_finish(out, &text);
}
