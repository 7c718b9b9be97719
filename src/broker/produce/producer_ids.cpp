#include "producer_ids.h"

#include "../core/waiting_calls.h"
#include "esc/base/byte_codec.h"
#include "esc/broker/services.h"

namespace esc::broker {
namespace {

constexpr Nanos kProducerIdTimeout = kSecond;
constexpr Nanos kProducerIdAskAgainAfter = 50 * kMillisecond;

}  // namespace

void ProducerIds::enqueue(ProducerIdCall& call) {
  const Nanos now = context_.env().clock.now();
  call.tag = ++last_tag_;
  call.deadline = now + kProducerIdTimeout;
  if (advance(call, now)) return context_.router().reply(call);
  waiting_.push_back(call);
}

std::uint32_t ProducerIds::do_work(Nanos now) {
  return reply_to_finished(context_.router(), waiting_,
                           [&](ProducerIdCall& call) { return advance(call, now); });
}

// Returns true when the call is finished. All failures are temporary, so the error is a retriable one.
bool ProducerIds::advance(ProducerIdCall& call, Nanos now) {
  if (call.id >= 0) return true;
  const auto id = context_.group(call.group)->take_producer_id();
  if (id) {
    call.id = *id;
    return true;
  }
  const bool hopeless = id.error() != Errc::busy && id.error() != Errc::not_leader;
  if (hopeless || now >= call.deadline || context_.shutting_down()) {
    call.code = wire::ErrorCode::coordinator_load_in_progress;
    return true;
  }
  if (id.error() == Errc::not_leader) ask_leader(call, now);
  return false;
}

void ProducerIds::ask_leader(ProducerIdCall& call, Nanos now) {
  replica::RaftGroup& group = *context_.group(call.group);
  const NodeId leader = group.leader();
  if (now < call.ask_again_at || leader == NodeId(0) || leader == context_.options().node) return;
  static_cast<void>(group.send_service(leader, {.kind = kServiceProducerIdRequest, .tag = call.tag}, {}));
  call.ask_again_at = now + kProducerIdAskAgainAfter;
}

void ProducerIds::on_service(RaftGroupId group, NodeId from, peer::Service service, ByteView payload) {
  if (service.kind == kServiceProducerIdRequest) {
    const auto id = context_.group(group)->take_producer_id();
    if (!id) return;  // no block is reserved yet, or another node leads; the sender retries
    std::vector<std::byte> answer;
    ByteWriter(answer).number(*id);
    static_cast<void>(
        context_.group(group)->send_service(from, {.kind = kServiceProducerId, .tag = service.tag}, answer));
    return;
  }
  ByteReader reader(payload);
  const auto id = reader.number<std::int64_t>();
  if (service.kind != kServiceProducerId || !reader.at_end() || id < 0) return;
  waiting_.for_each([&](ProducerIdCall& call) {
    if (call.group == group && call.tag == service.tag) call.id = id;
  });
}

}  // namespace esc::broker
