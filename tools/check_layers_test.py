#!/usr/bin/env python3
"""The checker of the house rules finds violations planted for it, and nothing in a clean tree."""

import sys
import tempfile
import unittest
from pathlib import Path

sys.dont_write_bytecode = True
sys.path.insert(0, str(Path(__file__).resolve().parent))
import check_layers  # noqa: E402


class PlantedViolations(unittest.TestCase):
    def setUp(self):
        self.directory = tempfile.TemporaryDirectory()
        self.root = Path(self.directory.name)
        self.write("include/esc/wal/wal.h", '#pragma once\n#include "esc/base/result.h"\n#include "esc/io/disk.h"\n')
        self.write("src/wal/wal.cpp", '#include "esc/wal/wal.h"\n#include "private.h"\nint size() {\n  return 1;\n}\n')
        self.write("src/wal/meson.build", "module_sources = files('wal.cpp')\nmodule_needs = ['base', 'io']\n")

    def tearDown(self):
        self.directory.cleanup()

    def write(self, name, text):
        path = self.root / name
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(text)

    def findings(self):
        return [f"{f.path}:{f.line}: {f.message}" for f in check_layers.check_tree(self.root)]

    def assert_found(self, *parts):
        found = self.findings()
        self.assertTrue(any(all(part in line for part in parts) for line in found), f"{parts} not in {found}")

    def test_a_clean_tree_has_none(self):
        self.assertEqual(self.findings(), [])

    def test_upward_and_sideways_includes(self):
        self.write("include/esc/wal/up.h", '#pragma once\n#include "esc/broker/api.h"\n')
        self.write("include/esc/wal/side.h", '#pragma once\n#include "esc/store/segment.h"\n')
        self.assert_found("include/esc/wal/up.h:2", "includes broker")
        self.assert_found("include/esc/wal/side.h:2", "includes store")

    def test_private_headers_of_another_module(self):
        self.write("include/esc/wal/peek.h", '#pragma once\n#include "../../../src/io/loop.h"\n')
        self.assert_found("peek.h:2", "private header")

    def test_private_headers_of_ones_own_module(self):
        self.write("src/wal/private.h", "#pragma once\n")
        self.write("src/wal/deep/wal.cpp", '#include "../private.h"\n')
        self.assertEqual(self.findings(), [])
        self.write("src/wal/deep/wal.cpp", '#include "../../io/private.h"\n')
        self.assert_found("src/wal/deep/wal.cpp:1", "private header")

    def test_the_broker_does_not_use_storage_directly(self) -> None:
        lines = ['#include "esc/wal/log.h"', "store::ReadOp op;", "auto a = group.ring();", "auto b = partition->log();"]
        self.write("include/esc/broker/peek.h", "\n".join(["#pragma once", *lines, "auto c = context.log();  // store::ReadOp"]))
        self.assertEqual([line.split(":")[1] for line in self.findings() if "PartitionReader" in line], ["2", "3", "4", "5"])

    def test_components_do_not_reach_the_whole_broker(self) -> None:
        header = '#pragma once\n#include "esc/broker/broker.h"\n'
        for allowed in ("src/broker/api/handlers.h", "src/broker/lifecycle.cpp", "include/esc/shard/shard.h"):
            self.write(allowed, header)
        self.write("include/esc/broker/request.h", header)
        self.write("src/broker/fetch/wait.cpp", header + '#include "../api/handlers.h"\nauto& a = component_of<Quotas>(b);\n'
                                                         '#include "esc/wire/api/fetch.h"\n// "broker.h"\n')
        self.assertEqual([line.split(": ")[0] for line in self.findings() if "component" in line],
                         ["include/esc/broker/request.h:2", *(f"src/broker/fetch/wait.cpp:{line}" for line in (2, 3, 4))])

    def test_only_the_routers_find_replicas_and_links(self) -> None:
        code = "auto* group = router.replica_of(id);\nauto sent = group->send_service(to, service, {});\n"
        self.write("src/broker/core/service_router.cpp", code)
        self.write("src/broker/api/status.cpp", code)
        self.assertEqual([line.split(": ")[0] for line in self.findings() if "the node may have no" in line],
                         ["src/broker/api/status.cpp:1", "src/broker/api/status.cpp:2"])

    def test_some_modules_know_only_listed_ones(self) -> None:
        for module, other in (("replica", "catalog"), ("replica", "auth"), ("catalog", "raft"), ("controller", "store")):
            self.write(f"include/esc/{module}/{other}.h", f'#pragma once\n#include "esc/base/ids.h"\n#include "esc/{other}/any.h"\n')
        self.assertEqual([line.split(": ")[0] for line in self.findings() if "may know only" in line],
                         [f"include/esc/{name}.h:3" for name in ("catalog/raft", "controller/store", "replica/auth", "replica/catalog")])

    def test_components_reach_the_controller_through_its_client(self) -> None:
        code = '#include "esc/controller/controller.h"\n#include "esc/controller/operations.h"\nauto& a = broker.committed_catalog();\n'
        self.write("src/broker/admin/controller_client.cpp", code)
        self.write("src/broker/api/topics.cpp", code)
        self.assertEqual([line.split(": ")[0] for line in self.findings() if "no controller" in line],
                         ["src/broker/api/topics.cpp:1", "src/broker/api/topics.cpp:3"])

    def test_a_state_machine_knows_no_other_one_and_no_raft_group(self) -> None:
        for name, allowed, banned in (("src/broker/core/coordinator_host.h", "RaftGroupId id;", "replica::RaftGroup* group;"),
                                      ("src/broker/cluster/node_reports.h", "RaftGroupId id;", "replica::RaftGroup* group;"),
                                      ("include/esc/txn/a.h", '#include "esc/coord/proposal_queue.h"', '#include "esc/coord/state.h"'),
                                      ("src/broker/transactions/a.h", "coord::ProposalQueue<int> queue;", "Coordinators& groups;"),
                                      ("src/broker/groups/a.h", "txn::Writer writer;", "txn::Coordinator& transactions;"),
                                      ("src/coord/classic_groups.h", '#include "consumer_protocol.h"', '#include "consumer_group.h"')):
            self.write(name, f"#pragma once\n{allowed}\n{banned}\n")
            self.assertEqual([line.split(": ")[0] for line in self.findings() if line.startswith(name)], [f"{name}:3"])

    def test_linking_upward(self):
        self.write("src/wal/meson.build", "module_sources = files('wal.cpp')\nmodule_needs = ['replica']\n")
        self.assert_found("src/wal/meson.build", "links replica")

    def test_impure_floor_two(self):
        for number, line in enumerate(["#include <atomic>", "std::thread t;", "auto n = std::chrono::steady_clock::now();",
                                       "std::ifstream in;", "int s = ::socket(1, 2, 3);", '#include "esc/obs/log.h"',
                                       "std::random_device seed;"]):
            self.write(f"include/esc/raft/bad{number}.h", f"#pragma once\n{line}\n")
            self.assert_found(f"bad{number}.h:2", "raft is pure")

    def test_simulated_modules_have_no_clock(self):
        self.write("include/esc/store/clock.h", "#pragma once\nauto n = std::chrono::system_clock::now();\n")
        self.assert_found("store runs in the simulator", "clocks")

    def test_words_in_comments_and_strings_are_not_code(self):
        self.write("include/esc/raft/words.h", '#pragma once\n// std::thread is banned\nauto x = "std::thread";\n')
        self.assertEqual(self.findings(), [])

    def test_braces_in_an_expression_that_awaits(self):
        self.write("src/wal/wal.cpp", "void f() {\n  co_await g([&](auto done) { start({1, done}); });\n  if (a) co_await g(1);\n}\n")
        self.assertEqual(self.findings(), [])
        self.write("src/wal/wal.cpp", "void f() {\n  co_await g(\n      {.name = a});\n}\n")
        self.assert_found("wal.cpp:3", "co_await")

    def test_a_condition_that_awaits(self):
        self.write("src/wal/wal.cpp", "void f() {\n  if (a(1) && !co_await g(1)) return;\n}\n")
        self.assert_found("wal.cpp:2", "co_await")

    def test_long_files_and_functions(self):
        self.write("include/esc/wal/long.h", "#pragma once\n" + "int x();\n" * 800)
        self.assert_found("long.h:1", "801 lines")
        self.write("src/wal/wal.cpp", "int f(int a) {\n" + "  a++;\n" * 71 + "}\n")
        self.assert_found("wal.cpp:1", "function of 71 lines")
        self.write("src/wal/wal.cpp", "int f(int a) {\n" + "  a++;\n" * 70 + "}\n")
        self.assertFalse(any("function" in line for line in self.findings()))

    def test_wrapped_heads_end_where_the_function_ends(self):
        self.write("src/wal/wal.cpp", "Wal::Wal(int a)\n    : a_(a), b_(a) {\n  a++;\n}\n\n" + "int x();\n" * 80 + "    }\n")
        self.assertEqual(self.findings(), [])
        self.write("src/wal/wal.cpp", "Wal::Wal(int a)\n    : a_(a), b_(a) {\n" + "  a++;\n" * 71 + "}\n")
        self.assert_found("function of 71 lines")

    def test_functions_whose_parameters_wrap_are_measured(self):
        heads = {"void take(int first,\n          int second) {\n": 2,
                 "Status Wal::take(const std::string& name,\n                 struct iovec* pieces) const {\n": 2,
                 "template <class T>\nvoid take(const T& first,\n          int second) {\n": 3}
        for head, line in heads.items():
            self.write("src/wal/wal.cpp", head + "  a++;\n" * 71 + "}\n")
            self.assert_found(f"wal.cpp:{line}", "function of 71 lines")

    def test_what_wraps_and_is_no_function_is_not_measured(self):
        for head in ("class Wal\n    : public Log {\n", "template <class T>\nstruct Wal : Log {\n"):
            self.write("src/wal/wal.cpp", head + "  int a;\n" * 71 + "};\n")
            self.assertEqual(self.findings(), [])

    def test_dead_files(self):
        self.write("src/wal/forgotten.cpp", "int x;\n")
        self.assert_found("src/wal/forgotten.cpp", "dead file")

    def test_banned_words_and_paths(self):
        self.write("docs/a.md", "see TO" + "DO\n")
        self.assert_found("docs/a.md:1", "unfinished note")
        self.write("docs/b.md", "as in /home" + "/someone/notes\n")
        self.assert_found("docs/b.md:1", "machine-specific path")
        self.write("docs/c.md", "read ../elsewhere/notes.md first\n")
        self.assert_found("docs/c.md:1", "no such path")

    def test_retired_words_are_banned_except_in_published_names(self):
        self.write("docs/a.md", "The JSON field `trouble` and the key kafka.rights keep their names.\n")
        self.assertEqual(self.findings(), [])
        self.write("src/wal/wal.cpp", "int x;  // Patience of the client.\n")
        self.assert_found("wal.cpp:1", "use timeout")

    def test_pages_name_files_that_exist(self):
        self.write("docs/PAGE.md", "`src/wal/wal.cpp` and `tests/corpus/TARGET`\n")
        self.assertEqual(self.findings(), [])
        self.write("docs/PAGE.md", "`src/wal/gone.cpp`\n")
        self.assert_found("docs/PAGE.md:1", "src/wal/gone.cpp")

    def test_library_bans(self):
        self.write("src/wal/wal.cpp", "void f() {\n  assert(x);\n  throw 1;\n  __builtin_prefetch(&x);\n}\n")
        self.assert_found("wal.cpp:2", "ESC_ASSERT")
        self.assert_found("wal.cpp:3", "throw")
        self.assert_found("wal.cpp:4", "esc::prefetch")

    def test_headers_are_guarded(self):
        self.write("include/esc/wal/bare.h", "int x();\n")
        self.assert_found("bare.h", "#pragma once")

    def test_the_source_map_has_the_layers_of_the_code(self) -> None:
        page = check_layers.SOURCE_MAP
        lines = (Path(__file__).resolve().parent.parent / page).read_text().splitlines(keepends=True)
        table = "".join(line for line in lines if line.removeprefix("| ")[0].isdigit())
        self.write(page, table)
        self.assertEqual(self.findings(), [])
        for old, new, message in (("`replica`", "`store`", "layer 7 must list `replica`"), ("**`coord`**", "`coord`", "layer 5 must list"),
                                  ("| 13 |", "| 99 |", "layer 13 must list"), ("| 13 |", "| 99 |", "has no layer 99")):
            self.write(page, table.replace(old, new))
            self.assert_found(str(page), message)

    def test_a_module_without_a_floor(self):
        self.write("src/attic/meson.build", "module_sources = []\n")
        self.assert_found("attic has no layer")


if __name__ == "__main__":
    unittest.main()
