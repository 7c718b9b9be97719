#include "rights_watch.h"

#include <utility>

#include "../core/every_core.h"
#include "esc/base/byte_codec.h"
#include "esc/broker/services.h"

namespace esc::broker {
namespace {

constexpr std::uint64_t kTagsStream = 0x6c656173;
constexpr std::size_t kLeaseQuestionsMax = 256;

}  // namespace

RightsWatch::RightsWatch(CoreContext& context, const replica::Catalog& master)
    : context_(context), master_(master), lease_(context.env().prng.fork(kTagsStream).next()) {}

std::uint32_t RightsWatch::do_work() {
  replica::Group& group = *context_.group(GroupId(0));
  if (group.leading() && group.term() != term_) {
    term_ = group.term();
    given_.begin_term(context_.env().clock.since_boot());
  }
  // While rights are only observed, too: when they begin to count nobody has to wait.
  const bool needs_lease = context_.is_secured() || context_.options().rights == RightsMode::observe;
  if (needs_lease && context_.cluster().level() >= Level(3)) ask(group);
  confirm(group);
  if (lease_.extend(master_.applied())) {
    tell_every_core(context_.router(), [until = lease_.until()](Broker& target) {
      target.context().set_rights_known_until(until);
    });
  }
  return send_answers(group);
}

void RightsWatch::ask(replica::Group& group) {
  const Nanos now = context_.env().clock.since_boot();
  const NodeId leader = group.leader();
  if (!lease_.is_due(now) || leader == NodeId(0)) return;
  if (leader == context_.options().node) {
    if (!group.leading() || arrived_.size() >= kLeaseQuestionsMax) return;
    arrived_.push_back({.from = leader, .tag = lease_.next_tag(), .newest = {}});
  } else if (!group.send_service(leader, {.kind = kServiceLease, .tag = lease_.next_tag()}, {})) {
    return;
  }
  lease_.asked(now);
}

// One after the other: who asks meanwhile needs a majority's word from after that.
void RightsWatch::confirm(replica::Group& group) {
  if (confirming_ || arrived_.empty()) return;
  confirming_ = true;
  confirming_for_ = std::exchange(arrived_, {});
  led_.context = this;
  led_.done = [](replica::CommitWaiter& waiter, Errc code) {
    static_cast<RightsWatch*>(waiter.context)->confirmed(code == Errc::ok);
  };
  group.confirm_leadership(led_);
}

void RightsWatch::confirmed(bool leads) {
  confirming_ = false;
  for (Question& question : std::exchange(confirming_for_, {})) {
    if (!leads) continue;  // whoever does is asked next
    question.newest = master_.applied();
    if (question.from == context_.options().node) {
      lease_.answered(question.tag, question.newest);
    } else {
      answers_.push_back(question);
    }
  }
}

std::uint32_t RightsWatch::send_answers(replica::Group& group) {
  const std::size_t sent = std::erase_if(answers_, [&](const Question& question) {
    if (!group.linked(question.from)) return true;
    std::vector<std::byte> payload;
    ByteWriter writer(payload);
    writer.number(question.newest.value());
    return group.send_service(question.from, {.kind = kServiceLeaseGiven, .tag = question.tag}, payload);
  });
  return static_cast<std::uint32_t>(sent);
}

void RightsWatch::on_service(NodeId from, peer::Service service, ByteView payload) {
  const Nanos now = context_.env().clock.since_boot();
  if (service.kind == kServiceLease) {
    if (!context_.group(GroupId(0))->leading() || arrived_.size() >= kLeaseQuestionsMax) return;
    given_.asked_by(from, now);
    arrived_.push_back({.from = from, .tag = service.tag, .newest = {}});
    return;
  }
  ByteReader reader(payload);
  const Index newest(reader.number<std::uint64_t>());
  if (!reader.at_end()) return;
  const bool planted = context_.options().plant == Plant::lease_from_answer;
  lease_.answered(service.tag, newest, planted ? std::optional(now) : std::nullopt);
}

}  // namespace esc::broker
