# libFuzzer targets, one per decoder of bytes from outside; built by `tools/build asan fuzzers`.
# corpus/<target> holds the seeds; run: <target> -max_total_time=30 <scratch directory> corpus/<target>
if get_option('fuzz')
  # A target lists the modules that it links. If it tests a module outside fuzzed_modules, it also lists the source files under test.
  fuzz_targets = {
    'admin_relay_fuzz': ['broker', 'sim', 'broker/admin/admin_relay.cpp', 'controller/admin_codec.cpp',
                         'controller/forwarded_batches.cpp'],
    'batch_converter_fuzz': ['mirror', 'mirror/batch_converter.cpp', 'client/transactions.cpp'],
    'catalog_transfer_fuzz': 'catalog',
    'certificate_fuzz': 'auth',
    'checkpoint_fuzz': ['replica', 'replica/log/state_format.cpp', 'replica/log/checkpoint_format.cpp'],
    'classic_metadata_fuzz': 'coord',
    'config_fuzz': 'app',
    'coordinator_fuzz': 'coord',
    'decode_fuzz': 'search',
    'event_id_fuzz': 'wire',
    'filter_fuzz': 'search',
    'json_fuzz': 'json',
    'lane_fuzz': 'peer',
    'leader_call_fuzz': ['broker', 'broker/transactions/pending_abort.cpp'],
    'login_fuzz': 'auth',
    'node_report_fuzz': 'catalog',
    'peer_codec_fuzz': 'peer',
    'producer_table_fuzz': ['replica', 'replica/memory/producer_table.cpp', 'replica/memory/producer_map.cpp',
                            'replica/memory/producer_state.cpp'],
    'record_batch_fuzz': 'wire',
    'request_fuzz': 'wire',
    'rights_fuzz': 'auth',
    'segment_index_fuzz': 'store',
    'snapshot_fuzz': ['replica', 'replica/snapshot/snapshot_messages.cpp'],
    'tls_fuzz': 'tls',
    'token_fuzz': 'auth',
    'wal_scan_fuzz': 'logfmt',
  }
  fuzzers = []
  foreach target, parts : fuzz_targets
    fuzz_sources = [target + '.cpp']
    fuzz_needs = [dep_gtest_nomain]
    foreach part : [] + parts
      if part.endswith('.cpp')
        fuzz_sources += '../../src' / part
      else
        fuzz_needs += libraries[part]
      endif
    endforeach
    assert(fuzz_sources.length() > 1 or ([] + parts)[0] in fuzzed_modules, target + ' tests a module that is not in fuzzed_modules')
    # The linker takes the first of two definitions, which is the one with coverage counters.
    fuzzers += executable(target, fuzz_sources, include_directories: include_directories('..'), cpp_args: fuzzer_coverage,
                          dependencies: fuzz_needs, link_args: ['-fsanitize=fuzzer', '-Wl,--allow-multiple-definition'])
  endforeach
  alias_target('fuzzers', fuzzers)
endif
