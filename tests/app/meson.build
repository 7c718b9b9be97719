test_sources = files('certificate_files_test.cpp', 'config_alias_test.cpp', 'config_environment_test.cpp', 'config_oauth_test.cpp',
  'config_test.cpp', 'data_directory_test.cpp', 'datagram_path_test.cpp', 'authentication_test.cpp', 'manual_test.cpp',
  'capacity_test.cpp', 'service_manager_test.cpp',
  'wiring_test.cpp', 'config_checks.cpp', 'setting_checks.cpp', 'test_node.cpp')
