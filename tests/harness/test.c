// SPDX-License-Identifier: MIT
#include "test.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static struct test_step *steps; // sorted by file and line
static bool needs_fork;         // a selected test needs a process of its own

// The state of test_suite() between two steps of one file.
static struct section {
    Suite *suite;
    const char *case_name; // NULL: each test is a case of its own
    struct test_fixture fixture;
    TCase *open_case; // takes the next test; NULL: that test begins a new case
} section;

static bool is_before(const struct test_step *a, const struct test_step *b)
{
    int order = strcmp(a->file, b->file);
    return order != 0 ? order < 0 : a->line < b->line;
}

// The list is sorted, because the order of constructors depends on the compiler and the linker.
void test_enlist(struct test_step *step)
{
    struct test_step **link = &steps;
    while (*link != NULL && is_before(*link, step)) {
        link = &(*link)->next;
    }
    step->next = *link;
    *link = step;
}

void test_use_case(const char *name)
{
    section.case_name = name;
    section.open_case = NULL;
}

void test_use_fixture(struct test_fixture fixture)
{
    section.fixture = fixture;
    section.open_case = NULL;
}

static void begin_case(const char *name)
{
    const struct test_fixture *fixture = &section.fixture;
    TCase *tests = tcase_create(name);
    if (fixture->is_unchecked) {
        tcase_add_unchecked_fixture(tests, fixture->set_up, fixture->tear_down);
    } else {
        tcase_add_checked_fixture(tests, fixture->set_up, fixture->tear_down);
    }
    if (fixture->timeout_s == TEST_NO_TIMEOUT) {
        tcase_set_timeout(tests, 0);
    } else if (fixture->timeout_s != 0) {
        tcase_set_timeout(tests, fixture->timeout_s);
    }
    suite_add_tcase(section.suite, tests);
    section.open_case = tests;
}

static bool is_selected(const TTest *test)
{
    const char *wanted = getenv("CK_RUN_CASE");
    const char *name = section.case_name != NULL ? section.case_name : test->name;
    return wanted == NULL || strcmp(wanted, name) == 0;
}

void test_add(struct test_options options)
{
    if (options.unless || !is_selected(options.test)) {
        return;
    }
    if (options.skip != NULL) {
        printf("skip %s: %s\n", options.test->name, options.skip);
        fflush(stdout); // or each forked test would print the line again
        return;
    }
    if (options.signal != 0) {
        needs_fork = true;
    }
    if (section.case_name == NULL) {
        begin_case(options.test->name);
    } else if (section.open_case == NULL) {
        begin_case(section.case_name);
    }
    int end = options.first + (options.loops != 0 ? options.loops : 1);
    tcase_add_loop_test_raise_signal(section.open_case, options.test, options.signal, options.first,
                                     end);
}

Suite *test_suite(const char *name)
{
    Suite *suite = suite_create(name);
    const char *file = "";
    for (const struct test_step *step = steps; step != NULL; step = step->next) {
        // A case and a fixture end with their file.
        if (strcmp(step->file, file) != 0) {
            file = step->file;
            section = (struct section){.suite = suite};
        }
        step->call();
    }
    return suite;
}

int test_run(const char *name)
{
    SRunner *runner = srunner_create(test_suite(name));
    if (needs_fork) {
        srunner_set_fork_status(runner, CK_FORK);
    }
    srunner_run_all(runner, CK_ENV);
    int failed = srunner_ntests_failed(runner);
    srunner_free(runner);
    return failed == 0 ? EXIT_SUCCESS : EXIT_FAILURE;
}
