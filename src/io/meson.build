module_sources = files('cards.cpp', 'connection_table.cpp', 'disk_engine.cpp', 'disk_space.cpp', 'ethernet.cpp', 'listen.cpp', 'name_resolver.cpp', 'net_engine.cpp', 'net_names.cpp', 'net_send.cpp', 'own_addresses.cpp', 'posix_files.cpp',
  'receive_buffers.cpp', 'socket.cpp', 'submission_ring.cpp', 'timer_heap.cpp', 'udp_port.cpp', 'kernel_loop.cpp', 'whole_files.cpp', 'xdp_port.cpp', 'xdp_program.cpp')
module_needs = ['base', 'ring', 'obs', 'flight']
module_deps = [dep_uring]
