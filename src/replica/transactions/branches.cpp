#include "branches.h"

#include "esc/base/fields.h"

namespace esc::replica {
namespace {

// A byte count large enough to complete any delayed fetch.
constexpr std::uint64_t kStableBytesMax = 4 * kMiB;

struct SavedBranches {
  Index through;
  std::vector<Branch> open;
  std::vector<std::pair<RaftGroupId, std::uint64_t>> ends;
  static void describe(auto& fields, auto& self) { fields(self.through, self.open, self.ends); }
};

void close_transaction(PartitionTransactions& transactions, const OpenTransaction& open) {
  transactions.open.erase(transactions.open.begin() + (&open - transactions.open.data()));
}

}  // namespace

OpenTransaction* Branches::remember(Partition& partition, const wire::BatchView& batch) {
  PartitionTransactions& transactions = partition.memory().transactions;
  const Offset base(batch.base_offset());
  transactions.known_until = Offset(batch.next_offset());
  OpenTransaction* const open = transactions.find_open(batch.producer_id());
  if (!batch.control()) {
    if (open != nullptr) return open;
    undecided_[batch.producer_id()].push_back(partition.id());
    transactions.open.push_back({{batch.producer_id(), batch.producer_epoch()}, base});
    return &transactions.open.back();
  }
  if (open == nullptr) return nullptr;
  const Offset first = open->first;
  close_transaction(transactions, *open);
  const Offset stable = transactions.open.empty() ? base.next() : transactions.open.front().first;
  transactions.aborted.push_back({batch.producer_id(), first, base, stable});
  return nullptr;
}

void Branches::remember(Index index, WallMs timestamp, const BranchEntry& entry) {
  const std::int64_t producer = entry.writer.owner.producer;
  const bool ends_branch = !entry.begins && entry.verdict != txn::Verdict::none;
  if (const auto found = undecided_.find(producer); ends_branch && found != undecided_.end()) {
    std::erase_if(found->second, [&](PartitionId id) {
      Partition* const partition = partitions_.find(id);
      if (partition == nullptr) return true;
      if (index <= partition->memory().through) return false;  // it holds a later transaction
      end_in(*partition, producer, entry.verdict, timestamp);
      return true;
    });
    if (found->second.empty()) undecided_.erase(found);
  }
  if (index <= through_) return;
  through_ = index;
  if (entry.begins) {
    open_[producer] = {entry.writer, entry.number, index};
    return;
  }
  if (entry.number != 0) {
    std::uint64_t& last = ends_[txn::coordinator_of(producer)];
    last = std::max(last, entry.number);
  }
  if (!ends_branch) return;
  open_.erase(producer);
  if (TransactionalState* const state = context_.state_machines.transactional())
    state->end_transaction(index, timestamp, producer, entry.verdict == txn::Verdict::commit);
}

void Branches::end_in(Partition& partition, std::int64_t producer, txn::Verdict verdict,
                      WallMs timestamp) const {
  PartitionTransactions& transactions = partition.memory().transactions;
  OpenTransaction* const open = transactions.find_open(producer);
  if (open == nullptr) return;
  context_.memory_changes(partition);
  const bool commit = verdict == txn::Verdict::commit;
  if (!open->ids.empty()) {
    PartitionIds& ids = partition.memory().event_ids();
    const bool keep = commit || context_.is_injected(InjectedBug::aborted_ids_kept);
    if (keep) ids.window.begin(timestamp, open->limits);
    for (const OpenTransaction::EventId& event : std::exchange(open->ids, {})) {
      if (keep) ids.window.insert(event.id, event.offset);
      ids.pending.erase(event.id);
      ids.undecided.erase(event.id);
    }
  }
  open->aborted = !commit;
  if (!commit) return;
  const Offset stable = partition.last_stable_offset();
  close_transaction(transactions, *open);
  notify_stable(partition, stable);
}

void Branches::notify_stable(Partition& partition, Offset before) const {
  const Offset stable = partition.last_stable_offset();
  if (stable <= before || !partition.has_waiters()) return;
  const bool in_memory = tail_cache_.has(partition, before);
  partition.notify(
      in_memory ? tail_cache_.bytes_from(partition, before, kStableBytesMax, stable) : kStableBytesMax,
      Errc::ok, Readers::of_committed);
}

// Uses the checkpoint's view of the files, because more recent compaction may not survive a crash.
void Branches::forget_aborted(Partition& partition, const store::PartitionState& saved) {
  PartitionTransactions& transactions = partition.memory().transactions;
  auto& aborted = transactions.aborted;
  const Offset gone = std::max(saved.log_start_offset, saved.compacted_until);
  const auto kept = std::ranges::lower_bound(aborted, gone, {}, &AbortedTransaction::marker);
  if (kept == aborted.begin()) return;
  transactions.forgotten_until = std::prev(kept)->marker.next();
  aborted.erase_before(kept);
}

bool Branches::is_consistent() const {
  return std::ranges::all_of(open_, [this](const auto& entry) {
    const auto last = ends_.find(txn::coordinator_of(entry.first));
    return entry.second.after <= (last == ends_.end() ? 0 : last->second);
  });
}

void Branches::save(std::vector<std::byte>& out) const {
  if (through_ == Index(0) || context_.is_injected(InjectedBug::transactions_not_in_checkpoint)) return;
  SavedBranches saved{through_, {}, {ends_.begin(), ends_.end()}};
  for (const auto& [producer, branch] : open_) saved.open.push_back(branch);
  ByteWriter writer(out);
  write_fields(writer, saved);
}

bool Branches::load(ByteView state) {
  ByteReader reader(state);
  const auto saved = state.empty() ? SavedBranches() : read_fields<SavedBranches>(reader);
  if (!reader.at_end()) return false;
  through_ = saved.through;
  ends_ = {saved.ends.begin(), saved.ends.end()};
  if (context_.is_injected(InjectedBug::end_numbers_not_inherited) && through_ < context_.lineage.born)
    ends_.clear();
  open_.clear();
  for (const Branch& branch : saved.open) open_[branch.writer.owner.producer] = branch;
  undecided_.clear();
  for (const Partition* partition : partitions_.list()) {
    for (const OpenTransaction& open : partition->memory().transactions.open)
      if (!open.aborted) undecided_[open.owner.producer].push_back(partition->id());
  }
  return true;
}

}  // namespace esc::replica
