test_sources = files('cpu_set_test.cpp', 'large_machine_test.cpp', 'placement_test.cpp', 'topology_test.cpp')
