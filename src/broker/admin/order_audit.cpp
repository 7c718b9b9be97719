#include "order_audit.h"

#include <array>
#include <charconv>
#include <string>
#include <utility>
#include <variant>

namespace esc::broker {
namespace {

// --- words --------------------------------------------------------------------------------------------

std::string audit_text(const SettingsChange& wanted) {
  using Operation = ConfigChange::Operation;
  std::string text = wanted.replaces_all ? "only" : "";
  for (const ConfigChange& change : wanted.changes) {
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

std::string audit_text(const ChangeUser& order) {
  std::string text;
  const auto add = [&text](std::string_view word) { text.append(text.empty() ? "" : " ").append(word); };
  if (order.administrator != Wish::as_it_is)
    add(order.administrator == Wish::yes ? "administrator" : "no administrator");
  if (order.locked != Wish::as_it_is) add(order.locked == Wish::yes ? "locked" : "not locked");
  for (const std::string& group : order.groups_removed) add("leaves Group:" + group);
  for (const std::string& group : order.groups_added) add("joins Group:" + group);
  if (!order.credentials.empty()) add("new password");
  for (const auth::Hash hash : order.removed) add("without " + std::string(auth::mechanism_name(hash)));
  return text;
}

std::string audit_text(const auth::Rule& rule) {
  const bool allows = rule.permission == auth::Permission::allow;
  return std::string(allows ? "allow " : "deny ") + rule.principal + " at " + rule.host + " operation " +
         std::string(auth::name_of(rule.operation)) + " resource " + std::string(auth::name_of(rule.type)) +
         (rule.pattern == auth::PatternType::prefixed ? " prefixed" : "");
}

std::string audit_text(const std::vector<NodeId>& nodes) {
  std::string text;
  for (const NodeId node : nodes) text += (text.empty() ? "" : " ") + std::to_string(node.value());
  return text;
}

// Whom quotas are for; * is each that has none of his own.
std::string audit_text(const replica::QuotaEntity& entity) {
  using Entity = replica::QuotaEntity;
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

std::string audit_text(const std::vector<ChangeQuota::Change>& changes) {
  std::string text;
  for (const ChangeQuota::Change& change : changes) {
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

// --- orders -------------------------------------------------------------------------------------------

class OrderNotes {
 public:
  OrderNotes(CoreContext& context, const ClientIdentity& client, const OrderOutcome& outcome)
      : context_(context), client_(client), outcome_(outcome) {}

  void operator()(const CreateTopic& order) const {
    const std::int32_t count = order.partitions == -1 ? outcome_.partitions : order.partitions;
    note("create_topic", order.topic, "partitions " + (count == -1 ? "default" : std::to_string(count)));
  }
  void operator()(const DeleteTopic& order) const {
    note("delete_topic", order.topic.empty() ? outcome_.topic : order.topic);
  }
  void operator()(const AddPartitions& order) const {
    note("add_partitions", order.topic, "partitions " + std::to_string(order.total));
  }
  void operator()(const ConfigureTopic& order) const {
    note("configure_topic", order.topic, audit_text(order.wanted));
  }
  void operator()(const ConfigureOwner& order) const {
    const bool of_group = order.owner.type == replica::SettingsOwner::kGroup;
    note(of_group ? "configure_group" : "configure_node", order.owner.name, audit_text(order.wanted));
  }
  void operator()(const ChooseLeader& order) const {
    note("choose_leader", order.topic, audit_text(order.nodes));
  }
  void operator()(const RaiseGroupCount& order) const {
    note("raise_groups", "", std::to_string(order.groups));
  }
  void operator()(const ChangeUser& order) const { note("change_user", order.name, audit_text(order)); }
  void operator()(const RemoveUser& order) const { note("delete_user", order.name); }
  void operator()(const ChangeRules& order) const {
    for (const auth::Rule& rule : order.removed) note("remove_rule", rule.resource, audit_text(rule));
    for (const auth::Rule& rule : order.added) note("add_rule", rule.resource, audit_text(rule));
  }
  void operator()(const ChangeQuota& order) const {
    note("change_quota", audit_text(order.entity), audit_text(order.changes));
  }
  void operator()(const EndSession& order) const { note("logout", order.user); }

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
  const OrderOutcome& outcome_;
};

}  // namespace

void note_orders(CoreContext& context, const ClientIdentity& client, std::span<const CatalogOrder> orders) {
  if (!context.audit().on()) return;
  for (const CatalogOrder& order : orders)
    std::visit(OrderNotes(context, client, order.outcome), order.asked);
}

}  // namespace esc::broker
