// Handles Fetch on the connection's core. The long poll and the reads run on the cores that own the
// partitions (fetch_call.h).
#include "esc/wire/api/fetch.h"

#include <algorithm>
#include <bit>
#include <memory>
#include <utility>

#include "../cluster/leader_hints.h"
#include "../cluster/redirect.h"
#include "../core/access.h"
#include "../fetch/fetch_call.h"
#include "../fetch/fetch_session.h"
#include "../requests/connection.h"
#include "../requests/respond.h"
#include "handlers.h"

namespace esc::broker {
namespace {

constexpr std::int32_t kMaxWaitMsMax = 60'000;

constexpr std::uint32_t kBufferBytesMin = 4096;

constexpr std::int16_t kTopicIdsSince = 13;  // first Fetch version with topic ids

struct FetchState : Scatter<FetchCall> {
  std::span<EndWaitCall> hurries;             // by core
  std::span<FetchRead> reads;                 // file read slots for all parts
  const wire::FetchRequest* asked = nullptr;  // lists the items only if there is no session
  Index authorization_known;                  // authorization_changed_at() at the last check
  std::int32_t session_id = 0;                // 0 without a session
  std::int32_t next_epoch = 0;                // detects that a later request has advanced the session
  std::span<FetchItem> item_storage;  // begins with `items`, which grows as a session's partitions change
  std::uint32_t parts_used = 0;
  std::uint32_t bytes_max = 0;
  std::uint64_t bytes_wanted = 0;  // the request's min_bytes
  bool committed_only = false;
  ClientRack rack;
  bool hurried = false;
  bool over = false;  // the wait has ended, regardless of min_bytes

  [[nodiscard]] replica::Readers reader() const {
    return committed_only ? replica::Readers::of_committed : replica::Readers::of_uncommitted;
  }
};

// Builds the partitions of a response, grouped by topic.
class ResponseList {
 public:
  ResponseList(Request& request, bool committed_only) : request_(request), committed_only_(committed_only) {}

  [[nodiscard]] bool prepare(std::size_t topics, std::size_t partitions) {
    topics_ = request_.memory.allocate<wire::FetchResponse::Topic>(topics);
    partitions_ = request_.memory.allocate<wire::FetchResponse::Partition>(partitions);
    return topics_.data() != nullptr && partitions_.data() != nullptr;
  }
  void begin_topic(wire::String name, const wire::Uuid& id) {
    first_ = used_;
    topics_[topics_used_++] = {.topic = name, .topic_id = id};
  }
  void add(CoreContext& context, std::int32_t index, const FetchItem& item) {
    wire::FetchResponse::Partition& answer = partitions_[used_++];
    answer.partition_index = index;
    answer.error_code = item.code;
    answer.high_watermark = item.high_watermark.value();
    answer.last_stable_offset = item.last_stable.value();
    if (committed_only_) answer.aborted_transactions = item.aborted;
    answer.log_start_offset = item.log_start.value();
    answer.preferred_read_replica = to_wire(item.read_replica);
    answer.records.bytes = item.records;
    if (!item.records.empty() && item.first_event_id >= Offset(0))
      answer.dedup_window = dedup_window(context, item);
    LeaderHints::note(request_, item.group, item.code, answer.current_leader);
    if (!item.records.empty() && std::exchange(topics_noted_, topics_used_) != topics_used_)
      note_topic(context);
    record_bytes_ += item.records.size();
    topics_[topics_used_ - 1].partitions = partitions_.subspan(first_, used_ - first_);
    context.metrics().fetched_bytes.add(item.records.size());
  }
  void respond(Broker& broker, std::int32_t session_id) const {
    if (record_bytes_ > 0) request_.timeline.api = flight::Api::fetch;
    request_.timeline.bytes = static_cast<std::uint32_t>(record_bytes_);
    request_.timeline.gathered = broker.context().env().clock.now();
    wire::FetchResponse response;
    response.session_id = session_id;
    response.responses = topics_.first(topics_used_);
    // Topic names point into the session, which could close while the response waits. Topic ids are copied.
    const bool lasts = session_id == 0 || request_.header.version >= kTopicIdsSince;
    broker.quotas().use(request_.connection, catalog::QuotaKind::fetched_bytes,
                        static_cast<double>(record_bytes_));
    broker.leader_hints().respond(request_, response, lasts && record_bytes_ == 0);
  }

 private:
  [[nodiscard]] const TopicView* current_topic(const CoreContext& context) const {
    const auto& topic = topics_[topics_used_ - 1];
    return find_topic(context.cluster(), request_.header.version >= kTopicIdsSince, topic.topic_id,
                      topic.topic);
  }
  void note_topic(const CoreContext& context) {
    if (request_.timeline.topics.full()) return;
    if (const TopicView* view = current_topic(context)) request_.timeline.add_topic({.topic = view->hash});
  }
  [[nodiscard]] wire::FetchResponse::DedupWindow dedup_window(const CoreContext& context,
                                                              const FetchItem& item) const {
    const TopicView* const view = current_topic(context);
    if (view == nullptr) return {};
    return {item.first_event_id.value(), view->settings.dedup_window_ms, view->settings.dedup_id};
  }

  Request& request_;
  bool committed_only_;
  std::span<wire::FetchResponse::Topic> topics_;
  std::span<wire::FetchResponse::Partition> partitions_;
  std::size_t topics_used_ = 0;
  std::size_t topics_noted_ = 0;  // in the request's timeline
  std::size_t used_ = 0;
  std::size_t first_ = 0;  // index of the current topic's first partition
  std::size_t record_bytes_ = 0;
};

bool has_partitions(const FetchCall& call);
bool give_waiters(Request& request, FetchState& state);
void keep_aborted(Request& request, FetchCall& call);
bool take_items(Broker& broker, Request& request, const wire::FetchRequest& fetch, bool by_id,
                FetchSession* session, FetchState& state);
void locate_all(const ClusterView& cluster, const wire::FetchRequest& fetch, bool by_id, FetchState& state);
void check_authorization(CoreContext& context, const Request& request, const FetchSession* session,
                         FetchState& state, bool first_time);
void check_again(CoreContext& context, const Request& request, const FetchSession* session,
                 FetchState& state);
bool take_pending(CoreContext& context, Request& request, FetchSession& session, bool first_time);
void distribute_items(const Router& router, FetchState& state, std::size_t first);
FetchSession* session_or_reject(Broker& broker, Request& request);
void end_wait(io::Timer& timer);
void wait_for_parts(CoreContext& context, Request& request);
void finish_wait(Broker& broker, Request& request);
void wait_done(CoreContext& context, FetchCall& call);
void hurry(CoreContext& context, Request& request);
void begin_read(Broker& broker, Request& request);
bool give_buffers(Broker& broker, Request& request, FetchState& state);
bool give_reads(Request& request, FetchState& state);
std::uint64_t record_buffer_limit(const BufferPool& pool);
void finish_read(Broker& broker, Request& request);
void respond_to_fetch(Broker& broker, Request& request);
void respond_with_updates(Broker& broker, Request& request, FetchState& state);
void respond_with_all(Broker& broker, Request& request, FetchState& state);
void respond_with_nothing(Broker& broker, Request& request, const wire::FetchRequest& fetch, bool by_id);
void no_memory(Broker& broker, Request& request);
void reject(Broker& broker, Request& request, wire::ErrorCode code);
FetchState& state_of(Request& request);

}  // namespace

void handle_fetch(Broker& broker, Request& request) {
  const auto* fetch = broker.request_manager().decode<wire::FetchRequest>(request);
  if (fetch == nullptr) return;
  const bool by_id = request.header.version >= kTopicIdsSince;
  // Other clients that share the quota have exhausted it.
  if (broker.quotas().debt(request.connection, catalog::QuotaKind::fetched_bytes) >= kMillisecond)
    return respond_with_nothing(broker, request, *fetch, by_id);
  const auto session = broker.fetch_sessions().open(*request.connection, *fetch, by_id);
  if (!session) return reject(broker, request, session.error());
  const std::size_t count = *session == nullptr ? count_partitions(fetch->topics) : 0;
  auto* const state = make_scatter<FetchState>(broker.context(), request, count);
  if (state == nullptr) return no_memory(broker, request);
  state->bytes_max = std::min(static_cast<std::uint32_t>(std::max(fetch->max_bytes, 0)),
                              broker.quotas().fetch_bytes_max(request.connection));
  state->committed_only = fetch->isolation_level != 0;
  state->bytes_wanted = static_cast<std::uint64_t>(std::max(fetch->min_bytes, 0));
  state->over = fetch->max_wait_ms <= 0 || broker.context().shutting_down();
  state->rack = ClientRack::of(broker.context(), request, fetch->rack_id);
  for (FetchCall& call : state->parts) {
    call.request = &request;
    call.rack = state->rack;
    call.reader = state->reader();
    call.wants_dedup_window = fetch->wants_dedup_window && state->committed_only;
  }
  if (!take_items(broker, request, *fetch, by_id, *session, *state)) return no_memory(broker, request);
  request.connection->count_calls(state->parts, &has_partitions);
  if (!state->over) {
    request.timer.context = &request;
    request.timer.fire = &end_wait;
    const std::int32_t wait_ms = std::min(fetch->max_wait_ms, kMaxWaitMsMax);
    broker.context().env().clock.arm(request.timer,
                                     broker.context().env().clock.now() + Nanos{wait_ms} * kMillisecond);
  }
  wait_for_parts(broker.context(), request);
}

namespace {

bool give_waiters(Request& request, FetchState& state) {
  auto waiters = request.memory.allocate<replica::FetchWaiter>(state.items.size());
  if (waiters.data() == nullptr) return false;
  for (FetchCall& call : state.parts) {
    std::size_t items = 0;
    for (const FetchItem* item = call.first; item != nullptr; item = item->next) ++items;
    call.waiters = waiters.first(items);
    waiters = waiters.subspan(items);
  }
  return true;
}

// Builds the fetch items and splits them among the cores. Returns false if allocation fails.
bool take_items(Broker& broker, Request& request, const wire::FetchRequest& fetch, bool by_id,
                FetchSession* session, FetchState& state) {
  state.hurries = request.memory.allocate<EndWaitCall>(state.parts.size());
  if (state.hurries.data() == nullptr) return false;
  if (session == nullptr) {
    state.asked = &fetch;
    locate_all(broker.context().cluster(), fetch, by_id, state);
    check_authorization(broker.context(), request, nullptr, state, true);
    distribute_items(broker.context().router(), state, 0);
    return give_waiters(request, state);
  }
  state.session_id = session->id();
  state.next_epoch = session->epoch();
  broker.fetch_sessions().revalidate(*session, state.reader(), state.rack.has_this_node);
  if (!take_pending(broker.context(), request, *session, true)) return false;
  broker.request_manager().release_frame(request);  // the session has a copy, and the wait may be long
  return true;
}

// Adds an item for each pending partition of the session that has none. Returns false if allocation fails.
bool take_pending(CoreContext& context, Request& request, FetchSession& session, bool first_time) {
  FetchState& state = state_of(request);
  const std::size_t kept = state.items.size();
  if (session.pending() > state.item_storage.size()) {
    state.item_storage =
        request.memory.allocate<FetchItem>(std::clamp(2 * kept, session.pending(), session.wanted()));
    if (state.item_storage.data() == nullptr) return false;
    std::ranges::copy(state.items, state.item_storage.begin());
  }
  state.items = state.item_storage.first(session.pending());
  const std::size_t first = session.fill(context, state.items, kept);
  check_authorization(context, request, &session, state, first_time);
  for (std::uint32_t core = 0; core < state.parts.size(); ++core)
    state.parts[core].watch = session.watch_of(CoreId(core));
  distribute_items(context.router(), state, first);
  return true;
}

bool has_partitions(const FetchCall& call) {
  return call.has_items() || call.watch != nullptr;
}

// Links the items into the calls of their cores. Ends the wait if there is an error to report.
void distribute_items(const Router& router, FetchState& state, std::size_t first) {
  for (FetchCall& call : state.parts) call.first = nullptr;
  // split() prepends, so the items before `first` are read last.
  split(router, state.items.first(first), state.parts);
  split(router, state.items.subspan(first), state.parts);
  state.parts_used = static_cast<std::uint32_t>(std::ranges::count_if(state.parts, has_partitions));
  const auto failed = [](const FetchItem& item) { return item.code != wire::ErrorCode::none; };
  state.over = state.over || state.parts_used == 0 || std::ranges::any_of(state.items, failed);
}

// Returns the request's session. If it has ended or a later request has advanced it, responds with an error
// and returns null.
FetchSession* session_or_reject(Broker& broker, Request& request) {
  const FetchState& state = state_of(request);
  FetchSession* const session = request.connection == nullptr ? nullptr : request.connection->fetch_session;
  const bool found = session != nullptr && session->id() == state.session_id;
  if (found && session->epoch() == state.next_epoch) return session;
  reject(broker, request,
         found ? wire::ErrorCode::invalid_fetch_session_epoch : wire::ErrorCode::fetch_session_id_not_found);
  return nullptr;
}

// Finds every partition that the request names.
void locate_all(const ClusterView& cluster, const wire::FetchRequest& fetch, bool by_id, FetchState& state) {
  std::size_t at = 0;
  for (const auto& topic : fetch.topics) {
    const TopicView* view = find_topic(cluster, by_id, topic.topic_id, topic.topic);
    for (const auto& asked : topic.partitions) {
      FetchItem& item = state.items[at++];
      if (!locate(view, asked.partition, item)) {
        if (by_id && view == nullptr) item.code = wire::ErrorCode::unknown_topic_id;
        continue;
      }
      item.offset = Offset(asked.fetch_offset);
      item.leader_epoch = asked.current_leader_epoch;
      item.bytes_max = static_cast<std::uint32_t>(std::max(asked.partition_max_bytes, 0));
    }
  }
}

// Rejects the items that the client may not read. Only the first check of a request reports denials that are
// not enforced.
void check_authorization(CoreContext& context, const Request& request, const FetchSession* session,
                         FetchState& state, bool first_time) {
  state.authorization_known = context.cluster().authorization_changed_at();
  const Access access(context, request);
  if (access.unlimited()) return;
  const bool by_id = request.header.version >= kTopicIdsSince;
  const auto check = [&](const TopicView* view, std::string_view name) {
    if (view != nullptr) name = view->topic->name;
    if (!first_time && access.allows(auth::Operation::read, auth::ResourceType::topic, name))
      return wire::ErrorCode::none;
    return name.empty() ? wire::ErrorCode::none : access.check_topic(auth::Operation::read, name);
  };
  const auto reject_item = [](FetchItem& item, wire::ErrorCode rejection) {
    if (rejection == wire::ErrorCode::none) return;
    item.code = rejection;
    item.records = {};
    item.aborted = {};
    item.read_replica = NodeId(0);
    item.high_watermark = item.last_stable = item.log_start = Offset(-1);
  };
  if (session != nullptr) {
    const std::string* last = nullptr;
    wire::ErrorCode rejection{};
    for (FetchItem& item : state.items) {
      if (item.code == wire::ErrorCode::topic_authorization_failed) continue;  // already reported
      const std::string& topic = session->topic_of(item);
      if (std::exchange(last, &topic) != &topic)
        rejection = check(session->view_of(context.cluster(), topic), by_id ? "" : std::string_view(topic));
      reject_item(item, rejection);
    }
    return;
  }
  std::size_t at = 0;
  for (const auto& topic : state.asked->topics) {
    const auto rejection =
        check(find_topic(context.cluster(), by_id, topic.topic_id, topic.topic), topic.topic);
    for (std::size_t i = 0; i < topic.partitions.size(); ++i) reject_item(state.items[at++], rejection);
  }
}

// Repeats the authorization, because the fetch may have waited for up to a minute.
void check_again(CoreContext& context, const Request& request, const FetchSession* session,
                 FetchState& state) {
  if (context.options().injected_bug == InjectedBug::parked_fetch_unchecked) return;
  if (request.connection != nullptr && request.connection->login().over)
    for (FetchItem& item : state.items) item.records = {};
  if (context.cluster().authorization_changed_at() != state.authorization_known)
    check_authorization(context, request, session, state, false);
}

void end_wait(io::Timer& timer) {
  auto& request = *static_cast<Request*>(timer.context);
  FetchState& state = state_of(request);
  state.over = true;
  state.gather.hold();
  hurry(request.broker->context(), request);
  state.gather.arrived();
}

// Each core waits for an equal part of the missing bytes. When the total is reached, at least one core has
// reached its part and wakes up.
void wait_for_parts(CoreContext& context, Request& request) {
  FetchState& state = state_of(request);
  std::uint64_t ready = 0;
  for (const FetchCall& call : state.parts) ready += call.bytes_ready;
  const std::uint64_t missing = state.bytes_wanted - std::min(ready, state.bytes_wanted);
  const std::uint64_t share = state.over ? 0 : (missing + state.parts_used - 1) / state.parts_used;
  state.hurried = state.over;
  state.gather.begin(&request, &resume_handler<&finish_wait>);
  for (std::uint32_t core = 0; core < state.parts.size(); ++core) {
    FetchCall& call = state.parts[core];
    if (!has_partitions(call)) continue;
    // The local call may already have finished and run hurry(), so the remaining calls must not wait.
    call.bytes_wanted = state.hurried ? 0 : call.bytes_ready + share;
    call.hurried = false;
    call.out = true;
    state.gather.send<&Fetches::wait_for_records, &wait_done>(context.router(), CoreId(core), call);
  }
  state.gather.sent();
}

void finish_wait(Broker& broker, Request& request) {
  FetchState& state = state_of(request);
  if (state.session_id != 0) {
    FetchSession* const session = session_or_reject(broker, request);
    if (session == nullptr) return;
    bool all_wanted = true;
    for (FetchCall& call : state.parts)
      all_wanted = session->take_changes(std::exchange(call.changed, kNoSlot)) && all_wanted;
    if (broker.fetch_sessions().revalidate(*session, state.reader(), state.rack.has_this_node))
      state.items = {};
    if (session->pending() > state.items.size() && !take_pending(broker.context(), request, *session, false))
      return no_memory(broker, request);
    // The cores may have counted a forgotten partition. Its waiter is unregistered, so they count again.
    if (!all_wanted) {
      for (FetchCall& call : state.parts) call.bytes_ready = 0;
      return wait_for_parts(broker.context(), request);
    }
  }
  std::uint64_t ready = 0;
  bool any_declined = false;
  for (const FetchCall& call : state.parts) {
    ready += call.bytes_ready;
    any_declined = any_declined || call.any_declined;
    // A wait for records is not latency.
    if (call.has_waited) request.timeline.started = broker.context().env().clock.now();
  }
  if (state.over || any_declined || ready >= state.bytes_wanted) return begin_read(broker, request);
  wait_for_parts(broker.context(), request);
}

void wait_done(CoreContext& context, FetchCall& call) {
  call.out = false;
  // This core has enough data, so end the wait on the others.
  if (!call.gather->last()) hurry(context, *call.request);
  call.gather->arrived();
}

// Ends the wait of every outstanding part.
void hurry(CoreContext& context, Request& request) {
  FetchState& state = state_of(request);
  if (state.hurried) return;
  state.hurried = true;
  for (std::uint32_t core = 0; core < state.parts.size(); ++core) {
    if (!state.parts[core].out) continue;
    state.hurries[core].fetch = &state.parts[core];
    state.gather.send<&Fetches::stop_waiting>(context.router(), CoreId(core), state.hurries[core]);
  }
}

void begin_read(Broker& broker, Request& request) {
  broker.context().env().clock.disarm(request.timer);  // the wait is over
  // Only the oldest request reads, so a client that pipelines fetches holds memory for just one response.
  if (request.connection != nullptr && !request.connection->is_first(request)) {
    request.when_first = &begin_read;
    return;
  }
  FetchState& state = state_of(request);
  if (!give_reads(request, state) || !give_buffers(broker, request, state)) {
    broker.request_manager().wait_for_response_memory(request, &begin_read);
    return;
  }
  if (request.timeline.dispatched == 0) request.timeline.dispatched = broker.context().env().clock.now();
  state.gather.begin(&request, &resume_handler<&finish_read>);
  state.gather.send_parts<&Fetches::read_records>(broker.context().router(), state.parts,
                                                  [](const FetchCall& call) { return !call.buffer.empty(); });
}

// Allocates the record buffers. Returns false if no memory is available now.
bool give_buffers(Broker& broker, Request& request, FetchState& state) {
  const auto has_bytes = [](const FetchCall& call) { return call.bytes_ready > 0; };
  const auto cores = static_cast<std::uint32_t>(std::ranges::count_if(state.parts, has_bytes));
  for (FetchCall& call : state.parts) {
    call.buffer = {};
    if (call.reads.empty()) continue;  // offsets and errors only
    const std::uint64_t limit = std::min<std::uint64_t>(
        state.bytes_max / std::max(cores, 1U), record_buffer_limit(broker.request_manager().response_pool()));
    const auto bytes = std::max<std::uint64_t>({std::min(call.bytes_ready, limit), call.bytes_needed, 1});
    const ByteSpan block =
        broker.request_manager().allocate_records(request, std::max<std::size_t>(bytes, kBufferBytesMin));
    if (block.empty()) {
      broker.request_manager().free_records(request);
      return false;
    }
    call.buffer = block.first(bytes);
  }
  return true;
}

// Allocates the file read slots. This happens after the wait, so that a waiting fetch uses little memory.
bool give_reads(Request& request, FetchState& state) {
  if (!state.reads.empty()) return true;
  std::size_t count = 0;
  const auto reads_of = [](const FetchCall& call) {
    std::size_t reads = 0;
    for (const FetchItem* item = call.first; item != nullptr && reads < kFetchReadsMax; item = item->next)
      reads += item->idle ? 0 : 1;
    return reads;
  };
  for (const FetchCall& call : state.parts) count += reads_of(call);
  state.reads = request.memory.allocate<FetchRead>(count);
  if (state.reads.size() < count) return false;
  for (std::size_t at = 0; FetchCall& call : state.parts) {
    call.reads = state.reads.subspan(at, reads_of(call));
    at += call.reads.size();
  }
  return true;
}

// Returns the size limit of one record buffer. It is large while the pool is free, so that a lagging consumer
// catches up, and shrinks as the pool fills.
std::uint64_t record_buffer_limit(const BufferPool& pool) {
  const std::size_t left = pool.capacity() - std::min(pool.used(), pool.capacity());
  return std::bit_floor(std::max(left / 4, pool.capacity() / 32));
}

// Runs when every core has read. Repeats the read with a larger buffer if the first batch did not fit.
void finish_read(Broker& broker, Request& request) {
  std::uint64_t read = 0;
  std::uint64_t needed = 0;
  for (FetchCall& call : state_of(request).parts) {
    keep_aborted(request, call);
    read += call.bytes_read;
    needed += call.bytes_needed;
  }
  if (read > 0 || needed == 0) {
    respond_to_fetch(broker, request);
    return;
  }
  broker.request_manager().free_records_for_retry(request);
  begin_read(broker, request);
}

// Copies the aborted transactions into the request's memory. If that fails, the records are left for the next
// fetch.
void keep_aborted(Request& request, FetchCall& call) {
  const std::unique_ptr<std::remove_pointer_t<decltype(call.aborted)>> found(
      std::exchange(call.aborted, nullptr));
  if (found == nullptr) return;
  for (const auto& [item, ranges] : *found) {
    const auto kept = request.memory.allocate<AbortedRange>(ranges.size());
    if (kept.size() < ranges.size()) {
      item->records = {};
      continue;
    }
    std::ranges::copy(ranges, kept.begin());
    item->aborted = kept;
  }
}

// Rejects the offsets that have not arrived during the wait. A rejection by a follower also names the leader
// as the read replica, because librdkafka 2.0 would otherwise stay with the follower for five minutes.
void finish_follower_items(CoreContext& context, std::span<FetchItem> items) {
  for (FetchItem& item : items) {
    if (!item.declined() && item.offset > item.high_watermark)
      item.code = wire::ErrorCode::offset_not_available;
    const bool returns = item.code == wire::ErrorCode::offset_not_available ||
                         item.code == wire::ErrorCode::not_leader_or_follower;
    if (!returns && item.records.empty()) continue;
    const NodeId leader = context.cluster().leader(item.group);
    if (leader == context.options().node) continue;
    if (returns) item.read_replica = leader;
    context.metrics().follower_fetched_bytes.add(item.records.size());
  }
}

void respond_to_fetch(Broker& broker, Request& request) {
  const bool unchecked = broker.context().options().injected_bug == InjectedBug::parked_fetch_unchecked;
  if (!unchecked && !can_authorize_client(broker.context(), request))
    return redirect_client(broker.context(), broker.request_manager(), request);
  FetchState& state = state_of(request);
  if (state.rack.in_use) finish_follower_items(broker.context(), state.items);
  state.session_id == 0 ? respond_with_all(broker, request, state)
                        : respond_with_updates(broker, request, state);
}

// Sends a session's response, which lists only the partitions that changed.
void respond_with_updates(Broker& broker, Request& request, FetchState& state) {
  FetchSession* const session = session_or_reject(broker, request);
  if (session == nullptr) return;
  check_again(broker.context(), request, session, state);
  ResponseList list(request, state.committed_only);
  const std::size_t news = session->count_updates(state.items);
  if (!list.prepare(news, news)) return no_memory(broker, request);
  const std::string* topic = nullptr;
  session->take_updates(state.items, [&](const std::string& name, std::int32_t index, const FetchItem& item) {
    if (&name != topic) {
      topic = &name;
      wire::Uuid id{};
      if (session->by_id()) std::ranges::copy(as_bytes(name), id.bytes.begin());
      list.begin_topic(name, id);
    }
    list.add(broker.context(), index, item);
  });
  list.respond(broker, state.session_id);
}

// Sends a response that lists every requested partition.
void respond_with_all(Broker& broker, Request& request, FetchState& state) {
  check_again(broker.context(), request, nullptr, state);
  ResponseList list(request, state.committed_only);
  if (!list.prepare(state.asked->topics.size(), state.items.size())) return no_memory(broker, request);
  std::size_t at = 0;
  for (const auto& topic : state.asked->topics) {
    list.begin_topic(topic.topic, topic.topic_id);
    for (const auto& asked : topic.partitions) list.add(broker.context(), asked.partition, state.items[at++]);
  }
  list.respond(broker, 0);
}

// Sends an empty response to a throttled client. It creates no new session, because the client would treat
// the empty response as a full one.
void respond_with_nothing(Broker& broker, Request& request, const wire::FetchRequest& fetch, bool by_id) {
  wire::FetchResponse response;
  if (fetch.session_epoch != 0) {
    const auto session = broker.fetch_sessions().open(*request.connection, fetch, by_id);
    if (!session) return reject(broker, request, session.error());
    response.session_id = *session == nullptr ? 0 : (*session)->id();
  }
  broker.request_manager().respond(request, response);
}

void no_memory(Broker& broker, Request& request) {
  broker.request_manager().protocol_error(request, "no memory for the fetch request");
}

void reject(Broker& broker, Request& request, wire::ErrorCode code) {
  wire::FetchResponse response;
  response.error_code = code;
  broker.request_manager().respond(request, response);
}

FetchState& state_of(Request& request) {
  return *static_cast<FetchState*>(request.state);
}

}  // namespace
}  // namespace esc::broker
