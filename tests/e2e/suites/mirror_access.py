"""A mirror copies ACLs, quotas and users on request."""

from typing import Any

from harness.cases import Context, check, check_equal, eventually, test
from harness.cluster import Cluster
from harness.esctl import Esctl
from harness.mirrors import Mirror, Site, committed, scram, topics_of, try_commit
from suites.logins import change, login_code
from suites.mirror import listed, start, write
from suites.more_groups import restart

AUTHENTICATION_FAILED = 58


def administer(site: Cluster, *words: str) -> Any:
    return Esctl(site.context).json(*words, "--socket", site[1].own_socket)


def entries(site: Cluster, *kinds: str) -> list[Any]:
    return [administer(site, kind, "list") for kind in kinds]


def await_equal(mirror: Mirror, *kinds: str) -> None:
    eventually(lambda: entries(mirror.target, *kinds) == entries(mirror.source, *kinds), 60, 0.3, f"the entries of {kinds} are equal")


def enforce_acls(source: Site, target: Site) -> None:
    """Also creates the credentials `reader` and `root`, of which only `root` is an administrator."""
    for user, options in (("reader", ()), ("root", ("--administrator",))):
        change(source[1], source.context, "create", user, *options, password=f"{user}-password")
        target.write_credentials(user, source.bootstrap, "security.protocol=SASL_PLAINTEXT", *scram(user, f"{user}-password"))
    administer(source, "acl", "allow", "reader", "read,describe-configs", "--topic", "*")
    administer(source, "config", "set", "kafka.authorization=on")
    source[1].needs_login = True


@test(timeout=400)
def acls_quotas_and_users_follow_the_source_until_the_promotion(context: Context) -> None:
    source, target = Site(context, "source", more="[audit]\nlog = true\n").start(), Site(context, "target", 3).start()
    source.create_topic("orders", 1)
    enforce_acls(source, target)
    change(source[1], context, "create", "ann", password="first")
    for site in (source, target):
        change(site[1], context, "create", "both", password=site.cluster_id)
    administer(source, "acl", "allow", "reader", "describe,describe-configs", "--cluster")
    administer(source, "acl", "allow", "ann", "read", "--topic", "o*", "--host", "10.0.0.0/8")
    administer(source, "quota", "set", "--user", "ann", "producer_byte_rate=1000")
    mirror = Mirror(source, target)
    mirror.fails("administrator", "create", "--from", source.bootstrap, "--open", "--credentials", "reader", "--users")
    mirror.fails("Alter on the source", "create", "--from", source.bootstrap, "--open", "--credentials", "reader", "--reverse")
    check_equal(listed(target), {}, "the mirrors after failed creations")
    mirror.create("--credentials", "reader", "--acls").check_copy("orders")
    await_equal(mirror, "acl", "quota")

    before = entries(target, "acl")
    administer(source, "acl", "deny", "Group:interns", "read", "--topic", "orders")
    administer(source, "acl", "allow", "*", "read", "--topic", "orders")
    mirror.await_obstacles("mirror main: .*cannot enforce DENY Read on topic orders for Group:interns.*--users")
    check_equal((len(mirror("status")["security_problems"]), entries(target, "acl")), (1, before), "the problems and the ACLs without the DENY")

    mirror("alter", "--users", "--credentials", "root")
    await_equal(mirror, "acl")
    mirror.await_report(lambda status: not status["security_problems"] and any("user both" in note for note in status["setting_notes"]), "a note")
    check_equal([login_code(target[1], *login) for login in (("ann", "first"), ("both", "target"), ("both", "source"), ("root", "root-password"))],
                [0, 0, AUTHENTICATION_FAILED, AUTHENTICATION_FAILED], "the results of authentication")

    restart(target[target.reigns()[0][1]])
    change(source[1], context, "password", "ann", password="second")
    change(source[1], context, "delete", "reader")
    administer(source, "acl", "remove", "*", "read", "--topic", "orders")
    administer(source, "quota", "set", "--ip", "::1", "connection_creation_rate=5")
    mirror.promote()
    await_equal(mirror, "acl", "quota")
    eventually(lambda: [login_code(target[1], *login) for login in (("ann", "second"), ("reader", "reader-password"))] == [0, AUTHENTICATION_FAILED],
               what="the changed and the deleted user")
    before = entries(target, "acl", "quota")
    mirror("delete")
    check_equal(entries(target, "acl", "quota"), before, "the entries after the deletion of the mirror")
    check("act=export_users result=done" in source[1].log(False), "the source has not audited the export")


@test(timeout=400)
def a_revoked_permission_of_the_mirror_is_reported_and_removes_nothing(context: Context) -> None:
    source, target = start(context, "orders")
    check_equal([try_commit(source, "billing", "orders", {0: 4})], [0], "OffsetCommit")
    enforce_acls(source, target)
    on_group, on_cluster = ("reader", "describe", "--group", "billing"), ("reader", "describe,describe-configs", "--cluster")
    mirror = Mirror(source, target)
    mirror.fails("Describe on the cluster", "create", "--from", source.bootstrap, "--open", "--credentials", "reader", "--acls")
    for acl in (on_group, on_cluster):
        administer(source, "acl", "allow", *acl)
    mirror.create("--credentials", "reader", "--acls").check_groups("billing")
    check_equal(try_commit(target, "local", "orders", {0: 1}), 0, "OffsetCommit")
    copied = entries(target, "acl")

    administer(source, "acl", "remove", *on_cluster)
    administer(source, "acl", "remove", *on_group)
    status = mirror.await_report(lambda status: status["security_problems"] and status["not_copied"], "both problems are reported")
    check_equal([each["name"] for each in status["not_copied"]], ["billing"], "the hidden consumer groups")
    source.create_topic("secret", 1)
    write(source, "orders", "second")
    mirror.check_copy("orders")
    mirror.await_obstacles("mirror main: .*topic secret: cannot read the source's ACLs")
    check_equal((topics_of(target), committed(target, "billing")), ({"orders"}, {("orders", 0): (4, "")}), "the topics and the offsets")
    check_equal(entries(target, "acl"), copied, "the ACLs while the source hides them")

    for acl in (on_group, on_cluster):
        administer(source, "acl", "allow", *acl)
    mirror.promote()
    check_equal((topics_of(target), entries(target, "acl")), ({"orders", "secret"}, copied), "the topics and the ACLs")
