#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""cached.py CACHE SETTINGS COMMAND...: runs a linter on each C file that standard input names, in the place of {}.

A file is left out if it has passed with the same command, version and file of SETTINGS, and neither it nor a header
that it may include has changed since. CACHE is a directory with an empty file for each pass."""

import concurrent.futures
import functools
import hashlib
import os
import pathlib
import re
import subprocess
import sys

INCLUDE = re.compile(rb'^\s*#\s*include(?:_next)?\s*[<"]([^>"]+)[>"]', re.MULTILINE)
SYSTEM = (pathlib.Path("/usr/include"), *pathlib.Path("/usr/include").glob("*-linux-*"))


@functools.cache
def scan(path: pathlib.Path, directories: tuple[pathlib.Path, ...]) -> tuple[str, list[pathlib.Path]]:
    """The file's hash, and every file that one of its includes could name, whatever the conditions."""
    text = path.read_bytes()
    names = [os.fsdecode(name) for name in INCLUDE.findall(text)]
    places = (os.path.normpath(directory / name) for name in names for directory in (path.parent, *directories))
    return hashlib.sha256(text).hexdigest(), [pathlib.Path(place) for place in places if os.path.isfile(place)]


def key_of(source: pathlib.Path, directories: tuple[pathlib.Path, ...], tool: bytes) -> str:
    hashes, waiting = {}, [source]
    while waiting:
        path = waiting.pop()
        if path not in hashes:
            hashes[path], included = scan(path, directories)
            waiting += included
    return hashlib.sha256(tool + repr([(str(path), digest) for path, digest in hashes.items()]).encode()).hexdigest()


def main(cache: str, settings: str, *command: str) -> int:
    os.makedirs(cache, exist_ok=True)
    version = subprocess.run([command[0], "--version"], capture_output=True, check=True).stdout
    tool = version + pathlib.Path(settings).read_bytes() + repr(command).encode()
    directories = (*(pathlib.Path(word[2:]) for word in command if word.startswith("-I")), *SYSTEM)
    sources = sys.stdin.read().splitlines()
    marks = {source: pathlib.Path(cache, key_of(pathlib.Path(source), directories, tool)) for source in sources}
    changed = [source for source in sources if not marks[source].exists()]

    def passes(source: str) -> bool:
        words = [source if word == "{}" else word for word in command]
        done = subprocess.run(words, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, check=False)
        if done.returncode == 0:
            marks[source].touch()
        else:
            print(f"{done.stdout}{command[0]} fails on {source}", flush=True)
        return done.returncode == 0

    with concurrent.futures.ThreadPoolExecutor(len(os.sched_getaffinity(0))) as pool:
        results = list(pool.map(passes, changed))
    print(f"{command[0]} has checked {len(changed)} files; {len(sources) - len(changed)} more have passed before")
    return 0 if sources and all(results) else 1


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
