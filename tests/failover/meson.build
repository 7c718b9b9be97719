test_sources = files('added_groups_test.cpp',
                     'clock_test.cpp', 'cluster.cpp', 'damage_test.cpp', 'disk_test.cpp', 'fixture.cpp', 'kafka_client.cpp',
                     'mapping_test.cpp', 'network_test.cpp', 'process_test.cpp', 'rejection_test.cpp')
