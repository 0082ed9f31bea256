// SPDX-License-Identifier: MIT
// actord: the agent that represents this node in its groups.
#include "base/os/standalone.h"
#include "daemon.h"

int main(int argc, char **argv)
{
    standalone_init();
    return daemon_main(argc, argv);
}
