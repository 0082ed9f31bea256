# SPDX-License-Identifier: MIT
"""What the cases with a floating address need."""

import os
import subprocess

from clock import Skip
from ctl import ACTORCTL, require_ctl


def require_vip() -> None:
    require_ctl()
    if os.geteuid() != 0:
        raise Skip("addresses are given by root")
    probe = subprocess.run([ACTORCTL, "-s", "./none", "vip", "x", "x"], capture_output=True, text=True, check=False)
    if "libmnl" in probe.stderr:
        raise Skip("this build has no vip command")
