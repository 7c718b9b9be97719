// Keeps the catalog's policy in step with the configuration files that the nodes report
// (esc/catalog/policy.h).
//
// Threading: the core of Raft group 0.
#pragma once

#include <string>
#include <vector>

#include "esc/controller/host.h"
#include "esc/replica/raft_group.h"
#include "fences.h"

namespace esc::controller {

class PolicyKeeper {
 public:
  // `group` is Raft group 0, and `master` is its committed catalog.
  PolicyKeeper(const Host& host, replica::RaftGroup& group, const catalog::Catalog& master,
               const Fences& fences)
      : host_(host), group_(group), master_(master), fences_(fences) {}

  // Call it only while no change of the settings or the nodes is uncommitted.
  void do_work(Nanos now);
  // Returns true from the start of feature level 5 until the catalog has a policy.
  [[nodiscard]] bool pending() const { return group_.level() >= kLevelOfPolicy && !master_.has_policy(); }
  // Returns true if admin requests may be validated.
  [[nodiscard]] bool settled() const {
    return !pending() && (term_ != group_.term() || proposed_ <= master_.applied());
  }
  // Describes where the nodes' values differ. Only the leader returns anything.
  [[nodiscard]] std::vector<std::string> differences() const;

 private:
  [[nodiscard]] bool awaits_reports(const catalog::FileValues& files) const;

  const Host& host_;
  replica::RaftGroup& group_;
  const catalog::Catalog& master_;
  const Fences& fences_;
  Term term_;  // of `proposed_` and `leading_since_`
  Index proposed_;
  Nanos leading_since_ = 0;
  Nanos next_look_ = 0;
};

}  // namespace esc::controller
