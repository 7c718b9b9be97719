#include "esc/replica/forced_reconfiguration.h"

#include <algorithm>
#include <vector>

#include "../log/checkpoint_format.h"
#include "../log/checkpointer.h"
#include "../log/state_format.h"
#include "../paths.h"
#include "esc/replica/absent_replica.h"
#include "incarnation_file.h"
#include "quarantine.h"

namespace esc::replica {
namespace {

// The end of the stored Raft log and its configurations. The last configuration is in effect.
struct LogEnd {
  Index last_index;
  Term last_term;
  Index commit;
  std::vector<raft::ConfigurationEntry> members;
};

Result<IncarnationFile> read_file(io::Files& files, const std::string& data_directory) {
  const std::string path = incarnation_path(data_directory);
  auto bytes = io::read_whole_file(files, path, kIncarnationFileBytesMax);
  if (!bytes) return std::unexpected(std::move(bytes.error()));
  return decode_incarnation_file(*bytes, path);
}

std::string rejection(const ReplicaLocation& place, const std::string& why) {
  return "Raft group " + std::to_string(place.wal.group.value()) + " in " + place.data_directory + ": " + why;
}

// Adds the frame's configuration entries after dropping those that the frame supersedes.
void add_members(const wal::RecoveredFrame& frame, Index after, LogEnd& end) {
  while (end.members.size() > 1 && end.members.back().index >= frame.first_index) end.members.pop_back();
  logfmt::EntryReader reader(frame.payload);
  while (const auto entry = reader.next()) {
    const Index index(entry->header.index);
    if (entry->header.kind != logfmt::EntryKind::configuration || index <= after) continue;
    ByteReader body(entry->body);
    if (auto members = decode_configuration(body)) end.members.push_back({index, std::move(*members)});
  }
}

// Reads the checkpoint and the WAL in the same way as recovery.
Result<LogEnd> read_end(io::Files& files, const ReplicaLocation& place,
                        const raft::Configuration& initial_voters) {
  auto found = read_checkpoint(files, Checkpointer::path(place.data_directory));
  if (!found) return std::unexpected(std::move(found.error()));
  const Checkpoint checkpoint = std::move(*found).value_or(Checkpoint{});
  const Index after = checkpoint.through;
  LogEnd end{.last_index = after, .last_term = checkpoint.through_term, .commit = after, .members = {}};
  end.members.push_back({after, after == Index(0) ? initial_voters : checkpoint.configuration});
  wal::RecoveryReport report;
  const Status status = wal::Log::inspect(
      files, place.wal, after,
      [&](const wal::RecoveredFrame& frame) {
        add_members(frame, after, end);
        return Status{};
      },
      report);
  if (!status) return std::unexpected(status.error());
  if (!log_continues(checkpoint, report)) {
    end.members.resize(1);
  } else if (Status whole = check_log(checkpoint, report, place.wal.directory); !whole) {
    return std::unexpected(std::move(whole.error()));
  } else if (report.last_index > after) {
    end.last_index = report.last_index;
    end.last_term = report.last_term;
    end.commit = std::max(after, std::min(report.commit, report.last_index));
  }
  return end;
}

// Prepares an empty replica in place of a child that its split will never create.
Result<IncarnationFile> replace_awaited(io::Files& files, const ReplicaLocation& place) {
  const auto begun = files.exists(Checkpointer::path(place.data_directory));
  if (!begun) return std::unexpected(begun.error());
  if (*begun) {
    return fail(Errc::invalid_argument,
                rejection(place, "this node has the data; start the node to complete the split"));
  }
  for (const auto path_in : {partitions_path, event_ids_path}) {
    if (Status status = files.make_directories(path_in(place.data_directory)); !status)
      return std::unexpected(std::move(status.error()));
  }
  // The start draws the actual incarnation.
  return IncarnationFile{.incarnation = raft::Incarnation(1), .pledged = {}, .lost = true};
}

}  // namespace

// Elections alone never advance the term this far.
bool was_forced_between(Term earlier, Term later) {
  return later.value() > earlier.value() + ForcedReconfiguration::kTermsSkipped / 2;
}

Result<ReconfigurationReport> inspect_reconfiguration(io::Files& files, const ReplicaLocation& place) {
  const auto awaited = is_awaited(files, place.data_directory);
  if (!awaited) return std::unexpected(awaited.error());
  if (*awaited) return ReconfigurationReport{.voters = {}, .blank = true, .awaited = true};
  const auto absent = is_absent(files, place.data_directory);
  if (!absent) return std::unexpected(absent.error());
  if (*absent) {
    return fail(
        Errc::invalid_argument,
        rejection(place,
                  "this node has no replica, because the Raft group has moved; select the Raft groups with "
                  "--only-raft-group, and force each on a node that has its replica"));
  }
  const auto damaged = files.exists(place.data_directory + "/" + std::string(kDamageMark));
  if (!damaged) return std::unexpected(damaged.error());
  if (*damaged)
    return fail(Errc::corruption, rejection(place, "the data is marked as damaged; choose another node"));
  const auto exists = files.exists(incarnation_path(place.data_directory));
  if (!exists) return std::unexpected(exists.error());
  if (!*exists && place.came_later) return ReconfigurationReport{.voters = {}, .blank = true};
  if (!*exists) {
    return fail(
        Errc::invalid_argument,
        rejection(
            place,
            "the data does not belong to a cluster (there is no incarnation file); choose another node"));
  }
  const auto file = read_file(files, place.data_directory);
  if (!file) return std::unexpected(file.error());
  const auto end = read_end(files, place, file->bootstrapped ? file->pledged : raft::Configuration{});
  if (!end) return std::unexpected(end.error());
  if ((place.came_later || place.starts_empty) && !file->bootstrapped && end->last_index == Index(0))
    return ReconfigurationReport{.voters = {}, .blank = true};
  if (place.starts_empty)
    return fail(Errc::invalid_argument,
                rejection(place, "this replica has data; run the command without --start-empty"));
  // A completed forced reconfiguration overrides older configuration entries.
  const bool taken = file->reconfiguration.state == ForcedReconfiguration::State::taken &&
                     end->members.back().index <= file->reconfiguration.through;
  const raft::Configuration& members = taken ? file->pledged : end->members.back().configuration;
  const NodeId node = place.wal.node;
  if (!members.is_voter(node) || members.incarnation_of(node) != file->incarnation ||
      end->last_index == Index(0)) {
    return fail(
        Errc::invalid_argument,
        rejection(place,
                  "the data is incomplete because this replica is not a voter (it is new or was still "
                  "resynchronizing); choose another node"));
  }
  ReconfigurationReport report{
      .last_index = end->last_index, .last_term = end->last_term, .commit = end->commit, .voters = {}};
  for (const NodeId voter : members.voters) {
    if (!report.voters.empty()) report.voters += ", ";
    report.voters += std::to_string(voter.value());
  }
  report.wanted = file->reconfiguration.state == ForcedReconfiguration::State::wanted;
  return report;
}

Status request_reconfiguration(io::Files& files, const ReplicaLocation& place) {
  const auto report = inspect_reconfiguration(files, place);
  if (!report) return std::unexpected(report.error());
  if (report->blank && !place.starts_empty) return {};
  auto file = report->awaited ? replace_awaited(files, place) : read_file(files, place.data_directory);
  if (!file) return std::unexpected(std::move(file.error()));
  file->reconfiguration = {.state = ForcedReconfiguration::State::wanted,
                           .term = place.settled_term,
                           .starts_empty = place.starts_empty};
  std::vector<std::byte> contents;
  encode_incarnation_file(*file, contents);
  const Status written = io::write_file_atomically(files, incarnation_path(place.data_directory), contents);
  return written && report->awaited ? end_awaiting(files, place.data_directory) : written;
}

Result<StoredCatalog> read_stored_catalog(io::Files& files, const ReplicaLocation& place) {
  auto found = read_checkpoint(files, Checkpointer::path(place.data_directory));
  if (!found) return std::unexpected(std::move(found.error()));
  Checkpoint checkpoint = std::move(*found).value_or(Checkpoint{});
  StoredCatalog stored{.state = std::move(checkpoint.sections[StateTable::catalog]), .commands = {}};
  const auto add_commands = [&stored](const wal::RecoveredFrame& frame) {
    logfmt::EntryReader reader(frame.payload);
    while (const auto entry = reader.next()) {
      const Index index(entry->header.index);
      stored.commands.erase(stored.commands.lower_bound(index), stored.commands.end());
      if (entry->header.kind == logfmt::EntryKind::metadata)
        stored.commands[index].assign(entry->body.begin(), entry->body.end());
    }
    return Status{};
  };
  wal::RecoveryReport report;
  if (Status status = wal::Log::inspect(files, place.wal, checkpoint.through, add_commands, report); !status)
    return std::unexpected(std::move(status.error()));
  return stored;
}

bool reconfiguration_is_requested(io::Files& files, const std::string& data_directory) {
  const auto file = read_file(files, data_directory);
  return file && file->reconfiguration.state == ForcedReconfiguration::State::wanted;
}

}  // namespace esc::replica
