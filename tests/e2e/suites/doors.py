"""Each client through each door: TLS, a certificate, every login, a session that ends; and what it says when it is refused."""

import json
import re
import shutil
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from pathlib import Path

from harness.cases import Context, Skip, check, check_equal, eventually, test
from harness.programs import go_program, java_program, node_program, python_program
from harness.server import Escd, free_ports
from suites.logins import MECHANISMS, PROGRAMS, TELLS_OF_A_REFUSAL, WRITTEN, change, run, wait_for_refusal
from suites.rights import ALL, GROUP, TOPIC, allow, switch_on
from suites.secure import make_certificate
from suites.tokens import AUDIENCE, ISSUER, Key, serve


def kcat() -> list[str]:
    if shutil.which("kcat") is None:
        raise Skip("kcat is not installed")
    return [*python_program("log_in.py"), "kcat"]


CLIENTS: dict[str, Callable[[], list[str]]] = {
    **PROGRAMS,
    "Java": lambda: java_program("LogIn"),
    "Sarama": lambda: [*go_program("sarama"), "login"],
    "kafka-go": lambda: [*go_program("kafka-go"), "login"],
    "platformatic": lambda: [*node_program("login.mjs"), "platformatic"],
    "kcat": kcat,
}
LACKS = {"kcat": "OAUTHBEARER"}  # docs/clients.md says so
USER, PASSWORD = "alice", "open sesame"
SESSION = 6  # seconds
# What a client makes of the end of its connection: few libraries pass the reason on.
TELLS_OF_TROUBLE = re.compile("certificate|alert|connect|error|exception", re.IGNORECASE)
TELLS_OF_RIGHTS = re.compile("authoriz", re.IGNORECASE)


@dataclass(frozen=True)
class Door:
    """What python/log_in.py takes."""

    mechanism: str
    user: str = "-"
    password: str = "-"
    refusal: re.Pattern[str] | None = None  # None: the client is served
    topic: str = ""                         # its own


class House:
    """One node. Its first port with TLS asks for a login, the second one does not."""

    def __init__(self, context: Context) -> None:
        self.context, self.files = context, make_certificate(context.dir)
        own, expired = make_certificate(context.dir, "client"), make_certificate(context.dir, "expired", days=-1)
        authorities = context.dir / "authorities.pem"
        authorities.write_text("".join(Path(each["ca"]).read_text() for each in (own, expired)))
        self.closed, self.open = free_ports(2)
        self.server = self.start(str(authorities))
        token = serve(context, lambda _: self.key.token("ann", SESSION)).server_port
        self.doors = {
            "TLS": Door("TLS"),
            "a certificate": Door("CERTIFICATE", own["certificate"], own["key"]),
            **{mechanism: Door(mechanism, USER, PASSWORD) for mechanism in MECHANISMS},
            "a session that ends": Door("OAUTHBEARER", f"http://127.0.0.1:{token}/", str(SESSION)),
            "a wrong password": Door(MECHANISMS[0], USER, "open barley", TELLS_OF_A_REFUSAL),
            "an old certificate": Door("CERTIFICATE", expired["certificate"], expired["key"], TELLS_OF_TROUBLE),
            "a topic without a right": Door(MECHANISMS[0], USER, PASSWORD, TELLS_OF_RIGHTS, topic="secrets"),
        }

    def start(self, authorities: str) -> Escd:
        self.key = Key(self.context.dir, "first")
        keys = self.context.dir / "keys.json"
        keys.write_text(json.dumps({"keys": [self.key.jwk()]}))
        config = self.context.dir / "escd.toml"
        config.write_text(f"""[kafka]
listeners = [
  {{ name = "closed", listen = "127.0.0.1:{self.closed}", tls = true, login = true, certificates = "accept" }},
  {{ name = "open", listen = "127.0.0.1:{self.open}", tls = true }},
]
[tls]
certificate_file = '{self.files["certificate"]}'
key_file = '{self.files["key"]}'
client_ca_file = '{authorities}'
[oauth]
issuer = "{ISSUER}"
audience = "{AUDIENCE}"
jwks_file = '{keys}'
[tuning.consumer_groups]
initial_rebalance_delay_ms = 100
""")
        server: Escd = self.context.start("--config", str(config))
        return server

    def give_rights(self, topics: list[str]) -> None:
        """To everybody, for these topics only."""
        change(self.server, self.context, "create", "root", "--administrator", password="secret")
        change(self.server, self.context, "create", USER, password=PASSWORD)
        self.server.needs_login = True
        with self.server.connect() as administrator:
            for topic in (*topics, "secrets"):
                check_equal(administrator.create_topic(topic)["error_code"], 0, f"{topic} is created")
            for topic in topics:
                allow(administrator, "User:*", ALL, TOPIC, topic)
            allow(administrator, "User:*", ALL, GROUP, "*")
        switch_on(self.server)

    def judge(self, client: str, program: list[str]) -> list[str]:
        """What is wrong."""
        wrong = []
        for name, door in self.doors.items():
            if LACKS.get(client) == door.mechanism:
                continue
            port = self.open if door.mechanism == "TLS" else self.closed
            command = [*program, f"127.0.0.1:{port}", door.topic or client, self.files["ca"], door.mechanism, door.user, door.password]
            try:
                if door.refusal is not None:
                    wait_for_refusal(self.context, client, command, door.refusal)
                else:
                    check_equal(run(command).strip(), WRITTEN, "what is read")
            except AssertionError as error:
                wrong.append(f"{client} by {name}: {error}")
        return wrong


@test(timeout=400)
def each_client_comes_in_by_each_door_or_says_why_not(context: Context) -> None:
    house = House(context)
    missing: list[str] = []
    programs: dict[str, list[str]] = {}
    for client in context.sample(sorted(CLIENTS), 4):
        try:
            programs[client] = CLIENTS[client]()
        except Skip as reason:
            missing.append(f"{client}: {reason}")
    house.give_rights(list(programs))
    with ThreadPoolExecutor(4) as pool:  # they wait more than they compute
        wrong = [each for found in pool.map(house.judge, programs, programs.values()) for each in found]
    check(not wrong, "\n".join(wrong))
    if programs:
        with house.server.connect() as client:
            end = client.list_offset("secrets", 0, -1)["offset"]
        check_equal(end, 0, "events in a topic to which nobody may write")
        eventually(lambda: "certificate was rejected" in house.server.log(), what="the log tells of the old certificate")
    if missing:
        raise Skip("; ".join(missing))
