// The cluster as HTTP requests see it: Kafka's protocol to the brokers of any node, so that rules, limits and
// errors are those of every client.
//
// Connections are lent, one request at a time each, and kept for the next one. What passes by itself while a
// cluster elects or starts is waited for, and asked again: so a request does no harm when it comes twice.
// Threading: the server's thread.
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

// Whom to ask.
struct Place {
  enum class Kind : std::uint8_t { any, node, leader, coordinator };
  Kind kind = Kind::any;
  std::string name{};       // topic or consumer group, as clients are told it
  std::int32_t number = 0;  // partition or node
  std::string address{};    // of a node; empty: as the metadata say
  bool changes = false;     // who asks has to know whether it may have been done

  [[nodiscard]] static Place any_node() { return {}; }
  // For what is done once, and refused the second time.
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
};

// Of an answer about one thing, by the list that it stands in.
[[nodiscard]] wire::ErrorCode code_of_one(const auto& answered) {
  return answered.size() == 1 ? answered[0].error_code : wire::ErrorCode::unknown_server_error;
}
// Of one partition, by the list of topics.
[[nodiscard]] wire::ErrorCode code_of_partition(const auto& topics) {
  return topics.size() == 1 ? code_of_one(topics[0].partitions) : wire::ErrorCode::unknown_server_error;
}

class Kafka {
 public:
  static constexpr Nanos kTimeout = 10 * kSecond;  // with a cluster that elects or starts

  // Given back with the end of its life.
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

  // Brokers authorize each request for `caller`. The connector outlives this object.
  explicit Kafka(Connector& connector, Caller caller = {},
                 std::shared_ptr<LinkPool> pool = std::make_shared<LinkPool>());
  Kafka(const Kafka&) = delete;
  Kafka& operator=(const Kafka&) = delete;

  // Asks until the answer is one that stays, or the patience is over. `code_of` finds the error in it.
  template <class Response, class Request>
  [[nodiscard]] Task<Outcome<client::Reply<Response>>> ask(
      Place place, const Request& request, std::function<wire::ErrorCode(const Response&)> code_of,
      std::int16_t newest = INT16_MAX, Nanos response_within = kTimeout) {
    TypedKafkaCall<Request, Response> call(request, std::move(code_of));
    Outcome<void> outcome = co_await perform(place, call, newest, response_within);
    if (!outcome) co_return std::unexpected(std::move(outcome.error()));
    co_return std::move(call.reply);
  }
  // Of an answer that has no error of its own.
  template <class Response, class Request>
  [[nodiscard]] Task<Outcome<client::Reply<Response>>> ask(Place place, const Request& request) {
    return ask<Response>(std::move(place), request, nullptr);
  }

  // Nodes, and the topics that are named, with what the user may do there; all of them without `topics`.
  // Those that are missing are created if the request and the configuration allow it.
  [[nodiscard]] Task<Outcome<client::Reply<wire::MetadataResponse>>> metadata(
      const std::vector<std::string>* topics, bool may_create = false);
  // One that exists.
  [[nodiscard]] Task<Outcome<client::Reply<wire::MetadataResponse>>> metadata_of(const std::string& topic,
                                                                                 bool may_create = false);

  // For those who know whom to ask. One try.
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
  [[nodiscard]] Task<Outcome<Lease>> any();
  // For one second, any() prefers the other nodes.
  void avoid(const std::string& address);
  [[nodiscard]] Task<Outcome<std::string>> address_of(const Place& place);
  [[nodiscard]] Task<Outcome<std::string>> leader_of(const Place& place);
  [[nodiscard]] Task<Outcome<std::string>> coordinator_of(const Place& place);
  // Of a request that was sent.
  [[nodiscard]] static ApiError broken(const Error& error);

  Connector& connector_;
  const Caller caller_;
  const std::shared_ptr<LinkPool> pool_;
  client::Contacts contacts_;
  std::string asked_;  // by any()
};

}  // namespace esc::async_client
