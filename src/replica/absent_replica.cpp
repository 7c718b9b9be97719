#include "esc/replica/absent_replica.h"

#include "esc/replica/new_replica.h"
#include "esc/replica/raft_group_directory.h"
#include "members/quarantine.h"
#include "paths.h"

namespace esc::replica {
namespace {

std::string absent_mark(const std::string& data_directory) {
  return data_directory + std::string(kAbsentSuffix);
}

std::string awaited_mark(const std::string& data_directory) {
  return data_directory + std::string(kAwaitedSuffix);
}

// A mark needs no data block, so it also fits on a full disk.
Status write_mark(io::Files& files, const std::string& path) {
  const auto mark = files.open(path, {.write = true, .create = true});
  if (!mark) return std::unexpected(mark.error());
  const Status synced = files.sync(*mark);
  files.close(*mark);
  return synced ? files.sync_directory(parent_path(path)) : synced;
}

Status remove_mark(io::Files& files, const std::string& path) {
  const Status removed = files.remove(path);
  return removed ? files.sync_directory(parent_path(path)) : removed;
}

Status mark_absent(io::Files& files, const std::string& data_directory) {
  const auto awaited = is_awaited(files, data_directory);
  if (!awaited) return std::unexpected(awaited.error());
  const std::string mark = absent_mark(data_directory);
  const Status renamed = *awaited ? files.rename(awaited_mark(data_directory), mark) : Status();
  return renamed ? write_mark(files, mark) : renamed;
}

}  // namespace

Result<bool> is_absent(io::Files& files, const std::string& data_directory) {
  const auto awaited = is_awaited(files, data_directory);
  return !awaited || *awaited ? awaited : files.exists(absent_mark(data_directory));
}

Result<bool> is_awaited(io::Files& files, const std::string& data_directory) {
  return files.exists(awaited_mark(data_directory));
}

Status begin_awaiting(io::Files& files, const std::string& data_directory) {
  const auto absent = is_absent(files, data_directory);
  if (!absent) return std::unexpected(absent.error());
  if (*absent) return files.sync_directory(parent_path(data_directory));
  const auto used = files.exists(incarnation_path(data_directory));
  if (!used) return std::unexpected(used.error());
  if (*used) return fail(Errc::already_exists, data_directory + " contains data of an earlier start");
  return write_mark(files, awaited_mark(data_directory));
}

Status end_awaiting(io::Files& files, const std::string& data_directory) {
  return remove_mark(files, awaited_mark(data_directory));
}

Status remove_tree(io::Files& files, const std::string& directory, const std::function<bool()>& cancelled) {
  const auto entries = files.list(directory);
  if (!entries) return entries.error().code == Errc::not_found ? Status() : std::unexpected(entries.error());
  for (const io::DirectoryEntry& entry : *entries) {
    if (cancelled()) return fail(Errc::busy, "the node is shutting down");
    const std::string path = directory + "/" + entry.name;
    if (Status status = entry.is_directory ? remove_tree(files, path, cancelled) : files.remove(path);
        !status)
      return status;
  }
  return files.remove_directory(directory);
}

Status quarantine_replica(io::Files& files, const RaftGroupOptions& options, const std::string& cause) {
  const auto exists = files.exists(options.data_directory);
  if (!exists || !*exists) return exists ? Status() : std::unexpected(exists.error());
  if (Status status = mark_damaged(files, options.data_directory, cause); !status) return status;
  const auto moved = quarantine_if_marked(files, options.data_directory, options.wal.directory);
  return moved ? Status() : std::unexpected(moved.error());
}

Status delete_replica(io::Files& files, const RaftGroupOptions& options,
                      const std::function<bool()>& cancelled) {
  const bool marks = options.replica_injected_bug != InjectedBug::replica_deleted_without_mark;
  Status status = marks ? mark_absent(files, options.data_directory) : Status();
  if (status) status = remove_tree(files, options.wal.directory, cancelled);
  if (status) status = remove_tree(files, options.data_directory, cancelled);
  if (status && !marks) status = mark_absent(files, options.data_directory);
  // A separate WAL directory has its own parent, which stays if it holds a quarantined WAL.
  if (status) static_cast<void>(files.remove_directory(parent_path(options.wal.directory)));
  return status;
}

Result<std::unique_ptr<wal::Log>> recreate_replica(io::Files& files, io::Disk& disk, io::Clock& clock,
                                                   Prng& prng, const RaftGroupOptions& options) {
  auto log = create_replica(files, disk, clock, options);
  if (!log) return log;
  Status status = create_incarnation(files, prng, options, /*may_bootstrap=*/false);
  if (status) status = remove_mark(files, absent_mark(options.data_directory));
  if (!status) return std::unexpected(std::move(status.error()));
  return log;
}

}  // namespace esc::replica
