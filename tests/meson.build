# Unit tests: one gtest executable per module. Each tests/<module>/meson.build sets test_sources,
# and, where it needs more than its own module, test_needs and test_deps.
longest_first = {'broker': 3, 'replica': 2, 'app': 1, 'peer': 1}  # so that no processor is idle while one of them ends the run
# Tests that take about ten seconds or more under sanitizers. They form the suite 'slow', which tools/check runs with --all.
slow_tests = {
  'broker': ['AnyNumber.ten_thousand_topics_of_ten_partitions', 'FetchSessionRoom.who_finds_none_*',
             'GroupMetrics.tell_the_lag_of_each_partition_*'],
  'catalog': ['PlannerHistories.*'],
  'coord': ['RandomConsumers.never_share_a_partition_*', 'RandomGroup.keeps_its_promises_*'],
  'raft': ['Raft/PlantedBug.*'],
  'replica': ['RaftGroup.every_acknowledged_batch_survives_*power_cuts*', 'CompactedCluster.every_member_ends_*',
              'Deferral.a_power_cut_*', 'MissingFiles.whichever_*:MissingFiles.so_does_one_*', 'Rolling.members_end_segments_alike_*',
              'RaftGroup.every_acknowledged_batch_survives_kills_at_*', 'EventIds.each_event_is_there_once_per_window_through_*'],
  'store': ['CompactedTwinTest.*', 'TwinTest.*'],
  'wal': ['Truncation.the_log_after_any_crash_*', 'Crash.while_excess_segments_are_removed'],
}
# These tests spend their time in their own code, and run three to eight times as fast when sanitizer builds optimise it.
optimised_tests = ['coord', 'raft', 'store']
# The tests that run a second time, with the epoll backend of the event loop. The excluded ones test features of io_uring.
epoll_tests = {
  'io': '-*Calls.*:CallsGuard.*:ZeroCopy.*:Disk.writes_from_registered_memory_*:Wake.a_loop_that_has_not_started_*:PosixFiles.*',
  'peer': 'Links.*',
  'shard': 'Shard*',
  'wal': 'RealDisk.*',
}
unit_tests = []
foreach module : modules
  test_sources = []
  test_needs = []
  test_deps = []
  if import('fs').exists(module / 'meson.build')
    subdir(module)
  endif
  if test_sources.length() > 0
    needs = [libraries[module]]
    foreach need : test_needs
      needs += libraries[need]
    endforeach
    program = executable('test_' + module, test_sources, include_directories: include_directories('.'),
                         dependencies: needs + test_deps + [dep_gtest, threads],
                         override_options: module in optimised_tests ? [] : quickly_built)
    unit_tests += program
    slow = slow_tests.get(module, [])
    test(module, program, args: '--gtest_filter=-' + ':'.join(slow), protocol: 'gtest', suite: 'unit', timeout: 600,
         priority: longest_first.get(module, 0))
    if module in epoll_tests
      test(module + '-epoll', program, args: '--gtest_filter=' + epoll_tests[module], env: {'ESC_TEST_BACKEND': 'epoll'},
           protocol: 'gtest', suite: 'unit', timeout: 300)
    endif
    foreach index : range(slow.length())
      test('@0@-slow-@1@'.format(module, index + 1), program, args: '--gtest_filter=' + slow[index], protocol: 'gtest', suite: 'slow',
           timeout: 300, priority: longest_first.get(module, 0))
    endforeach
  endif
endforeach
# A program apart from its module, because the thread sanitizer builds it too, and little else.
side_thread = executable('test_side_thread', side_thread_test, '../src/shard/side_thread.cpp',
                         '../src/wire/compression.cpp', '../src/wire/fast_gzip.cpp', '../src/wire/record_batch.cpp',
                         dependencies: [libraries['io'], dep_lz4, dep_zstd, dep_zlib, dep_snappy, dep_gtest, threads],
                         include_directories: include, override_options: quickly_built)
test('side_thread', side_thread, protocol: 'gtest', suite: 'unit')
# The specifications of transactions, scale-out and mirrors. Their searches run no product code, and need no sanitizers.
subdir('transaction_model')
subdir('scale_model')
subdir('mirror_model')
model = executable('test_models', transaction_model, scale_model, mirror_model, '../src/base/assert.cpp', '../src/base/prng.cpp',
                   '../src/base/fmt_library.cpp', include_directories: include, dependencies: [fmt_headers, dep_gtest, threads],
                   override_options: ['optimization=1', 'b_sanitize=none'])
test('models', model, protocol: 'gtest', suite: 'unit', timeout: 300)
# Those that do much more with ESC_LONG=1. Under sanitizers that takes hours, so `tools/check --long` has them from the release build.
executable('exhaustive', 'wal/crash_test.cpp', 'wal/damage_test.cpp', 'wal/truncation_test.cpp', 'replica/raft_group_test.cpp', transaction_model,
           scale_model, mirror_model, 'catalog/planner_histories_test.cpp',
           include_directories: include_directories('.'), dependencies: [libraries['replica'], libraries['sim'], libraries['catalog'], dep_fmt, dep_gtest, threads] + allocator,
           build_by_default: false)
# What esctl works out by itself; its commands are tested end to end.
subdir('esctl')
test_esctl = executable('test_esctl', test_sources,
                        files('../tools/esctl/acl_words.cpp', '../tools/esctl/certificate_authority.cpp', '../tools/esctl/forecast.cpp',
                              '../tools/esctl/password.cpp', '../tools/esctl/secure_folder.cpp', '../tools/esctl/secure_plan.cpp',
                              '../tools/esctl/line_reader.cpp', '../tools/esctl/offsets_file.cpp', '../tools/esctl/record_format.cpp',
                              '../tools/esctl/record_input.cpp', '../tools/esctl/record_output.cpp',
                              '../tools/esctl/mirror_checks.cpp', '../tools/esctl/table.cpp', '../tools/esctl/terminal.cpp'),
                        include_directories: include_directories('../tools/esctl'),
                        dependencies: [libraries['client'], libraries['json'], dep_fmt, dep_gtest, threads], override_options: quickly_built)
test('esctl', test_esctl, protocol: 'gtest', suite: 'unit')
# The promises of docs/reference/failures.md, on simulated clusters.
subdir('failover')
test_failover = executable('test_failover', test_sources, dependencies: [escsim_library, dep_gtest], override_options: quickly_built)
test('failover', test_failover, args: '--gtest_filter=-ReplicaMove*:RaftGroupSplit.*', protocol: 'gtest', suite: 'unit', timeout: 600, priority: 1)
test('failover-moves', test_failover, args: '--gtest_filter=ReplicaMove.*', protocol: 'gtest', suite: 'slow', timeout: 300)
test('failover-catalog', test_failover, args: '--gtest_filter=ReplicaMove?*.*-ReplicaMoveScript.*', protocol: 'gtest', suite: 'slow', timeout: 300)
test('failover-scripts', test_failover, args: '--gtest_filter=ReplicaMoveScript.*', protocol: 'gtest', suite: 'slow', timeout: 600)
test('failover-splits', test_failover, args: '--gtest_filter=RaftGroupSplit.*', protocol: 'gtest', suite: 'slow', timeout: 300)
alias_target('unit-tests', unit_tests + [side_thread, model, test_esctl, test_failover, test_bench])
# The console's pages: src/console/test.
test('console', python, args: [files('console/run.py'), console_directory],
     depends: console_pack, suite: 'unit', timeout: 300)
subdir('e2e')
subdir('fuzz')
