"""Test registration, the context given to each test, and the runner.

Every test runs in a forked process of its own process group: it may hang, leak or crash without harming
the next one, and ending it never touches a process that is not its own.
"""

import collections
import contextlib
import importlib
import inspect
import os
import random
import shutil
import signal
import subprocess
import sys
import time
import traceback
from pathlib import Path

from .changed_tests import source_digest
from .patience import Patience
from .server import Escd

_TESTS = []
SUITES = sorted(path.stem for path in (Path(__file__).parent.parent / "suites").glob("[a-z]*.py"))


class Skip(Exception):
    """This machine lacks what the test needs."""


class Case:
    def __init__(self, function, name, timeout, long_timeout, long_only, turns):
        self.function, self.name = function, name
        self.timeout, self.long_timeout, self.long_only, self.turns = timeout, long_timeout or timeout, long_only, turns
        frame = inspect.currentframe()
        while frame.f_code.co_name != "<module>":
            frame = frame.f_back
        self.file, self.line = Path(frame.f_code.co_filename), frame.f_lineno  # the top-level statement that registers the test

    def has_its_turn(self):
        return self.turns == 1 or drawn(self.name).randrange(self.turns) == 0


def test(timeout=120, long_timeout=None, long_only=False, turns=1):
    """Registers a function(context) as a test, named module/function. Times are in seconds.

    `turns`: of a matrix of clients, each runs for one version of the sources in so many, unless it is asked for by --long or by its name.
    """
    def register(function):
        module = function.__module__.rsplit(".", 1)[-1]
        _TESTS.append(Case(function, f"{module}/{function.__name__}", timeout, long_timeout, long_only, turns))
        return function
    return register


def drawn(name):
    """Random numbers that depend only on the C++ sources and the name."""
    return random.Random(f"{source_digest()} {name}")


class Context:
    """What a test has at hand. Servers made through it end with the test."""

    def __init__(self, case, directory, build_dir, long):
        self.name, self.dir, self.build_dir, self.long = case.name, Path(directory), Path(build_dir), long
        self.servers, self.cleanups = [], []

    @property
    def escd(self):
        return self.build_dir / "escd"

    @property
    def esctl(self):
        return self.build_dir / "esctl"

    def program(self, relative):
        path = self.build_dir / relative
        if not path.exists():
            raise Skip(f"{path.name} is not built")
        return path

    def server(self, name="escd", data_dir=None):
        server = Escd(self.escd, data_dir or self.dir / name, self.dir / f"{name}.log")
        self.servers.append(server)
        return server

    def start(self, *args, env=None, name="escd"):
        return self.server(name).start(*args, env=env)

    def defer(self, function):
        self.cleanups.append(function)

    def sample(self, items, count):
        """So many of them, others after each change of the sources, so that all have their turn; with --long, all."""
        if self.long:
            return list(items)
        return [items[index] for index in sorted(drawn(self.name).sample(range(len(items)), count))]

    def skip(self, reason):
        raise Skip(reason)

    def note(self, text):
        """A line of figures or remarks shown beneath the result."""
        print(f"    {text}", flush=True)

    def close(self):
        for server in self.servers:
            if server.process is not None:
                server.kill()
        with contextlib.ExitStack() as stack:  # each of them runs, whatever another one raises
            for function in self.cleanups:
                stack.callback(function)


def check(condition, message):
    if not condition:
        raise AssertionError(message)


def check_equal(got, wanted, what=""):
    if got != wanted:
        raise AssertionError(f"{what}: got {got!r}, wanted {wanted!r}")


def eventually(function, timeout=30, interval=0.1, what="condition"):
    """Waits for a truthy answer and returns it."""
    patience = Patience(timeout)
    while True:
        value = function()
        if value:
            return value
        if patience.ended():
            raise AssertionError(f"{what}: not within {timeout} s")
        time.sleep(interval)


def load_all():
    for module in SUITES:
        importlib.import_module(f"suites.{module}")
    return _TESTS


_PASS, _FAIL, _SKIP = 0, 1, 3


def _child(case, context, pipe):
    """Runs in the forked process; the exit code is the verdict, the pipe carries one line of reason."""
    for ignored in (signal.SIGHUP, signal.SIGINT):  # under nohup, and in the background; programs would ignore them, too
        signal.signal(ignored, signal.SIG_DFL)
    os.setpgid(0, 0)
    # The user's own connection settings must not direct esctl to another cluster.
    for name in ("ESC_BOOTSTRAP", "ESC_COMMAND_CONFIG", "ESC_CONTEXT"):
        os.environ.pop(name, None)
    os.environ["ESC_CONFIG_DIR"] = str(context.dir.resolve() / "esctl-contexts")
    os.environ["XDG_STATE_HOME"] = str(context.dir.resolve() / "state")
    if subprocess.check_output(["stat", "--file-system", "--format=%T", context.dir], text=True).strip() in ("tmpfs", "ramfs", "overlayfs"):
        os.environ["ESCD_ALLOW_VOLATILE_STORAGE"] = "true"
    verdict, reason = _PASS, ""
    try:
        case.function(context)
        for server in context.servers:
            if "AddressSanitizer" in server.log(False) or "runtime error:" in server.log(False):
                raise AssertionError("the sanitizer reported an error in the server's log")
    except Skip as skip:
        verdict, reason = _SKIP, str(skip)
    except BaseException as error:  # the verdict must reach the parent whatever happened
        verdict = _FAIL
        reason = f"{type(error).__name__}: {error}"
        traceback.print_exc()
        for server in context.servers:
            if server.process is not None:
                sys.stderr.write(f"--- last lines of {server.log_path}"
                                 f" (exit code {server.process.poll()})\n{server.log_tail(20)}\n")
    try:
        context.close()
    except Exception as error:  # what a load was told is judged when it ends
        traceback.print_exc()
        if verdict == _PASS:
            verdict, reason = _FAIL, f"clean-up: {type(error).__name__}: {error}"
    os.write(pipe, in_a_line(reason).encode())
    sys.stdout.flush()
    sys.stderr.flush()
    os._exit(verdict)


def in_a_line(reason):
    """What was expected stands first, what a program said stands last: a long reason loses its middle."""
    line = " | ".join(part for part in reason.splitlines() if part.strip())
    return line if len(line) <= 1200 else f"{line[:300]} [...] {line[-900:]}"


class _Running:
    """One test in its process; what it prints is shown when it has ended, so that tests may run side by side."""

    def __init__(self, case, options, work_dir, repetition):
        self.case, self.options = case, options
        self.directory = Path(work_dir) / (case.name.replace("/", "-") + (f"-{repetition}" if repetition else ""))
        shutil.rmtree(self.directory, ignore_errors=True)
        self.directory.mkdir(parents=True)
        self.output = self.directory.with_suffix(".out")
        self.timeout = case.long_timeout if options.long else case.timeout
        self.patience, self.began = Patience(self.timeout * options.timeout_factor), time.monotonic()
        reader, writer = os.pipe()
        sys.stdout.flush()
        self.pid = os.fork()
        if self.pid == 0:
            os.close(reader)
            with open(self.output, "wb") as output:
                os.dup2(output.fileno(), 1)
                os.dup2(output.fileno(), 2)
            _child(case, Context(case, self.directory, options.build_dir, options.long), writer)
        os.close(writer)
        self.reader = os.fdopen(reader, "rb")

    def ended(self):
        """'passed', 'failed' or 'skipped'; None while it runs."""
        done, status, usage = os.wait4(self.pid, os.WNOHANG)
        if done:
            return self._report(os.waitstatus_to_exitcode(status), usage)
        if self.patience.ended():
            os.killpg(self.pid, signal.SIGKILL)
            return self._report(None, os.wait4(self.pid, 0)[2])
        return None

    def _report(self, code, usage):
        with self.reader as pipe:
            reason = pipe.read().decode(errors="replace") if code is not None else f"still running after {self.timeout} s"
        print(self.output.read_text(errors="replace"), end="")
        self.output.unlink()
        self.seconds, self.processor = time.monotonic() - self.began, usage.ru_utime + usage.ru_stime
        word = {_PASS: "ok  ", _SKIP: "skip"}.get(code, "FAIL")
        print(f"{word} {self.case.name} ({self.seconds:.1f} s, {self.processor:.1f} of processor time){': ' + reason if reason else ''}", flush=True)
        if code in (_PASS, _SKIP) and not self.options.keep:
            shutil.rmtree(self.directory, ignore_errors=True)
        elif code not in (_PASS, _SKIP):
            print(f"    left for inspection: {self.directory}", flush=True)
        return {_PASS: "passed", _SKIP: "skipped"}.get(code, "failed")


def run_all(chosen, options, work_dir):
    """Counts by verdict. As many tests as options.jobs at a time: most of them wait most of the time.

    Those that may take longest go first, so that none of them is left alone at the end.
    """
    counts, running, ended = collections.Counter(), [], []
    waiting = sorted(chosen, key=lambda case: -(case.long_timeout if options.long else case.timeout))
    waiting = [(case, repetition) for repetition in range(options.repeat) for case in waiting]
    while waiting or running:
        while waiting and len(running) < options.jobs:
            case, repetition = waiting.pop(0)
            running.append(_Running(case, options, work_dir, repetition))
        for one in list(running):
            verdict = one.ended()
            if verdict:
                counts[verdict] += 1
                running.remove(one)
                ended.append(one)
                if verdict == "failed" and options.fail_fast:
                    waiting.clear()  # running tests finish, so that they clean up
        time.sleep(0.02)
    _show_costs(ended)
    return counts


def _show_costs(ended, most=15):
    """Processor time is what a test costs on any machine. What it waits beyond that costs time when nothing else is left to run."""
    print(f"\n{sum(one.processor for one in ended):.0f} s of processor time in {len(ended)} tests,"
          f" which took {sum(one.seconds for one in ended):.0f} s one by one")
    for what, key in (("compute", lambda one: one.processor), ("wait", lambda one: one.seconds - one.processor)):
        print(f"those that {what} most: " + ", ".join(f"{one.case.name} {key(one):.0f} s" for one in sorted(ended, key=key, reverse=True)[:most]))
