module_sources = files('appender.cpp', 'batch_cleaner.cpp', 'compaction.cpp', 'direct_blocks.cpp', 'file_cache.cpp',
                       'key_map.cpp', 'log_files.cpp', 'reader.cpp', 'recovery.cpp', 'remover.cpp', 'resources.cpp',
                       'roll_schedule.cpp', 'segment.cpp', 'segment_index.cpp', 'segment_list.cpp', 'segmented_log.cpp',
                       'syncer.cpp', 'time_finder.cpp', 'write_back.cpp')
module_needs = ['base', 'wire', 'logfmt', 'dedup', 'io']
