#include "policy_keeper.h"

#include <algorithm>
#include <utility>

#include "esc/catalog/placement.h"
#include "esc/catalog/policy.h"
#include "esc/catalog/policy_differences.h"

namespace esc::controller {
namespace {

constexpr Nanos kPolicyLookInterval = kSecond;
constexpr Nanos kReportTimeout = kSecond;  // a connected node may be paused

}  // namespace

void PolicyKeeper::do_work(Nanos now) {
  if (!group_.leading() || group_.level() < kLevelOfPolicy || host_.shutting_down()) return;
  if (std::exchange(term_, group_.term()) != group_.term()) {
    proposed_ = Index(0);
    leading_since_ = next_look_ = now;
  }
  if (proposed_ > master_.applied() || now < next_look_) return;
  next_look_ = now + kMillisecond;
  const catalog::FileValues files = catalog::reported_files(master_, host_.options, host_.reports());
  if (pending() && now - leading_since_ < kReportTimeout && awaits_reports(files)) return;
  auto command = catalog::next_policy_command(master_, host_.options, files);
  if (!command) {
    // The file of a single node changes only with a restart.
    next_look_ = host_.options.nodes.size() < 2 ? INT64_MAX : now + kPolicyLookInterval;
    return;
  }
  const auto* const set = std::get_if<catalog::command::SetPolicy>(&*command);
  if (set == nullptr || set->policy.base != master_.policy().base) fences_.add_fence(*command);
  proposed_ = group_.append_command(logfmt::EntryKind::metadata, PartitionId(0), catalog::encode(*command))
                  .value_or(Index(0));
}

bool PolicyKeeper::awaits_reports(const catalog::FileValues& files) const {
  return std::ranges::any_of(catalog::listed_nodes(master_, host_.options), [&](const NodeRecord& member) {
    return !files.contains(member.node) && host_.linked(member.node);
  });
}

std::vector<std::string> PolicyKeeper::differences() const {
  if (!group_.leading()) return {};
  if (master_.has_policy()) return catalog::unadopted_values(master_, master_.policy());
  auto [differences, obstacles] =
      catalog::preview_adoption(master_, catalog::reported_files(master_, host_.options, host_.reports()));
  differences.insert(differences.end(), obstacles.begin(), obstacles.end());
  return differences;
}

}  // namespace esc::controller
