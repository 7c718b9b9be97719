"""`esctl debug bundle`."""

import base64
import io
import json
import os
import subprocess
import tarfile
from pathlib import Path
from typing import Any

from harness.cases import Context, check, check_equal, eventually, test
from harness.cluster import SECRET, TUNING, Cluster
from harness.esctl import FAILURE, USAGE, Esctl
from harness.server import free_ports
from harness.transactions import Transactor

from .groups import Member
from .secure import make_certificate

BUNDLE = ("debug", "bundle")
RECENT_FILES = {"server.log", "metrics.txt", "history.json", "clients.json", "slow-requests.json"}


def extract(bundle: bytes) -> dict[str, Any]:
    """Returns the files by their path below the top directory, with the JSON files parsed."""
    files = {}
    with tarfile.open(fileobj=io.BytesIO(bundle), mode="r:gz") as archive:
        for member in archive:
            content = archive.extractfile(member)
            assert content is not None
            files[member.name.split("/", 1)[1]] = json.load(content) if member.name.endswith(".json") else content.read().decode()
    return files


def collect(esctl: Esctl, *options: str) -> dict[str, Any]:
    return extract(esctl.run(*BUNDLE, "-", *options).stdout)


def missing(files: dict[str, Any], node: int, reason: str = "") -> set[str]:
    return {name for each in files["manifest.json"]["missing"] if each["node"] == node and reason in each["reason"] for name in each["files"]}


@test()
def the_file_is_private_new_and_never_partial(context: Context) -> None:
    server, directory = context.start(), context.dir / "output"
    esctl = Esctl(context, "-b", server.bootstrap)
    directory.mkdir()
    os.chdir(directory)
    os.umask(0)
    path = Path(esctl.json(*BUNDLE)["file"])
    written = path.read_bytes()
    check_equal(path.stat().st_mode & 0o777, 0o600, "the mode")
    extracted = subprocess.run(["tar", "xzOf", path, "--wildcards", "*/manifest.json"], capture_output=True, check=True)
    check_equal((len(json.loads(extracted.stdout)["nodes"]), extracted.stderr), (1, b""), "the manifest as tar reads it")
    check("data from 1 of 1 node" in esctl(*BUNDLE, str(directory.parent / "named.tar.gz")), "the summary")
    Path("link").symlink_to("absent")
    for name, message in ((path.name, "already exists"), ("link", "already exists"), (path.name + "/file", "cannot write")):
        esctl.fails(FAILURE, message, *BUNDLE, name)
    esctl.run(*BUNDLE, "-", "-o", "json", code=USAGE)
    check_equal(subprocess.call(["prlimit", "--fsize=1000", *esctl.command, *BUNDLE, "partial"], stderr=subprocess.DEVNULL), FAILURE, "a write error")
    server.kill()
    esctl.fails(FAILURE, "no bundle was written", *BUNDLE, "unreachable")
    check_equal((set(os.listdir()), path.read_bytes()), ({path.name, "link"}, written), "the directory after the failures")


@test(timeout=240)
def a_bundle_has_metadata_but_no_secrets_or_records(context: Context) -> None:
    tls, address = make_certificate(context.dir), f"127.0.0.1:{free_ports(1)[0]}"
    cluster = Cluster(context, nodes=1, groups=1, tuning=f"""{TUNING}
        [log]
        level = 'debug'
        [tls]
        certificate_file = '{tls["certificate"]}'
        key_file = '{tls["key"]}'
        [[kafka.listeners]]
        name = 'secure'
        listen = '{address}'
        advertise = {{ 1 = '{address}' }}
        tls = true
        login = true
        """).start()
    cluster.create_topic("orders", 1, {"retention.ms": "123456789"})
    local = Esctl(context, "-b", address)
    socket = ("--socket", str(cluster[1].own_socket))

    def user(name: str, mechanism: str, password: str) -> Esctl:
        path = context.dir / f"{name}.properties"
        path.write_text(f"bootstrap.servers={address}\nsecurity.protocol=SASL_SSL\nssl.ca.location={tls['ca']}\n"
                        f"sasl.mechanism={mechanism}\nsasl.username={name}\nsasl.password={password}\n")
        return Esctl(context, "--command-config", str(path))

    local("user", "create", "root", "--administrator", *socket, stdin=b"confidential-root")
    local("user", "create", "ann", *socket, stdin=b"confidential-ann")
    user("ann", "PLAIN", "confidential-wrong").fails(FAILURE, "cannot authenticate", *BUNDLE, "-")
    root, ann = user("root", "SCRAM-SHA-512", "confidential-root"), user("ann", "PLAIN", "confidential-ann")
    lines = b"".join(b"confidential-key-%d:%s\n" % (number, b"confidential-value" * 200) for number in range(400))  # several batches
    root("topic", "produce", "orders", "-K:", "-H", "confidential-name=confidential-header", stdin=lines)
    check(ann.run("topic", "consume", "orders", "-g", 'odd "\\xff', "-f", r"%k:%v\n").stdout == lines, "the records over TLS and SASL")
    member = Member(cluster.bootstrap, "billing", ["orders"], commit=False)
    eventually(lambda: member.owned, 60, what="the member has its partition")
    Transactor(cluster, "checkout").init().send("orders", [0], b"confidential-open")

    files = collect(root)
    member.stop()
    check_equal(missing(files, 1), set(), "the missing files")
    check("login_failed" in files["node-1/server.log"] and "process_cpu_seconds_total" in files["node-1/metrics.txt"], "the log and the metrics")
    check_equal([each["value"] for each in files["node-1/settings.json"] if each["name"] in ("cluster.secret", "node.id")], [None, "1"], "settings")
    check({"retention.ms": "123456789"} in [each["settings"] for each in files["node-1/topic-settings.json"]], "the topic's settings")
    check_equal([each["partitions"][0]["offset"] for each in files["node-1/end-offsets.json"] if each["name"] == "orders"], [401], "the end offset")
    check_equal(sorted(each["lag"]["partitions"][0]["committed_offset"] for each in files["node-1/group-lag.json"]), [-1, 400], "committed offsets")
    check_equal(files["node-1/group-members.json"][0]["members"][0]["assignment"], {"orders": [0]}, "the assignment")
    check_equal([each["transactional_id"] for each in files["node-1/open-transactions.json"]], ["checkout"], "the open transactions")
    text = repr(files)
    for secret in ("confidential", SECRET, *Path(tls["key"]).read_text().splitlines()):
        for form in (secret, secret.encode().hex(), base64.b64encode(secret.encode()).decode()):
            check(form not in text, f"the bundle contains {form}")

    check_equal(missing(collect(ann), 1, "permission denied"), RECENT_FILES - {"clients.json", "slow-requests.json"}, "the files for administrators")
    local("config", "set", "kafka.authorization=on", *socket)
    denied = collect(ann)
    check(missing(denied, 1, "permission denied") > RECENT_FILES and "node-1/topics.json" in denied, denied["manifest.json"])
    check(not any(name in repr(denied) for name in ("orders", "billing", "checkout")), "a user without ACLs sees names")
    check_equal(missing(collect(Esctl(context), *socket), 1), set(), "the missing files through the admin socket")


@test(timeout=240)
def a_bundle_needs_no_quorum_and_outlasts_a_frozen_node(context: Context) -> None:
    cluster = Cluster(context, groups=1).start()
    cluster[1].pause()
    cluster[2].kill()
    check(cluster[3].wait_log("no_leader", 60), "node 3 has not noticed the loss of the quorum")
    eventually(lambda: (groups := cluster[3].groups()) and groups[0]["leader_id"] < 0, what="node 3 knows no leader")
    esctl = Esctl(context, "-b", cluster.bootstrap, timeout=5)

    def survivor_is_complete() -> Any:
        output = esctl.start(*BUNDLE, "-").communicate()[0]
        files = extract(output) if output else {}
        return "node-3/clients.json" in files and missing(files, 2, "cannot connect") and files["manifest.json"]["findings"] and files

    files = eventually(survivor_is_complete, 180, what="node 3 responds within the timeout")
    check_equal((missing(files, 1), missing(files, 2)), ({"*"}, {"*"}), "the files of the other nodes")
    check("no_leader" in files["node-3/server.log"] and "leader" in files["manifest.json"]["findings"][0], files["manifest.json"])
