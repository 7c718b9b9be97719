// Reads the committed offsets of a mirror's consumer groups from either cluster, and stores those of the
// source in this cluster.
#pragma once

#include <map>

#include "cluster.h"
#include "round_report.h"

namespace esc::mirror {

struct GroupOffsets {
  struct Committed {
    std::int64_t offset = -1;
    std::string metadata;
    bool operator==(const Committed&) const = default;
  };
  bool is_listed = false;  // ListGroups shows the group
  bool has_members = false;
  wire::ErrorCode code = wire::ErrorCode::none;  // an error that concerns only this group
  std::map<std::pair<std::string, std::int32_t>, Committed> offsets{};
};
using Groups = std::map<std::string, GroupOffsets>;

// Adds the groups that the filter selects, without their offsets.
[[nodiscard]] Task<Status> list_groups(Cluster& cluster, const NameFilter& filter, Groups& groups);
// Reads the offsets of the groups by name. With `stable`, a group in an open transaction gets an error.
[[nodiscard]] Task<Status> read_offsets(Cluster& cluster, bool stable, Groups& groups);

// Returns an item for each group that the source has.
[[nodiscard]] Items items_of(const Groups& source);

// A copy that is complete up to these offsets, one for each partition.
struct ReachedTopic {
  wire::Uuid id;
  std::vector<std::int64_t> ends;
};
using ReachedTopics = std::map<std::string, ReachedTopic, std::less<>>;

struct OffsetCopy {
  std::int64_t mirror = 0;
  std::int64_t round = 0;
  // Also writes unchanged groups, so that they reject the late requests of earlier rounds.
  bool writes_all = false;
  bool reclaims = false;  // makes the source's groups copies if this cluster has them without members
};

// Makes the local offsets in `topics` equal to those of the source. Adds an obstacle for each group that this
// cluster rejects.
[[nodiscard]] Task<Status> store_offsets(Cluster& local, const OffsetCopy& copy, const Groups& source,
                                         const ReachedTopics& topics, Items& items);

}  // namespace esc::mirror
