// SPDX-License-Identifier: MIT
// Replaces standalone.c in a build without --enable-standalone.
#include "standalone.h"

void standalone_init(void)
{
}

struct authorities standalone_authorities(void)
{
    return (struct authorities){0};
}
