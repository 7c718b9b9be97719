"""Clients over TLS: what they are told leads them to addresses with TLS, and who speaks otherwise is sent away at once.
And nodes, whose links are encrypted one after the other."""

import base64
import os
import shutil
import socket
import subprocess
from pathlib import Path
from typing import Any

from harness.cases import Context, Skip, check, check_equal, eventually, test
from harness.cluster import STEADY, Cluster, Node
from harness.programs import go_program, java_program, python_program
from harness.protocol import ProtocolError, RawClient
from harness.server import Escd, free_ports
from harness.web import Web, web_port
from suites.current_clients import BOTH, Client, create_many, judge

CA_USAGE = ("-addext", "keyUsage=critical,keyCertSign")   # Python rejects a CA without it


def openssl(*arguments: str) -> None:
    if shutil.which("openssl") is None:
        raise Skip("openssl is not installed")
    done = subprocess.run(["openssl", *arguments], capture_output=True, text=True, check=False)
    check_equal(done.returncode, 0, f"openssl {arguments[0]}: {done.stderr}")


def make_certificate(directory: Path, name: str = "node", days: int = 365) -> dict[str, str]:
    """A CA of the test's own, and what it has signed for this machine's loopback address."""
    paths = {part: str(directory / f"{name}-{part}.pem") for part in ("ca", "ca_key", "certificate", "key", "request")}
    curve = ["-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes"]
    openssl("req", "-x509", *curve, "-keyout", paths["ca_key"], "-out", paths["ca"], "-days", "3650", "-subj", f"/CN={name} CA", *CA_USAGE)
    openssl("req", "-new", *curve, "-keyout", paths["key"], "-out", paths["request"], "-subj", "/CN=localhost")
    names = directory / f"{name}-names"
    names.write_text("subjectAltName=IP:127.0.0.1,DNS:localhost\n")
    openssl("x509", "-req", "-in", paths["request"], "-CA", paths["ca"], "-CAkey", paths["ca_key"], "-CAcreateserial",
            "-out", paths["certificate"], "-days", str(days), "-extfile", str(names))
    return paths


class SecureCluster(Cluster):
    """Each node has a second listener, with TLS."""

    def __init__(self, context: Context, **options: Any) -> None:
        self.files = make_certificate(context.dir)
        self.secure_ports = free_ports(3)
        super().__init__(context, **options)

    def configure(self, node: Node, *arguments: Any, **options: Any) -> None:
        super().configure(node, *arguments, **options)
        told = ", ".join(f'{number} = "127.0.0.1:{port}"' for number, port in enumerate(self.secure_ports, 1))
        own = self.secure_ports[node.number - 1]
        listener = f'{{ name = "secure", listen = "127.0.0.1:{own}", advertise = {{ {told} }}, tls = true }}'
        node.config.write_text(node.config.read_text() + f"[kafka]\nlisteners = [{listener}]\n[tls]\n"
                               f"certificate_file = '{self.files['certificate']}'\nkey_file = '{self.files['key']}'\n")

    @property
    def secure_bootstrap(self) -> str:
        return ",".join(f"127.0.0.1:{port}" for port in self.secure_ports)


class HttpsCluster(SecureCluster):
    """HTTP has TLS, too."""

    def configure(self, node: Node, *arguments: Any, **options: Any) -> None:
        super().configure(node, *arguments, **options)
        node.config.write_text(node.config.read_text() + "[admin]\nlisten = '127.0.0.1:0'\ntls = true\n")


def start_secure(context: Context, days: int = 365, listener: str = "", tls: str = "") -> tuple[Escd, int, dict[str, str]]:
    """One node, its port with TLS, and the files."""
    files = make_certificate(context.dir, days=days)
    (port,) = free_ports(1)
    config = context.dir / "escd.toml"
    config.write_text(f'[kafka]\nlisteners = [{{ name = "secure", listen = "127.0.0.1:{port}", tls = true{listener} }}]\n'
                      f"[tls]\ncertificate_file = '{files['certificate']}'\nkey_file = '{files['key']}'\n{tls}")
    return context.start("--config", str(config)), port, files


def kcat(*arguments: str, text: bytes = b"", timeout: int = 60) -> subprocess.CompletedProcess[bytes]:
    if shutil.which("kcat") is None:
        raise Skip("kcat is not installed")
    return subprocess.run(["kcat", *arguments], input=text, capture_output=True, timeout=timeout, check=False)


@test()
def kcat_produces_and_consumes_over_tls(context: Context) -> None:
    server, port, files = start_secure(context)
    for version in ("TLSv1.2", "TLSv1.3"):
        secure = ["-b", f"127.0.0.1:{port}", "-X", "security.protocol=ssl", "-X", f"ssl.ca.location={files['ca']}"]
        sent = b"".join(b"%s %06d %s\n" % (version.encode(), i, b"x" * (i % 3000)) for i in range(3000))
        done = kcat("-P", *secure, "-t", version, text=sent)
        check_equal(done.returncode, 0, done.stderr.decode())
        done = kcat("-C", *secure, "-t", version, "-o", "beginning", "-e", "-q")
        check_equal(done.stdout, sent, f"what kcat reads again; {done.stderr.decode()}")


@test(timeout=600)
def clients_do_their_ordinary_work_over_tls_on_three_nodes(context: Context) -> None:
    cluster = SecureCluster(context, tuning=STEADY + "[tuning.consumer_groups]\ninitial_rebalance_delay_ms = 100\n")
    cluster.start()
    spoken = create_many(cluster)
    os.environ["ESC_TLS_CA"] = cluster.files["ca"]
    wrong, missing = [], []
    for client in (Client("Java client", lambda: java_program("Tour"), BOTH),
                   Client("franz-go", lambda: [*go_program("franz-go"), "tour"], BOTH),
                   Client("confluent-kafka", lambda: python_program("confluent_client.py"), BOTH)):
        try:
            wrong += judge(context, client, cluster.secure_bootstrap, [each for each in client.protocols if each in spoken])
        except Skip as reason:
            missing.append(f"{client.name}: {reason}")
    check(not wrong, "\n".join(wrong))
    if missing:
        raise Skip("; ".join(missing))


@test()
def who_speaks_plainly_to_a_port_with_tls_is_sent_away_and_the_other_way_round(context: Context) -> None:
    server, port, files = start_secure(context)
    try:
        with RawClient(port, 10) as client:
            client.call("ApiVersions", 0)
        raise AssertionError("a port with TLS has answered a client without")
    except (OSError, ProtocolError):
        pass
    check(server.wait_log("client_closed.*sent plaintext to a TLS listener"), "the log does not say that a client speaks plainly")
    done = kcat("-L", "-b", server.bootstrap, "-X", "security.protocol=ssl", "-X", f"ssl.ca.location={files['ca']}", "-m", "5")
    check(done.returncode != 0, "a port without TLS has answered a client with it")
    check(server.wait_log("client_closed.*uses TLS, but this listener is plaintext"), "the log does not say that a client speaks TLS")


@test()
def a_client_that_does_not_know_the_ca_is_named_in_the_log(context: Context) -> None:
    server, port, _ = start_secure(context)
    other = make_certificate(context.dir, "other")
    done = kcat("-L", "-b", f"127.0.0.1:{port}", "-X", "security.protocol=ssl", "-X", f"ssl.ca.location={other['ca']}", "-m", "5")
    check(done.returncode != 0, "kcat trusts a certificate of a CA that it does not know")
    check(server.wait_log("client_closed.*rejected the certificate"), "the log does not say that the client refuses the certificate")


@test()
def rest_comes_by_https_and_nodes_ask_each_other_so(context: Context) -> None:
    cluster = HttpsCluster(context)
    cluster.start()
    cluster.create_topic("work", 1)
    cluster.produce("work", 0, [b"one"])
    webs = [Web(web_port(node), ca=cluster.files["ca"]) for node in cluster.nodes]
    kind = "application/vnd.kafka.v2+json"
    wish = {"name": "reader", "format": "binary", "auto.offset.reset": "earliest"}
    address = webs[0].post("/consumers/workers", wish, kind=kind)["base_uri"]
    own = f"https://127.0.0.1:{webs[0].port}"
    check(address.startswith(own), f"a link that leads elsewhere: {address}")
    target = address.removeprefix(own)
    webs[1].post(f"{target}/subscription", {"topics": ["work"]}, 204, kind=kind)

    def read() -> list[str]:
        records = webs[2].get(f"{target}/records?timeout=2000", Accept="application/vnd.kafka.binary.v2+json")
        return [base64.b64decode(record["value"]).decode() for record in records]

    check_equal(eventually(read, 60, what="another node hands on events"), ["one"], "events")
    check_equal(Web(webs[0].port).ask("GET", "/livez").status, 400, "plain HTTP at a port with TLS")


def served_certificate(port: int) -> str:
    done = subprocess.run(["openssl", "s_client", "-connect", f"127.0.0.1:{port}"], input="", capture_output=True, text=True, check=False)
    return done.stdout[done.stdout.find("-----BEGIN"):done.stdout.find("-----END")]


@test()
def a_renewed_certificate_is_shown_without_a_restart(context: Context) -> None:
    server, port, files = start_secure(context, days=1)
    check(server.wait_log("certificate_ends"), "the log does not say that the certificate ends tomorrow")
    before = served_certificate(port)
    check("BEGIN CERTIFICATE" in before, "no certificate is shown")
    renewed = make_certificate(context.dir, "renewed")
    os.replace(renewed["certificate"], files["certificate"])
    check(server.wait_log("certificate_refused", 60), "the log does not say that certificate and key do not fit")
    check_equal(served_certificate(port), before, "the certificate while its key is missing")
    os.replace(renewed["key"], files["key"])
    check(server.wait_log("certificate_changed", 60), "the new certificate is not taken")
    check(served_certificate(port) != before, "the old certificate is still shown")
    with socket.create_connection(("127.0.0.1", port)):
        pass  # who says nothing holds nothing up
    check_equal(server.stop(), 0, "exit code")


@test()
def who_shows_a_certificate_has_logged_in(context: Context) -> None:
    own, strange = make_certificate(context.dir, "client"), make_certificate(context.dir, "stranger")
    server, port, files = start_secure(
        context, listener=', login = true, certificates = "accept"',
        tls=f"client_ca_file = '{own['ca']}'\nprincipal_rules = 'RULE:^CN=(.*)$/$1-program/'\n")

    def ask(shown: dict[str, str] | None) -> int:
        certificate = ["-X", f"ssl.certificate.location={shown['certificate']}", "-X", f"ssl.key.location={shown['key']}"] if shown else []
        return kcat("-L", "-b", f"127.0.0.1:{port}", "-m", "5", "-X", "security.protocol=ssl", "-X", f"ssl.ca.location={files['ca']}",
                    *certificate).returncode

    check_equal(ask(own), 0, "kcat with a certificate of the clients' CA")
    check(ask(None) != 0, "without a certificate and a login somebody is served")
    check(ask(strange) != 0, "a certificate of another CA is taken")
    check(server.wait_log("client_closed.*certificate was rejected"), "the log does not say that a certificate is refused")

    def change_user(*arguments: str) -> None:
        done = subprocess.run([context.esctl, "user", "--socket", server.own_socket, *arguments], capture_output=True, text=True, check=False)
        check_equal(done.returncode, 0, f"esctl user {arguments[0]}: {done.stderr}")

    change_user("create", "localhost-program", "--generate")
    check_equal(ask(own), 0, "a user of that name changes nothing")
    change_user("alter", "localhost-program", "--lock")
    check(ask(own) != 0, "a user who is locked comes in by a certificate")
    check(server.wait_log("login_failed.*locked"), "the log does not say that the user is locked")


@test()
def nodes_begin_to_encrypt_what_they_send_each_other_one_after_the_other(context: Context) -> None:
    cluster = Cluster(context, tuning=STEADY).start()
    cluster.create_topic("t", 1)
    sent = []
    for policy in ("prefer", "require"):
        for node in cluster.nodes:
            check_equal(node.stop(), 0, "exit code")
            cluster.configure(node)
            node.config.write_text(node.config.read_text() + f'[peer]\ntls = "{policy}"\n')
            node.spawn()
            node.wait_ready(30)
            sent.append(f"{policy} {node.number}".encode() + b"x" * 100_000)
            cluster.produce("t", 0, sent[-1:])
            cluster.settle()
    check_equal([record.value for record in cluster.read("t", 0)], sent, "what was sent meanwhile")
    for node in cluster.nodes:
        check(node.wait_log("peer_link_up.*encrypted=true"), f"node {node.number} does not say that its links are encrypted")
        check("encrypted=false" not in node.log(), f"node {node.number} has a plain link although it requires TLS")
