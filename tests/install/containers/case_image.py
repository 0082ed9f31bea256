# SPDX-License-Identifier: MIT
"""The image of ./release with examples/containers/compose.yaml.

tests/install/release/run sets RELEASE and runs this."""

import os
import pathlib
import shutil
import subprocess

from case_udp import start_lan
from cases import case
from clock import Skip, check
from lan import Host
from processes import ROOT, Process
from world import World

EXAMPLE = ROOT / "examples" / "containers"

# Each host has its own storage. Podman runs without systemd, and in the host's network only.
PODMAN = """#!/bin/sh
exec /usr/bin/podman --root "$DIR/root" --runroot "$DIR/run" --tmpdir "$DIR/tmp" --runtime runc \\
    --storage-driver vfs --cgroup-manager cgroupfs --events-backend none "$@"
"""
SETTINGS = '[containers]\ndefault_ulimits = ["nofile=1024:1024", "nproc=1024:1024"]\n'
# Docker's format, which docker-compose builds too, keeps the health check of the base image.
LOAD = """podman load -i "$RELEASE"/actord-*-image-amd64.tar
podman tag "$(podman images --quiet localhost/actord)" localhost/actord
podman build --format docker --network host --isolation chroot --tag containers_web --file web.Dockerfile ."""


class Engine:
    def __init__(self, world: World, name: str, host: Host) -> None:
        self.directory, self.host = world.dir / name, host
        self.directory.mkdir()
        (self.directory / "containers.conf").write_text(SETTINGS)
        subprocess.run(["install", "/dev/stdin", self.directory / "podman"], input=PODMAN.encode(), check=True)
        self.variables = {"DIR": str(self.directory), "PATH": f"{self.directory}:/usr/sbin:/usr/bin"}
        self.variables |= {"CONTAINERS_CONF": f"{self.directory}/containers.conf", "NODE": name, "DEVICE": "eth0"}
        self.variables["DOCKER_HOST"] = f"unix://{self.directory}/socket"
        done = self.run(LOAD, on_lan=False)
        check(done.returncode == 0, done)
        world.stack.callback(self.remove_containers)
        self.start_api(world)

    def remove_containers(self) -> None:
        """A container's monitor outlives it, and runs Podman once more, which would recreate a deleted storage."""
        self.run("podman rm --all --force --time 0")
        self.run('pidwait --full -- "--root .*$DIR/root"')

    def start_api(self, world: World) -> None:
        """Serves Docker's API for docker-compose, as podman.socket does."""
        api = Process("Podman's API")
        command = [*self.host.prefix, "podman", "system", "service", "--time", "0", self.variables["DOCKER_HOST"]]
        with open(self.directory / "api.log", "wb") as log:
            api.process = subprocess.Popen(command, env={**os.environ, **self.variables}, stdout=log, stderr=log)
        world.stack.callback(api.remove)
        world.wait(api.name, 10, (self.directory / "socket").exists)

    def run(self, script: str, on_lan: bool = True) -> subprocess.CompletedProcess:
        command = [*(self.host.prefix if on_lan else ()), "sh", "-ec", script]
        environment = {**os.environ, **self.variables}
        return subprocess.run(
            command, cwd=EXAMPLE, env=environment, capture_output=True, text=True, timeout=300, check=False
        )

    def page(self) -> str:
        return self.run("curl --noproxy '*' -fsm 1 http://127.0.0.1:8080/").stdout.strip()

    def is_healthy(self) -> bool:
        return self.run("podman healthcheck run containers_web_1").returncode == 0


@case(seconds=120)
def image_runs_the_example(world: World) -> None:
    """The web server runs on one host, and moves when its container stops. Only a failed group is unhealthy."""
    if "RELEASE" not in os.environ or os.geteuid() != 0 or not shutil.which("docker-compose"):
        raise Skip("it needs root, RELEASE and the packages of [release-test]")
    hosts = dict(zip("ab", start_lan(world, "ab").hosts, strict=True))
    engines = {name: Engine(world, name, host) for name, host in hosts.items()}
    for engine in engines.values():
        done = engine.run("docker-compose up -d")
        check(done.returncode == 0, done)
    world.wait("two healthy agents", 30, lambda: all(engine.is_healthy() for engine in engines.values()))
    verdict = "podman exec containers_web_1 actorctl check"
    world.wait("a standby", 30, lambda: all(engine.run(verdict).returncode == 0 for engine in engines.values()))
    (old,) = world.wait("the web server", 15, lambda: [name for name in "ab" if engines[name].page() == name])
    new = "ab".replace(old, "")
    engines[old].run("podman stop containers_web_1")
    world.wait("the web server on the other host", 15, lambda: engines[new].page() == new)
    status = engines[old].run("podman inspect --format '{{.State.ExitCode}}' containers_web_1").stdout.strip()
    log = engines[old].run("podman logs containers_web_1").stderr
    check(status == "143", f"the stopped container has the status {status}:\n{log}")
    check(not engines[old].page(), "the web server runs on both hosts")
    world.wait("a degraded agent without a standby", 30, lambda: engines[new].run(verdict).returncode == 1)
    check(engines[new].is_healthy(), "the only copy that works is unhealthy")
    state = engines[new].run("podman volume inspect --format '{{.Mountpoint}}' containers_state").stdout.strip()
    check(list(pathlib.Path(state).glob("*.epoch")), "the volume has no epoch")
    has_certificates = engines[new].run("podman exec containers_web_1 test -s /etc/ssl/certs/ca-certificates.crt")
    check(has_certificates.returncode == 0, "the image has no CA certificates")
    engines[new].run("podman exec containers_web_1 actorctl disable")
    world.wait("an unhealthy agent without a leader", 60, lambda: not engines[new].is_healthy())
