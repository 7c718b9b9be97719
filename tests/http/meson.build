test_sources = files('attention_test.cpp', 'client_address_test.cpp', 'condition_test.cpp', 'console_test.cpp', 'courtesy_test.cpp', 'fields_test.cpp', 'gate_test.cpp', 'guard_test.cpp', 'json_objects_test.cpp',
  'json_view_test.cpp', 'judgement_test.cpp', 'login_test.cpp', 'permissions_test.cpp', 'points_test.cpp', 'proxy_test.cpp', 'relay_test.cpp', 'routes_test.cpp', 'session_test.cpp', 'task_test.cpp', 'turns_test.cpp', 'values_test.cpp', 'walk_test.cpp')
test_deps = [dep_boost, dep_fmt, dep_json]
