"""The configuration files that `escd --print-config` and `esctl secure` of each release wrote keep their meaning."""

import re
import tomllib
from pathlib import Path
from typing import Any

from harness.archives import DATA, LEVEL_MIN, unpack
from harness.cases import Context, check, check_equal, eventually, test
from harness.cluster import Cluster
from harness.esctl import FAILURE, Esctl
from harness.history import access, feature_level
from harness.server import free_ports, run_to_end
from harness.web import Web, web_port
from suites.closing import Operator, check_no_plaintext
from suites.secure import openssl

RENAMED = {
    "groups": "raft_groups", "kafka.login": "kafka.require_authentication", "kafka.rights": "kafka.authorization",
    "tuning.batch.events_max": "tuning.batch.records_max", "tuning.net.lane": "tuning.net.datagram_path",
    **{f"tuning.net.lane_{name}": f"tuning.net.datagram_{name}" for name in ("device", "address", "port", "zero_copy")}}


def flatten(table: dict[str, Any], prefix: str = "") -> dict[str, Any]:
    """Maps the standard name of each key to its value."""
    keys: dict[str, Any] = {}
    for name, given in table.items():
        value = [{"require_authentication" if key == "login" else key: each[key] for key in each} for each in given] if name == "listeners" else given
        keys |= flatten(value, f"{prefix}{name}.") if isinstance(value, dict) else {RENAMED.get(prefix + name, prefix + name): value}
    return keys


def check_printed(context: Context, archive: Path, name: str) -> None:
    contents, what = unpack(context, archive), f"{archive.parent.name}, {name}.toml"
    node = Cluster(context, nodes=1, data_dirs={1: context.dir / f"{archive.parent.name}-{name}"})[1]
    text = (context.dir / "etc-1" / f"{name}.toml").read_text()
    for old, new in ((contents["kafka"], node.bootstrap), (contents["peer"], f"{node.host}:{node.peer_port}"), ("127.0.0.1:9644", "127.0.0.1:0"),
                     ("/var/lib/escd", node.data_dir), ("/etc/escd", str(context.dir / "etc-1"))):
        text = text.replace(old, new)
    node.config.write_text(text)
    code, printed, errors = run_to_end(*node.command("--print-config"))
    check_equal(code, 0, f"{what}: {errors}")
    then, now = flatten(tomllib.loads(text)), flatten(tomllib.loads(printed))
    check(len(then) > 50, f"{what} has only the keys {list(then)}")
    check_equal({key: (value, now.get(key)) for key, value in then.items() if now.get(key) != value}, {}, f"{what}: the values then and now")
    node.start()
    eventually(node.serves, what=f"{what}: the node serves clients")
    check_equal(node.stop(), 0, f"{what}: the exit code")


@test(timeout=240)
def a_node_starts_with_the_printed_configuration_of_each_release(context: Context) -> None:
    archives = sorted(DATA.glob("*/printed-config.tar.xz"))
    check(archives, f"{DATA} has no printed configuration")
    for archive in archives:
        for name in ("single", "cluster"):
            check_printed(context, archive, name)


def extend_validity(directory: Path, etc: Path) -> None:
    """Signs the certificates again with the same keys, names and extensions, because those of an archive expire."""
    ca, key, certificate, properties = (directory / name for name in ("ca.pem", "ca-key.pem", "node-1/certificate.pem", "admin.properties"))
    old_ca = ca.read_text()
    openssl("x509", "-in", str(ca), "-key", str(key), "-days", "3650", "-out", str(ca))
    request = str(etc / "request.csr")
    openssl("x509", "-x509toreq", "-in", str(certificate), "-key", str(etc / "key.pem"), "-copy_extensions", "copy", "-out", request)
    openssl("x509", "-req", "-in", request, "-CA", str(ca), "-CAkey", str(key), "-copy_extensions", "copy", "-days", "730", "-out", str(certificate))
    (etc / "certificate.pem").write_text(certificate.read_text())
    properties.write_text(properties.read_text().replace(old_ca.replace("\n", "\\n"), ca.read_text().replace("\n", "\\n")))


def start_secured(context: Context, release: str) -> Operator:
    """Starts the archived node on free ports, and checks that it requires authentication and enforces its ACLs."""
    contents, etc = unpack(context, DATA / release / "secured.tar.xz"), context.dir / "etc-1"
    cluster = Cluster(context, nodes=1)
    operator, node = Operator(context, cluster), cluster[1]
    operator.directory, node.needs_login = context.dir / "escd-secure", True
    extend_validity(operator.directory, etc)
    free = {"kafka": node.port, "peer": node.peer_port, "secure": operator.addresses[0].rpartition(":")[2], "http": free_ports(1)[0]}
    ports = {str(port): str(free[name]) for name, port in contents["ports"].items()}
    for file in (etc / "escd.toml", operator.directory / "nodes", operator.directory / "node-1" / "escd.toml"):
        file.write_text(re.sub(r"(?<=:)\d+\b", lambda port: ports.get(port[0], port[0]), file.read_text()))
    node.config.write_text((etc / "escd.toml").read_text().replace("/etc/escd", str(etc)))
    node.spawn()
    eventually(node.serves, what="the node serves clients")
    check_equal(feature_level(cluster), max(contents["level"], LEVEL_MIN), "the feature level")

    administrator, ann = operator.directory / "admin.properties", context.dir / "ann.properties"
    ann.write_text(re.sub(r'username=".*" password=".*"', f'username="ann" password="{access.PASSWORD}"', administrator.read_text()))
    for properties, wanted in ((administrator, {"orders", "salaries"}), (ann, {"orders"})):
        listed = Esctl(context, "--bootstrap", operator.addresses[0], "--command-config", str(properties))("topic", "list")
        check_equal({"orders", "salaries"} & set(listed.split()), wanted, f"the topics that {properties.stem} may see")
    Esctl(context, "--bootstrap", node.bootstrap, timeout=2).run("topic", "list", code=FAILURE)
    return operator


@test(timeout=240)
def a_node_that_release_0_4_0_secured_has_no_plaintext_port(context: Context) -> None:
    check_no_plaintext(start_secured(context, "0.4.0"))


@test(timeout=300)
def a_node_that_release_0_3_0_secured_loses_its_plaintext_ports(context: Context) -> None:
    operator = start_secured(context, "0.3.0")
    node, state = operator.cluster[1], operator.state()
    check_equal((state["closed"], state["encrypted"]), (True, False), "closed and encrypted")
    operator.enter(node, operator.is_told(node, "--enforce"))  # the certificate gets the loopback names
    check(node.wait_log("certificate_changed", 60), "the node does not load the new certificate")
    operator.follow(node, "--enforce")
    operator.says("no node has a plaintext port", "--enforce")
    check_no_plaintext(operator)
    check_equal(Web(web_port(node), "localhost", str(operator.directory / "ca.pem")).ask("GET", "/livez").status, 200, "a probe on the node")
