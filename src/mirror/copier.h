// Copies the records of one mirror's partitions that this node leads. The copier finds each partition's
// leader in the source, and passes the partition to a Fetcher of that broker.
#pragma once

#include <map>
#include <memory>

#include "fetcher.h"

namespace esc::mirror {

class Copier {
 public:
  using Partitions = std::map<std::pair<std::int64_t, std::int32_t>, std::shared_ptr<PartitionCopy>>;

  explicit Copier(MirrorContext& context);

  // Replaces the set of partitions.
  void assign(wire::Array<wire::DescribeMirrorsResponse::Topic> topics);
  // The key is CopiedTopic::since, which differs for each topic, and the partition index.
  [[nodiscard]] const Partitions& partitions() const { return partitions_; }

 private:
  [[nodiscard]] Task<void> run();
  [[nodiscard]] bool is_due(const std::shared_ptr<PartitionCopy>& partition) const;
  // Returns the topics whose leaders are needed now.
  [[nodiscard]] std::vector<std::string> topics_to_route() const;
  void route_all(const Result<Metadata>& metadata);
  void route(const std::shared_ptr<PartitionCopy>& partition, const Leaders& leaders);
  void drop_fetchers(const Leaders& leaders);
  [[nodiscard]] Nanos time_to_next_retry() const;

  MirrorContext& context_;
  Alarm alarm_{context_.environment};
  Cluster source_{context_, Cluster::Side::source};
  FetchBudget budget_;
  Partitions partitions_;
  std::map<std::pair<std::string, std::size_t>, Fetcher> fetchers_;  // by broker address and number
  async::Tasks task_;  // the last member, because the coroutine uses the others
};

}  // namespace esc::mirror
