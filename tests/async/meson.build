test_sources = files('task_test.cpp', 'turns_test.cpp')
