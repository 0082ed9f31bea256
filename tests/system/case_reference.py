# SPDX-License-Identifier: MIT
"""The reference pages list exactly what the code has, and the links between the documents work.

The cases read the tables of doc/events.md and doc/api.md, and the C sources. They start no process."""
import pathlib
import re
from typing import Iterator

from cases import case
from clock import check
from doc_tables import rows, section, spans, table
from processes import ROOT
from world import World

STRING = r'"(?:[^"\\]|\\.)*"'
TOKEN = re.compile(rf"{STRING}|'(?:[^'\\]|\\.)'|\w+|.", re.DOTALL)
FENCED_BLOCK = re.compile(r"^```.*?^```$", re.DOTALL | re.MULTILINE)
MANUAL = ("README.md", "doc/protocol/*.md", "ARCHITECTURE.md", "CONTRIBUTING.md", "doc/*.md", "doc/failover/*.md",
          "doc/optional/*.md")
PAGES = (*MANUAL, "bindings/*/*.md", "tests/*/**/*.md")
MAN_PAGES = ("doc/man/*.[1-8]", "doc/man/*.[1-8].in")


def compare(subject: str, documented: set, implemented: set) -> None:
    check(implemented, f"{subject}: nothing found in the code; adapt the pattern in {__file__}")
    check(documented == implemented, f"{subject}: not documented: {sorted(implemented - documented)}; "
                                     f"not in the code: {sorted(documented - implemented)}")


def files(*patterns: str) -> list[pathlib.Path]:
    return sorted(path for pattern in patterns for path in ROOT.glob(pattern))


# --- Markdown ------------------------------------------------------------------------------------


def anchors(page: pathlib.Path) -> set[str]:
    headings = re.findall(r"^#+ (.*)", FENCED_BLOCK.sub("", page.read_text()), re.MULTILINE)
    return {re.sub(r"[^\w -]", "", heading.lower()).replace(" ", "-") for heading in headings}


def links(page: pathlib.Path, text: str) -> Iterator[tuple[pathlib.Path, str]]:
    """The target and anchor of each link within the source tree."""
    prose = re.sub(r"`[^`\n]*`", "", FENCED_BLOCK.sub("", text))
    for url in re.findall(r"\]\(([^)\s]+)\)", prose):
        if not re.match(r"\w+:", url):
            path, _, anchor = url.partition("#")
            yield (page.parent / path).resolve() if path else page, anchor


# --- C -------------------------------------------------------------------------------------------


def code(*patterns: str) -> str:
    """The sources without their comment lines."""
    return "".join(re.sub(r"(?m)^ *//.*", "", path.read_text()) for path in files(*patterns))


def body(text: str, function: str) -> str:
    found = re.search(rf"[ *]{function}\([^;{{]*\)\n{{\n(.*?)^}}", text, re.DOTALL | re.MULTILINE)
    check(found, f"the code has no function {function}")
    return found[1]


def calls(text: str, function: str) -> Iterator[list[str]]:
    """The arguments of each call of a function."""
    for call in re.finditer(rf"{function}\(", text):
        arguments, depth = [""], 0
        for token in TOKEN.finditer(text, call.end()):
            depth += (token[0] in "({[") - (token[0] in ")}]")
            if depth < 0:
                break
            if depth == 0 and token[0] == ",":
                arguments.append("")
            else:
                arguments[-1] += token[0]
        yield [argument.strip() for argument in arguments]


def packed_objects(text: str) -> Iterator[dict[str, str]]:
    """For each json_pack() of an object: its outer keys, and the C expression of each value."""
    for layout, *arguments in calls(text, "json_pack"):
        members, depth, position = {}, 0, 0
        for item in re.findall(r"s:|[a-zA-Z+#%{}]", layout) if layout.startswith('"{') else ():
            depth += (item == "{") - (item == "}")
            if item == "s:" and depth == 1:
                members[arguments[position].strip('"')] = "".join(arguments[position + 1:position + 2])
            position += item not in "{}"
        yield members


def added_keys(text: str) -> set[str]:
    return {call[1].strip('"') for call in calls(text, "json_object_set_new")}


def stream_events() -> dict[str, set[str]]:
    """The keys of the events that the daemon builds itself."""
    daemon = code("src/daemon/*/*.c", "src/service/agent/*/*.c", "src/service/rules/incident.c", "src/directory/*.c",
                  "src/strict/agent/*.c")
    api = code("src/daemon/api/*.c", "src/service/agent/routes/*.c", "src/strict/agent/*.c")
    events = {name: set() for name in re.findall(r'"event",\s+json_string\("([\w-]+)"\)', daemon)}
    for members in packed_objects(daemon):
        if re.fullmatch(r'"[\w-]+"', members.get("event", "")):
            events[members["event"].strip('"')] = set(members)
    for name, function in (("health", "record_result"), ("incident", "incident_to_json")):
        events[name] = set().union(*packed_objects(body(daemon, "hook_event_new") + body(daemon, function)))
    events["lost"] |= set(re.findall(r'\\"(\w+)\\":', body(code("src/daemon/output/stdout.c"), "format_lost")))
    events["state"] |= added_keys(body(api, "get_events")).union(*packed_objects(body(api, "agent_json")))
    events["verdict"] |= added_keys(body(daemon, "verdict_mode_describe"))
    events["verdict"].update(*packed_objects(body(daemon, "monitor_verdict_json")))
    for name in re.findall(r'\bsend_lock_event\(lock_client, "([\w-]+)"', api):
        events[name] = next(set(members) for members in packed_objects(api) if {"event", "lock"} <= set(members))
    return events


# --- Cases ---------------------------------------------------------------------------------------


@case(seconds=1)
def reference_events(world: World) -> None:
    """doc/events.md lists each event and its fields."""
    del world
    types = dict(re.findall(r'\[ACTOR_EVENT_(\w+)\] = "([\w-]+)"', code("src/lib/group/event_json.c")))
    fields = re.findall(r'\{"(\w+)",([^}]*)\}', code("src/lib/link/event_fields.c"))
    common, documented = set(table("Common fields")), table("Group events")
    compare("common fields", common, {"event"} | {key for key, row in fields if "FIELD_ALL_EVENTS" in row})
    compare("group events", set(documented), set(types.values()))
    for constant, name in types.items():
        compare(f"fields of {name}", common | documented[name],
                common | {key for key, row in fields if f"IN({constant})" in row})

    built = stream_events()
    streamed = table("Stream events") | table("Events for runners", "doc/protocol/failover.md")
    compare("stream events", set(streamed), set(built) - set(documented))
    for name, keys in built.items():
        if name in streamed:
            compare(f"fields of {name}", streamed[name] | {"event"}, keys)
        else:
            check(keys <= common | documented[name], f"the daemon's {name} has undocumented fields: {sorted(keys)}")


@case(seconds=1)
def reference_topics(world: World) -> None:
    """doc/events.md lists each MQTT topic, and the fields of the retained messages."""
    del world
    source = code("src/daemon/output/*.c", "src/service/agent/incidents/*.c", "transports/mqtt/*.[ch]",
                  "src/lib/group/group.h")
    formats = [call[2] for call in calls(source, "snprintf") if re.search("topic|question", call[0])]
    macros = dict(re.findall(rf"#define (\w+) ({STRING})", source))
    texts = ["".join(macros.get(token, token).strip('" \n') for token in TOKEN.findall(expression))
             for expression in (*formats, '"%s/%s" VIEWS_SUFFIX')]
    topics = {re.sub("(%s)+", "*", text) for text in texts if "/" in text}
    for _, level, name in calls(code("src/daemon/register/*.c"), "register_topic"):
        if level.strip().startswith('"'):
            topics.add("*/*/" + level.strip('" \n') + ("" if name.strip() == "NULL" else "/*"))
    titles = ("MQTT topics", "Retained state", "Presence", "Home Assistant")
    compare("topics", {re.sub("[A-Z]+", "*", topic) for title in titles for topic in table(title)}, topics)

    retained = code("src/daemon/output/retained.c")
    compare("fields of the retained state", set().union(*table("Retained state").values()),
            added_keys(retained).union(*packed_objects(retained)))
    compare("fields of the presence", set().union(*table("Presence").values()),
            set().union(*packed_objects(body(code("src/lib/link/peers.c"), "peers_announce"))))


@case(seconds=1)
def reference_api(world: World) -> None:
    """doc/api.md lists each route, and each metric with its type."""
    del world
    api = code("src/daemon/api/*.c", "src/service/agent/routes/*.c", "src/strict/agent/*.c")
    method = "(GET|PUT|POST|DELETE|PATCH)"
    mentioned = re.findall(rf"`{method} (/[^`?\[ ]*)", (ROOT / "doc/api.md").read_text())
    compare("routes", {(verb, re.sub("[A-Z]+", "*", path)) for verb, path in mentioned},
            set(re.findall(rf'\{{"{method}",\s+"(/[^"]*)"', api)))
    metrics = re.findall(r'"(\w+)",\s+"(counter|gauge|histogram|summary)"', api)
    compare("metrics", {(name, row[1]) for row in rows(section("doc/api.md", "Metrics")) for name in spans(row[0])},
            {(f"actord_{name}", kind) for name, kind in metrics})


@case(seconds=1)
def reference_links(world: World) -> None:
    """Each Markdown link leads to a readable file and heading, and each page that a man page names exists."""
    del world
    man_pages = files(*MAN_PAGES)
    broken = [f"{page.relative_to(ROOT)} -> {target}#{anchor}"
              for page in files(*PAGES) for target, anchor in links(page, page.read_text())
              if not target.exists() or (anchor and target.suffix == ".md" and anchor not in anchors(target))]
    broken += [f"{page.relative_to(ROOT)} -> {name}" for page in files(*MAN_PAGES)
               for name in re.findall(r"doc/[\w/-]+\.md", page.read_text().replace("\\-", "-"))
               if not (ROOT / name).exists()]
    broken += [f"{page.relative_to(ROOT)} -> {target.name}, which is troff; name it as `man PAGE`"
               for page in files(*PAGES) for target, _ in links(page, page.read_text()) if target in man_pages]
    check(not broken, "broken links:\n" + "\n".join(broken))


@case(seconds=1)
def reference_contents(world: World) -> None:
    """The tables of doc/README.md link to every page, and name every man page."""
    del world
    readme = ROOT / "doc/README.md"
    contents = "\n".join(line for line in readme.read_text().splitlines() if line.startswith("|"))
    reached = {ROOT / "README.md", readme} | {target for target, _ in links(readme, contents)}
    missing = [str(page.relative_to(ROOT)) for page in files(*MANUAL) if page not in reached]
    names = [re.sub(r"\.\d.*", "", page.name) for page in files(*MAN_PAGES)]
    missing += [name for name in names if f"`man {name}`" not in contents]
    check(not missing, f"doc/README.md lacks {missing}")


@case(seconds=1)
def version_macro_is_that_of_the_release(world: World) -> None:
    """ACTOR_VERSION_NUMBER encodes the version in configure.ac."""
    del world
    found = re.search(r"^AC_INIT\(.*\[(\d+)\.(\d+)\.(\d+)\]", (ROOT / "configure.ac").read_text(), re.MULTILINE)
    major, minor, patch = map(int, found.groups())
    line = f"#define ACTOR_VERSION_NUMBER {major * 1000000 + minor * 1000 + patch}"
    check(line in (ROOT / "include/asyncactor/actor.h").read_text().splitlines(), f"actor.h needs: {line}")
