# SPDX-License-Identifier: MIT
"""Objects ready for use as `consumers` of a SyncObj, with the names and operations that users of PySyncObj
know. What reads is answered by this member, and may be a moment old."""
from __future__ import annotations

import functools
import heapq
from typing import Any, Callable, Iterator

from .pysyncobj import SyncObjConsumer, replicated
from .pysyncobj._lock_manager import ReplLockManager

__all__ = ["ReplCounter", "ReplDict", "ReplList", "ReplLockManager", "ReplPriorityQueue", "ReplQueue", "ReplSet"]


def _keyword(theirs: str, ours: str) -> Callable[[Any], Any]:
    """Also accepts PySyncObj's name for a parameter."""
    def decorate(method: Any) -> Any:
        @functools.wraps(method)
        def renamed(*arguments: Any, **named: Any) -> Any:
            return method(*arguments, **{ours if key == theirs else key: value for key, value in named.items()})
        return renamed
    return decorate


def _order(item: Any) -> str:
    """A sort key that is the same in every process, unlike the order of a set."""
    if isinstance(item, (frozenset, tuple)):
        keys = [_order(one) for one in item]
        return repr(sorted(keys) if isinstance(item, frozenset) else tuple(keys))
    return repr(item)


class ReplCounter(SyncObjConsumer):
    def __init__(self) -> None:
        super().__init__()
        self.__count: Any = 0

    @replicated
    @_keyword("newValue", "value")
    def set(self, value: Any) -> Any:
        self.__count = value
        return value

    @replicated
    def add(self, value: Any) -> Any:
        self.__count += value
        return self.__count

    @replicated
    def sub(self, value: Any) -> Any:
        self.__count -= value
        return self.__count

    @replicated
    def inc(self) -> Any:
        self.__count += 1
        return self.__count

    def get(self) -> Any:
        return self.__count

    def __str__(self) -> str:
        return str(self.__count)


class _Container(SyncObjConsumer):
    """What containers have in common."""

    def __init__(self, data: Any) -> None:
        super().__init__()
        self._data = data

    @replicated
    @_keyword("newData", "data")
    def reset(self, data: Any) -> None:
        self._data = data

    @replicated
    def clear(self) -> None:
        self._data.clear()

    def rawData(self) -> Any:
        return self._data

    def __len__(self) -> int:
        return len(self._data)

    def __contains__(self, item: Any) -> bool:
        return item in self._data

    def __iter__(self) -> Iterator[Any]:
        return iter(self._data.copy())  # it may change meanwhile

    def __str__(self) -> str:
        return str(self._data)


class ReplList(_Container):
    def __init__(self) -> None:
        super().__init__([])

    @replicated
    @_keyword("newValue", "value")
    def set(self, position: int, value: Any) -> None:
        self._data[position] = value

    @replicated
    def append(self, item: Any) -> None:
        self._data.append(item)

    @replicated
    @_keyword("other", "items")
    def extend(self, items: Any) -> None:
        self._data.extend(items)

    @replicated
    @_keyword("element", "item")
    def insert(self, position: int, item: Any) -> None:
        self._data.insert(position, item)

    @replicated
    @_keyword("element", "item")
    def remove(self, item: Any) -> None:
        self._data.remove(item)

    @replicated
    def pop(self, position: int | None = None) -> Any:
        return self._data.pop(-1 if position is None else position)

    @replicated
    def sort(self, reverse: bool = False) -> None:
        self._data.sort(reverse=reverse)

    @_keyword("element", "item")
    def index(self, item: Any) -> int:
        return self._data.index(item)

    @_keyword("element", "item")
    def count(self, item: Any) -> int:
        return self._data.count(item)

    def get(self, position: int) -> Any:
        return self._data[position]

    __getitem__ = get
    __setitem__ = set


class ReplDict(_Container):
    def __init__(self) -> None:
        super().__init__({})

    @replicated
    def set(self, key: Any, value: Any) -> None:
        self._data[key] = value

    @replicated
    def setdefault(self, key: Any, default: Any) -> Any:
        return self._data.setdefault(key, default)

    @replicated
    def update(self, other: Any) -> None:
        self._data.update(other)

    @replicated
    def pop(self, key: Any, default: Any = None) -> Any:
        return self._data.pop(key, default)

    def get(self, key: Any, default: Any = None) -> Any:
        return self._data.get(key, default)

    def keys(self) -> Any:
        return self._data.copy().keys()

    def values(self) -> Any:
        return self._data.copy().values()

    def items(self) -> Any:
        return self._data.copy().items()

    def __getitem__(self, key: Any) -> Any:
        return self._data[key]

    __setitem__ = set


class ReplSet(_Container):
    def __init__(self) -> None:
        super().__init__(set())

    @replicated
    def add(self, item: Any) -> None:
        self._data.add(item)

    @replicated
    def remove(self, item: Any) -> None:
        self._data.remove(item)

    @replicated
    def discard(self, item: Any) -> None:
        self._data.discard(item)

    @replicated
    def pop(self) -> Any:
        if not self._data:
            raise KeyError("pop from an empty set")
        item = min(self._data, key=_order)
        self._data.remove(item)
        return item

    @replicated
    def update(self, other: Any) -> None:
        self._data.update(other)


class ReplQueue(_Container):
    """The first one in is the first one out. maxsize 0: no limit."""

    def __init__(self, maxsize: int = 0) -> None:
        super().__init__([])
        self._most = maxsize

    def qsize(self) -> int:
        return len(self)

    def empty(self) -> bool:
        return not self._data

    def full(self) -> bool:
        return 0 < self._most <= len(self)

    @replicated
    def put(self, item: Any) -> bool:
        """False: it is full."""
        if self.full():
            return False
        self._put(item)
        return True

    @replicated
    def get(self, default: Any = None) -> Any:
        return self._get() if self._data else default

    def _put(self, item: Any) -> None:
        self._data.append(item)

    def _get(self) -> Any:
        return self._data.pop(0)


class ReplPriorityQueue(ReplQueue):
    """The least one is the first one out."""

    def _put(self, item: Any) -> None:
        heapq.heappush(self._data, item)

    def _get(self) -> Any:
        return heapq.heappop(self._data)
