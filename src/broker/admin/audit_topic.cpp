#include "audit_topic.h"

#include <algorithm>
#include <string>

#include "../core/waiting_calls.h"
#include "admin_call.h"
#include "esc/base/byte_codec.h"
#include "esc/base/text.h"
#include "esc/broker/services.h"
#include "esc/wire/record_batch.h"

namespace esc::broker {
namespace {

// The entries of one interval form a batch. The longest entry has about 4 KiB.
constexpr Nanos kAuditBatchEvery = 100 * kMillisecond;
constexpr std::size_t kAuditBatchBytes = 32 * kKiB;
constexpr Nanos kAuditTopicMadeAgainAfter = 5 * kSecond;
constexpr Nanos kAuditTimeout = 5 * kSecond;
constexpr Nanos kAuditAskAgainAfter = 500 * kMillisecond;
// The retry delay if the link is down or busy with another service message.
constexpr Nanos kAuditSendAgainAfter = kMillisecond;
constexpr std::size_t kAuditStoringMax = 256;

// The initial retention. Operators can change it as for any topic.
constexpr const char* kAuditRetentionMs = "7776000000";  // 90 days
constexpr const char* kAuditRetentionBytes = "1073741824";

std::string audit_event(const Audit::Reported& told, NodeId node) {
  const Audit::Line& line = told.line;
  const std::string operation =
      line.operation.empty() ? "" : R"(,"operation":)" + json_string(line.operation);
  return R"({"node":)" + std::to_string(node.value()) + R"(,"act":)" + json_string(line.act) +
         R"(,"result":)" + json_string(line.result) + R"(,"principal":)" + json_string(line.principal) +
         R"(,"host":)" + json_string(line.host) + R"(,"name":)" + json_string(line.name) + R"(,"detail":)" +
         json_string(line.detail) + R"(,"times":)" + std::to_string(told.times) + operation + "}";
}

}  // namespace

// Tags start from the clock, so that responses to a previous process never match.
AuditTopic::AuditTopic(CoreContext& context)
    : context_(context), last_tag_(static_cast<std::uint64_t>(context.env().clock.wall_ms()) << 16) {}

AuditTopic::~AuditTopic() = default;

std::uint32_t AuditTopic::do_work(Nanos now) {
  if (context_.has_audit_topic()) send_next(now);
  if (waiting_.empty()) return 0;
  waiting_.for_each([&](AuditCall& call) { ask_leader(call, now); });
  return reply_to_finished(context_.router(), waiting_, [&](const AuditCall& call) {
    return call.outcome != AuditCall::Outcome::none || now >= call.deadline || context_.shutting_down();
  });
}

// --- sending this core's entries -------------------------------------------------------------------

void AuditTopic::send_next(Nanos now) {
  const ClusterView& cluster = context_.cluster();
  if (under_way_ || now < next_at_ || context_.audit().for_topic().empty() || context_.shutting_down() ||
      !cluster.current())
    return;
  next_at_ = now + kAuditBatchEvery;
  const replica::PartitionAssignment* const partition = ClusterView::partition(cluster.find(kAuditTopic), 0);
  if (partition == nullptr) {
    next_at_ = now + kAuditTopicMadeAgainAfter;
    return create_topic();
  }
  if (producer_ < 0) return ask_for_producer(partition->group);
  build_batch();
  call_.group = partition->group;
  call_.partition = partition->id;
  call_.batch = batch_;
  under_way_ = true;
  Router& router = context_.router();
  router.call<&AuditTopic::enqueue, &AuditTopic::sent>(router.core_of(partition->group), call_);
}

// Several nodes may try this concurrently, and one succeeds.
void AuditTopic::create_topic() {
  auto call = std::make_unique<AdminCall>();
  call->automatic = true;
  call->admin_requests.emplace_back(CreateTopic{
      .topic = std::string(kAuditTopic),
      .partitions = 1,
      .settings = {{"retention.bytes", kAuditRetentionBytes}, {"retention.ms", kAuditRetentionMs}}});
  call->finish = &with_component<&AuditTopic::on_topic_created>;
  under_way_ = true;
  submit_admin_call(context_, std::move(call));
}

void AuditTopic::on_topic_created(const AdminCall&) {
  under_way_ = false;
  if (context_.cluster().find(kAuditTopic) != nullptr) next_at_ = 0;
}

void AuditTopic::ask_for_producer(RaftGroupId group) {
  producer_call_.group = group;
  producer_call_.id = -1;
  producer_call_.code = wire::ErrorCode::none;
  producer_call_.ask_again_at = 0;
  under_way_ = true;
  Router& router = context_.router();
  router.call<&ProducerIds::enqueue, &AuditTopic::on_producer_id>(router.core_of(group), producer_call_);
}

void AuditTopic::on_producer_id(const ProducerIdCall& call) {
  under_way_ = false;
  producer_ = call.id;
  sequence_ = 0;
  batched_entries_ = 0;
}

// A retry must contain exactly the same entries, because it reuses the sequence number.
void AuditTopic::build_batch() {
  const std::deque<Audit::Reported>& lines = context_.audit().for_topic();
  const std::size_t wanted = batched_entries_ > 0 ? batched_entries_ : lines.size();
  batch_.resize(kAuditBatchBytes);
  wire::BatchBuilder builder(batch_,
                             {.producer_id = producer_, .producer_epoch = 0, .base_sequence = sequence_});
  for (batched_entries_ = 0; batched_entries_ < wanted; ++batched_entries_) {
    const std::string event = audit_event(lines[batched_entries_], context_.options().node);
    if (!builder.append(lines[batched_entries_].time, {}, wire::NullableBytes(as_bytes(event)))) break;
  }
  batch_.resize(builder.finish().size());
}

void AuditTopic::sent(const AuditCall& call) {
  under_way_ = false;
  if (call.outcome == AuditCall::Outcome::no_such_producer) producer_ = -1;
  if (call.outcome != AuditCall::Outcome::stored) return;
  std::deque<Audit::Reported>& lines = context_.audit().for_topic();
  lines.erase(lines.begin(), lines.begin() + static_cast<std::ptrdiff_t>(batched_entries_));
  // Sequences wrap from 2147483647 to 0.
  sequence_ =
      static_cast<std::int32_t>((static_cast<std::uint32_t>(sequence_) + batched_entries_) & INT32_MAX);
  batched_entries_ = 0;
}

// --- storing batches in this core's Raft groups ----------------------------------------------------

void AuditTopic::enqueue(AuditCall& call) {
  call.outcome = AuditCall::Outcome::none;
  if (context_.shutting_down()) return context_.router().reply(call);
  call.tag = ++last_tag_;
  call.deadline = context_.env().clock.now() + kAuditTimeout;
  call.ask_again_at = 0;
  waiting_.push_back(call);
}

void AuditTopic::ask_leader(AuditCall& call, Nanos now) {
  if (now < call.ask_again_at || call.outcome != AuditCall::Outcome::none) return;
  replica::RaftGroup& group = *context_.group(call.group);
  const NodeId leader = group.leader();
  if (leader == NodeId(0)) return;
  call.ask_again_at = now + kAuditAskAgainAfter;
  std::vector<std::byte> payload;
  ByteWriter writer(payload);
  writer.number(call.partition.value());
  writer.blob(call.batch);
  if (leader == context_.options().node) return store(call.group, leader, call.tag, payload);
  if (!group.send_service(leader, {.kind = kServiceAudit, .tag = call.tag}, payload))
    call.ask_again_at = now + kAuditSendAgainAfter;
}

void AuditTopic::on_service(RaftGroupId group, NodeId from, peer::Service service, ByteView payload) {
  if (service.kind == kServiceAudit) return store(group, from, service.tag, payload);
  ByteReader reader(payload);
  const auto outcome = static_cast<AuditCall::Outcome>(reader.number<std::uint8_t>());
  if (reader.at_end() && outcome <= AuditCall::Outcome::no_such_producer) heard(service.tag, outcome);
}

// Appends a batch. Sends no response if there is no room, the partition is missing or this node is not the
// leader. The sender then retries.
void AuditTopic::store(RaftGroupId id, NodeId from, std::uint64_t tag, ByteView payload) {
  replica::RaftGroup& group = *context_.group(id);
  ByteReader reader(payload);
  const PartitionId partition_id(reader.number<std::uint32_t>());
  const ByteView batch = reader.blob();
  replica::Partition* const partition = group.find(partition_id);
  if (!reader.at_end() || partition == nullptr || partition->identity().topic != kAuditTopic ||
      storing_.size() >= kAuditStoringMax || !wire::validate_produce_batch(batch, {}).ok())
    return;
  const auto appended = group.append_batch(*partition, batch);
  if (!appended) {
    const bool unknown = appended.error() == Errc::out_of_order || appended.error() == Errc::stale_epoch;
    if (unknown) respond(id, from, tag, AuditCall::Outcome::no_such_producer);
    return;
  }
  Storing& storing = *storing_.emplace_back(std::make_unique<Storing>());
  storing.topic = this;
  storing.group = id;
  storing.from = from;
  storing.tag = tag;
  storing.done = [](replica::CommitWaiter& waiter, Errc code) {
    auto& stored = static_cast<Storing&>(waiter);
    stored.topic->committed(stored, code);
  };
  group.expect(storing, appended->index);
  group.wait_committed(storing);
}

void AuditTopic::committed(Storing& storing, Errc code) {
  if (code == Errc::ok) respond(storing.group, storing.from, storing.tag, AuditCall::Outcome::stored);
  std::erase_if(storing_, [&](const auto& each) { return each.get() == &storing; });
}

void AuditTopic::respond(RaftGroupId group, NodeId to, std::uint64_t tag, AuditCall::Outcome outcome) {
  if (to == context_.options().node) return heard(tag, outcome);
  std::vector<std::byte> told;
  ByteWriter(told).number(static_cast<std::uint8_t>(outcome));
  // If the response is lost, the sender retries and the batch is recognized as a duplicate.
  static_cast<void>(context_.group(group)->send_service(to, {.kind = kServiceAuditStored, .tag = tag}, told));
}

void AuditTopic::heard(std::uint64_t tag, AuditCall::Outcome outcome) {
  waiting_.for_each([&](AuditCall& call) {
    if (call.tag == tag) call.outcome = outcome;
  });
}

}  // namespace esc::broker
