"""Users, ACLs and quotas. The cluster does not enforce these ACLs, and no client of a test is subject to these quotas."""

from typing import Any

from ..cases import check, eventually
from ..cluster import Cluster, Node
from ..esctl import Esctl
from .common import MOVING, NOT_CONTROLLER, Contents, administer, await_equal

PASSWORD = "open sesame"
ANY, TOPIC, GROUP, CLUSTER, TRANSACTIONAL_ID = 1, 2, 3, 4, 5
LITERAL, PREFIXED = 3, 4
ALL, READ, WRITE, DESCRIBE = 2, 3, 4, 8
DENY, ALLOW = 2, 3
ACL_FIELDS = ("resource_type", "resource_name", "resource_pattern_type", "principal", "host", "operation", "permission_type")


def change(cluster: Cluster, api: str, body: dict[str, Any], results: str) -> None:
    def is_changed() -> bool:
        answers = administer(cluster.alive()[0], api, 1, body)[results]
        codes = {each["error_code"] for each in answers}
        check(codes <= {0, NOT_CONTROLLER, *MOVING}, f"{api}: {answers}")
        return codes == {0}

    eventually(is_changed, what=f"{api} succeeds")


def create_user(cluster: Cluster, name: str, *options: str) -> None:
    file = cluster.context.dir / "password"
    file.write_text(f"{PASSWORD}\n")
    Esctl(cluster.context)("user", "--socket", cluster.alive()[0].own_socket, "create", name, "--password-file", str(file), *options)


def roles_at(cluster: Cluster, node: Node, user: str) -> list[Any]:
    users = Esctl(cluster.context).json("user", "--socket", node.own_socket, "list")["users"]
    return next(([each["administrator"], each["groups"]] for each in users if each["user"] == user), [])


def authenticate(node: Node, user: str, password: str) -> int:
    with node.connect() as client:
        return int(client.log_in(user, password))


def write_users(cluster: Cluster, name: str, level: int) -> Contents:
    user, administrator = f"{name}.user", f"{name}.administrator"
    groups = [f"{name}.team"] if level >= 4 else []
    create_user(cluster, user, *(f"--add-group={group}" for group in groups))
    create_user(cluster, administrator, "--administrator")
    return {"users": dict.fromkeys((user, administrator), PASSWORD), "roles": {user: [False, groups], administrator: [True, []]}}


def write_acls(cluster: Cluster, name: str, level: int) -> Contents:
    user = f"User:{name}.user"
    acls = [[TOPIC, f"{name}.", PREFIXED, user, "*", READ, ALLOW], [TOPIC, f"{name}.set", LITERAL, user, "192.0.2.1", ALL, DENY],
            [GROUP, "*", LITERAL, user, "*", READ, ALLOW], [CLUSTER, "kafka-cluster", LITERAL, user, "*", DESCRIBE, ALLOW],
            [TRANSACTIONAL_ID, name, LITERAL, user, "*", WRITE, ALLOW]]
    if level >= 4:
        acls += [[TOPIC, name, LITERAL, f"Group:{name}.team", "192.0.2.0/24", WRITE, ALLOW]]
    change(cluster, "CreateAcls", {"creations": [dict(zip(ACL_FIELDS, acl, strict=True)) for acl in acls]}, "results")
    return {"acls": {principal: sorted(acl for acl in acls if acl[3] == principal) for principal in {str(acl[3]) for acl in acls}}}


def acls_at(node: Node, principal: str) -> list[Any]:
    answer = administer(node, "DescribeAcls", 1, {
        "resource_type_filter": ANY, "resource_name_filter": None, "pattern_type_filter": ANY, "principal_filter": principal,
        "host_filter": None, "operation": ANY, "permission_type": ANY})
    return sorted([resource["resource_type"], resource["resource_name"], resource["pattern_type"], *(acl[key] for key in ACL_FIELDS[3:])]
                  for resource in answer["resources"] for acl in resource["acls"])


def write_quotas(cluster: Cluster, name: str, serial: int) -> Contents:
    """The name None stands for the default entity."""
    quotas: list[Any] = [[{"user": f"{name}.user"}, {"producer_byte_rate": 1_000_000, "consumer_byte_rate": 2_000_000}],
                         [{"user": f"{name}.user", "client-id": None}, {"request_percentage": 12.5}],
                         [{"client-id": name}, {"producer_byte_rate": 3_000_000}],
                         [{"ip": f"192.0.2.{serial + 1}"}, {"connection_creation_rate": 40}]]
    entries = [{"entity": [{"entity_type": kind, "entity_name": value} for kind, value in entity.items()],
                "ops": [{"key": key, "value": value} for key, value in values.items()]} for entity, values in quotas]
    change(cluster, "AlterClientQuotas", {"entries": entries}, "entries")
    return {"quotas": quotas}


def quota_at(node: Node, entity: dict[str, str | None]) -> list[dict[str, float]]:
    components = [{"entity_type": kind, "match_type": int(name is None), "match": name} for kind, name in entity.items()]
    entries = administer(node, "DescribeClientQuotas", 1, {"components": components, "strict": True})["entries"]
    return [{each["key"]: each["value"] for each in entry["values"]} for entry in entries or []]


def write(cluster: Cluster, name: str, level: int, serial: int) -> Contents:
    return write_users(cluster, name, level) | write_acls(cluster, name, level) | write_quotas(cluster, name, serial) if level >= 3 else {}


def verify(cluster: Cluster, contents: Contents) -> None:
    for node in cluster.alive():
        for user, password in contents.get("users", {}).items():
            await_equal(0, f"the authentication of {user} on node {node.number}", authenticate, node, user, password)
        for principal, acls in contents.get("acls", {}).items():
            await_equal(acls, f"the ACLs of {principal} on node {node.number}", acls_at, node, principal)
        for entity, values in contents.get("quotas", []):
            await_equal([values], f"the quotas of {entity} on node {node.number}", quota_at, node, entity)
    for user, roles in contents.get("roles", {}).items():
        await_equal(roles, f"the role and the user groups of {user}", roles_at, cluster, cluster.alive()[-1], user)
