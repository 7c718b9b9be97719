#include "controller.h"

#include <algorithm>

#include "../core/every_core.h"
#include "admin_validation.h"
#include "esc/base/byte_codec.h"
#include "esc/broker/services.h"

namespace esc::broker {
namespace {

constexpr std::size_t kRequestedChangesMax = 256;
constexpr Nanos kWatchInterval = 10 * kMillisecond;

void finish_admin_call(Broker& origin, AdminCall& call) {
  call.finish(origin, call);
}

}  // namespace

Controller::Controller(CoreContext& context)
    : context_(context),
      watch_(context_.options().node),
      upgrade_(context_, master_),
      node_admin_(context_, upgrade_),
      authorization_(context_, master_),
      sizing_(context_, master_),
      relay_(relay_hooks(), static_cast<std::uint64_t>(context_.env().clock.wall_ms()) << 16),
      queue_(context_, master_, upgrade_, relay_, authorization_.given()) {}

Controller::~Controller() = default;

bool still_allowed(const CoreContext& context, const AdminCall& call) {
  return !call.authorization_known ||
         (context.knows_authorization() &&
          context.cluster().authorization_changed_at(call.client.principal, !call.client.groups.empty()) <=
              *call.authorization_known);
}

void reject_outdated(AdminCall& call) {
  for (CatalogRequest& admin_request : call.admin_requests) {
    if (admin_request.settled) continue;
    admin_request.reject(
        wire::ErrorCode::not_controller,
        "the client's permissions may have changed while the request was waiting; retry the request");
    admin_request.settled = true;
  }
}

void submit_admin_call(CoreContext& context, std::unique_ptr<AdminCall> call) {
  Router& router = context.router();
  router.call<&AdminQueue::enqueue, &finish_admin_call>(router.core_of(RaftGroupId(0)), std::move(call));
}

bool Controller::on_metadata(Index index, ByteView command) {
  if (master_.apply(index, command).unknown) return false;
  // Defer the broadcast to do_work(), because this runs inside the Raft group's commit.
  if (live_) changes_.push_back({index, std::vector<std::byte>(command.begin(), command.end()), false});
  return true;
}

void Controller::save(StateRecords& out, bool everything) {
  if (std::exchange(saved_, master_.applied()) == master_.applied() && !everything) return;
  out.put(StateTable::catalog, {}, [this](std::vector<std::byte>& bytes) { master_.save(bytes); });
}

Status Controller::load(ByteView state) {
  Status status = master_.load(state);
  // After startup, the state comes from a snapshot of the leader.
  if (status && live_) {
    changes_.push_back({master_.applied(), std::vector<std::byte>(state.begin(), state.end()), true});
  }
  return status;
}

void Controller::start() {
  ESC_ASSERT(!live_);
  live_ = true;
  started_at_ = context_.env().clock.now();
  compare_nodes();
  upgrade_.on_level(context_.group(RaftGroupId(0))->level());
  MetadataChange all{master_.applied(), {}, true};
  master_.save(all.bytes);
  broadcast(std::move(all));
}

void Controller::broadcast(MetadataChange change) {
  call_every_core<MetadataCall, &MetadataReceiver::receive>(context_.router(), std::move(change),
                                                            [this](const MetadataChange& sent, const auto&) {
                                                              if (sent.whole) ready_ = true;
                                                              finished_ = std::max(finished_, sent.index);
                                                            });
}

std::uint32_t Controller::do_work(Nanos now) {
  if (context_.group(RaftGroupId(0)) == nullptr) return 0;
  watch_age(now);
  watch_nodes(now);
  std::uint32_t work = upgrade_.do_work(now);
  while (!changes_.empty()) {
    MetadataChange change = std::move(changes_.front());
    changes_.pop_front();
    broadcast(std::move(change));
    ++work;
  }
  if (live_) work += authorization_.do_work() + node_admin_.do_work(now, master_, finished_);
  notify_leader();
  if (live_) work += queue_.do_work(now, finished_, sizing_.advance(now));
  return work + relay_work(now);
}

AdminRelay::Hooks Controller::relay_hooks() {
  return {
      .send =
          [this](NodeId to, peer::Service service, ByteView payload) {
            return context_.group(RaftGroupId(0))->send_service(to, service, payload);
          },
      .linked = [this](NodeId node) { return context_.group(RaftGroupId(0))->linked(node); },
      .sure =
          [this](NodeId node) {
            return context_.group(RaftGroupId(0))->level_max(node) >= kLevelOfCatalogProgress;
          },
      .apply_change = [this](AdminCall& call) { queue_.enqueue(call); },
      .reply = [this](AdminCall& call) { queue_.reply(call); },
      .allowed = [this](const AdminCall& call) { return still_allowed(context_, call); },
  };
}

std::uint32_t Controller::relay_work(Nanos now) {
  if (!live_) return 0;
  const replica::RaftGroup& group = *context_.group(RaftGroupId(0));
  const NodeId leader = group.leader();
  return relay_.do_work({.now = now,
                         .leader = leader == context_.options().node ? NodeId(0) : leader,
                         .leading = group.leading(),
                         .shutting_down = context_.shutting_down(),
                         .known = finished_});
}

// Sends the set of unreachable nodes to every core whenever it changes.
void Controller::watch_nodes(Nanos now) {
  if (!live_ || now < next_watch_) return;
  next_watch_ = now + kWatchInterval;
  const replica::RaftGroup& group = *context_.group(RaftGroupId(0));
  watched_.clear();
  for (const NodeView& node : context_.cluster().nodes()) watched_.push_back(node.record.node);
  if (!watch_.look(now, watched_, [&](NodeId node) { return group.linked(node); })) return;
  notify_every_core(context_.router(),
                    [gone = watch_.gone()](CoreContext& target) { target.cluster().set_gone(gone); });
}

void Controller::watch_age(Nanos now) {
  if (!ready_) return;
  const replica::RaftGroup& group = *context_.group(RaftGroupId(0));
  if (!age_.look({.now = now,
                  .leader_known = group.leader() != NodeId(0),
                  // Wait for the initial feature level of a new cluster.
                  .caught_up = group.caught_up() && !upgrade_.initial_level_pending(),
                  .committed_change = master_.applied(),
                  .known = finished_}))
    return;
  context_.log().info("catalog_current", {{"current", age_.current()}, {"index", master_.applied()}});
  notify_every_core(context_.router(),
                    [current = age_.current()](CoreContext& target) { target.set_catalog_current(current); });
}

void Controller::notify_leader() {
  replica::RaftGroup& group = *context_.group(RaftGroupId(0));
  const NodeId leader = group.leader();
  if (leader == NodeId(0) || leader == context_.options().node ||
      (leader == reported_ && reported_until_ == finished_))
    return;
  if (!group.send_service(leader, {.kind = kServiceCatalogKnown, .tag = finished_.value()}, {})) return;
  reported_ = leader;
  reported_until_ = finished_;
}

void Controller::on_admin_requests(NodeId from, std::uint64_t tag, ByteView payload) {
  std::unique_ptr<AdminCall> call = relay_.accept(from, tag, payload);
  if (call == nullptr) return;
  call->finish = &with_component<&AdminRelay::respond>;
  submit_admin_call(context_, std::move(call));
}

// Handles automatic topic creation for a node of release 0.1, which expects no response.
void Controller::on_requested_changes(ByteView payload) {
  if (!context_.options().auto_create_topics) return;
  if (!context_.group(RaftGroupId(0))->leading() || queued_changes_ == kRequestedChangesMax) return;
  ByteReader reader(payload);
  const std::uint32_t count = reader.count(sizeof(std::uint32_t));
  auto call = std::make_unique<AdminCall>();
  for (std::uint32_t i = 0; i < count && i < kRequestedChangesMax; ++i) {
    std::string name = reader.text();
    if (master_.find(std::string_view(name)) == nullptr)
      call->admin_requests.emplace_back(CreateTopic{.topic = std::move(name)});
  }
  if (!reader.at_end() || call->admin_requests.empty()) return;
  ++queued_changes_;
  call->finish = &with_component<&Controller::on_requested_changes_done>;
  submit_admin_call(context_, std::move(call));
}

// Warns at startup if the configuration file lists other nodes than the catalog, which takes precedence.
// Addresses are not compared, because each node's own file defines its address.
void Controller::compare_nodes() {
  if (master_.nodes().nodes.empty()) return;
  const auto list = [](const std::vector<replica::NodeRecord>& nodes) {
    std::string text;
    for (const replica::NodeRecord& node : nodes)
      text += (text.empty() ? "" : " ") + std::to_string(node.node.value());
    return text;
  };
  const std::string configured = list(context_.options().nodes);
  const std::string in_force = list(master_.nodes().nodes);
  if (configured == in_force) return;
  context_.log().warn(
      "nodes_differ",
      {{"configured", std::string_view(configured)},
       {"in_force", std::string_view(in_force)},
       {"cause", "the membership was changed with esctl node, and the stored membership overrides the file"},
       {"fix", "no action is required; update cluster.nodes when you next edit the configuration file"}});
}

}  // namespace esc::broker
