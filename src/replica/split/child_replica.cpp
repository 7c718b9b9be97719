#include "esc/replica/child_replica.h"

#include <charconv>

#include "../log/checkpointer.h"
#include "../log/state_format.h"
#include "../members/incarnation_file.h"
#include "../paths.h"
#include "esc/base/placement.h"
#include "esc/replica/absent_replica.h"

namespace esc::replica {
namespace {

Result<Checkpoint> checkpoint_of_split(io::Files& files, const RaftGroupOptions& parent, RaftGroupId child) {
  const std::string path = Checkpointer::path(parent.data_directory);
  auto found = read_checkpoint(files, path);
  if (!found) return std::unexpected(std::move(found.error()));
  if (!*found || (*found)->lineage.pending != PendingChild::full || (*found)->lineage.split.child != child)
    return damaged_checkpoint(path, "it does not describe the split");
  return std::move(**found);
}

// The child continues at the parent's index. It inherits every open transaction branch, but no state machine.
Checkpoint checkpoint_of_child(const Checkpoint& parent, const RaftGroupOptions& options) {
  const Lineage& lineage = parent.lineage;
  Checkpoint child;
  child.level = parent.level;
  child.upgraded_ms = parent.upgraded_ms;
  child.group = options.id;
  child.through = lineage.split_index;
  child.through_term = Term(lineage.split_term.value() + kChildTermsAhead);
  if (options.replica_injected_bug == InjectedBug::child_term_not_ahead)
    child.through_term = lineage.split_term;
  for (const SplitEntry::Voter& voter : lineage.split.voters) {
    child.configuration.voters.push_back(voter.node);
    child.configuration.set_incarnation(voter.node, voter.incarnation);
  }
  child.installed = true;  // the WAL is still empty
  child.partition_max = parent.partition_max;
  child.catalog_fence = parent.catalog_fence;
  child.log_ms = parent.log_ms;
  child.clock_steps_ms = parent.clock_steps_ms;
  if (options.replica_injected_bug != InjectedBug::branches_not_inherited) child.branches = parent.branches;
  child.lineage = {.ancestors = lineage.ancestors, .born = lineage.split_index};
  child.lineage.ancestors.push_back(parent.group);

  StateRecords records;
  for (const CheckpointPartition& partition : parent.partitions) {
    const PartitionId id = partition.identity.id;
    if (!lineage.split.moves(id)) continue;
    records.put(StateTable::partitions, state_key(id), [&](std::vector<std::byte>& out) {
      if (options.replica_injected_bug == InjectedBug::child_forgets_producers)
        return encode_partition_value({partition.identity, partition.state, partition.memory_through, {}},
                                      out);
      encode_partition_value(partition, out);
    });
    for (const store::PartitionState::Segment& segment : partition.state.segments) {
      records.put(StateTable::segments, state_key(id, segment.base_offset.value()),
                  [&](std::vector<std::byte>& out) { encode_segment_value(segment, child.level, out); });
    }
  }
  child.state = {.through = child.through, .tail = std::move(records.bytes())};
  return child;
}

// Calls handle(entry) for the child's entries in `directory`. Their names begin with the partition id.
Status each_of_child(io::Files& files, const std::string& directory, const SplitEntry& split,
                     const std::function<Status(const io::DirectoryEntry&)>& handle) {
  const auto entries = files.list(directory);
  if (!entries) return std::unexpected(entries.error());
  for (const io::DirectoryEntry& entry : *entries) {
    std::uint32_t id = 0;
    std::from_chars(entry.name.data(), entry.name.data() + entry.name.size(), id);
    if (!split.moves(PartitionId(id))) continue;
    if (Status status = handle(entry); !status) return status;
  }
  return {};
}

Status move_to_child(io::Files& files, const std::string& from, const std::string& to,
                     const SplitEntry& split, BugInjection<InjectedBug> injected_bug) {
  Status status = each_of_child(files, from, split, [&](const io::DirectoryEntry& entry) {
    return files.rename(from + "/" + entry.name, to + "/" + entry.name);
  });
  if (injected_bug == InjectedBug::child_renames_not_synced) return status;
  if (status) status = files.sync_directory(to);
  return status ? files.sync_directory(from) : status;
}

Status pass_data(io::Files& files, const RaftGroupOptions& parent, const RaftGroupOptions& child) {
  const auto checkpoint = checkpoint_of_split(files, parent, child.id);
  if (!checkpoint) return std::unexpected(checkpoint.error());
  std::vector<std::byte> contents;
  encode_checkpoint(checkpoint_of_child(*checkpoint, child), contents);
  Status status = io::write_file_atomically(files, Checkpointer::path(child.data_directory), contents);
  for (const auto path_in : {partitions_path, event_ids_path}) {
    if (!status) break;
    status = move_to_child(files, path_in(parent.data_directory), path_in(child.data_directory),
                           checkpoint->lineage.split, child.replica_injected_bug);
  }
  return status;
}

}  // namespace

// The `starts` file is not copied. The nodes would copy it at different times, so one could remember a start
// of another node's parent that the child there has never had, and would report a rollback.
Status create_child(io::Files& files, const RaftGroupOptions& parent, const RaftGroupOptions& child,
                    const ChildOrigin& origin) {
  std::vector<std::byte> contents;
  encode_incarnation_file({.incarnation = origin.incarnation, .pledged = {}, .lost = true}, contents);
  Status status = io::write_file_atomically(files, incarnation_path(child.data_directory), contents);
  if (status && origin.has_data) status = pass_data(files, parent, child);
  if (child.replica_injected_bug == InjectedBug::child_stays_awaited) return status;
  return status ? end_awaiting(files, child.data_directory) : status;
}

Status discard_child(io::Files& files, const RaftGroupOptions& parent, const ChildOrigin& origin) {
  if (!origin.has_data) return {};
  const auto checkpoint = checkpoint_of_split(files, parent, origin.child);
  if (!checkpoint) return std::unexpected(checkpoint.error());
  for (const auto path_in : {partitions_path, event_ids_path}) {
    const std::string directory = path_in(parent.data_directory);
    const auto remove = [&](const io::DirectoryEntry& entry) {
      const std::string path = directory + "/" + entry.name;
      return entry.is_directory ? remove_tree(files, path, [] { return false; }) : files.remove(path);
    };
    if (Status status = each_of_child(files, directory, checkpoint->lineage.split, remove); !status)
      return status;
  }
  return {};
}

}  // namespace esc::replica
