test_sources = files('connection_move_test.cpp', 'copy_slots_test.cpp', 'links_test.cpp', 'raft_group_placement_test.cpp', 'read_limit_test.cpp', 'shard_test.cpp')
test_needs = ['sim']
side_thread_test = files('side_thread_test.cpp')  # a program of its own
