// A node that NodeParts wires exactly as in escd, and that the test's thread steps.
//
// Each accessor starts as much of the node as it needs, and throws std::runtime_error if that fails.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "../../src/app/node_parts.h"
#include "io/loop_fixture.h"

namespace esc::app::test {

// Values by key, as --set takes them. A value may contain the placeholders of Sandbox::expand().
using Settings = std::map<std::string, std::string>;

// The directory and the ports of one test.
class Sandbox {
 public:
  Sandbox() = default;
  ~Sandbox();
  Sandbox(const Sandbox&) = delete;
  Sandbox& operator=(const Sandbox&) = delete;

  // Replaces {dir} by the directory, {port0} to {port9} by port(), and {udp} by a free UDP port.
  [[nodiscard]] std::string expand(std::string text);
  // The kernel gives this TCP port to no other process. It rejects connections until the node or the test
  // listens on it.
  [[nodiscard]] std::uint16_t port(int number);
  [[nodiscard]] int socket(int number);
  // Creates a file in the directory and returns its path.
  std::string write(const std::string& name, std::string_view text) const;

 private:
  io::test::TemporaryDirectory directory_;
  std::map<int, int> sockets_;
  std::uint16_t udp_port_ = 0;
};

// Loads a small single node on loopback, changed by `in_file` (TOML) and then by `by_option` (--set).
[[nodiscard]] Result<Config> load_settings(Sandbox& sandbox, const Settings& in_file,
                                           const Settings& by_option = {});

class TestNode {
 public:
  TestNode(Sandbox& sandbox, Result<Config> config) : sandbox_(sandbox), config_(std::move(config)) {}
  ~TestNode();
  TestNode(const TestNode&) = delete;
  TestNode& operator=(const TestNode&) = delete;

  [[nodiscard]] Sandbox& sandbox() { return sandbox_; }
  [[nodiscard]] const Config& config() const;

  // The components, placed on a machine with eight CPUs. The last three belong to core 0.
  [[nodiscard]] NodeParts& parts();
  [[nodiscard]] const io::LoopOptions& loop() { return parts().loops.front()->options(); }
  [[nodiscard]] shard::Shard& shard() { return *parts().node->shards().front(); }
  [[nodiscard]] broker::Broker& broker() { return shard().broker(); }
  // The server log so far.
  [[nodiscard]] std::string log();

  // Raft group 0, after recovery.
  [[nodiscard]] replica::RaftGroup& group();

  // Steps core 0 until the condition holds. False: it did not hold within half a minute.
  [[nodiscard]] bool run_until(const std::function<bool()>& condition);
  // Steps the node until it accepts clients, and returns the port of kafka.listen.
  std::uint16_t serve();
  // Sends an encoded Kafka request by the node's own socket, and returns the response without its length.
  [[nodiscard]] std::string exchange(ByteView request);

 private:
  Sandbox& sandbox_;
  const Result<Config> config_;
  topo::Plan plan_;
  int log_fd_ = -1;
  std::optional<NodeParts> parts_;
  bool recovered_ = false;
};

}  // namespace esc::app::test
