module_sources = files('decode/avro.cpp', 'decode/cbor.cpp', 'decode/detect.cpp', 'decode/formats.cpp', 'decode/message_pack.cpp', 'decode/payload.cpp',
                       'decode/protobuf.cpp', 'filter/advice.cpp', 'filter/builder.cpp', 'filter/evaluate.cpp', 'filter/parser.cpp',
                       'filter/scanner.cpp', 'records.cpp', 'report.cpp', 'scan_throttle.cpp', 'text_pattern.cpp', 'walk.cpp')
module_needs = ['base', 'wire', 'obs', 'json', 'async', 'async_client']
module_deps = [dep_boost, dep_fmt, dep_re2, dep_zlib]
module_options = off_data_path
