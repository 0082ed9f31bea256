// SPDX-License-Identifier: MIT
// actorctl: queries and controls a running agent, and runs commands only while its node leads.
#include "base/os/standalone.h"
#include "commands.h"
#include "ctl/client/find_socket.h"
#include "ctl/cmd/cmd_check.h"
#include "ctl/cmd/rest.h"

#include <string.h>

// A monitoring system reads only standard output, and would take status 2 for a failed group.
static int fail_early(const struct args *args, int status, const char *error_text)
{
    bool is_check = args->command != NULL && args->command->handler == cmd_check;
    return is_check ? check_print_unknown(error_text) : fail(status, "%s", error_text);
}

int main(int argc, char **argv)
{
    struct args args;
    struct agent agent = {0};
    char error_text[ERROR_MAX_BYTES];
    standalone_init();
    if (argc > 1 && strcmp(argv[1], "--complete") == 0) {
        commands_complete(stdout, argc - 2, argv + 2);
        return STATUS_OK;
    }
    if (!commands_parse(&args, argc, argv, error_text, sizeof error_text)) {
        return fail_early(&args, STATUS_USAGE, error_text);
    }
    if (args.wants_help) {
        commands_print_help_of(stdout, args.command);
        return STATUS_OK;
    }
    if (args.wants_usage) {
        commands_print_usage(stdout);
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
        return fail_early(&args, STATUS_NO_AGENT, error_text);
    }
    return args.command->handler(&agent, &args);
}
