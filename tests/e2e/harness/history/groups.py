"""Committed offsets, and consumer groups with members of the classic protocol and of KIP-848."""

from typing import Any

from ..cases import check_equal, eventually
from ..cluster import Cluster
from ..protocol import RawClient
from ..transactions import GROUP, Body, Caller
from . import settings
from .common import MOVING, Contents, await_equal

SESSION_MS = 1_800_000  # the members send no heartbeats, and must outlast a test
ASSIGNMENT = b"\0\xffpartitions"


def call_coordinator(cluster: Cluster, group: str, api: str, version: int, body: dict[str, Any]) -> Any:
    """The part of its answer for the one partition that is asked about."""
    def ask(client: RawClient) -> Any:
        where = client.call("FindCoordinator", 4, {"coordinator_keys": [group]})["coordinators"][0]
        if where["error_code"] != 0:
            return None
        with RawClient(where["port"], 5, where["host"]) as direct:
            answer = direct.call(api, version, {"group_id": group, **body})
        if answer.get("error_code", 0) in MOVING:
            return None
        part = answer["topics"][0]["partitions"][0]
        return None if part["error_code"] in MOVING else part

    return cluster.ask(ask)


def offset_of(cluster: Cluster, group: str, topic: str) -> list[Any]:
    part = call_coordinator(cluster, group, "OffsetFetch", 7, {"topics": [{"name": topic, "partitions": [0]}]})
    return [part["offset"], part["metadata"]]


def ask(cluster: Cluster, group: str, api: str, version: int, body: Body) -> Body:
    return Caller(cluster).ask_coordinator(GROUP, group, api, version, body)


def commit(cluster: Cluster, group: str, topic: str, offset: int, metadata: str) -> list[Any]:
    part = call_coordinator(cluster, group, "OffsetCommit", 7, {"generation_id": -1, "member_id": "", "topics": [
        {"name": topic, "partitions": [{"index": 0, "offset": offset, "leader_epoch": -1, "metadata": metadata}]}]})
    check_equal(part["error_code"], 0, "a committed offset")
    return [group, topic, [offset, metadata]]


def join_classic(cluster: Cluster, group: str) -> Body:
    """Makes the consumer group stable with one static member, and returns the body of that member's heartbeat."""
    def synchronized() -> Body | None:
        joined = ask(cluster, group, "JoinGroup", 5, {
            "group_id": group, "group_instance_id": "instance", "session_timeout_ms": SESSION_MS, "rebalance_timeout_ms": 60_000,
            "protocol_type": "archive", "protocols": [{"name": "first", "metadata": b"subscription"}]})
        member = {"group_id": group, "generation_id": joined["generation_id"], "member_id": joined["member_id"], "group_instance_id": "instance"}
        synced = ask(cluster, group, "SyncGroup", 3, member | {"assignments": [{"member_id": joined["member_id"], "assignment": ASSIGNMENT}]})
        return member if synced["error_code"] == 0 else None

    return dict(eventually(synchronized, what=f"{group} is stable"))


def classic_members(cluster: Cluster, group: str) -> list[Any]:
    described = ask(cluster, group, "DescribeGroups", 4, {"groups": [group]})["groups"][0]
    return [described["group_state"], described["protocol_type"], described["protocol_data"],
            *([each[key] for key in ("member_id", "group_instance_id", "member_metadata", "member_assignment")] for each in described["members"])]


def heartbeat(cluster: Cluster, group: str, epoch: int, **changes: Any) -> Body:
    unchanged = dict.fromkeys(("instance_id", "rack_id", "subscribed_topic_names", "subscribed_topic_regex", "server_assignor", "topic_partitions"))
    body = {"group_id": group, "member_id": "member", "member_epoch": epoch, "rebalance_timeout_ms": -1} | unchanged | changes
    return ask(cluster, group, "ConsumerGroupHeartbeat", 1, body)


def consumer_members(cluster: Cluster, group: str) -> list[Any]:
    described = ask(cluster, group, "ConsumerGroupDescribe", 0, {"group_ids": [group]})["groups"][0]
    return [[*(each[key] for key in ("member_id", "member_epoch", "rack_id", "subscribed_topic_names")),
             {topic["topic_name"]: topic["partitions"] for topic in each["assignment"]["topic_partitions"]}] for each in described["members"]]


def join_consumer(cluster: Cluster, group: str, topic: str) -> Contents:
    """Gives the topic's partition to one member with group.protocol=consumer."""
    settings.change(cluster, settings.GROUP, group, "consumer.session.timeout.ms", str(SESSION_MS))

    def assigned() -> Body | None:
        answer = heartbeat(cluster, group, 0, rack_id="rack", rebalance_timeout_ms=60_000, subscribed_topic_names=[topic], topic_partitions=[])
        return answer if answer["error_code"] == 0 and answer["assignment"] and answer["assignment"]["topic_partitions"] else None

    answer = eventually(assigned, what=f"the member of {group} has a partition")
    confirmed = heartbeat(cluster, group, answer["member_epoch"], topic_partitions=answer["assignment"]["topic_partitions"])
    check_equal(confirmed["error_code"], 0, f"{group}: the heartbeat that confirms the assignment")
    return {"group": group, "topic": topic, "epoch": confirmed["member_epoch"]}


def write(cluster: Cluster, name: str, level: int) -> Contents:
    topic = f"{name}.records"
    return {"offsets": [commit(cluster, f"{name}.group-{n}", topic, n + 1, f"half of {n}") for n in range(3)],
            "classic_members": [join_classic(cluster, f"{name}.classic")],
            "consumer_members": [join_consumer(cluster, f"{name}.consumer", topic)] if level >= 2 else []}


def verify(cluster: Cluster, contents: Contents) -> None:
    for group, topic, committed in contents["offsets"]:
        check_equal(offset_of(cluster, group, topic), committed, f"{group}: committed offset")
    for member in contents.get("classic_members", []):
        group = member["group_id"]
        wanted = ["Stable", "archive", "first", [member["member_id"], "instance", b"subscription", ASSIGNMENT]]
        await_equal(wanted, f"{group}: state and members", classic_members, cluster, group)
        check_equal(ask(cluster, group, "Heartbeat", 3, member)["error_code"], 0, f"{group}: a heartbeat in the stored generation")
    for member in contents.get("consumer_members", []):
        group, topic = member["group"], member["topic"]
        await_equal([["member", member["epoch"], "rack", [topic], {topic: [0]}]], f"{group}: members", consumer_members, cluster, group)
        settings.check_value(cluster, settings.GROUP, group, "consumer.session.timeout.ms", str(SESSION_MS))
        answer = heartbeat(cluster, group, member["epoch"])
        check_equal((answer["error_code"], answer["member_epoch"]), (0, member["epoch"]), f"{group}: a heartbeat in the stored epoch")
