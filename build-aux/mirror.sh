#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# build-aux/mirror.sh [LABEL]
#
# Prints the URL from which this host's apt gets the archive with that label (default: Debian), or nothing if it has none.
set -euo pipefail

# preferred_in LIST: of the mirrors with the lowest priority, the first. apt-transport-mirror(1) describes the format.
preferred_in() {
    /usr/lib/apt/apt-helper cat-file "$1" | awk '
        NF == 0 || $1 ~ /^#/ { next }
        { priority = match($0, /[ \t]priority:[0-9]+/) ? substr($0, RSTART + 10, RLENGTH - 10) + 0 : 2 ^ 31 }
        url == "" || priority < lowest { url = $1; lowest = priority }
        END { print url }'
}

# shellcheck disable=SC2016 # a field of apt
url=$(apt-get indextargets --format '$(REPO_URI)' "Label: ${1:-Debian}" | sed -n 1p)
# Debian's cloud images name a file with a list of mirrors. A new system lacks that file, and debootstrap cannot read it.
if [[ $url = mirror+file:* ]]; then
    list=${url#mirror+file:}
    url=$(preferred_in "${list%/}")
fi
echo "$url"
