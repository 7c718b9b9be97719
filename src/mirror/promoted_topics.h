// Reads where an escd cluster has promoted its copies. A reverse mirror asks its source, and the controller
// asks its own cluster to find records that reach the source after a promotion.
#pragma once

#include <map>
#include <set>

#include "cluster.h"

namespace esc::mirror {

struct CommonEnd {
  std::int64_t end = -1;  // as in replica::MirrorMark
  WallMs at = 0;
};
using CommonEnds = std::map<std::pair<wire::Uuid, std::int32_t>, CommonEnd>;  // by topic id and partition

[[nodiscard]] Task<Result<Reply<wire::DescribeMirrorsResponse>>> describe_promoted(
    Cluster& cluster, const std::string& address);
// Adds the promoted partitions that the node at `address` leads.
[[nodiscard]] Task<Status> read_common_ends(Cluster& cluster, const std::string& address, CommonEnds& ends);

// Keeps a list of the mirror's promoted topics for which the source has records that the copy lacks.
class PromotedWatch {
 public:
  PromotedWatch(const MirrorContext& context, std::set<std::string>& written);

  // Replaces the topics of the mirror.
  void assign(wire::Array<wire::DescribeMirrorsResponse::Topic> topics);

 private:
  [[nodiscard]] Task<void> run();
  [[nodiscard]] Task<Status> read_missing_ends(const std::vector<CopiedTopic>& topics);
  [[nodiscard]] Task<Status> compare(std::vector<CopiedTopic> topics);

  MirrorContext context_;  // a copy, because a source that is gone after the promotion is no problem
  std::set<std::string>& written_;
  Cluster source_{context_, Cluster::Side::source};
  Cluster local_{context_, Cluster::Side::local};
  std::vector<CopiedTopic> topics_;
  CommonEnds ends_;
  async::Tasks task_;  // the last member, because the coroutine uses the others
};

}  // namespace esc::mirror
