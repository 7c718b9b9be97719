test_sources = files('descriptors_test.cpp', 'hardware_checks_test.cpp', 'requirements_test.cpp', 'tuning_test.cpp')
