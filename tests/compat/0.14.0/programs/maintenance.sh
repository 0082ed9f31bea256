#!/bin/sh
# SPDX-License-Identifier: MIT
# Moves the steady role off a host, and checks the fencing token and what the hook received.
set -e

epoch() { actorctl -s "$1" -g g run --timeout 60 -- printenv ACTOR_EPOCH; }
steady_leader() { actorctl -s "$1" -g g status | cut -f 1,2,5 | tr '\t' ' '; }

grep -E '^ACTOR_(EVENT|GROUP|NODE)=' hook | sort
[ "$(sed -n 's/^ACTOR_EPOCH=//p' hook)" -gt 0 ] && echo "the hook has an epoch"

steady_leader a.sock
actorctl -s b.sock -g g handover --steady a >/dev/null || echo "a follower cannot hand over: $?"
actorctl -s a.sock -g g handover --steady absent >/dev/null || echo "an unknown node cannot take over: $?"

floor=$(($(actorctl -s a.sock -g g run --no-wait -- printenv ACTOR_EPOCH) + 1000000000))
actorctl -s b.sock -g g epoch "$floor" >/dev/null
actorctl -s a.sock -g g --timeout 60 handover --steady b >/dev/null
actorctl -s a.sock -g g is-leader || echo "a has stepped down: $?"
steady_leader a.sock
[ "$(epoch b.sock)" -gt "$floor" ] && echo "the epoch of b exceeds the floor"
