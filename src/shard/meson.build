module_sources = files('peer_listener.cpp', 'shard.cpp', 'side_thread.cpp')
module_needs = ['base', 'ring', 'obs', 'io', 'store', 'peer', 'tls', 'replica', 'broker']
module_deps = [threads]
