// SPDX-License-Identifier: MIT
#include "job_settings.h"

#include "base/util/container_client.h"
#include "base/util/hash.h"
#include "base/util/lease_times.h"
#include "base/util/utf8.h"
#include "raw_values.h"

#include <inttypes.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#define LEASE_TEXT "10" // LEASE_DEFAULT_NS

enum { KEPT_BYTES = 48 }; // of a name that is too long; the rest has room for a hash and a number

void job_name(char name[JOB_NAME_BYTES], const char *host, const char *group, int number)
{
    char full[3 * JOB_NAME_BYTES], suffix[16] = "";
    if (number > 1) {
        snprintf(suffix, sizeof suffix, "-%d", number);
    }
    int len =
        snprintf(full, sizeof full, "%.*s@%s%s", (int)strcspn(host, "."), host, group, suffix);
    if (len < JOB_NAME_BYTES) {
        memcpy(name, full, (size_t)len + 1);
        return;
    }

    // The hash keeps names distinct that differ only in the part that is cut off.
    int kept = KEPT_BYTES;
    while (kept > 0 && utf8_lead_len((uint8_t)full[kept]) == 0) {
        kept--;
    }
    snprintf(name, JOB_NAME_BYTES, "%.*s~%08" PRIx32 "%.4s", kept, full, fnv1a32_text(full),
             suffix);
}

void job_local_name(char name[JOB_NAME_BYTES], const char *group, int number)
{
    char host[HOST_NAME_MAX + 1] = "";
    gethostname(host, sizeof host - 1);
    job_name(name, host, group, number);
}

static bool add_default(struct raw_values *raw_values, const char *name, const char *text)
{
    return raw_values_add(raw_values, option_by_name(name), FROM_PROFILE, NULL, JOB_DEFAULT, text);
}

bool job_settings_add_profile(struct raw_values *raw_values)
{
    if (raw_values->command == NULL || raw_values_text(raw_values, "profile") != NULL) {
        return true;
    }
    return add_default(raw_values, "profile", "minimal");
}

static bool is_given(const struct settings *settings, const char *name)
{
    const struct option_def *setting = option_by_name(name);
    const char *group = setting->is_per_group ? settings->groups[0].name : NULL;
    for (int i = 0; i < settings->raw_values->count; i++) {
        const struct raw_value *raw = &settings->raw_values->all[i];
        if (raw->setting == setting && raw->rank != FROM_PROFILE &&
            raw_values_is_effective(settings->raw_values, raw, group)) {
            return true;
        }
    }
    return false;
}

static void apply_default(struct settings *settings, const char *name, const char *text,
                          struct diagnostics *errors)
{
    const char *error = "out of memory";
    if (add_default(settings->raw_values, name, text)) {
        error = option_apply(option_by_name(name), settings, &settings->groups[0], text);
    }
    if (error != NULL) {
        diagnostics_add(errors, printable_text(text).text, "%s; set --%s", error, name);
    }
}

static void add_defaults(struct settings *settings, struct diagnostics *errors)
{
    const struct group_settings *group = &settings->groups[0];
    settings->has_default_name = !is_given(settings, "name");
    if (settings->has_default_name) {
        char name[JOB_NAME_BYTES];
        job_local_name(name, group->name, 1);
        apply_default(settings, "name", name, errors);
    }

    // Where the cycle or the gap does not allow this lease, that of the profile stays.
    struct actor_times times;
    actor_config_times(group->config, &times);
    bool fits = LEASE_DEFAULT_NS >= 2 * times.gap_ns &&
                LEASE_DEFAULT_NS <= 2 * (times.cycle_ns + times.gap_ns);
    if (fits && !is_given(settings, "profile") && !is_given(settings, "lease")) {
        apply_default(settings, "lease", LEASE_TEXT, errors);
    }
}

static const char *base_name(const char *path)
{
    const char *slash = strrchr(path, '/');
    return slash != NULL ? slash + 1 : path;
}

// Returns the name of the program, or of the one that sudo runs. Returns "" if there is none.
static const char *find_program(char *const *words)
{
    if (strcmp(base_name(*words), "sudo") != 0) {
        return base_name(*words);
    }
    for (words++; *words != NULL && (**words == '-' || strchr(*words, '=') != NULL); words++) {
        const char *word = *words;
        bool has_value = strcmp(word, "--user") == 0 || strcmp(word, "--group") == 0;
        if (word[0] == '-' && word[1] != '-') {
            const char *letter = strpbrk(word, "CDgpRrTtUu");
            has_value = letter != NULL && letter[1] == '\0';
        }
        if (has_value && words[1] != NULL) {
            words++;
        }
    }
    return *words != NULL ? base_name(*words) : "";
}

// A container is a child of its engine, so the runner's SIGKILL reaches only the client.
static void warn_of_container(const struct settings *settings)
{
    static const char *const clients[] = {"docker", "docker-compose", "podman", "podman-compose"};

    // The runner labels such a container, and kills it through the engine.
    if (container_client_run_words(settings->command) > 0) {
        return;
    }

    for (size_t i = 0; i < sizeof clients / sizeof *clients; i++) {
        if (strcmp(find_program(settings->command), clients[i]) == 0) {
            diagnostics_add(&settings->raw_values->warnings, "the command",
                            "actord can kill %s but not its container, which may then run on two "
                            "hosts; begin the command with `docker run` or `podman run`, run "
                            "actord inside the container, or declare a service with `container`",
                            clients[i]);
        }
    }
}

static const char *find_absence(void)
{
#ifdef HAVE_CURL
    return part_absence(PART_SERVICE);
#else
    return part_absence(PART_SERVICE) != NULL
               ? part_absence(PART_SERVICE)
               : "this build has no actorctl (configured --without-curl)";
#endif
}

static const char *find_objection(const struct settings *settings)
{
    if (find_absence() != NULL) {
        return find_absence();
    }
    if (!is_given(settings, "transport")) {
        return "it needs --transport, such as mqtt://HOST; without one, every host would run it";
    }
    if (settings->group_count != 1 ||
        (settings->raw_values->groups == 0 && !is_given(settings, "group"))) {
        return "it needs exactly one --group, the same on all hosts that share the command";
    }
    if (settings->is_station) {
        return "a station never leads, so it would never run; use another --profile";
    }
    if (settings->groups[0].never_leads) {
        return "with `never`, this node would never run it; remove that setting";
    }
    return NULL;
}

void job_settings_complete(struct settings *settings, struct diagnostics *errors)
{
    settings->command = settings->raw_values->command;
    if (errors->count > 0) {
        return;
    }
    if (settings->command == NULL) {
        if (is_given(settings, "grace")) {
            diagnostics_add(errors, "--grace", "this needs a command after --");
        }
        if (settings->restarts_job) {
            diagnostics_add(errors, "--restart", "this needs a command after --");
        }
        return;
    }

    const char *objection = find_objection(settings);
    if (objection != NULL) {
        diagnostics_add(errors, "the command", "%s", objection);
    } else {
        add_defaults(settings, errors);
        warn_of_container(settings);
    }
}
