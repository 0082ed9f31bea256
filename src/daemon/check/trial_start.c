// SPDX-License-Identifier: MIT
#include "trial_start.h"

#include "daemon/config/named_files.h"
#include "daemon/config/raw_values.h"
#include "daemon/modules/modules.h"
#include "preflight.h"

#include <jansson.h>
#include <stdlib.h>
#include <unistd.h>

static json_t *examine(const struct settings *next, const struct settings *running)
{
    struct diagnostics errors = {0}, warnings = {0};
    json_t *result = named_files_survey(next);
    if (result != NULL) {
        preflight(next, &errors, &warnings);
        CALL_REVIEWS(check, next, running, &errors);
        named_files_add_problems(json_object_get(result, "problems"), &errors);
        diagnostics_clear(&warnings);
    }
    return result;
}

int trial_start_main(int argc, char **argv)
{
    static struct settings running, next;
    struct diagnostics errors = {0};
    json_t *result = NULL;
    if (settings_init(&running, &errors) && raw_values_load(running.raw_values, stdin)) {
        if (settings_read(&next, argc, argv, &errors)) {
            result = examine(&next, &running);
        } else if (errors.lines[0] != NULL) {
            result = json_pack("{s:s}", "invalid", printable_text(errors.lines[0]).text);
        }
        settings_free(&next);
    }
    bool is_written = ftruncate(STDIN_FILENO, 0) == 0 && lseek(STDIN_FILENO, 0, SEEK_SET) == 0 &&
                      json_dumpfd(result, STDIN_FILENO, 0) == 0;
    json_decref(result);
    diagnostics_clear(&errors);
    settings_free(&running);
    return is_written ? EXIT_SUCCESS : EXIT_FAILURE;
}
