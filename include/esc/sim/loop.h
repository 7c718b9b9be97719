// The simulated event loop of one core. It implements io::Loop with a SimDisk, the simulated Network and the
// host's clock.
//
// poll() does not block. It runs the due callbacks or records when the core would wake up. At that time, the
// SimClock invokes the run callback (see set_run()). That callback typically calls deliver() and then
// Shard::step(), which polls again. Each iteration consumes virtual time.
//
// The loop is single-threaded and must outlive its users.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <utility>
#include <vector>

#include "esc/base/prng.h"
#include "esc/io/loop.h"
#include "esc/sim/clock.h"
#include "esc/sim/disk.h"
#include "esc/sim/network.h"

namespace esc::sim {

// A host's local clock, which has an offset and a drift relative to the global virtual time.
struct HostClock {
  Nanos offset = 0;            // offset of the monotonic clock
  std::int64_t drift_ppm = 0;  // drift in parts per million
  WallMs wall_start_ms = 1'700'000'000'000;
  [[nodiscard]] Nanos local(Nanos global) const { return global + offset + global * drift_ppm / 1'000'000; }
  // Returns the first global time at which local() reaches `at`.
  [[nodiscard]] Nanos global(Nanos at) const;
};

struct SimLoopOptions {
  HostNumber host = 1;
  std::uint32_t receive_buffers = 64;
  std::uint32_t receive_buffer_bytes = 16 * 1024;
  std::uint32_t connections_max = 1000;
  Nanos iteration_min = 500;  // range of the virtual duration of one loop iteration
  Nanos iteration_max = 8 * kMicrosecond;
  // Simulates preemption. One in this many iterations is followed by a pause of up to `gap_max`; 0 disables
  // the pauses.
  std::uint32_t gap_one_in = 0;
  Nanos gap_max = 10 * kMillisecond;
  DiskLatency disk{};
};

class SimTransport;

class SimLoop final : public io::Loop, public io::DiskReporter {
 public:
  SimLoop(SimClock& clock, Network& network, FileSystem& files, const HostClock& host_clock, Prng prng,
          const SimLoopOptions& options);
  ~SimLoop() override;
  SimLoop(const SimLoop&) = delete;
  SimLoop& operator=(const SimLoop&) = delete;

  // --- simulator controls ---
  //
  // Sets the callback that runs when the core wakes up. The SimClock calls it, never the loop itself.
  void set_run(std::function<void()> run) { run_ = std::move(run); }
  // Schedules the core's first run.
  void start() { wake(); }
  // Updates now() and runs the due callbacks. A real poll() does this after it wakes up. The simulated poll()
  // returns instead of sleeping, so the run callback calls this function at the wake-up time.
  std::uint32_t deliver();
  // Enables or disables blocking mode, which is for code that waits for I/O in a loop, such as recovery. In
  // this mode, poll() waits by advancing the simulation itself. The callback given to set_run() is deferred
  // until the mode ends.
  void set_blocking(bool blocking);
  // Stops or resumes the core while time continues, like SIGSTOP and SIGCONT.
  void pause(bool paused);
  // Simulates the end of the process. Operations and connections are dropped, and no further callback runs.
  // The caller must call FileSystem::crash() separately.
  void crash(CrashKind kind);
  // Makes the core appear busier in usage().
  void add_operations(std::uint64_t count) { operations_ += count; }
  [[nodiscard]] SimDisk& disk() { return disk_; }
  [[nodiscard]] std::uint32_t receive_buffers_lent() const { return lent_; }

  // --- io::Loop ---
  std::uint32_t poll(Nanos wait_until) override;
  void flush() override {}
  [[nodiscard]] io::Transport& transport() override;
  void wake() override;
  void wake_from(Loop&) override { wake(); }
  [[nodiscard]] std::uint32_t connections_open() const override { return open_; }
  [[nodiscard]] std::uint32_t disk_ops_in_flight() const override;

  // io::DiskReporter
  [[nodiscard]] io::DiskReport report_disk() const override { return {.space = {.data = disk_.space()}}; }

  // io::Disk
  void submit(io::DiskOp& op) override { disk_.submit(op); }
  void register_memory(ByteSpan) override {}

  // io::Net
  Result<std::uint16_t> listen(const std::string& host, std::uint16_t port, ListenerId listener,
                               io::AcceptHandler& handler) override;
  void stop_listening() override;
  std::expected<io::ConnectionId, Errc> adopt(io::AcceptedSocket socket,
                                              io::ConnectionHandler& handler) override;
  std::expected<io::ConnectionId, Errc> connect(const std::string& host, std::uint16_t port,
                                                io::ConnectionHandler& handler) override;
  void send(io::ConnectionId connection, std::span<const struct iovec> pieces) override;
  void pause_receive(io::ConnectionId connection) override;
  void resume_receive(io::ConnectionId connection) override;
  void release(io::ReceiveLoan loan) override;
  void close(io::ConnectionId connection) override;
  [[nodiscard]] std::optional<io::DetachedConnection> try_detach(io::ConnectionId connection) override;
  // The simulated loop counts operations, but no bytes.
  [[nodiscard]] io::LoopUsage usage() const override {
    return {.operations = operations_, .connections = open_};
  }
  [[nodiscard]] std::string peer_address(io::ConnectionId connection) override;

  // io::Clock
  Nanos now() const override { return now_; }
  WallMs wall_ms() const override;
  void arm(io::Timer& timer, Nanos deadline) override;
  void disarm(io::Timer& timer) override;

 private:
  friend class Network;
  friend class SimTransport;
  struct Ready {
    enum class Kind : std::uint8_t { disk, accepted, connected, sent, readable, closed, detached };
    Kind kind = Kind::disk;
    io::DiskOp* op = nullptr;
    io::AcceptHandler* acceptor = nullptr;
    io::AcceptedSocket socket{};
    io::ConnectionId connection{};
  };
  struct Slot {
    Network::EndPtr end;
    std::uint32_t generation = 0;
  };
  struct Buffer {
    std::vector<std::byte> bytes;
    bool lent = false;
  };

  void post(Ready ready);
  void run_at(Nanos global);
  void on_run_event(std::uint64_t ticket);
  [[nodiscard]] Network::EndPtr* find(io::ConnectionId id);
  [[nodiscard]] std::expected<io::ConnectionId, Errc> attach(const Network::EndPtr& end,
                                                             io::ConnectionHandler& handler);
  void dispatch(const Ready& ready);
  void read_some(const Network::EndPtr& end);
  void finish_close(const Network::EndPtr& end);
  void finish_detach(const Network::EndPtr& end);
  void free_slot(const Network::EndPtr& end);
  void post_readable(Network::End& end);
  std::uint32_t fire_timers();

  SimClock& clock_;
  Network& network_;
  const HostClock& host_clock_;
  Prng prng_;
  SimLoopOptions options_;
  SimDisk disk_;
  std::unique_ptr<SimTransport> transport_;
  std::function<void()> run_;

  Nanos now_ = 0;
  Nanos run_at_ = 0;  // global time of the next run, or 0 if none is scheduled
  // Identifies the most recently scheduled run. A scheduled run with an older ticket is ignored.
  std::uint64_t ticket_ = 0;
  bool blocking_ = false;
  bool paused_ = false;
  // True if a run became due while the loop was paused or in blocking mode.
  bool run_missed_ = false;
  bool dead_ = false;
  bool woken_ = false;
  std::deque<Ready> ready_;
  std::uint64_t operations_ = 0;
  std::map<std::pair<Nanos, std::uint32_t>, io::Timer*> timers_;
  std::uint32_t timer_sequence_ = 0;

  std::vector<Slot> slots_;
  std::vector<std::uint32_t> free_slots_;
  std::uint32_t open_ = 0;
  std::vector<Buffer> buffers_;
  std::uint32_t lent_ = 0;
  // Connections that are waiting for a free receive buffer.
  std::vector<io::ConnectionId> starved_;
  std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
};

}  // namespace esc::sim
