test_sources = files('attention_test.cpp', 'judgement_test.cpp', 'permissions_test.cpp')
