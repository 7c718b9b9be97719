// The transaction coordinator's proposals, leadership changes and timers.
#include "esc/txn/coordinator.h"

#include <algorithm>

#include "esc/base/log_time.h"

namespace esc::txn {
namespace {

constexpr Nanos kLookEvery = 20 * kMillisecond;
constexpr Nanos kTidyEvery = kSecond;
constexpr std::size_t kForgottenAtOnce = 256;

}  // namespace

// --- Raft log ---

const Record* Coordinator::find(std::string_view id) const {
  const auto found = proposed_.find(id);
  if (found == proposed_.end()) return state_.find(id);
  return found->second.record.owner.producer < 0 ? nullptr : &found->second.record;
}

// The committed state suffices for this lookup, because clients receive only committed producer ids.
const Record* Coordinator::find(std::int64_t producer) const {
  const Record* const stored = state_.find(producer);
  return stored == nullptr ? nullptr : find(stored->id);
}

Coordinator::Completion& Coordinator::propose(Record record) {
  std::erase_if(record.ends,
                [this](const End& end) { return !unconfirmed_.contains({end.owner.producer, end.number}); });
  confirmed_.erase(record.id);
  Completion& completion = ledger_.propose(encode_command(record, ends_), {.id = record.id});
  Proposed& proposed = proposed_[record.id];
  proposed.record = std::move(record);
  ++proposed.commands;
  return completion;
}

Coordinator::Completion& Coordinator::settled() {
  Completion* const newest = ledger_.newest();
  return newest == nullptr ? ready_ : *newest;
}

Coordinator::Completion& Coordinator::proven() {
  return ledger_.proposal() == nullptr ? ledger_.propose({}, {}) : settled();
}

std::optional<Message> Coordinator::proposed(Index index) {
  const Completion& completion = ledger_.proposed(index);
  if (!completion.end) return std::nullopt;
  const Unconfirmed& decided = unconfirmed_.at(*completion.end);
  if (!std::ranges::binary_search(decided.end.groups, group_)) return std::nullopt;
  return message_of(decided, group_);
}

bool Coordinator::committed(Index index, WallMs timestamp, ByteView command) {
  if (!state_.apply(index, timestamp, command)) return false;
  while (auto done = ledger_.take_committed(index)) {
    std::ranges::move(done->answers, std::back_inserter(ready_.answers));
    std::ranges::move(done->messages, std::back_inserter(ready_.messages));
    if (const auto found = proposed_.find(done->id);
        found != proposed_.end() && --found->second.commands == 0)
      proposed_.erase(found);
    stats_.committed += done->stats.committed;
    stats_.aborted += done->stats.aborted;
    stats_.timed_out += done->stats.timed_out;
    if (!done->end) continue;
    Unconfirmed& decided = unconfirmed_.at(*done->end);
    decided.committed = true;
    decided.sent = now_;
    for (const RaftGroupId group : decided.end.groups)
      if (group != group_) ready_.messages.push_back(message_of(decided, group));
  }
  return true;
}

void Coordinator::became_leader() {
  leading_since_ = now_;
  ends_ = state_.ends();
  for (const auto& [index, stored] : state_.by_use()) {
    const Record& record = stored.record;
    if (record.open()) note_open(record);
    if (options_.injected_bug == InjectedBug::ends_not_resent) continue;
    for (const End& end : record.ends)
      send(unconfirmed_[{end.owner.producer, end.number}] = {.id = record.id, .end = end, .committed = true});
  }
  // A start in the future comes from a wrong clock. If it stayed, each election would restart the timeout.
  for (const auto& [id, open] : open_) {
    Record record = *find(id);
    if (record.started_ms <= wall_ms_) continue;
    record.started_ms = wall_ms_;
    propose(std::move(record));
  }
}

void Coordinator::lost_leadership() {
  const auto give_up = [this](std::uint64_t token) {
    ready_.answers.push_back({token, wire::ErrorCode::not_coordinator});
  };
  while (const auto completion = ledger_.give_up())
    for (const Response& answer : completion->answers) give_up(answer.token);
  for (const Held& held : held_) give_up(held.request.token);
  held_.clear();
  proposed_.clear();
  open_.clear();
  connected_.clear();
  unconfirmed_.clear();
  confirmed_.clear();
}

// --- Timers ---

void Coordinator::set_time(Nanos now, WallMs wall_ms) {
  now_ = now;
  wall_ms_ = wall_ms;
}

// The timeout counts from the stored start. The wall clock is read once, so that setting it later has no
// effect.
void Coordinator::note_open(const Record& record) {
  Open& open = open_[record.id];
  const WallMs elapsed_ms = std::clamp<WallMs>(wall_ms_ - record.started_ms, 0, record.timeout_ms);
  open.deadline = now_ + (record.timeout_ms - elapsed_ms) * kMillisecond;
  next_timeout_ = std::min(next_timeout_, open.deadline);
}

void Coordinator::tick(WallMs log_ms) {
  std::erase_if(held_, [this](const Held& held) {
    if (serve(held.request)) return true;
    if (now_ < held.until) return false;
    ready_.answers.push_back({held.request.token, wire::ErrorCode::concurrent_transactions});
    return true;
  });
  if (now_ < next_look_) return;
  next_look_ = now_ + kLookEvery;
  time_out();
  for (auto& [key, unconfirmed] : unconfirmed_)
    if (unconfirmed.committed && now_ - unconfirmed.sent >= kTxnResendInterval) send(unconfirmed);
  forget_idle(log_ms);
  if (now_ < next_tidying_) return;
  // Store confirmations lazily, so that an active producer's next command carries them at no extra cost.
  next_tidying_ = now_ + kTidyEvery;
  for (const std::string& id : std::exchange(confirmed_, {}))
    if (const Record* const record = find(id)) propose(*record);
}

void Coordinator::time_out() {
  if (now_ < next_timeout_) return;
  next_timeout_ = INT64_MAX;
  std::vector<std::string> due;
  for (const auto& [id, open] : open_) {
    if (open.deadline <= now_) due.push_back(id);
    next_timeout_ = std::min(next_timeout_, open.deadline);
  }
  for (const std::string& id : due)
    if (Completion* const completion = impose_abort(*find(id))) completion->stats.timed_out = 1;
}

void Coordinator::forget_idle(WallMs log_ms) {
  if (ledger_.proposal() != nullptr) return;  // the Raft log is not accepting proposals
  const std::size_t ids = state_.by_use().size();
  const std::uint64_t excess = state_.bytes() - std::min(state_.bytes(), options_.state_bytes_max);
  std::size_t too_many = excess == 0 ? 0 : 1 + excess * ids / state_.bytes();
  std::size_t forgotten = 0;
  for (const auto& [index, stored] : state_.by_use()) {
    const Record& record = stored.record;
    // An id with a timestamp from a wrong clock must not block the expiration of the others.
    if (too_many == 0 && was_far_ahead(stored.used_ms, log_ms)) continue;
    if (too_many == 0 && (log_ms - stored.used_ms < options_.id_expiration_ms || !options_.may_expire()))
      return;
    if (record.open() || is_ending(record)) continue;
    if (too_many > 0) --too_many;
    if (proposed_.contains(record.id)) continue;
    Record nothing;
    nothing.id = record.id;
    connected_.erase(hash_of(record.id));
    propose(std::move(nothing));
    if (++forgotten == kForgottenAtOnce) return;
  }
}

// --- Queries ---

View Coordinator::describe(const Record& record) const {
  View view;
  view.id = record.id;
  view.owner = record.owner;
  view.timeout_ms = record.timeout_ms;
  view.started_ms = record.started_ms;
  const bool commit = record.verdict == Verdict::commit;
  if (record.open()) {
    view.state = "Ongoing";
    view.open_ms = std::max<WallMs>(wall_ms_ - record.started_ms, 0);
    if (const auto open = open_.find(record.id); open != open_.end())
      view.partitions.assign(open->second.partitions.begin(), open->second.partitions.end());
  } else if (is_ending(record)) {
    view.state = record.ends.back().verdict == Verdict::commit ? "PrepareCommit" : "PrepareAbort";
    view.open_ms = std::max<WallMs>(wall_ms_ - record.started_ms, 0);
  } else {
    view.state = record.started_ms < 0 ? "Empty" : commit ? "CompleteCommit" : "CompleteAbort";
  }
  return view;
}

std::int64_t Coordinator::oldest_open_ms() const {
  std::int64_t oldest = 0;
  for (const auto& [id, open] : open_) oldest = std::max(oldest, wall_ms_ - find(id)->started_ms);
  return oldest;
}

}  // namespace esc::txn
