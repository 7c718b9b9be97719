#include "probes.h"

#include <fcntl.h>
#include <netinet/in.h>
#include <sched.h>
#include <sys/prctl.h>
#include <sys/socket.h>

#include <chrono>
#include <filesystem>
#include <thread>

namespace esc::host {
namespace {

constexpr std::chrono::milliseconds kProbeTime(100);
constexpr std::chrono::microseconds kProbeSleep(1000);  // long enough for a deep idle state
constexpr std::size_t kProbeBlocks = 64;

// The call fails for the CPUs of a copy that this machine lacks. The thread then stays unpinned.
void pin_thread(const topo::CpuSet& cpus) {
  cpu_set_t set;
  CPU_ZERO(&set);
  for (const std::uint32_t cpu : cpus.to_vector()) CPU_SET(cpu, &set);
  (void)::sched_setaffinity(0, sizeof set, &set);
}

// Times `step` repeatedly on a new thread, and subtracts `expected` from each sample.
Result<Samples> sample_on(const topo::CpuSet& cpus, const std::function<bool(std::size_t)>& step,
                          std::chrono::nanoseconds expected = {}) {
  using Clock = std::chrono::steady_clock;
  Result<Samples> samples;
  std::thread([&] {
    pin_thread(cpus);
    ::prctl(PR_SET_TIMERSLACK, 1UL);
    for (const auto end = Clock::now() + kProbeTime; samples->empty() || Clock::now() < end;) {
      const auto begin = Clock::now();
      if (!step(samples->size())) {
        samples = std::unexpected(system_error("a measurement failed"));
        return;
      }
      samples->push_back((Clock::now() - begin - expected).count());
    }
  }).join();
  return samples;
}

bool send_byte(const io::Descriptor& socket, char byte) {
  return ::send(socket.get(), &byte, 1, MSG_NOSIGNAL) == 1;
}

// Returns 0 after an error.
char receive_byte(const io::Descriptor& socket) {
  char byte = 0;
  return ::recv(socket.get(), &byte, 1, 0) == 1 ? byte : char{0};
}

}  // namespace

Result<Probes> Probes::open(const TuningTarget& target) {
  if (target.wal_dir.empty())
    return fail(Errc::invalid_argument,
                "data_dir is not set, so there is no disk to measure; pass --config or --data");
  Probes probes;
  const topo::CorePlacement& core = target.plan.cores.front();
  probes.data_cpus_ = core.pinned ? topo::CpuSet{core.cpu} : target.plan.data_cpus;
  probes.other_cpus_ = {target.plan.housekeeping_cpus.first()};
  std::error_code error;
  std::filesystem::path directory = std::filesystem::absolute(target.wal_dir, error);
  while (directory.has_relative_path() && !std::filesystem::exists(directory, error))
    directory = directory.parent_path();
  probes.file_ =
      io::Descriptor(::open(directory.c_str(), O_TMPFILE | O_WRONLY | O_DIRECT | O_DSYNC | O_CLOEXEC, 0600));
  // Like the WAL, the probe overwrites blocks that are already allocated.
  for (std::size_t block = 0; block < kProbeBlocks; ++block) {
    if (!probes.file_.valid() || !probes.write_block(block))
      return std::unexpected(
          system_error("cannot write a temporary file with O_DIRECT in " + directory.string()));
  }
  if (!probes.connect()) return std::unexpected(system_error("cannot connect to 127.0.0.1"));
  return probes;
}

bool Probes::write_block(std::size_t number) const {
  alignas(kBlockBytes) const std::array<char, kBlockBytes> block{1};
  return ::pwrite(file_.get(), block.data(), block.size(),
                  static_cast<off_t>(number % kProbeBlocks * kBlockBytes)) == std::ssize(block);
}

bool Probes::connect() {
  const io::Descriptor listener(::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0));
  client_ = io::Descriptor(::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0));
  sockaddr_in loopback{.sin_family = AF_INET, .sin_addr = {htonl(INADDR_LOOPBACK)}};
  auto* const address = reinterpret_cast<sockaddr*>(&loopback);
  socklen_t size = sizeof loopback;
  if (::bind(listener.get(), address, size) != 0 || ::listen(listener.get(), 1) != 0 ||
      ::getsockname(listener.get(), address, &size) != 0 || ::connect(client_.get(), address, size) != 0)
    return false;
  server_ = io::Descriptor(::accept4(listener.get(), nullptr, nullptr, SOCK_CLOEXEC));
  return server_.valid();
}

Result<Samples> Probes::measure_round_trips() const {
  const std::jthread echo([this] {
    pin_thread(other_cpus_);
    while (receive_byte(server_) != 0) send_byte(server_, 1);
  });
  auto samples = sample_on(
      data_cpus_, [this](std::size_t) { return send_byte(client_, 1) && receive_byte(client_) != 0; });
  send_byte(client_, 0);
  return samples;
}

Result<Samples> Probes::measure(std::size_t probe) const {
  const auto sleep_once = [](std::size_t) {
    std::this_thread::sleep_for(kProbeSleep);
    return true;
  };
  if (probe == 0) return sample_on(data_cpus_, [this](std::size_t number) { return write_block(number); });
  return probe == 1 ? sample_on(data_cpus_, sleep_once, kProbeSleep) : measure_round_trips();
}

}  // namespace esc::host
