#include "esc/replica/new_replica.h"

#include <algorithm>

#include "esc/replica/absent_replica.h"
#include "members/incarnation_file.h"
#include "members/quarantine.h"
#include "paths.h"

namespace esc::replica {
namespace {

Status used_before(const RaftGroupOptions& options) {
  return fail(Errc::already_exists, options.data_directory + " contains data of an earlier start");
}

// create_replica() puts only subdirectories into the replica's directory.
Status check_unused(io::Files& files, const RaftGroupOptions& options) {
  const auto absent = is_absent(files, options.data_directory);
  if (!absent) return std::unexpected(absent.error());
  if (*absent) return {};
  const auto entries = files.list(options.data_directory);
  if (!entries) return std::unexpected(entries.error());
  const auto quarantined = count_quarantined(files, options.data_directory);
  if (!quarantined) return std::unexpected(quarantined.error());
  if (*quarantined == 0 && std::ranges::all_of(*entries, &io::DirectoryEntry::is_directory)) return {};
  return used_before(options);
}

}  // namespace

Result<std::unique_ptr<wal::Log>> create_replica(io::Files& files, io::Disk& disk, io::Clock& clock,
                                                 const RaftGroupOptions& options) {
  for (const std::string& path :
       {partitions_path(options.data_directory), event_ids_path(options.data_directory)}) {
    if (Status status = files.make_directories(path); !status) return std::unexpected(status.error());
  }
  if (Status status = check_unused(files, options); !status) return std::unexpected(status.error());
  wal::RecoveryReport report;
  auto log = wal::Log::open(
      files, disk, clock, options.wal, Index(0),
      [&](const wal::RecoveredFrame&) { return used_before(options); }, report);
  if (report.frames > 0 || (!log && log.error().code == Errc::corruption))
    return std::unexpected(used_before(options).error());
  return log;
}

Status create_incarnation(io::Files& files, Prng& prng, const RaftGroupOptions& options, bool may_bootstrap) {
  if (options.peers.empty()) return {};  // a single node has no incarnation
  std::vector<std::byte> contents;
  encode_incarnation_file({.incarnation = draw_incarnation(prng), .pledged = {}, .lost = !may_bootstrap},
                          contents);
  return io::write_file_atomically(files, incarnation_path(options.data_directory), contents);
}

}  // namespace esc::replica
