# SPDX-License-Identifier: MIT
"""Prints the public names of the package, one a line, each with the ways in which a program may use it.

`2:name` is a positional parameter and `name` a keyword; `name=DEFAULT` is a default, `name!` a required parameter.
"""
import dataclasses
import enum
import importlib
import inspect
from typing import Any, Iterator

MODULES = ["", ".events", ".strict", ".batteries", ".pysyncobj", ".pysyncobj.batteries", ".pysyncobj.config",
           ".pysyncobj.node", ".pysyncobj.syncobj_admin"]
PROTOCOLS = {"__init__", "__enter__", "__exit__", "__aenter__", "__aexit__", "__iter__", "__aiter__", "__len__",
             "__getitem__", "__setitem__", "__contains__", "__bool__"}


def parameters(function: Any) -> Iterator[str]:
    if inspect.iscoroutinefunction(function):
        yield "async"
    for position, parameter in enumerate(inspect.signature(function).parameters.values()):
        if parameter.kind in (parameter.VAR_POSITIONAL, parameter.VAR_KEYWORD):
            yield "*" if parameter.kind is parameter.VAR_POSITIONAL else "**"
        elif parameter.name != "self":
            yield parameter.name
            if parameter.kind is not parameter.KEYWORD_ONLY:
                yield f"{position}:{parameter.name}"
            default = parameter.default.value if isinstance(parameter.default, enum.Enum) else parameter.default
            yield f"{parameter.name}!" if default is parameter.empty else f"{parameter.name}={default!r}"


def is_ours(value: Any) -> bool:
    return getattr(value, "__module__", "").startswith("libasyncactor")


def uses(value: Any) -> list[str]:
    if inspect.isclass(value):
        fields = [f".{field.name}" for field in dataclasses.fields(value)] if dataclasses.is_dataclass(value) else []
        return [f"<{base.__name__}" for base in value.__mro__[1:-1] if not base.__name__.startswith("_")] + fields
    if isinstance(value, property):
        return ["get", "set"] if value.fset else ["get"]
    if isinstance(value, int):
        return [f"={int(value)}"]
    return list(parameters(value)) if inspect.isroutine(value) else []


def members(kind: type) -> Iterator[tuple[str, Any]]:
    if issubclass(kind, enum.Enum):
        yield from kind.__members__.items()
        return
    for name in sorted({name for base in kind.__mro__ if is_ours(base) for name in vars(base)}):
        # Programs read the library's data classes, but do not construct them.
        if not name.startswith("_") or (name in PROTOCOLS and not dataclasses.is_dataclass(kind)):
            yield name, getattr(kind, name)


def main() -> None:
    described: dict[type, str] = {}
    for suffix in MODULES:
        module = importlib.import_module("libasyncactor" + suffix)
        public = [name for name, value in vars(module).items() if not name.startswith("_") and is_ours(value)]
        for name in sorted(getattr(module, "__all__", public)):
            value, path = getattr(module, name), f"{suffix}.{name}".lstrip(".")
            print(path, *uses(value))
            if inspect.isclass(value) and described.setdefault(value, path) == path:
                for member, inner in members(value):
                    print(f"{path}.{member}", *uses(inner))


main()
