test_sources = files('catalog_test.cpp', 'mirrors_test.cpp', 'moves_test.cpp', 'node_report_test.cpp', 'placement_test.cpp',
                     'planner_histories_test.cpp', 'planner_test.cpp', 'policy_model_test.cpp', 'policy_test.cpp',
                     'splits_test.cpp', 'topic_name_test.cpp', 'transfer_test.cpp')
