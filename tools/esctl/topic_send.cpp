// topic send: one event, with headers, binary or without a value.
#include <fmt/format.h>
#include <openssl/evp.h>

#include <algorithm>
#include <iostream>
#include <iterator>
#include <thread>

#include "cluster_client.h"
#include "commands.h"
#include "esc/base/text.h"
#include "esc/base/wall_clock.h"
#include "esc/client/partitioner.h"
#include "esc/client/remedy.h"
#include "esc/wire/api/init_producer_id.h"
#include "esc/wire/record_batch.h"
#include "json.h"
#include "outcome.h"

namespace esc::esctl {

namespace {

using Content = std::optional<std::string>;  // nothing: null

constexpr std::size_t kEventBytesExtra = 1024;  // lengths and times
constexpr auto kSendPause = std::chrono::milliseconds(50);

struct NewEvent {
  Content key;
  Content value;
  std::vector<std::pair<std::string, Content>> headers;
};

Result<std::string> decoded(const TopicSendOptions& event, const std::string& text) {
  if (!event.base64) return text;
  std::string bytes(text.size() / 4 * 3 + 3, '\0');
  const int length =
      EVP_DecodeBlock(reinterpret_cast<unsigned char*>(bytes.data()),
                      reinterpret_cast<const unsigned char*>(text.data()), static_cast<int>(text.size()));
  const std::size_t padding = text.ends_with("==") ? 2 : text.ends_with('=') ? 1 : 0;
  if (length < 0 || std::cmp_less(length, padding))
    return fail(Errc::invalid_argument, fmt::format("'{}' is not valid base64", shown(text)));
  bytes.resize(static_cast<std::size_t>(length) - padding);
  return bytes;
}

Result<NewEvent> read_event(const TopicSendOptions& event) {
  NewEvent read;
  if (event.key) {
    auto key = decoded(event, *event.key);
    if (!key) return std::unexpected(key.error());
    read.key = std::move(*key);
  }
  if (event.value) {
    auto value = decoded(event, *event.value);
    if (!value) return std::unexpected(value.error());
    read.value = std::move(*value);
  } else if (!event.tombstone) {
    read.value.emplace(std::istreambuf_iterator<char>(std::cin), std::istreambuf_iterator<char>());
  }
  for (const std::string& header : event.headers) {
    const std::size_t equals = header.find('=');
    Content content;
    if (equals != std::string::npos) {
      auto value = decoded(event, header.substr(equals + 1));
      if (!value) return std::unexpected(value.error());
      content = std::move(*value);
    }
    read.headers.emplace_back(header.substr(0, equals), std::move(content));
  }
  return read;
}

wire::NullableBytes content_view(const Content& content) {
  if (!content) return std::nullopt;
  return as_bytes(*content);
}

// What is sent again is recognised by the producer's number, so it is stored once. `room` has the bytes.
ByteView encode_event(const NewEvent& event, const wire::BatchOptions& producer,
                      std::vector<std::byte>& room) {
  std::size_t bytes = kEventBytesExtra + event.key.value_or("").size() + event.value.value_or("").size();
  std::vector<wire::Header> headers;
  for (const auto& [name, content] : event.headers) {
    bytes += kEventBytesExtra + name.size() + content.value_or("").size();
    headers.push_back({name, content_view(content)});
  }
  room.resize(bytes);
  wire::BatchBuilder builder(room, producer);
  (void)builder.append(wall_ms(), content_view(event.key), content_view(event.value), headers);
  return builder.finish();
}

Result<wire::BatchOptions> new_producer(const Options& options, Deadline deadline) {
  auto client = connect_any(options.addresses(), deadline);
  if (!client) return std::unexpected(client.error());
  const auto reply = client->call<wire::InitProducerIdResponse>(wire::InitProducerIdRequest{});
  if (!reply) return std::unexpected(reply.error());
  if (reply->message.error_code != wire::ErrorCode::none)
    return std::unexpected(server_error("cannot get a producer id", reply->message.error_code, ""));
  return wire::BatchOptions{.producer_id = reply->message.producer_id,
                            .producer_epoch = reply->message.producer_epoch,
                            .base_sequence = 0};
}

// Makes one attempt to produce the batch. Connection errors are treated as transient, like a leader election.
Result<Produced> try_to_send(const TopicMap& leaders, const ProduceTarget& target, ByteView batch,
                             Deadline deadline) {
  const client::Node* const leader = leaders.leader(target.partition);
  if (leader == nullptr)
    return fail(Errc::timeout, fmt::format("partition {} has no leader", target.partition));
  auto client = connect_to(leader->address, deadline);
  if (!client) return std::unexpected(client.error());
  return produce(*client, target, batch);
}

Result<std::int32_t> choose_partition(const TopicSendOptions& event, const NewEvent& read,
                                      const TopicMap& leaders) {
  const auto partitions = static_cast<std::int32_t>(std::max<std::size_t>(leaders.leaders.size(), 1));
  if (event.partition && *event.partition >= partitions)
    return fail(Errc::not_found, fmt::format("no such partition: topic {} has {} partitions, numbered from 0",
                                             event.name, partitions));
  if (event.partition) return *event.partition;
  return read.key ? client::partition_of(*read.key, partitions)
                  : static_cast<std::int32_t>(wall_ms() % partitions);
}

void print_sent(const Options& options, const std::string& topic, std::int32_t partition,
                std::int64_t offset) {
  if (options.output == Output::json) {
    Json json = Json::object();
    json.set("topic", topic).set("partition", partition).set("offset", offset);
    fmt::print("{}\n", json.text());
  } else {
    fmt::print("Stored in partition {} at offset {}.\n", partition, offset);
  }
}

}  // namespace

Status topic_send(const Options& options, const TopicSendOptions& event) {
  const auto read = read_event(event);
  if (!read) return std::unexpected(read.error());
  const Deadline deadline = options.deadline();
  auto leaders = find_leaders(options.addresses(), event.name, deadline);
  if (!leaders) return std::unexpected(leaders.error());
  const auto partition = choose_partition(event, *read, *leaders);
  if (!partition) return std::unexpected(partition.error());
  const auto producer = new_producer(options, deadline);
  if (!producer) return std::unexpected(producer.error());
  std::vector<std::byte> room;
  const ByteView batch = encode_event(*read, *producer, room);
  const ProduceTarget target{
      .topic = event.name, .partition = *partition, .timeout_ms = options.timeout_ms()};
  while (true) {
    const auto sent = try_to_send(*leaders, target, batch, deadline);
    if (sent && sent->error == wire::ErrorCode::none) {
      print_sent(options, event.name, *partition, sent->base_offset);
      return {};
    }
    if (sent && !client::passes(sent->error))
      return std::unexpected(server_error("cannot produce to topic " + event.name, sent->error, ""));
    if (std::chrono::steady_clock::now() >= deadline) {
      const std::string why = sent ? std::string(wire::to_string(sent->error)) : sent.error().message;
      return fail(
          Errc::timeout,
          why + ". The record may or may not have been stored. Check the topic before you produce it again");
    }
    std::this_thread::sleep_for(kSendPause);
    auto now = find_leaders(options.addresses(), event.name, deadline);
    if (now) leaders = std::move(now);
  }
}

}  // namespace esc::esctl
