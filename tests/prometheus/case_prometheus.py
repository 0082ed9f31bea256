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
def silence_covers_the_named_devices(world: World) -> None:
    """The manual's silence holds for alerts with the labels of `NameMissing`, and only for its names."""
    config = {"route": {"receiver": "none"}, "receivers": [{"name": "none"}]}
    options = "--cluster.listen-address=", f"--storage.path={world.dir}/manager"
    url = f"http://127.0.0.1:{start_server(world, 'prometheus-alertmanager', config, *options)}"

    def amtool(*words):
        return subprocess.run(["amtool", f"--alertmanager.url={url}", *words], capture_output=True, check=False)

    world.wait("Alertmanager", 10, lambda: amtool("alert", "query").returncode == 0)
    silence = manual.block("alert-silence").replace("http://localhost:9093", url)
    subprocess.run(["sh", "-c", silence], stdout=subprocess.DEVNULL, check=True)
    for name in "pump1", "pump10":
        check(amtool("alert", "add", "NameMissing", "group=field", f"name={name}").returncode == 0, "no alert")
    active = json.loads(amtool("--output=json", "alert", "query").stdout)
    check([alert["labels"]["name"] for alert in active] == ["pump10"], active)
