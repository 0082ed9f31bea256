// SPDX-License-Identifier: MIT
// actorctl: queries and controls a running agent, and runs commands only while its node leads.
#include "ctl/client/find_socket.h"
#include "ctl/cmd/cmd_control.h"
#include "ctl/cmd/cmd_debug.h"
#include "ctl/cmd/cmd_handover.h"
#include "ctl/cmd/cmd_keygen.h"
#include "ctl/cmd/cmd_reload.h"
#include "ctl/cmd/cmd_run.h"
#include "ctl/cmd/cmd_status.h"
#include "ctl/cmd/cmd_strict.h"
#include "unit/cmd_unit.h"
#include "vip/cmd_vip.h"

#include <string.h>

static int carry_out(const struct agent *agent, const struct args *args)
{
    switch (args->command) {
    case COMMAND_STATUS:
        return (int)cmd_status(agent, args);
    case COMMAND_MEMBERS:
        return (int)cmd_members(agent, args);
    case COMMAND_WATCH:
        return (int)cmd_watch(agent, args);
    case COMMAND_VALUE:
    case COMMAND_ENABLE:
    case COMMAND_DISABLE:
    case COMMAND_DRAIN:
    case COMMAND_EPOCH:
    case COMMAND_AWAY:
    case COMMAND_SET:
    case COMMAND_TELL:
        return (int)cmd_control(agent, args);
    case COMMAND_HANDOVER:
        return (int)(args->is_steady ? cmd_handover_steady : cmd_control)(agent, args);
    case COMMAND_WHY:
        return (int)cmd_why(agent, args);
    case COMMAND_RECORD:
        return (int)cmd_record(agent, args);
    case COMMAND_DECODE:
        return (int)cmd_decode(agent, args);
    case COMMAND_RUN:
        return cmd_run(agent, args);
    case COMMAND_IS_LEADER:
        return cmd_is_leader(agent, args);
    case COMMAND_VIP:
#ifdef HAVE_MNL
        return cmd_vip(agent, args);
#else
        return (int)fail(STATUS_USAGE, "this build has no vip command: build it with libmnl");
#endif
    case COMMAND_UNIT:
        return cmd_unit(agent, args);
    case COMMAND_CALL:
    case COMMAND_READ:
        return (int)cmd_call(agent, args);
    case COMMAND_LOCK:
        return cmd_lock(agent, args);
    case COMMAND_STRICT:
        return (int)cmd_strict(agent, args);
    case COMMAND_RELOAD:
        return (int)cmd_reload(agent, args);
    case COMMAND_KEYGEN: // needs no agent
    case COMMANDS:
        break;
    }
    return STATUS_USAGE;
}

// A runner may start before its agent has made a socket.
static bool waits_for_agent(const struct args *args)
{
    return (args->command == COMMAND_RUN && !args->never_waits) || args->command == COMMAND_VIP ||
           args->command == COMMAND_UNIT;
}

int main(int argc, char **argv)
{
    struct args args;
    struct agent agent = {0};
    char why[ERROR_MAX_BYTES];
    if (argc > 1 && strcmp(argv[1], "--complete") == 0) {
        commands_complete(stdout, argc - 2, argv + 2);
        return STATUS_OK;
    }
    if (!commands_parse(&args, argc, argv, why, sizeof why)) {
        return (int)fail(STATUS_USAGE, why);
    }
    if (args.wants_help) {
        commands_print_help(stdout);
        return STATUS_OK;
    }
    if (args.wants_version) {
        puts("actorctl " PACKAGE_VERSION);
        return STATUS_OK;
    }
    if (args.command == COMMAND_KEYGEN) {
        return (int)cmd_keygen(args.count > 0 ? args.arguments[0] : NULL);
    }
    agent.group = args.group;
    agent.token_file = args.token_file;
    if (!find_socket(&agent, args.socket, why) &&
        (agent.endpoint[0] != '\0' || !waits_for_agent(&args))) {
        return (int)fail(STATUS_NO_AGENT, why);
    }
    return carry_out(&agent, &args);
}
