module_sources = files('access.cpp', 'assignment.cpp', 'blocking_client.cpp', 'blocking_cluster.cpp', 'cluster.cpp', 'dialogue.cpp', 'health.cpp',
                       'inbox.cpp', 'link.cpp', 'partitioner.cpp', 'properties.cpp', 'remedy.cpp', 'socket.cpp',
                       'tls_line.cpp', 'transactions.cpp')
module_needs = ['base', 'wire', 'auth', 'io']
module_deps = [dep_ssl, dep_crypto]
