#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Shows how far a long step has come. ./bootstrap and ./check source this file, and set `pipefail`.

# counted_make ARGUMENT...: runs make, after printing how many files it will compile.
counted_make() {
    echo "files to compile: $(make --dry-run "$@" 2>/dev/null | grep -c '"  CC  ')"
    make "$@"
}

# Erases the line of progress, so that other output can follow.
clear_progress() { [ ! -t 1 ] || printf '\r\033[K'; }

# describe_progress LOG FIRST_LINE: what the log says about counted_make, from that line on.
describe_progress() {
    awk -v first="$2" '
        NR < first { next }
        /^files to compile: / { total += $NF }
        /^  CC  / { done++ }
        END { if (total > 0) printf "compiled %d of %d files, ", done, total }' "$1"
}

# show_progress LABEL LOG FIRST_LINE: until its input ends. A terminal gets one line, which changes each second.
show_progress() {
    local start=$SECONDS interval=${PROGRESS_INTERVAL:-10} format='%s\n'
    [ ! -t 1 ] || interval=1 format='\r\033[K%s'
    while read -r -t "$interval" || [ $? -gt 128 ]; do
        # shellcheck disable=SC2059 # one of the two formats above
        printf "$format" "$1: $(describe_progress "$2" "$3")$((SECONDS - start)) s"
    done
    clear_progress
}

# with_progress LABEL LOG COMMAND...: appends the command's output to the log, and returns its status.
with_progress() {
    local first
    first=$(($(wc -l <"$2") + 1))
    # Only the subshell holds the pipe, so a server that the command leaves behind does not keep it open.
    (
        "${@:3}" >>"$2" 2>&1
        exit $?
    ) | show_progress "$1" "$2" "$first"
}
