// SPDX-License-Identifier: MIT
// Runs the conformance suite on the local bus.
#include "local_fixture.h"

int main(void)
{
    return conformance_run(&local_fixture);
}
