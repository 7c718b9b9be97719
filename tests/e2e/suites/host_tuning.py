"""Tests `escd tune`. Every command that writes uses --root, and the copy links only to a test's own loop device or network namespace."""

import fcntl
import itertools
import json
import os
import shutil
import signal
import subprocess
from collections.abc import Iterator
from pathlib import Path

from harness.cases import Context, Skip, check, check_equal, eventually, test
from harness.disk import FrailDisk, SmallDisk
from harness.exposition import Exposition
from harness.host_copy import JOURNAL, HostCopy, only
from harness.namespaces import Network, run
from harness.server import run_to_end
from harness.web import Web, web_port

GRUB = "etc/default/grub.d/escd-tune.cfg"
COMPACTION = "proc/sys/vm/compaction_proactiveness"
SLOW_START = "proc/sys/net/ipv4/tcp_slow_start_after_idle"
CARD_IRQ = "proc/irq/31/smp_affinity_list"


def new_host(context: Context, data: Path | None = None) -> HostCopy:
    return HostCopy(context.escd, context.dir / "host", data or context.dir / "data")


@test()
def undo_restores_every_value(context: Context) -> None:
    host = new_host(context)
    before = host.snapshot()
    plan = host.tune("plan", "--boot")
    check(not host.tune("status") and not host.differences(before) and not (host.root / "var").exists(), "plan or status has written")
    changes = {name for name, setting in plan.items() if setting["state"] == "change"}
    check(all(plan[name]["reason"] and plan[name]["effect"] for name in changes), "a change has no explanation")
    check_equal([name for name in plan if plan[name]["needs_reboot"]], ["kernel parameters"], "settings that need a reboot")
    check_equal([plan[name]["state"] for name in ("net.core.wmem_max", "net.core.somaxconn", "nvme0n1 write cache", "init_on_alloc")],
                ["unavailable", "ok", "info", "info"], "a missing setting, a higher limit, and reported settings")
    check_equal({name for name, each in host.tune("apply", "--boot").items() if each["state"] == "changed"}, changes, "the changes")
    check_equal(len(host.differences(before)), len(changes), "changed files")
    for path, value in {CARD_IRQ: "0,4", "proc/irq/30/smp_affinity_list": "0-7", "sys/devices/virtual/workqueue/cpumask": "11",
                        "sys/block/nvme0n1/queue/scheduler": "[none] mq-deadline", "sys/block/nvme0n1/queue/write_cache": "write back",
                        "proc/sys/net/ipv4/tcp_rmem": "4096\t131072\t16777216", "sys/class/net/eth0/queues/rx-0/rps_cpus": "10"}.items():
        check_equal(host.read(path), value, path)
    check("isolcpus=managed_irq,domain,1-3,5-7 nohz_full=1-3,5-7" in host.read(GRUB), host.read(GRUB))
    check_equal(list(host.tune("apply", "--boot")), ["reboot"], "the report of a second apply")
    check_equal(host.read("calls").splitlines()[1:],
                ["update-grub", "systemctl --no-block try-restart irqbalance.service", "systemctl --no-block start fstrim.timer"], "programs")
    host.tune("status")
    check_equal(set(host.tune("undo")), changes, "restored settings")
    check_equal((host.tune("undo"), host.tune("apply", "--repeat"), host.differences(before)), ({}, {}, []), "after the undo")


@test()
def settings_follow_the_profile_the_placement_and_the_options(context: Context) -> None:
    host = new_host(context)
    before = host.snapshot()
    host.tune("apply")
    check(not (host.root / GRUB).exists(), "kernel parameters without --boot")
    host.write("proc/irq/30/effective_affinity_list", "3")
    host.tune("status", code=10)
    host.tune("apply", "--boot", "--profile", "throughput")
    check_equal(host.read(CARD_IRQ), "3,7", "the housekeeping CPUs follow the disk's interrupt")
    check('domain,1-3,5-7"' in host.read(GRUB), host.read(GRUB))
    host.write("proc/irq/30/effective_affinity_list", "0")
    host.tune("apply", "--profile", "laptop", "--without", "network", "--without", "disk,clock")
    check_equal(host.differences(before), ["sys/kernel/mm/transparent_hugepage/enabled"], "the changes on a shared machine")
    host.tune("status")


@test()
def status_reports_drift_and_undo_keeps_foreign_values(context: Context) -> None:
    host = new_host(context)
    host.tune("apply")
    host.write(COMPACTION, "7")
    host.write("proc/sys/net/core/rmem_max", "99999999")
    host.write("sys/kernel/irq/31/actions", "another-device")
    host.interrupt(40, "new", 1)
    check_equal(list(host.tune("status", code=10)), ["IRQ 40 (new)", "vm.compaction_proactiveness"], "drift")
    host.write("etc/escd/escd.toml", "undo needs no configuration")
    report = host.tune("undo")
    check_equal((report["vm.compaction_proactiveness"]["state"], host.read(COMPACTION)), ("kept", "7"), "a foreign value")
    check_equal((report["IRQ 31 (eth0-rx-0)"]["state"], host.read(CARD_IRQ)), ("gone", "0,4"), "a reused number")


@test()
def a_reboot_may_rename_disks_and_interrupts(context: Context) -> None:
    host = new_host(context)
    files = host.snapshot("etc")
    for repeated in (True, False):
        host.boot()
        host.tune("apply", "--boot", "--without", "network")
        host.boot(disk="nvme1n1", disk_irq=31, card_irq=30)
        host.write("sys/devices/system/cpu/isolated", "1-3,5-7")
        host.write("proc/cmdline", "isolcpus=managed_irq,domain,1-3,5-7 nohz_full=1-3,5-7")
        host.write(COMPACTION, "0")
        host.write("proc/sys/vm/min_free_kbytes", "70000")
        booted = host.snapshot("sys", "proc")
        host.tune("status", code=10)
        if repeated:
            report = host.tune("apply", "--repeat")
            check({"nvme1n1 scheduler", "IRQ 30 (eth0-rx-0)"} <= set(report) and "kernel parameters" not in report, str(report))
            check_equal((host.read(SLOW_START), host.tune("status")), ("1", {}), "the omitted group, and drift")
        host.tune("undo")
        check_equal(host.differences(files | booted), [], "differences from this boot's values")


def crashes(host: HostCopy, prepare: list[str], *command: str) -> Iterator[str]:
    """Kills the command before each of its writes and directory changes, and after each of the latter."""
    for call in ("write", "fsync", "/^rename", "/^unlink", "/^symlink"):
        for count in itertools.count(1):
            host.tune(*prepare)
            code, _, errors = run_to_end("strace", "-o/dev/null", f"--inject={call}:signal=KILL:when={count}", *host.command(*command),
                                         env={"ASAN_OPTIONS": "detect_leaks=0"})
            if code != -signal.SIGKILL:
                check_equal(code, 0, errors)
                break
            yield f"{command[0]} killed at {call} {count}"


@test(timeout=600)
def a_crash_at_any_step_loses_no_old_value(context: Context) -> None:
    if shutil.which("strace") is None:
        raise Skip("needs strace")
    host = new_host(context)
    host.hook("update-grub", f"cat {GRUB} >etc/boot-menu 2>/dev/null; true")
    (host.root / "etc/boot-menu").touch()
    for driver in host.root.glob("sys/devices/system/cpu/cpu[1-7]/cpu*"):
        shutil.rmtree(driver)
    apply = ["apply", "--boot", "--cores=3", only("cpu", "interrupts", "disk")]
    before = host.snapshot()
    host.tune(*apply)
    tuned = host.snapshot()
    for step in crashes(host, ["undo"], *apply):
        host.tune(*apply)
        check_equal(host.differences(tuned), [], step)
    count = 0
    for step in itertools.chain(crashes(host, ["undo"], *apply), crashes(host, apply, "undo"),
                                crashes(host, apply, "apply", "--boot", "--cores=1", only("cpu", "interrupts"))):
        host.tune("undo")
        check_equal(host.differences(before), [], step)
        count += 1
    check(count > 50, f"only {count} crashes")
    context.note(f"{count} crashes were undone")


@test()
def a_failed_step_is_reported_and_retried(context: Context) -> None:
    host = new_host(context)
    before = host.snapshot()
    host.hook("update-grub", "echo no JSON; exit 1")
    check_equal(host.tune("apply", "--boot", code=1)["kernel parameters"]["state"], "failed", "apply")
    host.tune("status", code=10)
    host.tune("undo", code=1)
    host.tune("status", code=10)
    host.hook("update-grub")
    host.tune("apply", "--repeat")
    check_equal((host.differences(before), host.read("calls").count("update-grub")), ([], 3), "the next boot finishes the undo")


@test()
def concurrent_commands_wait_for_each_other(context: Context) -> None:
    host = new_host(context)
    before = host.snapshot()
    host.tune("undo")
    with open((host.root / JOURNAL).with_name("lock")) as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        waiting = [subprocess.Popen(host.command(name), stdout=subprocess.DEVNULL, stderr=subprocess.PIPE) for name in ("apply", "undo", "apply") * 2]
        check(all(each.stderr and b"waiting for another" in each.stderr.readline() for each in waiting), "a command does not wait")
        check_equal((host.tune("status"), host.differences(before)), ({}, []), "while the lock is held")
    check_equal({each.wait() for each in waiting}, {0}, "exit codes")
    host.tune("undo")
    check_equal(host.differences(before), [], "after the undo")


@test()
def irqbalance_is_checked_although_it_is_restarting(context: Context) -> None:
    host = new_host(context)
    host.write("run/irqbalance/socket", "")
    host.hook("systemctl", "rm -rf run/irqbalance")
    code, _, errors = run_to_end(*host.command("apply"))
    check(code == 0 and "check that irqbalance obeys" in errors, errors)


@test()
def tuned_gets_a_child_profile(context: Context) -> None:
    host = new_host(context)
    host.write("run/tuned/tuned.pid", "1")
    host.write("lib/systemd/system/tuned.service", "[Service]")
    host.write("etc/tuned/active_profile", "virtual-guest site")
    host.hook("tuned-adm", 'shift; echo "$@" >etc/tuned/active_profile')
    before = host.snapshot()
    check("tuned-adm profile escd" in host.tune("apply")["active profile"]["note"], "the profile is not offered")
    lines = set(host.read("etc/tuned/escd/tuned.conf").splitlines())
    check({"include=virtual-guest,site", "kernel.numa_balancing=0", "/sys/devices/virtual/workqueue/cpumask=11"} <= lines, str(lines))
    host.write("etc/tuned/active_profile", "escd")
    check_equal(host.tune("status"), {}, "drift")
    host.tune("undo")
    check_equal(host.differences(before), [], "after the undo")


@test()
def verify_measures_and_restores_even_if_it_is_killed(context: Context) -> None:
    host = new_host(context)
    host.tune("apply")
    host.write("proc/sys/vm/min_free_kbytes", "123")
    tuned = host.snapshot()
    code, out, errors = run_to_end(*host.command("verify", "--json", only("memory")))
    check_equal((code, host.differences(tuned), os.listdir(host.data)), (0, [], []), errors)
    check_equal([(each["group"], each["probe"]) for each in json.loads(out)["measurements"] if each["with"]["median_us"] > 0],
                [("memory", probe) for probe in ("durable write", "wake-up", "round trip")], "measurements")
    for number in (signal.SIGINT, signal.SIGHUP, signal.SIGKILL):
        process = subprocess.Popen(host.command("verify", "--without=cpu,interrupts,disk"), stderr=subprocess.PIPE, start_new_session=True)
        context.defer(process.kill)
        eventually(lambda: host.read(COMPACTION) == "20", interval=0.01, what="the old value")
        os.killpg(process.pid, number)
        process.communicate()   # the child that restores the values shares the pipe
        check_equal((process.returncode, host.differences(tuned)), (-number, []), number.name)
    context.server(data_dir=host.data).start()
    check("stop the node" in run_to_end(*host.command("verify"))[2], "verify runs beside a node")


@test()
def bad_input_changes_nothing_and_secrets_stay_out_of_the_journal(context: Context) -> None:
    host = new_host(context)
    before = host.snapshot()
    for options in (["--without", "disks"], ["--repeat", "--boot"], ["--print-plan"], ["--profile", "fast"], ["--cores", "60"], ["undo"]):
        check_equal(run_to_end(*host.command("apply", *options))[0], 2, str(options))
    for root in ("", "/", str(host.data), str(host.data / "missing")):
        check_equal(run_to_end(context.escd, "tune", "plan", "--root", root)[0], 2, f"--root {root!r}")
    check("apply first" in run_to_end(*host.command("verify"))[2], "verify without apply")
    host.tune("plan", "--set=cluster.secret_file=/unreadable")
    host.tune("apply", only(), "--set=cluster.secret=never-in-the-journal")
    journal = host.read(JOURNAL)
    check("never-in" not in journal, journal)
    for text, words in ((journal[:40], "damaged"), ("[]", "damaged"), (journal.replace('"version": 1', '"version": 2'), "unknown version")):
        host.write(JOURNAL, text)
        for name in ("apply", "undo", "status"):
            code, _, errors = run_to_end(*host.command(name))
            check(code == 1 and words in errors and host.read(JOURNAL) == text.strip(), f"{name}: {code}: {errors}")
    check_equal(host.differences(before), [], "changed files")


@test()
def apply_rejects_a_configuration_that_another_user_can_change(context: Context) -> None:
    host = new_host(context)
    host.write("srv/profile.toml", "")
    host.link("etc/escd/profile.toml", "srv/profile.toml")
    host.tune("apply", "--profile", str(host.root / "etc/escd/profile.toml"))
    host.boot()
    before = host.snapshot()
    for path in (host.root / name for name in ("etc/escd/escd.toml", "etc", "srv/profile.toml", "srv")):
        mode = path.stat().st_mode
        path.chmod(0o777)
        code, _, errors = run_to_end(*host.command("apply", "--repeat"))
        check(code == 2 and f"another user can change {path};" in errors, errors)
        host.tune("plan")
        path.chmod(mode)
    if os.geteuid() == 0:
        os.chown(host.root / "etc/escd/escd.toml", 65534, -1)
        check_equal(run_to_end(*host.command("apply"))[0], 2, "a file of another user")
    check_equal(host.differences(before), [], "changed files")
    host.tune("undo")


@test()
def plan_warns_in_a_shell_with_few_cpus(context: Context) -> None:
    cpus = os.sched_getaffinity(0)
    if len(cpus) < 2:
        raise Skip("needs two CPUs")
    errors = run_to_end("taskset", "-c", str(min(cpus)), str(context.escd), "tune", "plan", "--data", str(context.dir))[2]
    check(f"may use only CPU {min(cpus)} of" in errors, errors)


@test()
def a_loop_device_is_tuned_and_restored(context: Context) -> None:
    disk = FrailDisk(context, 32)
    run("mount", "-o", "remount,discard,noatime,nosuid", str(disk.path))
    device = Path("/sys/block", disk.device().name)
    original = (device / "queue/scheduler").read_text().split("[")[1].split("]")[0]
    context.defer(lambda: (device / "queue/scheduler").write_text(original))
    (device / "queue/scheduler").write_text("mq-deadline")
    host = new_host(context, disk.path)
    host.attach(device.name, str(device))
    host.link("proc/self/mounts", "/proc/self/mounts")

    def state() -> list[str]:
        return [(device / "queue/scheduler").read_text(), (device / "queue/write_cache").read_text(),
                run("findmnt", "--noheadings", "--output=OPTIONS", str(disk.path))]

    before = state()
    throttling = host.tune("plan")[f"{device.name} writeback throttling (us)"]
    host.tune("apply", only("disk"))
    try:
        check("[none]" in state()[0] and "discard" in before[2], str(state()))
        check_equal(state()[1:], [before[1], before[2].replace(",discard", "")], "the write cache and the mount options")
        host.tune("status")
    finally:
        host.tune("undo")
    check_equal((state(), host.tune("plan")[throttling["name"]]), (before, throttling), "after the undo")


@test()
def a_network_namespace_is_tuned_and_its_node_reports_drift(context: Context) -> None:
    SmallDisk(context, 8)   # enters a private mount namespace
    Network(context.defer, 0)
    host = new_host(context)
    private = [SLOW_START, "proc/sys/net/ipv4/tcp_rmem", "proc/sys/net/ipv4/tcp_wmem"]   # several sysctls in net.core are global
    for path in private:
        host.link(path, "/" + path)
    before = [host.read(path) for path in private]
    host.tune("apply", only("network"))
    check_equal(Path("/", SLOW_START).read_text(), "0\n", "the kernel's value")
    run("mount", "--bind", str(host.root / "var/lib"), "/var/lib")

    def report_of_node() -> tuple[float, float, bool]:
        node = context.start("--admin", "127.0.0.1:0")
        page = Exposition(Web(web_port(node)).ask("GET", "/metrics").body.decode())
        check_equal(node.stop(), 0, "exit code")
        return page.total("esc_host_tuned"), page.total("esc_host_tuning_drift"), "host_tuning_drift" in node.log()

    _, global_settings, _ = report_of_node()
    host.write(SLOW_START, "1")
    check_equal(report_of_node(), (1, global_settings + 1, True), "with drift")
    host.tune("undo")
    check_equal(([host.read(path) for path in private], report_of_node()), (before, (0, 0, False)), "after the undo")
