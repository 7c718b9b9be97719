test_sources = files('analysis_test.cpp', 'core_recorder_test.cpp', 'recorder_test.cpp', 'report_test.cpp')
