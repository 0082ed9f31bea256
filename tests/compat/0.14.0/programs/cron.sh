#!/bin/sh
# SPDX-License-Identifier: MIT
# Jobs that run only on the leader: every exit status of is-leader, and those of run.
# shellcheck disable=SC2016 # the commands' own shells expand these variables

try() {
    actorctl "$@"
    echo "actorctl $*: $?"
}

try -s a.sock -g g is-leader
try -s b.sock -g g is-leader
try -s b.sock is-leader
try -s a.sock -g s is-leader
try -s a.sock -g g --json is-leader
try -s b.sock -g g --json is-leader
try -s a.sock -g absent is-leader
try -s a.sock -g g is-leader --no-such-option
try -s absent.sock -g g is-leader
try -s a.sock -g s is-leader --turn

try -s a.sock -g g run --no-wait -- sh -c 'test "$ACTOR_EPOCH" -gt 0 && test -n "$ACTOR_UNTIL" && echo "the job runs"'
try -s b.sock -g g run --no-wait -- echo "the job runs twice"
try -s a.sock -g g run --no-wait -- sh -c 'exit 7'
try -s a.sock -g g run --no-wait -- sh -c 'kill -TERM $$'
try -s a.sock -g g run --no-wait -- ./a.conf
try -s a.sock -g g run --no-wait -- ./absent
try -s a.sock -g g is-leader

actorctl -s b.sock disable >/dev/null
try -s b.sock -g g is-leader --turn
try -s b.sock -g g run --timeout 3 -- echo "the job runs twice"
actorctl -s b.sock -g g is-leader && echo "the job runs twice"
