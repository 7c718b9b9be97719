#include "audit_topic.h"

#include <algorithm>
#include <string>

#include "../produce/producer_ids.h"
#include "controller_client.h"
#include "esc/base/byte_codec.h"
#include "esc/base/text.h"
#include "esc/peer/services.h"
#include "esc/wire/record_batch.h"

namespace esc::broker {
namespace {

// The entries of one interval form a batch. The longest entry has about 4 KiB.
constexpr Nanos kAuditBatchEvery = 100 * kMillisecond;
constexpr std::size_t kAuditBatchBytes = 32 * kKiB;
constexpr Nanos kAuditTopicMadeAgainAfter = 5 * kSecond;
constexpr peer::RpcMethod kStoreAuditBatch{
    .kind = peer::kServiceAudit, .timeout = 5 * kSecond, .resend_after = 500 * kMillisecond};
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

// --- sending this core's entries -------------------------------------------------------------------

void AuditTopic::do_work(Nanos now) {
  if (!context_.has_audit_topic()) return;
  const ClusterView& cluster = context_.cluster();
  if (under_way_ || now < next_at_ || context_.audit().for_topic().empty() || context_.shutting_down() ||
      !cluster.current())
    return;
  next_at_ = now + kAuditBatchEvery;
  const catalog::PartitionAssignment* const partition = ClusterView::partition(cluster.find(kAuditTopic), 0);
  if (partition == nullptr) {
    next_at_ = now + kAuditTopicMadeAgainAfter;
    return create_topic();
  }
  if (producer_ < 0) return ask_for_producer(partition->group);
  send_batch(*partition);
}

// Several nodes may try this concurrently, and one succeeds.
void AuditTopic::create_topic() {
  auto call = std::make_unique<AdminCall>();
  call->automatic = true;
  call->admin_requests.emplace_back(catalog::CreateTopic{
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
  under_way_ = true;
  request_producer_id(rpc_, group, [this](std::optional<std::int64_t> id) {
    under_way_ = false;
    producer_ = id.value_or(-1);
    sequence_ = 0;
    batched_entries_ = 0;
  });
}

// A retry must contain exactly the same entries, because it reuses the sequence number.
std::vector<std::byte> AuditTopic::build_batch() {
  const std::deque<Audit::Reported>& lines = context_.audit().for_topic();
  const std::size_t wanted = batched_entries_ > 0 ? batched_entries_ : lines.size();
  std::vector<std::byte> batch(kAuditBatchBytes);
  wire::BatchBuilder builder(batch,
                             {.producer_id = producer_, .producer_epoch = 0, .base_sequence = sequence_});
  for (batched_entries_ = 0; batched_entries_ < wanted; ++batched_entries_) {
    const std::string event = audit_event(lines[batched_entries_], context_.options().node);
    if (!builder.append(lines[batched_entries_].time, {}, wire::NullableBytes(as_bytes(event)))) break;
  }
  batch.resize(builder.finish().size());
  return batch;
}

void AuditTopic::send_batch(const catalog::PartitionAssignment& partition) {
  std::vector<std::byte> request;
  ByteWriter writer(request);
  writer.number(partition.id.value());
  writer.blob(build_batch());
  under_way_ = true;
  rpc_.call({.group = partition.group}, kStoreAuditBatch, std::move(request),
            [this](std::optional<peer::RpcResponse> response) {
              const bool valid = response && response->payload.size() == sizeof(Outcome);
              sent(valid ? static_cast<Outcome>(response->payload[0]) : Outcome::none);
            });
}

void AuditTopic::sent(Outcome outcome) {
  under_way_ = false;
  if (outcome == Outcome::no_such_producer) producer_ = -1;
  if (outcome != Outcome::stored) return;
  std::deque<Audit::Reported>& lines = context_.audit().for_topic();
  lines.erase(lines.begin(), lines.begin() + static_cast<std::ptrdiff_t>(batched_entries_));
  // Sequences wrap from 2147483647 to 0.
  sequence_ =
      static_cast<std::int32_t>((static_cast<std::uint32_t>(sequence_) + batched_entries_) & INT32_MAX);
  batched_entries_ = 0;
}

// --- storing batches in this core's Raft groups ----------------------------------------------------

void AuditTopic::store(replica::RaftGroup& group, const peer::RpcCaller& caller, ByteView payload) {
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
    if (unknown) respond(caller, Outcome::no_such_producer);
    return;
  }
  Storing& storing = *storing_.emplace_back(std::make_unique<Storing>());
  storing.topic = this;
  storing.caller = caller;
  storing.done = [](replica::CommitWaiter& waiter, Errc code) {
    auto& stored = static_cast<Storing&>(waiter);
    stored.topic->committed(stored, code);
  };
  group.expect(storing, appended->index);
  group.wait_committed(storing);
}

void AuditTopic::committed(Storing& storing, Errc code) {
  if (code == Errc::ok) respond(storing.caller, Outcome::stored);
  std::erase_if(storing_, [&](const auto& each) { return each.get() == &storing; });
}

// If the response is lost, the caller retries and the batch is recognized as a duplicate.
void AuditTopic::respond(const peer::RpcCaller& caller, Outcome outcome) {
  const auto response = static_cast<std::byte>(outcome);
  rpc_.respond(caller, ByteView(&response, 1));
}

}  // namespace esc::broker
