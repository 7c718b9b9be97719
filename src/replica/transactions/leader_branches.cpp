#include "leader_branches.h"

#include <array>
#include <cstring>

#include "esc/base/fields.h"

namespace esc::replica {
namespace {

// The leader resends `join` for each open branch, so that a lost message cannot leave it open forever.
constexpr Nanos kJoinAgainAfter = kSecond;
constexpr std::size_t kRejectionsKept = 1024;
constexpr std::size_t kMarkerBytesMax = 128;

// Builds a Kafka abort marker. Its key (version, type) and value (version, coordinator epoch) are all zeros.
ByteView build_marker(ByteSpan buffer, const Partition& partition, Term term, txn::Owner owner,
                      WallMs now_ms) {
  wire::BatchBuilder builder(buffer, {.base_offset = partition.next_offset().value(),
                                      .leader_epoch = static_cast<std::int32_t>(term.value()),
                                      .producer_id = owner.producer,
                                      .producer_epoch = owner.epoch,
                                      .transactional = true,
                                      .control = true});
  constexpr std::array<std::byte, 6> kZeroes{};
  const bool fits = builder.append(now_ms, ByteView(kZeroes).first(4), ByteView(kZeroes));
  ESC_ASSERT(fits);
  return builder.finish();
}

}  // namespace

// --- producers -------------------------------------------------------------------------------------------

const LeaderBranches::Live* LeaderBranches::find_open(std::int64_t producer) const {
  const auto found = branches_.find(producer);
  return found == branches_.end() || found->second.aborted ? nullptr : &found->second;
}

Index LeaderBranches::branch_of(const txn::Writer& writer) const {
  const Live* const branch = find_open(writer.owner.producer);
  if (branch == nullptr) return Index(0);
  return branch->writer.is(writer) || context_.is_injected(InjectedBug::batch_ahead_of_end) ? branch->begun
                                                                                            : Index(0);
}

// Consumers skip all of a producer's records up to its abort marker, regardless of epoch. A batch appended
// before the previous transaction's end or marker would therefore be lost.
bool LeaderBranches::holds_up(const txn::Writer& writer) const {
  if (!leading_) return false;
  const auto found = branches_.find(writer.owner.producer);
  if (found == branches_.end() || branch_of(writer) != Index(0)) return false;
  const txn::Writer& other = found->second.writer;
  return found->second.aborted || other.id != writer.id || other.owner.epoch < writer.owner.epoch;
}

std::expected<Index, Errc> LeaderBranches::enter(const txn::Writer& writer) {
  if (const Errc code = rejection(); code != Errc::ok) return std::unexpected(code);
  if (const Index branch = branch_of(writer); branch != Index(0)) return branch;
  if (holds_up(writer)) return std::unexpected(Errc::timeout);
  const std::int64_t producer = writer.owner.producer;
  if (branches_.contains(producer)) return std::unexpected(Errc::stale_epoch);
  if (!admits(kOpen, branches_.size() < kOpenMax, writer)) return std::unexpected(Errc::no_space);
  const std::uint64_t after = ends_[txn::coordinator_of(producer)];
  const auto index = append({.begins = true, .writer = writer, .number = after});
  if (index) ask_at(branches_[producer] = Live{{writer, after, *index}}, 0);
  return index;
}

bool LeaderBranches::admits(Limited limit, bool fits, const txn::Writer& writer) {
  if (fits) return true;
  ++uses_[limit].rejections;
  uses_[limit].rejected = writer.owner.producer;
  return false;
}

bool LeaderBranches::admits_ids(const txn::Writer& writer, std::size_t ids) {
  return admits(kEventIds, event_ids_ + ids <= kEventIdsMax, writer);
}

Participant::Uses LeaderBranches::take_uses() {
  Uses uses = std::exchange(uses_, {});
  uses[kOpen].used = branches_.size();
  uses[kOpen].maximum = kOpenMax;
  uses[kEventIds].used = event_ids_;
  uses[kEventIds].maximum = kEventIdsMax;
  return uses;
}

std::int64_t LeaderBranches::largest_open() const {
  const auto found = std::ranges::max_element(branches_, {}, [](const auto& entry) {
    return std::pair(entry.second.event_ids, ~entry.second.begun.value());
  });
  return found == branches_.end() ? -1 : found->first;
}

bool LeaderBranches::has_written(const txn::Writer& writer, PartitionId partition) const {
  return branch_of(writer) != Index(0) && find_open(writer.owner.producer)->partitions.contains(partition);
}

void LeaderBranches::wrote(const txn::Writer& writer, Partition& partition, std::span<const dedup::Id> ids) {
  Live& branch = branches_.at(writer.owner.producer);
  if (branch.partitions.insert(partition.id()).second)
    ask_at(branch, std::min(branch.ask_at, context_.now + txn::kTxnResendInterval));
  for (const dedup::Id id : ids) {
    if (id.none()) continue;
    partition.memory().event_ids().undecided.insert(id,
                                                    Offset(static_cast<std::int64_t>(branch.begun.value())));
    ++branch.event_ids;
    ++event_ids_;
  }
}

std::optional<wire::ErrorCode> LeaderBranches::branch_status(std::int64_t producer, Index begun) const {
  if (!leading_ || context_.failed || context_.shutting_down) return wire::ErrorCode::not_leader_or_follower;
  if (const Live* const branch = find_open(producer); branch != nullptr && branch->begun == begun)
    return branch->joined ? std::optional(wire::ErrorCode::none) : std::nullopt;
  const auto rejected = std::ranges::find(rejected_, begun, [](const auto& each) { return each.first; });
  return rejected != rejected_.end() ? rejected->second : wire::ErrorCode::invalid_producer_epoch;
}

// --- coordinators ----------------------------------------------------------------------------------------

void LeaderBranches::receive(const txn::Message& message) {
  if (rejection() != Errc::ok) return;
  // Every message but `joined` may end a branch, whose staged changes must enter the Raft log first.
  const TransactionalState* const state = context_.state_machines.transactional();
  if (message.kind != txn::Message::Kind::joined && state != nullptr && state->has_waiting_commands()) return;
  if (message.kind == txn::Message::Kind::end) return on_end(message);
  const Live* const meant = find_open(message.writer.owner.producer);
  if (meant == nullptr || meant->begun != message.branch || !meant->writer.is(message.writer)) return;
  Live& branch = branches_.at(message.writer.owner.producer);
  if (message.kind == txn::Message::Kind::joined) {
    branch.joined = true;
    branch.joined_after = requests_;
    return;
  }
  // Ignore a stale rejection. A later transaction of the same epoch may have adopted the branch since.
  if (message.term != log_.term() || message.join_request_id <= branch.joined_after) return;
  if (append({.writer = branch.writer, .verdict = txn::Verdict::abort})) {
    if (rejected_.size() == kRejectionsKept) rejected_.pop_front();
    rejected_.emplace_back(branch.begun, message.code);
    close(branch, txn::Verdict::abort);
  }
}

// Appends the `end` even if no branch is open, because only a committed `end` may be acknowledged.
void LeaderBranches::on_end(const txn::Message& message) {
  const std::int64_t producer = message.writer.owner.producer;
  const Live* const branch = find_open(producer);
  const bool ends =
      branch != nullptr && branch->writer.is(message.writer) &&
      (branch->after < message.number || context_.is_injected(InjectedBug::ends_without_number));
  const txn::Verdict verdict = ends ? message.verdict : txn::Verdict::none;
  if (!append({.writer = message.writer, .number = message.number, .verdict = verdict})) return;
  std::uint64_t& last = ends_[txn::coordinator_of(producer)];
  last = std::max(last, message.number);
  if (verdict != txn::Verdict::none) close(branches_.at(producer), verdict);
}

void LeaderBranches::committed(const BranchEntry& entry) {
  if (!leading_ || entry.begins || entry.number == 0) return;
  messages_.push_back({.kind = txn::Message::Kind::confirm,
                       .group = context_.options.id,
                       .writer = entry.writer,
                       .number = entry.number});
  // The child may have inherited the branch before the coordinator knew of the child.
  const RaftGroupId child = context_.lineage.split.child;
  if (child != RaftGroupId(0) && child >= context_.splits_finished_below &&
      !context_.is_injected(InjectedBug::confirm_omits_child))
    messages_.back().relatives = {child};
}

bool LeaderBranches::has_joined_all_before(Index index) const {
  return std::ranges::all_of(committed_.open(), [&](const auto& entry) {
    const Live* const live = find_open(entry.first);
    return entry.second.begun >= index ||
           (live != nullptr && live->begun == entry.second.begun && live->joined);
  });
}

void LeaderBranches::close(Live& branch, txn::Verdict verdict) {
  const std::int64_t producer = branch.writer.owner.producer;
  event_ids_ -= std::exchange(branch.event_ids, 0);
  branch.aborted = verdict == txn::Verdict::abort;
  if (branch.aborted && !write_markers(branch))
    return ask_at(branch, context_.env.clock.now() + kMillisecond);
  due_.erase({branch.ask_at, producer});
  branches_.erase(producer);
}

// Markers use the reserve for commands, so that retention can pass an aborted transaction even on a full
// disk.
bool LeaderBranches::write_markers(Live& branch) {
  for (; !branch.partitions.empty(); branch.partitions.erase(branch.partitions.begin())) {
    Partition* const partition = partitions_.find(*branch.partitions.begin());
    if (partition == nullptr || partition->leaving()) continue;  // the child writes its own markers
    std::array<std::byte, kMarkerBytesMax> buffer{};
    const ByteView marker =
        build_marker(buffer, *partition, log_.term(), branch.writer.owner, context_.present());
    const auto bytes = static_cast<std::uint32_t>(marker.size());
    const auto allocation = log_.allocate(bytes, ReplicatedLog::For::commands);
    if (!allocation) return false;
    std::memcpy(allocation->entry + logfmt::kEntryHeaderBytes, marker.data(), bytes);
    log_.finish(*allocation, logfmt::EntryKind::batch, partition->id(), bytes);
    tail_cache_.add(*partition, allocation->serial);
  }
  return true;
}

std::vector<txn::Message> LeaderBranches::take_messages(Nanos now) {
  while (!due_.empty() && due_.begin()->first <= now && rejection() == Errc::ok) {
    Live& branch = branches_.at(due_.begin()->second);
    if (branch.aborted) {
      close(branch, txn::Verdict::abort);
      continue;
    }
    txn::Message& join = messages_.emplace_back(
        txn::Message{.group = context_.options.id, .writer = branch.writer, .number = branch.after});
    join.branch = branch.begun;
    join.term = log_.term();
    join.join_request_id = ++requests_;
    if (!context_.is_injected(InjectedBug::join_omits_ancestors)) join.relatives = context_.lineage.ancestors;
    std::ranges::copy_n(branch.partitions.begin(),
                        static_cast<std::ptrdiff_t>(std::min(branch.partitions.size(), join.kPartitionsMax)),
                        std::back_inserter(join.partitions));
    ask_at(branch, now + (branch.joined ? kJoinAgainAfter : txn::kTxnResendInterval));
  }
  return std::exchange(messages_, {});
}

void LeaderBranches::ask_at(Live& branch, Nanos when) {
  due_.erase({branch.ask_at, branch.writer.owner.producer});
  branch.ask_at = when;
  due_.insert({when, branch.writer.owner.producer});
}

// --- Raft log ---

Errc LeaderBranches::rejection() const {
  if (context_.failed) return Errc::io_error;
  return leading_ && !context_.shutting_down ? Errc::ok : Errc::not_leader;
}

std::expected<Index, Errc> LeaderBranches::append(const BranchEntry& entry) {
  return log_.append(logfmt::EntryKind::branch, PartitionId(0), encode_fields(entry));
}

void LeaderBranches::begin_leadership() {
  leading_ = true;
  ends_ = committed_.ends();
  for (const auto& [producer, branch] : committed_.open()) branches_[producer] = Live{branch};
  for (Partition* partition : partitions_.list()) {
    for (const OpenTransaction& open : partition->memory().transactions.open) {
      Live& branch = branches_[open.owner.producer];
      branch.writer.owner = open.owner;
      branch.aborted = open.aborted;
      branch.partitions.insert(partition->id());
      for (const OpenTransaction::EventId& event : open.ids) {
        PartitionIds& ids = partition->memory().event_ids();
        ids.pending.insert(event.id, event.offset);
        ids.undecided.insert(event.id, Offset(static_cast<std::int64_t>(branch.begun.value())));
      }
      branch.event_ids += open.ids.size();
      event_ids_ += open.ids.size();
    }
  }
  for (auto& [producer, branch] : branches_) ask_at(branch, 0);
}

void LeaderBranches::lose_leadership() {
  leading_ = false;
  branches_.clear();
  due_.clear();
  rejected_.clear();
  event_ids_ = 0;
}

}  // namespace esc::replica
