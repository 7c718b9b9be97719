// The key-value records in which a checkpoint stores a Raft group's state (see docs/formats/checkpoint.md). A
// record sets one key in one table and replaces earlier records of that key. An empty value erases the key.
//
// A checkpoint is encoded over several event loop iterations, and a byte budget limits the work in each.
// These classes perform no I/O and are not thread-safe.
#pragma once

#include <array>
#include <cstdint>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "esc/base/byte_codec.h"
#include "esc/base/ids.h"

namespace esc {

// These values are stored on disk and must not change. Tables 3 to 6 belong to the partitions. Every other
// table belongs to one replica::StateMachine.
enum class StateTable : std::uint8_t {
  catalog = 0,
  consumer_groups = 1,
  transactional_ids = 2,
  partitions = 3,
  segments = 4,
  aborted = 5,
  producers = 6,
};

// The key of a state record that belongs to a partition. It consists of the partition id and a number, such
// as an offset. Both are big-endian, so that comparing keys byte by byte gives numeric order.
using StateKey = std::array<std::byte, 12>;
[[nodiscard]] inline StateKey state_key(PartitionId partition, std::int64_t number = 0) {
  StateKey key{};
  store_be(key.data(), partition.value());
  store_be(key.data() + sizeof(std::uint32_t), number);
  return key;
}

class StateRecords {
 public:
  // Adds a record for `key`. The callback `append_value(std::vector<std::byte>&)` must append the encoded
  // value to the vector.
  void put(StateTable table, ByteView key, auto&& append_value) {
    const std::size_t start = bytes_.size();
    ByteWriter writer(bytes_);
    writer.number(std::to_underlying(table));
    writer.blob(key);
    writer.number(std::uint32_t{0});
    const std::size_t value = bytes_.size();
    append_value(bytes_);
    store_le(bytes_.data() + value - sizeof(std::uint32_t),
             static_cast<std::uint32_t>(bytes_.size() - value));
    charge(bytes_.size() - start);
  }
  void erase(StateTable table, ByteView key) {
    put(table, key, [](const std::vector<std::byte>&) {});
  }

  void set_budget(std::uint64_t bytes) { budget_ = static_cast<std::int64_t>(bytes); }
  // Deducts `bytes` from the budget. For work that writes nothing, such as a lookup, pass the number of bytes
  // that would take equally long to write.
  void charge(std::uint64_t bytes) { budget_ -= static_cast<std::int64_t>(bytes); }
  [[nodiscard]] bool budget_used() const { return budget_ <= 0; }

  [[nodiscard]] std::vector<std::byte>& bytes() { return bytes_; }

 private:
  std::vector<std::byte> bytes_;
  std::int64_t budget_ = 0;
};

// Saves an ordered map with text keys in several steps. The map's owner may change the map between the steps.
// If an entry is about to change and has not been saved yet, before_change() saves it first. The output
// therefore shows the map as it was when begin() was called.
//
// The callback `append(key, std::vector<std::byte>&)` must append the current value of the key to the vector.
// It must append nothing if the key is not in the map.
class MapSaver {
 public:
  explicit MapSaver(StateTable table) : table_(table) {}

  // The owner calls this before it adds, changes or erases an entry.
  void before_change(std::string_view key, const auto& append) {
    if (!tracking_ || changed_.contains(key)) return;
    const std::string& kept = *changed_.emplace(key).first;
    if (out_ != nullptr && (everything_ ? kept >= next_ : unsaved_.erase(kept) > 0)) put(kept, append);
  }

  // Starts a save. If `everything` is false, the save includes only the entries that have changed since the
  // previous begin(). `everything` must be true in the first call. After begin(), call save_some() until it
  // returns true.
  void begin(StateRecords& out, bool everything) {
    tracking_ = true;
    out_ = &out;
    everything_ = everything;
    unsaved_ = std::exchange(changed_, {});
    next_.clear();
  }

  [[nodiscard]] bool save_some(const auto& map, const auto& append) {
    if (out_ == nullptr) return true;
    for (; !unsaved_.empty(); unsaved_.erase(unsaved_.begin())) {
      if (out_->budget_used()) return false;
      out_->charge(kLookupCost);
      if (!everything_) put(*unsaved_.begin(), append);
    }
    for (auto at = everything_ ? map.lower_bound(next_) : map.end(); at != map.end(); ++at) {
      if (out_->budget_used()) {
        next_ = at->first;
        return false;
      }
      out_->charge(kLookupCost);
      if (!changed_.contains(at->first)) put(at->first, append);
    }
    out_ = nullptr;
    return true;
  }

 private:
  static constexpr std::uint64_t kLookupCost = 128;

  // Writes the record of one map entry. The record's key is the map key with the prefix '/'. Without the
  // prefix, an empty map key would collide with the table's header, which is stored under the empty key.
  void put(std::string_view key, const auto& append) {
    key_.assign(1, '/').append(key);
    out_->put(table_, as_bytes(key_), [&](std::vector<std::byte>& bytes) { append(key, bytes); });
  }

  StateTable table_;
  bool tracking_ = false;
  std::set<std::string, std::less<>> changed_;  // keys changed since begin(), for the next save
  std::set<std::string, std::less<>> unsaved_;  // keys changed before begin() and not saved yet
  StateRecords* out_ = nullptr;                 // null unless a save is in progress
  bool everything_ = false;
  std::string next_;  // The key at which save_some() continues. It is used only if `everything_` is true.
  std::string key_;
};

}  // namespace esc
