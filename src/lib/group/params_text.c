// SPDX-License-Identifier: MIT
// Lists the differences between two sets of parameters.
#include "params_text.h"
#include "format/decimal.h"

#include <stdarg.h>
#include <stdio.h>

struct words {
    char *text;
    size_t len;
};

__attribute__((format(printf, 2, 3))) static void add(struct words *words, const char *format, ...)
{
    va_list args;
    va_start(args, format);
    int len = vsnprintf(words->text + words->len, EXPLAIN_PARAMS_MAX - words->len, format, args);
    va_end(args);
    words->len += (size_t)len;
}

static void add_seconds(struct words *words, const char *name, int64_t ns, int64_t other_ns)
{
    if (ns != other_ns) {
        add(words, "%s%s %s s", words->len > 0 ? ", " : "", name,
            decimal_short((double)ns / 1e9, 9).text);
    }
}

static void add_number(struct words *words, const char *name, int number, int other)
{
    if (number != other) {
        add(words, "%s%s %d", words->len > 0 ? ", " : "", name, number);
    }
}

void explain_params(const struct params *p, const struct params *other,
                    char text[EXPLAIN_PARAMS_MAX])
{
    struct words words = {text, 0};
    text[0] = '\0';
    add_seconds(&words, "cycle", p->cycle_ns, other->cycle_ns);
    add_seconds(&words, "gap", p->gap_ns, other->gap_ns);
    add_number(&words, "nodes", p->nodes, other->nodes);
    add_number(&words, "splits", p->splits, other->splits);
    add_number(&words, "n_hosts", p->n_hosts, other->n_hosts);
    if (p->force_in != other->force_in) {
        add(&words, "%sforce_in %s", words.len > 0 ? ", " : "", p->force_in ? "true" : "false");
    }
}
