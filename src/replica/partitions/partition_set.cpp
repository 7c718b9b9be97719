#include "partition_set.h"

#include <fmt/format.h>
#include <algorithm>
#include <charconv>
#include <utility>

namespace esc::replica {

struct PartitionSet::DeletedPartition {
  enum class State : std::uint8_t { waiting, digging, done };

  std::unique_ptr<Partition> partition;
  Index deleted_at;
  bool keeps_files = false;
  State state = State::waiting;
  store::SyncOp destroy;
};

PartitionSet::PartitionSet(io::Files& files, io::Disk& disk, Options options)
    : files_(files), disk_(disk), options_(std::move(options)) {}

PartitionSet::~PartitionSet() = default;

Partition* PartitionSet::find(PartitionId id) const {
  return id.value() < by_id_.size() ? by_id_[id.value()].get() : nullptr;
}

Result<Partition*> PartitionSet::open(const PartitionIdentity& identity, const store::PartitionState& state) {
  auto log = store::PartitionLog::open(files_, disk_, directory_of(identity), store_options(identity), state);
  if (!log) return std::unexpected(std::move(log.error()));
  return &add(identity, std::move(*log));
}

Partition& PartitionSet::create(const PartitionIdentity& identity) {
  return add(identity, store::PartitionLog::create(disk_, directory_of(identity), store_options(identity)));
}

Partition& PartitionSet::add(const PartitionIdentity& identity, std::unique_ptr<store::PartitionLog> log) {
  const std::size_t slot = identity.id.value();
  if (by_id_.size() <= slot) by_id_.resize(slot + 1);
  ESC_ASSERT(by_id_[slot] == nullptr);
  by_id_[slot] = std::make_unique<Partition>(identity, std::move(log));
  list_.push_back(by_id_[slot].get());
  return *by_id_[slot];
}

void PartitionSet::remove(PartitionId id, std::optional<Index> at) {
  std::erase(list_, find(id));
  graves_.push_back(std::make_unique<DeletedPartition>());
  graves_.back()->partition = std::move(by_id_[id.value()]);
  graves_.back()->deleted_at = at.value_or(Index(0));
  graves_.back()->keeps_files = !at;
}

bool PartitionSet::is_being_deleted(PartitionId id) const {
  return std::ranges::any_of(graves_, [id](const auto& grave) { return grave->partition->id() == id; });
}

bool PartitionSet::uses_files_of_child() const {
  return std::ranges::any_of(
      graves_, [](const auto& grave) { return grave->keeps_files && !grave->partition->log().idle(); });
}

void PartitionSet::notify_waiters(Errc code) {
  for (Partition* partition : list_) partition->notify(0, code);
}

void PartitionSet::destroy_deleted(Index checkpointed) {
  for (std::size_t i = 0; i < graves_.size();) {
    DeletedPartition& grave = *graves_[i];
    store::PartitionLog& log = grave.partition->log();
    const bool is_done = grave.keeps_files ? pins_ == 0 : grave.state == DeletedPartition::State::done;
    if (is_done && log.idle()) {
      graves_.erase(graves_.begin() + static_cast<std::ptrdiff_t>(i));
      continue;
    }
    if (grave.state == DeletedPartition::State::waiting && pins_ == 0 && log.idle() &&
        grave.deleted_at <= checkpointed) {
      grave.state = DeletedPartition::State::digging;
      options_.burying(*grave.partition);
      grave.destroy.context = &grave;
      grave.destroy.done = [](store::SyncOp& op, Errc) {
        static_cast<DeletedPartition*>(op.context)->state = DeletedPartition::State::done;
      };
      log.destroy(grave.destroy);
    }
    ++i;
  }
}

bool PartitionSet::idle() const {
  return pins_ == 0 && std::ranges::all_of(list_, [](const Partition* each) { return each->log().idle(); }) &&
         std::ranges::all_of(graves_, [](const auto& grave) { return grave->partition->log().idle(); });
}

bool PartitionSet::deletion_awaits_checkpoint(Index checkpointed) const {
  return !graves_.empty() && graves_.back()->deleted_at > checkpointed;
}

// A crash or power loss can leave the files of deleted partitions or of a partial snapshot. A replica that
// lost the end of its WAL may also have files of partitions that it will create again with different segment
// boundaries. A failed removal only wastes space until the next start.
void PartitionSet::remove_unclaimed_files(const std::vector<PartitionId>& kept) {
  const auto directories = files_.list(options_.directory);
  if (!directories) return;
  for (const io::DirectoryEntry& directory : *directories) {
    std::uint32_t id = 0;  // directory names begin with the partition id
    const std::string& name = directory.name;
    const auto [end, error] = std::from_chars(name.data(), name.data() + name.size(), id);
    if (error != std::errc() || !directory.is_directory) continue;
    if (find(PartitionId(id)) != nullptr || is_being_deleted(PartitionId(id))) continue;
    if (std::ranges::binary_search(kept, PartitionId(id))) continue;
    const std::string path = options_.directory + "/" + name;
    const auto left = files_.list(path);
    if (!left) continue;
    for (const io::DirectoryEntry& file : *left)
      if (!file.is_directory) static_cast<void>(files_.remove(path + "/" + file.name));
  }
}

// The partition id makes the name unique, and the topic name makes it readable.
std::string PartitionSet::directory_of(const PartitionIdentity& identity) const {
  constexpr std::size_t kTopicCharsMax = 200;  // NAME_MAX is 255
  return fmt::format("{}/{}-{}-{}", options_.directory, identity.id.value(),
                     identity.topic.substr(0, kTopicCharsMax), identity.index);
}

store::Options PartitionSet::store_options(const PartitionIdentity& identity) const {
  store::Options options = options_.store;
  options.segment_bytes = identity.segment_bytes;
  options.segment_ms = identity.segment_ms;
  return options;
}

}  // namespace esc::replica
