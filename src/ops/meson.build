# Boost.Beast and Asio are headers only and slow to compile, so no public header includes them.
module_sources = files('client_stream.cpp', 'curl_request.cpp', 'event_thread.cpp', 'history.cpp', 'http_client.cpp', 'http_server.cpp', 'http_session.cpp', 'https_get.cpp', 'pages.cpp',
  'process_metrics.cpp', 'recent_history.cpp', 'tcp_client.cpp', 'tcp_stream.cpp', 'timer.cpp', 'web_socket.cpp')
module_needs = ['base', 'obs', 'io', 'tls']
module_deps = [dep_boost, dep_curl, dep_fmt, dep_ssl, dep_crypto, threads]
module_options = off_data_path
