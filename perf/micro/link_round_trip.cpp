// One end of a real link between two nodes, on a core that spins: 1 KiB there and a header back, as an event
// and its acknowledgement go, without a disk. perf/links.py starts both ends, each in its network namespace.
//
//   link_round_trip NODE(1|2) OTHER_HOST tcp|udp|xdp|dpdk DEVICE ADDRESS
//
// Node 1 prints the times of its round trips as JSON, and node 2 ends when it has.
#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <string>
#include <vector>

#include "esc/dpdk/ports.h"
#include "esc/io/kernel_loop.h"
#include "esc/io/posix_files.h"
#include "esc/obs/metrics.h"
#include "esc/peer/acceptor.h"
#include "esc/peer/links.h"

namespace esc {
namespace {

constexpr std::uint16_t kPort = 9400;
constexpr Nanos kWarmUp = 300 * kMillisecond;
constexpr Nanos kMeasured = kSecond;
constexpr Nanos kGivenUp = 20 * kSecond;

struct End final : peer::LinkHandler, peer::HelloHandler {
  End(io::KernelLoop& of_core, NodeId self, const peer::DatagramSetup& datagram_path)
      : loop(of_core),
        other(3 - self.value()),
        links(env(), {},
              {.self = self, .secret = "measured", .version_max = 3, .datagram_path = datagram_path}, *this),
        acceptor(env(), {}, *this),
        asks(self == NodeId(1)) {}
  io::Env env() { return {loop, files, loop, loop.transport(), loop, prng}; }

  void run() {
    for (const Nanos end = loop.now() + kGivenUp; !over && loop.now() < end; loop.poll(0)) {
      links.do_work(loop.now());
      acceptor.do_work(loop.now());
      if (!due || !links.can_send(other)) continue;
      due = false;
      const iovec piece{event.data(), asks ? event.size() : 0};
      const peer::Outgoing message{.message = peer::Service{.kind = 64}, .payload = {&piece, 1}};
      sent_at = loop.exact();
      links.send(other, {&message, 1});
    }
  }
  void on_service(NodeId, peer::Service, ByteView) override {
    due = true;
    if (!asks || loop.now() < counts_from) return;
    times.push_back(loop.exact() - sent_at);
    over = loop.now() >= counts_from + kMeasured;
  }
  void on_link_up(NodeId) override {
    due = asks;
    counts_from = loop.now() + kWarmUp;
  }
  void on_link_down(NodeId, Errc) override { over = true; }
  void on_message(const raft::Message&, ByteView) override {}
  void on_sent(NodeId) override {}
  void on_hello(const peer::Hello& hello, io::AcceptedSocket socket) override { links.accept(hello, socket); }

  io::KernelLoop& loop;
  io::PosixFiles files;
  Prng prng{1};
  NodeId other;
  peer::Links links;
  peer::Acceptor acceptor;
  bool asks;
  bool due = false;
  bool over = false;
  Nanos counts_from = 0;
  Nanos sent_at = 0;
  std::array<std::byte, 1024> event{};
  std::vector<Nanos> times;
};

Result<io::Ports> open(const std::string& way, const std::string& device, const std::string& address) {
  if (way == "tcp") return io::Ports();
  const auto card = io::find_card(device);
  const auto ip = io::find_ipv4(address);
  if (!card || !ip) return fail(Errc::not_found, "no such device or address");
  const io::PortRequest wanted{.card = *card, .ip = *ip, .first_port = kPort};
  std::vector<std::string> warnings;  // about missing queues; the measurement needs only one
  return way == "udp"   ? io::open_udp_ports(wanted)
         : way == "xdp" ? io::open_xdp_ports(wanted)
                        : dpdk::open_ports(wanted, {0}, warnings);
}

Status measure(const std::vector<std::string>& words) {
  if (words.size() != 5)
    return fail(Errc::invalid_argument, "NODE(1|2) OTHER_HOST tcp|udp|xdp|dpdk DEVICE ADDRESS");
  const auto ports = open(words[2], words[3], words[4]);
  if (!ports) return std::unexpected(ports.error());
  io::Port* const port = ports->empty() ? nullptr : ports->front().get();
  const auto loop = io::KernelLoop::create({.port = port});
  if (!loop) return std::unexpected(loop.error());
  obs::Registry registry;
  peer::DatagramMetrics metrics(registry.scope({}));
  End end(**loop, NodeId(words[0] == "1" ? 1 : 2), {.port = port, .metrics = &metrics});
  if (const auto bound = (*loop)->transport().listen("0.0.0.0", kPort, end.acceptor); !bound)
    return std::unexpected(bound.error());
  end.links.set_peer({.node = end.other, .host = words[1], .port = kPort});
  end.run();
  if (!end.asks) return {};
  if (end.times.empty()) return fail(Errc::timeout, "the peer does not respond");
  std::ranges::sort(end.times);
  const auto us = [&](std::size_t percent) {
    return static_cast<double>(end.times[end.times.size() * percent / 100]) / 1e3;
  };
  fmt::print(R"({{"p50_us": {}, "p99_us": {}, "by_lane": {}, "by_tcp": {}}})"
             "\n",
             us(50), us(99), metrics.small_by_datagram.value(), metrics.small_by_tcp.value());
  return {};
}

}  // namespace
}  // namespace esc

int main(int argc, char** argv) {
  const esc::Status status = esc::measure({argv + 1, argv + argc});
  if (!status) fmt::print(stderr, "link_round_trip: {}\n", status.error().message);
  return status ? 0 : 1;
}
