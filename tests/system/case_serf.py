# SPDX-License-Identifier: MIT
"""Groups over Serf: real agents, encrypted, one for each actord, and what befalls them."""
import contextlib
import signal
import socket
from typing import Any, Sequence

import case_faults
import case_turns
import messagepack
import referee
from case_presence import await_said, check_said
from case_udp import await_own_turns, check_ended_by_link, check_one_rotation
from cases import SERF, case
from clock import ALLOWANCE, check, check_duration, now, wait_until
from lan import Host, Lan
from processes import Node
from proxy import Pair, Proxy
from serf import Cluster, SerfTap
from world import TURN, Timing, World

# Gossip moves in rounds of 0.2 s. An event often needs two rounds, and sometimes three.
OVER_SERF = Timing(3.2, 0.8)
BEACONS_A_SLOT = 1.1
DOWN, BACK = 2.0, 2.0  # link-down after the agent's end, link-up after its return
MISSED = 12.0  # an agent that is killed is failed after 5 to 9 s, and said to be a second later
TOLD = 5.0  # a tag
RESTORE = 12.0  # the wait for a tag that a living agent has dropped


def start_agents(world: World, names: str, hosts: Sequence[Host] = ()) -> Cluster:
    """An agent for each name, at which nodes of that name meet from now on."""
    world.timing = OVER_SERF
    cluster = Cluster(world.dir, names, hosts)
    world.stack.callback(cluster.remove)
    cluster.start()
    world.urls = {name: agent.url for name, agent in cluster.agents.items()}
    return cluster


def start_tap(world: World, cluster: Cluster, name: str, types: str = "user:actor.g") -> SerfTap:
    tap = SerfTap(cluster.agents[name], types, world.changed)
    world.stack.callback(tap.close)
    return tap


# --- Left in peace -----------------------------------------------------------------------------


@case(seconds=205, long_lease=True, real_clock=SERF)
def turns_serf(world: World) -> None:
    """Three agents, 60 cycles: never two tagged at once, every node had a turn
    within 12 slots, at most 1.1 beacons a slot, and nothing is told about tags."""
    cluster = start_agents(world, "abc")
    tap = start_tap(world, cluster, "a")
    members = start_tap(world, cluster, "b", "member-join,member-leave,member-failed,member-update")
    nodes = world.group("abc", "--nodes", "3")
    turns = world.await_turns(case_turns.SLOTS)
    settled = turns[0].mono + TOLD
    told = [heard.topic for heard in list(members.heard) if heard.at > settled]
    check(not told, f"agents tell of {' '.join(told)}")
    case_turns.check_first_turns(world, turns, nodes)
    case_turns.count_beacons(world, tap, turns, "actor.g", BEACONS_A_SLOT)
    world.check_turns(turns[0].mono, turns[-1].mono)


@case(seconds=45, long_lease=True, real_clock=SERF)
def one_agent_serf(world: World) -> None:
    """Three actords at two agents, in two groups: each group elects, and all lead."""
    start_agents(world, "ab")
    world.urls["c"] = world.urls["b"]
    nodes = [world.node(name, groups=("one", "two")) for name in "abc"]
    for group in ("one", "two"):
        world.wait(f"turns of all in {group}", 10 * world.timing.turn_max,
                   lambda seat=group: all(world.events(TURN, 0, node, seat) for node in nodes))


# --- Nodes -------------------------------------------------------------------------------------


@case(seconds=65, real_clock=SERF)
def kill_holder_serf(world: World) -> None:
    """Holder killed with -9: the next tag within cycle + 2.6 gap, three times of three."""
    start_agents(world, "abc")
    world.await_all_tagged(world.group("abc"))
    took = [case_faults.kill_one_holder(world) for _ in range(3)]
    world.note(f"next tag after {min(took):.2f} to {max(took):.2f} s")


# --- Who is there ------------------------------------------------------------------------------


def others_of(world: World, node: Node) -> list[Node]:
    return [other for other in world.nodes if other.name != node.name and not other.may_end]


def await_presences(world: World, cluster: Cluster, at: str, names: str, seconds: float = TOLD) -> dict[str, Any]:
    """That the agent there has of those nodes, and no others."""
    return world.wait(f"tags of {names} at {at}", seconds, lambda: set(
        found := cluster.agents[at].presences()) == set(names) and found)


def check_abouts(abouts: dict[str, Any]) -> None:
    for about in abouts.values():
        check((about["groups"], about["tags"]) == (["g"], {"site": "north"}), f"told: {about}")
        check(isinstance(about["addresses"], list) and about["version"], f"it lacks: {about}")


def bring_back(world: World, name: str, after: float) -> Node:
    back = world.node(name)
    others = others_of(world, back)
    await_said(world, others, "join", "returned", name, after, TOLD)
    for other in others:  # when it has heard them
        await_said(world, [back], "join", "new", other.name, after, 10 * world.timing.turn_max)
    world.await_all_tagged([back])
    return back


@case(seconds=50, long_lease=True, real_clock=SERF)
def members_serf(world: World) -> None:
    """Tags tell what each node is, at each agent. Of one that is killed while its agent lives the tag
    stays until somebody removes it: then it is lost. One that ends has left, and its tag goes. Both
    return."""
    cluster = start_agents(world, "abc")
    # Only the tag may reveal the death of b. So there are no heartbeats (H5), and b holds no lease (L1).
    options = ("--tag", "site=north", "--keepalive", "30")
    nodes = [world.node(name, "--value", str(10 * rank), *options, *["--never"] * (name == "b"))
             for rank, name in enumerate("abc")]
    world.await_all_tagged(nodes)
    for node in nodes:
        check_said(world, others_of(world, node), node.name, 0, "new")
    for at in "abc":
        check_abouts(await_presences(world, cluster, at, "abc"))
    killed = nodes[1].kill()
    check("b" in cluster.agents["c"].presences(), "who has removed the tag of one that was killed?")
    cluster.agents["b"].remove_presence("b")
    told = await_said(world, [nodes[0], nodes[2]], "leave", "lost", "b", killed, RESTORE + TOLD)
    world.note(f"lost {told - killed:.1f} s after its tag")
    bring_back(world, "b", killed)
    ended = nodes[0].terminate()
    nodes[0].wait(2)
    await_said(world, others_of(world, nodes[0]), "leave", "left", "a", ended)
    await_presences(world, cluster, "c", "bc")
    bring_back(world, "a", ended)
    await_presences(world, cluster, "c", "abc")
    check_said(world, [nodes[2]], "a", 0, "new", "left", "returned")
    check_said(world, [nodes[2]], "b", 0, "new", "lost", "returned")


class EventEater(Proxy):
    """Between a node and its Serf agent. Once it is hungry, it drops the node's packets, but not its tags."""

    is_hungry = False

    def forward(self, pair: Pair, source: socket.socket, sink: socket.socket) -> None:
        with contextlib.suppress(OSError):
            while data := source.recv(65536):
                if not (self.is_hungry and pair is self.pairs[0]):
                    sink.sendall(data)
        pair.close()


@case(seconds=25, long_lease=True, real_clock=SERF)
def farewell_serf(world: World) -> None:
    """A node stops, its last events are lost, and its Serf agent stops too. The reason is still `left`."""
    cluster = start_agents(world, "ab")
    agent = cluster.agents["b"]
    eater = EventEater(agent.rpc)
    world.stack.callback(eater.close)
    world.urls["b"] = agent.url.replace(f":{agent.rpc}", f":{eater.server.getsockname()[1]}")
    first, second = world.group("ab", "--keepalive", "30", "--never")  # no timeout races with the farewell
    await_said(world, [first], "join", "new", "b", 0, TOLD)
    await_presences(world, cluster, "a", "ab")
    eater.is_hungry = True
    second.terminate()
    second.wait(3)
    agent.terminate(signal.SIGINT)
    check_said(world, [first], "b", 0, "new", "left")


def item_reader(source: socket.socket) -> messagepack.Reader:
    def take(count: int) -> bytes:
        data = source.recv(count, socket.MSG_WAITALL)
        if len(data) < count:
            raise EOFError
        return data

    return messagepack.Reader(take)


class LateGreeter(Proxy):
    """Between a node and its Serf agent. After a `left`, it delivers that sender's first `init` and `vers` again,
    as events from just before the `left`."""

    def __init__(self, port: int) -> None:
        self.repeated: list[str] = []
        super().__init__(port)

    def forward(self, pair: Pair, source: socket.socket, sink: socket.socket) -> None:
        if source is not self.pairs[0].broker:
            super().forward(pair, source, sink)
            return
        reader, header, first = item_reader(source), None, {}
        with contextlib.suppress(OSError, EOFError):
            while True:
                item = reader.item()
                sink.sendall(messagepack.encode(item))
                if "Payload" not in item:
                    header = item
                    continue
                message = messagepack.decode(item["Payload"])
                first.setdefault((message.get("node"), message["t"]), item)
                if message.get("left"):
                    self.repeated += ["vers", "init"]
                    for kind in self.repeated:
                        late = first[message["node"], kind] | {"LTime": item["LTime"] - 1}
                        sink.sendall(messagepack.encode(header) + messagepack.encode(late))
        pair.close()


@case(seconds=20, long_lease=True, real_clock=SERF)
def overtaken_greeting_serf(world: World) -> None:
    """A node's `init` and `vers` arrive after its `left`, and are not taken for a return."""
    agent = start_agents(world, "a").agents["a"]
    greeter = LateGreeter(agent.rpc)
    world.stack.callback(greeter.close)
    world.urls = dict.fromkeys("bc", agent.url)
    world.urls["a"] = agent.url.replace(f":{agent.rpc}", f":{greeter.server.getsockname()[1]}")
    (first,) = world.group("a", "--never")
    world.await_turns(1)
    (second,) = world.group("b", "--never")
    await_said(world, [first], "join", "new", "b", 0, TOLD)
    second.terminate()
    second.wait(3)
    world.group("c", "--never")  # its events follow the late ones
    await_said(world, [first], "join", "new", "c", 0, TOLD)
    check(greeter.repeated, "no `left` has passed")
    check_said(world, [first], "b", 0, "new", "left")


class RequestRecorder(Proxy):
    """Between a node and its Serf agent. Records the bodies and headers of requests on the packets' connection."""

    def __init__(self, port: int) -> None:
        self.items: list[dict[str, Any]] = []
        super().__init__(port)

    def forward(self, pair: Pair, source: socket.socket, sink: socket.socket) -> None:
        if source is not self.pairs[0].node:
            super().forward(pair, source, sink)
            return
        with contextlib.suppress(OSError, EOFError):
            while True:
                self.items.append(item_reader(source).item())
                sink.sendall(messagepack.encode(self.items[-1]))
        pair.close()


@case(seconds=15, long_lease=True, real_clock=SERF)
def unsubscribe_before_goodbye_serf(world: World) -> None:
    """Replies to a goodbye would crash the Serf agent if they met the end of the node's stream."""
    agent = start_agents(world, "a").agents["a"]
    recorder = RequestRecorder(agent.rpc)
    world.stack.callback(recorder.close)
    world.urls["a"] = agent.url.replace(f":{agent.rpc}", f":{recorder.server.getsockname()[1]}")
    (node,) = world.group("a", "--never")
    world.await_turns(2)  # its beacon has come back, and the next is a cycle away
    node.terminate()
    check(node.wait(3) == 0, node.log)
    stream = next(item["Seq"] for item in recorder.items if item.get("Command") == "stream")
    check({"Stop": stream} in recorder.items, "the stream has lasted as long as the connection")
    later = recorder.items[recorder.items.index({"Stop": stream}):]
    check(any(item.get("Name") == "actor.g" for item in later), f"no goodbye follows: {later}")


@case(seconds=45, long_lease=True, real_clock=SERF)
def crashed_tags_serf(world: World) -> None:
    """The tag of a crashed node is deleted after its leave, or when a node of any group starts on its Serf agent.
    A living node keeps its tag, even if it only listens."""
    cluster = start_agents(world, "a")
    world.url = cluster.agents["a"].url
    first, second = world.group("ab")
    await_said(world, [first], "join", "new", "b", 0, TOLD)
    await_presences(world, cluster, "a", "ab")
    second.kill()
    await_presences(world, cluster, "a", "a", 20)
    world.node("c", "--disabled", groups=["h"])
    await_presences(world, cluster, "a", "ac")
    first.kill()
    tap = start_tap(world, cluster, "a", "user:actord-alive")
    world.node("d", groups=["i"])
    await_presences(world, cluster, "a", "cd", 10)
    listener = str(cluster.agents["a"].presences()["c"]["incarnation"]).encode()
    heard = [event.payload for event in tap.heard if event.payload[1:] == listener]
    check(heard == [b"?" + listener, b"!" + listener], f"the listener's questions and responses: {heard}")


@case(seconds=60, long_lease=True, real_clock=SERF)
def lost_agent_serf(world: World) -> None:
    """The holder's agent is killed with -9, long before the cycle is over: when the other agents
    have noticed, the holder is lost, and another one leads within 2 gap; when the agent is back, it
    has returned, and its tag with it."""
    cluster = start_agents(world, "abc")
    world.timing = Timing(40.0, 1.5)
    first = world.node("a")
    # The others come while the first node listens, and have more than a gap to start. Beacons that collide
    # would bind them for a cycle (W1); a node that comes after the beacon has no place in the line (E1).
    wait_until(world.await_event("link-up", 10, node=first).mono + 1.3 * world.timing.gap)
    nodes = [first, *world.group("bc")]
    holder = world.await_event("tag", world.timing.rescue_max).node
    others = [node for node in nodes if node is not holder]
    await_presences(world, cluster, others[0].name, "abc")
    killed = cluster.agents[holder.name].kill()
    lost = await_said(world, others, "leave", "lost", holder.name, killed, MISSED)
    world.await_event("untag", DOWN, after=killed, node=holder)
    taken = world.await_event("tag", 2 * world.timing.gap + ALLOWANCE, after=killed, but=holder)
    world.note(f"lost {lost - killed:.1f} s after the kill, the next tag {taken.mono - lost:.2f} s "
               "after that")
    check_duration(taken.mono - lost, 2 * world.timing.gap + ALLOWANCE, "too late")
    back = now()
    cluster.start(holder.name)
    await_said(world, others, "join", "returned", holder.name, back, TOLD)
    await_presences(world, cluster, others[0].name, "abc")
    for node in others:
        check_said(world, [node], holder.name, 0, "new", "lost", "returned")


# --- Agents ------------------------------------------------------------------------------------


def check_others_go_on(world: World, lost: Node, at: float) -> None:
    others = [node for node in world.nodes if node is not lost]
    world.await_all_tagged(others, after=at)
    world.check_turns(at, world.await_turns(4, after=at)[-1].mono + ALLOWANCE)
    check(not [event for event in world.events("link-down", at) if event.node is not lost],
          "others say that their link is down")


def check_returns(world: World, node: Node, at: float) -> None:
    up = world.await_event("link-up", BACK, after=at, node=node)
    check_duration(up.mono - at, BACK, f"link-up only {up.mono - at:.2f} s after the agent")
    world.await_event("tag", 10 * world.timing.turn_max, after=at, node=node)
    world.note(f"link-up {max(0.0, up.mono - at):.2f} s after the agent")


@case(seconds=60, long_lease=True, real_clock=SERF)
def kill_agent_serf(world: World) -> None:
    """The holder's agent is killed with -9: it says link-down within 2 s and gives up, the others
    go on; when the agent is back it is up within 2 s, and has turns."""
    cluster = start_agents(world, "abc")
    nodes = world.group("abc")
    world.await_all_tagged(nodes)
    holder = world.next_tag().node
    agent = cluster.agents[holder.name]
    killed = agent.kill()
    down = world.await_event("link-down", DOWN, after=killed, node=holder)
    check_duration(down.mono - killed, DOWN, f"it says so after {down.mono - killed:.2f} s")
    check_ended_by_link(world, world.await_event("untag", DOWN, after=killed, node=holder), down)
    world.note(f"link-down after {1000 * (down.mono - killed):.0f} ms")
    check_others_go_on(world, holder, killed)
    at = now()
    cluster.start(holder.name)
    check_returns(world, holder, at)


@case(seconds=45, long_lease=True, real_clock=SERF)
def freeze_agent_serf(world: World) -> None:
    """The holder's agent is frozen: the holder gives up by the lease (J3) or as its link is down,
    the others go on; it comes back with the agent."""
    cluster = start_agents(world, "abc")
    world.timing = Timing(6.0, OVER_SERF.gap)
    world.group("abc", "--keepalive", "1")
    holder = world.next_tag().node
    agent = cluster.agents[holder.name]
    frozen = agent.freeze()
    end = world.await_event("untag", 1.0, after=frozen, node=holder)
    check(end["reason"] in ("lease", "link"), f"the tag ended by {end.data}")
    check_duration(end.mono - frozen, 1.0 + ALLOWANCE, f"it led for {end.mono - frozen:.2f} s more")
    down = world.await_event("link-down", 1.5, after=frozen, node=holder)
    check_duration(down.mono - frozen, 1.5 + ALLOWANCE, f"it says so after {down.mono - frozen:.2f} s")
    world.note(f"untag after {end.mono - frozen:.2f} s, link-down after {down.mono - frozen:.2f} s")
    world.await_event("tag", world.timing.rescue_max, after=frozen, but=holder)
    thawed = agent.thaw()
    check_returns(world, holder, thawed)


# --- The network between them ------------------------------------------------------------------


def first_foreign_history(world: World, sides: Sequence[list[Node]], after: float) -> list[str]:
    """The history of the first beacon that a node with --raw has received from the other side after that time."""
    side_of = {node.name: side for side in sides for node in side}
    return next(raw["message"]["history"] for raw in world.events("raw", after)
                if raw["message"]["t"] == "ping" and raw.node not in side_of[raw["message"]["node"]])


@case(seconds=90, long_lease=True, partitioned=True, real_clock=SERF)
def split_serf(world: World) -> None:
    """Four hosts with an agent each, two and two of which are apart for five cycles: each side has
    its turns; when the agents have met again, all share one rotation (I4). Some node reports `recover`, unless Serf
    first delivers an old beacon that names both sides (doc/serf.md)."""
    world.overlap_allowed = float("inf")  # two islands have a holder each
    lan = Lan(4)
    world.stack.callback(lan.close)
    cluster = start_agents(world, "abcd", lan.hosts)
    world.places = {name: host.prefix for name, host in zip("abcd", lan.hosts)}
    nodes = world.group("abcd", "--raw")
    world.await_all_tagged(nodes)
    check(not list(referee.overlaps(nodes)), "two are tagged before the split")
    lan.split({1, 2}, {3, 4})
    sides, apart = (nodes[:2], nodes[2:]), now()
    for side in sides:
        await_own_turns(world, side, apart)
    world.wait("split of the agents", 20, lambda: cluster.agents["a"].known() == 2)
    healing = now()
    lan.heal()
    check_one_rotation(world, nodes, cluster.await_together() + world.timing.gap)  # the latency of I4
    history = first_foreign_history(world, sides, healing)
    if any(set(history) <= {node.name for node in side} for side in sides):
        check(world.events("recover", healing), f"no node reports recover after a beacon with the history {history}")
    else:
        world.note(f"an old beacon came first, with the history {history}")
    droppers = [node.name for node in nodes if node.said("came too late")]
    world.note(f"what was old was dropped by {' '.join(droppers) or 'none'}")


@case(seconds=35, long_lease=True, partitioned=True, real_clock=SERF)
def clusters_meet_serf(world: World) -> None:
    """Two clusters of two agents are joined for the first time. No beacon, however old, names both sides, so some
    node reports `recover` (I4), with the turn holders of each side."""
    world.overlap_allowed = float("inf")  # two islands have a holder each
    clusters, sides = [], []
    for names in ("ab", "cd"):
        clusters.append(start_agents(world, names))
        sides.append(world.group(names))
    for side in sides:
        world.await_all_tagged(side)
        await_own_turns(world, side, world.start)
    joining = now()
    clusters[0].agents["a"].join(clusters[1].agents["c"])
    recover = world.await_event("recover", TOLD + world.timing.rescue_max, after=joining)
    own, other = ("ab", "cd") if recover.node in sides[0] else ("cd", "ab")
    check(set(recover["local"]) <= set(own) and set(recover["remote"]) <= set(other), recover.data)
