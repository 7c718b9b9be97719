#include "produce_queue.h"

#include "../core/waiting_calls.h"

namespace esc::broker {

void ProduceQueue::run(ProduceCall& call) {
  if (!blocked_.empty() || !go_on(call)) blocked_.push_back(call);
}

bool ProduceQueue::go_on(ProduceCall& call) {
  if (const auto younger = behind_.find(call.connection); younger != behind_.end()) {
    younger->second.push_back(call);
    return true;
  }
  const AppendedUpTo appended = append_batches(call);
  if (appended == AppendedUpTo::held) {
    held_.push_back(call);
    behind_.try_emplace(call.connection);
  }
  return appended != AppendedUpTo::full_ring;
}

std::uint32_t ProduceQueue::do_work() {
  return resume_held() + resume_blocked() + reply_replicated();
}

std::uint32_t ProduceQueue::resume_held() {
  bool full = false;
  return poll_waiting_calls(held_, [&](ProduceCall& call) {
    if (full || is_held(context_, call)) return false;
    const Connection* const connection = call.connection;
    const AppendedUpTo appended = append_batches(call);
    full = appended == AppendedUpTo::full_ring;
    if (appended != AppendedUpTo::end) return false;
    IntrusiveList<ProduceCall>& younger = behind_.at(connection);
    if (younger.empty())
      behind_.erase(connection);
    else
      held_.push_front(younger.pop_front());
    return true;
  });
}

std::uint32_t ProduceQueue::resume_blocked() {
  for (std::uint32_t work = 0;; ++work) {
    if (blocked_.empty()) return work;
    ProduceCall& call = blocked_.pop_front();
    if (!go_on(call)) {
      blocked_.push_front(call);
      return work;
    }
  }
}

std::uint32_t ProduceQueue::reply_replicated() {
  return poll_waiting_calls(replicating_, [this](ProduceCall& call) {
    const bool finished = replicated(context_, call);
    if (finished) context_.router().reply(call);
    return finished;
  });
}

}  // namespace esc::broker
