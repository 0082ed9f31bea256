# SPDX-License-Identifier: MIT
"""A qemu guest with an i6300esb watchdog. It boots this host's systemd, busybox, and our programs and units."""

import lzma
import os
import pathlib
import platform
import re
import shutil
import subprocess
import threading

from clock import Skip, check
from lan import Host
from processes import ACTORD, ROOT
from world import World

KERNEL = ACTORD.parent / "guest-kernel"
CONSOLES = ACTORD.parent / "consoles"
SLOW_INITS = "tracer_init_tracefs,trace_eval_init,ftrace_check_for_weak_functions,btf_module_init,slab_sysfs_init"
KERNEL_LOCK = threading.Lock()
# Kernels differ in which of the first two needs the other.
DRIVERS = """virtio_ring virtio virtio_ring virtio_pci_legacy_dev virtio_pci_modern_dev virtio_pci
    virtio_blk failover net_failover virtio_net crc16 crc32c_generic mbcache
    jbd2 ext4 watchdog i6300esb""".replace("\n", "")
FETCH = f"""cd "$0"; apt-get download $(apt-cache depends linux-image-amd64 | awk '/Depends: linux-image/ {{print $2}}')
dpkg-deb -x ./*.deb all
for name in {DRIVERS} softdog; do find all -name "$name.ko*" -exec cp {{}} . ';'; done
find . -maxdepth 1 -name '*.xz' -exec unxz {{}} +
cp all/boot/vmlinuz-* vmlinuz; rm -r all ./*.deb"""
PACK = """cd "$0"; mkdir -p usr/bin usr/lib proc sys dev run tmp var/lib var/tmp; ln -s usr/bin bin; ln -s usr/lib lib
cp /bin/busybox /bin/systemctl "$1/actord" "$1/actorctl" bin/; cp "$2"/*.ko lib/; strip bin/actor*
cc -D_GNU_SOURCE "$3" -o bin/writer
programs=$(ls /lib/systemd/systemd /lib/systemd/systemd-shutdown /lib/systemd/systemd-executor 2>/dev/null || true)
for file in $programs $(ldd $programs bin/systemctl bin/actor* | grep -o '/[^ ]* (' | tr -d '(' | sort -u); do
    install -D "$file" "./$file"
done
for name in $(busybox --list); do [ -e "bin/$name" ] || ln -s busybox "bin/$name"; done
ln -s systemctl bin/deb-systemd-invoke; chmod -R a+rX,go-w .
find . | busybox cpio -o -H newc -R 0:0 >../guest.cpio"""

INIT = f"""#!/bin/sh
[ $$ = 1 ] && [ "$wdguest" = 1 ] || {{ echo "this runs only in the test's own guest"; exit 1; }}
for module in {DRIVERS}; do [ ! -e /lib/$module.ko ] || insmod /lib/$module.ko 2>/insmod.log; done
chown actord /etc/actord/key; chmod 600 /etc/actord/key
mkdir /new; mount --bind / /new; cd /new; mount --move . /
exec chroot . sh -c 'mount -t devtmpfs none /dev; mount -t ext4 /dev/vdb /var/lib; hostname $name
    ip address add $address/24 dev eth0; ip link set eth0 up; ip route add default dev eth0
    mkfifo /log; cat <>/log >/dev/ttyS0 &
    exec /lib/systemd/systemd'
"""
EARLY = "[Unit]\nDefaultDependencies=no\n"
UNITS = {
    "default.target": "[Unit]\nWants=actord.service shell.service writer.service\n",
    "sysinit.target": EARLY,
    "shutdown.target": EARLY,
    "reboot.target": EARLY + "Requires=final.service\n",
    "final.service": EARLY + "Requires=shutdown.target\nAfter=shutdown.target\nSuccessAction=reboot-force\n"
    "[Service]\nType=oneshot\n"
    "ExecStart=/bin/sh -c 'echo shut down, $(cat /sys/class/watchdog/watchdog0/state) >/dev/ttyS0'\n",
    "shell.service": EARLY + "[Service]\nExecStart=/bin/sh -c 'exec <>/dev/ttyS1 >&0; stty raw -echo; echo booted; "
    "dd bs=4k | sh'\n",
    "writer.service": EARLY + "[Service]\nExecStart=/bin/writer /dev/vda %H\n",
    "service.d/log.conf": "[Service]\nStandardOutput=append:/log\n",
}
FILES = {
    "init": INIT,
    "etc/passwd": "root:x:0:0::/:/bin/sh\nactord:x:990:990::/:/bin/false\n",
    "etc/group": "root:x:0:\nactord:x:990:\n",
    "etc/os-release": "ID=test\n",
    "etc/machine-id": "",
    # The guest has neither bash nor setpriv.
    "postinst": (ROOT / "debian/actord.postinst").read_text().replace('check_like "$pid"', "actord --check"),
}


def shell(script: str, *arguments: pathlib.Path) -> None:
    done = subprocess.run(["sh", "-ec", script, *arguments], capture_output=True, text=True, check=False)
    check(done.returncode == 0, f"{script}\n{done.stderr}")


def build_image(world: World, files: dict[str, str]) -> None:
    if platform.machine() != "x86_64" or not all(map(shutil.which, ("qemu-system-x86_64", "busybox", "systemctl"))):
        raise Skip("it needs amd64 and the packages of [watchdog]")
    with KERNEL_LOCK:
        if not (KERNEL / "vmlinuz").exists():
            KERNEL.mkdir(exist_ok=True)
            shell(FETCH, KERNEL)
        if not (KERNEL / "kernel").exists():  # an emulated processor takes seconds to unpack it
            image = (KERNEL / "vmlinuz").read_bytes()
            start = image.find(b"\xfd7zXZ\0\0")
            (KERNEL / "kernel").write_bytes(lzma.LZMADecompressor().decompress(image[start:]) if start > 0 else image)
    ours = {name: (ROOT / "systemd" / name).read_text() for name in ("actord.service", "actord-serve.service")}
    units = {f"etc/systemd/system/{name}": text for name, text in (UNITS | ours).items()}
    for name, text in (FILES | units | files).items():
        path = world.dir / "tree" / name
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(text)
        path.chmod(0o755 if text.startswith("#!") else 0o644)
    shell(PACK, world.dir / "tree", ACTORD.parent, KERNEL, ROOT / "tests/system/watchdog/writer.c")
    (world.dir / "disk").write_bytes(bytes(1 << 20))


class Machine:
    """/dev/vda is shared with the other guests, and /var/lib outlasts a reset. It takes the address of `host`."""

    def __init__(self, world: World, name: str, host: Host) -> None:
        self.world, self.name, self.host = world, name, host
        self.console, self.output = world.dir / f"{name}.console", world.dir / f"{name}.output"
        shell('truncate -s 16M "$0"; /sbin/mkfs.ext4 -q "$0"', world.dir / f"{name}.state")
        host.ip("address flush dev eth0", "link add br0 up type bridge mcast_snooping 0", "tuntap add tap0 mode tap")
        host.ip("link set tap0 up master br0", "link set eth0 master br0")
        options = f"""-accel tcg -m 256 -nodefaults -display none
            -nic tap,ifname=tap0,script=no,downscript=no,model=virtio-net-pci,mac=02:00:00:00:00:0{host.number}
            -serial file:{self.console} -serial stdio -kernel {KERNEL}/kernel -initrd {world.dir}/guest.cpio
            -drive file={world.dir}/disk,format=raw,if=virtio,cache=unsafe,file.locking=off
            -drive file={world.dir}/{name}.state,format=raw,if=virtio,cache=unsafe
            -device i6300esb -action watchdog=reset -append"""
        kernel = f"console=ttyS0 quiet panic=0 mitigations=off cryptomgr.notests no_timer_check wdguest=1 name={name}"
        kernel += f" tsc=reliable init_on_alloc=0 lsm=capability initcall_blacklist={SLOW_INITS} address={host.address}"
        with open(self.output, "wb") as output:
            command = [*host.prefix, "qemu-system-x86_64", *options.split(), kernel]
            self.process = subprocess.Popen(
                command, stdin=subprocess.PIPE, stdout=output, bufsize=0, start_new_session=True
            )
        world.stack.callback(self.close)

    def close(self) -> None:
        self.process.kill()
        self.process.communicate()
        self.world.trace.append(f"the console of {self.name}:\n{self.log()[-6000:]}")
        if self.world.has_failed:
            kept = CONSOLES / self.world.dir.name
            kept.mkdir(parents=True, exist_ok=True)
            self.world.note(f"the whole console of {self.name} is in {shutil.copy(self.console, kept)}")

    def log(self) -> str:
        return self.console.read_text(errors="replace")

    def boots(self) -> int:
        return self.output.read_text().splitlines().count("booted")

    def send(self, script: str) -> None:
        assert self.process.stdin is not None
        self.process.stdin.write(f"({script}) </dev/null 2>&1\n".encode())

    def run(self, script: str) -> str:
        mark = os.urandom(4).hex()
        self.send(f"echo {mark}; ({script}); echo {mark}")
        pattern = re.compile(f"{mark}\n(.*){mark}\n", re.DOTALL)
        found = self.world.wait(f"end of `{script}`", 40, lambda: pattern.search(self.output.read_text()))
        return str(found[1]).strip()

    def is_armed(self) -> bool:
        return self.run("cat /sys/class/watchdog/watchdog0/state") == "active"
