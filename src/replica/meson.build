module_sources = files(
    'catalog_guard.cpp', 'commands.cpp', 'follower_reads.cpp', 'raft_group.cpp', 'raft_group_clock.cpp',
    'raft_group_parts.cpp', 'raft_group_state.cpp', 'leadership.cpp', 'mirroring.cpp', 'proposals.cpp', 'recovery.cpp',
    'absent_replica.cpp', 'new_replica.cpp', 'applier.cpp', 'state_machine_set.cpp', 'timekeeper.cpp', 'waiters.cpp',
    'log/checkpoint_format.cpp', 'log/checkpointer.cpp', 'log/entries_crc.cpp', 'log/file_saver.cpp', 'log/frame_ring.cpp', 'log/readable.cpp',
    'log/replicated_log.cpp', 'log/replicated_log_core.cpp', 'log/state_file.cpp', 'log/state_format.cpp', 'log/state_saver.cpp',
    'partitions/compactor.cpp', 'partitions/expiry.cpp', 'partitions/partition.cpp', 'partitions/partition_reader.cpp', 'partitions/partition_set.cpp',
    'partitions/scrub.cpp', 'partitions/segment_writer.cpp', 'partitions/tail_cache.cpp',
    'memory/deduper.cpp', 'memory/event_ids.cpp', 'memory/id_file_reader.cpp', 'memory/id_files.cpp', 'memory/derived_state.cpp',
    'memory/producer_map.cpp', 'memory/producer_state.cpp', 'memory/producer_table.cpp', 'memory/producers.cpp',
    'members/admission.cpp', 'members/forced_reconfiguration.cpp', 'members/incarnation_file.cpp', 'members/membership.cpp',
    'members/payload_parts.cpp', 'members/peer_sender.cpp', 'members/peers.cpp', 'members/quarantine.cpp',
    'members/placement_rules.cpp', 'members/repair.cpp', 'members/starts.cpp',
    'snapshot/fetch_throttle.cpp', 'snapshot/id_fetch.cpp', 'snapshot/snapshot_fetch.cpp', 'snapshot/snapshot_messages.cpp',
    'snapshot/snapshot_source.cpp', 'snapshot/snapshots.cpp',
    'split/child_replica.cpp', 'split/splitter.cpp',
    'transactions/leader_branches.cpp', 'transactions/branches.cpp',
)
module_needs = ['base', 'obs', 'migration', 'raft', 'wire', 'logfmt', 'dedup', 'io', 'wal', 'store', 'peer', 'txn']
module_deps = [dep_fmt]
