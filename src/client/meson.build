module_sources = files('access.cpp', 'acl_import.cpp', 'assignment.cpp', 'blocking_client.cpp', 'blocking_cluster.cpp', 'cluster.cpp', 'request_tracker.cpp', 'health.cpp',
                       'inbox.cpp', 'latency_budgets.cpp', 'latency_json.cpp', 'link.cpp', 'mirror_summary.cpp', 'partitioner.cpp', 'placement.cpp', 'properties.cpp', 'remedy.cpp',
                       'sasl_client.cpp', 'slow_requests.cpp', 'socket.cpp',
                       'small_file.cpp', 'tls_files.cpp', 'tls_client_session.cpp', 'token_endpoint.cpp', 'token_source.cpp', 'transactions.cpp')
module_needs = ['base', 'wire', 'auth', 'pki', 'json', 'flight', 'io']
module_deps = [dep_ssl, dep_crypto, dep_fmt]
# token_endpoint.cpp loads libcurl at run time.
module_private = [dep_json, dep_curl.partial_dependency(compile_args: true, includes: true)]
