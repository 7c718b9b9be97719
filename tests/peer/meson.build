test_sources = files('allocation_test.cpp', 'codec_test.cpp', 'handshake_test.cpp', 'datagram_frame_test.cpp', 'datagram_model_test.cpp', 'datagram_path_test.cpp',
                     'links_test.cpp', 'node_links_test.cpp', 'refusal_test.cpp', 'rpc_test.cpp', 'service_queue_test.cpp', 'simulated_test.cpp', 'zero_copy_test.cpp')
test_needs = ['sim']
