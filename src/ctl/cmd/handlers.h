// SPDX-License-Identifier: MIT
// The handlers of actorctl's commands, by source file. ../commands.c has a row for each.
#ifndef CTL_CMD_HANDLERS_H
#define CTL_CMD_HANDLERS_H

#include "args.h"
#include "ctl/client/http_request.h"

// Runs one actorctl command and returns the process's exit status.
typedef int command_fn(const struct agent *agent, const struct args *args);

// Defined in cmd_status.c.
command_fn cmd_status, cmd_members, cmd_watch;
// Defined in cmd_stations.c.
command_fn cmd_stations;
// Defined in cmd_check.c.
command_fn cmd_check;
// Defined in cmd_control.c.
command_fn cmd_value, cmd_set_enabled, cmd_drain, cmd_handover, cmd_epoch, cmd_away, cmd_set,
    cmd_tell, cmd_solo, cmd_forget;
// Defined in cmd_order.c.
command_fn cmd_order;
// Defined in cmd_debug.c.
command_fn cmd_why, cmd_record, cmd_decode;
// Defined in cmd_history.c.
command_fn cmd_history, cmd_notify;
// Defined in cmd_run.c.
command_fn cmd_run, cmd_lock, cmd_is_leader;
// Defined in ../shards/cmd_shards.c.
command_fn cmd_shards, cmd_shard_of;
// Defined in cmd_strict.c.
command_fn cmd_call, cmd_read, cmd_strict;
// Defined in cmd_handover.c, cmd_reload.c and cmd_keygen.c.
command_fn cmd_handover_steady, cmd_reload, cmd_keygen;
// Defined in ../service/cmd_serve.c, ../service/cmd_unit.c and ../vip/cmd_vip.c.
command_fn cmd_serve, cmd_unit, cmd_vip;

#endif
