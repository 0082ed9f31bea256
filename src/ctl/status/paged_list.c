// SPDX-License-Identifier: MIT
#include "paged_list.h"

enum { PATH_MAX_BYTES = 512 };

// Returns the page that follows `after`, or NULL with the exit status in `*status`.
static json_t *fetch_next_page(const struct agent *agent, const char *first_path, const char *after,
                               int *status)
{
    char path[2 * PATH_MAX_BYTES];
    char *escaped = curl_easy_escape(NULL, after, 0);
    if (escaped == NULL) {
        *status = fail(STATUS_REFUSED, "out of memory");
        return NULL;
    }
    snprintf(path, sizeof path, "%s&after=%s", first_path, escaped);
    curl_free(escaped);
    return rest_call(agent, "GET", path, NULL, status);
}

// Appends the rows of all pages to `rows`. Returns the last page, which has the newest counts,
// or NULL with the exit status in `*status`.
static json_t *fetch_rows(const struct agent *agent, const char *path, const char *key,
                          json_t *rows, int *status)
{
    json_t *page = rest_call(agent, "GET", path, NULL, status);
    while (page != NULL) {
        json_array_extend(rows, json_object_get(page, key));
        const char *after = rest_text(page, "next");
        if (after[0] == '\0') {
            break;
        }
        json_t *next = fetch_next_page(agent, path, after, status);
        json_decref(page);
        page = next;
    }
    return page;
}

int paged_list(const struct agent *agent, const struct args *args, const char *resource,
               const char *key,
               int (*print)(const struct args *args, const json_t *page, json_t *rows))
{
    char path[PATH_MAX_BYTES];
    int status = STATUS_USAGE;
    if (!rest_group_path(agent, args, resource, path, sizeof path, &status)) {
        return status;
    }
    json_t *rows = json_array();
    if (rows == NULL) {
        return fail(STATUS_REFUSED, "out of memory");
    }
    json_t *page = fetch_rows(agent, path, key, rows, &status);
    if (page != NULL) {
        status = print(args, page, rows);
    }
    json_decref(page);
    json_decref(rows);
    return status;
}
