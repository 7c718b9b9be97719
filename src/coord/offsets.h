// Commits, deletes and expires offsets, and deletes consumer groups. This class checks the requests against
// the members of both group types.
//
// Threading: one core.
#pragma once

#include <optional>
#include <string_view>
#include <vector>

#include "consumer_groups.h"

namespace esc::coord {

class Offsets {
 public:
  Offsets(Ledger& ledger, ClassicGroups& classic, ConsumerGroups& consumers)
      : ledger_(ledger), options_(ledger.options()), classic_(classic), consumers_(consumers) {}

  // The Coordinator functions of the same names document the contracts.
  void commit(Token token, const CommitRequest& request);
  [[nodiscard]] wire::ErrorCode check_reader(std::string_view id, std::optional<std::string_view> member,
                                             std::int32_t epoch) const;
  void remove_group(Token token, std::string_view id);
  void forget_offsets(Token token, std::string_view id, const std::vector<OffsetName>& offsets,
                      std::vector<wire::ErrorCode>& codes);
  void forget_topic(std::string_view group, std::string_view topic);
  void copy_offsets(Token token, std::string_view id, const CopyMark& mark, bool reclaims,
                    const std::vector<OffsetToCommit>& offsets);
  // Returns true if a mirror owns the group and has not promoted it.
  [[nodiscard]] bool follows(std::string_view id) const;

  // Schedules the next expiration one interval from now.
  void delay_expiration() { next_expiry_ = ledger_.now() + options_.expire_interval; }
  // Proposes to delete expired offsets, if an expiration is due.
  void expire(WallMs wall_ms);

 private:
  [[nodiscard]] wire::ErrorCode check_commit(const ClassicGroup* group, const CommitRequest& request) const;
  [[nodiscard]] wire::ErrorCode check_commit(ConsumerGroup& group, const CommitRequest& request);
  [[nodiscard]] bool commits_are_under_way(std::string_view group) const;
  // Deletes the offsets of topics to which an active group no longer subscribes (KIP-211). Only offsets last
  // committed at or before `until_ms` are deleted. Returns false if another call is needed to delete the rest
  // of these offsets.
  [[nodiscard]] bool forget_left_topics(std::int64_t until_ms);

  // Proposes to release the copied groups that were promoted, so that their offsets can expire.
  void release_promoted_groups();

  Ledger& ledger_;
  const Options& options_;
  ClassicGroups& classic_;
  ConsumerGroups& consumers_;
  Nanos next_expiry_ = 0;
};

}  // namespace esc::coord
