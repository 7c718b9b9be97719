"""`esctl user import` copies ACLs and quotas, and never grants more than the source, which is escd or a real Kafka."""

import json

from harness.cases import Context, check, check_equal, eventually, test
from harness.kafka import real_kafka
from harness.protocol import RawClient
from suites.logins import change, esctl, properties

TOPIC, LITERAL, READ, DENY, ALLOW = 2, 3, 3, 2, 3


def create_acls(client: RawClient, *acls: tuple[int, str, str, str]) -> list[int]:
    """Each ACL is (permission, principal, host, topic), for Read. Returns the error codes."""
    creations = [{"resource_type": TOPIC, "resource_name": topic, "resource_pattern_type": LITERAL, "principal": principal, "host": host,
                  "operation": READ, "permission_type": permission} for permission, principal, host, topic in acls]
    return [result["error_code"] for result in client.call("CreateAcls", 1, {"creations": creations})["results"]]


class Migration:
    def __init__(self, context: Context, *acls: tuple[int, str, str, str]) -> None:
        self.context, self.source, self.target = context, context.start(name="source"), context.start()
        change(self.source, context, "create", "root", "--administrator", password="old")
        with RawClient(self.source.port) as client:
            client.log_in("root", "old")
            check_equal(set(create_acls(client, *acls)), {0}, "the source stores the ACLs")

    def run(self, succeeds: bool = True) -> str:
        return esctl(self.context, "user", "--socket", self.target.own_socket, "import", "--from", self.source.bootstrap,
                     "--from-config", properties(self.context, "root", "old"), succeeds=succeeds)

    def listed(self, command: str) -> list:
        [items] = json.loads(esctl(self.context, "--output", "json", command, "--socket", self.target.own_socket, "list")).values()
        return items


@test()
def a_failed_connection_to_the_source_names_its_option(context: Context) -> None:
    source = context.start()
    settings = context.dir / "source.properties"
    settings.write_text("security.protocol=SSL\n")
    errors = esctl(context, "user", "import", "--from", source.bootstrap, "--from-config", str(settings), succeeds=False)
    check("--from-config" in errors and "--command-config" not in errors, errors)


@test()
def a_deny_for_a_range_and_quotas_are_imported(context: Context) -> None:
    migration = Migration(context, (ALLOW, "User:ann", "*", "salaries"), (DENY, "User:ann", "127.0.0.0/8", "salaries"))
    for node, *quota in ((migration.source, "--user", "ann", "producer_byte_rate=2000", "consumer_byte_rate=2000"),
                         (migration.source, "--ip", "*", "connection_creation_rate=500"),
                         (migration.target, "--user", "ann", "producer_byte_rate=1000")):
        esctl(context, "quota", "--socket", node.own_socket, "set", *quota)
    for _ in range(2):
        output = migration.run()
        check("does not enforce ACLs yet" in output and "already has a lower value" in output, output)
        check_equal([(acl["rule"], acl["host"]) for acl in migration.listed("acl")], [("allow", "*"), ("deny", "127.0.0.0/8")], "ACLs")
        check_equal(migration.listed("quota"), [{"entity": {"user": "ann"}, "quotas": {"consumer_byte_rate": 2000, "producer_byte_rate": 1000}},
                                                {"entity": {"ip": None}, "quotas": {"connection_creation_rate": 500}}], "quotas")


@test()
def nothing_is_imported_if_a_deny_cannot_be_enforced(context: Context) -> None:
    migration = Migration(context, (ALLOW, "User:*", "*", "salaries"), (DENY, "Role:intern", "*", "salaries"))
    output = migration.run(succeeds=False)
    check("DENY Read on topic salaries for Role:intern" in output, output)
    check_equal(migration.listed("acl") + migration.listed("user"), [], "ACLs and users")


@test()
def locked_users_stay_locked(context: Context) -> None:
    """An earlier import has created one of them at the target."""
    migration = Migration(context, (ALLOW, "User:*", "*", "salaries"))
    change(migration.source, context, "create", "ann", password="old")
    migration.run()
    change(migration.source, context, "create", "bob", password="old")
    for user in ("ann", "bob"):
        change(migration.source, context, "alter", user, "--lock")
    check_equal(migration.run().count("locked, as at the source"), 2, "the reported locks")
    check_equal({each["user"]: each["locked"] for each in migration.listed("user")}, {"ann": True, "bob": True, "root": False}, "the locks")


@test()
def more_acls_than_fit_into_one_request_are_imported(context: Context) -> None:
    migration = Migration(context, *((ALLOW, f"User:{number:0200}", "*", "t" * 240) for number in range(2500)))
    migration.run()
    check_equal(len(migration.listed("acl")), 2500, "ACLs")


@test(timeout=400, long_only=True)
def esctl_lists_and_imports_the_acls_of_a_real_kafka(context: Context) -> None:
    """Kafka closes the connection if esctl sends a request that only escd knows."""
    settings: dict[str, object] = {"authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
                                   "super.users": "User:ANONYMOUS"}
    target = context.start()
    with real_kafka(context.dir, 1, settings) as ports:
        source = f"127.0.0.1:{ports[0]}"
        with RawClient(ports[0]) as client:
            acls = ((ALLOW, "User:ann", "*", "salaries"), (DENY, "User:ann", "127.0.0.0/8", "salaries"))
            check_equal(create_acls(client, *acls), [0, 0], "Kafka stores the ACLs")
        esctl(context, "--bootstrap", source, "quota", "set", "--user", "ann", "producer_byte_rate=2000")
        eventually(lambda: "ann" in esctl(context, "--bootstrap", source, "quota", "list"), what="Kafka applies the quota")
        listed = esctl(context, "--bootstrap", source, "--output", "json", "acl", "list", "--user", "ann")
        report = json.loads(esctl(context, "--output", "json", "user", "--socket", target.own_socket, "import", "--from", source))
    check_equal([report["rules"], report["quotas"], report["left_out"]], [2, 1, []], "the report")
    check_equal(esctl(context, "--output", "json", "acl", "--socket", target.own_socket, "list"), listed, "the imported ACLs")
