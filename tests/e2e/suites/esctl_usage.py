"""The contexts, patterns, offset resets, aliases and suggestions of esctl."""

import json
import os
import re
import subprocess
from pathlib import Path

from harness.cases import Context, check, check_equal, test
from harness.cluster import Cluster
from harness.esctl import FAILURE, NOT_FOUND, USAGE, Esctl, numbered
from harness.programs import ROOT
from harness.transactions import Transactor


def with_topics(context: Context, *names: str) -> Esctl:
    esctl = Esctl(context, "-b", context.start().bootstrap)
    for name in names:
        esctl("topic", "create", name, "-p", "2")
        esctl("topic", "produce", name, "-p", "0", stdin=numbered(0, 10))
    return esctl


@test()
def contexts_have_a_fixed_precedence_and_store_no_secrets(context: Context) -> None:
    esctl, directory = Esctl(context), Path(os.environ["ESC_CONFIG_DIR"])
    secret, servers = context.dir / "secret é.properties", context.dir / "servers.properties"
    secret.write_text("security.protocol=SASL_PLAINTEXT\nsasl.mechanism=PLAIN\nsasl.username=ann\nsasl.password=hunter2\n")
    servers.write_text("bootstrap.servers=file\n")
    os.umask(0)
    os.chdir(context.dir)
    esctl("context", "create", "prod", "-b", "prod:1", "--command-config", secret.name)
    esctl("context", "create", "test", "-b", "test:1")
    check_equal(esctl.json("context", "show")["source"], "default", "a new context is not current")
    esctl("context", "use", "prod")
    check(all(path.stat().st_mode & 0o77 == 0 for path in (directory, *directory.iterdir())), "only the owner has access")
    check(not any("hunter2" in path.read_text() for path in directory.iterdir()), "a password was copied")
    cases: list[tuple[dict[str, str], list[str], str, object]] = [
        ({}, [], "prod:1", secret.resolve()),
        ({"ESC_CONTEXT": "prod"}, ["-b", "flag:1"], "flag:1", None),
        ({"ESC_BOOTSTRAP": "env:1"}, [], "env:1", None),
        ({"ESC_CONTEXT": "test"}, [], "test:1", None),
        ({"ESC_BOOTSTRAP": "env:1", "ESC_COMMAND_CONFIG": str(secret)}, ["--context", "test"], "test:1", None),
        ({}, ["--context", "prod", "-b", "flag:1"], "flag:1", secret.resolve()),
        ({}, ["--command-config", str(servers)], "file:9092", servers),
        ({}, ["--command-config", str(servers), "-b", "flag:1"], "flag:1", servers),
        ({"ESC_BOOTSTRAP": "env:1"}, ["--command-config", str(servers)], "env:1", servers),
        ({}, ["--command-config", ""], "prod:1", None),
    ]
    for variables, options, bootstrap, file in cases:  # `context show` connects to nothing
        os.environ.update(variables)
        shown = esctl.json("context", "show", *options)
        check_equal((shown["bootstrap"], str(shown["command_config"])), (bootstrap, str(file)), f"{variables} {options}")
        for name in variables:
            del os.environ[name]
    esctl.fails(FAILURE, "--replace", "context", "create", "test", "-b", "other:1")
    esctl.fails(USAGE, "letters", "context", "create", "a/b", "-b", "other:1")
    esctl.fails(NOT_FOUND, "esctl context list", "context", "use", "missing")
    esctl("context", "delete", "prod")
    check_equal([(each["context"], each["current"]) for each in esctl.json("context", "ls")], [("test", False)], "the list")


@test()
def the_current_context_directs_only_commands_for_a_cluster(context: Context) -> None:
    esctl, server = Esctl(context), context.start()
    esctl("context", "create", "own", "-b", server.bootstrap)
    esctl("context", "use", "own")
    esctl.fails(NOT_FOUND, "context own: cannot describe topic missing", "topic", "describe", "missing")
    Path(os.environ["ESC_CONFIG_DIR"], "own.context").write_text("{")
    esctl.fails(FAILURE, "is damaged", "topic", "list")
    esctl("dev", "down", "--dir", str(context.dir / "dev"))
    esctl("user", "list", "--socket", str(server.own_socket))
    esctl("user", "list", "--socket", str(server.own_socket), "--command-config", "/dev/stdin", stdin=b"bootstrap.servers=HOST:PORT\n")
    esctl("topic", "list", "-b", server.bootstrap)
    os.environ.update(ESC_BOOTSTRAP=server.bootstrap, ESC_CONTEXT="own")
    esctl.fails(USAGE, "both set", "topic", "list")


@test()
def offsets_are_reset_by_shift_from_a_file_and_for_all_topics(context: Context) -> None:
    esctl, reset = with_topics(context, "a", "b", "unread"), ("group", "reset", "g")
    for options, wanted in (("--topic a --topic b --to 5 --create", [5, 0, 5, 0]), ("--all-topics --shift-by -2", [3, 0, 3, 0]),
                            ("--topic b --shift-by 9223372036854775807", [3, 0, 10, 0]), ("--topic a -p 0 --shift-by +1", [4, 0, 10, 0])):
        esctl(*reset, *options.split(), "--execute")
        check_equal(esctl.committed("g"), wanted, options)
    saved = esctl.run(*reset, "--all-topics", "--shift-by", "0", "--export").stdout
    check_equal(saved, b"a,0,4\na,1,0\nb,0,10\nb,1,0\n", "the export")
    esctl(*reset, "--all-topics", "--to", "earliest", "--execute")
    esctl(*reset, "--from-file", "-", stdin=saved)
    for row, code, message in ((b"b,2,0", NOT_FOUND, "no such partition"), (b"c,0,0", NOT_FOUND, "topic c"), (b"b,1,x", FAILURE, "line 5")):
        esctl.fails(code, message, *reset, "--from-file", "-", "--execute", stdin=saved + row)
    esctl.fails(NOT_FOUND, "no committed offset", *reset, "--topic", "unread", "--shift-by", "1", "--execute")
    for options in ("--to 1", "--all-topics", "--topic a --to 1 --shift-by 1", "--from-file - --topic a"):
        esctl.run(*reset, *options.split(), "--execute", code=USAGE)
    check_equal(esctl.committed("g"), [0] * 4, "the offsets after dry runs and errors")
    (context.dir / "offsets.csv").write_bytes(saved)
    esctl("group", "reset", "copy", "--from-file", str(context.dir / "offsets.csv"), "--create", "--execute")
    check_equal([(each["group"], each["lag_events"]) for each in esctl.json("group", "list", "--sort", "lag")], [("g", 20), ("copy", 6)], "the lag")
    check_equal([line.split()[4] for line in esctl("group", "list").splitlines()], ["LAG", "6", "20"], "the table")


@test()
def patterns_match_whole_names_and_delete_only_with_execute(context: Context) -> None:
    names = ["__internal", "help", "my-test-1", "test-1", "test-2"]
    esctl = with_topics(context, *names)
    for name in (*names, "[a,b]"):
        esctl("group", "reset", name, "--topic", "help", "--to", "0", "--create", "--execute")
    check_equal(esctl.json("group", "delete", "[a,b]")["deleted"], ["[a,b]"], "a name in brackets")
    for kind in ("group", "topic"):
        check_equal([each[kind] for each in esctl.json(kind, "describe", "test-2", "help", "help")], ["test-2", "help"], "several names")
        check(b"test-1" in esctl.run(kind, "describe", "missing", "test-1", code=NOT_FOUND).stdout, "the other names are described")
        check_equal(esctl.json(kind, "delete", "-r", ".*"), {"deleted": [], "matched": names[1:]}, "a dry run")
        esctl.fails(NOT_FOUND, "--regex", kind, "delete", "test-*")
        esctl.fails(NOT_FOUND, "whole name", kind, "delete", "-r", "test", "", "--execute")
        esctl.fails(USAGE, "invalid", kind, "delete", ".*", "*", "-r", "--execute")
        check_equal(esctl.json(kind, "delete", "-r", "[st]est-[0-9]", "--execute")["deleted"], names[3:], "the deleted names")
        check_equal([each[kind] for each in esctl.json(kind, "describe", "-r", ".*", "__.*")], names[:3], "the remaining names")


@test()
def the_aliases_of_kafka_and_rpk_work(context: Context) -> None:
    esctl, at = Esctl(context), context.start().bootstrap
    for alias, standard in ((f"topic ls --bootstrap-server {at}", f"topic list -b {at}"), (f"--brokers={at} group ls", f"group list -b {at}"),
                            (f"config get num.partitions -b {at}", f"config show num.partitions -b {at}"), ("version", "--version"),
                            ("help", "--help"), ("help topic ls", "topic list --help"), ("group help", "group --help"),
                            ("cluster health --help", "cluster status --help")):
        check_equal(esctl(*alias.split()), esctl(*standard.split()), alias)
    esctl.fails(USAGE, "did you mean topic?", "help", "topc")
    for shell in ("bash", "zsh", "fish"):
        check_equal(esctl("completion", shell), (ROOT / f"tools/package/completion.{shell}").read_text(), shell)
    script = 'source <("$0" completion bash); COMP_WORDS=("$0" topic con) COMP_CWORD=2; _escd esctl con topic; echo "${COMPREPLY[@]}"'
    check_equal(subprocess.check_output(["bash", "-c", script, context.esctl]), b"consume\n", "the completion")


@test()
def removed_names_are_usage_errors(context: Context) -> None:
    esctl = Esctl(context)
    for words, message in (("cluster groups 5", "no command 'esctl cluster groups'"), ("topic empty t", "no command 'esctl topic empty'"),
                           ("topic lead t --node 1", "no command 'esctl topic lead'"), ("secure --close", "no option --close"),
                           ("wal dump . --group 1", "no option --group")):
        esctl.fails(USAGE, message, *words.split())


READING_WORDS = ["read", "get", "see", "rest", "about", "report", "state", "leader", "alerts", "users", "producers", "raft-group", "review", "all"]


@test()
def a_suggestion_never_turns_a_read_into_a_change(context: Context) -> None:
    esctl = Esctl(context)

    def visit(*path: str) -> None:
        commands = dict(re.findall(r"^  (\S+) +(.*)", re.split("(?i)subcommands:\n", esctl("help", *path))[1].split("\n\n")[0], re.MULTILINE))
        # The descriptions are independent of the table that esctl uses. Only `secure` changes something without further words.
        reading = {name for name, text in commands.items() if re.match("List|Show (?!or)|Print|Find", text) or not (path or name == "secure")}
        # Each changing command is also tried with another first letter, as with get and set. The unknown option keeps an alias from running.
        for word in READING_WORDS + ["g" + name[1:] for name in commands.keys() - reading]:
            errors = esctl.run(*path, word, "--unknown", code=USAGE).stderr.decode()
            for suggested in re.findall(r"did you mean (.*)\?", errors):
                check(not set(suggested.split(" or ")) & (commands.keys() - reading), errors)
        if not path:
            for name in commands.keys() - {"help", "version", "completion", "balance"}:   # these have no subcommands
                visit(name)

    visit()
    for words, message in (("topic read", "mean consume?"), ("topic craete", "mean create?"), ("group reset g --exclude", "--help"),
                           ("topic consume t --grep", "--help"), ("group reset g --exceute", "mean --execute?"),
                           ("produce t", "mean topic produce?"), ("topic consume t -o -5", "--from")):
        esctl.fails(USAGE, message, *words.split())


@test(timeout=240)
def lists_wait_for_the_successor_of_a_dead_coordinator(context: Context) -> None:
    cluster = Cluster(context, groups=1).start()
    cluster.create_topic("t", 1)
    cluster.settle()
    esctl = Esctl(context, "-b", cluster.bootstrap)
    Transactor(cluster, "writer").init()
    esctl("group", "reset", "g", "--topic", "t", "--to", "0", "--create", "--execute")
    cluster[cluster.leaders("t")[0]].kill()
    for process in [esctl.start("-o", "json", kind, "list") for kind in ("transaction", "group")]:
        check_equal((len(json.load(process.stdout)), process.wait()), (1, 0), f"the number of rows and the exit code of {process.args}")
