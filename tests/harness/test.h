// SPDX-License-Identifier: MIT
// Tests that register themselves, on top of Check. A test program needs no list and no main():
//
//     FIXTURE(.set_up = open_store, .tear_down = close_store);
//
//     CASE("L1: wait");
//
//     TEST(newcomer_waits_for_a_lease)
//     {
//         ck_assert(...);
//     }
//
//     TEST(bad_name_is_refused, .loops = sizeof bad / sizeof *bad)
//     {
//         ck_assert(!is_name(bad[_i]));
//     }
//
// Tests run in the order of their files' names and their lines. Options are evaluated when the
// suite is made, so they may depend on the environment, or on what main() has prepared. A file with
// tests must be among the program's sources, because the linker would not take it from a library.
#ifndef TESTS_HARNESS_TEST_H
#define TESTS_HARNESS_TEST_H

#include <check.h>
#include <stdbool.h>

// TEST(name, options...) defines and registers a test. The options are those of test_options.
#define TEST(...) TEST_DEFINE(__VA_ARGS__, )

// TEST_AGAIN(name, options...); registers a test from above once more, usually in another case.
#define TEST_AGAIN(...) TEST_STEP(__LINE__, test_add((struct test_options){.test = __VA_ARGS__}))

// CASE("name"); names the case of the tests below it, up to the next CASE of the file. CK_RUN_CASE
// selects by this name, which may recur. A test without a CASE above it is a case of its own name.
#define CASE(name) TEST_STEP(__LINE__, test_use_case(name))

// FIXTURE(options...); applies to the tests below it, up to the next FIXTURE of the file. The
// options are those of test_fixture.
#define FIXTURE(...) TEST_STEP(__LINE__, test_use_fixture((struct test_fixture){__VA_ARGS__}))

struct test_options {
    const TTest *test; // set by the macro
    int loops;         // the number of runs, in which `_i` counts up; 0: one run
    int first;         // the value of `_i` in the first run
    int signal;        // the signal that must end the test; the program then ignores CK_FORK=no
    bool unless;       // the test does not apply, and is left out without a word
    const char *skip;  // why the test cannot run here, which ./check counts as a skip; or NULL
};

enum { TEST_NO_TIMEOUT = -1 };

struct test_fixture {
    void (*set_up)(void);    // runs before each test, in the test's process; may be NULL
    void (*tear_down)(void); // runs after each test that has not failed; may be NULL
    bool is_unchecked;       // both run once around the case instead, in the parent process
    int timeout_s;           // for each run of a test; 0: Check's default; or TEST_NO_TIMEOUT
};

// Returns a new suite of all tests in the program. The caller owns it.
Suite *test_suite(const char *name);

// Runs all tests in the program, and returns the exit status. A program that must prepare something
// for its tests defines its own main(), which ends with this call.
int test_run(const char *name);

// --- Only for the macros above ---

// One use of a macro. A constructor enlists it, and test_suite() calls it.
struct test_step {
    const char *file;
    int line;
    void (*call)(void);
    struct test_step *next;
};

void test_enlist(struct test_step *step);
void test_add(struct test_options options);
void test_use_case(const char *name);
void test_use_fixture(struct test_fixture fixture);

#define TEST_DEFINE(name, ...)     \
    static const TTest *(name);    \
    TEST_AGAIN(name, __VA_ARGS__); \
    START_TEST(name)

// The first macro expands __LINE__, so that the second can paste it. The last declaration takes the
// caller's semicolon.
#define TEST_STEP(line, statement) TEST_STEP_AT(line, statement)
#define TEST_STEP_AT(line, statement)                                            \
    static void test_step_##line(void)                                           \
    {                                                                            \
        statement;                                                               \
    }                                                                            \
    __attribute__((constructor)) static void test_enlist_##line(void)            \
    {                                                                            \
        static struct test_step step = {__FILE__, line, test_step_##line, NULL}; \
        test_enlist(&step);                                                      \
    }                                                                            \
    struct test_step

#endif
