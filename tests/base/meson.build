test_sources = files('crc32c_test.cpp', 'fields_test.cpp', 'intrusive_list_test.cpp', 'moment_test.cpp', 'point_test.cpp', 'quantity_test.cpp', 'state_records_test.cpp', 'text_test.cpp')
