module_sources = files('assignor.cpp', 'classic_groups.cpp', 'command.cpp', 'consumer_classic.cpp', 'consumer_group.cpp', 'consumer_groups.cpp', 'consumer_protocol.cpp', 'coordinator.cpp',
                       'join.cpp', 'ledger.cpp', 'members.cpp', 'offsets.cpp', 'staged_offsets.cpp', 'state.cpp', 'topic_pattern.cpp')
module_deps = [dep_re2]
module_needs = ['base', 'wire']
