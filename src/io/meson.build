module_sources = files(
  'cards.cpp', 'connection_table.cpp', 'disk_calls.cpp', 'disk_engine.cpp', 'disk_space.cpp', 'disk_threads.cpp', 'epoll_queue.cpp',
  'ethernet.cpp', 'kernel_loop.cpp', 'listen.cpp', 'name_resolver.cpp', 'net_engine.cpp', 'net_names.cpp', 'net_send.cpp',
  'own_addresses.cpp', 'posix_files.cpp', 'receive_buffers.cpp', 'socket.cpp', 'submission_ring.cpp', 'threads.cpp', 'timer_heap.cpp',
  'udp_port.cpp', 'uring_probe.cpp', 'whole_files.cpp', 'xdp_port.cpp', 'xdp_program.cpp',
)
module_needs = ['base', 'ring', 'obs', 'flight']
module_deps = [dep_uring, threads]
