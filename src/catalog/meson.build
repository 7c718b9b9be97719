module_sources = files(
  'catalog.cpp', 'command.cpp', 'feed.cpp', 'layout.cpp', 'moves.cpp', 'node_report.cpp', 'node_settings.cpp', 'placement.cpp', 'quota_keys.cpp',
  'splits.cpp', 'topic_key_help.cpp', 'topic_keys.cpp', 'topic_settings.cpp', 'transfer.cpp', 'user_change.cpp', 'validation.cpp',
)
module_needs = ['base', 'wire', 'auth']
