# SPDX-License-Identifier: MIT
"""A strict group on a broker, and the faults that operators, disks and networks cause."""

import pathlib
import shutil
import subprocess
from collections.abc import Callable

import api
from clock import check
from ctl import start_agent
from lan import PATH, Lan
from processes import ROOT, Node, Process
from troubles import ELECTION, KEY, NAMES, VOTERS, Group, Troubles
from world import World

BROKER_HOST, SPARE_HOST = len(NAMES) + 1, len(NAMES) + 2
RECOVERY_S = 30


def copy_store(source: pathlib.Path, target: pathlib.Path) -> None:
    for suffix in "", "-wal", "-commit":
        pathlib.Path(f"{target}{suffix}").unlink(missing_ok=True)
        if pathlib.Path(f"{source}{suffix}").exists():
            shutil.copyfile(f"{source}{suffix}", f"{target}{suffix}")


class Site(Group):
    """Six members, a broker and a spare host. Each member has its own settings and a disk that can be slow."""

    def __init__(self, world: World) -> None:
        self.world = world
        self.lan = Lan(SPARE_HOST)
        world.stack.callback(self.lan.close)
        (world.dir / "key").write_text(KEY)
        self.shim = world.dir / "slow_flush.so"
        source = ROOT / "tests/system/slow_flush.c"
        subprocess.run(["cc", "-D_GNU_SOURCE", "-shared", "-fPIC", "-o", self.shim, source], check=True)
        (world.dir / "broker.conf").write_text("user root\nlistener 1883\nallow_anonymous true\n")
        self.broker = Process("mosquitto")
        world.stack.callback(self.broker.remove)
        self.start_broker()
        world.url = f"mqtt://{self.lan.host(BROKER_HOST).address}"
        for number, name in enumerate(NAMES, 1):
            world.places[name] = self.lan.host(number).prefix
        self.settings = {name: ["--election", str(ELECTION)] for name in NAMES}
        self.agents: dict[str, Node] = {}
        for name in NAMES:
            self.start(name)
        self.await_ready()

    def start_broker(self) -> None:
        program = shutil.which("mosquitto", path=PATH)
        check(program is not None, "mosquitto is not installed")
        command = [*self.lan.host(BROKER_HOST).prefix, str(program), "-c", str(self.world.dir / "broker.conf")]
        self.broker.process = subprocess.Popen(command, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)

    def store(self, name: str) -> pathlib.Path:
        return self.world.dir / f"{name}.db"

    def options(self, store: pathlib.Path) -> list[str]:
        size, key = str(VOTERS), str(self.world.dir / "key")
        return ["--strict", str(store), "--strict-expect", size, "--strict-voters", size, "--strict-key", key]

    def start(self, name: str) -> None:
        disk = ["env", f"LD_PRELOAD={self.shim}", f"SLOW_FLUSH={self.world.dir / name}.slow"]
        options = [*self.options(self.store(name)), *self.settings[name]]
        self.agents[name] = start_agent(self.world, name, *options, prefix=disk)

    def is_ready(self, name: str) -> bool:
        try:
            return api.ask(self.agents[name].socket, "/ready")[0] == 200
        except OSError:
            return False

    def can_read(self, name: str) -> bool:
        """Whether a linearizable read succeeds. Unlike /ready, this does not depend on the broker."""
        body = {"object": "counter/probe", "operation": "get", "read": "sure", "timeout": 1}
        return api.ask(self.agents[name].socket, "/v1/groups/g/call", "POST", body)[1].get("result") == "done"

    def await_ready(self) -> None:
        """Every member serves calls again, without a restart."""
        for name in NAMES:
            self.world.wait(f"readiness of {name}", RECOVERY_S, lambda name=name: self.is_ready(name))


class SiteFaults(Troubles):
    """The faults of Troubles, and more. The whole group must recover from each of the added ones."""

    group: Site

    def __init__(self, group: Site, seed: int) -> None:
        super().__init__(group, seed)
        self.added = [
            self.clone_store,
            self.roll_back_store,
            self.flip_bit,
            self.flip_wal_bit,
            self.change_settings,
            self.change_address,
            self.slow_disks,
            self.lose_broker,
        ]
        self.unused = list(self.added)

    def next_kind(self) -> Callable[[], None]:
        """Each added fault once, and then a random mix."""
        if self.unused:
            return self.unused.pop()
        return self.chance.choice(self.added) if self.chance.random() < 0.5 else super().next_kind()

    def recover(self) -> None:
        self.group.await_ready()

    def change(self) -> None:
        """An operator repeats an `add` that has failed."""
        super().change()

        def all_are_added() -> bool:
            missing = [name for name in NAMES if not self.group.is_ready(name)]
            for name in missing:
                # No member is ready during an election, and an `add` would make each voter an observer.
                by = self.somebody(but=name)
                members = api.ask(self.group.agents[by].socket, "/v1/groups/g/strict")[1]["members"]
                if all(member["name"] != name for member in members):
                    self.group.change("add", name, by)
            return not missing

        self.group.world.wait("all members", RECOVERY_S, all_are_added)

    def copy_live_store(self, name: str, target: pathlib.Path) -> None:
        self.group.agents[name].freeze()
        copy_store(self.group.store(name), target)
        self.group.agents[name].thaw()

    def clone_store(self) -> None:
        """The spare host starts from a member's disk image, under that member's name or its own. It must stop."""
        world, name = self.group.world, self.somebody()
        clone_name = self.chance.choice([name, "clone"])
        self.note(name, clone_name)
        self.copy_live_store(name, self.group.store("clone"))
        place = world.places.get(clone_name, ())
        world.places[clone_name] = self.group.lan.host(SPARE_HOST).prefix
        clone = world.node(clone_name, *self.group.options(self.group.store("clone")), *self.group.settings[name])
        world.places[clone_name] = place
        clone.may_end = True
        status = clone.wait(RECOVERY_S)
        check(status != 0 and clone.said("belongs to node|already runs"), f"status {status}: {clone.log}")

    def roll_back_store(self) -> None:
        """A follower returns with an earlier copy of its store. Q12 does not cover the leader."""
        name = self.somebody(but=self.group.leader())
        self.note(name)
        self.copy_live_store(name, self.group.store("old"))
        self.pause(0.5, 3)
        if name != self.group.leader():
            self.group.agents[name].kill()
            copy_store(self.group.store("old"), self.group.store(name))
            self.group.start(name)

    def flip_bit(self) -> None:
        """One bit of a stopped member's store flips."""
        name = self.somebody()
        self.group.agents[name].terminate()
        self.group.agents[name].wait(RECOVERY_S)
        self.damage(name, self.group.store(name))
        self.restart_damaged(name, "strict-ready")

    def flip_wal_bit(self) -> None:
        """A bare majority commits calls and loses power. One of its members returns with a flipped bit in its
        write-ahead log, together with the members that were away. They must not elect a leader without those calls."""
        status = api.ask(self.group.agents[self.group.leader()].socket, "/v1/groups/g/strict")[1]
        voters = sorted({member["name"] for member in status["members"] if member["role"] == "voter"} & set(NAMES))
        damaged, *intact = self.chance.sample(voters, len(voters) // 2 + 1)
        away = [name for name in NAMES if name != damaged and name not in intact]
        for name in away:
            self.group.agents[name].kill()
        self.pause(1.5, 3)
        for name in damaged, *intact:
            self.group.agents[name].kill()
        self.damage(damaged, pathlib.Path(f"{self.group.store(damaged)}-wal"))
        self.restart_damaged(damaged, "link-up")
        for name in away:
            self.group.start(name)
        self.pause(2, 4)
        for name in intact:
            self.group.start(name)

    def damage(self, name: str, file: pathlib.Path) -> None:
        content = bytearray(file.read_bytes())
        if content:  # a checkpoint may just have emptied a write-ahead log
            offset = self.chance.randrange(len(content))
            self.note(name, file.name, str(offset))
            content[offset] ^= 1 << self.chance.randrange(8)
            file.write_bytes(content)

    def restart_damaged(self, name: str, started: str) -> None:
        """If the agent refuses the store instead of emitting the event `started`, an operator deletes it."""
        world, store = self.group.world, self.group.store(name)
        trial = world.node(name, *self.group.options(store), *self.group.settings[name])
        trial.may_end = True
        world.wait(
            f"start or stop of {name}",
            RECOVERY_S,
            lambda: trial.process.poll() is not None or any(event.kind == started for event in trial.events),
        )
        if trial.process.poll() is None:
            trial.kill()
            if trial.said("lacks its last transactions"):
                self.note("incomplete")
        else:
            check(trial.wait(5) == 1 and trial.said(store.name), f"{name} does not say why it stops: {trial.log}")
            self.note("refused")
            for file in world.dir.glob(f"{store.name}*"):
                file.unlink()
        self.group.start(name)

    def change_settings(self) -> None:
        name = self.somebody()
        election, memory = self.chance.choice(["0.3", "0.5", "1", "2"]), self.chance.choice(["16", "64", "256"])
        self.note(name, election, memory)
        self.group.settings[name] = ["--election", election, "--strict-memory", memory]
        self.group.agents[name].kill()
        self.group.start(name)

    def change_address(self) -> None:
        name = self.somebody()
        host = self.group.lan.host(NAMES.index(name) + 1)
        old, host.address = host.address, f"10.77.0.{(int(host.address.split('.')[3]) + 100) % 200}"
        self.note(name, host.address)
        host.ip(f"address del {old}/24 dev eth0", f"address add {host.address}/24 dev eth0")
        self.pause(1, 2)

    def slow_disks(self) -> None:
        """Flushes take up to 0.5 s on several members, or 4 s on one. The leader may be killed meanwhile."""
        several = self.chance.random() < 0.7
        names = self.some(len(NAMES)) if several else [self.somebody()]
        self.note(*names)
        flags = [self.group.world.dir / f"{name}.slow" for name in names]
        for flag in flags:
            flag.write_bytes(bytes(self.chance.randint(20, 500) if several else 4000))
        self.pause(1, 4)
        if several:
            self.kill()
        for flag in flags:
            flag.unlink()

    def lose_broker(self) -> None:
        """Members restart while the broker is down, and must find each other without it."""
        self.group.broker.kill()
        self.kill_several()
        for name in NAMES:
            self.group.world.wait(f"read at {name}", RECOVERY_S, lambda name=name: self.group.can_read(name))
        self.group.start_broker()
        restarted = self.group.broker.ended_at
        for node in self.group.agents.values():
            self.group.world.await_event("link-up", RECOVERY_S, node=node, after=restarted)
