"""A node starts where io_uring is forbidden, says what that costs, and keeps its promises about durability."""

import errno
import json
import platform
from typing import Any

from harness.cases import Context, check, check_equal, test
from harness.cluster import Cluster, Load
from harness.esctl import Esctl
from harness.seccomp import IO_URING_CALLS, forbid_io_uring
from harness.server import run_to_end
from suites import chaos, disk_faults


def doctor(context: Context, *options: str, prefix: tuple[str, ...] = ()) -> tuple[int, dict[str, Any]]:
    """Returns the exit code and the findings by subject."""
    code, out, _ = run_to_end(*prefix, context.escd, "doctor", "--data", str(context.dir / "data"), "--kafka", "127.0.0.1:0",
                              "--output", "json", *options)
    return code, {finding["subject"]: finding for finding in json.loads(out)}


@test()
def the_probe_decides_and_not_the_version_of_the_kernel(context: Context) -> None:
    code, findings = doctor(context, prefix=("setarch", platform.machine(), "--uname-2.6"))
    check(findings["kernel"]["says"].startswith("Linux 2.6"), findings["kernel"])
    check_equal((findings["io_uring"]["says"], code == 1), ("works", False), "io_uring, and whether the start would fail")
    forbid_io_uring(calls=IO_URING_CALLS[1:2])
    check_equal(doctor(context)[1]["io_uring"]["grade"], "advice", "the grade if only io_uring_enter is forbidden")


@test()
def the_latency_profile_forbids_the_fallback(context: Context) -> None:
    forbid_io_uring(errno.ENOSYS)
    code, findings = doctor(context, "--profile", "latency")
    check_equal((code, findings["io_uring"]["grade"]), (1, "failure"), "the exit code and the grade")
    code, _, errors = run_to_end(context.escd, "--data", str(context.dir / "data"), "--kafka", "127.0.0.1:0", "--set", "tuning.io_backend=io_uring")
    check(code == 1 and "cannot_start" in errors and "seccomp" in errors and "tuning.io_backend" in errors, f"{code}: {errors}")


@test()
def a_cluster_falls_back_with_one_warning_and_fails_over(context: Context) -> None:
    cluster = Cluster(context)
    cluster[1].spawn()
    forbid_io_uring()
    for number in (2, 3):
        cluster[number].spawn()
    for node in cluster.nodes:
        node.wait_ready()
    cluster.balance()
    check_equal([node.log().count("io_uring_unavailable") for node in cluster.nodes], [0, 1, 1], "the warnings of each node")
    load = Load(cluster, retries=True)
    status = Esctl(context, "-b", cluster.bootstrap).json("cluster", "status")
    check_equal([node["io_backend"] for node in status["nodes"]], ["io_uring", "epoll", "epoll"], "the backends")
    check(any("epoll" in note and "CPU time" in note for note in status["notes"]), status["notes"])
    cluster[1].kill()
    load.wait_progress(more=200)
    cluster[1].start()
    load.finish()


@test(timeout=600)
def no_acknowledged_record_is_lost_in_kills(context: Context) -> None:
    forbid_io_uring()
    chaos.kill_rounds(context, 100 if context.long else 10, [])


@test()
def what_was_acknowledged_is_on_the_device_when_it_fails(context: Context) -> None:
    forbid_io_uring()
    disk_faults.what_was_acknowledged_is_on_the_device_when_it_fails(context)


@test()
def large_direct_appends_are_on_the_device_when_it_fails(context: Context) -> None:
    forbid_io_uring()
    disk_faults.large_direct_appends_are_on_the_device_when_it_fails(context)


@test()
def a_segment_that_cannot_be_synced_costs_nothing(context: Context) -> None:
    forbid_io_uring()
    disk_faults.a_segment_that_cannot_be_synced_costs_nothing(context)


@test()
def a_full_disk_rejects_producers_and_recovers(context: Context) -> None:
    forbid_io_uring()
    disk_faults.a_full_disk_refuses_producers_retriably_and_recovers_by_itself(context)
