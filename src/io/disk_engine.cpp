#include "disk_engine.h"

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <climits>
#include <ctime>

#include "esc/base/assert.h"
#include "esc/base/units.h"
#include "esc/flight/core_recorder.h"
#include "esc/obs/histogram.h"
#include "open_flags.h"
#include "tag.h"

namespace esc::io {

namespace {

// One request's length field has 32 bits and the kernel caps transfers below 2 GiB; larger buffers
// are continued.
constexpr std::uint64_t kTransferMax = kGiB;
constexpr int kUncachedWrite = 0x80;  // RWF_DONTCACHE, Linux 6.14; unknown to the C library

bool is_durable_work(DiskOp::Kind kind) {
  return kind == DiskOp::Kind::write || kind == DiskOp::Kind::sync_data || kind == DiskOp::Kind::sync_dir;
}

// A signal can interrupt these operations, and the kernel does not restart an io_uring request. A
// second attempt is safe. That is not so for a sync, whose first result is the only reliable one, or for a
// close.
bool restarts_after_eintr(const DiskOp& op) {
  using Kind = DiskOp::Kind;
  const Kind kind = op.kind;
  if (kind == Kind::sync_dir) return op.progress == 0;  // the first step opens the directory
  return kind == Kind::open || kind == Kind::read || kind == Kind::write || kind == Kind::truncate ||
         kind == Kind::allocate || kind == Kind::punch;
}

flight::Event event_of(const DiskOp& op) {
  if (op.kind == DiskOp::Kind::punch || op.kind == DiskOp::Kind::remove) return flight::Event::file_removal;
  return is_durable_work(op.kind) && !is_wal_write(op) ? flight::Event::file_writes : flight::Event::none;
}

Nanos monotonic_now() {
  timespec time{};
  ::clock_gettime(CLOCK_MONOTONIC, &time);
  return Nanos{time.tv_sec} * kSecond + time.tv_nsec;
}

std::uint64_t write_size(const DiskOp& op) {
  if (!op.buffer.empty() || op.pieces.empty()) return op.buffer.size();
  std::uint64_t bytes = 0;
  for (const iovec& piece : op.pieces) bytes += piece.iov_len;
  return bytes;
}

std::uint32_t clamp_transfer(std::uint64_t bytes) {
  return static_cast<std::uint32_t>(std::min(bytes, kTransferMax));
}

}  // namespace

DiskEngine::~DiskEngine() {
  ESC_ASSERT_MSG(in_kernel_ == 0, "the kernel still uses the memory of a disk operation");
  ESC_ASSERT_MSG(waiting_ == 0, "a disk operation was never started");
}

void DiskEngine::submit(DiskOp& op) {
  ESC_ASSERT(!op.in_flight);
  ESC_ASSERT(op.done != nullptr);
  op.in_flight = true;
  op.error = Errc::ok;
  op.os_error = 0;
  op.transferred = 0;
  op.progress = 0;
  op.next = nullptr;
  ++stats_.disk_ops;
  if (is_wal_write(op) || (in_kernel_ < in_kernel_max_ && waiting_ == 0)) return issue(op);
  ++stats_.disk_ops_delayed;
  ++waiting_;
  if (last_waiting_ == nullptr) {
    first_waiting_ = &op;
  } else {
    last_waiting_->next = &op;
  }
  last_waiting_ = &op;
}

void DiskEngine::issue(DiskOp& op) {
  ++in_kernel_;
  if (is_durable_work(op.kind)) ++writes_in_kernel_;
  if (is_wal_write(op)) direct_writes_.push_back({&op, monotonic_now()});
  if (recorder_ != nullptr && event_of(op) != flight::Event::none) recorder_->begin(event_of(op));
  prepare(op);
}

void DiskEngine::issue_waiting() {
  while (waiting_ > 0 && in_kernel_ < in_kernel_max_) {
    ESC_ASSERT(first_waiting_ != nullptr);
    DiskOp& op = *first_waiting_;
    first_waiting_ = op.next;
    if (first_waiting_ == nullptr) last_waiting_ = nullptr;
    op.next = nullptr;
    --waiting_;
    issue(op);
  }
}

// Prepares one io_uring request for the remainder of the operation.
void DiskEngine::prepare(DiskOp& op) {
  switch (op.kind) {
    case DiskOp::Kind::open: return prepare_open(op);
    case DiskOp::Kind::close: return io_uring_prep_close(&request(op), op.file.fd);
    case DiskOp::Kind::read: return prepare_read(op);
    case DiskOp::Kind::write: return prepare_write(op);
    case DiskOp::Kind::truncate: return prepare_truncate(op);
    case DiskOp::Kind::allocate:
      return io_uring_prep_fallocate(&worker_request(op), op.file.fd, 0, op.offset, op.length);
    case DiskOp::Kind::punch:
      return io_uring_prep_fallocate(&worker_request(op), op.file.fd,
                                     FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE, op.offset, op.length);
    case DiskOp::Kind::sync_dir: return prepare_sync_dir(op);
    case DiskOp::Kind::sync_data: return prepare_sync_data(op);
    case DiskOp::Kind::sync_range:
      return io_uring_prep_sync_file_range(&worker_request(op), op.file.fd,
                                           clamp_transfer(op.length - op.progress), op.offset + op.progress,
                                           SYNC_FILE_RANGE_WRITE);
    case DiskOp::Kind::rename:
      return io_uring_prep_renameat(&worker_request(op), AT_FDCWD, op.path, AT_FDCWD, op.path2, 0);
    case DiskOp::Kind::remove: return io_uring_prep_unlinkat(&worker_request(op), AT_FDCWD, op.path, 0);
    case DiskOp::Kind::make_dir:
      return io_uring_prep_mkdirat(&worker_request(op), AT_FDCWD, op.path, kDirectoryMode);
  }
  ESC_UNREACHABLE("unknown kind of disk operation");
}

io_uring_sqe& DiskEngine::request(DiskOp& op) {
  return requests_.next_sqe(make_tag(RequestKind::disk, &op));
}

io_uring_sqe& DiskEngine::worker_request(DiskOp& op) {
  ++stats_.disk_ops_on_workers;
  return request(op);
}

void DiskEngine::prepare_open(DiskOp& op) {
  io_uring_sqe& sqe = op.flags.create ? worker_request(op) : request(op);
  io_uring_prep_openat(&sqe, AT_FDCWD, op.path, posix_open_flags(op.flags), kFileMode);
}

void DiskEngine::prepare_read(DiskOp& op) {
  const ByteSpan rest = op.buffer.subspan(op.progress);
  io_uring_prep_read(&request(op), op.file.fd, rest.data(), clamp_transfer(rest.size()),
                     op.offset + op.progress);
}

void DiskEngine::prepare_write(DiskOp& op) {
  ESC_ASSERT(op.pieces.size() <= IOV_MAX);
  const bool direct = op.file.direct;
  const std::uint64_t offset = op.offset + op.progress;
  // Direct overwrites run inline. Buffered ones may block on dirty pages or on an allocation, and ext4
  // cannot try them without blocking, so they go to a worker without the futile first attempt.
  io_uring_sqe& sqe = direct ? request(op) : worker_request(op);
  if (!op.buffer.empty() || op.pieces.empty()) {
    const ByteSpan rest = op.buffer.subspan(op.progress);
    const int region = requests_.registered_index(rest.data(), rest.size());
    if (region >= 0) {
      io_uring_prep_write_fixed(&sqe, op.file.fd, rest.data(), clamp_transfer(rest.size()), offset, region);
      ++stats_.disk_writes_fixed;
    } else {
      io_uring_prep_write(&sqe, op.file.fd, rest.data(), clamp_transfer(rest.size()), offset);
    }
  } else {
    // The caller's iovec array must not be modified. After a short write, the rest of the partly written
    // piece is submitted alone, and the remaining pieces follow.
    std::size_t piece = 0;
    std::uint64_t skip = op.progress;
    while (piece + 1 < op.pieces.size() && skip >= op.pieces[piece].iov_len)
      skip -= op.pieces[piece++].iov_len;
    const iovec& first = op.pieces[piece];
    if (skip > 0) {
      io_uring_prep_write(&sqe, op.file.fd, static_cast<const std::byte*>(first.iov_base) + skip,
                          clamp_transfer(first.iov_len - skip), offset);
    } else {
      io_uring_prep_writev(&sqe, op.file.fd, &first, static_cast<unsigned>(op.pieces.size() - piece), offset);
    }
  }
  if (!direct) sqe.flags |= IOSQE_ASYNC;
  op.uncached = op.uncached && uncached_supported_;
  if (op.uncached) sqe.rw_flags |= kUncachedWrite;
}

void DiskEngine::prepare_truncate(DiskOp& op) {
  if (requests_.supports(kOpFtruncate)) {
    io_uring_prep_rw(static_cast<int>(kOpFtruncate), &worker_request(op), op.file.fd, nullptr, 0, op.length);
    return;
  }
  // Before Linux 6.9 the call is made here, and a no-op brings its result back through the loop.
  // Truncation is rare (recovery, retention of a damaged tail), so the pause is tolerable.
  op.os_error = ::ftruncate(op.file.fd, static_cast<off_t>(op.length)) == 0 ? 0 : errno;
  io_uring_prep_nop(&request(op));
}

// Syncs the file and, with `uncached`, evicts its pages in a second step. `progress` is 1 after the sync.
void DiskEngine::prepare_sync_data(DiskOp& op) {
  if (op.progress == 0) {
    io_uring_prep_fsync(&worker_request(op), op.file.fd, IORING_FSYNC_DATASYNC);
  } else {
    io_uring_prep_fadvise(&worker_request(op), op.file.fd, op.offset, clamp_transfer(op.length),
                          POSIX_FADV_DONTNEED);
  }
}

// Opens the directory and then syncs it. Between the two steps, `progress` holds the descriptor + 1.
void DiskEngine::prepare_sync_dir(DiskOp& op) {
  if (op.progress == 0) {
    io_uring_prep_openat(&request(op), AT_FDCWD, op.path, O_RDONLY | O_DIRECTORY | O_CLOEXEC, 0);
  } else {
    io_uring_prep_fsync(&worker_request(op), static_cast<int>(op.progress - 1), 0);
  }
}

void DiskEngine::complete(DiskOp& op, std::int32_t result) {
  ESC_ASSERT(op.in_flight);
  if (op.os_error != 0) result = -op.os_error;  // from the blocking call in prepare_truncate
  if (result == -EINTR && restarts_after_eintr(op)) return prepare(op);
  switch (op.kind) {
    case DiskOp::Kind::write:
      if (result == -EOPNOTSUPP && op.uncached) {
        uncached_supported_ = false;  // nothing was written, so retry without RWF_DONTCACHE
        return prepare(op);
      }
      return advance(op, result);
    case DiskOp::Kind::read: return advance(op, result);
    case DiskOp::Kind::open:
      if (result >= 0) op.file = FileHandle{result, is_direct(op.flags), op.flags.direct_dsync};
      if (result >= 0 && op.flags.random) ::posix_fadvise(result, 0, 0, POSIX_FADV_RANDOM);
      break;
    case DiskOp::Kind::make_dir:
      if (result == -EEXIST) result = 0;
      break;
    case DiskOp::Kind::sync_range:
      op.progress += clamp_transfer(op.length - op.progress);
      if (result >= 0 && op.progress < op.length) return prepare(op);
      break;
    case DiskOp::Kind::sync_dir:
      if (op.progress == 0 && result >= 0) {
        op.progress = static_cast<std::uint64_t>(result) + 1;
        return prepare(op);
      }
      if (op.progress != 0) ::close(static_cast<int>(op.progress - 1));
      break;
    case DiskOp::Kind::sync_data:
      if (op.progress == 0 && result >= 0 && op.uncached && op.length > 0) {
        op.progress = 1;
        return prepare(op);
      }
      if (op.progress != 0) result = 0;  // a failed cache eviction is harmless
      break;
    case DiskOp::Kind::close:
    case DiskOp::Kind::truncate:
    case DiskOp::Kind::allocate:
    case DiskOp::Kind::punch:
    case DiskOp::Kind::rename:
    case DiskOp::Kind::remove: break;
  }
  finish(op, result < 0 ? -result : 0);
}

// Handles the result of a read or write, and continues a short transfer.
void DiskEngine::advance(DiskOp& op, std::int32_t result) {
  const bool reading = op.kind == DiskOp::Kind::read;
  const std::uint64_t size = reading ? op.buffer.size() : write_size(op);
  if (result < 0) {
    op.transferred = op.progress;
    return finish(op, -result);
  }
  op.progress += static_cast<std::uint64_t>(result);
  ESC_ASSERT(op.progress <= size);
  (reading ? stats_.disk_read_bytes : stats_.disk_write_bytes) += static_cast<std::uint64_t>(result);
  op.transferred = op.progress;
  const bool complete = op.progress == size;
  if (!complete && !reading && result == 0) return finish(op, EIO);  // no progress and no error code
  // A direct read ends unaligned only at the end of the file, and cannot be continued from there.
  const bool at_end = reading && (result == 0 || (!is_aligned(op.progress, kBlockBytes) && op.file.direct));
  if (complete || at_end) {
    if (!reading) ++stats_.disk_writes;
    return finish(op, 0);
  }
  ++stats_.disk_continuations;
  prepare(op);
}

void DiskEngine::end_direct_write(const DiskOp& op) {
  const auto found = std::ranges::find(direct_writes_, &op, &DirectWrite::op);
  ESC_ASSERT(found != direct_writes_.end());
  const Nanos took = monotonic_now() - found->since;
  *found = direct_writes_.back();
  direct_writes_.pop_back();
  ++stats_.direct_writes;
  stats_.direct_write_ns += static_cast<std::uint64_t>(took);
  if (direct_write_times_ != nullptr) direct_write_times_->record(took);
}

Nanos DiskEngine::oldest_direct_write() const {
  if (direct_writes_.empty()) return 0;
  return monotonic_now() - std::ranges::min(direct_writes_, {}, &DirectWrite::since).since;
}

void DiskEngine::finish(DiskOp& op, int os_error) {
  if (is_wal_write(op)) end_direct_write(op);
  if (recorder_ != nullptr && event_of(op) != flight::Event::none) recorder_->end(event_of(op));
  ESC_ASSERT(in_kernel_ > 0);
  --in_kernel_;
  if (is_durable_work(op.kind)) {
    ESC_ASSERT(writes_in_kernel_ > 0);
    --writes_in_kernel_;
  }
  op.in_flight = false;
  op.os_error = os_error;
  op.error = errc_from_errno(os_error);
  if (os_error != 0) ++stats_.disk_errors;
  issue_waiting();  // queued operations go before any that the callback submits
  op.done(op);
}

}  // namespace esc::io
