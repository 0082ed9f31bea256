#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Sourced by the scripts that plant faults. Their option --apply-only builds nothing, and only checks that each
# fault still changes its file.
option=${1:-}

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
