test_sources = files('away_test.cpp', 'catalog_guard_test.cpp', 'catching_up_test.cpp', 'checkpoint_format_test.cpp', 'commit_test.cpp',
                     'compaction_test.cpp', 'dedup_test.cpp', 'deferral_test.cpp', 'durable_mark_test.cpp', 'file_saver_test.cpp',
                     'forced_reconfiguration_test.cpp', 'frame_ring_test.cpp', 'frame_timing_test.cpp', 'raft_group_clock_test.cpp', 'full_disk_test.cpp', 'raft_group_test.cpp', 'feature_level_test.cpp', 'lost_log_test.cpp',
                     'long_entries_test.cpp', 'membership_test.cpp', 'mirroring_test.cpp', 'missing_files_test.cpp', 'nodes_test.cpp', 'old_copy_test.cpp',
                     'old_level_test.cpp', 'partition_set_test.cpp',
                     'placement_rules_test.cpp',
                     'preferred_leader_test.cpp', 'producer_table_test.cpp', 'idle_watermark_test.cpp', 'quarantine_test.cpp', 'read_test.cpp', 'retention_test.cpp',
                     'replicated_log_test.cpp', 'rolling_test.cpp', 'segment_writer_test.cpp', 'snapshot_resume_test.cpp', 'snapshot_test.cpp',
                     'state_machine_test.cpp', 'state_saver_test.cpp', 'steady_state_test.cpp',
                     'tail_cache_test.cpp', 'entries_crc_test.cpp', 'flow_control_test.cpp', 'ring_assembly_test.cpp')
test_needs = ['sim']
