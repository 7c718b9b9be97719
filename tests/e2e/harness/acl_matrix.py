"""Sends each request of acl_requests.py under each set of ACLs, so that the authorization of two servers can be compared.

An ACL is written as `[deny] OPERATION TYPE[:NAME] [for PRINCIPAL] [from HOST]`. A name that ends in `*` is a prefix, and `*` alone is the
wildcard. An outcome keeps only what authorization decides: error codes, names, authorized operations, and whether data was returned.
"""

import re
import time
from collections.abc import Iterator
from typing import Any

from .acl_requests import ANY_ACL, Resources, all_requests
from .cases import check_equal, eventually
from .interview import Body
from .protocol import RawClient

Outcomes = dict[tuple[str, int], dict[str, str]]  # by request and version, then by set of ACLs

USER, PASSWORD = "alice", "secret"
OPERATIONS = ("Unknown", "Any", "All", "Read", "Write", "Create", "Delete", "Alter", "Describe", "ClusterAction", "DescribeConfigs", "AlterConfigs",
              "IdempotentWrite", "CreateTokens", "DescribeTokens", "TwoPhaseCommit")
TYPES = ("Unknown", "Any", "Topic", "Group", "Cluster", "TransactionalId", "DelegationToken", "User")
RESOURCES = ("Topic:t*", "Group:g*", "TransactionalId:x*", "Cluster")
NAMED_SETS = {"nothing": [], "everything": ["All Topic:*", "All Group:*", "All TransactionalId:*", "All Cluster"]}
ACL_SETS = [
    *NAMED_SETS,
    *(f"{operation} {resource}" for resource in RESOURCES for operation in OPERATIONS[2:13]),
    "TwoPhaseCommit TransactionalId:x*",
    "CreateTokens Cluster + DescribeTokens Cluster + TwoPhaseCommit Cluster + All User:* + All DelegationToken:*",
    # Patterns
    "All Topic:t + All Group:g + All TransactionalId:x", "All Topic:*", "All Cluster:kafka-cluster*",
    # APIs that check several resources
    "Read Group:g* + Read Topic:t*", "Read Group:g* + Describe Topic:t*", "Describe Group:g* + Read Topic:t*", "Delete Group:g* + Read Topic:t*",
    "Write TransactionalId:x* + Write Topic:t*", "Write TransactionalId:x* + Read Group:g*", "Describe TransactionalId:x* + Describe Topic:t*",
    "Write TransactionalId:x* + Read Group:g* + Read Topic:t*", "Create Topic:t* + Describe Topic:t*", "Create Cluster + Describe Topic:t*",
    "Create Topic:t* + DescribeConfigs Topic:t*", "Create Cluster + DescribeConfigs Cluster",
    # DENY
    *(f"everything + deny {operation} {resource}" for resource in RESOURCES for operation in ("All", "Describe")),
    "All Topic:t* + deny Describe Topic:t*", "All Topic:t* + deny Read Topic:t", "Read Topic:t* + deny Read Topic:t*",
    "AlterConfigs Topic:t* + deny DescribeConfigs Topic:t", "Write Topic:t + deny Write Topic:t*", "Write Topic:t* + deny Write Topic:t",
    "Write Topic:t* + deny Write Topic:*", "Write Topic:t + deny IdempotentWrite Cluster",
    # Principals and hosts. The client connects from 127.0.0.1.
    *(f"Write Topic:t for {principal}" for principal in ("User:*", "User:Alice", "Group:alice")),
    "Write Topic:t + deny Write Topic:t for User:*",
    *(f"{prefix}Write Topic:t from {host}" for prefix in ("", "Write Topic:t + deny ")
      for host in ("127.0.0.1", "127.0.0.2", "127.0.0.0/8", "127.0.1.0/24", "::/0")),
]
# CreateAcls accepts or rejects each of these.
CANDIDATE_ACLS = [
    *(f"{operation} {kind}" for kind in (*RESOURCES, "DelegationToken:d", "User:u") for operation in OPERATIONS[2:]),
    "Read Topic:", "Read Topic:**", "Read Topic:not/valid", "Alter Cluster:another", "Alter Cluster:*", "Alter Cluster:kafka*",
    *(f"Read Topic:t for {principal}" for principal in ("alice", "*", "User:", "user:alice", "Group:staff")),
    *(f"Read Topic:t from {host}" for host in ("::1", "0:0:0:0:0:0:0:1", "localhost", "0.0.0.0/0", "192.0.2.0/24", "192.0.2.1/24", "192.0.2.0/33",
                                               "192.0.2.0/", "2001:db8::/32", "2001:db8::/129", "::ffff:192.0.2.0/120")),
]
VALIDATION = ("CreateAcls: a super user creates the ACL", 3)
NAMES = ("name", "topic", "group_id", "key", "transactional_id", "resource_name", "user")
IGNORED = ("apis", "nodes")
OTHERS = "all others"


def parse_acl(text: str) -> Body:
    found = re.fullmatch(r"(deny )?(\w+) (\w+)(?::(\S*))?(?: for (\S+))?(?: from (\S+))?", text)
    assert found, text
    deny, operation, kind, name, principal, host = found.groups()
    name = "kafka-cluster" if name is None else name
    prefixed = name != "*" and name.endswith("*")
    return {"resource_type": TYPES.index(kind), "resource_name": name[:-1] if prefixed else name, "resource_pattern_type": 4 if prefixed else 3,
            "principal": principal or f"User:{USER}", "host": host or "*", "operation": OPERATIONS.index(operation),
            "permission_type": 2 if deny else 3}


def summarize(struct: Body, ids: dict[bytes, str]) -> list[str]:
    """For example `other(29) t(records)`. Error code 0 and Kafka's internal topics are left out. `#t` is only the id of t, `t#` name and id."""
    words = sorted(word for field, value in struct.items() if field not in IGNORED for word in summarize_field(field, value, ids))
    name = next((struct[field] for field in NAMES if struct.get(field)), None)
    if name in ("__consumer_offsets", "__transaction_state"):
        return []
    if any(struct.get("topic_id", b"")):
        name = f"{name}#" if name else f"#{ids[struct['topic_id']]}"
    if name is None:
        return words
    return [f"{name}({' '.join(words)})" if words else name]


def summarize_field(field: str, value: Any, ids: dict[bytes, str]) -> Iterator[str]:
    if field.endswith("error_code") and value != 0:
        yield str(value) if field == "error_code" else f"{field}={value}"
    elif field.endswith("authorized_operations") and value >= 0:
        yield f"may={','.join(name for bit, name in enumerate(OPERATIONS) if value >> bit & 1) or 'nothing'}"
    elif (field in ("records", "configs") and value) or (field in ("offset", "high_watermark", "num_partitions") and value >= 0):
        yield field
    elif isinstance(value, list):
        yield from (word for item in value if isinstance(item, dict) for word in summarize(item, ids))


def replace_acls(admin: RawClient, acl_set: str) -> None:
    def count() -> int:
        return sum(len(resource["acls"]) for resource in admin.call("DescribeAcls", 3, ANY_ACL)["resources"])

    check_equal(admin.call("DeleteAcls", 3, {"filters": [ANY_ACL]})["filter_results"][0]["error_code"], 0, "DeleteAcls")
    eventually(lambda: count() == 0, what="the deletion of all ACLs")
    acls = [parse_acl(text) for part in acl_set.split(" + ") for text in NAMED_SETS.get(part, [part])]
    if acls:
        created = sum(result["error_code"] == 0 for result in admin.call("CreateAcls", 3, {"creations": acls})["results"])
        eventually(lambda: count() == created, what=f"the ACLs {acl_set}")


def run_matrix(admin: RawClient, port: int, settle_seconds: float = 0) -> Outcomes:
    """`admin` is a super user, and USER authenticates at `port`. Kafka applies changes after it responds, and needs `settle_seconds`."""
    resources = Resources(admin)
    outcomes: Outcomes = {}
    for acl_set in ACL_SETS:
        replace_acls(admin, acl_set)
        time.sleep(settle_seconds)
        resources.restore()
        ids = {topic_id: name for name, topic_id in resources.ids.items()}
        with RawClient(port) as client:
            check_equal(client.log_in(USER, PASSWORD), 0, f"authentication with {acl_set}")
            for request in all_requests(resources):
                for version in request.versions:
                    outcome = " ".join(summarize(client.call(request.api, version, request.body), ids)) or "ok"
                    outcomes.setdefault((f"{request.api}: {request.what}", version), {})[acl_set] = outcome
    for acl in CANDIDATE_ACLS:
        response = admin.call("CreateAcls", 3, {"creations": [parse_acl(acl)]})
        outcomes.setdefault(VALIDATION, {})[acl] = " ".join(summarize(response, {})) or "ok"
    return outcomes


def outcomes_to_text(outcomes: Outcomes) -> str:
    """A heading for each request, with the versions that behave alike. Each line below it is `outcome <- ACLs | ACLs | ...`."""
    versions: dict[tuple[str, str], list[str]] = {}
    for (request, version), by_acls in outcomes.items():
        groups: dict[str, list[str]] = {}
        for acls, outcome in by_acls.items():
            groups.setdefault(outcome, []).append(acls)
        usual = max(groups.items(), key=lambda group: len(group[1]))[0]
        table = "".join(f"{outcome} <- {' | '.join(sets)}\n" for outcome, sets in groups.items() if outcome != usual) + f"{usual} <- {OTHERS}\n"
        versions.setdefault((request, table), []).append(str(version))
    head = f"{' | '.join(ACL_SETS)}\n{' | '.join(CANDIDATE_ACLS)}\n"
    return head + "".join(f"\n# {request} ({','.join(numbers)})\n{table}" for (request, table), numbers in versions.items())


def outcomes_from_text(text: str) -> Outcomes:
    head, *sections = text.split("\n# ")
    acl_sets, candidates = (line.split(" | ") for line in head.splitlines())
    outcomes: Outcomes = {}
    for section in sections:
        heading, *lines = section.splitlines()
        request, versions = heading.removesuffix(")").rsplit(" (", 1)
        table = {acls: outcome for outcome, sets in (line.split(" <- ") for line in lines) for acls in sets.split(" | ")}
        for version in versions.split(","):
            key = (request, int(version))
            outcomes[key] = {acls: table.get(acls, table[OTHERS]) for acls in (candidates if key == VALIDATION else acl_sets)}
    return outcomes
