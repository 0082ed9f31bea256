#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Selects, schedules and counts the stages of ./check, which sources this file after setting `logs`.
: "${logs:?}"

# --- The table of stages ---

stage_names=()
declare -A tier_of lane_of title_of

# stage TIER LANE NAME TITLE
stage() {
    stage_names+=("$3")
    tier_of[$3]=$1 lane_of[$3]=$2 title_of[$3]=$4
}

list_stages() {
    local name
    for name in "${stage_names[@]}"; do
        printf '%-6s %-15s %s\n' "${tier_of[$name]}" "$name" "${title_of[$name]}"
    done
}

# select_stages [TIER|STAGE]...: sets `selected` to the stages, and `selected_tiers` to the whole tiers.
select_stages() {
    local word name named=" "
    selected=() selected_tiers=" "
    for word in "${@:-quick}"; do
        case $word in
            --list) list_stages && exit ;;
            all) selected_tiers+="quick rest " ;;
            quick | rest | long) selected_tiers+="$word " ;;
            *)
                if [[ " ${stage_names[*]} " != *" $word "* ]]; then
                    echo "check: there is no stage \"$word\". Name a tier (quick, rest, all, long) or stages:" >&2
                    list_stages >&2
                    exit 2
                fi
                named+="$word "
                ;;
        esac
    done
    for name in "${stage_names[@]}"; do
        [[ $named != *" $name "* && $selected_tiers != *" ${tier_of[$name]} "* ]] || selected+=("$name")
    done
}

is_selected() { [[ " ${selected[*]} " = *" $1 "* ]]; }

# has_tier TIER: whether any selected stage belongs to it.
has_tier() {
    local name
    for name in "${selected[@]}"; do
        [ "${tier_of[$name]}" != "$1" ] || return 0
    done
    return 1
}

# --- Helpers for the stages ---

# one NAME COMMAND...: a test that is one command.
one() {
    local name=$1
    shift
    if "$@"; then echo "ok $name"; else
        echo "not ok $name"
        return 1
    fi
}

# once NAME COMMAND...: runs the command at the first call in a run. Later calls wait for it, and get its
# output and status.
once() (
    local record=$state/$1.once
    shift
    exec 9>"$record.lock"
    flock 9
    if [ ! -e "$record" ]; then
        "$@" >"$record.log" 2>&1 9>&-
        echo $? >"$record"
    fi
    cat "$record.log"
    exit "$(<"$record")"
)

# defer NAME COMMAND...: schedules the rerun of a test that has missed a time bound.
defer() {
    printf '%s\t%s\n' "$current_stage: $1" "$(printf '%q ' "${@:2}")" >>"$state/late"
}

# cases [VARIABLE=VALUE]... RUNNER [ARGUMENT]...: runs cases through tests/system/runner.py, and defers
# the late ones until the machine is idle.
cases() {
    local late name status=0
    late=$(mktemp -p "$state")
    env "$@" --late-file "$late" || status=$?
    while read -r name; do
        defer "$name" env "$@" --no-rerun -k "^$name\$"
    done <"$late"
    return "$status"
}

# is_only_late LOG: whether every failure in the log of a Check program is a missed time bound.
is_only_late() {
    local failures bounds='not within [0-9]+ ms|not in time: |Test timeout expired|mosquitto does not run'
    bounds+="|the agents do not find each other|nothing comes through|it does not recover"
    bounds+="|localhost port [0-9]+: no answer"
    bounds+="|Assertion '([^']*stall_ns|now_ns\(\) - [a-z_]+) <|Assertion 'fake.connections >="
    failures=$(grep -aE '^[^ ]+:[0-9]+:[EF]:' "$1") || return 1
    ! grep -aqE 'Sanitizer|: runtime error: ' "$1" &&
        ! grep -avqE "^[^ ]+:[EF]:[^:]*:[^:]*:[0-9]+: (\(after this point\) )?($bounds)" <<<"$failures"
}

# harness BUILD [VARIABLE=VALUE]...: runs `make check` in build/check/BUILD and prints each test's log. A
# program that fails without a summary (a crash, a leak at exit) or is skipped counts as one test.
harness() (
    flock 9
    local build=$1 dir=$logs/$1 status=0 late=0 failed=0 result log name
    shift
    find "$dir/tests" -name '*.trs' -delete
    # Each test has 60 s and waits three times as long as usual, since other stages load the machine.
    export CK_DEFAULT_TIMEOUT=20 CK_TIMEOUT_MULTIPLIER=${CK_TIMEOUT_MULTIPLIER:-3}
    make -s -C "$dir" -j"${jobs:-1}" check "$@" 9>&- || status=$?
    while read -r result; do
        log=${result%.trs}.log name=${result%.trs} name=${name#"$dir"/}
        if grep -q '^:test-result: FAIL' "$result" && [ "${may_rerun:-}" ] && is_only_late "$log"; then
            echo "late $name"
            sed 's/Checks: /checks: /; s/:[EF]:/:late:/; s/^/    /' "$log"
            defer "$name" with CK_TIMEOUT_MULTIPLIER="$CK_TIMEOUT_MULTIPLIER" TSAN_OPTIONS="${TSAN_OPTIONS:-}" \
                harness "$build" "$@" TESTS="$name"
            late=1
            continue
        fi
        cat "$log"
        grep -q '^:test-result: PASS' "$result" && continue
        grep -q '^:test-result: SKIP' "$result" && echo "skip $name" && continue
        failed=1
        grep -qE 'Failures: [1-9]|Errors: [1-9]' "$log" || echo "not ok $name ended abnormally"
    done < <(find "$dir/tests" -name '*.trs' | sort)
    [ "$late" = 0 ] || status=$failed
    exit "$status"
) 9>"$logs/$1.tests"

# harness() for programs that depend on the real clock: defers those that only miss time bounds.
timed_harness() { may_rerun=yes harness "$@"; }

# with [VARIABLE=VALUE]... COMMAND...: env(1) for shell functions.
with() (
    while [[ $1 = *=* ]]; do
        export "${1?}"
        shift
    done
    "$@"
)

# --- Running the stages ---

# count LOG: prints the numbers of passed, failed, skipped and late tests.
count() {
    awk '
        /^ok / { p++ }
        /^not ok / { f++ }
        /^skip / { s++ }
        /^late / { l++ }
        /Checks: [0-9]+, Failures: [0-9]+, Errors: [0-9]+/ {
            gsub(/[^0-9 ]/, "")
            f += $(NF - 1) + $NF
            p += $(NF - 2) - $(NF - 1) - $NF
        }
        END { print p + 0, f + 0, s + 0, l + 0 }' "$1"
}

# reasons LOG: prints each failure with the first of its indented lines.
reasons() {
    awk '
        /^not ok |:[EFS]:/ { print; more = 12; next }
        /^ / && more > 0 { print; more--; next }
        { more = 0 }' "$1"
}

# run_stage NAME: runs it, stores its counts, and prints its report in one piece.
run_stage() {
    local current_stage=$1 log=$logs/$1.log start=$SECONDS p f s l status TIMEFORMAT="%U %S"
    { time "stage_$1" >"$log" 2>&1; } 2>"$state/$1.cpu"
    status=$?
    read -r p f s l < <(count "$log")
    if [ "$f" -eq 0 ] && { [ "$status" -ne 0 ] || [ $((p + s + l)) -eq 0 ]; }; then f=1; fi
    echo "$p $f $s" >"$state/$1.count"
    {
        echo "== $1: ${title_of[$1]}"
        echo "   $p passed, $f failed, $s skipped$([ "$l" -eq 0 ] || echo ", $l to rerun") in" \
            "$((SECONDS - start)) s, $(awk '{ print int($1 + $2) }' "$state/$1.cpu") s of CPU time"
        if [ "$f" -gt 0 ]; then
            reasons "$log" | sed 's/^/   ! /'
            tail -n 40 "$log" | sed 's/^/   | /'
            echo "   full log: ${log#"$PWD"/}"
        fi
    } >"$state/$1.report"
    cat "$state/$1.report"
}

# run_lane LANE: runs the selected stages of that lane that no other process has taken. Run each lane in a
# subshell of its own, or a stage would count the CPU time of another lane.
run_lane() {
    local name
    for name in "${selected[@]}"; do
        if [ "${lane_of[$name]}" = "$1" ] && mkdir "$state/$name.taken" 2>/dev/null; then
            run_stage "$name"
        fi
    done
}

stage_rerun() {
    local name command status=0
    while IFS=$'\t' read -r -u 3 name command; do
        echo "rerun of $name"
        eval "$command" 3<&- || status=1
    done 3<"$state/late"
    return "$status"
}

# total PASSED FAILED SKIPPED: prints the last line of a run.
total() { echo "$1 passed, $2 failed$([ "$3" -eq 0 ] || echo ", $3 skipped")"; }

summarize() {
    local name p f s passed=0 failed=0 skipped=0
    [ ! -e "$state/late" ] || cut -f 1 "$state/late" | sed 's/^/rerun alone after a missed time bound: /'
    for name in "${selected[@]}"; do
        read -r p f s < <(cat "$state/$name.count" || echo 0 1 0) # a stage that never ended has failed
        passed=$((passed + p)) failed=$((failed + f)) skipped=$((skipped + s))
        [ "$f" -eq 0 ] && continue
        echo "failed in $name:" # repeated here because the end of a long log is read first
        reasons "$logs/$name.log" | grep --no-group-separator -A1 -E '^not ok |:[EFS]:' | cut -c -200 |
            sed 's/^/   /'
    done
    echo "$passed $failed $skipped" >"$logs/total"
    total "$passed" "$failed" "$skipped"
    [ "$failed" -eq 0 ]
}

# Creates `state`, the directory for the locks and counts of this run.
begin_run() {
    mkdir -p "$logs"
    state=$(mktemp -d -p "$logs" run.XXXXXX)
    trap 'rm -r "$state"' EXIT
}

run_stages() {
    (
        renice -n 10 -p "$BASHPID" >/dev/null
        run_lane light
    ) &
    run_lane timed &
    run_lane timed &
    wait
    run_lane heavy &
    run_lane heavy &
    wait
    run_lane alone
    if [ -e "$state/late" ]; then
        stage rerun alone rerun "tests that missed a time bound, once more and alone"
        selected+=(rerun)
        run_stage rerun
    fi
    summarize
}
