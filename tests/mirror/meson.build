test_sources = files('batch_converter_test.cpp', 'copied_settings_test.cpp', 'partition_copy_test.cpp')
