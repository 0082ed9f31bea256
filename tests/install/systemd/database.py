# SPDX-License-Identifier: MIT
"""The steps of the part `database`: PostgreSQL on a `Filesystem` resource, under a client that keeps writing."""

from collections.abc import Callable

import manual
from clock import check
from guest import Guest, wait
from services import ADDRESS, CONFIG, TRANSPORT, Pair
from tutorial import LISTENER

PACKAGES = "postgresql, resource-agents, psmisc, kmod"
SERVICE = f"""group db {{ service {{
    vip = {{ "{ADDRESS}/24" }}
    ocf disk {{
        agent = "heartbeat:Filesystem"
        params = {{ "device=/shared/disk", "directory=/var/lib/postgresql", "fstype=none", "options=bind" }}
        timeout = 60
    }}
    unit = postgresql.service
    check {{ exec = {{ pg_isready, -q }} interval = 5 }}
}} }}"""
PSQL = f"PGCONNECT_TIMEOUT=2 timeout 5 psql -qAt -h {ADDRESS} -U postgres -c"
CLIENT = f"""for ((row = 1; ; row++)); do
    {PSQL} "insert into rows values ($row)" 2>/dev/null && echo $row >>/shared/acknowledged
    sleep 0.2
done"""
# Each host keeps a complete cluster below the mount point, on which a database would start without complaint.
BELOW = "unshare --mount sh -c 'mount --bind / /mnt; find /mnt/var/lib/postgresql -newer /root/installed'"
NOTES = """[Service]
ExecStartPre=+/bin/sh -c 'echo start %H >>/shared/runs'
ExecStopPost=+/bin/sh -c 'echo stop %H >>/shared/runs'"""


def lines(pair: Pair, name: str) -> list[str]:
    return (pair.witness.shared / name).read_text().splitlines()


def verify(pair: Pair) -> Guest:
    """Waits for a sound pair and new rows, and returns the leader."""
    count = len(lines(pair, "acknowledged"))
    wait("new rows", 120, lambda: len(lines(pair, "acknowledged")) > count + 20)
    wait("ok on both hosts", 120, lambda: all(guest.succeeds("actorctl check") for guest in pair.guests))
    acknowledged = set(lines(pair, "acknowledged"))
    stored = wait("the rows", 60, lambda: pair.witness.attempt(f"{PSQL} 'select * from rows'").stdout.split())
    check(acknowledged <= set(stored), f"these rows are lost: {acknowledged - set(stored)}")
    for guest in pair.guests:
        check(not guest.run(BELOW), f"{guest.name} has written below the mount")
    runs = [line.split()[0] for line in lines(pair, "runs")]
    check(runs == ["start", "stop"] * (len(runs) // 2) + ["start"], f"it ran twice: {lines(pair, 'runs')}")
    print(f"# {len(acknowledged)} rows, {runs.count('start')} starts", flush=True)
    return wait("the leader", 10, pair.holder)


def set_up(pair: Pair) -> None:
    """the database starts on one host"""
    for guest in pair.guests:
        guest.run(f"""dpkg -i {pair.package}; systemctl disable postgresql; systemctl stop postgresql 'postgresql@*'
            cd /etc/postgresql/*/main
            echo "listen_addresses = '*'" >>postgresql.conf; echo 'host all all 192.0.2.0/24 trust' >>pg_hba.conf
            [ -e /shared/disk ] || cp -a /var/lib/postgresql /shared/disk
            touch /root/installed /shared/acknowledged""")
        guest.write("/etc/systemd/system/postgresql@.service.d/notes.conf", NOTES)
        guest.write(CONFIG, TRANSPORT + SERVICE)
    pair.everywhere("systemctl daemon-reload; actord --check; systemctl enable --now actord")
    wait("the table", 90, lambda: pair.witness.succeeds(f"{PSQL} 'create table if not exists rows (id int)'"))
    pair.witness.write("/root/client", CLIENT)
    pair.witness.run("systemd-run bash /root/client")
    verify(pair)


def hand_over(pair: Pair) -> None:
    """a hand-over loses no row"""
    old = verify(pair)
    old.run("actorctl handover --steady --timeout 60")
    check(verify(pair) is not old, "the database has not moved")


def reloads(pair: Pair) -> None:
    """a new timeout, check or address restarts nothing; a changed, added or removed resource restarts it in place"""
    leader = verify(pair)
    for change, restarts in (
        ("s/timeout = 60/timeout = 120/", 0),
        ("s/interval = 5/interval = 4/", 0),
        ('s|vip = {|& "192.0.2.10/24",|', 0),
        ("s/options=bind/&,noatime/", 1),
        ('/unit =/i ocf extra { agent = "heartbeat:Dummy" }', 1),
        ("/ocf extra/d", 1),
    ):
        before = len(lines(pair, "runs"))
        pair.everywhere(f"sed -i '{change}' {CONFIG}; actorctl reload")
        check(verify(pair) is leader, f"`{change}` has moved the database")
        check(len(lines(pair, "runs")) == before + 2 * restarts, f"after `{change}`: {lines(pair, 'runs')[before:]}")
    for setting in ("prefer = 10", "keepalive = 20"):  # these leave the group, and restart the agent
        verify(pair).run(f"sed -i '1i {setting}' {CONFIG}; actorctl reload")
    verify(pair)


def upgrade_and_kill(pair: Pair) -> None:
    """an upgrade of actord on the leader loses no row, and neither does a kill of the main process of `serve`"""
    for script in (f"dpkg -i {pair.package}", "systemctl kill --kill-who=main -s KILL actord-serve"):
        verify(pair).run(script)
    verify(pair)


def reboot(pair: Pair) -> None:
    """a reboot of the leader loses no row"""
    old = verify(pair)
    old.shut_down()
    old.boot()
    check(verify(pair) is not old, "the database has not moved")


def add_key_and_voters(pair: Pair) -> None:
    """the pair gets a key, a witness and wait-for-all"""
    pair.witness.write("/etc/mosquitto/conf.d/lan.conf", LISTENER)
    pair.witness.run("systemctl restart mosquitto")
    pair.guests[0].run("actorctl keygen /shared/key")
    voting = 'voters = { h1, h2 } witness = "mqtt://192.0.2.3" & wait-for-all = true'
    pair.everywhere(f"""systemctl stop actord; install -o actord -m 600 /shared/key /etc/actord
        sed -i -e '1i key-file = "/etc/actord/key"' -e 's|service {{|{voting}|' {CONFIG}""")
    pair.everywhere("systemctl start actord")
    verify(pair)


def stays_calm(pair: Pair, mode: str) -> None:
    """Watches for longer than any cause needs to count."""
    wait("ok", 60, lambda: all(guest.succeeds("actorctl check") for guest in pair.guests))
    pair.everywhere(f"for i in {{1..15}}; do actorctl check; actorctl check | grep '{mode}'; sleep 1; done")


def upgrade_under_pause(pair: Pair) -> None:
    """pg_upgrade converts the database during a pause, which starts nothing and raises no alarm"""
    leader = verify(pair)
    before = len(lines(pair, "runs"))
    pause, stop, resume = manual.block("operating-pause").replace("nginx", "postgresql 'postgresql@*'").splitlines()
    standby = next(guest for guest in pair.guests if guest is not leader)
    standby.run(pause)
    leader.run(stop)
    leader.run("""cd /var/lib/postgresql/[0-9]*; bin=$(echo /usr/lib/postgresql/*/bin)
        runuser -u postgres -- $bin/initdb --no-sync --locale="$(pg_conftool -s show lc_messages)" new
        runuser -u postgres -- $bin/pg_upgrade --no-sync -b $bin -B $bin -d /etc/postgresql/*/main -D new
        mv main old; mv new main""", 600)
    stays_calm(pair, "paused")
    check(lines(pair, "runs")[before:] == [f"stop {leader.name}"], "the database was started")
    standby.run(resume)
    check(verify(pair) is leader, "the database has moved")


def reboot_under_stop(pair: Pair) -> None:
    """after a stop, both hosts reboot without starting the database; `start` then chooses its last host"""
    leader = verify(pair)
    before = len(lines(pair, "runs"))
    standby = next(guest for guest in pair.guests if guest is not leader)
    standby.run("actorctl stop --reason 'new kernel'")
    for guest in pair.guests:
        guest.shut_down()
    for guest in (standby, leader):
        guest.boot()
    stays_calm(pair, "stopped.*new kernel")
    check(lines(pair, "runs")[before:] == [f"stop {leader.name}"], "the database was started")
    standby.run("actorctl start")
    check(verify(pair) is leader, "the database has moved")


def drill(pair: Pair) -> None:
    """a drill runs the database on the standby, and loses no row"""
    leader = verify(pair)
    before = len(lines(pair, "runs"))
    print("# " + leader.run(manual.block("operating-drill")).replace("\n", "\n# "), flush=True)
    check(verify(pair) is leader and len(lines(pair, "runs")) == before + 4, f"{lines(pair, 'runs')[before:]}")
    pair.everywhere("actorctl check | grep 'last proved on h1' | grep 'last proved on h2'")


STEPS: tuple[Callable[[Pair], None], ...] = (
    *(set_up, hand_over, reloads, upgrade_and_kill, reboot),
    *(add_key_and_voters, upgrade_under_pause, reboot_under_stop, drill),
)
