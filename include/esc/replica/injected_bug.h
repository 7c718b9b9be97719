// Bugs that the simulator can inject into this module to prove that its checkers detect them. They are never
// enabled in production. See also raft::InjectedBug and wal::InjectedBug.
#pragma once

#include <cstdint>

namespace esc::replica {

enum class InjectedBug : std::uint8_t {
  none,
  frame_durable_when_submitted,  // reports a frame as durable when its write starts
  hard_state_not_written,        // reports term and vote as durable without writing them
  leads_before_noop,             // lets a new leader assign offsets before its no-op is committed
  waiters_done_at_step_down,     // acknowledges uncommitted entries when leadership is lost
  replay_applies_uncommitted,    // treats every durable entry as committed at startup
  checkpoint_past_durable,       // checkpoints entries that are not yet durable in the local WAL
  checkpoint_without_sync,       // writes the checkpoint without syncing the segment files
  checkpoint_past_deferred,      // checkpoints batches whose segment write is deferred
  incarnation_ignored,           // identifies peers by node id alone, even after a disk replacement
  blank_disk_is_member,          // lets an empty replica participate at once under its old node id
  offsets_kept_at_step_down,     // does not roll back the offsets of uncommitted batches
  producers_not_in_checkpoint,   // forgets idempotent producers with every restart and snapshot
  duplicate_without_commit,      // acknowledges a repeated batch before the original is committed
  event_ids_not_in_checkpoint,   // forgets event ids with every restart and snapshot
  event_id_without_commit,       // acknowledges a duplicate before its original is committed
  event_ids_by_local_clock,      // expires event ids by the local clock instead of Raft log time
  damage_keeps_incarnation,      // gives an empty replica the identity of the damaged one it replaces
  producers_kept_at_step_down,   // keeps the sequence numbers of batches lost at step-down
  received_batch_cut,            // omits the last bytes of a batch that was not assembled in the ring
  old_copy_is_member,            // lets a replica participate after its data was rolled back
  renewals_ignored,              // fails to detect the restoration of a data copy from the same run
  own_clock_expires,             // expires data by the local clock instead of the cluster clock
  own_clock_stamps,              // takes append times from the local clock instead of the cluster clock
  clock_step_expires,            // expires records by the median of the clocks, even after a step
  old_timestamps_expire,         // expires records by their timestamps alone
  log_start_not_reported,        // ignores the log start offset of a snapshot
  full_disk_forgets,             // treats a checkpoint as written although the disk was full
  compaction_not_reported,       // ignores the offset up to which a snapshot was compacted
  lagging_follower_serves,       // lets consumers read files that are ahead of the Raft log
  batch_ahead_of_end,            // appends a producer's next transaction to its previous, unfinished one
  ends_without_number,  // lets a delayed duplicate `end` message finish the producer's next transaction
  transactions_not_in_checkpoint,  // forgets open and aborted transactions with every restart and snapshot
  aborted_keys_compacted,          // treats aborted records as committed during compaction
  // keeps the transactional flag on compacted batches, so they may appear aborted
  survivors_stay_transactional,
  aborted_ids_kept,              // deduplicates against the event ids of aborted transactions
  voter_removed_first,           // removes the former voters of a move before their replacements can vote
  placement_alone_deletes,       // deletes a replica that is not placed, although it may still be a voter
  new_leader_does_not_ask,       // changes the members by a placement that may be outdated
  appends_after_split,           // appends batches to the child's partitions after the `split` entry
  checkpoint_before_child,       // replaces the checkpoint of a split before the child has been created
  start_removes_child,           // removes the files of a pending child at startup, as if they were unclaimed
  branches_not_inherited,        // starts the child without the parent's transaction branches
  confirm_omits_child,           // confirms a decision without naming the child of an unfinished split
  join_omits_ancestors,          // lets the child register a branch without naming its ancestors
  child_term_not_ahead,          // starts the child at the term of the split
  split_finishes_early,          // reports that a split may finish as soon as the child has a leader
  old_report_deletes,            // deletes a replica whose Raft log has newer members than the catalog
  moved_replica_bootstraps,      // lets the new replica of a move found its Raft group
  learner_promoted_early,        // promotes a learner before it has the entry that added it
  replica_deleted_without_mark,  // deletes the files of a replica without first marking it as absent
  outdated_replica_leads,        // lets a restored replica lead although its members have since moved
  bootstrap_by_seven_nodes,      // bootstraps without asking whether the eighth node has the data
  child_stays_awaited,           // does not record that the child has started, so that it can start again
  blank_child_beside_parent,     // creates a blank child before the parent has applied the split
  empty_child_has_new_incarnation,  // gives an empty child an incarnation that the split does not list
  snapshot_skips_split,          // accepts a snapshot in place of a `split` entry that the replica has stored
  child_renames_not_synced,      // does not sync the directories after passing the partitions to the child
  child_forgets_producers,       // starts the child without the producers and transactions of its partitions
  end_numbers_not_inherited,     // starts the child without the numbers of the parent's `end` messages
  split_finished_by_majority,    // reports that a split may finish although a voter lacks the child's data
  missing_partitions_unnoticed,  // creates a child with data although the parent has deleted some of it
  promotion_without_gap,         // skips no offsets when it promotes a copy
  delete_delay_ignored,          // applies the source's log start offset to a copy at once
  leads_below_fence,         // serves although its node's catalog has not reached the fence of its Raft log
  fence_not_in_checkpoint,   // saves no fence in checkpoints
  retention_without_lease,   // applies retention without a catalog lease
  compaction_without_lease,  // compacts without a catalog lease
  leads_without_lease,       // keeps the leadership although only other voters have a catalog lease
  active_producer_evicted,   // admits a new producer although the table has no idle entry
  event_ids_evicted,         // makes room for new event ids by forgetting the window
  event_ids_not_copied,      // appends the batches of a mirror without their event ids
};

}  // namespace esc::replica
