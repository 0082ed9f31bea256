# SPDX-License-Identifier: MIT
"""The programs of the previous release, which are built from the history."""

import pathlib
import sys

from processes import ROOT

sys.path.append(str(ROOT / "tests/system/failover"))
import builds


def previous_actord() -> pathlib.Path:
    return builds.release(builds.PREVIOUS_RELEASE) / "actord"
