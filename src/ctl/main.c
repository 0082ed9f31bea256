// SPDX-License-Identifier: MIT
// actorctl: queries and controls a running agent, and runs commands only while its node leads.
#include "commands.h"
#include "ctl/client/find_socket.h"
#include "ctl/cmd/rest.h"

#include <string.h>

int main(int argc, char **argv)
{
    struct args args;
    struct agent agent = {0};
    char error_text[ERROR_MAX_BYTES];
    if (argc > 1 && strcmp(argv[1], "--complete") == 0) {
        commands_complete(stdout, argc - 2, argv + 2);
        return STATUS_OK;
    }
    if (!commands_parse(&args, argc, argv, error_text, sizeof error_text)) {
        return fail(STATUS_USAGE, "%s", error_text);
    }
    if (args.wants_help) {
        commands_print_help(stdout);
        return STATUS_OK;
    }
    if (args.wants_version) {
        puts("actorctl " PACKAGE_VERSION);
        return STATUS_OK;
    }
    agent.group = args.group;
    agent.token_file = args.token_file;
    bool may_wait = args.command->agent == AGENT_AWAITED && !args.never_waits;
    if (args.command->agent != AGENT_UNUSED && !find_socket(&agent, args.socket, error_text) &&
        (agent.endpoint[0] != '\0' || !may_wait)) {
        return fail(STATUS_NO_AGENT, "%s", error_text);
    }
    return args.command->handler(&agent, &args);
}
