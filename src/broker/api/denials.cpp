// Handles DescribeRefusals, an escd extension that lists the authorization denials from all cores of this
// node.
#include <algorithm>
#include <functional>
#include <iterator>
#include <map>
#include <tuple>

#include "../core/access.h"
#include "../core/every_core.h"
#include "../requests/respond.h"
#include "esc/broker/denials.h"
#include "esc/wire/api/describe_refusals.h"
#include "handlers.h"

namespace esc::broker {
namespace {

using ListedDenial = wire::DescribeRefusalsResponse::Denial;

constexpr std::size_t kDenialListBytesMax = 512 * kKiB;
constexpr std::size_t kDenialFixedBytes = 32;

struct CoreDenials {
  std::vector<Denial> entries;
  std::uint64_t dropped = 0;
};

CoreDenials denials_of_core(CoreContext& context) {
  CoreDenials core{context.denials().all(), context.denials().dropped() + context.omissions().dropped()};
  std::ranges::move(context.omissions().all(), std::back_inserter(core.entries));
  return core;
}

// Returns the entries that fit in a response, newest first. Denied requests take precedence over resources
// hidden from listings, and each principal gets an equal part of the space.
std::vector<ListedDenial> list_denials(std::vector<const Denial*> all) {
  std::ranges::sort(all, std::ranges::greater(), &Denial::last);
  std::map<std::pair<bool, std::string_view>, std::size_t> counts;
  std::vector<std::tuple<bool, std::size_t, std::size_t>> order;
  for (std::size_t i = 0; i < all.size(); ++i)
    order.emplace_back(all[i]->list_only, counts[{all[i]->list_only, all[i]->principal}]++, i);
  std::ranges::sort(order);
  std::vector<ListedDenial> listed;
  std::size_t bytes = 0;
  for (const auto& [list_only, rank, index] : order) {
    const Denial& each = *all[index];
    bytes += kDenialFixedBytes + each.principal.size() + each.host.size() + each.name.size();
    if (bytes > kDenialListBytesMax) break;
    listed.push_back({.principal = each.principal,
                      .host = each.host,
                      .operation = std::to_underlying(each.operation),
                      .resource_type = std::to_underlying(each.type),
                      .resource_name = each.name,
                      .rejected = each.rejected,
                      .times = static_cast<std::int64_t>(each.times),
                      .last_ms = each.last,
                      .list_only = list_only});
  }
  std::ranges::sort(listed, std::ranges::greater(), &ListedDenial::last_ms);
  return listed;
}

}  // namespace

void handle_describe_refusals(Broker& broker, Request& request) {
  if (broker.request_manager().decode<wire::DescribeRefusalsRequest>(request) == nullptr) return;
  ask_every_core(broker.context().router(), &denials_of_core, [&broker, &request](const auto& cores) {
    const Access access(broker.context(), request);
    std::vector<const Denial*> visible;
    std::uint64_t dropped = 0;
    for (const auto& core : cores) {
      dropped += core.answer.dropped;
      for (const Denial& each : core.answer.entries)
        if (access.allows(auth::Operation::describe, each.type, each.name)) visible.push_back(&each);
    }
    const std::vector<ListedDenial> listed = list_denials(visible);
    wire::DescribeRefusalsResponse response;
    response.denials = listed;
    response.dropped = static_cast<std::int64_t>(dropped + visible.size() - listed.size());
    broker.request_manager().respond(request, response);
  });
}

}  // namespace esc::broker
