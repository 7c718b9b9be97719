module_sources = files('acceptor.cpp', 'channel.cpp', 'channel_datagrams.cpp', 'codec.cpp', 'discard.cpp', 'handshake.cpp', 'datagram_path.cpp', 'datagram_frame.cpp',
  'links.cpp', 'node_links.cpp', 'rpc.cpp', 'service_queue.cpp')
module_needs = ['base', 'obs', 'raft', 'io']
module_deps = [dep_crypto]
