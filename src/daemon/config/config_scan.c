// SPDX-License-Identifier: MIT
#include "config_scan.h"

#include "base/format/duration.h"
#include "service_section.h"

#include <ctype.h>
#include <stdarg.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum { DEPTH_MAX = 16, WORD_MAX = 64 };

#define QUOTE_ADVICE "put a value with blanks, commas, brackets or # in quotes"
#define LIST_ADVICE "write a list with braces and commas, as in { \"first\", \"second\" }"

// What the scanner expects the next word to be.
enum position { KEY, TITLE, VALUE, ELEMENT };

// The token that include( ) expects next.
enum call { NO_CALL, ARGUMENT, SEPARATOR };

struct scan {
    const char *name, *at;
    // The last } in the text, or NULL. A "${" after that position cannot start a variable.
    const char *last_brace;
    FILE *out;
    struct diagnostics *diagnostics, *warnings;
    bool has_failed;
    enum position position;
    int line;
    int token_line;     // line number of the previous token
    char key[WORD_MAX]; // the most recent key
    struct brace {      // a { that is not closed yet
        int line;
        bool is_in_service;
        bool has_unique_keys; // in a section "on", "check", "watch" or "service"
        char keys[512];       // room for all keys of any section; an unknown one is refused anyway
    } opened[DEPTH_MAX + 1];  // entry 0 stands for the top level
    int depth;
    bool is_for_services;
    enum call call;
    bool follows_item;  // the previous token is an item of a list
    bool has_semicolon; // that item is unquoted, and begins or ends with a semicolon
};

// Reports only the first syntax error, because later errors may be caused by the first.
__attribute__((format(printf, 3, 4))) static void report_error(struct scan *scan, int line,
                                                               const char *format, ...)
{
    char where[PRINTABLE_MAX_BYTES], message[DIAGNOSTIC_MAX_BYTES / 2];
    va_list args;
    va_start(args, format);
    vsnprintf(message, sizeof message, format, args);
    va_end(args);
    snprintf(where, sizeof where, "%s:%d", scan->name, line);
    if (!scan->has_failed) {
        diagnostics_add(scan->diagnostics, where, "%s", message);
    }
    scan->has_failed = true;
}

static struct brace *innermost(struct scan *scan)
{
    return &scan->opened[scan->depth < DEPTH_MAX ? scan->depth : DEPTH_MAX];
}

static bool starts_with(const char *text, const char *prefix)
{
    return strncmp(text, prefix, strlen(prefix)) == 0;
}

static bool has_list(const cfg_opt_t *options, const char *key)
{
    bool has = false;
    for (; options != NULL && options->name != NULL; options++) {
        has |= (options->flags & CFGF_LIST) != 0 && strcmp(options->name, key) == 0;
        has |= has_list(options->subopts, key);
    }
    return has;
}

static bool takes_list(const char *key)
{
    const struct option_def *setting = option_by_key(key);
    if (setting != NULL && setting->may_repeat) {
        return true;
    }
    return strcmp(key, "event") == 0 || has_list(service_section_option().subopts, key);
}

static bool names_section(const char *key)
{
    static const char *const sections[] = {"group", "tls", "service", "ocf", "ready", "watchdog"};
    for (size_t i = 0; i < sizeof sections / sizeof *sections; i++) {
        if (strcmp(key, sections[i]) == 0) {
            return true;
        }
    }
    const struct option_def *setting = option_by_key(key);
    return setting != NULL && setting->section != NULL;
}

// Returns the remedy for further text after the value of a key.
static const char *advice_for(const char *key)
{
    return takes_list(key) ? LIST_ADVICE : QUOTE_ADVICE;
}

// --- Characters ----------------------------------------------------------------------------------

// Moves on by one character. Line ends are always written, other characters if `copy` is set.
static void advance(struct scan *scan, bool copy)
{
    char c = *scan->at;
    if (c != '\0' && (copy || c == '\n')) {
        fputc(c, scan->out);
    }
    scan->line += c == '\n';
    scan->at += c != '\0';
}

// Returns the byte length of the whitespace character at `at`, or 0. Byte order marks, no-break
// spaces and zero-width spaces count too, because editors and web pages insert them.
static size_t blank_len(const char *at)
{
    if (starts_with(at, "\xef\xbb\xbf") || starts_with(at, "\xe2\x80\x8b") ||
        starts_with(at, "\xe2\x80\xaf")) {
        return 3;
    }
    return starts_with(at, "\xc2\xa0") ? 2 : *at != '\0' && strchr(" \t\r\f\v\x1a", *at) != NULL;
}

// Whether `at` starts with a curly quote (U+2018 to U+201F) or a guillemet, in UTF-8.
static bool is_typographic_quote(const char *at)
{
    return (starts_with(at, "\xe2\x80") && ((unsigned char)at[2] & 0xf8) == 0x98) ||
           starts_with(at, "\xc2\xab") || starts_with(at, "\xc2\xbb");
}

// Returns a copy in which every line ends with LF.
static char *with_unix_line_ends(const char *text)
{
    bool has_lf = strchr(text, '\n') != NULL;
    char *copy = calloc(1, strlen(text) + 1), *to = copy;
    for (const char *c = text; copy != NULL && *c != '\0'; c++) {
        if (*c == '\r' && !has_lf) {
            *to++ = '\n';
        } else if (!starts_with(c, "\r\n")) {
            *to++ = *c;
        }
    }
    return copy;
}

// --- Comments ------------------------------------------------------------------------------------

// Whether a line comment starts here: # or //, or a semicolon at the start of a line, as in INI
// files.
static bool is_line_comment(const struct scan *scan)
{
    const char *at = scan->at;
    bool is_between = scan->position == KEY || scan->follows_item;
    return *at == '#' || starts_with(at, "//") ||
           (*at == ';' && is_between && scan->line != scan->token_line);
}

static void skip_block_comment(struct scan *scan)
{
    const char *end = strstr(scan->at + 2, "*/");
    if (end == NULL) {
        report_error(scan, scan->line, "this comment is not closed: */ is missing");
        scan->at += strlen(scan->at);
        return;
    }
    while (scan->at < end + 2) {
        advance(scan, false);
    }
}

// --- Words ---------------------------------------------------------------------------------------

static bool is_variable(const struct scan *scan)
{
    return starts_with(scan->at, "${") && scan->last_brace != NULL && scan->at < scan->last_brace;
}

// Copies ${NAME} or ${NAME:-DEFAULT}, which libconfuse expands.
static void copy_variable(struct scan *scan)
{
    char name[4 * WORD_MAX];
    const char *end = strchr(scan->at, '}');
    size_t len = strcspn(scan->at + 2, ":}");
    bool has_default = starts_with(scan->at + 2 + len, ":-");
    snprintf(name, sizeof name, "%.*s", (int)(end - scan->at - 2), scan->at + 2);
    bool is_needed = !scan->is_for_services || innermost(scan)->is_in_service;
    if (is_needed && !has_default && getenv(name) == NULL) {
        report_error(
            scan, scan->line,
            "undefined environment variable %s; set it, or give a default with ${NAME:-TEXT}",
            printable_text(name).text);
    }
    while (scan->at <= end) {
        advance(scan, true);
    }
}

// Whether the digits after a backslash are invalid. They must form an octal number that fits in a
// byte.
static bool is_bad_escape(const char *at)
{
    size_t digits = strspn(at, "0123456789");
    return digits > 3 || strspn(at, "01234567") < digits || (digits == 3 && at[0] > '3');
}

static void copy_quoted(struct scan *scan)
{
    char quote = *scan->at;
    int line = scan->line;
    advance(scan, true);
    while (*scan->at != '\0' && *scan->at != quote) {
        if (quote == '"' && is_variable(scan)) {
            copy_variable(scan);
            continue;
        }
        if (*scan->at == '\\') {
            if (quote == '"' && is_bad_escape(scan->at + 1)) {
                report_error(scan, scan->line, "invalid escape; write a backslash as \\\\");
            }
            advance(scan, true);
        }
        advance(scan, true);
    }
    if (*scan->at == '\0') {
        report_error(scan, line, "this quote is not closed: a %c is missing", quote);
    }
    advance(scan, true);
}

static bool ends_word(const char *at)
{
    return *at == '\0' || strchr("\n#\"'{}(),", *at) != NULL || blank_len(at) > 0;
}

// If a unit of time follows the number after a space, as in "500 ms", copies the unit into the same
// value. `number` points to the start of the number just copied.
static void copy_detached_unit(struct scan *scan, const char *number)
{
    char joined[WORD_MAX];
    int64_t ns;
    const char *unit = scan->at + strspn(scan->at, " \t"), *end = unit;
    while (isalpha((unsigned char)*end)) {
        end++;
    }
    int len = snprintf(joined, sizeof joined, "%.*s", (int)(end - number), number);
    if (end > unit && len < (int)sizeof joined && duration_parse(joined, &ns)) {
        while (scan->at < end) {
            advance(scan, true);
        }
    }
}

// Warns if the unquoted value that begins at `start` ends at a # within a word. After a number,
// that is more likely a comment. The value is not quoted in the message, because it may be secret.
static void warn_if_cut(struct scan *scan, const char *start)
{
    if (scan->at[0] == '#' && isgraph((unsigned char)scan->at[1]) &&
        !isdigit((unsigned char)*start)) {
        char where[PRINTABLE_MAX_BYTES];
        snprintf(where, sizeof where, "%s:%d", scan->name, scan->line);
        diagnostics_add(scan->warnings, where,
                        "%s: the # starts a comment, which cuts the value short; put the value in "
                        "quotes, and write a # in a URL as %%23",
                        scan->key);
    }
}

// Copies an unquoted word and puts it in quotes. An = belongs to the value, except where the word
// is probably the next setting: after a semicolon, or on the line after a key without a value.
static void copy_unquoted(struct scan *scan)
{
    bool is_value = scan->position == VALUE;
    bool may_have_equals = is_value ? scan->line == scan->token_line : scan->position != KEY;
    scan->at += scan->at[0] == '+' && (isdigit((unsigned char)scan->at[1]) || scan->at[1] == '.');
    const char *start = scan->at;
    fputc('"', scan->out);
    while (!ends_word(scan->at) && !(is_value && *scan->at == ';' && ends_word(scan->at + 1))) {
        if (is_variable(scan)) {
            copy_variable(scan);
            continue;
        }
        if (*scan->at == '=' && !may_have_equals) {
            break;
        }
        may_have_equals &= *scan->at != ';';
        if (*scan->at == '\\') {
            fputc('\\', scan->out);
        }
        advance(scan, true);
    }
    warn_if_cut(scan, start);
    const char *next = scan->at + strspn(scan->at, " \t");
    bool is_section = starts_with(start, "group ") && strcmp(scan->key, "topics") != 0 &&
                      strchr("\n#/}", *next) == NULL;
    if (is_value && !may_have_equals && (*next == '=' || *next == '{' || is_section)) {
        report_error(scan, scan->token_line, "%s: the value is missing, or needs quotes",
                     scan->key);
    } else if (is_value) {
        copy_detached_unit(scan, start);
    }
    fputc('"', scan->out);
}

// Records a key of a hook, check or service section, and reports an error if it is a duplicate.
// libconfuse would silently keep only the last value.
static void record_action_key(struct scan *scan)
{
    char entry[WORD_MAX + 2];
    struct brace *section = innermost(scan);
    size_t used = strlen(section->keys);
    snprintf(entry, sizeof entry, " %s ", scan->key);
    if (strstr(section->keys, entry) != NULL) {
        report_error(scan, scan->line, "%s is set twice in this section; %s", scan->key,
                     takes_list(scan->key) ? LIST_ADVICE : "remove one");
    }
    snprintf(section->keys + used, sizeof section->keys - used, "%s", entry);
}

static void copy_key(struct scan *scan)
{
    char key[WORD_MAX] = "";
    for (size_t len = 0; !ends_word(scan->at) && *scan->at != '=' && !starts_with(scan->at, "+=");
         len++) {
        if (len < sizeof key - 1) {
            key[len] = (char)(*scan->at == '_' ? '-' : tolower((unsigned char)*scan->at));
        }
        scan->at++;
    }
    const char *next = scan->at;
    while (blank_len(next) > 0) {
        next += blank_len(next);
    }
    bool follows_value = scan->line == scan->token_line && scan->key[0] != '\0';
    if (follows_value && !names_section(key) && !starts_with(next, "/*") &&
        (*next == '\0' || strchr("=+{(", *next) == NULL)) {
        report_error(scan, scan->line, "unexpected text after the value of %s; %s", scan->key,
                     advice_for(scan->key));
    }
    snprintf(scan->key, sizeof scan->key, "%.*s", WORD_MAX - 1, printable_text(key).text);
    fputs(key, scan->out);
}

// Warns if the quoted value that begins at `start` looks like a whole list. Events and voters may
// be separated by commas, and the text of a KEY=TEXT may have any.
static void warn_if_list(struct scan *scan, const char *start)
{
    const char *separator = start + 1 + strcspn(start + 1, " ,=\"'");
    bool has_several = *separator == ' ' || *separator == ',';
    if (strcmp(scan->key, "event") == 0 || strcmp(scan->key, "voters") == 0) {
        has_several &= memchr(start, ',', (size_t)(scan->at - start)) == NULL;
    }
    if (has_several && takes_list(scan->key)) {
        char where[PRINTABLE_MAX_BYTES];
        snprintf(where, sizeof where, "%s:%d", scan->name, scan->line);
        diagnostics_add(scan->warnings, where, "%s: the quoted text is one item; " LIST_ADVICE,
                        scan->key);
    }
}

static void copy_quoted_word(struct scan *scan)
{
    const char *start = scan->at;
    copy_quoted(scan);
    if (scan->position == VALUE) {
        warn_if_list(scan, start);
    } else if (scan->position == KEY) {
        bool is_stray = strchr(",]}\n", scan->at[strspn(scan->at, " \t")]) != NULL;
        if (is_stray && scan->line == scan->token_line && takes_list(scan->key)) {
            report_error(scan, scan->line, "unexpected text after the value of %s; " LIST_ADVICE,
                         scan->key);
        }
        scan->key[0] = '\0';
    }
}

static void copy_word(struct scan *scan)
{
    bool is_quoted = *scan->at == '"' || *scan->at == '\'';
    if (is_typographic_quote(scan->at)) {
        report_error(scan, scan->line, "typographic quotes are not allowed; use \" or '");
    }
    if (scan->follows_item && scan->line == scan->token_line) {
        report_error(
            scan, scan->line,
            "%s: separate the items with commas or line ends, and put one with blanks in quotes",
            scan->key);
    } else if (scan->follows_item && scan->has_semicolon) {
        report_error(scan, scan->token_line,
                     "%s: remove the ; from this item, or write a comment with #", scan->key);
    } else if (scan->follows_item) {
        fputc(',', scan->out);
    }
    if (scan->position == KEY && !is_quoted && !is_variable(scan)) {
        copy_key(scan);
    } else if (is_quoted) {
        copy_quoted_word(scan);
    } else {
        copy_unquoted(scan);
    }
    scan->position = scan->position == KEY ? TITLE : scan->position == VALUE ? KEY : scan->position;
}

// --- Punctuation ---------------------------------------------------------------------------------

static void open_brace(struct scan *scan)
{
    bool is_list = scan->position == VALUE || scan->position == ELEMENT;
    bool is_in_service =
        innermost(scan)->is_in_service || (!is_list && strcmp(scan->key, "service") == 0);
    if (is_list && (strcmp(scan->key, "peers") == 0 || strcmp(scan->key, "hosts") == 0)) {
        report_error(scan, scan->line, "%s takes no list; " OTHER_HOSTS_ADVICE, scan->key);
    }
    scan->depth++;
    *innermost(scan) = (struct brace){
        .line = scan->line,
        .is_in_service = is_in_service,
        .has_unique_keys = is_in_service || strcmp(scan->key, "on") == 0 ||
                           strcmp(scan->key, "check") == 0 || strcmp(scan->key, "watch") == 0};
    if (is_list) {
        scan->position = ELEMENT;
        return;
    }
    scan->key[0] = '\0';
    scan->position = KEY;
}

static void copy_punctuation(struct scan *scan)
{
    char c = *scan->at;
    if (scan->position == KEY && scan->key[0] != '\0' && strchr(",(=", c) != NULL) {
        report_error(scan, scan->line, "unexpected %c after the value of %s; %s", c, scan->key,
                     advice_for(scan->key));
    } else if (scan->follows_item && (c == '=' || c == '{')) {
        report_error(scan, innermost(scan)->line,
                     "%s: this list lacks its }, or an item with %c needs quotes", scan->key, c);
    } else if (c == '{') {
        open_brace(scan);
    } else if (c == '}') {
        scan->depth -= scan->depth > 0;
        scan->position = KEY;
    } else if (c == '(' || c == ')') {
        scan->position = c == '(' ? ELEMENT : KEY;
    } else if (c == '+') {
        advance(scan, true);
        scan->position = VALUE;
    } else if (c == '=') {
        if (scan->position == TITLE && names_section(scan->key)) {
            bool has_title = strcmp(scan->key, "group") == 0 || strcmp(scan->key, "ocf") == 0;
            report_error(scan, scan->line, "%s is a section, and takes no =; write %s%s { ... }",
                         scan->key, scan->key, has_title ? " NAME" : "");
        }
        if (innermost(scan)->has_unique_keys && scan->key[0] != '\0') {
            record_action_key(scan);
        }
        scan->position = VALUE;
    }
    advance(scan, true);
}

// Checks the syntax of include(...) here, because libconfuse leaks the arguments' memory if it
// finds a syntax error in them.
static void check_call_syntax(struct scan *scan, bool is_word)
{
    char c = *scan->at;
    if (scan->call == NO_CALL) {
        scan->call = c == '(' ? ARGUMENT : NO_CALL;
    } else if (c == ')') {
        scan->call = NO_CALL;
    } else if (scan->call == ARGUMENT ? is_word : c == ',') {
        scan->call = is_word ? SEPARATOR : ARGUMENT;
    } else {
        report_error(scan, scan->line, "must be include(\"FILE\")");
    }
}

static void scan_next(struct scan *scan)
{
    const char *at = scan->at;
    if (is_line_comment(scan)) {
        scan->at += strcspn(at, "\n");
    } else if (starts_with(at, "/*")) {
        skip_block_comment(scan);
    } else if (blank_len(at) > 0) {
        scan->at += blank_len(at);
    } else if (*at == '\n' || (*at == ';' && scan->position == KEY)) {
        advance(scan, false);
    } else {
        bool is_word = strchr("{}(),=", *at) == NULL && !starts_with(at, "+=");
        check_call_syntax(scan, is_word);
        if (is_word) {
            copy_word(scan);
        } else {
            copy_punctuation(scan);
        }
        fputc(' ', scan->out);
        scan->follows_item = is_word && scan->position == ELEMENT && scan->call == NO_CALL;
        scan->has_semicolon = scan->at > at && (*at == ';' || scan->at[-1] == ';');
        scan->token_line = scan->line;
    }
}

static void scan_all(struct scan *scan)
{
    scan->last_brace = strrchr(scan->at, '}');
    while (*scan->at != '\0') {
        scan_next(scan);
    }
    if (scan->call != NO_CALL) {
        report_error(scan, scan->token_line, "this ( is not closed: a ) is missing");
    }
    if (scan->position == VALUE) {
        report_error(scan, scan->token_line, "%s: the value is missing", scan->key);
    }
    if (scan->depth > 0 && scan->depth <= DEPTH_MAX) {
        report_error(scan, innermost(scan)->line, "this { is not closed: a } is missing");
    }
}

char *config_scan_normalize(const char *name, const char *text, bool is_for_services,
                            struct diagnostics *diagnostics, struct diagnostics *warnings)
{
    char *input = with_unix_line_ends(text), *output = NULL;
    size_t len;
    struct scan scan = {.name = name,
                        .at = input,
                        .line = 1,
                        .is_for_services = is_for_services,
                        .diagnostics = diagnostics,
                        .warnings = warnings};
    scan.out = input != NULL ? open_memstream(&output, &len) : NULL;
    if (scan.out != NULL) {
        scan_all(&scan);
    }
    if (scan.out == NULL || fclose(scan.out) != 0) {
        report_error(&scan, 1, "out of memory");
    }
    free(input);
    if (scan.has_failed) {
        free(output);
        return NULL;
    }
    return output;
}
