#include "controller.h"

#include <algorithm>

#include "../core/every_core.h"
#include "esc/base/byte_codec.h"
#include "esc/broker/services.h"
#include "esc/catalog/validation.h"

namespace esc::broker {
namespace {

constexpr std::size_t kRequestedChangesMax = 256;
constexpr Nanos kWatchInterval = 10 * kMillisecond;

void finish_admin_call(Broker& origin, AdminCall& call) {
  call.finish(origin, call);
}

}  // namespace

Controller::Controller(CoreContext& context, peer::Rpc& rpc, replica::RaftGroup& group,
                       CommittedCatalog& catalog)
    : context_(context),
      rpc_(rpc),
      group_(group),
      committed_(catalog),
      master_(catalog.state()),
      watch_(context.options().node),
      upgrade_(context, rpc, group, master_),
      node_admin_(context, rpc, group, upgrade_),
      authorization_(context, rpc, group, master_),
      sizing_(context, rpc, group, master_),
      relay_(rpc, relay_hooks()),
      queue_(context, group, master_, upgrade_, relay_, authorization_.given()) {}

Controller::~Controller() = default;

bool still_allowed(const CoreContext& context, const AdminCall& call) {
  return !call.authorization_known ||
         (context.knows_authorization() &&
          context.cluster().authorization_changed_at(call.client.principal, !call.client.groups.empty()) <=
              *call.authorization_known);
}

void reject_outdated(AdminCall& call) {
  for (catalog::CatalogRequest& admin_request : call.admin_requests) {
    if (admin_request.settled) continue;
    admin_request.reject(
        wire::ErrorCode::not_controller,
        "the client's permissions may have changed while the request was waiting; retry the request");
    admin_request.settled = true;
  }
}

void submit_admin_call(CoreContext& context, std::unique_ptr<AdminCall> call) {
  Router& router = context.router();
  router.call<&AdminQueue::enqueue, &finish_admin_call>(kControllerCore, std::move(call));
}

void Controller::start() {
  ESC_ASSERT(!live_);
  live_ = true;
  started_at_ = context_.env().clock.now();
  compare_nodes();
  upgrade_.on_level(group_.level());
  broadcast(committed_.subscribe());
}

void Controller::broadcast(MetadataChange change) {
  call_every_core<MetadataCall, &MetadataReceiver::receive>(context_.router(), std::move(change),
                                                            [this](const MetadataChange& sent, const auto&) {
                                                              if (sent.whole) ready_ = true;
                                                              finished_ = std::max(finished_, sent.index);
                                                            });
}

std::uint32_t Controller::do_work(Nanos now) {
  watch_age(now);
  watch_nodes(now);
  std::uint32_t work = upgrade_.do_work(now);
  while (std::optional<MetadataChange> change = committed_.take_change()) {
    broadcast(*std::move(change));
    ++work;
  }
  if (live_) {
    authorization_.do_work();
    work += node_admin_.do_work(now, master_, finished_);
  }
  notify_leader();
  if (live_) work += queue_.do_work(now, finished_, sizing_.advance(now));
  return work + relay_work(now);
}

AdminRelay::Hooks Controller::relay_hooks() {
  return {
      .linked = [this](NodeId node) { return group_.linked(node); },
      .sure = [this](NodeId node) { return group_.level_max(node) >= kLevelOfCatalogProgress; },
      .apply_change = [this](AdminCall& call) { queue_.enqueue(call); },
      .reply = [this](AdminCall& call) { queue_.reply(call); },
      .allowed = [this](const AdminCall& call) { return still_allowed(context_, call); },
  };
}

std::uint32_t Controller::relay_work(Nanos now) {
  if (!live_) return 0;
  const NodeId leader = group_.leader();
  return relay_.do_work({.now = now,
                         .leader = leader == context_.options().node ? NodeId(0) : leader,
                         .leading = group_.leading(),
                         .shutting_down = context_.shutting_down(),
                         .known = finished_});
}

// Sends the set of unreachable nodes to every core whenever it changes.
void Controller::watch_nodes(Nanos now) {
  if (!live_ || now < next_watch_) return;
  next_watch_ = now + kWatchInterval;
  watched_.clear();
  for (const NodeView& node : context_.cluster().nodes()) watched_.push_back(node.record.node);
  if (!watch_.look(now, watched_, [&](NodeId node) { return group_.linked(node); })) return;
  notify_every_core(context_.router(),
                    [gone = watch_.gone()](CoreContext& target) { target.cluster().set_gone(gone); });
}

void Controller::watch_age(Nanos now) {
  if (!ready_) return;
  if (!age_.look({.now = now,
                  .leader_known = group_.leader() != NodeId(0),
                  // Wait for the initial feature level of a new cluster.
                  .caught_up = group_.caught_up() && !upgrade_.initial_level_pending(),
                  .committed_change = master_.applied(),
                  .known = finished_}))
    return;
  context_.log().info("catalog_current", {{"current", age_.current()}, {"index", master_.applied()}});
  notify_every_core(context_.router(),
                    [current = age_.current()](CoreContext& target) { target.set_catalog_current(current); });
}

void Controller::notify_leader() {
  const NodeId leader = group_.leader();
  if (leader == NodeId(0) || leader == context_.options().node ||
      (leader == reported_ && reported_until_ == finished_))
    return;
  if (!rpc_.notify({group_.id(), leader}, {.kind = kServiceCatalogKnown, .tag = finished_.value()}, {}))
    return;
  reported_ = leader;
  reported_until_ = finished_;
}

void Controller::on_admin_requests(const peer::RpcCaller& caller, ByteView payload) {
  std::unique_ptr<AdminCall> call = relay_.accept(caller, payload);
  if (call == nullptr) return;
  call->finish = &with_component<&AdminRelay::respond>;
  submit_admin_call(context_, std::move(call));
}

// Handles automatic topic creation for a node of release 0.1, which expects no response.
void Controller::on_requested_changes(ByteView payload) {
  if (!context_.options().auto_create_topics) return;
  if (!group_.leading() || queued_changes_ == kRequestedChangesMax) return;
  ByteReader reader(payload);
  const std::uint32_t count = reader.count(sizeof(std::uint32_t));
  auto call = std::make_unique<AdminCall>();
  for (std::uint32_t i = 0; i < count && i < kRequestedChangesMax; ++i) {
    std::string name = reader.text();
    if (master_.find(std::string_view(name)) == nullptr)
      call->admin_requests.emplace_back(catalog::CreateTopic{.topic = std::move(name)});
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
  const auto list = [](const std::vector<NodeRecord>& nodes) {
    std::string text;
    for (const NodeRecord& node : nodes)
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
