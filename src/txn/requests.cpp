// What producers ask of their coordinator: InitProducerId, AddPartitionsToTxn and AddOffsetsToTxn, EndTxn.
#include <algorithm>

#include "esc/txn/coordinator.h"

namespace esc::txn {

using wire::ErrorCode;

namespace {

// For a request that is not the owner's. As in Kafka, a producer whose transaction has timed out is fenced.
ErrorCode rejection_of(const Record& known, Owner owner) {
  const bool was_ours = owner.producer == known.owner.producer || owner.producer == known.previous.producer;
  return was_ours ? ErrorCode::producer_fenced : ErrorCode::invalid_producer_id_mapping;
}

}  // namespace

void Coordinator::request(Request request) {
  if (serve(request)) return;
  if (state_.bytes() > bytes_limit() && find(request.id) == nullptr)
    rejections_ = {.count = rejections_.count + 1, .last_id = request.id};
  held_.push_back({std::move(request), now_ + kTimeout});
}

bool Coordinator::serve(const Request& request) {
  const Record* const known = find(request.id);
  if (request.kind == Request::Kind::init) return init(request, known);
  if (known == nullptr) return respond(request, ErrorCode::invalid_producer_id_mapping);
  return request.kind == Request::Kind::add ? add(request, *known) : end(request, *known);
}

// Refusals, too: a leader that was replaced and does not know it would end a producer for nothing.
bool Coordinator::respond(const Request& request, ErrorCode code, Owner owner) {
  proven().answers.push_back({request.token, code, owner});
  return true;
}

// A new owner is answered when every group has the last end: it reads the offsets next.
bool Coordinator::init(const Request& request, const Record* known) {
  if (request.timeout_ms <= 0 || request.timeout_ms > options_.timeout_max_ms)
    return respond(request, ErrorCode::invalid_transaction_timeout);
  if (known != nullptr && request.owner.producer >= 0) return renew(request, *known);
  if (known == nullptr && state_.bytes() > bytes_limit()) return false;
  const bool waits = options_.injected_bug != InjectedBug::init_before_done;
  if (known != nullptr && !known->open() && is_ending(*known) && waits) return false;
  Record next = known != nullptr ? *known : Record();
  if (!raise_epoch(next)) return false;
  next.id = request.id;
  next.timeout_ms = request.timeout_ms;
  next.previous = {};  // the old owner never hears of the new epoch
  next.verdict = Verdict::abort;
  next.imposed = false;
  const Owner owner = next.owner;
  if (known != nullptr && known->open()) {
    decide(*known, std::move(next));
    if (waits) return false;
  } else {
    next.started_ms = -1;
    propose(std::move(next));
  }
  return respond(request, ErrorCode::none, owner);
}

// KIP-360: the owner wants the next epoch, or asks for it once more.
bool Coordinator::renew(const Request& request, const Record& known) {
  if (request.owner != known.owner) {
    if (request.owner != known.previous) return respond(request, ErrorCode::producer_fenced);
    return respond(request, ErrorCode::none, known.owner);
  }
  Record next = known;
  if (!raise_epoch(next)) return false;
  next.timeout_ms = request.timeout_ms;
  next.previous = request.owner;
  next.verdict = Verdict::abort;
  next.imposed = false;
  const Owner owner = next.owner;
  decide(known, std::move(next));
  return respond(request, ErrorCode::none, owner);
}

// Other groups cannot tell two transactions of one epoch apart: the next begins when all have the last end.
bool Coordinator::add(const Request& request, const Record& known) {
  if (request.owner != known.owner) return respond(request, rejection_of(known, request.owner));
  if (!known.open() && is_ending(known) && options_.injected_bug != InjectedBug::add_before_done)
    return false;
  if (!request.groups.empty()) {
    widen(known, request.groups);
    Open& open = open_.at(request.id);
    open.connected = std::max(open.connected.value_or(request.connected), request.connected);
    open.partitions.insert(request.partitions.begin(), request.partitions.end());
  }
  settled().answers.push_back({request.token});
  return true;
}

bool Coordinator::end(const Request& request, const Record& known) {
  if (request.owner == known.owner && (known.open() || request.second_version)) {
    if (is_late(request)) {
      ready_.answers.push_back({.token = request.token, .code = ErrorCode::not_coordinator, .hang_up = true});
      return true;
    }
    Record next = known;
    if (request.second_version && !raise_epoch(next)) return false;
    next.previous = request.owner;
    next.verdict = request.verdict;
    next.imposed = false;
    const Owner owner = next.owner;
    Completion& decided = decide(known, std::move(next));
    (options_.injected_bug == InjectedBug::end_before_commit ? ready_ : decided)
        .answers.push_back({request.token, {}, owner});
    return true;
  }
  // After a timeout, only the second version's response can give the producer its new epoch.
  const bool may_repeat = request.second_version || !known.imposed;
  if (request.owner == known.previous && request.verdict == known.verdict && may_repeat)
    return respond(request, ErrorCode::none, known.owner);
  const bool contradicts =
      request.owner == known.owner || (request.owner == known.previous && !known.imposed);
  return respond(request, contradicts ? ErrorCode::invalid_txn_state : rejection_of(known, request.owner));
}

// Without an epoch for each transaction an EndTxn does not say which one it means. A client that gives up a
// request gives up its connection, so one from an older connection may mean the transaction before. A new
// leader does not know the connections of the old one, and trusts those that began after its election.
bool Coordinator::is_late(const Request& request) const {
  if (request.second_version || options_.injected_bug == InjectedBug::late_end_taken) return false;
  return request.connected < open_.at(request.id).connected.value_or(leading_since_);
}

}  // namespace esc::txn
