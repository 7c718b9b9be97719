#include "waiters.h"

#include "raft_group_state.h"

namespace esc::replica {

void Waiters::wait_committed(CommitWaiter& waiter) {
  if (group_.context.failed) {
    waiter.done(waiter, Errc::io_error);
  } else if (!group_.leading || waiter.term != group_.log.term()) {
    waiter.done(waiter, Errc::not_leader);
  } else if (waiter.index <= group_.commit) {
    waiter.done(waiter, Errc::ok);
  } else {
    commits_.push_back(waiter);
  }
}

void Waiters::committed(Index index) {
  while (!commits_.empty() && commits_.front().index <= index) {
    CommitWaiter& waiter = commits_.pop_front();
    waiter.done(waiter, Errc::ok);
  }
}

void Waiters::fail(Errc code) {
  for (auto* list : {&commits_, &reads_asked_, &reads_waiting_}) {
    while (!list->empty()) {
      CommitWaiter& waiter = list->pop_front();
      waiter.done(waiter, code);
    }
  }
}

void Waiters::confirm_leadership(CommitWaiter& waiter) {
  if (!group_.leading) return waiter.done(waiter, group_.context.failed ? Errc::io_error : Errc::not_leader);
  reads_waiting_.push_back(waiter);
  if (reads_asked_.empty()) ask();
}

// Only one request is in flight. A later waiter needs heartbeats sent after it arrived, so it joins the next
// one.
void Waiters::ask() {
  while (!reads_waiting_.empty()) reads_asked_.push_back(reads_waiting_.pop_front());
  const auto asked = group_.log.read_index(++request_);
  if (!asked) respond({request_, asked.error(), Index(0)});
}

void Waiters::respond(const raft::ReadResult& answer) {
  if (answer.request != request_) return;  // the request already failed at step-down
  IntrusiveList<CommitWaiter> answered;
  while (!reads_asked_.empty()) answered.push_back(reads_asked_.pop_front());
  const bool deferred = answer.code == Errc::ok && answer.index > group_.commit;
  ESC_ASSERT(!deferred || group_.context.splitting);
  while (!answered.empty()) {
    CommitWaiter& waiter = answered.pop_front();
    if (deferred) {
      waiter.index = answer.index;
      commits_.push_back(waiter);
    } else {
      waiter.done(waiter, answer.code);
    }
  }
  if (group_.leading && reads_asked_.empty() && !reads_waiting_.empty()) ask();
}

}  // namespace esc::replica
