#include "leader_shares.h"

#include <array>
#include <cstring>

#include "esc/base/fields.h"

namespace esc::replica {
namespace {

// A coordinator hears of an open share again and again: whatever was lost, nothing stays open.
constexpr Nanos kJoinAgainAfter = kSecond;
constexpr std::size_t kRefusalsKept = 1024;
constexpr std::size_t kMarkerBytesMax = 128;

// Kafka's: the key has a version and the type, the value a version and the coordinator's epoch; all are 0.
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

const LeaderShares::Live* LeaderShares::find_open(std::int64_t producer) const {
  const auto found = shares_.find(producer);
  return found == shares_.end() || found->second.aborted ? nullptr : &found->second;
}

Index LeaderShares::share_of(const txn::Writer& writer) const {
  const Live* const share = find_open(writer.owner.producer);
  if (share == nullptr) return Index(0);
  return share->writer.is(writer) || context_.planted(Plant::batch_ahead_of_end) ? share->begun : Index(0);
}

// Readers leave out all that a producer has written up to its marker, whatever the epoch: a batch that
// overtook the end or the marker of the transaction before would be lost with it.
bool LeaderShares::holds_up(const txn::Writer& writer) const {
  if (!leading_) return false;
  if (context_.level < txn::kSince) return true;  // for a moment: the cluster has that level
  const auto found = shares_.find(writer.owner.producer);
  if (found == shares_.end() || share_of(writer) != Index(0)) return false;
  const txn::Writer& other = found->second.writer;
  return found->second.aborted || other.id != writer.id || other.owner.epoch < writer.owner.epoch;
}

std::expected<Index, Errc> LeaderShares::enter(const txn::Writer& writer) {
  if (const Errc code = refusal(); code != Errc::ok) return std::unexpected(code);
  if (const Index share = share_of(writer); share != Index(0)) return share;
  if (holds_up(writer)) return std::unexpected(Errc::timeout);
  const std::int64_t producer = writer.owner.producer;
  if (shares_.contains(producer)) return std::unexpected(Errc::stale_epoch);
  const bool aborted_fit =
      context_.level >= kLevelOfStateRecords || committed_.aborted() < kAbortedMaxOfLevel3;
  if (!admits(kOpen, shares_.size() < kOpenMax, writer) || !admits(kAborted, aborted_fit, writer))
    return std::unexpected(Errc::no_space);
  const std::uint64_t after = ends_[txn::coordinator_of(producer)];
  const auto index = append({.begins = true, .writer = writer, .number = after});
  if (index) ask_at(shares_[producer] = Live{{writer, after, *index}}, 0);
  return index;
}

bool LeaderShares::admits(Limited limit, bool fits, const txn::Writer& writer) {
  if (fits) return true;
  ++uses_[limit].rejections;
  uses_[limit].rejected = writer.owner.producer;
  return false;
}

bool LeaderShares::admits_ids(const txn::Writer& writer, std::size_t ids) {
  return admits(kEventIds, event_ids_ + ids <= kEventIdsMax, writer);
}

Participant::Uses LeaderShares::take_uses() {
  Uses uses = std::exchange(uses_, {});
  uses[kOpen].used = shares_.size();
  uses[kOpen].maximum = kOpenMax;
  uses[kEventIds].used = event_ids_;
  uses[kEventIds].maximum = kEventIdsMax;
  uses[kAborted].used = committed_.aborted();
  uses[kAborted].maximum = context_.level < kLevelOfStateRecords ? kAbortedMaxOfLevel3 : 0;
  return uses;
}

std::int64_t LeaderShares::largest_open() const {
  const auto found = std::ranges::max_element(shares_, {}, [](const auto& entry) {
    return std::pair(entry.second.event_ids, ~entry.second.begun.value());
  });
  return found == shares_.end() ? -1 : found->first;
}

bool LeaderShares::has_written(const txn::Writer& writer, PartitionId partition) const {
  return share_of(writer) != Index(0) && find_open(writer.owner.producer)->partitions.contains(partition);
}

void LeaderShares::wrote(const txn::Writer& writer, Partition& partition, std::span<const dedup::Id> ids) {
  Live& share = shares_.at(writer.owner.producer);
  if (share.partitions.insert(partition.id()).second)
    ask_at(share, std::min(share.ask_at, context_.now + txn::kAskAgainAfter));
  for (const dedup::Id id : ids) {
    if (id.none()) continue;
    partition.memory().event_ids().undecided.insert(id,
                                                    Offset(static_cast<std::int64_t>(share.begun.value())));
    ++share.event_ids;
    ++event_ids_;
  }
}

std::optional<wire::ErrorCode> LeaderShares::standing(std::int64_t producer, Index begun) const {
  if (!leading_ || context_.failed || context_.shutting_down) return wire::ErrorCode::not_leader_or_follower;
  if (const Live* const share = find_open(producer); share != nullptr && share->begun == begun)
    return share->joined ? std::optional(wire::ErrorCode::none) : std::nullopt;
  const auto refused = std::ranges::find(refused_, begun, [](const auto& each) { return each.first; });
  return refused != refused_.end() ? refused->second : wire::ErrorCode::invalid_producer_epoch;
}

// --- coordinators ----------------------------------------------------------------------------------------

void LeaderShares::receive(const txn::Message& message) {
  if (refusal() != Errc::ok || context_.level < txn::kSince) return;
  if (message.kind == txn::Message::Kind::end) return on_end(message);
  const Live* const meant = find_open(message.writer.owner.producer);
  if (meant == nullptr || meant->begun != message.share || !meant->writer.is(message.writer)) return;
  Live& share = shares_.at(message.writer.owner.producer);
  if (message.kind == txn::Message::Kind::joined) {
    share.joined = true;
    share.joined_after = questions_;
    return;
  }
  // Where an epoch has many transactions, the next one may have taken the share since an earlier question.
  if (message.term != log_.term() || message.question <= share.joined_after) return;
  if (append({.writer = share.writer, .verdict = txn::Verdict::abort})) {
    if (refused_.size() == kRefusalsKept) refused_.pop_front();
    refused_.emplace_back(share.begun, message.code);
    close(share, txn::Verdict::abort);
  }
}

// The log takes it also when nothing is open: only what is committed may be confirmed.
void LeaderShares::on_end(const txn::Message& message) {
  const std::int64_t producer = message.writer.owner.producer;
  const Live* const share = find_open(producer);
  const bool ends = share != nullptr && share->writer.is(message.writer) &&
                    (share->after < message.number || context_.planted(Plant::ends_without_number));
  const txn::Verdict verdict = ends ? message.verdict : txn::Verdict::none;
  if (!append({.writer = message.writer, .number = message.number, .verdict = verdict})) return;
  std::uint64_t& last = ends_[txn::coordinator_of(producer)];
  last = std::max(last, message.number);
  if (verdict != txn::Verdict::none) close(shares_.at(producer), verdict);
}

void LeaderShares::committed(const ShareEntry& entry) {
  if (!leading_ || entry.begins || entry.number == 0) return;
  messages_.push_back({.kind = txn::Message::Kind::confirm,
                       .group = context_.options.id,
                       .writer = entry.writer,
                       .number = entry.number});
}

void LeaderShares::close(Live& share, txn::Verdict verdict) {
  const std::int64_t producer = share.writer.owner.producer;
  event_ids_ -= std::exchange(share.event_ids, 0);
  share.aborted = verdict == txn::Verdict::abort;
  if (share.aborted && !write_markers(share)) return ask_at(share, context_.env.clock.now() + kMillisecond);
  due_.erase({share.ask_at, producer});
  shares_.erase(producer);
}

// They have the room of commands: on a full disk, too, retention must get past an aborted transaction.
bool LeaderShares::write_markers(Live& share) {
  for (; !share.partitions.empty(); share.partitions.erase(share.partitions.begin())) {
    Partition* const partition = partitions_.find(*share.partitions.begin());
    if (partition == nullptr) continue;
    std::array<std::byte, kMarkerBytesMax> buffer{};
    const ByteView marker =
        build_marker(buffer, *partition, log_.term(), share.writer.owner, context_.present());
    const auto bytes = static_cast<std::uint32_t>(marker.size());
    const auto allocation = log_.allocate(bytes, ReplicatedLog::For::commands);
    if (!allocation) return false;
    std::memcpy(allocation->entry + logfmt::kEntryHeaderBytes, marker.data(), bytes);
    log_.finish(*allocation, logfmt::EntryKind::batch, partition->id(), bytes);
    tails_.add(*partition, allocation->serial);
  }
  return true;
}

std::vector<txn::Message> LeaderShares::take_messages(Nanos now) {
  while (!due_.empty() && due_.begin()->first <= now && refusal() == Errc::ok) {
    Live& share = shares_.at(due_.begin()->second);
    if (share.aborted) {
      close(share, txn::Verdict::abort);
      continue;
    }
    txn::Message& join = messages_.emplace_back(
        txn::Message{.group = context_.options.id, .writer = share.writer, .number = share.after});
    join.share = share.begun;
    join.term = log_.term();
    join.question = ++questions_;
    std::ranges::copy_n(share.partitions.begin(),
                        static_cast<std::ptrdiff_t>(std::min(share.partitions.size(), join.kPartitionsMax)),
                        std::back_inserter(join.partitions));
    ask_at(share, now + (share.joined ? kJoinAgainAfter : txn::kAskAgainAfter));
  }
  return std::exchange(messages_, {});
}

void LeaderShares::ask_at(Live& share, Nanos when) {
  due_.erase({share.ask_at, share.writer.owner.producer});
  share.ask_at = when;
  due_.insert({when, share.writer.owner.producer});
}

// --- the log ---------------------------------------------------------------------------------------------

Errc LeaderShares::refusal() const {
  if (context_.failed) return Errc::io_error;
  return leading_ && !context_.shutting_down ? Errc::ok : Errc::not_leader;
}

std::expected<Index, Errc> LeaderShares::append(const ShareEntry& entry) {
  std::vector<std::byte> body;
  ByteWriter writer(body);
  write_fields(writer, entry);
  return log_.append(logfmt::EntryKind::share, PartitionId(0), body);
}

void LeaderShares::begin_leadership() {
  leading_ = true;
  ends_ = committed_.ends();
  for (const auto& [producer, share] : committed_.open()) shares_[producer] = Live{share};
  for (Partition* partition : partitions_.list()) {
    for (const OpenTransaction& open : partition->memory().transactions.open) {
      Live& share = shares_[open.owner.producer];
      share.writer.owner = open.owner;
      share.aborted = open.aborted;
      share.partitions.insert(partition->id());
      for (const OpenTransaction::EventId& event : open.ids) {
        PartitionIds& ids = partition->memory().event_ids();
        ids.pending.insert(event.id, event.offset);
        ids.undecided.insert(event.id, Offset(static_cast<std::int64_t>(share.begun.value())));
      }
      share.event_ids += open.ids.size();
      event_ids_ += open.ids.size();
    }
  }
  for (auto& [producer, share] : shares_) ask_at(share, 0);
}

void LeaderShares::lose_leadership() {
  leading_ = false;
  shares_.clear();
  due_.clear();
  refused_.clear();
  event_ids_ = 0;
}

}  // namespace esc::replica
