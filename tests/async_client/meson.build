test_sources = files('kafka_test.cpp', 'login_test.cpp')
test_deps = [dep_ssl, dep_crypto]
