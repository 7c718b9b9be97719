test_sources = files('coordinator_test.cpp')
