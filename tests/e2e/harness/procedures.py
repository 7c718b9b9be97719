"""Runs the steps of a procedure in the manual against clusters on loopback that require TLS, authentication and ACLs.

Only host names, directories and words in capitals are replaced. There is no systemd, so the harness stops and starts the nodes itself.
"""

import os
import pty
import re
import shlex
import shutil
import subprocess
from collections.abc import Callable
from dataclasses import replace
from pathlib import Path

from .cases import Context, check, check_equal, eventually
from .cluster import SECRET, Node
from .esctl import FAILURE, Esctl
from .mirrors import Site, scram
from .pages import Block, blocks
from .server import free_ports

CREDENTIALS_DIR = "/etc/escd/mirrors"
PLACE = re.compile(r"# On (?:your workstation|the (\w+) node)\n")
SYSTEMCTL = re.compile(r"^sudo systemctl (start|stop) escd\n", re.MULTILINE)


def write_client_settings(context: Context, name: str, user: str, password: str) -> Path:
    """Writes NAME-admin.properties, which esctl and Kafka's tools accept, to the operator's working directory."""
    lines = ("security.protocol=SASL_SSL", "ssl.truststore.type=PEM", f"ssl.truststore.location={context.dir}/root.pem", *scram(user, password))
    path = context.dir / f"{name}-admin.properties"
    path.write_text("".join(f"{line}\n" for line in lines))
    path.chmod(0o600)
    return path


class SecuredSite(Site):
    """Clients use a listener with TLS and SASL, which needs the certificate of make_authority. The harness uses the admin sockets."""

    def __init__(self, context: Context, name: str, nodes: int, more: str = "", raft_groups: int = 3) -> None:
        self.certificates, self.raft_groups = context.dir, raft_groups
        self.addresses = [f"127.0.0.1:{port}" for port in free_ports(nodes)]
        super().__init__(context, name, nodes, more)
        self.admin_password = f"password-of-the-admin-of-{name}"
        settings = write_client_settings(context, name, "admin", self.admin_password)
        self.esctl = Esctl(context, "--bootstrap", ",".join(self.addresses), "--command-config", str(settings))

    def configure(self, node: Node, secret: str = SECRET, cluster_id: str = "") -> None:
        self.groups, node.needs_login = self.raft_groups, True
        super().configure(node, secret, cluster_id)
        advertised = ", ".join(f"{number} = '{address}'" for number, address in enumerate(self.addresses, 1))
        with node.config.open("a") as file:
            file.write(f"[kafka]\nauthorization = 'on'\nrequire_authentication = true\n[[kafka.listeners]]\nname = 'secure'\n"
                       f"listen = '{self.addresses[node.number - 1]}'\nadvertise = {{ {advertised} }}\ntls = true\nrequire_authentication = true\n"
                       f"[tls]\ncertificate_file = '{self.certificates}/leaf.chain'\nkey_file = '{self.certificates}/leaf.key'\n")

    def install(self) -> SecuredSite:
        """Starts the new cluster, and creates its first administrator."""
        self.start(90)
        command = [str(self.context.esctl), "user", "--socket", self[1].own_socket, "create", "admin", "--administrator"]

        def has_administrator() -> bool:
            """The controller may change during the request, which then has an unknown result."""
            done = subprocess.run(command, input=self.admin_password, capture_output=True, text=True, check=False)
            return done.returncode == 0 or "exists" in done.stderr

        eventually(has_administrator, 90, what="the first administrator is created")
        self.await_preferred_leaders()
        return self

    def await_preferred_leaders(self) -> None:
        """Leadership moves a few seconds after a start, which could interrupt a command of the page."""
        if len(self.nodes) <= 3:
            self.balance()
            return
        check_equal(self.esctl.json("balance", "--wait")["state"], "balanced", f"the state of {self.cluster_id}")
        eventually(lambda: all(each["leader"] == each["nodes"][0] for each in self.esctl.json("cluster", "placement")["groups"]), 90,
                   what="the preferred leaders lead")

    def kill(self) -> None:
        for node in self.nodes:
            node.kill()


class Procedure:
    """The code blocks of some sections of a page, which a test must use completely and in order."""

    def __init__(self, context: Context, page: str, *sections: str) -> None:
        self.context, self.page = context, page
        self.remaining = [block for block in blocks(page) if block.section in sections]
        check_equal(list(dict.fromkeys(block.section for block in self.remaining)), list(sections), f"the sections of {page} with code blocks")
        self.sites: dict[str, SecuredSite] = {}
        self.words = {"/var/backups": str(context.dir / "backups")}
        self.programs = {"esctl": [str(context.esctl)], "sudo": ["env"]}
        self.environment = dict(os.environ)
        (context.dir / "backups").mkdir(exist_ok=True)

    def add(self, site: SecuredSite) -> SecuredSite:
        """The page calls the nodes NAME-1, NAME-2 and so on."""
        self.sites[site.cluster_id] = site
        self.words |= {f"{site.cluster_id}-{number}:9093": address for number, address in enumerate(site.addresses, 1)}
        return site

    def substituted(self, text: str, more: dict[str, str]) -> str:
        words = self.words | more
        return re.sub("|".join(map(re.escape, words)), lambda found: words[found[0]], text)

    def take(self, words: str) -> Block:
        """Returns the next block, which must contain the words."""
        check(self.remaining and words in self.remaining[0].text, f"the next block of {self.page} lacks {words!r}: {self.remaining[:1]}")
        return self.remaining.pop(0)

    def save_credentials(self, block: Block, name: str, password: str, target: Site) -> None:
        directory = target.credentials_dir
        shutil.copy(self.context.dir / "root.pem", directory / f"{name}-ca.pem")
        path = directory / f"{name}.properties"
        path.write_text(self.substituted(block.text, {CREDENTIALS_DIR: str(directory), "PASSWORD": password}))
        path.chmod(0o600)

    def shell(self, script: str) -> tuple[int, str]:
        """Runs the script at a terminal, at which the operator confirms one question. Returns the exit code and all output."""
        functions = "".join(f'{name}() {{ {shlex.join(command)} "$@"; }}\n' for name, command in self.programs.items())
        keyboard, terminal = pty.openpty()
        try:
            os.write(keyboard, b"y\n")
            done = subprocess.run(["bash", "-c", f"set -euo pipefail\n{functions}{script}"], cwd=self.context.dir, env=self.environment,
                                  stdin=terminal, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, check=False)
        finally:
            os.close(keyboard)
            os.close(terminal)
        with open(self.context.dir / "transcript.txt", "a") as transcript:
            transcript.write(f"{script}{done.stdout}\n")
        return done.returncode, done.stdout

    def attempt(self, block: Block) -> tuple[int, str]:
        """Runs the commands up to the first one that fails."""
        place = PLACE.match(block.text)
        if place is None:
            raise AssertionError(f"{block.place}: the first line must be '# On your workstation' or '# On the NAME node'")
        if place[1] is None:
            return self.shell(self.substituted(block.text, {}))
        site, printed = self.sites[place[1]], ""
        for part in SYSTEMCTL.split(self.substituted(block.text, {"/var/lib/escd": site[1].data_dir})):
            if part == "stop":
                check_equal(site[1].stop(), 0, "the exit code of the node")
            elif part == "start":
                site[1].directory = None  # the commands may have replaced the directory of the admin socket
                site.start(90)
            else:
                code, output = self.shell(part)
                printed += output
                if code != 0:
                    return code, printed
        return 0, printed

    def run(self, block: Block, code: int = 0) -> str:
        got, output = self.attempt(block)
        check_equal(got, code, f"the exit code of {block.place}, which printed {output}")
        return output

    def step(self, words: str) -> str:
        return self.run(self.take(words))

    def repeat(self, block: Block, is_done: Callable[[int, str], object]) -> str:
        """Repeats a block until its exit code and output meet the condition, and returns that output."""
        results: list[tuple[int, str]] = []

        def is_met() -> object:
            results.append(self.attempt(block))
            return is_done(*results[-1])

        try:
            eventually(is_met, 90, 0.3, block.place)
        except AssertionError as error:
            raise AssertionError(f"{error}; the last result is {results[-1:]}") from None
        return results[-1][1]

    def await_output(self, block: Block, pattern: str) -> str:
        return self.repeat(block, lambda code, output: code == 0 and re.search(pattern, output))

    def repeat_while_obstacles(self, block: Block) -> str:
        """A leader change or a late request of a stopped client is an obstacle for a moment. Any other failure fails the test."""
        def has_succeeded(code: int, output: str) -> bool:
            check(code == 0 or (code == FAILURE and "Obstacles:" in output), f"{block.place} ended with {code}: {output}")
            return code == 0

        return self.repeat(block, has_succeeded)

    def finish(self) -> None:
        check_equal([block.place for block in self.remaining], [], "the blocks that the test has not used")


def renamed(block: Block, old: str, new: str) -> Block:
    return replace(block, text=block.text.replace(old, new))
