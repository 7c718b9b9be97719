#include "esc/txn/state.h"

#include <functional>

#include "esc/base/fields.h"

namespace esc::txn {
namespace {

constexpr std::uint8_t kVersion = 1;  // format version of commands and saved state
// The estimated size of a record and its three map nodes, excluding the transactional id.
constexpr std::uint64_t kRecordBytes = 320;

}  // namespace

std::vector<std::byte> encode_command(const Record& record, std::uint64_t ends) {
  return encode_fields(kVersion, ends, record);
}

bool State::apply(Index index, WallMs timestamp, ByteView command) {
  if (index <= applied_ || command.empty()) return true;
  ByteReader reader(command);
  if (reader.number<std::uint8_t>() != kVersion) return false;
  const auto ends = reader.number<std::uint64_t>();
  auto record = read_fields<Record>(reader);
  if (!reader.at_end()) return false;
  applied_ = index;
  ends_ = ends;
  saver_.before_change(record.id, std::bind_front(&State::append_id, this));
  remove(record.id);
  if (record.owner.producer >= 0) add({std::move(record), index, timestamp});
  return true;
}

const Record* State::find(std::string_view id) const {
  const auto found = by_id_.find(id);
  return found == by_id_.end() ? nullptr : &found->second->record;
}

const Record* State::find(std::int64_t producer) const {
  const auto found = by_producer_.find(producer);
  return found == by_producer_.end() ? nullptr : &found->second->record;
}

void State::add(Stored stored) {
  const Index index = stored.index;
  const Stored& kept = by_use_.emplace_hint(by_use_.end(), index, std::move(stored))->second;
  by_id_[kept.record.id] = &kept;
  by_producer_[kept.record.owner.producer] = &kept;
  bytes_ += kRecordBytes + kept.record.id.size();
}

void State::remove(std::string_view id) {
  const auto found = by_id_.find(id);
  if (found == by_id_.end()) return;
  const Index index = found->second->index;
  bytes_ -= kRecordBytes + id.size();
  by_producer_.erase(found->second->record.owner.producer);
  by_id_.erase(found);
  by_use_.erase(index);
}

void State::append_header(std::vector<std::byte>& out) const {
  if (applied_ == Index(0)) return;
  ByteWriter writer(out);
  write_fields(writer, kVersion, applied_, ends_);
}

void State::append_id(std::string_view id, std::vector<std::byte>& out) const {
  ByteWriter writer(out);
  if (const auto found = by_id_.find(id); found != by_id_.end()) write_fields(writer, *found->second);
}

void State::begin_saving(StateRecords& out, bool everything) {
  out.put(StateTable::transactional_ids, {}, std::bind_front(&State::append_header, this));
  saver_.begin(out, everything);
}

bool State::save_some() {
  return saver_.save_some(by_id_, std::bind_front(&State::append_id, this));
}

Status State::load(ByteView state) {
  State loaded;
  ByteReader reader(state);
  if (!state.empty()) {
    if (reader.number<std::uint8_t>() != kVersion)
      return fail(Errc::unsupported,
                  "a newer release wrote the transactional ids in the checkpoint; use that release");
    loaded.applied_ = Index(reader.number<std::uint64_t>());
    loaded.ends_ = reader.number<std::uint64_t>();
  }
  while (!reader.at_end()) {
    auto stored = read_fields<Stored>(reader);
    if (reader.failed() || loaded.by_use_.contains(stored.index) || loaded.by_id_.contains(stored.record.id))
      return fail(Errc::corruption, "cannot decode the transactional ids in the checkpoint");
    loaded.add(std::move(stored));
  }
  *this = std::move(loaded);
  return {};
}

}  // namespace esc::txn
