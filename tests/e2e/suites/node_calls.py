"""Requests that a node cannot serve alone. It calls the leader of a Raft group, from any of its cores."""

import contextlib
import time
from collections.abc import Callable
from typing import Any

from harness.cases import Context, check_equal, eventually, test
from harness.cluster import TUNING, Cluster, Node
from harness.transactions import code_of, of_partition

Body = dict[str, Any]
CLIENTS = 300


def burst(node: Node, api: str, version: int, body: Body) -> list[Body]:
    """Makes the node read one request from each of many connections at the same time."""
    with contextlib.ExitStack() as stack:
        clients = [stack.enter_context(node.connect()) for _ in range(CLIENTS)]
        for client in clients:
            client.call("ApiVersions", 0)
        node.pause()
        for client in clients:
            client.send(api, version, body)
        node.resume()
        return [client.receive() for client in clients]


def burst_on_follower(context: Context, api: str, body: Body, succeeded: Callable[[Body], bool]) -> list[Body]:
    """Returns the responses of a burst without errors, from a node with two cores that leads no Raft group.

    The node's calls have a timeout, so a pause of the machine can fail a burst. A node that drops calls fails every burst.
    """
    cluster = Cluster(context, groups=1, tuning=TUNING.replace("cores = 1", "cores = 2")).start()

    def attempt() -> list[Body] | None:
        ((_, leader),) = cluster.reigns()
        began = time.monotonic()
        responses = burst(cluster[leader % 3 + 1], api, 1, body)
        served = sum(map(succeeded, responses))
        context.note(f"{served} of {CLIENTS} requests succeeded in {time.monotonic() - began:.2f} s")
        return responses if served == CLIENTS else None

    return eventually(attempt, 20, what=f"all {api} requests of a burst succeed")


@test()
def many_producers_get_their_ids_at_once_from_a_node_that_leads_nothing(context: Context) -> None:
    responses = burst_on_follower(context, "InitProducerId", {"transactional_id": None, "transaction_timeout_ms": 0},
                                  lambda response: response["error_code"] == 0)
    check_equal(len({response["producer_id"] for response in responses}), CLIENTS, "different producer ids")


@test()
def many_clients_describe_the_quorum_at_once_on_a_follower(context: Context) -> None:
    body = {"topics": [{"name": "__cluster_metadata", "partitions": [{"index": 0}]}]}
    responses = burst_on_follower(context, "DescribeQuorum", body, lambda response: code_of(response) == 0)
    check_equal({len(of_partition(response)["voters"]) for response in responses}, {3}, "voters")
