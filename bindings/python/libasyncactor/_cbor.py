# SPDX-License-Identifier: MIT
"""The values of replicated objects as CBOR (RFC 8949): JSON values and byte strings, in definite lengths."""
from __future__ import annotations

import json
import os
import struct
from typing import Any

UNSIGNED, NEGATIVE, BYTES, TEXT, ARRAY, MAP, TAG, SIMPLE = range(8)
_CONSTANTS = {20: False, 21: True, 22: None}
_FLOATS = {25: ">e", 26: ">f", 27: ">d"}


def _head(major: int, number: int) -> bytes:
    if number < 24:
        return bytes([major << 5 | number])
    for info, size in enumerate((1, 2, 4, 8), 24):
        if number < 1 << 8 * size:
            return bytes([major << 5 | info]) + number.to_bytes(size, "big")
    raise ValueError("an integer must fit into 64 bits")


def dumps(value: Any) -> bytes:
    """Encodes a value. Paths, and the keys of dicts, become strings as in JSON."""
    if value is None or isinstance(value, bool):
        return b"\xf6" if value is None else b"\xf5" if value else b"\xf4"
    if isinstance(value, int):
        return _head(UNSIGNED, value) if value >= 0 else _head(NEGATIVE, -1 - value)
    if isinstance(value, float):
        return b"\xfb" + struct.pack(">d", value)
    if isinstance(value, (bytes, bytearray)):
        return _head(BYTES, len(value)) + value
    if isinstance(value, (str, os.PathLike)):
        encoded = os.fsdecode(value).encode()
        return _head(TEXT, len(encoded)) + encoded
    if isinstance(value, (list, tuple)):
        return _head(ARRAY, len(value)) + b"".join(map(dumps, value))
    if isinstance(value, dict):
        return _head(MAP, len(value)) + b"".join(
            dumps(key if isinstance(key, str) else json.dumps(key)) + dumps(item) for key, item in value.items())
    raise TypeError(f"a {type(value).__name__} cannot be shared; use JSON values or bytes")


def _read(data: bytes, at: int) -> tuple[Any, int]:
    major, info = data[at] >> 5, data[at] & 31
    end = at + 1 + (1 << info - 24 if info >= 24 else 0)
    number = int.from_bytes(data[at + 1:end], "big") if info >= 24 else info
    if major in (UNSIGNED, NEGATIVE):
        return number if major == UNSIGNED else -1 - number, end
    if major in (BYTES, TEXT):
        string = data[end:end + number]
        return string if major == BYTES else string.decode(), end + number
    if major == SIMPLE:
        return struct.unpack(_FLOATS[info], data[at + 1:end])[0] if info in _FLOATS else _CONSTANTS.get(info), end
    if major == TAG:
        return _read(data, end)
    items = []
    for _ in range(number if major == ARRAY else 2 * number):
        item, end = _read(data, end)
        items.append(item)
    return items if major == ARRAY else {items[i]: items[i + 1] for i in range(0, len(items), 2)}, end


def loads(data: bytes) -> Any:
    """Decodes a value that the library has validated. No bytes mean None."""
    return _read(data, 0)[0] if data else None
