#include "esc/search/walk.h"

#include <algorithm>
#include <iterator>
#include <utility>

namespace esc::search {

namespace {

using wire::ErrorCode;

constexpr std::size_t kCursorsAtOnce = 8;
constexpr std::int64_t kFetchBytesMin = 16 * 1024;
// A decoded response takes 17 times its size in memory. The allocator returns blocks of 8 MiB or more to the
// kernel at once, so every larger response would cause page faults.
constexpr std::int64_t kFetchBytesMax = 384 * 1024;
constexpr std::int64_t kPartBytes = 4 * kMiB;  // a backward walk must read a whole Part at a time
constexpr std::int64_t kFirstPartRecords = 16;
constexpr std::int64_t kPartGrows = 4;               // growth factor
constexpr std::int64_t kRecordBytesGuessed = 2'000;  // the assumed record size before the first read
constexpr std::size_t kSightOverhead = 500;
constexpr std::chrono::milliseconds kLookAtOnce{50};  // then the walk yields the thread
constexpr Nanos kLeaderWait = 10 * kSecond;
constexpr Nanos kLeaderLook = 100 * kMillisecond;

std::unexpected<ApiError> cannot_be_read() {
  return reject(503, 50302, "some partitions are temporarily unavailable: try again");
}

std::int32_t fetch_bytes(std::int64_t event_bytes, std::int64_t events) {
  return static_cast<std::int32_t>(std::clamp(events * event_bytes, kFetchBytesMin, kFetchBytesMax));
}

async_client::RecordView::Bytes view_of_bytes(const wire::NullableBytes& bytes) {
  if (!bytes) return std::nullopt;
  return as_text(*bytes);
}

// Fills `event` from the record. The caller sets the partition.
void take_view(const wire::BatchView& batch, const wire::Record& record, async_client::RecordView& event) {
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
           const async_client::Offsets& to, const RecordFilter& filter, WalkOptions options)
    : kafka_(kafka),
      topic_(topic),
      filter_(filter),
      options_(std::move(options)),
      report_(filter.where),
      ahead_(kafka.context()),
      read_(kafka.context()) {
  for (const auto& [spot, end] : to) {
    const auto begin = from.find(spot);
    if (begin == from.end()) continue;
    cursors_.push_back({.partition = spot.partition,
                        .first = std::min(begin->second, end),
                        .last = end,
                        .part_events = kFirstPartRecords,
                        .event_bytes = kRecordBytesGuessed});
    way_ += end - cursors_.back().first;
  }
  const std::size_t walks = options_.reader == nullptr ? 1 : options_.reader->count();
  held_max_ = options_.held_max / walks / std::max<std::size_t>(cursors_.size(), 1);
}

bool Walk::comes_first(std::int64_t time, std::int64_t other) const {
  return options_.newest_first ? time > other : time < other;
}

Walk::Cursor* Walk::cursor_of_next() {
  Cursor* next = nullptr;
  for (Cursor& cursor : cursors_) {
    if (cursor.found.empty()) continue;
    if (next == nullptr || comes_first(cursor.found.front().timestamp, next->found.front().timestamp))
      next = &cursor;
  }
  return next;
}

std::vector<Walk::Cursor*> Walk::unsure(const Cursor* next) {
  std::vector<Cursor*> cursors;
  for (Cursor& cursor : cursors_) {
    if (cursor.is_read() || !cursor.found.empty()) continue;
    if (next == nullptr || !cursor.edge || comes_first(*cursor.edge, next->found.front().timestamp))
      cursors.push_back(&cursor);
  }
  std::ranges::sort(cursors, [this](const Cursor* a, const Cursor* b) {
    if (!a->edge || !b->edge) return !a->edge && b->edge;
    return comes_first(*a->edge, *b->edge);
  });
  return cursors;
}

Task<Outcome<std::optional<Walk::MatchedRecord>>> Walk::next(Clock::time_point until) {
  while (true) {
    Cursor* const cursor = cursor_of_next();
    std::vector<Cursor*> cursors = unsure(cursor);
    if (cursors.empty() && cursor == nullptr) co_return std::optional<MatchedRecord>();
    if (cursors.empty()) {
      MatchedRecord sight = std::move(cursor->found.front());
      cursor->found.pop_front();
      cursor->held -= sight.bytes;
      co_return std::optional<MatchedRecord>(std::move(sight));
    }
    if (Clock::now() >= until) co_return std::optional<MatchedRecord>();
    const auto read = co_await read_some(std::move(cursors));
    if (!read) co_return std::unexpected(read.error());
  }
}

bool Walk::over() const {
  return std::ranges::all_of(cursors_,
                             [](const Cursor& cursor) { return cursor.is_read() && cursor.found.empty(); });
}

async_client::Offsets Walk::position() const {
  async_client::Offsets position;
  for (const Cursor& cursor : cursors_) {
    std::int64_t& offset = position[{topic_, cursor.partition}];
    offset = options_.newest_first ? cursor.last : cursor.first;
    if (!cursor.found.empty()) offset = cursor.found.front().offset + (options_.newest_first ? 1 : 0);
  }
  return position;
}

Walk::Progress Walk::progress() const {
  Progress progress{.searched = searched_, .bytes = bytes_};
  std::int64_t left = 0;
  for (const Cursor& cursor : cursors_) {
    if (cursor.is_read()) continue;
    left += cursor.last - cursor.first;
    if (cursor.edge && (progress.reached < 0 || comes_first(*cursor.edge, progress.reached)))
      progress.reached = *cursor.edge;
  }
  if (way_ > 0) progress.share = 1 - static_cast<double>(left) / static_cast<double>(way_);
  return progress;
}

Task<Outcome<void>> Walk::read_some(std::vector<Cursor*> cursors) {
  if (cursors.size() > kCursorsAtOnce) cursors.resize(kCursorsAtOnce);
  readers_.clear();
  failure_.reset();
  reading_ = cursors.size();
  for (Cursor* const cursor : cursors) readers_.run(read_part(*cursor));
  while (reading_ > 0) co_await read_.wait(kLeaderWait);
  if (failure_) co_return std::unexpected(*failure_);
  co_return Outcome<void>();
}

// In a backward walk, the Part precedes all offsets read so far, and its last record is returned first.
Task<void> Walk::read_part(Cursor& cursor) {
  const Part part = part_at(cursor, options_.newest_first ? cursor.last : cursor.first);
  cursor.part_bytes = 0;
  cursor.part_begins = true;
  cursor.let_go = false;
  const auto read = co_await read_between(cursor, part);
  if (!read) failure_ = read.error();
  if (!read && options_.newest_first) {
    cursor.found.clear();
    cursor.held = 0;
  }
  if (read && options_.newest_first) {
    cursor.last = cursor.let_go ? cursor.found.front().offset : part.from;
    if (cursor.let_go) cursor.part_events = std::min(cursor.part_events, 2 * std::ssize(cursor.found));
    std::reverse(cursor.found.begin(), cursor.found.end());
  }
  --reading_;
  read_.ring();
}

Walk::Part Walk::part_at(const Cursor& cursor, std::int64_t edge) const {
  if (!options_.newest_first) return {edge, edge + std::min(cursor.part_events, cursor.last - edge)};
  return {edge - std::min(cursor.part_events, edge - cursor.first), edge};
}

// Sizes the next Part from the average record size, so that it has at most about kPartBytes.
void Walk::size_next_part(Cursor& cursor, std::int64_t events) {
  cursor.event_bytes = cursor.part_bytes / std::max<std::int64_t>(events, 1) + 1;
  cursor.part_events =
      std::clamp(kPartBytes / cursor.event_bytes, std::int64_t{1}, cursor.part_events * kPartGrows);
}

Task<Outcome<void>> Walk::read_between(Cursor& cursor, Part part) {
  const Part whole = part;
  auto heard = Clock::now();
  while (part.from < part.to) {
    auto began = Clock::now();
    const auto reply = co_await next_reply(cursor, part);
    if (!reply) co_return std::unexpected(reply.error());
    const auto& told = reply->told();
    const bool is_gone = told.error_code == ErrorCode::offset_out_of_range;  // deleted by retention
    if (is_gone) cursor.first = std::max(cursor.first, told.log_start_offset);
    const std::int64_t next = is_gone ? told.log_start_offset : measure(cursor, reply->batches(), part);
    // A client that exceeds its quota receives empty responses for a while.
    if (!is_gone && next <= part.from && told.high_watermark > part.from) {
      if (began >= heard + std::chrono::nanoseconds(kLeaderWait)) co_return cannot_be_read();
      co_await kafka_.pause(kLeaderLook);
      continue;
    }
    heard = began;
    // no progress ends the Part
    const std::int64_t end = next > part.from ? std::min(next, part.to) : part.to;
    if (end == part.to) size_next_part(cursor, whole.to - whole.from);
    read_ahead(cursor, end < part.to ? Part{end, part.to}
                                     : part_at(cursor, options_.newest_first ? whole.from : whole.to));
    while (part.from < end) {
      part.from = look_at(cursor, *reply, {part.from, end});
      if (!options_.newest_first) cursor.first = std::max(cursor.first, part.from);
      if (!options_.newest_first && has_enough(cursor)) co_return Outcome<void>();
      co_await give_way(cursor, began);
      began = Clock::now();
    }
  }
  co_return Outcome<void>();
}

// Returns the prefetched response if it matches, and otherwise fetches.
Task<Walk::Fetched> Walk::next_reply(const Cursor& cursor, Part part) {
  const bool is_ahead = ahead_of_ == &cursor && ahead_from_ == part.from;
  if (is_ahead) ahead_of_ = nullptr;
  if (is_ahead) co_return co_await ahead_.take();
  co_return co_await fetch(cursor.partition, part.from, fetch_bytes(cursor.event_bytes, part.to - part.from));
}

// Prefetches only for a single partition, because concurrent reads of several already overlap with filtering.
// Short walks would rarely use the prefetched data.
void Walk::read_ahead(const Cursor& cursor, Part part) {
  if (options_.reader == nullptr || reading_ > 1 || part.from >= part.to) return;
  ahead_of_ = &cursor;
  ahead_from_ = part.from;
  ahead_.begin(fetch(cursor.partition, part.from, fetch_bytes(cursor.event_bytes, part.to - part.from)));
}

// A pause begins only after the prefetch has finished, so that the walk causes no I/O during the pause.
Task<void> Walk::give_way(const Cursor& cursor, Clock::time_point began) {
  const auto rest = [&] {
    const std::chrono::nanoseconds work = Clock::now() - began;
    return options_.reader == nullptr ? Nanos{0} : options_.reader->rest_after(work.count(), reading_);
  };
  const bool rests = rest() > 0;
  if (rests && ahead_of_ == &cursor) co_await ahead_.rest();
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
  const auto time_limit = Clock::now() + std::chrono::nanoseconds(kLeaderWait);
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
        if (!client::passes(code)) co_return std::unexpected(async_client::error_of(code, "topic " + topic_));
      }
    }
    leaders_.clear();
    if (Clock::now() >= time_limit) co_return cannot_be_read();
    co_await kafka_.pause(kLeaderLook);
  }
}

std::int64_t Walk::measure(Cursor& cursor, ByteView bytes, Part part) {
  std::int64_t next = part.from;
  wire::BatchIterator batches(bytes);
  while (const auto batch = batches.next()) {
    if (batch->base_offset() >= part.to) return part.to;
    next = std::max(next, batch->next_offset());
    bytes_ += static_cast<std::int64_t>(batch->size());
    cursor.part_bytes += static_cast<std::int64_t>(batch->size());
  }
  return next;
}

std::int64_t Walk::look_at(Cursor& cursor, const Read& read, Part part) {
  const auto until = Clock::now() + kLookAtOnce;
  wire::BatchIterator batches(read.batches());
  client::AbortedBatches aborted(read.told());
  while (const auto batch = batches.next()) {
    event_.fate = aborted.next_is_aborted(*batch) ? async_client::TransactionOutcome::aborted
                                                  : async_client::TransactionOutcome::counts;
    if (!read.is_stable && batch->transactional())
      event_.fate = read.aborted_until ? async_client::TransactionOutcome::aborted
                                       : async_client::TransactionOutcome::undecided;
    if (batch->next_offset() <= part.from || batch->control()) continue;
    if (batch->base_offset() >= part.to) break;
    const auto records = plain_.of(*batch);
    if (!records) {
      report_.add_unreadable(std::min(batch->next_offset(), part.to) -
                             std::max(batch->base_offset(), part.from));
      if (Clock::now() >= until) return std::min(batch->next_offset(), part.to);
      continue;
    }
    wire::RecordIterator iterator(*records, batch->record_count());
    while (const auto record = iterator.next()) {
      const std::int64_t offset = batch->base_offset() + record->offset_delta;
      if (offset < part.from || offset >= part.to) continue;
      take_view(*batch, *record, event_);
      event_.partition = cursor.partition;
      keep(cursor, event_);
      const bool enough = !options_.newest_first && has_enough(cursor);
      if (enough || Clock::now() >= until) return offset + 1;
    }
  }
  return part.to;
}

// If the buffer is full, a backward walk keeps the newest matches. It reads the dropped ones again later.
void Walk::keep(Cursor& cursor, const async_client::RecordView& event) {
  ++searched_;
  if (cursor.part_begins || !options_.newest_first) cursor.edge = event.timestamp;
  cursor.part_begins = false;
  DecodedRecord record(event);
  const bool matches = filter_.takes(record);
  report_.add(record, matches);
  if (!matches) return;
  FormattedRecord formatted = format_record(record, options_.look);
  const std::size_t bytes =
      kSightOverhead + std::min(event.size(), options_.look.cut) + formatted.decoded_bytes;
  cursor.found.push_back({.offset = event.offset,
                          .timestamp = event.timestamp,
                          .bytes = bytes,
                          .json = std::move(formatted.json)});
  cursor.held += bytes;
  while (options_.newest_first && cursor.found.size() > 1 &&
         (cursor.found.size() > options_.wanted || cursor.held > held_max_)) {
    cursor.held -= cursor.found.front().bytes;
    cursor.found.pop_front();
    cursor.let_go = true;
    cursor.edge = cursor.found.front().timestamp;
  }
}

}  // namespace esc::search
