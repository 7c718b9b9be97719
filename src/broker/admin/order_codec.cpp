#include "order_codec.h"

#include <algorithm>
#include <cstdlib>

#include "../settings/node_settings.h"
#include "esc/base/fields.h"

namespace esc::broker {
namespace {

constexpr std::size_t kMessageBytesMax = 512;  // of an outcome

enum class OrderKind : std::uint8_t {
  create_topic = 0,
  delete_topic = 1,
  add_partitions = 2,
  configure_topic = 3,
  // Since level 2.
  configure_nodes = 4,
  configure_group = 5,
  choose_leader = 6,
  raise_group_count = 7,
  // Since level 3. Each has a layout of its own: the order's fields.
  change_user = 8,
  remove_user = 9,
  change_rules = 10,
  change_quota = 11,
  // Since level 4.
  end_session = 12,
  change_user_and_groups = 13
};

struct ChangeUserAndGroups {
  ChangeUser order;
  static void describe(auto& fields, auto& self) {
    fields(self.order, self.order.groups_removed, self.order.groups_added);
  }
};

// What travels of the others: they have one layout, in which each has its own use for the fields.
struct OrderRecord {
  OrderKind kind{};
  bool replaces_all = false;
  std::int16_t replication_factor = -1;
  std::int32_t partitions = -1;
  replica::TopicId id{};
  std::string name{};
  TopicOverrides settings{};
  std::vector<ConfigChange> changes{};
  // The kind comes first, and has been read.
  static void describe(auto& fields, auto& self) {
    fields(self.replaces_all, self.replication_factor, self.partitions, self.id, self.name, self.settings,
           self.changes);
  }
};

OrderRecord record_of(const CreateTopic& order) {
  return {.kind = OrderKind::create_topic,
          .replication_factor = order.replication_factor,
          .partitions = order.partitions,
          .name = order.topic,
          .settings = order.settings};
}

OrderRecord record_of(const DeleteTopic& order) {
  return {.kind = OrderKind::delete_topic, .id = order.id, .name = order.topic};
}

OrderRecord record_of(const AddPartitions& order) {
  return {.kind = OrderKind::add_partitions, .partitions = order.total, .name = order.topic};
}

OrderRecord record_of(const ConfigureTopic& order) {
  return {.kind = OrderKind::configure_topic,
          .replaces_all = order.wanted.replaces_all,
          .name = order.topic,
          .changes = order.wanted.changes};
}

OrderRecord record_of(const ConfigureOwner& order) {
  const bool of_group = order.owner.type == kResourceGroup;
  return {.kind = of_group ? OrderKind::configure_group : OrderKind::configure_nodes,
          .replaces_all = order.wanted.replaces_all,
          .name = order.owner.name,
          .changes = order.wanted.changes};
}

// The nodes are settings, with their places as keys.
OrderRecord record_of(const ChooseLeader& order) {
  OrderRecord record{.kind = OrderKind::choose_leader, .partitions = order.partition, .name = order.topic};
  for (const NodeId node : order.nodes)
    record.settings.emplace_back(std::to_string(record.settings.size()), std::to_string(node.value()));
  return record;
}

OrderRecord record_of(const RaiseGroupCount& order) {
  return {.kind = OrderKind::raise_group_count, .partitions = order.groups};
}

template <class Order>
void write(ByteWriter& writer, const Order& order) {
  const OrderRecord record = record_of(order);
  write_fields(writer, record.kind);
  write_fields(writer, record);
}

void write(ByteWriter& writer, const ChangeUser& order) {
  if (order.changes_groups()) {
    write_fields(writer, OrderKind::change_user_and_groups);
    return write_fields(writer, ChangeUserAndGroups{order});
  }
  write_fields(writer, OrderKind::change_user);
  write_fields(writer, order);
}

void write(ByteWriter& writer, const RemoveUser& order) {
  write_fields(writer, OrderKind::remove_user);
  write_fields(writer, order);
}

void write(ByteWriter& writer, const ChangeRules& order) {
  write_fields(writer, OrderKind::change_rules);
  write_fields(writer, order);
}

void write(ByteWriter& writer, const ChangeQuota& order) {
  write_fields(writer, OrderKind::change_quota);
  write_fields(writer, order);
}

void write(ByteWriter& writer, const EndSession& order) {
  write_fields(writer, OrderKind::end_session);
  write_fields(writer, order);
}

std::vector<NodeId> nodes_of(const TopicOverrides& settings) {
  std::vector<NodeId> nodes;
  for (const auto& [place, node] : settings)
    nodes.emplace_back(static_cast<std::uint32_t>(std::strtoul(node.c_str(), nullptr, 10)));
  return nodes;
}

std::optional<CatalogOrder::Asked> order_of(OrderRecord record) {
  SettingsChange wanted{.changes = std::move(record.changes), .replaces_all = record.replaces_all};
  switch (record.kind) {
    case OrderKind::create_topic:
      return CreateTopic{.topic = std::move(record.name),
                         .partitions = record.partitions,
                         .replication_factor = record.replication_factor,
                         .settings = std::move(record.settings)};
    case OrderKind::delete_topic: return DeleteTopic{.topic = std::move(record.name), .id = record.id};
    case OrderKind::add_partitions:
      return AddPartitions{.topic = std::move(record.name), .total = record.partitions};
    case OrderKind::configure_topic:
      return ConfigureTopic{.topic = std::move(record.name), .wanted = std::move(wanted)};
    case OrderKind::configure_nodes:
      return ConfigureOwner{.owner = {.type = kResourceBroker, .name = std::move(record.name)},
                            .wanted = std::move(wanted)};
    case OrderKind::configure_group:
      return ConfigureOwner{.owner = {.type = kResourceGroup, .name = std::move(record.name)},
                            .wanted = std::move(wanted)};
    case OrderKind::choose_leader:
      return ChooseLeader{.topic = std::move(record.name),
                          .partition = record.partitions,
                          .nodes = nodes_of(record.settings)};
    case OrderKind::raise_group_count: return RaiseGroupCount{.groups = record.partitions};
    case OrderKind::change_user:
    case OrderKind::change_user_and_groups:
    case OrderKind::remove_user:
    case OrderKind::change_rules:
    case OrderKind::change_quota:
    case OrderKind::end_session: break;  // see decode_order()
  }
  return std::nullopt;  // of a later release
}

bool is_known(const ConfigChange& change) {
  return change.operation <= ConfigChange::Operation::subtract;
}

template <class Order>
std::optional<CatalogOrder> read_own_layout(ByteReader& reader) {
  auto order = read_fields<Order>(reader);
  if (reader.failed()) return std::nullopt;
  return CatalogOrder{.asked = std::move(order)};
}

}  // namespace

void encode(const CatalogOrder::Asked& asked, ByteWriter& writer) {
  std::visit([&writer](const auto& order) { write(writer, order); }, asked);
}

std::optional<CatalogOrder> decode_order(ByteReader& reader) {
  const auto kind = read_fields<OrderKind>(reader);
  if (kind == OrderKind::change_user) return read_own_layout<ChangeUser>(reader);
  if (kind == OrderKind::remove_user) return read_own_layout<RemoveUser>(reader);
  if (kind == OrderKind::change_rules) return read_own_layout<ChangeRules>(reader);
  if (kind == OrderKind::change_quota) return read_own_layout<ChangeQuota>(reader);
  if (kind == OrderKind::end_session) return read_own_layout<EndSession>(reader);
  if (kind == OrderKind::change_user_and_groups) {
    auto read = read_fields<ChangeUserAndGroups>(reader);
    if (reader.failed()) return std::nullopt;
    return CatalogOrder{.asked = std::move(read.order)};
  }
  auto record = read_fields<OrderRecord>(reader);
  record.kind = kind;
  if (reader.failed() || !std::ranges::all_of(record.changes, is_known)) return std::nullopt;
  const OrderOutcome echo{.id = record.id, .partitions = record.partitions};
  auto asked = order_of(std::move(record));
  if (!asked) return std::nullopt;
  return CatalogOrder{.asked = *std::move(asked), .outcome = echo};
}

void encode(OrderOutcome outcome, ByteWriter& writer) {
  if (outcome.message.size() > kMessageBytesMax) outcome.message.resize(kMessageBytesMax);
  write_fields(writer, outcome);
}

OrderOutcome decode_outcome(ByteReader& reader) {
  return read_fields<OrderOutcome>(reader);
}

}  // namespace esc::broker
