#include "placement_checks.h"

#include "esc/base/fields.h"
#include "esc/peer/services.h"

namespace esc::broker {

void PlacementChecks::do_work(Nanos now) {
  constexpr Nanos kPlacementCheckInterval = 10 * kMillisecond;
  if (now < next_look_ || context_.shutting_down()) return;
  next_look_ = now + kPlacementCheckInterval;
  for (replica::RaftGroup* const group : context_.local_groups()) {
    if (!group->awaits_placement()) continue;
    const auto found = checks_.find(group->id());
    if (found == checks_.end()) {
      request_index(group->id(), group->term());
    } else if (const auto& [term, index] = found->second;
               index && *index <= context_.cluster().catalog().applied()) {
      group->confirm_placement(term);
      checks_.erase(found);
    }
  }
}

void PlacementChecks::request_index(RaftGroupId group, Term term) {
  constexpr peer::RpcMethod kCatalogIndex{
      .kind = peer::kServiceCatalogIndexRequest, .timeout = 2 * kSecond, .resend_after = 100 * kMillisecond};
  checks_[group] = {.term = term, .index = std::nullopt};
  rpc_.call({.group = catalog::kCatalogGroup}, kCatalogIndex, {},
            [this, group](std::optional<peer::RpcResponse> response) {
              ByteReader reader(response ? response->payload : ByteView());
              checks_[group].index = read_fields<Index>(reader);
              if (reader.failed()) checks_.erase(group);
            });
}

}  // namespace esc::broker
