"""Starts, kills and observes one escd of a test's own."""

import ctypes
import os
import random
import re
import signal
import socket
import subprocess
import time

from .patience import Patience
from .protocol import ProtocolError, RawClient

_LIBC = ctypes.CDLL(None, use_errno=True)
_PR_SET_PDEATHSIG = 1
_SOCKET_PATH_MAX = 107


class ServerError(Exception):
    """The server did not start, or did not end as asked."""


def _die_with_parent():
    _LIBC.prctl(_PR_SET_PDEATHSIG, signal.SIGKILL)


# Below the range from which the kernel takes ports of outgoing connections, also when `esctl dev` adds 10,000 to them: a
# restart finds its own again.
_PORTS = range(12000, 22000)
_claims = []


def claim_port(port, host="127.0.0.1"):
    """Whether it is this test's now, until its end: no other test, of whichever run, takes it in a moment in which it is free."""
    claim = socket.socket(socket.AF_UNIX)
    try:
        claim.bind(f"\0esc-e2e-port-{port}")
        with socket.socket() as probe:
            probe.bind((host, port))
    except OSError:
        claim.close()
        return False
    _claims.append(claim)
    return True


def free_ports(count, host="127.0.0.1"):
    found = []
    while len(found) < count:
        port = random.SystemRandom().choice(_PORTS)
        if claim_port(port, host):
            found.append(port)
    return found


def claim_dev_ports(nodes=3):
    """Claims all ports that `esctl dev up` derives from its --kafka-port, and returns that port."""
    while True:
        port = free_ports(1)[0]
        if all(claim_port(first + n) for first in (port, port + 10000, port + 552) for n in range(nodes) if first + n != port):
            return port


class Escd:
    """One server process on loopback. The port is picked at the first start and kept for the restarts."""

    def __init__(self, binary, data_dir, log_path):
        self.binary, self.data_dir, self.log_path = str(binary), str(data_dir), str(log_path)
        self.process, self.host, self.port = None, "127.0.0.1", None
        self.listen_host = "127.0.0.1"
        self.needs_login = False  # the harness comes in by the node's own socket then
        self.directory = None  # opened where its path is too long for the address of a socket

    @property
    def own_socket(self):
        path = os.path.join(self.data_dir, "admin.sock")
        if len(path.encode()) <= _SOCKET_PATH_MAX:
            return path
        if self.directory is None:
            self.directory = os.open(self.data_dir, os.O_PATH)
        return f"/proc/{os.getpid()}/fd/{self.directory}/admin.sock"

    @property
    def bootstrap(self):
        return f"{self.host}:{self.port}"

    @property
    def pid(self):
        return self.process.pid

    def spawn(self, *args, env=None):
        """Starts without waiting; for tests of refused starts use run_to_end."""
        os.makedirs(self.data_dir, exist_ok=True)
        if self.port is None:
            self.port = free_ports(1)[0]
        command = self.command(*args)
        self.log_start = os.path.getsize(self.log_path) if os.path.exists(self.log_path) else 0
        with open(self.log_path, "ab") as log:
            self.process = subprocess.Popen(command, stdout=log, stderr=log, stdin=subprocess.DEVNULL,
                                            env={**os.environ, **(env or {})}, preexec_fn=_die_with_parent)
        return self

    def command(self, *args):
        return [self.binary, "--data", self.data_dir, "--kafka", f"{self.listen_host}:{self.port}", *args]

    def start(self, *args, env=None, timeout=30):
        self.spawn(*args, env=env)
        self.wait_ready(timeout)
        return self

    def wait_ready(self, timeout=30):
        patience = Patience(timeout)
        while not patience.ended():
            if self.process.poll() is not None:
                raise ServerError(f"escd ended with {self.process.returncode} at start: {self.log_tail()}")
            if self.answers():
                return
            time.sleep(0.02)
        raise ServerError(f"escd not ready after {timeout} s: {self.log_tail()}")

    def answers(self, timeout=2.0):
        try:
            with RawClient(self.port, timeout, self.host) as client:
                return client.call("ApiVersions", 0)["error_code"] == 0
        except (OSError, ProtocolError):
            return False

    def connect(self, timeout=10.0):
        """Again while it refuses and lives: it listens a moment after its start, which may also be one of its own (damaged data)."""
        patience = Patience(timeout)
        while True:
            try:
                return RawClient(self.port, timeout, self.host, self.own_socket if self.needs_login else None)
            except (ConnectionRefusedError, FileNotFoundError):
                if not self.alive() or patience.ended():
                    raise
            time.sleep(0.02)

    def alive(self):
        return self.process is not None and self.process.poll() is None

    def kill(self):
        """SIGKILL, as a crash of the process."""
        if self.alive():
            self.process.kill()
        self.process.wait(30)

    def stop(self, timeout=30):
        """SIGTERM; returns the exit code."""
        if self.alive():
            self.process.terminate()
        return self.wait(timeout)

    def wait(self, timeout=30):
        patience = Patience(timeout)
        while not patience.ended():
            try:
                return self.process.wait(0.5)
            except subprocess.TimeoutExpired:
                pass
        raise ServerError(f"escd still runs after {timeout} s: {self.log_tail()}")

    def log(self, since_start=True):
        try:
            with open(self.log_path, "rb") as file:
                file.seek(self.log_start if since_start else 0)
                return file.read().decode(errors="replace")
        except FileNotFoundError:
            return ""

    def log_tail(self, lines=12):
        return "\n".join(self.log(False).splitlines()[-lines:])

    def wait_log(self, pattern, timeout=30):
        """True when a line that matches appears in the log of this start within the time."""
        patience = Patience(timeout)
        while True:
            if re.search(pattern, self.log(), re.IGNORECASE):
                return True
            if patience.ended():
                return False
            time.sleep(0.1)

    def _status(self, key):
        with open(f"/proc/{self.pid}/status", encoding="ascii") as file:
            for line in file:
                if line.startswith(key):
                    return int(line.split()[1])
        return 0

    def rss_mb(self):
        return self._status("VmRSS:") / 1024

    def peak_rss_mb(self):
        return self._status("VmHWM:") / 1024

    def cpu_seconds(self):
        with open(f"/proc/{self.pid}/stat", encoding="ascii") as file:
            fields = file.read().rsplit(")", 1)[1].split()
        return (int(fields[11]) + int(fields[12])) / os.sysconf("SC_CLK_TCK")


def run_to_end(binary, *args, env=None, timeout=60):
    """Runs escd until it ends by itself; returns (exit code, stdout, stderr)."""
    try:
        done = subprocess.run([str(binary), *args], capture_output=True, text=True, timeout=timeout,
                              env={**os.environ, **(env or {})}, stdin=subprocess.DEVNULL,
                              preexec_fn=_die_with_parent)
    except subprocess.TimeoutExpired:
        raise ServerError(f"escd {' '.join(args)} still ran after {timeout} s where it should have refused") from None
    return done.returncode, done.stdout, done.stderr
