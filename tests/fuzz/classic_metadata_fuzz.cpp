// Fuzzes the member metadata of the classic protocol. The input goes to the parser, to a classic consumer
// group whose offsets are deleted, and to a KIP-848 consumer group that a classic member joins.
#include <cstdlib>
#include <string>

#include "../../src/coord/consumer_protocol.h"
#include "../coord/consumer_world.h"

namespace esc::coord::test {
namespace {

void require(bool condition) {
  if (!condition) std::abort();
}

void read(ByteView metadata, const Topics& topics) {
  const auto subscription = read_subscription(metadata, topics);
  if (!subscription) return;
  const Partitions& owned = subscription->owned;
  require(read_assignment(write_assignment(owned, subscription->version, topics), topics) == owned);
}

// From version 3 on, and before 4, a member that names no id gets one at once.
JoinOptions member_with(const std::string& metadata) {
  return {.version = 3, .protocols = {{"range", metadata}}};
}

void delete_offsets(const std::string& metadata) {
  World world;
  const Token joined = world.join("g", member_with(metadata));
  world.pass(kRebalanceMs * kMillisecond / 2);
  require(world.answered(joined));
  std::vector<ErrorCode> codes;
  world.coordinator.forget_offsets(++world.token, "g", {{"orders", 0}}, codes);
  require(codes.size() == 1);
}

void join_newer_group(const std::string& metadata) {
  ConsumerWorld world;
  Consumer first;
  (void)world.beat(first);
  const Token joined = world.join("g", member_with(metadata));
  world.pass(kSecond);
  (void)world.beat(first);
  (void)world.answered(joined);
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const std::string metadata(reinterpret_cast<const char*>(data), size);
  static const ConsumerWorld known;  // for its topics
  read(as_bytes(metadata), known.topics);
  delete_offsets(metadata);
  join_newer_group(metadata);
  return 0;
}

}  // namespace esc::coord::test
