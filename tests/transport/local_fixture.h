// SPDX-License-Identifier: MIT
// The conformance fixture for the local bus. conform_local.c runs the suite on it, and
// test_conformance.c on copies with planted faults.
#ifndef TESTS_LOCAL_FIXTURE_H
#define TESTS_LOCAL_FIXTURE_H

#include "conformance.h"

extern const struct conformance local_fixture;

#endif
