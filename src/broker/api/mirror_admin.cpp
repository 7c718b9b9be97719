// Handles AlterMirror, DescribeMirrors and MirrorProgress (docs/decisions/0071-mirrors.md).
#include <map>

#include "../core/every_core.h"
#include "../requests/respond.h"
#include "client_call.h"
#include "esc/broker/mirror_host.h"
#include "esc/wire/api/describe_mirrors.h"
#include "esc/wire/api/mirror_progress.h"
#include "handlers.h"

namespace esc::broker {
namespace {

using DescribedMirrors = wire::DescribeMirrorsResponse;

// Limits the text of an AlterMirror request, so that it can be forwarded to the controller.
constexpr std::size_t kMirrorRequestBytesMax = 256 * kKiB;

catalog::ChangeMirror change_of(const wire::AlterMirrorRequest& asked) {
  catalog::ChangeMirror change{.action = static_cast<wire::MirrorAction>(asked.action),
                               .mirror = catalog::Mirror::of(asked.mirror),
                               .open = asked.open,
                               .topic = asked.topic_id.bytes};
  if (change.action == wire::MirrorAction::promote)
    change.promotion = {std::exchange(change.mirror.topics, {}).included,
                        std::exchange(change.mirror.groups, {}).included, asked.gap, asked.keep};
  return change;
}

// A copied partition that a core leads.
struct LedCopy {
  TopicId topic;
  Index since;
  DescribedMirrors::Partition partition;
};

// A promotion counts only after its commit, because another leader could copy more records before it.
std::vector<LedCopy> led_copies(const CoreContext& context, wire::DescribeMirrorsRequest wanted) {
  std::vector<LedCopy> copies;
  for (const replica::RaftGroup* const group : context.local_groups()) {
    if (!group->leading()) continue;
    for (const replica::Partition* const partition : group->partitions()) {
      const replica::MirrorMark& mark = partition->mirror_mark(group->term());
      const bool is_wanted = mark.follows ? wanted.include_partitions
                                          : wanted.include_promoted && mark.since != Index(0) &&
                                                mark.since == partition->mirror_mark(Term(0)).since;
      if (!is_wanted || partition->leaving()) continue;
      copies.push_back({partition->identity().topic_id,
                        mark.since,
                        {.index = partition->identity().index,
                         .log_start = partition->log_start_offset().value(),
                         .end = partition->next_offset().value(),
                         .source_epoch = mark.source_epoch,
                         .diverged = mark.diverged,
                         .missed = mark.missed,
                         .unconfirmed = mark.unconfirmed,
                         .common_end = mark.common_end.value(),
                         .complete_at_ms = mark.complete_at}});
    }
  }
  return copies;
}

// Builds a DescribeMirrors response, whose texts point into the catalog.
class MirrorDescriber {
 public:
  MirrorDescriber(const CoreContext& context, bool lists_promoted)
      : context_(context), lists_promoted_(lists_promoted) {}

  void add(const std::vector<LedCopy>& copies) {
    for (const LedCopy& copy : copies) partitions_[{copy.topic, copy.since}].push_back(copy.partition);
  }
  DescribedMirrors response() {
    const ClusterView& cluster = context_.cluster();
    for (const auto& [name, view] : cluster.topics()) add(view);
    for (const auto& [name, mirror] : cluster.catalog().mirrors())
      mirrors_.push_back({definition_of(mirror), topics_[mirror.id], mirror.complete_at});
    const RaftGroupView& controller = cluster.group(catalog::kCatalogGroup);
    const bool is_controller = controller.leader == context_.options().node;
    return {.cluster_id = context_.options().cluster_id,
            .controller_term = is_controller ? static_cast<std::int64_t>(controller.term.value()) : -1,
            .mirrors = mirrors_,
            .promoted = promoted_};
  }

 private:
  void add(const TopicView& view) {
    const catalog::Topic& topic = *view.topic;
    if (topic.source.since == Index(0)) return;
    DescribedMirrors::Topic described{.name = topic.name,
                                      .id = to_uuid(topic.id),
                                      .source_id = to_uuid(topic.source.id),
                                      .partition_count = static_cast<std::int32_t>(topic.partitions.size()),
                                      .follows = topic.source.follows,
                                      .compacted = view.settings.cleanup_compact,
                                      .delete_retention_ms = view.settings.delete_retention_ms,
                                      .compacts_from_ms = topic.source.compacts_from,
                                      .since = static_cast<std::int64_t>(topic.source.since.value()),
                                      .partitions = partitions_[{topic.id, topic.source.since}]};
    if (!described.follows && lists_promoted_) promoted_.push_back(described);
    if (!described.follows) described.partitions = {};
    topics_[topic.source.mirror].push_back(described);
  }
  wire::Array<wire::String> list(const NamePatterns& patterns) {
    return patterns_.emplace_back(patterns.begin(), patterns.end());
  }
  wire::MirrorDefinition definition_of(const catalog::Mirror& mirror) {
    auto& skips = skips_.emplace_back();
    for (const auto& skip : mirror.skips) skips.push_back({to_uuid(skip.topic), skip.partition, skip.to});
    return {.name = mirror.name,
            .id = static_cast<std::int64_t>(mirror.id.value()),
            .source = mirror.source,
            .credentials = mirror.credentials,
            .cluster_id = mirror.cluster_id,
            .topics = list(mirror.topics.included),
            .excluded_topics = list(mirror.topics.excluded),
            .groups = list(mirror.groups.included),
            .excluded_groups = list(mirror.groups.excluded),
            .bytes_per_second = mirror.bytes_per_second,
            .delete_delay_ms = mirror.delete_delay_ms,
            .paused = mirror.paused,
            .copies_acls = mirror.copies_acls,
            .copies_users = mirror.copies_users,
            .reverse = mirror.reverse,
            .skips = skips};
  }

  const CoreContext& context_;
  const bool lists_promoted_;
  std::vector<DescribedMirrors::Topic> promoted_;
  std::vector<std::vector<wire::MirrorDefinition::Skip>> skips_;
  std::map<std::pair<TopicId, Index>, std::vector<DescribedMirrors::Partition>> partitions_;
  std::map<Index, std::vector<DescribedMirrors::Topic>> topics_;
  std::vector<std::vector<wire::String>> patterns_;
  std::vector<DescribedMirrors::Mirror> mirrors_;
};

}  // namespace

void handle_alter_mirror(Broker& broker, Request& request) {
  const auto* asked = broker.request_manager().decode<wire::AlterMirrorRequest>(request);
  if (asked == nullptr) return;
  const auto reject = [&](wire::ErrorCode code, wire::String message) {
    broker.request_manager().respond(request, wire::AlterMirrorResponse{code, message});
  };
  if (!request.client().administrator || request.client().is_node())
    return reject(
        wire::ErrorCode::cluster_authorization_failed,
        "only an administrator may change mirrors; authenticate as an administrator, or use the admin "
        "socket on a node (admin.sock in data_dir)");
  if (request.frame_bytes > kMirrorRequestBytesMax)
    return reject(wire::ErrorCode::invalid_request, "the patterns exceed 256 KiB; combine names with '*'");
  auto call = std::make_unique<AdminCall>(request, [](Broker& origin, AdminCall& done) {
    const catalog::AdminOutcome& outcome = done.admin_requests[0].outcome;
    origin.request_manager().respond(*done.request, wire::AlterMirrorResponse{outcome.code, outcome.message});
  });
  call->admin_requests.emplace_back(change_of(*asked));
  submit_client_call(broker, std::move(call));
}

void handle_describe_mirrors(Broker& broker, Request& request) {
  const auto* asked = broker.request_manager().decode<wire::DescribeMirrorsRequest>(request);
  if (asked == nullptr) return;
  ask_every_core(
      broker.context().router(),
      [wanted = *asked](CoreContext& core) {
        return wanted.include_partitions || wanted.include_promoted ? led_copies(core, wanted)
                                                                    : std::vector<LedCopy>();
      },
      [&broker, &request, lists_promoted = asked->include_promoted](const auto& cores) {
        MirrorDescriber describer(broker.context(), lists_promoted);
        for (const auto& core : cores) describer.add(core.answer);
        broker.request_manager().respond(request, describer.response());
      });
}

void handle_mirror_progress(Broker& broker, Request& request) {
  const auto* asked = broker.request_manager().decode<wire::MirrorProgressRequest>(request);
  if (asked == nullptr) return;
  CoreContext& context = broker.context();
  MirrorHost* const host = context.options().mirrors;
  wire::MirrorProgressResponse response;
  if (host == nullptr) return broker.request_manager().respond(request, response);
  const auto report = host->progress();
  if (report != nullptr) {
    const auto decoded = wire::decode<wire::MirrorProgressResponse>(*report, 0, request.memory.arena());
    if (!decoded) return broker.request_manager().protocol_error(request, "no memory for the mirror report");
    response = *decoded;
  }
  if (context.cluster().catalog().find_mirror(asked->request_round) != nullptr)
    response.ticket = host->request_round(asked->request_round);
  broker.request_manager().respond(request, response);
}

}  // namespace esc::broker
