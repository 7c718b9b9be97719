#include "esc/controller/admin_codec.h"

#include <algorithm>
#include <cstdlib>
#include <tuple>

#include "esc/base/fields.h"
#include "esc/catalog/node_settings.h"

namespace esc::controller {
namespace {

constexpr std::size_t kMessageBytesMax = 512;  // limit for AdminOutcome::message

// The kinds that are encoded as an AdminRequestRecord. kOwnLayouts has the others.
enum class AdminRequestKind : std::uint8_t {
  create_topic = 0,
  delete_topic = 1,
  add_partitions = 2,
  configure_topic = 3,
  configure_nodes = 4,
  configure_group = 5,
  choose_leader = 6,
  raise_group_count = 7,
};

struct ChangeUserAndGroups : catalog::ChangeUser {
  static void describe(auto& fields, auto& self) {
    ChangeUser::describe(fields, self);
    fields(self.groups_removed, self.groups_added);
  }
};

// An admin request that is encoded as its kind and the fields of its own struct.
template <class AdminRequest>
struct OwnLayout {
  std::uint8_t kind;
};
constexpr std::tuple kOwnLayouts{OwnLayout<catalog::ChangeUser>{8},    OwnLayout<catalog::RemoveUser>{9},
                                 OwnLayout<catalog::ChangeAcls>{10},   OwnLayout<catalog::ChangeQuota>{11},
                                 OwnLayout<catalog::EndSession>{12},   OwnLayout<ChangeUserAndGroups>{13},
                                 OwnLayout<catalog::MoveReplicas>{14}, OwnLayout<catalog::SplitRaftGroup>{15},
                                 OwnLayout<catalog::ChangeMirror>{16}, OwnLayout<catalog::CopyTopic>{17},
                                 OwnLayout<catalog::CopyAccess>{18}};

// The wire layout that kinds 0 to 7 share. The meaning of the fields depends on the kind.
struct AdminRequestRecord {
  AdminRequestKind kind{};
  bool replaces_all = false;
  std::int16_t replication_factor = -1;
  std::int32_t partitions = -1;
  TopicId id{};
  std::string name{};
  catalog::Settings settings{};
  std::vector<catalog::ConfigChange> changes{};
  // Omits `kind`, which precedes these fields and is handled separately.
  static void describe(auto& fields, auto& self) {
    fields(self.replaces_all, self.replication_factor, self.partitions, self.id, self.name, self.settings,
           self.changes);
  }
};

AdminRequestRecord record_of(const catalog::CreateTopic& admin_request) {
  return {.kind = AdminRequestKind::create_topic,
          .replication_factor = admin_request.replication_factor,
          .partitions = admin_request.partitions,
          .name = admin_request.topic,
          .settings = admin_request.settings};
}

AdminRequestRecord record_of(const catalog::DeleteTopic& admin_request) {
  return {.kind = AdminRequestKind::delete_topic, .id = admin_request.id, .name = admin_request.topic};
}

AdminRequestRecord record_of(const catalog::AddPartitions& admin_request) {
  return {.kind = AdminRequestKind::add_partitions,
          .partitions = admin_request.total,
          .name = admin_request.topic};
}

AdminRequestRecord record_of(const catalog::ConfigureTopic& admin_request) {
  return {.kind = AdminRequestKind::configure_topic,
          .replaces_all = admin_request.wanted.replaces_all,
          .name = admin_request.topic,
          .changes = admin_request.wanted.changes};
}

AdminRequestRecord record_of(const catalog::ConfigureOwner& admin_request) {
  const bool of_group = admin_request.owner.type == catalog::kResourceGroup;
  return {.kind = of_group ? AdminRequestKind::configure_group : AdminRequestKind::configure_nodes,
          .replaces_all = admin_request.wanted.replaces_all,
          .name = admin_request.owner.name,
          .changes = admin_request.wanted.changes};
}

// Encodes the node list as settings whose keys are the list positions.
AdminRequestRecord record_of(const catalog::ChooseLeader& admin_request) {
  AdminRequestRecord record{.kind = AdminRequestKind::choose_leader,
                            .partitions = admin_request.partition,
                            .name = admin_request.topic};
  for (const NodeId node : admin_request.nodes)
    record.settings.emplace_back(std::to_string(record.settings.size()), std::to_string(node.value()));
  return record;
}

AdminRequestRecord record_of(const catalog::RaiseRaftGroupCount& admin_request) {
  return {.kind = AdminRequestKind::raise_group_count, .partitions = admin_request.groups};
}

template <class AdminRequest>
void write(ByteWriter& writer, const AdminRequest& admin_request) {
  if constexpr (requires { record_of(admin_request); }) {
    const AdminRequestRecord record = record_of(admin_request);
    write_fields(writer, record.kind);
    write_fields(writer, record);
  } else {
    writer.number(std::get<OwnLayout<AdminRequest>>(kOwnLayouts).kind);
    write_fields(writer, admin_request);
  }
}

std::vector<NodeId> nodes_of(const catalog::Settings& settings) {
  std::vector<NodeId> nodes;
  for (const auto& [place, node] : settings)
    nodes.emplace_back(static_cast<std::uint32_t>(std::strtoul(node.c_str(), nullptr, 10)));
  return nodes;
}

std::optional<catalog::CatalogRequest::Asked> admin_request_of(AdminRequestRecord record) {
  catalog::SettingsChange wanted{.changes = std::move(record.changes), .replaces_all = record.replaces_all};
  switch (record.kind) {
    case AdminRequestKind::create_topic:
      return catalog::CreateTopic{.topic = std::move(record.name),
                                  .partitions = record.partitions,
                                  .replication_factor = record.replication_factor,
                                  .settings = std::move(record.settings)};
    case AdminRequestKind::delete_topic:
      return catalog::DeleteTopic{.topic = std::move(record.name), .id = record.id};
    case AdminRequestKind::add_partitions:
      return catalog::AddPartitions{.topic = std::move(record.name), .total = record.partitions};
    case AdminRequestKind::configure_topic:
      return catalog::ConfigureTopic{.topic = std::move(record.name), .wanted = std::move(wanted)};
    case AdminRequestKind::configure_nodes:
      return catalog::ConfigureOwner{
          .owner = {.type = catalog::kResourceBroker, .name = std::move(record.name)},
          .wanted = std::move(wanted)};
    case AdminRequestKind::configure_group:
      return catalog::ConfigureOwner{
          .owner = {.type = catalog::kResourceGroup, .name = std::move(record.name)},
          .wanted = std::move(wanted)};
    case AdminRequestKind::choose_leader:
      return catalog::ChooseLeader{.topic = std::move(record.name),
                                   .partition = record.partitions,
                                   .nodes = nodes_of(record.settings)};
    case AdminRequestKind::raise_group_count:
      return catalog::RaiseRaftGroupCount{.groups = record.partitions};
  }
  return std::nullopt;  // a kind from a later release
}

bool is_known(const catalog::ConfigChange& change) {
  return change.operation <= catalog::ConfigChange::Operation::subtract;
}

}  // namespace

void encode(const catalog::CatalogRequest::Asked& asked, ByteWriter& writer) {
  if (const auto* const user = std::get_if<catalog::ChangeUser>(&asked); user && user->changes_groups())
    return write(writer, ChangeUserAndGroups{*user});
  std::visit([&writer](const auto& admin_request) { write(writer, admin_request); }, asked);
}

std::optional<catalog::CatalogRequest> decode_admin_request(ByteReader& reader) {
  const auto kind = read_fields<AdminRequestKind>(reader);
  std::optional<catalog::CatalogRequest> own;
  const auto read_own = [&]<class AdminRequest>(OwnLayout<AdminRequest> layout) {
    if (layout.kind == std::to_underlying(kind))
      own = catalog::CatalogRequest{.asked = read_fields<AdminRequest>(reader)};
  };
  std::apply([&](auto... layouts) { (read_own(layouts), ...); }, kOwnLayouts);
  if (reader.failed()) return std::nullopt;
  if (own) return own;
  auto record = read_fields<AdminRequestRecord>(reader);
  record.kind = kind;
  if (reader.failed() || !std::ranges::all_of(record.changes, is_known)) return std::nullopt;
  const catalog::AdminOutcome echo{.id = record.id, .partitions = record.partitions};
  auto asked = admin_request_of(std::move(record));
  if (!asked) return std::nullopt;
  return catalog::CatalogRequest{.asked = *std::move(asked), .outcome = echo};
}

void encode(catalog::AdminOutcome outcome, ByteWriter& writer) {
  if (outcome.message.size() > kMessageBytesMax) outcome.message.resize(kMessageBytesMax);
  write_fields(writer, outcome);
}

catalog::AdminOutcome decode_outcome(ByteReader& reader) {
  return read_fields<catalog::AdminOutcome>(reader);
}

}  // namespace esc::controller
