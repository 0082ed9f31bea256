# SPDX-License-Identifier: MIT
"""`actord --check` prints every setting in effect, so that users can compare hosts by it, and their effects."""

import re
import secrets

from cases import case
from clock import check
from world import World

FILE = """node = a
profile = none
transport = "udp://127.0.0.1:7777?peer=127.0.0.1:7778"
key-file = "{key}"
group g {{
    voters = {{ a, b, c }}
    service {{ exec = {{ "/bin/echo", "SECRET" }} {line} }}
}}
"""
LINES = (
    "user = nobody",
    "check { exec = /bin/true }",
    "check { exec = /bin/true fall = 5 }",
    "check { exec = /bin/true interval = 5 }",
    "ready { exec = /bin/true }",
    "ready { exec = /bin/true timeout = 9 }",
    'ready { http = "http://user:SECRET@127.0.0.1:9/?token=SECRET" }',
    "compare = /etc/passwd",
    "compare-arguments = true",
    "compare-hosts = false",
    "wait-for-all = true",
    "startup = 5",
    "grace = 5",
)
# These keys need a device, other software or a group without voters.
NEED_MORE = {"vip", "device", "vip-after", "ocf", "container", "engine", "unit", "watchdog", "shards"}


@case(seconds=2)
def check_prints_service_settings(world: World) -> None:
    """Each key of a service changes the output, and no argument or password appears there."""
    key, file = world.dir / "key", world.dir / "actord.conf"
    key.touch(0o600)
    key.write_text(secrets.token_hex(32))

    def run(line: str):
        file.write_text(FILE.format(key=key, line=line))
        return world.run("--check", "--config", str(file))

    keys = set(re.search("valid keys are (.*)", run("colour = red").stderr)[1].split(", "))
    untested = keys - NEED_MORE - {"exec"} - {line.split()[0] for line in LINES}
    check(not untested, f"add lines for {untested}")
    outputs = set()
    for line in ("", *LINES):
        done = run(line)
        check(done.returncode == 0 and "SECRET" not in done.stdout, done)
        check(done.stdout not in outputs, f"the output does not show {line}")
        outputs.add(done.stdout)


@case(seconds=1)
def check_prints_the_outage_of_an_agent(world: World) -> None:
    """A command beside an agent outlasts the same outage as in command mode. A service spends the lease on its stop."""

    def outage(lease: str, *command: str) -> str:
        done = world.run("--check", "-t", "mqtt://127.0.0.1", "-g", "g", "--lease", lease, "--keepalive=30", *command)
        return re.search("that the job outlasts: (.*)", done.stdout)[1]

    check(outage("3") == outage("3", "--", "true") == "0.9 s", outage("3"))
    for lease, seconds in (("10", "2.5 s"), ("23", "11.2 s")):
        check(outage(lease, "--", "true") == seconds, outage(lease, "--", "true"))
        both = outage(lease)
        check(both.startswith(f"{seconds} for a command") and ", 1 s for a service" in both, both)


@case(seconds=1)
def check_counts_no_member_list_with_never(world: World) -> None:
    """A group in which every member has `never` sends only beacons."""
    options = ("--check", "-t", "mqtt://127.0.0.1", "-g", "g")
    plain, never = world.run(*options).stdout, world.run(*options, "--never").stdout
    check("one beacon and one member list\n" in plain and "failover, host silent" in plain, plain)
    check("one beacon\n" in never and "idle packets: 0.1 per second" in never, never)
    check("no steady leader" in never and "failover, host silent" not in never, never)
