test_sources = files('login_test.cpp')
