module_sources = files('access_sync.cpp', 'alarm.cpp', 'batch_converter.cpp', 'cluster.cpp', 'context.cpp', 'copied_settings.cpp', 'copier.cpp', 'credentials.cpp', 'fetcher.cpp',
  'group_offsets.cpp', 'partition_copy.cpp', 'progress_report.cpp', 'promoted_topics.cpp', 'rounds.cpp', 'service.cpp', 'source_check.cpp', 'thread.cpp', 'topic_sync.cpp')
module_needs = ['base', 'obs', 'wire', 'auth', 'catalog', 'client', 'ops', 'async_client']
module_deps = [dep_fmt]
module_options = off_data_path
