#include "raft_group_adder.h"

#include "esc/catalog/node_settings.h"
#include "esc/catalog/replication_factor.h"
#include "esc/wire/api/incremental_alter_configs.h"
#include "esc/wire/api/raise_groups.h"
#include "esc/wire/api/split_raft_group.h"
#include "esc/wire/api/upgrade.h"

namespace esc::escsim {

Nanos RaftGroupAdder::work(Nanos now) {
  if (asking_ || quiet()) return INT64_MAX;
  if (next_ == 0) next_ = now + prng_.between(1, world_.scenario.chaos_time / 2);
  if (now < next_) return next_;
  asking_ = true;
  if (world_.scenario.scaled()) {
    has_all_groups() ? raise_topic_factor() : enable_planner();
  } else {
    world_.scenario.splits ? split() : raise_count();
  }
  return now + 50 * kMillisecond;
}

void RaftGroupAdder::raise_count() {
  const wire::RaiseGroupsRequest request{.groups = static_cast<std::int32_t>(world_.scenario.groups)};
  any_link()->call(request, 0, kCallTimeout, [this](const ByteView* body) {
    asking_ = false;
    next_ = loop_->now() + 50 * kMillisecond;
    if (body == nullptr) return;
    const Reply<wire::RaiseGroupsResponse> answer(*body, 0);
    if (!answer) return world_.model.fail(name_ + ": malformed response");
    world_.trace.event(name_, "adds Raft groups: {}", wire::to_string(answer->error_code));
    if (answer->error_code == wire::ErrorCode::none) added_ = world_.scenario.later_groups;
  });
}

void RaftGroupAdder::split() {
  const Scenario& s = world_.scenario;
  const std::uint32_t child = s.groups - s.later_groups + added_;
  const wire::SplitRaftGroupRequest request{.parent = static_cast<std::int32_t>(prng_.below(child)),
                                            .child = static_cast<std::int32_t>(child)};
  any_link()->call(request, 0, kCallTimeout, [this, parent = request.parent, child](const ByteView* body) {
    asking_ = false;
    next_ = loop_->now() + 20 * kMillisecond;
    if (body == nullptr) return;
    const Reply<wire::SplitRaftGroupResponse> answer(*body, 0);
    if (!answer) return world_.model.fail(name_ + ": malformed response");
    const wire::ErrorCode code = answer->error_code;
    world_.trace.event(name_, "splits Raft group {}: {} {}", parent, wire::to_string(code),
                       answer->error_message);
    if (code != wire::ErrorCode::none && code != wire::ErrorCode::duplicate_resource) return;
    if (code == wire::ErrorCode::none && world_.catalogs.raft_groups() <= child)
      world_.model.fail(name_ + ": a split was acknowledged, but has not begun");
    ++added_;
    next_ += prng_.between(0, world_.scenario.chaos_time / 3);
  });
}

// Does what an operator would do if the cluster has not taken the replication factor from its files.
void RaftGroupAdder::enable_planner() {
  set_factor(catalog::SettingsOwner::kNode, "", catalog::kReplicationFactorKey, "3",
             [this] { added_ = world_.scenario.later_groups; });
}

void RaftGroupAdder::raise_topic_factor() {
  set_factor(catalog::kResourceTopic, kTopic, catalog::kTopicFactorKey, "5",
             [this] { raised_topic_factor_ = true; });
}

void RaftGroupAdder::set_factor(std::int8_t type, std::string_view name, std::string_view key,
                                std::string_view factor, std::function<void()> on_success) {
  using Resource = wire::IncrementalAlterConfigsRequest::Resource;
  const std::array configs = {Resource::Config{key, 0, factor},
                              Resource::Config{catalog::kReduceReplicasKey, 0, "true"}};
  const Resource resource{.resource_type = type, .resource_name = name, .configs = configs};
  any_link()->call(wire::IncrementalAlterConfigsRequest{.resources = {&resource, 1}}, 0, kCallTimeout,
                   [this, key, on_success = std::move(on_success)](const ByteView* body) {
                     asking_ = false;
                     next_ = loop_->now() + 50 * kMillisecond;
                     if (body == nullptr) return;
                     const Reply<wire::IncrementalAlterConfigsResponse> answer(*body, 0);
                     if (!answer || answer->responses.size() != 1)
                       return world_.model.fail(name_ + ": malformed response");
                     const wire::ErrorCode code = answer->responses[0].error_code;
                     world_.trace.event(name_, "sets {}: {}", key, wire::to_string(code));
                     if (code != wire::ErrorCode::none) return;
                     next_ += prng_.between(0, world_.scenario.chaos_time / 2);
                     on_success();
                   });
}

}  // namespace esc::escsim
