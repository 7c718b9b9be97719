test_sources = files('admin_codec_test.cpp', 'catalog_progress_test.cpp', 'committed_catalog_test.cpp', 'node_addresses_test.cpp')
