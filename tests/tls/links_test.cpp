// The links between nodes over TLS, as an operator sees them: what the log says of each new one.
#include <gtest/gtest.h>

#include <algorithm>
#include <cstdio>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "esc/obs/log.h"
#include "esc/peer/acceptor.h"
#include "esc/peer/links.h"
#include "esc/sim/file_system.h"
#include "esc/sim/loop.h"
#include "esc/tls/tls_transport.h"

namespace esc::tls::test {
namespace {

constexpr std::uint16_t kNodePort = 9000;

// Without a policy: a node of a release that knows nothing of TLS.
struct LinkedNode : peer::LinkHandler, peer::HelloHandler {
  LinkedNode(sim::SimClock& clock, sim::Network& network, std::uint32_t number,
             std::optional<LinkPolicy> policy)
      : files(Prng(number)),
        sim_files(files),
        prng(number),
        loop(clock, network, files, host_clock, Prng(100 + number), {.host = number}),
        logger({.fd = ::fileno(log_file.get())}),
        tls(loop.transport(), loop, logger.source("core0"),
            {.policy = policy.value_or(LinkPolicy::off), .secret = "sesame"},
            [](Step& step) {
              step.run();
              step.done();
            }),
        transport(policy ? static_cast<io::Transport&>(tls) : loop.transport()),
        links({loop, sim_files, loop, transport, loop, prng}, logger.source("core0"),
              {.cluster_id = 1, .cluster_name = "sim", .self = NodeId(number), .secret = "sesame"}, *this),
        acceptor({loop, sim_files, loop, transport, loop, prng}, logger.source("core0"), *this) {
    EXPECT_TRUE(transport.listen("", kNodePort, acceptor));
    const std::uint32_t other = 3 - number;
    links.set_peer({.node = NodeId(other), .host = sim::address_of(other), .port = kNodePort});
    loop.set_run([this] { run(); });
    loop.start();
  }
  void run() {
    loop.deliver();
    const Nanos now = loop.now();
    links.do_work(now);
    acceptor.do_work(now);
    loop.poll(std::min({links.next_deadline(), acceptor.next_deadline(), now + 50 * kMillisecond}));
  }
  [[nodiscard]] std::string log() const {
    std::rewind(log_file.get());
    std::string text(1 << 16, '\0');
    text.resize(std::fread(text.data(), 1, text.size(), log_file.get()));
    return text;
  }
  void on_link_up(NodeId) override {}
  void on_link_down(NodeId, Errc) override {}
  void on_message(const raft::Message&, ByteView) override {}
  void on_service(NodeId, peer::Service, ByteView payload) override { heard = as_text(payload); }
  void on_sent(NodeId) override {}
  void on_hello(const peer::Hello& hello, io::AcceptedSocket socket) override { links.accept(hello, socket); }

  sim::HostClock host_clock;
  sim::FileSystem files;
  sim::SimFiles sim_files;
  Prng prng;
  sim::SimLoop loop;
  struct CloseFile {
    void operator()(std::FILE* file) const { std::fclose(file); }
  };
  const std::unique_ptr<std::FILE, CloseFile> log_file{std::tmpfile()};
  obs::Logger logger;
  TlsTransport tls;
  io::Transport& transport;
  peer::Links links;
  peer::Acceptor acceptor;
  std::string heard;
};

struct Case {
  std::optional<LinkPolicy> dialler;
  std::optional<LinkPolicy> acceptor;
  bool encrypted;
};

TEST(LinksOverTls, nodes_find_each_other_whatever_they_prefer) {
  using enum LinkPolicy;
  for (const Case& each :
       {Case{off, off, false}, Case{off, prefer, false}, Case{prefer, off, true}, Case{prefer, prefer, true},
        Case{require, off, true}, Case{require, require, true}, Case{off, require, true},
        Case{prefer, std::nullopt, false}, Case{std::nullopt, prefer, false}}) {
    sim::SimClock clock;
    sim::Network network(clock, Prng(3), {.split_one_in = 2});
    LinkedNode low(clock, network, 1, each.dialler);
    LinkedNode high(clock, network, 2, each.acceptor);
    clock.run_for(kSecond);
    ASSERT_TRUE(low.links.up(NodeId(2)) && high.links.up(NodeId(1))) << low.log() << high.log();
    const std::string up = std::string("encrypted=") + (each.encrypted ? "true" : "false");
    EXPECT_NE(low.log().find(up), std::string::npos) << low.log();
    EXPECT_NE(high.log().find(up), std::string::npos) << high.log();
    std::string text(900'000, 'x');
    const struct iovec piece{text.data(), text.size()};
    const std::vector<peer::Outgoing> order{{.message = peer::Service{}, .payload = {&piece, 1}}};
    low.links.send(NodeId(2), order);
    clock.run_for(kSecond);
    EXPECT_EQ(high.heard, text);
    low.loop.crash(sim::CrashKind::process);
    high.loop.crash(sim::CrashKind::process);
  }
}

}  // namespace
}  // namespace esc::tls::test
