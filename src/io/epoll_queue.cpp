#include "epoll_queue.h"

#include <fcntl.h>
#include <poll.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <string>

#include "disk_calls.h"
#include "disk_engine.h"
#include "esc/base/assert.h"
#include "tag.h"

namespace esc::io {

namespace {

// These limits keep one busy socket from delaying the others. Epoll reports the socket again.
constexpr int kAcceptsPerEvent = 64;
constexpr int kReceivesPerEvent = 8;

bool is_not_ready(std::int32_t result) {
  return result == -EAGAIN || result == -EINTR;
}

// accept and connect have no flag like MSG_DONTWAIT.
std::int32_t make_non_blocking(int fd) {
  return result_of(::fcntl(fd, F_SETFL, O_NONBLOCK));
}

}  // namespace

EpollQueue::EpollQueue(const LoopOptions& options, LoopStats& stats)
    : options_(options), stats_(stats), disk_(options) {
  prepared_.reserve(options.submission_entries);
  completions_.reserve(options.completion_entries);
}

Status EpollQueue::open() {
  epoll_ = Descriptor(::epoll_create1(EPOLL_CLOEXEC));
  if (epoll_.valid() && disk_.open()) {
    epoll_event event{.events = EPOLLIN | EPOLLET, .data = {.fd = disk_.signal()}};
    if (::epoll_ctl(epoll_.get(), EPOLL_CTL_ADD, disk_.signal(), &event) == 0) return {};
  }
  return fail(Errc::no_space, std::string("cannot set up epoll (") + std::strerror(errno) +
                                  "): raise RLIMIT_NOFILE or the sysctl fs.epoll.max_user_watches");
}

int EpollQueue::register_buffer_ring(std::uint16_t group, io_uring_buf_ring& ring, std::uint32_t entries) {
  if (buffer_rings_.size() <= group) buffer_rings_.resize(group + 1u);
  buffer_rings_[group] = {.shared = &ring, .entries = entries};
  return 0;
}

io_uring_sqe& EpollQueue::next_sqe(std::uint64_t tag) {
  if (prepared_.size() == options_.submission_entries) submit();
  io_uring_sqe& request = prepared_.emplace_back();
  request.user_data = tag;
  return request;
}

void EpollQueue::submit() {
  for (const io_uring_sqe& request : prepared_) start(request);
  prepared_.clear();
}

void EpollQueue::submit_and_collect() {
  submit();
  wait(0);
}

void EpollQueue::submit_and_wait(std::uint32_t completions, Nanos wait_ns, bool /*for_disk*/) {
  submit();
  wait(completions_.size() - completions_taken_ < completions ? wait_ns : 0);
}

std::span<const Completion> EpollQueue::take_completions() {
  const auto rest = std::span(completions_).subspan(completions_taken_);
  const std::size_t count = std::min<std::size_t>(rest.size(), kBatch);
  std::ranges::copy(rest.first(count), batch_.begin());
  completions_taken_ += count;
  stats_.completions += count;
  return {batch_.data(), count};
}

// --- starting requests ---

void EpollQueue::start(const io_uring_sqe& request) {
  if (tag_kind(request.user_data) == RequestKind::disk) return start_disk(request);
  if (request.opcode == IORING_OP_ASYNC_CANCEL) return cancel(request);
  const bool is_send = request.opcode == IORING_OP_SEND || request.opcode == IORING_OP_SENDMSG;
  const bool is_connect = request.opcode == IORING_OP_CONNECT;
  Watch& watch = watch_of(request.fd);
  Pending& pending = is_send || is_connect ? watch.output : watch.input;
  ESC_ASSERT(!pending.active());
  pending = {.tag = request.user_data,
             .data = reinterpret_cast<void*>(request.addr),
             .bytes = request.len,
             .buffer_group = request.buf_group,
             .opcode = request.opcode,
             .multishot = request.ioprio != 0};
  if (is_connect) try_connect(request.fd, pending, static_cast<socklen_t>(request.off));
  if (is_send) try_send(request.fd, pending);
  if (is_send && pending.active() && (request.msg_flags & MSG_DONTWAIT) != 0) end(pending, -EAGAIN);
  update_events(request.fd);
}

void EpollQueue::start_disk(const io_uring_sqe& request) {
  using Work = DiskThreads::Work;
  const DiskOp& op = *tag_pointer<DiskOp>(request.user_data);
  if (op.kind == DiskOp::Kind::read && !op.file.direct) {
    if (const auto bytes = read_cached(request))
      return completions_.push_back({.tag = request.user_data, .result = *bytes});
  }
  if (is_wal_write(op)) return disk_.run(request, Work::wal_write);
  const bool for_reader = op.kind == DiskOp::Kind::read || (op.kind == DiskOp::Kind::open && !op.flags.write);
  disk_.run(request, for_reader ? Work::read : Work::other);
}

void EpollQueue::cancel(const io_uring_sqe& request) {
  Watch& watch = watch_of(request.fd);
  const bool all = (request.cancel_flags & IORING_ASYNC_CANCEL_FD) != 0;
  for (Pending* const pending : {&watch.input, &watch.output}) {
    if (pending->active() && (all || pending->tag == request.addr)) end(*pending, -ECANCELED);
  }
  update_events(request.fd);
}

EpollQueue::Watch& EpollQueue::watch_of(int fd) {
  ESC_ASSERT(fd >= 0);
  const auto index = static_cast<std::size_t>(fd);
  if (watches_.size() <= index) watches_.resize(index + 1);
  return watches_[index];
}

void EpollQueue::end(Pending& request, std::int32_t result, std::uint32_t flags) {
  completions_.push_back({.tag = request.tag, .result = result, .flags = flags});
  request = {};
}

// A socket leaves epoll before its last completion is delivered, because its owner may then close it or pass
// it to another loop.
void EpollQueue::update_events(int fd) {
  Watch& watch = watch_of(fd);
  const std::uint32_t wanted =
      (watch.input.active() ? EPOLLIN : 0u) | (watch.output.active() ? EPOLLOUT : 0u);
  if (wanted == watch.events) return;
  const int change = watch.events == 0 ? EPOLL_CTL_ADD : wanted == 0 ? EPOLL_CTL_DEL : EPOLL_CTL_MOD;
  epoll_event event{.events = wanted, .data = {.fd = fd}};
  const std::int32_t result = result_of(::epoll_ctl(epoll_.get(), change, fd, &event));
  if (result == 0 || wanted == 0) {  // a listener is closed before its accept is canceled
    watch.events = wanted;
    return;
  }
  for (Pending* const pending : {&watch.input, &watch.output}) {
    if (pending->active()) end(*pending, result);
  }
  update_events(fd);
}

// --- waiting ---

void EpollQueue::wait(Nanos wait_ns) {
  completions_.erase(completions_.begin(), completions_.begin() + std::ptrdiff_t(completions_taken_));
  completions_taken_ = 0;
  const auto room = static_cast<int>(events_.size());
  std::int32_t count = 0;
  if (has_exact_timeout_) {
    const timespec timeout{.tv_sec = wait_ns / kSecond, .tv_nsec = wait_ns % kSecond};
    // The system call needs Linux 5.11, and glibc has no function for it before 2.35.
    count = result_of(::syscall(SYS_epoll_pwait2, epoll_.get(), events_.data(), room, &timeout, nullptr, 0));
    has_exact_timeout_ = count != -ENOSYS && count != -EPERM;
  }
  if (!has_exact_timeout_) {
    const auto milliseconds = static_cast<int>((wait_ns + kMillisecond - 1) / kMillisecond);
    count = result_of(::epoll_wait(epoll_.get(), events_.data(), room, milliseconds));
  }
  if (count == -EINTR) return;
  ESC_ASSERT_MSG(count >= 0, "epoll_wait failed");
  for (const epoll_event& event : std::span(events_).first(static_cast<std::size_t>(count))) {
    if (event.data.fd == disk_.signal()) {
      disk_.collect(completions_);
    } else {
      serve(event.data.fd, event.events);
    }
  }
}

void EpollQueue::serve(int fd, std::uint32_t events) {
  Watch& watch = watch_of(fd);
  const bool failed = (events & (EPOLLERR | EPOLLHUP)) != 0;
  if (failed || (events & EPOLLIN) != 0) {
    Pending& input = watch.input;
    switch (input.opcode) {
      case IORING_OP_ACCEPT: try_accept(fd, input); break;
      case IORING_OP_RECV: try_receive(fd, input); break;
      // The loop's eventfd and its datagram port are never closed and soon get the next request. They
      // therefore stay in epoll until they are ready without a request.
      case IORING_OP_READ: return end(input, result_of(::read(fd, input.data, input.bytes)));
      case IORING_OP_POLL_ADD: return end(input, POLLIN);
      default: ESC_ASSERT(!input.active());
    }
  }
  if (watch.output.active() && (failed || (events & EPOLLOUT) != 0)) {
    if (watch.output.opcode == IORING_OP_CONNECT) {
      int error = 0;
      socklen_t bytes = sizeof error;
      end(watch.output, ::getsockopt(fd, SOL_SOCKET, SO_ERROR, &error, &bytes) == 0 ? -error : -errno);
    } else {
      try_send(fd, watch.output);
    }
  }
  update_events(fd);
}

// --- sockets ---

void EpollQueue::try_accept(int fd, Pending& request) {
  if (const std::int32_t result = make_non_blocking(fd); result < 0) return end(request, result);
  for (int attempt = 0; attempt < kAcceptsPerEvent; ++attempt) {
    const std::int32_t result = result_of(::accept4(fd, nullptr, nullptr, SOCK_CLOEXEC));
    if (is_not_ready(result)) return;
    if (result < 0) return end(request, result);
    completions_.push_back({.tag = request.tag, .result = result, .flags = IORING_CQE_F_MORE});
  }
}

void EpollQueue::try_receive(int fd, Pending& request) {
  BufferRing& ring = buffer_rings_[request.buffer_group];
  for (int attempt = 0; attempt < kReceivesPerEvent; ++attempt) {
    if (ring.head == ring.shared->tail) return end(request, -ENOBUFS);
    const io_uring_buf& buffer = ring.shared->bufs[ring.head & (ring.entries - 1)];
    const std::int32_t result = result_of(
        ::recvfrom(fd, reinterpret_cast<void*>(buffer.addr), buffer.len, MSG_DONTWAIT, nullptr, nullptr));
    if (is_not_ready(result)) return;
    if (result <= 0) return end(request, result);
    ++ring.head;
    const std::uint32_t flags = IORING_CQE_F_BUFFER | std::uint32_t{buffer.bid} << IORING_CQE_BUFFER_SHIFT;
    if (!request.multishot) return end(request, result, flags);
    completions_.push_back({.tag = request.tag, .result = result, .flags = flags | IORING_CQE_F_MORE});
    if (static_cast<std::uint32_t>(result) < buffer.len) return;
  }
}

void EpollQueue::try_send(int fd, Pending& request) {
  iovec piece{.iov_base = request.data, .iov_len = request.bytes};
  msghdr single{};
  single.msg_iov = &piece;
  single.msg_iovlen = 1;
  const auto* const message = request.opcode == IORING_OP_SEND ? &single : static_cast<msghdr*>(request.data);
  const std::int32_t result = result_of(::sendmsg(fd, message, MSG_NOSIGNAL | MSG_DONTWAIT));
  if (!is_not_ready(result)) end(request, result);
}

void EpollQueue::try_connect(int fd, Pending& request, socklen_t address_bytes) {
  std::int32_t result = make_non_blocking(fd);
  if (result == 0) result = result_of(::connect(fd, static_cast<sockaddr*>(request.data), address_bytes));
  if (result != -EINPROGRESS && result != -EINTR) end(request, result);
}

}  // namespace esc::io
