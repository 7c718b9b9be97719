test_sources = files('added_groups_test.cpp', 'catalog_fence_test.cpp', 'catalog_follower_test.cpp',
                     'clock_test.cpp', 'cluster.cpp', 'copy_test.cpp', 'damage_test.cpp', 'decommission_test.cpp', 'disk_test.cpp',
                     'fixture.cpp', 'follower_fetch_test.cpp', 'kafka_client.cpp',
                     'mapping_test.cpp', 'move_test.cpp', 'network_test.cpp', 'node_links_test.cpp', 'planner_test.cpp',
                     'process_test.cpp', 'rejection_test.cpp', 'split_test.cpp')
