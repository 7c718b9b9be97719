#include "disk_calls.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <sys/uio.h>
#include <unistd.h>

#include <cerrno>
#include <cstdio>

#include "esc/base/assert.h"
#include "request_queue.h"

namespace esc::io {

namespace {

iovec buffer_of(const io_uring_sqe& request) {
  return {.iov_base = reinterpret_cast<void*>(request.addr), .iov_len = request.len};
}

// Returns -1 and sets errno after a failure. The manual pages of the io_uring_prep_* helpers say which field
// holds which argument.
ssize_t make_disk_call(const io_uring_sqe& request) {
  const int fd = request.fd;
  const auto offset = static_cast<off_t>(request.off);
  const auto* const path = reinterpret_cast<const char*>(request.addr);
  const iovec buffer = buffer_of(request);
  const auto write_flags = static_cast<int>(request.rw_flags);
  switch (request.opcode) {
    case IORING_OP_OPENAT: return ::open(path, static_cast<int>(request.open_flags), request.len);
    case IORING_OP_CLOSE: return ::close(fd);
    case IORING_OP_READ: return ::pread(fd, buffer.iov_base, buffer.iov_len, offset);
    case IORING_OP_WRITE: return ::pwritev2(fd, &buffer, 1, offset, write_flags);
    case IORING_OP_WRITEV:
      return ::pwritev2(fd, static_cast<const iovec*>(buffer.iov_base), static_cast<int>(request.len), offset,
                        write_flags);
    case IORING_OP_FSYNC: return request.fsync_flags == IORING_FSYNC_DATASYNC ? ::fdatasync(fd) : ::fsync(fd);
    case IORING_OP_SYNC_FILE_RANGE:
      return ::sync_file_range(fd, offset, request.len, request.sync_range_flags);
    case IORING_OP_FADVISE:
      errno = ::posix_fadvise(fd, offset, request.len, static_cast<int>(request.fadvise_advice));
      return errno == 0 ? 0 : -1;
    case IORING_OP_FALLOCATE:
      return ::fallocate(fd, static_cast<int>(request.len), offset, static_cast<off_t>(request.addr));
    case kOpFtruncate: return ::ftruncate(fd, offset);
    case IORING_OP_RENAMEAT: return ::rename(path, reinterpret_cast<const char*>(request.addr2));
    case IORING_OP_UNLINKAT: return ::unlink(path);
    case IORING_OP_MKDIRAT: return ::mkdir(path, request.len);
    default: ESC_UNREACHABLE("a disk request with an unknown opcode");
  }
}

}  // namespace

std::int32_t run_disk_request(const io_uring_sqe& request) {
  return result_of(make_disk_call(request));
}

std::optional<std::int32_t> read_cached(const io_uring_sqe& request) {
  const iovec buffer = buffer_of(request);
  const ssize_t bytes = ::preadv2(request.fd, &buffer, 1, static_cast<off_t>(request.off), RWF_NOWAIT);
  // Linux 5.9 and 5.10 may return 0 before the end of the file; see BUGS in preadv2(2).
  return bytes > 0 ? std::optional(static_cast<std::int32_t>(bytes)) : std::nullopt;
}

}  // namespace esc::io
