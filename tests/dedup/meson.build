test_sources = files('id_test.cpp', 'pending_test.cpp', 'tag_group_test.cpp', 'window_test.cpp')
