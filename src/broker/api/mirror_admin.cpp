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

NamePatterns patterns_of(wire::Array<wire::String> patterns) {
  return {patterns.begin(), patterns.end()};
}

catalog::ChangeMirror change_of(const wire::AlterMirrorRequest& asked) {
  const wire::MirrorDefinition& given = asked.mirror;
  catalog::ChangeMirror change{.action = static_cast<wire::MirrorAction>(asked.action),
                               .mirror = {.name = std::string(given.name),
                                          .source = std::string(given.source),
                                          .credentials = std::string(given.credentials),
                                          .cluster_id = std::string(given.cluster_id),
                                          .bytes_per_second = given.bytes_per_second,
                                          .delete_delay_ms = given.delete_delay_ms},
                               .open = asked.open,
                               .topic = asked.topic_id.bytes};
  if (change.action == wire::MirrorAction::promote) {
    change.promotion = {patterns_of(given.topics), patterns_of(given.groups), asked.gap, asked.keep};
  } else {
    change.mirror.topics = {patterns_of(given.topics), patterns_of(given.excluded_topics)};
    change.mirror.groups = {patterns_of(given.groups), patterns_of(given.excluded_groups)};
  }
  return change;
}

// A following partition that a core leads.
struct LedCopy {
  TopicId topic;
  Index since;
  DescribedMirrors::Partition partition;
};

std::vector<LedCopy> led_copies(const CoreContext& context) {
  std::vector<LedCopy> copies;
  for (const replica::RaftGroup* const group : context.local_groups()) {
    if (!group->leading()) continue;
    for (const replica::Partition* const partition : group->partitions()) {
      const replica::MirrorMark& mark = partition->mirror_mark(group->term());
      if (!mark.follows || partition->leaving()) continue;
      copies.push_back({partition->identity().topic_id,
                        mark.since,
                        {.index = partition->identity().index,
                         .log_start = partition->log_start_offset().value(),
                         .end = partition->next_offset().value(),
                         .source_epoch = mark.source_epoch,
                         .diverged = mark.diverged,
                         .missed = mark.missed}});
    }
  }
  return copies;
}

// Builds a DescribeMirrors response, whose texts point into the catalog.
class MirrorDescriber {
 public:
  explicit MirrorDescriber(const CoreContext& context) : context_(context) {}

  void add(const std::vector<LedCopy>& copies) {
    for (const LedCopy& copy : copies) partitions_[{copy.topic, copy.since}].push_back(copy.partition);
  }
  DescribedMirrors response() {
    const ClusterView& cluster = context_.cluster();
    for (const auto& [name, view] : cluster.topics()) add(view);
    for (const auto& [name, mirror] : cluster.catalog().mirrors())
      mirrors_.push_back({definition_of(mirror), topics_[mirror.id]});
    const RaftGroupView& controller = cluster.group(catalog::kCatalogGroup);
    const bool is_controller = controller.leader == context_.options().node;
    return {.cluster_id = context_.options().cluster_id,
            .controller_term = is_controller ? static_cast<std::int64_t>(controller.term.value()) : -1,
            .mirrors = mirrors_};
  }

 private:
  void add(const TopicView& view) {
    const catalog::Topic& topic = *view.topic;
    if (topic.source.since == Index(0)) return;
    topics_[topic.source.mirror].push_back(
        {.name = topic.name,
         .id = to_uuid(topic.id),
         .source_id = to_uuid(topic.source.id),
         .partition_count = static_cast<std::int32_t>(topic.partitions.size()),
         .follows = topic.source.follows,
         .compacted = view.settings.cleanup_compact,
         .since = static_cast<std::int64_t>(topic.source.since.value()),
         .partitions = partitions_[{topic.id, topic.source.since}]});
  }
  wire::Array<wire::String> list(const NamePatterns& patterns) {
    return patterns_.emplace_back(patterns.begin(), patterns.end());
  }
  wire::MirrorDefinition definition_of(const catalog::Mirror& mirror) {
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
            .paused = mirror.paused};
  }

  const CoreContext& context_;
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
  // The controller may run an earlier release, which cannot decode the request.
  if (broker.context().cluster().level() < catalog::kLevelOfMirrors)
    return reject(wire::ErrorCode::policy_violation, catalog::kMirrorsNeedLevel);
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
      [wanted = asked->include_partitions](CoreContext& core) {
        return wanted ? led_copies(core) : std::vector<LedCopy>();
      },
      [&broker, &request](const auto& cores) {
        MirrorDescriber describer(broker.context());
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
