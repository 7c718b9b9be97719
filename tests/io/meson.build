# The tests in calls/ come first: they count open descriptors, and later tests leave threads that resolve names.
test_sources = files(
  'calls/cards_test.cpp', 'calls/disk_engine_test.cpp', 'calls/disk_space_test.cpp', 'calls/guard_test.cpp',
  'calls/listen_test.cpp', 'calls/name_resolver_test.cpp', 'calls/net_engine_test.cpp', 'calls/net_names_test.cpp',
  'calls/net_send_test.cpp', 'calls/own_addresses_test.cpp', 'calls/posix_files_test.cpp',
  'calls/receive_buffers_test.cpp', 'calls/seam.cpp', 'calls/socket_test.cpp', 'calls/submission_ring_test.cpp',
  'calls/udp_port_test.cpp', 'calls/kernel_loop_test.cpp', 'calls/whole_files_test.cpp', 'calls/wrap_libc.cpp',
  'calls/wrap_liburing.cpp', 'calls/xdp_port_test.cpp', 'calls/xdp_program_test.cpp',
  'calls/disk_calls_test.cpp', 'calls/disk_threads_test.cpp', 'calls/epoll_queue_test.cpp', 'calls/uring_probe_test.cpp',
  'allocation_test.cpp', 'disk_test.cpp', 'files_test.cpp', 'late_write_test.cpp', 'loop_test.cpp', 'net_test.cpp',
  'path_test.cpp', 'port_test.cpp', 'transport_test.cpp', 'zero_copy_test.cpp',
)
# The linker routes these symbols through the wrappers in calls/; see calls/seam.h.
wrapped_symbols = [
  '_ZNSt6chrono3_V212steady_clock3nowEv', 'bind', 'clock_getres', 'clock_gettime', 'close', 'closedir', 'connect',
  'eventfd', 'fallocate64', 'fchmod', 'fstat64', 'fstatat64', 'fsync', 'ftruncate64', 'getaddrinfo', 'getifaddrs', 'getpeername',
  'getsockname', 'getsockopt', 'ioctl', 'listen', 'lstat64', 'mkdir', 'mmap64', 'munmap', 'nanosleep', 'open64',
  'opendir', 'posix_fadvise64', 'pread64', 'pthread_create', 'pwrite64', 'readdir64', 'readlink', 'recvfrom',
  'recvmmsg', 'rename', 'rmdir', 'sched_yield', 'sendmmsg', 'sendto', 'setsockopt', 'shutdown', 'socket', 'stat64',
  'statvfs64', 'syscall', 'uname', 'unlink', 'usleep', 'write',
  'accept4', 'epoll_create1', 'epoll_ctl', 'epoll_wait', 'fcntl64', 'fdatasync', 'preadv64v2', 'pwritev64v2', 'read', 'sendmsg',
  'socketpair', 'sync_file_range',
  'io_uring_enter2', 'io_uring_get_probe_ring', 'io_uring_queue_init_params', 'io_uring_register',
  'io_uring_register_buf_ring', 'io_uring_register_buffers_sparse', 'io_uring_register_buffers_update_tag',
  'io_uring_register_iowq_aff', 'io_uring_register_iowq_max_workers', 'io_uring_register_ring_fd',
  'io_uring_register_sync_cancel', 'io_uring_submit', 'io_uring_submit_and_get_events',
]
test_deps = [declare_dependency(link_args: '-Wl,--wrap=' + ',--wrap='.join(wrapped_symbols))]
