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

static int carry_out(const struct agent *agent, const struct wishes *wishes)
{
    switch (wishes->command) {
    case COMMAND_STATUS:
        return (int)show_status(agent, wishes);
    case COMMAND_MEMBERS:
        return (int)show_members(agent, wishes);
    case COMMAND_WATCH:
        return (int)show_events(agent, wishes);
    case COMMAND_VALUE:
    case COMMAND_ENABLE:
    case COMMAND_DISABLE:
    case COMMAND_DRAIN:
    case COMMAND_EPOCH:
    case COMMAND_AWAY:
    case COMMAND_SET:
    case COMMAND_TELL:
        return (int)tell_agent(agent, wishes);
    case COMMAND_HANDOVER:
        return (int)(wishes->is_steady ? steady_handover : tell_agent)(agent, wishes);
    case COMMAND_WHY:
        return (int)inspect_why(agent, wishes);
    case COMMAND_RECORD:
        return (int)inspect_record(agent, wishes);
    case COMMAND_DECODE:
        return (int)inspect_packet(agent, wishes);
    case COMMAND_RUN:
        return cmd_run(agent, wishes);
    case COMMAND_IS_LEADER:
        return cmd_is_leader(agent, wishes);
    case COMMAND_VIP:
#ifdef HAVE_MNL
        return cmd_vip(agent, wishes);
#else
        return (int)fail(STATUS_USAGE, "this build has no vip command: build it with libmnl");
#endif
    case COMMAND_UNIT:
        return cmd_unit(agent, wishes);
    case COMMAND_CALL:
    case COMMAND_READ:
        return (int)share_call(agent, wishes);
    case COMMAND_LOCK:
        return cmd_lock(agent, wishes);
    case COMMAND_STRICT:
        return (int)share_strict(agent, wishes);
    case COMMAND_RELOAD:
        return (int)cmd_reload(agent, wishes);
    case COMMAND_KEYGEN: // needs no agent
    case COMMANDS:
        break;
    }
    return STATUS_USAGE;
}

// A runner may start before its agent has made a socket.
static bool waits_for_agent(const struct wishes *wishes)
{
    return (wishes->command == COMMAND_RUN && !wishes->never_waits) ||
           wishes->command == COMMAND_VIP || wishes->command == COMMAND_UNIT;
}

int main(int argc, char **argv)
{
    struct wishes wishes;
    struct agent agent = {0};
    char why[WHY_MAX_BYTES];
    if (argc > 1 && strcmp(argv[1], "--complete") == 0) {
        commands_complete(stdout, argc - 2, argv + 2);
        return STATUS_OK;
    }
    if (!commands_read(&wishes, argc, argv, why, sizeof why)) {
        return (int)fail(STATUS_USAGE, why);
    }
    if (wishes.wants_help) {
        commands_print_help(stdout);
        return STATUS_OK;
    }
    if (wishes.wants_version) {
        puts("actorctl " PACKAGE_VERSION);
        return STATUS_OK;
    }
    if (wishes.command == COMMAND_KEYGEN) {
        return (int)keygen(wishes.count > 0 ? wishes.arguments[0] : NULL);
    }
    agent.group = wishes.group;
    agent.token_file = wishes.token_file;
    if (!place_find(&agent, wishes.socket, why) &&
        (agent.place[0] != '\0' || !waits_for_agent(&wishes))) {
        return (int)fail(STATUS_NOBODY, why);
    }
    return carry_out(&agent, &wishes);
}
