# SPDX-License-Identifier: MIT
"""The state directory: its default, the modes of its files, and commands on a disk that fails."""
import os
import pathlib
import shutil
import stat

from case_missing import await_missing, stop
from case_mutes import muted, run
from cases import case
from clock import check
from ctl import NOBODY, ask, ctl, start_agent
from processes import Node
from station_reports import await_cause
from subscriber import stored_agent
from world import TOLERANT, World


def start_at_home(world: World, *variables: str, options: tuple[str, ...] = (), url: str = "") -> Node:
    prefix = ("env", "-u", "STATE_DIRECTORY", "-u", "XDG_STATE_HOME", f"HOME={world.dir}/home", *variables)
    return start_agent(world, "a", *options, prefix=prefix, url=url or f"local:{world.dir}/bus")


def is_enabled(agent: Node) -> bool:
    return bool(ask(agent, "status")["groups"][0]["enabled"])


@case(seconds=6)
def default_state_directory(world: World) -> None:
    """Each transport and prefix has its own state in the home, but all share the epoch. Hooks get no variable."""
    (world.dir / "home").mkdir()
    seen = world.dir / "seen"
    agent = start_at_home(world, options=("--on", f'tag=echo "${{STATE_DIRECTORY-unset}}" >{seen}'))
    check(world.wait("the hook", 10, lambda: seen.exists() and seen.read_text()) == "unset\n", "the hook has it")
    run(agent, "epoch", str(2**52))
    run(agent, "disable")
    stop(agent)
    for how in {"url": f"local:{world.dir}/other"}, {"options": ("--prefix", "other")}:
        agent = start_at_home(world, **how)
        check(is_enabled(agent), f"the agent with {how} is disabled")
        world.wait("the stored epoch", 10, lambda agent=agent: ask(agent, "status")["groups"][0]["epoch"] > 2**52)
        stop(agent)
    agent = start_at_home(world, f"XDG_STATE_HOME={world.dir}/home/.local/state", f"HOME={world.dir}/absent")
    check(not is_enabled(agent), "the restart has enabled the agent")


@case(seconds=3)
def respelled_url_keeps_the_state(world: World) -> None:
    """A new folder serves each spelling. One of release 0.14.0 keeps its name, and its own spelling prefers it."""
    folders = world.dir / "home/.local/state/actord"
    folders.mkdir(parents=True)

    def is_enabled_at(url: str, then: str = "status") -> bool:
        agent = start_at_home(world, url=url)
        answer = is_enabled(agent)
        ctl(agent, then)
        stop(agent)
        return answer

    port = world.start_broker().port
    check(is_enabled_at(f"mqtt://LocalHost:{port}/", then="disable"), "a new agent is disabled")
    check(not is_enabled_at(f"MQTT://localhost:{port}"), "another spelling has lost the state")

    # Nothing listens on port 1. The names are those that 0.14.0 has made.
    disabled, enabled = folders / "mqtt-LOCALHOST-1--actor-008682cb", folders / "mqtt-localhost-1-actor-706a1d06"
    for folder in disabled, enabled:
        folder.mkdir()
    shutil.copy(next(folders.glob("*/g+a.disabled")), disabled)
    before = set(folders.iterdir())
    check(is_enabled_at("mqtt://localhost:1"), "the folder of another spelling is preferred")
    check(not is_enabled_at("mqtt://LOCALHOST:1/"), "the folder of 0.14.0 is not found")
    os.utime(enabled, (1, 1))
    check(not is_enabled_at("mqtt://Localhost:1"), "a third spelling has not taken the folder that was written last")
    check(set(folders.iterdir()) == before, list(folders.iterdir()))


@case(seconds=2)
def missing_state_home_is_created(world: World) -> None:
    """XDG_STATE_HOME and its parents are created, closed to other users."""
    variable = f"XDG_STATE_HOME={world.dir}/new/state/"
    agent = start_at_home(world, variable)
    run(agent, "disable")
    stop(agent)
    check(not is_enabled(start_at_home(world, variable)), "the restart has enabled the agent")
    check(stat.S_IMODE((world.dir / "new").stat().st_mode) == 0o700, "other users can enter the directory")


@case(seconds=3)
def unusable_home_stores_nothing(world: World) -> None:
    """Nothing is created with an empty STATE_DIRECTORY, or in a home that is missing or another user's.
    `disable` then warns, also in a group without a service."""
    home = world.dir / "home"

    def check_unstored(*variables: str) -> None:
        agent = start_at_home(world, *variables)
        check(ask(agent, "disable")["unstored"] == {"enabled": "no-directory"}, f"{variables}: the agent stores")
        check("not stored" in ctl(agent, "disable").stderr, "`disable` does not warn")
        run(agent, "enable")
        stop(agent)

    check_unstored()
    home.mkdir()
    check_unstored("STATE_DIRECTORY=")
    if os.geteuid() == 0:
        os.chown(home, NOBODY, NOBODY)
        check_unstored()
        check_unstored(f"XDG_STATE_HOME={home}/.local/state")
    check(not list(home.iterdir()), list(home.iterdir()))


def modes(directory: pathlib.Path) -> dict[str, str]:
    return {path.name: f"{stat.S_IMODE(path.stat().st_mode):o}" for path in directory.rglob("*") if path.is_file()}


@case(seconds=4, long_lease=True)
def state_files_are_closed(world: World) -> None:
    """New and old state files have the mode 0640. An export, a foreign file and the directory keep their modes."""
    state = world.dir / "a"
    state.mkdir()
    state.chmod(0o755)
    (state / "notes").touch()
    (state / "notes").chmod(0o644)
    prefix = ("env", f"STATE_DIRECTORY={state}", "sh", "-c", 'umask 022; exec "$@"', "sh")
    agent = start_agent(world, "a", "--peers", str(state / "peers"), prefix=prefix)
    world.await_event("steady", 10)
    world.wait("the mute", 10, lambda: ctl(agent, "mute", "a").returncode == 0)
    run(agent, "disable")
    stop(agent)
    expected = dict.fromkeys(modes(state), "640") | {"notes": "644", "peers": "644"}
    check(modes(state) == expected and len(expected) >= 7, modes(state))

    for path in state.rglob("*"):
        path.chmod(0o644 if path.is_file() else 0o755)
    stop(start_agent(world, "a", groups=["other"], prefix=prefix))
    check(expected.items() <= modes(state).items(), modes(state))
    check(stat.S_IMODE(state.stat().st_mode) == 0o755, "the directory has another mode")


def lose_member(world: World, agent: Node) -> None:
    member = world.node("b")
    world.wait("b", 20, lambda: ctl(agent, "unmute", "b").returncode == 0)
    member.kill()
    await_missing(world, agent, {"b": "lost"})


@case(seconds=20, timing=TOLERANT, long_lease=True)
def commands_outlast_a_crash(world: World) -> None:
    """The agent responds to `forget`, `mute` and `unmute` only when their effect is on disk."""
    world.start_broker()
    agent = stored_agent(world, "a")
    lose_member(world, agent)
    journal, mutes = next((world.dir / "a/g+a.journal").iterdir()), world.dir / "a/g+a.mutes"
    run(agent, "mute", "a")
    check('"ended":false' in mutes.read_text(), mutes.read_text())
    run(agent, "unmute", "a")
    check('"ended":true' in mutes.read_text(), mutes.read_text())
    run(agent, "forget", "b")
    agent.kill()
    check("forgotten" in journal.read_text(), journal.read_text()[-500:])


@case(seconds=30, timing=TOLERANT, long_lease=True)
def commands_without_a_disk(world: World) -> None:
    """`mute`, `unmute` and `forget` take effect, and say that they are not stored. A failing disk is a cause."""
    world.start_broker()
    for directory, words in (world.dir / "gone", "cannot write"), ("", "no state directory"):
        agent = start_agent(world, "a", prefix=("env", f"STATE_DIRECTORY={directory}"))
        lose_member(world, agent)
        for command, mutes in ("mute", ["b"]), ("unmute", []), ("forget", []):
            done = ctl(agent, command, "b")
            check(done.returncode == 0 and words in done.stderr and muted(agent) == mutes, done)
        await_missing(world, agent, {})
        if directory:
            await_cause(world, agent, "state-unwritable")
        else:
            check("state directory" not in ctl(agent, "check").stdout, "the verdict blames a disk that is not wanted")
        stop(agent)
