test_sources = files('allocation_test.cpp', 'disk_test.cpp', 'files_test.cpp', 'late_write_test.cpp', 'loop_test.cpp', 'net_test.cpp', 'path_test.cpp', 'port_test.cpp', 'transport_test.cpp',
  'zero_copy_test.cpp')
