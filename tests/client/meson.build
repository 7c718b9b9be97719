test_sources = files('access_test.cpp', 'acl_import_test.cpp', 'blocking_client_test.cpp', 'blocking_cluster_test.cpp', 'cluster_test.cpp', 'request_tracker_test.cpp',
                     'entrance_test.cpp', 'health_test.cpp', 'inbox_test.cpp', 'latency_test.cpp', 'link_test.cpp',
                     'remedy_test.cpp', 'sasl_client_test.cpp', 'transactions_test.cpp')
test_deps = [dep_ssl, dep_crypto]
