// Handles InitProducerId, AddPartitionsToTxn, AddOffsetsToTxn and EndTxn.
#include <algorithm>

#include "esc/txn/coordinator.h"

namespace esc::txn {

using wire::ErrorCode;

namespace {

// Returns the error for a request without the current producer id and epoch. As in Kafka, a producer whose
// transaction has timed out is fenced.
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

// Errors also wait for proof of leadership. Otherwise a deposed leader could fence a valid producer.
bool Coordinator::respond(const Request& request, ErrorCode code, Owner owner) {
  proven().answers.push_back({request.token, code, owner});
  return true;
}

// The response waits until every participant has the last decision, because the new producer's application
// reads the committed offsets next.
bool Coordinator::init(const Request& request, const Record* known) {
  if (request.timeout_ms <= 0 || request.timeout_ms > options_.timeout_max_ms)
    return respond(request, ErrorCode::invalid_transaction_timeout);
  if (known != nullptr && request.owner.producer >= 0) return renew(request, *known);
  if (known == nullptr && state_.bytes() > bytes_limit()) return false;
  const bool waits = options_.injected_bug != InjectedBug::init_before_done;
  if (known != nullptr && !known->open() && is_ending(*known) && waits) return false;
  Record next = known != nullptr ? *known : Record();
  if (!raise_epoch(next)) return false;
  connected_[hash_of(request.id)] = request.connected;
  next.id = request.id;
  next.timeout_ms = request.timeout_ms;
  next.previous = {};  // the fenced producer must never receive the new epoch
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

// Handles an epoch bump by the current producer, or a retry of one (KIP-360).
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

// Participants cannot distinguish two transactions of one epoch, so the next one begins only after all have
// confirmed the last decision.
bool Coordinator::add(const Request& request, const Record& known) {
  if (request.owner != known.owner) return respond(request, rejection_of(known, request.owner));
  if (!known.open() && is_ending(known) && options_.injected_bug != InjectedBug::add_before_done)
    return false;
  if (!request.groups.empty()) {
    widen(known, request.groups);
    note_connection(request);
    open_.at(request.id).partitions.insert(request.partitions.begin(), request.partitions.end());
  }
  settled().answers.push_back({request.token});
  return true;
}

bool Coordinator::end(const Request& request, const Record& known) {
  if (request.owner == known.owner && (known.open() || request.second_version)) {
    if (!request.second_version && note_connection(request) &&
        options_.injected_bug != InjectedBug::late_end_taken) {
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
  // After a timeout, only transaction version 2 can return the new epoch to the producer.
  const bool may_repeat = request.second_version || !known.imposed;
  if (request.owner == known.previous && request.verdict == known.verdict && may_repeat)
    return respond(request, ErrorCode::none, known.owner);
  const bool contradicts =
      request.owner == known.owner || (request.owner == known.previous && !known.imposed);
  return respond(request, contradicts ? ErrorCode::invalid_txn_state : rejection_of(known, request.owner));
}

// Before transaction version 2, an EndTxn does not identify its transaction. A client that abandons a request
// also closes the connection, so a request from an older connection may be stale. A new leader does not know
// the earlier connections, and trusts only those opened after its election or used for InitProducerId.
bool Coordinator::note_connection(const Request& request) {
  Nanos& newest = connected_.try_emplace(hash_of(request.id), leading_since_).first->second;
  newest = std::max(newest, request.connected);
  return request.connected < newest;
}

}  // namespace esc::txn
