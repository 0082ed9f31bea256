# SPDX-License-Identifier: MIT
"""Pickling of arguments and state. Unpickling can run code, so a group without a secret restricts the classes."""
from __future__ import annotations

import io
import pickle
import sys
from typing import Any, Callable, Iterable

_VALUE_TYPES = {
    "builtins": {"bytearray", "dict", "float", "frozenset", "int", "list", "range", "set", "str", "tuple"},
    "collections": {"Counter", "OrderedDict", "defaultdict", "deque"},
    "datetime": {"date", "datetime", "time", "timedelta", "timezone"},
    "decimal": {"Decimal"},
    "fractions": {"Fraction"},
    "pathlib": {"PosixPath", "PurePosixPath"},
    "pathlib._local": {"PosixPath", "PurePosixPath"},
    "uuid": {"UUID"},
}
_NEWLINE = ord("\n")


def dump(value: object) -> bytes:
    return pickle.dumps(value, 4)


def names_class(pickled: bytes) -> bool:
    """False is certain for the output of dump(): the value consists of built-in containers and scalars."""
    return pickle.STACK_GLOBAL in pickled


def dump_item(value: object, load: Callable[[bytes], Any]) -> bytes:
    """Returns the opcodes that build `value`, for dump_list(). Raises what `load` would raise on another node.

    Protocol 3 has no frames and numbers its memo explicitly, so the opcodes of several pickles can be joined.
    """
    pickled = pickle.dumps(value, 3)
    if _NEWLINE in pickled and pickle.GLOBAL in pickled:  # a class is written as "cMODULE\nNAME\n"
        load(pickled)
    return pickled[2:-1]


def dump_list(items: Iterable[bytes]) -> bytes:
    """Returns a pickle of the list of the items, which loads much faster than one pickle for each."""
    return b"".join([pickle.PROTO, b"\3", pickle.MARK, *items, pickle.LIST, pickle.STOP])


class RestrictedLoader:
    """Loads plain values, the standard value types, and classes from the packages of the replicated objects."""

    def __init__(self, objects: Iterable[object]) -> None:
        packages = {kind.__module__.partition(".")[0] for one in objects for kind in type(one).__mro__}
        packages -= {"libasyncactor", "builtins", "abc", "typing", *getattr(sys, "stdlib_module_names", ())}

        class Unpickler(pickle.Unpickler):
            def find_class(self, module: str, name: str) -> Any:
                if name in _VALUE_TYPES.get(module, ()):
                    return super().find_class(module, name)
                if module.partition(".")[0] in packages and module in sys.modules:
                    found = super().find_class(module, name)
                    if isinstance(found, type) and found.__module__ == module:
                        return found
                raise TypeError(f"{module}.{name} is no plain value; set a password or a key_file to share "
                                "objects of any class")
        self._unpickler = Unpickler

    def __call__(self, pickled: bytes) -> Any:
        return self._unpickler(io.BytesIO(pickled)).load()
