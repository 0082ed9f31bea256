// SPDX-License-Identifier: MIT
#include "conformance.h"
#include "endpoints.h"
#include "harness/test.h"

Suite *conformance_suite(const struct conformance *its_fixture)
{
    fixture = its_fixture;
    return test_suite(fixture->name);
}

int conformance_run(const struct conformance *its_fixture)
{
    fixture = its_fixture;
    return test_run(fixture->name);
}
