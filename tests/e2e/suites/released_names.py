"""The list of released names that now have a standard name. Each released name must keep doing what the standard name does."""

import json

from harness.cases import Context, check, check_equal, test
from harness.server import run_to_end

# Released name, standard name, and a value that is not the default.
KEYS = [
    ("groups", "raft_groups", "2"),
    ("kafka.login", "kafka.require_authentication", "true"),
    ("kafka.rights", "kafka.authorization", '"observe"'),
    ("tuning.batch.events_max", "tuning.batch.records_max", "77"),
    ("tuning.net.lane", "tuning.net.datagram_path", '"udp"'),
    ("tuning.net.lane_device", "tuning.net.datagram_device", '"lo"'),
    ("tuning.net.lane_address", "tuning.net.datagram_address", '"127.0.0.1"'),
    ("tuning.net.lane_port", "tuning.net.datagram_port", "9777"),
    ("tuning.net.lane_zero_copy", "tuning.net.datagram_zero_copy", "true"),
]
LISTENER_KEYS = [("login", "require_authentication", "true")]
DYNAMIC_SETTINGS = [("kafka.rights", "kafka.authorization", "observe"), ("kafka.cut_off", "kafka.when_isolated", "serve")]
# Released name, standard name, and a command line in which NAME stands for either.
COMMANDS = [
    ("groups", "raft-groups", "esctl cluster NAME"),
    ("send", "produce", "esctl topic NAME missing --value x --partition 9"),
    ("empty", "delete-records", "esctl topic NAME orders"),
    ("lead", "set-leader", "esctl topic NAME orders --node 1"),
    ("--close", "--enforce", "esctl secure NAME --no-wait --dir DIR/secure"),
    ("--group", "--raft-group", "esctl wal dump DATA NAME 7"),
    ("--groups", "--raft-groups", "escd --data DIR/other NAME 2 --print-config"),
    ("--list-plants", "--list-bugs", "escsim NAME"),
]
BENCH_FLAGS = [("--events", "--records", "12"), ("--batch-events", "--batch-records", "3"), ("--event-bytes", "--record-bytes", "99")]
USAGE_ERROR = 2


def output_of(context: Context, program: str, *arguments: str) -> str:
    code, out, errors = run_to_end(context.escd.with_name(program), *arguments)
    check_equal(code, 0, f"{program} {arguments}: {out}{errors}")
    return str(out)


@test()
def configuration_keys_work_under_both_names(context: Context) -> None:
    def effective(line: str) -> str:
        (context.dir / "escd.toml").write_text(line + "\n")
        return output_of(context, "escd", "--config", str(context.dir / "escd.toml"), "--data", str(context.dir / "data"), "--print-config")

    listener = 'kafka.listeners = [{name = "second", listen = "127.0.0.1:9093"%s}]'
    for keys, template, separator in ((KEYS, "%s", ""), (LISTENER_KEYS, listener, ", ")):
        default = effective(template % "")
        for released, standard, value in keys:
            old, new = (effective(template % f"{separator}{name} = {value}") for name in (released, standard))
            check(old != default, f"{released} has no effect")
            check_equal(old, new, f"the configuration with {released} and with {standard}")
            check(f"{released.rpartition('.')[2]} = {value}" in new, f"--print-config does not print {released}")


@test()
def dynamic_settings_work_under_both_names(context: Context) -> None:
    server = context.start()

    def config(*arguments: str) -> str:
        return output_of(context, "esctl", "-b", server.bootstrap, "-o", "json", "config", *arguments)

    default = config("show")
    for released, standard, value in DYNAMIC_SETTINGS:
        for first, second in ((released, standard), (standard, released)):
            config("set", f"{first}={value}", "--socket", str(server.own_socket))
            shown = config("show", second)
            check(f'"{released}"' in shown and f'"{value}"' in shown, f"{second} after setting {first}: {shown}")
            config("remove", second, "--socket", str(server.own_socket))
            check_equal(config("show"), default, f"the dynamic settings after removing {second}")


@test()
def commands_and_flags_work_under_both_names(context: Context) -> None:
    server = context.start()
    output_of(context, "esctl", "-b", server.bootstrap, "topic", "create", "orders")

    def run(line: str, name: str) -> tuple[int, str, str]:
        words = line.replace("NAME", name).split()
        program, *arguments = (word.replace("DIR", str(context.dir)).replace("DATA", str(server.data_dir)) for word in words)
        return run_to_end(context.escd.with_name(program), *(["-b", server.bootstrap] if program == "esctl" else []), *arguments)

    for released, standard, line in COMMANDS:
        old = run(line, released)
        check(old[0] != USAGE_ERROR, f"{line} with {released}: {old}")
        check_equal(old, run(line, standard), f"{line} with {released} and with {standard}")


@test()
def benchmark_flags_work_under_both_names(context: Context) -> None:
    server = context.start()
    report = context.dir / "report.json"
    for spelling in (0, 1):
        flags = [f"{flag[spelling]}={flag[2]}" for flag in BENCH_FLAGS]
        output_of(context, "esc-bench", "produce", "--bootstrap", server.bootstrap, "--topic", "bench", "--warm-up=0", "--json", str(report), *flags)
        text = report.read_text()
        check('"batch_events": 3,' in text and '"event_bytes": 99,' in text, f"{flags} have no effect: {text}")
        check_equal(json.loads(text)["spread"]["acked_events"]["median"], 12, f"the records that {flags} produce")
