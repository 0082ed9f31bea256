// SPDX-License-Identifier: MIT
#include "inspection.h"

#include "base/os/clock.h"
#include "base/os/ip_prefix.h"
#include "digests.h"
#include "loadable.h"
#include "service/host/unit/unit_files.h"

#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/param.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#define VALIDATE_S 60               // between two tests of a service without `ready`
#define RETEST_NS (10 * NS_PER_S)   // after a failed test, so that a repair shows soon
#define PROGRAMS_NS (10 * NS_PER_S) // between two looks at the programs
#define COMPARE_NS (30 * NS_PER_S)  // between two readings of the files
#define READ_MAX_NS (10 * NS_PER_S) // for each file or directory

static const char *text_of(const json_t *object, const char *key)
{
    return json_string_value(json_object_get(object, key));
}

// --- Rounds --------------------------------------------------------------------------------------

// Returns true in the child, which writes its results to `service->draft`.
static bool fork_round(struct round *round, int64_t interval_ns)
{
    pid_t pid = fork();
    if (pid >= 0) {
        setpgid(pid, pid);
        *round = (struct round){.pid = pid, .due_ns = clock_boottime_ns() + interval_ns};
    }
    return pid == 0 && prctl(PR_SET_PDEATHSIG, SIGKILL) == 0;
}

// SIGALRM ends the round, so the draft must first say what that means.
static void limit_step(int64_t timeout_ns)
{
    signal(SIGALRM, SIG_DFL);
    alarm((unsigned)((timeout_ns + NS_PER_S - 1) / NS_PER_S));
}

// The round itself blocks SIGTERM, so a test's program may clean up until its timeout.
static void abort_round(struct round *round)
{
    if (round->pid != 0 && !round->is_aborted) {
        kill(-round->pid, SIGTERM);
        round->is_aborted = true;
    }
}

// Returns whether the round has just ended with a result. The executor may have reaped the child
// already.
static bool collect_round(struct round *round)
{
    if (round->pid == 0 || waitpid(round->pid, NULL, WNOHANG) == 0) {
        return false;
    }
    kill(-round->pid, SIGKILL);
    round->pid = 0;
    return !round->is_aborted;
}

static bool is_due(const struct round *round)
{
    return round->pid == 0 && clock_boottime_ns() >= round->due_ns;
}

// --- Tests ---------------------------------------------------------------------------------------

// Whether a parameter of the OCF resource lies in the subnet of a floating address.
static bool needs_address(const json_t *ocf, const json_t *addresses)
{
    const char *name;
    json_t *value;
    bool needs_any = false;
    json_object_foreach(json_object_get(ocf, "params"), name, value)
    {
        for (size_t i = 0; i < json_array_size(addresses); i++) {
            struct ip_prefix subnet, address;
            needs_any |=
                ip_prefix_parse(&address, json_string_value(value)) == NULL &&
                ip_prefix_parse(&subnet, json_string_value(json_array_get(addresses, i))) == NULL &&
                subnet.family == address.family && ip_prefix_contains(&subnet, address.bytes);
        }
    }
    return needs_any;
}

// Returns the OCF resource that can be validated on a standby, or NULL. Agents fail without the
// data or the address that an earlier resource provides.
static json_t *find_validated(const json_t *definition, bool *follows_addresses)
{
    const json_t *resources = json_object_get(definition, "resources");
    const json_t *addresses = json_object_get(json_array_get(resources, 0), "addresses");
    json_t *first = json_array_get(resources, addresses != NULL ? 1 : 0);
    *follows_addresses = addresses != NULL;
    return text_of(first, "provider") != NULL && !needs_address(first, addresses) ? first : NULL;
}

// Ends the round unless the result is better than `worst`. Changes the environment or the user.
static void run_test(struct service *service, struct resource *resource, const char *subject,
                     enum resource_status worst)
{
    char *unready = service->draft.unready;
    snprintf(resource->name, sizeof resource->name, "%s", resource_text(resource, "name"));
    resource->kind->init(resource);
    snprintf(unready, SERVICE_FINDING_BYTES, "%.100s has timed out", subject);
    limit_step(resource_timeout_ns(resource, "validate-all"));
    if (resource->kind->test(resource) >= worst) {
        snprintf(unready, SERVICE_FINDING_BYTES, "%.100s fails (%.90s)", subject, resource->cause);
        _exit(0);
    }
}

// Ends the round if a unit lacks a file. Unless the service is up, only the first resource after
// the addresses is tested, because it may provide the files of the others.
static void test_units(const json_t *resources, bool is_up, char unready[SERVICE_FINDING_BYTES])
{
    for (size_t i = 0; i < json_array_size(resources); i++) {
        const json_t *resource = json_array_get(resources, i);
        const char *name = text_of(resource, "name");
        limit_step(READ_MAX_NS);
        const char *missing =
            strcmp(text_of(resource, "kind"), "unit") == 0 ? unit_missing_file(name) : NULL;
        if (missing != NULL) {
            snprintf(unready, SERVICE_FINDING_BYTES, "unit %.60s cannot run (%.100s is missing)",
                     name, missing);
            _exit(0);
        }
        if (!is_up && json_object_get(resource, "addresses") == NULL) {
            return;
        }
    }
}

// Ends the round if the command or a check could not be started. Changes the user. Unless the
// service is up, a program that follows an OCF resource may be on a disk that is not mounted.
static void test_programs(const json_t *resources, bool is_up, char unready[SERVICE_FINDING_BYTES])
{
    static struct resource resource;
    char subject[32] = "exec";
    bool follows_ocf = false;
    int checks = 0;
    snprintf(unready, SERVICE_FINDING_BYTES, "the search for its user and programs has timed out");
    test_units(resources, is_up, unready);
    limit_step(READ_MAX_NS);
    for (size_t i = 0; i < json_array_size(resources); i++) {
        resource.definition = json_array_get(resources, i);
        resource.kind = &exec_kind;
        follows_ocf |= !is_up && resource_text(&resource, "provider") != NULL;
        if (strcmp(resource_text(&resource, "kind"), "check") == 0) {
            resource.kind = &check_kind;
            snprintf(subject, sizeof subject, "check number %d", ++checks);
        }
        const char *program =
            json_string_value(json_array_get(json_object_get(resource.definition, "exec"), 0));
        const char *defect = resource_assume_user(&resource) ? NULL : resource.cause;
        if (defect == NULL && program != NULL && !follows_ocf) {
            defect = loadable_defect(program);
        }
        if (defect != NULL) {
            snprintf(unready, SERVICE_FINDING_BYTES, "%s cannot run (%.120s)", subject, defect);
            _exit(0);
        }
    }
}

// A check is named by its number, because its command may contain a secret.
static _Noreturn void run_tests(struct service *service, const json_t *definition)
{
    static struct resource resource = {.kind = &ocf_kind};
    const json_t *checks = json_object_get(definition, "ready");
    char subject[RESOURCE_NAME_BYTES];
    bool follows_addresses;
    if ((resource.definition = find_validated(definition, &follows_addresses)) != NULL) {
        snprintf(subject, sizeof subject, "the validation of ocf %s",
                 resource_text(&resource, "name"));
        // Its configuration file may name an address, so then only a missing program counts.
        run_test(service, &resource, subject,
                 follows_addresses ? RESOURCE_ABSENT : RESOURCE_FAILED);
    }
    test_programs(json_object_get(definition, "resources"), false, service->draft.unready);
    for (size_t i = 0; i < json_array_size(checks); i++) {
        resource.kind = &check_kind;
        resource.definition = json_array_get(checks, i);
        snprintf(subject, sizeof subject, "`ready` check number %zu", i + 1);
        run_test(service, &resource, subject, RESOURCE_FAILED);
    }
    service->draft.unready[0] = '\0';
    _exit(0);
}

static void set_unready(struct inspection *inspection, const struct service *service,
                        const char *text)
{
    if (strcmp(inspection->unready, text) != 0) {
        service_log(service, "this host is %s%s", text[0] != '\0' ? "not ready: " : "ready again",
                    text);
        snprintf(inspection->unready, sizeof inspection->unready, "%s", text);
        inspection->results++;
    }
}

static int64_t interval_of(const json_t *checks)
{
    double shortest_s = json_array_size(checks) > 0 ? INT32_MAX : VALIDATE_S;
    for (size_t i = 0; i < json_array_size(checks); i++) {
        shortest_s = MIN(shortest_s,
                         json_number_value(json_object_get(json_array_get(checks, i), "interval")));
    }
    return (int64_t)(shortest_s * 1e9);
}

// A leader keeps its last result until the service runs, which is the better test.
static void update_test(struct inspection *inspection, struct service *service, bool is_up)
{
    const json_t *checks = json_object_get(inspection->definition, "ready");
    struct round *round = &inspection->test;
    bool has_result = collect_round(round), follows_addresses;
    // A hand-over waits for `ready` and a validation, but not for the search for programs.
    bool is_awaited = json_array_size(checks) > 0 ||
                      find_validated(inspection->definition, &follows_addresses) != NULL;
    if (!is_awaited) {
        inspection->tests = 0;
    }
    if (service_is_locked_by_other(service, LOCK_KEEPER)) {
        abort_round(round);
        round->due_ns = 0;
        if (is_up) {
            set_unready(inspection, service, "");
        }
    } else if (has_result) {
        set_unready(inspection, service, service->draft.unready);
        inspection->tests = is_awaited ? (int)(inspection->answering % INT32_MAX) + 1 : 0;
        inspection->is_tested = true;
        inspection->results++;
        if (inspection->unready[0] != '\0') {
            round->due_ns = MIN(round->due_ns, clock_boottime_ns() + RETEST_NS);
        }
    } else if (is_due(round)) {
        inspection->answering = inspection->requests;
        snprintf(service->draft.unready, SERVICE_FINDING_BYTES, "the test was killed");
        if (fork_round(round, interval_of(checks))) {
            run_tests(service, inspection->definition);
        }
    }
}

// A running service outlives its program, so the leader looks too. On a standby, a change brings
// the next test forward.
static void update_programs(struct inspection *inspection, struct service *service, bool is_up)
{
    char *defect = service->draft.programs;
    if (collect_round(&inspection->programs) && inspection->is_broken != (defect[0] != '\0')) {
        inspection->is_broken = defect[0] != '\0';
        inspection->test.due_ns = 0;
        inspection->results++;
        if (is_up && inspection->is_broken) {
            service_log(service, "the next start would fail: %s", defect);
        }
    }
    if (is_due(&inspection->programs) && fork_round(&inspection->programs, PROGRAMS_NS)) {
        test_programs(json_object_get(inspection->definition, "resources"), is_up, defect);
        defect[0] = '\0';
        _exit(0);
    }
}

// --- Comparison ----------------------------------------------------------------------------------

__attribute__((format(printf, 3, 4))) static void add_digest(json_t *list, uint32_t digest,
                                                             const char *format, ...)
{
    char name[SERVICE_FINDING_BYTES];
    va_list args;
    va_start(args, format);
    vsnprintf(name, sizeof name, format, args);
    va_end(args);
    json_array_append_new(list, json_pack("{s:o, s:I}", "name", service_plain_text(name), "digest",
                                          (json_int_t)digest));
}

// A check often names the host's own address, so it counts as an argument.
static json_t *list_digests(const json_t *definition, const struct service *service)
{
    bool has_arguments = json_is_true(json_object_get(definition, "compare_arguments"));
    json_t *list = json_array(), *item;
    int checks = 0;
    size_t i;
    json_array_foreach(json_object_get(definition, "resources"), i, item)
    {
        const json_t *addresses = json_object_get(item, "addresses");
        const char *kind = text_of(item, "kind"),
                   *address = json_string_value(json_array_get(addresses, 0));
        uint32_t digest = digest_of_resource(item, has_arguments);
        if (strcmp(kind, "check") != 0) {
            add_digest(list, digest, "%s %s%s", kind,
                       address != NULL ? address : text_of(item, "name"),
                       json_array_size(addresses) > 1 ? " or a further address" : "");
        } else if (has_arguments) {
            add_digest(list, digest, "check number %d", ++checks);
        }
    }
    json_array_foreach(json_object_get(definition, "compare"), i, item)
    {
        uint32_t digest = service->draft.files[i].digest;
        add_digest(list, digest, digest != 0 ? "%s" : "%.140s (%s)", json_string_value(item),
                   strerror(service->draft.files[i].error));
    }
    return list;
}

static _Noreturn void read_files(struct service *service, const json_t *paths)
{
    for (size_t i = 0; i < json_array_size(paths); i++) {
        limit_step(READ_MAX_NS);
        service->draft.files[i].digest =
            digest_of_path(json_string_value(json_array_get(paths, i)));
        service->draft.files[i].error = errno;
    }
    _exit(0);
}

static void update_comparison(struct inspection *inspection, struct service *service)
{
    const json_t *definition = inspection->definition,
                 *paths = json_object_get(definition, "compare");
    struct round *round = &inspection->comparison;
    bool has_files = json_array_size(paths) > 0;
    if (collect_round(round) || (!has_files && is_due(round))) {
        bool is_compared = !json_is_false(json_object_get(definition, "compare_hosts"));
        json_decref(inspection->digests);
        inspection->digests = is_compared ? list_digests(definition, service) : NULL;
        inspection->results++;
        round->due_ns = has_files ? round->due_ns : INT64_MAX;
    } else if (is_due(round)) {
        for (int i = 0; i < SERVICE_FILES_MAX; i++) {
            service->draft.files[i] = (struct file_digest){.error = ETIMEDOUT};
        }
        if (fork_round(round, COMPARE_NS)) {
            read_files(service, paths);
        }
    }
}

// --- Interface -----------------------------------------------------------------------------------

void inspection_update(struct inspection *inspection, struct service *service, bool is_up)
{
    json_t *definition = service_read(service, &inspection->version);
    unsigned requests = service->view.test_requests;
    if (definition != NULL || requests != inspection->requests) {
        inspection->requests = requests;
        inspection->test.due_ns = inspection->programs.due_ns = inspection->comparison.due_ns = 0;
    }
    if (definition != NULL && !json_equal(definition, inspection->definition)) {
        abort_round(&inspection->test);
        abort_round(&inspection->programs);
        abort_round(&inspection->comparison);
    }
    if (definition != NULL) {
        json_decref(inspection->definition);
        inspection->definition = definition;
        inspection->generation = clock_boottime_ns();
        inspection->results++;
    }
    if (inspection->definition != NULL) {
        update_programs(inspection, service, is_up);
        update_test(inspection, service, is_up);
        update_comparison(inspection, service);
    }
}

void inspection_close(struct inspection *inspection)
{
    abort_round(&inspection->test);
    abort_round(&inspection->programs);
    abort_round(&inspection->comparison);
    json_decref(inspection->definition);
    json_decref(inspection->digests);
}
