# Micro-benchmarks: one executable per noun. A new <noun>_bench.cpp needs a line here: its name, and the
# modules it links.
micro_benches = {
  'loop': ['io'],
  'mesh_wakeup': ['ring', 'io'],
  'ring': ['ring'],
  'zero_copy': ['io'],
  'crc32c': ['base'],
  'codec': ['wire'],
  'decompression': ['shard', 'io', 'wire'],
  'index': ['store'],
  'dedup': ['dedup'],
  'wal': ['wal'],
  'checkpoint': ['replica'],
}
benchmarks = []
foreach noun, bench_modules : micro_benches
  bench_needs = []
  foreach module : bench_modules
    bench_needs += libraries[module]
  endforeach
  benchmarks += executable('bench_' + noun, noun + '_bench.cpp', dependencies: bench_needs + [dep_benchmark, threads],
                           override_options: quickly_built)
endforeach
# Of two processes, for perf/run --links.
benchmarks += executable('link_round_trip', 'link_round_trip.cpp',
                         dependencies: [libraries['peer'], libraries['dpdk'], dep_fmt, threads], override_options: quickly_built)
# tools/pinned.py builds the copy that the benchmarks run. This target subjects the source to the warnings and to clang-tidy.
dep_rdkafka_c = dependency('rdkafka', required: false)
if dep_rdkafka_c.found()
  benchmarks += executable('rdkafka_load', '../rdkafka_load.cpp', dependencies: [dep_rdkafka_c, threads], override_options: quickly_built)
endif
alias_target('benchmarks', benchmarks)
