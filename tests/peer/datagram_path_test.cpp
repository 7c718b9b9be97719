// Tests peer links with a datagram path in virtual time. Each message must arrive exactly once, intact and in
// order, despite any datagram faults.
#include <gtest/gtest.h>

#include <algorithm>
#include <optional>
#include <string>
#include <vector>

#include "esc/obs/metrics.h"
#include "esc/peer/acceptor.h"
#include "esc/peer/links.h"
#include "esc/sim/datagrams.h"
#include "esc/sim/loop.h"

namespace esc::peer::test {
namespace {

constexpr std::uint16_t kPort = 9000;
constexpr std::uint16_t kNumbered = 64;

struct Kind {
  std::uint32_t room = 1472;  // maximum datagram size; 0 disables the datagram path
  InjectedBug injected_bug = InjectedBug::none;
  Nanos pause_max = 400 * kMicrosecond;  // between sends
  bool large = true;                     // also send messages too large for the datagram path
};

struct Wires {
  explicit Wires(std::uint64_t of_run, const sim::DatagramFaults& fates = {})
      : seed(of_run),
        network(clock, Prng(seed).fork(99), {}),
        paths(clock, never_blocked, Prng(seed).fork(98), fates) {}
  std::uint64_t seed;
  sim::SimClock clock;
  sim::Network network;
  sim::Network never_blocked{clock, Prng(0), {}};  // datagrams go on when streams do not
  sim::DatagramPaths paths;
};

// Sends numbered messages whose bytes follow from their numbers, and checks those of the other one.
struct Talker : LinkHandler, HelloHandler {
  Talker(Wires& wires, std::uint32_t number, const Kind& of_kind)
      : kind(of_kind),
        other(3 - number),
        files(Prng(wires.seed)),
        sim_files(files),
        prng(Prng(wires.seed).fork(10 + number)),
        loop(wires.clock, wires.network, files, host_clock, Prng(wires.seed).fork(number), {.host = number}),
        port(wires.paths, loop, number, kPort, kind.room),
        metrics(registry.scope({})),
        links(env(), {},
              {.cluster_id = 1,
               .self = NodeId(number),
               .secret = "sesame",
               .payload_bytes_max = 64 * 1024,
               .retry_min = kMillisecond,
               .retry_max = kMillisecond,
               .datagram_path = {.port = kind.room == 0 ? nullptr : &port,
                                 .metrics = &metrics,
                                 .injected_bug = kind.injected_bug}},
              *this),
        acceptor(env(), {}, *this) {
    EXPECT_TRUE(loop.transport().listen("", kPort, acceptor));
    links.set_peer({.node = other, .host = sim::address_of(other.value()), .port = kPort});
    loop.set_run([this] { run(); });
    loop.start();
  }
  ~Talker() override { loop.crash(sim::CrashKind::process); }
  io::Env env() { return {loop, sim_files, loop, loop.transport(), loop, prng}; }

  void run() {
    loop.deliver();
    const Nanos now = loop.now();
    links.do_work(now);
    acceptor.do_work(now);
    if (talks && now >= next_send && links.can_send(other)) {
      send();
      next_send = now + prng.between(0, kind.pause_max);
    }
    const Nanos next = talks && next_send > now ? next_send : now + 10 * kMillisecond;
    loop.poll(std::min({links.next_deadline(), acceptor.next_deadline(), next}));
  }
  void send() {
    std::vector<Outgoing> messages;
    for (std::size_t i = 0, count = 1 + prng.below(payloads.size()); i < count; ++i) {
      const std::size_t bytes_max = kind.large && prng.chance(1, 40) ? 30'000
                                    : prng.chance(1, 3)              ? 4000
                                                                     : 200;
      payloads[i].assign(prng.below(bytes_max), static_cast<char>(++last_sent));
      pieces[i] = {payloads[i].data(), payloads[i].size()};
      messages.push_back({.message = Service{kNumbered, last_sent}, .payload = {&pieces[i], 1}});
    }
    links.send(other, messages);
  }
  // The memory is ours again.
  void on_sent(NodeId) override {
    for (std::string& payload : payloads) std::ranges::fill(payload, '?');
  }
  void on_service(NodeId, Service service, ByteView payload) override {
    const bool follows = is_new_link ? service.tag == partner->first_sent : service.tag == last_received + 1;
    if (service.kind != kNumbered || !follows)
      wrong = std::to_string(service.tag) + " after " + std::to_string(last_received);
    if (as_text(payload).find_first_not_of(static_cast<char>(service.tag)) != std::string_view::npos)
      wrong = "the bytes of " + std::to_string(service.tag);
    last_received = service.tag;
    is_new_link = false;
  }
  void on_link_up(NodeId) override {
    is_new_link = true;
    first_sent = last_sent + 1;
  }
  void on_link_down(NodeId node, Errc reason) override {
    if (reason == Errc::corruption) wrong = "a link broke";
    on_sent(node);
  }
  void on_message(const raft::Message&, ByteView) override { wrong = "a message that nobody sent"; }
  void on_hello(const Hello& hello, io::AcceptedSocket socket) override { links.accept(hello, socket); }

  Kind kind;
  NodeId other;
  sim::HostClock host_clock;
  sim::FileSystem files;
  sim::SimFiles sim_files;
  Prng prng;
  sim::SimLoop loop;
  sim::SimPort port;
  obs::Registry registry;
  DatagramMetrics metrics;
  Links links;
  Acceptor acceptor;
  const Talker* partner = nullptr;
  bool talks = true;
  Nanos next_send = 0;
  std::array<std::string, 3> payloads;
  std::array<struct iovec, 3> pieces{};
  std::uint64_t first_sent = 0;  // on this link
  std::uint64_t last_sent = 0;
  std::uint64_t last_received = 0;
  bool is_new_link = false;
  std::string wrong;
};

struct LanePair : Wires {
  LanePair(std::uint64_t of_run, const sim::DatagramFaults& fates, const Kind& of_low, const Kind& of_high)
      : Wires(of_run, fates), low(*this, 1, of_low), high(*this, 2, of_high) {
    low.partner = &high;
    high.partner = &low;
  }
  // What has gone wrong, when all has had the time to arrive.
  std::string finish() {
    low.talks = high.talks = false;
    clock.run_for(50 * kMillisecond);
    if (!low.wrong.empty() || !high.wrong.empty()) return low.wrong + high.wrong;
    return low.last_received == high.last_sent && high.last_received == low.last_sent
               ? ""
               : "the last ones are missing";
  }
  Talker low;
  Talker high;
};

// Paths die in one direction and come back, and links are replaced while their datagrams are on the way.
std::string stormy_run(std::uint64_t seed, InjectedBug injected_bug) {
  Prng prng(seed);
  const auto one_in = [&] { return static_cast<std::uint32_t>(prng.between(4, 100)); };
  const sim::DatagramFaults fates{one_in(), one_in(), one_in(), one_in(), 5 * kMillisecond};
  const auto kind = [&] {
    return Kind{.room = prng.chance(1, 2)   ? 1472u
                        : prng.chance(1, 2) ? 576u
                                            : 17'000u,
                .injected_bug = injected_bug};
  };
  const Kind of_low = kind();
  LanePair pair(seed, fates, of_low, kind());
  for (int step = 0; step < 15; ++step) {
    pair.clock.run_for(prng.between(1, 6) * kMillisecond);
    const auto from = static_cast<sim::HostNumber>(prng.between(1, 2));
    const std::uint64_t fault = prng.below(6);
    if (fault == 0) pair.paths.cut(from, 3 - from);
    if (fault == 1 || fault == 2) pair.paths.heal_all();
    if (fault < 3 || fault > 4) continue;
    // A new link restarts its numbering, and soon reuses the numbers of datagrams still in flight.
    for (int resets = 0; resets < 3; ++resets) {
      pair.network.reset(1, 2);
      pair.clock.run_for(prng.between(2, 4) * kMillisecond);
    }
  }
  pair.clock.run_for(20 * kMillisecond);
  return pair.finish();
}

TEST(DatagramPath, messages_arrive_once_and_in_order_in_a_storm) {
  for (std::uint64_t seed = 1; seed <= 20; ++seed)
    EXPECT_EQ(stormy_run(seed, InjectedBug::none), "") << "seed " << seed;
}

TEST(DatagramPath, the_storm_finds_planted_bugs) {
  for (const InjectedBug injected_bug :
       {InjectedBug::not_resent, InjectedBug::mark_forgotten, InjectedBug::frames_counted,
        InjectedBug::held_acknowledged, InjectedBug::never_late, InjectedBug::token_kept}) {
    bool found = false;
    for (std::uint64_t seed = 1; seed <= 40 && !found; ++seed)
      found = !stormy_run(seed, injected_bug).empty();
    EXPECT_TRUE(found) << "plant " << static_cast<int>(injected_bug);
  }
}

TEST(DatagramPath, small_messages_take_it_and_nothing_is_sent_twice) {
  LanePair pair(1, {}, {.large = false}, {.room = 8972, .pause_max = 20 * kMillisecond, .large = false});
  pair.clock.run_for(200 * kMillisecond);
  ASSERT_EQ(pair.finish(), "");
  for (const Talker* const talker : {&pair.low, &pair.high}) {
    EXPECT_LE(talker->metrics.small_by_tcp.value(), 9u) << "until the first probe is back";
    EXPECT_GT(talker->metrics.small_by_datagram.value(), 20u);
    EXPECT_EQ(talker->metrics.resent_late.value() + talker->metrics.resent_followed.value(), 0u);
    EXPECT_EQ(talker->metrics.open.value(), 1);
  }
}

TEST(DatagramPath, a_dead_path_delays_one_burst_and_is_used_again_soon_after_it_is_mended) {
  LanePair pair(1, {}, {.large = false}, {.large = false});
  pair.clock.run_for(20 * kMillisecond);
  pair.paths.cut(1, 2);
  pair.clock.run_for(5 * kMillisecond);
  const std::uint64_t late = pair.low.metrics.resent_late.value();
  EXPECT_GT(late, 0u);
  pair.clock.run_for(500 * kMillisecond);
  EXPECT_EQ(pair.low.metrics.resent_late.value(), late) << "probes try the path, and no message";
  EXPECT_EQ(pair.low.metrics.open.value(), 0);
  pair.paths.heal_all();
  pair.clock.run_for(110 * kMillisecond);
  EXPECT_EQ(pair.low.metrics.open.value() + pair.high.metrics.open.value(), 2);
  EXPECT_EQ(pair.finish(), "");
  EXPECT_EQ(pair.low.links.stats().links_up, 1u);
}

TEST(DatagramPath, a_link_whose_tcp_is_stuck_is_dead_in_both_directions) {
  LanePair pair(1, {}, {}, {.pause_max = 2 * kMillisecond, .large = false});
  pair.clock.run_for(20 * kMillisecond);
  pair.network.block(1, 2);
  pair.network.block(2, 1);
  pair.clock.run_for(100 * kMillisecond);
  const std::uint64_t heard = pair.low.last_received + pair.high.last_received;
  pair.clock.run_for(200 * kMillisecond);
  EXPECT_EQ(pair.low.last_received + pair.high.last_received, heard);
  pair.low.kind.large = false;
  pair.network.unblock_all();
  pair.clock.run_for(500 * kMillisecond);
  EXPECT_EQ(pair.low.metrics.open.value() + pair.high.metrics.open.value(), 2);
  EXPECT_EQ(pair.finish(), "");
}

TEST(DatagramPath, a_longer_way_gets_more_patience) {
  LanePair pair(1, {.latency_min = 600 * kMicrosecond, .latency_max = 700 * kMicrosecond},
                {.pause_max = 5 * kMillisecond, .large = false},
                {.pause_max = 5 * kMillisecond, .large = false});
  pair.clock.run_for(200 * kMillisecond);
  EXPECT_GT(pair.high.metrics.small_by_datagram.value(), 50u);
  EXPECT_EQ(pair.low.metrics.resent_late.value(), 0u);
}

TEST(DatagramPath, nodes_without_one_stay_on_tcp) {
  LanePair pair(1, {}, {}, {.room = 0});
  pair.clock.run_for(50 * kMillisecond);
  EXPECT_EQ(pair.finish(), "");
  EXPECT_GT(pair.high.last_received, 100u);
  EXPECT_EQ(pair.low.metrics.small_by_datagram.value() + pair.high.metrics.small_by_datagram.value(), 0u);
}

}  // namespace
}  // namespace esc::peer::test
