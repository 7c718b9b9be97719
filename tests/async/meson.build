test_sources = files('task_test.cpp', 'semaphore_test.cpp')
