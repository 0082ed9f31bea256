# SPDX-License-Identifier: MIT
"""A broker that the manual accepts as a witness closes the older of two connections every time, not only most times."""

import contextlib
import socket
from collections.abc import Callable, Sequence

from case_brokers import BROKERS, DEFAULT, NO_WITNESS, UNRELIABLE_WITNESS, Foreign
from cases import CASES, Case
from clock import check, deadline
from mqtt import packet, text
from world import World

TAKEOVERS = 5000  # mochi 2.7.9 forgets about one connection in a thousand
UNSUITABLE = (*NO_WITNESS, *UNRELIABLE_WITNESS, "nats", "rumqttd5")


def connect(broker: Foreign) -> socket.socket:
    """Logs in as a voter does: with MQTT 3.1.1, a clean session and the shared identifier."""
    login = broker.login.removesuffix("@").split(":") if broker.login else []
    flags = 0xC2 if login else 0x02
    connection = socket.create_connection(("127.0.0.1", broker.port), deadline(5))
    connection.sendall(packet(0x10, text("MQTT") + bytes([4, flags, 0, 60]) + b"".join(map(text, ["witness", *login]))))
    check(connection.recv(4, socket.MSG_WAITALL) == b"\x20\2\0\0", "the broker has refused the login")
    return connection


def is_served(connection: socket.socket) -> bool:
    """Whether the broker responds to a subscription, which a voter takes for its vote."""
    with contextlib.suppress(ConnectionError):
        connection.sendall(packet(0x82, b"\0\1" + text("actor/@/@/prove") + b"\0"))
        return connection.recv(5, socket.MSG_WAITALL)[:1] == b"\x90"
    return False


def ends(connection: socket.socket) -> bool:
    """Whether the broker closes this connection within its timeout."""
    try:
        with contextlib.suppress(ConnectionResetError):
            while connection.recv(100):
                pass
    except TimeoutError:
        return False
    return True


def add_case(name: str, program: str, command: Callable[[Foreign], Sequence[str]]) -> None:
    def run(world: World) -> None:
        """Each new connection displaces the previous one."""
        broker = Foreign(world, program, command)
        broker.start()
        newer, served, dropped = connect(broker), 0, 0
        while served < TAKEOVERS:
            with newer as older:
                newer = connect(broker)
                if is_served(newer):
                    served += 1
                    check(ends(older), f"both connections are open after take-over {served}")
                else:
                    dropped += 1  # this costs a voter one attempt, and gives no second vote
                    check(dropped < TAKEOVERS, f"the broker has served only {served} new connections")
        newer.close()
        world.note(f"{dropped} new connections dropped")

    CASES.append(Case(f"{name}_takeovers", run, 60, DEFAULT, False, False))


for row in BROKERS:
    if row[0] not in UNSUITABLE:
        add_case(*row)
