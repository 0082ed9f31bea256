# SPDX-License-Identifier: MIT
"""Two agents alert a real ntfy with the manual's hook. Only `alert-interval` is shorter than its default."""

import http.client
import json

import manual
from case_brokers import DEFAULT, Foreign
from cases import case
from clock import check, now, wait_until
from fleet_emulator import Fleet
from station_reports import stations
from subscriber import stored_agent
from world import World


class Ntfy(Foreign):
    def __init__(self, world):
        super().__init__(world, "ntfy", Ntfy.command_line)

    def command_line(self):
        limits = self.write("server.yml", "visitor-request-limit-exempt-hosts: 127.0.0.1\n")  # for the polling
        return [self.folder / "root/bin/ntfy", "serve", "-c", limits, "--listen-http", f"127.0.0.1:{self.port}"]

    def messages(self):
        connection = http.client.HTTPConnection("127.0.0.1", self.port, timeout=10)
        try:
            connection.request("GET", "/SECRET/json?poll=1")
            return [json.loads(line)["message"] for line in connection.getresponse()]
        finally:
            connection.close()

    def listens(self):
        try:
            self.messages()
        except OSError:
            return False
        return True


def sender_of(tap):
    """The agent that has told the last receipt."""
    receipt = [heard.payload for heard in tap.heard if b"alert!" in heard.payload][-1]
    return "agent1" if b"agent1" in receipt else "agent2"


@case(seconds=360, timing=DEFAULT)
def ntfy_gets_one_message_for_a_site(world: World) -> None:
    """200 deaths at once are one message that names the site. A later death is another, after the sender is killed."""
    ntfy = Ntfy(world)
    ntfy.start()
    world.start_broker()
    hook = manual.block("alert-phone").replace("https://ntfy.sh", f"http://127.0.0.1:{ntfy.port}")
    options = "-c", str(ntfy.write("actord.conf", hook)), "--stations", "--alert-interval=10"
    agents = {name: stored_agent(world, name, *options) for name in ("agent1", "agent2")}
    tap, fleet = world.tap("actor/g/@"), Fleet([world.broker.port], 210, 20)
    world.stack.callback(fleet.close)
    south, later = fleet.stations[:200], fleet.stations[200]
    for station in fleet.stations:
        station.details = {"tags": {"site": "south" if station in south else "north"}}
    fleet.apply("start")
    world.wait("the fleet", 60, lambda: all(stations(agent)["counts"]["online"] == 210 for agent in agents.values()))
    world.wait("the first message", 90, ntfy.messages)
    fleet.apply("crash", south)
    world.wait("the site's message", 70, lambda: len(ntfy.messages()) > 1)
    wait_until(now() + 50)  # by then the other agent would have sent its own
    expected = ["g: all 212 are there.", "g: 200 of 212 are missing. New: all 200 with site=south."]
    check(ntfy.messages() == expected, ntfy.messages())
    sender = agents[sender_of(tap)]
    sender.kill()
    fleet.apply("crash", [later])
    (last,) = world.wait("the next message", 90, lambda: ntfy.messages()[2:])
    check(last.startswith(f"g: 202 of 212 are missing. New: {later.name}, {sender.name}. Still missing: "), last)
