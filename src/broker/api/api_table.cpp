// One row for each API, in the order of wire::kApis. api_rules.h describes the columns and their defaults.
#include <algorithm>

#include "../core/api_rules.h"
#include "../groups/coordinators.h"
#include "../requests/respond.h"
#include "cluster_denials.h"
#include "esc/wire/api/alter_nodes.h"
#include "esc/wire/api/describe_acls.h"
#include "esc/wire/api/describe_client_quotas.h"
#include "esc/wire/api/describe_clients.h"
#include "esc/wire/api/describe_log_dirs.h"
#include "esc/wire/api/describe_mirrors.h"
#include "esc/wire/api/describe_nodes.h"
#include "esc/wire/api/describe_quorum.h"
#include "esc/wire/api/describe_refusals.h"
#include "esc/wire/api/describe_users.h"
#include "esc/wire/api/list_config_resources.h"
#include "esc/wire/api/list_partition_reassignments.h"
#include "esc/wire/api/mirror_progress.h"
#include "esc/wire/api/move_replicas.h"
#include "esc/wire/api/node_status.h"
#include "esc/wire/api/raise_groups.h"
#include "esc/wire/api/split_raft_group.h"
#include "esc/wire/api/update_features.h"
#include "handlers.h"

namespace esc::broker {
namespace {

// The API needs no permission.
constexpr ClusterAcl kNoAcl;
// The handler authorizes each resource and omits those that the client may not see.
constexpr ClusterAcl kAclPerResource;
// The handler checks for an administrator or for a permission that depends on the request.
constexpr ClusterAcl kAclInHandler;

template <class Response>
constexpr ClusterAcl on_cluster(auth::Operation operation) {
  return {operation, [](Broker& broker, Request& request) {
            Response response;
            response.error_code = wire::ErrorCode::cluster_authorization_failed;
            broker.request_manager().respond(request, response);
          }};
}

constexpr auth::Operation kMayDescribe = auth::Operation::describe;
constexpr auth::Operation kMayDescribeConfigs = auth::Operation::describe_configs;
constexpr auth::Operation kMayAlter = auth::Operation::alter;

}  // namespace

// A row has the name of the API, its ACL, and the columns that differ from the defaults.
#define ESC_API(name, ...)                                                   \
  ApiRules {                                                                 \
    .key = wire::ApiKey::name, .handler = &handle_##name, .acl = __VA_ARGS__ \
  }

constexpr std::array<ApiRules, wire::kApis.size()> kApiRules = {
    ESC_API(produce, kAclPerResource, .overlap = Overlap::pipelined,
            .quota = catalog::QuotaKind::produced_bytes),
    ESC_API(fetch, kAclPerResource, .overlap = Overlap::all, .quota = catalog::QuotaKind::fetched_bytes),
    ESC_API(list_offsets, kAclPerResource),
    // The handler decides whether to wait for the catalog, because the request may list only brokers.
    ESC_API(metadata, kAclPerResource, .needs_current_catalog = false, .is_lookup = true),
    ESC_API(offset_commit, kAclPerResource, .overlap = Overlap::pipelined),
    ESC_API(offset_fetch, kAclPerResource),
    ESC_API(find_coordinator, kAclPerResource, .is_lookup = true),
    ESC_API(join_group, kAclPerResource, .overlap = Overlap::all),
    ESC_API(heartbeat, kAclPerResource),
    ESC_API(leave_group, kAclPerResource),
    ESC_API(sync_group, kAclPerResource, .overlap = Overlap::all),
    ESC_API(describe_groups, kAclPerResource),
    ESC_API(list_groups, kAclPerResource),
    ESC_API(sasl_handshake, kNoAcl, .before_authentication = true, .needs_current_catalog = false),
    ESC_API(api_versions, kNoAcl, .before_authentication = true, .needs_current_catalog = false),
    ESC_API(create_topics, kAclPerResource, .quota = catalog::QuotaKind::mutations),
    ESC_API(delete_topics, kAclPerResource, .quota = catalog::QuotaKind::mutations),
    ESC_API(delete_records, kAclPerResource),
    ESC_API(init_producer_id, kAclPerResource, .needs_current_catalog = false),
    ESC_API(offset_for_leader_epoch, kAclPerResource),
    ESC_API(add_partitions_to_txn, kAclPerResource),
    ESC_API(add_offsets_to_txn, kAclPerResource),
    ESC_API(end_txn, kAclPerResource),
    ESC_API(write_txn_markers, kAclPerResource),
    ESC_API(txn_offset_commit, kAclPerResource),
    ESC_API(describe_acls, on_cluster<wire::DescribeAclsResponse>(kMayDescribe)),
    ESC_API(create_acls, kAclInHandler),
    ESC_API(delete_acls, kAclInHandler),
    ESC_API(describe_configs, kAclPerResource),
    ESC_API(alter_configs, kAclPerResource),
    ESC_API(describe_log_dirs, on_cluster<wire::DescribeLogDirsResponse>(kMayDescribe)),
    ESC_API(sasl_authenticate, kNoAcl, .before_authentication = true, .needs_current_catalog = false),
    ESC_API(create_partitions, kAclPerResource, .quota = catalog::QuotaKind::mutations),
    ESC_API(delete_groups, kAclPerResource),
    ESC_API(elect_leaders, {kMayAlter, &deny_elect_leaders}),
    ESC_API(incremental_alter_configs, kAclPerResource),
    ESC_API(alter_partition_reassignments, {kMayAlter, &deny_alter_partition_reassignments}),
    ESC_API(list_partition_reassignments, on_cluster<wire::ListPartitionReassignmentsResponse>(kMayDescribe)),
    ESC_API(offset_delete, kAclPerResource),
    ESC_API(describe_client_quotas, on_cluster<wire::DescribeClientQuotasResponse>(kMayDescribeConfigs)),
    ESC_API(alter_client_quotas, kAclInHandler),
    ESC_API(describe_user_scram_credentials, {kMayDescribe, &deny_describe_user_scram_credentials}),
    ESC_API(alter_user_scram_credentials, kAclInHandler),
    ESC_API(describe_quorum, on_cluster<wire::DescribeQuorumResponse>(kMayDescribe),
            .needs_current_catalog = false),
    ESC_API(update_features, on_cluster<wire::UpdateFeaturesResponse>(kMayAlter),
            .needs_current_catalog = false),
    ESC_API(describe_cluster, kNoAcl, .needs_current_catalog = false),
    ESC_API(describe_producers, kAclPerResource),
    ESC_API(describe_transactions, kAclPerResource),
    ESC_API(list_transactions, kAclPerResource),
    ESC_API(consumer_group_heartbeat, kAclPerResource),
    ESC_API(consumer_group_describe, kAclPerResource),
    ESC_API(list_config_resources, on_cluster<wire::ListConfigResourcesResponse>(kMayDescribeConfigs)),
    ESC_API(describe_topic_partitions, kAclPerResource, .is_lookup = true),
    ESC_API(node_status, on_cluster<wire::NodeStatusResponse>(kMayDescribe), .needs_current_catalog = false),
    ESC_API(group_lag, kAclPerResource),
    ESC_API(describe_nodes, on_cluster<wire::DescribeNodesResponse>(kMayDescribe),
            .needs_current_catalog = false),
    ESC_API(alter_nodes, on_cluster<wire::AlterNodesResponse>(kMayAlter), .needs_current_catalog = false),
    ESC_API(upgrade, kAclInHandler, .needs_current_catalog = false),
    ESC_API(raise_groups, on_cluster<wire::RaiseGroupsResponse>(kMayAlter), .needs_current_catalog = false),
    ESC_API(describe_users, on_cluster<wire::DescribeUsersResponse>(kMayDescribe)),
    ESC_API(alter_user, kAclInHandler),
    ESC_API(describe_refusals, on_cluster<wire::DescribeRefusalsResponse>(kMayDescribe),
            .needs_current_catalog = false),
    ESC_API(describe_clients, on_cluster<wire::DescribeClientsResponse>(kMayAlter),
            .needs_current_catalog = false),
    ESC_API(move_replicas, on_cluster<wire::MoveReplicasResponse>(kMayAlter), .needs_current_catalog = false),
    ESC_API(split_raft_group, on_cluster<wire::SplitRaftGroupResponse>(kMayAlter),
            .needs_current_catalog = false),
    ESC_API(alter_mirror, kAclInHandler),
    // These two name topics and consumer groups regardless of their ACLs.
    ESC_API(describe_mirrors, on_cluster<wire::DescribeMirrorsResponse>(kMayAlter)),
    ESC_API(mirror_progress, on_cluster<wire::MirrorProgressResponse>(kMayAlter),
            .needs_current_catalog = false),
    ESC_API(copy_topics, kAclInHandler),
    ESC_API(copy_records, kAclInHandler),
    ESC_API(copy_offsets, kAclInHandler),
    ESC_API(copy_access, kAclInHandler),
    ESC_API(export_users, kAclInHandler),
};

#undef ESC_API

static_assert(std::ranges::equal(kApiRules, wire::kApis, {}, &ApiRules::key, &wire::ApiInfo::key),
              "each API of esc/wire/api.h needs a row here, in the same order");

}  // namespace esc::broker
