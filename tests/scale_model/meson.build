scale_model = files('catalog_feed_test.cpp', 'catalog_fence_test.cpp', 'move_test.cpp', 'split_test.cpp',
                    'split_transactions_test.cpp')
