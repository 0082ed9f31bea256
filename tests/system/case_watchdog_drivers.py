# SPDX-License-Identifier: MIT
"""The peculiarities of watchdog drivers. A plain file in a private /dev plays the device."""

import os
import shutil
import subprocess

from cases import case
from clock import Skip, check
from ctl import ACTORCTL, ctl, start_agent
from processes import ACTORD, ROOT, Node, preloading
from site_of_hosts import COMMAND, kill_family
from world import STEADY, World

# The virtual clock needs /dev/shm.
HOST = """for folder in /run /var/lib /sys/class /sys/module; do mount -n -t tmpfs none $folder; done
mkdir /run/dev; mount -n -t tmpfs none /run/dev; cd /run/dev; mkdir shm; mount -n --bind /dev/shm shm
mknod -m 666 null c 1 3; mknod -m 666 urandom c 1 9; : >watchdog77; cd - >/dev/null; mount -n --rbind /run/dev /dev
mkdir /sys/class/watchdog /sys/module/$(cat "$0/module"); ln -s "$0" /sys/class/watchdog/watchdog77; exec "$@"
"""
ATTRIBUTES = {"dev": "250:77", "nowayout": "0", "state": "inactive", "timeout": "2", "limit": "600", "module": "mock"}


def host_with(world: World, **attributes: str) -> list[str]:
    """Returns the prefix for a command."""
    sysfs = world.dir / "sysfs"
    shutil.rmtree(sysfs, ignore_errors=True)
    sysfs.mkdir()
    for name, text in (ATTRIBUTES | attributes).items():
        (sysfs / name).write_text(text and text + "\n")
    prefix = ["unshare", "--mount", "sh", "-ec", HOST, str(sysfs)]
    if subprocess.run([*prefix, "true"], capture_output=True, check=False).returncode != 0:
        raise Skip("it needs root and a mount namespace")
    return prefix


def write_conf(world: World, timeout: int) -> str:
    file = world.dir / "watchdog.conf"
    service = f'{COMMAND} watchdog {{ device = "/dev/watchdog77" timeout = {timeout} }}'
    file.write_text(f'node = a transport = "{world.url}" group g {{ voters = {{ a }} service {{ {service} }} }}\n')
    file.chmod(0o644)
    return str(file)


def serve(world: World, timeout: int, **attributes: str) -> tuple[Node, Node]:
    """Returns the agent and `actorctl serve`."""
    prefix, conf, driver = host_with(world, **attributes), write_conf(world, timeout), world.dir / "driver.so"
    source = ROOT / "tests/system/watchdog_driver.c"
    subprocess.run([os.environ.get("CC", "cc"), "-D_GNU_SOURCE", "-shared", "-fPIC", "-o", driver, source], check=True)
    agent = start_agent(world, "a", "-c", conf, prefix=prefix)
    sanitizer = f"ASAN_OPTIONS={os.environ.get('ASAN_OPTIONS', '')}:verify_asan_link_order=0"
    command = [*prefix, "env", preloading(driver), sanitizer, str(ACTORCTL), "-s", str(agent.socket)]
    server = world.spawn("serve", [*command, "serve", "-c", conf])
    world.stack.callback(kill_family, server)
    return agent, server


@case(seconds=2)
def watchdog_driver_is_checked(world: World) -> None:
    """`--check` allows for each driver, or names the remedy."""
    for timeout, attributes, words in (
        (5, {}, "include 14 s"),
        (5, {"identity": "iTCO_wdt"}, "include 24.5 s"),
        (2, {"identity": "iTCO_wdt"}, "needs a longer timeout"),
        (200, {"identity": "iTCO_wdt"}, "grants only 150 s"),
        (30, {"max_timeout": "16"}, "grants only 16 s"),
        (5, {"min_timeout": "10"}, "needs a longer timeout"),
        (5, {"dev": "", "module": "ipmi_watchdog"}, "ipmi_watchdog is not supported"),
        (5, {"state": "active"}, "RuntimeWatchdogSec=0 in /etc/systemd/system.conf.d/"),
    ):
        command = [*host_with(world, **attributes), ACTORD, "--check", "-c", write_conf(world, timeout)]
        done = subprocess.run(command, capture_output=True, text=True, check=False)
        check(words in done.stdout + done.stderr, f"`{words}` is not in {done}")


@case(seconds=15, timing=STEADY)
def watchdog_driver_grants_less(world: World) -> None:
    """A limit that sysfs does not show is logged, and the pretimeout is turned off."""
    _, server = serve(world, 3, limit="2", pretimeout="1")
    world.wait("the warning", 30, lambda: server.said("grants only 2 s instead of 3 s"))
    check((world.dir / "sysfs/pretimeout").read_text() == "0\n", "the pretimeout remains")


@case(seconds=30, timing=STEADY)
def watchdog_driver_counts_twice(world: World) -> None:
    """A leader waits for both timeouts of Intel's device, and the history calls that no failure."""
    agent, server = serve(world, 4, identity="iTCO_wdt")
    world.wait("the wait", 30, lambda: "waits 20.3 s" in ctl(agent, "check").stdout)
    world.wait("the start", 30, lambda: server.said("is armed"))
    check((world.dir / "sysfs/timeout").read_text() == "4\n", "the device has another timeout")
    world.wait("the verdict", 20, lambda: "service-down" not in ctl(agent, "check").stdout)
    check("\tfailed\t" not in ctl(agent, "history").stdout, ctl(agent, "history"))
