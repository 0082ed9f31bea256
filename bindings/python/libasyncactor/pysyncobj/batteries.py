# SPDX-License-Identifier: MIT
"""libasyncactor.batteries under the name that PySyncObj uses."""
from ..batteries import ReplCounter, ReplDict, ReplList, ReplLockManager, ReplPriorityQueue, ReplQueue, ReplSet

__all__ = ["ReplCounter", "ReplDict", "ReplList", "ReplLockManager", "ReplPriorityQueue", "ReplQueue", "ReplSet"]
