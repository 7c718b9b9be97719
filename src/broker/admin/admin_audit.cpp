#include "admin_audit.h"

#include <array>
#include <charconv>
#include <string>
#include <utility>
#include <variant>

namespace esc::broker {
namespace {

// --- formatting ------------------------------------------------------------------------------------

std::string audit_text(const catalog::SettingsChange& wanted) {
  using Operation = catalog::ConfigChange::Operation;
  std::string text = wanted.replaces_all ? "only" : "";
  for (const catalog::ConfigChange& change : wanted.changes) {
    if (!text.empty()) text += ' ';
    text += change.key;
    switch (change.operation) {
      case Operation::set: text += "=" + change.value; break;
      case Operation::append: text += "+=" + change.value; break;
      case Operation::subtract: text += "-=" + change.value; break;
      case Operation::remove: text += " as by default"; break;
    }
  }
  return text;
}

std::string audit_text(const catalog::ChangeUser& admin_request) {
  std::string text;
  const auto add = [&text](std::string_view word) { text.append(text.empty() ? "" : " ").append(word); };
  if (admin_request.administrator != catalog::FlagChange::as_it_is)
    add(admin_request.administrator == catalog::FlagChange::yes ? "administrator" : "no administrator");
  if (admin_request.locked != catalog::FlagChange::as_it_is)
    add(admin_request.locked == catalog::FlagChange::yes ? "locked" : "not locked");
  for (const std::string& group : admin_request.groups_removed) add("leaves Group:" + group);
  for (const std::string& group : admin_request.groups_added) add("joins Group:" + group);
  if (!admin_request.credentials.empty()) add("new password");
  for (const auth::Hash hash : admin_request.removed)
    add("without " + std::string(auth::mechanism_name(hash)));
  return text;
}

std::string audit_text(const auth::Acl& acl) {
  const bool allows = acl.permission == auth::Permission::allow;
  return std::string(allows ? "allow " : "deny ") + acl.principal + " at " + acl.host + " operation " +
         std::string(auth::name_of(acl.operation)) + " resource " + std::string(auth::name_of(acl.type)) +
         (acl.pattern == auth::PatternType::prefixed ? " prefixed" : "");
}

std::string audit_text(const std::vector<NodeId>& nodes) {
  std::string text;
  for (const NodeId node : nodes) text += (text.empty() ? "" : " ") + std::to_string(node.value());
  return text;
}

// Formats a quota entity. "*" stands for the default entity.
std::string audit_text(const catalog::QuotaEntity& entity) {
  using Entity = catalog::QuotaEntity;
  std::string text;
  const auto add = [&](std::uint8_t part, std::string_view word, const std::string& name) {
    if ((entity.named & part) == 0) return;
    text.append(text.empty() ? "" : " ").append(word).append(name.empty() ? "*" : name);
  };
  add(Entity::kUser, "user ", entity.user);
  add(Entity::kClient, "client-id ", entity.client);
  add(Entity::kAddress, "ip ", entity.address);
  return text;
}

std::string audit_text(const std::vector<catalog::ChangeQuota::Change>& changes) {
  std::string text;
  for (const catalog::ChangeQuota::Change& change : changes) {
    if (!text.empty()) text += ' ';
    text += change.key;
    std::array<char, 32> number{};
    char* const end = std::to_chars(number.data(), number.data() + number.size(), change.value,
                                    std::chars_format::general, 15)
                          .ptr;
    text += change.removed ? " removed" : "=" + std::string(number.data(), end);
  }
  return text;
}

std::string audit_text(const catalog::Mirror& mirror) {
  std::string text = mirror.source.empty() ? "" : " from " + mirror.source;
  if (!mirror.credentials.empty()) text += " credentials " + mirror.credentials;
  for (const std::string& pattern : mirror.topics.included) text += " topic " + pattern;
  for (const std::string& pattern : mirror.groups.included) text += " group " + pattern;
  if (mirror.bytes_per_second >= 0) text += " rate " + std::to_string(mirror.bytes_per_second);
  if (mirror.delete_delay_ms >= 0) text += " delete_delay_ms " + std::to_string(mirror.delete_delay_ms);
  for (const auto& skip : mirror.skips)
    text += " skip partition " + std::to_string(skip.partition) + " to " + std::to_string(skip.to);
  return text.append(mirror.copies_acls ? " acls" : "")
      .append(mirror.copies_users ? " users" : "")
      .append(mirror.reverse ? " reverse" : "");
}

std::string audit_text(const catalog::ChangeMirror& change) {
  using Action = wire::MirrorAction;
  std::string text;
  switch (change.action) {
    case Action::create: return "create" + audit_text(change.mirror);
    case Action::alter: return "alter" + audit_text(change.mirror);
    case Action::start: return "start with cluster " + change.mirror.cluster_id;
    case Action::record_round: return text;
    case Action::pause: return "pause";
    case Action::resume: return "resume";
    case Action::resync: return "resync";
    case Action::remove: return "delete";
    case Action::promote: text = "promote gap " + std::to_string(change.promotion.gap);
  }
  for (const std::string& pattern : change.promotion.topics) text += " topic " + pattern;
  for (const std::string& pattern : change.promotion.groups) text += " group " + pattern;
  return text;
}

// --- admin requests --------------------------------------------------------------------------------

class AdminAuditWriter {
 public:
  AdminAuditWriter(CoreContext& context, const ClientIdentity& client, const catalog::AdminOutcome& outcome)
      : context_(context), client_(client), outcome_(outcome) {}

  void operator()(const catalog::CreateTopic& admin_request) const {
    const std::int32_t count =
        admin_request.partitions == -1 ? outcome_.partitions : admin_request.partitions;
    note("create_topic", admin_request.topic,
         "partitions " + (count == -1 ? "default" : std::to_string(count)));
  }
  void operator()(const catalog::DeleteTopic& admin_request) const {
    note("delete_topic", admin_request.topic.empty() ? outcome_.topic : admin_request.topic);
  }
  void operator()(const catalog::AddPartitions& admin_request) const {
    note("add_partitions", admin_request.topic, "partitions " + std::to_string(admin_request.total));
  }
  void operator()(const catalog::ConfigureTopic& admin_request) const {
    note("configure_topic", admin_request.topic, audit_text(admin_request.wanted));
  }
  void operator()(const catalog::ConfigureOwner& admin_request) const {
    const bool of_group = admin_request.owner.type == catalog::SettingsOwner::kGroup;
    note(of_group ? "configure_group" : "configure_node", admin_request.owner.name,
         audit_text(admin_request.wanted));
  }
  void operator()(const catalog::ChooseLeader& admin_request) const {
    note("choose_leader", admin_request.topic, audit_text(admin_request.nodes));
  }
  void operator()(const catalog::RaiseRaftGroupCount& admin_request) const {
    note("raise_groups", "", std::to_string(admin_request.groups));
  }
  void operator()(const catalog::MoveReplicas& admin_request) const {
    note("move_replicas", std::to_string(admin_request.group.value()),
         admin_request.nodes.empty() ? "all" : audit_text(admin_request.nodes));
  }
  void operator()(const catalog::SplitRaftGroup& admin_request) const {
    note("split_raft_group", std::to_string(admin_request.parent.value()),
         std::to_string(admin_request.child.value()));
  }
  void operator()(const catalog::ChangeMirror& admin_request) const {
    if (admin_request.action == wire::MirrorAction::record_round) return;
    note("change_mirror", admin_request.mirror.name, audit_text(admin_request));
  }
  void operator()(const catalog::CopyTopic& admin_request) const {
    note("copy_topic", admin_request.topic, "mirror " + admin_request.mirror);
  }
  void operator()(const catalog::CopyAccess& admin_request) const {
    const auto& [mirror, removed, added] = admin_request.change;
    (*this)(catalog::ChangeAcls{removed.acls, added.acls});
    for (const catalog::QuotaEntity& entity : removed.quotas)
      note("change_quota", audit_text(entity), "removed");
    for (const auto& [entity, values] : added.quotas) {
      catalog::ChangeQuota quota{entity};
      for (const auto& [key, value] : values) quota.changes.push_back({key, value});
      (*this)(quota);
    }
    for (const std::string& name : removed.users) note("delete_user", name);
    for (const catalog::User& user : added.users)
      note("change_user", user.name, user.locked ? "copied locked" : "copied");
  }
  void operator()(const catalog::ChangeUser& admin_request) const {
    note("change_user", admin_request.name, audit_text(admin_request));
  }
  void operator()(const catalog::RemoveUser& admin_request) const { note("delete_user", admin_request.name); }
  void operator()(const catalog::ChangeAcls& admin_request) const {
    for (const auth::Acl& acl : admin_request.removed) note("remove_rule", acl.resource, audit_text(acl));
    for (const auth::Acl& acl : admin_request.added) note("add_rule", acl.resource, audit_text(acl));
  }
  void operator()(const catalog::ChangeQuota& admin_request) const {
    note("change_quota", audit_text(admin_request.entity), audit_text(admin_request.changes));
  }
  void operator()(const catalog::EndSession& admin_request) const { note("logout", admin_request.user); }

 private:
  void note(std::string_view act, std::string_view name, std::string_view detail = {}) const {
    const bool done = outcome_.code == wire::ErrorCode::none;
    context_.audit().note(client_, {.act = act,
                                    .result = done ? "done" : wire::to_string(outcome_.code),
                                    .name = name,
                                    .detail = detail});
  }

  CoreContext& context_;
  const ClientIdentity& client_;
  const catalog::AdminOutcome& outcome_;
};

}  // namespace

void audit_admin_requests(CoreContext& context, const ClientIdentity& client,
                          std::span<const catalog::CatalogRequest> admin_requests) {
  if (!context.audit().on()) return;
  for (const catalog::CatalogRequest& admin_request : admin_requests)
    std::visit(AdminAuditWriter(context, client, admin_request.outcome), admin_request.asked);
}

}  // namespace esc::broker
