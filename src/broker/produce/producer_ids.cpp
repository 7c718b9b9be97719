#include "producer_ids.h"

#include <utility>

#include "esc/base/byte_codec.h"
#include "esc/peer/services.h"

namespace esc::broker {
namespace {

constexpr peer::RpcMethod kTakeProducerId{
    .kind = peer::kServiceProducerIdRequest, .timeout = kSecond, .resend_after = 50 * kMillisecond};

std::optional<std::int64_t> decode_producer_id(ByteView payload) {
  ByteReader reader(payload);
  const auto id = reader.number<std::int64_t>();
  return reader.at_end() && id >= 0 ? std::optional(id) : std::nullopt;
}

}  // namespace

void request_producer_id(peer::Rpc& rpc, RaftGroupId group,
                         std::function<void(std::optional<std::int64_t>)> done) {
  rpc.call({.group = group}, kTakeProducerId, {},
           [next = std::move(done)](std::optional<peer::RpcResponse> response) {
             next(response ? decode_producer_id(response->payload) : std::nullopt);
           });
}

// A request waits only until its sender has resent it, which limits the queue.
void ProducerIds::on_request(replica::RaftGroup& group, const peer::RpcCaller& caller, Nanos now) {
  if (!serve(group, caller))
    waiting_.push_back({.group = &group, .caller = caller, .until = now + 2 * kTakeProducerId.resend_after});
}

std::uint32_t ProducerIds::do_work(Nanos now) {
  return static_cast<std::uint32_t>(std::erase_if(
      waiting_, [&](const Waiting& each) { return now >= each.until || serve(*each.group, each.caller); }));
}

bool ProducerIds::serve(replica::RaftGroup& group, const peer::RpcCaller& caller) {
  const auto id = group.take_producer_id();
  if (!id && id.error() == Errc::busy) return false;
  if (!id && id.error() == Errc::not_leader) return true;  // the caller resends to the next leader
  std::vector<std::byte> response;
  ByteWriter(response).number<std::int64_t>(id.value_or(-1));
  rpc_.respond(caller, response);
  return true;
}

}  // namespace esc::broker
