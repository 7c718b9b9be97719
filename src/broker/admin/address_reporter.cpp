#include "address_reporter.h"

#include "esc/base/fields.h"

namespace esc::broker {
namespace {

constexpr Nanos kUntilTaken = 500 * kMillisecond;
// The report interval while the catalog has no node list. This node then cannot check which address the
// leader has for it.
constexpr Nanos kUnseen = 10 * kSecond;

}  // namespace

std::vector<std::byte> AddressReporter::next_update(const View& view) {
  if (view.leader == NodeId(0) || own_.peer_port == 0) return {};
  if (std::exchange(reported_to_, view.leader) != view.leader) next_update_ = 0;
  const NodeRecord* const known = view.list->find(own_.node);
  const bool listed =
      known != nullptr && known->has_addresses_of(own_) && (own_.rack.empty() || known->rack == own_.rack);
  if (listed || view.now < next_update_) return {};
  next_update_ = view.now + (view.list->nodes.empty() ? kUnseen : kUntilTaken);
  return encode_fields(NodeList{.nodes = {own_}, .removed = {}});
}

}  // namespace esc::broker
