"""The copy of a replica to a node with an empty disk."""

import re
import shutil
from pathlib import Path

from harness.cases import Context, check, check_equal, eventually, test
from harness.cluster import STEADY, Cluster
from suites.settings import alter

BROKER = 4
MIB = 1 << 20
STORED_MIB = 40
TUNING = STEADY + "[tuning.checkpoint]\ninterval_ms = 200\n[tuning.copy]\nbytes_per_second = '1MiB'\n"


@test(timeout=180)
def a_copy_follows_the_dynamic_rate_and_continues_after_a_kill(context: Context) -> None:
    cluster = Cluster(context, tuning=TUNING, groups=1).start()
    cluster.create_topic("orders", 1)
    for _ in range(2 * STORED_MIB):
        cluster.produce("orders", 0, [b"x" * (MIB // 2)])
    node, data = cluster[3], Path(cluster[3].data_dir)

    def wal_was_recycled() -> bool:
        cluster.produce("orders", 0, [b"a reason for another checkpoint"])
        node.kill()
        shutil.rmtree(data)
        node.spawn()
        return bool(node.wait_log("snapshot_fetch", 5))

    eventually(wal_was_recycled, 60, what="the empty node needs a snapshot")
    eventually(lambda: sum(path.stat().st_size for path in data.glob("group-0/partitions/*orders*/*.log")) > 4 * MIB, 60,
               what="the node has copied 4 MiB")
    node.kill()
    check_equal(alter(cluster[1], BROKER, "", "tuning.copy.bytes_per_second", str(200 * MIB)), (0, ""), "the rate is raised")
    node.spawn()
    check(node.wait_log("snapshot_installed", 25), f"the copy ends sooner than at the old rate: {node.log_tail()}")
    fetched = int(re.findall(r"snapshot_installed .*bytes=(\d+)", node.log())[0])
    check(fetched < (STORED_MIB - 1) * MIB, f"the node fetched {fetched} bytes after its restart")
    cluster.stop_all()
    cluster.check_equal_logs()
