mirror_model = files('partition_test.cpp', 'rounds_test.cpp')
