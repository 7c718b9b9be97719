// One core of a node: a real broker over real groups, on a simulated disk and clock, with one client whose
// bytes go in and come out by hand. Whether the groups lead is the test's choice: alone they do, as members
// of three without links they never do.
#pragma once

#include <gtest/gtest.h>

#include <array>
#include <cstdlib>
#include <map>
#include <memory>
#include <set>
#include <vector>

#include "esc/base/byte_codec.h"
#include "esc/broker/broker.h"
#include "esc/broker/lifecycle.h"
#include "esc/peer/services.h"
#include "esc/sim/clock.h"
#include "esc/sim/disk.h"
#include "esc/sim/file_system.h"
#include "esc/store/resources.h"
#include "esc/wire/api/create_topics.h"
#include "esc/wire/api/produce.h"
#include "esc/wire/codec.h"
#include "esc/wire/message.h"
#include "sim/idle_network.h"

namespace esc::broker::test {

// What the broker sends to one connection is collected.
class FakeNet final : public io::Net {
 public:
  explicit FakeNet(sim::SimClock& clock) : clock_(clock) {}
  Result<std::uint16_t> listen(const std::string&, std::uint16_t, ListenerId, io::AcceptHandler&) override {
    return 9092;
  }
  void stop_listening() override {}
  std::expected<io::ConnectionId, Errc> adopt(io::AcceptedSocket, io::ConnectionHandler& handler) override {
    handlers_.push_back(&handler);
    return io::ConnectionId{static_cast<std::uint32_t>(handlers_.size() - 1), 1};
  }
  std::expected<io::ConnectionId, Errc> connect(const std::string&, std::uint16_t,
                                                io::ConnectionHandler&) override {
    return std::unexpected(Errc::unsupported);
  }
  void send(io::ConnectionId id, std::span<const struct iovec> pieces) override {
    for (const auto& piece : pieces) {
      bytes_sent[id.slot] += piece.iov_len;
      if (id.slot != collected) continue;
      const auto* bytes = static_cast<const std::byte*>(piece.iov_base);
      sent.insert(sent.end(), bytes, bytes + piece.iov_len);
    }
    if (id.slot >= silent_from) return;
    clock_.schedule(clock_.now(), [handler = handlers_[id.slot]] { handler->on_sent(); });
  }
  void pause_receive(io::ConnectionId) override { paused = true; }
  void resume_receive(io::ConnectionId) override { paused = false; }
  void release(io::ReceiveLoan) override {}
  void close(io::ConnectionId id) override {
    closed.insert(id.slot);
    clock_.schedule(clock_.now(), [handler = handlers_[id.slot]] { handler->on_closed(Errc::closed); });
  }
  void reset_on_close(io::ConnectionId id) override { reset.insert(id.slot); }
  void receive(ByteView bytes, std::size_t connection = 0) { handlers_[connection]->on_received(bytes, {0}); }

  [[nodiscard]] std::string peer_address(io::ConnectionId id) override {
    return "192.0.2." + std::to_string(id.slot) + ":4711";
  }
  [[nodiscard]] std::string peer_subject(io::ConnectionId id) override {
    const auto found = subjects.find(id.slot);
    return found == subjects.end() ? std::string() : found->second;
  }
  [[nodiscard]] std::string peer_alternative_names(io::ConnectionId) override { return alternative_names; }
  [[nodiscard]] std::vector<CertificateEnd> certificate_ends() override { return own_certificates; }
  [[nodiscard]] io::ConnectionHandler& handler(std::size_t connection) { return *handlers_[connection]; }

  [[nodiscard]] std::size_t connections() const { return handlers_.size(); }

  std::vector<std::byte> sent;
  std::uint32_t collected = 0;  // the connection that `sent` is of
  std::map<std::uint32_t, std::size_t> bytes_sent;
  std::set<std::uint32_t> closed;
  std::set<std::uint32_t> reset;
  std::map<std::uint32_t, std::string> subjects;  // of the certificates that clients show
  std::string alternative_names;                  // in each of these certificates
  std::vector<CertificateEnd> own_certificates;
  bool paused = false;
  std::uint32_t silent_from = UINT32_MAX;  // these connections read nothing

 private:
  sim::SimClock& clock_;
  std::vector<io::ConnectionHandler*> handlers_;
};

inline constexpr std::uint32_t kGroups = 2;
inline constexpr std::uint64_t kRingBytes = 4 * kMiB;

struct World final : replica::RaftGroupOwner, Router {
  // `voters` 1: this node leads; 3: it never does. The node has replicas of the first `replicas` Raft groups.
  explicit World(std::uint32_t voters, BrokerOptions options = {}, std::uint64_t pool_bytes = 8 * kMiB,
                 const obs::LogSource& log = {}, std::uint32_t replicas = kGroups,
                 std::uint32_t producers = replica::RaftGroupOptions().producers_max)
      : producers_max(producers),
        prng(7),
        fs(prng.fork(1)),
        disk(clock, fs, prng.fork(2)),
        files(fs),
        net(clock),
        network(clock, fs),
        env{disk, files, net, network.transport(), clock, prng},
        resources(store::Resources::create(disk, &files)),
        memory(static_cast<std::byte*>(std::aligned_alloc(kBlockBytes, kGroups * kRingBytes))) {
    options.cluster_id = "test";
    options.groups = kGroups;
    options.request_pool_bytes = options.response_pool_bytes = pool_bytes;
    for (std::uint32_t id = 1; id <= 3; ++id)
      options.nodes.push_back({.node = NodeId(id), .host = "host" + std::to_string(id), .port = 9092});
    broker = std::make_unique<Broker>(env, log, registry.scope(), options, *this);
    for (std::uint32_t id = 0; id < replicas; ++id) open_group(RaftGroupId(id), voters);
    start_controller(*broker);
    broker->context().set_level(kFeatureLevelMin);
    broker->context().set_catalog_current(true);  // also where nobody leads
    hear_of_older_node();
    broker->adopt({});
  }
  ~World() override {
    disk.crash(sim::CrashKind::process);
    groups.clear();
    resources.reset();
    std::free(memory);
  }
  World(const World&) = delete;
  World& operator=(const World&) = delete;

  // Node 3 runs the release before: the cluster has level 4 until finalize().
  void hear_of_older_node() {
    broker->do_work(clock.now());
    std::vector<std::byte> told;
    ByteWriter writer(told);
    writer.number(std::uint32_t{3});
    writer.number(kFeatureLevelMin.value());
    writer.number(std::int64_t{0});
    broker->on_service(RaftGroupId(0), NodeId(2), {.kind = peer::kServiceLevels, .tag = 0}, told);
  }

  void open_group(RaftGroupId id, std::uint32_t voters) {
    replica::RaftGroupOptions options;
    const std::string directory = "/group-" + std::to_string(id.value());
    options.id = id;
    options.producers_max = producers_max;
    for (std::uint32_t node = 1; node <= voters; ++node) options.members.voters.push_back(NodeId(node));
    options.data_directory = directory;
    options.wal.directory = directory + "/wal";
    options.wal.group = id;
    options.wal.segment_bytes = 4 * kMiB;
    options.wal.bytes_max = 32 * kMiB;
    options.store.resources = resources.get();
    options.ring_memory = ByteSpan(memory + id.value() * kRingBytes, kRingBytes);
    ASSERT_TRUE(files.make_directories(options.wal.directory).has_value());
    auto opened = replica::RaftGroup::open(env, {}, options, *broker, *this, [this] { step(); });
    ASSERT_TRUE(opened.has_value()) << opened.error().message;
    groups.push_back(std::move(*opened));
    broker->add_group(*groups.back());
    set_cores(core_count);
  }

  // replica::RaftGroupOwner
  void on_failed(RaftGroupId, const std::string& what) override { ADD_FAILURE() << what; }

  // Router of core 0. A second core is this broker as well, but what it is sent, and its replies, take a
  // turn.
  void send(Call& call) override {
    call.origin = CoreId(0);
    if (call.target == CoreId(0)) return call.run(call, *broker);
    travelling.push_back({&call, call.run});
  }
  void send_reply(Call& call) override {
    if (call.target == CoreId(0)) return call.done(call, *broker);
    travelling.push_back({&call, call.done});
  }
  void send_to_side_thread(SideCall& call) override { aside.push_back(&call); }
  [[nodiscard]] WallMs time() const override { return clock.wall_ms() + clock_behind_ms; }
  [[nodiscard]] std::uint32_t cores() const override { return core_count; }
  [[nodiscard]] CoreId self() const override { return CoreId(0); }
  // With two cores, Raft group 1 belongs to the second.
  void set_cores(std::uint32_t count) {
    core_count = count;
    for (const auto& group : groups) group_table().set_core(group->id(), CoreId(group->id().value() % count));
  }

  // To the next event, but never over what the groups wait for.
  void step() { clock.run_until(std::min(clock.next_at(), clock.now() + kMillisecond)); }
  void turn() {
    broker->do_work(clock.now());
    for (SideCall* call : std::exchange(aside, {})) {
      call->run(*call);
      call->done(*call, *broker);
    }
    for (const auto& [call, arrive] : std::exchange(travelling, {})) arrive(*call, *broker);
    for (const auto& group : groups) group->do_work(clock.now());
    step();
  }
  template <class F>
  [[nodiscard]] bool turn_until(F&& reached, int turns = 50'000) {
    for (; !reached(); --turns) {
      if (turns == 0) return false;
      turn();
    }
    return true;
  }
  void turn_for(Nanos duration) {
    for (const Nanos end = clock.now() + duration; clock.now() < end;) turn();
  }
  void lead() {
    ASSERT_TRUE(turn_until([&] { return groups[0]->leading() && groups[1]->leading(); }));
  }

  // Sends a request.
  template <class Message>
  void ask(const Message& message, std::int16_t version, std::size_t connection = 0) {
    std::vector<std::byte> room(64 * kKiB);
    while (true) {
      wire::Writer writer(room);
      wire::encode_request(writer, message, version, 1, client_id);
      if (!writer.overflowed()) {
        room.resize(writer.total_bytes());
        break;
      }
      room.resize(room.size() * 4);
    }
    net.sent.clear();
    requests.push_back(std::move(room));  // the broker reads it in place
    net.receive(requests.back(), connection);
  }
  [[nodiscard]] bool answered() const { return !net.sent.empty(); }
  // Takes the oldest answer that has come, and decodes it; views live until the next one.
  template <class Message>
  Message answer(std::int16_t version) {
    const auto end = net.sent.begin() + 4 + load_be<std::int32_t>(net.sent.data());
    received.assign(net.sent.begin(), end);
    net.sent.erase(net.sent.begin(), end);
    const auto frame = wire::parse_response(ByteView(received).subspan(4), Message::kApi, version);
    EXPECT_TRUE(frame.has_value());
    arena_block.resize(kMiB + 16 * received.size());
    arena = Arena(arena_block);
    auto decoded = wire::decode<Message>(frame->body, version, arena);
    EXPECT_TRUE(decoded.has_value());
    return *decoded;
  }
  template <class Reply, class Message>
  Reply call(const Message& message, std::int16_t version) {
    ask(message, version);
    EXPECT_TRUE(turn_until([&] { return answered(); }));
    return answer<Reply>(version);
  }

  // Sends a SASL token as after SaslHandshake 0. Returns the server's token, or nothing if the connection
  // closes.
  std::optional<std::string> exchange_bare_token(std::string_view token) {
    std::vector<std::byte>& frame = requests.emplace_back(4 + token.size());
    store_be(frame.data(), static_cast<std::uint32_t>(token.size()));
    std::ranges::copy(as_bytes(token), frame.begin() + 4);
    net.sent.clear();
    net.receive(frame, net.collected);
    EXPECT_TRUE(turn_until([&] { return answered() || net.closed.contains(net.collected); }));
    if (!answered()) return std::nullopt;
    EXPECT_EQ(load_be<std::uint32_t>(net.sent.data()), net.sent.size() - 4);
    return std::string(as_text(ByteView(net.sent).subspan(4)));
  }

  // One batch, for the same partition of each topic.
  void ask_produce(ByteView batch, const std::vector<std::string_view>& names = {"orders"},
                   std::int32_t partition = 0, std::int32_t timeout_ms = 1000) {
    const std::array partitions = {
        wire::ProduceRequest::Partition{.index = partition, .records = wire::NullableBytes(batch)}};
    std::vector<wire::ProduceRequest::Topic> topics;
    for (const std::string_view name : names) topics.push_back({.name = name, .partition_data = partitions});
    wire::ProduceRequest request;
    request.acks = -1;
    request.timeout_ms = timeout_ms;
    request.topic_data = topics;
    ask(request, 9);
  }
  // The answer for the first topic.
  wire::ProduceResponse::Partition produced() {
    EXPECT_TRUE(turn_until([&] { return answered(); }));
    return answer<wire::ProduceResponse>(9).responses[0].partition_responses[0];
  }

  wire::ErrorCode create_topic(std::string_view name, std::int16_t replication, std::int32_t partitions = 1) {
    const std::array topics = {wire::CreateTopicsRequest::Topic{
        .name = name, .num_partitions = partitions, .replication_factor = replication}};
    wire::CreateTopicsRequest request;
    request.topics = topics;
    return call<wire::CreateTopicsResponse>(request, 7).topics[0].error_code;
  }
  // The cluster gets all that this release can do; until then it behaves like one of the release before.
  void finalize() {
    groups[0]->raise_level(kFeatureLevelMax);
    ASSERT_TRUE(turn_until([&] { return groups[1]->level() == kFeatureLevelMax; }));
    ASSERT_TRUE(turn_until([&] { return broker->context().cluster().catalog().has_policy(); }));
  }
  // This node leads, and has the topic.
  void lead_with_topic(std::string_view name, std::int32_t partitions) {
    lead();
    ASSERT_EQ(create_topic(name, -1, partitions), wire::ErrorCode::none);
  }

  replica::StateMachine& catalog_machine() const {
    return *broker->replicated_state(catalog::kCatalogGroup).machines.front();
  }
  // As if group 0 had committed it.
  void apply_metadata(const catalog::CatalogCommand& command) {
    ASSERT_TRUE(catalog_machine().apply(Index(++metadata_index), 0, catalog::encode(command)));
    broker->do_work(clock.now());
  }
  void apply_topic(const std::string& name, std::vector<std::uint32_t> partitions) {
    catalog::Topic topic;
    topic.name = name;
    for (std::size_t i = 0; i < name.size() && i < topic.id.size(); ++i) topic.id[i] = std::byte(name[i]);
    for (const std::uint32_t id : partitions) topic.partitions.push_back({PartitionId(id), RaftGroupId(1)});
    apply_metadata(catalog::command::CreateTopic{topic});
  }
  void apply_deletion(const std::string& name) {
    apply_metadata(catalog::command::DeleteTopic{broker->context().cluster().find(name)->topic->id});
  }

  std::uint32_t producers_max;
  Prng prng;
  sim::SimClock clock;
  sim::FileSystem fs;
  sim::SimDisk disk;
  sim::SimFiles files;
  FakeNet net;
  sim::test::IdleNetwork network;  // to other nodes
  io::Env env;
  obs::Registry registry;
  std::unique_ptr<store::Resources> resources;
  std::byte* memory;
  std::unique_ptr<Broker> broker;
  std::vector<std::unique_ptr<replica::RaftGroup>> groups;
  std::vector<SideCall*> aside;    // runs in the next turn
  WallMs clock_behind_ms = 0;      // what the other nodes' clocks say of this one's
  wire::NullableString client_id;  // in each request
  std::uint32_t core_count = 1;
  struct Journey {
    Call* call;
    void (*arrive)(Call&, Broker&);
  };
  std::vector<Journey> travelling;
  std::vector<std::vector<std::byte>> requests;
  std::vector<std::byte> received;
  std::vector<std::byte> arena_block;
  Arena arena{{}};
  std::uint64_t metadata_index = 1'000;  // above everything the group's own log has
};

}  // namespace esc::broker::test
