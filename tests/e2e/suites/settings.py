"""Settings of nodes, of all nodes and of consumer groups, changed while the cluster runs."""

from typing import Any

from harness.cases import Context, check, check_equal, eventually, test
from harness.cluster import Cluster
from harness.programs import java_program
from harness.server import Escd, run_to_end

NODE, GROUP = 4, 32


def alter(node: Escd, kind: int, name: str, key: str, value: str | None) -> tuple[int, str]:
    config = {"name": key, "operation": 0 if value is not None else 1, "value": value}
    with node.connect() as client:
        answer = client.call("IncrementalAlterConfigs", 1, {"resources": [{"type": kind, "name": name, "configs": [config]}], "validate_only": False})
    outcome = answer["responses"][0]
    return outcome["error_code"], outcome["error_message"] or ""


def described(node: Escd, kind: int, name: str) -> dict[str, dict[str, Any]]:
    with node.connect() as client:
        answer = client.call("DescribeConfigs", 4, {"resources": [{"type": kind, "name": name, "keys": None}],
                                                    "include_synonyms": True, "include_documentation": True})
    check_equal(answer["results"][0]["error_code"], 0, f"describing {kind} {name}")
    return {config["name"]: config for config in answer["results"][0]["configs"]}


def await_value(node: Escd, key: str, value: str) -> None:
    eventually(lambda: described(node, NODE, "")[key]["value"] == value, what=f"{key} is {value} on {node.bootstrap}")


@test()
def settings_of_all_nodes_hold_everywhere_and_after_a_restart(context: Context) -> None:
    cluster = Cluster(context).start()
    for node in cluster.nodes:  # any node takes them
        partitions = str(node.number + 1)
        check_equal(alter(node, NODE, "", "num.partitions", partitions), (0, ""), f"asked of node {node.number}")
        for other in cluster.nodes:
            await_value(other, "num.partitions", partitions)
    check_equal(alter(cluster[2], NODE, "1", "log.level", "error"), (0, ""), "the log of node 1")
    cluster.stop_all()
    cluster.start()
    sources = {node.number: described(node, NODE, str(node.number))["log.level"]["source"] for node in cluster.nodes}
    check_equal((sources[1], 2 in (sources[2], sources[3])), (2, False), "only node 1 has a level of its own")
    cluster.ask(lambda client: client.create_topic("t", -1, replication=-1)["error_code"] in (0, 36) or None)
    count = cluster.ask(lambda client: len(client.metadata(["t"])["topics"][0]["partitions"]) or None)
    check_equal(count, 4, "partitions of a new topic")
    cluster.stop_all()


@test()
def a_node_shows_its_file_and_names_it_when_it_must_be_changed_there(context: Context) -> None:
    server = context.start("--set", "tuning.wal.spare_segments=3")
    own = described(server, NODE, "1")
    spare = own["tuning.wal.spare_segments"]
    check_equal((spare["value"], spare["source"], spare["read_only"]), ("3", 4, True), "a key of the command line")
    check_equal(own["kafka.listen"]["value"], server.bootstrap, "its address")
    check(all(config["documentation"] for config in own.values()), "a setting says nothing about itself")
    code, message = alter(server, NODE, "1", "tuning.wal.spare_segments", "4")
    check_equal(code, 40, "a fixed setting")
    check("configuration file" in message and "tuning.wal.spare_segments" in message, f"the refusal names no way: {message}")
    check_equal(alter(server, NODE, "", "auto.create.topics.enabled", "false"),
                (40, "auto.create.topics.enabled: unknown setting; did you mean auto.create.topics.enable?"), "a slip of the finger")


@test()
def the_log_level_changes_at_once(context: Context) -> None:
    server = context.start()

    def provoke() -> None:
        with server.connect() as client:
            client.socket.sendall(b"\x7f\xff\xff\xff")
            check(client.closed_by_server(), "an absurd length was taken")

    check_equal(alter(server, NODE, "1", "log.level", "error")[0], 0, "less")
    provoke()
    check_equal(alter(server, NODE, "1", "log.level", None)[0], 0, "as in the file")
    check("client_closed" not in server.log(), "a warning was written at level error")
    provoke()
    check(server.wait_log("client_closed"), "no warning is written at level info")


@test(timeout=300, turns=4)
def the_java_client_changes_settings_as_kafka_configs_does(context: Context) -> None:
    client = java_program("Client")
    cluster = Cluster(context).start()
    code, out, err = run_to_end(client[0], *client[1:], "settings", cluster.bootstrap, timeout=60)
    check_equal((code, sorted(out.splitlines())),  # the client keeps settings in a HashMap
                (0, ["2:log.level warn", "2:log.retention.ms 7200000", ":log.retention.ms 7200000", "g:consumer.session.timeout.ms 50000",
                     "listeners cannot be changed dynamically; set kafka.listen in the configuration file and restart the node"]), err[-500:])
    cluster.stop_all()
