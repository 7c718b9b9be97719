// A Kafka client of the source or of the local cluster, with one connection per broker. It does not retry.
//
// Threading: one coroutine at a time.
#pragma once

#include <map>
#include <span>
#include <string>
#include <vector>

#include "context.h"
#include "esc/client/reply.h"
#include "esc/client/server_kind.h"
#include "esc/wire/api/metadata.h"

namespace esc::mirror {

using client::Reply;
using Metadata = Reply<wire::MetadataResponse>;

// A partition of the source or of the local cluster.
struct Place {
  const CopiedTopic* topic = nullptr;
  std::int32_t index = 0;
  std::int32_t leader_epoch = -1;
};

struct ListedOffset {
  wire::ErrorCode code = wire::ErrorCode::unknown_server_error;  // stays if the response omits the partition
  std::int64_t offset = -1;
};

enum class OffsetKind : std::uint8_t { log_start, last_stable, high_watermark };

// Looks up topics and leaders in a Metadata response, which must outlive this object.
class Leaders {
 public:
  explicit Leaders(const wire::MetadataResponse& metadata);

  // Returns null if the response lacks the topic.
  [[nodiscard]] const wire::MetadataResponse::Topic* topic(std::string_view name) const;
  [[nodiscard]] std::size_t brokers() const { return addresses_.size(); }
  struct Leader {
    std::string_view address;  // empty if the partition has no leader
    std::int32_t epoch = -1;
  };
  [[nodiscard]] Leader of(std::string_view topic, std::int32_t index) const;

 private:
  std::map<std::int32_t, std::string> addresses_;  // by node id
  std::map<std::string_view, const wire::MetadataResponse::Topic*> topics_;
  std::map<std::pair<std::string_view, std::int32_t>, const wire::MetadataResponse::Partition*> partitions_;
};

class Cluster {
 public:
  enum class Side : std::uint8_t { local, source };
  static constexpr Nanos kTimeout = 60 * kSecond;
  // A broker that has lost power closes no connection, and holds a round for this time.
  static constexpr Nanos kSourceTimeout = 15 * kSecond;
  static inline const std::string kThisNode;  // the address of this node, for the local cluster

  Cluster(MirrorContext& context, Side side);

  [[nodiscard]] Task<Status> perform(const std::string& address, async_client::KafkaCall& call,
                                     Nanos time_limit, std::int16_t newest);
  template <class Response, class Request>
  [[nodiscard]] Task<Result<Reply<Response>>> ask(const std::string& address, const Request& request,
                                                  std::int16_t newest = INT16_MAX) {
    async_client::TypedKafkaCall<Request, Response> call(request);
    const Nanos time_limit = side_ == Side::source ? kSourceTimeout : kTimeout;
    const Status status = co_await perform(address, call, time_limit, newest);
    if (!status) co_return std::unexpected(status.error());
    co_return std::move(call.reply);
  }
  // Returns false if the next request to the broker will use a new connection.
  [[nodiscard]] bool is_connected(const std::string& address) const;

  // Returns the metadata of these topics, or of all topics if `names` is null, from the first broker that
  // responds.
  [[nodiscard]] Task<Result<Metadata>> metadata(const std::vector<std::string>* names);
  [[nodiscard]] Task<Result<Metadata>> metadata_from(const std::string& address,
                                                     const std::vector<std::string>* names);
  // Returns the broker that metadata() asks first.
  [[nodiscard]] const std::string& any_broker() const { return addresses_[preferred_ % addresses_.size()]; }
  // Makes metadata() prefer another broker, because this one may have stale metadata.
  void try_another_broker() { ++preferred_; }

  [[nodiscard]] Task<Result<client::ServerKind>> kind();

  // Returns one result for each place.
  [[nodiscard]] Task<Result<std::vector<ListedOffset>>> list_offsets(const std::string& address,
                                                                     std::span<const Place> places,
                                                                     OffsetKind kind);
  // Returns the message for an error code of this cluster.
  [[nodiscard]] std::unexpected<Error> failure(wire::ErrorCode code) const;

 private:
  [[nodiscard]] Task<Status> connect(const std::string& address);
  [[nodiscard]] Status check_source(const std::string& address, const wire::MetadataResponse& metadata) const;
  void learn_brokers(const wire::MetadataResponse& metadata);
  void report_source(std::string_view cluster_id, std::string_view error);

  MirrorContext& context_;
  const Side side_;
  std::vector<std::string> addresses_;  // the configured addresses, followed by those of the last metadata
  const std::size_t configured_ = addresses_.size();
  std::size_t preferred_ = 0;
  std::map<std::string, std::unique_ptr<Link>> links_;
};

// Groups partitions by topic, as Kafka's requests need them. Partitions of one topic should be adjacent.
template <class Topic, class Partition>
class TopicList {
 public:
  // Identifies the topic by its name and by its id in the source.
  void add(const CopiedTopic& topic, const Partition& partition) {
    if (starts_.empty() || starts_.back().first != &topic) starts_.emplace_back(&topic, partitions_.size());
    partitions_.push_back(partition);
  }
  [[nodiscard]] bool empty() const { return partitions_.empty(); }
  // The result is valid until the next call.
  [[nodiscard]] wire::Array<Topic> topics() {
    topics_.assign(starts_.size(), Topic());
    for (std::size_t i = 0; i < starts_.size(); ++i) {
      const auto [copied, start] = starts_[i];
      const std::size_t end = i + 1 < starts_.size() ? starts_[i + 1].second : partitions_.size();
      Topic& topic = topics_[i];
      if constexpr (requires { topic.name; })
        topic.name = copied->name;
      else
        topic.topic = copied->name;
      if constexpr (requires { topic.topic_id; }) topic.topic_id = copied->source_id;
      topic.partitions = std::span(partitions_).subspan(start, end - start);
    }
    return topics_;
  }

 private:
  std::vector<std::pair<const CopiedTopic*, std::size_t>> starts_;
  std::vector<Partition> partitions_;
  std::vector<Topic> topics_;
};

}  // namespace esc::mirror
