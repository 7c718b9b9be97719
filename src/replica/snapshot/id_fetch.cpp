#include "id_fetch.h"

#include <algorithm>
#include <cstring>

#include "../raft_group_state.h"

namespace esc::replica {

IdFetch::IdFetch(RaftGroupState& group, const Checkpoint& checkpoint)
    : group_(group), checkpoint_(checkpoint), reader_(group.context.env.disk) {}

std::optional<SnapshotIdsRequest> IdFetch::advance() {
  while (idle() && !done() && failure_.empty()) {
    if (ids_ == nullptr) {
      begin_partition();
    } else if (ids_->window.files().empty()) {
      complete_[partition()] = std::move(ids_);
      end_partition();
    } else if (position_ == file().entries) {
      end_file();
    } else if (trusts_local_ && !local_ended_) {
      read_local();
    } else {
      return asked_ = SnapshotIdsRequest{partition(), file().generation, position_};
    }
  }
  return std::nullopt;
}

void IdFetch::begin_partition() {
  const auto section = event_ids_section(checkpoint_.partitions[cursor_].memory);
  if (!section) return end_partition();
  ids_ = std::make_unique<PartitionIds>();
  if (!ids_->window.load(*section)) failure_ = "the leader's list of event ids cannot be decoded";
}

void IdFetch::end_partition() {
  ++cursor_;
  trusts_local_ = true;
}

void IdFetch::end_file() {
  position_ = 0;
  local_ended_ = false;
  if (ids_->window.finish_loading(file().generation)) return;
  ids_.reset();
  if (!std::exchange(trusts_local_, false)) failure_ = "the leader's event ids do not match its checkpoint";
}

// The sync is needed because a crashed process may have written the ids without syncing them.
void IdFetch::read_local() {
  buffer_.resize(kSnapshotIdsMax * dedup::kEntryBytes);
  reader_.read({.path = group_.derived_state.ids().files().path(partition(), file().generation),
                .position = position_,
                .buffer = buffer_,
                .sync = position_ == 0,
                .done = [this](ByteView entries) { local_ended_ = load(entries).size() < buffer_.size(); }});
}

ByteView IdFetch::load(ByteView entries) {
  const auto count = std::min<std::size_t>(file().entries - position_, entries.size() / dedup::kEntryBytes);
  entries = entries.first(count * dedup::kEntryBytes);
  ids_->window.load_entries(file().generation, entries);
  position_ += static_cast<std::uint32_t>(count);
  return entries;
}

bool IdFetch::take(const SnapshotIds& response) {
  if (response.asked != asked_) return false;
  asked_.reset();
  if (response.code != Errc::ok || response.entries.empty()) {
    failure_ = "the leader no longer has the event ids that its checkpoint refers to";
  } else {
    write(response.asked.position, load(response.entries));
  }
  return true;
}

// Copies the ids, because the message buffer does not outlive the write.
void IdFetch::write(std::uint32_t position, ByteView entries) {
  constexpr std::size_t kChunkBytes = dedup::EntryChunk::kEntries * dedup::kEntryBytes;
  IdFiles& files = group_.derived_state.ids().files();
  std::uint64_t file_offset = std::uint64_t{position} * dedup::kEntryBytes;
  while (!entries.empty()) {
    const ByteView some = entries.first(std::min(kChunkBytes, entries.size()));
    auto chunk = std::make_shared_for_overwrite<dedup::EntryChunk>();
    std::memcpy(&(*chunk)[0], some.data(), some.size());
    const ByteView kept = chunk->bytes(0, static_cast<std::uint32_t>(some.size() / dedup::kEntryBytes));
    files.add(partition(), {.generation = file().generation,
                            .file_offset = file_offset,
                            .chunk = std::move(chunk),
                            .bytes = kept});
    file_offset += some.size();
    entries = entries.subspan(some.size());
  }
  writing_ = true;
  files.write([](void* context, Errc code) { static_cast<IdFetch*>(context)->on_written(code); }, this);
}

void IdFetch::on_written(Errc code) {
  writing_ = false;
  if (code == Errc::no_space) {
    failure_ = kLocalDiskIsFull;
  } else if (code != Errc::ok) {
    group_.context.fail("writing event ids of a snapshot in " + group_.context.options.data_directory +
                        " failed (" + std::string(to_string(code)) + "); check the device, then restart");
  }
}

void IdFetch::install() {
  for (auto& [id, ids] : complete_) group_.partitions.find(id)->memory().ids = std::move(ids);
}

}  // namespace esc::replica
