# SPDX-License-Identifier: MIT
"""The identities of nodes."""
from __future__ import annotations

from typing import Any


class Node(str):
    """A node. It is equal to its id, which is a string."""

    def __new__(cls, id: str, **attributes: Any) -> Any:
        node = super().__new__(cls, id)
        vars(node).update(attributes)
        return node

    @property
    def id(self) -> str:
        return str.__str__(self)


class TCPNode(Node):
    """A node whose id is its address, HOST:PORT."""

    @property
    def address(self) -> str:
        return self.id

    @property
    def host(self) -> str:
        return self.rpartition(":")[0].strip("[]")

    @property
    def port(self) -> int:
        return int(self.rpartition(":")[2])
