configure_file(input: 'testdata_path.h.in', output: 'testdata_path.h',
               configuration: {'TESTDATA': meson.current_source_dir() / 'testdata'})
test_sources = files('allocation_test.cpp', 'arithmetic_test.cpp', 'cluster.cpp', 'golden_test.cpp', 'paper_test.cpp', 'random_cluster_test.cpp',
                     'single_voter_test.cpp', 'slow_peer_test.cpp', 'window_model_test.cpp')
