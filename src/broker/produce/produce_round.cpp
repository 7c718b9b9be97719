#include "produce_round.h"

#include <algorithm>

#include "../cluster/leader_hints.h"
#include "../cluster/redirect.h"
#include "../core/access.h"
#include "../core/api_rules.h"
#include "../core/request_fields.h"
#include "../requests/connection.h"
#include "../requests/quotas.h"
#include "../requests/respond.h"
#include "record_reader.h"

namespace esc::broker {
namespace {

constexpr std::int32_t kTimeoutMsMax = 300'000;
// Versions of Produce: KIP-890.
constexpr std::int16_t kAbortableSince = 11;
constexpr std::int16_t kJoinsByItselfSince = 12;

std::span<const wire::ProduceResponse::RecordError> blame(Request& request, const ProduceItem& item) {
  const std::span<const std::int32_t> bad =
      item.bad_records.empty() ? std::span(&item.bad_record, 1) : item.bad_records;
  const auto errors = request.memory.allocate<wire::ProduceResponse::RecordError>(bad.size());
  const std::string_view reason = item.reason == nullptr ? "" : item.reason;
  for (std::size_t i = 0; i < errors.size(); ++i) errors[i] = {bad[i], reason};
  return errors;
}

bool will_be_retried(const ProduceItem& item) {
  using enum wire::ErrorCode;
  return item.code == unknown_topic_or_partition || item.code == unknown_topic_id ||
         item.code == not_leader_or_follower || item.code == request_timed_out ||
         item.code == corrupt_message;
}

// Returns the last time at which the connection has rejected a batch that its client will send again.
Nanos note_rejections(Connection* connection, std::span<const ProduceItem> items, Nanos now) {
  if (connection == nullptr || connection->has_dropped_request()) return INT64_MAX;
  if (std::ranges::any_of(items, will_be_retried)) connection->batch_rejected_at = now;
  return connection->batch_rejected_at;
}

}  // namespace

ProduceTerms make_terms(CoreContext& context, const Request& request, std::int16_t acks,
                        std::int32_t timeout_ms, wire::NullableString transactional_id) {
  ProduceTerms terms{.version = request.header.version, .acks = acks};
  terms.deadline = context.env().clock.now() + Nanos{std::clamp(timeout_ms, 1, kTimeoutMsMax)} * kMillisecond;
  if (transactional_id) {
    terms.transactional_id = txn::hash_of(*transactional_id);
    terms.rejected =
        Access(context, request)
            .check(auth::Operation::write, auth::ResourceType::transactional_id, *transactional_id);
  }
  if (acks < -1 || acks > 1) terms.rejected = wire::ErrorCode::invalid_required_acks;
  return terms;
}

ProduceTerms terms_of_topic(CoreContext& context, const Request& request, ProduceTerms terms,
                            const TopicView* view, std::string_view name) {
  const std::string_view topic = view != nullptr ? std::string_view(view->topic->name) : name;
  if (depends_on_catalog(context, request))
    terms.authorization_known = context.cluster().authorization_changed_at();
  // A streamed request may have started before the users and ACLs became stale.
  if (terms.rejected == wire::ErrorCode::none && !can_authorize_client(context, request))
    terms.rejected = wire::ErrorCode::request_timed_out;
  // A streamed request does not wait for the catalog either.
  if (terms.rejected == wire::ErrorCode::none && !context.cluster().current())
    terms.rejected = wire::ErrorCode::not_leader_or_follower;
  if (terms.rejected == wire::ErrorCode::none && !topic.empty())
    terms.rejected = Access(context, request).check_topic(auth::Operation::write, topic);
  return terms;
}

wire::ProduceBatchLimits produce_limits(CoreContext& context, const TopicView& view) {
  wire::ProduceBatchLimits limits;
  limits.batch_bytes_max = static_cast<std::size_t>(view.settings.max_message_bytes);
  limits.set_bytes_max = static_cast<std::size_t>(view.settings.segment_bytes);
  limits.decompressed_record_bytes_max =
      static_cast<std::size_t>(view.settings.decompressed_record_bytes_max);
  limits.log_append_time = view.settings.log_append_time;
  const bool is_injected = context.options().injected_bug == InjectedBug::own_clock_decides;
  limits.now_ms = is_injected ? context.env().clock.wall_ms() : context.router().time();
  limits.timestamp_before_max_ms = view.settings.timestamp_before_max_ms;
  limits.timestamp_after_max_ms = view.settings.timestamp_after_max_ms;
  return limits;
}

bool find_target(const ProduceTerms& terms, const TopicView* view, std::int32_t index, ProduceItem& item) {
  item.code = terms.rejected;
  item.authorization_known = terms.authorization_known;
  if (item.code != wire::ErrorCode::none) return false;
  if (locate(view, index, item)) {
    item.mirror_state = mirror_state_of(*view->topic);
    return true;
  }
  if (view == nullptr && terms.version >= wire::kProduceTopicIdsSince)
    item.code = wire::ErrorCode::unknown_topic_id;
  return false;
}

void prepare_item(const ProducePath& path, RequestMemory& memory, const ProduceTerms& terms,
                  const TopicView* view, std::int32_t index, const wire::NullableBytes& records,
                  ProduceItem& item) {
  if (!find_target(terms, view, index, item)) return;
  wire::ProduceBatchLimits limits = produce_limits(path.context, *view);
  limits.produce_version = terms.version;
  limits.transactions_supported = !terms.transactional_id.none();
  limits.verify_records = !RecordReader::wanted(view->settings);
  item.evaluate(wire::validate_produce_batch(records, limits));
  if (item.code != wire::ErrorCode::none) return;
  if (terms.acks == -1) item.replicas_min = static_cast<std::uint32_t>(view->settings.min_insync_replicas);
  item.batch = *records;
  item.arrived_bytes = records->size();
  const wire::BatchView batch = *wire::BatchView::parse(item.batch);
  item.record_count = batch.record_count();
  if (batch.transactional()) {
    if (!has_coordinator(path.context.options(), batch.producer_id()))
      return item.evaluate({wire::ErrorCode::invalid_producer_id_mapping,
                            "this producer id was not assigned by a transaction coordinator"});
    const auto kept = memory.allocate<TransactionalItem>(1);
    if (kept.empty()) return item.evaluate({wire::ErrorCode::request_timed_out, "no memory for the batch"});
    kept[0].writer = {{batch.producer_id(), batch.producer_epoch()},
                      terms.transactional_id,
                      terms.version >= kJoinsByItselfSince};
    kept[0].knows_abortable = terms.version >= kAbortableSince;
    item.transaction = kept.data();
  }
  if (!limits.verify_records || batch.codec() != wire::Codec::none)
    path.record_reader.read(memory, *view, limits, item);
}

bool ProduceRound::prepare(const Router& router, RequestMemory& room, std::size_t count) {
  memory = &room;
  return Scatter::prepare(router, room, count);
}

void ProduceRound::send(const ProducePath& path, Request& of, const ProduceTerms& terms, void* its_context,
                        Gather::Then ended) {
  request = &of;
  connection = of.connection;
  // Copy the principal, because other cores read it and the connection may close.
  principal = depends_on_catalog(path.context, of) ? memory->keep(of.client().principal) : std::string_view();
  has_groups = !of.client().groups.empty();
  deadline = terms.deadline;
  context = its_context;
  then = ended;
  of.timeline.api = flight::Api::produce;
  of.timeline.dispatched = path.context.env().clock.now();
  path.record_reader.pass(*this);
}

void ProduceRound::go_on(CoreContext& core) {
  Router& router = core.router();
  request->timeline.validated = core.env().clock.now();
  const Nanos unseen_at = note_rejections(request->connection, items, request->timeline.validated);
  const std::uint32_t used = split(router, items, parts);
  for (ProduceCall& call : parts) {
    call.unseen_at = unseen_at;
    call.request = request;
    call.started = request->started;
    call.connection = connection;
    call.principal = principal;
    call.has_groups = has_groups;
    call.deadline = deadline;
  }
  if (request->connection != nullptr) request->connection->count_calls(parts, &ProduceCall::has_items);
  parts[router.self().value()].sole = used == 1;
  gather.begin(context, then);
  gather.send_parts<&ProduceQueue::run>(router, parts, &ProduceCall::has_items);
}

bool ProduceRound::settle(const ProducePath& path) {
  flight::Timeline& timeline = request->timeline;
  timeline.gathered = path.context.env().clock.now();
  for (const ProduceCall& call : parts) {
    if (call.has_items() && call.times.finished >= timeline.append.finished) timeline.append = call.times;
  }
  bool any_error = false;
  for (const ProduceItem& item : items) {
    wire::ProduceResponse::Partition& answer = *item.answer;
    answer.error_code = item.code;
    if (item.reason != nullptr) answer.error_message = item.reason;
    if (item.bad_record >= 0) answer.record_errors = blame(*request, item);
    const bool ok = item.code == wire::ErrorCode::none;
    answer.base_offset = ok ? item.base_offset.value() : -1;
    answer.log_start_offset = ok ? item.log_start.value() : -1;
    answer.log_append_time_ms = ok ? item.append_time : -1;
    any_error = any_error || !ok;
    LeaderHints::note(*request, item.group, item.code, answer.current_leader);
    if (!ok) path.context.metrics().produce_errors.add();
  }
  return any_error;
}

namespace {

void report_large_batches(CoreContext& context, std::span<const wire::ProduceResponse::Topic> topics) {
  for (const wire::ProduceResponse::Topic& topic : topics) {
    const auto count = std::ranges::count(topic.partition_responses, wire::ErrorCode::message_too_large,
                                          &wire::ProduceResponse::Partition::error_code);
    if (count == 0) continue;
    const catalog::Topic* const by_id = context.cluster().catalog().find(TopicId(topic.topic_id.bytes));
    context.limits().reject(Limit::message_bytes,
                            "topic " + (by_id != nullptr ? by_id->name : std::string(topic.name)),
                            static_cast<std::uint64_t>(count));
  }
}

}  // namespace

void respond_to_produce(const ProducePath& path, Request& request, const ProduceTerms& terms,
                        std::span<const wire::ProduceResponse::Topic> topics, bool any_error) {
  if (any_error) report_large_batches(path.context, topics);
  path.context.metrics().produce_latency.record(
      static_cast<std::uint64_t>(path.context.env().clock.now() - request.started));
  if (terms.acks == 0) {
    request.respond = false;
    request.close_after = any_error;  // the only way to signal an error with acks=0
    path.quotas.hold_up(request.connection, api_rules(request.header).quota);
    path.request_manager.complete(request);
    return;
  }
  wire::ProduceResponse response;
  response.responses = topics;
  path.leader_hints.respond(request, response);
}

}  // namespace esc::broker
