# SPDX-License-Identifier: MIT
"""Checks the virtual clock from inside; `test` runs this. A wait on the real clock would take an hour."""

import ctypes
import os
import pathlib
import select
import signal
import socket
import struct
import subprocess
import sys
import threading
import time

HOUR = 3600
LIBC = ctypes.CDLL(None)


def wait_for_timerfd():
    timer = LIBC.timerfd_create(time.CLOCK_BOOTTIME, 0)
    for seconds in (1, HOUR):  # the second setting replaces the first
        LIBC.timerfd_settime(timer, 0, struct.pack("4q", 0, 0, seconds, 0), None)
    assert os.read(timer, 8) == struct.pack("q", 1)


def wait_for_condition():
    condition, mutex = ctypes.create_string_buffer(64), ctypes.create_string_buffer(64)
    LIBC.pthread_mutex_lock(mutex)
    until = struct.pack("2q", *divmod(time.time_ns() + HOUR * 10**9, 10**9))
    assert LIBC.pthread_cond_timedwait(condition, mutex, until) != 0


def wait_for_alarm():
    signal.pthread_sigmask(signal.SIG_BLOCK, {signal.SIGALRM})
    signal.alarm(HOUR)
    signal.sigwait({signal.SIGALRM})


def wait_in_select():
    reader, writer = socket.socketpair()
    assert select.select([reader], [], [], HOUR) == ([], [], [])
    writer.close()


def wait_while_stopped():
    """A deadline that passes while its process is stopped fires when that continues."""
    with subprocess.Popen(["sleep", "10"]) as sleeper:
        time.sleep(1)
        sleeper.send_signal(signal.SIGSTOP)
        time.sleep(HOUR - 1)
        sleeper.send_signal(signal.SIGCONT)


WAITS = {
    "a sleep": lambda: time.sleep(HOUR),
    "a semaphore": lambda: threading.Event().wait(HOUR),
    "a condition": wait_for_condition,
    "select": wait_in_select,
    "poll": lambda: select.poll().poll(HOUR * 1000),
    "epoll": lambda: select.epoll().poll(HOUR),
    "sigtimedwait": lambda: signal.sigtimedwait({signal.SIGUSR1}, HOUR),
    "a timerfd": wait_for_timerfd,
    "an alarm": wait_for_alarm,
    "timeout(1)": lambda: subprocess.run(["timeout", str(HOUR), "sleep", "infinity"], check=False),
    "a stopped process": wait_while_stopped,
}


def count_late_wake_ups():
    """Between the wake-ups the cores fall asleep, and a thread that is woken onto such a core still looks asleep."""
    late = 0
    for _ in range(5000):
        began = time.monotonic()
        time.sleep(1)
        late += time.monotonic() - began > 1.1
    return late


def no_deadline_is_skipped():
    children = []
    for _ in range(3):
        if (child := os.fork()) == 0:
            os._exit(min(count_late_wake_ups(), 100))
        children.append(child)
    time.sleep(5000)  # a clock that moved too early would jump to this deadline
    late = sum(os.waitstatus_to_exitcode(os.waitpid(child, 0)[1]) for child in children)
    print("ok no deadline is skipped" if late == 0 else f"not ok no deadline is skipped: {late} wake-ups were late")
    return late == 0


def compute():
    end = time.process_time() + 0.5
    while time.process_time() < end:
        os.waitpid(SLEEPER.pid, os.WNOHANG)  # /proc/ID/stat says "sleeping" during this call


def exchange_messages(family, address):
    """At each moment either side may seem to sleep. With Nagle's algorithm, each second write awaits an ACK."""
    echo_pairs = ["dd", "bs=2", "iflag=fullblock", "status=none"]  # an echo of the first byte would carry its ACK
    server = socket.create_server((address, 0), family=family)
    with server, socket.create_connection(server.getsockname()[:2]) as client:
        with server.accept()[0] as far, subprocess.Popen(echo_pairs, stdin=far, stdout=far):
            for _ in range(2000):
                client.send(b"a")
                client.send(b"b")
                client.recv(2, socket.MSG_WAITALL)
            client.shutdown(socket.SHUT_WR)


def start_processes():
    subprocess.run(["sh", "-c", "for i in $(seq 100); do /bin/true; done"], check=True)


def flush_file():
    with open(sys.argv[1], "wb", buffering=0) as file:
        for _ in range(20):
            file.write(bytes(4096))
            os.fsync(file.fileno())


def kill_processes():
    """A killed process waits uninterruptibly for the removal of its watch, and still shows its last system call."""
    watch = "import ctypes, time; c = ctypes.CDLL(None); c.inotify_add_watch(c.inotify_init(), b'/', 1); time.sleep(99)"
    for _ in range(5):
        with subprocess.Popen([sys.executable, "-S", "-c", watch]) as process:
            time.sleep(0.01)
            process.kill()


WORK = {
    "computing": compute,
    "TCP": lambda: exchange_messages(socket.AF_INET, "127.0.0.1"),
    "starting processes": start_processes,
    "killing processes": kill_processes,
    "a disk": flush_file,
}
if os.path.exists("/proc/net/if_inet6") and pathlib.Path("/proc/net/if_inet6").read_text():
    WORK["TCP over IPv6"] = lambda: exchange_messages(socket.AF_INET6, "::1")


def lasts(name, action, least, most):
    before = time.monotonic(), time.time()
    action()
    took = time.monotonic() - before[0], time.time() - before[1]
    is_right = all(least <= seconds <= most for seconds in took)
    print(f"ok {name}" if is_right else f"not ok {name}: it took {took} s")
    return is_right


def process_age():
    stat = ctypes.create_string_buffer(1024)
    LIBC.fopen64.restype = ctypes.c_void_p
    LIBC.fgets(stat, len(stat), ctypes.c_void_p(LIBC.fopen64(b"/proc/self/stat", b"r")))
    return time.monotonic() - int(stat.value.rpartition(b")")[2].split()[19]) / os.sysconf("SC_CLK_TCK")


def child_knows_its_age():
    if (child := os.fork()) == 0:
        time.sleep(100)
        os._exit(round(process_age()))
    is_right = os.waitstatus_to_exitcode(os.waitpid(child, 0)[1]) == 100
    print(f"{'ok' if is_right else 'not ok'} a process's start time is virtual")
    return is_right


def file_knows_its_birth():
    time.sleep(HOUR)
    compute()  # the kernel's stamps are coarse
    with open(f"{sys.argv[1]}.new", "x") as file:
        made = time.time()
    time.sleep(HOUR)
    birth = int(subprocess.check_output(["stat", "--format=%W", file.name]))
    is_right = birth == 0 or abs(birth - made) < 2  # 0: the file system keeps none
    print(f"{'ok' if is_right else 'not ok'} a file's birth time is virtual")
    return is_right


results = [lasts(f"the clock jumps for {name}", wait, HOUR - 0.001, HOUR + 0.1) for name, wait in WAITS.items()]
results += [child_knows_its_age(), no_deadline_is_skipped()]
SLEEPER = subprocess.Popen(["sleep", str(HOUR)])  # a clock that moved too early would jump to this deadline
results += [lasts(f"the clock stands during {name}", work, 0, 1) for name, work in WORK.items()]
SLEEPER = subprocess.Popen(["sleep", "infinity"])
results.append(file_knows_its_birth())
sys.exit(not all(results))
