test_sources = files('aborted_compaction_test.cpp', 'append_read_test.cpp', 'compaction_test.cpp', 'compaction_twin_test.cpp', 'limits_test.cpp', 'operations_test.cpp',
                     'recovery_test.cpp', 'remover_test.cpp', 'retention_test.cpp', 'roll_schedule_test.cpp',
                     'segment_index_test.cpp', 'twin_test.cpp')
test_needs = ['sim']
