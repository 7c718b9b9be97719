#include "controller_host.h"

#include <algorithm>

#include "../cluster/report_exchange.h"
#include "../core/every_core.h"
#include "../core/settings.h"

namespace esc::broker {
namespace {

Limit limit_of(catalog::Limit limit) {
  switch (limit) {
    case catalog::Limit::topics: return Limit::topics;
    case catalog::Limit::partitions: return Limit::partitions;
    case catalog::Limit::users: return Limit::users;
    case catalog::Limit::acls: return Limit::acls;
    case catalog::Limit::quotas: return Limit::quotas;
    case catalog::Limit::settings: return Limit::settings;
  }
  ESC_UNREACHABLE("limit of the catalog");
}

void find_member(Router& router, NodeId node, std::vector<RaftGroupId> groups,
                 std::function<void(bool)> then) {
  const auto counts = [node, groups = std::move(groups)](CoreContext& target) {
    return std::ranges::any_of(target.local_groups(), [&](const replica::RaftGroup* group) {
      return std::ranges::count(groups, group->id()) > 0 && group->may_count(node);
    });
  };
  ask_every_core(router, counts, [next = std::move(then)](const auto& cores) {
    next(std::ranges::any_of(cores, [](const auto& core) { return core.answer; }));
  });
}

}  // namespace

controller::Host controller_host(CoreContext& context, ServiceRouter& services,
                                 const ReportExchange& reports) {
  const BrokerOptions& options = context.options();
  Router& router = context.router();
  return {.env = context.env(),
          .log = context.log(),
          .rpc = services.rpc(),
          .options = options,
          .file_options = context.static_options(),
          .accepts_tokens = options.tokens != nullptr,
          .injected_bug = options.controller_bug,
          .cores = [&router] { return router.cores(); },
          .time = [&router] { return router.time(); },
          .shutting_down = [&context] { return context.shutting_down(); },
          .linked = [&services](NodeId node) { return services.linked(node); },
          .level_max = [&services](NodeId node) { return services.level_max(node); },
          .had_leader = [&router](RaftGroupId id) { return router.group_table().had_leader(id); },
          .reports = [&reports] { return reports.cluster_reports(); },
          .fences = [&reports]() -> const std::vector<Fence>& { return reports.fences(); },
          .find_member = std::bind_front(&find_member, std::ref(router)),
          .count_rejection =
              [&context](catalog::Limit limit, const std::string& subject) {
                context.limits().reject(limit_of(limit), subject);
              }};
}

}  // namespace esc::broker
