module_sources = files(
  'catalog.cpp', 'cluster_load.cpp', 'command.cpp', 'feed.cpp', 'layout.cpp', 'leader_search.cpp', 'load_search.cpp',
  'mirror.cpp', 'mirror_access.cpp', 'mirror_rules.cpp', 'moves.cpp', 'new_partitions.cpp', 'node_report.cpp',
  'node_settings.cpp', 'placement.cpp', 'planner.cpp', 'policy.cpp', 'policy_differences.cpp',
  'quota_keys.cpp', 'replication_factor.cpp',
  'splits.cpp', 'topic_name.cpp', 'transfer.cpp', 'user_change.cpp', 'validation.cpp',
)
module_needs = ['base', 'wire', 'auth', 'settings']
