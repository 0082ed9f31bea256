# SPDX-License-Identifier: MIT
"""What a receiver of Alertmanager learns about a fleet."""

import json
import shutil
import subprocess

import api
import manual
from cases import case
from clock import Skip, check, now
from http_servers import Server
from processes import ROOT, free_port
from subscriber import stored_agent
from typed_host import TypedHost
from world import Timing, World


def start_server(world, package, config, *options):
    if shutil.which(package) is None:
        raise Skip(f"{package} is not installed")
    file, port = world.dir / f"{package}.yml", free_port()
    file.write_text(json.dumps(config))
    command = [package, f"--config.file={file}", f"--web.listen-address=127.0.0.1:{port}", *options]
    world.spawn(package, command)
    return port


def targets(*ports):
    return {"static_configs": [{"targets": [f"127.0.0.1:{port}" for port in ports]}]}


@case(seconds=450, timing=Timing(10.0, 1.5), partitioned=True)
def second_death_is_notified(world: World) -> None:
    """Each death is named, a restart of the broker resolves none, and the end of all agents is an alert."""
    receiver, ports = Server(world.changed), {name: free_port() for name in "ab"}
    world.stack.callback(receiver.close)
    manager = start_server(world, "prometheus-alertmanager", {
        "route": {"receiver": "test", "group_by": ["alertname", "group"], "group_wait": "1s", "group_interval": "2s"},
        "receivers": [{"name": "test", "webhook_configs": [{"url": receiver.url}]}],
    }, "--cluster.listen-address=", f"--storage.path={world.dir}/manager")
    start_server(world, "prometheus", {
        "global": {"scrape_interval": "3s", "evaluation_interval": "3s"},
        "rule_files": [str(ROOT / "doc/alerts.yml")],
        "alerting": {"alertmanagers": [targets(manager)]},
        "scrape_configs": [{"job_name": job, "metrics_path": path, **targets(*ports.values())}
                           for job, path in (("actord", "/metrics"), ("actord-presence", "/metrics/presence"))],
    }, f"--storage.tsdb.path={world.dir}/series")
    world.start_broker()
    began, options = now(), ("--stations", "--leave-after", "0", "--expected", "pump9")
    agents = [stored_agent(world, name, *options, "--listen", f"127.0.0.1:{port}") for name, port in ports.items()]

    def await_series(text, seconds=30):
        world.wait(text, seconds, lambda: all(text in api.ask(port, "/metrics/presence")[1] for port in ports.values()))

    def notified(rule, status="firing"):
        return {alert["annotations"]["summary"] for _, message in list(receiver.told) for alert in message["alerts"]
                if (alert["labels"]["alertname"], alert["status"]) == (rule, status)}

    def live_and_die(name):
        await_series('name="a"} 1')
        tap = world.tap("none")
        tap.publish(f"actor/g/station/{name}", b'{"for": 3600, "tags": {"site": "south"}}')
        await_series(f'name="{name}"}} 1')
        tap.publish(f"actor/g/station/{name}", b'{"gone": "lost"}')

    live_and_die("pump1")
    world.wait("the first death", 200, lambda: notified("NameMissing") == {"pump1 is missing from group g."})
    stopped = world.broker.terminate()
    world.broker.wait(10)
    for agent in agents:
        world.await_event("link-down", 10, stopped, node=agent)
    world.broker.start()
    live_and_die("pump2")
    await_series('name="pump9"} 0', 150)
    check(now() - began > 300, "an expected name is missed too soon")
    world.wait("the second death", 200, lambda: "pump2 is missing from group g." in notified("NameMissing"))
    check(not notified("NameMissing", "resolved"), "the restart of the broker has resolved an alert")
    for agent in agents:
        agent.kill()
    world.wait("the end of all agents", 90, lambda: notified("NoAgent"))


@case(seconds=5)
def silence_covers_only_its_devices(world: World) -> None:
    """The files of doc/alerts.md are valid, and its silence keeps two devices out of the message about a third."""
    if shutil.which("amtool") is None:
        raise Skip("prometheus-alertmanager is not installed")
    receiver, address = Server(world.changed), f"127.0.0.1:{free_port()}"
    world.stack.callback(receiver.close)
    host = TypedHost(world, "monitor", {
        "localhost:9093": address, "https://pager.example/SECRET": receiver.url,
        "/usr/share/doc/actord": str(ROOT / "doc"), "  group_by:": "  group_wait: 1s\n  group_by:"})
    host.run(manual.block("alert-prometheus") + "promtool check config /etc/prometheus/prometheus.yml")
    host.start("prometheus-alertmanager --config.file=/etc/prometheus/alertmanager.yml --storage.path=. "
               f"--cluster.listen-address= --web.listen-address={address}")
    world.wait("the silence", 20, lambda: host.attempt(manual.block("alert-silence")).returncode == 0)
    for labels in ("StationsMissing", *(f"NameMissing name=pump{number}" for number in (1, 2, 12))):
        host.run(f"amtool alert add --alertmanager.url=http://{address} {labels} group=field")
    world.wait("a message", 20, lambda: receiver.told)
    names = [alert["labels"].get("name") for _, message in receiver.told for alert in message["alerts"]]
    check(names == ["pump12"], names)


@case(seconds=2)
def missing_name_has_its_tag(world: World) -> None:
    """The manual's join gives one series for each missing name of two agents, also if their tags differ or are
    absent, and while the broker restarts."""
    if shutil.which("promtool") is None:
        raise Skip("prometheus is not installed")
    sites = {"same": ("south", "south"), "moved": ("north", "south"), "plain": ("", ""), "alive": ("south", "south")}
    series = []
    for name, tags in sites.items():
        for agent, site in zip("ab", tags, strict=True):
            labels = f'instance="{agent}",group="g",name="{name}"'
            series += [
                {"series": f"actord_present{{{labels}}}", "values": f"{int(name == 'alive')}x4 stale"},
                {"series": f'actord_presence_info{{{labels},tag_site="{site}"}}', "values": "1x4 stale"},
            ]
    join = manual.block("alert-by-tag")
    expected = {
        f"count by (name) ({join})": [f'{{name="{name}"}}' for name in ("same", "moved", "plain")],
        f'count by (tag_site) (({join}) and on (name) actord_present{{name="same"}} @ 0)': ['{tag_site="south"}'],
    }
    queries = [
        {"expr": query, "eval_time": time, "exp_samples": [{"labels": labels, "value": 1} for labels in samples]}
        for query, samples in expected.items()
        for time in ("1m", "2m")
    ]
    file = world.dir / "join.yml"
    file.write_text(json.dumps({"tests": [{"interval": "15s", "input_series": series, "promql_expr_test": queries}]}))
    done = subprocess.run(["promtool", "test", "rules", file], capture_output=True, text=True, check=False)
    check(done.returncode == 0, done.stdout + done.stderr)
