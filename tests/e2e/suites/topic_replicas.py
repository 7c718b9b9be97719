"""A topic gets its own replication factor, and every tool shows the resulting moves."""

import re
from typing import Any

from harness.browser import browser, check_accessible, page, picture
from harness.cases import Context, check, check_equal, eventually, test
from harness.cluster import Cluster
from harness.esctl import FAILURE, USAGE, Esctl, numbered
from harness.web import Web, web_port
from suites import console
from suites.kafka_tools import Tools, shows
from suites.moves import operator
from suites.scale_out import FACTOR, balanced_groups


def partitions(esctl: Esctl, topic: str) -> list[Any]:
    return list(esctl.json("topic", "describe", topic)["partitions"])


def replica_counts(esctl: Esctl, topic: str) -> set[int]:
    return {len(partition["in_sync"]) for partition in partitions(esctl, topic)}


@test(timeout=600)
def a_topic_gets_five_replicas_and_returns_to_three(context: Context) -> None:
    cluster = Cluster(context, nodes=5, tuning=FACTOR).start()
    esctl = operator(context, cluster)
    balanced_groups(cluster, esctl)
    for topic in ("payments", "logs"):
        esctl("topic", "create", topic, "--partitions", "2")
        esctl("topic", "produce", topic, "--partition", "1", stdin=numbered(0, 100))
    esctl.fails(USAGE, "--replicas", "topic", "alter", "payments", "--replicas", "4")
    esctl("topic", "alter", "payments", "--replicas", "5")
    Tools(cluster).run("TopicCommand", "--create", "--topic", "audit", "--replication-factor", "5", "--config", "min.insync.replicas=4")
    groups = balanced_groups(cluster, esctl)
    for topic, count in (("payments", 5), ("audit", 5), ("logs", 3)):
        eventually(lambda topic=topic, count=count: replica_counts(esctl, topic) == {count}, what=f"{topic} has {count} replicas")
        for partition in partitions(esctl, topic):
            check_equal(sorted(partition["replicas"]), sorted(groups[partition["raft_group"]]["nodes"]), "the nodes of the Raft group")
    described = esctl.json("topic", "describe", "payments")
    check_equal(described["own_replication_factor"], 5, "the topic's own factor")
    check("replication.factor" not in [config["name"] for config in described["configs"]], "Kafka has no such setting")
    esctl.fails(FAILURE, "a topic has the replication factor 5", "node", "remove", "--id", "5")
    esctl.fails(FAILURE, "min.insync.replicas = 4", "topic", "alter", "audit", "--replicas", "3", "--yes")

    for node in partitions(esctl, "payments")[1]["replicas"][:2]:
        cluster[node].kill()
    check_equal(esctl("topic", "consume", "payments", "--count", "100").encode(), numbered(0, 100), "the records after two failures")
    for node in cluster.nodes:
        if not node.alive():
            node.spawn()
    esctl.fails(FAILURE, "add --yes", "topic", "alter", "payments", "--replicas", "3")
    esctl("topic", "alter", "payments", "--default", "replication.factor", "--yes")
    balanced_groups(cluster, esctl)
    check_equal({len(partition["replicas"]) for partition in partitions(esctl, "payments")}, {3}, "the replicas after the reset")


@test(timeout=600)
def esctl_rest_the_console_and_the_reassignment_tool_show_a_move(context: Context) -> None:
    cluster, address = console.start(context, FACTOR + "[tuning.copy]\nbytes_per_second = '1MiB'\n", nodes=4)
    esctl, web, tools = operator(context, cluster), Web(web_port(cluster[1])), Tools(cluster)
    balanced_groups(cluster, esctl)
    esctl("config", "set", "balance=off")
    cluster.create_topic("orders", 1)
    for _ in range(200):
        cluster.produce("orders", 0, [b"x" * 1_000_000])
    before = partitions(esctl, "orders")[0]
    group, former = before["raft_group"], before["replicas"]
    target = [*former[:2], ({1, 2, 3, 4} - set(former)).pop()]

    def reassign(action: str, *more: str) -> str:
        plan = tools.file("plan.json", {"version": 1, "partitions": [{"topic": "orders", "partition": 0, "replicas": target}]})
        return tools.run("reassign.ReassignPartitionsCommand", action, "--reassignment-json-file", plan, *more, succeeds=False)

    shows(reassign("--execute"), "use esctl cluster move")
    esctl("cluster", "move", str(group), ",".join(map(str, target)), "--no-wait")
    reassignment = "/v3/clusters/e2e/topics/orders/partitions/0/reassignment"
    eventually(lambda: web.ask("GET", reassignment).json.get("copied_percent"), 60, what="the copy advances")
    shown = web.get(reassignment)
    check_equal((shown["raft_group"], shown["reason"], shown["adding_replicas"]), (group, "manual", target[2:]), "the reassignment")
    check(shown["remaining_ms"] > 0 and shown["copied_percent"] < 100, str(shown))
    move = web.get("/api/state")["balance"]["moves"][0]
    check_equal((move["raft_group"], move["nodes"], sorted(move["former_nodes"])), (group, target, sorted(former)), "the move in the state")
    check_equal(web.get("/api/topics/orders")["partitions"][0]["raft_group"], group, "the partition's Raft group")
    check(re.search(r"manual .* \d+ % +\d", esctl("balance")), esctl("balance"))
    shows(tools.run("reassign.ReassignPartitionsCommand", "--list"), rf"orders-0: replicas: .* adding: {target[2]}\. removing: {former[2]}\.")
    shows(reassign("--cancel"), "esctl cluster move --cancel")

    with browser() as running, page(running, address, viewport={"width": 1440, "height": 900}) as opened:
        opened.goto(f"{address}/#/nodes")
        opened.get_by_role("group", name="Moves").get_by_role("row").filter(has_text=re.compile(r"manual.*\d%")).wait_for()
        check_accessible(opened)
        picture(context, opened, "moves")
        opened.goto(f"{address}/#/topics/orders/partitions")
        opened.get_by_text(f"Moving to {', '.join(map(str, target))}").wait_for()
        picture(context, opened, "moving-partition")
    for node in cluster.nodes:
        metrics = Web(web_port(node)).ask("GET", "/metrics").body.decode()
        lags = re.findall(rf'^esc_raft_behind_seconds.*raft_group="{group}".*member="(\d)".* \d', metrics, re.MULTILINE)
        check(str(target[2]) not in lags and bool(lags) == (node.number in former), f"node {node.number} reports the lag of {lags}")
    copying = cluster[target[2]].log().rpartition(f"snapshot_fetch group={group}")[2]
    check("group_waits" not in copying, f"a running copy causes a warning: {copying}")
    esctl("cluster", "move", str(group), "--cancel")
    eventually(lambda: web.get("/api/state")["balance"]["moves"] == [], what="the move has ended")
