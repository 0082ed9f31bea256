// SPDX-License-Identifier: MIT
// actord: the agent that represents this node in its groups.
#include "daemon.h"

int main(int argc, char **argv)
{
    return daemon_main(argc, argv);
}
