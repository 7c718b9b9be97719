// Implements KernelLoop by combining a request queue, the disk and network engines, the timers and the
// wake-ups.
#include "esc/io/kernel_loop.h"

#include <poll.h>
#include <sched.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <ctime>
#include <utility>

#include "disk_engine.h"
#include "epoll_queue.h"
#include "esc/base/assert.h"
#include "esc/flight/core_recorder.h"
#include "esc/io/disk_report.h"
#include "esc/io/ports.h"
#include "esc/obs/metrics.h"
#include "napi_watch.h"
#include "net_engine.h"
#include "submission_ring.h"
#include "tag.h"
#include "tcp_transport.h"
#include "timer_heap.h"

namespace esc::io {

namespace {

constexpr std::uint32_t kBatchesPerPoll = 8;  // bounds the callbacks per iteration
constexpr Nanos kNap = 100 * kMicrosecond;    // polling interval for a port without a descriptor

Nanos read_clock(clockid_t clock) {
  timespec time{};
  ::clock_gettime(clock, &time);
  return Nanos{time.tv_sec} * kSecond + time.tv_nsec;
}

std::unique_ptr<RequestQueue> make_request_queue(const LoopOptions& options, LoopStats& stats) {
  if (options.backend == Backend::epoll) return std::make_unique<EpollQueue>(options, stats);
  return std::make_unique<SubmissionRing>(options, stats);
}

class KernelLoopImpl final : public KernelLoop, public DiskReporter {
 public:
  explicit KernelLoopImpl(const LoopOptions& options)
      : options_(options),
        now_(read_clock(CLOCK_MONOTONIC)),
        timers_(options.timers_expected),
        requests_(make_request_queue(options_, stats_)),
        disk_(*requests_, options_, stats_),
        net_(*requests_, timers_, options_, stats_) {}
  ~KernelLoopImpl() override {
    requests_->cancel_all();
    if (wake_fd_ >= 0) ::close(wake_fd_);
  }

  [[nodiscard]] Status open();

  std::uint32_t poll(Nanos wait_until) override;
  void flush() override {
    if (port_ != nullptr) port_->flush();
    requests_->submit();
  }
  // Busy polling in the kernel would not yield to the worker that completes a write; see spin_yield.
  bool polls_card() const override { return cards_.seen(now_) && disk_.writes_in_flight() == 0; }
  void wake() override;
  void wake_from(Loop& sender) override;

  // Disk
  void submit(DiskOp& op) override { disk_.submit(op); }
  void register_memory(ByteSpan region) override { requests_->register_memory(region); }

  DiskReport report_disk() const override;

  // Net
  Result<std::uint16_t> listen(const std::string& host, std::uint16_t port, ListenerId listener,
                               AcceptHandler& handler) override {
    return net_.listen(host, port, listener, handler);
  }
  void stop_listening() override { net_.stop_listening(); }
  std::expected<ConnectionId, Errc> adopt(AcceptedSocket socket, ConnectionHandler& handler) override {
    return net_.adopt(socket, handler);
  }
  std::expected<ConnectionId, Errc> connect(const std::string& host, std::uint16_t port,
                                            ConnectionHandler& handler) override {
    return net_.connect(host, port, handler);
  }
  void send(ConnectionId connection, std::span<const iovec> pieces) override {
    net_.send(connection, pieces);
  }
  void pause_receive(ConnectionId connection) override { net_.pause_receive(connection); }
  void resume_receive(ConnectionId connection) override { net_.resume_receive(connection); }
  void release(ReceiveLoan loan) override { net_.release(loan); }
  void close(ConnectionId connection) override { net_.close(connection); }
  std::optional<DetachedConnection> try_detach(ConnectionId connection) override {
    return net_.try_detach(connection);
  }
  LoopUsage usage() const override {
    return {
        .operations = stats_.receives + stats_.send_ops + stats_.disk_ops,
        .bytes = stats_.received_bytes + stats_.sent_bytes + stats_.disk_read_bytes + stats_.disk_write_bytes,
        .connections = net_.connections_open(),
        .busy = busy_};
  }
  void reset_on_close(ConnectionId connection) override { net_.reset_on_close(connection); }
  std::uint64_t acknowledged_bytes(ConnectionId connection) override {
    return net_.acknowledged_bytes(connection);
  }
  std::uint64_t unsent_bytes(ConnectionId connection) override { return net_.unsent_bytes(connection); }
  Nanos input_delay(ConnectionId connection) override {
    flight::CoreRecorder* const recorder = options_.recorder;
    if (recorder == nullptr || !recorder->may_measure_input_delay()) return 0;
    const Nanos delay = std::max<Nanos>(net_.input_age(connection) - (exact() - now_), 0);
    recorder->note_input_delay(delay);
    return delay;
  }
  std::string peer_address(ConnectionId connection) override { return net_.peer_address(connection); }

  Transport& transport() override { return transport_; }

  // Clock
  void note_work() override { had_work_ = true; }
  Nanos now() const override { return now_; }
  Nanos exact() const override { return read_clock(CLOCK_MONOTONIC); }
  WallMs wall_ms() const override { return read_clock(CLOCK_REALTIME) / kMillisecond; }
  Nanos since_boot() const override { return read_clock(CLOCK_BOOTTIME); }
  void arm(Timer& timer, Nanos deadline) override { timers_.arm(timer, deadline); }
  void disarm(Timer& timer) override { timers_.disarm(timer); }

  const LoopOptions& options() const override { return options_; }
  const LoopStats& stats() const override { return stats_; }
  std::uint32_t connections_open() const override { return net_.connections_open(); }
  std::uint32_t receive_buffers_lent() const override { return net_.buffers_lent(); }
  std::uint32_t disk_ops_in_flight() const override { return disk_.in_flight(); }
  Nanos oldest_log_write() const override { return disk_.oldest_direct_write(); }
  WalWrites wal_writes() const override { return {stats_.direct_writes, stats_.direct_write_ns}; }
  std::uint32_t disk_writes_in_flight() const override { return disk_.writes_in_flight(); }

 private:
  // Returns the time at which the wait began, or 0 if the loop did not wait.
  Nanos submit_and_maybe_wait(Nanos wait_until, bool work_waits);
  std::uint32_t dispatch_completions();
  void dispatch(const Completion& completion);
  void listen_for_wakes();
  void listen_for_datagrams();
  std::uint32_t take_datagrams();
  void look_for_card(int socket);

  const LoopOptions options_;
  LoopStats stats_;
  Nanos now_;
  Nanos busy_ = 0;
  bool had_work_ = false;  // the previous poll() handled an event
  int wake_fd_ = -1;
  std::uint64_t wake_value_ = 0;  // target of the eventfd read
  // The engines are declared last, so they are destroyed before the queue and timers that they use.
  TimerHeap timers_;
  const std::unique_ptr<RequestQueue> requests_;
  DiskEngine disk_;
  NetEngine net_;
  TcpTransport transport_{net_};
  Port* const port_ = options_.port;
  bool listens_for_datagrams_ = false;
  bool may_poll_cards_ = false;
  NapiWatch cards_;
};

Status KernelLoopImpl::open() {
  if (options_.disk_ops_max == 0 || options_.connections_max >= kTagSlotsMax) {
    return fail(Errc::invalid_argument,
                "disk_ops_max must be positive and connections_max below " + std::to_string(kTagSlotsMax));
  }
  if (Status status = requests_->open(); !status) return status;
  if (Status status = net_.open(); !status) return status;
  // The eventfd must be blocking, because io_uring returns EAGAIN instead of waiting with O_NONBLOCK.
  wake_fd_ = ::eventfd(0, EFD_CLOEXEC);
  if (wake_fd_ < 0) {
    return fail(Errc::io_error,
                std::string("cannot create an eventfd: ") + std::strerror(errno) + "; raise RLIMIT_NOFILE");
  }
  listen_for_wakes();
  // A port without a descriptor would not be served while the kernel busy-polls.
  may_poll_cards_ = options_.poll_cards > 0 && (port_ == nullptr || port_->descriptor() >= 0) &&
                    requests_->poll_cards(options_.poll_cards);
  return {};
}

DiskReport KernelLoopImpl::report_disk() const {
  DiskReport report{.direct_writes = stats_.direct_writes, .direct_write_ns = stats_.direct_write_ns};
  report.space = measure_disks(options_.data_directory, options_.log_directory);
  return report;
}

void KernelLoopImpl::listen_for_wakes() {
  io_uring_prep_read(&requests_->next_sqe(make_tag(RequestKind::wake_event)), wake_fd_, &wake_value_,
                     sizeof wake_value_, 0);
}

void KernelLoopImpl::listen_for_datagrams() {
  if (port_->descriptor() < 0 || std::exchange(listens_for_datagrams_, true)) return;
  io_uring_prep_poll_add(&requests_->next_sqe(make_tag(RequestKind::port)), port_->descriptor(), POLLIN);
}

std::uint32_t KernelLoopImpl::take_datagrams() {
  const std::uint32_t count = port_->receive();
  if (count > 0) look_for_card(port_->descriptor());
  return count;
}

void KernelLoopImpl::look_for_card(int socket) {
  if (may_poll_cards_ && cards_.wants_look(now_)) cards_.look(socket, now_);
}

void KernelLoopImpl::wake() {
  const std::uint64_t one = 1;
  // A failure is harmless, because a full counter already wakes the loop.
  [[maybe_unused]] const ssize_t written = ::write(wake_fd_, &one, sizeof one);
}

void KernelLoopImpl::wake_from(Loop& sender) {
  const int target = requests_->message_target();
  if (target < 0) return wake();
  // The cast is safe because all loops of a node come from create().
  auto& from = static_cast<KernelLoopImpl&>(sender);
  io_uring_sqe& sqe = from.requests_->next_sqe(make_tag(RequestKind::wake_rejected, this));
  io_uring_prep_msg_ring(&sqe, target, 0, make_tag(RequestKind::wake_message), 0);
  sqe.flags |= IOSQE_CQE_SKIP_SUCCESS;  // the sender gets a completion only on failure
  ++from.stats_.wakes_sent;
}

std::uint32_t KernelLoopImpl::poll(Nanos wait_until) {
  ++stats_.polls;
  std::uint32_t work = net_.run_deferred(now_);
  if (port_ != nullptr) port_->flush();
  const Nanos waited_from = submit_and_maybe_wait(wait_until, work > 0);
  const Nanos previous = std::exchange(now_, read_clock(CLOCK_MONOTONIC));
  if (options_.recorder != nullptr) options_.recorder->on_poll(waited_from != 0 ? waited_from : now_, now_);
  if (port_ != nullptr) work += take_datagrams();
  work += dispatch_completions();
  const std::uint32_t fired = timers_.fire_due(now_);
  stats_.timers_fired += fired;
  if (may_poll_cards_ && options_.polls_card != nullptr) options_.polls_card->set(cards_.seen(now_) ? 1 : 0);
  work += fired;
  work += net_.run_deferred(now_);
  if (waited_from != 0) {
    busy_ += waited_from - previous;
  } else if (had_work_ || work > 0) {
    busy_ += now_ - previous;
  }
  had_work_ = work > 0;
  if (work == 0 && options_.spin_yield && disk_.writes_in_flight() > 0) {
    ++stats_.spin_yields;
    ::sched_yield();
  }
  return work;
}

Nanos KernelLoopImpl::submit_and_maybe_wait(Nanos wait_until, bool work_waits) {
  const Nanos deadline = std::min(wait_until, timers_.next_deadline());
  if (!work_waits && deadline > now_) {
    // Read the clock again, because now() predates the caller's work in this iteration.
    const Nanos start = read_clock(CLOCK_MONOTONIC);
    const Nanos wait_ns = deadline - start;
    if (wait_ns > 0) {
      ++stats_.waits;
      if (port_ != nullptr) listen_for_datagrams();
      const bool naps = port_ != nullptr && port_->descriptor() < 0;
      requests_->submit_and_wait(1 + net_.make_sends_quiet(),
                                 std::min(wait_ns, naps ? kNap : options_.sleep_max), disk_.in_flight() > 0);
      return start;
    }
  }
  requests_->submit_and_collect();
  return 0;
}

std::uint32_t KernelLoopImpl::dispatch_completions() {
  std::uint32_t count = 0;
  for (std::uint32_t batch = 0; batch < kBatchesPerPoll; ++batch) {
    const std::span<const Completion> completions = requests_->take_completions();
    for (const Completion& completion : completions) dispatch(completion);
    count += static_cast<std::uint32_t>(completions.size());
    if (completions.size() < RequestQueue::kBatch) break;
  }
  return count;
}

void KernelLoopImpl::dispatch(const Completion& completion) {
  switch (tag_kind(completion.tag)) {
    case RequestKind::ignored: return;
    case RequestKind::disk: return disk_.complete(*tag_pointer<DiskOp>(completion.tag), completion.result);
    case RequestKind::accept: return net_.complete_accept(completion);
    case RequestKind::receive:
      look_for_card(net_.socket_of(completion));
      return net_.complete_receive(completion);
    case RequestKind::send: return net_.complete_send(completion);
    case RequestKind::connect: return net_.complete_connect(completion);
    case RequestKind::wake_event: ++stats_.wakes_received; return listen_for_wakes();
    case RequestKind::wake_message: ++stats_.wakes_received; return;
    case RequestKind::wake_rejected:
      ++stats_.wakes_fallback;
      return tag_pointer<KernelLoopImpl>(completion.tag)->wake();
    case RequestKind::port: listens_for_datagrams_ = false; return;
  }
  ESC_UNREACHABLE("completion with an unknown tag");
}

}  // namespace

Result<std::unique_ptr<KernelLoop>> KernelLoop::create(const LoopOptions& options) {
  auto loop = std::make_unique<KernelLoopImpl>(options);
  if (Status status = loop->open(); !status) return std::unexpected(std::move(status.error()));
  return loop;
}

bool KernelLoop::kernel_polls_cards() {
  const LoopOptions options{.submission_entries = 1, .completion_entries = 2};
  LoopStats stats;
  SubmissionRing ring(options, stats);
  return ring.open() && ring.poll_cards(kMicrosecond);
}

}  // namespace esc::io
