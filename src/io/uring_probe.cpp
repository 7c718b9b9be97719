// Tests whether io_uring works for this process. The kernel's version cannot decide that, because
// distributions backport features, and seccomp profiles and sysctls block them.
#include <sys/socket.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <cstring>
#include <string>

#include "esc/io/descriptor.h"
#include "esc/io/kernel_loop.h"
#include "receive_buffers.h"
#include "submission_ring.h"

namespace esc::io {

namespace {

// The loop has alternatives for its other opcodes.
constexpr std::array kRequiredOpcodes{
    IORING_OP_ACCEPT,   IORING_OP_ASYNC_CANCEL, IORING_OP_CLOSE,   IORING_OP_CONNECT,
    IORING_OP_FADVISE,  IORING_OP_FALLOCATE,    IORING_OP_FSYNC,   IORING_OP_MKDIRAT,
    IORING_OP_OPENAT,   IORING_OP_POLL_ADD,     IORING_OP_READ,    IORING_OP_RECV,
    IORING_OP_RENAMEAT, IORING_OP_SEND,         IORING_OP_SENDMSG, IORING_OP_SYNC_FILE_RANGE,
    IORING_OP_UNLINKAT, IORING_OP_WRITE,        IORING_OP_WRITEV,  IORING_OP_WRITE_FIXED};

std::unexpected<Error> lacks(const std::string& feature) {
  return fail(Errc::unsupported,
              "the io_uring of this kernel lacks " + feature + ": upgrade to Linux 6.1 or newer");
}

// A multishot receive into a buffer ring is the newest request that the loop needs.
Status try_multishot_receive(SubmissionRing& ring, std::uint16_t group) {
  std::array<int, 2> pair{};
  if (::socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, pair.data()) != 0) {
    return fail(Errc::no_space,
                std::string("cannot create a socket (") + std::strerror(errno) + "): raise RLIMIT_NOFILE");
  }
  const Descriptor sender(pair[0]);
  const Descriptor receiver(pair[1]);
  [[maybe_unused]] const ssize_t written = ::write(sender.get(), "x", 1);
  io_uring_sqe& request = ring.next_sqe(0);
  io_uring_prep_recv_multishot(&request, receiver.get(), nullptr, 0, 0);
  request.flags |= IOSQE_BUFFER_SELECT;
  request.buf_group = group;
  if (Status status = ring.try_submit(); !status) return status;
  const std::span<const Completion> completions = ring.take_completions();
  const bool works =
      !completions.empty() && completions[0].result == 1 && (completions[0].flags & IORING_CQE_F_MORE) != 0;
  ring.cancel_all();
  return works ? Status() : lacks("multishot receives");
}

}  // namespace

Status KernelLoop::probe_io_uring() {
  const LoopOptions options{.submission_entries = 1, .completion_entries = 4};
  LoopStats stats;
  ReceiveBuffers buffers(0, 2, 64);  // declared first, because the ring uses its memory
  SubmissionRing ring(options, stats);
  if (Status status = ring.open(); !status) return status;
  for (const unsigned opcode : kRequiredOpcodes) {
    if (!ring.supports(opcode)) return lacks("opcode " + std::to_string(opcode));
  }
  if (Status status = buffers.open(ring); !status)
    return status.error().code == Errc::unsupported ? lacks("buffer rings") : status;
  return try_multishot_receive(ring, buffers.group());
}

}  // namespace esc::io
