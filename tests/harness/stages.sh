#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Selects, schedules and counts the stages of ./check, which sources this file after setting `logs`.
: "${logs:?}"
# shellcheck source=build-aux/progress.sh
. build-aux/progress.sh
# shellcheck source=tests/harness/resume.sh
. tests/harness/resume.sh

# --- The table of stages ---

stage_names=()
declare -A tier_of lane_of builds_of title_of
inconclusive_max=3 # in one run, as in tests/harness/clock.py
allowed_skips=tests/harness/allowed_skips.txt

# stage TIER LANE BUILDS NAME TITLE: BUILDS are those that the stage needs, separated by commas, or "-".
stage() {
    stage_names+=("$4")
    tier_of[$4]=$1 lane_of[$4]=$2 builds_of[$4]=${3//[,-]/ } title_of[$4]=$5
}

list_stages() {
    local name
    for name in "${stage_names[@]}"; do
        printf '%-7s %-20s %s\n' "${tier_of[$name]}" "$name" "${title_of[$name]}"
    done
}

# select_stages [TIER|STAGE]...: sets `selected` to the stages that must run. Beside other words, `release` only
# makes those stages resume.
select_stages() {
    local word name named=" " tiers=" " resumes=
    selected=()
    for word in "${@:-quick}"; do
        case $word in
            --list) list_stages && exit ;;
            all) tiers+="quick ci all " ;;
            release) resumes=yes ;;
            long) tiers+="release long " ;;
            quick | ci) tiers+="$word " ;;
            *)
                if [[ " ${stage_names[*]} " != *" $word "* ]]; then
                    echo "check: there is no stage \"$word\". Name a tier (quick, ci, all, release, long), or see ./check --list." >&2
                    exit 2
                fi
                named+="$word "
                ;;
        esac
    done
    [ "$*" != release ] || tiers=" quick ci all release "
    for name in "${stage_names[@]}"; do
        [[ $named != *" $name "* && $tiers != *" ${tier_of[$name]} "* ]] || selected+=("$name")
    done
    [ -z "$resumes" ] || recall_stages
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

# on_virtual_clock CPU_SECONDS COMMAND...: for a stage of the lane `virtual` that is no set of cases.
on_virtual_clock() {
    if [ "${CLOCK:-}" = real ]; then "${@:2}"; else CPU_LIMIT=$1 tests/clock/run "${@:2}"; fi
}

# programs_in BUILD LIST: prints a list of test programs, which may name the Makefile's variables.
programs_in() { make -s -C "$logs/$1" --eval "list-programs: ; @echo $2" list-programs; }

# run_program BUILD PROGRAM [WRAPPER]...: prints the output of a Check program in one piece. A program that is
# skipped, or fails without a summary (a crash, a leak at exit), counts as one test.
run_program() {
    local name=$2 output status=0
    # An interrupted Check program kills its whole process group, so timeout gives it its own.
    output=$(cd "$logs/$1" && srcdir=$OLDPWD timeout 12h "${@:3}" "./$name" 2>&1) || status=$?
    if [ "$status" = 77 ]; then
        output="skip $name: ${output##*$'\n'}" status=0
    elif [ "$status" != 0 ] && ! grep -qE 'Failures: [1-9]|Errors: [1-9]' <<<"$output"; then
        output+=$'\n'"not ok $name ended with status $status"
    fi
    flock "$state" cat <<<"$output"
    return $((status != 0))
}

# run_programs BUILD JOBS LIST [WRAPPER]...: runs Check programs of build/check/BUILD, so ".." stands for build/,
# JOBS at a time. Each test has 60 s, and its deadlines are three times the expected durations, as in the system tests.
run_programs() {
    local programs
    programs=$(programs_in "$1" "$3") || return 1
    tr -s ' ' '\n' <<<"$programs" |
        logs=$logs state=$state CK_DEFAULT_TIMEOUT=20 CK_TIMEOUT_MULTIPLIER=${CK_TIMEOUT_MULTIPLIER:-3} \
            xargs -P "$2" -I{} bash -c "$(declare -f run_program); "'run_program "$@"' - "$1" {} "${@:4}"
}

# --- Judging a stage ---

# count LOG: prints the numbers of passed, failed and skipped tests.
count() {
    awk '
        /^ok / { p++ }
        /^not ok / { f++ }
        /^skip / { s++ }
        /Checks: [0-9]+, Failures: [0-9]+, Errors: [0-9]+/ {
            gsub(/[^0-9 ]/, "")
            f += $(NF - 1) + $NF
            p += $(NF - 2) - $(NF - 1) - $NF
        }
        END { print p + 0, f + 0, s + 0 }' "$1"
}

# reasons LOG: prints each failure with the first of its indented lines.
reasons() {
    awk '
        /^not ok |:[EFS]:/ { print; more = 12; next }
        /^ / && more > 0 { print; more--; next }
        { more = 0 }' "$1"
}

# refuse_skips STAGE LOG: prints a failure for each skipped test that the list does not name with a reason.
refuse_skips() {
    awk -v stage="$1" -v list="$allowed_skips" '
        FILENAME == list { if ($1 == stage && NF > 2) allowed[$2]; next }
        /^skip / {
            name = $2
            sub(/:$/, "", name)
            if (!(name in allowed)) print "not ok skipped in CI, and not listed in " list ": " substr($0, 6)
        }' "$allowed_skips" "$2"
}

# judge_stage NAME STATUS LOG: prints the failures that the stage has not reported itself.
judge_stage() {
    local p f s
    read -r p f s < <(count "$3")
    [ "$f" -gt 0 ] || [ "$2" -eq 0 ] || echo "not ok the stage ended with status $2"
    [ "${CI:-}" != true ] || { refuse_skips "$1" "$3" && s=0; }
    [ $((p + f + s)) -gt 0 ] || echo "not ok the stage ran no test"
}

# --- Running the stages ---

# run_build NAME: runs build_NAME, and records its output and status.
run_build() {
    local TIMEFORMAT="%0R %0U %0S" real user system
    : >"$state/$1.output"
    { time with_progress "== build $1" "$state/$1.output" "build_$1"; } 2>"$state/$1.time"
    echo $? >"$state/$1.status"
    read -r real user system <"$state/$1.time"
    echo "build $1 $real $((user + system))" >>"$state/times"
    echo "== build $1: $real s, $((user + system)) s of CPU time"
    touch "$state/$1.built"
}

# run_builds NAME...: makes those that a selected stage needs, in this order.
run_builds() {
    local build name needed=" "
    for name in "${selected[@]}"; do needed+="${builds_of[$name]} "; done
    for build in "$@"; do
        [[ $needed != *" $build "* ]] || run_build "$build"
    done
}

is_ready() {
    local build
    for build in ${builds_of[$1]}; do
        [ -e "$state/$build.built" ] || return 1
    done
}

# has_builds NAME: whether the builds of the stage have succeeded. Prints the output of one that has not.
has_builds() {
    local build
    for build in ${builds_of[$1]}; do
        [ "$(<"$state/$build.status")" = 0 ] && continue
        cat "$state/$build.output"
        echo "not ok the build \"$build\" has failed"
        return 1
    done
}

# family_of PID...: prints these processes and their descendants, parents first.
family_of() {
    local pid children
    for pid in "$@"; do
        [ "$pid" != "$BASHPID" ] || continue
        echo "$pid"
        read -ra children < <(cat /proc/"$pid"/task/*/children 2>/dev/null)
        family_of "${children[@]}"
    done
}

# run_stage NAME: runs it, stores its counts, and prints its report in one piece.
run_stage() (
    local log=$logs/$1.log start=$SECONDS p f s status verdict cpu TIMEFORMAT="%U %S"
    { time { has_builds "$1" && "stage_$1"; } >"$log" 2>&1; } 2>"$state/$1.cpu"
    status=$?
    cpu=$(awk '{ print int($1 + $2) }' "$state/$1.cpu")
    echo "stage $1 $((SECONDS - start)) $cpu" >>"$state/times"
    verdict=$(judge_stage "$1" "$status" "$log")
    [ -z "$verdict" ] || echo "$verdict" >>"$log"
    read -r p f s < <(count "$log")
    echo "$p $f $s" >"$state/$1.count"
    keep_result "$1" "$f"
    {
        echo "== $1: ${title_of[$1]}"
        echo "   $p passed, $f failed, $s skipped in $((SECONDS - start)) s, $cpu s of CPU time"
        if [ "$f" -gt 0 ]; then
            reasons "$log" | sed 's/^/   ! /'
            tail -n 40 "$log" | sed 's/^/   | /'
            echo "   full log: ${log#"$PWD"/}"
        fi
    } >"$state/$1.report"
    clear_progress
    cat "$state/$1.report"
)

# run_lane LANE: runs the selected stages of that lane that no other process has taken, each time the first one
# whose builds are ready.
run_lane() {
    local name is_waiting=yes
    while [ "$is_waiting" ] && [ -d "$state" ]; do
        is_waiting=
        for name in "${selected[@]}"; do
            if [ "${lane_of[$name]}" != "$1" ] || [ -e "$state/$name.taken" ]; then continue; fi
            is_waiting=yes
            if is_ready "$name" && mkdir "$state/$name.taken" 2>/dev/null; then
                run_stage "$name"
                continue 2
            fi
        done
        [ -z "$is_waiting" ] || sleep 0.5
    done
}

# Prints the tests that were rerun or skipped, the failures, and the total.
summarize() {
    local name p f s passed=0 failed=0 skipped=0 inconclusive=0
    for name in "${recalled[@]}"; do
        grep -a '^skip ' "$logs/$name.log" | sed "s/^/$name: /" | cut -c -200
        count "$logs/$name.log" >"$state/$name.count"
    done
    for name in "${selected[@]}"; do
        grep -aE '^(inconclusive|skip) ' "$logs/$name.log" | sed "s/^/$name: /" | cut -c -200
        inconclusive=$((inconclusive + $(grep -ac '^inconclusive ' "$logs/$name.log")))
    done
    if [ "$inconclusive" -gt "$inconclusive_max" ]; then
        echo "failed: stalls of the machine made $inconclusive tests inconclusive; run the tests on a quieter machine"
        failed=1
    fi
    for name in "${recalled[@]}" "${selected[@]}"; do
        read -r p f s < <(cat "$state/$name.count" || echo 0 1 0) # a stage that never ended has failed
        passed=$((passed + p)) failed=$((failed + f)) skipped=$((skipped + s))
        [ "$f" -eq 0 ] && continue
        echo "failed in $name:" # repeated here because the end of a long log is read first
        reasons "$logs/$name.log" | cut -c -200 | sed 's/^/   /'
    done
    echo "$passed passed, $failed failed$([ "$skipped" -eq 0 ] || echo ", $skipped skipped")"
    [ "$failed" -eq 0 ]
}

# Writes the times of the builds, stages and phases to times.txt, the longest first, and prints those of the phases.
record_times() {
    { echo "kind name seconds cpu-seconds" && sort -k 3,3nr "$state/times"; } |
        awk '{ printf "%-6s %-20s %8s %12s\n", $1, $2, $3, $4 }' >"$logs/times.txt"
    awk -v file="${logs#"$PWD"/}/times.txt" '
        $1 == "phase" { phases = phases ", " $2 " " $3 " s"; total += $3 }
        END { print "== times: " total " s" phases "; see " file }' "$state/times"
}

# Ends the processes of an interrupted run, because background jobs ignore Ctrl-C.
end_run() {
    local self=$BASHPID family
    : >"$state/interrupted"
    mapfile -t family < <(family_of "$self")
    kill "${family[@]:1}" 2>/dev/null
    rm -rf "$state"
}

# run_workers LANE COUNT: runs that lane to its end, COUNT stages at a time.
run_workers() {
    local worker start=$SECONDS
    for ((worker = 0; worker < $2; worker++)); do
        run_lane "$1" &
    done
    wait
    echo "phase $1 $((SECONDS - start)) -" >>"$state/times"
}

# Decides the lane of the stages that want the virtual clock, and tells the runners.
choose_clock() {
    local name lane=
    for name in "${selected[@]}"; do
        [ "${lane_of[$name]}" = virtual ] || continue
        [ -n "$lane" ] || if [ "${CLOCK:-}" != real ] && tests/clock/run --probe; then lane=cpu; else
            lane=real
            export CLOCK=real
        fi
        lane_of[$name]=$lane
    done
}

# run_stages [BUILD]...: runs the selected stages. The builds are made one after the other, in this order.
run_stages() {
    mkdir -p "$logs"
    state=$(mktemp -d -p "$logs" run.XXXXXX) # for the locks and counts of this run
    trap end_run EXIT
    trap 'exit 130' INT
    choose_clock
    run_builds "$@" &
    run_workers cpu 2
    run_workers real 3
    run_workers alone 1
    record_times
    summarize
}
