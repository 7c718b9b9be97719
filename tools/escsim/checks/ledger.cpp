#include "ledger.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>

namespace esc::escsim {

void Ledger::owns(std::uint32_t job, std::int64_t producer, std::int16_t epoch, const std::string& owner) {
  const auto [known, fresh] = producers_.emplace(producer, job);
  if (fresh || known->second != job) model_.producer_id(producer, owner);
  const std::string& first = owners_.emplace(std::pair(producer, epoch), owner).first->second;
  if (first != owner)
    model_.fail(
        fmt::format("epoch {} of producer {} was given to {} and to {}", epoch, producer, first, owner));
}

std::uint64_t Ledger::begin(std::uint32_t job, std::int64_t from) {
  transactions_.push_back({.job = job, .from = from});
  return transactions_.size() - 1;
}

Ledger::Transaction* Ledger::find(std::uint64_t transaction) {
  if (transaction < transactions_.size()) return &transactions_[transaction];
  model_.fail(fmt::format("transaction {} was never begun", transaction));
  return nullptr;
}

void Ledger::commit_asked(std::uint64_t transaction, std::int64_t to) {
  transactions_[transaction].to = to;
}

void Ledger::decide(std::uint64_t transaction, bool committed, std::string_view how) {
  Transaction* const known = find(transaction);
  if (known == nullptr || known->committed == committed) return;
  if (known->committed)
    return model_.fail(
        fmt::format("transaction {} has conflicting outcomes: {}, and {}", transaction, known->how, how));
  if (committed && known->to < 0)
    return model_.fail(
        fmt::format("no client requested a commit of transaction {}, but {}", transaction, how));
  known->committed = committed;
  known->how = how;
  if (!committed) return;
  Job& job = jobs_[known->job];
  job.moved = std::max(job.moved, known->to);
  // Each begins where a committed one has ended, so two that overlap come from one fork.
  const auto [other, first] = job.commits.emplace(known->from, transaction);
  if (!first) {
    model_.fail(fmt::format("job {}: the input from offset {} on is moved twice: by transactions {} and {}",
                            known->job, known->from, other->second, transaction));
  }
}

void Ledger::read(const Posting& posting, bool dropped) {
  decide(posting.transaction, !dropped, dropped ? "a record of it is dropped" : "a record of it is read");
  if (dropped || model_.failed() || posting.input >= transactions_[posting.transaction].from) return;
  model_.fail(fmt::format("transaction {}: the record for input offset {} is stored twice",
                          posting.transaction, posting.input));
}

void Ledger::offset_read(std::uint32_t job, std::int64_t offset, std::uint64_t transaction,
                         std::int64_t floor) {
  if (std::max<std::int64_t>(offset, 0) < floor)
    return model_.fail(fmt::format("job {}: offset {} is read after {} was committed", job, offset, floor));
  if (offset < 0) return;
  decide(transaction, true, "its offset is read");
  if (!model_.failed() && (transactions_[transaction].job != job || transactions_[transaction].to != offset))
    model_.fail(fmt::format("job {}: offset {} is not that of transaction {}", job, offset, transaction));
}

void Ledger::check(std::uint32_t job, std::int64_t offset, std::span<const Posting> output) {
  if (model_.failed()) return;
  if (offset != moved(job)) {
    return model_.fail(fmt::format("job {}: its offset is {} in the end, but the input is moved up to {}",
                                   job, offset, moved(job)));
  }
  std::set<std::int64_t> found;
  std::map<std::int64_t, std::int64_t> newest;  // by key
  for (const Posting& posting : output) {
    if (transactions_[posting.transaction].job != job) continue;
    std::int64_t& before = newest.try_emplace(key_of(posting.input), -1).first->second;
    if (posting.input <= before)
      return model_.fail(fmt::format("job {}: input offset {} is read after {}", job, posting.input, before));
    before = posting.input;
    found.insert(posting.input);
  }
  std::set<std::int64_t> keys;
  for (std::int64_t input = offset - 1; input >= 0; --input) {
    const bool replaced = !keys.insert(key_of(input)).second;
    if (found.contains(input) || (replaced && scenario_.output_compacted)) continue;
    return model_.fail(
        fmt::format("job {}: transaction {} is committed without its record of input offset {}", job,
                    std::prev(jobs_[job].commits.upper_bound(input))->second, input));
  }
}

}  // namespace esc::escsim
