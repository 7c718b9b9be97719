test_sources = files('history_test.cpp', 'http_client_test.cpp', 'http_server_test.cpp', 'http_site_test.cpp', 'https_test.cpp', 'pages_test.cpp', 'tcp_client_test.cpp')
test_deps = [dep_fmt, dep_ssl, dep_crypto]
