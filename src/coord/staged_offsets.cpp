// Transactional offset commits. A staged offset takes effect when the producer's transaction branch commits,
// unless a later entry has already committed an offset for the same partition.
#include <limits>

#include "command.h"

namespace esc::coord {
namespace {

constexpr std::int64_t kAnyProducer = std::numeric_limits<std::int64_t>::min();

std::uint64_t staged_bytes(const std::string& group, const std::string& topic) {
  constexpr std::uint64_t kFixedBytes = 320;  // an estimate that includes typical metadata
  return kFixedBytes + 2 * (group.size() + topic.size());
}

}  // namespace

void State::stage(Decoded& command, Index index) {
  for (Decoded::Offset& offset : command.offsets) {
    add_staged({command.group, offset.topic, offset.partition, command.producer},
               {offset.topic_id, offset.known_at, std::move(offset.value), index});
  }
}

void State::add_staged(StagedName name, StagedOffset offset) {
  const auto [at, fresh] = staged_.try_emplace(std::move(name));
  if (fresh) {
    bytes_ += staged_bytes(at->first.group, at->first.topic);
    staged_by_[at->first.producer].insert(at->first);
  }
  bytes_ += offset.value.metadata.size() - at->second.value.metadata.size();
  at->second = std::move(offset);
}

State::Staged::iterator State::drop_staged(Staged::iterator staged) {
  const StagedName& name = staged->first;
  bytes_ -= staged_bytes(name.group, name.topic) + staged->second.value.metadata.size();
  const auto names = staged_by_.find(name.producer);
  names->second.erase(name);
  if (names->second.empty()) staged_by_.erase(names);
  return staged_.erase(staged);
}

void State::end_transaction(Index index, WallMs timestamp, std::int64_t producer, bool committed) {
  if (index <= applied_ || !staged_by_.contains(producer)) return;
  advance(index, timestamp);
  while (staged_by_.contains(producer)) {
    const auto staged = staged_.find(*staged_by_.at(producer).begin());
    const auto& [name, offset] = *staged;
    Decoded command;
    command.group = name.group;
    command.offsets.push_back({name.topic, offset.topic_id, offset.known_at, name.partition, offset.value});
    const Index staged_at = offset.index;
    drop_staged(staged);
    if (committed) commit(command, staged_at, log_time_ms_);
  }
}

void State::drop_staged_before(Index index, const std::string& group, const std::string& topic,
                               std::int32_t partition) {
  if (staged_.empty()) return;
  auto at = staged_.lower_bound({group, topic, partition, kAnyProducer});
  while (at != staged_.end() && at->first.is(group, topic, partition))
    at = at->second.index < index ? drop_staged(at) : std::next(at);
}

bool State::is_staged(std::string_view group, std::string_view topic, std::int32_t partition) const {
  if (staged_.empty()) return false;
  const auto at = staged_.lower_bound({std::string(group), std::string(topic), partition, kAnyProducer});
  return at != staged_.end() && at->first.is(group, topic, partition);
}

void State::load_staged(ByteReader& reader) {
  for (auto& [name, offset] : read_fields<std::vector<std::pair<StagedName, StagedOffset>>>(reader))
    add_staged(std::move(name), std::move(offset));
}

}  // namespace esc::coord
