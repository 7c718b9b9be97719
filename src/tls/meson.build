module_sources = files('buffers.cpp', 'connection.cpp', 'credentials.cpp', 'gathered.cpp', 'handshake.cpp', 'link.cpp', 'link_keys.cpp',
                       'session.cpp', 'tls_net.cpp', 'tls_transport.cpp')
module_needs = ['base', 'obs', 'pki', 'io']
module_deps = [dep_ssl, dep_crypto]
