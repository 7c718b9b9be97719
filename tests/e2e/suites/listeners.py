"""Each listener has its own certificate, client CAs, SASL mechanisms and principals. The file can turn authorization on."""

import json
import re
import socket
import ssl
import subprocess
from typing import Any

from harness.cases import Context, check, check_equal, eventually, test
from harness.cluster import STEADY, Cluster
from harness.server import Escd, free_ports, run_to_end
from harness.web import Web, web_port
from suites.certificate_formats import EC_KEY, issue, make_authority, tool
from suites.logins import ADMIN, change, esctl

SECRET = "correct horse"
BILLING = "spiffe://example.org/ns/shop/sa/billing"


def start(context: Context, text: str) -> Escd:
    """In the configuration, '@' stands for the test's directory."""
    config = context.dir / "escd.toml"
    config.write_text(text.replace("@", f"{context.dir}/"))
    server: Escd = context.server()
    server.needs_login = True
    server.spawn("--config", str(config))  # start() would probe kafka.listen without TLS
    check(server.wait_log(" ready ", 30), f"the node has not started: {server.log_tail()}")
    return server


def produce(context: Context, port: int, *settings: str) -> str:
    """Sends a record to 'orders' with kcat. Returns the errors, or nothing after a success."""
    options = [word for each in ("message.timeout.ms=20000", *settings) for word in ("-X", each)]
    done = subprocess.run(["kcat", "-b", f"127.0.0.1:{port}", "-P", "-t", "orders", *options], input="record\n", cwd=context.dir,
                          capture_output=True, text=True, timeout=60, check=False)
    return "" if done.returncode == 0 else done.stderr or "failed"


def sasl(mechanism: str, protocol: str = "SASL_PLAINTEXT") -> list[str]:
    return [f"security.protocol={protocol}", f"sasl.mechanism={mechanism}", "sasl.username=ann", f"sasl.password={SECRET}"]


def shown(name: str) -> list[str]:
    return ["security.protocol=SSL", "ssl.ca.location=root.pem", f"ssl.certificate.location={name}.pem", f"ssl.key.location={name}.key"]


def issue_without_subject(context: Context, name: str, issuer: str, names: str) -> None:
    tool(context, f"openssl req -new {EC_KEY} -nodes -keyout {name}.key -out request -subj / -addext subjectAltName=critical,{names}",
         f"openssl x509 -req -in request -copy_extensions copy -CA {issuer}.pem -CAkey {issuer}.key -days 1 -out {name}.pem")


def served(context: Context, port: int, newest: ssl.TLSVersion = ssl.TLSVersion.TLSv1_3) -> str:
    """Returns the common name of the server's certificate, or the reason for a failed handshake."""
    client = ssl.create_default_context(cafile=context.dir / "root.pem")
    client.verify_flags &= ~ssl.VERIFY_X509_STRICT
    client.maximum_version = newest
    try:
        with socket.create_connection(("127.0.0.1", port), 30) as raw, client.wrap_socket(raw, server_hostname="127.0.0.1") as session:
            certificate: Any = session.getpeercert()
            return str(certificate["subject"][0][0][1])
    except ssl.SSLError as error:
        return str(error.reason)


@test()
def each_listener_serves_reloads_and_reports_its_own_certificate(context: Context) -> None:
    make_authority(context)
    for name, days in (("first", 300), ("partner", 30), ("console", 300), ("renewed", 200)):
        issue(context, name, days=days)
    odd = context.dir / 'a, "b"=c.chain'
    (context.dir / "partner.chain").rename(odd)
    inside, partners = free_ports(2)
    server = start(context, f"""[kafka]
tls = true
certificate_file = '@first.chain'
key_file = '@first.key'
listeners = [{{ name = 'inside', listen = '127.0.0.1:{inside}', tls = true }},
             {{ name = 'partners', listen = '127.0.0.1:{partners}', tls = true, certificate_file = '{odd}', key_file = '@partner.key' }}]
[tls]
certificate_file = '@leaf.p12'
key_password_file = '@password'
min_version = '1.3'
{ADMIN}tls = true
certificate_file = '@console.chain'
key_file = '@console.key'
""")
    assert server.port is not None
    ports = [server.port, inside, partners, web_port(server)]
    check_equal([served(context, port) for port in ports], ["first", "leaf", "partner", "console"])
    check_equal({served(context, port, ssl.TLSVersion.TLSv1_2) for port in ports}, {"TLSV1_ALERT_PROTOCOL_VERSION"})
    check(server.wait_log("does not offer TLS 1.3"), "the log does not name tls.min_version")
    check_equal(produce(context, partners, "security.protocol=SSL", "ssl.ca.location=root.pem"), "")

    check(server.wait_log(r"certificate_ends.*c\.chain"), "the log does not warn of the listener's certificate")
    metrics = Web(ports[3], ca=str(context.dir / "root.pem")).ask("GET", "/metrics").body.decode()
    check_equal(sorted(re.findall(r'^esc_certificate_end_seconds\{[^}]*?(?:listener="(.*)")?\} [1-9]', metrics, re.MULTILINE)),
                ["", "admin.listen", "kafka.listen", "partners"])
    (context.dir / "client").write_text(f"security.protocol=SSL\nssl.ca.location={context.dir}/root.pem\n")
    status = (context.esctl, "-b", f"127.0.0.1:{inside}", "--command-config", context.dir / "client", "cluster", "status")
    report = run_to_end(*status)[1]
    check("the certificate of listener partners expires in" in report, report)
    node = json.loads(run_to_end(*status, "--output", "json")[1])["nodes"][0]
    check(node["certificate_end_ms"] > node["listener_certificates"][1]["end_ms"], f"the field is not that of [tls]: {node}")
    warnings = run_to_end(*server.command("--config", str(context.dir / "escd.toml"), "--check-config"))[2]
    check_equal(re.findall(r"(\w+\.chain) expires in", warnings), ["c.chain"], warnings)

    (context.dir / "renewed.key").rename(context.dir / "partner.key")
    (context.dir / "renewed.chain").rename(odd)
    eventually(lambda: served(context, partners) == "renewed", 60, what="the listener's certificate is reloaded")
    check_equal(served(context, inside), "leaf")


@test()
def a_listener_offers_only_its_mechanisms_and_the_console_still_works(context: Context) -> None:
    (other,) = free_ports(1)
    server = start(context, f"""[kafka]
login = true
mechanisms = ['PLAIN']
listeners = [{{ name = 'scram', listen = '127.0.0.1:{other}', login = true, mechanisms = ['SCRAM-SHA-512'] }}]
{ADMIN}""")
    assert server.port is not None
    change(server, context, "create", "ann", password=SECRET)
    check_equal(produce(context, server.port, *sasl("PLAIN")), "")
    check_equal(produce(context, other, *sasl("SCRAM-SHA-512")), "")
    errors = produce(context, other, *sasl("PLAIN"))
    check("Unsupported SASL mechanism" in errors and "SCRAM-SHA-512" in errors, errors)
    errors = produce(context, server.port, *sasl("SCRAM-SHA-256"), "client.id=escd-http")
    check("SASL authentication failed" in errors and server.wait_log("does not offer this mechanism"), errors)
    port = web_port(server)
    check_equal(Web(port, login=("ann", SECRET)).get("/topics"), ["orders"])
    check_equal(Web(port, login=("ann", "wrong")).ask("GET", "/topics").status, 401)


@test()
def principals_come_from_the_names_and_cas_of_each_listener(context: Context) -> None:
    make_authority(context)
    tool(context, f"openssl req -x509 {EC_KEY} -nodes -keyout spire.key -out spire.pem -days 2 -subj /CN=spire")
    issue_without_subject(context, "workload", "spire", f"URI:{BILLING}")
    issue_without_subject(context, "host", "root", "DNS:Shop.example.org,DNS:shop.internal")
    issue_without_subject(context, "foreign", "root", f"URI:{BILLING}")
    (hosts,) = free_ports(1)
    server = start(context, rf"""[kafka]
rights = 'on'
tls = true
certificates = 'require'
client_ca_file = '@spire.pem'
principal_from = 'uri'
[[kafka.listeners]]
name = 'hosts'
listen = '127.0.0.1:{hosts}'
tls = true
certificates = 'require'
principal_from = 'dns'
principal_rules = 'RULE:^(.+)\.example\.org$/host-$1/'
[tls]
certificate_file = '@leaf.chain'
key_file = '@leaf.key'
client_ca_file = '@root.pem'
""")
    assert server.port is not None
    errors = produce(context, server.port, *shown("workload"))
    check("authorization failed" in errors and server.wait_log(f"access_refused.*User:{BILLING}"), errors)
    for user in (BILLING, "host-shop"):
        esctl(context, "acl", "--socket", server.own_socket, "allow", user, "produce", "--topic", "orders")
    check_equal(produce(context, server.port, *shown("workload")), "")
    check_equal(produce(context, hosts, *shown("host")), "")
    check(produce(context, server.port, *shown("foreign")), "the listener trusts the CA of [tls] beside its own")
    check(produce(context, hosts, *shown("workload")), "the listener trusts the CA of another listener")
    change(server, context, "create", BILLING, "--generate")
    change(server, context, "alter", BILLING, "--lock")
    check(produce(context, server.port, *shown("workload"), "message.timeout.ms=1000"), "a locked user has produced")
    check(server.wait_log("login_failed.*the user is locked"), "the log does not name the cause")


@test()
def the_file_turns_authorization_on_in_a_new_cluster(context: Context) -> None:
    cluster = Cluster(context, tuning="[kafka]\nrights = 'on'\n" + ADMIN + STEADY)
    for node in cluster.nodes:
        node.needs_login = True
    cluster.start()
    first = cluster[1]
    for node in cluster.nodes:
        check_equal(Web(web_port(node)).ask("GET", "/topics").status, 401)
    errors = produce(context, first.port)
    check("authorization failed" in errors and first.wait_log("no_users"), errors)
    change(first, context, "create", "ann", "--administrator", password=SECRET)
    check_equal(produce(context, first.port, *sasl("SCRAM-SHA-256")), "")
    errors = esctl(context, "config", "set", "--socket", first.own_socket, "kafka.rights=observe", succeeds=False)
    check('node 1 has kafka.authorization = "on" from the configuration files' in errors, errors)


@test()
def the_file_of_one_node_overrides_a_weaker_dynamic_value(context: Context) -> None:
    cluster = Cluster(context, tuning=STEADY).start()
    cluster.create_topic("orders", 1)
    first, last = cluster[1], cluster[3]
    change(first, context, "create", "ann", "--administrator", password=SECRET)
    esctl(context, "config", "set", "--socket", first.own_socket, "kafka.rights=off")
    last.stop()
    last.start("--set=kafka.rights=on")

    def topics(node: Escd) -> list[str]:
        with node.connect() as client:
            return [topic["name"] for topic in client.metadata(None)["topics"]]

    eventually(last.serves, what="node 3 serves clients")
    check_equal(topics(last), [])
    check("orders" in topics(first), "node 1 enforces ACLs")
    (context.dir / "ann").write_text("\n".join(sasl("SCRAM-SHA-256")))
    (context.dir / "ann").chmod(0o600)
    settings = json.loads(esctl(context, "-b", first.bootstrap, "--command-config", str(context.dir / "ann"), "config", "show", "--output", "json"))
    check_equal([(each["node"], each["value"]) for each in settings["settings"]], [(None, "off"), (3, "on")])
    check(last.wait_log("setting_overridden"), "the log claims that the dynamic value applies")
