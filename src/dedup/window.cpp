#include "esc/dedup/window.h"

#include <algorithm>
#include <cstring>

#include "esc/base/assert.h"
#include "esc/base/fields.h"
#include "esc/base/log_time.h"

namespace esc::dedup {
namespace {

// Slices per window. More slices would expire in smaller steps, but a lookup must probe each one.
constexpr std::int64_t kSlices = 4;
constexpr std::int64_t kSliceMsMin = 1000;
constexpr std::uint64_t kSliceEntriesMin = 1024;
constexpr std::uint8_t kStateVersion = 1;
constexpr std::size_t kFileStateBytes = 8 + 8 + 8 + 4 + 4;

}  // namespace

Found Window::find(Id id, WallMs now, const Limits& limits, EntrySource& source) const {
  const WallMs time = log_time_after(time_, now);
  Found found;
  for (auto at = generations_.rbegin(); at != generations_.rend(); ++at) {
    const Generation& generation = **at;
    if (generation.newest_time() + limits.window_ms <= time) break;
    const bool settled = generation.probe(id, [&](std::uint32_t position) {
      const Entry* entry = generation.entry(position);
      if (entry == nullptr) entry = source.read({generation.serial(), position});
      if (entry == nullptr) {
        found.state = Found::State::unknown;
        return true;
      }
      if (entry->id != id) return false;
      if (generation.time_of(*entry) + limits.window_ms > time) {
        found = {Found::State::duplicate, generation.offset_of(*entry)};
      }
      return true;  // older slices hold only older entries
    });
    if (settled) break;
  }
  return found;
}

std::span<const std::unique_ptr<Generation>> Window::unexpired(WallMs now, std::int64_t window_ms) const {
  const WallMs time = log_time_after(time_, now);
  return {std::ranges::find_if(generations_,
                               [&](const auto& each) { return each->newest_time() + window_ms > time; }),
          generations_.end()};
}

std::uint64_t Window::ids_at(WallMs now, std::int64_t window_ms) const {
  std::uint64_t ids = 0;
  for (const auto& generation : unexpired(now, window_ms)) ids += generation->count();
  return ids;
}

// A transaction adds its ids when it commits, so a newer slice can begin at a lower offset.
Offset Window::first_offset_at(WallMs now, std::int64_t window_ms) const {
  const auto slices = unexpired(now, window_ms);
  const auto first = std::ranges::min_element(slices, {}, &Generation::base_offset);
  return first == slices.end() ? Offset(-1) : (*first)->base_offset();
}

std::int64_t Window::slice_ms() const {
  return std::max(kSliceMsMin, limits_.window_ms / kSlices);
}

std::uint32_t Window::slice_entries_max() const {
  const std::uint64_t ids = limits_.ids_max() / kSlices;
  return static_cast<std::uint32_t>(std::clamp<std::uint64_t>(ids, kSliceEntriesMin, kGenerationEntriesMax));
}

void Window::begin(WallMs time, const Limits& limits) {
  if (was_far_ahead(time_, time)) {
    for (const auto& generation : generations_) generation->end_by(time);
  }
  time_ = log_time_after(time_, time);
  limits_ = limits;
  while (!generations_.empty() && generations_.front()->newest_time() + limits_.window_ms <= time_) {
    expired_ += generations_.front()->count();
    forget_oldest();
  }
}

void Window::insert(Id id, Offset offset) {
  const bool fits = !generations_.empty() && generations_.back()->accepts(offset, time_) &&
                    generations_.back()->count() < slice_entries_max() &&
                    time_ - generations_.back()->base_time() < slice_ms();
  if (!fits) generations_.push_back(std::make_unique<Generation>(next_serial_++, offset, time_));
  generations_.back()->insert(id, offset, time_);
  ++ids_;
}

void Window::forget_oldest() {
  ids_ -= generations_.front()->count();
  forgotten_.push_back(generations_.front()->serial());
  generations_.erase(generations_.begin());
}

void Window::clear() {
  while (!generations_.empty()) forget_oldest();
}

std::uint64_t Window::memory_bytes() const {
  std::uint64_t bytes = 0;
  for (const auto& generation : generations_) bytes += generation->memory_bytes();
  return bytes;
}

std::vector<Unflushed> Window::take_unflushed() {
  std::vector<Unflushed> parts;
  for (const auto& generation : generations_) generation->take_unflushed(parts);
  return parts;
}

void Window::drop_flushed() {
  for (const auto& generation : generations_) {
    if (generation != generations_.back() && generation->flushed() == generation->count())
      generation->drop_entries();
  }
}

std::vector<std::uint64_t> Window::take_forgotten() {
  return std::exchange(forgotten_, {});
}

std::vector<std::uint64_t> Window::live() const {
  std::vector<std::uint64_t> serials;
  for (const auto& generation : generations_) serials.push_back(generation->serial());
  return serials;
}

void Window::save(std::vector<std::byte>& out) const {
  ByteWriter writer(out);
  write_fields(writer, kStateVersion, time_, limits_.window_ms, limits_.bytes_max, next_serial_,
               static_cast<std::uint32_t>(generations_.size()));
  for (const auto& generation : generations_) {
    ESC_ASSERT(generation->flushed() == generation->count());
    write_fields(writer, generation->serial(), generation->base_offset(), generation->base_time(),
                 generation->count(), generation->flushed_crc());
  }
}

Status Window::load(ByteView state) {
  ESC_ASSERT(generations_.empty());
  ByteReader reader(state);
  if (reader.number<std::uint8_t>() != kStateVersion)
    return fail(Errc::unsupported, "the deduplication state has an unknown version");
  read_into(reader, time_, limits_.window_ms, limits_.bytes_max, next_serial_);
  const std::uint32_t count = reader.count(kFileStateBytes);
  for (std::uint32_t i = 0; i < count; ++i) {
    const auto serial = reader.number<std::uint64_t>();
    const Offset base_offset(reader.number<std::int64_t>());
    const auto base_time = reader.number<WallMs>();
    const auto entries = reader.number<std::uint32_t>();
    const auto crc = reader.number<std::uint32_t>();
    const bool ordered = generations_.empty() || serial > generations_.back()->serial();
    if (!ordered || serial >= next_serial_ || entries == 0 || entries > kGenerationEntriesMax)
      return fail(Errc::corruption, "the deduplication state has an invalid list of slices");
    generations_.push_back(std::make_unique<Generation>(serial, base_offset, base_time));
    files_.push_back({serial, entries, crc});
  }
  if (!reader.at_end()) return fail(Errc::corruption, "the deduplication state has the wrong length");
  return {};
}

Result<std::vector<Window::File>> Window::files_of(ByteView state) {
  Window window;
  if (Status status = window.load(state); !status) return std::unexpected(std::move(status.error()));
  return std::move(window.files_);
}

Generation* Window::find_generation(std::uint64_t serial) const {
  for (const auto& generation : generations_) {
    if (generation->serial() == serial) return generation.get();
  }
  return nullptr;
}

void Window::load_entries(std::uint64_t serial, ByteView bytes) {
  Generation* const generation = find_generation(serial);
  ESC_ASSERT(generation != nullptr && bytes.size() % kEntryBytes == 0);
  std::array<Entry, 512> entries;
  while (!bytes.empty()) {
    const std::size_t some = std::min(bytes.size() / kEntryBytes, entries.size());
    std::memcpy(entries.data(), bytes.data(), some * kEntryBytes);
    generation->load(std::span(entries).first(some));
    bytes = bytes.subspan(some * kEntryBytes);
    ids_ += some;
  }
}

bool Window::finish_loading(std::uint64_t serial) {
  const Generation* const generation = find_generation(serial);
  const auto file = std::find_if(files_.begin(), files_.end(),
                                 [&](const File& candidate) { return candidate.generation == serial; });
  ESC_ASSERT(generation != nullptr && file != files_.end());
  const bool whole = generation->count() == file->entries && generation->flushed_crc() == file->crc;
  files_.erase(file);
  if (whole) drop_flushed();
  return whole;
}

}  // namespace esc::dedup
