#include "record_fetcher.h"

#include <fmt/format.h>
#include <poll.h>

#include <algorithm>
#include <utility>

#include "places.h"

namespace esc::esctl {

namespace {

// A fetch by name would apply the offsets of a deleted topic to a new topic with the same name.
constexpr std::int16_t kFetchByTopicId = 13;
constexpr std::int32_t kFetchWaitMs = 500;
constexpr std::int32_t kFetchResponseBytes = 2 * kMiB;
constexpr std::size_t kDecompressedBytesMax = 1024 * kMiB;
constexpr int kResponseWaitMs = 100;
constexpr auto kMetadataPause = std::chrono::milliseconds(100);

}  // namespace

void RecordFetcher::add(const TopicPartition& partition, std::int64_t first, std::int64_t end) {
  cursors_[partition] = {.next = first, .end = end};
  sink_.advance(partition, first);
}

void RecordFetcher::keep_only(const PartitionSet& partitions) {
  // A response in flight could skip records if its partition is added again at a lower offset.
  if (std::erase_if(cursors_, [&](const auto& each) { return !partitions.contains(each.first); }) > 0)
    links_.clear();
}

void RecordFetcher::switch_to(const TopicPartition& partition, std::int64_t first, std::int64_t end,
                              const TopicMap& topic) {
  std::erase_if(links_, [](const auto& each) { return each.second.response_due.has_value(); });
  cursors_.clear();
  out_of_range_.clear();
  add(partition, first, end);
  topic_ids_[partition.topic] = topic.topic_id;
  topic_names_[topic.topic_id] = partition.topic;
  if (const client::Node* const leader = topic.leader(partition.index))
    cursors_[partition].leader = leader->address;
}

bool RecordFetcher::at_end() const {
  return std::ranges::all_of(cursors_, [](const auto& each) { return each.second.next >= each.second.end; });
}

Status RecordFetcher::poll() {
  session_.renew();
  if (Status found = find_missing_leaders(); !found) return found;
  send_fetches();
  receive_fetches();
  if (Status reset = reset_out_of_range(); !reset) return reset;
  return std::exchange(status_, {});
}

void RecordFetcher::fail_partition(Cursor& cursor, const Error& error) {
  cursor.leader.clear();
  if (!cursor.deadline) cursor.deadline = session_.deadline();
  if (!is_transient(error)) {
    status_ = std::unexpected(error);
  } else if (status_ && Deadline::clock::now() >= *cursor.deadline) {
    status_ = fail(Errc::timeout, error.message);
  }
}

void RecordFetcher::fail_leader(const std::string& address, const Error& error) {
  for (auto& [partition, cursor] : cursors_) {
    if (cursor.leader == address && cursor.next < cursor.end) fail_partition(cursor, error);
  }
  session_.avoid(address);
  links_.erase(address);
}

Status RecordFetcher::find_missing_leaders() {
  PartitionSet missing;
  for (const auto& [partition, cursor] : cursors_) {
    if (cursor.leader.empty() && cursor.next < cursor.end) missing.insert(partition);
  }
  if (missing.empty() || Deadline::clock::now() < metadata_due_) return {};
  const auto leaders = session_.leaders(topics_in(missing));
  if (!leaders) return std::unexpected(leaders.error());
  metadata_due_ = Deadline::clock::now() + kMetadataPause;
  for (const auto& [name, topic] : *leaders) {
    if (topic_ids_.try_emplace(name, topic.topic_id).first->second != topic.topic_id)
      return fail(
          Errc::not_found,
          fmt::format("topic {} was deleted and created again. Run the command again to read it", name));
    topic_names_[topic.topic_id] = name;
  }
  for (const TopicPartition& partition : missing) {
    if (const auto address = leader_address(*leaders, partition)) {
      cursors_[partition].leader = *address;
    } else {
      fail_partition(cursors_[partition], address.error());
      session_.change_node();
    }
  }
  return {};
}

void RecordFetcher::send_fetches() {
  std::map<std::string, std::vector<Cursors::const_pointer>> by_leader;
  for (const auto& each : cursors_) {
    const Cursor& cursor = each.second;
    if (!cursor.leader.empty() && cursor.next < cursor.end) by_leader[cursor.leader].push_back(&each);
  }
  for (auto& [address, partitions] : by_leader) {
    if (const Status sent = send_fetch(address, std::move(partitions)); !sent)
      fail_leader(address, sent.error());
  }
}

Status RecordFetcher::send_fetch(const std::string& address, std::vector<Cursors::const_pointer> partitions) {
  session_.renew();
  if (!links_.contains(address)) {
    auto opened = session_.connect(address);
    if (!opened) return std::unexpected(opened.error());
    links_.emplace(address, LeaderLink{std::move(*opened)});
  }
  LeaderLink& link = links_.at(address);
  if (link.response_due) return {};
  // The leader fills a response in request order, so the rotation keeps a busy partition from starving
  // others.
  std::ranges::rotate(partitions,
                      partitions.begin() + static_cast<std::ptrdiff_t>(link.requests++ % partitions.size()));
  std::vector<wire::FetchRequest::Partition> entries;
  entries.reserve(partitions.size());  // `topics` points into it
  std::vector<wire::FetchRequest::Topic> topics;
  for (const auto* each : partitions) {
    entries.push_back({.partition = each->first.index,
                       .fetch_offset = each->second.next,
                       .partition_max_bytes = kFetchResponseBytes});
    if (topics.empty() || topics.back().topic != each->first.topic)
      topics.push_back({.topic = each->first.topic, .topic_id = topic_ids_.at(each->first.topic)});
    topics.back().partitions = std::span(entries).last(topics.back().partitions.size() + 1);
  }
  link.connection.set_deadline(session_.request_deadline());
  link.response_due = session_.request_deadline() + std::chrono::milliseconds(kFetchWaitMs);
  return link.connection.send(wire::FetchRequest{.max_wait_ms = kFetchWaitMs,
                                                 .min_bytes = 1,
                                                 .max_bytes = kFetchResponseBytes,
                                                 .isolation_level = static_cast<std::int8_t>(isolation_),
                                                 .topics = topics},
                              kFetchByTopicId);
}

void RecordFetcher::receive_fetches() {
  std::vector<std::string> addresses;
  std::vector<pollfd> sockets;
  for (const auto& [address, link] : links_) {
    if (!link.response_due) continue;
    addresses.push_back(address);
    sockets.push_back({.fd = link.connection.socket()->fd(), .events = POLLIN, .revents = 0});
  }
  if (::poll(sockets.data(), sockets.size(), kResponseWaitMs) < 0) return;
  for (std::size_t i = 0; i < sockets.size(); ++i) {
    LeaderLink& link = links_.at(addresses[i]);
    const bool readable = sockets[i].revents != 0;
    if (!readable && Deadline::clock::now() < *link.response_due) continue;
    session_.renew();  // the sink may have blocked
    link.connection.set_deadline(readable ? session_.request_deadline() : *link.response_due);
    if (const Status received = receive_fetch(link); !received) fail_leader(addresses[i], received.error());
  }
}

Status RecordFetcher::receive_fetch(LeaderLink& link) {
  link.response_due.reset();
  const auto reply = link.connection.receive<wire::FetchResponse>();
  if (!reply) return std::unexpected(reply.error());
  if (reply->message.error_code != wire::ErrorCode::none)
    return std::unexpected(server_error("cannot fetch records", reply->message.error_code, ""));
  session_.note_throttle(reply->message.throttle_time_ms);
  for (const auto& topic : reply->message.responses) {
    const std::string name = topic.topic.empty() ? topic_names_[topic.topic_id] : std::string(topic.topic);
    for (const auto& fetched : topic.partitions) {
      const auto found = cursors_.find({name, fetched.partition_index});
      if (found == cursors_.end()) continue;
      auto& [partition, cursor] = *found;
      if (fetched.error_code == wire::ErrorCode::offset_out_of_range) {
        out_of_range_[partition] = cursor.next;
      } else if (fetched.error_code != wire::ErrorCode::none) {
        fail_partition(cursor, leader_error("cannot read partition " + partition.text(), fetched.error_code));
      } else if (const Status delivered = deliver(partition, cursor, fetched); !delivered) {
        fail_partition(cursor, delivered.error());
      }
    }
  }
  return {};
}

Status RecordFetcher::deliver(const TopicPartition& partition, Cursor& cursor,
                              const wire::FetchResponse::Partition& fetched) {
  const auto unreadable = [&](Errc code) {
    return fail(
        code,
        fmt::format("the record batch at offset {} of {} {}. To skip it, start at a later offset",
                    cursor.next, partition.text(),
                    code == Errc::too_large ? "is larger than 1 GiB after decompression" : "is corrupt"));
  };
  const auto advance = [&](std::int64_t offset) {
    if (std::min(offset, cursor.end) <= cursor.next) return;
    cursor.next = std::min(offset, cursor.end);
    sink_.advance(partition, cursor.next);
  };
  cursor.deadline.reset();
  wire::BatchIterator batches(fetched.records.bytes);
  client::AbortedBatches aborted(fetched);
  while (const auto batch = batches.next()) {
    if (cursor.next >= cursor.end) return {};
    if (!batch->crc_valid()) return unreadable(Errc::corruption);
    const bool is_aborted = isolation_ == Isolation::read_committed && aborted.next_is_aborted(*batch);
    if (!is_aborted && !batch->control() && batch->record_count() > 0) {
      const auto bytes = decompressed_.of(*batch, kDecompressedBytesMax);
      if (!bytes) return unreadable(bytes.error());
      wire::RecordIterator records(*bytes, batch->record_count());
      while (const auto record = records.next()) {
        const std::int64_t offset = batch->base_offset() + record->offset_delta;
        if (offset < cursor.next || offset >= cursor.end) continue;
        const std::int64_t timestamp = batch->log_append_time()
                                           ? batch->max_timestamp()
                                           : batch->base_timestamp() + record->timestamp_delta;
        if (!sink_.take({partition, offset, timestamp, *record})) return {};
        advance(offset + 1);
      }
      if (records.failed()) return unreadable(Errc::corruption);
    }
    advance(batch->next_offset());
  }
  if (batches.end_reason() == Errc::ok || batches.end_reason() == Errc::torn) return {};
  return unreadable(Errc::corruption);
}

Status RecordFetcher::reset_out_of_range() {
  session_.renew();
  const auto offsets = clamp_offsets(session_, std::exchange(out_of_range_, {}));
  if (!offsets) return std::unexpected(offsets.error());
  for (const auto& [partition, offset] : *offsets) {
    Cursor& cursor = cursors_.at(partition);
    if (offset == cursor.next) {
      fail_partition(cursor, {Errc::not_leader,
                              fmt::format("offset {} of {} is not available", offset, partition.text())});
      continue;
    }
    fmt::print(stderr,
               "esctl: offset {} of {} is out of range, probably because records were deleted. Continuing at "
               "offset {}\n",
               cursor.next, partition.text(), offset);
    // A partition that has become shorter may never reach the former end.
    add(partition, offset, offset < cursor.next && cursor.end != INT64_MAX ? offset : cursor.end);
  }
  return {};
}

}  // namespace esc::esctl
