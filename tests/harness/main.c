// SPDX-License-Identifier: MIT
// The main() of the test programs. It has a file of its own, which the linker takes from the
// library only for a program that defines no main().
#include "test.h"

#include <libgen.h>

int main(int argc, char **argv)
{
    (void)argc;
    return test_run(basename(argv[0]));
}
