"""A preview fails where the real action would, and the commands that messages recommend exist."""

import functools
import gzip
import os
import pwd
import re
import socket
import tempfile
from pathlib import Path

from harness.cases import Context, Skip, check, check_equal, eventually, test
from harness.programs import ROOT
from harness.server import Escd, free_ports, run_to_end
from harness.web import Web

from .groups import Member
from .ops import admin_port
from .secure import make_certificate


def esctl(context: Context, server: Escd, *words: str, code: int = 0) -> str:
    got, out, errors = run_to_end(context.esctl, "--bootstrap", server.bootstrap, *words)
    check_equal(got, code, f"esctl {' '.join(words)}: {out}{errors}")
    return str(out + errors)


def with_tls(certificate: object, key: object) -> list[str]:
    return ["--admin", "127.0.0.1:0", "--set", "admin.tls=true", "--set", f"tls.certificate_file={certificate}", "--set", f"tls.key_file={key}"]


@test()
def every_preview_of_a_start_fails_where_the_start_does(context: Context) -> None:
    stopped = context.start()
    check_equal(stopped.stop(), 0, "exit code")
    one, other = make_certificate(context.dir, "one"), make_certificate(context.dir, "other")
    (context.dir / "keys.json").write_text('{"keys": [')
    fresh, port = str(context.dir / "fresh"), free_ports(1)[0]
    with socket.create_server(("127.0.0.1", 0)) as taken:
        cases = {
            "none.pem": with_tls(context.dir / "none.pem", one["key"]),
            "tls.key_file": with_tls(one["certificate"], other["key"]),
            "oauth.jwks_file": ["--set=oauth.issuer=i", "--set=oauth.audience=a", f"--set=oauth.jwks_file={context.dir / 'keys.json'}"],
            "in use": ["--admin", f"127.0.0.1:{taken.getsockname()[1]}"],
            "no such address": ["--admin", "192.0.2.1:9644"],
            "both use port": ["--admin", f"127.0.0.1:{port}", f"--set=kafka.listeners=s=127.0.0.1:{port}"],
            "not a directory": ["--wal", str(context.dir / "keys.json")],
            "belongs to node 1": ["--node-id", "2"],
        }
        for cause, options in cases.items():
            data = stopped.data_dir if "--node-id" in options else fresh
            for action, wanted in ((["--check-config"], 2), (["--print-plan"], 2), (["doctor"], 1), ([], 1)):
                code, out, errors = run_to_end(context.escd, *action, "--data", data, "--kafka", "127.0.0.1:0", *options)
                check(code == wanted and cause in " ".join((out + errors).split()), f"{cause}, {action}: {code} {out}{errors}")
    check(not os.path.exists(fresh), "a preview or a rejected start has created the data directory")


@test()
def a_running_node_passes_the_check_of_its_own_configuration(context: Context) -> None:
    server = context.start()
    code, _, errors = run_to_end(*server.command("--check-config"))
    check_equal(code, 0, errors)
    check(server.answers(), "the check has disturbed the node")


@test()
def root_checks_the_files_for_the_owner_of_the_data(context: Context) -> None:
    if os.geteuid() != 0:
        raise Skip("needs root")
    with tempfile.TemporaryDirectory() as name:
        directory, user = Path(name), pwd.getpwnam("daemon")
        files = make_certificate(directory)
        os.chown(directory, user.pw_uid, user.pw_gid)
        os.chmod(files["certificate"], 0o644)
        os.chmod(files["key"], 0o600)
        command = [context.escd, "--check-config", "--data", name, "--kafka", "127.0.0.1:0", *with_tls(files["certificate"], files["key"])]
        code, _, errors = run_to_end(*command)
        check(code == 2 and f"daemon owns data_dir, but cannot read {files['key']}" in errors, f"{code} {errors}")
        os.chown(files["key"], user.pw_uid, user.pw_gid)
        code, _, errors = run_to_end(*command)
        check_equal(code, 0, errors)


@test()
def dry_runs_of_esctl_and_the_console_fail_where_the_change_would(context: Context) -> None:
    server = context.start("--admin", "127.0.0.1:0", "--set", "tuning.consumer_groups.initial_rebalance_delay_ms=0")
    web = Web(admin_port(server))
    run = functools.partial(esctl, context, server)
    run("topic", "create", "t", "--config", "cleanup.policy=compact")
    run("topic", "produce", "t", "--key", "k", "--value", "v")
    member = Member(server.bootstrap, "g", ["t"])
    eventually(lambda: "Stable" in run("group", "list"), what="the group has a member")
    for execute in ([], ["--execute"]):
        check("compacted" in run("topic", "delete-records", "t", *execute, code=1), "the cause is named")
        check("has active members" in run("group", "reset", "g", "--topic", "t", "--to", "earliest", *execute, code=1), "the cause is named")
        for target, body, cause in (("topics/t/empty", {}, "compacted"), ("groups/g/reset", {"topic": "t", "to": "earliest"}, "active members")):
            answer = web.ask("POST", f"/api/{target}", body | {"execute": bool(execute)})
            check(answer.status >= 400 and cause in answer.json["message"], f"{target}: {answer}")
    member.stop()
    web.post("/api/groups/new/reset", {"topic": "t", "to": "earliest"})
    run("group", "reset", "new", "--topic", "t", "--to", "earliest", "--create")
    check("new" not in run("group", "list"), "a dry run has created the group")
    run("topic", "alter", "t", "--partitions", "2", "--config", "no.such.setting=1", code=1)
    run("topic", "alter", "t", "--partitions", "2")

    own_socket = ["--socket", server.own_socket]
    run("user", "create", "admin", "--administrator", "--generate", *own_socket)
    check("--socket" in run("config", "set", "kafka.rights=on", code=1), "the advice names the option")
    run("acl", "allow", "ANONYMOUS", "consume", "--topic", "t", "--group", "allowed", *own_socket)
    run("acl", "allow", "ANONYMOUS", "describe", "--group", "denied", *own_socket)
    run("config", "set", "kafka.rights=on", *own_socket)
    for execute in ([], ["--execute"]):
        run("group", "reset", "allowed", "--topic", "t", "--to", "earliest", "--create", *execute)
        check("AUTHORIZATION" in run("group", "reset", "denied", "--topic", "t", "--to", "earliest", "--create", *execute, code=1), "no Read")
        check("AUTHORIZATION" in run("topic", "delete-records", "t", *execute, code=1), "no Delete")


@test()
def limits_and_compressed_bodies_are_named_in_the_rejection(context: Context) -> None:
    server = context.start("--admin", "127.0.0.1:0")
    esctl(context, server, "topic", "create", "t", "--config", "max.message.bytes=1KiB")
    web, kind = Web(admin_port(server)), "application/vnd.kafka.json.v2+json"
    cluster_id = web.get("/v3/clusters")["data"][0]["cluster_id"]
    answer = web.ask("POST", "/topics/t", gzip.compress(b'{"records": [{"value": 1}]}'), kind=kind, Content_Encoding="gzip")
    check_equal((answer.status, answer.fields["accept-encoding"]), (415, "identity"), "a compressed body")
    for encoding in ("utf-8-sig", "utf-16"):
        for target, body_kind in (("/topics/t", kind), (f"/v3/clusters/{cluster_id}/topics/t/records", "application/json")):
            answer = web.ask("POST", target, '{"records": [{"value": 1}]}'.encode(encoding), kind=body_kind)
            check(answer.status == 400 and "byte order mark" in answer.json["message"], f"{encoding} to {target}: {answer}")
    esctl(context, server, "topic", "produce", "t", "--value", "x" * 2000, code=1)
    eventually(lambda: re.search("limit message_bytes has rejected requests; .* topic t", esctl(context, server, "cluster", "status")),
               what="the status names the limit and the topic")


# Words that follow a program's or a command's name in a sentence.
PROSE = {"and", "of", "runs", "has", "is", "does", "do", "on", "prints", "can", "cannot", "needs", "that", "with", "was", "or", "as", "in", "to",
         "creates", "shows", "makes", "again", "ran"}


@test()
def every_command_that_a_message_recommends_exists(context: Context) -> None:
    @functools.cache
    def help_of(*command: str) -> str:
        return str(run_to_end(context.esctl if command[0] == "esctl" else context.escd, *command[1:], "--help")[1])

    def subcommands(*command: str) -> list[str]:
        section = re.search(r"^subcommands:\n(.*?)(?:\n\n|\Z)", help_of(*command), re.MULTILINE | re.DOTALL | re.IGNORECASE)
        return re.findall(r"^  (\S+)", section[1], re.MULTILINE) if section else []

    wrong, count = set(), 0
    for path in (each for folder in ("src", "tools/esctl") for each in (ROOT / folder).rglob("*.cpp")):
        source = re.sub(r'"\s*\n\s*"', "", re.sub(r"^\s*//.*$", "", path.read_text(), flags=re.MULTILINE))
        for literal in re.findall(r'"((?:[^"\\\n]|\\.)*)"', source):
            for program, rest in re.findall(r"(?<![\w/.-])(esctl|escd)(?= )((?:(?!escd|esctl|systemctl)[^;,&|(\\])*)", literal):
                count += 1
                command, words = [program], re.split(r"[.:](?: |$)", rest)[0].split()
                while words and words[0] in subcommands(*command):
                    command.append(words.pop(0))
                if program == "esctl" and subcommands(*command) and words and words[0].isalpha() and words[0] not in PROSE:
                    wrong.add(f"{path.name}: {' '.join(command)} {words[0]}")
                if words and (words[0] in PROSE or words[0].startswith("{") or (program == "escd" and not words[0].startswith("--"))):
                    continue
                if len(command) == 1 and program == "esctl":
                    command += [word for word in words if word in subcommands(program)][:1]
                    command += [word for word in words if word in subcommands(*command)][:1]
                known = " ".join(help_of(*command[:length]) for length in range(1, len(command) + 1))
                wrong |= {f"{path.name}: {' '.join(command)} {word}" for word in words if re.fullmatch(r"--[a-z-]+", word) and word not in known}
    check(count > 100, f"only {count} commands were found")
    check_equal(sorted(wrong), [], "commands and options that do not exist")
