transaction_model = files('checks.cpp', 'model_test.cpp', 'protocol.cpp')
