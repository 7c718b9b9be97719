"""Runs the steps of tools/check side by side, and counts what each of them costs.

Steps that compute start in their order. The next one starts when the previous one has ended, or with a lower priority as soon as a CPU is
idle, for example during a link. Steps that wait more than they compute run beside them, with the highest priority.
"""

import contextlib
import os
import re
import signal
import subprocess
import threading
import time
from collections.abc import Callable, Iterable
from concurrent import futures
from dataclasses import dataclass, field
from pathlib import Path

ROOT = Path(__file__).resolve().parent.parent
LOGS = ROOT / "build" / "check"
CACHE = Path(os.environ.get("XDG_CACHE_HOME") or Path.home() / ".cache") / "eventstreamcore"   # shared by all clones
JOBS = os.cpu_count() or 2
OUT_OF_TIME = 124
SIGN_OF_LIFE = 60  # seconds
IDLE_PERIOD = 3    # seconds over which idle time is measured
NICE_FIRST, NICE_BESIDE = 13, 19   # for a step that computes alone, and for one that starts beside another


@dataclass
class Outcome:
    """Counts of tests; a build or a lint step counts as one."""
    passed: int = 0
    failed: int = 0
    skipped: int = 0
    notes: list[str] = field(default_factory=list)   # one line each: which test failed, why something was skipped

    def fail(self, note: str) -> None:
        self.failed += 1
        self.notes.append(note)

    def __add__(self, other: Outcome) -> Outcome:
        return Outcome(self.passed + other.passed, self.failed + other.failed, self.skipped + other.skipped, self.notes + other.notes)


@dataclass(frozen=True)
class Step:
    name: str
    what: str
    run: Callable[[Runner], Outcome]
    advice: str                   # what to do when it fails
    minutes: float                # at most, on two processors that do nothing else
    needs: tuple[str, ...] = ()   # steps whose failure makes this one pointless
    after: tuple[str, ...] = ()   # steps that only have to have ended
    waits: bool = False           # it leaves a processor idle, so other steps run beside it
    budget: int = 0               # CPU seconds in a cold run; 0 if the step has no budget


class Stopped(Exception):
    """The run was interrupted, or another step has failed under --fail-fast."""


def yield_processors(session: int, nice: int) -> None:
    """Where the kernel shares processors out among sessions, `nice` counts within one of them only."""
    with contextlib.suppress(OSError):
        Path(f"/proc/{session}/autogroup").write_text(str(nice))


def idle_seconds() -> float:
    """The time that the CPUs of this process have been idle, or waiting for I/O, since the machine started."""
    names = {f"cpu{number}" for number in os.sched_getaffinity(0)}
    rows = (line.split() for line in Path("/proc/stat").read_text().splitlines())
    return sum(int(row[4]) + int(row[5]) for row in rows if row[0] in names) / os.sysconf("SC_CLK_TCK")


class Runner:
    """Runs commands of one step with a log and a deadline, and adds up what they cost."""

    def __init__(self, step: Step, deadline: float, stop: threading.Event, fail_fast: bool, nice: int) -> None:
        self.stop, self.fail_fast = stop, fail_fast
        self.log_path = LOGS / f"{step.name}.log"
        self.log_path.write_text("")
        self.deadline, self.nice = deadline, nice
        self.began, self.processor = time.monotonic(), 0.0
        self.adding = threading.Lock()

    def command(self, *arguments: object, env: dict[str, str] | None = None, cwd: Path = ROOT, log: Path | None = None,
                seconds: float = float("inf")) -> int:
        """Exit code; OUT_OF_TIME when the time was up. With a log of its own, several of them may run at a time."""
        if self.stop.is_set():
            raise Stopped
        words = [str(word) for word in ("nice", "-n", self.nice, *arguments)]
        deadline = min(self.deadline, time.monotonic() + seconds)
        with open(log or self.log_path, "w" if log else "a", errors="replace") as output:
            output.write("$ " + " ".join(map(str, arguments)) + "\n")
            output.flush()
            process = subprocess.Popen(words, cwd=cwd, stdout=output, stderr=subprocess.STDOUT, stdin=subprocess.DEVNULL,
                                       env={**os.environ, **(env or {})}, start_new_session=True)
            if self.nice:
                yield_processors(process.pid, self.nice)
            while not self.has_ended(process):
                if time.monotonic() > deadline or self.stop.is_set():
                    output.write("\nstopped\n" if self.stop.is_set() else "\nout of time\n")
                    self.end_session(process)
                    if self.stop.is_set():
                        raise Stopped
                    return OUT_OF_TIME
                time.sleep(0.05)
        return int(process.returncode)

    def in_turn(self, *parts: Callable[[], Outcome]) -> Outcome:
        """Runs the parts of a step one after the other. Under --fail-fast, the first failure ends the step."""
        outcome = Outcome()
        for part in parts:
            outcome += part()
            if outcome.failed and self.fail_fast:
                break
        return outcome

    def has_ended(self, process: subprocess.Popen[bytes]) -> bool:
        """Adds its processor time, and that of all it has waited for."""
        pid, status, usage = os.wait4(process.pid, os.WNOHANG)
        if pid:
            process.returncode = os.waitstatus_to_exitcode(status)
            with self.adding:
                self.processor += usage.ru_utime + usage.ru_stime
        return bool(pid)

    def end_session(self, process: subprocess.Popen[bytes]) -> None:
        """It began a session of its own: nobody else's processes are in it."""
        for end, patience in ((signal.SIGTERM, 10.0), (signal.SIGKILL, 60.0)):
            os.killpg(process.pid, end)
            until = time.monotonic() + patience
            while time.monotonic() < until:
                if self.has_ended(process):
                    return
                time.sleep(0.05)

    def note(self, text: str) -> None:
        with open(self.log_path, "a") as log:
            log.write(text + "\n")

    def text(self) -> str:
        return self.log_path.read_text(errors="replace")

    def last_line(self) -> str:
        lines = [line for line in self.text().splitlines() if line.strip()]
        return lines[-1].strip() if lines else ""

    def seconds_left(self) -> float:
        return self.deadline - time.monotonic()


@dataclass
class Result:
    outcome: Outcome
    seconds: float = 0.0
    processor: float = 0.0
    budget: int = 0


def with_needs(steps: list[Step], names: Iterable[str]) -> set[str]:
    """Names of these steps and of all that they need: nothing tests what was built for another commit."""
    by_name, found, open_names = {step.name: step for step in steps}, set[str](), list(names)
    while open_names:
        name = open_names.pop()
        if name not in found:
            found.add(name)
            open_names += by_name[name].needs
    return found


def choose(steps: list[Step], only: list[str], without: list[str]) -> list[Step]:
    """What needs a step that is left out is left out, too."""
    chosen = with_needs(steps, only or [step.name for step in steps])
    return [step for step in steps if step.name in chosen and not with_needs(steps, [step.name]) & set(without)]


class Schedule:
    def __init__(self, steps: list[Step], end: float, slowness: float, fail_fast: bool = False,
                 idle: Callable[[], float] = idle_seconds) -> None:
        """A step may take `slowness` times as long as on two idle processors."""
        self.steps, self.end, self.slowness, self.fail_fast = steps, end, slowness, fail_fast
        self.stop, self.idle = threading.Event(), idle
        self.waiting, self.results = list(steps), dict[str, Result]()
        self.running = dict["futures.Future[Outcome]", tuple[Step, Runner]]()

    def run(self) -> dict[str, Result]:
        with futures.ThreadPoolExecutor(len(self.steps) or 1) as pool:
            try:
                cpu_is_idle, reported = False, time.monotonic()
                while self.waiting or self.running:
                    self.start_what_can(pool, cpu_is_idle)
                    idle_before = self.idle()
                    ended, _ = futures.wait(self.running, timeout=IDLE_PERIOD, return_when=futures.FIRST_COMPLETED)
                    cpu_is_idle = not ended and self.idle() - idle_before > IDLE_PERIOD / 2
                    for future in ended:
                        self.finish(future)
                    if time.monotonic() > reported + SIGN_OF_LIFE:
                        self.give_sign_of_life()
                        reported = time.monotonic()
            except BaseException:
                self.stop.set()   # else the threads would let their commands run to their ends
                raise
        return self.results

    def start_what_can(self, pool: futures.Executor, cpu_is_idle: bool) -> None:
        """At most two steps compute at a time, so that the compilers fit into memory."""
        for step in list(self.waiting):
            awaited = {one.name for one in [*self.waiting, *(running for running, _ in self.running.values())]}
            computing = sum(not running.waits for running, _ in self.running.values())
            if awaited & {*step.needs, *step.after} or (not step.waits and computing > (1 if cpu_is_idle else 0)):
                continue
            self.waiting.remove(step)
            broken = [need for need in step.needs if self.results[need].outcome.failed or not self.results[need].outcome.passed]
            runner = Runner(step, min(self.end, time.monotonic() + step.minutes * 60 * self.slowness), self.stop, self.fail_fast,
                            0 if step.waits else NICE_BESIDE if computing else NICE_FIRST)
            print(f"== {step.name}: {step.what}", flush=True)
            self.running[pool.submit(self.outcome_of, step, runner, broken)] = step, runner

    def outcome_of(self, step: Step, runner: Runner, broken: list[str]) -> Outcome:
        if broken:
            return Outcome(failed=1, notes=[f"not run: it needs {', '.join(broken)}"])
        if runner.seconds_left() <= 0:
            return Outcome(failed=1, notes=["not run: the time for the whole check was up"])
        try:
            return step.run(runner)
        except Stopped:
            return Outcome(notes=["stopped before its end, because another step failed"])
        except Exception as error:   # a broken step must not hide the results of the others
            return Outcome(failed=1, notes=[f"{type(error).__name__}: {error}"])

    def finish(self, future: futures.Future[Outcome]) -> None:
        step, runner = self.running.pop(future)
        outcome, seconds = future.result(), time.monotonic() - runner.began
        self.results[step.name] = Result(outcome, seconds, runner.processor, step.budget)
        verdict = "FAILED" if outcome.failed else "ok" if outcome.passed else "did not test anything"
        print(f"   {step.name} {verdict}: {outcome.passed} passed, {outcome.failed} failed, "
              f"{outcome.skipped} skipped ({seconds:.0f} s, {runner.processor:.0f} s of processor time)", flush=True)
        if outcome.failed:
            show_failure(step, outcome, runner.log_path)
            if self.fail_fast:
                self.waiting.clear()
                self.stop.set()
        else:
            print("".join(f"     {note}\n" for note in outcome.notes[:10]), end="", flush=True)

    def give_sign_of_life(self) -> None:
        for step, runner in self.running.values():
            print(f"   ... {step.name}: {runner.last_line()[:100]}", flush=True)


def show_failure(step: Step, outcome: Outcome, log_path: Path) -> None:
    for note in outcome.notes[:15]:
        print(f"     {note}")
    lines = [line for line in log_path.read_text(errors="replace").splitlines() if line.strip()]
    errors = [line for line in lines if re.search(r"error[: ]|FAILED|ERROR:|undefined reference", line)]
    print("     --- log (most relevant lines) ---")
    for line in errors[:8] + lines[-12:] if errors else lines[-20:]:
        print(f"     | {line[:180]}")
    print(f"     full log: {log_path.relative_to(ROOT)}")
    print(f"     what to do: {step.advice}", flush=True)


def show_costs(results: dict[str, Result]) -> None:
    """CPU time depends on the machine, so a step that exceeds its budget is marked but does not fail."""
    def show(name: str, seconds: str, processor: float, budget: int) -> None:
        print(f"{name:14} {seconds:>8} {processor:8.0f} {budget or '':>8}" + ("  over budget" if 0 < budget < round(processor) else ""))

    print(f"\n{'step':14} {'seconds':>8} {'CPU (s)':>8} {'budget':>8}")
    for name, result in sorted(results.items(), key=lambda item: -item[1].processor):
        show(name, f"{result.seconds:.0f}", result.processor, result.budget)
    budgets = [result.budget for result in results.values()]
    show("all", "", sum(result.processor for result in results.values()), sum(budgets) if all(budgets) else 0)
