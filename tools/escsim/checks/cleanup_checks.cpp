#include "cleanup_checks.h"

#include <fmt/format.h>

#include <algorithm>

#include "esc/settings/resolve.h"
#include "world/topics.h"

namespace esc::escsim {

void CleanupChecks::observe(const catalog::Catalog& newest, Nanos now) {
  const catalog::Topic* const topic = newest.find(kAdjustedTopic);
  if (topic == nullptr) return;
  const settings::TopicSettings settings = settings::resolve(settings::TopicSettings(), topic->overrides);
  if (settings.cleanup_compact || settings.retention_ms >= 0 || settings.retention_bytes >= 0) {
    keeps_since_.reset();
    forbidden_after_.reset();
  } else if (!keeps_since_) {
    keeps_since_ = now;
  }
}

void CleanupChecks::acknowledged() {
  if (keeps_since_) forbidden_after_ = Index(0);
}

void CleanupChecks::observe(const std::string& node, const replica::RaftGroup& group,
                            const replica::Partition& partition, Index applied, Nanos now) {
  // docs/guarantees.md: "Retention and compaction pause after 5 seconds without contact with the controller".
  constexpr Nanos kPausesAfter = 5100 * kMillisecond;
  if (keeps_since_ && !forbidden_after_ && now - *keeps_since_ > kPausesAfter) forbidden_after_ = appended_;
  if (forbidden_after_) {
    model_.probes().hit(Probe::cleanup_forbidden);
    if (applied >= *forbidden_after_ && partition.log_start_offset() > log_start_)
      model_.fail(fmt::format("{} deletes records by an outdated retention", node));
    if (partition.log().compacted_until() > std::max(compacted_until_, log_start_))
      model_.fail(fmt::format("{} compacts by an outdated cleanup policy", node));
  }
  appended_ = std::max(appended_, group.core().last_index());
  log_start_ = std::max(log_start_, partition.log_start_offset());
  compacted_until_ = std::max(compacted_until_, partition.log().compacted_until());
}

}  // namespace esc::escsim
