test_sources = files('attention_test.cpp', 'cluster_summary_test.cpp', 'history_test.cpp', 'mirrors_test.cpp', 'permissions_test.cpp')
