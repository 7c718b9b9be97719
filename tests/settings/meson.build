test_sources = files('definitions_test.cpp', 'policy_test.cpp', 'topic_settings_test.cpp')
