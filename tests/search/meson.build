test_sources = files('condition_test.cpp', 'courtesy_test.cpp', 'walk_test.cpp')
