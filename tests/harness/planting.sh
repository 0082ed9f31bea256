#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Sourced by the scripts that plant faults. The Makefile of BUILD (default: build) builds their programs, so that no
# script has a list of sources. Their option --apply-only builds nothing, and only checks that each fault still changes
# its file. In the environment, ONLY=PATTERN selects faults by their description, and SAMPLE=N takes every Nth.
option=${1:-}
BUILD=$(realpath -m "${BUILD:-build}")
scratch=$(mktemp -d)
trap 'rm -r "$scratch"' EXIT

is_apply_only() { [ "$option" = --apply-only ]; }

# applies FAULT FILE EXPRESSION
applies() {
    local changed
    if changed=$(sed "$3" "$2") && [ "$changed" != "$(<"$2")" ]; then echo "ok applies: $1"; else
        echo "not ok does not change $2: $1"
        return 1
    fi
}

# all_apply [RULE WHERE FAULT FILES EXPRESSION]...
all_apply() {
    local file status=0
    while [ $# -gt 0 ]; do
        for file in $4; do applies "$3" "$file" "$5" || status=1; done
        shift 5
    done
    return "$status"
}

# is_chosen DESCRIPTION: whether ONLY and SAMPLE select the next fault.
is_chosen() { is_apply_only || { [[ $1 =~ ${ONLY:-} ]] && ((matches++ % ${SAMPLE:-1} == 0)); }; }
matches=0

# target_of NAME: the Makefile's name of the test program whose main file is NAME.c.
target_of() {
    local source
    for source in tests/*/"$1.c" tests/sim/raft/"$1.c"; do
        [ ! -e "$source" ] || break
    done
    echo "${source%.c}"
}

# build_programs NAME...: makes those test programs available as $scratch/NAME.
build_programs() {
    local name targets=()
    for name in "$@"; do
        targets+=("$(target_of "$name")")
        ln -sf "$BUILD/${targets[-1]}" "$scratch/$name"
    done
    make -s -C "$BUILD" -j"$(nproc)" "${targets[@]}" >/dev/null && return
    echo "not ok the test programs do not build in $BUILD"
    return 1
}

# build_planted COPY NAME FAULT FILES EXPRESSION: links $scratch/COPY like the program NAME, which is built already,
# with each of the files changed by sed. The planted objects come first, so their definitions win.
build_planted() {
    local copy=$scratch/$1 suffix=-planted$BASHPID program file source objects=() rules=()
    program=$(target_of "$2")$suffix
    for file in $4; do
        source=$copy.${#objects[@]}.c
        if ! sed "$5" "$file" >"$source" || cmp -s "$file" "$source"; then
            echo "not ok a fault is planted: $3 (nothing is changed)"
            return 1
        fi
        objects+=("$source.o")
        rules+=(--eval "$source.o: $source ; \$(COMPILE) -w -iquote $PWD/${file%/*} -c \$< -o \$@")
    done
    rm -f "${objects[@]}"
    make -s -j1 -C "$BUILD" "${rules[@]}" "EXEEXT=$suffix" "LDFLAGS=${objects[*]} -Wl,-z,muldefs" \
        "${objects[@]}" "$program" >/dev/null && mv "$BUILD/$program" "$copy" && return
    echo "not ok a fault is planted: $3 (it does not build)"
    return 1
}

# try_all [RULE WHERE FAULT FILES EXPRESSION]...: passes each chosen fault, after a name for its program, to the
# script's function `try`, two at a time. Its function `program_for WHERE` names the test program.
try_all() {
    local chosen=() worker i running=() status=0
    local -A programs=()
    while [ $# -gt 0 ]; do
        if is_chosen "${*:1:3}"; then
            chosen+=("${@:1:5}")
            programs[$(program_for "$2")]=
        fi
        shift 5
    done
    [ ${#chosen[@]} -gt 0 ] || return 0
    build_programs "${!programs[@]}" || return 1
    for worker in 0 1; do
        {
            for ((i = 5 * worker; i < ${#chosen[@]}; i += 10)); do
                try "planted_$worker" "${chosen[@]:i:5}" || status=1
            done
            exit "$status"
        } &
        running+=($!)
    done
    for worker in "${running[@]}"; do wait "$worker" || status=1; done
    return "$status"
}
