"""tools/quickstart does its job and leaves nothing behind. All of it but the installation and the build, which have happened."""

import os
import re
import shutil
import signal
import subprocess
import time
from pathlib import Path

from harness.cases import Context, check, check_equal, test
from harness.namespaces import Network
from harness.programs import ROOT
from harness.server import claim_dev_ports

# As ninja does it: whoever waits for it sees an exit code, not a signal.
BUILD_THAT_TAKES_LONG = "#!/bin/sh\ntrap 'exit 2' INT\nsleep 60\n"
NOTHING = "#!/bin/sh\n"


def copy_of_it(context: Context, build: str = NOTHING) -> Path:
    root = context.dir / "clone"
    shutil.rmtree(root, ignore_errors=True)
    (root / "tools").mkdir(parents=True)
    (root / "build").mkdir()
    (root / "build" / "release").symlink_to(context.program("esc-bench").parent)
    for name, text in (("install_deps", NOTHING), ("build", build)):
        (root / "tools" / name).write_text(text)
        (root / "tools" / name).chmod(0o755)
    (context.dir / "data").mkdir(exist_ok=True)
    return Path(shutil.copy(ROOT / "tools" / "quickstart", root / "tools"))


def left_behind(context: Context) -> list[str]:
    """Files, and processes that work on them."""
    data = context.dir / "data"
    left = [str(path) for path in data.iterdir()]
    for entry in Path("/proc").glob("[0-9]*"):
        try:
            arguments = (entry / "cmdline").read_bytes()
        except OSError:
            continue  # it has ended
        if os.fsencode(data) in arguments:
            left.append(f"process {entry.name}: {arguments.replace(bytes(1), b' ').decode(errors='replace')}")
    return left


@test(timeout=400)
def it_does_the_main_job(context: Context) -> None:
    quickstart = copy_of_it(context)
    told = subprocess.run([quickstart, "--dir", context.dir / "data", "--port", str(claim_dev_ports())], capture_output=True, text=True, check=False)
    check(told.returncode == 0 and "nothing lost" in told.stdout, f"exit code {told.returncode}: {told.stdout}{told.stderr}")
    check_equal(left_behind(context), [], "what it leaves behind")


def start(context: Context, quickstart: Path, output: Path, *arguments: str) -> subprocess.Popen[bytes]:
    with output.open("wb") as file:
        return subprocess.Popen([quickstart, "--dir", context.dir / "data", *arguments], stdout=file, stderr=file, start_new_session=True)


def wait_for(step: str, running: subprocess.Popen[bytes], output: Path) -> None:
    while step not in output.read_text():
        check(running.poll() is None, f"it has ended: {output.read_text()}")
        time.sleep(0.01)


@test(timeout=200)
def it_ends_on_ctrl_c(context: Context) -> None:
    port = claim_dev_ports()
    for moment, build in (("Building escd", BUILD_THAT_TAKES_LONG), ("Starting three nodes", NOTHING), ("Measuring acknowledgements", NOTHING)):
        quickstart, output = copy_of_it(context, build), context.dir / "output.txt"
        running = start(context, quickstart, output, "--port", str(port))
        wait_for(moment, running, output)
        time.sleep(0.3)  # that step is under way
        os.killpg(running.pid, signal.SIGINT)  # what a terminal does
        check(running.wait() == 130 and f"Interrupted while: {moment}" in output.read_text(), f"exit code {running.returncode}: {output.read_text()}")
        check_equal(left_behind(context), [], f"what it leaves behind while {moment}")


@test(timeout=200)
def simultaneous_runs_choose_different_ports(context: Context) -> None:
    Network(context.defer, 0)  # the default ports are private to this test
    quickstart = copy_of_it(context)
    runs = {output: start(context, quickstart, output) for output in (context.dir / "first.txt", context.dir / "second.txt")}
    try:
        for output, running in runs.items():
            wait_for("Producing and consuming", running, output)
            # Its nodes keep their ports. Only the shell is stopped, because a child that it is just forking can miss the group's SIGCONT.
            running.send_signal(signal.SIGSTOP)
    finally:
        for running in runs.values():
            if running.poll() is None:
                os.killpg(running.pid, signal.SIGINT)
                running.send_signal(signal.SIGCONT)
            running.wait()
    ports = sorted(int(re.findall(r"127\.0\.0\.1:(\d+)", output.read_text())[0]) for output in runs)
    check_equal(ports, [9092, 11092], "the ports of the two first nodes")
    check_equal(left_behind(context), [], "what they leave behind")
