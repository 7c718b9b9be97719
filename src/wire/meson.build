module_sources = files(
  'api_versions.cpp', 'batch_builder.cpp', 'codec_data.cpp', 'codec_groups.cpp', 'codec_metadata.cpp', 'codec_transactions.cpp', 'compression.cpp',
  'error_code.cpp', 'event_id.cpp', 'message.cpp', 'incremental_produce_parser.cpp', 'produce_validation.cpp', 'record_batch.cpp',
  'batch_rebuilder.cpp', 'fast_gzip.cpp', 'filler.cpp', 'rewrite.cpp', 'whole_records.cpp')
module_off_data_path = files('codec_admin.cpp', 'codec_mirrors.cpp', 'codec_tools.cpp', 'codec_users.cpp')
module_needs = ['base']
module_deps = [dep_isal, dep_lz4, dep_zstd, dep_zlib, dep_snappy]
