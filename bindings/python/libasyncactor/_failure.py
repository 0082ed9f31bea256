# SPDX-License-Identifier: MIT
"""Decides whether a program ends with a failure, or stops in order."""
from __future__ import annotations

import sys


def is_failure(error: BaseException | None) -> bool:
    """Ctrl-C, sys.exit() and cancellations are no Exception. A group is a failure if any of its members is."""
    return isinstance(error, Exception) or any(is_failure(member) for member in getattr(error, "exceptions", ()))


def uncaught_exception() -> BaseException | None:
    """At the interpreter's exit, returns the exception that has ended the program."""
    # A prompt and pytest store each exception that they report, and go on.
    if hasattr(sys, "ps1") or "pytest" in sys.modules:
        return None
    # So does tkinter. Such an exception has not reached the outermost frame.
    trace = getattr(sys, "last_traceback", None)
    if trace is None or trace.tb_frame.f_back is not None:
        return None
    return sys.last_value
