# libFuzzer targets, one per decoder of bytes from outside; built by `tools/build asan fuzzers`.
# corpus/<target> holds the seeds; run: <target> -max_total_time=30 <scratch directory> corpus/<target>
if get_option('fuzz')
  fuzz_targets = {
    'admin_relay_fuzz': ['broker', 'sim'],
    'batch_converter_fuzz': 'mirror',
    'catalog_transfer_fuzz': 'catalog',
    'certificate_fuzz': 'auth',
    'checkpoint_fuzz': 'replica',
    'classic_metadata_fuzz': 'coord',
    'config_fuzz': 'app',
    'coordinator_fuzz': 'coord',
    'decode_fuzz': 'search',
    'event_id_fuzz': 'wire',
    'filter_fuzz': 'search',
    'in_sync_fuzz': 'broker',
    'json_fuzz': 'json',
    'lane_fuzz': 'peer',
    'leader_call_fuzz': ['broker', 'sim'],
    'login_fuzz': 'auth',
    'node_report_fuzz': 'catalog',
    'peer_codec_fuzz': 'peer',
    'producer_table_fuzz': 'replica',
    'record_batch_fuzz': 'wire',
    'request_fuzz': 'wire',
    'rights_fuzz': 'auth',
    'segment_index_fuzz': 'store',
    'snapshot_fuzz': 'replica',
    'tls_fuzz': 'tls',
    'token_fuzz': 'auth',
    'wal_scan_fuzz': 'logfmt',
  }
  fuzzers = []
  foreach target, modules : fuzz_targets
    fuzz_needs = [dep_gtest_nomain]
    foreach module : [] + modules
      fuzz_needs += libraries[module]
    endforeach
    fuzzers += executable(target, target + '.cpp', include_directories: include_directories('..'), cpp_args: fuzzer_coverage,
                          dependencies: fuzz_needs, link_args: '-fsanitize=fuzzer')
  endforeach
  alias_target('fuzzers', fuzzers)
endif
