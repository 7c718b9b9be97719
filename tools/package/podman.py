"""A Podman with its own storage, network namespace and configuration, which touches no image, container or port of this machine."""

import shutil
import subprocess
import tempfile
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from pathlib import Path

from machine import PACKAGES, Unavailable, output

# These choices also work inside virtual machines and containers that have neither systemd nor overlayfs.
ENGINE = """
[containers]
default_ulimits = ["nofile=16384:16384", "nproc=4096:4096"]
log_driver = "k8s-file"
[engine]
cgroup_manager = "cgroupfs"
events_logger = "file"
lock_type = "file"
runtime = "runc"
tmp_dir = "{run}/engine"
volume_path = "{volumes}"
[network]
network_backend = "netavark"
network_config_dir = "{run}/networks"
"""
STORAGE = """
[storage]
driver = "vfs"
graphroot = "{run}/images"
runroot = "{run}/storage"
"""


def eventually(what: str, attempt: Callable[[], object]) -> None:
    """Repeats `attempt` until it neither fails nor returns False."""
    end, problem = time.monotonic() + 120, ""
    while time.monotonic() < end:
        try:
            if attempt() is not False:
                return
        except AssertionError as error:
            problem = f": {error}"
        time.sleep(0.1)
    raise AssertionError(f"timed out waiting until {what}{problem}")


class Podman:
    def __init__(self, namespaces: int, directory: Path) -> None:
        self.directory = directory
        self.enter = ("nsenter", f"--target={namespaces}", "--mount", f"--wd={PACKAGES.parent.parent}")
        self.settings = ("env", f"CONTAINERS_CONF={directory}/containers.conf", f"CONTAINERS_STORAGE_CONF={directory}/storage.conf")

    def host_command(self, *command: str | Path) -> list[str | Path]:
        return [*self.enter, "--net", *self.settings, *command]

    def on_host(self, *command: str | Path, text: str | None = None) -> str:
        """Runs a command in the network namespace in which the containers publish their ports."""
        return output(*self.host_command(*command), text=text)

    def run(self, *arguments: str | Path, text: str | None = None) -> str:
        return self.on_host("podman", *arguments, text=text)

    def build(self, *arguments: str | Path) -> None:
        """A build installs packages, so it uses this machine's network."""
        output(*self.enter, *self.settings, "podman", "build", "--network=host", "--pull=never", "--layers=false",
               "--ulimit=nofile=16384:16384", "--ulimit=nproc=4096:4096", *arguments)

    def logs(self, container: str) -> str:
        return self.on_host("sh", "-c", 'podman logs "$0" 2>&1', container)

    def wait_until_healthy(self, container: str) -> None:
        """Without systemd, Podman runs a health check only on request."""
        eventually(f"{container} is healthy", lambda: self.run("healthcheck", "run", container))

    @contextmanager
    def containers(self) -> Iterator[None]:
        """Removes the containers and volumes of a test, and prints the containers' logs if the test fails."""
        try:
            yield
        except AssertionError:
            for name in self.run("ps", "--all", "--format={{.Names}}").split():
                print(f"--- {name}", *self.logs(name).splitlines()[-20:], sep="\n")
            raise
        finally:
            self.run("rm", "--all", "--force", "--time=0")
            self.run("volume", "rm", "--all", "--force")

    @contextmanager
    def docker_api(self) -> Iterator[str]:
        """Serves Docker's API, and yields its address."""
        socket = self.directory / "api.sock"
        with subprocess.Popen(self.host_command("podman", "system", "service", "--time=0", f"unix://{socket}"),
                              stderr=subprocess.DEVNULL) as service:
            try:
                eventually("Podman serves its API", socket.exists)
                yield f"unix://{socket}"
            finally:
                service.terminate()


@contextmanager
def own_podman() -> Iterator[Podman]:
    if shutil.which("podman") is None:
        raise Unavailable("podman is not installed")
    PACKAGES.mkdir(parents=True, exist_ok=True)
    # The vfs driver copies every file of an image for each container, which is much faster in memory. The namespaces last until
    # the standard input of `cat` is closed.
    hold = 'mkdir "$0/images" && mount -t tmpfs -o mode=755 images "$0/images" && ip link set lo up && echo && exec cat'
    with (tempfile.TemporaryDirectory(prefix="escd-podman-") as run,   # the paths of sockets must be short
          tempfile.TemporaryDirectory(prefix="volumes-", dir=PACKAGES) as volumes,
          subprocess.Popen(["unshare", "--net", "--mount", "sh", "-c", hold, run], stdin=subprocess.PIPE, stdout=subprocess.PIPE) as namespaces):
        if namespaces.stdout is None or not namespaces.stdout.readline():
            raise Unavailable("unshare cannot create namespaces here")
        Path(run, "containers.conf").write_text(ENGINE.format(run=run, volumes=volumes))
        Path(run, "storage.conf").write_text(STORAGE.format(run=run))
        yield Podman(namespaces.pid, Path(run))
