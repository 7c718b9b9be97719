#include "submission_ring.h"

#include <sched.h>
#include <sys/utsname.h>
#include <unistd.h>

#include <algorithm>
#include <bit>
#include <cerrno>
#include <cstdio>
#include <cstring>
#include <string>
#include <utility>

#include "esc/base/assert.h"

namespace esc::io {

namespace {

// The process aborts if the kernel accepts no submission in this many attempts.
constexpr int kSubmitAttemptsMax = 1000;
// These flags keep a wait from being counted as iowait. They were added in Linux 6.15 and are missing from
// liburing 2.3.
constexpr unsigned kEnterNoIowait = 1u << 7;     // IORING_ENTER_NO_IOWAIT
constexpr unsigned kFeatureNoIowait = 1u << 17;  // IORING_FEAT_NO_IOWAIT

// Added in Linux 6.9 and also missing from liburing 2.3.
constexpr unsigned kRegisterNapi = 27;  // IORING_REGISTER_NAPI
struct NapiSettings {                   // io_uring_napi
  std::uint32_t busy_poll_us = 0;
  std::array<std::uint32_t, 3> defaults{};
};

bool kernel_is_at_least(int major, int minor) {
  utsname name{};
  int found_major = 0;
  int found_minor = 0;
  if (::uname(&name) != 0 || std::sscanf(name.release, "%d.%d", &found_major, &found_minor) != 2)
    return false;
  return std::pair(found_major, found_minor) >= std::pair(major, minor);
}

constexpr const char* kAllowInContainer =
    "in a container, use the seccomp profile of escd, which allows io_uring_setup, io_uring_enter and "
    "io_uring_register";

Status explain_setup_failure(int error) {
  const std::string reason = std::strerror(error);
  switch (error) {
    case ENOSYS:  // Podman's default seccomp profile returns this error
      return fail(Errc::unsupported, "io_uring is hidden from this process or missing from the kernel (" +
                                         reason + "): " + kAllowInContainer +
                                         "; otherwise upgrade the kernel");
    case EINVAL:
      return fail(Errc::unsupported, "the io_uring of this kernel lacks deferred task work (" + reason +
                                         "): upgrade the kernel to Linux 6.1 or newer");
    case EPERM:
    case EACCES:
      return fail(Errc::unsupported, "io_uring is forbidden (" + reason +
                                         "): set the sysctl kernel.io_uring_disabled=0; " +
                                         kAllowInContainer);
    case ENOMEM:
      return fail(Errc::no_space,
                  "no memory for an io_uring (" + reason + "): raise RLIMIT_MEMLOCK or free memory");
    case EMFILE:
    case ENFILE:
      return fail(Errc::no_space, "no file descriptor for an io_uring (" + reason + "): raise RLIMIT_NOFILE");
    default: return fail(Errc::io_error, "io_uring_setup failed: " + reason);
  }
}

}  // namespace

SubmissionRing::~SubmissionRing() {
  if (!opened_) return;
  if (started_ && gettid() != owner_thread_) {
    // The registered ring descriptor belongs to the owner's task. liburing would unregister the same
    // index of *this* task, which may be another loop's.
    ring_.int_flags = 0;
    ring_.enter_ring_fd = ring_.ring_fd;
  }
  io_uring_queue_exit(&ring_);
}

Status SubmissionRing::open() {
  if (!std::has_single_bit(options_.submission_entries) ||
      !std::has_single_bit(options_.completion_entries)) {
    return fail(Errc::invalid_argument, "io_uring queue sizes must be powers of two");
  }
  io_uring_params params{};
  // The ring starts disabled, so that a thread other than its creator can become its owner.
  params.flags = IORING_SETUP_R_DISABLED | IORING_SETUP_SINGLE_ISSUER | IORING_SETUP_DEFER_TASKRUN |
                 IORING_SETUP_TASKRUN_FLAG | IORING_SETUP_SUBMIT_ALL | IORING_SETUP_CQSIZE;
  params.cq_entries = options_.completion_entries;
  const int result = io_uring_queue_init_params(options_.submission_entries, &ring_, &params);
  if (result < 0) return explain_setup_failure(-result);
  opened_ = true;
  constexpr unsigned kNeeded =
      IORING_FEAT_NODROP | IORING_FEAT_EXT_ARG | IORING_FEAT_SUBMIT_STABLE | IORING_FEAT_CQE_SKIP;
  if ((params.features & kNeeded) != kNeeded) return explain_setup_failure(EINVAL);
  can_wait_idle_ = (params.features & kFeatureNoIowait) != 0;

  io_uring_probe* probe = io_uring_get_probe_ring(&ring_);
  if (probe == nullptr) return explain_setup_failure(EINVAL);
  for (int opcode = 0; opcode < 64; ++opcode) {
    if (io_uring_opcode_supported(probe, opcode) != 0) opcodes_ |= std::uint64_t{1} << opcode;
  }
  io_uring_free_probe(probe);
  // register_memory() fills this table. A failure (too little locked memory) only reduces performance.
  regions_possible_ = io_uring_register_buffers_sparse(&ring_, kRegisteredRegions) == 0;
  return {};
}

void SubmissionRing::start() {
  if (started_) return;
  started_ = true;
  owner_thread_ = gettid();
  // The shared library of liburing 2.3 does not export io_uring_enable_rings().
  const int result =
      io_uring_register(static_cast<unsigned>(ring_.ring_fd), IORING_REGISTER_ENABLE_RINGS, nullptr, 0);
  ESC_ASSERT_MSG(result == 0, "cannot enable the io_uring");
  // This optional step saves a descriptor lookup in every io_uring_enter.
  (void)io_uring_register_ring_fd(&ring_);
  limit_workers();
}

bool SubmissionRing::poll_cards(Nanos time) {
  // Earlier kernels forget the queue of a multishot receive after 60 s, and the core would then sleep.
  if (!kernel_is_at_least(6, 11)) return false;
  NapiSettings settings{.busy_poll_us = static_cast<std::uint32_t>(time / kMicrosecond)};
  return io_uring_register(static_cast<unsigned>(ring_.ring_fd), kRegisterNapi, &settings, 1) == 0;
}

void SubmissionRing::limit_workers() {
  // Both settings must be made on the owner's thread, so open() cannot make them. A failure keeps the
  // kernel's defaults and does not affect correctness.
  unsigned limits[2] = {options_.worker_threads_max, options_.worker_threads_max};
  if (options_.worker_threads_max > 0) (void)io_uring_register_iowq_max_workers(&ring_, limits);
  if (options_.worker_cpus.empty()) return;
  cpu_set_t cpus;
  CPU_ZERO(&cpus);
  for (const std::uint32_t cpu : options_.worker_cpus) {
    if (cpu < CPU_SETSIZE) CPU_SET(cpu, &cpus);
  }
  (void)io_uring_register_iowq_aff(&ring_, sizeof cpus, &cpus);
}

bool SubmissionRing::supports(unsigned opcode) const {
  return opcode < 64 && (opcodes_ >> opcode & 1) != 0;
}

io_uring_sqe& SubmissionRing::next_sqe(std::uint64_t tag) {
  io_uring_sqe* sqe = io_uring_get_sqe(&ring_);
  for (int attempt = 0; sqe == nullptr; ++attempt) {
    ESC_ASSERT_MSG(attempt < kSubmitAttemptsMax, "the kernel does not accept io_uring submissions");
    submit();
    sqe = io_uring_get_sqe(&ring_);
  }
  sqe->user_data = tag;  // everything else is set by the io_uring_prep_* helpers
  return *sqe;
}

std::array<std::span<io_uring_sqe>, 2> SubmissionRing::prepared() {
  const std::span all(ring_.sq.sqes, ring_.sq.ring_entries);
  const std::span rest = all.subspan(ring_.sq.sqe_head & ring_.sq.ring_mask);
  const std::size_t count = ring_.sq.sqe_tail - ring_.sq.sqe_head;
  const std::size_t before_wrap = std::min(count, rest.size());
  return {rest.first(before_wrap), all.first(count - before_wrap)};
}

// EINTR, EAGAIN, EBUSY and ETIME are transient, and the next iteration retries. EBADR is fatal because it
// means that completions were lost (no memory for the overflow list).
void SubmissionRing::check(int result) {
  if (result >= 0) return;
  ESC_ASSERT_MSG(result == -EINTR || result == -EAGAIN || result == -EBUSY || result == -ETIME,
                 "io_uring_enter failed; completions may be lost");
}

void SubmissionRing::submit() {
  start();
  check(io_uring_submit(&ring_));
}

Status SubmissionRing::try_submit() {
  start();
  const int result = io_uring_submit_and_get_events(&ring_);
  return result < 0 ? explain_setup_failure(-result) : Status();
}

void SubmissionRing::submit_and_collect() {
  start();
  const unsigned flags = __atomic_load_n(ring_.sq.kflags, __ATOMIC_RELAXED);
  if ((flags & IORING_SQ_CQ_OVERFLOW) != 0) ++stats_.completion_overflows;
  // Skip the system call if there is nothing to submit and no deferred work.
  if (io_uring_sq_ready(&ring_) == 0 && (flags & (IORING_SQ_CQ_OVERFLOW | IORING_SQ_TASKRUN)) == 0) return;
  check(io_uring_submit_and_get_events(&ring_));
}

void SubmissionRing::submit_and_wait(std::uint32_t completions, Nanos wait_ns, bool for_disk) {
  start();
  ESC_ASSERT(wait_ns > 0);
  if (io_uring_cq_has_overflow(&ring_)) ++stats_.completion_overflows;
  __kernel_timespec timeout{.tv_sec = wait_ns / kSecond, .tv_nsec = wait_ns % kSecond};
  io_uring_getevents_arg argument{};
  argument.ts = reinterpret_cast<std::uintptr_t>(&timeout);
  const unsigned flags =
      IORING_ENTER_GETEVENTS | IORING_ENTER_EXT_ARG | (!for_disk && can_wait_idle_ ? kEnterNoIowait : 0);
  // No function of liburing 2.3 submits with kEnterNoIowait, so this function publishes the entries itself.
  ring_.sq.sqe_head = ring_.sq.sqe_tail;
  __atomic_store_n(ring_.sq.ktail, ring_.sq.sqe_tail, __ATOMIC_RELEASE);
  check(io_uring_enter2(static_cast<unsigned>(ring_.ring_fd), io_uring_sq_ready(&ring_), completions, flags,
                        reinterpret_cast<sigset_t*>(&argument), sizeof argument));
}

std::span<const Completion> SubmissionRing::take_completions() {
  std::uint32_t count = 0;
  unsigned head = 0;
  io_uring_cqe* cqe = nullptr;
  io_uring_for_each_cqe(&ring_, head, cqe) {
    if (count == kBatch) break;
    batch_[count] = Completion{.tag = cqe->user_data, .result = cqe->res, .flags = cqe->flags};
    ++count;
  }
  io_uring_cq_advance(&ring_, count);
  stats_.completions += count;
  return {batch_.data(), count};
}

int SubmissionRing::register_buffer_ring(std::uint16_t group, io_uring_buf_ring& ring,
                                         std::uint32_t entries) {
  io_uring_buf_reg registration{};
  registration.ring_addr = reinterpret_cast<std::uintptr_t>(&ring);
  registration.ring_entries = entries;
  registration.bgid = group;
  return io_uring_register_buf_ring(&ring_, &registration, 0);
}

void SubmissionRing::cancel_all() {
  // If another thread calls this, the owner has exited, which canceled its requests (io_uring(7)).
  if (!opened_ || !started_ || gettid() != owner_thread_) return;
  io_uring_sync_cancel_reg everything{};
  everything.fd = -1;
  everything.flags = IORING_ASYNC_CANCEL_ANY | IORING_ASYNC_CANCEL_ALL;
  everything.timeout.tv_sec = 1;
  (void)io_uring_register_sync_cancel(&ring_, &everything);
}

int SubmissionRing::registered_index(const void* data, std::uint64_t bytes) const {
  const auto* first = static_cast<const std::byte*>(data);
  for (std::uint32_t i = 0; i < regions_used_; ++i) {
    const ByteSpan region = regions_[i];
    if (first >= region.data() && bytes <= region.size() &&
        static_cast<std::uint64_t>(first - region.data()) <= region.size() - bytes) {
      return static_cast<int>(i);
    }
  }
  return -1;
}

void SubmissionRing::register_memory(ByteSpan region) {
  if (!regions_possible_ || regions_used_ == kRegisteredRegions || region.empty()) return;
  const iovec piece{.iov_base = region.data(), .iov_len = region.size()};
  __u64 no_tag = 0;
  if (io_uring_register_buffers_update_tag(&ring_, regions_used_, &piece, &no_tag, 1) < 0) return;
  regions_[regions_used_++] = region;
}

}  // namespace esc::io
