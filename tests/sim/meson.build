test_sources = files('clock_test.cpp', 'disk_test.cpp', 'file_image_test.cpp', 'network_test.cpp')
