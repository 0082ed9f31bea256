# SPDX-License-Identifier: MIT
"""Programs that were built against the last release run with this library."""
import json
import platform
import re
from xml.etree import ElementTree

from cases import case
from clock import Skip, check
from processes import ROOT, free_port
from release import HERE, LAST, LIBRARY, LINK_FLAGS, SOURCE, compile_c, execute
from world import World

ABI_ERROR, ABI_CHANGE, ABI_INCOMPATIBLE = 3, 4, 8  # bits of abidiff's status
# Only the library allocates these, or it is told their size.
MAY_GROW = {"actor_callbacks", "actor_client_event", "actor_event", "actor_other", "actor_reason",
            "actor_change", "actor_follow_callbacks", "actor_strict_member",
            "actor_transport_info", "actor_transport_state", "actor_weakness"}
JSON_TYPES = {bool: "boolean", int: "number", float: "number", str: "string", list: "array", dict: "object"}


def require_dumped_platform() -> None:
    if platform.machine() != "x86_64" or platform.libc_ver()[0] != "glibc":
        raise Skip("the ABI dump describes x86-64 with glibc")


def public_headers() -> list[str]:
    return sorted(path.stem for path in (SOURCE / "include/asyncactor").glob("*.h"))


def assert_in_c(world: World, conditions: list[str]) -> None:
    source = world.dir / "assertions.c"
    headers = ["stddef.h", *(f"asyncactor/{name}.h" for name in public_headers())]
    source.write_text("".join([*(f"#include <{header}>\n" for header in headers),
                               *(f'_Static_assert({holds}, "in {LAST.version}, {holds}");\n'
                                 for holds in conditions)]))
    compile_c("-fsyntax-only", source)


def library_events(world: World) -> dict[str, set[str]]:
    """Each event's fields, as KEY:TYPE."""
    header = (SOURCE / "include/asyncactor/actor.h").read_text()
    last = re.findall(r"^ +(ACTOR_EVENT_\w+)", header.partition("enum actor_event_type {")[2].partition("};")[0],
                      re.MULTILINE)[-1]
    compile_c(f"-DLAST_EVENT={last}", HERE / "print_events.c", *LINK_FLAGS, "-o", world.dir / "print")
    events = map(json.loads, execute(world.dir / "print").stdout.splitlines())
    return {event["event"]: {f"{key}:{JSON_TYPES.get(type(value))}" for key, value in event.items()}
            for event in events}


@case(seconds=3)
def abi_functions(world: World) -> None:
    """No function has gone or changed its types. New functions and new enumerators at the end pass."""
    require_dumped_platform()

    def compare(dump: object) -> tuple[int, str]:
        done = execute("abidiff", "--no-added-syms", "--suppressions", HERE / "abi.suppress",
                       "--headers-dir2", ROOT / "include", dump, LIBRARY)
        check(not done.returncode & ABI_ERROR, f"abidiff has failed: {done.stderr}")
        return done.returncode, done.stdout

    frozen = LAST.dir / "libasyncactor.abi"
    status, report = compare(frozen)
    check(not status & (ABI_CHANGE | ABI_INCOMPATIBLE), f"the ABI differs from {LAST.version}:\n{report}")
    planted = world.dir / "planted.abi"
    planted.write_text(frozen.read_text().replace("actor_hand_over", "actor_removed"))
    check(compare(planted)[0] & ABI_INCOMPATIBLE, "abidiff does not report a removed function")


@case(seconds=1)
def abi_constants(world: World) -> None:
    """Every enumerator keeps its value, including those that no function's signature mentions."""
    assert_in_c(world, [" == ".join(row.split()) for row in LAST.rows("constants.txt")])


@case(seconds=1)
def abi_offsets(world: World) -> None:
    """Every member keeps its offset. abidiff overlooks a change in a structure that has also grown."""
    require_dumped_platform()
    offsets = {f"offsetof(struct {struct.get('name')}, {member[0].get('name')}) == "
               f"{int(member.get('layout-offset-in-bits')) // 8}"
               for struct in ElementTree.parse(LAST.dir / "libasyncactor.abi").iter("class-decl")
               if struct.get("name").startswith("actor_")
               for member in struct.iter("data-member")}
    check(offsets, "the dump has no structure")
    assert_in_c(world, sorted(offsets))


@case(seconds=1)
def abi_fixed_structures(world: World) -> None:
    """A structure that programs allocate has gained no member since the last release, not even in its padding."""
    def errors(name: str, members: list[str]) -> str:
        source = world.dir / "members.c"
        values = ", ".join(f"old.{member}" for member in members)
        source.write_text("".join(f"#include <asyncactor/{header}.h>\n" for header in public_headers()) +
                          f"struct {name} copy(struct {name} old) {{ return (struct {name}){{{values}}}; }}\n")
        return execute("gcc", "-fsyntax-only", "-Wmissing-field-initializers", f"-I{SOURCE}/include", source).stderr

    fixed = {struct.get("name"): [member[0].get("name") for member in struct.iter("data-member")]
             for struct in ElementTree.parse(LAST.dir / "libasyncactor.abi").iter("class-decl")
             if struct.get("name").startswith("actor_") and struct.get("name") not in MAY_GROW and len(struct)}
    for name, members in fixed.items():
        found = errors(name, members)
        check(not found, f"struct {name} has changed, and old programs have no room for that:\n{found}")
    check(errors("actor_transport_config", fixed["actor_transport_config"][:-1]), "a new member is not reported")


@case(seconds=2)
def abi_shorter_transport_config(world: World) -> None:
    """No built-in transport reads beyond the oldest size of a program's configuration."""
    compile_c(HERE / "short_config.c", *LINK_FLAGS, "-o", world.dir / "wrapper")
    address = f"127.0.0.1:{free_port()}"
    for url in world.url, f"mqtt://{address}", f"serf://{address}", f"udp://{address}?peer=127.0.0.2":
        status = execute(world.dir / "wrapper", url).returncode
        check(status == 0, f"with {url}, the program ends with status {status}")


@case(seconds=8)
def abi_shorter_event(world: World) -> None:
    """A program that knows only the first members of an event leads with this library."""
    header = (ROOT / "include/asyncactor/actor.h").read_text()
    shorter, cuts = re.subn(r"^    bool again;.*?^};", "};", header, count=1, flags=re.DOTALL | re.MULTILINE)
    check(cuts == 1, "struct actor_event has no member `again`")
    (world.dir / "asyncactor").mkdir()
    (world.dir / "asyncactor/actor.h").write_text(shorter)
    program, output = world.dir / "leader", world.dir / "output"
    compile_c(f"-I{world.dir}", ROOT / "examples/leader.c", *LINK_FLAGS, "-o", program)
    with open(output, "wb") as file:
        world.spawn("old", ["env", f"XDG_RUNTIME_DIR={world.dir}", str(program), "old"], stdout=file)
    world.wait("turn of the program", 12, lambda: "it is me" in output.read_text())


@case(seconds=1)
def event_fields(world: World) -> None:
    """Every event keeps its name, its fields and their JSON types."""
    events = library_events(world)
    for name, *expected in map(str.split, LAST.rows("events.txt")):
        LAST.check_present(f"the event {name}", expected, events.get(name, ()))
