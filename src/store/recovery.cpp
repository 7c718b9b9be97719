#include "recovery.h"

#include <algorithm>
#include <charconv>
#include <optional>

namespace esc::store {
namespace {

// `<20 digits>[.<generation>]<suffix>`.
std::optional<SegmentName> parse_segment_name(std::string_view text, std::string_view suffix) {
  constexpr std::size_t kDigits = 20;
  if (text.size() < kDigits + suffix.size() || !text.ends_with(suffix)) return std::nullopt;
  text.remove_suffix(suffix.size());
  std::int64_t base = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + kDigits, base);
  if (error != std::errc{} || end != text.data() + kDigits || base < 0) return std::nullopt;
  SegmentName name{Offset(base), 0};
  text.remove_prefix(kDigits);
  if (text.empty()) return name;
  if (text.size() < 2 || text[0] != '.' || text[1] == '0') return std::nullopt;
  const auto [last, wrong] = std::from_chars(text.data() + 1, text.data() + text.size(), name.generation);
  if (wrong != std::errc{} || last != text.data() + text.size()) return std::nullopt;
  return name;
}

Status check_state(const std::string& directory, const PartitionState& state) {
  const auto wrong = [&](const char* what) {
    return fail(Errc::corruption,
                "the checkpoint's description of " + directory + " is inconsistent: " + what);
  };
  if (state.log_start_offset < Offset(0) || state.log_start_offset > state.next_offset) {
    return wrong("the log start offset is not between 0 and the log end offset");
  }
  for (std::size_t i = 0; i < state.segments.size(); ++i) {
    const auto& segment = state.segments[i];
    const Offset end = i + 1 < state.segments.size() ? state.segments[i + 1].base_offset : state.next_offset;
    if (segment.base_offset < Offset(0) || segment.base_offset >= end)
      return wrong("segments overlap or are empty");
    if (segment.bytes == 0 || segment.bytes > kSegmentBytesMax) return wrong("a segment's size is invalid");
  }
  if (!state.segments.empty() && state.segments.front().base_offset > state.log_start_offset) {
    return wrong("the log start offset precedes the first segment");
  }
  if (state.compacted_until > state.next_offset)
    return wrong("the compacted range exceeds the log end offset");
  return {};
}

// Waits for an earlier process's outstanding writes to the file, which could otherwise overwrite replayed
// data.
Status await_quiet(io::Files& files, const std::string& path) {
  const auto file = files.open(path, {.write = true});
  if (!file) return std::unexpected(file.error());
  files.close(*file);
  return {};
}

}  // namespace

Status Recovery::run() {
  if (auto checked = check_state(log_.files.directory, state_); !checked) return checked;
  log_.row.log_start = state_.log_start_offset;
  log_.row.next = state_.next_offset;
  log_.row.compacted_until = state_.compacted_until;
  log_.row.tombstones_until = state_.tombstones_until;
  if (!state_.segments.empty()) log_.row.generation = state_.segments.back().generation;
  if (Status listed = list_files(); !listed) return listed;
  for (std::size_t i = 0; i < state_.segments.size(); ++i) {
    if (Status found = find_segment(i); !found) return found;
  }
  return sort_rest();
}

Status Recovery::list_files() {
  const std::string& directory = log_.files.directory;
  const auto exists = files_.exists(directory);
  if (!exists) return std::unexpected(exists.error());
  if (!*exists) return {};
  const auto entries = files_.list(directory);
  if (!entries) return std::unexpected(entries.error());
  log_.files.directory_exists = true;
  // A crash may have come before the directory was made durable.
  log_.files.directory_dirty = log_.files.parent_dirty = true;
  for (const auto& entry : *entries) {
    if (const auto name = parse_segment_name(entry.name, ".log")) {
      present_[*name] = entry.bytes;
    } else if (const auto index_name = parse_segment_name(entry.name, ".index")) {
      (void)present_.try_emplace(*index_name, 0);  // perhaps all that is left of a removed segment
    } else {
      notes_.push_back(directory + "/" + entry.name + " does not belong to this partition and is ignored");
    }
  }
  return {};
}

Status Recovery::find_segment(std::size_t at) {
  const PartitionState::Segment& segment = state_.segments[at];
  const SegmentName name{segment.base_offset, segment.generation};
  const auto file = present_.find(name);
  log_.files.generation_max = std::max(log_.files.generation_max, name.generation);
  const std::uint64_t file_bytes = file == present_.end() ? 0 : file->second;
  if (file_bytes < segment.bytes) {
    return fail(Errc::corruption,
                path(name) +
                    (file_bytes == 0 ? " is missing or empty"
                                     : " has only " + std::to_string(file_bytes) + " bytes") +
                    "; the checkpoint expects " + std::to_string(segment.bytes) +
                    " bytes; restore the file from a replica or a backup. Nothing was changed");
  }
  if (Status opened = open_segment(at, file_bytes); !opened) return opened;
  present_.erase(file);
  return {};
}

Status Recovery::open_segment(std::size_t at, std::uint64_t file_bytes) {
  const PartitionState::Segment& state = state_.segments[at];
  const bool last = at + 1 == state_.segments.size();
  const Offset end = last ? state_.next_offset : state_.segments[at + 1].base_offset;
  const SegmentName name{state.base_offset, state.generation};
  // The others were complete when the checkpoint was written.
  if (last)
    if (Status quiet = await_quiet(files_, path(name)); !quiet) return quiet;
  auto segment = log_.files.new_segment(name, last ? kIndexEntriesFresh : 0);
  const bool whole = load_index(files_, *segment, state.bytes);
  if (!whole) {
    const std::uint64_t entries = 2 * (state.bytes / log_.files.options.index_interval_bytes);
    segment->index.reserve(
        static_cast<std::uint32_t>(std::clamp<std::uint64_t>(entries, kIndexEntriesFresh, kIndexEntriesMax)));
    const auto handle = files_.open(path(name), {});
    if (!handle) return std::unexpected(handle.error());
    const Status scanned = scan_segment(files_, *handle, *segment, state.bytes);
    files_.close(*handle);
    if (!scanned) return scanned;
  }
  if (segment->next != end) {
    return fail(Errc::corruption, path(name) + " ends at offset " + std::to_string(segment->next.value()) +
                                      "; the checkpoint expects " + std::to_string(end.value()) +
                                      ". Nothing was changed");
  }
  if (state.first_timestamp >= 0) segment->first_timestamp = state.first_timestamp;
  segment->appended_ms = state.appended_ms;
  segment->written_ms = state.written_ms;
  segment->sealed = !last;
  segment->index_saved = !last && whole;
  segment->tail_unknown = last && file_bytes > state.bytes;
  segment->write_back_bytes = segment->bytes;
  if (segment->sealed) {
    segment->index.seal();
  } else {
    segment->index.fit(log_.files.index_entries_max(segment->bytes));
  }
  log_.row.bytes += segment->bytes;
  log_.row.segments.push_back(std::move(segment));
  return {};
}

// Classifies the files that the checkpoint does not reference.
Status Recovery::sort_rest() {
  for (const auto& [name, file_bytes] : present_) {
    log_.files.generation_max = std::max(log_.files.generation_max, name.generation);
    if (left_behind(name)) {
      auto segment = log_.files.new_segment(name, 0);
      segment->released = true;  // deleted after the next durable checkpoint
      log_.remover.drop(std::move(segment));
    } else if (name.base >= log_.row.next) {
      if (file_bytes > 0)
        if (Status quiet = await_quiet(files_, path(name)); !quiet) return quiet;
      log_.remover.expect(name);
    } else {
      log_.remover.leave_alone(name);
      if (file_bytes == 0) continue;
      notes_.push_back(path(name) + " (" + std::to_string(file_bytes) +
                       " bytes) is not listed in the checkpoint and is ignored");
    }
  }
  return {};
}

// Returns whether an unreferenced file is obsolete and remains only because a crash prevented its deletion.
bool Recovery::left_behind(SegmentName name) const {
  // Dropped by retention before the checkpoint.
  if (name.base < (state_.segments.empty() ? state_.next_offset : state_.segments.front().base_offset))
    return true;
  // Replaced by a compaction, or by a snapshot.
  if (name.base < state_.compacted_until || name.generation < log_.row.generation) return true;
  // Written by an unfinished compaction or snapshot. Files that replay will rewrite have the current
  // generation.
  return name.generation != log_.row.generation;
}

std::string Recovery::path(SegmentName name) const {
  return segment_path(log_.files.directory, name, ".log");
}

}  // namespace esc::store
