# SPDX-License-Identifier: MIT
"""Runs the ExecStart= and ExecReload= lines of a unit of systemd/ without systemd."""
import pathlib
import re
import shlex
import string
import subprocess

from clock import check, deadline
from processes import ROOT

UNITS = ROOT / "systemd"
PLAIN = string.ascii_letters + string.digits + ":_.-\\"


def instance_of(name: str) -> str:
    """The instance that `systemctl start UNIT@NAME` starts."""
    return "".join(chr(byte) if chr(byte) in PLAIN else f"\\x{byte:02x}" for byte in name.encode())


def expand_specifiers(text: str, instance: str) -> str:
    return re.sub(r"%(.)", lambda found: {"i": instance, "%": "%"}[found[1]], text)


def expand_variables(word: str, variables: dict[str, str]) -> list[str]:
    if re.fullmatch(r"\$\w+", word):
        return shlex.split(variables.get(word[1:], ""))
    return [re.sub(r"\$\$|\$\{(\w+)\}", lambda found: variables.get(found[1], "") if found[1] else "$", word)]


def start_unit(root: pathlib.Path, unit: str, files: dict[str, str]) -> subprocess.CompletedProcess[str]:
    """Starts NAME.service or NAME@INSTANCE.service, with `files` in /etc. The output is the command line that
    actord or actorctl gets, one word a line."""
    stubs = {f"usr/bin/{name}": f"#!/bin/sh\nprintf '%s\\n' {name} \"$@\"\n" for name in ("actord", "actorctl")}
    for name, content in (stubs | {f"etc/{name}": content for name, content in files.items()}).items():
        (root / name).parent.mkdir(parents=True, exist_ok=True)
        # Another process writes the file: a fork in a concurrent case would make it "busy" for execution.
        subprocess.run(["install", "/dev/stdin", root / name], input=content.encode(), check=True)
    instance = unit.removesuffix(".service").partition("@")[2]
    text = (UNITS / unit.replace(f"@{instance}.", "@.")).read_text().replace("\\\n", " ")
    text = re.sub(r"/etc/|/usr/bin/actor", lambda found: f"{root}{found[0]}", text)
    variables = {"PATH": "/usr/bin:/bin"}
    for is_optional, name in re.findall(r"^EnvironmentFile=(-?)(.*)", text, re.MULTILINE):
        path = pathlib.Path(expand_specifiers(name, instance))
        check(is_optional or path.exists(), f"{unit} requires the file {path}")
        if path.exists():
            variables.update(line.split("=", 1) for line in shlex.split(path.read_text()))
    (line,) = re.findall(r"^ExecStart=(.*)", text, re.MULTILINE)
    command = [part for word in shlex.split(line)
               for part in expand_variables(expand_specifiers(word, instance), variables)]
    done = subprocess.run(command, env=variables, capture_output=True, text=True, timeout=deadline(10), check=False)
    done.stdout = done.stdout.replace(str(root), "")
    return done


def reload_unit(unit: str, variables: dict[str, str]) -> bool:
    """Runs the ExecReload= lines until one fails, and returns whether all have succeeded."""
    for line in re.findall(r"^ExecReload=(.*)", (UNITS / unit).read_text(), re.MULTILINE):
        command = [part for word in shlex.split(line) for part in expand_variables(word, variables)]
        if subprocess.run(command, timeout=deadline(10), check=False).returncode != 0:
            return False
    return True
