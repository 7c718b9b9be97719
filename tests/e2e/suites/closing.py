"""An open cluster becomes a closed one by `esctl secure`, while clients work: what it says is done as it stands there."""

import json
import os
import pty
import re
import socket
import ssl
import struct
import subprocess
from pathlib import Path
from typing import Any

from harness.cases import Context, check, check_equal, eventually, test
from harness.cluster import SECRET, STEADY, Cluster, Load, Node
from harness.protocol import request_bytes
from harness.records import crc32c
from harness.server import free_ports, run_to_end
from harness.web import Web, web_port
from suites.secure import CA_USAGE, kcat, openssl

COMMAND = re.compile(r"^  (\S.*)$", re.MULTILINE)


class Operator:
    """Sits at the keyboard of the first node's machine, which is that of all nodes here."""

    def __init__(self, context: Context, cluster: Cluster) -> None:
        self.context, self.cluster, self.directory = context, cluster, context.dir / "own keys"
        self.addresses = [f"127.0.0.1:{port}" for port in free_ports(len(cluster.nodes))]
        self.esctl = str(context.esctl)

    def run(self, *arguments: str, output: str = "table") -> tuple[int, str]:
        addresses = [word for number, address in enumerate(self.addresses, 1) for word in ("--address", f"{number}={address}")]
        code, out, errors = run_to_end(self.esctl, "--output", output, "secure", "--dir", str(self.directory), "--socket",
                                       self.cluster.nodes[0].own_socket, "--no-wait", *addresses, *arguments)
        return code, out + errors

    def secure(self, *arguments: str, output: str = "table") -> str:
        code, said = self.run(*arguments, output=output)
        check_equal(code, 0, f"esctl secure {' '.join(arguments)}: {said}")
        return said

    def says(self, text: str, *arguments: str) -> str:
        return str(eventually(lambda: text in (said := self.secure(*arguments)) and said, 60, what=f"esctl secure says {text!r}"))

    def fails(self, text: str, *arguments: str) -> str:
        code, said = eventually(lambda: "still catching up" not in (done := self.run(*arguments))[1] and done, 60, what="the nodes catch up")
        check(code == 1 and text in said and "is next" not in said, f"expected exit code 1 and {text!r}, got {code}: {said}")
        return str(said)

    def declines(self, *arguments: str) -> str:
        """Runs the command at a terminal, and replies no to its question."""
        terminal, end = pty.openpty()
        with os.fdopen(terminal, "wb", buffering=0) as keyboard, os.fdopen(end) as stdin:
            keyboard.write(b"n\n")
            done = subprocess.run([self.esctl, "secure", "--dir", self.directory, "--no-wait", *arguments], stdin=stdin, capture_output=True,
                                  text=True, timeout=120, check=False)
        said = done.stdout + done.stderr
        check(done.returncode == 1 and "[y/N]" in said and "is next" not in said, f"exit code {done.returncode}: {said}")
        return said

    def state(self, *arguments: str) -> dict[str, Any]:
        return dict(json.loads(self.secure(*arguments, output="json")))

    def is_told(self, node: Node, *arguments: str) -> list[str]:
        """The commands for this node, once it is its turn."""
        turn = f"Node {node.number} (127.0.0.1) is next"
        return COMMAND.findall(self.says(turn, *arguments).split(turn, 1)[1].split("is next", 1)[0])

    def enter(self, node: Node, commands: list[str]) -> None:
        """There is no sudo here, no service, and each node has a directory of its own for /etc/escd."""
        place = node.config.parent / f"etc-{node.number}"
        place.mkdir(exist_ok=True)
        for command in commands:
            own = (command.replace("sudo ", "").replace(" -g escd", "").replace("/etc/escd/escd.toml", str(node.config))
                   .replace("/etc/escd/", f"{place}/").replace("systemctl restart --no-block escd", "true")
                   .replace("escd --config", f"{node.binary} --data {node.data_dir} --config"))
            done = subprocess.run(["bash", "-c", own], capture_output=True, text=True, check=False)
            check_equal(done.returncode, 0, f"{own}: {done.stdout}{done.stderr}")
        node.config.write_text(node.config.read_text().replace("/etc/escd/", f"{place}/"))

    def carry_out(self, node: Node, commands: list[str]) -> None:
        self.enter(node, commands)
        check_equal(node.stop(), 0, "exit code")
        node.spawn()
        check(node.wait_log(" ready "), f"node {node.number} has not started: {node.log_tail()}")

    def follow(self, node: Node, *arguments: str) -> None:
        self.carry_out(node, self.is_told(node, *arguments))


def login_of(directory: Path) -> dict[str, str]:
    """The administrator's, as librdkafka takes it."""
    text = (directory / "admin.properties").read_text()
    found = re.search(r'username="([^"]*)" password="([^"]*)"', text)
    if found is None:
        raise AssertionError("admin.properties has no login")
    return {"security.protocol": "sasl_ssl", "ssl.ca.location": str(directory / "ca.pem"), "sasl.mechanism": "SCRAM-SHA-512",
            "sasl.username": found[1], "sasl.password": found[2]}


class ClusterWithSecretFiles(Cluster):
    """As docs/operations.md has them. Each node has an HTTP port of its own."""

    def configure(self, node: Node, *arguments: Any, **options: Any) -> None:
        super().configure(node, *arguments, **options)
        file = node.config.parent / f"etc-{node.number}" / "secret"
        file.parent.mkdir(exist_ok=True)
        file.write_text(SECRET + "\n")
        node.config.write_text(node.config.read_text().replace(f"secret = '{SECRET}'", f"secret_file = '{file}'")
                               + f"[admin]\nlisten = '127.0.0.1:{free_ports(1)[0]}'\n")


def listening_ports(node: Node) -> set[int]:
    sockets = {os.path.realpath(link).rpartition("/")[2] for link in Path(f"/proc/{node.pid}/fd").iterdir()}
    tables = [Path(f"/proc/{node.pid}/net/{name}") for name in ("tcp", "tcp6")]
    rows = [line.split() for table in tables if table.exists() for line in table.read_text().splitlines()[1:]]
    return {int(row[1].rpartition(":")[2], 16) for row in rows if row[3] == "0A" and f"socket:[{row[9]}]" in sockets}


def plaintext_ports(node: Node) -> set[int]:
    """The node's TCP ports that serve a Kafka request, an HTTP request or a peer handshake without TLS."""
    hello = struct.pack("<HHIIIQQ", 1, 100, 99, node.number, 0, 1, 1) + bytes(24)
    greetings = {b"\0\0": request_bytes("ApiVersions", 0, {}, 1), b"HTTP/1.1 200": b"GET /livez HTTP/1.1\r\nHost: localhost\r\n\r\n",
                 b"ESC": b"ESCH" + struct.pack("<I", crc32c(hello)) + hello}

    def response(port: int, greeting: bytes) -> bytes:
        with socket.create_connection(("127.0.0.1", port), 10) as connection:
            connection.sendall(greeting)
            connection.settimeout(1)  # a port of another protocol may wait for more
            try:
                return connection.recv(100)
            except (ConnectionError, TimeoutError):
                return b""

    return {port for port in listening_ports(node) if any(response(port, sent).startswith(served) for served, sent in greetings.items())}


def check_no_plaintext(operator: Operator) -> None:
    state = operator.state()
    check(state["closed"] and state["encrypted"], f"the state: {state}")
    login, has_peers = login_of(operator.directory), len(operator.cluster.nodes) > 1
    for node in operator.cluster.nodes:
        check_equal(len(listening_ports(node)), 3 + has_peers, f"TCP ports of node {node.number}")
        check_equal(plaintext_ports(node), set(), f"plaintext ports of node {node.number}")
        web = Web(web_port(node), ca=login["ssl.ca.location"], login=(login["sasl.username"], login["sasl.password"]))
        eventually(lambda web=web: web.ask("GET", "/api/topics").status == 200, 60, what="REST works over https")
    settings = [word for key, value in login.items() for word in ("-X", f"{key}={value}")]
    done = kcat("-L", "-b", operator.cluster.bootstrap, *settings)
    check_equal(done.returncode, 0, f"kcat with TLS at kafka.listen: {done.stderr.decode()}")


class CompanyCa:
    """A root CA and an issuing CA below it, made by openssl."""

    def __init__(self, directory: Path) -> None:
        self.directory = directory
        self.root, root_key, self.certificate, self.key = (str(directory / name) for name in ("root.pem", "root.key", "issuing.pem", "issuing.key"))
        openssl("req", "-x509", "-newkey", "ed25519", "-nodes", "-keyout", root_key, "-out", self.root, "-days", "3650", "-subj", "/CN=Root",
                *CA_USAGE)
        openssl("req", "-x509", "-newkey", "rsa:2048", "-nodes", "-keyout", self.key, "-out", self.certificate, "-days", "400",
                "-subj", "/CN=Issuing", "-CA", self.root, "-CAkey", root_key, *CA_USAGE)
        self.options = ("--ca-cert", self.certificate, "--ca-cert", self.root)

    def sign(self, folder: Path, extensions: str = "", days: int = 90) -> None:
        """Signs the node's request, and delivers the certificate as PKCS#7 in DER. `extensions` replace those of the request."""
        made, more = str(self.directory / "made.pem"), self.directory / "extensions"
        more.write_text(extensions + "\n")
        openssl("x509", "-req", "-in", str(folder / "request.csr"), "-CA", self.certificate, "-CAkey", self.key, "-days", str(days), "-out", made,
                "-copy_extensions", "copy", "-extfile", str(more))
        openssl("crl2pkcs7", "-nocrl", "-certfile", made, "-outform", "DER", "-out", str(folder / "signed.crt"))


def change_ca(operator: Operator, load: Load) -> Load:
    """Clients get both CAs before the nodes show certificates of the new one. Returns the load that goes on."""
    cluster, file = operator.cluster, operator.directory / "ca.pem"
    old = file.read_text()
    operator.secure("change-ca")
    check(file.read_text().startswith(old), "clients are no longer to trust the CA that signs")
    patient = Load(cluster, "patient", retries=True, settings=login_of(operator.directory), bootstrap=",".join(operator.addresses))
    load.stop()
    for node in cluster.nodes:
        operator.enter(node, operator.is_told(node, "change-ca", "--finish"))
    eventually(lambda: "The CA has been replaced" in operator.secure("change-ca", "--finish"), 60, what="all nodes show new certificates")
    check(old not in file.read_text(), "clients are still to trust the old CA")
    check(operator.state()["closed"], "the administrator trusts the new CA")
    return patient


def change_secret(operator: Operator, load: Load) -> None:
    for _ in ("all learn the new one", "all forget the old one"):
        for node in operator.cluster.nodes:
            operator.follow(node, "change-secret")
            load.wait_progress()
    eventually(lambda: "The cluster secret has been replaced" in operator.secure("change-secret"), 60, what="no node takes the old secret")
    secrets = {(operator.context.dir / f"etc-{node.number}" / "secret").read_text() for node in operator.cluster.nodes}
    check(len(secrets) == 1 and SECRET + "\n" not in secrets, "the nodes have one new secret")


@test(timeout=600)
def an_open_cluster_is_closed_and_gets_other_keys_while_clients_work(context: Context) -> None:
    cluster = ClusterWithSecretFiles(context, tuning=STEADY).start()
    operator = Operator(context, cluster)
    before = Load(cluster, "before", retries=True)
    for node in cluster.nodes:
        commands = operator.is_told(node)
        check_equal(len(commands), 4, f"commands: {commands}")
        operator.carry_out(node, commands)
        eventually(lambda node=node: operator.state()["nodes"][node.number - 1]["takes_logins"], 60, what=f"node {node.number} takes logins")
        before.wait_progress()
    eventually(lambda: "esctl secure --enforce" in operator.secure(), 60, what="the clients' turn")
    check(not operator.state()["closed"], "the cluster is closed before anybody has asked for it")

    login = login_of(operator.directory)
    after = Load(cluster, "after", retries=True, settings=login, bootstrap=",".join(operator.addresses))
    before.stop()
    check_equal(before.errors, [], "what clients without a login were told")
    check_equal(plaintext_ports(cluster[1]), {cluster[1].port, cluster[1].peer_port, web_port(cluster[1])}, "plaintext ports before")
    for node in cluster.nodes:
        operator.follow(node, "--enforce", "--force")
        node.needs_login = True
        eventually(lambda node=node: operator.state()["nodes"][node.number - 1]["closed"], 60, what=f"node {node.number} is closed")
        after.wait_progress()
    operator.says("no node has a plaintext port", "--enforce")
    check_no_plaintext(operator)
    patient = change_ca(operator, after)
    check_equal(after.errors, [], "what clients with a login were told")
    change_secret(operator, patient)
    patient.stop()
    check_equal(patient.errors, [], "what clients were told while the keys changed")
    exposed = [str(file) for file in operator.directory.rglob("*") if file.stat().st_mode & 0o077]
    check_equal(exposed, [], "files that others may read")
    after.verify()
    patient.finish()


@test(timeout=300)
def certificates_are_renewed_without_a_restart(context: Context) -> None:
    cluster = ClusterWithSecretFiles(context, nodes=1, tuning=STEADY).start()
    operator = Operator(context, cluster)
    (node,) = cluster.nodes
    operator.follow(node)
    eventually(lambda: operator.state()["nodes"][0]["takes_logins"], 60, what="the node takes logins")
    ca_key, key = ((operator.directory / name).read_bytes() for name in ("ca-key.pem", "node-1/key.pem"))
    certificate = (operator.directory / "node-1/certificate.pem").read_bytes()

    commands = operator.is_told(node, "renew")
    check((operator.directory / "node-1/certificate.pem").read_bytes() != certificate, "the certificate is the old one")
    check_equal([(operator.directory / name).read_bytes() for name in ("ca-key.pem", "node-1/key.pem")], [ca_key, key], "keys")
    operator.enter(node, commands)
    check(node.wait_log("certificate_changed", 60), "the new certificate is not taken")
    check(operator.state()["nodes"][0]["takes_logins"], "clients do not trust the new certificate")


@test(timeout=300)
def remaining_clients_and_listeners_are_named(context: Context) -> None:
    cluster = ClusterWithSecretFiles(context, nodes=1, tuning=STEADY.replace("cores = 1", "cores = 2"))
    node, (other_port,) = cluster[1], free_ports(1)
    other = f"127.0.0.1:{other_port}"
    node.config.write_text(node.config.read_text() + f"[[kafka.listeners]]\nname = 'old'\nlisten = '{other}'\nadvertise = {{ 1 = '{other}' }}\n")
    cluster.start()
    operator = Operator(context, cluster)
    operator.follow(node)
    operator.says("No client has used")
    check_equal(Web(web_port(node)).ask("GET", "/api/topics").status, 200, "a request that uses the internal client")
    check_equal(operator.state()["clients"], [], "clients while only esctl and the node itself connect")

    name = "nightly\x1b[2J\"job"
    check_equal(kcat("-L", "-b", node.bootstrap, "-X", f"client.id={name}").returncode, 0, "kcat")
    with node.connect() as first, node.connect() as second:
        for client in (first, second):
            client.metadata(None)
        said = operator.declines("--enforce")
        check("nightly" in operator.says("is next", "--enforce"), "a script does not get the list")
        check("nightly" in said and "raw-e2e" in said and "\x1b" not in said, f"the list: {said!r}")
        listed = {client["client_id"]: client for client in operator.state()["clients"]}
        check_equal([listed[name][key] for key in ("node", "address", "software_name", "principal")],
                    [1, "127.0.0.1", "librdkafka", "User:ANONYMOUS"], "the client that has gone")
        check_equal(listed["raw-e2e"]["open_connections"], 2, "open connections")
        eventually(lambda: [client["client_id"] for client in operator.state("--since", "0")["clients"]] == ["raw-e2e"], what="--since omits kcat")
    eventually(lambda: not operator.state("--since", "0")["clients"], what="the connections are closed")
    operator.follow(node, "--enforce", "--since", "0")
    operator.says(f"node 1: kafka.listeners.old at {other}", "--enforce")
    state = operator.state()
    check_equal((state["closed"], state["encrypted"]), (True, False), "closed and encrypted")
    check_equal(plaintext_ports(node), {other_port}, "plaintext ports")


@test(timeout=300)
def a_company_ca_signs_requests_for_the_first_nodes_a_renewal_and_a_new_node(context: Context) -> None:
    cluster = ClusterWithSecretFiles(context, nodes=2, tuning=STEADY).start()
    operator, ca, first = Operator(context, cluster), CompanyCa(context.dir), list(cluster.nodes)
    folder, second = operator.directory / "node-1", operator.directory / "node-2"
    operator.fails("the certificate of the CA CN=Root is missing", "--ca-cert", ca.certificate)
    operator.says("node-1/request.csr", *ca.options, "--name", "1=events.example.net")
    check_equal(operator.state()["signing_requests"], [str(each / "request.csr") for each in (folder, second)], "requests")
    check_equal((operator.directory / "ca.pem").read_text(), Path(ca.root).read_text(), "the CA for clients")
    for problem, extensions, days in (("lacks the subject alternative names events.example.net", "subjectAltName=IP:127.0.0.1", 90),
                                      ("request one with serverAuth", "extendedKeyUsage=clientAuth", 90), ("expired at", "", 0)):
        ca.sign(folder, extensions, days)
        operator.fails(problem)
    ca.sign(folder)
    ca.sign(second)
    for arguments in ((), ("--enforce",)):
        for node in first:
            operator.follow(node, *arguments)
    operator.says("no node has a plaintext port", "--enforce")

    operator.says("node-1/request.csr", "renew")
    ca.sign(folder)
    ca.sign(second)
    for node in first:
        operator.enter(node, operator.is_told(node, "renew"))
    operator.says("All nodes present their new certificates", "renew")

    new = cluster.grow()
    new.config.write_text(new.config.read_text() + '[kafka]\nlogin = true\n[peer]\ntls = "require"\n')
    new.spawn()
    code, out, errors = run_to_end(context.esctl, "--bootstrap", operator.addresses[0], "--timeout", "50",
                                   "--command-config", str(operator.directory / "admin.properties"),
                                   "node", "add", "--id", "3", "--peer", f"127.0.0.1:{new.peer_port}", "--kafka", new.bootstrap)
    check_equal(code, 0, f"esctl node add: {out}{errors}")
    operator.addresses.append(f"127.0.0.1:{free_ports(1)[0]}")
    operator.fails("nodes were added or removed", "renew")
    operator.says("node-3/request.csr")
    ca.sign(operator.directory / "node-3")
    operator.follow(new)
    for node in first:
        operator.follow(node)  # advertises the new node
    operator.says("no node has a plaintext port")
    check_no_plaintext(operator)


@test(timeout=300)
def a_company_ca_with_its_key_replaces_the_own_one(context: Context) -> None:
    cluster = ClusterWithSecretFiles(context, nodes=1, tuning=STEADY).start()
    operator, ca, node = Operator(context, cluster), CompanyCa(context.dir), cluster[1]
    store, password = str(context.dir / "issuing.p12"), context.dir / "password"
    password.write_text("secret\n")
    openssl("pkcs12", "-export", "-in", ca.certificate, "-inkey", ca.key, "-certfile", ca.root, "-passout", f"file:{password}", "-out", store)
    unlock = ("--ca-password-file", str(password))
    operator.follow(node)
    operator.says("No client has used")
    operator.fails("esctl secure change-ca --ca-cert", *ca.options)
    operator.fails("set --ca-password-file", "change-ca", "--ca-cert", store)
    operator.secure("change-ca", "--ca-cert", store, *unlock)
    operator.fails("is not the key of any CA certificate", "change-ca", "--finish", "--ca-key", str(operator.directory / "ca-key.pem"))
    operator.enter(node, operator.is_told(node, "change-ca", "--finish", "--ca-key", store, *unlock))
    operator.says("The CA has been replaced", "change-ca", "--finish")
    check_equal((operator.directory / "ca.pem").read_text(), Path(ca.root).read_text(), "the CA for clients")

    # This certificate ends with the CA, as the one before does.
    operator.enter(node, operator.is_told(node, "renew", "--ca-key", ca.key, "--name", "events.example.net"))
    operator.says("No client has used")
    with socket.create_connection(("127.0.0.1", int(operator.addresses[0].rpartition(":")[2]))) as connection:
        ssl.create_default_context(cafile=ca.root).wrap_socket(connection, server_hostname="events.example.net").close()
    keys = [str(file.relative_to(operator.directory)) for file in operator.directory.rglob("*")
            if file.is_file() and b"PRIVATE KEY" in file.read_bytes()]
    check_equal(keys, ["node-1/key.pem"], "private keys in the directory")
