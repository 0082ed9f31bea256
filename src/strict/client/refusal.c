// SPDX-License-Identifier: MIT
// Builds the error message for an invalid call by comparing the call with the table of operations.
// The calling node builds the text itself: responses are replicated state, so they cannot contain
// text that may differ between releases.
#include "refusal.h"

#include "calls.h"

#include <stdio.h>
#include <string.h>

struct word_list {
    char text[256];
};

static void add_word(struct word_list *list, const char *word)
{
    size_t len = strlen(list->text);
    snprintf(list->text + len, sizeof list->text - len, "%s%s", len > 0 ? ", " : "", word);
}

static bool is_of_kind(const struct objects_operation *spec, const char *object)
{
    size_t len = strlen(spec->type);
    return strncmp(object, spec->type, len) == 0 && object[len] == '/';
}

static struct word_list list_kinds(void)
{
    struct word_list list = {""};
    const struct objects_operation *spec;
    for (size_t i = 0; (spec = objects_operation_at(i)) != NULL; i++) {
        if (i == 0 || strcmp(spec->type, objects_operation_at(i - 1)->type) != 0) {
            add_word(&list, spec->type);
        }
    }
    return list;
}

static struct word_list list_operations(const char *object, bool only_reads)
{
    struct word_list list = {""};
    const struct objects_operation *spec;
    for (size_t i = 0; (spec = objects_operation_at(i)) != NULL; i++) {
        if (is_of_kind(spec, object) && (spec->reads || !only_reads)) {
            add_word(&list, spec->name);
        }
    }
    return list;
}

static const struct objects_operation *find_operation(const char *object, const char *operation)
{
    const struct objects_operation *spec;
    for (size_t i = 0; (spec = objects_operation_at(i)) != NULL; i++) {
        if (is_of_kind(spec, object) && strcmp(spec->name, operation) == 0) {
            break;
        }
    }
    return spec;
}

static bool is_valid_name(const char *object)
{
    const char *name = strchr(object, '/') + 1;
    return name[0] != '\0' && strchr(name, '/') == NULL &&
           calls_is_well_formed(&(struct calls_request){.object = object, .operation = "get"});
}

static const char *ttl_range(const struct objects_operation *spec)
{
    for (int i = 0; i < spec->count; i++) {
        if (spec->arguments[i] == OBJECTS_ENTRY) {
            return "; ttl must be 1 s to 30 days";
        }
        if (spec->arguments[i] == OBJECTS_TAKE_LOCK) {
            return "; ttl must be 1 s to 1 hour";
        }
    }
    return "";
}

int refusal_explain(const char *object, const char *operation, bool is_read, char *text,
                    size_t size)
{
    char usage[128];
    const struct word_list operations = list_operations(object, is_read);
    const struct objects_operation *spec = find_operation(object, operation);
    if (operations.text[0] == '\0') {
        return snprintf(text, size, "unknown kind of object (use KIND/NAME, with one of %s)",
                        list_kinds().text);
    }
    if (!is_valid_name(object)) {
        return snprintf(text, size,
                        "invalid name (use KIND/NAME with one slash, at most %d bytes of UTF-8)",
                        OBJECTS_KEY_MAX);
    }
    if (spec == NULL) {
        bool is_printable =
            calls_is_well_formed(&(struct calls_request){.object = object, .operation = operation});
        return snprintf(text, size, "unknown operation \"%s\" (use %s)",
                        is_printable ? operation : "", operations.text);
    }
    if (is_read && !spec->reads) {
        return snprintf(
            text, size,
            "\"%s\" changes the object, so use \"call\", not \"read\" (read-only operations: %s)",
            operation, operations.text);
    }
    objects_usage(spec, usage, sizeof usage);
    return snprintf(text, size, "invalid arguments (use %s%s%s%s)", operation,
                    usage[0] != '\0' ? " " : " without arguments", usage, ttl_range(spec));
}
