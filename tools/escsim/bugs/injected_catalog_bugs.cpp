// The injected bugs of catalog fences, of the lease for cleanup and of the policy. No bug adjusts the
// scenario.
#include <array>

#include "injected_bugs.h"

namespace esc::escsim {
namespace {

constexpr Features kWithLongCuts = Features::until(Feature::long_cuts);
constexpr Features kWithDifferingFiles = Features::until(Feature::differing_files);
constexpr std::string_view kWeakerValue = "weaker than the files allow";

// Only after a move can a Raft group keep its majority without any node that reaches the controller.
constexpr std::array kInjectedCatalogBugs = std::to_array<InjectedBug>({
    of_seeds<broker::InjectedBug::catalog_not_relayed>(
        "catalog_not_relayed", "nodes offer their catalog only after a Raft group has moved",
        "a lagging catalog", kWithLongCuts),
    of_seeds<controller::InjectedBug::fence_not_awaited>(
        "fence_not_awaited", "a deletion is acknowledged before the topic's leaders know it",
        "after its deletion was acknowledged", kWithLongCuts),
    of_seeds<controller::InjectedBug::name_reused_early>(
        "name_reused_early", "a topic is created again before its deletion is confirmed", "generation",
        kWithLongCuts),
    of_seeds<replica::InjectedBug::leads_below_fence>(
        "leads_below_fence", "a new leader serves with a catalog below the fence of its Raft log",
        "below the fence", kWithLongCuts),
    of_seeds<replica::InjectedBug::fence_not_in_checkpoint>("fence_not_in_checkpoint",
                                                            "restarts and snapshots forget the fence",
                                                            "has lost the fence", kWithLongCuts),
    of_seeds<replica::InjectedBug::retention_without_lease>(
        "retention_without_lease", "a leader that cannot reach the controller applies retention",
        "an outdated retention", kWithLongCuts.with(Feature::moves)),
    of_seeds<replica::InjectedBug::compaction_without_lease>(
        "compaction_without_lease", "a replica that cannot reach the controller compacts",
        "an outdated cleanup policy", kWithLongCuts.with(Feature::moves)),
    of_seeds<catalog::InjectedBug::last_file_decides>(
        "last_file_decides", "the cluster adopts one file instead of merging all files", kWeakerValue,
        kWithDifferingFiles),
    of_seeds<catalog::InjectedBug::one_edit_decides>(
        "one_edit_decides", "the edit of one file weakens a base value", kWeakerValue, kWithDifferingFiles),
    of_seeds<catalog::InjectedBug::own_file_decides>("own_file_decides",
                                                     "a node uses its own file instead of the base values",
                                                     kWeakerValue, kWithDifferingFiles),
});

}  // namespace

std::span<const InjectedBug> injected_catalog_bugs() {
  return kInjectedCatalogBugs;
}

}  // namespace esc::escsim
