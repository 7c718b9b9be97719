#include "forwarded_reads.h"

#include <utility>

#include "coordinators.h"
#include "esc/base/fields.h"
#include "esc/broker/services.h"

namespace esc::broker {
namespace {

constexpr Nanos kForwardAgainAfter = 100 * kMillisecond;
constexpr std::size_t kForwardedBytesMax = 64 * kKiB;  // every peer link supports this size
constexpr std::size_t kConfirmationsMax = 100'000;

}  // namespace

bool ForwardedReads::forward(CoordinatorCall& call) {
  if (context_.cluster().level() < kSince || context_.shutting_down()) return false;
  const std::optional<OffsetReader> reader = call.offset_reader();
  if (!reader || context_.group(call.group) == nullptr || std::exchange(call.forwarded, true)) return false;
  Read read{.call = &call, .request = {}, .deadline = context_.env().clock.now() + kTimeout};
  ByteWriter writer(read.request);
  write_fields(writer, *reader);
  if (read.request.size() > kForwardedBytesMax) return false;
  // Seed the tags from the clock, so that a response from before a restart matches no new read.
  if (last_tag_ == 0) last_tag_ = static_cast<std::uint64_t>(context_.router().time()) << 20U;
  reads_.emplace(++last_tag_, std::move(read));
  return true;
}

void ForwardedReads::on_service(RaftGroupId group, NodeId from, peer::Service service, ByteView payload) {
  ByteReader bytes(payload);
  if (service.kind == kServiceOffsetRead) {
    const auto reader = read_fields<OffsetReader>(bytes);
    if (!bytes.failed()) confirm(group, from, service.tag, reader);
    return;
  }
  const auto response = read_fields<Response>(bytes);
  const auto found = reads_.find(service.tag);
  if (bytes.failed() || found == reads_.end()) return;
  Read& read = found->second;
  if (read.call->group == group && !read.response) read.response = response;
}

// A node that is not the coordinator sends no response: the other node repeats its request to the next
// leader.
void ForwardedReads::confirm(RaftGroupId group, NodeId from, std::uint64_t tag, const OffsetReader& reader) {
  if (coordinators_.check(group) != wire::ErrorCode::none || confirmations_.size() >= kConfirmationsMax)
    return;
  Confirmation& confirmation = confirmations_.emplace_back();
  confirmation.group = context_.group(group);
  confirmation.from = from;
  confirmation.tag = tag;
  confirmation.code = coordinators_.of(group).check_reader(reader.group, reader.member, reader.epoch);
  confirmation.waiter.context = &confirmation;
  confirmation.waiter.done = [](replica::CommitWaiter& waiter, Errc code) {
    static_cast<Confirmation*>(waiter.context)->outcome = code;
  };
  confirmation.group->confirm_leadership(confirmation.waiter);
}

bool ForwardedReads::respond(const Confirmation& confirmation) {
  if (!confirmation.outcome) return false;
  replica::RaftGroup& group = *confirmation.group;
  if (*confirmation.outcome != Errc::ok || !group.linked(confirmation.from)) return true;
  std::vector<std::byte> payload;
  ByteWriter writer(payload);
  write_fields(writer, Response{confirmation.code, group.commit_index()});
  return group.send_service(confirmation.from, {.kind = kServiceOffsetReadIndex, .tag = confirmation.tag},
                            payload);
}

bool ForwardedReads::advance(std::uint64_t tag, Read& read, Nanos now) {
  CoordinatorCall& call = *read.call;
  replica::RaftGroup& group = *context_.group(call.group);
  if (read.response && group.commit_index() >= read.response->index) {
    call.answer.code = read.response->code;
    if (call.answer.code == wire::ErrorCode::none) call.read_offsets();
    coordinators_.finish(call);
    return true;
  }
  if (now >= read.deadline || context_.shutting_down()) {
    coordinators_.finish(call);
    return true;
  }
  if (group.leading()) {
    coordinators_.begin(call);
    return true;
  }
  if (!read.response && now >= read.send_at &&
      group.send_service(group.leader(), {.kind = kServiceOffsetRead, .tag = tag}, read.request))
    read.send_at = now + kForwardAgainAfter;
  return false;
}

std::uint32_t ForwardedReads::do_work(Nanos now) {
  auto work = static_cast<std::uint32_t>(confirmations_.remove_if(respond));
  for (auto at = reads_.begin(); at != reads_.end();) {
    const bool finished = advance(at->first, at->second, now);
    at = finished ? reads_.erase(at) : std::next(at);
    work += finished ? 1 : 0;
  }
  return work;
}

}  // namespace esc::broker
