"""What a node needs in a container: environment variables, a health check, and an advertised address that only others can reach."""

from pathlib import Path

from harness.cases import Context, check, check_equal, eventually, test
from harness.cluster import Cluster
from harness.namespaces import Network
from harness.server import free_ports, run_to_end
from harness.web import Web

from .local_cluster import Dev
from .ops import admin_port


@test()
def the_health_check_reads_the_variables_of_the_node(context: Context) -> None:
    variables = {"ESCD_ADMIN_LISTEN": f"127.0.0.1:{free_ports(1)[0]}", "ESCD_NODE_NAME": "from-variable", "ESCD_NODE_NAM": "x"}
    code, _, errors = run_to_end(context.escd, "--check-ready", env=variables)
    check(code == 1 and "does not respond" in errors, f"without a node: {code} {errors}")
    server = context.start(env=variables)
    check(server.wait_log(" ready .*name=from-variable"), server.log_tail())
    check("did you mean ESCD_NODE_NAME?" in server.log(), server.log_tail())
    eventually(lambda: run_to_end(context.escd, "--check-ready", env=variables)[0] == 0, what="the health check passes")
    code, _, errors = run_to_end(context.escd, "--check-ready", "--admin", "", env=variables)
    check(code == 1 and "set admin.listen" in errors, f"without HTTP: {code} {errors}")


@test()
def the_health_check_fails_without_a_majority(context: Context) -> None:
    cluster = Cluster(context).start()
    arguments = ("--check-ready", "--admin", f"127.0.0.1:{admin_port(cluster[1])}")
    eventually(lambda: run_to_end(context.escd, *arguments)[0] == 0, what="the health check passes")
    cluster[2].kill()
    cluster[3].kill()
    eventually(lambda: run_to_end(context.escd, *arguments)[0] == 1, 60, 0.5, "the health check fails")
    errors = run_to_end(context.escd, *arguments)[2]
    check("leader" in errors, f"the reason: {errors}")


@test()
def http_works_if_the_node_cannot_reach_its_advertised_address(context: Context) -> None:
    web = Web(admin_port(context.start("--advertise", f"127.0.0.1:{free_ports(1)[0]}", "--admin", "127.0.0.1:0")))
    written = web.post("/topics/t", {"records": [{"value": 1}]}, kind="application/vnd.kafka.json.v2+json")
    check_equal(written["offsets"][0]["offset"], 0, f"the offset in {written}")
    check_equal(web.get("/topics/t/partitions/0/offsets")["end_offset"], 1, "the end offset")


def check_ipv6_wildcard(context: Context, sysctl: str, client_host: str) -> None:
    Network(context.defer, 0)
    Path("/proc/sys/net/ipv6", sysctl).write_text("1", encoding="ascii")
    options = ("--admin", "[::]:9644")
    server = context.server()
    server.listen_host, server.host = "[::]", client_host
    server.start(*options, "--advertise", "192.0.2.1:9092",  # unreachable in this namespace
                 "--set", "http.allow_read=true", "--set", "http.allow_changes=true")
    eventually(lambda: run_to_end(context.escd, "--check-ready", *options)[0] == 0, what="the health check passes")
    written = Web(9644, client_host).post("/topics/t", {"records": [{"value": 1}]}, kind="application/vnd.kafka.json.v2+json")
    check_equal(written["offsets"][0]["offset"], 0, f"the offset in {written}")


@test()
def a_node_on_the_ipv6_wildcard_reaches_itself_without_an_ipv6_loopback_address(context: Context) -> None:
    check_ipv6_wildcard(context, "conf/lo/disable_ipv6", "127.0.0.1")


@test()
def a_node_on_the_ipv6_wildcard_reaches_itself_if_its_sockets_reject_ipv4(context: Context) -> None:
    check_ipv6_wildcard(context, "bindv6only", "::1")


@test()
def local_nodes_ignore_the_variables_of_another_node(context: Context) -> None:
    dev, other = Dev(context, nodes=1), context.dir / "other"
    code, _, errors = run_to_end(context.esctl, "dev", "up", "--dir", str(dev.directory), "--nodes", "1", "--kafka-port", str(dev.port),
                                 "--timeout", "60", env={"ESCD_DATA_DIR": str(other), "ESCD_NODE_ID": "9"}, timeout=90)
    check_equal(code, 0, f"the exit code of esctl dev up ({errors})")
    check(not other.exists(), "a local node has used the data directory of the variable")
