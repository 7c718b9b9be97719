test_sources = files('condition_test.cpp', 'decode_test.cpp', 'dialects_test.cpp', 'scan_throttle_test.cpp', 'walk_test.cpp')
