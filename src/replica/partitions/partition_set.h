// Owns the partitions of a Raft group from their creation until their files are removed.
//
// A deleted partition disappears from lookups immediately. destroy_deleted() destroys it and removes its
// files once no read is in flight and a checkpoint covers the deletion.
//
// Threading: the Raft group's CPU core.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "esc/base/ids.h"
#include "esc/base/result.h"
#include "esc/io/disk.h"
#include "esc/replica/partition.h"
#include "highest_id.h"

namespace esc::replica {

class PartitionSet {
 public:
  struct Options {
    std::string directory;  // contains one subdirectory per partition
    store::Options store;   // each partition overrides the segment rolling rules
    // Called when a deleted partition's files are removed, so that its other state can be released.
    std::function<void(Partition&)> burying;
  };
  PartitionSet(io::Files& files, io::Disk& disk, Options options);
  ~PartitionSet();
  PartitionSet(const PartitionSet&) = delete;
  PartitionSet& operator=(const PartitionSet&) = delete;

  // Returns null if the partition is unknown or deleted.
  [[nodiscard]] Partition* find(PartitionId id) const;
  // Returns the partitions in the order in which they were added.
  [[nodiscard]] const std::vector<Partition*>& list() const { return list_; }
  [[nodiscard]] HighestId& highest_id() { return highest_id_; }

  // Opens a partition with the segments in `state`, using blocking I/O. If `state` lists no segments, the
  // partition starts empty. Any files left in its directory are overwritten later, or are removed when the
  // partition is deleted.
  [[nodiscard]] Result<Partition*> open(const PartitionIdentity& identity,
                                        const store::PartitionState& state);
  // Creates an empty partition without any file I/O.
  Partition& create(const PartitionIdentity& identity);
  // Deletes the partition. Its files are removed once a checkpoint covers index `at`. Without an index, they
  // stay for the child of a split.
  void remove(PartitionId id, std::optional<Index> at);
  // Returns true if the partition was deleted and may still use or remove its files.
  [[nodiscard]] bool is_being_deleted(PartitionId id) const;
  // Returns true if the files that stay for a child have I/O in flight.
  [[nodiscard]] bool uses_files_of_child() const;
  // Notifies the fetch waiters of all partitions. An error also unregisters them.
  void notify_waiters(Errc code);

  // Call pin() before a file read and unpin() after it. No partition is destroyed while any read is in
  // flight.
  void pin() { ++pins_; }
  void unpin() { --pins_; }
  void destroy_deleted(Index checkpointed);
  // Returns true if no partition has I/O in flight.
  [[nodiscard]] bool idle() const;
  // Returns true if a deleted partition is waiting for a checkpoint.
  [[nodiscard]] bool deletion_awaits_checkpoint(Index checkpointed) const;
  // Removes the files of partitions that are not in this set or in `kept`, which is sorted. The call blocks.
  void remove_unclaimed_files(const std::vector<PartitionId>& kept = {});

 private:
  struct DeletedPartition;

  Partition& add(const PartitionIdentity& identity, std::unique_ptr<store::PartitionLog> log);
  [[nodiscard]] std::string directory_of(const PartitionIdentity& identity) const;
  [[nodiscard]] store::Options store_options(const PartitionIdentity& identity) const;

  io::Files& files_;
  io::Disk& disk_;
  Options options_;
  std::vector<std::unique_ptr<Partition>> by_id_;  // slot = PartitionId value
  std::vector<Partition*> list_;
  std::vector<std::unique_ptr<DeletedPartition>> graves_;  // deleted partitions, newest last
  std::uint32_t pins_ = 0;
  HighestId highest_id_;
};

}  // namespace esc::replica
