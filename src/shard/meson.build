module_sources = files('layout_file.cpp', 'node_control.cpp', 'peer_listener.cpp', 'raft_group_growth.cpp', 'raft_group_manager.cpp',
                       'raft_group_placement.cpp', 'replica_moves.cpp', 'replica_splits.cpp', 'shard.cpp', 'side_thread.cpp')
module_needs = ['base', 'ring', 'obs', 'io', 'wal', 'store', 'peer', 'tls', 'replica', 'broker']
module_deps = [threads]
