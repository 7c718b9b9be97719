#include "coordinators.h"

#include "../core/request_fields.h"
#include "../core/settings.h"
#include "../core/waiting_calls.h"
#include "esc/base/crc32c.h"

namespace esc::broker {
namespace {

constexpr Nanos kTopicCheckInterval = 5 * kSecond;

coord::TopicInfo info(const catalog::Topic& topic) {
  return {topic.name, to_uuid(topic.id), static_cast<std::int32_t>(topic.partitions.size())};
}

std::optional<coord::TopicInfo> info_or_nothing(const catalog::Topic* topic) {
  return topic == nullptr ? std::nullopt : std::optional(info(*topic));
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
  if (viewer.principal.empty() || context_.options().authorization == catalog::AuthorizationMode::off)
    return true;
  const auth::Principals client{viewer.principal, viewer.groups};
  const std::uint32_t operations =
      cluster_.authorizer_for(client).operations(client, viewer.host, auth::ResourceType::topic, topic);
  if ((operations & auth::bit(auth::Operation::describe)) != 0) return true;
  if (context_.options().authorization == catalog::AuthorizationMode::on) return false;
  const std::string host(viewer.host);
  context_.omissions().note({.principal = std::string(viewer.principal), .address = host, .host = host},
                            {.operation = auth::Operation::describe,
                             .type = auth::ResourceType::topic,
                             .name = topic,
                             .api = wire::api_info(wire::ApiKey::consumer_group_heartbeat).name});
  return true;
}

Coordinators::Coordinators(CoreContext& context, peer::Rpc& rpc)
    : context_(context),
      topics_(context),
      machines_(context.options().groups_capacity()),
      forwarded_reads_(context, rpc, *this) {}

bool is_current(const ClusterView& cluster, std::string_view topic, const coord::TopicOffsets& offsets) {
  const TopicView* view = cluster.find(topic);
  return view == nullptr || to_uuid(view->topic->id) == offsets.topic_id ||
         cluster.catalog().applied().value() < offsets.known_at;
}

RaftGroupId Coordinators::home(std::string_view group, std::uint32_t first_groups) {
  return RaftGroupId(crc32c(as_bytes(group)) % first_groups);
}

void submit_coordinator_call(CoreContext& context, std::string_view group,
                             std::unique_ptr<CoordinatorCall> call) {
  submit_coordinator_call(context, Coordinators::home(group, context.options().first_groups()),
                          std::move(call));
}

void submit_coordinator_call(CoreContext& context, RaftGroupId group, std::unique_ptr<CoordinatorCall> call) {
  call->group = group;
  Router& router = context.router();
  router.call<&Coordinators::begin, &finish_coordinator_call>(router.core_of(group), std::move(call));
}

Coordinators::Machine& Coordinators::machine(RaftGroupId group) {
  auto& slot = machines_[group.value()];
  if (slot == nullptr) {
    slot = std::make_unique<Machine>();
    coord::Options options = context_.options().groups_options;
    options.own_consumer_times = [this](std::string_view name) {
      return consumer_times(context_.options(), context_.cluster().catalog(), name);
    };
    slot->coordinator = std::make_unique<coord::Coordinator>(options, topics_);
  }
  return *slot;
}

void Coordinators::follow(Machine& machine) {
  const replica::RaftGroup* group = machine.replica;
  const bool leads = group != nullptr && group->leading() && !context_.shutting_down();
  const Term term = leads ? group->term() : Term(0);
  if (leads) machine.coordinator->set_time(context_.env().clock.now());
  if (term == machine.term) return;
  if (machine.term != Term(0)) machine.coordinator->lost_leadership();
  machine.term = term;
  if (leads) machine.coordinator->became_leader();
}

wire::ErrorCode Coordinators::check(RaftGroupId id) {
  Machine& here = machine(id);
  const replica::RaftGroup* group = here.replica;
  follow(here);
  if (here.term != Term(0)) return wire::ErrorCode::none;
  // A new leader may not have applied all earlier entries until its own first entry is committed.
  const bool loading = group != nullptr && group->core().is_leader() && !context_.shutting_down();
  return loading ? wire::ErrorCode::coordinator_load_in_progress : wire::ErrorCode::not_coordinator;
}

void Coordinators::begin(CoordinatorCall& call) {
  call.owner = this;
  call.answer.code = check(call.group);
  if (call.answer.code == wire::ErrorCode::not_coordinator && forwarded_reads_.forward(call)) return;
  if (call.answer.code != wire::ErrorCode::none) return finish(call);
  if (!call.may_begin(context_)) return beginning_.push_back(call);
  Machine& here = machine(call.group);
  call.begin(*here.coordinator);
  flush(here);
}

void Coordinators::finish(CoordinatorCall& call) {
  if (call.may_finish(context_)) return context_.router().reply(call);
  finishing_.push_back(call);
}

std::uint32_t Coordinators::flush(Machine& machine) {
  std::uint32_t work = 0;
  while (const std::vector<std::byte>* command = machine.coordinator->proposal()) {
    const auto index =
        machine.replica->append_command(logfmt::EntryKind::coordinator, PartitionId(0), *command);
    if (index) {
      machine.coordinator->proposed(*index);
    } else if (index.error() == Errc::too_large) {
      machine.coordinator->rejected();
    } else {
      break;  // retry in the next iteration; follow() handles lost leadership
    }
    ++work;
  }
  for (coord::Response& answer : machine.coordinator->take_responses()) {
    auto& call = *reinterpret_cast<CoordinatorCall*>(answer.token);
    call.answer = std::move(answer);
    finish(call);
    ++work;
  }
  return work;
}

Coordinators::Totals Coordinators::totals() const {
  Totals all;
  for (const auto& slot : machines_) {
    if (slot == nullptr) continue;
    const coord::GroupCounts counts = slot->coordinator->count();
    for (std::size_t i = 0; i < coord::kPhases; ++i) all.groups.groups[i] += counts.groups[i];
    all.groups.members += counts.members;
    const coord::CoordinatorStats& stats = slot->coordinator->stats();
    all.stats.rebalances += stats.rebalances;
    all.stats.members_expired += stats.members_expired;
    all.stats.commits += stats.commits;
    all.stats.offsets_committed += stats.offsets_committed;
  }
  return all;
}

bool Coordinators::on_committed(RaftGroupId group, Index index, WallMs timestamp, ByteView command) {
  Machine& here = machine(group);
  // One message can both depose this leader and commit another leader's entries at the same indexes.
  if (here.term != Term(0) && context_.options().injected_bug != InjectedBug::deposed_coordinator_responds)
    follow(here);
  // This runs inside the Raft group's commit, so responses are sent in the next loop iteration.
  return here.coordinator->committed(index, timestamp, command);
}

void Coordinators::save(RaftGroupId group, std::vector<std::byte>& out) {
  machine(group).coordinator->save(out);
}

void Coordinators::begin_saving(RaftGroupId group, StateRecords& out, bool everything) {
  machine(group).coordinator->begin_saving(out, everything);
}

Status Coordinators::load(RaftGroupId group, ByteView state) {
  return machine(group).coordinator->load(state);
}

std::uint32_t Coordinators::do_work(Nanos now) {
  std::uint32_t work = 0;
  const bool check_topics = now >= next_topic_check_;
  if (check_topics) next_topic_check_ = now + kTopicCheckInterval;
  for (const replica::RaftGroup* const group : context_.local_groups()) {
    Machine& here = machine(group->id());
    follow(here);
    here.coordinator->tick(group->time());
    if (check_topics) forget_topics(here);
    work += flush(here);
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

// Deletes the offsets of deleted topics. An unknown topic may just be newer than this core's catalog, so it
// counts as deleted only once the catalog has reached `known_at`.
void Coordinators::forget_topics(Machine& machine) const {
  if (machine.term == Term(0)) return;
  const catalog::Catalog& catalog = context_.cluster().catalog();
  for (const auto& [group, stored] : machine.coordinator->state().groups()) {
    for (const auto& [name, offsets] : stored.topics) {
      const bool known = catalog.find(TopicId(offsets.topic_id.bytes)) != nullptr;
      if (!known && catalog.applied().value() >= offsets.known_at)
        machine.coordinator->forget_topic(group, name);
    }
  }
}

void Coordinators::begin_shutdown() {
  for (const auto& slot : machines_) {
    if (slot == nullptr || slot->replica == nullptr) continue;
    follow(*slot);  // the broker is shutting down: leadership ends here
    flush(*slot);
  }
  forwarded_reads_.do_work(context_.env().clock.now());
}

}  // namespace esc::broker
