#include "coordinators.h"

#include "../core/request_fields.h"
#include "../core/waiting_calls.h"
#include "esc/catalog/node_settings.h"

namespace esc::broker {
namespace {

constexpr Nanos kTopicCheckInterval = 5 * kSecond;

coord::TopicInfo info(const catalog::Topic& topic) {
  return {topic.name, to_uuid(topic.id), static_cast<std::int32_t>(topic.partitions.size())};
}

std::optional<coord::TopicInfo> info_or_nothing(const catalog::Topic* topic) {
  return topic == nullptr ? std::nullopt : std::optional(info(*topic));
}

coord::Options coordinator_options(const CoreContext& context) {
  const BrokerOptions& options = context.options();
  const settings::ConsumerGroupLimits& limits = options.consumer_groups;
  return {.initial_rebalance_delay = limits.initial_rebalance_delay_ms * kMillisecond,
          .session_timeout_ms_min = limits.session_timeout_min_ms,
          .session_timeout_ms_max = limits.session_timeout_max_ms,
          .group_members_max = limits.members_max,
          .groups_max = limits.groups_max,
          .state_bytes_max = limits.state_bytes_max,
          .command_bytes_max = options.group_command_bytes_max,
          .offsets_retention_ms = limits.offsets_retention_ms,
          .may_expire = [&context] { return context.may_expire(); },
          .own_consumer_times =
              [&context](std::string_view name) {
                return catalog::group_settings(context.cluster().catalog(), context.options(), name).times;
              },
          .injected_bug = options.coordinator_bug};
}

void finish_coordinator_call(Broker& origin, CoordinatorCall& call) {
  if (call.replica == nullptr) call.answer.code = wire::ErrorCode::not_coordinator;
  call.finish(origin);
}

}  // namespace

std::optional<coord::TopicInfo> KnownTopics::find(std::string_view name) const {
  return info_or_nothing(cluster_.catalog().find(name));
}

std::optional<coord::TopicInfo> KnownTopics::find(const wire::Uuid& id) const {
  return info_or_nothing(cluster_.catalog().find(TopicId(id.bytes)));
}

void KnownTopics::each(const std::function<void(const coord::TopicInfo&)>& visit) const {
  for (const auto& [name, topic] : cluster_.catalog().topics()) visit(info(topic));
}

bool KnownTopics::shows(const coord::Viewer& viewer, std::string_view topic) const {
  if (viewer.principal.empty() || context_.options().authorization == settings::AuthorizationMode::off)
    return true;
  const auth::Principals client{viewer.principal, viewer.groups};
  const std::uint32_t operations =
      cluster_.authorizer_for(client).operations(client, viewer.host, auth::ResourceType::topic, topic);
  if ((operations & auth::bit(auth::Operation::describe)) != 0) return true;
  if (context_.options().authorization == settings::AuthorizationMode::on) return false;
  const std::string host(viewer.host);
  context_.omissions().note({.principal = std::string(viewer.principal), .address = host, .host = host},
                            {.operation = auth::Operation::describe,
                             .type = auth::ResourceType::topic,
                             .name = topic,
                             .api = wire::api_info(wire::ApiKey::consumer_group_heartbeat).name});
  return true;
}

bool KnownTopics::still_mirrors(std::uint64_t mirror, std::string_view group) const {
  const catalog::Mirror* const found = cluster_.catalog().find_mirror(Index(mirror));
  return found != nullptr ? found->groups.selects(group) : version() < mirror;
}

GroupCoordinatorHost::GroupCoordinatorHost(CoreContext& context, const coord::Topics& topics)
    : CoordinatorHost(context, logfmt::EntryKind::coordinator, StateTable::consumer_groups,
                      &coordinator_options, topics) {}

Coordinators::Coordinators(CoreContext& context, peer::Rpc& rpc)
    : context_(context),
      topics_(context),
      hosts_(context,
             [this](RaftGroupId) { return std::make_unique<GroupCoordinatorHost>(context_, topics_); }),
      forwarded_reads_(context, rpc, *this) {}

bool is_current(const ClusterView& cluster, const coord::TopicOffsets& offsets) {
  const catalog::Catalog& catalog = cluster.catalog();
  return catalog.find(TopicId(offsets.topic_id.bytes)) != nullptr ||
         catalog.applied().value() < offsets.known_at;
}

void submit_coordinator_call(CoreContext& context, std::string_view group,
                             std::unique_ptr<CoordinatorCall> call) {
  submit_coordinator_call(context, coordinator_group(group, context.options().first_groups()),
                          std::move(call));
}

void submit_coordinator_call(CoreContext& context, RaftGroupId group, std::unique_ptr<CoordinatorCall> call) {
  call->group = group;
  Router& router = context.router();
  router.call<&Coordinators::begin, &finish_coordinator_call>(router.core_of(group), std::move(call));
}

void Coordinators::begin(CoordinatorCall& call) {
  call.owner = this;
  call.answer.code = check(call.group);
  if (call.answer.code == wire::ErrorCode::not_coordinator && forwarded_reads_.forward(call)) return;
  if (call.answer.code != wire::ErrorCode::none) return finish(call);
  if (!call.may_begin(context_)) return beginning_.push_back(call);
  GroupCoordinatorHost& host = hosts_[call.group];
  call.begin(host.coordinator());
  flush(host);
}

void Coordinators::finish(CoordinatorCall& call) {
  if (call.may_finish(context_)) return context_.router().reply(call);
  finishing_.push_back(call);
}

std::uint32_t Coordinators::flush(GroupCoordinatorHost& host) {
  coord::Coordinator& coordinator = host.coordinator();
  std::uint32_t work = host.append_proposals([&](Index index) { coordinator.proposed(index); });
  for (coord::Response& answer : coordinator.take_responses()) {
    auto& call = *reinterpret_cast<CoordinatorCall*>(answer.token);
    call.answer = std::move(answer);
    finish(call);
    ++work;
  }
  return work;
}

Coordinators::Totals Coordinators::totals() {
  Totals all;
  for (const replica::RaftGroup* const group : context_.local_groups()) {
    const coord::Coordinator& coordinator = of(group->id());
    const coord::GroupCounts counts = coordinator.count();
    for (std::size_t i = 0; i < coord::kPhases; ++i) all.groups.groups[i] += counts.groups[i];
    all.groups.members += counts.members;
    const coord::CoordinatorStats& stats = coordinator.stats();
    all.stats.rebalances += stats.rebalances;
    all.stats.members_expired += stats.members_expired;
    all.stats.commits += stats.commits;
    all.stats.offsets_committed += stats.offsets_committed;
  }
  return all;
}

std::uint32_t Coordinators::do_work(Nanos now) {
  std::uint32_t work = 0;
  const bool check_topics = now >= next_topic_check_;
  if (check_topics) next_topic_check_ = now + kTopicCheckInterval;
  for (const replica::RaftGroup* const group : context_.local_groups()) {
    GroupCoordinatorHost& host = hosts_[group->id()];
    if (host.refresh()) {
      host.coordinator().tick(group->time());
      if (check_topics) forget_topics(host.coordinator());
    }
    work += flush(host);
  }
  work += forwarded_reads_.do_work(now);
  work += poll_waiting_calls(beginning_, [this](CoordinatorCall& call) {
    const bool ready = context_.shutting_down() || call.may_begin(context_);
    if (ready) begin(call);
    return ready;
  });
  return work + reply_to_finished(context_.router(), finishing_,
                                  [this](CoordinatorCall& call) { return call.may_finish(context_); });
}

// Deletes the offsets of deleted topics.
void Coordinators::forget_topics(coord::Coordinator& coordinator) const {
  for (const auto& [group, stored] : coordinator.state().groups()) {
    for (const auto& [name, offsets] : stored.topics) {
      if (!is_current(context_.cluster(), offsets)) coordinator.forget_topic(group, name);
    }
  }
}

void Coordinators::begin_shutdown() {
  for (const replica::RaftGroup* const group : context_.local_groups()) {
    GroupCoordinatorHost& host = hosts_[group->id()];
    host.refresh();  // ends the leadership
    flush(host);
  }
  forwarded_reads_.do_work(context_.env().clock.now());
}

}  // namespace esc::broker
