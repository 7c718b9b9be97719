#include "esc/search/walk.h"

#include <algorithm>
#include <iterator>
#include <utility>

namespace esc::search {

namespace {

using wire::ErrorCode;

constexpr std::size_t kLanesAtOnce = 8;
constexpr std::int64_t kFetchBytesMin = 16 * 1024;
// An answer takes 17 times as much memory. From 8 MiB on the allocator gives it back at once, and each one
// begins with page faults.
constexpr std::int64_t kFetchBytesMax = 384 * 1024;
constexpr std::int64_t kPartBytes = 4 * kMiB;  // a part of the past is read from its begin to its end
constexpr std::int64_t kFirstPartEvents = 16;
constexpr std::int64_t kPartGrows = 4;              // times
constexpr std::int64_t kEventBytesGuessed = 2'000;  // until some were read
constexpr std::size_t kSightOverhead = 500;
constexpr std::chrono::milliseconds kLookAtOnce{50};  // then others have the server's thread
constexpr Nanos kLeaderWait = 10 * kSecond;
constexpr Nanos kLeaderLook = 100 * kMillisecond;

std::unexpected<Trouble> cannot_be_read() {
  return refuse(503, 50302, "some partitions are temporarily unavailable: try again");
}

std::int32_t fetch_bytes(std::int64_t event_bytes, std::int64_t events) {
  return static_cast<std::int32_t>(std::clamp(events * event_bytes, kFetchBytesMin, kFetchBytesMax));
}

async_client::EventView::Bytes view_of_bytes(const wire::NullableBytes& bytes) {
  if (!bytes) return std::nullopt;
  return as_text(*bytes);
}

// But for its partition.
void take_view(const wire::BatchView& batch, const wire::Record& record, async_client::EventView& event) {
  event.offset = batch.base_offset() + record.offset_delta;
  event.timestamp =
      batch.log_append_time() ? batch.max_timestamp() : batch.base_timestamp() + record.timestamp_delta;
  event.key = view_of_bytes(record.key);
  event.value = view_of_bytes(record.value);
  event.headers.clear();
  wire::HeaderIterator headers(record);
  while (const auto header = headers.next())
    event.headers.emplace_back(header->key, view_of_bytes(header->value));
}

}  // namespace

Walk::Walk(Kafka& kafka, const std::string& topic, const async_client::Offsets& from,
           const async_client::Offsets& to, const EventFilter& filter, WalkOptions options)
    : kafka_(kafka),
      topic_(topic),
      filter_(filter),
      options_(std::move(options)),
      ahead_(kafka.context()),
      read_(kafka.context()) {
  for (const auto& [spot, end] : to) {
    const auto begin = from.find(spot);
    if (begin == from.end()) continue;
    lanes_.push_back({.partition = spot.partition,
                      .first = std::min(begin->second, end),
                      .last = end,
                      .part_events = kFirstPartEvents,
                      .event_bytes = kEventBytesGuessed});
    way_ += end - lanes_.back().first;
  }
  const std::size_t walks = options_.reader == nullptr ? 1 : options_.reader->count();
  held_max_ = options_.held_max / walks / std::max<std::size_t>(lanes_.size(), 1);
}

bool Walk::comes_first(std::int64_t time, std::int64_t other) const {
  return options_.newest_first ? time > other : time < other;
}

Walk::Lane* Walk::lane_of_next() {
  Lane* next = nullptr;
  for (Lane& lane : lanes_) {
    if (lane.found.empty()) continue;
    if (next == nullptr || comes_first(lane.found.front().timestamp, next->found.front().timestamp))
      next = &lane;
  }
  return next;
}

std::vector<Walk::Lane*> Walk::unsure(const Lane* next) {
  std::vector<Lane*> lanes;
  for (Lane& lane : lanes_) {
    if (lane.is_read() || !lane.found.empty()) continue;
    if (next == nullptr || !lane.edge || comes_first(*lane.edge, next->found.front().timestamp))
      lanes.push_back(&lane);
  }
  std::ranges::sort(lanes, [this](const Lane* a, const Lane* b) {
    if (!a->edge || !b->edge) return !a->edge && b->edge;
    return comes_first(*a->edge, *b->edge);
  });
  return lanes;
}

Task<Outcome<std::optional<Walk::Sight>>> Walk::next(Clock::time_point until) {
  while (true) {
    Lane* const lane = lane_of_next();
    std::vector<Lane*> lanes = unsure(lane);
    if (lanes.empty() && lane == nullptr) co_return std::optional<Sight>();
    if (lanes.empty()) {
      Sight sight = std::move(lane->found.front());
      lane->found.pop_front();
      lane->held -= sight.bytes;
      co_return std::optional<Sight>(std::move(sight));
    }
    if (Clock::now() >= until) co_return std::optional<Sight>();
    const auto read = co_await read_some(std::move(lanes));
    if (!read) co_return std::unexpected(read.error());
  }
}

bool Walk::over() const {
  return std::ranges::all_of(lanes_, [](const Lane& lane) { return lane.is_read() && lane.found.empty(); });
}

async_client::Offsets Walk::position() const {
  async_client::Offsets position;
  for (const Lane& lane : lanes_) {
    std::int64_t& offset = position[{topic_, lane.partition}];
    offset = options_.newest_first ? lane.last : lane.first;
    if (!lane.found.empty()) offset = lane.found.front().offset + (options_.newest_first ? 1 : 0);
  }
  return position;
}

Walk::Progress Walk::progress() const {
  Progress progress{.searched = searched_, .bytes = bytes_};
  std::int64_t left = 0;
  for (const Lane& lane : lanes_) {
    if (lane.is_read()) continue;
    left += lane.last - lane.first;
    if (lane.edge && (progress.reached < 0 || comes_first(*lane.edge, progress.reached)))
      progress.reached = *lane.edge;
  }
  if (way_ > 0) progress.share = 1 - static_cast<double>(left) / static_cast<double>(way_);
  return progress;
}

Task<Outcome<void>> Walk::read_some(std::vector<Lane*> lanes) {
  if (lanes.size() > kLanesAtOnce) lanes.resize(kLanesAtOnce);
  readers_.clear();
  trouble_.reset();
  reading_ = lanes.size();
  for (Lane* const lane : lanes) readers_.run(read_part(*lane));
  while (reading_ > 0) co_await read_.wait(kLeaderWait);
  if (trouble_) co_return std::unexpected(*trouble_);
  co_return Outcome<void>();
}

// Into the past a part begins before all that is known, and its last event is the next one.
Task<void> Walk::read_part(Lane& lane) {
  const Part part = part_at(lane, options_.newest_first ? lane.last : lane.first);
  lane.part_bytes = 0;
  lane.part_begins = true;
  lane.let_go = false;
  const auto read = co_await read_between(lane, part);
  if (!read) trouble_ = read.error();
  if (!read && options_.newest_first) {
    lane.found.clear();
    lane.held = 0;
  }
  if (read && options_.newest_first) {
    lane.last = lane.let_go ? lane.found.front().offset : part.from;
    if (lane.let_go) lane.part_events = std::min(lane.part_events, 2 * std::ssize(lane.found));
    std::reverse(lane.found.begin(), lane.found.end());
  }
  --reading_;
  read_.ring();
}

Walk::Part Walk::part_at(const Lane& lane, std::int64_t edge) const {
  if (!options_.newest_first) return {edge, edge + std::min(lane.part_events, lane.last - edge)};
  return {edge - std::min(lane.part_events, edge - lane.first), edge};
}

// Long events fill a part sooner.
void Walk::size_next_part(Lane& lane, std::int64_t events) {
  lane.event_bytes = lane.part_bytes / std::max<std::int64_t>(events, 1) + 1;
  lane.part_events =
      std::clamp(kPartBytes / lane.event_bytes, std::int64_t{1}, lane.part_events * kPartGrows);
}

Task<Outcome<void>> Walk::read_between(Lane& lane, Part part) {
  const Part whole = part;
  auto heard = Clock::now();
  while (part.from < part.to) {
    auto began = Clock::now();
    const auto reply = co_await next_reply(lane, part);
    if (!reply) co_return std::unexpected(reply.error());
    const auto& told = reply->told();
    const bool is_gone = told.error_code == ErrorCode::offset_out_of_range;  // by retention
    if (is_gone) lane.first = std::max(lane.first, told.log_start_offset);
    const std::int64_t next = is_gone ? told.log_start_offset : measure(lane, reply->batches(), part);
    // Whose quota is used up gets nothing for a while.
    if (!is_gone && next <= part.from && told.high_watermark > part.from) {
      if (began >= heard + std::chrono::nanoseconds(kLeaderWait)) co_return cannot_be_read();
      co_await kafka_.pause(kLeaderLook);
      continue;
    }
    heard = began;
    const std::int64_t end = next > part.from ? std::min(next, part.to) : part.to;  // else that was all
    if (end == part.to) size_next_part(lane, whole.to - whole.from);
    read_ahead(lane, end < part.to ? Part{end, part.to}
                                   : part_at(lane, options_.newest_first ? whole.from : whole.to));
    while (part.from < end) {
      part.from = look_at(lane, *reply, {part.from, end});
      if (!options_.newest_first) lane.first = std::max(lane.first, part.from);
      if (!options_.newest_first && has_enough(lane)) co_return Outcome<void>();
      co_await give_way(lane, began);
      began = Clock::now();
    }
  }
  co_return Outcome<void>();
}

// What was read ahead, if it is this.
Task<Walk::Fetched> Walk::next_reply(const Lane& lane, Part part) {
  const bool is_ahead = ahead_of_ == &lane && ahead_from_ == part.from;
  if (is_ahead) ahead_of_ = nullptr;
  if (is_ahead) co_return co_await ahead_.take();
  co_return co_await fetch(lane.partition, part.from, fetch_bytes(lane.event_bytes, part.to - part.from));
}

// Where several partitions are read side by side, one is looked at while the others are on their way. Short
// walks would seldom need it.
void Walk::read_ahead(const Lane& lane, Part part) {
  if (options_.reader == nullptr || reading_ > 1 || part.from >= part.to) return;
  ahead_of_ = &lane;
  ahead_from_ = part.from;
  ahead_.begin(fetch(lane.partition, part.from, fetch_bytes(lane.event_bytes, part.to - part.from)));
}

// While it rests, nothing is on its way for it, either.
Task<void> Walk::give_way(const Lane& lane, Clock::time_point began) {
  const auto rest = [&] {
    const std::chrono::nanoseconds work = Clock::now() - began;
    return options_.reader == nullptr ? Nanos{0} : options_.reader->rest_after(work.count(), reading_);
  };
  const bool rests = rest() > 0;
  if (rests && ahead_of_ == &lane) co_await ahead_.rest();
  co_await kafka_.pause(rest());
}

Task<Outcome<void>> Walk::find_leaders() {
  const auto metadata = co_await kafka_.metadata_of(topic_);
  if (!metadata) co_return std::unexpected(metadata.error());
  for (const auto& partition : metadata->message.topics[0].partitions)
    leaders_[partition.partition_index] = client::address_in(metadata->message, partition.leader_id);
  co_return Outcome<void>();
}

ByteView Walk::Read::batches() const {
  const ByteView all = told().records.bytes;
  if (!aborted_until) return all;
  std::size_t bytes = 0;
  wire::BatchIterator iterator(all);
  for (auto batch = iterator.next(); batch && batch->base_offset() < *aborted_until; batch = iterator.next())
    bytes += batch->size();
  return all.first(bytes);
}

Task<Walk::Fetched> Walk::fetch(std::int32_t partition, std::int64_t offset, std::int32_t bytes_max) {
  Fetched stable = cannot_be_read();
  Part skipped = skipped_[partition];
  const bool is_known = offset >= skipped.from && offset < skipped.to;
  if (!is_known) {
    stable = co_await fetch_as(client::Isolation::read_committed, partition, offset, bytes_max);
    if (!stable) co_return std::move(stable);
    const auto first = wire::BatchView::parse(stable->batches());
    skipped = skipped_[partition] = {offset, first ? first->base_offset() : offset};
  }
  if (offset < skipped.to) {
    auto aborted = co_await fetch_as(client::Isolation::read_uncommitted, partition, offset, bytes_max);
    if (aborted) aborted->aborted_until = skipped.to;
    if (!aborted || !aborted->batches().empty()) co_return std::move(aborted);
    if (is_known) stable = co_await fetch_as(client::Isolation::read_committed, partition, offset, bytes_max);
    // An empty response to the second fetch (a quota) does not show that the range has no records.
    co_return aborted->told().records.bytes.empty() ? std::move(aborted) : std::move(stable);
  }
  const auto& told = stable->told();
  const bool is_held_back = told.error_code == ErrorCode::none && offset < told.high_watermark &&
                            offset >= client::readable_end(told, client::Isolation::read_committed);
  if (!is_held_back) co_return std::move(stable);
  co_return co_await fetch_as(client::Isolation::read_uncommitted, partition, offset, bytes_max);
}

Task<Walk::Fetched> Walk::fetch_as(client::Isolation isolation, std::int32_t partition, std::int64_t offset,
                                   std::int32_t bytes_max) {
  const wire::FetchRequest::Partition wanted{
      .partition = partition, .fetch_offset = offset, .partition_max_bytes = bytes_max};
  const wire::FetchRequest::Topic topic{.topic = topic_, .partitions = {&wanted, 1}};
  wire::FetchRequest request;
  request.max_wait_ms = 0;
  request.min_bytes = 1;
  request.max_bytes = bytes_max;
  request.isolation_level = static_cast<std::int8_t>(isolation);
  request.topics = {&topic, 1};
  const auto patience = Clock::now() + std::chrono::nanoseconds(kLeaderWait);
  while (true) {
    if (leaders_.empty()) {
      const auto found = co_await find_leaders();
      if (!found) co_return std::unexpected(found.error());
    }
    const std::string address = leaders_[partition];
    if (!address.empty()) {
      auto lease = co_await kafka_.connect(address);
      if (lease) {
        auto reply =
            co_await (*lease)->call<wire::FetchResponse>(request, kLeaderWait, async_client::kFetchByName);
        const ErrorCode code =
            reply ? async_client::code_of_fetch(reply->message) : ErrorCode::request_timed_out;
        if (code == ErrorCode::none || code == ErrorCode::offset_out_of_range) {
          Read read{.reply = std::move(*reply), .is_stable = isolation == client::Isolation::read_committed};
          co_return std::move(read);
        }
        if (!client::passes(code))
          co_return std::unexpected(async_client::trouble_of(code, "topic " + topic_));
      }
    }
    leaders_.clear();
    if (Clock::now() >= patience) co_return cannot_be_read();
    co_await kafka_.pause(kLeaderLook);
  }
}

std::int64_t Walk::measure(Lane& lane, ByteView bytes, Part part) {
  std::int64_t next = part.from;
  wire::BatchIterator batches(bytes);
  while (const auto batch = batches.next()) {
    if (batch->base_offset() >= part.to) return part.to;
    next = std::max(next, batch->next_offset());
    bytes_ += static_cast<std::int64_t>(batch->size());
    lane.part_bytes += static_cast<std::int64_t>(batch->size());
  }
  return next;
}

std::int64_t Walk::look_at(Lane& lane, const Read& read, Part part) {
  const auto until = Clock::now() + kLookAtOnce;
  wire::BatchIterator batches(read.batches());
  client::AbortedBatches aborted(read.told());
  while (const auto batch = batches.next()) {
    event_.fate = aborted.next_is_one(*batch) ? async_client::Fate::aborted : async_client::Fate::counts;
    if (!read.is_stable && batch->transactional())
      event_.fate = read.aborted_until ? async_client::Fate::aborted : async_client::Fate::undecided;
    if (batch->next_offset() <= part.from || batch->control()) continue;
    if (batch->base_offset() >= part.to) break;
    const auto records = plain_.of(*batch);
    if (!records) continue;  // what cannot be read holds nobody up
    wire::RecordIterator iterator(*records, batch->record_count());
    while (const auto record = iterator.next()) {
      const std::int64_t offset = batch->base_offset() + record->offset_delta;
      if (offset < part.from || offset >= part.to) continue;
      take_view(*batch, *record, event_);
      event_.partition = lane.partition;
      keep(lane, event_);
      const bool enough = !options_.newest_first && has_enough(lane);
      if (enough || Clock::now() >= until) return offset + 1;
    }
  }
  return part.to;
}

// Of the past the newest ones stay. What is let go is read again when its turn comes.
void Walk::keep(Lane& lane, const async_client::EventView& event) {
  ++searched_;
  if (lane.part_begins || !options_.newest_first) lane.edge = event.timestamp;
  lane.part_begins = false;
  if (!filter_.takes(event)) return;
  const std::size_t bytes = kSightOverhead + std::min(event.size(), options_.look.cut);
  lane.found.push_back({.offset = event.offset,
                        .timestamp = event.timestamp,
                        .bytes = bytes,
                        .json = event_json(event, options_.look)});
  lane.held += bytes;
  while (options_.newest_first && lane.found.size() > 1 &&
         (lane.found.size() > options_.wanted || lane.held > held_max_)) {
    lane.held -= lane.found.front().bytes;
    lane.found.pop_front();
    lane.let_go = true;
    lane.edge = lane.found.front().timestamp;
  }
}

}  // namespace esc::search
