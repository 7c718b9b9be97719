test_sources = files('client_address_test.cpp', 'console_test.cpp', 'fields_test.cpp', 'gate_test.cpp', 'guard_test.cpp', 'points_test.cpp',
  'proxy_test.cpp', 'relay_test.cpp', 'routes_test.cpp', 'session_test.cpp', 'values_test.cpp')
test_deps = [dep_ssl, dep_crypto]
