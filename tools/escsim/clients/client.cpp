#include "client.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "esc/wire/api/create_topics.h"
#include "esc/wire/api/metadata.h"

namespace esc::escsim {
namespace {

constexpr std::int16_t kMetadataVersion = 9;
constexpr std::int16_t kCreateTopicsVersion = 5;
constexpr Nanos kRetry = 50 * kMillisecond;
constexpr Nanos kIdle = 100 * kMillisecond;

}  // namespace

Client::Client(World& world, std::uint32_t host_number, std::string name, Prng prng)
    : world_(world), name_(std::move(name)), prng_(prng), files_(prng.fork(1)) {
  sim::SimLoopOptions options = world.scenario.loop;
  options.host = host_number;
  options.gap_one_in = 0;
  loop_ =
      std::make_unique<sim::SimLoop>(world.clock, world.network, files_, host_clock_, prng.fork(2), options);
  loop_->set_run([this] { run(); });
}

Client::~Client() {
  loop_->crash(sim::CrashKind::process);
}

void Client::run() {
  const std::uint32_t delivered = loop_->deliver();
  world_.trace.fold(1000, delivered, prng_.fork(3).next());
  for (auto link = links_.begin(); link != links_.end();) {
    link->second->check_timeouts();
    ESC_ASSERT_MSG(link->second->nonsense() == nullptr, link->second->nonsense());
    if (link->second->dead()) {
      closing_.push_back(std::move(link->second));
      link = links_.erase(link);
      forget_leaders();
    } else {
      ++link;
    }
  }
  std::erase_if(closing_, [](const auto& link) { return link->destructible(); });
  Nanos next = work(loop_->now());
  next = std::min(next, send_late(loop_->now()));
  for (const auto& [node, link] : links_) next = std::min(next, link->next_deadline());
  loop_->poll(std::min(next, loop_->now() + kIdle));
}

void Client::close_links() {
  for (auto& [node, link] : std::exchange(links_, {})) {
    link->close();
    closing_.push_back(std::move(link));
  }
}

bool Client::call_late(std::int32_t node, Nanos delay, std::function<void(KafkaLink&)> call) {
  const auto found = links_.find(node);
  if (found == links_.end() || found->second->dead() || found->second->waiting() > 0) return false;
  late_.push_back({std::move(found->second), loop_->now() + delay, std::move(call)});
  links_.erase(found);
  return true;
}

Nanos Client::send_late(Nanos now) {
  Nanos next = INT64_MAX;
  for (Late& late : late_) {
    if (late.call && now >= late.at) std::exchange(late.call, nullptr)(*late.link);
    late.link->check_timeouts();
    next = std::min(next, late.call ? late.at : late.link->next_deadline());
    if (late.call || late.link->waiting() > 0) continue;
    late.link->close();
    closing_.push_back(std::move(late.link));
  }
  std::erase_if(late_, [](const Late& late) { return late.link == nullptr; });
  return next;
}

KafkaLink* Client::link_to(std::int32_t node, bool spare) {
  auto& link = links_[spare ? -node : node];
  if (link == nullptr)
    link = std::make_unique<KafkaLink>(*loop_, sim::address_of(static_cast<sim::HostNumber>(node)), port_,
                                       "escsim");
  return link.get();
}

std::int32_t Client::any_node() {
  return static_cast<std::int32_t>(prng_.between(1, world_.scenario.nodes));
}

std::int32_t Client::leader_of(std::int32_t partition) {
  const auto found = leaders_.find(partition);
  if (found != leaders_.end()) return found->second;
  ask_metadata();
  return 0;
}

KafkaLink* Client::leader_link(std::int32_t partition) {
  const std::int32_t node = leader_of(partition);
  return node == 0 ? nullptr : link_to(node);
}

Client::Source Client::choose_source(std::int32_t partition) {
  const NodeId leader(static_cast<std::uint32_t>(leader_of(partition)));
  if (!world_.scenario.racks || prng_.chance(1, 3)) return {.node = leader, .rack = {}};
  const NodeId any(static_cast<std::uint32_t>(prng_.between(1, world_.scenario.nodes)));
  const NodeId node = prng_.chance(1, 4) ? leader : any;
  const std::string rack = rack_of(world_.scenario, any.value());
  return {.node = node, .rack = rack, .any_replica = rack_of(world_.scenario, node.value()) == rack};
}

bool Client::led_together(std::int32_t partition, std::int32_t other) const {
  const auto one = leaders_.find(partition);
  const auto two = leaders_.find(other);
  return one != leaders_.end() && two != leaders_.end() && one->second == two->second;
}

std::int32_t Client::epoch_of(std::int32_t partition) const {
  const auto found = epochs_.find(partition);
  return found == epochs_.end() || !world_.scenario.wide_requests ? -1 : found->second;
}

void Client::call_metadata(std::int16_t version, KafkaLink::ResponseHandler answer) {
  const wire::MetadataRequest::Topic topics[] = {{.topic_id = {}, .name = topic_}};
  wire::MetadataRequest request;
  request.topics = wire::Array<wire::MetadataRequest::Topic>(topics);
  request.allow_auto_topic_creation = false;
  any_link()->call(request, version, kCallTimeout, std::move(answer));
}

void Client::ask_metadata() {
  if (asking_ || loop_->now() < ask_at_) return;
  asking_ = true;
  call_metadata(kMetadataVersion, [this](const ByteView* body) {
    asking_ = false;
    ask_at_ = loop_->now() + prng_.between(1, 20) * kMillisecond;
    if (body == nullptr) return;
    const Reply<wire::MetadataResponse> answer(*body, kMetadataVersion);
    if (!answer || answer->topics.size() != 1) return world_.model.fail(name_ + ": malformed metadata");
    for (const auto& partition : answer->topics[0].partitions) {
      // A node that has not heard of the newest leader yet is not believed. A topic that is created again
      // begins with any epoch.
      auto& newest = epochs_.try_emplace(partition.partition_index, -1).first->second;
      const bool old = partition.leader_epoch < newest && topic_ == kTopic;
      if (old && world_.scenario.wide_requests) continue;
      newest = partition.leader_epoch;
      if (partition.leader_id > 0) leaders_[partition.partition_index] = partition.leader_id;
    }
  });
}

void Client::create_topic(std::span<const wire::CreateTopicsRequest::Config> configs,
                          std::function<void(bool)> done, std::int32_t partitions) {
  wire::CreateTopicsRequest::Topic topics[] = {{}};
  topics[0].name = topic_;
  topics[0].num_partitions = partitions;
  topics[0].replication_factor = -1;
  topics[0].configs = configs;
  wire::CreateTopicsRequest request;
  request.topics = topics;
  request.timeout_ms = 1000;
  any_link()->call(request, kCreateTopicsVersion, kCallTimeout,
                   [this, done = std::move(done)](const ByteView* body) {
                     if (body == nullptr) return done(false);
                     const Reply<wire::CreateTopicsResponse> answer(*body, kCreateTopicsVersion);
                     if (!answer || answer->topics.size() != 1)
                       return world_.model.fail(name_ + ": malformed CreateTopics response");
                     const wire::ErrorCode code = answer->topics[0].error_code;
                     done(code == wire::ErrorCode::none || code == wire::ErrorCode::topic_already_exists);
                   });
}

std::string Client::state() const {
  std::string text = fmt::format("{}{}:", name_, asking_ ? " (requesting metadata)" : "");
  for (const auto& [node, link] : links_)
    text +=
        fmt::format(" link to {}: {}, {} in flight;", node, link->dead() ? "dead" : "open", link->waiting());
  for (const auto& [partition, node] : leaders_) text += fmt::format(" {}@{}", partition, node);
  return text;
}

// --- the administrator ---

Nanos Admin::work(Nanos now) {
  if (created_ || asking_) return INT64_MAX;
  if (now < next_) return next_;
  asking_ = true;
  wire::CreateTopicsRequest::Topic topics[] = {{}};
  topics[0].name = kTopic;
  topics[0].num_partitions = world_.scenario.partitions;
  // One node refuses to keep three copies, and learns of the others only later.
  const bool grows = world_.scenario.grows_after > 0;
  topics[0].replication_factor = grows ? -1 : static_cast<std::int16_t>(std::min(world_.scenario.nodes, 3u));
  // Longer than any clock is wrong by: an event that stands twice is a broken promise.
  const wire::CreateTopicsRequest::Config configs[] = {kAnyClock,
                                                       {.name = "dedup.window.ms", .value = "86400000"}};
  topics[0].configs = std::span(configs).first(world_.scenario.event_producers > 0 ? 2 : 1);
  wire::CreateTopicsRequest request;
  request.topics = topics;
  request.timeout_ms = 1000;
  any_link()->call(request, kCreateTopicsVersion, kCallTimeout, [this](const ByteView* body) {
    asking_ = false;
    next_ = loop_->now() + kRetry;
    if (body == nullptr) return;
    const Reply<wire::CreateTopicsResponse> answer(*body, kCreateTopicsVersion);
    if (!answer || answer->topics.size() != 1)
      return world_.model.fail(name_ + ": malformed CreateTopics response");
    const wire::ErrorCode code = answer->topics[0].error_code;
    world_.trace.event(name_, "topic {}: {}", kTopic, wire::to_string(code));
    created_ = code == wire::ErrorCode::none || code == wire::ErrorCode::topic_already_exists;
  });
  return INT64_MAX;
}

}  // namespace esc::escsim
