// The Kafka client through which HTTP handlers reach the brokers. Because the handlers use the Kafka
// protocol, they are subject to the same ACLs, limits and errors as any other client.
//
// Each request borrows a connection from a pool. The client retries after transient errors, such as those
// during an election, so requests must be safe to send twice. Threading: the HTTP server's thread.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "esc/async_client/api_error.h"
#include "esc/async_client/connector.h"
#include "esc/async_client/kafka_link.h"
#include "esc/async_client/link_pool.h"
#include "esc/async_client/names.h"
#include "esc/base/units.h"
#include "esc/client/cluster.h"
#include "esc/client/remedy.h"
#include "esc/wire/api/metadata.h"

namespace esc::async_client {

// The destination of a request: any node, a specific node, a partition leader or a coordinator.
struct Place {
  enum class Kind : std::uint8_t { any, node, leader, coordinator, transaction_coordinator };
  Kind kind = Kind::any;
  std::string name{};       // the topic, consumer group or transactional id; also used in error messages
  std::int32_t number = 0;  // the partition index or node id
  std::string address{};    // the node's address; empty to look it up in the metadata
  // True if the request is not idempotent. A retry of such a request can fail just because an earlier attempt
  // succeeded, so a failure does not prove that nothing changed. Kafka::ask() reports the failure as
  // kUnknownOutcome if any attempt may have been applied.
  bool changes = false;

  [[nodiscard]] static Place any_node() { return {}; }
  // Selects any node, for a change that fails when it is repeated, such as creating a topic. `what` names the
  // resource in error messages.
  [[nodiscard]] static Place to_change(std::string what) {
    return {.name = std::move(what), .changes = true};
  }
  [[nodiscard]] static Place node(std::int32_t id) { return {.kind = Kind::node, .number = id}; }
  [[nodiscard]] static Place at(std::string address) {
    return {.kind = Kind::node, .address = std::move(address)};
  }
  [[nodiscard]] static Place leader(std::string_view topic, std::int32_t partition) {
    return {.kind = Kind::leader, .name = std::string(topic), .number = partition};
  }
  [[nodiscard]] static Place coordinator(std::string_view group) {
    return {.kind = Kind::coordinator, .name = std::string(group)};
  }
  [[nodiscard]] static Place transaction_coordinator(std::string_view id) {
    return {.kind = Kind::transaction_coordinator, .name = std::string(id)};
  }
};

// Returns the error code of a result list that should have exactly one entry.
[[nodiscard]] wire::ErrorCode code_of_one(const auto& answered) {
  return answered.size() == 1 ? answered[0].error_code : wire::ErrorCode::unknown_server_error;
}
// Returns the error code of a topic list that should have exactly one partition.
[[nodiscard]] wire::ErrorCode code_of_partition(const auto& topics) {
  return topics.size() == 1 ? code_of_one(topics[0].partitions) : wire::ErrorCode::unknown_server_error;
}

class Kafka {
 public:
  static constexpr Nanos kTimeout = 10 * kSecond;  // how long ask() retries

  // A borrowed connection. The destructor returns it to the pool.
  class Lease {
   public:
    Lease(Kafka& kafka, std::unique_ptr<KafkaLink> link);
    Lease(Lease&& other) noexcept
        : kafka_(std::exchange(other.kafka_, nullptr)), link_(std::move(other.link_)) {}
    Lease& operator=(Lease&&) = delete;
    ~Lease();
    KafkaLink* operator->() const { return link_.get(); }

   private:
    friend class Kafka;
    Kafka* kafka_;
    std::unique_ptr<KafkaLink> link_;  // null while Kafka opens it
  };

  // Creates a client whose requests have the permissions of `caller`. The connector must outlive this object.
  explicit Kafka(Connector& connector, Caller caller = {},
                 std::shared_ptr<LinkPool> pool = std::make_shared<LinkPool>());
  Kafka(const Kafka&) = delete;
  Kafka& operator=(const Kafka&) = delete;

  // Sends the request, and retries after transient errors for up to kTimeout. `code_of` extracts the error
  // code from a response. A returned response can still contain an error code, which the caller must check.
  // `newest` is the highest API version to use.
  template <class Response, class Request>
  [[nodiscard]] Task<Outcome<client::Reply<Response>>> ask(
      Place place, const Request& request, std::function<wire::ErrorCode(const Response&)> code_of,
      std::int16_t newest = INT16_MAX, Nanos response_within = kTimeout) {
    TypedKafkaCall<Request, Response> call(request, std::move(code_of));
    Outcome<void> outcome = co_await perform(place, call, newest, response_within);
    if (!outcome) co_return std::unexpected(std::move(outcome.error()));
    co_return std::move(call.reply);
  }
  // Like the overload above, for a response without an error code.
  template <class Response, class Request>
  [[nodiscard]] Task<Outcome<client::Reply<Response>>> ask(Place place, const Request& request) {
    return ask<Response>(std::move(place), request, nullptr);
  }

  // Returns the metadata of the brokers and of the given topics, including each topic's authorized
  // operations. A null `topics` selects all topics. Missing topics are created if both `may_create` and the
  // broker's configuration allow it.
  [[nodiscard]] Task<Outcome<client::Reply<wire::MetadataResponse>>> metadata(
      const std::vector<std::string>* topics, bool may_create = false);
  // Returns the metadata of one topic. Fails if the topic does not exist.
  [[nodiscard]] Task<Outcome<client::Reply<wire::MetadataResponse>>> metadata_of(const std::string& topic,
                                                                                 bool may_create = false);

  // Borrows a connection to the broker at `address`, without retries.
  [[nodiscard]] Task<Outcome<Lease>> connect(std::string address);
  [[nodiscard]] Task<void> pause(Nanos time);
  [[nodiscard]] boost::asio::io_context& context() { return connector_.context(); }
  [[nodiscard]] const Caller& caller() const { return caller_; }
  [[nodiscard]] Connector& connector() { return connector_; }

 private:
  static constexpr Nanos kRetryPause = 30 * kMillisecond;

  // The retry loop of ask().
  [[nodiscard]] Task<Outcome<void>> perform(const Place& place, KafkaCall& call, std::int16_t newest,
                                            Nanos response_within);
  [[nodiscard]] Task<Outcome<Lease>> find(const Place& place);
  // Borrows a connection to the local broker. Uses another node while the local broker is isolated or does
  // not accept clients.
  [[nodiscard]] Task<Outcome<Lease>> any();
  // Makes any() avoid the node at `address` for one second.
  void avoid(const std::string& address);
  [[nodiscard]] Task<Outcome<std::string>> address_of(const Place& place);
  [[nodiscard]] Task<Outcome<std::string>> leader_of(const Place& place);
  [[nodiscard]] Task<Outcome<std::string>> coordinator_of(const Place& place);
  // Converts an error of KafkaLink::perform().
  [[nodiscard]] static ApiError broken(const Error& error);

  Connector& connector_;
  const Caller caller_;
  const std::shared_ptr<LinkPool> pool_;
  client::Contacts contacts_;
  std::string asked_;  // the address that any() selected last
};

}  // namespace esc::async_client
