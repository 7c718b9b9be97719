test_sources = files('login_test.cpp')
test_deps = [dep_ssl, dep_crypto]
