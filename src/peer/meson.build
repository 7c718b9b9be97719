module_sources = files('acceptor.cpp', 'channel.cpp', 'channel_lane.cpp', 'codec.cpp', 'discard.cpp', 'handshake.cpp', 'lane.cpp', 'lane_frame.cpp',
  'links.cpp')
module_needs = ['base', 'obs', 'raft', 'io']
module_deps = [dep_crypto]
