# Performance harness: esc-bench (made at the end of the top-level meson.build, so that it sits at the top of
# the build directory) and the micro-benchmarks.
esc_bench_sources = files(
  'bench/ack_log.cpp',
  'bench/bare_log.cpp',
  'bench/cluster.cpp',
  'bench/consume.cpp',
  'bench/fetcher.cpp',
  'bench/load.cpp',
  'bench/measured_run.cpp',
  'bench/probes.cpp',
  'bench/producer.cpp',
  'bench/report.cpp',
  'bench/session.cpp',
  'bench/stats.cpp',
  'bench/workload.cpp',
  'bench/zeroed_file.cpp',
)
esc_bench_needs = [libraries['obs'], libraries['client'], dep_fmt, dep_toml, dep_uring, threads]
esc_bench_library = declare_dependency(
  link_with: static_library('esc_bench', esc_bench_sources, dependencies: esc_bench_needs, override_options: quickly_built),
  dependencies: esc_bench_needs)
test_bench = executable('test_bench', 'tests/bench_test.cpp', dependencies: [esc_bench_library, dep_gtest],
                        override_options: quickly_built)
test('bench', test_bench, protocol: 'gtest', suite: 'unit', timeout: 120)
test('measurements', python, args: [files('tests/measurements_test.py')], suite: 'unit')
test('peers', python, args: [files('tests/peers_test.py')], suite: 'unit')
test('perf_mirror', python, args: [files('tests/mirror_test.py')], suite: 'unit')
esc_bench_main = files('bench/main.cpp')
subdir('micro')
