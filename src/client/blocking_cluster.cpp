#include "esc/client/blocking_cluster.h"

#include <algorithm>
#include <optional>

namespace esc::client {

namespace {

using Clock = std::chrono::steady_clock;

}  // namespace

Result<Reply<wire::MetadataResponse>> metadata_of(BlockingClient& client,
                                                  std::span<const std::string> topics) {
  std::vector<wire::MetadataRequest::Topic> wanted;
  for (const std::string& topic : topics) wanted.push_back({.name = topic});
  wire::MetadataRequest request;
  request.topics = wire::Array<wire::MetadataRequest::Topic>(wanted.data(), wanted.size());
  request.allow_auto_topic_creation = false;
  request.include_dedup_id = !topics.empty();
  return client.call<wire::MetadataResponse>(request);
}

template <class Use>
Status BlockingCluster::visit(Deadline deadline, Use use) {
  Error last{Errc::invalid_argument, "no address was given"};
  const std::vector<std::string> addresses = contacts_.in_order(addresses_, Clock::now());
  for (std::size_t i = 0; i < addresses.size(); ++i) {
    const auto now = Clock::now();
    const auto part = (std::max(deadline, now) - now) / static_cast<std::int64_t>(addresses.size() - i);
    auto client = BlockingClient::connect(addresses[i], client_program_, now + part, now + part);
    const Status used = client ? use(*client) : std::unexpected(client.error());
    if (used) return used;
    last = used.error();
    contacts_.avoid(addresses[i], Clock::now());
  }
  return std::unexpected(std::move(last));
}

Result<BlockingClient> BlockingCluster::any(Deadline deadline) {
  const bool choice = contacts_.in_order(addresses_, Clock::now()).size() > 1;
  std::optional<BlockingClient> found;
  const Status visited = visit(deadline, [&](BlockingClient& client) -> Status {
    bool lost = false;
    if (choice) {
      const auto metadata = metadata_of(client, {});
      if (!metadata) return std::unexpected(metadata.error());
      contacts_.update_from_metadata(metadata->message);
      lost = metadata->message.controller_id < 0;
    }
    found.emplace(std::move(client));
    if (lost) return fail(Errc::not_leader, found->address() + " reports no controller");
    return {};
  });
  if (!found) return std::unexpected(visited.error());
  found->set_deadline(deadline);
  return std::move(*found);
}

Result<BlockingClient> BlockingCluster::controller(Deadline deadline) {
  auto found = any(deadline);
  if (!found) return found;
  const auto metadata = metadata_of(*found, {});
  if (!metadata) return std::unexpected(metadata.error());
  const std::string address = address_in(metadata->message, metadata->message.controller_id);
  if (address.empty() || address == found->address()) return found;
  return BlockingClient::connect(address, client_program_, deadline, deadline);
}

Result<TopicMap> BlockingCluster::look(BlockingClient& client, const std::string& topic) {
  const auto metadata = metadata_of(client, {&topic, 1});
  if (!metadata) return std::unexpected(metadata.error());
  contacts_.update_from_metadata(metadata->message);
  if (metadata->message.topics.size() != 1)
    return fail(Errc::corruption, client.address() + " returned no metadata for topic " + topic);
  return map_of(metadata->message, metadata->message.topics[0]);
}

Result<TopicMap> BlockingCluster::find_topic(std::string_view topic, Deadline deadline, View view) {
  const std::string name(topic);
  auto client = any(deadline);
  if (!client) return std::unexpected(client.error());
  auto found = look(*client, name);
  if (!found || found->error != wire::ErrorCode::none || found->complete() || view == View::of_one)
    return found;
  contacts_.avoid(client->address(), Clock::now());
  // Errors are ignored, because the caller can see which leaders are still missing.
  (void)visit(deadline, [&](BlockingClient& other) -> Status {
    const auto seen = look(other, name);
    if (!seen) return std::unexpected(seen.error());
    found->add(*seen);
    if (found->complete()) return {};
    return fail(Errc::not_leader, other.address() + " reports partitions without a leader");
  });
  return found;
}

}  // namespace esc::client
