test_sources = files('discovery_test.cpp', 'issuers_test.cpp')
test_deps = [dep_ssl, dep_crypto]
