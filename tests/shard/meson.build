test_sources = files('links_test.cpp', 'read_limit_test.cpp', 'shard_test.cpp')
side_thread_test = files('side_thread_test.cpp')  # a program of its own
