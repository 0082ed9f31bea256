#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# For the tests of the runners, which set `logs` and ATTEMPTS, and exit with `failed`.
# shellcheck disable=SC2034 # they read `failed`
: "${logs:?}"

# expect NAME STATUS ATTEMPTS PATTERN COMMAND...: checks the status, the order of attempts and the output.
expect() {
    local name=$1 expected="$2: $3" pattern=$4 got
    shift 4
    : >"$ATTEMPTS"
    "$@" >"$logs/output" 2>&1
    got="$?: $(xargs <"$ATTEMPTS")"
    if [ "$got" = "$expected" ] && grep -q "$pattern" "$logs/output"; then echo "ok $name"; else
        echo "not ok $name"
        echo "    expected \"$expected\" and \"$pattern\", got \"$got\" and:"
        sed 's/^/    /' "$logs/output"
        failed=1
    fi
}

# watch_processes COMMAND...: reports whether all its processes end, by a lock that they inherit.
watch_processes() {
    local lock status=0
    lock=$(mktemp -p "$logs")
    (flock 8 && "$@") 8>"$lock" || status=$?
    flock --wait 30 "$lock" echo "no process remains"
    return "$status"
}
