# SPDX-License-Identifier: MIT
"""The two recipes of doc/install.md that run any image on one host at a time, under Podman on two hosts."""

import itertools
import os
import shutil
import subprocess

import archive
import manual
from case_udp import start_lan
from cases import case
from clock import Skip, check, now, wait_until
from lan import Host
from world import World

# Each host has its own storage. Podman runs without systemd, and in the host's network only.
DOCKER = """#!/bin/sh
exec /usr/bin/podman --root "$DIR/root" --runroot "$DIR/run" --tmpdir "$DIR/tmp" --runtime runc \\
    --storage-driver vfs --cgroup-manager cgroupfs --events-backend none "$@"
"""
SETTINGS = """[containers]
default_ulimits = ["nofile=1024:1024", "nproc=1024:1024"]
netns = "host"
volumes = ["{shared}:/shared"]
"""
# It ignores SIGTERM, and logs signs of life with the epoch of its start.
POLLER = """#!/bin/sh
trap '' TERM
while :; do echo "$(hostname) $ACTOR_EPOCH" >>/shared/log; sleep 0.05; done
"""
GRACE = 3  # of the recipes


class Engine:
    """A host with the image `poller`, whose user /etc/passwd lacks. Its command `docker` is Podman."""

    def __init__(self, world: World, name: str, host: Host) -> None:
        self.name, self.host, self.directory = name, host, world.dir / name
        (self.directory / "work").mkdir(parents=True)
        shutil.copy(archive.find(), self.directory / "work")
        (self.directory / "containers.conf").write_text(SETTINGS.format(shared=world.dir / "shared"))
        for program, text in (("docker", DOCKER), ("hostname", f"#!/bin/sh\necho {name}\n")):
            subprocess.run(["install", "/dev/stdin", self.directory / program], input=text.encode(), check=True)
        world.stack.callback(self.remove_containers)
        changes = "--change 'USER 4711' --change 'CMD /app/poller'"
        self.run(f"tar -c -C {world.dir}/image . | docker import {changes} - poller")

    def remove_containers(self) -> None:
        """A container's monitor outlives it, and runs Podman once more, which would recreate a deleted storage."""
        self.run('docker rm --all --force --time 0; pidwait --full -- "--root .*$DIR/root" || true')

    def run(self, script: str) -> str:
        variables = {"DIR": str(self.directory), "PATH": f"{self.directory}:/usr/sbin:/usr/bin"}
        variables["CONTAINERS_CONF"] = f"{self.directory}/containers.conf"
        done = subprocess.run([*self.host.prefix, "sh", "-ec", script], cwd=self.directory / "work", text=True,
                              env={**os.environ, **variables}, capture_output=True, timeout=120, check=False)
        check(done.returncode == 0, done)
        return done.stdout.strip()

    def has_standby(self) -> bool:
        return self.run("docker exec poller actorctl -s /dev/shm/actord.sock check >&2 && echo yes || true") == "yes"


class Pair:
    """Two hosts, and a third with the broker."""

    def __init__(self, world: World) -> None:
        archive.find()
        if not shutil.which("podman"):
            raise Skip("it needs Podman")
        self.world, self.lan, self.log = world, start_lan(world, "abc"), world.dir / "shared/log"
        self.log.parent.mkdir()
        self.log.touch()
        self.log.chmod(0o666)
        archive.make_busybox_root(world.dir / "image")
        (world.dir / "image/tmp").rmdir()  # as in an image that is built FROM scratch
        program = world.dir / "image/app/poller"
        subprocess.run(["install", "-D", "/dev/stdin", program], input=POLLER.encode(), check=True)

        server = self.lan.host(3)
        server.inside(lambda: world.start_broker("allow_anonymous true", f"listener 1883 {server.address}"))
        self.engines = [Engine(world, name, host) for name, host in zip("ab", self.lan.hosts, strict=False)]

    def with_broker(self, recipe: str) -> str:
        return recipe.replace("broker.example", self.lan.host(3).address)

    def runs(self) -> list[str]:
        """Host and epoch of each run. A run that is interrupted by another has overlapped with it."""
        runs = [run for run, _ in itertools.groupby(self.log.read_text().split("\n")[:-1])]
        check(len(runs) == len(set(runs)), f"the program has run twice: {runs[:10]}")
        return runs

    def await_pair(self) -> tuple[Engine, Engine]:
        """The leader and the standby."""
        self.world.wait("a standby", 40, lambda: self.runs() and all(engine.has_standby() for engine in self.engines))
        first, second = self.engines
        return (first, second) if self.runs()[-1].split()[0] == first.name else (second, first)

    def await_run(self, engine: Engine) -> None:
        self.world.wait(f"the program on {engine.name}", 25, lambda: self.runs()[-1].split()[0] == engine.name)
        wait_until(now() + 2)  # an old run that survived would show
        check(self.runs()[-1].split()[0] == engine.name, self.runs())

    def run_through_faults(self) -> None:
        for fault in ("stop", "kill", "stop", "kill"):
            leader, standby = self.await_pair()
            start = now()
            leader.run(f"docker {fault} poller")
            if fault == "stop":
                check(now() - start >= GRACE, "the program has not got its grace")
                status = leader.run("docker inspect --format '{{.State.ExitCode}}' poller")
                check(status == "143", f"the stopped container has the status {status}")
            self.await_run(standby)
            leader.run("docker wait poller; docker start poller")

        leader, standby = self.await_pair()
        self.lan.cut(leader.host.number)
        self.await_run(standby)
        self.lan.heal()
        self.await_pair()
        check(len(self.runs()) >= 6, self.runs())
        self.world.note(f"{len(self.runs())} runs")


@case(seconds=90)
def image_with_added_files(world: World) -> None:
    """With ADD in a Dockerfile, a program that ignores SIGTERM never runs twice through stops, kills and a cut."""
    pair = Pair(world)
    for engine in pair.engines:
        (engine.directory / "work/Dockerfile").write_text(pair.with_broker(manual.block("install-image-dockerfile")))
        engine.run(manual.block("install-image-build"))
    pair.run_through_faults()


@case(seconds=90)
def image_with_mounted_files(world: World) -> None:
    """The same with the files mounted into the unchanged image."""
    pair = Pair(world)
    for engine in pair.engines:
        installed = f"{engine.directory}/bin"
        engine.run(f"mkdir {installed}\n" + manual.block("install-static").replace("/usr/local/bin", installed))
        recipe = pair.with_broker(manual.block("install-image-mount"))
        engine.run(recipe.replace("-v /usr/local/bin", f"-v {installed}"))
    pair.run_through_faults()
