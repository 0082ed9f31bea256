#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Lets `./check release` resume. stages.sh sources this file. The script that runs the stages sets `results`, the
# folder for their logs, and defines `product_paths` and `tests_of STAGE`, which print pathspecs of git.
#
# A result belongs to the content of the product and of the stage's own tests. A failure also belongs to its commit, so
# that nobody gets a pass by trying again.

declare -A result_of # for each stage of a resumable run: the path of its logs, without their suffix
recalled=()          # the stages that are not run, because they have a result
tested_commit=

repository() { git -c safe.directory="$PWD" "$@"; }

# digest PATHSPEC...: prints a hash of those files as they are now, whether committed or not.
digest() {
    repository ls-files -zco --exclude-standard -- "$@" | sort -zu | xargs -0r sha256sum 2>&1 | sha256sum
}

# Whether the tree is still the commit on which the run has begun. Some stages build that commit, and not the tree.
is_tree_committed() {
    [ "$(repository rev-parse HEAD)" = "$tested_commit" ] && [ -z "$(repository status --porcelain)" ]
}

# Moves the stages that have a result from `selected` to `recalled`, and restores their logs.
recall_stages() {
    local name product paths key pending=()
    tested_commit=$(repository rev-parse HEAD) || { echo "check: a release needs a clone of the repository" >&2 && exit 2; }
    is_tree_committed || echo "== the tree has uncommitted changes, so this run keeps no result"
    mkdir -p "${results:?}" "${logs:?}"
    mapfile -t paths < <(product_paths)
    product=$(digest "${paths[@]}")

    for name in "${selected[@]}"; do
        mapfile -t paths < <(tests_of "$name")
        key=$({ echo "$product" && declare -f "stage_$name" && digest "${paths[@]}"; } | sha256sum)
        result_of[$name]=$results/$name.${key:0:20}

        if [ -e "${result_of[$name]}.passed" ]; then
            echo "== $name: passed before, with the same product and tests"
            cp "${result_of[$name]}.passed" "$logs/$name.log"
            recalled+=("$name")
        elif [ -e "${result_of[$name]}.failed-$tested_commit" ]; then
            echo "== $name: failed before on this commit; commit a repair to run it again"
            cp "${result_of[$name]}.failed-$tested_commit" "$logs/$name.log"
            recalled+=("$name")
        else
            pending+=("$name")
        fi
    done
    selected=("${pending[@]}")
}

# keep_result NAME FAILURES: stores the log of a stage that has just ended.
keep_result() {
    local suffix=passed
    [ -n "${result_of[$1]:-}" ] || return 0
    # A stage that the interruption of the run has ended has not failed.
    [ ! -e "${state:?}/interrupted" ] || return 0
    is_tree_committed || return 0

    [ "$2" -eq 0 ] || suffix=failed-$tested_commit
    cp "$logs/$1.log" "${result_of[$1]}.new" && mv "${result_of[$1]}".{new,"$suffix"}
}
