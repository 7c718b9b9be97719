module_sources = files('topic_settings.cpp')
module_off_data_path = files('change.cpp', 'group_table.cpp', 'key.cpp', 'nearest_name.cpp', 'node_table.cpp', 'policy.cpp',
                             'resolve.cpp', 'topic_table.cpp', 'value.cpp')
module_needs = ['base', 'wire', 'auth']
