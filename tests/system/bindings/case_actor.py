# SPDX-License-Identifier: MIT
"""Actors, leadership and locks in Python."""
import json
import re
import socket
import subprocess

import manual
from cases import case
from clock import check
from processes import free_port
from programs import program
from world import World


@case(seconds=2)
def misuse_raises(world: World) -> None:
    """An actor that cannot lead yet or is closed, and settings that cannot work, raise errors that name the cause."""
    one = program(world, "one", "actor = Actor(URL, **QUICK)")
    for use in ("actor.leadership().__enter__()", "[actor.params, actor.leadership(1).__enter__()]"):
        one.expect_error(use, "Error: the actor was never started")
    one.expect_error("Actor(URL, keys=DIR / 'absent').value", "Error.*absent")
    one.expect_error("Actor(URL, leese=3)", "TypeError.*leese")
    one.expect_error("Actor(URL, lease=0.001)", "Error.*lease")
    one.expect_error("Actor(Link(URL), user='u')", "TypeError: user is a setting of the shared link")
    one.expect_error("Actor(URL, keys=DIR / 'absent').start()", "Error.*absent")
    one.expect_error("Actor(URL, name='a\\0b')", "ValueError")
    one.expect("actor.start().close(); actor.may_act(Role.TURN)", False)
    for use in ("actor.leader", "next(iter(actor))", "[unused := Actor(URL), unused.close(), unused.link.name]"):
        one.expect_error(use, "closed")


@case(seconds=2)
def role_queries_open_nothing(world: World) -> None:
    """A parent may query the roles of an actor that only its children will start."""
    one = program(world, "one", "actor = Actor(URL, **QUICK); before = os.listdir('/proc/self/fd')")
    one.expect("[actor.may_act(Role.STEADY), actor.role, actor.epoch, actor.link.is_up]", [False, 0, None, False])
    one.expect("os.listdir('/proc/self/fd') == before", True)


@case(seconds=8)
def minimal_actor_leads_once_it_has_asked(world: World) -> None:
    """Reading the epoch asks for nothing, and leadership() does. An explicit `never` holds, and is logged once."""
    one = program(world, "one", "import logging, time; actor = Actor(URL, profile='minimal', **QUICK).start()")
    one.expect("[time.sleep(0.1) or actor.epoch for _ in range(20)].count(None)", 20)
    one.expect("actor.leadership(10).__enter__().epoch > 0", True)
    one.expect("""
        lines, log = [], logging.Logger("never")
        log.addFilter(lambda record: lines.append(record.getMessage()))
        never = Actor(URL, "other", name="n", profile="minimal", never=True, log=log, **QUICK).start()
        leads = [time.sleep(0.1) or never.may_act(Role.STEADY) for _ in range(20)]
        [any(leads), sum("has the setting `never`" in line for line in lines)]""", [False, 1])


@case(seconds=2)
def first_use_in_threads(world: World) -> None:
    """Threads that use a new actor at the same time share one link, which has the first default name."""
    program(world, "one").expect("""
        from concurrent.futures import ThreadPoolExecutor
        names = set()
        for _ in range(10):
            actor, barrier = Actor(URL, DIR.name), threading.Barrier(4)
            def use(number):
                barrier.wait()
                return (actor.start() if number % 2 else actor).members[0]
            with ThreadPoolExecutor(4) as pool:
                names.update(pool.map(use, range(4)))
            actor.close()
        names == {socket.gethostname().split(".")[0]}""", True)


@case(seconds=10)
def station(world: World) -> None:
    """A station reports, misses the beacons, and takes the turn. It has one group, and needs a broker."""
    world.start_broker()
    tap = world.tap("actor/default/station/s")
    one = program(world, "one")
    one.do("actor = Actor(URL, name='s', profile='station', cycle=1.2, gap=0.3).start()")
    for kind in ("BeaconsLostEvent", "BeaconsBackEvent", "TagEvent"):
        one.do(f"from libasyncactor import {kind}")
        one.do(f"next(event for event in actor if isinstance(event, {kind})).mono")
    one.expect_error("Actor(actor.link, 'second').start()", "a station has only one group")
    one.do("actor.link.close()")
    world.wait("the last report", 5, lambda: b'"left"' in tap.heard[-1].payload)
    one.expect_error("Actor('local:', profile='station')", "a station needs an MQTT broker")


@case(seconds=5)
def quiet_station(world: World) -> None:
    """A quiet station is unhealthy without alive(). The manual's battery device reports, or gets an error."""
    broker = world.start_broker()
    tap = world.tap()
    one = program(world, "one")
    one.do("actor = Actor(URL, name='s', profile='quiet', report_every=604800, alive_within=1).start()")
    one.do("until(lambda: actor.link.is_up); actor.alive()")
    world.wait("the hang", 5, lambda: tap.heard and b'"unhealthy"' in tap.heard[-1].payload)
    count = len(tap.heard)
    one.do("actor.alive()")
    world.wait("the recovery", 5, lambda: any(b'"for":604800' in heard.payload for heard in tap.heard[count:]))
    one.do("actor.close()")
    one.expect_error("Actor(URL, alive_within=1)", "only a station has alive_within")

    one.do(manual.block("fleet-battery").replace("mqtt://broker.example", world.url))
    (heard,) = world.wait("the sleep", 5, lambda: tap.on("actor/field/station/meter1"))
    report = json.loads(heard.payload)
    check(report["asleep"] and report["for"] == 3660 and report["tags"] == {"site": "south"}, report)
    broker.kill()
    one.expect_error("report_asleep(URL, sleep=60, timeout=0.5)", "the report is not confirmed")
    one.expect_error("report_asleep(URL, sleep=0)", "must be above 0")
    one.expect_error("report_asleep(URL, 'a/#', sleep=60)", "group")


@case(seconds=5)
def profiles(world: World) -> None:
    """A profile sets what `actord --profile` sets, also for the actors of a shared link. Keywords override it."""
    local, broker = world.url, world.start_broker()
    one = program(world, "one")
    for url in (local, broker.url):
        settings = world.run("--check", "--profile", "lan", "-t", url).stdout
        expected = [float(re.search(rf"^ *{key} = (\S+)", settings, re.MULTILINE)[1]) for key in ("cycle", "gap")]
        for actor in (f"Actor({url!r}, profile='lan')", f"Actor(Link({url!r}, profile='lan'))"):
            one.expect(f"actor = {actor}; params = actor.params; actor.link.close(); [params.cycle, params.gap]",
                       expected)
    serf = world.stack.enter_context(socket.create_server(("127.0.0.1", 0)))
    url = f"serf://127.0.0.1:{serf.getsockname()[1]}"
    for keyword, gap in (("", 0.8), ("lease=11.6", 0.8), ("gap=0.2", 0.2), ("cycle=2", 0.3), ("lease=1", 0.3)):
        one.expect(f"actor = Actor({url!r}, profile='lan', {keyword}); gap = actor.params.gap; actor.link.close(); gap",
                   gap)
    one.expect_error(f"Actor({url!r}, profile='lan', gap=0.8, cycle=2)", "at least 3 gap")
    one.expect("""
        with Actor(URL, name="lan", profile="lan", gap=0.75) as actor:
            event = next(event for event in actor if isinstance(event, SteadyEvent))
            gap = actor.params.gap
        [gap, event.until - event.mono < 2.001 * gap]""", [0.75, True])
    for name, keyword, keepalive in (("metered", "", 30), ("overridden", "keepalive=7", 7)):
        one.do(f"link = Actor(URL, name={name!r}, profile='metered', {keyword}).start().link")
        one.do("until(lambda: link.is_up); link.close()")
        check(f"k{keepalive}" in broker.connections(name)[0], f"the keepalive is wrong: {broker.connections(name)}")
    one.expect_error("Actor(URL, profile='wan')",
                     "ValueError: there is no profile 'wan'; use 'lan', 'metered', 'minimal', 'station' or 'quiet'")
    one.expect_error("Actor(Link(URL), profile='lan')", "TypeError: profile is a setting of the shared link")


@case(seconds=4)
def credentials(world: World) -> None:
    """An actor logs in with TLS files, a password file and keys, given as paths and bytes."""
    cert, key = world.dir / "cert.pem", world.dir / "key.pem"  # self-signed, for both sides
    subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes",
                    "-subj", "/CN=test", "-addext", "subjectAltName=IP:127.0.0.1", "-keyout", key, "-out", cert],
                   check=True, capture_output=True)
    subprocess.run(["mosquitto_passwd", "-b", "-c", world.dir / "passwords", "u", "secret"], check=True)
    (world.dir / "password").write_text("secret\n")
    (world.dir / "keys").write_text("ab" * 32 + "\n")
    broker = world.start_broker("allow_anonymous false", f"password_file {world.dir}/passwords",
                                f"cafile {cert}", f"certfile {cert}", f"keyfile {key}", "require_certificate true")
    program(world, "one").expect(f"""
        actor = Actor(b"mqtts://127.0.0.1:{broker.port}", b"g", name=b"one", user="u", password_file=DIR / "password",
                      ca=DIR / "cert.pem", cert=DIR / "cert.pem", key=bytes(DIR / "key.pem"), keys=DIR / "keys",
                      lease=1.5, **QUICK)
        with actor, actor.leadership(timeout=20):
            leader = actor.steady_leader
        leader""", "one")


@case(seconds=4)
def several_urls(world: World) -> None:
    """A node with two transports meets a node that has only the second, while the first is down."""
    (world.dir / "keys").write_text("ab" * 32 + "\n")
    urls = f"['mqtt://127.0.0.1:{free_port()}', URL]"
    one = program(world, "one", f"actor = Actor({urls}, name='one', keys=DIR / 'keys', **QUICK).start()")
    program(world, "two", "actor = Actor(URL, name='two', keys=DIR / 'keys', **QUICK).start()")
    one.expect("next(event.url for event in actor if isinstance(event, TransportUpEvent)) == URL", True)
    one.until("sorted(actor.members) == ['one', 'two']")
    one.expect_error(f"Actor({urls})", "Error.*key")


@case(seconds=10)
def voters_need_a_majority(world: World) -> None:
    """A pair leads with the witness when one has gone, and without it only after the override."""
    broker = world.start_broker()
    start = "actor = Actor(f'local:{{DIR}}/bus', name={!r}, voters=['one', 'two'], witness={!r}, gap=1, lease=2)"
    one, two = (program(world, name, start.format(name, broker.url) + ".start()") for name in ("one", "two"))
    one.expect_error("Actor(URL, voters='one')", "TypeError: voters must be a list")
    one.expect_error("Actor(URL, voters=['one', 'one'])", "Error.*named twice")
    one.do("actor.disable()")
    two.until("actor.may_act(Role.STEADY)")
    one.do("actor.close()")
    two.do("until(lambda start=time.monotonic(): time.monotonic() > start + 2.5)")  # more than a lease
    two.expect("[actor.may_act(Role.STEADY), actor.redundancy]", [True, "reduced"])
    broker.kill()
    two.until("not actor.may_act(Role.STEADY)")
    two.do("actor.override_quorum()")
    two.until("actor.may_act(Role.STEADY) and actor.redundancy == 'unsafe'")


@case(seconds=6)
def leadership_in_threads(world: World) -> None:
    """The block has the epoch, sees the end of its term, and delays the successor until it has ended."""
    start = "actor = Actor(URL, name={!r}, **QUICK).start()"
    one = program(world, "one", start.format("one"))
    first = one.do("block = actor.leadership(20); lead = block.__enter__(); lead.epoch")
    two = program(world, "two", start.format("two"))
    two.until("actor.steady_leader == 'one'")
    two.expect_error("actor.leadership(0.1).__enter__()", "TimeoutError")
    two.send("with actor.leadership(30) as lead: began = time.monotonic()")
    one.expect("actor.disable(); [lead.sleep(30), lead.may_act(), actor.epoch]", [False, False, None])
    one.do("until(lambda start=time.monotonic(): time.monotonic() > start + 1)")  # the work takes a while to stop
    ended = one.do("ended = time.monotonic(); block.__exit__(); ended")
    began, second = two.do("began, lead.epoch")
    check(began > ended, f"the successor began {ended - began:.3f} s before the block ended")
    check(second > first > 0, f"the epochs are {first} and {second}")


@case(seconds=5)
def leadership_in_tasks(world: World) -> None:
    """On asyncio and trio, the end of the role cancels the block. Other exceptions and cancellations pass."""
    one = program(world, "one", """
        async def lose(loop):
            steps = []
            async with Actor(URL, loop.__name__, **QUICK) as actor:
                try:
                    async with actor.leadership(20):
                        raise KeyError
                except KeyError:
                    steps.append("raised")
                async with actor.leadership(20) as lead:
                    steps.append(lead.epoch > 0)
                    actor.disable()
                    await loop.sleep(20)
                    steps.append("not cancelled")
                await loop.sleep(0.05)
                return steps

        async def time_out():
            async def serve():
                async with actor.leadership():
                    await asyncio.sleep(20)
            async with Actor(URL, "outer", **QUICK) as actor:
                async with actor.leadership(20):
                    pass
                await asyncio.wait_for(serve(), 0.1)
        """)
    one.expect("asyncio.run(lose(asyncio))", ["raised", True])
    one.expect("trio.run(lose, trio)", ["raised", True])
    one.expect_error("asyncio.run(time_out())", "TimeoutError: $")


@case(seconds=4)
def fork(world: World) -> None:
    """A forked child has no role and no lock, and its exit leaves the parent alone. It can join as a new node."""
    one = program(world, "one", """
        def in_child(function):
            reader, writer = os.pipe()
            if (pid := os.fork()) == 0:
                os.write(writer, json.dumps(function()).encode())
                import atexit
                atexit._run_exitfuncs()
                os._exit(0)
            os.close(writer)
            result = json.loads(os.read(reader, 1000))
            assert os.waitpid(pid, 0)[1] == 0
            return result
        actor = Actor(URL, DIR.name, **QUICK).start()
        lead = actor.leadership(20).__enter__()
        shared = Strict(Actor(URL, "strict", name="one"), expect=1, store=None)
        lock = shared.lock("l").__enter__()
        host = socket.gethostname().split(".")[0]
        """)
    one.expect("in_child(lambda: [actor.may_act(Role.STEADY), actor.role, lead.may_act(), actor.epoch, lock.is_held])",
               [False, 0, False, None, False])
    for use in ("actor.leader", "shared.call('counter/c', 'get')"):
        check("fork" in one.do(f"in_child(lambda: raised(lambda: {use}))"), f"{use} does not raise in a child")
    one.expect("in_child(lambda: until(lambda: actor.start().steady_leader) == host and actor.link.name[len(host):])",
               "-2")
    one.until("lead.may_act() and lock.is_held and actor.link.name == host")


@case(seconds=3)
def fork_with_mqtt(world: World) -> None:
    """With every scheme of MQTT, a child refuses to use the Paho threads that it has not inherited."""
    for scheme in ("mqtt", "mqtts", "ws", "wss"):
        program(world, scheme).expect(f"""
            url = "{scheme}://127.0.0.1:{free_port()}"
            with Actor(url, name="parent"):
                if (pid := os.fork()) == 0:
                    os._exit("after fork()" not in raised(Actor(url, name="child").start))
                status = os.waitpid(pid, 0)[1]
            status""", 0)


@case(seconds=1)
def strict_needs_store(world: World) -> None:
    """A member that may vote must say where it stores its data, or that it stores none."""
    one = program(world, "one")
    one.expect_error("Strict(Actor(URL, name='one'), expect=1)", "TypeError: .* needs store=")
    one.expect("Strict(Actor(URL, name='two'), votes=False).close()", None)


@case(seconds=6)
def locks(world: World) -> None:
    """Threads and tasks of two nodes take turns with one lock. A request can time out or be cancelled."""
    start = """
        shared = Strict(Actor(URL, name={!r}), expect=2, store=DIR / "{}.db")
        def increment():
            with lock:
                shared.call("counter/c", "set", shared.call("counter/c", "get") + 1)
        async def increment_async(loop):
            async with shared.lock("l"):
                count = shared.call("counter/c", "get")
                await loop.sleep(0.01)
                shared.call("counter/c", "set", count + 1)
        async def tasks():
            await asyncio.gather(*(increment_async(asyncio) for _ in range(5)))
        lock = shared.lock("l")
        """
    one = program(world, "one", start.format("one", "one"))
    one.expect_error("shared.lock('l', timeout=0.2).__enter__()", "CallError: no-leader")
    two = program(world, "two", start.format("two", "two"))
    one.expect("lock.acquire(timeout=20) and lock.token > 0", True)
    two.expect("[lock.acquire(wait=False), lock.reason]", [False, "held"])
    two.expect("[lock.acquire(timeout=0.2), lock.reason, lock.is_held]", [False, "timeout", False])
    two.expect_error("asyncio.run(asyncio.wait_for(increment_async(asyncio), 0.2))", "TimeoutError")
    one.do("lock.release()")
    for node in (one, two):
        node.send("""
            threads = [threading.Thread(target=lambda: [increment() for _ in range(5)]) for _ in range(3)]
            [thread.start() for thread in threads]
            asyncio.run(tasks())
            trio.run(increment_async, trio)
            [thread.join() for thread in threads]
            """)
    two.result()
    one.expect("shared.call('counter/c', 'get')", 2 * (15 + 5 + 1))


@case(seconds=3)
def second_lock_object(world: World) -> None:
    """A second Lock object neither claims nor releases what another thread or task holds through a Lock of its own."""
    one = program(world, "one", """
        from concurrent.futures import ThreadPoolExecutor
        shared = Strict(Actor(URL, name="one"), expect=1, store=None)
        def interfere():
            lock = shared.lock("l")
            return [lock.is_held, lock.release()]
        async def in_task():
            return interfere()
        used, held = shared.lock("l"), shared.lock("l")
        used.acquire()
        used.release()
        held.acquire()
        """)
    one.expect("ThreadPoolExecutor().submit(interfere).result()", [False, None])
    one.expect("asyncio.run(in_task())", [False, None])
    one.expect("[used.is_held, used.release(), held.is_held]", [False, None, True])
    one.expect("[interfere(), held.is_held]", [[True, None], False])
    one.expect("used.acquire(); held.release(); used.is_held", True)


@case(seconds=2)
def values(world: World) -> None:
    """Calls take bytes and paths beside JSON values, and refuse a value beyond the limit."""
    one = program(world, "one", """
        actor = Actor(URL, name="one")
        shared = Strict(actor, expect=1, store=None)
        value = {"bytes": b"\\0\\xff" * 200, "numbers": [0, -1, 24, -257, 2**40, -2**63, 1.5, 0.1], "é": [True, None]}
        shared.call("dict/d", "set", "k", value)
        shared.call(b"dict/d", "set", "path", DIR)
        """)
    one.expect("shared.call('dict/d', 'get', 'k') == value and shared.call('dict/d', 'get', 'path') == str(DIR)", True)
    one.expect_error("shared.call('dict/d', 'set', 'k', bytes(70000))", "Error.*64 KiB")
    one.expect_error("shared.call('dict/d', 'set', 'k', 1j)", "TypeError: a complex cannot be shared")
    one.do("actor.close()")
    one.expect_error("shared.status", "has left the group")
