test_sources = files('json_objects_test.cpp', 'json_view_test.cpp')
