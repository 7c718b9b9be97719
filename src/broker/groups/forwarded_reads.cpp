#include "forwarded_reads.h"

#include <utility>

#include "coordinators.h"
#include "esc/base/fields.h"
#include "esc/peer/services.h"

namespace esc::broker {
namespace {

constexpr peer::RpcMethod kReadIndex{.kind = peer::kServiceOffsetRead,
                                     .timeout = ForwardedReads::kTimeout,
                                     .resend_after = 100 * kMillisecond};
constexpr std::size_t kForwardedBytesMax = 64 * kKiB;  // every peer link supports this size
constexpr std::size_t kConfirmationsMax = 100'000;

}  // namespace

bool ForwardedReads::forward(CoordinatorCall& call) {
  if (context_.shutting_down()) return false;
  const std::optional<OffsetReader> reader = call.offset_reader();
  if (!reader || std::exchange(call.forwarded, true)) return false;
  auto request = encode_fields(*reader);
  if (request.size() > kForwardedBytesMax) return false;
  const Read read{.call = &call, .deadline = context_.env().clock.now() + kTimeout, .response = {}};
  rpc_.call({.group = call.group}, kReadIndex, std::move(request),
            [this, read](std::optional<peer::RpcResponse> response) { on_response(read, response); });
  return true;
}

void ForwardedReads::on_response(Read read, const std::optional<peer::RpcResponse>& response) {
  ByteReader bytes(response ? response->payload : ByteView());
  read.response = read_fields<Response>(bytes);
  if (bytes.failed()) return coordinators_.finish(*read.call);
  reads_.push_back(read);
}

// A node that is not the coordinator sends no response, and the caller resends to the next leader.
void ForwardedReads::on_request(replica::RaftGroup& group, const peer::RpcCaller& caller, ByteView payload) {
  ByteReader bytes(payload);
  const auto reader = read_fields<OffsetReader>(bytes);
  if (bytes.failed() || coordinators_.check(group.id()) != wire::ErrorCode::none ||
      confirmations_.size() >= kConfirmationsMax)
    return;
  Confirmation& confirmation = confirmations_.emplace_back();
  confirmation.group = &group;
  confirmation.caller = caller;
  confirmation.code = coordinators_.of(group.id()).check_reader(reader.group, reader.member, reader.epoch);
  confirmation.waiter.context = &confirmation;
  confirmation.waiter.done = [](replica::CommitWaiter& waiter, Errc code) {
    static_cast<Confirmation*>(waiter.context)->outcome = code;
  };
  group.confirm_leadership(confirmation.waiter);
}

bool ForwardedReads::respond(const Confirmation& confirmation) {
  if (!confirmation.outcome) return false;
  if (*confirmation.outcome != Errc::ok) return true;
  rpc_.respond(confirmation.caller,
               encode_fields(Response{confirmation.code, confirmation.group->commit_index()}));
  return true;
}

// A replica that the leader rejects may have another history, in which the index means nothing.
bool ForwardedReads::advance(const Read& read, Nanos now) {
  CoordinatorCall& call = *read.call;
  if (call.replica->leader() != NodeId(0) && call.replica->commit_index() >= read.response.index &&
      call.replica->reached_catalog_fence()) {
    call.answer.code = read.response.code;
    if (call.answer.code == wire::ErrorCode::none) call.read_offsets();
  } else if (now < read.deadline && !context_.shutting_down()) {
    return false;
  }
  coordinators_.finish(call);
  return true;
}

std::uint32_t ForwardedReads::do_work(Nanos now) {
  std::size_t work = confirmations_.remove_if([this](const Confirmation& each) { return respond(each); });
  work += std::erase_if(reads_, [&](const Read& read) { return advance(read, now); });
  return static_cast<std::uint32_t>(work);
}

}  // namespace esc::broker
