"""A reverse mirror makes the old cluster follow the promoted one, and a promoted mirror reports later writes in its source."""

from harness.cases import Context, check_equal, eventually, test
from harness.mirrors import Mirror, check_same_rows, committed, numbered, offsets_of, rows_of, send, try_add_partitions, try_commit, try_delete_topic
from harness.transactions import Transactor
from suites.groups import Member
from suites.mirror import POLICY_VIOLATION, start, try_produce, write
from suites.more_groups import restart


def topic_ids(mirror: Mirror) -> dict[str, bytes]:
    return {each["name"]: each["topic_id"] for each in mirror.target.ask(lambda client: client.call("Metadata", 12, {"topics": None}))["topics"]}


@test(timeout=600)
def topics_continue_in_place_unless_the_old_cluster_has_more_records(context: Context) -> None:
    old, new = start(context, "equal", "ahead", "open", "recreated", target_nodes=3)
    Transactor(old, "aborts").init().send("equal", [0], b"aborted").abort()
    check_equal([try_commit(old, group, "equal", {0: 4, 1: 2}) for group in ("billing", "busy")], [0, 0], "OffsetCommit")
    forward = Mirror(old, new, "forward").create()
    forward.check_copy("equal", "ahead", "open", "recreated")
    forward.check_groups("billing")
    forward("promote", "--force", "--yes", "--gap", "1000")
    for topic in ("equal", "ahead", "open"):
        eventually(lambda topic=topic: min(offsets_of(new, topic)) >= 1010, what="the promotion reaches each partition")
        write(new, topic, "during")
    send(old, "ahead", 1, numbered("lost", 3))
    unfinished = Transactor(old, "unfinished").init().send("open", [0], b"open")
    forward.await_report(lambda status: status["written_topics"] == ["ahead", "open"], "the later writes are reported")
    forward("delete")

    check_equal([try_add_partitions(new, "equal", 3), try_delete_topic(new, "recreated")], [0, 0], "the changes of the topics")
    for topic in ("recreated", "added"):
        new.create_topic(topic, 1)
        write(new, topic, "during")
    eventually(lambda: [try_commit(new, group, "equal", {0: 1015}) for group in ("billing", "busy")] == [0, 0], what="OffsetCommit")
    check_equal(try_commit(old, "only-old", "equal", {0: 7}), 0, "OffsetCommit")
    member = Member(old.bootstrap, "busy", ["equal"])
    eventually(lambda: member.received, what="the consumer group has a member in the old cluster")

    back = Mirror(new, old, "back")
    ids, lost = topic_ids(back), rows_of(old, "ahead")[1]
    back.create("--reverse")
    check_equal(back.await_stop("ahead", "only this cluster has the offsets 10 to 12.*resync")["partitions"], [1], "the stopped partitions")
    back.await_stop("open", "only this cluster has the offsets 10 to")
    unfinished.abort()
    restart(old[1])
    back.await_stop("ahead", "offsets 10 to 12")
    back.check_copy("equal", "added")
    check_equal((rows_of(old, "ahead")[1], try_produce(old, "ahead", 1), try_produce(old, "equal")), (lost, POLICY_VIOLATION, POLICY_VIOLATION),
                "the records that only the old cluster has, and two writes")
    check_equal(committed(old, "billing"), {("equal", 0): (4, ""), ("equal", 1): (2, "")}, "the offsets while partitions are stopped")

    for topic in ("ahead", "open"):
        back("resync", "--topic", topic, "--yes")
    back.check_copy("ahead", "open")
    back.check_groups("billing")
    back.await_obstacles("topic recreated: .*already exists", "group busy: a client uses")
    member.stop()
    check_equal(try_delete_topic(old, "recreated"), 0, "the deletion of the old topic")
    back.check_copy("recreated")
    back.check_groups("busy")
    check_equal((topic_ids(back)["equal"], committed(old, "only-old")), (ids["equal"], {("equal", 0): (7, "")}), "what stays in place")
    back.promote()
    back("delete")

    eventually(lambda: try_produce(old, "equal", 2) == 0 and try_commit(old, "billing", "equal", {0: 1020}) == 0, what="the old cluster is writable")
    ids = topic_ids(forward)
    forward.create("--reverse").check_copy("equal", "added")
    forward.check_groups("billing")
    check_same_rows(rows_of(new, "equal"), rows_of(old, "equal"), "the topic after both switches")
    check_equal(topic_ids(forward), ids, "the topic ids of the standby")
