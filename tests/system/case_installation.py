# SPDX-License-Identifier: MIT
"""The scripts of the package and of `make install`, in a mount namespace and with a stand-in for systemctl."""
import os
import shlex
import subprocess

from cases import case
from clock import Skip, check, deadline
from ctl import NOBODY
from processes import ACTORD, ROOT, copy_program
from world import World

# The group actord has the number 900.
HOST = """mount -t tmpfs -o mode=755 none /etc; mount -t tmpfs none /run; umask 022
printf 'root:x:0:\\nactord:x:900:\\n' >/etc/group
printf 'root:x:0:0::/:/bin/sh\\nactord:x:900:900::/:/bin/false\\n' >/etc/passwd
PATH=$PWD/bin:$PATH
"""
OLD_FILES = """mkdir /etc/actord; cd /etc/actord
echo 'transport = "mqtt://broker"' | tee actord.conf private.conf ca.pem >/dev/null; chmod 600 private.conf
echo DEVICE=eth0 >vip-web.conf
"""
# The file `units` has a line "UNIT PID" for each running agent.
SYSTEMCTL = """case "$*" in
list-units*actord-role*) echo 'actord-role@web.service loaded' ;;
list-units*) cat units ;;
show*) grep "^$4 " units | cut -d ' ' -f 2 ;;
esac"""
AS_NOBODY = ["setpriv", f"--reuid={NOBODY}", f"--regid={NOBODY}", "--clear-groups"]


def on_host(world: World, script: str) -> subprocess.CompletedProcess[str]:
    if os.geteuid() != 0:
        raise Skip("mounting needs root")
    (world.dir / "bin").mkdir(exist_ok=True)
    stand_ins = {"systemctl": SYSTEMCTL, "deb-systemd-invoke": 'echo "$@"', "systemd-sysusers": ""}
    for name, text in stand_ins.items():
        (world.dir / "bin" / name).write_text(f"#!/bin/sh\n{text}\n")
        (world.dir / "bin" / name).chmod(0o755)
    done = subprocess.run(["unshare", "--mount", "sh", "-ec", HOST + script], cwd=world.dir, text=True,
                          capture_output=True, timeout=deadline(10), check=False)
    check(done.returncode == 0, done.stderr)
    return done


@case(seconds=1)
def installation_closes_configuration(world: World) -> None:
    """A new /etc/actord is closed to other users. In an old one, only a readable *.conf with a URL changes."""
    root = shlex.quote(str(ROOT))
    scripts = f"{root}/debian/actord"
    again = f"sh {scripts}.preinst install 0.14.0; sh {scripts}.postinst configure 0.14.0"
    check(on_host(world, f"{again}; stat -c %a:%g /etc/actord").stdout == "750:900\n", "not after a removal")
    without_group = "cp /etc/group /etc/group-; sed -i /actord/d /etc/group"
    package = (f"{without_group}; sh {scripts}.preinst install; mv /etc/group- /etc/group; mkdir -p /etc/actord; "
               f"sh {scripts}.postinst configure")
    for install in package, f"{root}/systemd/set-up /usr/local agent actord.service >/dev/null":
        modes = on_host(world, f"{install}; stat -c %a:%g /etc/actord").stdout.split()
        check(modes == ["750:900"], f"{install}: {modes}")
        show = "stat -c %a:%g . actord.conf private.conf ca.pem vip-web.conf"
        modes = on_host(world, f"{OLD_FILES}{install}; {show}").stdout.split()
        check(modes == ["755:0", "640:900", "600:0", "644:0", "644:0"], f"{install}: {modes}")


@case(seconds=1)
def upgrade_closes_each_file_once(world: World) -> None:
    """The package closes and names the files that no earlier release has closed. Later changes of a mode stay."""
    secrets = {"actord": "ACTORD_OPTS=-t mqtt://ann:secret@broker", "actord-web": "MQTT_PASSWORD=secret",
               "actord-hook": "ACTORD_OPTS=--on alert=https://ntfy.example/secret"}
    others = {"actord-plain": "ACTORD_OPTS=-t mqtt://ann@broker:1883 --password-file=/p", "other": "PASSWORD=secret"}
    files = "".join(f"echo '{line}' >/etc/default/{name}\n" for name, line in (secrets | others).items())
    defaults = {f"/etc/default/{name}" for name in secrets}
    both = defaults | {"/etc/actord/actord.conf"}
    for version, expected in ("''", both), ("0.13.0", both), ("0.14.0", defaults), ("0.15.0", set()):
        configure = f"sh {shlex.quote(str(ROOT))}/debian/actord.postinst configure {version}"
        done = on_host(world, f"mkdir /etc/default; {files}{OLD_FILES}{configure}; find /etc -group 900 -perm 640")
        check(set(done.stdout.split()) == expected, f"from {version}: {done.stdout}")
        check({line.split()[1] for line in done.stderr.splitlines()} == expected, f"from {version}: {done.stderr}")


@case(seconds=1)
def closed_configuration_allows_a_trial(world: World) -> None:
    """Another user's agent with its own transport ignores the system's closed file. One that needs the file fails."""
    world.dir.chmod(0o755)
    command = shlex.join([*AS_NOBODY, copy_program(ACTORD, world.dir / "actord"), "-g", "g", "--check"])
    script = f"{OLD_FILES}chmod 640 actord.conf; {command} -t mqtt://127.0.0.1:1; if {command}; then exit 1; fi"
    said = on_host(world, script).stderr
    check("the file is ignored" in said, said)


@case(seconds=1)
def closed_directory_is_not_taken_for_empty(world: World) -> None:
    """A user who cannot enter /etc/actord is told so, unless the file plays no part."""
    world.dir.chmod(0o755)
    command = shlex.join([*AS_NOBODY, copy_program(ACTORD, world.dir / "actord"), "-g", "g", "--check"])
    closed = f"{OLD_FILES}chmod 750 .; cd /; "
    said = on_host(world, f"{closed}if {command}; then exit 1; fi").stderr
    check("actord.conf: Permission denied" in said, said)
    said = on_host(world, f"{closed}{command} -t local:").stderr
    check(said.count("the file is ignored") == 1, said)
    said = on_host(world, f"{closed}{command} -t mqtt://127.0.0.1:1 -- true; {command} --version").stderr
    check("actord.conf" not in said, said)


@case(seconds=3)
def upgrade_keeps_refused_agent(world: World) -> None:
    """The package checks each agent with its own words, variables and user, and restarts only those that pass."""
    if os.geteuid() != 0:
        raise Skip("changing the user needs root")
    world.dir.chmod(0o755)
    program = copy_program(ACTORD, world.dir / "actord")
    units = "actord@restarting.service 0\n"
    for name in ("sound", "refused", "closed"):
        config = world.dir / f"{name}.conf"
        config.write_text('transport = "${BROKER}"\ngroup g { }\n')
        config.chmod(0o644)
        words = ["env", "BROKER=mqtt://user:secret@127.0.0.1:1", program, "-c", str(config), "--listen", "none"]
        agent = world.spawn(name, [*AS_NOBODY, *words])
        world.await_word(agent, "127.0.0.1:1")
        units += f"actord@{name}.service {agent.process.pid}\n"
    (world.dir / "units").write_text(units)
    (world.dir / "refused.conf").write_text("colour = red\n")
    (world.dir / "closed.conf").chmod(0o600)
    script = (ROOT / "debian/actord.postinst").read_text().replace("/usr/bin/actord", program)
    (world.dir / "postinst").write_text(script)

    done = on_host(world, "mkdir -p /etc/actord /run/systemd/system; sh postinst configure 0.13.0")
    restarted = {"restart", "actord-role@web.service", "actord@restarting.service", "actord@sound.service"}
    check(set(done.stdout.split()) == restarted, done.stdout + done.stderr)
    for words in "colour", "Permission denied", "systemctl restart 'actord@refused.service'":
        check(words in done.stderr, done.stderr)
