# SPDX-License-Identifier: MIT
"""The wake-up of a battery device."""
from __future__ import annotations

import logging
from typing import Any

from ._binding import lib
from ._native import Text, check, encode, nanoseconds
from .link import Link


def report_asleep(url: Text, group: Text = "default", *, sleep: float, timeout: float = 60, **settings: Any) -> None:
    """Connects to the broker, reports this station as asleep, and disconnects.

    sleep: the next report is due within this time.
    timeout: raises Error if the broker has not acknowledged the report by then. Signal handlers wait until then too.
    The other settings, such as `name` and `tags`, are those of Link.
    """
    settings.setdefault("log", logging.getLogger("libasyncactor"))
    link = Link(url, profile="quiet", **settings)
    link._refuse_inherited_mqtt()
    code = lib.actor_report_asleep_with(link._config, encode(group), nanoseconds(sleep), nanoseconds(timeout))
    check(code, lib.actor_link_config_why(link._config))
