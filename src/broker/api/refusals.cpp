// DescribeRefusals: the permissions that clients lacked, from all cores of this node.
#include <algorithm>
#include <functional>
#include <iterator>
#include <map>
#include <tuple>

#include "../core/access.h"
#include "../core/every_core.h"
#include "../handlers.h"
#include "../requests/respond.h"
#include "esc/broker/refusals.h"
#include "esc/wire/api/describe_refusals.h"

namespace esc::broker {
namespace {

using ListedRefusal = wire::DescribeRefusalsResponse::Refusal;

constexpr std::size_t kRefusalListBytesMax = 512 * kKiB;
constexpr std::size_t kRefusalFixedBytes = 32;

struct CoreRefusals {
  std::vector<Refusal> entries;
  std::uint64_t dropped = 0;
};

CoreRefusals refusals_of_core(CoreContext& context) {
  CoreRefusals core{context.refusals().all(), context.refusals().dropped() + context.omissions().dropped()};
  std::ranges::move(context.omissions().all(), std::back_inserter(core.entries));
  return core;
}

// Returns the entries that fit into a response, the newest first. Denials take precedence over omissions from
// lists, and each principal gets an equal part.
std::vector<ListedRefusal> list_refusals(std::vector<const Refusal*> all) {
  std::ranges::sort(all, std::ranges::greater(), &Refusal::last);
  std::map<std::pair<bool, std::string_view>, std::size_t> counts;
  std::vector<std::tuple<bool, std::size_t, std::size_t>> order;
  for (std::size_t i = 0; i < all.size(); ++i)
    order.emplace_back(all[i]->list_only, counts[{all[i]->list_only, all[i]->principal}]++, i);
  std::ranges::sort(order);
  std::vector<ListedRefusal> listed;
  std::size_t bytes = 0;
  for (const auto& [list_only, rank, index] : order) {
    const Refusal& each = *all[index];
    bytes += kRefusalFixedBytes + each.principal.size() + each.host.size() + each.name.size();
    if (bytes > kRefusalListBytesMax) break;
    listed.push_back({.principal = each.principal,
                      .host = each.host,
                      .operation = std::to_underlying(each.operation),
                      .resource_type = std::to_underlying(each.type),
                      .resource_name = each.name,
                      .refused = each.refused,
                      .times = static_cast<std::int64_t>(each.times),
                      .last_ms = each.last,
                      .list_only = list_only});
  }
  std::ranges::sort(listed, std::ranges::greater(), &ListedRefusal::last_ms);
  return listed;
}

}  // namespace

void handle_describe_refusals(Broker& broker, Request& request) {
  if (broker.desk().decode<wire::DescribeRefusalsRequest>(request) == nullptr) return;
  ask_every_core(
      broker.context().router(), [](Broker& target) { return refusals_of_core(target.context()); },
      [&broker, &request](const auto& cores) {
        const Access access(broker.context(), request);
        std::vector<const Refusal*> visible;
        std::uint64_t dropped = 0;
        for (const auto& core : cores) {
          dropped += core.answer.dropped;
          for (const Refusal& each : core.answer.entries)
            if (access.allows(auth::Operation::describe, each.type, each.name)) visible.push_back(&each);
        }
        const std::vector<ListedRefusal> listed = list_refusals(visible);
        wire::DescribeRefusalsResponse response;
        response.refusals = listed;
        response.dropped = static_cast<std::int64_t>(dropped + visible.size() - listed.size());
        broker.desk().respond(request, response);
      });
}

}  // namespace esc::broker
