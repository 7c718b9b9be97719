#include "fences.h"

#include <fmt/format.h>

#include <algorithm>

#include "esc/catalog/node_settings.h"
#include "esc/catalog/placement.h"

namespace esc::controller {
namespace {

constexpr std::size_t kForgottenMax = 256;  // per command, which must fit into the smallest frame

bool affects_all_raft_groups(const catalog::CatalogRequest& admin_request) {
  const auto* const settings = std::get_if<catalog::ConfigureOwner>(&admin_request.asked);
  if (settings == nullptr || settings->owner.type != catalog::SettingsOwner::kNode) return false;
  return settings->wanted.replaces_all ||
         std::ranges::any_of(settings->wanted.changes, [](const catalog::ConfigChange& change) {
           return change.key == catalog::kAuthorizationKey || catalog::is_topic_default(change.key);
         });
}

template <class Command>
void wrap(catalog::CatalogCommand& command, Fence fence) {
  if (auto* const plain = std::get_if<Command>(&command))
    command = catalog::command::Fenced<Command>{fence, std::move(*plain)};
}

std::string list_raft_groups(const std::vector<RaftGroupId>& groups) {
  std::string text = groups.size() == 1 ? "Raft group " : "Raft groups ";
  for (const RaftGroupId id : groups)
    text += fmt::format("{}{}", id == groups.front() ? "" : ", ", id.value());
  return text;
}

}  // namespace

Fence Fences::next_fence() const {
  return std::max(master_.fence().next(), Fence(group_.term().value() << 32));
}

void Fences::add_fence(const catalog::CatalogRequest& admin_request, catalog::CatalogCommand& command) const {
  if (!in_use()) return;
  wrap<catalog::command::DeleteTopic>(command, next_fence());
  wrap<catalog::command::SetOverrides>(command, next_fence());
  if (affects_all_raft_groups(admin_request)) add_fence(command);
}

void Fences::add_fence(catalog::CatalogCommand& command) const {
  if (!in_use()) return;
  wrap<catalog::command::SetSettings>(command, next_fence());
  wrap<catalog::command::SetPolicy>(command, next_fence());
}

std::vector<RaftGroupId> Fences::below(Fence fence, std::vector<RaftGroupId> groups) const {
  if (!in_use()) return {};
  const std::vector<Fence>& fences = host_.fences();
  std::erase_if(groups,
                [&](RaftGroupId id) { return id.value() < fences.size() && fences[id.value()] >= fence; });
  return groups;
}

// The retry of a deletion finds no topic, and must wait like the first attempt.
std::vector<RaftGroupId> Fences::unconfirmed(const catalog::CatalogRequest& admin_request,
                                             Fence fence) const {
  const wire::ErrorCode code = admin_request.outcome.code;
  if (const auto* const deletion = std::get_if<catalog::DeleteTopic>(&admin_request.asked)) {
    const bool is_gone = code == wire::ErrorCode::none ||
                         code == wire::ErrorCode::unknown_topic_or_partition ||
                         code == wire::ErrorCode::unknown_topic_id;
    const catalog::DeletedTopic* const deleted =
        deletion->topic.empty() ? master_.find_deleted(deletion->id) : master_.find_deleted(deletion->topic);
    return is_gone && deleted != nullptr ? below(deleted->fence, deleted->groups)
                                         : std::vector<RaftGroupId>();
  }
  if (code != wire::ErrorCode::none) return {};
  if (affects_all_raft_groups(admin_request))
    return below(fence, catalog::groups_in_use(master_, host_.options,
                                               [this](RaftGroupId id) { return master_.is_new_child(id); }));
  const auto* const settings = std::get_if<catalog::ConfigureTopic>(&admin_request.asked);
  const catalog::Topic* const topic =
      settings == nullptr ? nullptr : master_.find(std::string_view(settings->topic));
  return topic == nullptr ? std::vector<RaftGroupId>() : below(fence, master_.groups_of(*topic));
}

void Fences::reject_unconfirmed(catalog::CatalogRequest& admin_request, Fence fence) const {
  const std::vector<RaftGroupId> missing = unconfirmed(admin_request, fence);
  if (missing.empty()) return;
  admin_request.reject(
      wire::ErrorCode::request_timed_out,
      fmt::format("the change was applied, but {} did not confirm it and may still use the previous "
                  "state; run esctl cluster status, then retry",
                  list_raft_groups(missing)));
}

void Fences::reject_creation(catalog::CatalogRequest& admin_request,
                             const catalog::DeletedTopic& deleted) const {
  const std::vector<RaftGroupId> missing = unaware_of(deleted);
  admin_request.reject(
      wire::ErrorCode::request_timed_out,
      fmt::format("the topic was not created, because {} did not confirm the deletion of the previous "
                  "topic of that name; run esctl cluster status, then retry",
                  list_raft_groups(missing.empty() ? std::vector{catalog::kCatalogGroup} : missing)));
}

const catalog::DeletedTopic* Fences::predecessor(const catalog::CatalogCommand& command) const {
  if (const auto* const created = std::get_if<catalog::command::CreateTopic>(&command))
    return master_.find_deleted(created->topic.name);
  const auto* const copy = std::get_if<catalog::command::CreateCopy>(&command);
  return copy == nullptr ? nullptr : master_.find_deleted(copy->topic.name);
}

// A coordinator that still knew the old topic would return its committed offsets for the new one.
std::vector<RaftGroupId> Fences::unaware_of(const catalog::DeletedTopic& deleted) const {
  std::vector<RaftGroupId> groups;
  const RaftGroupId coordinators(host_.options.first_groups());
  for (RaftGroupId id(0); id < coordinators; ++id) groups.push_back(id);
  for (const RaftGroupId id : deleted.groups) {
    if (id >= coordinators) groups.push_back(id);
  }
  return below(deleted.fence, std::move(groups));
}

void Fences::do_work() {
  if (master_.deleted_topics().empty() || !group_.leading()) return;
  if (term_ == group_.term() &&
      (proposed_ > master_.applied() || (checked_ == master_.applied() && checked_fences_ == host_.fences())))
    return;
  catalog::command::ForgetTopics command;
  for (const auto& [name, deleted] : master_.deleted_topics()) {
    if (command.topics.size() == kForgottenMax) break;
    if (host_.injected_bug == InjectedBug::name_reused_early || unaware_of(deleted).empty())
      command.topics.push_back(deleted.id);
  }
  const auto index = command.topics.empty() ? Index(0)
                                            : group_.append_command(logfmt::EntryKind::metadata,
                                                                    PartitionId(0), catalog::encode(command));
  if (!index) return;
  term_ = group_.term();
  proposed_ = *index;
  checked_ = master_.applied();
  checked_fences_ = host_.fences();
}

}  // namespace esc::controller
