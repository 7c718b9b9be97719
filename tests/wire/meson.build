test_sources = files('codec_test.cpp', 'compression_test.cpp', 'fast_gzip_test.cpp', 'event_id_test.cpp', 'golden_test.cpp', 'message_test.cpp', 'produce_cutter_test.cpp',
                     'produce_validation_test.cpp', 'record_batch_test.cpp')
test_deps = [declare_dependency(
  compile_args: '-DESC_GOLDEN_DIR="' + meson.current_source_dir() / 'golden' + '"')]
