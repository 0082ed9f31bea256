#!/bin/sh
# SPDX-License-Identifier: MIT
# Uses the objects and locks of a strict group, and prepares a key and a backup.
# shellcheck disable=SC2016 # the commands' own shells expand these variables

try() {
    actorctl -s a.sock -g s "$@"
    echo "actorctl $*: $?"
}

try call counter/visits add 2
try read counter/visits get
try call dict/lamps set hall '{"on": true, "level": 0.1}'
try read dict/lamps get hall
try read dict/lamps get absent
try call dict/lamps no-such-operation
try lock till -- sh -c 'test "$ACTOR_TERM" -gt 0 && exit 9'
try lock door -- actorctl -s a.sock -g s lock door -- echo "two holders"
try epoch 5

actorctl -s a.sock -g s strict backup backup.db >/dev/null && stat -c '%n %a' backup.db
actorctl keygen | grep -cE '^[0-9a-f]{64}$'
actorctl keygen group.key >/dev/null && stat -c '%n %a' group.key
actorctl keygen group.key >/dev/null
