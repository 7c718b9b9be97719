"""A node never starts a new cluster where it should have data, and the manual's backup commands work on mount points."""

import os
import re
import subprocess
from pathlib import Path

from harness.cases import Context, check, check_equal, eventually, test
from harness.cluster import Cluster
from harness.disk import SmallDisk
from harness.esctl import Esctl, numbered
from harness.server import Escd, free_ports, run_to_end

OPTIONS = ("--profile", "ci", "--cores", "1", "--admin", "127.0.0.1:0")
MANUAL = Path(__file__).resolve().parents[3] / "docs" / "operations.md"


def run(*command: object) -> None:
    subprocess.run([str(word) for word in command], check=True, capture_output=True)


def node_with_records(context: Context, directory: Path) -> Escd:
    """Returns the stopped node."""
    node = Escd(context.escd, directory, context.dir / "escd.log")
    context.servers.append(node)
    esctl = Esctl(context, "-b", node.start(*OPTIONS).bootstrap)
    esctl("topic", "create", "orders")
    esctl("topic", "produce", "orders", stdin=numbered(0, 100))
    node.stop()
    return node


def check_records(context: Context, node: Escd) -> None:
    check_equal(Esctl(context, "-b", node.start(*OPTIONS).bootstrap)("topic", "consume", "orders").encode(), numbered(0, 100), "the records")
    node.stop()


def refusal(node: Escd, *arguments: str) -> str:
    code, _, errors = run_to_end(*node.command(*arguments))
    check_equal(code, 1, f"the exit code: {errors}")
    return str(errors)


def replace(disk: SmallDisk) -> None:
    run("umount", disk.path)
    run("mkfs.ext4", "-q", "-F", disk.image)
    run(*disk.mount_command())


@test()
def a_node_does_not_start_without_its_disk(context: Context) -> None:
    disk = SmallDisk(context, 600)
    node = node_with_records(context, disk.path / "escd")
    run("umount", disk.path)
    check(f"on a disk at {disk.path}, where nothing is mounted" in refusal(node, *OPTIONS), "the cause")
    run(*disk.mount_command())
    check_records(context, node)

    run("rm", "-r", node.data_dir)
    node = node_with_records(context, disk.path / "escd")  # the operator has deleted the data on purpose
    replace(disk)
    record = re.search(r"on another file system.* delete (\S+)\"", refusal(node, *OPTIONS))
    assert record
    os.unlink(record[1])
    node_with_records(context, disk.path / "escd")


@test()
def a_member_stops_without_its_disk_and_resynchronizes_a_new_one_but_starts_no_cluster_on_it(context: Context) -> None:
    disk = SmallDisk(context, 900)
    cluster = Cluster(context, groups=1, data_dirs={3: disk.path}).start()
    esctl = Esctl(context, "-b", cluster.bootstrap)
    esctl("topic", "create", "orders")
    cluster[3].stop()
    run("umount", disk.path)
    check("where nothing is mounted" in refusal(cluster[3]), "the cause")
    run(*disk.mount_command())
    replace(disk)
    cluster[3].start()
    eventually(lambda: subprocess.run([*esctl.command, "cluster", "status"], capture_output=True, check=False).returncode == 0, 60, 0.3, "health")

    for node in cluster.nodes:
        node.stop()
    run("rm", "-r", cluster[1].data_dir, cluster[2].data_dir)
    replace(disk)
    for node in cluster.nodes:
        node.spawn()
    check(cluster[3].wait_log("disk_replaced"), "the node does not say why it waits")
    check(cluster[1].wait_log("group_waits", 30), f"the others do not wait: {cluster[1].log_tail()}")
    check(not any(node.serves() for node in cluster.nodes), "an empty cluster has started")


@test()
def a_misplaced_restore_stops_the_node_and_the_manuals_commands_repair_it(context: Context) -> None:
    disk = SmallDisk(context, 600)
    link, backups = context.dir / "link", context.dir / "backups"
    link.symlink_to(disk.path)
    backups.mkdir()
    node = node_with_records(context, link)

    def follow(heading: str, name: str = "") -> int:
        block = MANUAL.read_text().partition(heading)[2].partition("```sh\n")[2].partition("```")[0]
        script = re.sub(r".*(systemctl|esctl).*\n|sudo ", "", block).replace("/var/lib/escd", str(link))
        script = script.replace("/var/backups", str(backups)).replace("escd-YYYY-MM-DD-HHMMSS", name)
        return subprocess.run(["bash", "-c", script], capture_output=True, check=False).returncode

    check_equal(follow("## Back up and restore"), 0, "the backup")
    backup = next(backups.iterdir())
    check(follow("### Restore a single-node installation", "mistyped") != 0, "a restore of nothing succeeds")
    check_records(context, node)
    run("find", disk.path, "-mindepth", "1", "-delete")
    run("cp", "-a", backup, disk.path)
    check(f"its subdirectory {link / backup.name} does" in refusal(node, *OPTIONS), "the cause")
    for _ in range(2):
        check_equal(follow("### Restore a single-node installation", backup.name), 0, "the restore")
        check_records(context, node)


@test()
def a_tmpfs_needs_an_explicit_setting(context: Context) -> None:
    disk = SmallDisk(context, 16)
    run("mount", "-t", "tmpfs", "tmpfs", disk.path)
    os.environ.pop("ESCD_ALLOW_VOLATILE_STORAGE", None)
    node = Escd(context.escd, disk.path, context.dir / "escd.log")
    context.servers.append(node)
    node.port = free_ports(1)[0]
    check("allow_volatile_storage" in refusal(node, *OPTIONS), "the remedy")
    for _ in range(2):
        node.start(*OPTIONS, "--set", "allow_volatile_storage=true").stop()
        run("mount", "-t", "tmpfs", "tmpfs", disk.path)
