// The wrappers of liburing. Those that submit first record the prepared requests and apply the rules to them.
#include <fcntl.h>
#include <liburing.h>

#include <map>

#include "wrappers.h"

extern "C" int __real_close(int fd);

namespace esc::io::test {
namespace {

constexpr unsigned kRequestFtruncate = 55;  // IORING_OP_FTRUNCATE

std::string request_flags_text(const io_uring_sqe& sqe) {
  switch (sqe.flags) {
    case 0: return "";
    case IOSQE_ASYNC: return "IOSQE_ASYNC";
    case IOSQE_BUFFER_SELECT: return "IOSQE_BUFFER_SELECT";
    case IOSQE_CQE_SKIP_SUCCESS: return "IOSQE_CQE_SKIP_SUCCESS";
    default: return "flags " + std::to_string(sqe.flags);
  }
}

// The arguments are in the order of the system call that does the same.
Call describe_request(io_uring_sqe& sqe) {
  const std::string flags = request_flags_text(sqe);
  const Call::Raw raw = raw_of(&sqe);
  const Fd fd{sqe.fd};
  const auto* const path = reinterpret_cast<const char*>(sqe.addr);
  const auto* const message = reinterpret_cast<const msghdr*>(sqe.addr);
  switch (sqe.opcode) {
    case IORING_OP_NOP: return {{"NOP", flags}, raw};
    case IORING_OP_OPENAT:
      return {
          {"OPENAT", path, sqe.open_flags, (sqe.open_flags & O_CREAT) != 0 ? Arg(sqe.len) : Arg(""), flags},
          raw};
    case IORING_OP_CLOSE: return {{"CLOSE", fd, flags}, raw};
    case IORING_OP_READ: return {{"READ", fd, sqe.len, sqe.off, sqe.rw_flags, flags}, raw};
    case IORING_OP_WRITE: return {{"WRITE", fd, sqe.len, sqe.off, sqe.rw_flags, flags}, raw};
    case IORING_OP_WRITE_FIXED:
      return {{"WRITE_FIXED", fd, sqe.len, sqe.off, sqe.rw_flags, sqe.buf_index, flags}, raw};
    case IORING_OP_WRITEV:
      return {{"WRITEV", fd, gather_text(reinterpret_cast<const iovec*>(sqe.addr), sqe.len), sqe.off,
               sqe.rw_flags, flags},
              raw};
    case IORING_OP_FSYNC: return {{"FSYNC", fd, sqe.fsync_flags, sqe.off, sqe.len, flags}, raw};
    case IORING_OP_SYNC_FILE_RANGE:
      return {{"SYNC_FILE_RANGE", fd, sqe.off, sqe.len, sqe.sync_range_flags, flags}, raw};
    case IORING_OP_FADVISE: return {{"FADVISE", fd, sqe.off, sqe.len, sqe.fadvise_advice, flags}, raw};
    case IORING_OP_FALLOCATE: return {{"FALLOCATE", fd, sqe.len, sqe.off, sqe.addr, flags}, raw};
    case kRequestFtruncate: return {{"FTRUNCATE", fd, sqe.off, flags}, raw};
    case IORING_OP_RENAMEAT:
      return {{"RENAMEAT", path, reinterpret_cast<const char*>(sqe.addr2), sqe.rename_flags, flags}, raw};
    case IORING_OP_UNLINKAT: return {{"UNLINKAT", path, sqe.unlink_flags, flags}, raw};
    case IORING_OP_MKDIRAT: return {{"MKDIRAT", path, sqe.len, flags}, raw};
    case IORING_OP_ACCEPT:
      return {{sqe.ioprio == IORING_ACCEPT_MULTISHOT ? "MULTISHOT_ACCEPT" : "ACCEPT", fd, sqe.accept_flags,
               flags},
              raw};
    case IORING_OP_CONNECT:
      return {{"CONNECT", fd, address_text(reinterpret_cast<const sockaddr*>(sqe.addr)), flags}, raw};
    case IORING_OP_RECV:
      return {{sqe.ioprio == IORING_RECV_MULTISHOT ? "RECV_MULTISHOT" : "RECV", fd, sqe.len, sqe.msg_flags,
               sqe.buf_group, flags},
              raw};
    case IORING_OP_SEND: return {{"SEND", fd, sqe.len, sqe.msg_flags, flags}, raw};
    case IORING_OP_SENDMSG:
      return {{"SENDMSG", fd, gather_text(message->msg_iov, message->msg_iovlen), sqe.msg_flags, flags}, raw};
    case IORING_OP_SENDMSG_ZC:
      return {{"SENDMSG_ZC", fd, gather_text(message->msg_iov, message->msg_iovlen), sqe.msg_flags,
               sqe.ioprio, flags},
              raw};
    case IORING_OP_ASYNC_CANCEL:
      if ((sqe.cancel_flags & IORING_ASYNC_CANCEL_FD) == 0)
        return {{"CANCEL64", sqe.cancel_flags, flags}, raw};
      return {{"CANCEL_FD", fd, sqe.cancel_flags, flags}, raw};
    case IORING_OP_POLL_ADD: return {{"POLL_ADD", fd, sqe.poll32_events, flags}, raw};
    case IORING_OP_MSG_RING: return {{"MSG_RING", fd, flags}, raw};
    default: return {{"UNKNOWN", sqe.opcode}, raw};
  }
}

// A request with a replaced result becomes a message to its own ring: the kernel then posts a completion with
// that result and the request's tag, and does not run the request.
void inspect_requests(io_uring& ring) {
  for (unsigned position = *ring.sq.khead; position != ring.sq.sqe_tail; ++position) {
    io_uring_sqe& sqe = ring.sq.sqes[position & ring.sq.ring_mask];
    const auto result = Wrappers::enter(describe_request(sqe));
    if (!result) continue;
    if (sqe.opcode == IORING_OP_CLOSE) __real_close(sqe.fd);  // Linux releases it even if close fails
    const std::uint64_t tag = sqe.user_data;
    sqe = {};
    io_uring_prep_msg_ring(&sqe, ring.ring_fd, static_cast<unsigned>(*result), tag, 0);
    sqe.flags = IOSQE_CQE_SKIP_SUCCESS;
  }
}

// When a rule fails the submission, the requests stay in the queue for the next one.
std::optional<long> enter_submission(io_uring* ring, Args description) {
  const auto result = Wrappers::enter(Call(description, {}));
  if (!result) inspect_requests(*ring);
  return result;
}

// The rings that this thread has started under a seam, by descriptor.
thread_local std::map<int, io_uring*> started_rings;

Nanos timeout_of(const __kernel_timespec* time) {
  return time->tv_sec * kSecond + time->tv_nsec;
}

}  // namespace

ESC_WRAPPER(int, io_uring_submit, (io_uring * ring)) {
  if (Wrappers::seam == nullptr) return __real_io_uring_submit(ring);
  const auto result = enter_submission(ring, {"io_uring_submit"});
  return result ? static_cast<int>(*result) : __real_io_uring_submit(ring);
}

ESC_WRAPPER(int, io_uring_submit_and_get_events, (io_uring * ring)) {
  if (Wrappers::seam == nullptr) return __real_io_uring_submit_and_get_events(ring);
  const auto result = enter_submission(ring, {"io_uring_submit_and_get_events"});
  return result ? static_cast<int>(*result) : __real_io_uring_submit_and_get_events(ring);
}

ESC_WRAPPER(int, io_uring_register_ring_fd, (io_uring * ring)) {
  if (Wrappers::seam == nullptr) return __real_io_uring_register_ring_fd(ring);
  started_rings[ring->ring_fd] = ring;
  const auto result = Wrappers::enter(Call({"io_uring_register_ring_fd"}, {}));
  return result ? static_cast<int>(*result) : __real_io_uring_register_ring_fd(ring);
}

ESC_WRAPPER(int, io_uring_enter2,
            (unsigned fd, unsigned submit, unsigned wait, unsigned flags, io_uring_getevents_arg* more,
             size_t bytes)) {
  if (Wrappers::seam != nullptr) {
    const Nanos timeout = timeout_of(reinterpret_cast<const __kernel_timespec*>(more->ts));
    if (const auto result = enter_submission(started_rings.at(static_cast<int>(fd)),
                                             {"io_uring_enter2", submit, wait, flags, timeout}))
      return static_cast<int>(*result);
  }
  return __real_io_uring_enter2(fd, submit, wait, flags, more, bytes);
}

#define ESC_WRAP_LIBURING(...) ESC_WRAP(plain_result, int, __VA_ARGS__)

// clang-format off
ESC_WRAP_LIBURING(io_uring_queue_init_params, (unsigned entries, io_uring* ring, io_uring_params* params), (entries, ring, params),
                  "io_uring_queue_init_params", entries, params->cq_entries, params->flags)
ESC_WRAP(pointer_result, io_uring_probe*, io_uring_get_probe_ring, (io_uring* ring), (ring), "io_uring_get_probe_ring")
ESC_WRAP_LIBURING(io_uring_register, (unsigned fd, unsigned what, const void* argument, unsigned count), (fd, what, argument, count),
                  "io_uring_register", what, argument == nullptr ? Arg("") : Arg(*static_cast<const unsigned*>(argument)))
ESC_WRAP_LIBURING(io_uring_register_buffers_sparse, (io_uring* ring, unsigned count), (ring, count), "io_uring_register_buffers_sparse", count)
ESC_WRAP_LIBURING(io_uring_register_buffers_update_tag, (io_uring* ring, unsigned at, const iovec* regions, const __u64* tags, unsigned count),
                  (ring, at, regions, tags, count), "io_uring_register_buffers_update_tag", at, gather_text(regions, count))
ESC_WRAP_LIBURING(io_uring_register_buf_ring, (io_uring* ring, io_uring_buf_reg* buffers, unsigned flags), (ring, buffers, flags),
                  "io_uring_register_buf_ring", buffers->bgid, buffers->ring_entries)
ESC_WRAP_LIBURING(io_uring_register_iowq_max_workers, (io_uring* ring, unsigned* limits), (ring, limits),
                  "io_uring_register_iowq_max_workers", limits[0], limits[1])
ESC_WRAP_LIBURING(io_uring_register_iowq_aff, (io_uring* ring, size_t bytes, const cpu_set_t* cpus), (ring, bytes, cpus),
                  "io_uring_register_iowq_aff", *reinterpret_cast<const unsigned long*>(cpus))
ESC_WRAP_LIBURING(io_uring_register_sync_cancel, (io_uring* ring, io_uring_sync_cancel_reg* which), (ring, which),
                  "io_uring_register_sync_cancel", which->flags)
// clang-format on

}  // namespace esc::io::test
