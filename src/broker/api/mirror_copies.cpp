// Handles CopyTopics, CopyRecords, CopyOffsets and CopyAccess, which only the nodes' mirror threads may send
// (docs/decisions/0071-mirrors.md).
#include "../core/scatter.h"
#include "../groups/coordinators.h"
#include "../requests/respond.h"
#include "client_call.h"
#include "esc/catalog/mirror_access.h"
#include "esc/settings/value.h"
#include "esc/wire/api/copy_access.h"
#include "esc/wire/api/copy_offsets.h"
#include "esc/wire/api/copy_records.h"
#include "esc/wire/api/copy_topics.h"
#include "esc/wire/record_batch.h"
#include "handlers.h"

namespace esc::broker {
namespace {

// Decodes the request. Responds with an error and returns null unless it comes from a node.
template <class Asked, class Response>
const Asked* decode_from_node(Broker& broker, Request& request) {
  if (request.client().is_node()) return broker.request_manager().decode<Asked>(request);
  Response response;
  response.error_code = wire::ErrorCode::cluster_authorization_failed;
  broker.request_manager().respond(request, response);
  return nullptr;
}

// --- CopyTopics ---

void finish_copy_topics(Broker& broker, AdminCall& call) {
  std::vector<wire::CopyTopicsResponse::Result> results;
  for (const catalog::CatalogRequest& each : call.admin_requests)
    results.push_back({each.outcome.code, each.outcome.message});
  broker.request_manager().respond(*call.request, wire::CopyTopicsResponse{.results = results});
}

// --- CopyRecords ---

// The mark of a compacted partition records its last complete time this often, in proportion to
// delete.retention.ms.
constexpr std::int64_t kMarksPerDeleteRetention = 8;
constexpr std::int64_t kMarkIntervalMsMin = 60'000;

struct CopyItem;
using CopyPart = Part<CopyItem>;

struct CopyItem : PartitionItem, replica::CommitWaiter {
  replica::CopyChange change;
  CopyPart* call = nullptr;
  wire::CopyRecordsResponse::Partition* answer = nullptr;
  CopyItem* next = nullptr;
};

struct CopyRecordsState : Scatter<CopyPart> {
  wire::CopyRecordsResponse response;
};

// Returns true if the batches meet the requirements of replica::CopyChange.
bool are_valid_copies(ByteView records, std::int64_t end) {
  wire::BatchIterator batches(records);
  while (const auto batch = batches.next()) {
    if (batch->base_offset() != end || batch->last_offset_delta() < 0 || batch->has_producer_id() ||
        batch->transactional() != batch->control() || !batch->crc_valid())
      return false;
    end = batch->next_offset();
  }
  return batches.end_reason() == Errc::ok;
}

// The source's settings apply, because the copy gets a change of them only in the mirror's next round.
replica::CopiedIds copied_ids(const CoreContext& context, const TopicView& view,
                              const wire::FetchResponse::DedupWindow& window) {
  const auto rule = wire::EventIdRule::parse(window.id);
  if (!rule || window.window_ms <= 0) return {};
  dedup::Limits limits = settings::dedup_limits(view.settings);
  limits.window_ms = std::min(window.window_ms, dedup::kWindowMsMax);
  return {Offset(window.first_offset), *rule,
          dedup::make_key(view.topic->id, as_bytes(context.options().cluster_id)), limits};
}

void prepare_copy(const CoreContext& context, const wire::CopyRecordsRequest::Partition& asked,
                  CopyItem& item) {
  const ClusterView& cluster = context.cluster();
  const TopicView* const view = cluster.find(TopicId(asked.topic_id.bytes));
  if (!locate(view, asked.index, item)) return;
  const catalog::Mirror* const mirror = cluster.catalog().find_mirror(view->topic->source.mirror);
  if (mirror == nullptr || mirror->paused) {
    item.code = wire::ErrorCode::policy_violation;
    return;
  }
  if (!are_valid_copies(asked.records, asked.end)) item.code = wire::ErrorCode::corrupt_message;
  item.change = {.since = Index(static_cast<std::uint64_t>(asked.since)),
                 .end = Offset(asked.end),
                 .previous_epoch = asked.previous_epoch,
                 .diverged = asked.diverged,
                 .skip_to = Offset(asked.skip_to),
                 .batches = asked.records,
                 .ids = copied_ids(context, *view, asked.dedup_window),
                 .source_epoch = asked.source_epoch,
                 .lacks_tombstones = asked.lacks_tombstones,
                 .confirms = asked.confirms,
                 .source_end = Offset(asked.source_end),
                 .source_end_at = asked.source_end_at_ms,
                 .mark_interval_ms = std::max(view->settings.delete_retention_ms / kMarksPerDeleteRetention,
                                              kMarkIntervalMsMin),
                 .log_start = Offset(asked.log_start),
                 .delete_delay_ms = mirror->delete_delay_ms};
}

wire::ErrorCode code_of_copy(Errc code) {
  switch (code) {
    case Errc::not_leader: return wire::ErrorCode::not_leader_or_follower;
    case Errc::stale_epoch: return wire::ErrorCode::policy_violation;
    case Errc::out_of_order: return wire::ErrorCode::offset_out_of_range;
    case Errc::busy: return wire::ErrorCode::request_timed_out;
    case Errc::too_large: return wire::ErrorCode::message_too_large;
    case Errc::no_space: return wire::ErrorCode::not_enough_replicas;
    default: return wire::ErrorCode::kafka_storage_error;
  }
}

// A promotion may have committed meanwhile, and its gap must not count as copied.
void on_copy_committed(replica::CommitWaiter& waiter, Errc code) {
  auto& item = static_cast<CopyItem&>(waiter);
  const replica::Partition* const partition = item.replica->find(item.partition);
  if (code == Errc::ok && partition == nullptr) code = Errc::not_leader;
  if (code == Errc::ok) {
    const replica::MirrorMark& mark = partition->mirror_mark(item.replica->term());
    if (mark.since != item.change.since) code = Errc::stale_epoch;
    *item.answer = {.high_watermark = partition->high_watermark().value(),
                    .diverged = mark.diverged,
                    .source_epoch = mark.source_epoch,
                    .unconfirmed = mark.unconfirmed,
                    .common_end = mark.common_end.value(),
                    .lacks_tombstones = mark.lacks_tombstones};
  }
  if (code != Errc::ok) item.code = code_of_copy(code);
  item.call->visited();
}

void visit_copy(CopyPart& call, CopyItem& item) {
  replica::RaftGroup& group = *item.replica;
  replica::Partition* const partition = group.find(item.partition);
  const auto index =
      partition != nullptr ? group.append_copy(*partition, item.change) : std::unexpected(Errc::not_leader);
  if (!index) {
    item.code = code_of_copy(index.error());
    return;
  }
  item.call = &call;
  item.done = &on_copy_committed;
  group.expect(item, *index);
  ++call.waiting;
  group.wait_committed(item);
}

void finish_copy_records(Broker& broker, Request& request) {
  const auto& state = *static_cast<CopyRecordsState*>(request.state);
  for (const CopyItem& item : state.items) item.answer->error_code = item.code;
  broker.request_manager().respond(request, state.response);
}

// --- CopyOffsets ---

struct CopyOffsetsState {
  std::vector<std::int16_t> results;
  std::size_t outstanding = 1;

  void count_result(Broker& broker, Request& request) {
    if (--outstanding == 0)
      broker.request_manager().respond(request, wire::CopyOffsetsResponse{.results = results});
  }
};

struct CopyOffsetsCall final : CoordinatorCall {
  std::string_view name;
  coord::CopyMark mark;
  bool reclaims = false;
  std::vector<coord::OffsetToCommit> offsets;
  std::shared_ptr<CopyOffsetsState> state;
  std::size_t slot = 0;

  void begin(coord::Coordinator& coordinator) override {
    coordinator.copy_offsets(token(), name, mark, reclaims, offsets);
  }
  void finish(Broker& broker) override {
    state->results[slot] = std::to_underlying(answer.code);
    state->count_result(broker, *request);
  }
};

wire::ErrorCode resolve_offsets(const catalog::Catalog& catalog, const wire::CopyOffsetsRequest::Group& asked,
                                CopyOffsetsCall& call) {
  const catalog::Mirror* const mirror = catalog.find_mirror(Index(call.mark.mirror));
  if (mirror == nullptr || mirror->paused || !mirror->groups.selects(asked.name))
    return wire::ErrorCode::policy_violation;
  call.reclaims = asked.reclaims && mirror->reverse;
  std::string_view name;  // a copy, because the catalog may change while another core uses it
  for (const wire::CopyOffsetsRequest::Offset& offset : asked.offsets) {
    const catalog::Topic* const topic = catalog.find(TopicId(offset.topic_id.bytes));
    if (topic == nullptr) return wire::ErrorCode::unknown_topic_id;
    if (name != topic->name) name = call.request->memory.keep(topic->name);
    if (name.empty()) return wire::ErrorCode::request_timed_out;
    // The leader epoch stays -1, because a Java consumer would wait for the source's epoch.
    call.offsets.push_back({.topic = name,
                            .topic_id = offset.topic_id,
                            .known_at = catalog.applied().value(),
                            .partition = offset.partition,
                            .offset = offset.offset,
                            .metadata = offset.metadata});
  }
  return wire::ErrorCode::none;
}

// --- CopyAccess ---

struct CopyAccessState {
  bool is_complete = false;
  std::span<wire::String> notes;
};

void finish_copy_access(Broker& broker, AdminCall& call) {
  const auto& state = *static_cast<CopyAccessState*>(call.request->state);
  wire::CopyAccessResponse response{.is_complete = state.is_complete, .notes = state.notes};
  for (const catalog::CatalogRequest& each : call.admin_requests) {
    if (response.error_code != wire::ErrorCode::none) break;
    response.error_code = each.outcome.code;
    response.error_message = each.outcome.message;
  }
  broker.request_manager().respond(*call.request, response);
}

}  // namespace

void handle_copy_access(Broker& broker, Request& request) {
  const auto* asked = decode_from_node<wire::CopyAccessRequest, wire::CopyAccessResponse>(broker, request);
  if (asked == nullptr) return;
  const catalog::Catalog& catalog = broker.context().cluster().catalog();
  const catalog::Mirror* const mirror = catalog.find_mirror(Index(static_cast<std::uint64_t>(asked->mirror)));
  const auto wanted = catalog::decode_access_values(asked->wanted);
  if (mirror == nullptr || !wanted)
    return broker.request_manager().respond(request,
                                            wire::CopyAccessResponse{wire::ErrorCode::invalid_request});
  catalog::AccessPlan plan =
      catalog::plan_access_copy(catalog, broker.context().options(), *mirror, *wanted, asked->may_grant);
  const auto state = request.memory.allocate<CopyAccessState>(1);
  const auto notes = request.memory.allocate<wire::String>(plan.notes.size());
  if (state.empty()) return broker.request_manager().protocol_error(request, "no memory for the request");
  for (std::size_t i = 0; i < notes.size(); ++i) notes[i] = request.memory.keep(plan.notes[i]);
  state[0] = {plan.is_complete, notes};
  request.state = state.data();
  auto call = std::make_unique<AdminCall>(request, &finish_copy_access);
  for (catalog::CopyAccess& step : plan.steps) call->admin_requests.emplace_back(std::move(step));
  if (call->admin_requests.empty()) return finish_copy_access(broker, *call);
  submit_client_call(broker, std::move(call));
}

void handle_copy_topics(Broker& broker, Request& request) {
  const auto* asked = decode_from_node<wire::CopyTopicsRequest, wire::CopyTopicsResponse>(broker, request);
  if (asked == nullptr) return;
  auto call = std::make_unique<AdminCall>(request, &finish_copy_topics);
  for (const wire::CopyTopicsRequest::Topic& topic : asked->topics) {
    catalog::CopyTopic copy{std::string(asked->mirror), std::string(topic.name), topic.source_id.bytes,
                            topic.partitions};
    copy.reclaimed = topic.reclaimed.bytes;
    // Every core holds the overrides of every topic, so inherited values that equal the defaults are left
    // out.
    for (const auto& [name, value, is_own] : topic.settings) {
      const auto* const key = settings::find_topic_key(name);
      if (is_own || key == nullptr ||
          settings::value_of(*key, broker.context().options().topic_defaults) != value)
        copy.settings.emplace_back(name, value);
    }
    call->admin_requests.emplace_back(std::move(copy));
  }
  if (asked->complete_at_ms >= 0) {
    call->admin_requests.emplace_back(
        catalog::ChangeMirror{wire::MirrorAction::record_round,
                              {.name = std::string(asked->mirror), .complete_at = asked->complete_at_ms}});
  }
  submit_client_call(broker, std::move(call));
}

void handle_copy_records(Broker& broker, Request& request) {
  const auto* asked = decode_from_node<wire::CopyRecordsRequest, wire::CopyRecordsResponse>(broker, request);
  if (asked == nullptr) return;
  CoreContext& context = broker.context();
  auto* const state = make_scatter<CopyRecordsState>(context, request, asked->partitions.size());
  const auto answers =
      request.memory.allocate<wire::CopyRecordsResponse::Partition>(asked->partitions.size());
  if (state == nullptr || answers.size() != asked->partitions.size())
    return broker.request_manager().protocol_error(request, "no memory for the request");
  state->response.partitions = answers;
  for (std::size_t i = 0; i < answers.size(); ++i) {
    state->items[i].answer = &answers[i];
    prepare_copy(context, asked->partitions[i], state->items[i]);
  }
  state->send<&visit_items<CopyPart, &visit_copy>, &finish_copy_records>(context.router(), request);
}

void handle_copy_offsets(Broker& broker, Request& request) {
  if (!broker.request_manager().detach_frame(request)) return;
  const auto* asked = decode_from_node<wire::CopyOffsetsRequest, wire::CopyOffsetsResponse>(broker, request);
  if (asked == nullptr) return;
  const auto state = std::make_shared<CopyOffsetsState>();
  for (const wire::CopyOffsetsRequest::Group& group : asked->groups) {
    auto call = std::make_unique<CopyOffsetsCall>();
    call->request = &request;
    call->name = group.name;
    call->mark = {static_cast<std::uint64_t>(asked->mirror), static_cast<std::uint64_t>(asked->round)};
    call->state = state;
    call->slot = state->results.size();
    const wire::ErrorCode code = resolve_offsets(broker.context().cluster().catalog(), group, *call);
    state->results.push_back(std::to_underlying(code));
    if (code != wire::ErrorCode::none) continue;
    ++state->outstanding;
    submit_coordinator_call(broker.context(), group.name, std::move(call));
  }
  state->count_result(broker, request);
}

}  // namespace esc::broker
