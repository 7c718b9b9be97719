#!/usr/bin/env python3
"""Installs the Debian package in bare roots of Debian 12 and 13, and uses it there as an operator does. "console" builds
without Node.js. The other tests cover the portable archive and the container image.

  tools/package/test.py [bookworm|trixie|console|manuals|archive-symbols|archive-service|image|image-confined|compose|stateful-set]...
                                                  everything without arguments
  tools/package/test.py image-from-source         compiles the image without a cache

In each root systemd is process 1, in namespaces of its own: no service and no port of this machine is touched. What is
slow to make, the bare roots, is kept in build/package. The last line is 'N passed, N failed, N skipped'; exit code 1 when
something failed, 2 usage. Skipped, with the reason, where a root cannot be made or started.
"""

import os
import platform
import re
import shutil
import sys
import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from functools import cache, partial
from pathlib import Path

from archive_tests import test_archive_service, test_archive_symbols
from console_build import test_console
from image_tests import test_compose, test_image, test_image_confined, test_image_from_source, test_stateful_set
from machine import PACKAGES, ROOT, Machine, Unavailable, output, root_for, started

RELEASES = {"bookworm": 12, "trixie": 13}
EVENTS = "".join(f"event {number}\n" for number in range(1000))
SETTING = "# The operator was here.\n"
CONFIGURATION = "/etc/escd/escd.toml"


@cache
def built_package() -> Path:
    return ROOT / output("tools/package/build").splitlines()[-1]


def older(package: Path) -> Path:
    """The same package under a lower version: what an upgrade begins with."""
    directory = PACKAGES / "older"
    shutil.rmtree(directory, ignore_errors=True)
    output("dpkg-deb", "--raw-extract", package, directory)
    control = directory / "DEBIAN" / "control"
    control.write_text(re.sub(r"^Version: .*$", "Version: 0.0.1", control.read_text(), flags=re.MULTILINE))
    output("dpkg-deb", "-Znone", "--build", directory, PACKAGES / "older.deb")
    return PACKAGES / "older.deb"


def check_copyright() -> None:
    """It names every library that a program is linked with, and only the server is linked with libcurl."""
    named = (ROOT / "tools/package/copyright").read_text()
    for program in ("escd", "esctl", "esc-bench"):
        linked = re.findall(r"NEEDED.*\[(lib.*?)\.so", output("readelf", "--dynamic", PACKAGES / "root/usr/bin" / program))
        missing = [library for library in linked if f"\n  {library} " not in named]
        assert linked and not missing, f"the copyright file does not name {missing}, which {program} is linked with"
        assert program == "escd" or "libcurl" not in linked, f"{program} is linked with libcurl, which slows every start"


def test_manuals() -> None:
    """They can be built in a directory that was made before go-md2man was installed."""
    build = PACKAGES / "manuals"
    shutil.rmtree(build, ignore_errors=True)
    hidden = 'if tool=$(command -v go-md2man); then mount --bind /dev/null "$tool"; fi; exec meson setup "$0" .'
    output("unshare", "--mount", "bash", "-c", hidden, build)
    output("ninja", "-C", build, "manuals")
    assert (build / "tools/package/escd.8").stat().st_size > 0
    shutil.rmtree(build)


def check_manual(machine: Machine, manual: str, program: str, *commands: str) -> None:
    """The manual names every option that the program has, and completion offers them."""
    offered = machine.shell(f". /usr/share/bash-completion/completions/{program}; _escd_help {program} {' '.join(commands)}").split()
    for option in re.findall(r"^  (-[\w,-]+)", machine.run(program, *commands, "--help"), re.MULTILINE):
        names = option.split(",")
        assert set(names) <= set(offered), f"{program} {commands} completes to {offered}, without {option}"
        named = any(re.search(rf"(?<![\w-]){name}\b", manual) for name in names)
        assert named, f"{program}(1) does not name {option} of {program} {' '.join(commands)}"
    for command in offered:
        if not command.startswith("-"):
            check_manual(machine, manual, program, *commands, command)


def check_files(machine: Machine) -> None:
    for program in ("escd", "esctl", "esc-bench"):
        version = machine.run(program, "--version")
        assert re.fullmatch(program + r" [0-9.]+(-dev)? \([0-9a-f]+(-dirty)?\)\n", version), version
        check_manual(machine, machine.run("env", "MANWIDTH=1000", "man", program), program)
    machine.run("man", "escd.toml")
    completed = machine.shell(". /usr/share/bash-completion/completions/esctl; COMP_WORDS=(esctl topic de) COMP_CWORD=2; "
                              "_escd esctl de topic; echo ${COMPREPLY[@]}")
    assert completed == "describe delete-records delete\n", completed


def uncommented(text: str) -> str:
    return re.sub(r"^#(?! )", "", text, flags=re.MULTILINE)


def check_configuration(machine: Machine) -> None:
    """What is there to be uncommented is valid: all of a single node's, and all of a cluster's."""
    machine.shell("head -c 32 /dev/urandom | base64 >/etc/escd/secret")
    alone, cluster = machine.run("cat", CONFIGURATION).split("# A cluster:")
    cluster = "# " + cluster
    for text in (alone + cluster, uncommented(alone) + cluster, alone + uncommented(cluster)):
        machine.run("escd", "--config", "/dev/stdin", "--print-config", text=text)


def check_unit(machine: Machine) -> None:
    machine.run("systemd-analyze", "verify", "escd.service")
    machine.run("systemd-analyze", "security", "--threshold=20", "escd.service")   # tenths
    assert machine.shell("systemctl is-enabled escd || true") == "disabled\n"
    assert machine.shell("systemctl is-active escd || true") == "inactive\n"


def check_watchdog(machine: Machine) -> None:
    """The node tells systemd that its cores turn."""
    assert machine.run("systemctl", "show", "--property=WatchdogUSec", "--value", "escd") == "1min\n"
    for _ in range(600):
        if machine.run("systemctl", "show", "--property=WatchdogTimestampMonotonic", "--value", "escd").strip() != "0":
            return
        time.sleep(0.1)
    raise AssertionError("systemd hears nothing of the cores")


def check_events(machine: Machine) -> None:
    found = machine.run("kcat", "-b", "127.0.0.1:9092", "-C", "-t", "events", "-o", "beginning", "-e", "-q")
    assert found == EVENTS, f"{len(found.splitlines())} events, and not those that were produced"


def main_process(machine: Machine) -> str:
    return machine.run("systemctl", "show", "--property=MainPID", "--value", "escd").strip()


def tune_and_remove(machine: Machine) -> None:
    """Checks that the unit repeats the tuning and that the removal undoes it.

    The root shares this machine's kernel, so a wrapper directs both to a copy. The journal outside the copy is empty, so escd rejects it.
    """
    setting, journal = "/copy/proc/sys/net/core/somaxconn", "/var/lib/escd-tune/journal.json"
    machine.run("systemd-analyze", "verify", "escd-tune.service")
    assert machine.shell("systemctl is-active escd-tune || true") == "inactive\n", "the unit ran on a host that is not tuned"
    machine.run("install", "/dev/stdin", "/usr/sbin/escd", text='#!/bin/sh\nexec /usr/bin/escd "$@" --root /copy\n')
    machine.shell(f"""
        put() {{ mkdir -p "$(dirname "$1")"; echo "$2" >"$1"; }}
        put /copy/sys/devices/system/cpu/cpu0/topology/core_cpus 1; put /copy/sys/devices/system/cpu/online 0
        put /copy/proc/sys/kernel/random/boot_id first; put {setting} 128
        /usr/sbin/escd tune apply
        put /copy/proc/sys/kernel/random/boot_id second; put {setting} 256; put {journal} ''
        sed s,/usr/bin/,/usr/sbin/, /usr/lib/systemd/system/escd-tune.service >/run/systemd/system/escd-tune.service
        systemctl daemon-reload; systemctl stop escd; systemctl start escd""")
    assert machine.run("cat", setting) == "4096\n", "the unit has not repeated the tuning"
    process = Path("/proc") / main_process(machine)
    machine.run("test", "-e", f"{process}/exe")
    machine.run("apt-get", "remove", "--yes", "escd")
    machine.run("test", "!", "-e", str(process))
    assert machine.run("cat", setting) == "256\n", "the removal has not undone the tuning"
    machine.run("rm", "/usr/sbin/escd", "/run/systemd/system/escd-tune.service", journal)


def install(machine: Machine, package: str) -> None:
    machine.run("env", "DEBIAN_FRONTEND=noninteractive", "apt-get", "install", "--yes", f"/root/{package}")


def use(machine: Machine) -> None:
    """An operator's year: install, configure, serve, restart, upgrade, remove, install again, purge."""
    install(machine, "older.deb")
    check_files(machine)
    check_configuration(machine)
    check_unit(machine)
    machine.run("tee", "--append", CONFIGURATION, text=SETTING)

    machine.run("systemctl", "enable", "--now", "escd")
    machine.run("kcat", "-b", "127.0.0.1:9092", "-P", "-t", "events", "-X", "acks=all", text=EVENTS)
    check_events(machine)
    check_watchdog(machine)
    machine.run("systemctl", "restart", "escd")
    check_events(machine)

    before = main_process(machine)
    install(machine, "newer.deb")
    assert main_process(machine) == before, "an upgrade has restarted the server"
    machine.run("systemctl", "restart", "escd")
    check_events(machine)
    assert SETTING in machine.run("cat", CONFIGURATION), "an upgrade has changed the configuration"

    tune_and_remove(machine)
    install(machine, "newer.deb")
    machine.run("systemctl", "start", "escd")
    check_events(machine)
    machine.run("apt-get", "purge", "--yes", "escd")
    left = machine.shell(f"ls /usr/bin/escd {CONFIGURATION} /etc/systemd/system/multi-user.target.wants/escd.service 2>/dev/null || true")
    assert left == "", f"left behind: {left}"
    machine.run("test", "!", "-e", "/var/lib/escd-tune")
    machine.run("test", "-e", "/var/lib/escd/node.toml")


def test_package(release: str) -> None:
    package = built_package()
    check_copyright()
    own = platform.freedesktop_os_release().get("VERSION_ID", "")
    if own.isdigit() and int(own) > RELEASES[release]:
        raise Unavailable(f"what Debian {own} builds needs newer libraries")
    base = root_for(package, release)
    root = PACKAGES / f"{release}-used"
    shutil.rmtree(root, ignore_errors=True)
    output("cp", "--archive", "--reflink=auto", base, root)
    shutil.copy(package, root / "root" / "newer.deb")
    shutil.copy(older(package), root / "root" / "older.deb")
    with started(root) as machine:
        try:
            use(machine)
        except AssertionError:
            print(machine.shell("journalctl --no-pager --unit=escd --lines=30"))
            raise
    shutil.rmtree(root)


def run_test(name: str, test: Callable[[], None]) -> str:
    begin = time.monotonic()
    try:
        test()
        result, note = "passed", ""
    except AssertionError as error:
        result, note = "failed", f": {error}"
    except Unavailable as error:
        result, note = "skipped", f": {error}"
    print(f"{result.upper()} {name}, {time.monotonic() - begin:.0f} s{note}\n", end="", flush=True)
    return result


def main() -> int:
    # The sequences run in parallel. The tests of one sequence share a package or an image, and its ports.
    sequences: list[dict[str, Callable[[], None]]] = [
        {release: partial(test_package, release) for release in RELEASES},
        {"console": test_console, "manuals": test_manuals},
        {"archive-symbols": test_archive_symbols, "archive-service": test_archive_service, "image": test_image,
         "image-confined": test_image_confined, "compose": test_compose, "stateful-set": test_stateful_set,
         "image-from-source": test_image_from_source}]
    tests = {name: test for sequence in sequences for name, test in sequence.items()}
    chosen = sys.argv[1:] or [name for name in tests if name != "image-from-source"]
    if not tests.keys() >= set(chosen):
        print(__doc__, file=sys.stderr)
        return 2
    missing = [tool for tool in ("mmdebstrap", "unshare", "nsenter", "apt-get") if shutil.which(tool) is None]
    if missing or os.geteuid() != 0:
        print(f"SKIP: {missing[0]} is not installed" if missing else "SKIP: only root can make roots")
        print(f"0 passed, 0 failed, {len(chosen)} skipped")
        return 0
    with ThreadPoolExecutor(len(sequences)) as pool:
        ended = pool.map(lambda sequence: [run_test(name, tests[name]) for name in sequence if name in chosen], sequences)
        results = [result for sequence in ended for result in sequence]
    counts = {result: results.count(result) for result in ("passed", "failed", "skipped")}
    print(", ".join(f"{count} {result}" for result, count in counts.items()))
    return 1 if counts["failed"] else 0


if __name__ == "__main__":
    sys.exit(main())
