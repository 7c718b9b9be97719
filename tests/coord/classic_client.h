// A consumer of the classic protocol, as far as a coordinator that assigns the partitions sees it.
#pragma once

#include <string>
#include <string_view>

#include "consumer_world.h"

namespace esc::coord::test {

template <std::integral T>
void put(std::string& bytes, T value) {
  bytes.resize(bytes.size() + sizeof value);
  store_be(reinterpret_cast<std::byte*>(bytes.data() + bytes.size() - sizeof value), value);
}

// ConsumerProtocolSubscription, version 1.
inline std::string subscription(std::string_view topic, const Partitions& owned) {
  std::string bytes;
  put(bytes, std::int16_t{1});
  put(bytes, std::int32_t{1});
  put(bytes, static_cast<std::int16_t>(topic.size()));
  bytes += topic;
  put(bytes, std::int32_t{-1});
  put(bytes, static_cast<std::int32_t>(owned.empty() ? 0 : 1));
  if (owned.empty()) return bytes;
  put(bytes, static_cast<std::int16_t>(topic.size()));
  bytes += topic;
  put(bytes, static_cast<std::int32_t>(owned.size()));
  for (const TopicPartition& each : owned) put(bytes, each.index);
  return bytes;
}

// ConsumerProtocolAssignment of one topic, as a classic leader writes it.
inline std::string assignment(std::string_view topic, const std::vector<std::int32_t>& partitions) {
  std::string bytes;
  put(bytes, std::int16_t{1});
  put(bytes, std::int32_t{1});
  put(bytes, static_cast<std::int16_t>(topic.size()));
  bytes += topic;
  put(bytes, static_cast<std::int32_t>(partitions.size()));
  for (const std::int32_t each : partitions) put(bytes, each);
  put(bytes, std::int32_t{-1});
  return bytes;
}

// The partitions of the only topic in it.
inline std::vector<std::int32_t> read(ByteView bytes) {
  std::vector<std::int32_t> partitions;
  if (bytes.size() < 8 || load_be<std::int32_t>(bytes.data() + 2) == 0) return partitions;
  const auto name = static_cast<std::size_t>(load_be<std::int16_t>(bytes.data() + 6));
  const std::byte* at = bytes.data() + 8 + name;
  for (std::int32_t left = load_be<std::int32_t>(at); left > 0; --left)
    partitions.push_back(load_be<std::int32_t>(at += 4));
  return partitions;
}

struct Classic {
  std::string id;
  std::optional<std::string> instance;
  std::int32_t generation = -1;
  std::vector<std::int32_t> owned;
  bool cooperative = false;  // says what it owns when it joins, instead of giving up everything
  Token joining = 0;
  Token syncing = 0;
};

struct MixedWorld : ConsumerWorld {
  using ConsumerWorld::ConsumerWorld;

  [[nodiscard]] JoinOptions join_options(const Classic& client) const {
    Partitions owned;
    for (const std::int32_t each : client.owned) owned.push_back({topics.find("orders")->id, each});
    return {.member = client.id,
            .instance = client.instance,
            .protocols = {{"range", subscription("orders", client.cooperative ? owned : Partitions())}}};
  }
  // Joins and syncs, or goes on with that; in a classic group the leader deals out the four partitions in
  // turn.
  ErrorCode rejoin(Classic& client) {
    if (client.joining == 0 && client.syncing == 0) {
      if (client.id.empty() && !client.instance) client.id = new_id("g", join_options(client));
      client.joining = join("g", join_options(client));
    }
    if (client.joining != 0) {
      if (!answered(client.joining)) return ErrorCode::rebalance_in_progress;
      const Response& joined = answer(std::exchange(client.joining, 0));
      if (joined.code == ErrorCode::unknown_member_id) client.id.clear();
      if (joined.code != ErrorCode::none) return joined.code;
      client.id = joined.member_id;
      client.generation = joined.generation;
      client.syncing = sync("g", client.id, client.generation, deal(joined.members), client.instance);
    }
    if (!answered(client.syncing)) return ErrorCode::rebalance_in_progress;
    const Response& synced = answer(std::exchange(client.syncing, 0));
    if (synced.code == ErrorCode::none) client.owned = read(synced.assignment);
    return synced.code;
  }
  static std::map<std::string, std::string> deal(const std::vector<Response::Joined>& members) {
    std::map<std::string, std::string> assigned;
    for (std::size_t m = 0; m < members.size(); ++m) {
      std::vector<std::int32_t> share;
      for (std::size_t p = m; p < 4; p += members.size()) share.push_back(static_cast<std::int32_t>(p));
      assigned[members[m].id] = test::assignment("orders", share);
    }
    return assigned;
  }
  // As clients do: a heartbeat, and joining again when it says so.
  ErrorCode beat(Classic& client) {
    if (client.joining != 0 || client.syncing != 0) return rejoin(client);
    const ErrorCode said = heartbeat("g", client.id, client.generation, client.instance);
    return said == ErrorCode::none ? said : rejoin(client);
  }
  using ConsumerWorld::beat;
};

}  // namespace esc::coord::test
