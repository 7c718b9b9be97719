"""Runs the commands of the install, operations and security pages word for word, as an ordinary user on servers with systemd."""

import json
import re
import secrets
import time
from collections.abc import Callable
from dataclasses import dataclass, field, replace
from pathlib import Path

from harness.cases import Context, check, check_equal, eventually, test
from harness.machines import USER, Servers, machine, needs, package_of_the_last_release
from harness.pages import Block, commands
from harness.programs import LAST_RELEASE
from suites.upgrade_features import LEVEL

PAGES = ("docs/install.md", "docs/reference/security.md", "docs/operations.md")  # followed in this order
SECURITY = "docs/security.md"
ONE_SERVER, CLUSTER, BACKUP = "Install a single node", "Install a cluster", "Back up and restore"
DECOMMISSION = "Decommission a node"
GUIDED = ("Add a secure listener", "Enforce TLS and authentication")  # their commands print further commands
MAJORITY_LOST, ALL_LOST = "Recover from data loss on a majority of nodes", "Restore a cluster from a backup"
PLACE = re.compile(r"# On (each node|each other node|one node|the server|node (\d))\b")
EXIT_CODE = re.compile(r"^(\s*)(.*\S)\s+# exit code (\d+)\b.*$", re.MULTILINE)


@dataclass
class Operator:
    """Follows the pages. Its records are written with acks=all, and must survive every procedure."""
    servers: Servers
    package: Path
    old_package: Path
    events: list[str] = field(default_factory=list)
    saved: list[str] = field(default_factory=list)  # what the last copy has
    own_words: dict[str, str] = field(default_factory=lambda: {"SECRET": secrets.token_hex(32)})  # for words in capitals

    def places(self, block: Block) -> list[int]:
        place = PLACE.match(block.text)
        if place is None:
            raise AssertionError(f"{block.place}: the first line does not say where: # On each node, # On node 1, ...")
        first, *others = sorted(self.servers.up)
        if place[1].startswith("each"):
            return others if "other" in place[1] else [first, *others]
        return [int(place[2] or first)]

    def run_block(self, block: Block) -> None:
        script = EXIT_CODE.sub(r"\1{ code=0; \2 || code=$?; [ $code = \3 ]; }", block.text)
        for capitals, word in self.own_words.items():
            script = script.replace(capitals, word)
        for number in self.places(block):
            server = self.servers.up[number]
            try:
                server.run(script)
            except AssertionError as error:
                log = server.machine.shell("journalctl --no-pager --unit=escd --lines=20 || true")
                raise AssertionError(f"{block.place} on events-{number}: {error}\n{log}") from None

    def follow(self, section: str, steps: int | None = None, unknown: str = "nothing", pages: tuple[str, ...] = PAGES) -> None:
        """Runs the commands of a section, except the lines that begin with `unknown`."""
        blocks = [block for page in pages for block in commands(page) if block.section == section]
        check(len({block.page for block in blocks}) == 1, f"exactly one of {pages} must have commands under {section!r}")
        for block in blocks[:steps]:
            known = [line for line in block.text.splitlines() if not line.startswith(unknown)]
            self.run_block(replace(block, text="\n".join(known) + "\n"))

    def kcat(self, *arguments: str, text: str | None = None) -> str:
        """At the first node, which need not lead anything."""
        first = min(self.servers.up)
        address = "127.0.0.1" if len(self.servers.up) == 1 else f"10.0.0.{first}"
        return self.servers.up[first].machine.run("kcat", "-b", f"{address}:9092", *arguments, text=text)

    def write(self) -> None:
        more = [f"event {len(self.events) + number}" for number in range(500)]
        self.kcat("-P", "-t", "events", "-X", "acks=all", "-X", "enable.idempotence=true", text="\n".join(more))
        self.events += more

    def check_events(self, section: str) -> None:
        found = self.kcat("-C", "-t", "events", "-o", "beginning", "-e", "-q").splitlines() if self.events else []
        check_equal(sorted(found), sorted(self.events), f"events after {section!r}")

    # Preconditions of the sections.

    def start_fresh(self, numbers: tuple[int, ...], package: Path | None = None, directory: str = ".") -> None:
        """Starts new servers without escd, and copies the package to them."""
        self.events = []
        self.servers.remove()
        for number in numbers:
            self.servers.start(number).put(package or self.package, directory)

    def has_the_last_release(self) -> None:
        self.start_fresh((1, 2, 3), self.old_package)
        self.follow(CLUSTER)
        self.write()
        for server in self.servers.up.values():
            server.put(self.old_package, "old")
            server.put(self.package, "new")

    def has_consumers(self) -> None:
        """They leave when they have everything. A coordinator that moves just then does not hear it, and waits for the session to end."""
        self.kcat("-G", "billing", "-X", "auto.offset.reset=earliest", "-X", "session.timeout.ms=15000", "-e", "-q", "events")
        eventually(lambda: not json.loads(self.ask("group describe billing"))["members"], 60, 0.5, "the consumers have left")

    def follow_instructions(self, command: str) -> None:
        """Repeats an `esctl secure` command, and follows its instructions until no node remains."""
        done: set[int] = set()

        def goes_on() -> bool:
            try:
                said = self.servers.up[1].run(f"{command} --no-wait")
            except AssertionError as error:
                if "Connection refused" in str(error):
                    return False   # the node is starting again
                raise
            turn = re.search(r"Node (\d) \(\S+\) is next", said)
            if turn is not None and int(turn[1]) not in done:
                number = int(turn[1])
                done.add(number)
                if f"scp -r escd-secure/node-{number} 10.0.0.{number}:" in said:
                    for file in (self.servers.up[1].root / "home" / USER / "escd-secure" / f"node-{number}").iterdir():
                        self.servers.up[number].put(file, f"node-{number}")
                    self.servers.up[number].run(f"sudo chown -R $(id -un) node-{number}")  # as after scp
                typed = [line.strip() for line in said[turn.end():].splitlines() if line.startswith("  ") and "scp" not in line]
                self.servers.up[number].run("\n".join(typed))
            return turn is None and "still catching up" not in said

        eventually(goes_on, 120, what=f"{command} has led through all nodes")
        check_equal(sorted(done), sorted(self.servers.up), f"the nodes that {command} has named")

    def loses_a_machine(self) -> None:
        self.servers.switch_off(3)
        self.servers.start(4).put(self.package, ".")

    def loses_all_data(self) -> None:
        """But for the copy, which has what there was when it was made."""
        for server in self.servers.up.values():
            server.machine.shell("systemctl stop escd && rm -rf /var/lib/escd")
        self.events = self.saved
        self.own_words["YYYY-MM-DD-HHMMSS"] = self.servers.up[1].machine.shell("ls /var/backups | sed -n 's/^escd-//p'").strip()

    def loses_the_data_of_one_server(self) -> None:
        self.start_fresh((1,))
        self.follow(ONE_SERVER)
        self.write()
        self.follow(BACKUP)
        self.saved = list(self.events)
        self.write()
        self.loses_all_data()

    def outgrows_one_server(self) -> None:
        for number in (2, 3):
            self.servers.start(number).put(self.package, ".")
        identity = self.servers.up[1].machine.run("cat", "/var/lib/escd/node.toml")
        self.own_words["CLUSTER-ID"] = identity.split('cluster_id = "')[1].split('"')[0]
        self.follow(CLUSTER, steps=3, unknown="sudo escd doctor")

    # Results of the sections.

    def ask(self, question: str) -> str:
        return self.servers.up[1].run(f"esctl --bootstrap 10.0.0.1:9092 --output json {question}")

    def level(self) -> int:
        return int(json.loads(self.ask("cluster upgrade"))["level"])

    def groups_that_serve(self) -> int:
        return int(json.loads(self.ask("cluster raft-groups"))["serving"])

    def voters(self) -> list[int]:
        """The nodes that are voters in every Raft group."""
        votes = {node["id"]: node["votes_in"] for node in json.loads(self.ask("node list"))["nodes"]}
        return sorted(node for node in votes if votes[node] == max(votes.values()))

    def releases(self) -> set[str]:
        """The versions of the running processes, which can differ from the installed ones."""
        program = "/proc/$(systemctl show --property=MainPID --value escd)/exe"
        return {server.machine.shell(f"{program} --version").split()[1].removesuffix("-dev") for server in self.servers.up.values()}


BEFORE: dict[str, Callable[[Operator], None]] = {
    ONE_SERVER: lambda operator: operator.start_fresh((1,)),
    CLUSTER: lambda operator: operator.start_fresh((1, 2, 3)),
    "Find a lagging consumer": Operator.has_consumers,
    "Change the address of a node": lambda operator: operator.servers.up[3].add_address("10.0.0.33"),
    "Upgrade": Operator.has_the_last_release,
    "Finalize the upgrade": lambda operator: operator.follow("Upgrade"),
    "Replace a node": Operator.loses_a_machine,
    ALL_LOST: Operator.loses_all_data,
    "Restore a single-node installation": Operator.loses_the_data_of_one_server,
    "Grow a single node": Operator.outgrows_one_server,
}
# Checked in addition to the records.
RESULTS: dict[str, tuple[Callable[[Operator], object], object]] = {
    DECOMMISSION: (Operator.voters, [1, 2]),
    "Roll back": (Operator.releases, {LAST_RELEASE}),
    "Finalize the upgrade": (Operator.level, LEVEL),
    "Replace a node": (Operator.voters, [1, 2, 4]),
    "Add nodes": (lambda operator: json.loads(operator.ask("balance"))["state"], "balanced"),
    "Add Raft groups": (Operator.groups_that_serve, 5),
    "Move a Raft group": (Operator.voters, [1, 2, 4]),
    "Split a Raft group": (Operator.groups_that_serve, 6),
    MAJORITY_LOST: (Operator.voters, [1, 2, 4]),
    ALL_LOST: (Operator.voters, [1, 2, 4]),
    "Grow a single node": (Operator.voters, [1, 2, 3]),
}


def turn_to(section: str, operator: Operator) -> None:
    if section in BEFORE:
        BEFORE[section](operator)
    operator.follow(section)
    if section == ALL_LOST:
        operator.follow(MAJORITY_LOST)  # as the page says
    if section in RESULTS:
        ask, wanted = RESULTS[section]
        eventually(lambda: ask(operator) == wanted, what=f"{wanted} after {section!r}")
    operator.check_events(section)
    if section == BACKUP:
        operator.saved = list(operator.events)
    operator.write()


def sections_of(page: str) -> list[str]:
    """Those with commands."""
    return list(dict.fromkeys(block.section for block in commands(page)))


def install_as_the_readme_says(operator: Operator) -> None:
    """What needs root there; everything else is followed by suites/manual.py."""
    operator.start_fresh((1,), directory="build/package")
    for block in commands("README.md"):
        operator.servers.up[1].run("\n".join(line for line in block.text.splitlines() if line.startswith("sudo ")))
    operator.write()
    operator.check_events("README.md")


def build_package() -> Path:
    return Path(machine.ROOT / machine.output("tools/package/build", "--as-built").splitlines()[-1])


@test(timeout=1200)
def the_page_can_be_followed_word_for_word(context: Context) -> None:
    needs()
    package = build_package()
    old_package = package_of_the_last_release(context, package)
    servers = Servers(context, package)
    context.defer(servers.remove)
    operator = Operator(servers, package, old_package)
    install_as_the_readme_says(operator)
    sections = [section for page in PAGES for section in sections_of(page)]
    sections.remove("Portable archive")  # tools/package/archive_tests.py follows this section
    # Decommissioning leaves two nodes, so it runs just before a section that installs a new cluster.
    sections.remove(DECOMMISSION)
    sections.insert(sections.index("Upgrade"), DECOMMISSION)
    check_equal(sorted({*BEFORE, *RESULTS} - set(sections)), [], "sections that are missing from the pages")
    for section in sections:
        begin = time.monotonic()
        turn_to(section, operator)
        context.note(f"{section}: {time.monotonic() - begin:.0f} s")


@test(timeout=600)
def the_service_bypasses_the_kernel_with_the_drop_in(context: Context) -> None:
    needs()
    package = build_package()
    servers = Servers(context, package)
    context.defer(servers.remove)
    operator = Operator(servers, package, package)
    operator.start_fresh((1, 2, 3))
    operator.follow(CLUSTER)

    def says(number: int, pattern: str) -> None:
        log = "journalctl --no-pager --unit=escd"
        eventually(lambda: re.search(pattern, servers.up[number].machine.shell(log)), what=f"node {number} logs {pattern}")

    dpdk = 'datagram_path = "dpdk"\ndatagram_device = "eth0"\ndatagram_address = "10.0.0.103"'
    for number, keys in enumerate(('datagram_path = "udp"', 'datagram_path = "xdp"', dpdk), 1):
        servers.up[number].run("sudo tee -a /etc/escd/escd.toml; sudo systemctl restart escd", text=f"[tuning.net]\n{keys}\n")
        says(number, "lane_ready" if number == 1 else "no_lane .*drop-in")
    operator.follow("The packaged service", pages=("docs/reference/tuning.md",))
    for number in (2, 3):
        says(number, "peer_lane_open .*peer=1 ")
    operator.write()
    operator.check_events("with the datagram path")


@test(timeout=600)
def everybody_logs_in_after_the_page_about_security(context: Context) -> None:
    needs()
    package = build_package()
    servers = Servers(context, package)
    context.defer(servers.remove)
    operator = Operator(servers, package, package)
    operator.start_fresh((1, 2, 3))
    operator.follow(CLUSTER)
    sections = sections_of(SECURITY)
    check(set(GUIDED) <= set(sections), f"{SECURITY} lacks one of the sections {GUIDED}")
    for section in sections:
        if section not in GUIDED:
            operator.follow(section, pages=(SECURITY,))
            continue
        for block in [block for block in commands(SECURITY) if block.section == section]:
            operator.follow_instructions(block.text.splitlines()[-1])
    for port in (9092, 9093):
        servers.up[2].run(f"! kcat -L -b 10.0.0.1:{port} -m 5")
    state = json.loads(servers.up[1].run("esctl --output json secure"))
    check(state["closed"] and state["encrypted"], f"the state: {state}")
    servers.up[1].run("esctl --bootstrap 10.0.0.2:9092 node list")
    check("admin" in servers.up[1].run("esctl user list"), "the administrator still logs in")
