"""Writes the archives of configuration files. In these files, /etc/escd stands for the directory etc-1."""

from harness.archives import FREQUENT_CHECKPOINTS
from harness.cases import Context, check_equal
from harness.cluster import SECRET
from harness.esctl import Esctl
from harness.history import access, feature_level
from harness.history.common import Contents
from harness.server import run_to_end
from harness.web import web_port
from suites.closing import ClusterWithSecretFiles, Operator

SINGLE = 'data_dir = "/var/lib/escd"\n'
# Every release knows these keys. Two of them were renamed later.
CLUSTER = """data_dir = "/var/lib/escd"
profile = "ci"
groups = 2
[node]
id = 1
[cluster]
id = "events"
secret_file = "etc-1/secret"
nodes = [{ id = 1, peer = "127.77.0.1:9192", kafka = "127.77.0.1:9092" }]
[topics]
retention_ms = 3600000
[tuning.batch]
events_max = 77
"""


def write_printed(context: Context) -> Contents:
    etc = context.dir / "etc-1"
    etc.mkdir()
    (etc / "secret").write_text(SECRET + "\n")
    for name, text in (("single", SINGLE), ("cluster", CLUSTER)):
        given = context.dir / "given.toml"
        given.write_text(text.replace("etc-1", str(etc)).replace("/var/lib/escd", str(context.dir / "data")))
        code, printed, errors = run_to_end(context.escd, "--config", str(given), "--kafka", "127.77.0.1:9092", "--print-config")
        check_equal(code, 0, f"escd --print-config: {errors}")
        (etc / f"{name}.toml").write_text(printed.replace(str(etc), "/etc/escd").replace(str(context.dir / "data"), "/var/lib/escd"))
    return {"kafka": "127.77.0.1:9092", "peer": "127.77.0.1:9192"}


def write_secured(context: Context) -> Contents:
    """The user ann may read the topic orders, but not the topic salaries."""
    cluster = ClusterWithSecretFiles(context, nodes=1, tuning=FREQUENT_CHECKPOINTS).start()
    operator, node, level = Operator(context, cluster), cluster[1], feature_level(cluster)
    operator.directory, http_port = context.dir / "escd-secure", web_port(node)
    for topic in ("orders", "salaries"):
        cluster.create_topic(topic, 1)
    operator.follow(node)
    operator.follow(node, *(["--close"] if level == 3 else ["--enforce", "--force"]))
    node.needs_login = True
    operator.says("The cluster is closed" if level == 3 else "no node has a plaintext port", "--close" if level == 3 else "--enforce")
    access.create_user(cluster, "ann")
    esctl = Esctl(context)
    esctl("acl", "--socket", node.own_socket, "allow", "ann", "read", "--topic", "orders")
    esctl("config", "set", "kafka.rights=on" if level == 3 else "kafka.authorization=on",
          *(["--bootstrap", operator.addresses[0], "--command-config", str(operator.directory / "admin.properties")]))
    check_equal(node.stop(), 0, "the exit code")
    etc = context.dir / "etc-1"
    (etc / "escd.toml").write_text(node.config.read_text().replace(str(etc), "/etc/escd"))
    return {"level": level, "ports": {"kafka": node.port, "peer": node.peer_port, "http": http_port,
                                      "secure": int(operator.addresses[0].rpartition(":")[2])}}
