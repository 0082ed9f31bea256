#!/bin/sh
# SPDX-License-Identifier: MIT
# The shard of a key, the environment of a shard's command, and the statuses of check and solo.
# shellcheck disable=SC2016 # the command's own shell expands these variables

try() {
    actorctl "$@" >/dev/null
    echo "actorctl $*: $?"
}

actorctl shard-of 64 door yard
actorctl shard-of door,yard,gate camera-1 camera-2
try shard-of 0 door
try -s a.sock -g s check
try -s absent.sock --timeout 1 check
try -s a.sock -g g solo
try -s a.sock -g g solo --lose-quorum

actorctl -s a.sock -g g run --shards door,yard -- sh -c \
    'echo "$ACTOR_SHARD $ACTOR_SHARD_NUMBER $ACTOR_SHARD_COUNT" >"$ACTOR_SHARD.shard"; exec sleep 60' &
until [ -s door.shard ] && [ -s yard.shard ]; do sleep 0.1; done
cat door.shard yard.shard
kill $!
wait $!
echo "run --shards: $?"
